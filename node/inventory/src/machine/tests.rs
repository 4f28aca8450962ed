//! Tests of the inventory's caches: they stay within their limits, and no limit changes a reply.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::sync::Arc;

use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::command::{Command, Operation, Rules};
use rotunda_booking::ids::{BookingId, CommandKey};
use rotunda_booking::outcome::Outcome;

use super::*;
use crate::catalogue::Catalogue;
use crate::rows::MapRows;

/// As soon as 28 keys are in memory, 8 old ones are moved to rows (a *spill*), and at least 20 stay.
const WINDOW: KeyWindow = KeyWindow { recent: 20, spill: 8 };

/// A replica with its rows.
struct Replica {
    rows: MapRows,
    inventory: Inventory,
    index: u64,
}

impl Replica {
    fn new(limits: Limits) -> Self {
        Self {
            rows: MapRows::new(),
            inventory: Inventory::with_key_window(limits, WINDOW),
            index: 0,
        }
    }

    fn apply(&mut self, commands: &[Command]) -> Vec<Reply> {
        self.index += 1;
        let entry = Entry {
            rules: Rules::NEWEST,
            stamp: Timestamp(1),
            commands: commands.to_vec(),
        };
        let replies = self.inventory.apply(&mut self.rows, self.index, &entry).unwrap();
        self.rows.commit();
        replies
    }

    fn restart(&mut self) {
        self.inventory.load(&self.rows).unwrap();
    }
}

/// A release of an unknown booking. It is refused, and its reply is stored under its key. The keys are spread over the
/// whole range of values, like the digests that routers send.
fn release(number: u64, venue: u32) -> Command {
    let mut key = [0; 16];
    key[..8].copy_from_slice(&number.wrapping_mul(0x9E37_79B9_7F4A_7C15).to_be_bytes());
    let venue = VenueNo(venue);
    Command {
        key: Some(CommandKey(key)),
        fingerprint: number,
        venue,
        actor: None,
        operation: Operation::Release {
            booking: BookingId {
                venue,
                seq: number,
                secret: 1,
            },
        },
    }
}

fn import(venue: u32) -> Command {
    let definition = VenueDefinition {
        slug: format!("venue-{venue}"),
        name: "x".repeat(100),
        city: "Lisbon".to_owned(),
        time_zone: "Europe/Lisbon".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: 10,
        void_minutes: 15,
        ..Default::default()
    };
    Command {
        key: None,
        fingerprint: 0,
        venue: VenueNo(venue),
        actor: None,
        operation: Operation::ImportVenue(Box::new(definition)),
    }
}

#[test]
fn the_keys_of_all_venues_share_one_window() {
    let (mut steady, mut restarted) = (Replica::new(Limits::default()), Replica::new(Limits::default()));
    // One busy venue first, then many venues with a few keys each, so that one spill takes keys from several.
    let commands: Vec<Command> = (0..400)
        .map(|number| release(number, if number < 100 { 7 } else { (number % 90) as u32 }))
        .collect();
    let mut first_replies = Vec::new();
    for entry in commands.chunks(3) {
        let replies = steady.apply(entry);
        assert_eq!(replies, restarted.apply(entry));
        restarted.restart();
        assert_eq!(steady.rows, restarted.rows);
        assert_eq!(steady.inventory.state_hash(), restarted.inventory.state_hash());
        let in_window = steady.inventory.keys.in_window();
        assert!(in_window < WINDOW.recent + WINDOW.spill, "{in_window} keys in memory");
        assert_eq!(in_window, restarted.inventory.keys.in_window());
        first_replies.extend(replies);
    }
    assert_eq!(
        recompute_state_hash(&steady.rows).unwrap(),
        steady.inventory.state_hash()
    );
    for (entry, first) in commands.chunks(5).zip(first_replies.chunks(5)) {
        let replies = steady.apply(entry);
        let again = first.iter().map(|reply| Reply {
            replayed: true,
            ..reply.clone()
        });
        assert_eq!(replies, again.collect::<Vec<_>>());
    }
}

#[test]
fn evicted_catalogues_are_read_again() {
    let mut replica = Replica::new(Limits {
        catalogue_bytes: 1_500,
        ..Limits::default()
    });
    let commands: Vec<Command> = (1..=20).map(import).collect();
    replica.apply(&commands);
    let kept = replica.inventory.catalogues.len();
    assert!((1..20).contains(&kept), "{kept} catalogues kept");
    for command in commands.iter().chain(commands.iter().rev()) {
        let replies = replica.apply(std::slice::from_ref(command));
        assert!(
            matches!(replies[0].outcome, Outcome::Imported { changed: false, .. }),
            "{replies:?}"
        );
        assert_eq!(replica.inventory.catalogues.len(), kept);
    }
}

#[test]
fn a_returned_catalogue_does_not_replace_a_newer_one() {
    let mut replica = Replica::new(Limits::default());
    replica.apply(&[import(1)]);
    let (catalogues, rows, venue) = (&mut replica.inventory.catalogues, &replica.rows, VenueNo(1));
    let before = catalogues.get(rows, venue).unwrap().unwrap();
    let now = catalogues.keep(venue, Catalogue::clone(&before));
    catalogues.return_catalogue(venue, before);
    for _ in 0..2 {
        let next = catalogues.get(rows, venue).unwrap().unwrap();
        assert!(Arc::ptr_eq(&next, &now));
        catalogues.return_catalogue(venue, next);
    }
}

#[test]
fn new_limits_take_effect_with_the_next_entry() {
    let mut replica = Replica::new(Limits::default());
    let commands: Vec<Command> = (0..10).map(|number| release(number, 1)).collect();
    replica.apply(&commands);
    assert!(replica.inventory.records.len() >= 10);
    replica.inventory.set_limits(Limits {
        records: 4,
        ..Limits::default()
    });
    replica.apply(&[]);
    assert!(replica.inventory.records.len() <= 4);
}

#[test]
fn writing_without_a_new_entry_changes_no_row() {
    let mut replica = Replica::new(Limits::default());
    replica.inventory.write(&mut replica.rows);
    assert_eq!((replica.rows.commit(), replica.inventory.state_hash()), (0, [0; 16]));
    replica.apply(&[import(1)]);
    replica.inventory.write(&mut replica.rows);
    assert_eq!(replica.rows.commit(), 0);
}
