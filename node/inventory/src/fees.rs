//! Booking fees in holds and exchanges. [`rotunda_booking::pricing::fees_due`] says which are due.
//!
//! A fee is a goods line, so totals, ledger, invoices and reports treat it like an item. It follows the goods that the
//! buyer chose, and remembers its slot lines, with which it is returned. Promo codes concern slot lines only.

use rotunda_booking::catalogue::{GoodKind, Per};
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::Channel;
use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::money;
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::pricing::{FeeDue, fees_due};

use crate::bookings::hold::total_too_large;
use crate::bookings::{Booking, Good, Line};
use crate::catalogue::Catalogue;

/// Maximum number of fee lines of a hold, which keeps its row small. Exchanges can add as many again.
const MAX_LINES: usize = 32;

/// What a fee was charged for. Other goods have the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct FeeBasis {
    /// The present slot lines that a booking fee is for, as a bit mask; 0 for other fees.
    pub(crate) lines: u64,
    pub(crate) is_per_ticket: bool,
    /// Whether it was charged after the hold.
    pub(crate) is_later: bool,
}

impl Good {
    pub(crate) fn is_fee(&self) -> bool {
        self.kind == GoodKind::Fee
    }
}

impl Booking {
    /// Adds a fee to a confirmed booking, and returns its line number. The caller posts it.
    pub(crate) fn add_fee(&mut self, mut fee: Good) -> u16 {
        fee.basis.is_later = true;
        let goods = &mut self.sale.get_or_insert_default().goods;
        goods.push(fee);
        FIRST_LINE + goods.len() as u16 - 1
    }

    /// The line numbers of the booking fees whose last remaining tickets are among the selected slot lines.
    pub(crate) fn fees_of(&self, selected: impl Fn(u16) -> bool) -> Vec<u16> {
        let (ending, staying) = (self.line_mask(&selected), self.line_mask(|line| !selected(line)));
        let fees = self
            .remaining_goods()
            .filter(|(_, good)| good.basis.lines & ending != 0 && good.basis.lines & staying == 0);
        fees.map(|(number, _)| number).collect()
    }

    fn line_mask(&self, selected: impl Fn(u16) -> bool) -> u64 {
        let lines = self.remaining_lines().filter(|(line, _)| selected(*line));
        lines.fold(0, |mask, (line, _)| mask | 1_u64.unbounded_shl(line.into()))
    }
}

/// A fee that belongs to no slot line. `group` and `good` are numbers of names, as in [`Good`].
pub(crate) fn line(
    group: u16,
    good: u16,
    name: impl Into<String>,
    quantity: u32,
    unit_price: i64,
    tax_basis_points: u32,
) -> Result<Good, Refusal> {
    let total = money::line_total(unit_price, quantity).ok_or_else(total_too_large)?;
    Ok(Good {
        good,
        group,
        pool: None,
        name: name.into(),
        kind: GoodKind::Fee,
        quantity,
        unit_price,
        total,
        tax: money::contained_tax(total, tax_basis_points),
        tax_basis_points,
        basis: FeeBasis::default(),
        cancelled: false,
        valid_months: None,
        pass: None,
        gift_card: None,
    })
}

/// The booking fees for the priced lines of a hold.
#[cold]
pub(crate) fn price(catalogue: &Catalogue, lines: &[Line], channel: Channel) -> Result<Vec<Good>, Refusal> {
    charge(catalogue, &due(catalogue, lines, channel), MAX_LINES)
}

/// Lines whose product is gone are skipped. New lines have none, so their indexes in the result are right.
fn due<'a, 'b>(
    catalogue: &'a Catalogue,
    lines: impl IntoIterator<Item = &'b Line>,
    channel: Channel,
) -> Vec<FeeDue<'a>> {
    let tickets = |line: &Line| Some((catalogue.product_of(line.product)?, line.unit_price, line.quantity));
    fees_due(lines.into_iter().filter_map(tickets), channel)
}

fn charge(catalogue: &Catalogue, all: &[FeeDue<'_>], room: usize) -> Result<Vec<Good>, Refusal> {
    if all.len() > room {
        let detail = "the booking would have too many lines of fees; make several bookings";
        return Err(Refusal::new(RefusalCode::TooLarge, detail));
    }
    let charged = |&FeeDue {
                       fee,
                       product,
                       lines,
                       quantity,
                   }: &FeeDue<'_>| {
        let (group, good) = catalogue.fee_numbers.get(&fee.slug).copied().unwrap_or_default();
        let mut charged = line(
            group,
            good,
            &fee.name,
            quantity,
            fee.amount,
            product.tax_rate(&catalogue.definition),
        )?;
        (charged.basis.lines, charged.basis.is_per_ticket) = (lines, fee.per == Per::Ticket);
        Ok(charged)
    };
    all.iter().map(charged).collect()
}

/// The fees of an exchange. Paid fees pass to the new tickets, and only further tickets cost more. None is returned:
/// otherwise an exchange would refund what a cancellation keeps.
pub(crate) struct NewFees {
    /// The fees that the exchange charges.
    pub(crate) added: Vec<Good>,
    /// The new [`FeeBasis::lines`] of each of the booking's goods.
    passed: Vec<u64>,
}

impl NewFees {
    pub(crate) fn of(catalogue: &Catalogue, booking: &Booking, lines: &[Line]) -> Result<Self, Refusal> {
        let mut open = due(catalogue, lines, booking.channel);
        // Tickets that were sold before the product had a fee move without it.
        let mut exempt = due(
            catalogue,
            booking.remaining_lines().map(|(_, line)| line),
            booking.channel,
        );
        let remaining = booking.line_mask(|_| true);
        let pass_on = |paid: &Good| {
            if paid.cancelled || paid.basis.lines & remaining == 0 {
                return 0;
            }
            let id = catalogue.row.name(paid.good);
            cover(&mut exempt, id, paid.quantity);
            match cover(&mut open, id, paid.quantity) {
                // No new ticket needs it, so it is returned with the last of them.
                0 => u64::MAX,
                lines => lines,
            }
        };
        let passed = booking.goods().iter().map(pass_on).collect();
        for due in exempt {
            cover(&mut open, &due.fee.slug, due.quantity);
        }
        let known = booking.goods().iter().filter(|good| good.is_fee()).count();
        let added = charge(catalogue, &open, (2 * MAX_LINES).saturating_sub(known))?;
        Ok(Self { added, passed })
    }

    /// Limits the added booking fees to those among `shown`, and to their amounts.
    pub(crate) fn limit_to(&mut self, shown: &[Good]) {
        self.added.retain_mut(|fee| {
            let Some(shown) = shown.iter().find(|shown| shown.is_fee() && shown.good == fee.good) else {
                return fee.basis.lines == 0;
            };
            fee.unit_price = fee.unit_price.min(shown.unit_price);
            fee.total = fee.unit_price * i64::from(fee.quantity);
            fee.tax = money::contained_tax(fee.total, fee.tax_basis_points);
            true
        });
    }

    pub(crate) fn total(&self) -> i64 {
        self.added.iter().map(|fee| fee.total).sum()
    }

    /// Enters the fees in the booking, and returns the line numbers of the added ones.
    pub(crate) fn enter(self, booking: &mut Booking) -> Vec<u16> {
        for ((_, good), lines) in booking.goods_mut().zip(self.passed) {
            good.basis.lines = lines;
        }
        self.added.into_iter().map(|fee| booking.add_fee(fee)).collect()
    }
}

/// Takes up to `quantity` fees with this id off `open`, and returns the slot lines that they are for.
fn cover(open: &mut Vec<FeeDue<'_>>, id: &str, mut quantity: u32) -> u64 {
    let mut lines = 0;
    open.retain_mut(|due| {
        if due.fee.slug == id && quantity > 0 {
            let taken = quantity.min(due.quantity);
            (quantity, due.quantity) = (quantity - taken, due.quantity - taken);
            lines |= due.lines;
        }
        due.quantity > 0
    });
    lines
}
