//! Applies holds of one popular slot, to count instructions: entries are decoded and applied, with replies as on a
//! leader, or without them as on a follower. `make instructions` runs it under callgrind, which counts only the
//! function `measured`. The counts are the same in every run of one build.
//!
//! Rows that are written only once are discarded, so that the counts cover the booking rules and not a store.

#![allow(clippy::expect_used, reason = "an example")]

#[path = "museum/definition.rs"]
mod definition;

use std::hint::black_box;
use std::ops::ControlFlow;

use bytes::Bytes;
use rotunda_booking::catalogue::revision;
use rotunda_booking::codec;
use rotunda_booking::command::{
    Channel, Command, Entry, HoldRequest, LineRequest, Operation, Rules, SlotPlan, SlotSpec,
};
use rotunda_booking::ids::{CommandKey, SlotRef, VenueNo};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_inventory::rows::{MapRows, ReadRows, Rows, RowsError};
use rotunda_inventory::{Inventory, Limits};

/// Number of entries before the measurement, enough to fill the memory for command keys, so that older keys are written
/// to rows.
const WARM_UP: u64 = 60;
/// Number of measured entries.
const COUNTED: u64 = 40;
/// Number of holds in each entry.
const COMMANDS: u64 = 512;
const VENUE: VenueNo = VenueNo(1);
const DAY: i64 = 86_400_000;
const NOW: Timestamp = Timestamp(20_000 * DAY);
/// Tables whose rows are written once for each booking: records, deadlines, keys, ledger, outbox.
const WRITTEN_ONCE: std::ops::RangeInclusive<u8> = 0x30..=0x41;

/// Keeps rows that are changed repeatedly, and drops all others.
#[derive(Default)]
struct Sink(MapRows);

impl ReadRows for Sink {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowsError> {
        self.0.get(key)
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), RowsError> {
        self.0.scan(from, to, visit)
    }
}

impl Rows for Sink {
    fn put(&mut self, key: &[u8], value: &[u8]) {
        if WRITTEN_ONCE.contains(&key[0]) {
            black_box((key, value));
        } else {
            self.0.put(key, value);
        }
    }

    fn delete(&mut self, key: &[u8]) {
        black_box(key);
    }
}

fn command(key: Option<u64>, operation: Operation) -> Command {
    // Real keys are digests, so these are spread over the whole range too.
    let key = key.map(|key| u128::from(key).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835));
    Command {
        key: key.map(|key| CommandKey(key.to_be_bytes())),
        fingerprint: 7,
        venue: VENUE,
        actor: None,
        operation,
    }
}

fn entry(commands: Vec<Command>) -> Bytes {
    codec::encode_entry(&Entry {
        rules: Rules::NEWEST,
        stamp: NOW,
        commands,
    })
}

fn holds(number: u64, start: Timestamp) -> Bytes {
    let hold = |key: u64| {
        let slot = SlotRef {
            product: "general".to_owned(),
            start,
            offset_minutes: 0,
        };
        let line = LineRequest {
            slot,
            unit: "adult".to_owned(),
            quantity: 1,
            claim: None,
        };
        let hold = HoldRequest {
            secret: key,
            channel: Channel::Web,
            lines: vec![line],
        };
        command(Some(key), Operation::Hold(hold))
    };
    entry((number * COMMANDS..(number + 1) * COMMANDS).map(hold).collect())
}

/// The function that callgrind counts.
#[inline(never)]
fn measured(inventory: &mut Inventory, rows: &mut Sink, index: u64, payload: &[u8], is_leader: bool) -> Bytes {
    let entry = codec::decode_entry(payload).expect("an entry");
    let replies = if is_leader {
        inventory
            .apply_as_leader(rows, index, &entry)
            .expect("an applied entry")
    } else {
        inventory
            .apply_as_follower(rows, index, &entry)
            .expect("an applied entry");
        Bytes::new()
    };
    inventory.write(rows);
    replies
}

fn main() {
    let is_leader = match std::env::args().nth(1).as_deref() {
        Some("leader") => true,
        Some("follower") => false,
        _ => {
            eprintln!("usage: apply leader|follower");
            std::process::exit(2);
        }
    };
    let (mut inventory, mut rows) = (Inventory::new(Limits::default()), Sink::default());
    let start = Timestamp(NOW.0 + 3 * DAY);
    let definition = definition::venue();
    let slot = SlotSpec {
        start,
        end: Timestamp(start.0 + 3_600_000),
        occupies_until: Timestamp(start.0 + 3_600_000),
        offset_minutes: 0,
        capacity: 100_000_000,
    };
    let plan = SlotPlan {
        revision: revision(&definition),
        product: "general".to_owned(),
        day: ServiceDay(20_003),
        release: Vec::new(),
        slots: vec![slot],
    };
    let import = command(None, Operation::ImportVenue(Box::new(definition)));
    let payload = entry(vec![import, command(None, Operation::SetSlots(plan))]);
    let first = codec::decode_entry(&payload).expect("an entry");
    inventory.apply(&mut rows, 1, &first).expect("an applied entry");
    rows.0.commit();
    for number in 0..WARM_UP {
        let first = codec::decode_entry(&holds(number, start)).expect("an entry");
        inventory
            .apply(&mut rows, number + 2, &first)
            .expect("an applied entry");
        rows.0.commit();
    }
    let mut bytes = 0;
    for number in WARM_UP..WARM_UP + COUNTED {
        let payload = holds(number, start);
        bytes += black_box(measured(&mut inventory, &mut rows, number + 2, &payload, is_leader)).len();
        rows.0.commit();
    }
    // Only a leader returns replies.
    assert_eq!(bytes > 0, is_leader);
    println!("{}", COUNTED * COMMANDS);
}
