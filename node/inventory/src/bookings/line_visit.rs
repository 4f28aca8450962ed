//! Properties of the visit that a booking line is for: its slot, its service day, what its tickets allow, and whether
//! it matches a selection of visits.

use rotunda_booking::command::Visits;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::{DAY, MINUTE, ServiceDay, Timestamp};

use super::rows::Line;
use crate::admission::TicketTerms;
use crate::catalogue::Catalogue;
use crate::slots::{Slot, SlotId};

/// The slot of a line.
pub(crate) fn slot_of(venue: VenueNo, line: &Line) -> SlotId {
    SlotId {
        venue,
        product: line.product,
        start: line.start,
    }
}

/// What a ticket of this line allows. `slot` is `None` if the slot was removed, which can happen once it has no sales.
pub(crate) fn ticket_terms(catalogue: &Catalogue, line: &Line, slot: Option<&Slot>, void: bool) -> TicketTerms {
    let product = catalogue.product_of(line.product);
    let early = product.map_or(0, |product| product.early_entry_minutes);
    let late = product.map_or(0, |product| product.schedule.late_entry_minutes);
    let closes = product.and_then(|product| product.schedule.entry_closes(line.start));
    let re_entry = product.is_some_and(|product| product.re_entry);
    TicketTerms {
        from: Timestamp(line.start.0.saturating_sub(i64::from(early) * MINUTE)),
        until: closes.unwrap_or(slot.map_or(line.start, |slot| slot.end).plus_minutes(late.into())),
        re_entry,
        exits_unscanned: re_entry && catalogue.definition.exits_scanned == Some(false),
        void,
    }
}

/// The service day of a line. Without its slot, it is derived from the local start date.
pub(crate) fn day_of(line: &Line, slot: Option<&Slot>) -> ServiceDay {
    let local_day = (line.start.0 + i64::from(line.offset_minutes) * MINUTE).div_euclid(DAY);
    slot.map_or(ServiceDay(i32::try_from(local_day).unwrap_or(0)), |slot| slot.day)
}

/// Whether the line matches a selection of visits. `slot` is the line's slot, if it still exists.
pub(crate) fn matches_visits(catalogue: &Catalogue, visits: &Visits, line: &Line, slot: Option<&Slot>) -> bool {
    match visits {
        Visits::Day(day) => day_of(line, slot) == *day,
        Visits::Slot(slot) => slot.start == line.start && slot.product == catalogue.row.name(line.product),
        Visits::Dropped => is_dropped(catalogue, line, slot),
    }
}

/// Whether the catalogue no longer contains the line's slot or product, which it contained when the line was sold.
pub(crate) fn is_dropped(catalogue: &Catalogue, line: &Line, slot: Option<&Slot>) -> bool {
    slot.is_some_and(|slot| slot.dropped) || !catalogue.product_numbers.contains(&line.product)
}
