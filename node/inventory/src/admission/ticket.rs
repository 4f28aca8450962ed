//! A ticket while a command scans it: its history, and the footfall that follows from the history.

use rotunda_booking::admission::{AdmissionView, Admits, Checkpoint, Direction, Verdict};
use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::outcome::TicketStatus;
use rotunda_booking::time::{HOUR, ServiceDay, Timestamp};

use super::doors::ScannedDoor;
use super::occupancy;
use super::rows::footfall::{Footfall, FootfallId, ProductFootfall};
use super::rows::{Passage, ScanHistory, TicketNo};
use super::verdicts::{JudgedScan, Judgement, Occupancy, RecordedScan, TicketTerms, in_time};
use crate::bookings::{Record, RecordId, day_of, slot_of, ticket_terms, views};
use crate::catalogue::Catalogue;
use crate::keys::Key;
use crate::machine::Transaction;
use crate::rows::RowsError;
use crate::values::damaged;

/// A ticket of the venue, with what is needed to judge its scans.
pub(super) struct Ticket {
    pub(super) no: TicketNo,
    id: TicketId,
    terms: TicketTerms,
    pub(super) admits: Admits,
    product: u16,
    day: ServiceDay,
}

impl Ticket {
    /// Finds a ticket by its id. A wrong secret counts as an unknown ticket.
    pub(super) fn find(
        transaction: &mut Transaction<'_>,
        catalogue: &Catalogue,
        venue: VenueNo,
        id: TicketId,
    ) -> Result<Option<Self>, RowsError> {
        if id.venue != venue {
            return Ok(None);
        }
        let record = RecordId { venue, seq: id.seq };
        let Some(Record::Booking(booking)) = transaction.record(record)? else {
            return Ok(None);
        };
        let Some((view, line)) = views::ticket(&catalogue.row, id, booking) else {
            return Ok(None);
        };
        let line = *line;
        let slot = transaction.slot(slot_of(venue, &line))?;
        Ok(Some(Self {
            no: id.into(),
            id,
            terms: ticket_terms(catalogue, &line, slot.as_ref(), view.status == TicketStatus::Void),
            admits: views::admits(catalogue, &line, view),
            product: line.product,
            day: day_of(&line, slot.as_ref()),
        }))
    }

    /// The ticket with the door at which its scan counts. `None` if the gate does not admit the ticket's product. Every
    /// gate lets visitors out, and reports a void ticket as void.
    pub(super) fn at(
        &self,
        catalogue: &Catalogue,
        checkpoint: &Checkpoint,
        direction: Direction,
    ) -> Option<(&Self, ScannedDoor)> {
        if direction == Direction::Exit || self.terms.void {
            return Some((self, ScannedDoor::default()));
        }
        let slot = &self.admits.slot;
        let door = || ScannedDoor::of(catalogue.product_of(self.product), checkpoint, slot);
        checkpoint
            .admits(&catalogue.definition, &slot.product)
            .then(|| (self, door()))
    }

    /// Judges the ticket's scans so far, and returns them too.
    pub(super) fn judge(&self, transaction: &mut Transaction<'_>) -> Result<(Judgement, Vec<RecordedScan>), RowsError> {
        let history = transaction.row::<ScanHistory>(self.no)?;
        Ok(history.map_or_else(Default::default, |history| {
            (history.judge(self.terms.void), history.scans.clone())
        }))
    }

    /// Changes the ticket's scans, and updates the footfall (the counts of entries and exits by hour) accordingly.
    pub(super) fn change(
        &self,
        transaction: &mut Transaction<'_>,
        change: impl FnOnce(&mut Vec<RecordedScan>),
    ) -> Result<(), RowsError> {
        let history = transaction.row_mut::<ScanHistory>(self.no)?;
        let history = history.get_or_insert_with(|| ScanHistory::none(self.terms));
        let before = std::mem::take(&mut history.passages);
        change(&mut history.scans);
        let judgement = history.judge(self.terms.void);
        history.passages = self.passages(&judgement, &history.scans);
        let after = history.passages.clone();
        for passage in before {
            passage.count(transaction, self.no.venue, self.product, -1)?;
        }
        for passage in after {
            passage.count(transaction, self.no.venue, self.product, 1)?;
        }
        Ok(())
    }

    /// The entries and exits that the accepted scans prove.
    fn passages(&self, judgement: &Judgement, scans: &[RecordedScan]) -> Vec<Passage> {
        let mut passages: Vec<Passage> = Vec::new();
        for judged in judgement.accepted().filter(|judged| !judged.stays_inside) {
            let scan = &scans[judged.position];
            let passage = Passage {
                day: self.day,
                hour: scan.at.0.div_euclid(HOUR),
                direction: scan.direction,
                new: scan.direction == Direction::Entry && passages.is_empty(),
            };
            // Without scanners at the exit, a second entry implies an exit in between.
            if passages.last().is_some_and(|last| last.direction == Direction::Entry)
                && scan.direction == Direction::Entry
            {
                passages.push(Passage {
                    direction: Direction::Exit,
                    ..passage
                });
            }
            passages.push(passage);
        }
        passages
    }

    /// Whether a first entry at this time would be refused as too early or too late. A returning visitor may be later,
    /// but the result is stored and must not depend on other scans: they arrive in any order, and may be annulled.
    pub(super) fn is_outside_window(
        &self,
        transaction: &mut Transaction<'_>,
        door: &ScannedDoor,
        at: Timestamp,
    ) -> Result<bool, RowsError> {
        let history = transaction.row::<ScanHistory>(self.no)?;
        let terms = history.map_or(self.terms, |history| history.terms(self.terms.void));
        Ok(in_time(terms, door, at, false) != Verdict::Accepted)
    }

    /// Whether the building has room for the ticket's visitor; returns `if_full` if it has none.
    pub(super) fn occupancy(
        &self,
        transaction: &mut Transaction<'_>,
        catalogue: &Catalogue,
        if_full: Occupancy,
    ) -> Result<Occupancy, RowsError> {
        if self.judge(transaction)?.0.inside {
            return Ok(Occupancy::Free); // The visitor is counted already.
        }
        occupancy::check(transaction, self.no.venue, catalogue, self.day, 1, if_full)
    }

    pub(super) fn view(&self, scans: &[RecordedScan], judged: JudgedScan) -> AdmissionView {
        super::views::admission(self.id, Some(self.admits.clone()), scans, judged)
    }
}

impl Passage {
    /// Adds the passage to the footfall of its hour. A negative number of persons removes it.
    pub(crate) fn count(
        &self,
        transaction: &mut Transaction<'_>,
        venue: VenueNo,
        product: u16,
        persons: i32,
    ) -> Result<(), RowsError> {
        let hour = FootfallId {
            venue,
            day: self.day,
            hour: self.hour,
        };
        let row = transaction.row_mut::<Footfall>(hour)?.get_or_insert_default();
        let found = row.0.binary_search_by_key(&product, |footfall| footfall.product);
        let position = found.unwrap_or_else(|position| {
            row.0.insert(position, ProductFootfall::zero(product));
            position
        });
        let footfall = &mut row.0[position];
        let entry = self.direction == Direction::Entry;
        let counts = [
            (&mut footfall.entered, entry),
            (&mut footfall.left, !entry),
            (&mut footfall.visitors, self.new),
        ];
        for (count, _) in counts.into_iter().filter(|(_, is_affected)| *is_affected) {
            *count = count.checked_add_signed(persons).ok_or_else(|| {
                let key = Key::footfall(hour.venue, hour.day, hour.hour);
                damaged(&key, "the counts of entries and exits do not add up".to_owned())
            })?;
        }
        row.0
            .retain(|footfall| *footfall != ProductFootfall::zero(footfall.product));
        Ok(())
    }
}
