//! The trace that a call belongs to: parsed from the `traceparent` header (W3C Trace Context) and sent from routers to
//! nodes.
//!
//! On the wire, trace contexts have fields of their own, so a frame without traced commands contains none of them.
//! Routers send only sampled contexts, so nodes do not decide about sampling again.

use bytes::{Buf, BufMut, Bytes, BytesMut};

/// The position of a call in a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceContext {
    /// Id of the trace; never zero.
    pub trace: u128,
    /// Id of the parent span for new spans; zero if there is none.
    pub span: u64,
    /// Whether the spans of this trace are recorded.
    pub sampled: bool,
}

/// Size of an encoded context.
const BYTES: usize = 16 + 8 + 1;

/// Size of the context of a command in a frame, which begins with the call number.
const RECORD_BYTES: usize = 8 + BYTES;

const SAMPLED: u8 = 1;

impl TraceContext {
    /// Parses the value of a `traceparent` header: `00-<32 digits>-<16 digits>-<2 digits>`, in lower-case hexadecimal.
    /// Later versions may continue after another hyphen (W3C Trace Context, 3.2.2). Returns `None` for an invalid
    /// value.
    #[must_use]
    pub fn of_traceparent(value: &[u8]) -> Option<Self> {
        let text = std::str::from_utf8(value).ok()?;
        let mut parts = text.splitn(5, '-');
        let (version, trace, span, flags) = (parts.next()?, parts.next()?, parts.next()?, parts.next()?);
        let more = parts.next();
        let hex = |part: &str, len: usize| {
            part.len() == len && part.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
        };
        if !(hex(version, 2) && hex(trace, 32) && hex(span, 16) && hex(flags, 2)) || version == "ff" {
            return None;
        }
        if version == "00" && more.is_some() {
            return None;
        }
        let trace = u128::from_str_radix(trace, 16).ok().filter(|&trace| trace != 0)?;
        let span = u64::from_str_radix(span, 16).ok().filter(|&span| span != 0)?;
        let flags = u8::from_str_radix(flags, 16).ok()?;
        Some(Self {
            trace,
            span,
            sampled: flags & SAMPLED != 0,
        })
    }

    /// The encoding that a query carries.
    #[must_use]
    pub fn to_bytes(self) -> Bytes {
        let mut bytes = BytesMut::with_capacity(BYTES);
        self.put(&mut bytes);
        bytes.freeze()
    }

    /// The inverse of [`TraceContext::to_bytes`]; `None` for empty or invalid bytes.
    #[must_use]
    pub fn of_bytes(mut bytes: &[u8]) -> Option<Self> {
        (bytes.len() == BYTES).then(|| Self::get(&mut bytes)).flatten()
    }

    /// Appends this context to the trace data of a frame, for the command with the number `call`.
    pub fn append_to_frame(self, records: &mut BytesMut, call: u64) {
        records.reserve(RECORD_BYTES);
        records.put_u64(call);
        self.put(records);
    }

    /// Former name of [`TraceContext::append_to_frame`].
    #[deprecated(note = "renamed to `append_to_frame`")]
    pub fn put_beside(self, records: &mut BytesMut, call: u64) {
        self.append_to_frame(records, call);
    }

    fn put(self, bytes: &mut BytesMut) {
        bytes.put_u128(self.trace);
        bytes.put_u64(self.span);
        bytes.put_u8(if self.sampled { SAMPLED } else { 0 });
    }

    fn get(bytes: &mut impl Buf) -> Option<Self> {
        let (trace, span, flags) = (bytes.get_u128(), bytes.get_u64(), bytes.get_u8());
        (trace != 0).then_some(Self {
            trace,
            span,
            sampled: flags & SAMPLED != 0,
        })
    }
}

/// Reads the trace data of a frame, in the order of its commands.
#[derive(Clone, Debug)]
pub struct FrameTraces {
    rest: Bytes,
}

impl FrameTraces {
    /// Takes the trace data as received.
    #[must_use]
    pub fn new(records: Bytes) -> Self {
        Self { rest: records }
    }

    /// The context of the command with the number `call`; `None` if it is not traced. Call this in the order of the
    /// commands. Invalid data also gives `None` instead of an error: a gap in a trace matters less than a booking.
    #[must_use]
    pub fn of(&mut self, call: u64) -> Option<TraceContext> {
        let mut ahead = self.rest.get(..RECORD_BYTES)?;
        if ahead.get_u64() != call {
            return None;
        }
        let context = TraceContext::get(&mut ahead);
        self.rest.advance(RECORD_BYTES);
        context
    }
}

/// Former name of [`FrameTraces`].
#[deprecated(note = "renamed to `FrameTraces`")]
pub type Beside = FrameTraces;

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    const KNOWN: TraceContext = TraceContext {
        trace: 0x4bf9_2f35_77b3_4da6_a3ce_929d_0e0e_4736,
        span: 0x00f0_67aa_0ba9_02b7,
        sampled: true,
    };

    #[test]
    fn a_traceparent_is_parsed_as_in_w3c_trace_context() {
        let read = |text: &str| TraceContext::of_traceparent(text.as_bytes());
        assert_eq!(
            read("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"),
            Some(KNOWN)
        );
        let unsampled = read("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00").unwrap();
        assert!(!unsampled.sampled);
        assert_eq!(
            read("cc-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-what-comes-later"),
            Some(KNOWN)
        );
        for broken in [
            "",
            "00",
            "00-00000000000000000000000000000000-00f067aa0ba902b7-01",
            "00-4BF92F3577B34DA6A3CE929D0E0E4736-00f067aa0ba902b7-01",
            "00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01",
            "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-more",
            "ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
        ] {
            assert_eq!(read(broken), None, "{broken}");
        }
    }

    #[test]
    fn a_trace_context_survives_encoding_for_a_query() {
        assert_eq!(TraceContext::of_bytes(&KNOWN.to_bytes()), Some(KNOWN));
        for damaged in [&b""[..], &[0; BYTES], &[1; BYTES - 1], &[1; BYTES + 1]] {
            assert_eq!(TraceContext::of_bytes(damaged), None);
        }
    }

    #[test]
    fn traced_and_untraced_commands_mix_in_one_frame() {
        let mut records = BytesMut::new();
        let other = TraceContext { span: 9, ..KNOWN };
        KNOWN.append_to_frame(&mut records, 2);
        other.append_to_frame(&mut records, 5);
        let mut records = FrameTraces::new(records.freeze());
        let found: Vec<_> = (1..=6).map(|call| records.of(call)).collect();
        assert_eq!(found, [None, Some(KNOWN), None, None, Some(other), None]);
    }

    #[test]
    fn damaged_trace_data_is_ignored() {
        let mut records = FrameTraces::new(Bytes::from_static(&[0, 0, 0, 0, 0, 0, 0, 1, 3]));
        assert_eq!(records.of(1), None);
    }
}
