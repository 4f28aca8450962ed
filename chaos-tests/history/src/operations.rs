//! Builds the line of an operation: first the request, then its response, rejection or timeout. All code that drives
//! clients uses these functions.

use std::fmt;

use rotunda_booking::codec;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{BookingId, CommandKey};
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::{Outcome, Reply};
use rotunda_booking::terms::{Overrule, Overruled};
use sha2::{Digest as _, Sha256};

use super::lines::{Op, OpKind, OpOutcome};
use super::messages::{OpRequest, OpResponse};
use super::text::Digest;

/// The ordinary command of a manager's exception, without its single tickets.
pub(crate) fn ordinary(overrule: &Overrule) -> Operation {
    match overrule.change.clone() {
        Overruled::Cancel {
            booking,
            lines,
            payment,
        } => Operation::Cancel {
            booking,
            lines,
            payment,
        },
        Overruled::Rebook {
            booking,
            nonce,
            lines,
            payment,
        } => Operation::Rebook {
            booking,
            nonce,
            lines,
            payment,
        },
        Overruled::Order { order, nonce, report } => {
            let report = *report;
            Operation::Order(Box::new(OrderCommand::Report { order, nonce, report }))
        }
    }
}

impl OpKind {
    /// The kind of a booking operation.
    #[must_use]
    pub fn of_operation(operation: &Operation) -> Self {
        match operation {
            Operation::Hold(_) | Operation::HoldWith(..) => OpKind::Hold,
            Operation::Extend { .. } => OpKind::Extend,
            Operation::Confirm { .. } => OpKind::Confirm,
            Operation::Release { .. } => OpKind::Release,
            Operation::Cancel { .. } => OpKind::Cancel,
            Operation::ImportVenue(_) | Operation::EditCatalogue(_) => OpKind::Import,
            Operation::ChangeSlot { .. } => OpKind::ChangeSlot,
            Operation::Rebook { .. } => OpKind::Rebook,
            Operation::Overrule(overrule) => Self::of_operation(&ordinary(overrule)),
            Operation::Admit(_) | Operation::LetIn(_) | Operation::Waive { .. } | Operation::AdmitAt { .. } => {
                OpKind::Admit
            }
            Operation::MergeScans { .. } | Operation::MergeScansAt { .. } => OpKind::Merge,
            Operation::Annul { .. }
            | Operation::SetSlots(_)
            | Operation::Expire { .. }
            | Operation::AddTicketKey { .. }
            | Operation::RetireTicketKey { .. }
            | Operation::OpenDrawer { .. }
            | Operation::CloseDrawer { .. }
            | Operation::MoveCash { .. }
            | Operation::Owed(_)
            | Operation::Pass(_)
            | Operation::CancelVisits { .. }
            | Operation::Probe(_)
            | Operation::Relay(_)
            | Operation::Answers(_)
            | Operation::Voucher(_)
            | Operation::Order(_) => OpKind::Other,
        }
    }

    /// True if the request changes nothing.
    #[must_use]
    pub fn is_read(self) -> bool {
        matches!(self, OpKind::Read | OpKind::Availability)
    }
}

impl fmt::Display for OpKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            OpKind::Hold => "hold",
            OpKind::Extend => "extend",
            OpKind::Confirm => "confirm",
            OpKind::Release => "release",
            OpKind::Cancel => "cancel",
            OpKind::Read => "read",
            OpKind::Availability => "availability",
            OpKind::Import => "import",
            OpKind::ChangeSlot => "change_slot",
            OpKind::Rebook => "rebook",
            OpKind::Admit => "admit",
            OpKind::Merge => "merge",
            OpKind::Other => "other",
        })
    }
}

impl fmt::Display for OpOutcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            OpOutcome::Ok => "ok",
            OpOutcome::Fail => "fail",
            OpOutcome::Unknown => "unknown",
        })
    }
}

impl Op {
    /// An operation for a command, without an outcome so far.
    #[must_use]
    pub fn of_command(client: impl Into<String>, command: &Command, invoked_ns: u64) -> Self {
        Op {
            command: command.key.map(|CommandKey(key)| Digest(key)),
            ..Op::new(
                client,
                OpKind::of_operation(&command.operation),
                OpRequest::of_operation(&command.operation),
                invoked_ns,
            )
        }
    }

    /// An operation of any kind, such as a read, without an outcome so far.
    #[must_use]
    pub fn new(client: impl Into<String>, op: OpKind, request: OpRequest, invoked_ns: u64) -> Self {
        Op {
            line: 0,
            client: client.into(),
            op,
            key: None,
            command: None,
            invoked_ns,
            returned_ns: invoked_ns,
            outcome: OpOutcome::Unknown,
            shard: None,
            index: None,
            replayed: false,
            attempts: 1,
            status: None,
            digest: None,
            request,
            response: None,
        }
    }

    /// Completes the operation with the reply of a shard.
    #[must_use]
    pub fn with_reply(self, shard: u64, reply: &Reply, returned_ns: u64) -> Self {
        let refused = matches!(reply.outcome, Outcome::Refused(_));
        let response = codec::encode_reply(&Reply {
            replayed: false,
            ..reply.clone()
        });
        Op {
            returned_ns,
            outcome: if refused { OpOutcome::Fail } else { OpOutcome::Ok },
            shard: Some(shard),
            index: Some(reply.index),
            replayed: reply.replayed,
            digest: Some(digest(&[&response])),
            response: Some(OpResponse::of_outcome(&reply.outcome)),
            ..self
        }
    }

    /// Completes a read with the state of a shard at an index.
    #[must_use]
    pub fn with_read(self, shard: u64, index: u64, response: OpResponse, returned_ns: u64) -> Self {
        Op {
            returned_ns,
            outcome: OpOutcome::Ok,
            shard: Some(shard),
            index: Some(index),
            response: Some(response),
            ..self
        }
    }

    /// Completes the operation as rejected before any shard could decide it. Use this only if no attempt can have
    /// reached a log.
    #[must_use]
    pub fn with_rejection(self, code: impl Into<String>, returned_ns: u64) -> Self {
        Op {
            returned_ns,
            outcome: OpOutcome::Fail,
            response: Some(OpResponse {
                code: Some(code.into()),
                ..OpResponse::default()
            }),
            ..self
        }
    }

    /// Completes the operation with an unknown outcome.
    #[must_use]
    pub fn without_answer(self, returned_ns: u64) -> Self {
        Op { returned_ns, ..self }
    }

    /// The operation's key in the log.
    #[must_use]
    pub fn command_key(&self) -> Option<CommandKey> {
        self.command.map(|digest| CommandKey(digest.0))
    }

    /// The affected booking: the one in the request, or the one that a hold created.
    #[must_use]
    pub fn booking(&self) -> Option<BookingId> {
        self.request
            .booking
            .or_else(|| self.response.as_ref().and_then(|response| response.id))
    }

    /// The code of a refusal; empty if there is none.
    #[must_use]
    pub fn code(&self) -> &str {
        self.response
            .as_ref()
            .and_then(|response| response.code.as_deref())
            .unwrap_or_default()
    }
}

/// Digest of a response: the first eight bytes of SHA-256 over its parts.
#[must_use]
pub fn digest(parts: &[&[u8]]) -> Digest<8> {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update(part);
    }
    let bytes: [u8; 32] = hasher.finalize().into();
    let mut short = [0; 8];
    short.copy_from_slice(&bytes[..8]);
    Digest(short)
}
