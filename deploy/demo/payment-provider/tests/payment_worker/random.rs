//! Thousands of short random histories: buyers, museums and banks act while several routers drive the same orders and
//! die, answers get lost, and time jumps. Then all faults end, the orders are settled, and money and tickets must
//! agree.
//!
//! A failure prints the seed and the trace of its history.

use futures::FutureExt as _;
use futures::future::BoxFuture;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{OrderId, OrderStatus, Report};
use rotunda_payments::worker::Reads;
use serde_json::{Value, json};

use crate::buyer::{begin_payment, lines};
use crate::museums::{AZULEJO, COACHES, DAY, HOUR, MINUTE, MUSEUMS, TIDES};
use crate::webhooks::deliver;
use crate::world::World;

/// Number of histories, and how many of them `make test` runs.
const HISTORIES: u64 = 2_000;
const SAMPLE: u64 = 200;
/// Maximum number of orders in a history.
const ORDERS: usize = 3;
/// Maximum number of simulated minutes after the faults have ended, until all orders must be settled.
const HEALING: usize = 2_000;

struct History {
    world: World,
    random: fastrand::Rng,
    /// The tasks of routers. Dropping a task simulates the death of its router.
    running: Vec<BoxFuture<'static, ()>>,
    orders: Vec<OrderId>,
}

/// Number of orders with each result, over all histories. The test fails if one of them is rare, because it would then
/// prove little.
#[derive(Debug, Default)]
struct Seen {
    done: usize,
    aborted: usize,
    refunded: usize,
    owed: usize,
    exchanged: usize,
}

impl History {
    fn new(seed: u64, is_traced: bool) -> Self {
        let mut random = fastrand::Rng::with_seed(seed);
        let authorisation = random.bool().then(|| random.u64(5..200) * MINUTE as u64);
        let world = World::with(seed, authorisation);
        {
            let state = &mut *world.state.lock();
            state.trace = is_traced.then(Vec::new);
            state.lost_commands = [0, 5, 20][random.usize(..3)];
        }
        let history = Self {
            world,
            random,
            running: Vec::new(),
            orders: Vec::new(),
        };
        history.with_faults()
    }

    fn with_faults(mut self) -> Self {
        let random = &mut self.random;
        let mut faults = Vec::new();
        let mut add = |random: &mut fastrand::Rng, names: &[&str], delay: i64| {
            for name in names {
                if random.u8(..3) == 0 {
                    let chance = random.u8(3..40);
                    faults.push(json!({ "fault": name, "chance": chance, "delay_ms": random.i64(0..=delay) }));
                }
            }
        };
        let requests = [
            "error_before_effect",
            "error_after_effect",
            "lost_before_effect",
            "lost_after_effect",
            "slow_before_effect",
            "rate_limited",
        ];
        add(random, &requests, 5 * MINUTE);
        add(
            random,
            &["webhook_late", "webhook_twice", "webhook_reordered"],
            2 * HOUR,
        );
        // Only a webhook reports that a refund has failed after it had succeeded. The provider repeats this webhook for
        // days, but `webhook_never` would drop it, so no history has both faults.
        if random.bool() {
            add(random, &["webhook_never"], 1);
            add(
                random,
                &["refund_pending", "refund_fails", "refund_requires_action"],
                10 * DAY,
            );
        } else {
            add(random, &["refund_fails_later"], 10 * DAY);
        }
        self.world.faults(Value::from(faults));
        self
    }

    fn spawn(&mut self, future: impl Future<Output = ()> + Send + 'static) {
        self.running.push(Box::pin(future));
    }

    /// Polls the task of a random router once, so that it continues until its next pause.
    fn poll(&mut self) {
        if self.running.is_empty() {
            return;
        }
        let index = self.random.usize(..self.running.len());
        if self.running[index].as_mut().now_or_never().is_some() {
            drop(self.running.swap_remove(index));
        }
    }

    fn step(&mut self) {
        let is_down = self.world.state.lock().provider_is_down;
        match self.random.u16(..1_000) {
            0..700 => self.poll(),
            700..860 => self.act_on_order(),
            860..900 => {
                let worker = self.world.worker();
                self.spawn(async move { drop(worker.work_off(TIDES).await) });
            }
            900..930 => {
                let webhook = self.world.state.lock().next_webhook();
                if let Some(webhook) = webhook {
                    let (state, worker) = (self.world.state.clone(), self.world.worker());
                    self.spawn(async move { drop(deliver(&state, &worker, &webhook).await) });
                }
            }
            930..940 if !self.running.is_empty() => {
                let index = self.random.usize(..self.running.len());
                self.world.state.lock().note(|| "a router dies".to_owned());
                drop(self.running.swap_remove(index));
            }
            940..942 => self.world.state.lock().provider_is_down = true,
            942..960 if is_down => self.world.state.lock().provider_is_down = false,
            960..962 => drop(self.world.sell_out(MUSEUMS[self.random.usize(..3)])),
            962.. => self.pass_time(),
            _ => self.poll(),
        }
    }

    fn pass_time(&mut self) {
        let pause = match self.random.u8(..100) {
            0..50 => 5_000,
            50..75 => MINUTE,
            75..85 => 3 * MINUTE,
            85..90 => 10 * MINUTE,
            90..94 => 35 * MINUTE,
            94..98 => 2 * HOUR,
            _ => 2 * DAY,
        };
        if pause > HOUR {
            // No request takes that long. Drop all tasks, as if their routers had died.
            self.running.clear();
        }
        self.world.pass(pause);
    }

    fn place(&mut self) {
        let offers: [(&[VenueNo], Option<&str>); 5] = [
            (&[TIDES, AZULEJO], Some("lisbon-pass")),
            (&[TIDES, AZULEJO], Some("lisbon-pass")),
            (&[COACHES], None),
            (&[AZULEJO, COACHES], None),
            (&[COACHES, AZULEJO, TIDES], None),
        ];
        let (museums, bundle) = offers[self.random.usize(..offers.len())];
        self.orders
            .extend(self.world.place(museums, self.random.u32(1..3), bundle));
    }

    fn act_on_order(&mut self) {
        if self.orders.is_empty() || self.orders.len() < ORDERS && self.random.u8(..8) == 0 {
            return self.place();
        }
        let order = self.orders[self.random.usize(..self.orders.len())];
        let worker = self.world.worker();
        if self.world.order(order).order.state.status == OrderStatus::Done && self.random.u8(..3) == 0 {
            return self.exchange(order);
        }
        match self.random.u8(..40) {
            0..8 => self.spawn(async move { drop(begin_payment(&worker, order).await) }),
            8..22 => self.pay(order),
            22..34 => {
                let view = self.world.order(order);
                self.spawn(async move { drop(worker.drive(view, Reads::Now).await) });
            }
            34 => drop(self.world.report(order, Report::Released)),
            35..37 => {
                let leg = self.random.u16(..self.world.order(order).order.legs.len() as u16);
                let legs = vec![(leg, Vec::new())];
                self.world.report(order, Report::CancellationRequested { legs });
            }
            37 => self.world.close_day(MUSEUMS[self.random.usize(..3)], order),
            _ => {
                let book = self.world.book();
                if let Some(payment) = self.random.choice(&book) {
                    let act = ["inquiry", "chargeback", "won", "lost"][self.random.usize(..4)];
                    self.world.bank(payment["id"].as_str().unwrap(), act);
                }
            }
        }
    }

    /// The buyer exchanges the tickets of a leg for more or fewer. If they cost more, the museum holds the new places.
    fn exchange(&mut self, order: OrderId) {
        let leg = self.random.u16(..self.world.order(order).order.legs.len() as u16);
        let lines = lines(self.random.u32(1..5));
        self.world.report(order, Report::ExchangeRequested { leg, lines });
        let (view, worker) = (self.world.order(order), self.world.worker());
        self.spawn(async move {
            if let Ok(driven) = worker.drive(view, Reads::Later).await
                && let Ok(held) = worker.hold_for_exchange(driven.order).await
                && held.order.state.unpaid_exchange().is_some()
            {
                drop(begin_payment(&worker, order).await);
            }
        });
    }

    fn pay(&mut self, order: OrderId) {
        let payments = self.world.order(order).order.payments;
        let pages: Vec<String> = payments
            .into_iter()
            .filter_map(|payment| payment.redirect_url)
            .collect();
        let cards = ["ok", "ok", "ok", "three_d_secure", "declined", "ideal"];
        if let Some(page) = self.random.choice(&pages) {
            self.world.pay(page, cards[self.random.usize(..cards.len())]);
        }
    }

    /// Ends all faults, and lets workers continue until all orders are settled.
    fn heal(&mut self) -> Result<(), String> {
        self.running.clear();
        self.world.faults(json!([]));
        {
            let state = &mut *self.world.state.lock();
            (state.lost_commands, state.provider_is_down) = (0, false);
            state.note(|| "everything heals".to_owned());
        }
        for _ in 0..HEALING {
            self.world.deliver_webhooks();
            let is_settled = |order: &OrderId| self.world.is_settled(&self.world.order(*order));
            if self.world.is_quiet() && self.orders.iter().all(is_settled) {
                return Ok(());
            }
            self.world.work_for(MINUTE);
        }
        let left = self.orders.iter().map(|order| self.world.order(*order).order);
        let left: Vec<_> = left.map(|order| (order.state.status, order.instructions())).collect();
        Err(format!("orders do not come to an end: {left:?}"))
    }

    fn run(&mut self, seen: &mut Seen) -> Result<(), String> {
        for _ in 0..self.random.usize(50..400) {
            self.step();
        }
        self.heal()?;
        self.world.audit(&self.orders)?;
        // Refunds succeed or fail up to ten days later.
        if self
            .orders
            .iter()
            .any(|order| !self.world.order(*order).order.state.refunds.is_empty())
        {
            self.world.work_for(12 * DAY);
            self.heal()?;
            self.world.audit(&self.orders)?;
        }
        if let Some(early) = self.world.state.lock().captured_early.take() {
            return Err(early);
        }
        for order in &self.orders {
            let money = self.world.money(*order);
            let is_done = self.world.order(*order).order.state.status == OrderStatus::Done;
            *(if is_done { &mut seen.done } else { &mut seen.aborted }) += 1;
            seen.refunded += usize::from(money.refunded > 0);
            seen.owed += usize::from(money.owed > 0);
            let legs = self.world.order(*order).order.state.legs.len() as u16;
            let exchanges = (0..legs).map(|leg| self.world.order(*order).order.state.exchanges_of(leg));
            seen.exchanged += usize::from(exchanges.sum::<u16>() > 0);
        }
        Ok(())
    }
}

/// Prints the seed of a history that panics.
struct Seed(u64);

impl Drop for Seed {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("in the history of seed {}", self.0);
        }
    }
}

#[test]
fn money_and_tickets_agree_after_a_sample_of_histories() {
    check_histories(SAMPLE, 0);
}

#[test]
#[ignore = "make test-all: thousands of histories of payments"]
fn money_and_tickets_agree_after_any_history() {
    check_histories(HISTORIES, HISTORIES as usize / 100);
}

/// Each kind of outcome must occur more than `least` times.
fn check_histories(histories: u64, least: usize) {
    let mut seen = Seen::default();
    for seed in 0..histories {
        let _seed = Seed(seed);
        if let Err(problem) = History::new(seed, false).run(&mut seen) {
            // The same history again, with a trace.
            let mut again = History::new(seed, true);
            let _ = again.run(&mut Seen::default());
            let trace = again.world.state.lock().trace.take().unwrap_or_default();
            panic!("{}\n{problem}", trace.join("\n"));
        }
    }
    let counts = [seen.done, seen.aborted, seen.refunded, seen.owed, seen.exchanged];
    assert!(counts.iter().all(|count| *count > least), "{seen:?}");
}
