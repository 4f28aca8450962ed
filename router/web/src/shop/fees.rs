//! Booking fees before the hold: what they add to a price, and the sentences that name them. A bundle has none.

use maud::{Markup, html};
use rotunda_languages::{Language, t};

use super::offer::Offer;
use crate::model::{Fee, Per, Product, WEB};

fn in_channel<'a>(product: &'a Product, channel: &'a str) -> impl Iterator<Item = &'a Fee> {
    product.fees.iter().filter(move |fee| fee.channels.allow(channel))
}

/// The fees that an order of this offer can have.
pub(super) fn of(offer: &Offer) -> impl Iterator<Item = &Fee> {
    in_channel(&offer.stops[0].product, WEB).filter(|_| offer.pass.is_none())
}

/// The sum of the fees of one kind that a single ticket at this price costs.
pub(super) fn on_ticket(product: &Product, channel: &str, per: Per, price: i64) -> i64 {
    let fees = in_channel(product, channel).filter(|fee| fee.per == per && (price > 0 || fee.also_free));
    fees.map(|fee| fee.amount.amount).fold(0, i64::saturating_add)
}

/// How often a fee is charged for tickets with these prices and numbers.
pub(super) fn quantity(fee: &Fee, tickets: impl Iterator<Item = (i64, u32)>) -> u32 {
    let charged = tickets.filter(|(price, _)| *price > 0 || fee.also_free);
    let count = charged.map(|(_, count)| count).fold(0, u32::saturating_add);
    if fee.per == Per::Order { count.min(1) } else { count }
}

/// A sentence for each fee. `form.js` computes the total from their data.
pub(super) fn sentences(language: &Language, offer: &Offer) -> Markup {
    html! {
        @for fee in of(offer) {
            @let id = if fee.per == Per::Order { "fee-per-order" } else { "fee-per-ticket" };
            p.quiet data-fee=(fee.amount.amount) data-once[fee.per == Per::Order] data-also-free[fee.also_free] {
                (t!(language, id, fee = language.isolate(&fee.name), amount = language.price(fee.amount.amount, offer.currency())))
            }
        }
    }
}
