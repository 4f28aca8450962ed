//! Carries out an edit of the catalogue: read, change, validate, preview, and replace if the revision is still the same.
//!
//! Retries are safe in three ways. The router's own retries have an idempotency key. A caller's retry finds its edit in
//! force, which is no conflict even with the old `If-Match` (RFC 9110, 13.1.1). If others have changed the same field
//! since, only the caller's own `Idempotency-Key` can tell a retry from a conflict.

use axum::response::Response;
use http::StatusCode;
use http::header::{IF_MATCH, RETRY_AFTER};
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::command::{CatalogueEdit, Command, Operation};
use rotunda_booking::outcome::Outcome;
use rotunda_front::call::{Call, json, no_store};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::changes::{self, FieldChange};
use super::part::{Change, Part};
use super::preview::{Preview, preview};
use super::{across_venues, check, describe, read, regions, warnings, with_etag};
use crate::calendar::booked::is_dry_run;
use crate::calendar::slots::random_key;

/// An edit without `If-Match` is attempted again if another one came first. The shard stores a refusal under the
/// command's key, so each attempt derives its key from a name of its own.
const ATTEMPTS: [&str; 4] = [
    "edit-catalogue",
    "edit-catalogue-2",
    "edit-catalogue-3",
    "edit-catalogue-4",
];

/// The result of an edit.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = EditedCatalogue)]
pub(crate) struct Edited {
    /// Revision of the catalogue after the edit; after a dry run, the unchanged one.
    #[schema(example = "9d2c5680f1a7b3e4")]
    revision: String,
    /// Whether the edit changed the catalogue, or would change it. False for a retry that finds the edit in force.
    changed: bool,
    /// Whether this was only a preview.
    dry_run: bool,
    preview: Preview,
    /// Notes for people: what the edit brings in that will fail later, such as a price that cannot be paid online.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
}

/// The request of an edit.
struct Request<'a> {
    call: &'a Call,
    venue: &'a VenueInfo,
    part: &'a Part,
    change: &'a Change,
    dry_run: bool,
    if_match: Option<u64>,
    key: Option<Key>,
}

pub(super) async fn edit(call: &Call, venue: &VenueInfo, part: &Part, change: &Change) -> Result<Response, Problem> {
    let request = Request {
        call,
        venue,
        part,
        change,
        dry_run: is_dry_run(call)?,
        if_match: if_match(call)?,
        key: Key::of(&call.headers, &call.caller)?,
    };
    for name in ATTEMPTS {
        match request.attempt(name).await {
            Err(problem) if problem.code() == Code::CatalogueChanged && request.if_match.is_none() => {}
            result => return result,
        }
    }
    let detail = "Other edits came first, several times. Nothing was changed; repeat the edit with a new key.";
    Err(Problem::new(Code::CatalogueChanged, detail))
}

/// The revision in `If-Match`. Proxies that compress a response weaken its tag, so a weak one counts too.
fn if_match(call: &Call) -> Result<Option<u64>, Problem> {
    let mut values = call.headers.get_all(IF_MATCH).iter();
    let (Some(value), more) = (values.next(), values.next()) else {
        return Ok(None);
    };
    let tag = value
        .to_str()
        .ok()
        .filter(|_| more.is_none())
        .unwrap_or_default()
        .trim();
    let digits = tag.trim_start_matches("W/").trim_matches('"');
    match u64::from_str_radix(digits, 16) {
        Ok(revision) => Ok(Some(revision)),
        Err(_) if tag == "*" => Ok(None),
        Err(_) => {
            let detail = "Send the ETag of the catalogue as If-Match, or omit the header.";
            Err(Problem::new(Code::InvalidParameter, detail).issue("If-Match:", "not one revision of a catalogue"))
        }
    }
}

impl Request<'_> {
    async fn attempt(&self, name: &'static str) -> Result<Response, Problem> {
        let (current, before) = read(self.call, self.venue).await?;
        let expected = self.if_match.unwrap_or(current);
        let is_stale = expected != current;
        let (after, changes) = match self.apply(&before) {
            Ok(edited) => edited,
            // This may be the retry of a removal.
            Err(problem)
                if problem.code() == Code::NotFound
                    && matches!(self.change, Change::Delete)
                    && (is_stale || self.key.is_some()) =>
            {
                ((*before).clone(), Vec::new())
            }
            Err(_) if is_stale => return Err(stale(current)),
            Err(problem) => return Err(problem),
        };
        let changed = !changes.is_empty();
        if changed && is_stale && (self.dry_run || self.key.is_none()) {
            return Err(stale(current));
        }
        check::version(self.call, &after)?;
        across_venues::check_edit(self.call, &before, &after).await?;
        let (known, mut notes) = (warnings::of(&before), warnings::of(&after));
        notes.retain(|note| !known.contains(note));
        let preview = preview(self.call, self.venue, (&before, &after), changes).await?;
        if self.dry_run || !changed {
            // After a lost response, the first request may not have updated the slots.
            if !self.dry_run {
                self.update_slots().await?;
            }
            return Ok(self.response(current, changed, preview, notes));
        }
        let edit = CatalogueEdit {
            expected,
            summary: changes::summary(&preview.changes),
            definition: after,
        };
        let instance = format!("/v1/admin/venues/{}/catalogue{}", self.venue.slug, self.part.path());
        let command = self.command(name, edit);
        let applied = self.call.apply(&command, &instance, |_, _| String::new()).await?;
        let Outcome::Imported { revision, changed } = applied.outcome else {
            return Err(applied.unexpected_outcome());
        };
        self.update_slots().await?;
        Ok(applied.with_commit_headers(self.response(revision, changed, preview, notes)))
    }

    /// The definition after the edit, and how it differs.
    fn apply(&self, before: &VenueDefinition) -> Result<(VenueDefinition, Vec<FieldChange>), Problem> {
        let described = describe::venue(before)?;
        let (slug, map) = (&self.venue.slug, self.call.shard_map()?);
        let mut edited = regions::with_region(described.clone(), slug, &map);
        let body = self.part.apply(self.change, &mut edited)?;
        regions::take_unchanged(&mut edited, slug, &map)?;
        check::authorize(self.call.caller.role(), &described, &edited)?;
        let after = check::definition(before, &edited, body.as_deref())?;
        let changes = changes::between(&described, &describe::venue(&after)?);
        Ok((after, changes))
    }

    fn command(&self, name: &'static str, edit: CatalogueEdit) -> Command {
        let (call, venue) = (self.call, self.venue.number);
        let (method, body) = match self.change {
            Change::Put(body) => ("put", Value::Object(body.clone())),
            Change::Patch(body) => ("patch", Value::Object(body.clone())),
            Change::Delete => ("delete", Value::Null),
        };
        let mut fingerprint = Fingerprint::of("edit-catalogue");
        fingerprint.text(method).text(&self.part.path()).text(&body.to_string());
        fingerprint.number(self.if_match.unwrap_or(0));
        let key = self.key.as_ref().map(|key| key.command(&call.caller, name, venue));
        Command {
            key: Some(key.unwrap_or_else(|| random_key(call))),
            fingerprint: fingerprint.hash64(),
            venue,
            actor: None,
            operation: Operation::EditCatalogue(Box::new(edit)),
        }
    }

    /// Makes the slots follow the catalogue. Without this request, the shard's leader would do so within a minute.
    async fn update_slots(&self) -> Result<(), Problem> {
        let (state, venue) = (&self.call.state, self.venue.number);
        let filled = state.backend.fill_calendar(venue, self.call.deadline).await;
        // Other routers refresh their copies within a second.
        state.catalogue.forget(venue);
        filled.map(drop).map_err(|_| {
            let detail =
                "The edit is saved, but not all slots follow it yet. Send the request again, or wait a minute.";
            Problem::new(Code::ImportInterrupted, detail).header(RETRY_AFTER, "1")
        })
    }

    fn response(&self, revision: u64, changed: bool, preview: Preview, notes: Vec<String>) -> Response {
        let body = Edited {
            revision: format!("{revision:016x}"),
            changed,
            dry_run: self.dry_run,
            preview,
            notes,
        };
        with_etag(no_store(json(StatusCode::OK, &body)), revision)
    }
}

fn stale(current: u64) -> Problem {
    let detail = format!(
        "The catalogue has changed since it was read, and now has the revision {current:016x}. Nothing was changed; \
         read it again and repeat the edit."
    );
    Problem::new(Code::CatalogueChanged, detail).issue("If-Match:", "not the current revision")
}
