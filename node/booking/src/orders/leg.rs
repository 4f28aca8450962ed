//! The state of a leg (a booking that belongs to an order), as the shard of the leg's venue stores it. The replies of a
//! leg depend on this state alone, so instructions can arrive twice, late or out of order.

use crate::codec::wire::Wire;

/// State of a booking that is a leg of an order. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum Leg {
    /// Held like any booking: it may expire.
    Held = 0,
    /// Held without a deadline, until the order has decided whether the buyer gets the tickets.
    Pinned = 1,
    /// Confirmed.
    Finished = 2,
    /// Its places are free. The mark stays, so that a pin that arrives late is refused.
    Returned = 3,
}

/// A leg's answer to an instruction. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum LegReply {
    /// It is pinned.
    #[wire(since = V3)]
    Pinned = 0,
    /// It cannot be pinned, because its places were returned, or expired and were sold; or it cannot be confirmed,
    /// because it is not pinned.
    #[wire(since = V3)]
    Refused = 1,
    /// It is confirmed.
    #[wire(since = V3)]
    Finished = 2,
    /// Its places are free.
    #[wire(since = V3)]
    Returned = 3,
}

/// What pinning a leg requires of the venue's pools.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PinAttempt {
    /// Nothing: the reply is known.
    Answer(LegReply),
    /// The places are still held. Mark the leg as pinned.
    Keep,
    /// The hold has expired. Take the places again at the old price, or refuse.
    HoldAgain,
}

impl Leg {
    /// Decides an instruction to pin the leg. `expired` says that its hold has expired.
    #[must_use]
    pub const fn pin(self, expired: bool) -> PinAttempt {
        match self {
            Self::Held if expired => PinAttempt::HoldAgain,
            Self::Held => PinAttempt::Keep,
            Self::Pinned => PinAttempt::Answer(LegReply::Pinned),
            Self::Finished => PinAttempt::Answer(LegReply::Finished),
            Self::Returned => PinAttempt::Answer(LegReply::Refused),
        }
    }

    /// Decides an instruction to return the leg: its new state, and the reply.
    #[must_use]
    pub const fn give_back(self) -> (Self, LegReply) {
        match self {
            Self::Finished => (self, LegReply::Finished),
            Self::Held | Self::Pinned | Self::Returned => (Self::Returned, LegReply::Returned),
        }
    }

    /// Decides an instruction to confirm the leg: its new state, and the reply.
    #[must_use]
    pub const fn finish(self) -> (Self, LegReply) {
        match self {
            Self::Pinned | Self::Finished => (Self::Finished, LegReply::Finished),
            Self::Held | Self::Returned => (self, LegReply::Refused),
        }
    }
}
