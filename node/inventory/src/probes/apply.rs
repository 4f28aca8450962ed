//! Probe: a prober holds a place in the shard's reserve, or releases it. Every router has a prober, which regularly
//! tests whether each shard accepts bookings. The reserve is a few places in each shard that only probers use.
//!
//! A probe takes the same path as a booking (log, quorum, rows), but writes nothing that a venue could see: no record,
//! event or ledger line. Repeated or late probes change nothing.

use rotunda_booking::command::{Probe, ProbeStep};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};

use super::rows::{Prober, RESERVE_PLACES};
use crate::machine::{CommandError, Transaction};

/// A prober that sent nothing for this long, in log time, makes room for another one. Until then its place stays
/// reserved for it, even while it holds nothing.
const FORGOTTEN_AFTER_MS: i64 = 60_000;

pub(crate) fn probe(transaction: &mut Transaction<'_>, probe: Probe) -> Result<Outcome, CommandError> {
    let Probe { prober, turn, step } = probe;
    let now = transaction.now;
    let mut reserve = transaction.reserve()?;
    let is_active = |known: &Prober| now.0.saturating_sub(known.last_seen.0) < FORGOTTEN_AFTER_MS;
    reserve
        .probers
        .retain(|known| known.prober == prober || is_active(known));
    let found = reserve.probers.binary_search_by_key(&prober, |known| known.prober);
    let held = match (step, found) {
        // A new round replaces all earlier ones, whether or not they finished.
        (ProbeStep::Hold, Ok(position)) if reserve.probers[position].turn < turn => true,
        (ProbeStep::Hold, Ok(position)) => reserve.probers[position].held,
        (ProbeStep::Hold, Err(_)) if reserve.probers.len() >= RESERVE_PLACES => {
            let detail = "every place of the shard's reserve is taken by other probers; one is free when one of them has been silent for a minute";
            return Err(Refusal::new(RefusalCode::SoldOut, detail).into());
        }
        (ProbeStep::Hold, Err(_)) => true,
        (ProbeStep::Release, Ok(position)) if reserve.probers[position].turn > turn => reserve.probers[position].held,
        (ProbeStep::Release, _) => false,
    };
    match found {
        Ok(position) => {
            let known = &mut reserve.probers[position];
            (known.held, known.turn, known.last_seen) = (held, known.turn.max(turn), now);
        }
        Err(position) if held => reserve.probers.insert(
            position,
            Prober {
                prober,
                turn,
                held,
                last_seen: now,
            },
        ),
        // The prober was removed for its silence, so it has no place to release.
        Err(_) => {}
    }
    transaction.set_reserve(&reserve)?;
    Ok(Outcome::Probed { held })
}
