//! The ledger as a file that accounting programs import, with document numbers, tax rates and the seller's accounts.

pub(crate) mod datev;
mod entry;
mod plain;
mod xero;

use axum::response::Response;
use http::{HeaderName, HeaderValue};
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::invoices::{DocumentAnswer, DocumentQuery, JournalPage, MAX_DOCUMENTS};
use rotunda_front::call::{Call, PathParams, invalid_parameter};
use rotunda_front::paging;
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_sales::catalogue::venues::venue_catalogue;

use self::datev::Datev;
use self::entry::Entry;
use self::xero::Xero;
use super::{Period, Turns, after, ask, ask_venue, attachment, turn, wrong_answer};

/// Maximum number of ledger lines in a response, which is then some megabytes.
const MAX_LINES: u32 = 20_000;

/// Longest period, in days.
const MAX_DAYS: i32 = 366;

pub(super) const CSV: &str = "text/csv; charset=utf-8; header=present";

/// `after` for the next request, if the file is not the last part.
const NEXT_AFTER: HeaderName = HeaderName::from_static("rotunda-next-after");

pub(super) fn with_next(mut response: Response, next: Option<u64>) -> Response {
    if let Some(next) = next {
        response.headers_mut().insert(NEXT_AFTER, HeaderValue::from(next));
    }
    response
}

/// A file under construction.
enum File<'a> {
    Csv(String),
    Hledger(String),
    Datev(Datev<'a>),
    Xero(Xero<'a>),
}

impl<'a> File<'a> {
    fn new(call: &Call, format: Option<&str>, venue: &'a VenueDefinition, period: &Period) -> Result<Self, Problem> {
        Ok(match format {
            None | Some("csv") => Self::Csv(plain::csv_head()),
            Some("hledger") => Self::Hledger(plain::hledger_head()),
            Some("datev") => Self::Datev(Datev::new(venue, period.days, call.state.backend.now())?),
            Some("xero") => Self::Xero(Xero::new(venue)?),
            Some(_) => {
                return Err(invalid_parameter(
                    "format",
                    "it must be `csv`, `datev`, `hledger` or `xero`",
                ));
            }
        })
    }

    fn add(&mut self, venue: &VenueDefinition, entry: &Entry<'_>) {
        match self {
            Self::Csv(text) => plain::csv(text, venue, entry),
            Self::Hledger(text) => plain::hledger(text, venue, entry),
            Self::Datev(datev) => datev.add(entry),
            Self::Xero(xero) => xero.add(entry),
        }
    }

    fn finish(self, name: &str) -> Result<Response, Problem> {
        Ok(match self {
            Self::Csv(text) => attachment(&format!("journal-{name}.csv"), CSV, text.into_bytes()),
            Self::Hledger(text) => attachment(
                &format!("{name}.journal"),
                "text/plain; charset=utf-8",
                text.into_bytes(),
            ),
            Self::Xero(xero) => attachment(&format!("xero-{name}.csv"), CSV, xero.finish()?),
            // DATEV lists only files whose names begin with `EXTF_`.
            Self::Datev(datev) => attachment(
                &format!("EXTF_{name}.csv"),
                "text/csv; charset=windows-1252",
                datev.finish()?,
            ),
        })
    }
}

fn journal_of(answer: DocumentAnswer) -> Result<JournalPage, Problem> {
    match answer {
        DocumentAnswer::Journal(page) => Ok(page),
        _ => Err(wrong_answer()),
    }
}

/// Export the ledger for an accounting program.
///
/// `csv` has a row with a debit and a credit account for each net amount, tax and payment. `datev` is a DATEV
/// Buchungsstapel (EXTF 700, version 13). `hledger` is a journal for hledger. `xero` has the sums of each day, for Xero's
/// import of manual journals. Accounts are those of the catalogue's `seller.accounts`.
/// Days begin at local midnight; at most 366 days.
///
/// Without `limit`, the file has the whole period, and a period with more than 20,000 ledger lines is refused. With
/// `limit`, the header `Rotunda-Next-After` says where the next file begins.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/journal", tag = "invoices",
    params(
        ("from" = String, Query, description = "First day, for example `2027-01-15`"),
        ("to" = Option<String>, Query, description = "Last day, inclusive; default: the same as `from`"),
        ("format" = Option<String>, Query, pattern = "^(csv|datev|hledger|xero)$", description = "`csv` (default), `datev`, `hledger` or `xero`"),
        ("after" = Option<u64>, Query, description = "Number of the last ledger line that you have; default: 0"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 20000, description = "Largest number of ledger lines in the file, 1 to 20000"),
    ),
    responses(
        (status = 200, content((String = "text/csv"), (String = "text/plain")), headers(
            ("Rotunda-Next-After" = u64, description = "If the period has more lines: `after` for the next request"),
        )),
    ),
)]
pub(crate) async fn export(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let [from, to, format, start, limit] = call.parameters(["from", "to", "format", "after", "limit"])?;
    let number = call.venue(&slug, "{venue}")?.number;
    call.authorize_at(number)?;
    let catalogue = venue_catalogue(&call, &slug).await?;
    let venue = &*catalogue.definition;
    let period = Period::read(venue, from, to, MAX_DAYS)?;
    let clock = VenueClock::of(venue).ok_or_else(|| unknown_zone(&slug))?;
    let mut left = paging::limit_up_to(limit.as_deref(), MAX_LINES, MAX_LINES)?;
    let mut file = File::new(&call, format.as_deref(), venue, &period)?;
    let (from, to) = (period.from, period.to);
    let query = |after, limit: u32| DocumentQuery::Journal {
        from,
        to,
        after,
        limit: limit.min(MAX_DOCUMENTS),
    };
    let _turn = turn(&call, &call.feature::<Turns>()?.exports).await?;
    let mut page = journal_of(ask_venue(&call, &slug, query(after(start.as_deref())?, left)).await?)?;
    if let (None, true, Some(first)) = (&limit, page.more, page.lines.first()) {
        let last_allowed = first.line.number - 1 + u64::from(MAX_LINES);
        if !journal_of(ask(&call, number, query(last_allowed, 1)).await?)?
            .lines
            .is_empty()
        {
            return Err(too_many());
        }
    }
    let next = loop {
        for line in &page.lines {
            file.add(venue, &Entry::of(&call, venue, &clock, line));
        }
        left = left.saturating_sub(u32::try_from(page.lines.len()).unwrap_or(u32::MAX));
        match page.lines.last().map(|last| last.line.number) {
            Some(last) if page.more && left > 0 => page = journal_of(ask(&call, number, query(last, left)).await?)?,
            // Sales went on since the check above.
            _ if page.more && limit.is_none() => return Err(too_many()),
            last => break last.filter(|_| page.more),
        }
    };
    let name = format!("{slug}_{}_{}", period.days.0, period.days.1);
    Ok(with_next(file.finish(&name)?, next))
}

fn too_many() -> Problem {
    let detail = format!(
        "the period has more than {MAX_LINES} ledger lines; request fewer days, set `limit`, or use `rotunda journal`"
    );
    invalid_parameter("to", detail)
}
