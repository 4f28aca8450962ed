//! Reports for managers. They only read the rows of other features.

mod journal;
mod read;

pub(crate) use self::journal::{day_of_payments, payments, sales, sales_rows};
pub(crate) use self::read::{footfall, no_shows};
