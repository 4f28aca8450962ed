//! Sets, erases and rekeys the recipient of documents: the buyer's name, address and tax id. Routers encrypt them like
//! a contact, so nodes see only their size.

use rotunda_booking::command::Rules;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{Correction, MAX_CHANGES_BEFORE_SALE, MAX_CHANGES_BY_BUYER, RecipientChange};
use rotunda_booking::orders::Contact;
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};

use super::rows::{RecipientHistory, RecipientRow};
use crate::bookings::{Record, RecordId, views};
use crate::machine::{CommandError, Transaction};
use crate::rows::RowsError;

/// Maximum size of an encrypted recipient, in bytes.
const MAX_RECIPIENT: usize = 4_096;

/// Applies a change, in every state of the booking. The outcome is the booking.
pub(crate) fn change_recipient(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    seq: u64,
    change: &RecipientChange,
    by_staff: bool,
) -> Result<Outcome, CommandError> {
    let id = RecordId { venue, seq };
    let catalogue = transaction.known_catalogue(venue)?;
    let Some(Record::Booking(booking)) = transaction.record(id)? else {
        return Err(Refusal::new(RefusalCode::UnknownBooking, "there is no such booking; check its id").into());
    };
    let order = booking.order.as_ref().map(|link| (link.order.venue, link.order.seq));
    if order.is_some_and(|order| order != (venue, seq)) {
        let detail = "the booking belongs to an order, which has one recipient for all its museums; change that one";
        return Err(Refusal::new(RefusalCode::PartOfOrder, detail).into());
    }
    let view = views::booking(&catalogue.row, id, booking);
    let mut row = transaction.row::<RecipientRow>(id)?.cloned().unwrap_or_default();
    match change {
        RecipientChange::Set(sealed) => {
            if sealed.sealed.len() + sealed.wrapped_key.len() > MAX_RECIPIENT {
                let detail = "the recipient's name and address are too long; shorten them";
                return Err(Refusal::new(RefusalCode::TooLarge, detail).into());
            }
            let (is_sold, had_recipient) = (view.confirmed_at.is_some(), row != RecipientRow::default());
            if is_sold && !by_staff {
                if row.changes >= MAX_CHANGES_BY_BUYER {
                    let detail = format!(
                        "the recipient was set {MAX_CHANGES_BY_BUYER} times since the sale; ask the venue to change it"
                    );
                    return Err(Refusal::new(RefusalCode::TooLarge, detail).into());
                }
                row.changes += 1;
            }
            if transaction.rules >= Rules::V4 {
                let known = transaction.row::<RecipientHistory>(id)?.copied();
                let mut history = known.unwrap_or_default();
                if is_sold && (had_recipient || known.is_some()) {
                    history.correction = Some(Correction {
                        number: history.correction.map_or(1, |last| last.number.saturating_add(1)),
                        at: transaction.now,
                    });
                } else if !is_sold && !by_staff {
                    if history.changes_before_sale >= MAX_CHANGES_BEFORE_SALE {
                        let detail = format!(
                            "the recipient was set {MAX_CHANGES_BEFORE_SALE} times before the sale; set it afterwards"
                        );
                        return Err(Refusal::new(RefusalCode::TooLarge, detail).into());
                    }
                    history.changes_before_sale += 1;
                }
                *transaction.row_mut::<RecipientHistory>(id)? = Some(history);
            }
            row.sealed = Some(sealed.clone());
        }
        RecipientChange::Erase => {
            erase_recipient(transaction, id)?;
            return Ok(Outcome::Booking(view));
        }
        RecipientChange::Rekey(sealed) => {
            // Since the router read it, the recipient may have been erased or replaced, or another router may have used
            // an even newer key.
            let is_older = |stored: &Contact| stored.sealed == sealed.sealed && stored.key_number < sealed.key_number;
            if row.sealed.as_ref().is_some_and(is_older) {
                row.sealed = Some(sealed.clone());
            }
        }
    }
    *transaction.row_mut::<RecipientRow>(id)? = Some(row);
    Ok(Outcome::Booking(view))
}

/// Forgets the recipient, if there is one.
pub(crate) fn erase_recipient(transaction: &mut Transaction<'_>, id: RecordId) -> Result<(), RowsError> {
    let row = transaction.row_mut::<RecipientRow>(id)?.as_mut();
    if row.and_then(|row| row.sealed.take()).is_some() && transaction.rules >= Rules::V4 {
        // The next recipient is a correction, also if older rules have stored this one.
        transaction.row_mut::<RecipientHistory>(id)?.get_or_insert_default();
    }
    Ok(())
}
