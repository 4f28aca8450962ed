//! Stores replies, and returns them to retried commands. A retry gets the original reply from the command's record,
//! even if the booking has changed since.

use rotunda_booking::codec;
use rotunda_booking::command::Command;
use rotunda_booking::ids::CommandKey;
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode, Reply};

use crate::bookings::{Record, RecordId, StoredReply, views};
use crate::keys::Key;
use crate::machine::Transaction;
use crate::mutant::mutant;
use crate::rows::RowsError;
use crate::values::damaged;

/// The reply to a command whose key was used before: the stored reply, or a refusal if the request differs. `None` for
/// a new key.
pub(crate) fn replay(
    transaction: &mut Transaction<'_>,
    command: &Command,
    key: CommandKey,
) -> Result<Option<Reply>, RowsError> {
    let venue = command.venue;
    let found = transaction.find_key(venue, key)?;
    let Some(seq) = found else { return Ok(None) };
    let id = RecordId { venue, seq };
    let index = transaction.index;
    let record = transaction.record(id)?.ok_or_else(|| missing_record(id))?;
    // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
    if record.fingerprint() != command.fingerprint && !mutant!(OtherBodySameKey) {
        let refusal = Refusal::new(
            RefusalCode::IdempotencyKeyReused,
            "this idempotency key was used with another request; draw a new key for a new request",
        );
        return Ok(Some(Reply {
            index,
            replayed: false,
            outcome: Outcome::Refused(refusal),
        }));
    }
    stored_reply(transaction, id).map(Some)
}

/// The stored reply of a record, marked as replayed.
pub(crate) fn stored_reply(transaction: &mut Transaction<'_>, id: RecordId) -> Result<Reply, RowsError> {
    let catalogue = transaction.catalogue(id.venue)?;
    let record = transaction.record(id)?.ok_or_else(|| missing_record(id))?;
    views::stored_reply(catalogue.as_ref().map(|catalogue| &catalogue.row), id, record)
}

pub(crate) fn missing_record(id: RecordId) -> RowsError {
    damaged(&Key::record(id), "a command key refers to a missing record".to_owned())
}

/// Stores the reply to a command that has a key.
pub(crate) fn store_reply(transaction: &mut Transaction<'_>, command: &Command, reply: &Reply) {
    let Some(key) = command.key else { return };
    // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
    if mutant!(RefusalForgotten) && matches!(reply.outcome, Outcome::Refused(_)) {
        return;
    }
    let id = transaction.next_record(command.venue);
    let reply = codec::encode_reply(reply).into();
    transaction.insert_record(
        id,
        Record::StoredReply(StoredReply {
            key,
            fingerprint: command.fingerprint,
            reply,
        }),
    );
    index_key(transaction, id, key);
}

/// Adds a command key to the index, pointing to a record.
pub(crate) fn index_key(transaction: &mut Transaction<'_>, id: RecordId, key: CommandKey) {
    transaction.keys_mut().remember(id.venue, key, id.seq);
    transaction.counters_mut(id.venue).window_keys += 1;
}
