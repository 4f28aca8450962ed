//! Compresses a response that consists of a short head and a long tail, so that many responses can share the compressed
//! tail. Availability uses this: the slots stay the same while the log index in the head advances.
//!
//! Only gzip is supported, because every client that accepts compression accepts it, and each further coding would need
//! its own copy in memory.

use std::io::Write;

use bytes::Bytes;
use flate2::write::DeflateEncoder;
use flate2::{Compression, Crc};
use http::header::ACCEPT_ENCODING;
use http::{HeaderMap, HeaderValue};

use crate::limits::memory_budget::Reservation;

/// The compression level. The slots are so similar that a higher level hardly saves more.
const LEVEL: Compression = Compression::new(1);

/// A gzip header without file name, time and operating system (RFC 1952, 2.3).
const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];

/// Maximum size of an uncompressed block, in bytes.
const MAX_STORED_BLOCK: usize = 0xffff;

/// The compressed tail.
#[derive(Debug)]
pub(crate) struct CompressedTail {
    deflated: Bytes,
    crc: Crc,
}

impl CompressedTail {
    /// The complete gzip stream for `head` followed by the tail, in parts that can be sent one after the other.
    pub(crate) fn after_head(&self, head: &[u8]) -> [Bytes; 3] {
        let mut crc = Crc::new();
        crc.update(head);
        let mut begin = Vec::with_capacity(GZIP_HEADER.len() + head.len() + 5);
        begin.extend_from_slice(&GZIP_HEADER);
        // The head goes into uncompressed blocks. These begin and end at byte boundaries (RFC 1951, 3.2.4), so the
        // compressed tail can follow.
        for part in head.chunks(MAX_STORED_BLOCK) {
            let length = u16::try_from(part.len()).unwrap_or(u16::MAX);
            begin.push(0);
            begin.extend_from_slice(&length.to_le_bytes());
            begin.extend_from_slice(&(!length).to_le_bytes());
            begin.extend_from_slice(part);
        }
        crc.combine(&self.crc);
        let end = [crc.sum().to_le_bytes(), crc.amount().to_le_bytes()].concat();
        [begin.into(), self.deflated.clone(), end.into()]
    }
}

/// Compresses a tail piece by piece, so that it is never in memory uncompressed.
pub(crate) struct TailCompressor {
    deflated: DeflateEncoder<Vec<u8>>,
    crc: Crc,
}

impl TailCompressor {
    pub(crate) fn new() -> Self {
        Self {
            deflated: DeflateEncoder::new(Vec::new(), LEVEL),
            crc: Crc::new(),
        }
    }

    /// The compressed tail. Its memory counts towards `reservation`.
    pub(crate) fn finish(self, reservation: Reservation) -> std::io::Result<CompressedTail> {
        let mut deflated = self.deflated.finish()?;
        deflated.shrink_to_fit();
        Ok(CompressedTail {
            deflated: reservation.into_bytes(deflated),
            crc: self.crc,
        })
    }
}

impl Write for TailCompressor {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        let written = self.deflated.write(bytes)?;
        self.crc.update(&bytes[..written]);
        Ok(written)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Whether the client accepts gzip, and does not prefer the uncompressed form (RFC 9110, 12.5.3).
pub fn is_accepted(headers: &HeaderMap) -> bool {
    let (mut gzip, mut any, mut identity) = (None, None, None);
    let values = headers.get_all(ACCEPT_ENCODING).iter().map(HeaderValue::to_str);
    for coding in values.filter_map(Result::ok).flat_map(|value| value.split(',')) {
        let mut parts = coding.split(';').map(str::trim);
        let name = parts.next().unwrap_or_default();
        let weight = parts.find_map(|part| part.strip_prefix("q=").or_else(|| part.strip_prefix("Q=")));
        let weight = weight.map_or(1.0, |weight| weight.parse::<f32>().unwrap_or(0.0));
        match name.to_ascii_lowercase().as_str() {
            "gzip" | "x-gzip" => gzip = Some(weight),
            "identity" => identity = Some(weight),
            "*" => any = Some(weight),
            _ => {}
        }
    }
    let weight = gzip.or(any).unwrap_or(0.0);
    weight > 0.0 && weight >= identity.unwrap_or(0.0)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use std::io::Read;

    use flate2::read::GzDecoder;

    use super::*;
    use crate::limits::memory_budget::MIN_MEMORY_BYTES;
    use crate::limits::memory_budget::MemoryBudget;

    #[test]
    fn compressed_tail_follows_any_head() {
        let budget = MemoryBudget::new(MIN_MEMORY_BYTES);
        for length in [0, 1, 100_000] {
            let rest = "slot ".repeat(length);
            let mut compressor = TailCompressor::new();
            for piece in rest.as_bytes().chunks(7_777) {
                compressor.write_all(piece).unwrap();
            }
            let tail = compressor.finish(budget.reserve_answer(0).unwrap()).unwrap();
            for head in ["", "{\"index\":1,", &"long ".repeat(30_000)] {
                let answer = tail.after_head(head.as_bytes()).concat();
                let mut text = String::new();
                // The decoder also checks the length and the checksum.
                GzDecoder::new(&*answer).read_to_string(&mut text).unwrap();
                assert_eq!(text, format!("{head}{rest}"));
            }
        }
    }

    #[test]
    fn accept_encoding_decides_about_gzip() {
        let accepts = |value: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(ACCEPT_ENCODING, HeaderValue::from_static(value));
            is_accepted(&headers)
        };
        for yes in [
            "gzip",
            "gzip, deflate, br, zstd",
            "br;q=1.0, GZIP;q=0.5",
            "*",
            "identity;q=0.5, gzip",
        ] {
            assert!(accepts(yes), "{yes}");
        }
        for no in [
            "",
            "identity",
            "br",
            "gzip;q=0",
            "*, gzip;q=0.0",
            "identity, gzip;q=0.5",
            "gzip;q=x",
        ] {
            assert!(!accepts(no), "{no}");
        }
        assert!(!is_accepted(&HeaderMap::new()));
    }
}
