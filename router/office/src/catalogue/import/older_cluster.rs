//! Price rules, tax rates of products, goods and sellers in a cluster whose nodes cannot store them yet. Nothing may be
//! sold at another price or tax rate than the file says, so these settings are never simply ignored.

use rotunda_booking::catalogue::{NetworkDefinition, Pricing, ProductDefinition};
use rotunda_front::call::Call;
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_protocol::shard_map::ShardMap;
use rotunda_protocol::version::ORDERS;

use super::MAX_LISTED_VENUES;

const REMEDY: &str = "Upgrade every node, run `rotunda cluster version finalize`, then import the file again.";

/// Below cluster version [`ORDERS`], leaves out goods, sellers, and new products that have pricing settings, and
/// returns a note if there are any. Refuses if such a product is on sale already, because leaving it out would drop its
/// booked slots.
pub(super) async fn remove_sales_settings(
    call: &Call,
    network: &mut NetworkDefinition,
    map: &ShardMap,
) -> Result<Option<String>, Problem> {
    let version = map.cluster_version();
    if version >= ORDERS {
        return Ok(None);
    }
    let has_pricing = |product: &ProductDefinition| product.pricing != Pricing::default();
    let (mut incomplete, mut on_sale) = (Vec::new(), Vec::new());
    for (n, venue) in network.venues.iter_mut().enumerate() {
        let mut left_out = Vec::new();
        if let Some(known) = map.venue(&venue.slug)
            && venue.products.iter().any(has_pricing)
        {
            // The cached copy may lack a product that another router has just imported.
            call.state.catalogue.forget(known.number);
            let stored = call.catalogue(known).await?;
            let stored = || stored.iter().flat_map(|stored| &stored.definition.products);
            for (m, product) in venue.products.iter().enumerate().filter(|(_, new)| has_pricing(new)) {
                if stored().any(|old| old.slug == product.slug) {
                    let pointer = format!("/venues/{n}/products/{m}");
                    on_sale.push(Issue::new(pointer, "needs a newer cluster version"));
                }
                left_out.push(format!("product `{}`", product.slug));
            }
        }
        venue.products.retain(|product| !has_pricing(product));
        if !std::mem::take(&mut venue.goods).is_empty() {
            left_out.push("goods".to_owned());
        }
        if venue.seller.take().is_some() {
            left_out.push("invoices".to_owned());
        }
        if !left_out.is_empty() {
            incomplete.push(format!("{} has no {}", venue.slug, left_out.join(", no ")));
        }
    }
    let reason = format!("cluster version {ORDERS}, and this cluster has version {version}");
    if !on_sale.is_empty() {
        let detail = format!(
            "A product's `price_rules`, `tax_basis_points`, `min_price` and `max_price` need {reason}. {REMEDY} Nothing \
             was changed."
        );
        return Err(Problem::new(Code::NodesBehind, detail).issues(on_sale));
    }
    let more = incomplete.len().saturating_sub(MAX_LISTED_VENUES);
    incomplete.truncate(MAX_LISTED_VENUES);
    incomplete.extend((more > 0).then(|| format!("and so on for {more} more venues")));
    Ok((!incomplete.is_empty()).then(|| {
        format!(
            "Goods, sellers, and products with price rules or their own tax rate were not stored: they need {reason}. \
             For now, {}. {REMEDY}",
            incomplete.join("; ")
        )
    }))
}
