//! Encoding of whole log entries and of the replies to them, which can be assembled and split without decoding their
//! items.
//!
//! An entry consists of the version of its rules (one byte), the timestamp, the number of commands, and the commands,
//! each preceded by its length. Replies consist of the version byte, the number of replies, and the replies, each
//! preceded by its length.

use std::convert::Infallible;

use bytes::{Buf, Bytes};

use super::wire::{Reader, Writer};
use super::{CodecError, VERSION, decode_command, encode_command};
use crate::command::{Entry, Rules};
use crate::outcome::Reply;
use crate::time::Timestamp;

/// Length of the header: rules, timestamp, count.
const HEADER: usize = 1 + 8 + 4;

/// Size of the length field before each command and reply.
const LENGTH: usize = 4;

/// Collects encoded commands into an entry.
#[derive(Debug)]
pub struct EntryBuilder {
    bytes: Vec<u8>,
    count: u32,
}

impl Default for EntryBuilder {
    fn default() -> Self {
        Self::new()
    }
}

impl EntryBuilder {
    /// Creates an entry without commands.
    #[must_use]
    pub fn new() -> Self {
        Self {
            bytes: vec![0; HEADER],
            count: 0,
        }
    }

    /// Adds a command that was encoded with [`encode_command`]. The builder does not check it.
    ///
    /// # Panics
    /// If a command has 4 GiB or more, which no transport delivers.
    #[expect(
        clippy::expect_used,
        reason = "commands are bounded by the transport, far below 4 GiB"
    )]
    pub fn push(&mut self, encoded_command: &[u8]) -> &mut Self {
        let length = u32::try_from(encoded_command.len()).expect("a command is below 4 GiB");
        self.bytes.extend_from_slice(&length.to_be_bytes());
        self.bytes.extend_from_slice(encoded_command);
        self.count += 1;
        self
    }

    /// Number of commands so far.
    #[must_use]
    pub fn len(&self) -> usize {
        self.count as usize
    }

    /// Whether there are no commands yet.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Size of the entry so far, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        self.bytes.len()
    }

    /// Returns the encoded entry with the leader's timestamp and the rules to apply it with.
    #[must_use]
    pub fn finish(mut self, rules: Rules, stamp: Timestamp) -> Bytes {
        self.bytes[0] = rules as u8;
        self.bytes[1..9].copy_from_slice(&stamp.0.to_be_bytes());
        self.bytes[9..HEADER].copy_from_slice(&self.count.to_be_bytes());
        self.bytes.into()
    }
}

/// Encodes an entry as the log stores it.
#[must_use]
pub fn encode_entry(entry: &Entry) -> Bytes {
    let mut builder = EntryBuilder::new();
    for command in &entry.commands {
        builder.push(&encode_command(command));
    }
    builder.finish(entry.rules, entry.stamp)
}

/// The inverse of [`encode_entry`].
///
/// # Errors
/// If the bytes are not a valid entry, or contain an invalid command.
pub fn decode_entry(bytes: &[u8]) -> Result<Entry, CodecError> {
    let found = *bytes.first().ok_or(CodecError::Truncated)?;
    let rules = Rules::of(found).ok_or(CodecError::Version {
        found,
        known: Rules::NEWEST as u8,
    })?;
    let mut reader = Reader::versioned(found, bytes)?;
    let stamp = reader.take()?;
    let count = reader.take::<u32>()? as usize;
    if count > reader.remaining() / LENGTH {
        return Err(CodecError::Truncated);
    }
    let mut commands = Vec::with_capacity(count.min(4096));
    for _ in 0..count {
        let length = reader.take::<u32>()? as usize;
        commands.push(decode_command(reader.raw(length)?)?);
    }
    reader.end()?;
    Ok(Entry { rules, stamp, commands })
}

/// Collects encoded replies.
#[derive(Debug)]
pub struct RepliesBuilder {
    writer: Writer,
    count: u32,
}

impl RepliesBuilder {
    /// Creates an empty builder with capacity for the replies to this many commands.
    pub fn for_commands(commands: usize) -> Self {
        let mut writer = Writer::versioned(VERSION, 1 + LENGTH + commands * 256);
        writer.put(&0u32);
        Self { writer, count: 0 }
    }

    /// Adds a reply. `write` must write what [`super::encode_reply`] would, without the version byte.
    ///
    /// # Errors
    /// If `write` fails. The builder must then be discarded.
    pub fn add<E>(&mut self, write: impl FnOnce(&mut Writer) -> Result<(), E>) -> Result<(), E> {
        let at = self.writer.position();
        self.writer.put(&0u32);
        self.writer.put(&VERSION);
        write(&mut self.writer)?;
        let length = self.writer.position() - at - LENGTH;
        self.writer
            .patch(at, &u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes());
        self.count += 1;
        Ok(())
    }

    /// Returns the encoded replies.
    pub fn finish(mut self) -> Bytes {
        self.writer.patch(1, &self.count.to_be_bytes());
        self.writer.finish().into()
    }
}

/// Encodes the replies to an entry, in order, each as [`super::encode_reply`] does.
#[must_use]
pub fn encode_replies(replies: &[Reply]) -> Bytes {
    let mut builder = RepliesBuilder::for_commands(replies.len());
    for reply in replies {
        let Ok(()) = builder.add::<Infallible>(|writer| {
            writer.put(reply);
            Ok(())
        });
    }
    builder.finish()
}

/// Splits encoded replies without copying; they share the memory of `bytes`.
///
/// # Errors
/// If the lengths do not add up. The replies themselves are not checked.
pub fn split_replies(mut bytes: Bytes) -> Result<Vec<Bytes>, CodecError> {
    let mut reader = Reader::versioned(VERSION, &bytes)?;
    let count = reader.take::<u32>()? as usize;
    if count > reader.remaining() / LENGTH {
        return Err(CodecError::Truncated);
    }
    bytes.advance(1 + 4);
    let mut replies = Vec::with_capacity(count);
    for _ in 0..count {
        let length = bytes.try_get_u32().map_err(|_| CodecError::Truncated)? as usize;
        if length > bytes.len() {
            return Err(CodecError::Truncated);
        }
        replies.push(bytes.split_to(length));
    }
    if bytes.is_empty() {
        Ok(replies)
    } else {
        Err(CodecError::Trailing { bytes: bytes.len() })
    }
}
