//! The terms of a booking as JSON.

use rotunda_booking::catalogue::TermStep;
use rotunda_booking::terms::ProductTerms;
use serde::Serialize;
use utoipa::ToSchema;

use crate::catalogue::terms::TermsView;

/// The terms on which the tickets of one product were sold. A missing rule means: free until the slot begins.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct BookedTerms<'a> {
    /// Product id.
    product: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    refund: Option<TermsView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<TermsView>,
}

impl<'a> BookedTerms<'a> {
    pub(crate) fn all(terms: &'a [ProductTerms], currency: &str) -> Vec<Self> {
        let view = |steps: &[TermStep]| TermsView::new(steps, currency);
        let all = terms.iter().map(|ProductTerms { product, terms }| Self {
            product,
            refund: terms.refund.as_deref().map(view),
            change: terms.change.as_deref().map(view),
        });
        all.collect()
    }
}
