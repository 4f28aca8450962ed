//! The slots of a response as JSON: rendered once for all identical requests, and compressed once for all clients that
//! accept gzip.

use std::io::{self, Write};
use std::sync::OnceLock;

use bytes::Bytes;

use crate::gzip::{CompressedTail, TailCompressor};
use crate::limits::memory_budget::Reservation;

/// The content coding of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Coding {
    /// Not compressed.
    Identity,
    /// Compressed with gzip.
    Gzip,
}

/// The rendered forms of the slots. See the module.
#[derive(Debug, Default)]
pub struct RenderedSlots {
    plain: OnceLock<Bytes>,
    gzip: OnceLock<CompressedTail>,
}

impl RenderedSlots {
    /// Whether the slots have been rendered in this coding.
    pub fn has(&self, coding: Coding) -> bool {
        match coding {
            Coding::Identity => self.plain.get().is_some(),
            Coding::Gzip => self.gzip.get().is_some(),
        }
    }

    /// The complete body: `head` followed by the slots, in parts that can be sent one after the other. `None` if the
    /// slots have not been rendered in this coding.
    pub fn after_head(&self, head: &Bytes, coding: Coding) -> Option<[Bytes; 3]> {
        match coding {
            Coding::Identity => Some([head.clone(), self.plain.get()?.clone(), Bytes::new()]),
            Coding::Gzip => Some(self.gzip.get()?.after_head(head)),
        }
    }

    /// Renders the slots in this coding. `write` writes about `expected` bytes of JSON. The result counts towards
    /// `reservation`.
    pub fn fill(
        &self,
        coding: Coding,
        expected: usize,
        reservation: Reservation,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<()> {
        match coding {
            Coding::Identity => {
                let mut plain = Vec::with_capacity(expected);
                write(&mut plain)?;
                plain.shrink_to_fit();
                let _ = self.plain.set(reservation.into_bytes(plain));
            }
            Coding::Gzip => {
                let mut compressor = TailCompressor::new();
                match self.plain.get() {
                    Some(plain) => compressor.write_all(plain)?,
                    None => write(&mut compressor)?,
                }
                let _ = self.gzip.set(compressor.finish(reservation)?);
            }
        }
        Ok(())
    }
}
