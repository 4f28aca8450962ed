//! Visits that cannot take place: finds the bookings of a day or slot, and cancels all of them.
//!
//! This module informs nobody. The change feed says which bookings ended; the systems that know the buyers have to tell
//! them.

use std::collections::{BTreeMap, BTreeSet};

use axum::body::Bytes;
use axum::response::Response;
use futures::{FutureExt, StreamExt, TryStreamExt, stream};
use http::StatusCode;
use http::header::RETRY_AFTER;
use rotunda_booking::catalogue::bounds::MAX_BOOK_AHEAD_DAYS;
use rotunda_booking::command::{Command, Operation, SlotChange, Visits};
use rotunda_booking::ids::SlotRef;
use rotunda_booking::outcome::{BookingStatus, Outcome, SlotStatus};
use rotunda_booking::query::{Answer, BookedVisits, MAX_BOOKINGS, Query};
use rotunda_booking::staff::StaffSlot;
use rotunda_booking::time::ServiceDay;
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, json, unexpected_outcome, unknown_venue};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V2;
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::{AsOf, Money};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::booked::{Booked, BookedSums, is_dry_run_if_mentioned};
use super::slots::{self, random_key};
use crate::staff_queries;

/// Number of slots that are closed concurrently.
const CONCURRENT_CLOSES: usize = 64;

/// The visits to cancel: exactly one of the three fields.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = VisitsToCancel)]
pub(crate) struct VisitSelector {
    /// All visits of this service day. A slot after midnight belongs to the day on which the opening began.
    #[schema(example = "2027-01-15")]
    pub(crate) day: Option<String>,
    /// All visits in this slot.
    #[schema(example = "general@2027-01-15T10:00+00:00")]
    pub(crate) slot: Option<String>,
    /// `true` for all future slots that are no longer in the catalogue, because a day was closed or the opening hours
    /// changed.
    pub(crate) dropped: Option<bool>,
}

impl VisitSelector {
    /// Parses the selection. `pointer_of` says where the request has a field; `code` is the error code for an invalid
    /// one.
    pub(crate) fn read(self, code: Code, pointer_of: impl Fn(&str) -> String) -> Result<Visits, Problem> {
        let wrong = |name: &str, detail: String| {
            Problem::new(code, format!("`{name}` is invalid: {detail}.")).issue(pointer_of(name), detail)
        };
        match (self.day, self.slot, self.dropped) {
            (Some(day), None, None) => {
                let day = day.parse::<ServiceDay>();
                day.map(Visits::Day).map_err(|error| wrong("day", error.to_string()))
            }
            (None, Some(slot), None) => {
                let slot = slot.parse::<SlotRef>();
                slot.map(Visits::Slot).map_err(|error| wrong("slot", error.to_string()))
            }
            (None, None, Some(true)) => Ok(Visits::Dropped),
            _ => Err(wrong(
                "day",
                "set exactly one of `day`, `slot`, or `dropped` (to true)".to_owned(),
            )),
        }
    }
}

/// The shard's answer to one query.
pub(crate) struct Page {
    pub(crate) bookings: Vec<BookedVisits>,
    pub(crate) next: Option<u64>,
    pub(crate) as_of: AsOf,
}

impl Page {
    pub(crate) async fn of(
        call: &Call,
        venue: &VenueInfo,
        visits: &Visits,
        after: u64,
        limit: usize,
    ) -> Result<Self, Problem> {
        let query = Query::Bookings {
            venue: venue.number,
            visits: visits.clone(),
            after,
            limit: u32::try_from(limit).unwrap_or(MAX_BOOKINGS),
        };
        let answered = call.query(&query, venue.shard).await?;
        let Answer::Bookings { bookings, next, time } = answered.answer else {
            return Err(unknown_venue(&venue.slug, "{venue}"));
        };
        Ok(Self {
            bookings,
            next,
            as_of: AsOf::new(answered.shard, answered.index, Some(time)),
        })
    }
}

/// Refuses the request if the cluster version is too old for it. Authorization comes first, so that unauthorized
/// callers learn nothing about the cluster.
pub(crate) fn require_cluster_version(call: &Call, venue: &VenueInfo) -> Result<(), Problem> {
    call.authorize_at(venue.number)?;
    if call.shard_map()?.cluster_version() >= RULES_V2 {
        return Ok(());
    }
    let detail = format!(
        "This request needs cluster version {RULES_V2}. Upgrade every node, then run `rotunda cluster version \
         finalize`. Nothing was changed."
    );
    Err(Problem::new(Code::NodesBehind, detail))
}

/// The result of a cancellation.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct CancelledVisits {
    /// Number of bookings that were cancelled, completely or in part.
    bookings: u64,
    /// Number of holds that were ended.
    holds: u64,
    /// Number of bookings that were not changed, because a visitor had been admitted.
    admitted: u64,
    /// Total amount reversed in the ledger; null if it is zero.
    refunded: Option<Money<'static>>,
    /// Only in a dry run: who has booked the visits.
    #[serde(skip_serializing_if = "Option::is_none")]
    booked: Option<Booked>,
}

/// Cancel all visits of a day or slot.
///
/// For visits that cannot take place. First the slots are closed, so that nobody books them in the meantime;
/// `PUT /v1/admin/venues/{venue}/slots/{slot}` reopens them. Then the affected lines of each booking are cancelled and
/// their sales reversed in the ledger, and holds are ended. Slots that have begun are included, but a booking whose
/// visitor was admitted is not changed. After an error, send the request again: nothing is cancelled twice.
#[utoipa::path(
    post, path = "/v1/admin/venues/{venue}/cancellations", tag = "operator", request_body = VisitSelector,
    params(
        ("dry_run" = Option<bool>, Query, description = "`true` returns what would be cancelled and changes nothing. Needs cluster version 7"),
    ),
    responses((status = 200, body = CancelledVisits)),
)]
pub(crate) async fn cancel(
    call: Call,
    PathParams(slug): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let visits =
        body::read::<VisitSelector>(&call.headers, &bytes)?.read(Code::InvalidBody, |name| format!("/{name}"))?;
    if is_dry_run_if_mentioned(&call)? {
        return Ok(json(StatusCode::OK, &preview(&call, &slug, &visits).await?));
    }
    let venue = call.venue(&slug, "{venue}")?;
    require_cluster_version(&call, &venue)?;
    let unknown = close_slots(&call, &venue, &visits).await?;
    let mut done = CancelledVisits::default();
    let (mut next, mut refunded) = (Some(0), 0_i64);
    while let Some(after) = next {
        let cancelled_page = cancel_page(&call, &venue, &visits, after).await;
        let (cancelled_page, next_page) = cancelled_page.map_err(|problem| interrupted(&problem, &done))?;
        next = next_page;
        done.bookings += u64::from(cancelled_page.cancelled);
        done.holds += u64::from(cancelled_page.released);
        done.admitted += u64::from(cancelled_page.admitted);
        refunded = refunded.saturating_add(cancelled_page.refunded);
        if let Some(currency) = cancelled_page.currency.filter(|_| refunded != 0) {
            done.refunded = Some(Money::owned(refunded, &currency));
        }
    }
    match unknown {
        Some(problem) if done.bookings + done.holds + done.admitted == 0 => Err(problem),
        _ => Ok(json(StatusCode::OK, &done)),
    }
}

/// What a cancellation would do now.
async fn preview(call: &Call, slug: &str, visits: &Visits) -> Result<CancelledVisits, Problem> {
    let venue = staff_queries::venue(call, slug)?;
    let slots = match visits {
        Visits::Day(day) => staff_queries::slots(call, &venue, (*day, *day), true).await?.0,
        Visits::Slot(slot) => vec![slots::find(call, &venue, slot, "/slot").await?],
        Visits::Dropped => {
            let now = call.state.backend.now();
            // The service day may be the one before the date in UTC.
            let first = slots::date_of(now, 0).plus_days(-1);
            let days = (first, first.plus_days(MAX_BOOK_AHEAD_DAYS as i32));
            let (mut slots, _) = staff_queries::slots(call, &venue, days, true).await?;
            slots.retain(|slot| slot.dropped && slot.view.slot.start >= now);
            slots
        }
    };
    let booked = BookedSums::of(call, &venue, &slots.iter().collect::<Vec<&StaffSlot>>(), false).await?;
    let (sums, catalogue) = (&booked.sums, venue_catalogue(call, slug).await?);
    let currency = &catalogue.definition.currency;
    Ok(CancelledVisits {
        bookings: sums.total.bookings,
        holds: sums.holds,
        admitted: sums.admitted,
        refunded: (sums.total.amount != 0).then(|| Money::owned(sums.total.amount, currency)),
        booked: Some(booked.json(currency)),
    })
}

/// Closes the selected slots. Slots that the catalogue has dropped are not on sale anyway. Returns `Some` if the
/// request names a slot that the catalogue does not have: this is an error, unless somebody has booked the slot.
async fn close_slots(call: &Call, venue: &VenueInfo, visits: &Visits) -> Result<Option<Problem>, Problem> {
    let slots = match visits {
        Visits::Dropped => return Ok(None),
        Visits::Slot(slot) => vec![slot.clone()],
        Visits::Day(day) => {
            let query = Query::Availability {
                venue: venue.number,
                product: None,
                from: *day,
                to: *day,
            };
            match call.query(&query, venue.shard).await?.answer {
                Answer::Availability { slots, .. } => {
                    let open = slots.into_iter().filter(|slot| slot.status != SlotStatus::Closed);
                    open.map(|slot| slot.slot).collect()
                }
                _ => return Err(unknown_venue(&venue.slug, "{venue}")),
            }
        }
    };
    let closing = slots.into_iter().map(|slot| close_slot(call, venue, slot).boxed());
    let closed: Vec<Option<Problem>> = stream::iter(closing)
        .buffer_unordered(CONCURRENT_CLOSES)
        .try_collect()
        .await?;
    Ok(closed
        .into_iter()
        .flatten()
        .next()
        .filter(|_| matches!(visits, Visits::Slot(_))))
}

/// Closes a slot. `Some` if the catalogue does not have it.
async fn close_slot(call: &Call, venue: &VenueInfo, slot: SlotRef) -> Result<Option<Problem>, Problem> {
    let command = Command {
        // A random key, so that the router's own retries cannot undo a change that was made in between.
        key: Some(random_key(call)),
        fingerprint: 0,
        venue: venue.number,
        actor: None,
        operation: Operation::ChangeSlot {
            slot: slot.clone(),
            change: SlotChange::Closed(true),
        },
    };
    match call.submit(&command).await?.reply.outcome {
        Outcome::SlotChanged(_) => Ok(None),
        Outcome::Refused(_) => {
            let detail = format!("`{}` has no slot `{slot}`, and no bookings for it.", venue.slug);
            Ok(Some(
                Problem::new(Code::UnknownSlot, detail).issue("/slot", "no such slot"),
            ))
        }
        other => Err(unexpected_outcome(&other)),
    }
}

/// What the cancellation of one page of bookings changed. The fields are those of [`CancelledVisits`].
struct CancelledPage {
    cancelled: u32,
    released: u32,
    admitted: u32,
    refunded: i64,
    currency: Option<String>,
}

/// Cancels the bookings of one page in one log entry. Also returns where the next page begins.
async fn cancel_page(
    call: &Call,
    venue: &VenueInfo,
    visits: &Visits,
    after: u64,
) -> Result<(CancelledPage, Option<u64>), Problem> {
    let page = Page::of(call, venue, visits, after, MAX_BOOKINGS as usize).await?;
    let mut cancelled_page = CancelledPage {
        cancelled: 0,
        released: 0,
        admitted: 0,
        refunded: 0,
        currency: page.bookings.first().map(|found| found.booking.currency.clone()),
    };
    if page.bookings.is_empty() {
        return Ok((cancelled_page, page.next));
    }
    let command = Command {
        // Idempotent by content: bookings that were already cancelled are skipped.
        key: None,
        fingerprint: 0,
        venue: venue.number,
        actor: None,
        operation: Operation::CancelVisits {
            visits: visits.clone(),
            bookings: page.bookings.iter().map(|found| found.booking.id.seq).collect(),
        },
    };
    match call.submit(&command).await?.reply.outcome {
        Outcome::VisitsCancelled {
            cancelled,
            released,
            admitted,
            refunded,
        } => {
            (cancelled_page.cancelled, cancelled_page.released) = (cancelled, released);
            (cancelled_page.admitted, cancelled_page.refunded) = (admitted, refunded);
        }
        Outcome::Refused(refusal) => return Err(Problem::from_refusal(refusal, |_| String::new())),
        other => return Err(unexpected_outcome(&other)),
    }
    Ok((cancelled_page, page.next))
}

/// The error for a cancellation that was interrupted.
fn interrupted(reason: &Problem, done: &CancelledVisits) -> Problem {
    let detail = format!(
        "{} bookings and {} holds were cancelled, then this error occurred: {} Send the request again to cancel the \
         rest.",
        done.bookings,
        done.holds,
        reason.detail()
    );
    let problem = Problem::new(reason.code(), detail).extension("cancelled", json!(done));
    if reason.code().retryable() {
        problem.header(RETRY_AFTER, http::HeaderValue::from_static("1"))
    } else {
        problem
    }
}

/// A booked slot that the catalogue no longer has.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct AffectedSlot {
    /// Service day.
    #[schema(example = "2027-01-15")]
    day: String,
    /// Slot id.
    #[schema(example = "general@2027-01-15T10:00+00:00")]
    slot: String,
    /// Number of confirmed bookings.
    pub(crate) bookings: u64,
    /// Number of holds. They expire by themselves.
    pub(crate) holds: u64,
}

/// Future slots that are booked but no longer in the catalogue. Empty if the cluster version does not support the query
/// yet.
pub(crate) async fn booked_dropped_slots(call: &Call, venue: &VenueInfo) -> Result<Vec<AffectedSlot>, Problem> {
    if call.shard_map()?.cluster_version() < RULES_V2 {
        return Ok(Vec::new());
    }
    let mut slots: BTreeMap<(ServiceDay, String), AffectedSlot> = BTreeMap::new();
    let mut next = Some(0);
    while let Some(after) = next {
        let page = Page::of(call, venue, &Visits::Dropped, after, MAX_BOOKINGS as usize).await?;
        for BookedVisits { booking, lines } in &page.bookings {
            let slots_of = lines.iter().filter_map(|line| {
                let slot = &booking.lines.get(usize::from(line.line))?.slot;
                Some((line.day, slot.to_text()))
            });
            // A booking may have several lines in a slot.
            for (day, slot) in slots_of.collect::<BTreeSet<_>>() {
                let affected = slots.entry((day, slot.clone())).or_insert_with(|| AffectedSlot {
                    day: day.to_string(),
                    slot,
                    bookings: 0,
                    holds: 0,
                });
                if booking.status == BookingStatus::Held {
                    affected.holds += 1;
                } else {
                    affected.bookings += 1;
                }
            }
        }
        next = page.next;
    }
    Ok(slots.into_values().collect())
}
