//! Search in the catalogue by words, city, day and price, for `GET /v1/venues` and `GET /v1/products`. Uses the
//! router's copies of the catalogue (`catalogue_cache`), which are usually at most a second old.
//!
//! A search goes through all venues in the order of their ids. There are at most a thousand per network, and their
//! texts are case-folded in advance. Results are not ranked, so that pages have a stable order that a cursor can refer
//! to.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;

use futures::future::join_all;
use rotunda_booking::calendar::first_release;
use rotunda_booking::catalogue::{ProductDefinition, UnitDefinition, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_booking::money::currency_digits;
use rotunda_booking::pricing::total_with_fees;
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::{Call, invalid_parameter};
use rotunda_front::catalogue_cache::CachedCatalogue;
use rotunda_front::folded_text::folded;
use rotunda_front::paging;
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::VenueClock;
use rotunda_protocol::shard_map::VenueInfo;

/// Longest search text, in characters.
const MAX_TEXT: usize = 200;

/// Number of catalogues fetched concurrently, if the router has no copies of them.
const CONCURRENT_FETCHES: usize = 64;

/// The search parameters of a request, unparsed.
#[derive(Default)]
struct SearchParameters {
    network: Option<String>,
    q: Option<String>,
    city: Option<String>,
    open_on: Option<String>,
    price_min: Option<String>,
    price_max: Option<String>,
    currency: Option<String>,
}

/// The parameters that `GET /v1/venues` and `GET /v1/products` have in common, parsed: filters and page.
pub(crate) struct SearchRequest {
    pub(crate) search: Search,
    /// Largest number of entries on the page.
    pub(crate) limit: usize,
    /// The last entry of the previous page.
    pub(crate) after: Option<String>,
}

impl SearchRequest {
    pub(crate) async fn of(call: &Call) -> Result<Self, Problem> {
        let [network, q, city, open_on, price_min, price_max, currency, limit, cursor] = call.parameters([
            "network",
            "q",
            "city",
            "open_on",
            "price_min",
            "price_max",
            "currency",
            "limit",
            "cursor",
        ])?;
        let limit = paging::limit(limit.as_deref())?;
        let after = paging::start_after(cursor.as_deref())?;
        let parameters = SearchParameters {
            network,
            q,
            city,
            open_on,
            price_min,
            price_max,
            currency,
        };
        let search = Search::of(call, parameters).await?;
        Ok(Self { search, limit, after })
    }
}

/// A parsed search.
#[derive(Debug, Default)]
pub(crate) struct Search {
    /// Only venues of this museum network.
    network: Option<String>,
    /// The words to find, case-folded. An entry must contain all of them.
    words: Vec<String>,
    /// The city, case-folded.
    city: Option<String>,
    open_on: Option<ServiceDay>,
    /// The time of the request.
    now: Timestamp,
    /// Lowest and highest price, in minor units.
    price: Option<(i64, i64)>,
    currency: Option<String>,
}

impl Search {
    /// Parses the parameters. A price without a currency is in the currency of the venues in the selected network and
    /// city. If these use several currencies, the request is refused.
    async fn of(call: &Call, parameters: SearchParameters) -> Result<Self, Problem> {
        let map = call.shard_map()?;
        if parameters
            .network
            .as_deref()
            .is_some_and(|network| !map.networks().contains(network))
        {
            return Err(invalid_parameter("network", "there is no such network"));
        }
        let mut search = Self::read(parameters)?;
        search.now = call.state.backend.now();
        if search.price.is_some() && search.currency.is_none() {
            let mut currencies = BTreeSet::new();
            visit_catalogues(call, &search.venues(call)?, |catalogue| {
                if search.is_in_city(catalogue) {
                    currencies.insert(catalogue.definition.currency.clone());
                }
                ControlFlow::Continue(())
            })
            .await?;
            search.currency = single_currency(currencies)?;
        }
        Ok(search)
    }

    fn read(parameters: SearchParameters) -> Result<Self, Problem> {
        let text = |name: &str, text: Option<String>| match text {
            Some(text) if text.chars().count() > MAX_TEXT => Err(invalid_parameter(
                name,
                format!("it may have at most {MAX_TEXT} characters"),
            )),
            text => Ok(text.map(|text| folded(&text))),
        };
        let q = text("q", parameters.q)?.unwrap_or_default();
        let open_on = parameters.open_on.map(|text| {
            text.parse()
                .map_err(|_| invalid_parameter("open_on", "it must be a day like 2027-01-15"))
        });
        Ok(Self {
            network: parameters.network,
            words: q.split_whitespace().map(str::to_owned).collect(),
            city: text("city", parameters.city)?,
            open_on: open_on.transpose()?,
            now: Timestamp::default(),
            price: price(parameters.price_min.as_deref(), parameters.price_max.as_deref())?,
            currency: currency(parameters.currency)?,
        })
    }

    /// The venues to search, sorted by id.
    pub(crate) fn venues(&self, call: &Call) -> Result<Vec<VenueInfo>, Problem> {
        let is_wanted =
            |venue: &&VenueInfo| self.network.is_none() || self.network.as_deref() == venue.network.as_deref();
        let mut venues: Vec<VenueInfo> = call.shard_map()?.venues().iter().filter(is_wanted).cloned().collect();
        venues.sort_by(|one, other| one.slug.cmp(&other.slug));
        Ok(venues)
    }

    fn is_in_city(&self, catalogue: &CachedCatalogue) -> bool {
        let is_in = |city: &String| catalogue.folded().cities.iter().any(|name| name.trim() == city.trim());
        self.city.as_ref().is_none_or(is_in)
    }

    /// Whether the venue matches the search.
    pub(crate) fn has_venue(&self, catalogue: &CachedCatalogue) -> bool {
        let venue = &catalogue.definition;
        self.is_in_city(catalogue)
            && self.sells_in(venue)
            && self.has_words(&catalogue.folded().all)
            && self.open_on.is_none_or(|day| venue.is_open(day))
            && (self.price.is_none() || venue.products.iter().any(|product| self.costs(product)))
    }

    /// The products of a venue that match the search, as positions in the venue's definition.
    pub(crate) fn products(&self, catalogue: &CachedCatalogue) -> Vec<usize> {
        let venue = &catalogue.definition;
        if !self.is_in_city(catalogue) || !self.sells_in(venue) {
            return Vec::new();
        }
        let texts = &catalogue.folded().products;
        let positions = venue.products.iter().enumerate();
        let wanted = positions.filter(|(position, product)| {
            let planned = catalogue.planned_through.get(*position).copied().flatten();
            texts.get(*position).is_some_and(|text| self.has_words(text))
                && self.costs(product)
                && self
                    .open_on
                    .is_none_or(|day| is_sold(venue, product, planned, day, self.now))
        });
        wanted.map(|(position, _)| position).collect()
    }

    fn has_words(&self, text: &str) -> bool {
        self.words.iter().all(|word| text.contains(word))
    }

    fn sells_in(&self, venue: &VenueDefinition) -> bool {
        self.currency
            .as_ref()
            .is_none_or(|currency| venue.currency == *currency)
    }

    fn costs(&self, product: &ProductDefinition) -> bool {
        self.price
            .is_none_or(|(lowest, highest)| (lowest..=highest).contains(&price_from(product)))
    }
}

/// The lowest price for a visitor who comes alone and has no membership or other claim. Units that need company or a
/// claim count only if the product has no others: nearly every museum admits accompanied children free of charge, and
/// would otherwise match any `price_max`. The price includes booking fees.
pub(crate) fn price_from(product: &ProductDefinition) -> i64 {
    lowest_price(product, Channel::Web, |unit| unit.price)
}

/// Like [`price_from`], with other prices than the list prices. Units that the channel does not sell count only if it
/// sells none.
pub(crate) fn lowest_price(
    product: &ProductDefinition,
    channel: Channel,
    price: impl Fn(&UnitDefinition) -> i64,
) -> i64 {
    let price = |unit: &UnitDefinition| total_with_fees(product, &[(price(unit), 1)], channel);
    let is_sold = product.is_sold_in(channel);
    let units = || {
        product
            .units
            .iter()
            .filter(|unit| !is_sold || unit.rules.channels.allows(channel))
    };
    let by_itself = units()
        .filter(|unit| unit.requires.is_none() && unit.accompanied_by.is_empty() && unit.rules.max_per.is_empty());
    let lowest_of_all = || units().map(price).min();
    by_itself.map(price).min().or_else(lowest_of_all).unwrap_or_default()
}

/// Whether the product is sold for this service day: its slots are planned, some of their places are released, and
/// their sale begins before the day is over.
fn is_sold(
    venue: &VenueDefinition,
    product: &ProductDefinition,
    planned_through: Option<ServiceDay>,
    day: ServiceDay,
    now: Timestamp,
) -> bool {
    let begins = product
        .on_sale
        .and_then(|instant| VenueClock::of(venue)?.service_day(instant));
    venue.takes_place(product, day)
        && planned_through.is_some_and(|last| day <= last)
        && first_release(venue, product, day).is_none_or(|at| at <= now)
        && begins.is_none_or(|first| first <= day)
}

fn price(lowest: Option<&str>, highest: Option<&str>) -> Result<Option<(i64, i64)>, Problem> {
    let read = |name: &str, text: Option<&str>, missing: i64| match text.map(str::parse) {
        None => Ok(missing),
        Some(Ok(price @ 0..)) => Ok(price),
        Some(_) => Err(invalid_parameter(
            name,
            "it must be an amount in minor units of the currency, for example 1400 for 14 euros",
        )),
    };
    let price = (read("price_min", lowest, 0)?, read("price_max", highest, i64::MAX)?);
    if price.0 > price.1 {
        return Err(invalid_parameter("price_min", "it is higher than `price_max`"));
    }
    Ok((lowest.is_some() || highest.is_some()).then_some(price))
}

fn currency(code: Option<String>) -> Result<Option<String>, Problem> {
    match code {
        Some(code) if currency_digits(&code).is_none() => Err(invalid_parameter(
            "currency",
            "there is no such currency; use an ISO 4217 code in capitals, for example EUR",
        )),
        code => Ok(code),
    }
}

/// The currency for a price without one. `None` if no venue sells anything; then no currency is needed.
fn single_currency(mut currencies: BTreeSet<String>) -> Result<Option<String>, Problem> {
    if currencies.len() > 1 {
        let codes = currencies.into_iter().collect::<Vec<_>>().join(", ");
        return Err(invalid_parameter(
            "currency",
            format!("it is required with a price; use one of {codes}"),
        ));
    }
    Ok(currencies.pop_first())
}

/// Calls `visit` with the catalogue of each venue, in order, until it returns `Break`. Venues that were assigned to a
/// shard but not imported yet are skipped.
pub(crate) async fn visit_catalogues(
    call: &Call,
    venues: &[VenueInfo],
    mut visit: impl FnMut(&Arc<CachedCatalogue>) -> ControlFlow<()>,
) -> Result<(), Problem> {
    // In chunks: each venue without a copy needs a query to its shard, and the page may be full early.
    for chunk in venues.chunks(CONCURRENT_FETCHES) {
        for catalogue in join_all(chunk.iter().map(|venue| call.catalogue(venue))).await {
            let Some(catalogue) = catalogue? else { continue };
            if visit(&catalogue).is_break() {
                return Ok(());
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    fn parameters(edit: impl FnOnce(&mut SearchParameters)) -> Result<Search, Problem> {
        let mut parameters = SearchParameters::default();
        edit(&mut parameters);
        Search::read(parameters)
    }

    #[test]
    fn search_needs_all_words_in_any_order() {
        let search = parameters(|parameters| parameters.q = Some("  MARÉS museu ".into())).unwrap();
        assert!(search.has_words(&folded("Museum of Tides\nMuseu das Marés")));
        assert!(!search.has_words(&folded("Museum of Tides")));
        assert!(
            parameters(|parameters| parameters.q = Some(" ".into()))
                .unwrap()
                .has_words("anything")
        );
        assert!(parameters(|parameters| parameters.q = Some("x".repeat(MAX_TEXT + 1))).is_err());
    }

    #[test]
    fn price_range_with_fractions_or_in_reverse_order_is_refused() {
        let price = |lowest: &str, highest: &str| super::price(Some(lowest), Some(highest));
        assert_eq!(price("0", "0").unwrap(), Some((0, 0)));
        assert_eq!(super::price(None, Some("5")).unwrap(), Some((0, 5)));
        assert_eq!(super::price(Some("5"), None).unwrap(), Some((5, i64::MAX)));
        assert_eq!(super::price(None, None).unwrap(), None);
        for (lowest, highest) in [
            ("2", "1"),
            ("-1", "1"),
            ("1.5", "2"),
            ("", "1"),
            ("1", "99999999999999999999"),
        ] {
            assert!(price(lowest, highest).is_err(), "{lowest} {highest}");
        }
    }

    #[test]
    fn price_without_a_currency_is_in_the_only_currency_of_the_venues() {
        let currencies = |codes: &[&str]| single_currency(codes.iter().map(|code| (*code).to_owned()).collect());
        assert_eq!(currencies(&["EUR"]).unwrap().as_deref(), Some("EUR"));
        assert_eq!(currencies(&[]).unwrap(), None);
        assert!(currencies(&["EUR", "JPY"]).is_err());
        assert!(currency(Some("eur".into())).is_err());
        assert!(currency(Some("XXX".into())).is_err());
    }
}
