//! The first page: the museums from west to east, each with its own time, and the passes for several of them.

use std::collections::BTreeSet;

use maud::{Markup, html};
use rotunda_languages::t;

use super::layout::{Frame, hidden, top, venue_name};
use super::visit::{Visit, with_query};
use super::{Outcome, opening, plate};
use crate::model::{Bundle, Venue, VenuePage, WEB};
use crate::response::Caching;

/// Museums on one page.
const PAGE_SIZE: usize = 30;

/// From this number of museums on, the page has a search field, and rows of five on wide screens.
const MANY: usize = 12;

pub(super) async fn show(visit: &Visit<'_>) -> Outcome {
    let language = visit.language;
    let given = |names: &[&'static str]| -> Vec<_> {
        let fields = names
            .iter()
            .filter_map(|name| Some((*name, visit.field(name)?.to_owned())));
        fields.collect()
    };
    let mut query = given(&["network", "q", "cursor"]);
    query.push(("limit", PAGE_SIZE.to_string()));
    let mut page: VenuePage = visit.api.get(&with_query("/v1/venues", &query)).await?;
    page.data.sort_by_cached_key(|venue| venue.local(visit.now).offset());
    let venues: Vec<&Venue> = page.data.iter().collect();
    let is_partial = page.has_more || visit.field("cursor").is_some() || visit.field("q").is_some();

    // The page is worth showing without passes, which need the catalogues of all shards.
    let bundles = visit.bundles().await.unwrap_or_default();
    let passes: Vec<Markup> = bundles
        .iter()
        .filter_map(|bundle| pass(visit, bundle, &venues))
        .collect();

    let network = venues.first().and_then(|first| first.network_name.as_deref());
    let network = network.filter(|name| venues.iter().all(|venue| venue.network_name.as_deref() == Some(name)));
    let name = network.map_or_else(|| t!(language, "museums"), Into::into);
    let mut next = given(&["network", "q"]);
    next.push(("cursor", page.next_cursor.clone()));
    let main = html! {
        h1 {
            bdi { (name) } " "
            span {
                @if venues.is_empty() { (t!(language, "no-museums")) }
                @else if is_partial { (t!(language, "choose-museum")) }
                @else { (t!(language, "choose-one-of", count = venues.len())) }
            }
        }
        @if is_partial || venues.len() >= MANY {
            form.search role="search" action=(visit.path()) {
                (hidden(&given(&["network"])))
                p.field {
                    label for="q" { (t!(language, "search-label")) }
                    input #q name="q" type="search" maxlength="100" dir="auto" value=[visit.field("q")];
                }
                button { (t!(language, "search")) }
            }
        }
        @if !venues.is_empty() {
            ul.museums.few[venues.len() < MANY] { @for venue in &venues { (museum(visit, venue)) } }
        }
        @if page.has_more {
            p.row { a.button href=(with_query(visit.path(), &next)) { (t!(language, "more-museums")) } }
        }
        @if !passes.is_empty() {
            section {
                h2 { (t!(language, "passes")) }
                ul.labels { @for pass in passes { (pass) } }
            }
        }
    };
    let frame = Frame {
        others: venues,
        bar: html! {},
        caching: Caching::Minute,
        ..Frame::plain(visit, t!(language, "title-tickets", name = language.isolate(&name)))
    };
    Ok(frame.render(visit, &main))
}

fn museum(visit: &Visit<'_>, venue: &Venue) -> Markup {
    let now = venue.local(visit.now).datetime();
    html! {
        li data-museum=(venue.id) {
            a href=(visit.museum_address(&venue.id)) {
                (plate::strip(venue))
                span.where { bdi { (venue.city) } " " b { (visit.language.time(now.time())) } } " "
                strong { (venue_name(visit, venue)) } " "
                span.quiet { (opening::state(visit.language, venue, now)) }
            }
        }
    }
}

/// The label of a pass, if it is sold online, all its museums are among `venues` and its dates are not over.
pub(super) fn pass(visit: &Visit<'_>, bundle: &Bundle, venues: &[&Venue]) -> Option<Markup> {
    let language = visit.language;
    let find = |id: &str| venues.iter().copied().find(|venue| venue.id == id);
    if bundle.coming_dates.as_ref().is_some_and(Vec::is_empty) {
        return None;
    }
    let mut venues: Vec<&Venue> = bundle
        .venues
        .iter()
        .map(|leg| find(&leg.venue))
        .collect::<Option<_>>()?;
    let mut seen = BTreeSet::new();
    venues.retain(|venue| seen.insert(venue.id.clone()));
    let unit = bundle.units.iter().find(|unit| {
        unit.channels
            .as_ref()
            .is_none_or(|named| named.iter().any(|channel| channel == WEB))
    })?;
    let price = language.price(unit.price.amount, venues.first()?.currency());
    Some(html! {
        li {
            a href={ "/pass/" (language.tag) "/" (bundle.id) } target=[top(visit)] {
                strong { bdi { (bundle.name) } } " " strong { (price) } " "
                small { (language.list(venues.iter().map(|venue| language.isolate(&venue.name)))) }
                @if let Some(days) = bundle.within_days { small { (t!(language, "bundle-within", count = days)) } }
                span.marks { @for venue in &venues { (plate::mark(venue)) } }
            }
        }
    })
}
