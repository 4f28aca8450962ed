//! Where and how long a pass admits. A pass is a good, because it takes no slot.

use super::choice::choice;
use crate::codec::wire::Wire;

choice! {
    /// How often a pass admits.
    PassEntries {
        /// Once at each venue.
        OncePerVenue = 0, "once_per_venue";
        /// Once a day at each venue.
        OncePerDay = 1, "once_per_day";
    }
}

choice! {
    /// The first of a pass's days.
    PassStart {
        /// The day of its first scan.
        FirstScan = 0, "first_scan";
        /// The day of its sale.
        Sale = 1, "sale";
    }
}

/// The settings of a good of kind `pass`.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct PassDefinition {
    /// Ids of the venues that admit it, sorted. Never empty: the default is the venue that sells it.
    pub venues: Vec<String>,
    /// Ids of the products at whose gates it admits, sorted; empty for all.
    pub products: Vec<String>,
    /// The first scan is at most this many days after the sale.
    pub use_within_days: u32,
    /// The number of consecutive local days on which it admits.
    pub days: u32,
    /// The first of those days.
    pub valid_from: PassStart,
    /// How often it admits.
    pub entries: PassEntries,
    /// Whether staff check a proof. Shown at the gate, not checked by the rules.
    pub id_required: bool,
    /// The number of persons whom one scan admits together.
    pub pax: u32,
}
