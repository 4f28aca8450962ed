//! Imports the catalogue of a museum network, as YAML or JSON. The whole file is validated before anything changes.
//! Then the venues are imported one by one. Each import is idempotent by content, so an interrupted one is simply sent
//! again.

mod file;
mod lines;
mod older_cluster;
mod shape;
mod yaml;

use std::collections::BTreeSet;

use axum::body::Bytes;
use axum::response::Response;
use futures::{FutureExt, StreamExt, stream};
use http::header::RETRY_AFTER;
use http::{HeaderValue, StatusCode};
use rotunda_booking::catalogue::{Checkout, NetworkDefinition, NetworkDescription, Storefront, VenueDefinition};
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{Outcome, Refusal};
use rotunda_front::call::{Call, ROTUNDA_COMMIT, json, unexpected_outcome};
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_front::{auth, body};
use rotunda_protocol::shard_map::{ShardMap, VenueInfo};
use rotunda_protocol::version::ORDERS;
use serde::Serialize;
use utoipa::ToSchema;

use super::{across_venues, check, regions, warnings};
use crate::calendar::visits::{self, AffectedSlot};
use crate::ticket_keys;

/// Number of concurrent queries about venues that are not in the file.
const CONCURRENT_LOOKUPS: usize = 16;

/// Largest number of venues that a note in the response lists.
const MAX_LISTED_VENUES: usize = 10;

/// The result of an import.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Imported {
    /// Network id.
    #[schema(example = "meridian")]
    network: String,
    /// Whether the import changed anything.
    changed: bool,
    /// The imported venues, in the order of the file.
    venues: Vec<ImportedVenue>,
    /// Venues of the network that are not in the file. They remain on sale. To close a venue, import it with
    /// `opening: []`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    still_selling: Vec<String>,
    /// Notes for people: what else to do after this import.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
}

/// The result for one venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ImportedVenue {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    id: String,
    /// Shard that stores the venue.
    shard: u64,
    /// Home region of the venue, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "eu-west-1")]
    region: Option<String>,
    /// Index of the import in the shard's log.
    index: u64,
    /// Digest of the venue's current catalogue.
    #[schema(example = "9d2c5680f1a7b3e4")]
    revision: String,
    /// Whether the catalogue differs from the previous one.
    changed: bool,
    /// Number of new slots.
    slots_added: u64,
    /// Number of slots that were removed: the catalogue no longer has them and nobody had booked them.
    slots_removed: u64,
    /// Booked slots that the catalogue no longer has, for example on a day that is now closed. They accept no new
    /// bookings, and holds in them can no longer be confirmed. `POST /v1/admin/venues/{venue}/cancellations` cancels
    /// the confirmed bookings.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    affected: Vec<AffectedSlot>,
}

/// Import the catalogue of a network.
///
/// The body is the catalogue file, as `application/yaml` or `application/json`, at most 8 MiB. If it has errors,
/// nothing is changed, and the response lists all errors with their lines. Importing the same file twice changes
/// nothing. A network can have several files: a venue that is not in the file stays as it is, and the response lists
/// it; so does a bundle with such a venue. Series of invoices and ids of bundles must also differ from those of stored
/// venues. A venue belongs permanently to the network that it was first imported with. A venue without a key for
/// signing tickets gets one. A new venue with a `region` gets a shard of that region, and never changes its shard.
#[utoipa::path(
    put, path = "/v1/admin/network", tag = "operator",
    request_body(content((String = "application/yaml"), (NetworkDescription = "application/json"))),
    responses(
        (status = 200, body = Imported, headers(
            ("Rotunda-Commit" = String, description = "Commit tokens `<shard>:<index>` of all changed shards, separated by commas")
        )),
    ),
)]
pub(crate) async fn import(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    let media_type = body::media_type(&call.headers);
    // Parsing and checking a large file takes a second. On a blocking thread it does not delay other requests.
    let reading = tokio::task::spawn_blocking(move || file::read(&media_type, &bytes));
    let (network, regions) = reading.await.map_err(|error| {
        tracing::error!(%error, "parsing a catalogue failed");
        Problem::new(Code::Internal, "The router failed to parse the catalogue.")
    })??;
    auth::authorize_for(&call.caller, Some(&network.id))?;
    across_venues::check_imported_passes(&call, &network)?;
    let slugs: Vec<String> = network.venues.iter().map(|venue| venue.slug.clone()).collect();
    let venues: Vec<(String, Option<String>)> = slugs.iter().cloned().zip(regions).collect();
    // A file without regions needs no map yet: the call below waits for one.
    let before = match venues.iter().any(|(_, region)| region.is_some()) {
        true => call.shard_map()?,
        false => call.state.backend.map(),
    };
    regions::require_version(&venues, &before)?;
    let map = call
        .state
        .backend
        .assign_venues(&network.id, &venues, call.deadline)
        .await
        .map_err(|error| call.command_problem(error))?;
    check_networks(&network, &map)?;
    let mut network = without_orders(network, &map)?;
    let sales_note = older_cluster::remove_sales_settings(&call, &mut network, &map).await?;
    let storefront_note = remove_storefronts(&mut network, &map);
    network
        .venues
        .iter()
        .try_for_each(|venue| check::version(&call, venue))?;
    let clashes = across_venues::check_import(&call, &map, &mut network).await?;
    let warnings = warnings::of_file(&network.venues);
    let mut imported = Vec::with_capacity(network.venues.len());
    let mut refused = Vec::new();
    for (n, definition) in network.venues.into_iter().enumerate() {
        match import_venue(&call, (&before, &map), definition).await {
            Ok(Ok(venue)) => imported.push(venue),
            Ok(Err(refusal)) => refused.push(Issue::new(format!("/venues/{n}"), refusal.detail)),
            Err(problem) => return Err(interrupted(&problem, &imported)),
        }
    }
    if !refused.is_empty() {
        let detail = format!(
            "{} venues were not changed, because their new catalogue contradicts stored data; {} venues were imported.",
            refused.len(),
            imported.len()
        );
        return Err(Problem::new(Code::CatalogueConflict, detail)
            .issues(refused)
            .extension("venues", venues_json(&imported)));
    }
    let still_selling = still_selling(&call, &map, &network.id, &slugs).await;
    let commits = commits(&imported);
    let mut notes = notes(&imported, &still_selling);
    notes.extend(storefront_note);
    notes.extend(sales_note);
    notes.extend(regions::notes(&venues, &map));
    notes.extend(clashes.into_iter().chain(warnings));
    let body = Imported {
        network: network.id,
        changed: imported
            .iter()
            .any(|venue| venue.changed || venue.slots_added + venue.slots_removed > 0),
        notes,
        venues: imported,
        still_selling,
    };
    let mut response = json(StatusCode::OK, &body);
    if let Ok(commits) = HeaderValue::try_from(commits) {
        response.headers_mut().insert(ROTUNDA_COMMIT, commits);
    }
    Ok(response)
}

/// Refuses the import if a venue belongs to another network. In that case the cluster has not assigned any venue of the
/// file to a shard.
fn check_networks(network: &NetworkDefinition, map: &ShardMap) -> Result<(), Problem> {
    let others = network.venues.iter().enumerate().filter_map(|(n, definition)| {
        let other = map.venue(&definition.slug)?.network.as_deref()?;
        (other != network.id).then(|| {
            let detail = format!("`{}` belongs to the network `{other}`", definition.slug);
            Issue::new(format!("/venues/{n}/id"), detail)
        })
    });
    let issues: Vec<Issue> = others.collect();
    if issues.is_empty() {
        return Ok(());
    }
    let detail = format!(
        "{} of the venues belong to another network than `{}`. Nothing was changed.",
        issues.len(),
        network.id
    );
    Err(Problem::new(Code::VenueOfAnotherNetwork, detail).issues(issues))
}

/// In a cluster whose version is older than [`ORDERS`], removes the bundles, and refuses settings for payments: nodes
/// could not store them. The file can be imported again after the upgrade.
fn without_orders(mut network: NetworkDefinition, map: &ShardMap) -> Result<NetworkDefinition, Problem> {
    let version = map.cluster_version();
    if version >= ORDERS {
        return Ok(network);
    }
    network.bundles.clear();
    for (n, venue) in network.venues.iter_mut().enumerate() {
        venue.checkout.bundles.clear();
        if venue.checkout != Checkout::default() {
            let detail = format!(
                "The settings `payment` and `checkout_minutes` need cluster version {ORDERS}, and this cluster has version \
                 {version}. Upgrade every node, then run `rotunda cluster version finalize`. Nothing was changed."
            );
            let pointer = format!("/venues/{n}");
            return Err(Problem::new(Code::NodesBehind, detail).issue(pointer, "needs a newer cluster version"));
        }
    }
    Ok(network)
}

/// In a cluster whose version is older than [`ORDERS`], removes the settings for shops, which nodes could not store.
/// No sale depends on them, so the import goes on. Returns a note if the file has any besides the network's name.
fn remove_storefronts(network: &mut NetworkDefinition, map: &ShardMap) -> Option<String> {
    let version = map.cluster_version();
    if version >= ORDERS {
        return None;
    }
    let mut has_settings = false;
    for venue in &mut network.venues {
        venue.storefront.network_name = None;
        has_settings |= std::mem::take(&mut venue.storefront) != Storefront::default();
        // A translation of only the city is empty now. Without it the revision is that of a file without cities.
        let translations = &mut venue.texts.translations;
        translations.retain(|translation| translation.name.is_some() || translation.description.is_some());
    }
    has_settings.then(|| {
        format!(
            "The settings `address`, `theme`, `links` and `embed_origins` and translations of `city` were not stored: \
             they need cluster version {ORDERS}, and this cluster has version {version}. Upgrade every node, run \
             `rotunda cluster version finalize`, then import the file again."
        )
    })
}

/// Imports one venue. The two maps are those before and after the venues of the file were assigned.
async fn import_venue(
    call: &Call,
    (before, map): (&ShardMap, &ShardMap),
    definition: VenueDefinition,
) -> Result<Result<ImportedVenue, Refusal>, Problem> {
    let Some(venue) = map.venue(&definition.slug) else {
        return Err(Problem::new(
            Code::Internal,
            "The cluster assigned no number to a venue.",
        ));
    };
    let number = venue.number;
    let command = Command {
        // Idempotent by content: importing the same definition again changes nothing.
        key: None,
        fingerprint: 0,
        venue: number,
        actor: None,
        operation: Operation::ImportVenue(Box::new(definition)),
    };
    let submitted = call.submit(&command).await?;
    call.state.catalogue.forget(number);
    let (revision, changed) = match submitted.reply.outcome {
        Outcome::Imported { revision, changed } => (revision, changed),
        Outcome::Refused(refusal) => return Ok(Err(refusal)),
        other => return Err(unexpected_outcome(&other)),
    };
    let region = map.venue_region(&venue.slug);
    let changed = changed || region != before.venue_region(&venue.slug);
    let filled = call
        .state
        .backend
        .fill_calendar(number, call.deadline)
        .await
        .map_err(|error| call.command_problem(error))?;
    // The key comes last, so a venue that has a key also has its slots. An interrupted import is sent again, and then
    // creates the missing key.
    if let Err(refusal) = ensure_ticket_key(call, number).await? {
        return Ok(Err(refusal));
    }
    // Dropped slots are those that the new catalogue no longer has.
    let affected = visits::booked_dropped_slots(call, venue).await?;
    tracing::info!(
        venue = venue.slug,
        shard = submitted.shard,
        changed,
        slots_added = filled.added,
        "imported a venue"
    );
    Ok(Ok(ImportedVenue {
        id: venue.slug.clone(),
        shard: submitted.shard,
        region: region.map(str::to_owned),
        index: submitted.reply.index,
        revision: format!("{revision:016x}"),
        changed,
        slots_added: filled.added,
        slots_removed: filled.removed,
        affected,
    }))
}

/// Venues of the network that are not in the file and have opening hours. Venues whose shard does not respond are
/// included.
async fn still_selling(call: &Call, map: &ShardMap, network: &str, named: &[String]) -> Vec<String> {
    let named: BTreeSet<&str> = named.iter().map(String::as_str).collect();
    let is_left_out =
        |venue: &&VenueInfo| venue.network.as_deref() == Some(network) && !named.contains(venue.slug.as_str());
    let left_out: Vec<VenueInfo> = map.venues().iter().filter(is_left_out).cloned().collect();
    let still_sells = |venue: VenueInfo| {
        let lookup = async move {
            match call.catalogue(&venue).await {
                Ok(Some(catalogue)) if !catalogue.definition.ever_opens() => None,
                Ok(None) => None,
                _ => Some(venue.slug),
            }
        };
        lookup.boxed()
    };
    let lookups = left_out.into_iter().map(still_sells);
    let selling: Vec<Option<String>> = stream::iter(lookups).buffered(CONCURRENT_LOOKUPS).collect().await;
    selling.into_iter().flatten().collect()
}

fn notes(imported: &[ImportedVenue], still_selling: &[String]) -> Vec<String> {
    let affected = imported.iter().filter(|venue| !venue.affected.is_empty()).map(|venue| {
        let (bookings, holds) = venue.affected.iter().fold((0, 0), |(bookings, holds), slot| {
            (bookings + slot.bookings, holds + slot.holds)
        });
        format!(
            "{}: the catalogue no longer has {} slots with {bookings} bookings and {holds} holds. Their visitors were \
             neither informed nor refunded. To cancel the bookings, run `rotunda bookings cancel {} --dropped`.",
            venue.id,
            venue.affected.len(),
            venue.id
        )
    });
    let left_out = (!still_selling.is_empty()).then(|| {
        format!(
            "Venues that are not in this file and remain on sale: {}. To close a venue, import it with `opening: []`.",
            listed(still_selling)
        )
    });
    affected.chain(left_out).collect()
}

/// The first [`MAX_LISTED_VENUES`] of these names, and the number of the others.
pub(super) fn listed(names: &[impl AsRef<str>]) -> String {
    let shown: Vec<&str> = names.iter().take(MAX_LISTED_VENUES).map(AsRef::as_ref).collect();
    match names.len() - shown.len() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

/// Creates the key that signs the venue's tickets, unless it has one.
async fn ensure_ticket_key(call: &Call, venue: VenueNo) -> Result<Result<(), Refusal>, Problem> {
    let command = Command {
        // Idempotent: if the venue has a key, nothing changes.
        key: None,
        fingerprint: 0,
        venue,
        actor: None,
        operation: ticket_keys::new_key(call, true)?,
    };
    match call.submit(&command).await?.reply.outcome {
        Outcome::TicketKeys(_) => Ok(Ok(())),
        Outcome::Refused(refusal) => Ok(Err(refusal)),
        other => Err(unexpected_outcome(&other)),
    }
}

/// The error for an interrupted import. If the reason is temporary, the remedy is to send the file again.
fn interrupted(reason: &Problem, imported: &[ImportedVenue]) -> Problem {
    let detail = format!(
        "{} venues were imported, then this error occurred: {}",
        imported.len(),
        reason.detail()
    );
    let problem = if reason.code().retryable() {
        Problem::new(Code::ImportInterrupted, format!("{detail} Send the file again."))
            .header(RETRY_AFTER, HeaderValue::from_static("1"))
    } else {
        Problem::new(reason.code(), detail)
    };
    problem.extension("venues", venues_json(imported))
}

fn venues_json(imported: &[ImportedVenue]) -> serde_json::Value {
    serde_json::to_value(imported).unwrap_or_default()
}

/// The commit tokens of the import: the highest log index of each shard.
fn commits(imported: &[ImportedVenue]) -> String {
    let mut highest = std::collections::BTreeMap::new();
    for venue in imported {
        let index = highest.entry(venue.shard).or_insert(venue.index);
        *index = venue.index.max(*index);
    }
    let tokens: Vec<String> = highest
        .into_iter()
        .map(|(shard, index)| format!("{shard}:{index}"))
        .collect();
    tokens.join(", ")
}
