//! The gift cards, the promo code and the payment at a counter of an order, as JSON.

use rotunda_booking::command;
use rotunda_booking::orders::{DebitSource, OrderStatus, OrderView, RefundPurpose};
use rotunda_booking::vouchers::Voucher;
use serde::Serialize;
use utoipa::ToSchema;

use crate::views::Money;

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
    /// `cash`, `card`, or `split` for both.
    #[schema(example = "cash")]
    method: &'static str,
    amount: Money<'a>,
    /// With `split`: the part of `amount` that was paid by card.
    #[serde(skip_serializing_if = "Option::is_none")]
    card_amount: Option<Money<'a>>,
    /// The part that goes back to the buyer, including `owed`.
    returned: Money<'a>,
    /// The part that no counter has handed out: staff were not involved, or the drawer was closed or had too little.
    /// `GET /v1/venues/{venue}/owed` lists it.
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
        // What counters have taken in cash and by card, what goes back, and what is owed of that.
        let [mut cash, mut card, mut back, mut owed] = [0; 4];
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
                DebitSource::Voucher(Voucher::PromoCode { code, .. }) => {
                    if let Some(discount) = order.discount.as_ref().filter(|discount| discount.debit == index) {
                        let amount = money(discount.amount);
                        shown.discount = Some(Discount { code, amount });
                    }
                }
                DebitSource::Voucher(Voucher::GiftCard(_)) if amount == 0 => {}
                DebitSource::Voucher(Voucher::GiftCard(code)) => shown.gift_cards.push(GiftCardPayment {
                    last4: code.last4(),
                    amount: money(amount),
                    returned: money(returned),
                }),
                DebitSource::Counter(counter) => {
                    *(if counter.paid_by == command::Payment::Card {
                        &mut card
                    } else {
                        &mut cash
                    }) += amount;
                    (back, owed) = (back + returned, owed + counter.owed);
                }
            }
        }
        shown.counter_payment = (cash + card > 0).then(|| CounterPayment {
            method: match (cash, card) {
                (_, 0) => "cash",
                (0, _) => "card",
                _ => "split",
            },
            amount: money(cash + card),
            card_amount: (cash > 0 && card > 0).then(|| money(card)),
            returned: money(back),
            owed: money(owed),
        });
        shown
    }
}
