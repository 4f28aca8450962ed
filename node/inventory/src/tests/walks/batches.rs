//! Tests that offline gates may upload their scans later, in any order and repeatedly, with the same result.

use std::collections::BTreeMap;

use proptest::prelude::*;
use rotunda_booking::admission::Verdict;
use rotunda_booking::command::Channel;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::MINUTE;

use super::Walk;
use super::museum::start_of;
use super::steps::Step;
use crate::admission::Footfall;
use crate::keys::Table;
use crate::queries;
use crate::tests::audit::table;

/// The scans of one upload: ticket, device, number of the scan, exit, minutes by the device's clock.
type Batch = Vec<(usize, u8, u8, bool, i64)>;

/// Up to four uploads with scans of two tickets by three devices.
fn batches() -> impl Strategy<Value = Vec<Batch>> {
    let scan = (0..2usize, 0..3u8, 0..6u8, any::<bool>(), 2890..2950i64);
    prop::collection::vec(prop::collection::vec(scan, 1..4), 1..5)
}

/// All permutations of `count` items.
fn permutations(count: usize) -> Vec<Vec<usize>> {
    if count == 0 {
        return vec![Vec::new()];
    }
    let shorter = permutations(count - 1).into_iter();
    shorter
        .flat_map(|order| {
            (0..count).map(move |position| {
                let mut longer = order.clone();
                longer.insert(position, count - 1);
                longer
            })
        })
        .collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, ..ProptestConfig::default() })]

    #[test]
    fn scan_batches_give_the_same_result_in_every_order(
        mut batches in batches(),
        re_entry: bool,
        has_waivers: bool,
        repeat: usize,
    ) {
        // If a device reuses a scan number, the order matters, because the second scan is refused. Such scans are
        // removed here.
        let mut used = BTreeMap::new();
        for batch in &mut batches {
            batch.retain(|(ticket, device, number, exit, at)| {
                *used.entry((*device, *number)).or_insert((*ticket, *exit, *at)) == (*ticket, *exit, *at)
            });
        }
        // One batch is uploaded twice, as after a lost response.
        let repeated = batches[repeat % batches.len()].clone();
        batches.push(repeated);
        let mut first_result = None;
        for order in permutations(batches.len()) {
            let mut walk = Walk::new();
            let slot = if re_entry { 3 } else { 0 };
            walk.step(&Step::Hold { lines: vec![(slot, 0, 2)], channel: Channel::Web });
            walk.end(false);
            walk.step(&Step::Confirm(0));
            walk.end(false);
            walk.now = start_of(0).0 + 60 * MINUTE;
            for index in order {
                // Staff let in the visitors of scans with even numbers. A router stores these before the whole batch.
                for &(ticket, device, number, exit, minute) in &batches[index] {
                    if has_waivers && number.is_multiple_of(2) {
                        walk.step(&Step::Waive(ticket, device, number, exit, Some(minute)));
                    }
                }
                walk.step(&Step::Merge(batches[index].clone()));
                walk.end(false);
            }
            let tickets = walk.tickets.iter().map(|ticket| {
                let Answer::Ticket(found) = queries::answer(&walk.first.rows, &Query::Ticket { ticket: *ticket }).unwrap()
                else {
                    panic!("a ticket is missing")
                };
                let verdicts = found.scans.iter().map(|scan| (scan.device.clone(), scan.device_seq, scan.verdict));
                (found.ticket.status, verdicts.collect::<Vec<_>>())
            });
            let tickets: Vec<_> = tickets.collect();
            let accepted = tickets.iter().flat_map(|(_, scans)| scans).filter(|scan| scan.2 == Verdict::Accepted);
            let result = (tickets.clone(), accepted.count(), table::<Footfall>(&walk.first.rows, Table::Footfall));
            match &first_result {
                None => first_result = Some(result),
                Some(first_result) => prop_assert_eq!(first_result, &result),
            }
        }
    }
}
