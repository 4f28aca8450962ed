//! Edit catalogue: an import that happens only if the venue still has the catalogue that was edited. Of two concurrent
//! edits, the first one in the log wins.

use rotunda_booking::catalogue;
use rotunda_booking::command::CatalogueEdit;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};

use super::import_venue::import_venue;
use crate::machine::{CommandError, Transaction};

pub(crate) fn edit_catalogue(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    edit: &CatalogueEdit,
) -> Result<Outcome, CommandError> {
    let current = transaction.known_catalogue(venue)?.row.revision;
    // If the catalogue is already as the edit wants it, nobody's change is lost. A retry with a new key ends here.
    if current != edit.expected && current != catalogue::revision(&edit.definition) {
        let detail = "the catalogue has changed since it was read; read it again and repeat the edit";
        return Err(Refusal::new(RefusalCode::CatalogueChanged, detail).into());
    }
    import_venue(transaction, venue, &edit.definition)
}
