//! What an order contains and what it costs.

use maud::{Markup, html};
use rotunda_languages::{Currency, Language, t};

use super::{Purchase, codes};
use crate::model::{FeeLine, OrderStatus};
use crate::shop::extras;
use crate::shop::layout::venue_name;
use crate::shop::visit::Visit;

/// A row for each text with its amount, and the total. `tax` is included in the total.
pub(in crate::shop) fn table(
    language: &Language,
    currency: Currency<'_>,
    rows: Vec<(String, i64)>,
    total: i64,
    tax: Option<i64>,
) -> Markup {
    let money = |amount| match amount {
        0 => language.price(0, currency),
        _ => language.money(amount, currency),
    };
    html! {
        table.bill {
            tbody { @for (text, amount) in rows { tr { th scope="row" { (text) } td { (money(amount)) } } } }
            tfoot {
                tr {
                    th scope="row" {
                        (t!(language, "total"))
                        @if let Some(tax) = tax.filter(|tax| *tax > 0) {
                            " " small { (t!(language, "with-tax", tax = money(tax))) }
                        }
                    }
                    td { (money(total)) }
                }
            }
        }
    }
}

/// A heading for each slot of the order.
pub(super) fn headings(visit: &Visit<'_>, purchase: &Purchase) -> Markup {
    html! {
        @for entry in purchase.entries() {
            h2 {
                (entry.when(visit.language)) " "
                span {
                    @if purchase.museums.len() > 1 { (venue_name(visit, entry.venue)) }
                    @else { (entry.product_heading(visit.language)) }
                }
            }
        }
    }
}

/// The name is in the visitor's language, or the one of the sale if the catalogue has dropped the fee.
fn fee_row(language: &Language, purchase: &Purchase, line: &FeeLine) -> (String, i64) {
    let products = purchase.entries().into_iter().filter_map(|entry| entry.product);
    let known = products
        .flat_map(|product| &product.fees)
        .find(|fee| fee.id == line.fee);
    let own = language.fee_name(&line.fee);
    let name = own.as_deref().unwrap_or(known.map_or(&line.name, |fee| &fee.name));
    (extras::counted(language, name, line.quantity), line.total.amount)
}

/// The slots and the bill of an order.
pub(super) fn section(visit: &Visit<'_>, purchase: &Purchase) -> Markup {
    let (language, order) = (visit.language, &purchase.order);
    let mut rows = Vec::new();
    for entry in purchase.entries() {
        for item in &entry.items {
            let museum = (purchase.museums.len() > 1).then(|| language.isolate(&entry.venue.name));
            let product = entry
                .shares_museum(purchase)
                .then(|| language.isolate(entry.product_name()));
            let text = language.list([entry.counted(language, item)].into_iter().chain(museum).chain(product));
            rows.push((text, item.total.amount));
        }
    }
    let fees = order.fees.iter().filter(|fee| !fee.cancelled);
    rows.extend(fees.map(|fee| fee_row(language, purchase, fee)));
    rows.extend(super::goods::bill_rows(language, purchase));
    html! {
        section {
            (headings(visit, purchase))
            (table(language, purchase.currency(), rows, order.total.amount, Some(order.tax.amount)))
            @if order.status != OrderStatus::Done { (codes::applied(language, purchase)) }
        }
    }
}

/// A sentence for each refund of the order.
pub(super) fn refunds(language: &Language, purchase: &Purchase) -> Markup {
    html! {
        @for refund in &purchase.order.refunds {
            @let amount = language.money(refund.amount.amount, purchase.currency());
            p {
                @match refund.status.as_str() {
                    "pending" => (t!(language, "refund-pending", amount = amount)),
                    "failed" => (t!(language, "refund-failed", amount = amount)),
                    _ => (t!(language, "refund-done", amount = amount)),
                }
            }
        }
        (codes::returned(language, purchase))
    }
}
