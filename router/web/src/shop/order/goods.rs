//! The goods of an order: their rows in the bill, their section on the page of a paid order, and the page of a paid
//! order that has no tickets.

use http::Method;
use maud::{Markup, html};
use rotunda_languages::{Language, t};
use serde::Deserialize;
use serde_json::json;

use super::tickets::with_codes;
use super::{Purchase, bill, note, passes};
use crate::model::{GoodKind, GoodLine, Moment, Parsed};
use crate::response::Response;
use crate::shop::layout::{Frame, venue_name};
use crate::shop::visit::Visit;
use crate::shop::{extras, plate};

impl Purchase {
    /// The goods that are not cancelled.
    pub(super) fn remaining_goods(&self) -> impl Iterator<Item = &GoodLine> {
        self.order.goods.iter().filter(|line| !line.cancelled)
    }

    /// Whether the order buys nothing that a gift card or a promo code could pay for.
    pub(super) fn has_only_gift_cards(&self) -> bool {
        self.entries().is_empty() && self.remaining_goods().all(|line| line.kind == GoodKind::GiftCard)
    }

    /// The name in the visitor's language, or the one of the sale if the catalogue has dropped the good.
    pub(super) fn name_of<'a>(&'a self, line: &'a GoodLine) -> &'a str {
        let good = self.goods.iter().find(|good| good.id == line.good);
        good.map_or(&line.name, |good| &good.name)
    }
}

/// Finds out when the gift cards of a paid order end. The page is shown without that if the lookup fails.
pub(super) async fn look_up_gift_cards(visit: &Visit<'_>, purchase: &mut Purchase) {
    #[derive(Deserialize)]
    struct Card {
        expires_at: Option<Parsed<Moment>>,
    }
    for line in purchase.order.goods.iter_mut().filter(|line| !line.cancelled) {
        if let Some(code) = &line.gift_card {
            let body = json!({ "code": code });
            let card = visit
                .api
                .send::<Card>(Method::POST, "/v1/gift-card-lookups", None, &body)
                .await;
            line.ends = card.ok().and_then(|card| Some(card.expires_at?.0.instant));
        }
    }
}

/// Text and amount for each good in the bill. Passes of one kind share a row.
pub(super) fn bill_rows(language: &Language, purchase: &Purchase) -> Vec<(String, i64)> {
    let lines: Vec<&GoodLine> = purchase.remaining_goods().collect();
    let row = |lines: &[&GoodLine]| {
        let text = extras::counted(
            language,
            purchase.name_of(lines[0]),
            lines.iter().map(|line| line.quantity).sum(),
        );
        (text, lines.iter().map(|line| line.total.amount).sum())
    };
    lines
        .chunk_by(|one, next| one.kind == GoodKind::Pass && one.good == next.good)
        .map(row)
        .collect()
}

/// The passes and gift cards of a paid order with their codes, and its other goods.
pub(super) fn sections(visit: &Visit<'_>, purchase: &Purchase) -> Markup {
    let (language, home) = (visit.language, purchase.home());
    let money = |line: &GoodLine| language.money(line.total.amount, purchase.currency());
    let (cards, others): (Vec<_>, Vec<_>) = purchase
        .remaining_goods()
        .filter(|line| line.kind != GoodKind::Pass)
        .partition(|line| line.kind == GoodKind::GiftCard);
    let has = |kind| others.iter().any(|line| line.kind == kind);
    html! {
        (passes::sections(visit, purchase))
        @if !cards.is_empty() {
            section #gift-cards {
                @for card in cards {
                    div.gift {
                        (plate::band(home))
                        h2 { bdi { (purchase.name_of(card)) } " " span { (money(card)) } }
                        p { code dir="ltr" translate="no" { (card.gift_card.as_deref().unwrap_or_default()) } }
                        @if let Some(end) = card.ends { p { (language.valid_until(home.local(end).datetime())) } }
                    }
                }
                p { (t!(language, "gift-card-use")) }
            }
        }
        @if !others.is_empty() {
            section #goods {
                h2 { (t!(language, "also-bought")) }
                table.bill {
                    @for line in &others {
                        tr {
                            th scope="row" { (extras::counted(language, purchase.name_of(line), line.quantity)) }
                            td { (money(line)) }
                        }
                    }
                }
                @if has(GoodKind::Item) { p { (t!(language, "collect-goods", museum = language.isolate(&home.name))) } }
                @if has(GoodKind::Donation) { p { (t!(language, "donation-thanks")) } }
            }
        }
    }
}

/// A paid order that has only goods, because it never had tickets or because they were cancelled.
pub(super) fn page(visit: &Visit<'_>, purchase: &Purchase) -> Response {
    let (language, order) = (visit.language, &purchase.order);
    let had_tickets = order.legs.iter().any(|leg| !leg.items.is_empty());
    let main = html! {
        @if let Some(note) = note(visit) { (note) }
        section data-hold-ended {
            h1 { (t!(language, "your-order")) " " span { (venue_name(visit, purchase.home())) } }
            @if had_tickets { p.lead { (t!(language, "only-goods-remain")) } }
            (bill::refunds(language, purchase))
        }
        (sections(visit, purchase))
        (super::invoices::section(visit, purchase))
        section.plans {
            p { (t!(language, "keep-page")) " " (t!(language, "goods-ask-museum")) }
            p.row { button #print type="button" hidden { (t!(language, "print")) } }
        }
    };
    let frame = Frame {
        script: "tickets.js",
        ..purchase.frame(visit, t!(language, "your-order"))
    };
    with_codes(frame.render(visit, &main), order)
}
