//! The home regions of venues and shards, and the choice of a shard for a new venue. Stored in a separate row.
//!
//! A venue's region comes from its catalogue file. A shard's home is the region of most of its venues; venues without a
//! region do not count. The balancer keeps a shard's replicas and its leader at home.
//!
//! A venue stays in the shard that it got at its first import. So a region takes no more than its share of the shards,
//! and leaves the others for regions that are imported later.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use rotunda_protocol::region;
use rotunda_protocol::version::PLACEMENT;
use serde::{Deserialize, Serialize};

use super::command::MetaCommand;
use super::copy_on_write::CopyOnWrite;
use super::map::{MetaState, VenueRecord};

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Regions {
    /// The region of each venue that has one, by venue id. `None` only before the first: rows are never deleted, so the
    /// row must still be written when the last region is removed.
    venues: Option<CopyOnWrite<BTreeMap<String, String>>>,
}

impl Regions {
    /// True before the first venue gets a region.
    #[must_use]
    pub fn is_initial(&self) -> bool {
        self.venues.is_none()
    }

    /// The home region of a venue.
    #[must_use]
    pub fn of_venue(&self, slug: &str) -> Option<&str> {
        self.venues.as_ref()?.get(slug).map(String::as_str)
    }

    /// Sets or removes the region of a venue. Returns true if that is a change.
    fn set(&mut self, slug: &str, region: Option<&str>) -> bool {
        if self.of_venue(slug) == region {
            return false;
        }
        let venues = self.venues.get_or_insert_default().make_mut();
        match region {
            Some(region) => venues.insert(slug.to_owned(), region.to_owned()),
            None => venues.remove(slug),
        };
        true
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        let venues = self.venues.iter().flat_map(|venues| venues.values());
        venues.map(String::as_str)
    }
}

/// Returns the command for the fields of an `AssignVenuesRequest`. Below [`PLACEMENT`] no venue has a region to remove,
/// so a request that names none becomes a command that older nodes know.
///
/// # Errors
/// What is wrong with the regions.
pub fn assignment(
    network: String,
    slugs: Vec<String>,
    regions: &[String],
    cluster_version: u32,
) -> Result<MetaCommand, String> {
    if regions.is_empty() || (cluster_version < PLACEMENT && regions.iter().all(String::is_empty)) {
        return Ok(match network.is_empty() {
            true => MetaCommand::AssignVenues { slugs },
            false => MetaCommand::AssignVenuesOf { network, slugs },
        });
    }
    if network.is_empty() || regions.len() != slugs.len() {
        return Err("give a network, and one region for each venue".to_owned());
    }
    let venues = slugs.into_iter().zip(regions).map(|(slug, name)| {
        match (!name.is_empty()).then(|| region::normalize(name)).transpose() {
            Ok(region) => Ok((slug, region)),
            Err(error) => Err(format!("the region of {slug}: {error}")),
        }
    });
    let venues = venues.collect::<Result<_, _>>()?;
    Ok(MetaCommand::AssignVenuesIn { network, venues })
}

/// The venues of one shard.
#[derive(Debug, Default)]
struct Tally<'a> {
    venues: usize,
    /// For each region: the number of its venues, and the lowest of their venue numbers.
    regions: BTreeMap<&'a str, (usize, Reverse<u32>)>,
}

impl<'a> Tally<'a> {
    fn add(&mut self, number: u32, region: Option<&'a str>) {
        self.venues += 1;
        if let Some(region) = region {
            let (count, oldest) = self.regions.entry(region).or_insert((0, Reverse(number)));
            *count += 1;
            *oldest = Reverse(number).max(*oldest);
        }
    }

    /// Among regions with equally many venues, the one with the oldest venue counts: a tie does not move a shard.
    fn home(&self) -> Option<&'a str> {
        let most = self.regions.iter().max_by_key(|(_, rank)| **rank);
        most.map(|(region, _)| *region)
    }
}

impl MetaState {
    /// The home regions of all shards that have a venue with a region. Reads all venues.
    #[must_use]
    pub fn homes(&self) -> BTreeMap<u64, String> {
        if self.regions.is_initial() {
            return BTreeMap::new();
        }
        let tallies = self.tallies().into_iter();
        tallies
            .filter_map(|(shard, tally)| Some((shard, tally.home()?.to_owned())))
            .collect()
    }

    /// Stores the network and the regions of these venues, and gives each new one a number and a shard. Changes nothing
    /// if one of them belongs to another network. Returns true if anything changed.
    pub(super) fn assign_in_regions(&mut self, network: &str, venues: &[(String, Option<String>)]) -> bool {
        let slugs: Vec<String> = venues.iter().map(|(slug, _)| slug.clone()).collect();
        if self.shards.is_empty() || !self.networks.may_own(network, &slugs) {
            return false;
        }
        let mut changed = false;
        for (slug, region) in venues {
            changed |= self.regions.set(slug, region.as_deref());
            changed |= self.networks.put_venue(slug, network);
        }
        for (slug, record) in self.place_new_venues(&slugs) {
            self.next_venue = self.next_venue.max(record.number);
            self.venues.insert(slug.clone(), record);
            changed = true;
        }
        changed
    }

    /// Chooses numbers and shards, in the order of `slugs`, for those that have none. Their regions are stored already.
    fn place_new_venues<'a>(&self, slugs: &'a [String]) -> BTreeMap<&'a String, VenueRecord> {
        let (mut tallies, shares) = (self.tallies(), self.shares());
        let mut placed = BTreeMap::new();
        let mut number = self.next_venue;
        for slug in slugs {
            if self.venues.contains_key(slug) || placed.contains_key(slug) {
                continue;
            }
            let region = self.regions.of_venue(slug);
            let chosen = match region {
                Some(region) => self.shard_in(region, shares.get(region).copied().unwrap_or(0), &tallies),
                None => (tallies.iter().min_by_key(|(_, tally)| tally.venues)).map(|(shard, _)| *shard),
            };
            let Some(shard) = chosen else { break };
            number += 1;
            tallies.entry(shard).or_default().add(number, region);
            placed.insert(slug, VenueRecord { number, shard });
        }
        placed
    }

    /// The shard for a new venue of `region`, which may be the home of `share` shards.
    fn shard_in(&self, region: &str, share: usize, tallies: &BTreeMap<u64, Tally<'_>>) -> Option<u64> {
        let owned = tallies.values().filter(|tally| tally.home() == Some(region)).count();
        let may_grow = owned < share.max(1);
        let replicas_at_home = |shard: u64| {
            let replicas = self.shards.get(&shard).into_iter().flat_map(|record| &record.replicas);
            let places = replicas.filter_map(|(_, node)| self.placement.nodes.get(node));
            places.filter(|place| place.region == region).count()
        };
        let open = (tallies.iter()).filter(|(_, tally)| tally.home().map_or(may_grow, |home| home == region));
        // Among equally empty shards, the one with the fewest replicas to move.
        let emptiest = open.min_by_key(|(shard, tally)| (tally.venues, Reverse(replicas_at_home(**shard))));
        // Every shard is at home elsewhere. The region's venues gather in one, which is theirs once they are the most.
        let shared = || {
            let compatriots = |tally: &Tally<'_>| tally.regions.get(region).map_or(0, |(count, _)| *count);
            (tallies.iter()).min_by_key(|(_, tally)| (Reverse(compatriots(tally)), tally.venues))
        };
        emptiest.or_else(shared).map(|(shard, _)| *shard)
    }

    /// Divides the shards among the regions of nodes and venues, in proportion to their nodes. Each region gets one
    /// shard before any gets a second. A region without nodes counts as one node: its nodes may be added later.
    fn shares(&self) -> BTreeMap<&str, usize> {
        let mut nodes: BTreeMap<&str, usize> = self.regions.names().map(|region| (region, 0)).collect();
        let members = (self.placement.nodes.iter()).filter(|(id, _)| self.nodes.contains_key(id));
        for (_, place) in members.filter(|(_, place)| !place.leaving && !place.region.is_empty()) {
            *nodes.entry(&place.region).or_default() += 1;
        }
        let mut shares: BTreeMap<&str, usize> = nodes.keys().map(|region| (*region, 0)).collect();
        let weight = |region: &str| nodes.get(region).copied().unwrap_or(0).max(1);
        for _ in &self.shards {
            // The region with the fewest shards for each node; multiplied out, to avoid fractions.
            let next =
                (shares.iter_mut()).min_by(|(a, of_a), (b, of_b)| (**of_a * weight(b)).cmp(&(**of_b * weight(a))));
            if let Some((_, share)) = next {
                *share += 1;
            }
        }
        shares
    }

    /// The venues of every shard, empty ones included.
    fn tallies(&self) -> BTreeMap<u64, Tally<'_>> {
        let mut tallies: BTreeMap<u64, Tally<'_>> = self.shards.keys().map(|id| (*id, Tally::default())).collect();
        for (slug, venue) in &self.venues {
            if let Some(tally) = tallies.get_mut(&venue.shard) {
                tally.add(venue.number, self.regions.of_venue(slug));
            }
        }
        tallies
    }
}

#[cfg(test)]
mod tests;
