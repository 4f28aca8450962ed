//! The request bodies about promo codes, and their validation.

use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_booking::vouchers::{
    Discount, DiscountTerms, MAX_BALANCE, MAX_CODE_LENGTH, PromoCode, normalise_promo_code,
};
use rotunda_front::body::invalid_field;
use rotunda_front::call::Call;
use rotunda_front::folded_text::typed_code;
use rotunda_front::problem::Problem;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_sales::catalogue::goods::NamedAmount;
use rotunda_sales::vouchers::{instant, is_same_network, present};
use serde::Deserialize;
use utoipa::ToSchema;

/// Maximum number of venues, and of products, that a code names.
const MAX_NAMED: usize = 64;

/// A promo code to create. It has either `basis_points` or `amount`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewPromoCode {
    /// 3 to 40 letters from A to Z and digits. Case, spaces and hyphens do not matter.
    #[schema(example = "SPRING25")]
    code: String,
    /// Network id. Needed only if the token is valid for several, and `venues` is missing.
    #[schema(example = "meridian")]
    network: Option<String>,
    /// The share to take off; 2500 are 25 %.
    #[schema(minimum = 1, maximum = 10000, example = 2500)]
    basis_points: Option<u32>,
    /// The amount to take off an order in this currency.
    amount: Option<NamedAmount>,
    /// Maximum number of orders. Default: no limit.
    #[schema(minimum = 1)]
    limit: Option<u32>,
    /// Ids of the venues. Default, and if empty: all that the token is valid for.
    #[schema(max_items = 64)]
    venues: Option<Vec<String>>,
    /// Ids of the products. Default, and if empty: all.
    #[schema(max_items = 64)]
    products: Option<Vec<String>>,
    /// First day of the visits, in each museum's time zone.
    #[schema(format = Date)]
    visits_from: Option<String>,
    /// Last day of the visits.
    #[schema(format = Date)]
    visits_through: Option<String>,
    /// When buyers can begin to enter the code. Default: immediately.
    #[schema(format = DateTime)]
    valid_from: Option<String>,
    /// When buyers can no longer enter it. Default: never.
    #[schema(format = DateTime)]
    valid_until: Option<String>,
}

/// The fields of a promo code to change.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChangePromoCode {
    /// Maximum number of orders, at least `used`; `null` for no limit.
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<u32>)]
    pub(super) limit: Option<Option<u32>>,
    /// Whether the code is switched off.
    pub(super) disabled: Option<bool>,
    /// When buyers can no longer enter it; `null` for never.
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>, format = DateTime)]
    pub(super) valid_until: Option<Option<String>>,
}

impl NewPromoCode {
    /// The code, and the venue that stores it.
    pub(super) async fn validate(self, call: &Call) -> Result<(VenueInfo, PromoCode), Problem> {
        let code = normalise_promo_code(&typed_code(&self.code)).ok_or_else(|| {
            invalid_field(
                "/code",
                format!("write 3 to {MAX_CODE_LENGTH} letters from A to Z and digits"),
            )
        })?;
        if self.limit == Some(0) {
            return Err(invalid_field("/limit", "write at least 1, or omit it for no limit"));
        }
        let (home, venues) = self.coverage(call)?;
        let products: Vec<String> = self.products.iter().flatten().map(|id| id.trim().to_owned()).collect();
        let terms = DiscountTerms {
            discount: self.discount()?,
            venues: venues.iter().map(|venue| venue.number).collect(),
            products,
            visits_from: day(self.visits_from.as_deref(), "/visits_from")?,
            visits_through: day(self.visits_through.as_deref(), "/visits_through")?,
        };
        if terms
            .visits_from
            .zip(terms.visits_through)
            .is_some_and(|(from, through)| through < from)
        {
            return Err(invalid_field("/visits_through", "it is before `visits_from`"));
        }
        let valid_from = instant(self.valid_from.as_deref(), "/valid_from")?;
        let valid_until = instant(self.valid_until.as_deref(), "/valid_until")?;
        if valid_from.zip(valid_until).is_some_and(|(from, until)| until <= from) {
            return Err(invalid_field("/valid_until", "it is not after `valid_from`"));
        }
        must_match_a_catalogue(call, &home, &terms).await?;
        let code = PromoCode {
            code,
            terms,
            limit: self.limit,
            used: 0,
            valid_from,
            valid_until,
            is_disabled: false,
            created_at: Timestamp(0),
        };
        Ok((home, code))
    }

    fn discount(&self) -> Result<Discount, Problem> {
        match (self.basis_points, &self.amount) {
            (Some(basis_points @ 1..=10_000), None) => Ok(Discount::Share(basis_points)),
            (Some(_), None) => Err(invalid_field("/basis_points", "write 1 to 10000; 2500 are 25 %")),
            (None, Some(money)) if (1..=MAX_BALANCE).contains(&money.amount) => Ok(Discount::Amount {
                amount: money.amount,
                currency: money.currency.to_ascii_uppercase(),
            }),
            (None, Some(_)) => Err(invalid_field("/amount/amount", format!("write 1 to {MAX_BALANCE}"))),
            _ => Err(invalid_field("", "send either `basis_points` or `amount`")),
        }
    }

    /// The network's home, and the venues of the code; none for all.
    fn coverage(&self, call: &Call) -> Result<(VenueInfo, Vec<VenueInfo>), Problem> {
        let mut venues = Vec::new();
        for (index, slug) in self.venues.iter().flatten().enumerate().take(MAX_NAMED + 1) {
            let venue = call.venue(slug.trim(), &format!("/venues/{index}"))?;
            call.authorize_at(venue.number)?;
            venues.push(venue);
        }
        let of_first = venues.first().and_then(|venue| venue.network.as_deref());
        let network = self.network.as_deref().or(of_first);
        let home = super::home(call, network, |detail| invalid_field("/network", detail))?;
        if let Some(index) = venues.iter().position(|venue| !is_same_network(venue, &home)) {
            return Err(invalid_field(
                format!("/venues/{index}"),
                "the venue belongs to another network; remove it",
            ));
        }
        if venues.is_empty() && call.caller.holder().is_some_and(|holder| !holder.has_all_venues()) {
            let is_ours = |venue: &&VenueInfo| call.is_allowed_at(venue) && is_same_network(venue, &home);
            venues.extend(call.shard_map()?.venues().iter().filter(is_ours).cloned());
        }
        if venues.len() > MAX_NAMED {
            return Err(invalid_field("/venues", format!("name at most {MAX_NAMED}")));
        }
        Ok((home, venues))
    }
}

fn day(text: Option<&str>, pointer: &str) -> Result<Option<ServiceDay>, Problem> {
    let parsed = text.map(|text| text.trim().parse::<ServiceDay>()).transpose();
    parsed.map_err(|error| invalid_field(pointer, error.to_string()))
}

/// Refuses a misspelt product or currency, with which the code would never apply. Reads catalogues only until each is
/// found.
async fn must_match_a_catalogue(call: &Call, home: &VenueInfo, terms: &DiscountTerms) -> Result<(), Problem> {
    if terms.products.len() > MAX_NAMED {
        return Err(invalid_field("/products", format!("name at most {MAX_NAMED}")));
    }
    let mut products: Vec<(usize, &String)> = terms.products.iter().enumerate().collect();
    let mut currency = match &terms.discount {
        Discount::Amount { currency, .. } => Some(currency),
        Discount::Share(_) => None,
    };
    let map = call.shard_map()?;
    for venue in map.venues().iter().filter(|venue| is_same_network(venue, home)) {
        let is_needed = currency.is_some() || !products.is_empty();
        if is_needed
            && (terms.venues.is_empty() || terms.venues.contains(&venue.number))
            && let Some(catalogue) = call.catalogue(venue).await?
        {
            let definition = &catalogue.definition;
            currency = currency.filter(|currency| **currency != definition.currency);
            products.retain(|(_, id)| definition.products.iter().all(|product| product.slug != **id));
        }
    }
    match (currency, products.first()) {
        (Some(_), _) => Err(invalid_field(
            "/amount/currency",
            "none of the code's venues sells in this currency",
        )),
        (None, Some((index, _))) => Err(invalid_field(
            format!("/products/{index}"),
            "none of the code's venues has this product",
        )),
        (None, None) => Ok(()),
    }
}
