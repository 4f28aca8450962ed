//! Gift cards and promo codes on the page of a hold. One field takes both, because buyers do not tell them apart.

use http::{Method, StatusCode};
use maud::{Markup, html};
use rotunda_languages::{Language, t};
use serde_json::json;

use super::held::{self, Wrong};
use super::{Purchase, api_path, back_to_order, command, read};
use crate::api::Failure;
use crate::model::{Order, OrderId, OrderStatus};
use crate::response::ResponseExt as _;
use crate::shop::Outcome;
use crate::shop::layout::send_status;
use crate::shop::visit::{Visit, checked};

/// The value of the field `remove` for the promo code. That for a gift card is the end of its code.
const PROMO_CODE: &str = "promo-code";

/// Buttons that take the order's codes off, and the form for another one, which is folded away unless a code was refused.
/// With `owner`, the controls belong to the form with this id, and send its fields too.
pub(super) fn form(
    language: &Language,
    order: &Order,
    address: &str,
    owner: Option<&str>,
    refused: Option<&str>,
) -> Markup {
    let button = |remove: Option<&str>, label: &str| {
        html! {
            button name=[remove.map(|_| "remove")] value=[remove] form=[owner]
                formaction=[owner.map(|_| format!("{address}/code"))] formnovalidate[owner.is_some()] { (label) }
        }
    };
    html! {
        @if order.has_codes() {
            form.row method="post" action={ (address) "/code" } {
                @if let Some(discount) = &order.discount {
                    (button(Some(PROMO_CODE), &t!(language, "code-remove", code = language.isolate(&discount.code))))
                }
                @for card in &order.gift_cards {
                    (button(Some(&card.last4), &t!(language, "code-remove-card", last4 = language.isolate(&card.last4))))
                }
            }
        }
        details open[refused.is_some()] {
            summary { (t!(language, "code-question")) }
            form.redeem method="post" action={ (address) "/code" } {
                p.field {
                    label for="code" { (t!(language, "code-label")) }
                    input #code name="code" form=[owner] required[owner.is_none()] maxlength="60" dir="ltr" autocomplete="off" autocapitalize="characters"
                        spellcheck="false" value=[refused] aria-invalid=[refused.map(|_| "true")];
                }
                @if let Some(code) = owner.and(refused) { input type="hidden" name="refused" value=(code) form=[owner]; }
                (button(None, &t!(language, "code-redeem")))
                (send_status(language))
            }
        }
    }
}

/// A sentence for the promo code and for each gift card that pays.
pub(super) fn applied(language: &Language, purchase: &Purchase) -> Markup {
    let order = &purchase.order;
    let money = |amount| language.money(amount, purchase.currency());
    html! {
        @if let Some(discount) = &order.discount {
            p { (t!(language, "code-discount", code = language.isolate(&discount.code), amount = money(discount.amount.amount))) }
        }
        @for card in &order.gift_cards {
            p { (t!(language, "code-card-pays", last4 = language.isolate(&card.last4), amount = money(card.amount.amount))) }
        }
    }
}

/// A sentence for money that went back to a gift card, or that the buyer gets at the counter.
pub(super) fn returned(language: &Language, purchase: &Purchase) -> Markup {
    let order = &purchase.order;
    let money = |amount| language.money(amount, purchase.currency());
    html! {
        @for card in order.gift_cards.iter().filter(|card| card.returned.amount > 0) {
            p { (t!(language, "refund-gift-card", last4 = language.isolate(&card.last4), amount = money(card.returned.amount))) }
        }
        @if let Some(payment) = order.counter_payment.as_ref().filter(|payment| payment.owed.amount > 0) {
            p { (t!(language, "refund-at-counter", amount = money(payment.owed.amount))) }
        }
    }
}

async fn remove(visit: &Visit<'_>, code: &str) -> Outcome {
    let path = match code {
        PROMO_CODE => format!("{}/promo-code", api_path(visit)?),
        last4 => format!("{}/gift-cards/{}", api_path(visit)?, checked(last4)?),
    };
    match visit.api.send(Method::DELETE, &path, None, &json!({})).await {
        // After a refusal the order's page shows what has become of the order.
        Ok(OrderId { .. }) | Err(Failure::Refused(_)) => held::back(visit, None).await,
        Err(failure) => Err(failure),
    }
}

/// Whether the form that pays has a code that was not tried yet: the buyer has pressed Enter in its field.
pub(super) fn is_new(visit: &Visit<'_>) -> bool {
    visit
        .field("code")
        .is_some_and(|code| Some(code) != visit.field("refused"))
}

pub(in crate::shop) async fn enter(visit: &Visit<'_>) -> Outcome {
    if let Some(code) = visit.field("remove") {
        return remove(visit, code).await;
    }
    let typed = visit.field("code").unwrap_or_default();
    let body = json!({ "code": typed });
    let entered = match command(visit, "gift-cards", &body).await {
        Err(Failure::Refused(refusal)) if refusal.code == "unknown_voucher" => {
            command(visit, "promo-code", &body).await
        }
        entered => entered,
    };
    let reason = match entered {
        Ok(OrderId { .. }) => return held::back(visit, None).await,
        Err(Failure::Refused(refusal)) => match refusal.code.as_str() {
            "unknown_voucher" | "invalid_body" => "code-unknown",
            "voucher_not_valid" => "code-not-valid",
            "voucher_used_up" => "code-used-up",
            _ => "code-not-applicable",
        },
        Err(failure) => return Err(failure),
    };
    let order = read(visit).await?;
    if order.status != OrderStatus::Open || order.expires_in == 0 {
        return Ok(back_to_order(visit, None));
    }
    let page = held::page(
        visit,
        &Purchase::of(visit, order).await?,
        Some(Wrong::Code { typed, reason }),
    );
    Ok(page.with_status(StatusCode::UNPROCESSABLE_ENTITY))
}
