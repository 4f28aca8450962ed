//! The products and the door of a gate: checks of their ids, and the doors in the gate bundle.

use rotunda_booking::admission::{Checkpoint, MAX_GATE};
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_front::call::Call;
use rotunda_front::language::Localizer;
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V4;
use serde::Serialize;
use utoipa::ToSchema;

use crate::catalogue::venues::venue_catalogue;

/// Maximum number of products of a gate, because each scan carries their ids into the log.
const MAX_PRODUCTS: usize = 100;

/// A door of a product, for offline gates.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct GateDoor<'a> {
    /// Product id.
    product: &'a str,
    /// Door id. Several products may have the same door.
    #[schema(example = "grounds")]
    id: &'a str,
    /// Name, in the chosen language.
    name: &'a str,
    /// `slot`: the door admits within the window of a ticket's code. `day`: also on the whole local date on which the
    /// slot starts.
    #[schema(example = "day")]
    valid: &'static str,
    /// The slot starts this many minutes after the start of the window.
    early_entry_minutes: u32,
}

/// The doors of all products, in the order of the catalogue.
pub(super) fn all<'a>(venue: &'a VenueDefinition, localizer: &mut Localizer) -> Vec<GateDoor<'a>> {
    let mut doors = Vec::new();
    for product in &venue.products {
        doors.extend(product.doors.iter().map(|door| GateDoor {
            product: &product.slug,
            id: &door.slug,
            name: localizer.name(&venue.language, &door.name, &door.texts),
            valid: door.valid.as_str(),
            early_entry_minutes: product.early_entry_minutes,
        }));
    }
    doors
}

/// Refuses a cluster whose nodes do not all know checkpoints.
pub(super) fn check_version(call: &Call) -> Result<(), Problem> {
    call.needs_for("Gates with `products` or a `door`", RULES_V4)
}

/// The error if an id is empty or too long, or there are too many. Uploads get no other check, because the catalogue
/// may have changed since the scan.
pub(super) fn check_size(pointer: &str, checkpoint: &Checkpoint) -> Option<Issue> {
    let fits = |id: &String| (1..=MAX_GATE).contains(&id.len());
    if checkpoint.products.len() > MAX_PRODUCTS || !checkpoint.products.iter().all(fits) {
        let detail = format!("it must have at most {MAX_PRODUCTS} ids of 1 to {MAX_GATE} bytes");
        return Some(Issue::new(format!("{pointer}/products"), detail));
    }
    let wrong = checkpoint.door.as_ref().filter(|door| !fits(door));
    wrong.map(|_| Issue::new(format!("{pointer}/door"), format!("it must have 1 to {MAX_GATE} bytes")))
}

/// How many of a gate's products the catalogue must have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Known {
    /// All of them, when a gate is set up.
    All,
    /// At least one, so that a gate keeps working after one of its exhibitions was removed.
    Any,
}

/// Checks a gate's products and door against the catalogue.
pub async fn check(call: &Call, venue: &VenueInfo, checkpoint: &Checkpoint, known: Known) -> Result<(), Problem> {
    if checkpoint.is_default() {
        return Ok(());
    }
    check_version(call)?;
    let issues = match check_size("", checkpoint) {
        Some(issue) => vec![issue],
        None => unknown_ids(&venue_catalogue(call, &venue.slug).await?.definition, checkpoint, known),
    };
    if issues.is_empty() {
        return Ok(());
    }
    let detail = format!(
        "The gate's products or its door are invalid. GET /v1/venues/{}/products lists their ids.",
        venue.slug
    );
    Err(Problem::new(Code::InvalidBody, detail).issues(issues))
}

fn unknown_ids(venue: &VenueDefinition, checkpoint: &Checkpoint, known: Known) -> Vec<Issue> {
    let mut issues = Vec::new();
    for (n, id) in checkpoint.products.iter().enumerate() {
        if venue.products.iter().all(|product| product.slug != *id) {
            issues.push(Issue::new(
                format!("/products/{n}"),
                format!("the venue has no product `{id}`"),
            ));
        }
    }
    if known == Known::Any && issues.len() < checkpoint.products.len() {
        issues.clear();
    }
    let mut doors = venue.products.iter().flat_map(|product| &product.doors);
    if let Some(id) = &checkpoint.door
        && doors.all(|door| door.slug != *id)
    {
        issues.push(Issue::new("/door", format!("no product has the door `{id}`")));
    }
    issues
}
