//! The sentences about an offer that a visitor needs before the sale: where it is sold, how early, and on which terms.

use maud::{Markup, html};
use rotunda_languages::terms::ProductRules;
use rotunda_languages::{Language, t};

use super::offer::{Offer, Stop};
use super::{fees, people};
use crate::model::{Product, Unit, WEB};

/// The channels in which a visitor can buy from the museum, the most convenient first.
const OWN_CHANNELS: [&str; 4] = [WEB, "counter", "kiosk", "phone"];

/// The most convenient of the museum's channels that sells a product; `None` if only resellers do.
pub(super) fn channel_of(product: &Product) -> Option<&'static str> {
    let sells = |channel: &&str| product.units_in(channel).next().is_some();
    OWN_CHANNELS.into_iter().find(sells)
}

/// Where to get a product that is not sold online.
pub(super) fn sold_elsewhere(language: &Language, product: &Product) -> Option<String> {
    let id = match channel_of(product) {
        Some(WEB) => return None,
        Some("phone") => "only-by-phone",
        Some(_) => "only-at-museum",
        None => "only-by-partners",
    };
    Some(t!(language, id).into_owned())
}

/// Names the ticket types that only the counter sells, so that nobody buys a dearer one for lack of knowing them.
pub(super) fn units_at_counter(language: &Language, offer: &Offer) -> Option<String> {
    let product = &offer.stops[0].product;
    let name = |unit: &Unit| language.isolate(&people::name(language, unit, &product.units).0);
    let others = product.units_in("counter").filter(|unit| !unit.channels.allow(WEB));
    let others: Vec<String> = others.map(name).collect();
    (offer.pass.is_none() && !others.is_empty())
        .then(|| t!(language, "units-at-museum", units = language.list(others)).into_owned())
}

/// How long before the visit the sale ends.
pub(super) fn notice(language: &Language, product: &Product) -> Option<String> {
    let text = match product.min_notice_hours? {
        hours @ 72.. if hours.is_multiple_of(24) => t!(language, "notice-days", count = hours / 24),
        hours => t!(language, "notice-hours", count = hours),
    };
    Some(text.into_owned())
}

/// The conditions of entry, and the terms of refund and change.
pub(super) fn terms(language: &Language, offer: &Offer) -> Markup {
    let rules = |Stop { venue, product }: &Stop| ProductRules {
        name: language.list([&venue.name, &product.name].map(|name| language.isolate(name))),
        refund: product.refund.clone(),
        change: product.change.clone(),
    };
    let products: Vec<_> = offer.stops.iter().map(rules).collect();
    html! {
        @for product in offer.stops.iter().map(|stop| &stop.product) {
            @if product.private { p { (t!(language, "private-slot")) } }
            @if let Some(minutes) = product.entry_closes_minutes_before { p { (language.entry_closes(minutes)) } }
        }
        @for text in language.terms_of_order(&products, offer.pass.is_some(), offer.currency()) { p { (text) } }
        @if let Some(text) = fees::of(offer).next().and_then(|_| language.fees_stay(&products)) { p { (text) } }
    }
}
