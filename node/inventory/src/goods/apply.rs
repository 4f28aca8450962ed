//! The rules for goods in a booking: checks and prices them for a hold, issues gift cards at the sale, and decides who
//! may cancel them. [`crate::limits::stock`] has their stock and dates.

use rotunda_booking::catalogue::{GoodDefinition, GoodKind};
use rotunda_booking::command::{Channel, HoldExtras, Rules};
use rotunda_booking::goods::{FIRST_LINE, GoodRequest, MAX_LINES};
use rotunda_booking::money;
use rotunda_booking::outcome::{LineProblem, Refusal, RefusalCode};

use crate::bookings::{Booking, Good, RecordId};
use crate::catalogue::Catalogue;
use crate::machine::{CommandError, Transaction};
use crate::passes::SoldPass;
use crate::vouchers::gift_cards;

/// A requested good with its index in the catalogue.
struct Resolved<'a> {
    request: &'a GoodRequest,
    position: usize,
    good: &'a GoodDefinition,
}

/// Checks the requested goods, and returns them with their prices. A request for several gift cards becomes a line for
/// each. A refusal names a good by [`FIRST_LINE`] plus its index in the request.
pub(crate) fn price(
    catalogue: &Catalogue,
    extras: &HoldExtras,
    channel: Channel,
    rules: Rules,
) -> Result<Vec<Good>, Refusal> {
    if extras.goods.len() > MAX_LINES {
        return Err(too_many_lines());
    }
    let requested = resolve(catalogue, &extras.goods)?;
    let is_public = crate::bookings::confirm::is_public(channel);
    refuse_if_any(
        &requested,
        RefusalCode::NotOnSale,
        "a good is sold only at the counter; leave it out",
        |line| (is_public && !line.good.online).then(|| (None, format!("{} is not sold online", line.good.slug))),
    )?;
    refuse_if_any(
        &requested,
        RefusalCode::QuantityOutOfRange,
        "too few or too many; see the lines for the bounds",
        |line| wrong_quantity(line, &requested),
    )?;
    let currency = &catalogue.row.currency;
    let is_foreign = extras.currency.as_ref().is_some_and(|named| named != currency);
    refuse_if_any(
        &requested,
        RefusalCode::InvalidAmount,
        "the amount of a good is missing or not allowed; see the lines for the bounds",
        |line| wrong_amount(line, currency, is_foreign).map(|detail| (None, detail)),
    )?;
    let step = if is_public { catalogue.payable(rules).step } else { 1 };
    refuse_if_any(
        &requested,
        RefusalCode::InvalidAmount,
        "the amount of a good cannot be paid online; round it",
        |line| {
            let chosen = line.request.amount.filter(|_| line.good.price.is_none())?;
            (chosen % step != 0).then(|| (None, format!("a multiple of {step} minor units of {currency}")))
        },
    )?;

    let mut goods = Vec::with_capacity(requested.len());
    for line in &requested {
        let (copies, quantity) = match line.good.kind {
            GoodKind::GiftCard | GoodKind::Pass => (line.request.quantity as usize, 1),
            GoodKind::Item | GoodKind::Donation | GoodKind::Fee => (1, line.request.quantity),
        };
        if goods.len().saturating_add(copies) > MAX_LINES {
            return Err(too_many_lines());
        }
        goods.extend(std::iter::repeat_n(priced(catalogue, line, quantity)?, copies));
    }
    Ok(goods)
}

fn too_many_lines() -> Refusal {
    let detail =
        format!("a booking has at most {MAX_LINES} lines of goods, and each gift card is one; make several bookings");
    Refusal::new(RefusalCode::TooLarge, detail)
}

fn resolve<'a>(catalogue: &'a Catalogue, requests: &'a [GoodRequest]) -> Result<Vec<Resolved<'a>>, Refusal> {
    let offered = &catalogue.definition.goods;
    let find = |request: &'a GoodRequest| {
        let position = offered.iter().position(|good| good.slug == request.good)?;
        Some(Resolved {
            request,
            position,
            good: &offered[position],
        })
    };
    refuse_if_any(
        requests,
        RefusalCode::UnknownGood,
        "the venue has no such good; look it up in its goods",
        |request| {
            let is_known = catalogue.definition.good(&request.good).is_some();
            (!is_known).then(|| (None, format!("there is no good {}", request.good)))
        },
    )?;
    Ok(requests.iter().filter_map(find).collect())
}

/// Refuses if `problem` finds one in any requested good. It returns the violated limit, if any, and an explanation.
fn refuse_if_any<T>(
    requested: &[T],
    code: RefusalCode,
    detail: &str,
    problem: impl Fn(&T) -> Option<(Option<u32>, String)>,
) -> Result<(), Refusal> {
    let problems: Vec<LineProblem> = (FIRST_LINE..)
        .zip(requested)
        .filter_map(|(line, request)| problem(request).map(|(left, detail)| LineProblem { line, left, detail }))
        .collect();
    if problems.is_empty() {
        Ok(())
    } else {
        Err(Refusal::about(code, detail, problems))
    }
}

fn wrong_quantity(line: &Resolved<'_>, all: &[Resolved<'_>]) -> Option<(Option<u32>, String)> {
    if line.request.quantity == 0 {
        return Some((None, "a line is of at least one".to_owned()));
    }
    let same = all.iter().filter(|other| other.position == line.position);
    let quantity: u64 = same.map(|other| u64::from(other.request.quantity)).sum();
    let max = line.good.max_quantity;
    (quantity > u64::from(max)).then(|| (Some(max), format!("at most {max} of {} in a booking", line.good.slug)))
}

/// An amount for a good with a fixed price must be that price, so a buyer can make sure of it.
fn wrong_amount(line: &Resolved<'_>, currency: &str, is_foreign: bool) -> Option<String> {
    let GoodDefinition {
        slug,
        price,
        min_amount: min,
        max_amount: max,
        ..
    } = line.good;
    match (line.request.amount, price) {
        (Some(_), _) if is_foreign => Some(format!("the venue sells in {currency}")),
        (None, Some(_)) => None,
        (Some(amount), Some(price)) => {
            (amount != *price).then(|| format!("{slug} has the fixed price {price}, in minor units of {currency}"))
        }
        (Some(amount), None) if (*min..=*max).contains(&amount) => None,
        (_, None) => Some(format!(
            "{slug} needs an amount from {min} to {max}, in minor units of {currency}"
        )),
    }
}

fn priced(catalogue: &Catalogue, line: &Resolved<'_>, quantity: u32) -> Result<Good, Refusal> {
    let unit_price = line.good.price.or(line.request.amount).unwrap_or_default();
    let total = money::line_total(unit_price, quantity).ok_or_else(crate::bookings::hold::total_too_large)?;
    let (group, good) = catalogue.good_numbers[line.position];
    Ok(Good {
        good,
        group,
        pool: None,
        name: line.good.name.clone(),
        kind: line.good.kind,
        quantity,
        unit_price,
        total,
        tax: money::contained_tax(total, line.good.tax_basis_points),
        tax_basis_points: line.good.tax_basis_points,
        basis: Default::default(),
        cancelled: false,
        valid_months: line.good.valid_months,
        pass: SoldPass::of(line.good),
        gift_card: None,
    })
}

/// Refuses to sell a booking with a gift card without payment. A gift card is money at every venue of the network, so
/// this holds also at a venue that gives tickets to buyers who have not paid.
pub(crate) fn must_have_no_gift_card(booking: &Booking) -> Result<(), Refusal> {
    if booking.gift_card_total() == 0 {
        return Ok(());
    }
    let detail = "a gift card is issued only when it is paid; pay at a counter, or place an order and pay it";
    Err(Refusal::new(RefusalCode::PaymentRequired, detail))
}

/// Issues the gift cards of a booking that is being sold, and stores their codes in it.
pub(crate) fn issue_gift_cards(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &mut Booking,
    nonce: u64,
) -> Result<(), CommandError> {
    let offset = booking.offset_minutes();
    for (line, good) in booking.goods_mut().filter(|(_, good)| good.kind == GoodKind::GiftCard) {
        let code = gift_cards::sell(
            transaction,
            id,
            nonce,
            line,
            good.total,
            good.valid_months.map(|months| (months, offset)),
        )?;
        good.gift_card = Some(code);
    }
    Ok(())
}

/// Checks that the selected goods can be cancelled. Changes nothing.
///
/// Staff can cancel goods at any time, because they see what is handed back. A buyer can cancel them only together with
/// all remaining visits, and not if they were bought or paid at a counter, which has handed them over. Nobody can cancel a gift
/// card that has paid for something.
pub(crate) fn must_be_cancellable(
    transaction: &mut Transaction<'_>,
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
    by_staff: bool,
) -> Result<(), CommandError> {
    let goods = || booking.remaining_goods().filter(|(line, _)| selected(*line));
    let ends_a_visit =
        booking.remaining_lines().next().is_some() && booking.remaining_lines().all(|(line, _)| selected(line));
    let was_at_counter =
        booking.channel == Channel::Counter || transaction.rules >= Rules::V4 && booking.cash.is_some();
    let is_allowed = by_staff || (ends_a_visit && !was_at_counter);
    if !is_allowed && goods().next().is_some() {
        let problems = goods().map(|(line, _)| LineProblem {
            line,
            left: None,
            detail: "only staff can cancel this line".to_owned(),
        });
        let detail = "goods, donations and gift cards are cancelled by the venue's staff, or together with all \
                      tickets of a booking that was not made at a counter; name only lines of tickets, or ask the venue";
        return Err(Refusal::about(RefusalCode::StaffOnly, detail, problems.collect()).into());
    }
    for (line, code) in goods().filter_map(|(line, good)| Some((line, good.gift_card?))) {
        gift_cards::must_be_unspent(transaction, code).map_err(|error| match error {
            CommandError::Refused(refusal) => {
                let lines = vec![LineProblem {
                    line,
                    left: None,
                    detail: "this gift card cannot be cancelled".to_owned(),
                }];
                Refusal { lines, ..refusal }.into()
            }
            failed @ CommandError::Failed(_) => failed,
        })?;
    }
    Ok(())
}

/// Withdraws the gift cards among the selected goods, which have passed [`must_be_cancellable`].
pub(crate) fn withdraw_gift_cards(
    transaction: &mut Transaction<'_>,
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
) -> Result<(), CommandError> {
    let goods = booking.remaining_goods().filter(|(line, _)| selected(*line));
    for code in goods.filter_map(|(_, good)| good.gift_card) {
        gift_cards::withdraw(transaction, code)?;
    }
    Ok(())
}
