//! The sale of passes: the editions of a catalogue, what a booking stores of a pass, and its ticket.

use rotunda_booking::catalogue::{GoodDefinition, PassDefinition, PassEntries, PassStart, VenueDefinition};
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::goods::{FIRST_LINE, GoodView};
use rotunda_booking::ids::{TicketId, VenueNo, big_endian};
use rotunda_booking::outcome::{BookingStatus, TicketStatus};
use rotunda_booking::passes::{FIRST_NUMBER, PassView, Validity, local_date};
use rotunda_booking::time::{ServiceDay, Timestamp};
use sha2::{Digest, Sha256};

use super::rows::{PassEdition, PassState, PassStateId};
use crate::bookings::views::ticket_secret;
use crate::bookings::{Booking, Good, RecordId};
use crate::machine::Transaction;
use crate::rows::RowsError;
use crate::values::encode_row;

/// A pass in a booking. It repeats the terms that the booking's view needs.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct SoldPass {
    edition: u64,
    days: u32,
    use_within_days: u32,
    once_per_day: bool,
    from_sale: bool,
    /// Number of its venues.
    venues: u32,
    /// `None` before the sale.
    ticket: Option<PassTicket>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
struct PassTicket {
    secret: u64,
    serial: u64,
    sold_on: ServiceDay,
}

impl SoldPass {
    /// What a hold stores; `None` for another kind of good.
    pub(crate) fn of(good: &GoodDefinition) -> Option<Box<Self>> {
        let terms = good.pass.as_ref()?;
        Some(Box::new(Self {
            edition: edition_number(good, terms),
            days: terms.days,
            use_within_days: terms.use_within_days,
            once_per_day: terms.entries == PassEntries::OncePerDay,
            from_sale: terms.valid_from == PassStart::Sale,
            venues: terms.venues.len() as u32,
            ticket: None,
        }))
    }
}

/// A digest of a good's id and terms, of the 47 bits for which a code has room.
fn edition_number(good: &GoodDefinition, terms: &PassDefinition) -> u64 {
    let digest = Sha256::new().chain_update(encode_row(terms)).chain_update(&good.slug);
    big_endian(&digest.finalize()[..6]) >> 1
}

/// Stores the editions of a catalogue that begins or ceases to be offered.
pub(crate) fn publish(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    definition: &VenueDefinition,
    is_offered: bool,
) -> Result<(), RowsError> {
    for good in &definition.goods {
        let Some(terms) = &good.pass else { continue };
        let row = transaction.row_mut::<PassEdition>((venue, edition_number(good, terms)))?;
        *row = Some(PassEdition {
            good: good.slug.clone(),
            name: good.name.clone(),
            terms: terms.clone(),
            is_offered,
            last_sale: row.as_ref().and_then(|known| known.last_sale),
        });
    }
    Ok(())
}

/// Issues the tickets for the passes of a booking that is being sold.
pub(crate) fn issue(transaction: &mut Transaction<'_>, venue: VenueNo, booking: &mut Booking) -> Result<(), RowsError> {
    let (nonce, secret, offset) = (booking.nonce, booking.secret, booking.offset_minutes());
    for (line, good) in booking.goods_mut() {
        let Some(pass) = &mut good.pass else { continue };
        let sold_on = local_date(transaction.now, offset);
        pass.ticket = Some(PassTicket {
            secret: ticket_secret(nonce, secret, FIRST_NUMBER + line),
            serial: transaction.next_serials(venue, 1),
            sold_on,
        });
        if let Some(edition) = transaction.row_mut::<PassEdition>((venue, pass.edition))? {
            edition.last_sale = edition.last_sale.max(Some(sold_on));
        }
    }
    Ok(())
}

/// A pass with a ticket.
pub(super) struct IssuedPass<'a> {
    pub(super) line: u16,
    pub(super) good: &'a Good,
    /// The view without entries.
    pub(super) view: PassView,
    pub(super) row: PassStateId,
    pub(super) sold_at: Timestamp,
    venues: u32,
    offset_minutes: i16,
}

impl IssuedPass<'_> {
    /// The view with the entries, and the status at `now`.
    pub(super) fn view_at(&self, state: &PassState, now: Timestamp) -> PassView {
        let mut view = self.view;
        view.validity.first_entry = state.first_entry();
        let entered = state.entries.iter().filter(|entry| entry.day.is_some()).count();
        let is_spent = !view.validity.once_per_day && entered >= self.venues as usize;
        let is_over = is_spent || view.validity.is_over_on(local_date(now, self.offset_minutes));
        if is_over && view.status != TicketStatus::Void {
            view.status = if entered > 0 {
                TicketStatus::Used
            } else {
                TicketStatus::NoShow
            };
        }
        view
    }

    /// Sets the view of this pass among the views of its booking's goods.
    pub(super) fn show(&self, goods: &mut [GoodView], view: PassView) {
        if let Some(good) = goods.get_mut(usize::from(self.line - FIRST_LINE)) {
            good.pass = Some(view);
        }
    }
}

/// The passes of a booking that was sold, including cancelled ones.
pub(super) fn issued(id: RecordId, booking: &Booking) -> impl Iterator<Item = IssuedPass<'_>> {
    (FIRST_LINE..).zip(booking.goods()).filter_map(move |(line, good)| {
        let (pass, sold_at) = (good.pass.as_ref()?, booking.confirmed_at?);
        let PassTicket {
            secret,
            serial,
            sold_on,
        } = pass.ticket?;
        let is_void = good.cancelled || booking.status != BookingStatus::Confirmed;
        let within = if pass.from_sale {
            pass.days.saturating_sub(1)
        } else {
            pass.use_within_days
        };
        let view = PassView {
            id: TicketId {
                venue: id.venue,
                seq: id.seq,
                number: FIRST_NUMBER + line,
                secret,
            },
            serial,
            status: if is_void {
                TicketStatus::Void
            } else {
                TicketStatus::Valid
            },
            validity: Validity {
                sold_on,
                use_by: ServiceDay(sold_on.0.saturating_add_unsigned(within)),
                days: pass.days,
                once_per_day: pass.once_per_day,
                from_sale: pass.from_sale,
                first_entry: None,
            },
        };
        Some(IssuedPass {
            line,
            good,
            view,
            row: PassStateId {
                edition: pass.edition,
                sold_on,
                pass: view.id.into(),
            },
            sold_at,
            venues: pass.venues,
            offset_minutes: booking.offset_minutes(),
        })
    })
}

/// Adds the tickets of passes to the views of a booking's goods.
pub(crate) fn add_views(id: RecordId, booking: &Booking, mut goods: Vec<GoodView>) -> Vec<GoodView> {
    for pass in issued(id, booking) {
        pass.show(&mut goods, pass.view);
    }
    goods
}
