//! The catalogue of each venue: its import, its edits and its rows. [`rotunda_booking::catalogue`] has the types, and
//! validates them before a command is proposed.

mod cache;
pub(crate) mod edit_catalogue;
pub(crate) mod import_venue;
mod read;
mod rows;
#[cfg(test)]
mod script;

pub(crate) use self::cache::Catalogues;
pub(crate) use self::read::venue_answer;
pub use self::read::venues;
pub(crate) use self::rows::{Catalogue, CatalogueRow, VenueRow, read_catalogue};
