//! The prices of a hold's lines and goods.

use rotunda_booking::command::{HoldExtras, HoldRequest, Rules};
use rotunda_booking::money;
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::pricing::{self, Sale};
use rotunda_booking::time::Timestamp;

use super::ResolvedLine;
use crate::bookings::rows::sale::SaleDetails;
use crate::bookings::rows::{Line, Lines};
use crate::catalogue::Catalogue;
use crate::goods;
use crate::slots::SlotDemand;

/// Returns the lines with their prices at `now`, in order of the request.
#[inline]
pub(super) fn price(
    catalogue: &Catalogue,
    lines: &[ResolvedLine<'_>],
    demands: &[SlotDemand<'_>],
    now: Timestamp,
    rules: Rules,
) -> Result<Lines, Refusal> {
    let too_large = || Refusal::new(RefusalCode::TooLarge, "the total is beyond what can be counted");
    let mut sum = 0i64;
    let mut sold = Lines::with_capacity(lines.len());
    for line in lines {
        let slot = demands
            .iter()
            .find(|demand| demand.id == line.id)
            .map(|demand| &demand.slot);
        let offset_minutes = slot.map_or(0, |slot| slot.offset_minutes);
        let sale = Sale {
            start: line.id.start,
            offset_minutes,
            capacity: slot.map_or(0, |slot| slot.capacity()),
            confirmed: slot.map_or(0, |slot| slot.confirmed),
            now,
        };
        let step = match line.product.pricing.rules[..] {
            [] => 1,
            _ => catalogue.payable(rules).step,
        };
        let unit_price = pricing::unit_price(line.product, line.unit, &sale, step);
        let total = money::line_total(unit_price, line.request.quantity).ok_or_else(too_large)?;
        sum = sum.checked_add(total).ok_or_else(too_large)?;
        sold.push(Line {
            product: line.id.product,
            unit: line.unit_number,
            start: line.id.start,
            offset_minutes,
            quantity: line.request.quantity,
            pax: line.unit.pax,
            unit_price,
            total,
            tax: money::contained_tax(total, line.product.tax_rate(&catalogue.definition)),
            cancelled: false,
        });
    }
    Ok(sold)
}

/// Checks and prices the goods of a request, and returns them with the tax rates of its priced `lines`.
#[inline]
pub(super) fn sale_details(
    catalogue: &Catalogue,
    request: &HoldRequest,
    extras: Option<&HoldExtras>,
    lines: &[Line],
    rules: Rules,
) -> Result<Option<Box<SaleDetails>>, Refusal> {
    let extras = extras.filter(|extras| !extras.goods.is_empty());
    if extras.is_none() && catalogue.definition.seller.is_none() {
        return Ok(None);
    }
    let mut sale = SaleDetails {
        tax_rates: tax_rates(catalogue, lines),
        ..SaleDetails::default()
    };
    if let Some(extras) = extras {
        sale.goods = goods::price(catalogue, extras, request.channel, rules)?;
        sale.offset_minutes = extras.offset_minutes;
        let totals = lines.iter().map(|line| line.total);
        let mut totals = totals.chain(sale.goods.iter().map(|good| good.total));
        totals.try_fold(0, i64::checked_add).ok_or_else(total_too_large)?;
    }
    Ok(Some(Box::new(sale)))
}

/// Refuses a hold that costs more than the buyer was shown.
pub(super) fn check_total(
    catalogue: &Catalogue,
    lines: &[Line],
    sale: Option<&SaleDetails>,
    max: i64,
) -> Result<(), Refusal> {
    let goods = sale.into_iter().flat_map(|sale| &sale.goods);
    let total = lines.iter().map(|line| line.total).chain(goods.map(|good| good.total));
    let total = total.fold(0, i64::saturating_add);
    if total <= max {
        return Ok(());
    }
    let detail = "the booking costs more than max_total, and nothing is held; see total for the present price";
    Err(Refusal {
        total: Some(Box::new((total, catalogue.definition.currency.clone()))),
        ..Refusal::new(RefusalCode::PriceChanged, detail)
    })
}

/// The tax rates to store with newly priced lines. Only invoices need them, so a venue without a seller stores none.
pub(crate) fn tax_rates(catalogue: &Catalogue, lines: &[Line]) -> Vec<u32> {
    if catalogue.definition.seller.is_none() {
        return Vec::new();
    }
    lines.iter().map(|line| catalogue.tax_rate(line.product)).collect()
}

/// The refusal of a total that overflows.
pub(crate) fn total_too_large() -> Refusal {
    Refusal::new(RefusalCode::TooLarge, "the total is beyond what can be counted")
}
