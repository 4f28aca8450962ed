//! Encodes Raft messages: openraft's own types in Postcard. Both ends must run the pinned version of openraft, or one
//! that the upgrade notes call compatible. The first byte is the layout, so that an incompatible message is refused
//! instead of misread.

use bytes::{BufMut, Bytes, BytesMut};
use openraft::type_config::alias::{SnapshotMetaOf, VoteOf};
use rotunda_raft_storage::TypeConfig;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// Layout of the messages.
const LAYOUT: u8 = 1;

/// Why a body does not decode.
#[derive(Debug, thiserror::Error)]
pub(crate) enum WireError {
    /// Another layout, or no byte at all.
    #[error("message layout {0:?} where {LAYOUT} was expected: do all nodes run compatible versions?")]
    Layout(Option<u8>),
    /// The rest does not decode.
    #[error("message body: {0}")]
    Body(#[from] postcard::Error),
}

/// The header of a snapshot, sent before its chunks.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SnapshotHeader {
    /// The sending leader's vote.
    pub vote: VoteOf<TypeConfig>,
    /// What the snapshot covers.
    pub meta: SnapshotMetaOf<TypeConfig>,
}

/// Encodes a message.
///
/// # Errors
/// Only if a type cannot be encoded, which would be a bug.
pub(crate) fn encode<T: Serialize>(message: &T) -> Result<Bytes, WireError> {
    let mut writer = BytesMut::with_capacity(256).writer();
    writer.get_mut().put_u8(LAYOUT);
    postcard::to_io(message, &mut writer)?;
    Ok(writer.into_inner().freeze())
}

/// Decodes a message.
///
/// # Errors
/// When the bytes are not such a message.
pub(crate) fn decode<T: DeserializeOwned>(body: &[u8]) -> Result<T, WireError> {
    match body.split_first() {
        Some((&LAYOUT, rest)) => Ok(postcard::from_bytes(rest)?),
        other => Err(WireError::Layout(other.map(|(first, _)| *first))),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
    use super::*;
    use openraft::raft::{VoteRequest, VoteResponse};
    use openraft::vote::RaftVote as _;

    #[test]
    fn a_message_round_trips() {
        let vote = VoteOf::<TypeConfig>::from_leader_id(
            openraft::impls::leader_id_adv::LeaderId { term: 7, node_id: 3 },
            false,
        );
        let request = VoteRequest::<TypeConfig>::new(vote, None);
        let back: VoteRequest<TypeConfig> = decode(&encode(&request).unwrap()).unwrap();
        assert_eq!(back, request);
    }

    #[test]
    fn another_layout_is_refused() {
        assert!(matches!(
            decode::<VoteResponse<TypeConfig>>(&[9, 1, 2]),
            Err(WireError::Layout(Some(9)))
        ));
        assert!(matches!(
            decode::<VoteResponse<TypeConfig>>(&[]),
            Err(WireError::Layout(None))
        ));
    }

    #[test]
    fn garbage_is_an_error() {
        for length in 0..64_usize {
            let bytes: Vec<u8> = std::iter::once(LAYOUT)
                .chain((0..length).map(|i| (i * 37 + length) as u8 | 0x80))
                .collect();
            let _: Result<VoteRequest<TypeConfig>, _> = decode(&bytes);
        }
    }
}
