//! Turns the steps of a walk into commands.

use rotunda_booking::admission::{Admit, Direction, Scan};
use rotunda_booking::catalogue;
use rotunda_booking::command::{CatalogueEdit, Command, HoldRequest, Operation, Payment, SlotChange};
use rotunda_booking::ids::{BookingId, TicketId};
use rotunda_booking::orders::OrderCommand;

use super::museum::{definition, device_time, plan, requests, slot_ref};
use super::steps::Step;
use super::{VENUE, Walk};

impl Walk {
    pub(super) fn booking(&self, choice: usize) -> BookingId {
        let unknown = BookingId {
            venue: VENUE,
            seq: 1 << 40,
            secret: 1,
        };
        if self.bookings.is_empty() {
            unknown
        } else {
            self.bookings[choice % self.bookings.len()]
        }
    }

    pub(super) fn scan(&self, choice: usize, device: u8, number: u8, exit: bool) -> Admit {
        let unknown = TicketId {
            venue: VENUE,
            seq: 1,
            number: 0,
            secret: 1,
        };
        let ticket = match self.tickets.len() {
            0 => unknown,
            count => self.tickets[choice % count],
        };
        Admit {
            ticket,
            gate: "gate".to_owned(),
            device: format!("device-{device}"),
            device_seq: u64::from(number),
            direction: if exit { Direction::Exit } else { Direction::Entry },
        }
    }

    pub(super) fn step(&mut self, step: &Step) {
        match step {
            Step::Hold { lines, channel } => {
                let lines = requests(lines);
                let secret = 1000 + self.sent.len() as u64;
                self.queue(Operation::Hold(HoldRequest {
                    secret,
                    channel: *channel,
                    lines,
                }));
            }
            Step::Extend(choice) => self.queue(Operation::Extend {
                booking: self.booking(*choice),
            }),
            Step::Confirm(choice) => {
                let booking = self.booking(*choice);
                self.queue(Operation::Confirm {
                    booking,
                    nonce: booking.secret * 3,
                    payment: random_payment(*choice),
                });
            }
            Step::Release(choice) => self.queue(Operation::Release {
                booking: self.booking(*choice),
            }),
            Step::Cancel(choice) => self.queue(Operation::Cancel {
                booking: self.booking(*choice),
                lines: Vec::new(),
                payment: random_payment(choice / 7),
            }),
            Step::CancelLines(choice, bits) => self.queue(Operation::Cancel {
                booking: self.booking(*choice),
                lines: (0..3).filter(|line| bits >> line & 1 == 1).collect(),
                payment: random_payment(choice / 7),
            }),
            Step::Terms(action, choice) => self.terms_act(*action, *choice),
            Step::Rebook(choice, lines) => {
                let nonce = self.sent.len() as u64;
                self.queue(Operation::Rebook {
                    booking: self.booking(*choice),
                    nonce,
                    lines: requests(lines),
                    payment: random_payment(choice / 7),
                });
            }
            Step::Admit(choice, device, number, exit) => {
                let admit = self.scan(*choice, *device, *number, *exit);
                self.queue(Operation::Admit(admit));
            }
            Step::LetIn(choice, device, number) => {
                let admit = self.scan(*choice, *device, *number, false);
                self.queue(Operation::LetIn(admit));
            }
            Step::Waive(choice, device, number, exit, minute) => self.queue(Operation::Waive {
                admit: self.scan(*choice, *device, *number, *exit),
                scanned_at: minute.map(device_time),
            }),
            Step::OpenDrawer(till, float) => self.queue(Operation::OpenDrawer {
                drawer: format!("till-{till}"),
                float: *float,
            }),
            Step::CloseDrawer(till, counted) => self.queue(Operation::CloseDrawer {
                drawer: format!("till-{till}"),
                counted: *counted,
            }),
            Step::Merge(scans) => {
                let scans = scans.iter().map(|(choice, device, number, exit, minute)| Scan {
                    admit: self.scan(*choice, *device, *number, *exit),
                    at: device_time(*minute),
                });
                let scans = scans.collect();
                self.queue(Operation::MergeScans { scans });
            }
            Step::Annul(device, number) => self.queue(Operation::Annul {
                device: format!("device-{device}"),
                device_seq: u64::from(*number),
            }),
            Step::Expire(limit) => {
                self.queue(Operation::Expire { limit: *limit });
                // If an `Expire` is the last command of an entry, `end` checks that it left no due hold.
                if !limit.is_multiple_of(2) {
                    self.end(false);
                }
            }
            // Changes of capacity get an entry of their own, so that the check for overbooking can compare before and
            // after.
            Step::Capacity(slot, capacity) => {
                self.end(false);
                let change = SlotChange::Capacity(*capacity);
                self.queue(Operation::ChangeSlot {
                    slot: slot_ref(*slot),
                    change,
                });
                self.end(false);
            }
            Step::Close(slot, closed) => {
                self.queue(Operation::ChangeSlot {
                    slot: slot_ref(*slot),
                    change: SlotChange::Closed(*closed),
                });
            }
            Step::Import(variant) => {
                self.end(false);
                let definition = definition(*variant);
                self.tours_may_fail |= *variant == 3;
                self.revision = catalogue::revision(&definition);
                self.building_capacity = definition.building_capacity;
                self.queue(Operation::ImportVenue(Box::new(definition)));
                self.end(false);
            }
            Step::Plan(product, variant) => {
                self.end(false);
                self.queue(Operation::SetSlots(plan(self.revision, *product, *variant)));
                self.end(false);
            }
            Step::Again(choice) => {
                if !self.sent.is_empty() {
                    self.pending.push(self.sent[choice % self.sent.len()].clone());
                }
                self.end_if_capacity_changes();
            }
            Step::Reused(choice) => {
                if let Some(command) = self
                    .sent
                    .get(choice % self.sent.len().max(1))
                    .filter(|sent| sent.key.is_some())
                {
                    let fingerprint = command.fingerprint + 1_000_000;
                    self.pending.push(Command {
                        fingerprint,
                        ..command.clone()
                    });
                }
            }
            Step::Later(tens) => {
                self.end(false);
                self.now += tens * 10_000;
            }
            Step::End(restart) => self.end(*restart),
            Step::Order(lines, channel, venues) => self.place_order(lines, *channel, *venues, None),
            Step::Buy(choice, action) => self.buyer_acts(*choice, *action),
            Step::Work(choice, step) => self.work(*choice, *step),
            Step::Deliver(choice, again) => self.deliver(*choice, *again),
            Step::Claim(choice) => self.claim_task(*choice),
            Step::CancelVisit(choice) => self.cancel_visit(*choice),
            Step::Relay(action, choice) => self.relay_acts(*action, *choice),
            Step::Commerce(action, choice) => self.commerce_acts(*action, *choice),
            Step::Edit(read, new) => {
                self.end(false);
                self.queue(Operation::EditCatalogue(Box::new(CatalogueEdit {
                    expected: catalogue::revision(&definition(*read)),
                    summary: String::new(),
                    definition: definition(*new),
                })));
                self.end(false);
            }
            Step::SellOnAccount(choice) => {
                let booking = self.booking(*choice);
                let nonce = booking.secret * 3;
                let command = OrderCommand::SellOnAccount { booking, nonce };
                self.queue(Operation::Order(Box::new(command)));
            }
        }
    }

    /// A repeated command without a key is applied again, so a repeated catalogue or plan may change capacities. It
    /// gets an entry of its own, as the original did.
    fn end_if_capacity_changes(&mut self) {
        let Some(last) = self.pending.pop() else { return };
        if matches!(last.operation, Operation::ImportVenue(_) | Operation::SetSlots(_)) {
            if let Operation::ImportVenue(definition) = &last.operation {
                self.revision = catalogue::revision(definition);
                self.building_capacity = definition.building_capacity;
            }
            self.end(false);
            self.pending.push(last);
            self.end(false);
        } else {
            self.pending.push(last);
        }
    }
}

/// Cash at one of two counters, card, or a payment outside of the system.
pub(super) fn random_payment(choice: usize) -> Option<Payment> {
    let till = |number| Payment::Cash {
        drawer: format!("till-{number}"),
    };
    [Some(till(0)), Some(till(1)), Some(Payment::Card), None][choice % 4].clone()
}
