//! Sends the buyer to the payment provider, and shows the pages for a payment whose outcome is not known yet.

use http::header::REFRESH;
use http::{Method, StatusCode};
use maud::html;
use rotunda_languages::t;
use serde_json::json;

use super::{Purchase, answers, api_path, back_to_order, bill, codes, command, held, read};
use crate::api::{Failure, Refusal};
use crate::model::{Order, OrderId, OrderStatus, Payment};
use crate::response::{Response, ResponseExt as _};
use crate::shop::layout::Frame;
use crate::shop::visit::Visit;
use crate::shop::{Outcome, plate};

/// How often a page that waits for the bank loads again. Each time costs a request to the provider.
pub(super) const POLL_SECONDS: &str = "3";
/// The same while the bank has answered that the money is on its way, which can take long.
const PROCESSING_POLL_SECONDS: &str = "15";

pub(in crate::shop) async fn pay(visit: &Visit<'_>) -> Outcome {
    if codes::is_new(visit) {
        return codes::enter(visit).await;
    }
    let mut order = read(visit).await?;
    if order.status == OrderStatus::Open {
        let email = visit.field("email").unwrap_or_default();
        let is_new = visit.settings.stores_contacts && (!email.is_empty() || !order.has_contact);
        let wrong = (is_new && !store_contact(visit, email).await?).then_some(held::Wrong::Email(email));
        if wrong.is_some() || answers::is_typed(visit) {
            let mut purchase = Purchase::of(visit, order).await?;
            if !purchase.answers.store(visit).await? || wrong.is_some() {
                return Ok(held::page(visit, &purchase, wrong).with_status(StatusCode::UNPROCESSABLE_ENTITY));
            }
            order = purchase.order;
        }
    }
    if order.status == OrderStatus::Open && order.due() == 0 {
        return match command(visit, "confirm", &json!({})).await {
            Err(Failure::Refused(refusal)) if matches!(&*refusal.code, "voucher_not_valid" | "answers_required") => {
                Ok(back_to_order(visit, note_of(&refusal)))
            }
            Ok(OrderId { .. }) | Err(Failure::Refused(_)) => Ok(back_to_order(visit, None)),
            Err(failure) => Err(failure),
        };
    }
    begin(visit, &order).await
}

/// Returns false if the text is no e-mail address. After any other refusal the buyer pays without one.
async fn store_contact(visit: &Visit<'_>, email: &str) -> Result<bool, Failure> {
    let (path, contact) = (
        api_path(visit)? + "/contact",
        json!({ "email": email, "language": visit.language.tag }),
    );
    match visit.api.send(Method::PUT, &path, None, &contact).await {
        Ok(OrderId { .. }) => Ok(true),
        Err(Failure::Refused(refusal)) => Ok(refusal.code != "invalid_body"),
        Err(failure) => Err(failure),
    }
}

/// Leads to the provider's page for what the order or its exchange costs, or to the order if nothing is due.
pub(super) async fn begin(visit: &Visit<'_>, order: &Order) -> Outcome {
    let is_exchange_due = order
        .exchange
        .as_ref()
        .is_some_and(|exchange| exchange.status == "unpaid");
    if order.status != OrderStatus::Open && !is_exchange_due {
        return Ok(back_to_order(visit, None));
    }
    // A buyer who has come back without paying gets the same payment, so that two tabs cannot both pay.
    if let Some(page) = order
        .payments
        .iter()
        .rev()
        .find_map(|payment| payment.redirect_url.as_deref())
    {
        return Ok(to_provider(visit, page));
    }
    // The provider stores this address, so it has a short-lived code instead of the order's id.
    let return_url = format!("{}/order/{}/return/{{return_code}}", visit.origin(), visit.language.tag);
    let note = match command(visit, "payments", &json!({ "return_url": return_url })).await {
        Ok(Payment {
            redirect_url: Some(page),
            ..
        }) => return Ok(to_provider(visit, &page)),
        Ok(_) => Some("note-payment-refused"),
        Err(Failure::Refused(refusal)) => note_of(&refusal),
        Err(failure) => return Err(failure),
    };
    Ok(back_to_order(visit, note))
}

/// The note for a payment that could not be begun. Only `note-payment-refused` asks the buyer to try again.
fn note_of(refusal: &Refusal) -> Option<&'static str> {
    Some(match (refusal.code.as_str(), refusal.reason.as_deref()) {
        ("hold_expired", _) => return None,
        ("payment_refused" | "order_state" | "idempotency_key_reused", None) => "note-payment-refused",
        ("payment_refused", Some("below_minimum")) => "note-amount-too-small",
        ("payment_refused", Some("not_a_multiple")) => "note-amount-not-taken",
        ("voucher_not_valid", _) => "note-card-blocked",
        ("answers_required", _) => "note-answers-required",
        ("too_large", _) => "note-too-many-payments",
        _ => "note-no-provider",
    })
}

/// A form may lead only to the origins in its page's policy. A provider's page elsewhere, such as under a museum's own
/// domain, is reached through a page of ours.
fn to_provider(visit: &Visit<'_>, page: &str) -> Response {
    if visit.settings.payment_origins.contains(plate::origin_of(page)) {
        return visit.go_to(page);
    }
    let text = t!(visit.language, "to-payment");
    let main = html! { section { h1 { (text) } a.button.main href=(page) { (t!(visit.language, "continue")) } } };
    let response = Frame::plain(visit, &*text).render(visit, &main);
    response.with(REFRESH, &format!("0; url={page}"))
}

pub(super) fn waiting(visit: &Visit<'_>, purchase: &Purchase) -> Response {
    let language = visit.language;
    let is_free = purchase.order.payments.is_empty();
    let heading = t!(language, if is_free { "issuing" } else { "asking-bank" });
    let main = html! {
        section data-hold-ended {
            h1 { (heading) @if !is_free { " " span { (t!(language, "do-not-pay-again")) } } }
            p.lead { (t!(language, "page-updates")) }
            p.row { a.button href=(visit.path()) { (t!(language, "look-again")) } }
        }
        (bill::section(visit, purchase))
    };
    purchase
        .frame(visit, heading)
        .render(visit, &main)
        .with(REFRESH, POLL_SECONDS)
}

/// The page of an order whose money is on its way. It has no button that pays or releases.
pub(super) fn processing(visit: &Visit<'_>, purchase: &Purchase) -> Response {
    let language = visit.language;
    let heading = t!(language, "processing");
    let main = html! {
        section data-hold-ended {
            h1 { (heading) " " span { (t!(language, "do-not-pay-again")) } }
            p.lead { (t!(language, "processing-why")) }
            p.row { a.button href=(visit.path()) { (t!(language, "look-again")) } }
        }
        (bill::section(visit, purchase))
    };
    let page = purchase.frame(visit, heading).render(visit, &main);
    page.with(REFRESH, PROCESSING_POLL_SECONDS)
}
