//! Sets, erases and rekeys the buyer's contact of an order. Routers encrypt a contact, so nodes see only its size.

use rotunda_booking::command::Rules;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{Contact, OrderId, OrderRecord, OrderStatus};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};

use super::{Change, find, unknown_order};
use crate::bookings::RecordId;
use crate::machine::{CommandError, Transaction};
use crate::orders::rows::{ContactRevision, ContactRow};
use crate::outbox::{self, Event};

/// Maximum size of an encrypted contact, in bytes.
const MAX_CONTACT: usize = 1_024;

/// Number of changes of an order's contact that have an event, and so a mail with the tickets. Without a limit, one
/// order could make a museum send mail to any number of strangers.
const MAX_CONTACT_EVENTS: u8 = 5;

pub(super) fn check_size(contact: &Contact) -> Result<(), Refusal> {
    if contact.sealed.len() + contact.wrapped_key.len() > MAX_CONTACT {
        return Err(Refusal::new(
            RefusalCode::TooLarge,
            "the e-mail address is too long; shorten it",
        ));
    }
    Ok(())
}

/// Sets or replaces the contact, in every state of the order.
pub(crate) fn set(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    order: OrderId,
    contact: &Contact,
) -> Result<Outcome, CommandError> {
    let (id, mut record) = find(transaction, venue, order)?;
    check_size(contact)?;
    let before = transaction
        .row_mut::<ContactRow>(id)?
        .replace(ContactRow(contact.clone()));
    // A retry of the same command has the same ciphertext.
    let is_new = before.is_none_or(|ContactRow(before)| before.sealed != contact.sealed);
    if is_new && record.state.status == OrderStatus::Done && record.contact_changes < MAX_CONTACT_EVENTS {
        record.contact_changes += 1;
        outbox::emit_booking_event(transaction, id, Event::OrderContactChanged);
    }
    store(transaction, id, record, true)
}

/// Sets the contact if it still has this revision. Otherwise the command is a late copy, or a concurrent change has won.
/// Either way it counts as applied just before that change, so it is not refused.
pub(crate) fn replace(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    order: OrderId,
    contact: &Contact,
    revision: u64,
) -> Result<Outcome, CommandError> {
    let (id, record) = find(transaction, venue, order)?;
    if transaction.row::<ContactRevision>(id)?.copied().unwrap_or_default() == ContactRevision(revision) {
        return set(transaction, venue, order, contact);
    }
    Change::new(transaction, id, record).store(0)
}

pub(crate) fn erase(transaction: &mut Transaction<'_>, venue: VenueNo, seq: u64) -> Result<Outcome, CommandError> {
    let id = RecordId { venue, seq };
    let record = transaction.row::<OrderRecord>(id)?.cloned().ok_or_else(unknown_order)?;
    *transaction.row_mut::<ContactRow>(id)? = None;
    crate::invoices::erase_recipient(transaction, id)?;
    store(transaction, id, record, false)
}

/// Stores a contact whose key is encrypted with a newer key of the operator.
pub(crate) fn rekey(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    seq: u64,
    contact: &Contact,
) -> Result<Outcome, CommandError> {
    let id = RecordId { venue, seq };
    let record = transaction.row::<OrderRecord>(id)?.cloned().ok_or_else(unknown_order)?;
    // Since the router read the contact, it may have been erased or replaced, or another router may have used an even
    // newer key.
    let is_older =
        |ContactRow(stored): &ContactRow| stored.sealed == contact.sealed && stored.key_number < contact.key_number;
    if transaction.row::<ContactRow>(id)?.is_some_and(is_older) {
        *transaction.row_mut::<ContactRow>(id)? = Some(ContactRow(contact.clone()));
    }
    Change::new(transaction, id, record).store(0)
}

fn store(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    record: OrderRecord,
    has_contact: bool,
) -> Result<Outcome, CommandError> {
    if transaction.rules >= Rules::V4 {
        transaction.row_mut::<ContactRevision>(id)?.get_or_insert_default().0 += 1;
    }
    // Set before the change begins: a contact is no progress of the order, and must not postpone its task.
    let record = OrderRecord { has_contact, ..record };
    Change::new(transaction, id, record).store(0)
}
