//! Corrupts the booking fees of the model cluster's third venue.

use rotunda_booking::outcome::BookingView;

use super::{Evidence, Plan, Ruling, SplitMix64, Step, change_booking, history, plan, verdicts};
use crate::invariants::fees::kept;

fn has_fees(step: &Step, operation: &str) -> bool {
    step.command.operation.name() == operation
        && step.effect().is_some()
        && step.booking_after().is_some_and(|view| kept(view) > 0)
}

#[test]
fn wrong_fees_are_found() {
    /// Words of the finding, the step, and its corruption.
    type Case = (&'static str, fn(&Step) -> bool, fn(&mut BookingView));
    let cases: [Case; 4] = [
        (
            "a hold has the fees",
            |step| has_fees(step, "hold"),
            |view| drop(view.goods.pop()),
        ),
        (
            "confirm changed the fees",
            |step| has_fees(step, "confirm"),
            |view| view.goods.clear(),
        ),
        (
            "cancel changed the fees",
            |step| has_fees(step, "cancel"),
            |view| view.goods[0].cancelled = true,
        ),
        (
            "rebook changed the fees",
            |step| has_fees(step, "rebook"),
            |view| view.goods.extend_from_within(..),
        ),
    ];
    let sound = history(Plan { shards: 3, ..plan(1) });
    for verdict in verdicts(&sound) {
        assert_ne!(verdict.ruling(), Ruling::Violated, "{verdict:#?}");
    }
    let evidence = Evidence::new(&sound).unwrap();
    for (words, matches, corrupt) in cases {
        let mut saved = sound.clone();
        change_booking(&evidence, &mut saved, &mut SplitMix64::new(1), matches, |view, _| {
            corrupt(view)
        })
        .expect(words);
        let findings = verdicts(&saved)
            .into_iter()
            .find(|verdict| verdict.id == "I7")
            .unwrap()
            .findings;
        assert!(
            findings.iter().any(|finding| finding.text.contains(words)),
            "{words}: {findings:?}"
        );
    }
}
