//! Distinguishes nodes from other callers in a cluster without certificates, before the server has answered anything.
//!
//! Every HTTP/2 client begins with a fixed preface and a SETTINGS frame (RFC 9113, 3.4), which announces its window for
//! replies. Nodes expect only short replies from each other and announce a small window; the cluster client announces
//! 2 MiB. That holds for all releases. The result only chooses which limit a connection counts towards: it grants
//! nothing.

use bytes::{Bytes, BytesMut};
use rotunda_raft::peer::MAX_NODE_WINDOW_BYTES;
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::budget::CallerKind;

const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const FRAME_HEADER_BYTES: usize = 9;
const SETTINGS_FRAME: u8 = 4;
const SETTING_BYTES: usize = 6;
const INITIAL_WINDOW_SIZE: [u8; 2] = [0, 4];

/// Longest SETTINGS frame that is waited for. HTTP/2 defines fewer than ten settings.
const MAX_SETTINGS_BYTES: usize = 32 * SETTING_BYTES;

/// Reads until the kind of the caller is known. Also returns the bytes that were read, for the server. `None` if the
/// connection ends before that.
pub(super) async fn read(stream: &mut (impl AsyncRead + Unpin)) -> Option<(CallerKind, Bytes)> {
    let mut start = BytesMut::with_capacity(PREFACE.len() + FRAME_HEADER_BYTES + MAX_SETTINGS_BYTES);
    loop {
        if let Some(kind) = kind_of(&start) {
            return Some((kind, start.freeze()));
        }
        stream.read_buf(&mut start).await.ok().filter(|read| *read > 0)?;
    }
}

/// The kind of a caller that began with these bytes; `None` if they are too few.
fn kind_of(start: &[u8]) -> Option<CallerKind> {
    let Some(frame) = start.strip_prefix(PREFACE) else {
        // The server refuses anything else.
        return (!PREFACE.starts_with(start)).then_some(CallerKind::Client);
    };
    let (header, payload) = frame.split_first_chunk::<FRAME_HEADER_BYTES>()?;
    let length = u32::from_be_bytes([0, header[0], header[1], header[2]]) as usize;
    if header[3] != SETTINGS_FRAME || length > MAX_SETTINGS_BYTES {
        return Some(CallerKind::Client);
    }
    let (settings, _) = payload.get(..length)?.as_chunks::<SETTING_BYTES>();
    let is_small_window = |[id @ .., a, b, c, d]: &[u8; SETTING_BYTES]| {
        *id == INITIAL_WINDOW_SIZE && u32::from_be_bytes([*a, *b, *c, *d]) <= MAX_NODE_WINDOW_BYTES
    };
    Some(match settings.iter().any(is_small_window) {
        true => CallerKind::Node,
        false => CallerKind::Client,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn start_with(settings: &[(u16, u32)]) -> Vec<u8> {
        let mut start = PREFACE.to_vec();
        let length = u8::try_from(settings.len() * SETTING_BYTES).unwrap_or(u8::MAX);
        start.extend([0, 0, length, SETTINGS_FRAME, 0, 0, 0, 0, 0]);
        for (id, value) in settings {
            start.extend(id.to_be_bytes());
            start.extend(value.to_be_bytes());
        }
        start
    }

    #[test]
    fn the_kind_is_known_once_the_settings_are_complete() {
        for (settings, kind) in [
            (&[(2, 0), (4, MAX_NODE_WINDOW_BYTES)][..], CallerKind::Node),
            (&[(2, 0), (4, MAX_NODE_WINDOW_BYTES + 1)], CallerKind::Client),
            (&[(5, 16_384)], CallerKind::Client),
            (&[], CallerKind::Client),
        ] {
            let start = start_with(settings);
            assert_eq!(kind_of(&start), Some(kind), "{settings:?}");
            assert!((0..start.len()).all(|end| kind_of(&start[..end]).is_none()));
        }
    }

    #[test]
    fn other_protocols_are_not_waited_for() {
        assert_eq!(kind_of(b"GET / "), Some(CallerKind::Client));
        let huge = [PREFACE, &[1, 0, 0, SETTINGS_FRAME, 0, 0, 0, 0, 0]].concat();
        assert_eq!(kind_of(&huge), Some(CallerKind::Client));
    }
}
