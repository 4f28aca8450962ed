//! Terms of refund and change as the API shows them.

use rotunda_booking::catalogue::TermStep;
use serde::Serialize;
use utoipa::ToSchema;

use crate::views::Money;

/// The terms on which a buyer cancels or changes tickets.
#[derive(Debug, Serialize, ToSchema)]
#[serde(untagged)]
#[schema(as = Terms)]
pub enum TermsView {
    /// `never`.
    Never(&'static str),
    /// Deadlines, the earliest first. The first that has not passed counts; after the last the buyer is refused.
    Steps(Vec<TermStepView>),
}

/// The fee until one deadline.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TermStep)]
pub struct TermStepView {
    /// The deadline, in hours before the start of the slot.
    until_hours_before: u32,
    /// The fee for each unit.
    fee: Money<'static>,
    /// A further fee, in hundredths of a percent of the price.
    fee_basis_points: u32,
}

impl TermsView {
    /// The view of these steps.
    pub fn new(steps: &[TermStep], currency: &str) -> Self {
        let view = |step: &TermStep| TermStepView {
            until_hours_before: step.until_hours_before,
            fee: Money::owned(step.fee, currency),
            fee_basis_points: step.fee_basis_points,
        };
        match steps {
            [] => Self::Never("never"),
            _ => Self::Steps(steps.iter().map(view).collect()),
        }
    }
}
