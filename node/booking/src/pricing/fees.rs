//! The booking fees that priced tickets cost. Holds, exchanges and availability all ask [`fees_due`].

use crate::catalogue::{Fee, Per, ProductDefinition};
use crate::command::Channel;

/// A fee for some lines of tickets.
#[derive(Clone, Copy, Debug)]
pub struct FeeDue<'a> {
    /// The fee.
    pub fee: &'a Fee,
    /// The product that has it, and gives it its tax rate.
    pub product: &'a ProductDefinition,
    /// The indexes of the lines, as a bit mask.
    pub lines: u64,
    /// How often it is due.
    pub quantity: u32,
}

/// The fees for up to 64 lines, each given by product, unit price and quantity. A fee per ticket has an element for
/// each line. A fee per order has one for its id, with the highest amount if several products have that id.
pub fn fees_due<'a>(
    lines: impl IntoIterator<Item = (&'a ProductDefinition, i64, u32)>,
    channel: Channel,
) -> Vec<FeeDue<'a>> {
    let mut all: Vec<FeeDue<'a>> = Vec::new();
    for (index, (product, price, tickets)) in (0..u64::BITS).zip(lines) {
        let applies = |fee: &&Fee| fee.channels.allows(channel) && (price > 0 || fee.also_free);
        for fee in product.fees.iter().filter(applies) {
            let (lines, is_once) = (1 << index, fee.per == Per::Order);
            match all
                .iter_mut()
                .find(|due| is_once && due.fee.per == Per::Order && due.fee.slug == fee.slug)
            {
                Some(due) => {
                    due.lines |= lines;
                    if fee.amount > due.fee.amount {
                        (due.fee, due.product) = (fee, product);
                    }
                }
                None => all.push(FeeDue {
                    fee,
                    product,
                    lines,
                    quantity: if is_once { 1 } else { tickets },
                }),
            }
        }
    }
    all
}

/// What lines of one product cost with their fees, each given by unit price and quantity.
#[must_use]
pub fn total_with_fees(product: &ProductDefinition, lines: &[(i64, u32)], channel: Channel) -> i64 {
    let fees = fees_due(
        lines.iter().map(|&(price, quantity)| (product, price, quantity)),
        channel,
    );
    let all = lines
        .iter()
        .copied()
        .chain(fees.iter().map(|due| (due.fee.amount, due.quantity)));
    all.map(|(price, quantity)| price.saturating_mul(quantity.into()))
        .fold(0, i64::saturating_add)
}
