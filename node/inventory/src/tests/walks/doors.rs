//! Walks at gates with products and doors: online, offline, waived, annulled and repeated.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use rotunda_booking::admission::{AdmissionView, Checkpoint, Direction, Scan, Verdict};
use rotunda_booking::catalogue::{Door, DoorValidity};
use rotunda_booking::command::{Channel, Operation};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::HOUR;

use super::Walk;
use super::museum::{definition, device_time, start_of};
use super::steps::Step;
use crate::admission::Footfall;
use crate::keys::Table;
use crate::queries;
use crate::tests::audit::table;

/// The only product and the door of each device.
const GATES: [(Option<&str>, Option<&str>); 5] = [
    (None, None),
    (None, Some("grounds")),
    (None, Some("palace")),
    (Some("tour"), Some("palace")),
    (None, Some("tower")),
];

/// Ticket, device, exit, and the minute by the device's clock.
type Attempt = (usize, u8, bool, i64);

#[derive(Clone, Debug)]
enum DoorStep {
    /// With whether staff let the visitor in.
    Online(Attempt, bool),
    Offline(Attempt),
    /// The number of an earlier step.
    Annul(u8),
    Other(Step),
}

fn attempt() -> impl Strategy<Value = Attempt> {
    let minute = prop_oneof![2870..2950i64, 2000..3900i64];
    (0..2usize, 0..5u8, prop::bool::weighted(0.2), minute)
}

fn steps() -> impl Strategy<Value = Vec<DoorStep>> {
    let step = prop_oneof![
        5 => (attempt(), prop::bool::weighted(0.1)).prop_map(|(attempt, let_in)| DoorStep::Online(attempt, let_in)),
        5 => attempt().prop_map(DoorStep::Offline),
        2 => (0..30u8).prop_map(DoorStep::Annul),
        2 => (0..200i64).prop_map(|later| DoorStep::Other(Step::Later(later))),
        3 => any::<bool>().prop_map(|restart| DoorStep::Other(Step::End(restart))),
    ];
    prop::collection::vec(step, 1..60)
}

/// Sells a ticket for `general`, and one for `tour`, which has re-entry and a third door. Each step has its scan number.
fn run(steps: impl Iterator<Item = (u8, DoorStep)>) -> Walk {
    let mut walk = Walk::new();
    walk.step(&Step::Hold {
        lines: vec![(0, 0, 1), (3, 0, 1)],
        channel: Channel::Web,
    });
    walk.end(false);
    walk.step(&Step::Confirm(0));
    walk.end(false);
    let doors = [
        ("grounds", DoorValidity::Day),
        ("palace", DoorValidity::Slot),
        ("tower", DoorValidity::Day),
    ];
    let doors = doors.map(|(id, valid)| Door {
        slug: id.to_owned(),
        name: id.to_owned(),
        texts: Default::default(),
        valid,
    });
    let mut venue = definition(0);
    for (product, count) in venue.products.iter_mut().zip([2, 3]) {
        product.doors = doors[..count].to_vec();
        product.early_entry_minutes = 0;
    }
    walk.queue(Operation::ImportVenue(Box::new(venue)));
    walk.end(false);
    walk.now = device_time(2890).0;
    for (number, step) in steps {
        let scan = |(ticket, device, exit, minute): Attempt| {
            let (product, door) = GATES[usize::from(device)];
            let checkpoint = Checkpoint {
                products: product.into_iter().map(str::to_owned).collect(),
                door: door.map(str::to_owned),
            };
            (
                Scan {
                    admit: walk.scan(ticket, device, number, exit),
                    at: device_time(minute),
                },
                checkpoint,
            )
        };
        match step {
            DoorStep::Online(attempt, let_in) => {
                let (scan, checkpoint) = scan(attempt);
                walk.queue(Operation::AdmitAt {
                    admit: Box::new(scan.admit),
                    checkpoint: Box::new(checkpoint),
                    let_in,
                    scanned_at: None,
                });
            }
            DoorStep::Offline(attempt) => {
                let scans = vec![scan(attempt)];
                walk.queue(Operation::MergeScansAt { scans });
            }
            DoorStep::Annul(earlier) => (0..5).for_each(|device| walk.step(&Step::Annul(device, earlier))),
            DoorStep::Other(step) => walk.step(&step),
        }
    }
    walk.end(false);
    walk
}

fn scans(walk: &Walk) -> [Vec<AdmissionView>; 2] {
    [0, 1].map(|n| {
        match queries::answer(
            &walk.first.rows,
            &Query::Ticket {
                ticket: walk.tickets[n],
            },
        )
        .unwrap()
        {
            Answer::Ticket(found) => found.scans,
            _ => panic!("a ticket is missing"),
        }
    })
}

/// Checks the verdict on each entry and the building's counts. Returns the verdicts that each door gave.
fn check(walk: &Walk) -> BTreeSet<(String, Verdict)> {
    let (mut reached, mut entered) = (BTreeSet::new(), 0);
    for (is_tour, scans) in [false, true].into_iter().zip(scans(walk)) {
        let (mut passed, mut is_inside) = (BTreeSet::new(), false);
        for scan in scans.iter().filter(|scan| scan.verdict != Verdict::Annulled) {
            if scan.direction == Direction::Exit {
                is_inside = false;
                continue;
            }
            let device: usize = scan.device["device-".len()..].parse().unwrap();
            assert!(
                is_tour || device < 3,
                "a gate stored another product's ticket: {scan:?}"
            );
            let door = GATES[device].1.unwrap_or("grounds");
            let may_return = is_tour && door == "grounds" && !is_inside;
            let is_used = passed.contains(door) && !may_return;
            assert_eq!(scan.verdict == Verdict::Duplicate, is_used, "{scan:?}");
            // The slot lasts from 11:00 to 11:30 local time.
            let window = if door == "palace" {
                0..HOUR / 2 + 1
            } else {
                -11 * HOUR..13 * HOUR
            };
            let is_in_time = window.contains(&(scan.at.0 - start_of(0).0));
            assert_eq!(scan.verdict == Verdict::Accepted, is_in_time && !is_used, "{scan:?}");
            if scan.verdict.is_accepted() {
                passed.insert(door);
                entered += u32::from(!std::mem::replace(&mut is_inside, true));
            }
            reached.insert((door.to_owned(), scan.verdict));
        }
    }
    let hours = table::<Footfall>(&walk.first.rows, Table::Footfall).into_iter();
    assert_eq!(
        hours
            .flat_map(|(_, hour)| hour.0)
            .map(|counts| counts.entered)
            .sum::<u32>(),
        entered
    );
    reached
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, ..ProptestConfig::default() })]

    #[test]
    fn each_door_admits_once_and_the_building_counts_a_visitor_once(steps in steps()) {
        check(&run((0..).zip(steps)));
    }

    #[test]
    fn uploads_from_doors_may_be_reversed_and_repeated(attempts in prop::collection::vec(attempt(), 1..20)) {
        let steps: Vec<_> = (0..).zip(attempts.into_iter().map(DoorStep::Offline)).collect();
        let result = |walk: Walk| (scans(&walk), table::<Footfall>(&walk.first.rows, Table::Footfall));
        let reversed = run(steps.iter().rev().chain(&steps).cloned());
        prop_assert_eq!(result(run(steps.into_iter())), result(reversed));
    }
}

/// Without this test, the walks above would also pass if every scan had the wrong product.
#[test]
fn walks_reach_each_verdict_of_a_door() {
    let mut runner = TestRunner::deterministic();
    let mut reached = BTreeSet::new();
    for _ in 0..64 {
        reached.extend(check(&run((0..).zip(steps().new_tree(&mut runner).unwrap().current()))));
    }
    for (door, untimely) in [
        ("grounds", Verdict::WrongDay),
        ("palace", Verdict::OutsideWindow),
        ("palace", Verdict::Waived),
        ("tower", Verdict::WrongDay),
    ] {
        for verdict in [Verdict::Accepted, Verdict::Duplicate, untimely] {
            assert!(reached.contains(&(door.to_owned(), verdict)), "{reached:?}");
        }
    }
}
