//! Stores, erases and rekeys names and answers, and refuses a buyer's sale or exchange that lacks required ones.

use rotunda_booking::answers::{AnswersCommand, MAX_SEALED};
use rotunda_booking::catalogue::Per;
use rotunda_booking::command::Command;
use rotunda_booking::ids::BookingId;
use rotunda_booking::orders::Contact;
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::reference;

use super::rows::AnswersRow;
use super::visitors::predecessors;
use crate::bookings::{Booking, Line, Record, RecordId, must_be_held};
use crate::catalogue::Catalogue;
use crate::machine::{CommandError, Transaction};

#[cold]
pub(crate) fn apply(
    transaction: &mut Transaction<'_>,
    command: &Command,
    change: &AnswersCommand,
) -> Result<Outcome, CommandError> {
    match change {
        AnswersCommand::Replace {
            booking,
            revision,
            sealed,
        } => {
            replace(transaction, command, *booking, *revision, sealed.as_ref())?;
        }
        AnswersCommand::Rekey { booking, sealed } => {
            let (venue, seq) = (command.venue, *booking);
            // Since the router read the text, it may have been erased or replaced, or got an even newer key.
            if let Some(AnswersRow {
                sealed: Some(stored), ..
            }) = transaction.row_mut::<AnswersRow>(RecordId { venue, seq })?
                && stored.sealed == sealed.sealed
                && stored.key_number < sealed.key_number
            {
                stored.clone_from(sealed);
            }
        }
    }
    Ok(Outcome::AnswersChanged)
}

fn replace(
    transaction: &mut Transaction<'_>,
    command: &Command,
    BookingId { venue, seq, secret }: BookingId,
    revision: u64,
    sealed: Option<&Contact>,
) -> Result<(), CommandError> {
    let id = RecordId {
        venue: command.venue,
        seq,
    };
    let (status, is_sold) = match transaction.record(id)? {
        Some(Record::Booking(found)) if found.secret == secret && venue == id.venue => {
            (found.status, found.confirmed_at.is_some())
        }
        _ => return Err(Refusal::new(RefusalCode::UnknownBooking, "there is no such booking; check its id").into()),
    };
    if transaction.row::<AnswersRow>(id)?.map_or(0, |row| row.revision) != revision {
        return Ok(());
    }
    if let Some(text) = sealed {
        if text.sealed.len() > MAX_SEALED {
            let detail = "the names and answers are too long; shorten them, or make several bookings";
            return Err(Refusal::new(RefusalCode::TooLarge, detail).into());
        }
        if !is_sold {
            must_be_held(status)?;
        } else if !command.is_by_staff() {
            let detail = "the tickets are sold; ask the venue to correct a name or an answer";
            return Err(Refusal::new(RefusalCode::AnswersLocked, detail).into());
        }
    }
    *transaction.row_mut::<AnswersRow>(id)? = Some(AnswersRow {
        revision: revision + 1,
        sealed: sealed.cloned(),
    });
    Ok(())
}

/// Refuses a buyer's sale if a product requires names or answers, and the booking has none. Only a catalogue of version
/// 4 of the rules can require them.
pub(crate) fn must_be_answered(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
) -> Result<(), CommandError> {
    let catalogue = transaction.known_catalogue(id.venue)?;
    let mut products = booking
        .remaining_lines()
        .filter_map(|(_, line)| catalogue.product_of(line.product));
    if products.any(|product| product.form.requires_answers())
        && transaction
            .row::<AnswersRow>(id)?
            .is_none_or(|row| row.sealed.is_none())
    {
        let detail = "the tickets need names or answers; send them with PUT .../answers, then repeat this request with \
                      a new Idempotency-Key";
        return Err(Refusal::new(RefusalCode::AnswersRequired, detail).into());
    }
    Ok(())
}

/// Refuses a buyer's exchange if the new places require a name or an answer that the old ones did not.
pub(crate) fn must_need_no_further_answers(
    catalogue: &Catalogue,
    booking: &Booking,
    new: &[Line],
) -> Result<(), Refusal> {
    let form = |line: &Line| catalogue.product_of(line.product).map(|product| &product.form);
    if !new.iter().filter_map(form).any(|form| form.requires_answers()) {
        return Ok(());
    }
    let required = |line: &Line, per: Per| form(line).into_iter().flat_map(move |form| form.required(per));
    let is_known = |line: &Line, per: Per, field: &str| required(line, per).any(|known| known == field);
    let old: Vec<_> = booking
        .tickets()
        .map(|ticket| (Some(ticket.number), ticket.line))
        .collect();
    let places = new
        .iter()
        .flat_map(|line| std::iter::repeat_n((None, line), line.places() as usize));
    let places: Vec<_> = places.collect();
    let mut of_buyer = new.iter().flat_map(|line| required(line, Per::Order));
    if of_buyer.all(|field| {
        booking
            .remaining_lines()
            .any(|(_, old)| is_known(old, Per::Order, field))
    }) && places
        .iter()
        .zip(predecessors(&old, &places))
        .all(|((_, line), before)| {
            required(line, Per::Ticket)
                .all(|field| before.is_some_and(|index| is_known(old[index].1, Per::Ticket, field)))
        })
    {
        return Ok(());
    }
    let detail = "the new places need further names or answers; book them separately, or ask the venue to exchange";
    Err(Refusal::new(RefusalCode::AnswersRequired, detail))
}

/// The audit log's text: only the booking's reference.
pub(crate) fn about_answers(slug: &str, command: &AnswersCommand) -> String {
    match command {
        AnswersCommand::Replace { booking, .. } => reference::text(slug, booking.seq),
        AnswersCommand::Rekey { booking, .. } => reference::text(slug, *booking),
    }
}
