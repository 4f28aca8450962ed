//! Routes outside of Stripe's API: the hosted payment page, a scripted buyer (`/demo/pay`), a scripted bank
//! (`/demo/disputes`), the list of all payments (`/demo/book`) and fault injection (`/demo/faults`). They need no API
//! key. Errors of `/demo/...` are `{ "error": "..." }` and name the remedy.

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::buyer::{self, Card, Refusal};
use crate::disputes::Act;
use crate::faults::{Faults, Order};
use crate::payments::Status;
use crate::provider::Context;
use crate::store::Store;
use crate::{Answer, Request, book, disputes, page};

/// The path of hosted pages, before the session's id.
const PAGES: &str = "/c/pay/";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Pay {
    /// The address of the hosted page, the session's id, or its client secret.
    redirect_url: String,
    card: ScriptedCard,
}

/// Payment methods of the scripted buyer, with the answer to 3-D Secure.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ScriptedCard {
    Ok,
    Declined,
    ThreeDSecure,
    ThreeDSecureRefused,
    Ideal,
    Bancontact,
    WechatPay,
    SepaDebit,
    Multibanco,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Dispute {
    payment_intent: String,
    act: Act,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Orders {
    faults: Vec<Order>,
}

/// Answers a request to a route of this module. Returns `None` for other routes.
pub(crate) fn handle(
    context: &Context<'_>,
    store: &mut Store,
    faults: &mut Faults,
    request: &Request,
) -> Option<Answer> {
    Some(match (request.method.as_str(), request.path.as_str()) {
        ("POST", "/demo/pay") => {
            answer(parse(request, PAY).and_then(|pay| scripted_buyer(context, store, faults, &pay)))
        }
        ("GET", "/demo/book") => Answer::json(200, &book::render(store)),
        ("POST", "/demo/disputes") => answer(parse(request, DISPUTE).and_then(|dispute: Dispute| {
            disputes::act(context, store, &dispute.payment_intent, dispute.act).map_err(|error| (409, error))
        })),
        ("GET", "/demo/faults") => Answer::json(200, &json!({ "faults": faults.orders() })),
        ("POST", "/demo/faults") => answer(parse(request, FAULTS).and_then(|orders: Orders| {
            faults.replace(orders.faults).map_err(|error| (400, error))?;
            Ok(json!({ "faults": faults.orders() }))
        })),
        ("GET", "/") => Answer::text(200, "text/plain; charset=utf-8", crate::GUIDE.to_owned()),
        (method, path) => {
            let id = path.strip_prefix(PAGES)?;
            match method {
                "GET" => show(store, id),
                "POST" => click(context, store, faults, id, &request.body),
                _ => return None,
            }
        }
    })
}

const PAY: &str = concat!(
    r#"{ "redirect_url": "http://.../c/pay/cs_test_...", "card": "ok" }, "#,
    "where card may also be declined, three_d_secure, three_d_secure_refused, ideal, bancontact, wechat_pay, ",
    "sepa_debit or multibanco"
);
const DISPUTE: &str =
    r#"{ "payment_intent": "pi_...", "act": "chargeback" }, where act may also be inquiry, won or lost"#;
const FAULTS: &str = r#"{ "faults": [{ "on": "capture", "fault": "lost_after_effect", "chance": 50 }] }"#;

fn parse<T: DeserializeOwned>(request: &Request, example: &str) -> Result<T, (u16, String)> {
    serde_json::from_str(&request.body).map_err(|error| (400, format!("{error}. Send JSON such as {example}.")))
}

fn answer(result: Result<Value, (u16, String)>) -> Answer {
    match result {
        Ok(body) => Answer::json(200, &body),
        Err((status, error)) => Answer::json(status, &json!({ "error": error })),
    }
}

/// Pays a session like a buyer on the page.
fn scripted_buyer(
    context: &Context<'_>,
    store: &mut Store,
    faults: &mut Faults,
    pay: &Pay,
) -> Result<Value, (u16, String)> {
    let url = pay.redirect_url.split(['?', '#']).next().unwrap_or_default();
    let id = url.rsplit('/').next().unwrap_or_default();
    let id = id.split("_secret_").next().unwrap_or_default();
    let (card, approves) = match pay.card {
        ScriptedCard::Ok => (Card::Ok, None),
        ScriptedCard::Declined => (Card::Declined, None),
        ScriptedCard::Ideal => (Card::Ideal, None),
        ScriptedCard::Bancontact => (Card::Bancontact, None),
        ScriptedCard::WechatPay => (Card::WechatPay, None),
        ScriptedCard::SepaDebit => (Card::SepaDebit, None),
        ScriptedCard::Multibanco => (Card::Multibanco, None),
        ScriptedCard::ThreeDSecure => (Card::ThreeDSecure, Some(true)),
        ScriptedCard::ThreeDSecureRefused => (Card::ThreeDSecure, Some(false)),
    };
    let mut payment = buyer::pay(context, store, faults, id, card);
    if let (Ok(_), Some(approves)) = (&payment, approves) {
        payment = buyer::authenticate(context, store, faults, id, approves);
    }
    let payment = payment.map_err(|refusal| {
        let status = if refusal == Refusal::Unknown { 404 } else { 409 };
        (status, refusal.to_string())
    })?;
    let (status, next) = match payment.status {
        Status::Succeeded => ("paid", true),
        Status::RequiresCapture => ("authorised", true),
        _ if payment.is_delayed() => ("processing", true),
        _ => ("declined", false),
    };
    let session = store.sessions.get(id).filter(|_| next);
    Ok(json!({
        "status": status,
        "payment_intent": payment.id,
        "return_url": session.map(crate::sessions::Session::success_page),
    }))
}

fn show(store: &Store, id: &str) -> Answer {
    match buyer::open(store, id) {
        Ok(session) => {
            let payment = session.payment.as_ref().and_then(|id| store.payments.get(id));
            page::checkout(&session, payment)
        }
        Err(refusal) => refuse(store, id, refusal),
    }
}

/// Handles a button of the page. A successful payment redirects to the shop; otherwise the page is shown again, or the
/// reason why the session cannot be paid.
fn click(context: &Context<'_>, store: &mut Store, faults: &mut Faults, id: &str, form: &str) -> Answer {
    let button = form_urlencoded::parse(form.as_bytes()).find(|(name, _)| name == "card");
    let button = button.map(|(_, value)| value.into_owned()).unwrap_or_default();
    let result = match button.as_str() {
        "approve" => buyer::authenticate(context, store, faults, id, true),
        "refuse" => buyer::authenticate(context, store, faults, id, false),
        card => match serde_json::from_value(Value::String(card.to_owned())) {
            Ok(card) => buyer::pay(context, store, faults, id, card),
            Err(_) => Err(Refusal::NotOffered),
        },
    };
    match result {
        Ok(payment)
            if payment.is_delayed() || matches!(payment.status, Status::Succeeded | Status::RequiresCapture) =>
        {
            match store.sessions.get(&payment.session) {
                Some(session) => Answer::redirect(session.success_page()),
                None => refuse(store, id, Refusal::Unknown),
            }
        }
        Ok(_) => show(store, id),
        Err(refusal) => refuse(store, id, refusal),
    }
}

fn refuse(store: &Store, id: &str, refusal: Refusal) -> Answer {
    let session = store.sessions.get(id);
    let next = session.and_then(|session| match refusal {
        Refusal::Complete => Some(session.success_page()),
        _ => session.cancel_url.clone(),
    });
    page::refusal(refusal, next.as_deref())
}
