//! Tests of which shards new venues get, and of the homes that follow from that.
#![allow(clippy::unwrap_used, reason = "tests")]

use bytes::Bytes;

use super::*;
use crate::meta::machine::{rows_of, state_of};
use crate::meta::map::spread;
use crate::meta::placement::{NodeDescription, PlacementCommand};

/// A cluster with one node for each of these regions; an empty name means none.
fn cluster(regions: &[&str], shards: u64) -> MetaState {
    let ids: Vec<u32> = (1..).take(regions.len()).collect();
    let mut state = MetaState::default();
    let nodes = ids.iter().map(|id| (*id, format!("node-{id}"))).collect();
    let shards = spread(&ids, shards, 3);
    state.apply(1, MetaCommand::Bootstrap { nodes, shards });
    let describe = |(node, region): (u32, &&str)| NodeDescription {
        node,
        region: (*region).to_owned(),
        zone: String::new(),
        capacity: 64,
    };
    let described = PlacementCommand::DescribeNodes(ids.into_iter().zip(regions).map(describe).collect());
    state.apply(2, MetaCommand::Placement(described));
    state
}

/// Imports venues with these ids and regions, as the network `museums`.
fn import<S: AsRef<str>>(state: &mut MetaState, venues: &[(S, &str)]) -> bool {
    let slugs = venues.iter().map(|(slug, _)| slug.as_ref().to_owned()).collect();
    let regions: Vec<String> = venues.iter().map(|(_, region)| (*region).to_owned()).collect();
    let command = assignment("museums".to_owned(), slugs, &regions, PLACEMENT).unwrap();
    state.apply(state.version + 1, command).changed
}

/// This many venues of a region, with ids such as `eu-0`.
fn venues(region: &str, count: usize) -> Vec<(String, &str)> {
    (0..count).map(|n| (format!("{region}-{n}"), region)).collect()
}

fn shards_of(state: &MetaState, region: &str) -> usize {
    state.homes().values().filter(|home| *home == region).count()
}

fn is_every_venue_at_home(state: &MetaState) -> bool {
    let homes = state.homes();
    (state.venues.iter())
        .all(|(slug, venue)| state.regions.of_venue(slug) == homes.get(&venue.shard).map(String::as_str))
}

#[test]
fn a_region_leaves_shards_for_a_later_import() {
    let mut state = cluster(&["eu", "eu", "eu", "eu", "eu", "eu", "us", "us", "us"], 9);
    import(&mut state, &venues("eu", 60));
    assert_eq!((shards_of(&state, "eu"), state.homes().len()), (6, 6));
    import(&mut state, &venues("us", 30));
    assert_eq!(shards_of(&state, "us"), 3);
    assert!(is_every_venue_at_home(&state));
    assert!(state.tallies().values().all(|tally| tally.venues == 10));
}

#[test]
fn all_shards_are_used_when_the_shares_are_not_whole_numbers() {
    let mut state = cluster(&["ap", "eu", "us"], 8);
    for region in ["us", "eu", "ap"] {
        import(&mut state, &venues(region, 12));
    }
    assert_eq!(["ap", "eu", "us"].map(|region| shards_of(&state, region)), [3, 3, 2]);
    assert!(is_every_venue_at_home(&state));
}

#[test]
fn a_new_venue_takes_a_shard_that_runs_in_its_region_already() {
    let mut state = cluster(&["eu", "eu", "eu", "us", "us", "us"], 6);
    import(&mut state, &[("boston", "us")]);
    let replicas = &state.shards[&state.venues["boston"].shard].replicas;
    assert_eq!(Vec::from_iter(replicas.iter().map(|(_, node)| *node)), [4, 5, 6]);
}

#[test]
fn regions_without_nodes_divide_the_shards_evenly() {
    let mut state = cluster(&["", "", ""], 8);
    import(&mut state, &venues("eu", 16));
    assert_eq!(shards_of(&state, "eu"), 8, "one region must not crowd into one shard");

    let mut state = cluster(&["", "", ""], 8);
    import(&mut state, &[venues("eu", 16), venues("us", 16)].concat());
    assert_eq!((shards_of(&state, "eu"), shards_of(&state, "us")), (4, 4));
}

#[test]
fn a_region_that_finds_no_free_shard_gathers_in_one() {
    let mut state = cluster(&["eu", "eu", "eu"], 4);
    import(&mut state, &venues("eu", 8));
    import(&mut state, &venues("us", 2));
    assert_eq!(shards_of(&state, "us"), 0, "a tie does not move a shard");
    import(&mut state, &venues("us", 5));
    assert_eq!((shards_of(&state, "eu"), shards_of(&state, "us")), (3, 1));
    assert_eq!(state.tallies().values().filter(|tally| tally.venues > 2).count(), 1);
}

#[test]
fn venues_without_regions_get_the_same_shards_as_from_the_older_command() {
    let (mut new, mut old) = (cluster(&["eu", "us", "us"], 5), cluster(&["eu", "us", "us"], 5));
    for slugs in [&["c", "a", "c", "b"][..], &["b", "g", "f", "e", "d"]] {
        import(&mut new, &Vec::from_iter(slugs.iter().map(|slug| (slug, ""))));
        let (network, slugs) = ("museums".to_owned(), slugs.iter().map(ToString::to_string).collect());
        old.apply(old.version + 1, MetaCommand::AssignVenuesOf { network, slugs });
        assert_eq!(new, old);
    }
    assert!(new.regions.is_initial());
}

#[test]
fn another_import_changes_or_removes_a_region_but_not_the_shard() {
    let mut state = cluster(&["eu", "eu", "us"], 3);
    assert!(import(&mut state, &[("lisbon", "EU")]));
    let venue = state.venues["lisbon"].clone();
    assert!(!import(&mut state, &[("lisbon", "eu")]), "a retry");
    assert!(import(&mut state, &[("lisbon", "us")]));
    assert_eq!(state.homes()[&venue.shard], "us");
    assert_eq!(state.to_proto("c").venues[0].region, "us");

    // An older router knows no regions, and must not remove them.
    let command = assignment("museums".to_owned(), vec!["lisbon".to_owned()], &[], PLACEMENT).unwrap();
    assert!(!state.apply(9, command).changed);

    // Rows are overwritten and never deleted, as in the state machine.
    let mut stored: BTreeMap<_, _> = rows_of(&state).unwrap().into_iter().collect();
    assert!(import(&mut state, &[("lisbon", "")]));
    stored.extend(rows_of(&state).unwrap());
    let loaded = state_of(|key| Ok(stored.get(key).cloned().map(Bytes::from)));
    assert_eq!(loaded.unwrap().unwrap(), state);
    assert_eq!(
        (state.homes().get(&venue.shard), &state.venues["lisbon"]),
        (None, &venue)
    );
}

#[test]
fn another_network_cannot_change_the_region_of_a_venue() {
    let mut state = cluster(&["eu", "eu", "us"], 3);
    import(&mut state, &[("lisbon", "eu")]);
    let before = state.clone();
    let venues = ["new", "lisbon"].map(|slug| (slug.to_owned(), Some("us".to_owned())));
    assert!(!state.assign_in_regions("others", &venues));
    assert_eq!(state, before);
}

#[test]
fn only_a_named_region_needs_the_new_version() {
    let command = |regions: &[&str]| {
        let regions: Vec<String> = regions.iter().map(ToString::to_string).collect();
        assignment("museums".to_owned(), vec!["a".to_owned()], &regions, PLACEMENT - 1)
    };
    assert!(command(&[""]).unwrap().needs() < PLACEMENT);
    assert_eq!(command(&["eu"]).unwrap().needs(), PLACEMENT);
    assert!(command(&["West Europe"]).unwrap_err().contains("the region of a"));
    assert!(command(&["eu", "us"]).is_err());
}
