//! The pages of an order without tickets: its time is over, or it was cancelled.

use maud::{Markup, html};
use rotunda_languages::t;

use super::{Purchase, bill};
use crate::response::Response;
use crate::shop::layout::{hidden, send_status};
use crate::shop::visit::{Visit, new_key, with_query};

/// An order that has expired, was released, or whose places were gone when the money arrived.
pub(super) fn over(visit: &Visit<'_>, purchase: &Purchase) -> Response {
    let (language, order) = (visit.language, &purchase.order);
    let has_paid = order
        .payments
        .iter()
        .any(|payment| matches!(&*payment.status, "authorised" | "captured"));
    let heading = t!(language, if has_paid { "places-gone" } else { "time-over" });
    let returns_money = has_paid || order.payment_processing;
    let main = html! {
        section data-hold-ended {
            h1 { (heading) " " span { (t!(language, if returns_money { "money-returns" } else { "nothing-charged" })) } }
            @if order.payment_processing { p.lead { (t!(language, "processing-too-late")) } }
            (bill::refunds(language, purchase))
        }
        section { (bill::headings(visit, purchase)) }
        (hold_again(visit, purchase))
    };
    purchase.frame(visit, heading).render(visit, &main)
}

/// One button that holds the same places under a new key.
fn hold_again(visit: &Visit<'_>, purchase: &Purchase) -> Markup {
    let language = visit.language;
    html! {
        @if let Some((path, fields)) = purchase.as_form(visit) {
            form.pay method="post" action={ "/shop/" (language.tag) "/hold" } {
                (hidden(&fields))
                (hidden(&[("key", new_key())]))
                button.main { (t!(language, "hold-again")) }
                (send_status(language))
                p.row { a.button href=(with_query(&path, &fields)) { (t!(language, "choose-other-time")) } }
            }
        }
    }
}

pub(super) fn cancelled(visit: &Visit<'_>, purchase: &Purchase) -> Response {
    let language = visit.language;
    let main = html! {
        section data-hold-ended {
            h1 { (t!(language, "cancelled")) }
            @if !purchase.entries().is_empty() { p.lead { (t!(language, "cancelled-why")) } }
            (bill::refunds(language, purchase))
            (super::terms::kept_fees(language, purchase))
        }
        section { (bill::headings(visit, purchase)) }
        (super::invoices::section(visit, purchase))
    };
    purchase.frame(visit, t!(language, "cancelled")).render(visit, &main)
}
