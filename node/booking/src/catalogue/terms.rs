//! The terms on which buyers cancel or change their tickets.

use super::{ProductDefinition, VenueDefinition};
use crate::codec::wire::Wire;

/// The terms of a venue or product. Each is a list of steps with the earliest deadline first; after the last deadline
/// the buyer is refused, so an empty list means never. `None` is the default: free until the slot begins.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct Terms {
    /// For cancelling.
    pub refund: Option<Vec<TermStep>>,
    /// For changing the visit.
    pub change: Option<Vec<TermStep>>,
}

/// The fee until one deadline.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub struct TermStep {
    /// The deadline, in hours before the start of the slot.
    pub until_hours_before: u32,
    /// The fee for each unit, in minor units.
    pub fee: i64,
    /// A further fee, as a share of the price.
    pub fee_basis_points: u32,
}

impl ProductDefinition {
    /// The terms that apply: the product's own, or else the venue's.
    #[must_use]
    pub fn terms_at(&self, venue: &VenueDefinition) -> Terms {
        Terms {
            refund: self.terms.refund.as_ref().or(venue.terms.refund.as_ref()).cloned(),
            change: self.terms.change.as_ref().or(venue.terms.change.as_ref()).cloned(),
        }
    }
}
