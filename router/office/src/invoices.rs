//! Invoices and credit notes (*documents*): lists of them, and each as a PDF or XML file. The rules issue them, see
//! `rotunda_booking::invoices`. The modules below have their JSON and files, their recipient, and the exports for
//! accounting programs and tills.

mod file;
pub(crate) mod journal;
mod payments;
pub(crate) mod recipient;
pub(crate) mod till;
pub(crate) mod view;

use std::sync::Arc;

use axum::body::Body;
use axum::response::Response;
use futures::future::try_join_all;
use http::header::{CONTENT_DISPOSITION, CONTENT_TYPE, RETRY_AFTER, X_CONTENT_TYPE_OPTIONS};
use http::{HeaderValue, StatusCode};
use rotunda_booking::catalogue::{VenueDefinition, tax_rate};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{Document, DocumentAnswer, DocumentPage, DocumentQuery, MAX_DOCUMENTS};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, no_store, unknown_venue};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_front::{access, paging, service_days};
use rotunda_protocol::version::ORDERS;
use rotunda_sales::bookings::reference;
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::orders;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use utoipa_axum::routes;

use self::file::Format;
use self::view::{DocumentList, Issued};

/// Maximum number of PDF documents that are rendered at a time, each on a blocking thread. Further requests wait until
/// their deadline, and then get 503.
const PDF_RENDERS: usize = 2;

/// The same for journals and long till exports, each of which is built in memory.
const EXPORTS: usize = 2;

/// Bounds the work on documents.
struct Turns {
    /// See [`PDF_RENDERS`].
    pdf_renders: Arc<Semaphore>,
    /// See [`EXPORTS`].
    exports: Arc<Semaphore>,
}

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .with_state(Turns {
            pdf_renders: Arc::new(Semaphore::new(PDF_RENDERS)),
            exports: Arc::new(Semaphore::new(EXPORTS)),
        })
        .route(access::SEE_BOOKING, routes!(list_of_order)) // GET /v1/orders/{order}/documents
        .route(access::SEE_DOCUMENT, routes!(get_of_order)) // GET /v1/orders/{order}/documents/{number}
        .route(access::SEE_BOOKING, routes!(list_of_booking)) // GET /v1/bookings/{booking}/documents
        .route(access::SEE_DOCUMENT, routes!(get_of_booking)) // GET /v1/bookings/{booking}/documents/{number}
        .route(access::SEE_LEDGER, routes!(list_of_venue)) // GET /v1/venues/{venue}/documents
        .route(access::SEE_LEDGER, routes!(get_of_venue)) // GET /v1/venues/{venue}/documents/{number}
        .route(access::SEE_LEDGER, routes!(journal::export)) // GET /v1/venues/{venue}/journal
        .route(access::TILL_EXPORT, routes!(till::export)) // GET /v1/venues/{venue}/till-export
        .route(access::SEE_BOOKING, routes!(recipient::get_of_order)) // GET /v1/orders/{order}/recipient
        .route(access::SET_CONTACT, routes!(recipient::set_of_order)) // PUT /v1/orders/{order}/recipient
        .route(access::ERASE_CONTACT, routes!(recipient::erase_of_order)) // DELETE /v1/orders/{order}/recipient
        .route(access::SEE_BOOKING, routes!(recipient::get_of_booking)) // GET /v1/bookings/{booking}/recipient
        .route(access::SET_CONTACT, routes!(recipient::set_of_booking)) // PUT /v1/bookings/{booking}/recipient
        .route(access::ERASE_CONTACT, routes!(recipient::erase_of_booking)) // DELETE /v1/bookings/{booking}/recipient
}

/// Longest period of a list that comes in pages, in days.
const MAX_LIST_DAYS: i32 = 100 * 366;

/// A booking by its venue and sequence number, once the caller is known to have the right to it.
type BookingNo = (VenueNo, u64);

/// Sends a query without checking the token's venues: a caller who may see an order may see what all its museums have
/// of it.
async fn query_authorized(call: &Call, query: &Query) -> Result<Answer, Problem> {
    let shard = call.shard_map()?.venue_no(query.venue()).map(|venue| venue.shard);
    Ok(call.query_authorized(query, shard.unwrap_or_default()).await?.answer)
}

/// Like [`query_authorized`], for documents.
async fn ask(call: &Call, venue: VenueNo, query: DocumentQuery) -> Result<DocumentAnswer, Problem> {
    match query_authorized(call, &Query::Documents { venue, query }).await? {
        Answer::Documents(answer) => Ok(*answer),
        _ => Err(wrong_answer()),
    }
}

/// Sends a query about the venue in the path, if the caller's token is valid for it.
async fn ask_venue(call: &Call, slug: &str, query: DocumentQuery) -> Result<DocumentAnswer, Problem> {
    call.needs_for("Invoices", ORDERS)?;
    let info = call.venue(slug, "{venue}")?;
    let venue = info.number;
    match call.query(&Query::Documents { venue, query }, info.shard).await?.answer {
        Answer::Documents(answer) => Ok(*answer),
        _ => Err(unknown_venue(slug, "{venue}")),
    }
}

fn page_of(answer: DocumentAnswer) -> Result<DocumentPage, Problem> {
    match answer {
        DocumentAnswer::Page(page) => Ok(page),
        _ => Err(wrong_answer()),
    }
}

fn wrong_answer() -> Problem {
    tracing::error!("the cluster returned an answer about documents that does not fit the query");
    Problem::new(Code::Internal, "The cluster returned an answer of the wrong kind.")
}

/// Finds a booking by its id or, for staff, by its reference.
async fn find_booking(call: &Call, text: &str, venue: Option<&str>) -> Result<BookingNo, Problem> {
    call.needs_for("Invoices", ORDERS)?;
    let id = reference::find_id(call, text, venue).await?;
    Ok((id.venue, id.seq))
}

/// The bookings of an order, at all its museums.
async fn find_legs(call: &Call, text: &str, venue: Option<&str>) -> Result<Vec<BookingNo>, Problem> {
    let order = orders::find(call, text, venue).await?;
    let bookings = order.order.legs.iter().filter_map(|leg| leg.booking);
    Ok(bookings.map(|booking| (booking.venue, booking.seq)).collect())
}

/// One page for each booking.
async fn documents_of(call: &Call, bookings: &[BookingNo]) -> Result<Vec<(VenueNo, DocumentPage)>, Problem> {
    let read = |&(venue, booking): &BookingNo| async move {
        let page = page_of(ask(call, venue, DocumentQuery::OfBooking { booking }).await?)?;
        Ok::<_, Problem>((venue, page))
    };
    try_join_all(bookings.iter().map(read)).await
}

fn list(call: &Call, pages: &[(VenueNo, DocumentPage)], next: Option<u64>) -> Result<Response, Problem> {
    let mut documents: Vec<(&DocumentPage, &Document)> = Vec::new();
    for (_, page) in pages {
        documents.extend(page.documents.iter().map(|document| (page, document)));
    }
    documents.sort_by_key(|(_, document)| document.at);
    let issued = documents.into_iter().map(|(page, found)| Issued::of(call, page, found));
    let issued: Vec<Issued<'_>> = issued.collect::<Result<_, _>>()?;
    let next_cursor = next.map(|position| paging::encode_cursor(&position.to_string()));
    Ok(no_store(json(
        StatusCode::OK,
        &DocumentList::new(&call.headers, &issued, next_cursor),
    )))
}

/// The file of the document with this number, which `.pdf` or `.xml` may follow.
async fn download(
    call: &Call,
    pages: &[(VenueNo, DocumentPage)],
    number: &str,
    language: Option<&str>,
) -> Result<Response, Problem> {
    let (number, format) = Format::of(number);
    for (venue, page) in pages {
        let is_wanted = |document: &&Document| document.number.eq_ignore_ascii_case(number);
        if let Some(document) = page.documents.iter().find(is_wanted) {
            return file::respond(call, *venue, &Issued::of(call, page, document)?, format, language).await;
        }
    }
    let detail = "There is no document with this number here. The list at `.../documents` has the numbers.";
    Err(Problem::new(Code::UnknownDocument, detail).issue("{number}", "no such document"))
}

/// Local days of a venue, and their instants.
struct Period {
    days: (ServiceDay, ServiceDay),
    from: Timestamp,
    /// Exclusive.
    to: Timestamp,
}

impl Period {
    /// Parses the parameters `from` and `to`. Days begin at local midnight.
    fn read(venue: &VenueDefinition, from: Option<String>, to: Option<String>, max_days: i32) -> Result<Self, Problem> {
        let days = service_days::read(from, to, max_days)?;
        let clock = VenueClock::of(venue).ok_or_else(|| unknown_zone(&venue.slug))?;
        let midnight = |day, name| {
            clock
                .midnight(day)
                .ok_or_else(|| invalid_parameter(name, "it is out of range"))
        };
        Ok(Self {
            days,
            from: midnight(days.0, "from")?,
            to: midnight(days.1.plus_days(1), "to")?,
        })
    }
}

/// A page of a venue's documents. Without `from` and `to`, the period is all time.
async fn venue_page(
    call: &Call,
    slug: &str,
    [from, to]: [Option<String>; 2],
    after: u64,
    limit: u32,
) -> Result<(VenueNo, DocumentPage), Problem> {
    let (from, to) = match (&from, &to) {
        (None, None) => (Timestamp(i64::MIN), Timestamp(i64::MAX)),
        _ => {
            let period = Period::read(&venue_catalogue(call, slug).await?.definition, from, to, MAX_LIST_DAYS)?;
            (period.from, period.to)
        }
    };
    let page = page_of(ask_venue(call, slug, DocumentQuery::Page { from, to, after, limit }).await?)?;
    Ok((call.venue(slug, "{venue}")?.number, page))
}

/// Parses the parameter `after`.
fn after(text: Option<&str>) -> Result<u64, Problem> {
    let after = text.map_or(Ok(0), str::parse);
    after.map_err(|_| invalid_parameter("after", "it must be the last number that you have, or 0"))
}

/// Waits for a turn at bounded work, until the request's deadline.
async fn turn(call: &Call, turns: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit, Problem> {
    match tokio::time::timeout_at(call.deadline, turns.clone().acquire_owned()).await {
        Ok(Ok(permit)) => Ok(permit),
        _ => {
            let detail = "This router is busy with other documents. Try again in a second.";
            Err(Problem::new(Code::Overloaded, detail).header(RETRY_AFTER, HeaderValue::from_static("1")))
        }
    }
}

/// A file to save. Its name keeps only characters that need no quoting in a header or a shell.
pub(crate) fn attachment(name: &str, media_type: &'static str, bytes: Vec<u8>) -> Response {
    let is_plain = |c: &char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    let name: String = name.chars().filter(is_plain).collect();
    let mut response = Response::new(Body::from(bytes));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    if let Ok(disposition) = HeaderValue::try_from(format!("attachment; filename=\"{name}\"")) {
        headers.insert(CONTENT_DISPOSITION, disposition);
    }
    no_store(response)
}

/// Appends a row of CSV (RFC 4180). A text that a spreadsheet would run as a formula gets an apostrophe in front.
pub(crate) fn csv_row(file: &mut String, cells: &[&str]) {
    for (index, cell) in cells.iter().enumerate() {
        let is_number = || cell.bytes().skip(1).all(|byte| byte.is_ascii_digit() || byte == b'.');
        let is_formula = cell.starts_with(['=', '+', '@', '\t', '\r']) || (cell.starts_with('-') && !is_number());
        let quote = if cell.contains([',', ';', '"', '\r', '\n']) {
            "\""
        } else {
            ""
        };
        let (comma, apostrophe) = (if index > 0 { "," } else { "" }, if is_formula { "'" } else { "" });
        file.extend([comma, quote, apostrophe, &cell.replace('"', "\"\""), quote]);
    }
    file.push_str("\r\n");
}

/// A rate in percent, such as `5.5`.
fn percent(rate: u32) -> String {
    let millionths = tax_rate::millionths(rate);
    let text = format!("{}.{:04}", millionths / 10_000, millionths % 10_000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// List the invoices and credit notes of an order.
///
/// Each museum with a `seller` issues its own. Oldest first.
#[utoipa::path(
    get, path = "/v1/orders/{order}/documents", tag = "invoices",
    params(
        ("order" = String, Path, description = "Order id. Staff may also use the reference"),
        ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have an order with the same reference"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages of the names"),
    ),
    responses((status = 200, body = DocumentList)),
)]
pub(crate) async fn list_of_order(call: Call, PathParams(order): PathParams<String>) -> Result<Response, Problem> {
    let [venue] = call.parameters(["venue"])?;
    let legs = find_legs(&call, &order, venue.as_deref()).await?;
    list(&call, &documents_of(&call, &legs).await?, None)
}

/// List the invoices and credit notes of a booking.
///
/// Oldest first. The list is empty if the venue has no `seller`, or if the booking was free.
#[utoipa::path(
    get, path = "/v1/bookings/{booking}/documents", tag = "invoices",
    params(
        ("booking" = String, Path, description = "Booking id. Staff may also use the reference"),
        ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have a booking with the same reference"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages of the names"),
    ),
    responses((status = 200, body = DocumentList)),
)]
pub(crate) async fn list_of_booking(call: Call, PathParams(booking): PathParams<String>) -> Result<Response, Problem> {
    let [venue] = call.parameters(["venue"])?;
    let booking = find_booking(&call, &booking, venue.as_deref()).await?;
    list(&call, &documents_of(&call, &[booking]).await?, None)
}

/// List the invoices and credit notes of a venue.
///
/// Oldest first. Days begin at local midnight. A page can be shorter than `limit` and still have a `next_cursor`.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/documents", tag = "invoices",
    params(
        ("from" = Option<String>, Query, description = "First day, for example `2027-01-15`; default: all days"),
        ("to" = Option<String>, Query, description = "Last day, inclusive; default: the same as `from`"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 500, description = "Largest number of documents on the page, 1 to 500; default 100"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages of the names"),
    ),
    responses((status = 200, body = DocumentList)),
)]
pub(crate) async fn list_of_venue(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let [from, to, limit, cursor] = call.parameters(["from", "to", "limit", "cursor"])?;
    let limit = paging::limit_up_to(limit.as_deref(), 100, MAX_DOCUMENTS)?;
    let after = paging::start_after(cursor.as_deref())?.map_or(Ok(0), |position| position.parse());
    let after = after.map_err(|_| invalid_parameter("cursor", "send `next_cursor` of the previous page unchanged"))?;
    let page = venue_page(&call, &slug, [from, to], after, limit).await?;
    let next = page.1.next;
    list(&call, &[page], next)
}

/// Get an invoice or credit note of an order as PDF or XRechnung.
///
/// Without `language`, it is in the language of the order's contact, else in one of `Accept-Language`, else in the
/// venue's, else in English.
#[utoipa::path(
    get, path = "/v1/orders/{order}/documents/{number}", tag = "invoices",
    params(
        ("order" = String, Path, description = "Order id. Staff may also use the reference"),
        ("number" = String, Path, description = "The document's number, for example `TIDES-000042`. With `.xml` after it, the file is an XRechnung in UBL"),
        ("language" = Option<String>, Query, description = "`en`, `de`, `es`, `fr`, `pt`, `ja` or `ar`"),
        ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have an order with the same reference"),
    ),
    responses((status = 200, content((String = "application/pdf"), (String = "application/xml")))),
)]
pub(crate) async fn get_of_order(
    call: Call,
    PathParams((order, number)): PathParams<(String, String)>,
) -> Result<Response, Problem> {
    let [language, venue] = call.parameters(["language", "venue"])?;
    let legs = find_legs(&call, &order, venue.as_deref()).await?;
    download(&call, &documents_of(&call, &legs).await?, &number, language.as_deref()).await
}

/// Get an invoice or credit note of a booking as PDF or XRechnung.
///
/// Without `language`, it is in the language of the order's contact, else in one of `Accept-Language`, else in the
/// venue's, else in English.
#[utoipa::path(
    get, path = "/v1/bookings/{booking}/documents/{number}", tag = "invoices",
    params(
        ("booking" = String, Path, description = "Booking id. Staff may also use the reference"),
        ("number" = String, Path, description = "The document's number, for example `TIDES-000042`. With `.xml` after it, the file is an XRechnung in UBL"),
        ("language" = Option<String>, Query, description = "`en`, `de`, `es`, `fr`, `pt`, `ja` or `ar`"),
        ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have a booking with the same reference"),
    ),
    responses((status = 200, content((String = "application/pdf"), (String = "application/xml")))),
)]
pub(crate) async fn get_of_booking(
    call: Call,
    PathParams((booking, number)): PathParams<(String, String)>,
) -> Result<Response, Problem> {
    let [language, venue] = call.parameters(["language", "venue"])?;
    let booking = find_booking(&call, &booking, venue.as_deref()).await?;
    download(
        &call,
        &documents_of(&call, &[booking]).await?,
        &number,
        language.as_deref(),
    )
    .await
}

/// Get an invoice or credit note of a venue as PDF or XRechnung.
///
/// Without `language`, it is in the language of the order's contact, else in one of `Accept-Language`, else in the
/// venue's, else in English.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/documents/{number}", tag = "invoices",
    params(
        ("number" = String, Path, description = "The document's number, for example `TIDES-000042`. With `.xml` after it, the file is an XRechnung in UBL"),
        ("language" = Option<String>, Query, description = "`en`, `de`, `es`, `fr`, `pt`, `ja` or `ar`"),
    ),
    responses((status = 200, content((String = "application/pdf"), (String = "application/xml")))),
)]
pub(crate) async fn get_of_venue(
    call: Call,
    PathParams((slug, number)): PathParams<(String, String)>,
) -> Result<Response, Problem> {
    let [language] = call.parameters(["language"])?;
    let query = DocumentQuery::Number {
        number: Format::of(&number).0.to_owned(),
    };
    let page = page_of(ask_venue(&call, &slug, query).await?)?;
    let venue = call.venue(&slug, "{venue}")?.number;
    download(&call, &[(venue, page)], &number, language.as_deref()).await
}
