//! The export for a certified till: each sale and refund with its lines, tax rates and payment methods. A program
//! beside the till polls it with the position of the last document that it has registered.

use axum::response::Response;
use futures::future::try_join_all;
use http::StatusCode;
use rotunda_booking::invoices::DocumentKind;
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, no_store};
use rotunda_front::paging;
use rotunda_front::problem::Problem;
use serde::Serialize;
use utoipa::ToSchema;

use super::payments::{self, Part};
use super::view::{Document, Issued, Wording};
use super::{Turns, after, attachment, csv_row, journal, percent, venue_page};
use crate::reports::decimal;

/// Maximum number of documents in a page. Each may need a query for its order.
const MAX_PAGE: u32 = 200;

/// Maximum number of documents in a CSV file that is requested without `limit`.
const MAX_FILE: usize = 5_000;

const COLUMNS: [&str; 20] = [
    "position",
    "number",
    "kind",
    "issued_at",
    "corrects",
    "reference",
    "order",
    "channel",
    "record",
    "product",
    "unit",
    "name",
    "quantity",
    "unit_price",
    "discount",
    "amount",
    "tax",
    "tax_percent",
    "method",
    "currency",
];

/// Sales and refunds for a till.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TillExport<'a> {
    /// An invoice for each sale and a credit note for each refund, in the order of `position`.
    documents: Vec<Document<'a>>,
    /// `after` for the next request: the position of the last document here, or the request's `after` if there is none.
    next_after: u64,
    /// Whether more documents are waiting.
    has_more: bool,
}

/// Export sales and refunds for a certified till.
///
/// Positions count from 1 without gaps, and a document never changes, so a till that stores the last position gets each
/// document exactly once. CSV has a row for each line and for each payment, with decimal amounts that are negative for
/// a refund. CSV without `limit` has the whole period, and is refused beyond 5,000 documents.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/till-export", tag = "invoices",
    params(
        ("from" = Option<String>, Query, description = "First day, for example `2027-01-15`; default: all days"),
        ("to" = Option<String>, Query, description = "Last day, inclusive; default: the same as `from`"),
        ("after" = Option<u64>, Query, description = "`position` of the last document that you have; default: 0"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 200, description = "Largest number of documents, 1 to 200; default for JSON: 100"),
        ("format" = Option<String>, Query, pattern = "^(json|csv)$", description = "`json` (default) or `csv`"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages of the names"),
    ),
    responses(
        (status = 200, content((TillExport = "application/json"), (String = "text/csv")), headers(
            ("Rotunda-Next-After" = u64, description = "For CSV with `limit`, if more documents are waiting: `after` for the next request"),
        )),
    ),
)]
pub(crate) async fn export(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let [from, to, start, limit, format] = call.parameters(["from", "to", "after", "limit", "format"])?;
    let is_csv = match format.as_deref() {
        None | Some("json") => false,
        Some("csv") => true,
        Some(_) => return Err(invalid_parameter("format", "it must be `json` or `csv`")),
    };
    let is_whole_file = is_csv && limit.is_none();
    let limit = paging::limit_up_to(limit.as_deref(), if is_csv { MAX_PAGE } else { 100 }, MAX_PAGE)?;
    let mut after = after(start.as_deref())?;
    let read = |after, limit| venue_page(&call, &slug, [from.clone(), to.clone()], after, limit);
    let (_, mut page) = read(after, limit).await?;
    let mut _turn = None;
    if let (true, Some(_), Some(first)) = (is_whole_file, page.next, page.documents.first()) {
        if !read(first.position - 1 + MAX_FILE as u64, 1)
            .await?
            .1
            .documents
            .is_empty()
        {
            let detail = format!("the period has more than {MAX_FILE} documents; request fewer days, or set `limit`");
            return Err(invalid_parameter("to", detail));
        }
        _turn = Some(super::turn(&call, &call.feature::<Turns>()?.exports).await?);
    }
    let mut file = String::new();
    csv_row(&mut file, &COLUMNS);
    loop {
        let issued = page.documents.iter().map(|document| Issued::of(&call, &page, document));
        let issued: Vec<Issued<'_>> = issued.collect::<Result<_, _>>()?;
        let orders = try_join_all(issued.iter().map(|issued| payments::order_of(&call, issued))).await?;
        let paid = issued.iter().zip(&orders);
        let paid = paid.map(|(issued, order)| (issued, payments::resolved(issued, order.as_ref())));
        after = page.documents.last().map_or(after, |document| document.position);
        if !is_csv {
            let documents = paid.map(|(issued, parts)| Document::new(&call.headers, issued, &parts));
            let export = TillExport {
                documents: documents.collect(),
                next_after: after,
                has_more: page.next.is_some(),
            };
            return Ok(no_store(json(StatusCode::OK, &export)));
        }
        paid.for_each(|(issued, parts)| write_rows(&mut file, &call, issued, &parts));
        if !is_whole_file || page.next.is_none() {
            let response = attachment(&format!("till-{slug}.csv"), journal::CSV, file.into_bytes());
            return Ok(journal::with_next(response, page.next));
        }
        (_, page) = read(after, limit).await?;
    }
}

fn write_rows(file: &mut String, call: &Call, issued: &Issued<'_>, payments: &[Part]) {
    let (document, venue) = (issued.document, issued.venue);
    let sign = if document.kind == DocumentKind::Invoice { 1 } else { -1 };
    let money = |amount: i64| decimal(sign * amount, venue.currency_digits);
    let head: [&str; 8] = [
        &document.position.to_string(),
        &document.number,
        document.kind.as_str(),
        &document.at.to_rfc3339(issued.offset(document.at)),
        document.corrects.as_ref().map_or("", |invoice| &invoice.number),
        &issued.reference(),
        issued.order.as_deref().unwrap_or_default(),
        document.channel.as_str(),
    ];
    let mut row = |cells: [&str; 11]| csv_row(file, &[&head[..], &cells, &[&venue.currency]].concat());
    let mut wording = Wording::of(&call.headers, venue);
    for line in &document.lines {
        let name = match issued.names(line, &mut wording) {
            (product, Some(unit)) => format!("{product}, {unit}"),
            (good, None) => good,
        };
        row([
            line.kind.as_str(),
            &line.product,
            &line.unit,
            &name,
            &(sign * i64::from(line.quantity)).to_string(),
            &decimal(line.unit_price, venue.currency_digits),
            &money(line.discount()),
            &money(line.total),
            &money(line.tax),
            &line.tax_basis_points.map(percent).unwrap_or_default(),
            "",
        ]);
    }
    for (method, amount) in payments {
        let (amount, method) = (money(*amount), payments::name(*method));
        row(["payment", "", "", "", "", "", "", &amount, "", "", method]);
    }
}
