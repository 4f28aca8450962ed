//! Passes. `sale` and `issuer` have the rules of the venue that sells a pass, `gate` and `visit` those of the venue that
//! scans it. [`rotunda_booking::passes`] has the types, and says how the two work together.

mod gate;
mod issuer;
mod read;
mod rows;
mod sale;
mod visit;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::passes::{PassCommand, PassOutcome};
use rotunda_booking::reference::Reference;

pub(crate) use self::gate::{annul, footfall_name};
pub(crate) use self::issuer::{must_be_unused, void};
pub(crate) use self::read::{answer, apply_entries, payloads};
pub(crate) use self::rows::{PassCounts, PassDays, PassEdition, PassState};
pub(crate) use self::sale::{SoldPass, add_views, issue, publish};
pub(crate) use self::visit::PassVisit;
use crate::machine::{CommandError, Transaction};

#[cold]
pub(crate) fn apply(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    command: &PassCommand,
) -> Result<Outcome, CommandError> {
    Ok(Outcome::Pass(match command {
        PassCommand::Scan(scan) => PassOutcome::Scanned(Box::new(gate::scan(transaction, venue, scan)?)),
        PassCommand::Record { ticket, entry } => {
            PassOutcome::Recorded(Box::new(issuer::record(transaction, venue, *ticket, *entry)?))
        }
    }))
}

/// The audit log's text about a command. The issuer may be another venue, so the reference begins with `PASS`.
pub(crate) fn about_pass(command: &PassCommand) -> String {
    match command {
        PassCommand::Scan(scan) => format!("{} {}", &*Reference::new("pass", scan.admit.ticket.seq), scan.pass.good),
        PassCommand::Record { .. } => String::new(),
    }
}
