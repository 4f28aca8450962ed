//! Cancels all places of an order that can still be cancelled, after a page that names the refund.

use maud::html;
use rotunda_languages::t;
use serde_json::json;

use super::tickets::with_codes;
use super::{Purchase, back_to_order, bill, command, read};
use crate::api::Failure;
use crate::model::{Order, OrderStatus};
use crate::shop::Outcome;
use crate::shop::layout::{hidden, send_status};
use crate::shop::visit::{Visit, new_key};

pub(in crate::shop) async fn show(visit: &Visit<'_>) -> Outcome {
    let language = visit.language;
    let mut purchase = Purchase::load(visit).await?;
    let goods = purchase.remaining_goods().count();
    let paid_fees = purchase.paid_fees();
    let is_partial = purchase.retain_refundable();
    let Some(terms) = purchase
        .order
        .refund_terms
        .as_ref()
        .filter(|terms| !terms.lines.is_empty())
    else {
        return Ok(back_to_order(visit, None));
    };
    let amount = language.money(terms.amount.amount, purchase.currency());
    let lines = terms.lines.iter().filter(|_| is_partial);
    let mut fields: Vec<_> = lines.map(|line| ("line", line.to_string())).collect();
    if terms.changes.is_some() {
        fields.push(("refund", terms.amount.amount.to_string()));
    }
    fields.push(("key", new_key()));
    let main = html! {
        section {
            h1 { (t!(language, "cancel-question")) }
            p.lead { (t!(language, "cancel-why")) }
            @if purchase.remaining_goods().count() < goods { p { (t!(language, "cancel-keeps-goods")) } }
        }
        (bill::section(visit, &purchase))
        form.pay method="post" action=(visit.path()) {
            (hidden(&fields))
            @if terms.fee() > 0 {
                p { (t!(language, "terms-less-fee", amount = language.money(terms.fee(), purchase.currency()))) }
            }
            @if paid_fees > 0 { p { (t!(language, "terms-fees-stay")) } }
            button.main {
                @if terms.amount.amount == 0 { (t!(language, "cancel-free")) }
                @else { (t!(language, "cancel-with-refund", amount = amount)) }
            }
            (send_status(language))
            p.row { a.button href=(super::address(visit, &purchase.order.id)) { (t!(language, "keep-tickets")) } }
        }
    };
    Ok(purchase
        .frame(visit, t!(language, "cancel-question"))
        .render(visit, &main))
}

pub(in crate::shop) async fn cancel(visit: &Visit<'_>) -> Outcome {
    let lines = visit.fields.iter().filter(|(name, _)| name == "line");
    let lines: Vec<u16> = lines.filter_map(|(_, line)| line.parse().ok()).collect();
    let request = match lines.is_empty() {
        true => json!({}),
        false => json!({ "lines": lines }),
    };
    let are_lines_cancelled = |order: &Order| {
        let mut items = order.legs.iter().flat_map(|leg| &leg.items);
        !lines.is_empty() && items.all(|item| item.cancelled || !lines.contains(&item.line))
    };
    // A deadline may have passed since the page named the refund. A retry finds its lines cancelled.
    if let Some(shown) = visit.field("refund").and_then(|amount| amount.parse::<i64>().ok()) {
        let order = read(visit).await?;
        let terms = order.refund_terms.as_ref().filter(|terms| !terms.lines.is_empty());
        if terms.is_some_and(|terms| terms.amount.amount < shown) && !are_lines_cancelled(&order) {
            return Ok(back_to_order(visit, Some("note-refund-changed")));
        }
    }
    let (order, note) = match command::<Order>(visit, "cancel", &request).await {
        Ok(order) if order.status == OrderStatus::Cancelled => (order, None),
        // Only goods remain, and the order's page says so.
        Ok(order) if order.legs.iter().flat_map(|leg| &leg.items).all(|item| item.cancelled) => (order, None),
        Ok(order) if are_lines_cancelled(&order) => (order, Some("note-partly-cancelled")),
        // Status 202: a museum has not answered yet, and the same request must be sent again.
        Ok(_) => return Err(Failure::OutcomeUnknown),
        Err(Failure::Refused(refusal)) if refusal.code == "not_refundable" => {
            (read(visit).await?, Some("note-refund-changed"))
        }
        Err(Failure::Refused(_)) => {
            let order = read(visit).await?;
            let is_partly_cancelled = order.legs.iter().flat_map(|leg| &leg.items).any(|item| item.cancelled);
            let note = if is_partly_cancelled {
                "note-partly-cancelled"
            } else {
                "note-cancel-refused"
            };
            (order, Some(note))
        }
        Err(failure) => return Err(failure),
    };
    Ok(with_codes(back_to_order(visit, note), &order))
}
