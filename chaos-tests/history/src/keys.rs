//! Computes the key under which the log records a request, for anonymous callers and for ticket scans at gates.
//!
//! This module deliberately copies the router's algorithm. The audit uses the keys to find every acknowledged request
//! in the log. If the two algorithms ever differ, the audit fails, instead of silently checking nothing.

use rotunda_booking::ids::{CommandKey, VenueNo};
use sha2::{Digest, Sha256};
use xxhash_rust::xxh3::xxh3_128;

use crate::CommandKind;

/// The log key of a request with the idempotency key `key`.
#[must_use]
pub fn command_key(command_kind: CommandKind, venue: VenueNo, key: &str) -> CommandKey {
    let mut scope = Vec::new();
    for part in ["rotunda command key 2", "anonymous", command_kind.operation()] {
        scope.extend_from_slice(&(part.len() as u64).to_be_bytes());
        scope.extend_from_slice(part.as_bytes());
    }
    scope.extend_from_slice(&u64::from(venue.0).to_be_bytes());
    let mut digest = Sha256::new();
    digest.update(xxh3_128(&scope).to_be_bytes());
    digest.update(key.as_bytes());
    let bytes: [u8; 32] = digest.finalize().into();
    let mut id = [0; 16];
    id.copy_from_slice(&bytes[..16]);
    CommandKey(id)
}

/// The log key of a ticket scan. It depends on the venue, the device and the device's number for the scan, not on the
/// caller.
#[must_use]
pub fn scan_key(venue: VenueNo, device: &str, device_seq: u64) -> CommandKey {
    let mut digest = Sha256::new();
    digest.update(b"rotunda scan 1\0");
    digest.update(venue.0.to_be_bytes());
    digest.update(device_seq.to_be_bytes());
    digest.update(device.as_bytes());
    let bytes: [u8; 32] = digest.finalize().into();
    let mut id = [0; 16];
    id.copy_from_slice(&bytes[..16]);
    CommandKey(id)
}
