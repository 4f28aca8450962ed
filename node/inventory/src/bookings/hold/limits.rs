//! Checks a hold or an exchange against channels, notice, release, kept places and stock. Only catalogues with
//! [`Catalogue::has_limits`] get here.

use rotunda_booking::catalogue::Channels;
use rotunda_booking::command::{Channel, HoldExtras};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::RefusalCode;

use super::{Problems, ResolvedLine, Selection};
use crate::bookings::{Booking, Line};
use crate::catalogue::Catalogue;
use crate::limits::{self, stock};
use crate::machine::{CommandError, Transaction};
use crate::rows::RowsError;
use crate::slots::{PoolRows, SlotId, pools};

/// On whose behalf places are requested.
pub(crate) struct Applicant<'a> {
    /// The channel whose limits apply.
    channel: Channel,
    /// A further channel whose products, units and kept places are permitted.
    also: Channel,
    /// In an exchange: the booking, and the hold of its new places. No limit refuses what one of them has already.
    bookings: [Option<&'a Booking>; 2],
}

impl<'a> Applicant<'a> {
    /// Staff exchange as the counter does. A buyer gains nothing from a booking that staff have made.
    pub(crate) fn of_exchange(booking: &'a Booking, held: Option<&'a Booking>, by_staff: bool) -> Self {
        let (channel, also) = match booking.channel {
            sold_in if by_staff => (Channel::Counter, sold_in),
            sold_in if sold_in.is_staff() => (Channel::Web, Channel::Web),
            sold_in => (sold_in, sold_in),
        };
        Self {
            channel,
            also,
            bookings: [Some(booking), held],
        }
    }

    /// The places in a slot that each of the bookings has, of one unit or of all.
    fn places(&self, slot: SlotId, unit: Option<u16>) -> impl Iterator<Item = (Channel, u32)> {
        let counts = move |line: &&Line| {
            (line.product, line.start) == (slot.product, slot.start) && unit.is_none_or(|unit| unit == line.unit)
        };
        self.bookings.into_iter().flatten().map(move |booking| {
            let lines = booking.remaining_lines().map(|(_, line)| line).filter(counts);
            (booking.channel, lines.map(|line| line.places()).sum())
        })
    }

    fn has(&self, slot: SlotId, unit: Option<u16>) -> u32 {
        self.places(slot, unit).map(|(_, places)| places).max().unwrap_or(0)
    }
}

impl Selection<'_> {
    /// Checks the lines and goods of a new hold.
    #[cold]
    pub(super) fn check_limits_of_hold(
        &self,
        transaction: &mut Transaction<'_>,
        catalogue: &Catalogue,
        venue: VenueNo,
        channel: Channel,
        extras: Option<&HoldExtras>,
    ) -> Result<(), CommandError> {
        let applicant = Applicant {
            channel,
            also: channel,
            bookings: [None; 2],
        };
        self.check_limits(transaction, catalogue, &applicant)?;
        let Some(extras) = extras else { return Ok(()) };
        let day = stock::day_of_goods(&self.demands, self.now, extras.offset_minutes);
        stock::check(transaction, catalogue, venue, extras, day)
    }

    /// Counts the places and goods of a new hold.
    #[cold]
    pub(super) fn take_limited(
        &self,
        transaction: &mut Transaction<'_>,
        catalogue: &Catalogue,
        venue: VenueNo,
        booking: &mut Booking,
    ) -> Result<(), RowsError> {
        let day = stock::day_of_goods(&self.demands, self.now, booking.offset_minutes());
        stock::assign_pools(catalogue, booking, day);
        limits::take(transaction, catalogue, venue, booking)
    }

    /// Checks the lines. It comes before [`Selection::check_pools`], whose refusal would offer kept places. The slots
    /// of the demands and `pools` are without the places that the applicant returns.
    pub(crate) fn check_limits(
        &self,
        pools: &mut impl PoolRows,
        catalogue: &Catalogue,
        applicant: &Applicant<'_>,
    ) -> Result<(), CommandError> {
        self.check_channels(applicant)?;
        let [mut late, mut unreleased, mut short]: [Problems; 3] = Default::default();
        let is_visitor = !applicant.channel.is_staff();
        for (number, line) in self.lines.iter().enumerate() {
            let (own, offer) = (applicant.has(line.id, None), &line.product.offer);
            let Some(position) = self
                .demands
                .iter()
                .position(|demand| demand.id == line.id && demand.places > own)
            else {
                continue;
            };
            let demand = &self.demands[position];
            let mut limits = limits::of_slot(line.product, line.id.start, &demand.slot, self.now);
            for (channel, returned) in applicant.places(line.id, None) {
                limits.taken[channel as usize] = limits.taken[channel as usize].saturating_sub(returned);
            }
            let left_for = |channel| limits.left_for(offer, channel, demand.slot.capacity(), demand.slot.used());
            let left = left_for(applicant.channel).max(left_for(applicant.also));
            if is_visitor && limits.is_too_late {
                late.add(
                    number,
                    None,
                    format!("needs a notice of {} hours", offer.min_notice_hours),
                );
            } else if is_visitor && limits.released_basis_points == 0 {
                unreleased.add(number, None, "no places are released");
            } else if demand.places > left {
                let free = pools::free_places(pools, catalogue.definition.building_capacity, &self.demands, position)?;
                let left = left.max(own).min(free.left) / line.pax.max(1);
                short.add(number, Some(left), format!("{left} left"));
            }
        }
        late.refuse_if_any(
            RefusalCode::NoticeTooShort,
            "the slot begins too soon to be booked; choose a later one, or ask the venue",
        )?;
        unreleased.refuse_if_any(
            RefusalCode::NotOnSale,
            "the slot's sale has not begun; see its on_sale_at in availability",
        )?;
        short.refuse_if_any(
            RefusalCode::SoldOut,
            "not enough places are on sale in this channel; see what is left for each line",
        )?;
        Ok(())
    }

    fn check_channels(&self, applicant: &Applicant<'_>) -> Result<(), CommandError> {
        let excludes = |channels: Channels| !channels.allows(applicant.channel) && !channels.allows(applicant.also);
        let mut problems = Problems::default();
        for (number, line) in self.lines.iter().enumerate() {
            let conditions = [
                (&line.product.slug, line.product.offer.channels),
                (&line.unit.slug, line.unit.rules.channels),
            ];
            let Some((what, channels)) = conditions.into_iter().find(|(_, channels)| excludes(*channels)) else {
                continue;
            };
            let is_same = |other: &&ResolvedLine<'_>| (other.id, other.unit_number) == (line.id, line.unit_number);
            let wanted: u32 = self
                .lines
                .iter()
                .filter(is_same)
                .map(|same| same.request.quantity * same.pax)
                .sum();
            if wanted > applicant.has(line.id, Some(line.unit_number)) {
                problems.add(
                    number,
                    None,
                    format!("{what} is sold only through: {}", channels.names().join(", ")),
                );
            }
        }
        let detail =
            "a product or unit is not sold through this channel; choose another one, or see the lines for its channels";
        Ok(problems.refuse_if_any(RefusalCode::WrongChannel, detail)?)
    }
}
