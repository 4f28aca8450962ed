//! Counts a hold, an order or an exchange towards the limit on the unpaid places of one address.

use http::HeaderValue;
use http::header::RETRY_AFTER;
use rotunda_booking::command::LineRequest;
use rotunda_booking::goods::GoodRequest;
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::pricing::ChosenUnit;
use rotunda_front::access::RouteClass;
use rotunda_front::call::Call;
use rotunda_front::limits::unpaid_holds::TooMany;
use rotunda_front::metrics::QuotaKind;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::version::RULES_V4;

/// Counts the lines and `items` further places, or refuses with 429. A unit counts once, or for each person if the buyer
/// chooses their number.
pub(crate) fn count<'a>(
    call: &Call,
    key: CommandKey,
    lines: impl IntoIterator<Item = &'a LineRequest>,
    items: u64,
) -> Result<(), Problem> {
    let places = lines.into_iter().fold(items, |sum, line| {
        let pax = ChosenUnit::parse(&line.unit).choice.pax.unwrap_or(1);
        sum.saturating_add(u64::from(line.quantity) * u64::from(pax))
    });
    // The shard has not checked the quantities yet, and the sum of an address must not overflow.
    let added = call
        .state
        .unpaid_holds
        .add(&call.caller, key, places.min(u32::MAX.into()));
    added.map_err(|TooMany { held, limit }| {
        call.state
            .metrics
            .rate_limited(QuotaKind::Held, call.caller.role(), RouteClass::Hold);
        let detail = format!(
            "Your network address holds {held} unpaid places; the limit is {limit}. Confirm or release your holds, or \
             try again later. Nothing was changed."
        );
        Problem::new(Code::RateLimited, detail).header(RETRY_AFTER, HeaderValue::from_static("10"))
    })
}

/// The number of requested items that have a stock. Holding other goods takes nothing from other buyers.
pub(crate) async fn items(call: &Call, venue: VenueNo, wanted: &[GoodRequest]) -> Result<u64, Problem> {
    if wanted.is_empty() || call.shard_map()?.cluster_version() < RULES_V4 {
        return Ok(0);
    }
    let catalogue = call.catalogue_of(venue).await?;
    let goods = catalogue.iter().flat_map(|known| &known.definition.goods);
    let has_stock = |id: &str| goods.clone().any(|good| good.slug == id && good.stock.is_some());
    let stocked = wanted.iter().filter(|line| has_stock(&line.good));
    Ok(stocked.map(|line| u64::from(line.quantity)).sum())
}
