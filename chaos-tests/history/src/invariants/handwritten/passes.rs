//! Logs with a pass for two days.

use rotunda_booking::admission::{Admit, Checkpoint, Direction, Verdict};
use rotunda_booking::catalogue::PassEntries;
use rotunda_booking::command::{Channel, Command, Entry, HoldExtras, HoldRequest, Operation, Rules};
use rotunda_booking::goods::GoodRequest;
use rotunda_booking::outcome::{BookingView, Outcome};
use rotunda_booking::passes::{FirstEntry, PassCommand, PassFacts, PassOutcome, PassScan, PassView};
use rotunda_booking::time::{DAY, ServiceDay, Timestamp};
use rotunda_inventory::rows::MapRows;
use rotunda_inventory::{Inventory, Limits};

use super::log_builder::{LogBuilder, VENUE, definition};
use crate::invariants::admission::Admission;
use crate::invariants::{Evidence, Invariant};
use crate::lines::{Op, OpKind};
use crate::messages::{OpRequest, OpResponse};
use crate::samples;

/// A log with the product's own replies, which a test may falsify.
struct Log {
    log: LogBuilder,
    inventory: Inventory,
    rows: MapRows,
}

impl Log {
    /// The building has room for one visitor.
    fn new(entries: PassEntries) -> (Self, BookingView, [PassView; 2]) {
        let mut log = Self {
            log: LogBuilder::default(),
            inventory: Inventory::new(Limits::default()),
            rows: MapRows::new(),
        };
        let mut venue = definition(1, None);
        venue.goods = vec![samples::pass(entries, &["house".to_owned()])];
        let goods = vec![GoodRequest {
            good: venue.goods[0].slug.clone(),
            quantity: 2,
            amount: None,
        }];
        log.apply(0, Operation::ImportVenue(Box::new(venue)), |_| {});
        let request = HoldRequest {
            secret: 1,
            channel: Channel::Web,
            lines: Vec::new(),
        };
        let extras = Box::new(HoldExtras {
            goods,
            ..HoldExtras::default()
        });
        let Outcome::Booking(held) = log.apply(0, Operation::hold(request, Some(extras)), |_| {}) else {
            panic!("not held")
        };
        let confirm = Operation::Confirm {
            booking: held.id,
            nonce: 1,
            payment: None,
        };
        let Outcome::Booking(sold) = log.apply(0, confirm, |_| {}) else {
            panic!("not sold")
        };
        let passes = [0, 1].map(|n| sold.goods[n].pass.unwrap());
        (log, sold, passes)
    }

    fn apply(&mut self, day: i64, operation: Operation, falsify: impl FnOnce(&mut Outcome)) -> Outcome {
        let command = Command {
            key: None,
            fingerprint: 0,
            venue: VENUE,
            actor: None,
            operation: operation.clone(),
        };
        let entry = Entry {
            rules: Rules::NEWEST,
            stamp: Timestamp(day * DAY),
            commands: vec![command],
        };
        let mut outcome = self
            .inventory
            .apply(&mut self.rows, self.log.index + 1, &entry)
            .unwrap()
            .remove(0)
            .outcome;
        self.rows.commit();
        falsify(&mut outcome);
        self.log.append(day * DAY, operation, outcome.clone());
        outcome
    }

    /// A scan that the log and the gate see as accepted, whatever the rules say.
    fn admit(&mut self, day: i64, pass: PassView) {
        let admit = Admit {
            ticket: pass.id,
            gate: "main".to_owned(),
            device: "one".to_owned(),
            device_seq: self.log.index,
            direction: Direction::Entry,
        };
        let request = OpRequest::of_operation(&Operation::Admit(admit.clone()));
        let mut op = Op::new("gate", OpKind::Other, request, 0);
        let pass = PassFacts {
            good: "pass".to_owned(),
            products: Vec::new(),
            sold_at: Timestamp(0),
            pax: 1,
            validity: pass.validity,
            void: false,
            used: false,
        };
        let scan = PassScan {
            admit,
            checkpoint: Checkpoint::default(),
            let_in: false,
            scanned_at: None,
            offset_minutes: 0,
            past_midnight: false,
            pass,
        };
        self.apply(day, Operation::Pass(PassCommand::Scan(Box::new(scan))), |outcome| {
            let Outcome::Pass(PassOutcome::Scanned(scanned)) = outcome else {
                panic!("{outcome:?}")
            };
            scanned.scan.verdict = Verdict::Accepted;
            op.response = Some(OpResponse::of_outcome(&Outcome::Admission(scanned.scan.clone())));
        });
        self.log.saved.operations.push(op);
    }

    /// A report that the issuer takes as the first day, whatever the rules say.
    fn record(&mut self, pass: PassView, day: i32, revision: u64) {
        let (ticket, day) = (pass.id, Some(ServiceDay(day)));
        let entry = FirstEntry {
            venue: VENUE,
            day,
            revision,
        };
        self.apply(0, Operation::Pass(PassCommand::Record { ticket, entry }), |outcome| {
            let Outcome::Pass(PassOutcome::Recorded(record)) = outcome else {
                panic!("{outcome:?}")
            };
            record.pass.validity.first_entry = day;
        });
    }

    fn findings(&self) -> String {
        let verdict = Admission.check(&Evidence::new(&self.log.saved).unwrap());
        verdict.findings.into_iter().map(|finding| finding.text).collect()
    }
}

#[test]
fn entry_that_a_pass_does_not_permit_is_found() {
    for (entries, (day, pass), expected) in [
        (PassEntries::OncePerDay, (1, 0), ""),
        (PassEntries::OncePerVenue, (1, 0), "Duplicate"),
        (PassEntries::OncePerDay, (0, 0), "Duplicate"),
        (PassEntries::OncePerDay, (2, 0), "WrongDay"),
        (PassEntries::OncePerDay, (3, 1), "WrongDay"),
        (PassEntries::OncePerDay, (0, 1), "BuildingFull"),
    ] {
        let (mut log, _, passes) = Log::new(entries);
        log.admit(0, passes[0]);
        log.admit(day, passes[pass]);
        let found = log.findings();
        assert!(
            found.contains(expected) && found.is_empty() == expected.is_empty(),
            "{expected}: {found}"
        );
    }
}

#[test]
fn first_day_from_an_outdated_report_is_found() {
    let (mut log, _, [pass, _]) = Log::new(PassEntries::OncePerVenue);
    log.record(pass, 0, 2);
    assert_eq!(log.findings(), "");
    log.record(pass, 1, 1);
    assert!(log.findings().contains("the issuer's first day"));
}

#[test]
fn refund_of_a_pass_that_has_admitted_is_found() {
    for (is_reported, expected) in [(true, "a used pass"), (false, "refunded as unused")] {
        let (mut log, mut sold, [pass, _]) = Log::new(PassEntries::OncePerVenue);
        log.admit(0, pass);
        if is_reported {
            log.record(pass, 0, 1);
        }
        assert_eq!(log.findings(), "");
        sold.goods[0].pass.as_mut().unwrap().status = rotunda_booking::outcome::TicketStatus::Void;
        let cancel = Operation::Cancel {
            booking: sold.id,
            lines: vec![64],
            payment: None,
        };
        log.apply(0, cancel, |outcome| *outcome = Outcome::Booking(sold));
        assert!(log.findings().contains(expected), "{}", log.findings());
    }
}
