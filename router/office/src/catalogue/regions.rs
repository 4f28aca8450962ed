//! The home regions in a catalogue file. They are not part of a venue's definition: the meta group stores them, since
//! it chooses the venue's shard, and the shard map carries them. So only an import changes them.

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::catalogue::NetworkDescription;
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_protocol::region;
use rotunda_protocol::shard_map::ShardMap;
use rotunda_protocol::version::PLACEMENT;
use serde_json::Value;

use super::import::listed;

/// The ids of a file's venues, in its order, each with its region.
pub(super) type VenueRegions = [(String, Option<String>)];

/// Returns the region of each venue, in the order of the file, and the errors in the names.
pub(super) fn read(file: &NetworkDescription) -> (Vec<Option<String>>, Vec<Issue>) {
    let mut issues = Vec::new();
    let mut check = |written: &str, pointer: String| {
        // An empty name means none, also where the network has a region.
        let name = (!written.is_empty()).then(|| region::normalize(written))?;
        name.map_err(|error| issues.push(Issue::new(pointer, error.to_string())))
            .ok()
    };
    let network = file.network.region.as_deref();
    let default = network.and_then(|written| check(written, "/network/region".to_owned()));
    let regions = file.venues.iter().enumerate().map(|(n, venue)| match &venue.region {
        Some(written) => check(written, format!("/venues/{n}/region")),
        None => default.clone(),
    });
    (regions.collect(), issues)
}

/// Refuses regions in a cluster that cannot store them. Without its region, a new venue would permanently get a shard
/// of any region.
pub(super) fn require_version(venues: &VenueRegions, map: &ShardMap) -> Result<(), Problem> {
    let version = map.cluster_version();
    match venues.iter().position(|(_, region)| region.is_some()) {
        Some(n) if version < PLACEMENT => {
            let detail = format!(
                "The setting `region` needs cluster version {PLACEMENT}, and this cluster has version {version}. Upgrade \
                 every node, then run `rotunda cluster version finalize`. Nothing was changed."
            );
            let pointer = format!("/venues/{n}/region");
            Err(Problem::new(Code::NodesBehind, detail).issue(pointer, "needs a newer cluster version"))
        }
        _ => Ok(()),
    }
}

/// Notes about venues that may be served from outside their region, by the `map` after the import.
pub(super) fn notes(venues: &VenueRegions, map: &ShardMap) -> Vec<String> {
    let named = || (venues.iter()).filter_map(|(slug, region)| Some((slug.as_str(), region.as_deref()?)));
    let mut notes = Vec::new();
    if named().next().is_none() {
        return notes;
    }
    let of_nodes: BTreeSet<&str> = map.nodes().iter().filter_map(|node| map.region_of(node.id)).collect();
    let of_venues: BTreeSet<&str> = named().map(|(_, region)| region).collect();
    let without_nodes: Vec<&str> = of_venues.difference(&of_nodes).copied().collect();
    if !without_nodes.is_empty() {
        let known = match of_nodes.is_empty() {
            true => "No node has a `--region`".to_owned(),
            false => format!("Nodes run in {}", listed(&Vec::from_iter(of_nodes))),
        };
        notes.push(format!(
            "Regions without a node: {}. {known}. The venues are on sale, and their shards move once the region has nodes.",
            listed(&without_nodes)
        ));
    }
    let mut of_shards: BTreeMap<u64, BTreeSet<&str>> = BTreeMap::new();
    for venue in map.venues() {
        let regions = of_shards.entry(venue.shard).or_default();
        regions.extend(map.venue_region(&venue.slug));
    }
    let is_mixed = |slug: &&str| {
        let regions = map.venue(slug).and_then(|venue| of_shards.get(&venue.shard));
        regions.is_some_and(|regions| regions.len() > 1)
    };
    let mixed: Vec<&str> = named().map(|(slug, _)| slug).filter(is_mixed).collect();
    if !mixed.is_empty() {
        notes.push(format!(
            "Venues that share their shard with venues of another region: {}. A venue stays in the shard of its first \
             import, and a shard runs in the region of most of its venues. `rotunda placement` shows where.",
            listed(&mixed)
        ));
    }
    notes
}

/// Adds the region to a venue that is described as in a catalogue file.
pub(crate) fn with_region(mut venue: Value, slug: &str, map: &ShardMap) -> Value {
    if let (Some(fields), Some(region)) = (venue.as_object_mut(), map.venue_region(slug)) {
        fields.insert("region".to_owned(), region.into());
    }
    venue
}

/// Takes the region out of an edited venue again, and refuses the edit if it has changed the region.
pub(crate) fn take_unchanged(edited: &mut Value, slug: &str, map: &ShardMap) -> Result<(), Problem> {
    let taken = edited.as_object_mut().and_then(|fields| fields.remove("region"));
    let is_unchanged = match (taken, map.venue_region(slug)) {
        (None, None) => true,
        (Some(Value::String(name)), stored) => name.trim().eq_ignore_ascii_case(stored.unwrap_or_default()),
        _ => false,
    };
    if is_unchanged {
        return Ok(());
    }
    let remedy = "only an import changes the region: export the network's catalogue, change it there, and import it";
    Err(Problem::new(Code::InvalidCatalogue, "1 problem; nothing was changed.").issue("/region", remedy))
}
