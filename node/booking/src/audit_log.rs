//! The audit log of a venue: who (usually a member of staff) did what, when, from where, and whether it was refused.
//!
//! A command with an actor (the holder of the caller's token, which the router adds if the command is to be recorded)
//! adds a line when it is applied. A retry gets its stored reply and adds no line. Of the commands without an
//! idempotency key, only these add a line: imports that changed something, annulled scans, retired ticket keys,
//! cancelled visits, settled refunds, erased contacts, and changes of sinks, subscriptions and mail templates.
//!
//! Lines name a booking by its reference, never by its id, because readers of the log must not be able to change
//! bookings.

use crate::codec::wire::Wire;
use crate::command::Actor;
use crate::outcome::RefusalCode;
use crate::time::Timestamp;

/// Maximum length of [`AuditLine::about`] in bytes; longer text is truncated. Callers choose the ids of drawers and
/// devices, so the length of the text is not under our control.
pub const MAX_ABOUT: usize = 160;

/// Like [`MAX_ABOUT`], for an edit of the catalogue, whose text lists the changes, and for a manager's reason.
pub const MAX_ABOUT_EDIT: usize = 1_000;

/// Maximum number of lines in one answer.
pub const MAX_AUDIT_LINES: u32 = 1_000;

/// One recorded command.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct AuditLine {
    /// Number within the venue, from 1, without gaps.
    pub number: u64,
    /// Log index of the entry that contained the command.
    pub index: u64,
    /// Log time of the command.
    pub at: Timestamp,
    /// Who sent the command, and from where.
    pub actor: Actor,
    /// The operation's name, such as `change_slot`.
    pub operation: String,
    /// Subject of the operation: a booking's reference, a slot and its change, a key, a drawer.
    pub about: String,
    /// Reason for the refusal; `None` if the operation succeeded.
    pub refused: Option<RefusalCode>,
}
