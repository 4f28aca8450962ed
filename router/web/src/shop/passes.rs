//! Passes and undated tickets before the sale: their labels on the museum's page, and the page that sells them. That
//! page has an idempotency key, so it is not cached.

use jiff::ToSpan as _;
use maud::{Markup, html};
use rotunda_languages::{PassValidity, t};

use super::extras::{self, Wish};
use super::layout::{Frame, Mistake, catalogue_text, hidden, send_status, summary, top, venue_name};
use super::visit::{Visit, new_key, with_query};
use super::{Outcome, form};
use crate::api::Failure;
use crate::model::{Good, GoodKind, PassLimits, Product, Venue, VenuePage};

/// An order has at most this many lines of goods, and each pass is one.
const MAX_PASSES: u32 = 32;

/// With more museums, their list is folded away.
const MAX_UNFOLDED: usize = 6;

/// Pages of 200 venues that are searched for the names of a pass's museums.
const MAX_PAGES: usize = 5;

fn is_on_offer(good: &Good) -> bool {
    good.online && good.kind == GoodKind::Pass
}

/// The validity of a pass that is bought now.
fn validity(visit: &Visit<'_>, venue: &Venue, pass: &Good) -> PassValidity {
    let today = venue.local(visit.now).date();
    let last = today.saturating_add((i32::from(pass.days) - 1).days());
    PassValidity {
        days: pass.days.into(),
        use_by: today.saturating_add(i32::from(pass.use_within_days).days()),
        span: (pass.valid_from == "sale").then_some((today, last)),
        once_per_day: pass.entries == "once_per_day",
        is_shared: pass.venues.len() > 1,
    }
}

/// The items of a museum's list of tickets.
pub(super) fn labels(visit: &Visit<'_>, venue: &Venue, goods: &[Good]) -> Markup {
    let language = visit.language;
    html! {
        @for pass in goods.iter().filter(|good| is_on_offer(good)) {
            @let (tag, is_sold_out) = (pass.language.as_deref(), pass.left == Some(0));
            @let museums = (pass.venues.len() > 1).then(|| t!(language, "museum-count", count = pass.venues.len()).into_owned());
            li {
                a.later[is_sold_out] href={ "/order/" (language.tag) "/pass/" (venue.id) "/" (pass.id) } target=[top(visit)] {
                    strong { (catalogue_text(language, &pass.name, tag)) } " "
                    strong { (extras::label_price(language, pass, venue.currency())) } " "
                    small {
                        @if let Some(text) = &pass.description { (catalogue_text(language, text, tag)) " " }
                        (language.list([language.pass_days(&validity(visit, venue, pass))].into_iter().chain(museums)))
                    }
                }
            }
        }
    }
}

/// The museums of `home`'s network that have one of these ids. A failed query leaves some out.
pub(super) async fn museums(visit: &Visit<'_>, home: &Venue, ids: &[&String]) -> Vec<Venue> {
    let (mut found, mut cursor) = (vec![home.clone()], None);
    for _ in 0..MAX_PAGES {
        if ids.iter().all(|id| found.iter().any(|venue| venue.id == **id)) {
            break;
        }
        let mut query = vec![("limit", "200".to_owned())];
        query.extend(home.network.clone().map(|network| ("network", network)));
        query.extend(cursor.take().map(|cursor| ("cursor", cursor)));
        let Ok(page) = visit.api.get::<VenuePage>(&with_query("/v1/venues", &query)).await else {
            break;
        };
        found.extend(page.data.into_iter().filter(|venue| ids.contains(&&venue.id)));
        if !page.has_more {
            break;
        }
        cursor = Some(page.next_cursor);
    }
    found
}

/// Names the museums that admit a pass. One that is not among `known` has only its id.
pub(super) fn where_valid(visit: &Visit<'_>, ids: &[String], known: &[Venue]) -> Markup {
    let language = visit.language;
    let names = ids.iter().map(|id| {
        let venue = known.iter().find(|venue| venue.id == *id);
        language.isolate(venue.map_or(id, |venue| &venue.name))
    });
    let sentence = t!(language, "pass-museums", museums = language.list(names));
    html! {
        @if ids.len() > MAX_UNFOLDED {
            details { summary { (t!(language, "museum-count", count = ids.len())) } p { (sentence) } }
        } @else if !ids.is_empty() {
            p { (sentence) }
        }
    }
}

/// Names the products to which a pass is limited, its persons, and the need for a proof. `products` are those of its seller.
pub(super) fn restrictions(visit: &Visit<'_>, pass: &PassLimits, products: &[Product]) -> Markup {
    let language = visit.language;
    let names = pass.products.iter().map(|id| {
        let product = products.iter().find(|product| product.id == *id);
        language.isolate(product.map_or(id, |product| &product.name))
    });
    html! {
        @if !pass.products.is_empty() { " " (t!(language, "pass-products", products = language.list(names))) }
        @if pass.pax > 1 { " " (t!(language, "pass-persons", count = pass.pax)) }
        @if pass.id_required { " " (t!(language, "pass-proof")) }
    }
}

/// The wishes for the pass that the path names, and then for the museum's other passes, such as that for children.
fn wishes(visit: &Visit<'_>, venue: &Venue, mut goods: Vec<Good>) -> Result<Vec<Wish>, Failure> {
    goods.retain(is_on_offer);
    let named = goods.iter().position(|good| good.id == visit.route.parameter("good"));
    goods[..=named.ok_or(Failure::NotFound)?].rotate_right(1);
    Ok(goods
        .iter()
        .map(|good| Wish::read(visit, good, venue.currency()))
        .collect())
}

fn mistakes(visit: &Visit<'_>, venue: &Venue, wishes: &[Wish]) -> Vec<Mistake> {
    if !wishes.iter().any(Wish::is_chosen) {
        return vec![Mistake::new(t!(visit.language, "too-few", min = 1), "extras")];
    }
    if wishes
        .iter()
        .filter_map(|wish| wish.quantity)
        .fold(0, u32::saturating_add)
        > MAX_PASSES
    {
        return vec![Mistake::new(t!(visit.language, "too-many", max = MAX_PASSES), "extras")];
    }
    let mistake = |wish: &Wish| wish.mistake(visit.language, venue.currency(), false);
    wishes.iter().filter_map(mistake).collect()
}

/// The field `refused` says that the form was sent and that no order was placed.
pub(super) async fn show(visit: &Visit<'_>) -> Outcome {
    let venue = visit.venue(visit.route.parameter("venue")).await?;
    let (language, currency) = (visit.language, venue.currency());
    let mut wishes = wishes(visit, &venue, visit.goods_on(&venue.id, None).await?)?;
    let mut found = Vec::new();
    if visit.field("refused").is_some() {
        found = mistakes(visit, &venue, &wishes);
    } else {
        wishes[0] = wishes[0].clone().or_suggested();
    }
    if found.is_empty() {
        found.extend(extras::refusal(visit, "extras"));
    }
    let others: Vec<&Wish> = wishes[1..].iter().filter(|wish| wish.is_shown()).collect();
    let ids: Vec<&String> = wishes.iter().flat_map(|wish| &wish.good.venues).collect();
    let (known, products) = (museums(visit, &venue, &ids).await, visit.products(&venue.id).await?);
    let rules = |pass: &Good| {
        html! {
            p { (language.pass_rules(&validity(visit, &venue, pass))) (restrictions(visit, &pass.limits, &products)) }
            (where_valid(visit, &pass.venues, &known))
        }
    };
    let days = |pass: &Good| language.pass_days(&validity(visit, &venue, pass));
    let pass = &wishes[0].good;
    let total = wishes.iter().map(Wish::total).fold(0, i64::saturating_add);
    let main = html! {
        (summary(language, &found))
        section {
            h1 { (catalogue_text(language, &pass.name, pass.language.as_deref())) " " span { (venue_name(visit, &venue)) } }
            p.lead { (days(pass)) }
            (rules(pass))
        }
        form #choice method="post" action=(visit.path()) {
            (hidden(&[("key", new_key())]))
            section #extras {
                (wishes[0].inputs(language, currency, false))
                @if !others.is_empty() {
                    details open[others.iter().any(|wish| wish.is_chosen())] {
                        summary { (t!(language, "more-units")) }
                        @for wish in &others {
                            div.part {
                                (wish.inputs(language, currency, false))
                                div.quiet { p { (days(&wish.good)) } (rules(&wish.good)) }
                            }
                        }
                    }
                }
            }
            div.pay {
                (form::sum(language, currency, Some(total)))
                p { (t!(language, "goods-ask-museum")) }
                button.main { (t!(language, "continue")) }
                (send_status(language))
                p.quiet { (t!(language, "pay-next")) }
            }
        }
    };
    let title = language.list([&pass.name, &venue.name].map(|text| language.isolate(text)));
    let frame = Frame {
        script: "form.js",
        ..Frame::of(visit, &venue, title)
    };
    Ok(frame.render(visit, &main))
}

/// Places the order, or leads back to the form. The cluster checks the stock: a retry must find its order although that
/// took the last pass.
pub(super) async fn buy(visit: &Visit<'_>) -> Outcome {
    let venue = visit.venue(visit.route.parameter("venue")).await?;
    let mut wishes = wishes(visit, &venue, visit.goods(&venue.id).await?)?;
    wishes.retain(Wish::is_chosen);
    extras::order_alone(visit, &venue, &wishes, mistakes(visit, &venue, &wishes).is_empty()).await
}
