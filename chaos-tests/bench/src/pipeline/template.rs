//! An encoded hold command for one target. Each use replaces only the idempotency key and the secret, a random number
//! that becomes part of the booking's id. Encoding a new command each time would read the names of thousands of slots
//! from memory, and the load generator shares the machine with the measured processes.

use rotunda_booking::codec;
use rotunda_booking::command::Command;
use rotunda_booking::ids::CommandKey;

use super::super::api_client;
use super::super::inventory::Target;

/// Placeholders for key and secret in the template. Nothing else in a command equals them.
const KEY_MARKER: [u8; 16] = [0xA7; 16];
const SECRET_MARKER: u64 = 0xC3C3_C3C3_C3C3_C3C3;

/// The encoded hold of one target.
pub(super) struct HoldTemplate {
    /// Shard of the target.
    pub(super) shard: u64,
    /// Places that the hold takes.
    pub(super) places: u32,
    encoded: Box<[u8]>,
    /// Offset of the key.
    key: usize,
    /// Offset of the secret.
    secret: usize,
}

impl HoldTemplate {
    /// Encodes a hold of the target. `None` if the encoded command does not contain key and secret as contiguous bytes.
    pub(super) fn of(target: &Target) -> Option<Self> {
        let encoded = codec::encode_command(&command(target, CommandKey(KEY_MARKER), SECRET_MARKER));
        Some(Self {
            shard: target.shard,
            places: target.min_quantity,
            key: offset_of(&encoded, &KEY_MARKER)?,
            secret: offset_of(&encoded, &SECRET_MARKER.to_be_bytes())?,
            encoded: encoded.as_ref().into(),
        })
    }

    /// Returns the encoded hold with this key and secret. The next call overwrites it.
    pub(super) fn fill(&mut self, key: CommandKey, secret: u64) -> &[u8] {
        self.encoded[self.key..][..KEY_MARKER.len()].copy_from_slice(&key.0);
        self.encoded[self.secret..][..size_of::<u64>()].copy_from_slice(&secret.to_be_bytes());
        &self.encoded
    }
}

/// A hold of the smallest quantity that one booking may have.
pub(super) fn command(target: &Target, key: CommandKey, secret: u64) -> Command {
    Command {
        key: Some(key),
        fingerprint: 0,
        venue: target.venue_number,
        actor: None,
        operation: api_client::hold(target, 0, secret),
    }
}

fn offset_of(encoded: &[u8], mark: &[u8]) -> Option<usize> {
    encoded.windows(mark.len()).position(|bytes| bytes == mark)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filled_template_equals_the_encoded_command() -> Result<(), &'static str> {
        let target = Target::example();
        let mut template = HoldTemplate::of(&target).ok_or("the marks are not found")?;
        for (key, secret) in [
            (CommandKey([1; 16]), 2),
            (CommandKey(KEY_MARKER), SECRET_MARKER),
            (CommandKey([0; 16]), 0),
        ] {
            let written = codec::encode_command(&command(&target, key, secret));
            assert_eq!(template.fill(key, secret), written.as_ref());
        }
        Ok(())
    }
}
