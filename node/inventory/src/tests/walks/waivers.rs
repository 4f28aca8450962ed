//! Walks around the end of a ticket's window, in which staff let visitors in at online and offline gates. Waivers are
//! repeated, annulled, and uploaded again as ordinary scans.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use rotunda_booking::admission::Verdict;
use rotunda_booking::command::{Channel, Operation};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};

use super::Walk;
use super::museum::device_time;
use super::steps::{Step, device_minute};
use crate::queries;

/// The device whose scans are all waivers. The other devices send none.
const STAFF: u8 = 2;

/// Thirteen hours as a [`Step::Later`]: afterwards every ticket is for another day.
const NEXT_DAY: i64 = 13 * 60 * 6;

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let scan = |devices| (0..4usize, devices, 0..20u8, prop::bool::weighted(0.2));
    let (ordinary, staff) = (|| scan(0..STAFF), || scan(STAFF..STAFF + 1));
    let steps = prop_oneof![
        3 => ordinary().prop_map(|(ticket, device, number, exit)| vec![Step::Admit(ticket, device, number, exit)]),
        3 => (ordinary(), device_minute()).prop_map(|((ticket, device, number, exit), minute)| {
            vec![Step::Merge(vec![(ticket, device, number, exit, minute)])]
        }),
        2 => staff().prop_map(|(ticket, device, number, exit)| vec![Step::Waive(ticket, device, number, exit, None)]),
        // An upload as a router stores it. The gate may have sent the same scan online before, without a response.
        4 => (staff(), device_minute(), any::<bool>()).prop_map(|((ticket, device, number, exit), minute, was_sent)| {
            let online = was_sent.then_some(Step::Waive(ticket, device, number, exit, None));
            let upload = [
                Step::Waive(ticket, device, number, exit, Some(minute)),
                Step::Merge(vec![(ticket, device, number, exit, minute)]),
            ];
            online.into_iter().chain(upload).collect()
        }),
        6 => (0..=STAFF, 0..20u8).prop_map(|(device, number)| vec![Step::Annul(device, number)]),
        2 => (0..1000usize).prop_map(|choice| vec![Step::Again(choice)]),
        2 => prop_oneof![9 => 0..48i64, 1 => Just(NEXT_DAY)].prop_map(|later| vec![Step::Later(later)]),
        4 => prop::bool::weighted(0.2).prop_map(|restart| vec![Step::End(restart)]),
    ];
    prop::collection::vec(steps, 1..80).prop_map(|steps| steps.concat())
}

/// Sells two tickets without re-entry and two with, and runs the steps from five minutes before their window ends.
fn run(steps: &[Step]) -> Walk {
    let mut walk = Walk::new();
    walk.step(&Step::Hold {
        lines: vec![(0, 0, 2), (3, 0, 2)],
        channel: Channel::Web,
    });
    walk.end(false);
    walk.step(&Step::Confirm(0));
    walk.end(false);
    assert_eq!(walk.tickets.len(), 4);
    walk.now = device_time(2925).0;
    for step in steps {
        walk.step(step);
    }
    walk.end(false);
    walk
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, ..ProptestConfig::default() })]

    #[test]
    fn a_waiver_is_never_refused_for_its_time_and_waives_no_other_scan(steps in steps()) {
        let walk = run(&steps);
        for &ticket in &walk.tickets {
            let Answer::Ticket(found) = queries::answer(&walk.first.rows, &Query::Ticket { ticket }).unwrap() else {
                panic!("a ticket is missing")
            };
            for scan in &found.scans {
                let impossible: &[Verdict] = if scan.device == format!("device-{STAFF}") {
                    &[Verdict::OutsideWindow, Verdict::WrongDay, Verdict::BuildingFull]
                } else {
                    &[Verdict::Waived]
                };
                prop_assert!(!impossible.contains(&scan.verdict), "{scan:?}");
            }
        }
    }
}

/// Without this test, the walk above would also pass if no waiver ever admitted a visitor.
#[test]
fn walks_reach_waived_and_duplicate_scans_online_and_offline() {
    let mut runner = TestRunner::deterministic();
    let mut reached = BTreeSet::new();
    for _ in 0..32 {
        let walk = run(&steps().new_tree(&mut runner).unwrap().current());
        for (command, reply) in walk.first_replies.values() {
            if let (Operation::Waive { scanned_at, .. }, Outcome::Admission(view)) =
                (&command.operation, &reply.outcome)
            {
                reached.insert((scanned_at.is_some(), view.verdict.as_str()));
            }
        }
    }
    for is_offline in [false, true] {
        for verdict in ["waived", "accepted", "duplicate"] {
            assert!(reached.contains(&(is_offline, verdict)), "{reached:?}");
        }
    }
}
