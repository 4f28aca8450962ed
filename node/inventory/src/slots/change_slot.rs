//! Change slot: sets the capacity of a slot by hand, or closes and reopens it. A capacity below the number of sold
//! places stops sales and cancels no booking.

use rotunda_booking::command::SlotChange;
use rotunda_booking::ids::{SlotRef, VenueNo};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};

use super::pools;
use super::rows::SlotId;
use crate::machine::{CommandError, Transaction};
use crate::outbox;

pub(crate) fn change_slot(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    slot: &SlotRef,
    change: SlotChange,
) -> Result<Outcome, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    let position = catalogue
        .product(&slot.product)
        .ok_or_else(|| Refusal::new(RefusalCode::UnknownProduct, "the venue has no such product"))?;
    let id = SlotId {
        venue,
        product: catalogue.product_numbers[position],
        start: slot.start,
    };
    let before = transaction
        .slot(id)?
        .filter(|stored| stored.offset_minutes == slot.offset_minutes)
        .ok_or_else(|| {
            Refusal::new(
                RefusalCode::UnknownSlot,
                "there is no such slot; look it up in availability",
            )
        })?;
    let mut after = before;
    match change {
        SlotChange::Capacity(capacity) => {
            after.operator_capacity = Some(capacity);
            after.update_lowered();
        }
        SlotChange::Closed(closed) => after.closed = closed,
    }
    if after != before {
        transaction.set_slot(id, Some(after))?;
        outbox::emit_slot_event(transaction, id);
    }
    let definition = &catalogue.definition;
    let (building, product, now) = (
        definition.building_capacity,
        &definition.products[position],
        transaction.now,
    );
    Ok(Outcome::SlotChanged(pools::slot_view(
        transaction,
        building,
        product,
        (id, after),
        now,
    )?))
}
