//! Buyers of orders. Each places orders over one or two venues, sometimes a bundle, pays at the provider and confirms.
//! Some leave an address or take more time. Some release the order, leave without paying, pay twice or too late, or never come back after they have paid. Some
//! cancel an order later, or a line of it, or exchange places for others. If a router dies during a request, the buyer
//! repeats the request, perhaps at the other router; releases and cancellations are not repeated.
//!
//! In a simulation with commerce they also buy goods, and use vouchers and counters (`vouchers`).

mod rules;
mod vouchers;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use rotunda_booking::command::LineRequest;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{NewPayment, OrderId, OrderStatus, OrderView, Report};
use rotunda_booking::query::{Answer, Query};
use rotunda_payments::worker::{Cluster, Reads};
use tokio::time::sleep;

use super::{Offer, SharedTickets, random_goods};
use crate::museums;
use crate::plan::{Plan, VisitorPlan};
use crate::provider::SimProvider;
use crate::rng::SeededRng;
use crate::routers::{PROVIDER, PlannedOrder, Routers};
use crate::staff::SharedVouchers;

/// Shortest and longest pause between two orders.
const THINK_TIME: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(6));
/// Maximum number of attempts to place an order, and to begin its payments.
const ATTEMPTS: u32 = 3;
/// Maximum number of times that a buyer requests the tickets, with a second in between.
const CONFIRMATIONS: u32 = 6;
/// How long some buyers wait on the provider's page before they pay. Museums hold an order's places for a minute, so
/// this money often arrives late.
const HESITATION: (Duration, Duration) = (Duration::from_secs(55), Duration::from_secs(90));
/// How long a buyer waits before an extension. Some come after the minute for which museums hold the places.
const BEFORE_EXTENSION: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(70));
/// Number of latest orders that a buyer may cancel.
const MAX_ORDERS: usize = 8;

/// One buyer.
pub struct Buyer {
    rng: SeededRng,
    /// The stream from which each step's choices derive.
    step_rngs: SeededRng,
    enabled_steps: Vec<Range<u64>>,
    routers: Routers,
    provider: SimProvider,
    offers: Arc<Vec<Offer>>,
    tickets: SharedTickets,
    /// `None` in a simulation without commerce.
    vouchers: Option<SharedVouchers>,
    /// See [`Plan::museum_rules`].
    has_rules: bool,
    /// The latest orders with tickets, and how many legs each has.
    orders: Vec<(OrderId, u16)>,
}

impl Buyer {
    /// A buyer without orders.
    #[must_use]
    pub fn new(
        visits: &VisitorPlan,
        routers: Routers,
        provider: SimProvider,
        offers: Arc<Vec<Offer>>,
        tickets: SharedTickets,
        vouchers: Option<SharedVouchers>,
        plan: &Plan,
    ) -> Self {
        let step_rngs = SeededRng::stream(plan.seed, &format!("visitor-{}", visits.visitor));
        Self {
            rng: step_rngs.clone(),
            step_rngs,
            enabled_steps: visits.steps.iter().map(|(from, to)| *from..*to).collect(),
            routers,
            provider,
            offers,
            tickets,
            vouchers,
            has_rules: plan.museum_rules,
            orders: Vec::new(),
        }
    }

    /// Takes steps until `stop` is set or none is left, and returns their number.
    pub async fn visit(mut self, mut stop: tokio::sync::watch::Receiver<bool>) -> u64 {
        let end = self.enabled_steps.iter().map(|steps| steps.end).max().unwrap_or(0);
        for number in 0..end {
            self.rng = self.step_rngs.step(number);
            let pause = self.rng.duration(THINK_TIME.0, THINK_TIME.1);
            let is_taken = self.enabled_steps.iter().any(|steps| steps.contains(&number));
            let step = async {
                if is_taken {
                    self.step().await;
                }
                sleep(pause).await;
            };
            // A buyer who is still busy at the end does not come back.
            tokio::select! {
                biased;
                _ = stop.wait_for(|stopped| *stopped) => return number,
                () = step => {}
            }
        }
        end
    }

    async fn step(&mut self) {
        if self.has_rules && self.rng.per_mille(300) {
            self.ask_manager().await;
        }
        if self.rng.per_mille(400) && !self.orders.is_empty() {
            return if self.rng.per_mille(700) {
                self.cancel().await;
            } else {
                self.exchange().await;
            };
        }
        let Some(planned) = self.plan() else { return };
        let Some(order) = self.place(planned).await else { return };
        self.fill_in_form(order.id).await;
        if self.has_rules {
            self.give_names(&order).await;
        }
        let is_paid_by_cards = self.enter_vouchers(order.id).await;
        match self.rng.below(100) {
            // Leaves. The order expires by itself.
            0..6 => {}
            6..12 => {
                let released = self.report(order.id, Report::Released);
                released.await;
            }
            _ if is_paid_by_cards => self.finish(order.id, Report::ConfirmedFree).await,
            12..30 if self.vouchers.is_some() => self.pay_at_counter(order.id).await,
            _ => self.pay(order.id).await,
        }
    }

    /// Sometimes sets a contact, and sometimes extends the time to pay.
    async fn fill_in_form(&self, order: OrderId) {
        // A stream of its own, so that the other choices of the step stay the same for a seed.
        let mut rng = SeededRng::stream(order.secret, "form");
        if rng.per_mille(300) {
            let key = rng.number();
            let set = self
                .routers
                .handle(move |router| async move { router.set_contact(order, key).await });
            set.await;
        }
        if !rng.per_mille(120) {
            return;
        }
        sleep(rng.duration(BEFORE_EXTENSION.0, BEFORE_EXTENSION.1)).await;
        let key = rng.number();
        for _ in 0..ATTEMPTS {
            let extended = self
                .routers
                .handle(move |router| async move { router.extend(order, key).await });
            if let Some(Ok(())) = extended.await {
                return;
            }
        }
    }

    /// Chooses what to order.
    fn plan(&mut self) -> Option<PlannedOrder> {
        let is_bundle = self.rng.per_mille(200);
        let venues: Vec<VenueNo> = if is_bundle {
            let slugs = museums::BUNDLE_VENUES.iter();
            let venue = |slug: &&str| Some(self.offers.iter().find(|offer| offer.slug == **slug)?.venue);
            slugs.filter_map(venue).collect()
        } else {
            let first = self.rng.pick(&self.offers)?.venue;
            let second = self.rng.pick(&self.offers)?.venue;
            let wants_both = second != first && self.rng.per_mille(700);
            std::iter::once(first).chain(wants_both.then_some(second)).collect()
        };
        let mut legs = Vec::new();
        for venue in venues {
            let of_venue: Vec<&Offer> = self.offers.iter().filter(|offer| offer.venue == venue).collect();
            let lines = if is_bundle { 1 } else { 1 + self.rng.below(2) };
            let mut line = |_| {
                Some(LineRequest {
                    slot: self.rng.pick(&of_venue)?.slot.clone(),
                    unit: if is_bundle { museums::BUNDLE_UNIT } else { "adult" }.to_owned(),
                    quantity: 1 + u32::try_from(self.rng.below(2)).unwrap_or(0),
                    claim: None,
                })
            };
            legs.push((venue, (0..lines).filter_map(&mut line).collect()));
        }
        Some(PlannedOrder {
            key: self.rng.number(),
            bundle: is_bundle.then(|| museums::BUNDLE.to_owned()),
            legs,
            goods: self.vouchers.as_ref().and_then(|_| random_goods(&mut self.rng, true)),
        })
    }

    async fn place(&mut self, planned: PlannedOrder) -> Option<OrderView> {
        for _ in 0..ATTEMPTS {
            let planned = planned.clone();
            let placed = self
                .routers
                .handle(move |router| async move { router.place(&planned).await });
            match placed.await {
                Some(Ok(placed)) => return placed.ok(),
                Some(Err(_)) | None => sleep(Duration::from_millis(500)).await,
            }
        }
        None
    }

    /// Reports what the buyer wants, and lets the router drive the order.
    async fn report(&self, order: OrderId, report: Report) -> Option<OrderView> {
        let handled = self.routers.handle(move |router| async move {
            let order = router.worker.report(order, report).await.ok()?;
            let driven = router.worker.drive(order, Reads::Later).await.ok()?;
            Some(driven.order)
        });
        handled.await.flatten()
    }

    async fn pay(&mut self, order: OrderId) {
        let times = if self.rng.per_mille(120) { 2 } else { 1 };
        let mut pages = Vec::new();
        for _ in 0..ATTEMPTS {
            let payment = NewPayment {
                provider: PROVIDER.to_owned(),
                return_url: "http://shop/return?code={return_code}".to_owned(),
                own_form: false,
            };
            let paying = self.report(order, Report::PaymentRequested(payment)).await;
            let page = paying.and_then(|order| order.order.payments.last()?.redirect_url.clone());
            pages.extend(page);
            if pages.len() >= times {
                break;
            }
        }
        // The payments that were begun no longer match what is due.
        if self.vouchers.is_some() && self.rng.per_mille(150) {
            self.enter_vouchers(order).await;
        }
        if self.rng.per_mille(100) {
            sleep(self.rng.duration(HESITATION.0, HESITATION.1)).await;
        }
        let mut has_paid = false;
        for page in pages {
            sleep(self.rng.duration(Duration::from_millis(300), Duration::from_secs(4))).await;
            let card = match self.rng.below(10) {
                0 => "declined",
                1 => "three_d_secure",
                2 => "ideal",
                _ => "ok",
            };
            has_paid |= self.provider.pay(&page, card);
        }
        // Some buyers never come back. Then a webhook or a due task makes a router finish the order.
        if has_paid && self.rng.per_mille(800) {
            self.confirm(order).await;
        }
    }

    /// Requests the tickets until the order has ended, at most `CONFIRMATIONS` times.
    async fn confirm(&mut self, order: OrderId) {
        for _ in 0..CONFIRMATIONS {
            let driven = self.routers.handle(move |router| async move {
                let Ok(Answer::Order(order)) = router.cluster.query(Query::Order { order }).await else {
                    return None;
                };
                let driven = router.worker.drive(*order, Reads::Now).await.ok()?;
                Some(driven.order)
            });
            match driven.await.flatten() {
                Some(view) if view.order.state.status == OrderStatus::Done => {
                    self.show_tickets(&view).await;
                    self.orders
                        .push((order, u16::try_from(view.order.legs.len()).unwrap_or(0)));
                    if self.orders.len() > MAX_ORDERS {
                        self.orders.remove(0);
                    }
                    return;
                }
                Some(view) if view.order.state.status == OrderStatus::Aborted => return,
                _ => sleep(Duration::from_secs(1)).await,
            }
        }
    }

    /// Adds the tickets to those that are shown at gates.
    async fn show_tickets(&mut self, order: &OrderView) {
        let legs = order.order.legs.iter().filter_map(|leg| leg.booking);
        let Some(booking) = self.rng.pick(&legs.collect::<Vec<_>>()).copied() else {
            return;
        };
        let found = self.routers.handle(move |router| async move {
            let answer = router.cluster.query(Query::Booking { booking }).await;
            answer.ok()
        });
        if let Some(Some(Answer::Booking(view))) = found.await {
            let slug = view.venue.clone();
            self.tickets.add(&view, &slug);
            self.vouchers.iter().for_each(|vouchers| vouchers.add_sold(&view));
        }
    }

    /// Exchanges the places of a leg for others, and pays the difference if they cost more.
    async fn exchange(&mut self) {
        let Some((order, count)) = self.rng.pick(&self.orders).copied() else {
            return;
        };
        let leg = u16::try_from(self.rng.below(count.into())).unwrap_or(0);
        let read = self.routers.handle(move |router| async move {
            match router.cluster.query(Query::Order { order }).await {
                Ok(Answer::Order(order)) => Some(order),
                _ => None,
            }
        });
        let Some(view) = read.await.flatten() else { return };
        let venue = view.order.legs[usize::from(leg)].venue;
        let of_venue: Vec<&Offer> = self.offers.iter().filter(|offer| offer.venue == venue).collect();
        let Some(offer) = self.rng.pick(&of_venue) else { return };
        let lines = vec![LineRequest {
            slot: offer.slot.clone(),
            unit: "adult".to_owned(),
            quantity: 1 + u32::try_from(self.rng.below(4)).unwrap_or(0),
            claim: None,
        }];
        let requested = self.report(order, Report::ExchangeRequested { leg, lines }).await;
        let is_dearer = |view: &OrderView| view.order.state.unpaid_exchange().is_some();
        if !requested.is_some_and(|view| is_dearer(&view)) {
            return;
        }
        if self.rng.per_mille(700) {
            let held = self.routers.handle(move |router| async move {
                let order = router.worker.order(order).await.ok()?;
                router.worker.hold_for_exchange(order).await.ok()
            });
            held.await;
        }
        if self.vouchers.is_some() && self.rng.per_mille(250) {
            self.pay_at_counter(order).await;
        } else if self.rng.per_mille(800) {
            self.pay(order).await;
        }
    }

    /// Cancels an order with tickets: everything, or the first line of a leg.
    async fn cancel(&mut self) {
        let Some((order, count)) = self.rng.pick(&self.orders).copied() else {
            return;
        };
        let legs = if self.rng.per_mille(400) {
            (0..count).map(|leg| (leg, Vec::new())).collect()
        } else {
            vec![(u16::try_from(self.rng.below(count.into())).unwrap_or(0), vec![0])]
        };
        if self.vouchers.is_some() && self.rng.per_mille(400) {
            return self.cancel_at_counter(order, legs).await;
        }
        self.report(order, Report::CancellationRequested { legs }).await;
    }
}
