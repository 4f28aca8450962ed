//! The workloads: what one client does in each step.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;
use rotunda_booking::ids::BookingId;

use super::api_client::{ApiClient, Response};
use super::inventory::{Inventory, QUANTITY_CHOICES, Target};
use super::load::{Client, StepResult};
use super::receipts::Receipts;
use super::samples::{RequestKind, Samples};

/// Maximum number of open holds that a client of [`Workload::Mixed`] keeps for later steps.
const REMEMBERED: usize = 64;

/// What clients do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Workload {
    /// Hold places of one slot.
    Hot,
    /// Hold places of every slot of the museum network.
    Spread,
    /// Read availability, hold and confirm, over every slot.
    Journey,
    /// The visitors of an on-sale, who arrive at given times even if the router is slow: they read availability and
    /// hold, and most of them buy.
    Onsale,
    /// Eight of ten requests read availability, the others hold, confirm and release, over every slot.
    Mixed,
    /// Buy 1.4 million places, one to four at a time, until none is left.
    Sellout,
    /// Buy a combined ticket of two museums with a card: look, order, pay at the fake payment provider, fetch the
    /// tickets.
    Paid,
    /// As `paid`, but each client buys once, all at the same moment, and the provider accepts only 25 requests a second
    /// at each endpoint.
    PaidOpening,
}

impl Workload {
    /// All workloads.
    pub const ALL: [Workload; 8] = [
        Workload::Hot,
        Workload::Spread,
        Workload::Journey,
        Workload::Onsale,
        Workload::Mixed,
        Workload::Sellout,
        Workload::Paid,
        Workload::PaidOpening,
    ];

    /// Name on the command line.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Workload::Hot => "hot",
            Workload::Spread => "spread",
            Workload::Journey => "journey",
            Workload::Onsale => "onsale",
            Workload::Mixed => "mixed",
            Workload::Sellout => "sellout",
            Workload::Paid => "paid",
            Workload::PaidOpening => "paid-opening",
        }
    }

    /// Default inventory.
    #[must_use]
    pub fn inventory(self) -> Inventory {
        match self {
            Workload::Hot | Workload::Onsale => Inventory::HotSlot,
            Workload::Spread | Workload::Journey | Workload::Mixed | Workload::Paid | Workload::PaidOpening => {
                Inventory::WholeNetwork
            }
            Workload::Sellout => Inventory::OneDay {
                slots: 14,
                places: 100_000,
            },
        }
    }

    /// The kind of request whose rate is the headline of the report.
    #[must_use]
    pub fn headline(self) -> RequestKind {
        match self {
            Workload::Hot | Workload::Spread | Workload::Onsale => RequestKind::Hold,
            Workload::Journey | Workload::Sellout => RequestKind::Confirm,
            Workload::Mixed => RequestKind::Look,
            Workload::Paid | Workload::PaidOpening => RequestKind::Purchase,
        }
    }
}

impl fmt::Display for Workload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// One client that runs a workload.
pub struct WorkloadClient {
    workload: Workload,
    api: ApiClient,
    targets: Arc<[Target]>,
    random: fastrand::Rng,
    /// For each target, whether this client has seen it sold out.
    sold_out: Vec<bool>,
    /// Holds that a later step of [`Workload::Mixed`] confirms or releases.
    held: VecDeque<BookingId>,
    /// What the cluster acknowledged to this client.
    pub receipts: Receipts,
}

impl WorkloadClient {
    /// Creates a client without bookings.
    #[must_use]
    pub fn new(workload: Workload, api: ApiClient, targets: Arc<[Target]>, random: fastrand::Rng) -> Self {
        WorkloadClient {
            workload,
            api,
            sold_out: vec![false; targets.len()],
            targets,
            random,
            held: VecDeque::new(),
            receipts: Receipts::default(),
        }
    }

    fn pick(&mut self) -> usize {
        self.random.usize(0..self.targets.len())
    }

    async fn look(&mut self, target: usize, due: Instant, samples: &Mutex<Samples>) {
        let response = self.api.look(&self.targets[target]).await;
        samples.lock().note(RequestKind::Look, response.result, due);
    }

    async fn hold(&mut self, target: usize, more: u32, due: Instant, samples: &Mutex<Samples>) -> Response {
        let response = self.api.hold(&self.targets[target], more).await;
        samples.lock().note(RequestKind::Hold, response.result, due);
        let places = self.targets[target].min_quantity + more;
        self.receipts
            .record(RequestKind::Hold, &response, response.booking, target, places);
        response
    }

    async fn confirm(&mut self, booking: BookingId, samples: &Mutex<Samples>) {
        let due = Instant::now();
        let response = self.api.confirm(booking).await;
        samples.lock().note(RequestKind::Confirm, response.result, due);
        self.receipts
            .record(RequestKind::Confirm, &response, Some(booking), 0, 0);
    }

    async fn release(&mut self, booking: BookingId, samples: &Mutex<Samples>) {
        let due = Instant::now();
        let response = self.api.release(booking).await;
        samples.lock().note(RequestKind::Release, response.result, due);
        self.receipts
            .record(RequestKind::Release, &response, Some(booking), 0, 0);
    }

    async fn mixed(&mut self, due: Instant, samples: &Mutex<Samples>) {
        let target = self.pick();
        match self.random.u32(0..100) {
            0..80 => self.look(target, due, samples).await,
            80..90 => {
                let response = self.hold(target, 0, due, samples).await;
                if let Some(booking) = response.booking.filter(|_| self.held.len() < REMEMBERED) {
                    self.held.push_back(booking);
                }
            }
            drawn => match self.held.pop_front() {
                Some(booking) if drawn < 97 => self.confirm(booking, samples).await,
                Some(booking) => self.release(booking, samples).await,
                None => self.look(target, due, samples).await,
            },
        }
    }

    /// Buys one to four places of a random slot, or the remaining ones if fewer are left. Slots without vacancies are
    /// not chosen again.
    async fn sell_out(&mut self, due: Instant, samples: &Mutex<Samples>) -> StepResult {
        let open: Vec<usize> = (0..self.targets.len())
            .filter(|target| !self.sold_out[*target])
            .collect();
        let Some(target) = self.random.choice(open) else {
            return StepResult::SoldOut;
        };
        let more = self.random.u32(0..QUANTITY_CHOICES);
        let mut response = self.hold(target, more, due, samples).await;
        // The smallest quantity is 1, so this hold wanted `more + 1` places.
        if let Some(left) = response.left.filter(|left| *left > 0 && *left <= more) {
            response = self.hold(target, left - 1, Instant::now(), samples).await;
        }
        match response.booking {
            Some(booking) => self.confirm(booking, samples).await,
            None => self.sold_out[target] |= response.left == Some(0),
        }
        StepResult::Continue
    }
}

impl Client for WorkloadClient {
    async fn step(&mut self, due: Instant, samples: &Mutex<Samples>) -> StepResult {
        let target = self.pick();
        match self.workload {
            Workload::Hot | Workload::Spread => {
                self.hold(target, 0, due, samples).await;
            }
            Workload::Journey => {
                self.look(target, due, samples).await;
                if let Some(booking) = self.hold(target, 0, Instant::now(), samples).await.booking {
                    self.confirm(booking, samples).await;
                }
            }
            Workload::Onsale => {
                self.look(target, due, samples).await;
                let more = self.random.u32(0..QUANTITY_CHOICES);
                let response = self.hold(target, more, Instant::now(), samples).await;
                if let Some(booking) = response.booking {
                    match self.random.u32(0..10) {
                        0..6 => self.confirm(booking, samples).await,
                        6..8 => self.release(booking, samples).await,
                        _ => {}
                    }
                }
            }
            Workload::Mixed => self.mixed(due, samples).await,
            Workload::Sellout => return self.sell_out(due, samples).await,
            // Never reached: `super::paid` runs these workloads with clients of its own.
            Workload::Paid | Workload::PaidOpening => return StepResult::SoldOut,
        }
        StepResult::Continue
    }
}
