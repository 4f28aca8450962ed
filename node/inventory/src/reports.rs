//! Reports for managers. They only read the rows of other features.

mod read;

pub(crate) use self::read::{footfall, no_shows, payments, sales};
