//! Decoding a row never panics, whatever its bytes are.

use std::collections::BTreeMap;
use std::path::Path;

use proptest::prelude::*;
use rotunda_booking::orders::OrderRecord;
use rotunda_booking::relay::{MailTemplate, Progress, Subscription};

use super::golden;
use crate::admission::ScanHistory;
use crate::bookings::Record;
use crate::ledger::JournalEntry;
use crate::machine::Counters;
use crate::orders::ContactRow;
use crate::outbox::OutboxRow;
use crate::probes::Reserve;
use crate::relay::Deliveries;
use crate::slots::Slot;
use crate::ticket_key::TicketKeys;
use crate::values::decode_row;

/// Runs every decoder on the same bytes. The results do not matter, as long as none panics.
fn decode_everything(bytes: &[u8]) {
    let _ = decode_row::<Record>(&[], bytes);
    let _ = decode_row::<Slot>(&[], bytes);
    let _ = decode_row::<Reserve>(&[], bytes);
    let _ = decode_row::<Counters>(&[], bytes);
    let _ = decode_row::<ScanHistory>(&[], bytes);
    let _ = decode_row::<TicketKeys>(&[], bytes);
    let _ = decode_row::<JournalEntry>(&[], bytes);
    let _ = decode_row::<OrderRecord>(&[], bytes);
    let _ = decode_row::<ContactRow>(&[], bytes);
    let _ = decode_row::<Deliveries>(&[], bytes);
    let _ = decode_row::<Progress>(&[], bytes);
    let _ = decode_row::<Subscription>(&[], bytes);
    let _ = decode_row::<MailTemplate>(&[], bytes);
    let _ = decode_row::<OutboxRow>(&[], bytes);
}

proptest! {
    #[test]
    fn decoding_garbage_never_panics(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        decode_everything(&bytes);
        for version in 1..=3 {
            decode_everything(&[&[version], &bytes[..]].concat());
        }
    }
}

#[test]
fn decoding_damaged_rows_never_panics() {
    for script in [
        "admissions",
        "exchanged_orders",
        "leases_of_sinks",
        "mail_templates",
        "subscriptions",
    ] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("testscripts/{script}.txt"));
        let (_, _, world) = golden::run(&path);
        let last_of_table: BTreeMap<u8, &[u8]> = world.rows.iter().map(|(key, value)| (key[0], value)).collect();
        for value in last_of_table.into_values() {
            for at in 0..value.len().min(1_000) {
                decode_everything(&value[..at]);
                for flip in [0x01, 0xff] {
                    let mut bytes = value.to_vec();
                    bytes[at] ^= flip;
                    decode_everything(&bytes);
                }
            }
        }
    }
}
