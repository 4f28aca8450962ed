//! Gift cards and the promo code of an order: enters them, and takes them off again.
//!
//! A code is looked up before it reaches the order, so wrong guesses write nothing, and most refusals come with a reason
//! before anything is taken. The voucher's shard decides again when a worker takes the debit.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::orders::{DebitSource, Instruction, OrderView, Report};
use rotunda_booking::outcome::Refusal;
use rotunda_booking::vouchers::{GiftCardStatus, Voucher, VoucherAnswer, VoucherQuery};
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, unavailable};
use rotunda_front::problem::{Code, Problem};
use rotunda_payments::worker::Reads;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V4;

use super::view::Order;
use super::{apply, cluster_problem, find, home_of, now, read_legs, report, respond};
use crate::vouchers::{TypedCode, find_gift_card, find_promo_code, is_same_network, query};

/// Pay a part of an order with a gift card.
///
/// Takes what is `due`, or the card's balance if that is less. Except at a counter, it leaves nothing or an amount that
/// can be paid online. The card gets the money back if the order ends unpaid.
/// If nothing is `due` afterwards, confirm the order. The request can be repeated.
#[utoipa::path(
    post, path = "/v1/orders/{order}/gift-cards", tag = "vouchers", request_body = TypedCode,
    params(("order" = String, Path, description = "Order id")),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn gift_card(
    call: Call,
    PathParams(order): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let TypedCode { code } = body::read(&call.headers, &bytes)?;
    let order = find(&call, &order, None).await?;
    let order = enter_gift_card(&call, order, &code, "/code").await?;
    respond(&call, StatusCode::OK, &order).await
}

/// Enter a promo code for an order.
///
/// An order has at most one, so this replaces an earlier code. A payment that was begun for another total is voided. The
/// request can be repeated.
#[utoipa::path(
    post, path = "/v1/orders/{order}/promo-code", tag = "vouchers", request_body = TypedCode,
    params(("order" = String, Path, description = "Order id")),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn promo_code(
    call: Call,
    PathParams(order): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let TypedCode { code } = body::read(&call.headers, &bytes)?;
    let mut order = find(&call, &order, None).await?;
    let (code, home) = find_promo_code(&call, &code, &home_of(&call, order.id)?).await?;
    let voucher = Voucher::PromoCode {
        venue: home.number,
        code: code.code.clone(),
    };
    if !order.order.has_voucher(&voucher) && order.order.state.can_be_paid() {
        let usable = code.must_be_usable(&order.currency, now(&call, &order));
        usable.map_err(|refusal| refused(refusal, "/code"))?;
        if !order.order.has_places_for(&code.terms) {
            let detail = "The promo code is for other museums, products or days than this order has.";
            return Err(Problem::new(Code::VoucherNotApplicable, detail).issue("/code", "not for this order"));
        }
        if let Some(earlier) = order.order.discount.as_ref().filter(|_| call.needs(RULES_V4).is_ok()) {
            order = remove(&call, &order, earlier.debit).await?;
        }
    }
    let order = enter(&call, order, &home, voucher, "/code").await?;
    respond(&call, StatusCode::OK, &order).await
}

/// Take the promo code off an order that is not paid.
///
/// Payments that were begun are voided. The request can be repeated.
#[utoipa::path(
    delete, path = "/v1/orders/{order}/promo-code", tag = "vouchers",
    params(("order" = String, Path, description = "Order id")),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn remove_promo_code(call: Call, PathParams(order): PathParams<String>) -> Result<Response, Problem> {
    remove_all(&call, &order, |voucher| matches!(voucher, Voucher::PromoCode { .. })).await
}

/// Take a gift card off an order that is not paid.
///
/// The card gets its money back, and payments that were begun are voided. The request can be repeated.
#[utoipa::path(
    delete, path = "/v1/orders/{order}/gift-cards/{last4}", tag = "vouchers",
    params(
        ("order" = String, Path, description = "Order id"),
        ("last4" = String, Path, description = "`last4` of the card in the order's `gift_cards`"),
    ),
    responses((status = 200, body = Order)),
)]
pub(crate) async fn remove_gift_card(
    call: Call,
    PathParams((order, last4)): PathParams<(String, String)>,
) -> Result<Response, Problem> {
    let is_named =
        |voucher: &Voucher| matches!(voucher, Voucher::GiftCard(code) if code.last4().eq_ignore_ascii_case(&last4));
    remove_all(&call, &order, is_named).await
}

async fn remove_all(call: &Call, order: &str, is_selected: impl Fn(&Voucher) -> bool) -> Result<Response, Problem> {
    let found = find(call, order, None).await?;
    call.needs(RULES_V4)?;
    let mut order = finish_debits(call, found).await?;
    for (debit, voucher) in kept_vouchers(&order) {
        if is_selected(&voucher) {
            order = remove(call, &order, debit).await?;
        }
    }
    respond(call, StatusCode::OK, &order).await
}

/// The vouchers that pay for the order or lower its price, with the indexes of their debits.
fn kept_vouchers(order: &OrderView) -> Vec<(u16, Voucher)> {
    let kept = |(debit, source): (u16, &DebitSource)| match source {
        DebitSource::Voucher(voucher) if order.order.state.kept(debit) > 0 => Some((debit, voucher.clone())),
        _ => None,
    };
    (0u16..).zip(&order.order.debits).filter_map(kept).collect()
}

async fn remove(call: &Call, order: &OrderView, debit: u16) -> Result<OrderView, Problem> {
    let mut taxes = Vec::new();
    if order
        .order
        .discount
        .as_ref()
        .is_some_and(|discount| discount.debit == debit)
    {
        let legs = read_legs(call, order).await?;
        taxes.extend(legs.iter().map(|leg| leg.lines.iter().map(|line| line.tax).collect()));
    }
    let command = report(call, order.id, Report::VoucherRemoved { debit, taxes });
    let removed = apply(call, &command, "/v1/orders/{order}").await?;
    let driven = call.state.worker.drive(removed, Reads::Later).await;
    Ok(driven.map_err(cluster_problem)?.order)
}

/// Takes a gift card off an open order if staff have blocked it since its code was entered, and refuses the request.
pub(super) async fn remove_blocked_cards(call: &Call, order: &OrderView) -> Result<(), Problem> {
    if !order.order.state.can_be_paid() || call.needs(RULES_V4).is_err() {
        return Ok(());
    }
    let map = call.shard_map()?;
    for (debit, voucher) in kept_vouchers(order) {
        if let Voucher::GiftCard(code) = voucher
            && let Some(issuer) = map.venue_no(code.venue)
            && let Some(VoucherAnswer::GiftCard { card, .. }) =
                query(call, issuer, VoucherQuery::GiftCard(code.secret)).await?
            && card.status == GiftCardStatus::Blocked
        {
            remove(call, order, debit).await?;
            let detail = format!(
                "The gift card that ends in {} is blocked, and was taken off the order. Read the order, and pay what is due \
                 in another way.",
                code.last4()
            );
            return Err(Problem::new(Code::VoucherNotValid, detail));
        }
    }
    Ok(())
}

/// `pointer` is where the request has the code.
pub(super) async fn enter_gift_card(
    call: &Call,
    order: OrderView,
    typed: &str,
    pointer: &str,
) -> Result<OrderView, Problem> {
    let (card, issuer) = find_gift_card(call, typed, pointer, |venue| venue.number == order.id.venue).await?;
    let voucher = Voucher::GiftCard(card.code);
    if !order.order.has_voucher(&voucher) {
        let usable = card.must_pay(&order.currency, now(call, &order));
        usable.map_err(|refusal| refused(refusal, pointer))?;
    }
    enter(call, order, &issuer, voucher, pointer).await
}

/// Records a voucher that `keeper` stores, and takes its debit.
async fn enter(
    call: &Call,
    order: OrderView,
    keeper: &VenueInfo,
    voucher: Voucher,
    pointer: &str,
) -> Result<OrderView, Problem> {
    let map = call.shard_map()?;
    let mut venues = order.order.legs.iter().map(|leg| map.venue_no(leg.venue));
    if !venues.all(|venue| venue.is_some_and(|venue| is_same_network(venue, keeper))) {
        let detail = "The order includes a museum of another network. Order its places separately.";
        return Err(Problem::new(Code::VoucherNotApplicable, detail).issue(pointer, "not for this order"));
    }
    let order = finish_debits(call, order).await?;
    let command = report(call, order.id, Report::VoucherEntered(voucher.clone()));
    let entered = apply(call, &command, "/v1/orders/{order}").await?;
    let driven = call.state.worker.drive(entered, Reads::Later).await;
    let driven = driven.map_err(cluster_problem)?;
    let mut refusals = driven.refusals.into_iter();
    if driven.order.order.state.is_debiting() {
        Err(unavailable(
            "The code could not be checked in time. The order is safe: send the request again.",
        ))
    } else if driven.order.order.has_voucher(&voucher) {
        Ok(driven.order)
    } else if let Some((_, refusal)) = refusals.find(|(step, _)| matches!(step, Instruction::TakeDebit(_))) {
        Err(refused(refusal, pointer))
    } else {
        // Another worker got the reason, or the order has changed meanwhile.
        let detail = "The code was not applied: it is used up, or the order does not need it. Read the order.";
        Err(Problem::new(Code::VoucherNotApplicable, detail).issue(pointer, "not applied"))
    }
}

/// Takes a debit that an interrupted request has left, so that the amount to pay is known.
pub(super) async fn finish_debits(call: &Call, order: OrderView) -> Result<OrderView, Problem> {
    if !order.order.state.is_debiting() {
        return Ok(order);
    }
    let driven = call.state.worker.drive(order, Reads::Later).await;
    Ok(driven.map_err(cluster_problem)?.order)
}

fn refused(refusal: Refusal, pointer: &str) -> Problem {
    Problem::from_refusal(refusal, |_| String::new()).issue(pointer, "cannot be used")
}
