//! Checks the days of a bundle's visits against its `dates` and `within_days`, for a new order and for an exchange. The
//! router does this, because no shard sees the slots of all museums.

use rotunda_booking::catalogue::BundleDefinition;
use rotunda_booking::command::LineRequest;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::OrderView;
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::time::Timestamp;
use rotunda_front::call::Call;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::venue_clock::{VenueClock, unknown_zone};

use super::read_legs;

/// Checks visits, each a venue and the start of a slot. `pointer` gives the place of a visit in the request.
pub(super) async fn check(
    call: &Call,
    bundle: &BundleDefinition,
    visits: &[(VenueNo, Timestamp)],
    pointer: impl Fn(usize) -> String,
) -> Result<(), Problem> {
    if !has_limits(bundle) {
        return Ok(());
    }
    let mut days = Vec::with_capacity(visits.len());
    for (n, (venue, start)) in visits.iter().enumerate() {
        // Not by the offset in the slot's id, which the buyer can choose. The shard refuses what has no day.
        if let Some(catalogue) = call.catalogue_of(*venue).await? {
            let definition = &catalogue.definition;
            let clock = VenueClock::of(definition).ok_or_else(|| unknown_zone(&definition.slug))?;
            days.extend(clock.service_day(*start).map(|day| (day, n)));
        }
    }
    let (Some(&(first, earliest)), Some(&(last, latest))) = (days.iter().min(), days.iter().max()) else {
        return Ok(());
    };
    if !bundle.dates.allows(first) {
        let detail = format!("The first visit of this bundle cannot be on {first}. GET /v1/bundles lists its `dates`.");
        return Err(
            Problem::new(Code::OutsideBundleDates, detail).issue(pointer(earliest), "not on the bundle's dates")
        );
    }
    let span = i64::from(last.0 - first.0) + 1;
    if let Some(allowed) = bundle.within_days.filter(|allowed| span > i64::from(*allowed)) {
        let detail = format!(
            "The visits from {first} to {last} span {span} days, and the bundle allows {allowed}. Choose slots that are \
             closer together."
        );
        return Err(
            Problem::new(Code::OutsideBundleDates, detail).issue(pointer(latest), "too far from the other visits")
        );
    }
    Ok(())
}

/// Checks the visits that an order would have with `lines` at `venue`. Staff may move tickets to any day.
pub(super) async fn check_exchange(
    call: &Call,
    order: &OrderView,
    venue: VenueNo,
    lines: &[LineRequest],
    pointer: &str,
) -> Result<(), Problem> {
    let Some(id) = order.order.bundle.as_ref().filter(|_| !call.caller.role().is_staff()) else {
        return Ok(());
    };
    let Some(catalogue) = call.catalogue_of(venue).await? else {
        return Ok(());
    };
    let bundles = &catalogue.definition.checkout.bundles;
    let Some(bundle) = bundles.iter().find(|known| known.slug == *id && has_limits(known)) else {
        return Ok(());
    };
    let mut visits: Vec<_> = lines.iter().map(|line| (venue, line.slot.start)).collect();
    for other in read_legs(call, order).await? {
        let remaining = other.lines.iter().filter(|line| !line.cancelled);
        if other.id.venue == venue {
            // A retry finds its exchange done, and must get the stored answer although the limits may have changed.
            if remaining
                .map(|line| line.slot.start)
                .eq(lines.iter().map(|line| line.slot.start))
            {
                return Ok(());
            }
        } else if other.status != BookingStatus::Cancelled {
            visits.extend(remaining.map(|line| (other.id.venue, line.slot.start)));
        }
    }
    visits.dedup();
    check(call, bundle, &visits, |_| pointer.to_owned()).await
}

fn has_limits(bundle: &BundleDefinition) -> bool {
    bundle.within_days.is_some() || !bundle.dates.0.is_empty()
}
