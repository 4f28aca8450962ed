//! Validates terms of refund and change.

use super::fields::Report;
use crate::catalogue::bounds::{MAX_HOURS_BEFORE, MAX_STEPS};
use crate::catalogue::{TermStep, TermStepDescription, Terms, TermsDescription};

/// Validates the terms of the venue or product at `at`.
pub(super) fn terms(
    at: &str,
    refund: Option<&TermsDescription>,
    change: Option<&TermsDescription>,
    report: &mut Report,
) -> Terms {
    Terms {
        refund: refund.map(|terms| steps(&format!("{at}/refund"), terms, report)),
        change: change.map(|terms| steps(&format!("{at}/change"), terms, report)),
    }
}

fn steps(at: &str, terms: &TermsDescription, report: &mut Report) -> Vec<TermStep> {
    let mut steps = match terms {
        TermsDescription::Word(word) if word.eq_ignore_ascii_case("never") => return Vec::new(),
        TermsDescription::Word(_) => Vec::new(),
        TermsDescription::Step(one) => vec![step(at, one, report)],
        TermsDescription::Steps(all) => report.each(at, all, (MAX_STEPS, "deadlines"), step),
    };
    steps.sort_by_key(|step| std::cmp::Reverse(step.until_hours_before));
    if steps.is_empty() {
        report.add(at, "write never, or a deadline such as { until_hours_before: 24 }");
    } else if steps
        .windows(2)
        .any(|two| two[0].until_hours_before == two[1].until_hours_before)
    {
        report.add(at, "two entries have the same until_hours_before; remove one");
    }
    steps
}

fn step(at: &str, step: &TermStepDescription, report: &mut Report) -> TermStep {
    let [hours, fee, share] = [step.until_hours_before, step.fee, step.fee_basis_points].map(Option::unwrap_or_default);
    report.amount(format!("{at}/fee"), fee, 0);
    TermStep {
        until_hours_before: report.number(format!("{at}/until_hours_before"), hours, 0..=MAX_HOURS_BEFORE),
        fee,
        fee_basis_points: report.number(format!("{at}/fee_basis_points"), share, 0..=10_000),
    }
}
