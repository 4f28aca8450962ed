//! The page of a museum: its products, the passes that include it, its opening hours and its address.

use maud::{Markup, html};
use rotunda_languages::t;

use super::layout::{Frame, catalogue_text, network_link, venue_name};
use super::offer::sale_begins;
use super::visit::Visit;
use super::{Outcome, conditions, gift_card, home, opening, passes, plate, prices};
use crate::model::{Per, Product, Venue, WEB};
use crate::response::Caching;

pub(super) async fn show(visit: &Visit<'_>) -> Outcome {
    let language = visit.language;
    let venue = visit.venue(visit.route.parameter("venue")).await?;
    let today = opening::service_day(&venue, venue.local(visit.now).datetime());
    let mut products = visit.products(&venue.id).await?;
    products.retain(|product| !opening::has_ended(product, today));
    let mut goods = visit.goods_on(&venue.id, None).await?;
    goods.retain(|good| good.on_sale != Some(false));
    let (online, elsewhere): (Vec<_>, Vec<_>) = products
        .iter()
        .partition(|product| conditions::channel_of(product) == Some(WEB));
    let (later, on_sale): (Vec<_>, Vec<_>) = online
        .into_iter()
        .partition(|product| sale_begins(product, visit.now).is_some());

    // The museum goes on selling while the shards of other museums are down, then without their passes.
    let mut bundles = visit.bundles().await.unwrap_or_default();
    bundles.retain(|bundle| bundle.venues.iter().any(|leg| leg.venue == venue.id));
    let mut partners: Vec<Venue> = Vec::new();
    for leg in bundles.iter().flat_map(|bundle| &bundle.venues) {
        if leg.venue != venue.id && partners.iter().all(|known| known.id != leg.venue) {
            partners.extend(visit.venue(&leg.venue).await.ok());
        }
    }
    let venues: Vec<&Venue> = partners.iter().chain([&venue]).collect();

    let main = html! {
        section {
            h1 { (venue_name(visit, &venue)) " " span { bdi { (venue.city) } } }
            @if let Some(text) = &venue.description {
                p.lead { (catalogue_text(language, text, venue.language.as_deref())) }
            }
        }
        section {
            h2 { (t!(language, "tickets")) }
            ul.labels {
                @for product in on_sale { (label(visit, &venue, product)) }
                @for pass in bundles.iter().filter_map(|bundle| home::pass(visit, bundle, &venues)) { (pass) }
                (passes::labels(visit, &venue, &goods))
                @for product in later.into_iter().chain(elsewhere) { (label(visit, &venue, product)) }
            }
        }
        (gift_card::section(visit, &venue, &goods))
        section {
            h2 { (t!(language, "opening-hours")) }
            (opening::table(language, &venue, today))
        }
        @if let Some(address) = &venue.address {
            section {
                h2 { (t!(language, "address")) }
                p { bdi { (address) } }
            }
        }
    };
    let name = language.list([&venue.name, &venue.city].map(|text| language.isolate(text)));
    let frame = Frame {
        others: venues,
        plate: Some(plate::plate(&venue, "plate tall")),
        bar: network_link(visit, &venue),
        caching: Caching::Minute,
        ..Frame::of(visit, &venue, t!(language, "title-tickets", name = name))
    };
    Ok(frame.render(visit, &main))
}

/// A product with what one ticket of its first type costs, which is the ordinary one in most catalogues. One that is not
/// sold online says where to get it; one that only resellers sell has no label.
fn label(visit: &Visit<'_>, venue: &Venue, product: &Product) -> Markup {
    const ALL_FEES: &[Per] = &[Per::Ticket, Per::Order];
    let (language, tag, currency) = (visit.language, product.language.as_deref(), venue.currency());
    let channel = conditions::channel_of(product);
    let Some((channel, unit)) = channel.and_then(|channel| Some((channel, product.units_in(channel).next()?))) else {
        return html! {};
    };
    let begins = sale_begins(product, visit.now).map(|at| language.day_and_time(venue.local(at).datetime()));
    let (_, fees) = prices::of_one_ticket(product, unit, channel, ALL_FEES);
    let condition = conditions::sold_elsewhere(language, product).or_else(|| conditions::notice(language, product));
    let content = html! {
        strong { (catalogue_text(language, &product.name, tag)) } " "
        strong { (prices::list_price(language, product, unit, channel, ALL_FEES, currency)) } " "
        small {
            @if let Some(text) = &product.description { (catalogue_text(language, text, tag)) " " }
            @if fees > 0 { (t!(language, "fees-included", amount = language.price(fees, currency))) " " }
            @if let Some(text) = condition { (text) " " }
            @if let Some(dates) = opening::dates_of(language, product) { (dates) " " }
            @if let Some(when) = &begins { (t!(language, "on-sale-from", when = when)) }
        }
    };
    html! {
        li {
            @if channel == WEB {
                a.later[begins.is_some()] href={ (visit.museum_address(&venue.id)) "/" (product.id) } { (content) }
            } @else {
                p.later { (content) }
            }
        }
    }
}
