//! One object of a backup: a file that contains some of the snapshot chunks of a Raft group (a shard or the meta
//! group). The manifest and the error messages call an object a *chunk*. Its header names the group and the object's
//! number, so that two swapped objects are detected even without the manifest.
//!
//! ```text
//! [magic 16][group u64][number u32], then for each snapshot chunk: [length u32][chunk]
//! ```

use bytes::{Buf as _, Bytes};
use sha2::{Digest as _, Sha256};

/// The last byte is the version of the format.
const MAGIC: [u8; 16] = *b"rotunda backup\0\x01";

const HEADER: usize = MAGIC.len() + 8 + 4;

/// An object is closed once it has this many bytes.
pub(crate) const OBJECT_BYTES: usize = 8 << 20;

/// An object to which snapshot chunks are appended.
pub(crate) struct ObjectBuilder {
    bytes: Vec<u8>,
}

impl ObjectBuilder {
    pub(crate) fn new(group: u64, number: u32) -> Self {
        let mut bytes = MAGIC.to_vec();
        bytes.extend_from_slice(&group.to_be_bytes());
        bytes.extend_from_slice(&number.to_be_bytes());
        Self { bytes }
    }

    /// Appends a snapshot chunk. Returns `None` if its length does not fit into 32 bits.
    pub(crate) fn push(&mut self, chunk: &[u8]) -> Option<()> {
        self.bytes
            .extend_from_slice(&u32::try_from(chunk.len()).ok()?.to_be_bytes());
        self.bytes.extend_from_slice(chunk);
        Some(())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.bytes.len() == HEADER
    }

    pub(crate) fn is_full(&self) -> bool {
        self.bytes.len() >= OBJECT_BYTES
    }

    pub(crate) fn finish(self) -> Bytes {
        self.bytes.into()
    }
}

/// Returns the snapshot chunks of an object, after checking that its header names this group and number.
pub(crate) fn decode_object(object: Bytes, group: u64, number: u32) -> Result<Vec<Bytes>, String> {
    let expected = ObjectBuilder::new(group, number).finish();
    let mut rest = object;
    if rest.len() < HEADER || rest[..MAGIC.len()] != MAGIC {
        return Err("it is not an object of a backup".to_owned());
    }
    if rest[..HEADER] != expected[..] {
        return Err("its header names another chunk".to_owned());
    }
    rest.advance(HEADER);
    let mut chunks = Vec::new();
    while !rest.is_empty() {
        let truncated = || "it is truncated".to_owned();
        if rest.len() < 4 {
            return Err(truncated());
        }
        let length = usize::try_from(rest.get_u32()).map_err(|_| truncated())?;
        if rest.len() < length {
            return Err(truncated());
        }
        chunks.push(rest.split_to(length));
    }
    Ok(chunks)
}

/// SHA-256 as hexadecimal text.
pub(crate) fn digest(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]

    use super::*;

    #[test]
    fn truncated_or_misplaced_object_is_refused() {
        let mut builder = ObjectBuilder::new(3, 1);
        assert!(builder.is_empty());
        builder.push(b"one").unwrap();
        builder.push(b"").unwrap();
        let object = builder.finish();
        assert_eq!(decode_object(object.clone(), 3, 1).unwrap(), ["one", ""]);
        for (group, number) in [(2, 1), (3, 2)] {
            assert!(
                decode_object(object.clone(), group, number)
                    .unwrap_err()
                    .contains("another chunk")
            );
        }
        assert!(
            decode_object(object.slice(..object.len() - 5), 3, 1)
                .unwrap_err()
                .contains("truncated")
        );
        assert!(
            decode_object(Bytes::from_static(b"{}"), 3, 1)
                .unwrap_err()
                .contains("not an object")
        );
    }
}
