//! Binary encoding of log entries, commands, replies, queries and answers.
//!
//! A layout is a version byte, then big-endian fields in the order of declaration (see [`wire`]). The router encodes a
//! command once, and its bytes stay the same from there on. [`EntryBuilder`] concatenates encoded commands, and
//! [`split_replies`] splits encoded replies, so a node can add a command to the log, and return its reply, without
//! decoding either. Decoders never panic, whatever the input, and allocate at most a small multiple of its size.
//!
//! Values of rows use the same layouts behind a version byte of their own (see `values` in `rotunda-inventory`).

mod entry;
mod layout;
mod outcome;
pub(crate) mod variants;
mod venue;
pub mod wire;

use bytes::Bytes;

pub use self::entry::{EntryBuilder, RepliesBuilder, decode_entry, encode_entry, encode_replies, split_replies};
pub use self::outcome::OUTCOME_BOOKING;
use self::wire::{Reader, Wire, Writer};
use crate::command::{Actor, Command, CommandIdentity, Operation, Rules};
use crate::ids::VenueNo;
use crate::live::ChangeSet;
use crate::outcome::Reply;
use crate::query::{Answer, Query};

/// First byte of everything that this module encodes, except log entries, which begin with the version of their rules.
pub const VERSION: u8 = 1;

/// Why bytes do not decode. Retrying does not help.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CodecError {
    /// The input is truncated, or contains a length beyond its end.
    #[error("the input is truncated")]
    Truncated,
    /// The input has another layout version.
    #[error("unknown layout version {found}; this binary knows version {known}")]
    Version {
        /// The first byte.
        found: u8,
        /// The expected version.
        known: u8,
    },
    /// A field has an invalid value.
    #[error("not a valid {what}")]
    Value {
        /// Name of the field.
        what: &'static str,
    },
    /// Bytes follow the end of the value.
    #[error("{bytes} unexpected bytes after the value")]
    Trailing {
        /// Number of extra bytes.
        bytes: usize,
    },
}

/// `capacity` is the usual size of the encoded value in bytes; a larger value only costs a reallocation.
fn encode<T: Wire>(value: &T, capacity: usize) -> Bytes {
    let mut writer = Writer::versioned(VERSION, capacity);
    writer.put(value);
    writer.finish().into()
}

fn decode<T: Wire>(bytes: &[u8]) -> Result<T, CodecError> {
    let mut reader = Reader::versioned(VERSION, bytes)?;
    let value = reader.take()?;
    reader.end()?;
    Ok(value)
}

/// Encodes a command as the router sends it and as an entry contains it.
#[must_use]
pub fn encode_command(command: &Command) -> Bytes {
    encode(command, 160)
}

// A part of a command that states no version would pass as older than it is, and stop the replicas that do not know it.
const _: () = Command::LAYOUT.assert_versioned();

/// The number of [`Operation::Probe`].
const OPERATION_PROBE: u8 = 17;

/// Checks an encoded command completely, and returns its identity and the oldest rules that support all its parts. A
/// node calls this for every command from outside before proposing it, because an entry that does not decode would stop
/// every replica. Checking a hold allocates nothing, unless it has an actor or a claim.
///
/// # Errors
/// If [`decode_command`] would fail.
pub fn check_command(bytes: &[u8]) -> Result<(CommandIdentity, Rules), CodecError> {
    let mut reader = Reader::versioned(VERSION, bytes)?;
    // In the order of the fields of `Command`.
    let identity = CommandIdentity {
        key: reader.take()?,
        fingerprint: reader.take()?,
        venue: reader.take()?,
    };
    Option::<Box<Actor>>::skip(&mut reader)?;
    let operation = reader.clone().take::<u8>()?;
    Operation::skip(&mut reader)?;
    let rules = reader.rules();
    reader.end()?;
    check_reserve(identity.venue, operation == OPERATION_PROBE)?;
    Ok((identity, rules))
}

/// Only probes may name the reserve ([`VenueNo::RESERVE`], places that exist only for probes) as their venue, and they
/// must.
fn check_reserve(venue: VenueNo, is_probe: bool) -> Result<(), CodecError> {
    if is_probe == (venue == VenueNo::RESERVE) {
        Ok(())
    } else {
        Err(CodecError::Value {
            what: "venue of the operation",
        })
    }
}

/// The inverse of [`encode_command`].
///
/// # Errors
/// If the bytes are not a valid command.
pub fn decode_command(bytes: &[u8]) -> Result<Command, CodecError> {
    let command: Command = decode(bytes)?;
    check_reserve(command.venue, matches!(command.operation, Operation::Probe(_)))?;
    Ok(command)
}

/// Encodes a reply as a node sends it.
#[must_use]
pub fn encode_reply(reply: &Reply) -> Bytes {
    encode(reply, 256)
}

/// The inverse of [`encode_reply`].
///
/// # Errors
/// If the bytes are not a valid reply.
pub fn decode_reply(bytes: &[u8]) -> Result<Reply, CodecError> {
    decode(bytes)
}

/// Encodes a query as the router sends it.
#[must_use]
pub fn encode_query(query: &Query) -> Bytes {
    encode(query, 64)
}

/// The inverse of [`encode_query`].
///
/// # Errors
/// If the bytes are not a valid query.
pub fn decode_query(bytes: &[u8]) -> Result<Query, CodecError> {
    decode(bytes)
}

/// Encodes an answer as a node sends it.
#[must_use]
pub fn encode_answer(answer: &Answer) -> Bytes {
    encode(answer, 256)
}

/// The inverse of [`encode_answer`].
///
/// # Errors
/// If the bytes are not a valid answer.
pub fn decode_answer(bytes: &[u8]) -> Result<Answer, CodecError> {
    decode(bytes)
}

/// Encodes a venue's change set as a node sends it.
#[must_use]
pub fn encode_change_set(changes: &ChangeSet) -> Bytes {
    encode(changes, 4_096)
}

/// The inverse of [`encode_change_set`].
///
/// # Errors
/// If the bytes are not a valid change set.
pub fn decode_change_set(bytes: &[u8]) -> Result<ChangeSet, CodecError> {
    decode(bytes)
}
