//! The prices of a hold's lines, goods and fees.

use rotunda_booking::command::{Channel, HoldExtras, HoldRequest, Rules};
use rotunda_booking::money;
use rotunda_booking::outcome::{LineProblem, Refusal, RefusalCode};
use rotunda_booking::pricing::{self, Basket, ChosenUnit, Sale};
use rotunda_booking::time::Timestamp;

use super::{ResolvedLine, party};
use crate::bookings::confirm::is_public;
use crate::bookings::rows::sale::SaleDetails;
use crate::bookings::rows::{Line, Lines, Marks};
use crate::catalogue::Catalogue;
use crate::slots::SlotDemand;
use crate::terms::BookedTerms;
use crate::{fees, goods};

/// Returns the lines with their prices at `now`, in order of the request.
#[inline]
pub(super) fn price(
    catalogue: &Catalogue,
    lines: &[ResolvedLine<'_>],
    demands: &[SlotDemand<'_>],
    channel: Channel,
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
        let (unit_price, marks) = if line.is_plain && line.product.pricing.rules.is_empty() {
            (line.unit.price, Marks::default())
        } else {
            let units = &party::requested(lines, line);
            ticket_price(catalogue, line, &sale, &Basket { channel, units }, rules)
                .map_err(|detail| wrong_amount(sold.len(), detail))?
        };
        let total = money::line_total(unit_price, line.request.quantity).ok_or_else(too_large)?;
        sum = sum.checked_add(total).ok_or_else(too_large)?;
        sold.push(Line {
            product: line.id.product,
            unit: line.unit_number,
            start: line.id.start,
            offset_minutes,
            quantity: line.request.quantity,
            pax: line.pax,
            unit_price,
            total,
            tax: money::contained_tax(total, line.product.tax_rate(&catalogue.definition)),
            marks,
            cancelled: false,
        });
    }
    Ok(sold)
}

/// The price of one ticket by the price rules and the buyer's amount, or what is wrong with that amount.
#[inline(never)]
fn ticket_price(
    catalogue: &Catalogue,
    line: &ResolvedLine<'_>,
    sale: &Sale,
    basket: &Basket<'_>,
    rules: Rules,
) -> Result<(i64, Marks), String> {
    let ResolvedLine { product, unit, .. } = *line;
    let step = catalogue.payable(rules).step;
    let price_for = |basket: &Basket<'_>| pricing::unit_price(product, unit, sale, basket, step);
    let least = price_for(basket);
    let has_groups = product.pricing.rules.iter().any(|rule| rule.min_quantity.is_some());
    let marks = Marks::default().with(
        Marks::GROUP_PRICE,
        has_groups && least < price_for(&Basket::single(basket.channel)),
    );
    if line.is_plain {
        return Ok((least, marks));
    }
    let most = *pricing::named_prices(product, unit, least).end();
    let ChosenUnit { id, choice, currency } = ChosenUnit::parse(&line.request.unit);
    let (amount, own) = (choice.amount.unwrap_or(least), &catalogue.row.currency);
    let price = amount.clamp(least, most);
    match currency {
        Some(named) if named != own => Err(format!("the venue sells in {own}")),
        Some(_) if amount != price && least == most => {
            Err(format!("{id} has the fixed price {price}, in minor units of {own}"))
        }
        Some(_) if amount != price => Err(format!(
            "{id} needs an amount from {least} to {most}, in minor units of {own}"
        )),
        Some(_) if amount != least && amount % step != 0 && is_public(basket.channel) => Err(format!(
            "only a multiple of {step} minor units of {own} can be paid online"
        )),
        _ => {
            let marks = marks.with(Marks::CHOSEN_PAX, unit.rules.max_pax.is_some());
            Ok((
                price,
                marks.with(Marks::NAMED_PRICE, unit.rules.suggested_price.is_some()),
            ))
        }
    }
}

#[cold]
fn wrong_amount(line: usize, detail: String) -> Refusal {
    let (line, left) = (line as u16, None);
    let lines = vec![LineProblem { line, left, detail }];
    Refusal::about(
        RefusalCode::InvalidAmount,
        "the amount of a ticket is not allowed; see its line for the bounds",
        lines,
    )
}

/// Checks and prices the goods of a request, and returns them with the fees and tax rates of its priced `lines`.
#[inline]
pub(super) fn sale_details(
    catalogue: &Catalogue,
    request: &HoldRequest,
    extras: Option<&HoldExtras>,
    lines: &[Line],
    with_fees: bool,
    rules: Rules,
) -> Result<Option<Box<SaleDetails>>, Refusal> {
    let extras = extras.filter(|extras| !extras.goods.is_empty());
    let with_fees = with_fees && !catalogue.fee_numbers.is_empty();
    if extras.is_none() && !with_fees && !catalogue.has_terms && catalogue.definition.seller.is_none() {
        return Ok(None);
    }
    let mut sale = SaleDetails {
        tax_rates: tax_rates(catalogue, lines),
        ..SaleDetails::default()
    };
    if let Some(extras) = extras {
        sale.goods = goods::price(catalogue, extras, request.channel, rules)?;
        sale.offset_minutes = extras.offset_minutes;
    }
    if catalogue.has_terms {
        sale.terms = BookedTerms::of_hold(catalogue, lines);
    }
    if with_fees {
        sale.goods.extend(fees::price(catalogue, lines, request.channel)?);
    }
    if !sale.goods.is_empty() {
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
