//! Names and answers for staff and operators: the list of a day's visitors, and the move to a new contact key. The
//! routes of one booking or order are in `rotunda-sales`.

use std::collections::BTreeMap;

use axum::response::Response;
use futures::future::try_join_all;
use http::StatusCode;
use rotunda_booking::answers::{AnswersCommand, AnswersQuery, AnswersView, FoundAnswers};
use rotunda_booking::catalogue::{NAME_FIELD, VenueDefinition};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_contacts::ContactKeys;
use rotunda_contacts::answers::Answers;
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, no_store, unknown_venue};
use rotunda_front::language::Localizer;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::{access, paging};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V4;
use rotunda_sales::answers::{self, AnswerValue, FEATURE};
use rotunda_sales::views::ticket_label;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::contacts::Rekeyed;
use crate::invoices::{attachment, csv_row};
use crate::reports::Format;

/// Memory for the rows of one CSV file, in bytes: about 100,000 named tickets. A larger file is refused.
const MAX_LIST_BYTES: usize = 32 << 20;

/// Adds the route of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes.route(access::LIST_BOOKINGS, routes!(list)) // GET /v1/venues/{venue}/visitors
}

/// A page of the visitors of a day.
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct VisitorList {
    /// The questions of the products. A removed one that has answers follows them, with its id as the label.
    questions: Vec<ListedQuestion>,
    /// One for each sold ticket, in the order of the bookings.
    visitors: Vec<ListedVisitor>,
    /// `cursor` of the next page. Missing on the last page. An empty page can have one.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
}

/// A column of the list.
#[derive(Serialize, ToSchema)]
pub(crate) struct ListedQuestion {
    /// Question id.
    id: String,
    /// The question in the caller's language.
    label: String,
}

/// The holder of a ticket.
#[derive(Serialize, ToSchema)]
pub(crate) struct ListedVisitor {
    /// Reference of the booking.
    reference: String,
    /// Serial number of the ticket.
    serial: u64,
    /// `valid`, `inside`, `outside`, `used` or `no_show`.
    status: &'static str,
    /// Product id.
    product: String,
    /// Unit id.
    unit: String,
    /// Start of the slot.
    #[schema(format = DateTime)]
    starts_at: String,
    /// The visitor's name, or else the buyer's.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    /// The answers of the visitor and of the buyer, by question id.
    answers: BTreeMap<String, AnswerValue>,
}

/// List the visitors of a day, with their names and answers.
///
/// JSON has pages. CSV has the whole day, with a column for each question; its heading is the question's id.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/visitors", tag = "bookings",
    params(
        ("date" = String, Query, description = "Service day, for example `2027-01-15`"),
        ("product" = Option<String>, Query, description = "Only the tickets of the product with this id"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("format" = Option<String>, Query, pattern = "^(json|csv)$", description = "`json` or `csv`; default: according to the `Accept` header"),
    ),
    responses((status = 200, content((VisitorList = "application/json"), (String = "text/csv")))),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let venue = call.venue(&slug, "{venue}")?;
    call.authorize_at(venue.number)?;
    call.needs_for(FEATURE, RULES_V4)?;
    let [date, product, cursor, format] = call.parameters(["date", "product", "cursor", "format"])?;
    let day = date.and_then(|date| date.parse::<ServiceDay>().ok());
    let day = day.ok_or_else(|| invalid_parameter("date", "write a day like 2027-01-15"))?;
    let format = Format::of(format.as_deref(), &call.headers)?;
    let after = paging::start_after(cursor.as_deref())?.map_or(Ok(0), |text| text.parse::<u64>());
    let after = after.map_err(|_| invalid_parameter("cursor", "send `next_cursor` of the previous page unchanged"))?;
    let catalogue = call.catalogue(&venue).await?;
    let catalogue = catalogue.ok_or_else(|| unknown_venue(&slug, "{venue}"))?;
    let (product, mut localizer) = (product.as_deref(), Localizer::of(&call.headers));
    let mut list = VisitorList::new(&catalogue.definition, product, &mut localizer)?;
    let (mut start, mut bytes) = (Some(after), 0);
    while let Some(after) = start {
        let FoundAnswers::Day { bookings, next } = query(&call, &venue, AnswersQuery::Day { day, after }).await? else {
            return Err(unknown_venue(&slug, "{venue}"));
        };
        for view in &bookings {
            bytes += list.add(view, &answers::open(&call, view)?, product);
        }
        if format == Format::Json {
            list.next_cursor = next.map(|seq| paging::encode_cursor(&seq.to_string()));
            return Ok(localizer.add_headers(no_store(json(StatusCode::OK, &list))));
        }
        if bytes > MAX_LIST_BYTES {
            let detail = "The day has too many visitors for one file. Name a `product`, or read the pages as JSON.";
            return Err(Problem::new(Code::TooLarge, detail));
        }
        start = next;
    }
    let name = format!("visitors-{slug}-{day}.csv");
    Ok(attachment(
        &name,
        "text/csv; charset=utf-8; header=present",
        list.csv().into_bytes(),
    ))
}

impl VisitorList {
    fn new(venue: &VenueDefinition, product: Option<&str>, localizer: &mut Localizer) -> Result<Self, Problem> {
        if product.is_some_and(|product| venue.form_of(product).is_none()) {
            return Err(invalid_parameter("product", "the venue has no such product"));
        }
        let mut list = Self::default();
        let products = venue
            .products
            .iter()
            .filter(|known| product.is_none_or(|id| id == known.slug));
        for question in products.flat_map(|product| &product.form.questions) {
            list.add_question(
                &question.slug,
                localizer.name(&venue.language, &question.label, &question.texts),
            );
        }
        Ok(list)
    }

    fn add_question(&mut self, id: &str, label: &str) {
        if self.questions.iter().all(|known| known.id != id) {
            let (id, label) = (id.to_owned(), label.to_owned());
            self.questions.push(ListedQuestion { id, label });
        }
    }

    /// Adds the visitors of a booking, and returns an estimate of their memory in bytes.
    fn add(&mut self, view: &AnswersView, stored: &Answers, product: Option<&str>) -> usize {
        let mut bytes = 0;
        for (visitor, line, ticket) in view.people() {
            let Some(ticket) = ticket.filter(|_| product.is_none_or(|id| id == line.slot.product)) else {
                continue;
            };
            let mut answers = BTreeMap::new();
            bytes += 256;
            for (id, value) in stored.of(None).chain(stored.of(Some(visitor))) {
                let value = AnswerValue::from(value);
                bytes += 64 + cell(&value).len();
                if id != NAME_FIELD {
                    self.add_question(id, id);
                    answers.insert(id.to_owned(), value);
                }
            }
            self.visitors.push(ListedVisitor {
                reference: view.booking.reference.clone(),
                serial: ticket.serial,
                status: ticket_label(ticket.status),
                product: line.slot.product.clone(),
                unit: line.unit.clone(),
                starts_at: line.slot.start.to_rfc3339(line.slot.offset_minutes),
                name: stored.holder(visitor).map(str::to_owned),
                answers,
            });
        }
        bytes
    }

    fn csv(&self) -> String {
        // Without the byte order mark, Excel misreads names that are not ASCII.
        let mut file = String::from('\u{feff}');
        let questions = || self.questions.iter().map(|question| question.id.as_str());
        let mut cells = vec!["reference", "serial", "status", "product", "unit", "starts_at", "name"];
        cells.extend(questions());
        csv_row(&mut file, &cells);
        for row in &self.visitors {
            let (serial, name) = (row.serial.to_string(), row.name.as_deref().unwrap_or_default());
            let mut cells: Vec<&str> = vec![
                &row.reference,
                &serial,
                row.status,
                &row.product,
                &row.unit,
                &row.starts_at,
                name,
            ];
            cells.extend(questions().map(|id| row.answers.get(id).map_or("", cell)));
            csv_row(&mut file, &cells);
        }
        file
    }
}

fn cell(value: &AnswerValue) -> &str {
    match value {
        AnswerValue::Text(text) => text,
        AnswerValue::YesNo(true) => "yes",
        AnswerValue::YesNo(false) => "no",
    }
}

/// The caller has checked the token. The pages of one file spend no quota of the venue.
async fn query(call: &Call, venue: &VenueInfo, query: AnswersQuery) -> Result<FoundAnswers, Problem> {
    let query = Query::Answers {
        venue: venue.number,
        query,
    };
    match call.query_authorized(&query, venue.shard).await?.answer {
        Answer::Answers(found) => Ok(found),
        _ => Err(unknown_venue(&venue.slug, "{venue}")),
    }
}

/// Moves a page of a venue's names and answers to the operator's newest key. The route that moves its contacts calls this.
pub(crate) async fn rekey(call: &Call, venue: &VenueInfo, keys: &ContactKeys, after: u64) -> Result<Rekeyed, Problem> {
    let FoundAnswers::Sealed { texts, next } = query(call, venue, AnswersQuery::Sealed { after }).await? else {
        return Err(unknown_venue(&venue.slug, "{venue}"));
    };
    let moves = texts.iter().filter_map(|(booking, sealed)| {
        let (booking, sealed) = (*booking, keys.rewrap(sealed)?);
        Some(answers::command(
            venue.number,
            AnswersCommand::Rekey { booking, sealed },
        ))
    });
    let moves: Vec<_> = moves.collect();
    try_join_all(moves.iter().map(|command| call.apply_authorized(command, ""))).await?;
    Ok(Rekeyed::new(&texts, moves.len(), keys, next))
}
