//! What pays for an order or lowers its price without a payment provider: gift cards, a promo code, and staff at a
//! counter.
//!
//! A code is looked up before it reaches the order, so wrong guesses write nothing, and most refusals come with a reason
//! before anything is taken. The voucher's shard decides again when a worker takes the debit.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{self, Command};
use rotunda_booking::orders::{DebitSource, Instruction, OrderStatus, OrderView, RefundPurpose, Report};
use rotunda_booking::outcome::Refusal;
use rotunda_booking::vouchers::Voucher;
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, unavailable};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_payments::worker::Reads;
use rotunda_protocol::shard_map::VenueInfo;
use serde::Serialize;
use utoipa::ToSchema;

use super::view::Order;
use super::{apply, cluster_problem, find, home_of, now, report, respond};
use crate::bookings::{Payment, payment_of};
use crate::views::Money;
use crate::vouchers::{TypedCode, command_key, find_gift_card, find_promo_code, is_same_network};

/// The fields of an order about its debits. All are missing if it has none.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderDebits)]
pub(crate) struct Debits<'a> {
    /// For an open order with a gift card or promo code: what is left to pay. Otherwise `total` is.
    #[serde(skip_serializing_if = "Option::is_none")]
    due: Option<Money<'a>>,
    /// The promo code. `total` and the totals of the lines are what is left after its discount.
    #[serde(skip_serializing_if = "Option::is_none")]
    discount: Option<Discount<'a>>,
    /// The gift cards that pay for the order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    gift_cards: Vec<GiftCardPayment<'a>>,
    /// What the buyer paid at a counter.
    #[serde(skip_serializing_if = "Option::is_none")]
    counter_payment: Option<CounterPayment<'a>>,
}

/// What a promo code took off an order when it was entered.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OrderDiscount)]
pub(crate) struct Discount<'a> {
    #[schema(example = "SPRING25")]
    code: &'a str,
    amount: Money<'a>,
}

/// What a gift card pays of an order.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct GiftCardPayment<'a> {
    /// The last four characters of its code.
    #[schema(example = "4TFD")]
    last4: String,
    amount: Money<'a>,
    /// The part that goes back to the card, after a cancellation or because the order has ended unpaid.
    returned: Money<'a>,
}

/// A payment for an order at a counter.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CounterPayment<'a> {
    /// `cash` or `card`.
    #[schema(example = "cash")]
    method: &'static str,
    amount: Money<'a>,
    /// The part that goes back to the buyer, including `owed`.
    returned: Money<'a>,
    /// The part that no counter has handed out: staff were not involved, or the drawer was closed or had too little.
    /// The ledger has it under `takings`.
    owed: Money<'a>,
}

impl<'a> Debits<'a> {
    pub(super) fn new(view: &'a OrderView) -> Self {
        let (order, state) = (&view.order, &view.order.state);
        let money = |amount| Money::new(amount, &view.currency);
        let is_open = state.status == OrderStatus::Open;
        let mut shown = Self {
            due: (is_open && !state.debits.is_empty()).then(|| money(state.due())),
            discount: None,
            gift_cards: Vec::new(),
            counter_payment: None,
        };
        for (index, (debit, source)) in (0u16..).zip(state.debits.iter().zip(&order.debits)) {
            // What an order that goes on did not need is shown as if it had never been taken.
            let surplus = match state.status {
                OrderStatus::Aborting | OrderStatus::Aborted => 0,
                _ => state
                    .credits
                    .iter()
                    .filter(|credit| credit.purpose == RefundPurpose::Unused(index))
                    .map(|credit| credit.amount)
                    .sum(),
            };
            let (amount, returned) = (debit.taken.unwrap_or(0) - surplus, state.credited(index) - surplus);
            match source {
                _ if amount == 0 => {}
                DebitSource::Voucher(Voucher::GiftCard(code)) => shown.gift_cards.push(GiftCardPayment {
                    last4: code.last4(),
                    amount: money(amount),
                    returned: money(returned),
                }),
                DebitSource::Voucher(Voucher::PromoCode { code, .. }) => {
                    if let Some(discount) = order.discount.as_ref().filter(|discount| discount.debit == index) {
                        let amount = money(discount.amount);
                        shown.discount = Some(Discount { code, amount });
                    }
                }
                DebitSource::Counter(counter) => {
                    shown.counter_payment = Some(CounterPayment {
                        method: match counter.paid_by {
                            command::Payment::Cash { .. } => "cash",
                            command::Payment::Card => "card",
                        },
                        amount: money(amount),
                        returned: money(returned),
                        owed: money(counter.owed),
                    });
                }
            }
        }
        shown
    }
}

/// Pay a part of an order with a gift card.
///
/// Takes what is `due`, or the card's balance if that is less. The card gets the money back if the order ends unpaid.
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
/// An order has at most one. A payment that was begun for more than the new total is voided. The request can be
/// repeated.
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
    let order = find(&call, &order, None).await?;
    let (code, home) = find_promo_code(&call, &code, &home_of(&call, order.id)?).await?;
    let voucher = Voucher::PromoCode {
        venue: home.number,
        code: code.code.clone(),
    };
    if !order.order.has_voucher(&voucher) && order.order.state.can_be_paid() {
        let usable = code.must_be_usable(&order.currency, now(&call, &order));
        usable.map_err(|refusal| refused(refusal, "/code"))?;
        if order
            .order
            .discounts(&code.terms)
            .iter()
            .flatten()
            .all(|discount| *discount == 0)
        {
            let detail = "The promo code is for other museums, products or days than this order has.";
            return Err(Problem::new(Code::VoucherNotApplicable, detail).issue("/code", "not for this order"));
        }
    }
    let order = enter(&call, order, &home, voucher, "/code").await?;
    respond(&call, StatusCode::OK, &order).await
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

/// Records that staff have taken what is due.
pub(super) async fn pay_at_counter(call: &Call, order: &OrderView, payment: Payment) -> Result<OrderView, Problem> {
    let mut fingerprint = Fingerprint::of("pay_order");
    fingerprint.text(&order.id.to_string());
    let payment = payment_of(call, payment, &mut fingerprint)?;
    let key = Key::of(&call.headers, &call.caller)?;
    let command = Command {
        key: Some(command_key(call, key.as_ref(), "pay_order", order.id.venue)),
        fingerprint: fingerprint.hash64(),
        ..report(call, order.id, Report::PaidAtCounter(payment))
    };
    let paid = apply(call, &command, "/v1/orders/{order}/confirm").await?;
    if paid.order.state.paid_by.is_some() {
        let detail = "The buyer has paid the order online. Take no money, and confirm it without `payment`.";
        return Err(Problem::new(Code::OrderState, detail));
    }
    Ok(paid)
}
