//! An order while its places are held: the countdown, more time, release, and the form that pays.

use maud::html;
use rotunda_languages::t;
use serde_json::json;

use super::{Purchase, answers, back_to_order, bill, codes, command, note};
use crate::api::Failure;
use crate::model::{Order, OrderId, OrderStatus};
use crate::response::Response;
use crate::shop::layout::{Frame, GAP, Mistake, around, hidden, notice, send_status, summary};
use crate::shop::visit::{Visit, new_key, with_query};
use crate::shop::{Outcome, plate};

/// What the buyer has typed and the API has refused.
#[derive(Clone, Copy)]
pub(super) enum Wrong<'a> {
    Email(&'a str),
    /// A gift card or promo code. `reason` is the id of a text.
    Code {
        typed: &'a str,
        reason: &'static str,
    },
}

pub(super) fn page(visit: &Visit<'_>, purchase: &Purchase, wrong: Option<Wrong<'_>>) -> Response {
    let (wrong_email, wrong_code) = match wrong {
        Some(Wrong::Email(typed)) => (Some(typed), None),
        Some(Wrong::Code { typed, reason }) => (None, Some((typed, reason))),
        None => (None, None),
    };
    let (language, order, home) = (visit.language, &purchase.order, purchase.home());
    let address = super::address(visit, &order.id);
    let seconds = order.expires_in;
    let length = order.hold_seconds.max(seconds).max(1);
    let until = order.expires_at.map(|at| language.time(at.0.local.time()));
    let until = t!(
        language,
        "time-in",
        time = until.unwrap_or_default(),
        city = language.isolate(&home.city)
    );
    let entries = purchase.entries();
    let places: u32 = entries
        .iter()
        .take(1)
        .flat_map(|entry| &entry.items)
        .map(|item| item.quantity)
        .sum();
    // An order without tickets has its own words.
    let words = |tickets: &'static str, goods: &'static str| if entries.is_empty() { goods } else { tickets };
    let key = || hidden(&[("key", new_key())]);
    let (questions, mut mistakes) = answers::fields(visit, purchase);
    mistakes.extend(wrong_email.map(|_| Mistake::new(t!(language, "email-wrong"), "email")));
    mistakes.extend(wrong_code.map(|(_, reason)| Mistake::new(t!(language, reason), "code")));
    let email = wrong_email.or_else(|| visit.field("email").filter(|_| visit.is_form()));
    let owner = purchase.answers.form_id();
    let main = html! {
        // The Enter key presses the first button of a form, which must not be the one for more time.
        @if owner.is_some() { button.unseen form=[owner] tabindex="-1" aria-hidden="true" {} }
        @if !mistakes.is_empty() {
            (summary(language, &mistakes))
        } @else if let Some(note) = note(visit) {
            (note)
        } @else if order.payments.iter().any(|payment| payment.status != "requested") {
            (notice(&t!(language, words("not-paid-yet", "not-paid-yet-goods"))))
        }
        section.until #hold data-address=(address) data-seconds=(seconds) data-length=(length)
            data-strip=(t!(language, words("strip", "strip-goods"), count = places, time = &*until)) data-continue=(t!(language, "continue"))
            data-last=(t!(language, "note-no-more-time")) {
            h1 { (t!(language, "yours-for")) " " span.clock role="timer" { (format!("{}:{:02}", seconds / 60, seconds % 60)) } }
            div.row {
                form #extend method="post" action={ (address) "/extend" } {
                    (key())
                    button form=[owner] formaction=[owner.map(|_| format!("{address}/extend"))] formnovalidate[owner.is_some()]
                        disabled[order.extensions_left == 0] { (t!(language, "more-time")) }
                }
                form #release method="post" action={ (address) "/release" } { button { (t!(language, "release")) } }
            }
            (send_status(language))
            p.deadline.quiet { (t!(language, "held-until", time = &*until)) }
            p.unseen #announcement role="status" data-five=(t!(language, "minutes-left", minutes = 5))
                data-two=(t!(language, "minutes-left", minutes = 2)) data-one=(t!(language, "minutes-left", minutes = 1))
                data-extended=(t!(language, "extended")) {}
        }
        (bill::section(visit, purchase))
        @if (order.due() > 0 || order.has_codes()) && !purchase.has_only_gift_cards() { (codes::form(language, order, &address, owner, wrong_code.map(|(typed, _)| typed))) }
        form.pay id=[owner] method="post" action={ (address) "/pay" } {
            (key())
            (questions)
            @if visit.settings.stores_contacts {
                p.field {
                    label for="email" { (t!(language, "email")) }
                    input #email name="email" type="email" autocomplete="email" dir="ltr" maxlength="254"
                        required[!order.has_contact] value=[email] aria-invalid=[wrong_email.map(|_| "true")]
                        aria-describedby="email-hint";
                    span.quiet #email-hint {
                        @if order.has_contact { (t!(language, "email-stored")) }
                        @else { (t!(language, if visit.settings.sends_mail { words("email-why-mailed", "email-why-mailed-goods") } else { words("email-why", "email-why-goods") })) }
                    }
                }
            }
            (super::terms::stated(visit, purchase))
            button.main {
                @if order.due() == 0 { (t!(language, "confirm")) }
                @else { (t!(language, "pay", amount = language.money(order.due(), purchase.currency()))) }
            }
            (send_status(language))
            @if let Some(terms) = &home.links.terms {
                p.quiet {
                    (around(&t!(language, "terms-apply", terms = GAP), &html! { a href=(terms) { (t!(language, "terms-link")) } }))
                }
            }
        }
    };
    let frame = Frame {
        plate: Some(plate::ebbing_plate(home, 100 - seconds.saturating_mul(100) / length)),
        script: "countdown.js",
        ..purchase.frame(visit, t!(language, words("title-held", "your-order")))
    };
    frame.render(visit, &main)
}

pub(in crate::shop) async fn extend(visit: &Visit<'_>) -> Outcome {
    let note = match command(visit, "extend", &json!({})).await {
        Err(Failure::Refused(refusal)) if refusal.code == "extend_limit" => Some("note-no-more-time"),
        // After any other refusal the order's page shows what has become of the order.
        Ok(OrderId { .. }) | Err(Failure::Refused(_)) => None,
        Err(failure) => return Err(failure),
    };
    back(visit, note).await
}

/// Leads to the order. If the request has names and answers, responds with the page itself, so that they stay in it.
pub(super) async fn back(visit: &Visit<'_>, note: Option<&str>) -> Outcome {
    if answers::is_typed(visit) {
        let purchase = Purchase::load(visit).await?;
        if purchase.order.status == OrderStatus::Open && purchase.order.expires_in > 0 {
            return Ok(page(visit, &purchase, None));
        }
    }
    Ok(back_to_order(visit, note))
}

/// Releases the places, and leads to the form with the same choices.
pub(in crate::shop) async fn release(visit: &Visit<'_>) -> Outcome {
    let order: Order = match command(visit, "release", &json!({})).await {
        Err(Failure::Refused(_)) => return Ok(back_to_order(visit, None)),
        released => released?,
    };
    let purchase = Purchase::of(visit, order).await?;
    Ok(visit.go_to(&match purchase.as_form(visit) {
        Some((path, fields)) => with_query(&path, &fields),
        None => visit.museum_address(&purchase.home().id),
    }))
}
