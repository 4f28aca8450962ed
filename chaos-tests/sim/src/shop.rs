//! Everything in a simulation that sells orders: the payment provider with its faults, the routers, and the buyers.

use std::collections::BTreeMap;
use std::sync::Arc;

use rotunda_history::lines::BookedPayment;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::net::HostId;
use super::plan::Plan;
use super::provider::SimProvider;
use super::routers::{Connect, HOSTS, Routers};
use super::settle::settle;
use super::staff::SharedVouchers;
use super::visitors::{Buyer, HistoryBuffer, Offer, SharedTickets};

/// The provider and the routers.
pub struct Shop {
    provider: SimProvider,
    routers: Routers,
    /// The provider's changing faults, and the supervision of the routers.
    background: JoinSet<()>,
}

impl Shop {
    /// Starts the provider and the routers, and begins the provider's faults.
    #[must_use]
    pub fn open(plan: &Plan, connect: Connect, history: HistoryBuffer, begun: Instant) -> Self {
        let provider = SimProvider::new(plan.seed, begun);
        let routers = Routers::start(connect, provider.clone(), history, plan.seed, begun);
        let mut background = JoinSet::new();
        background.spawn(provider.clone().misbehave());
        background.spawn(routers.clone().supervise());
        Self {
            provider,
            routers,
            background,
        }
    }

    /// The network hosts of a plan's routers.
    #[must_use]
    pub fn hosts(plan: &Plan) -> &'static [HostId] {
        if plan.visits.iter().any(|visits| visits.buys_orders) {
            &HOSTS
        } else {
            &[]
        }
    }

    /// The buyers of a plan.
    #[must_use]
    pub fn buyers(
        &self,
        plan: &Plan,
        offers: &Arc<Vec<Offer>>,
        tickets: &SharedTickets,
        vouchers: Option<&SharedVouchers>,
    ) -> Vec<Buyer> {
        let buyers = plan.visits.iter().filter(|visits| visits.buys_orders);
        let buyer = |visits| {
            let (routers, provider) = (self.routers.clone(), self.provider.clone());
            Buyer::new(
                visits,
                routers,
                provider,
                Arc::clone(offers),
                tickets.clone(),
                vouchers.cloned(),
                plan,
            )
        };
        buyers.map(buyer).collect()
    }

    /// Ends the faults of the provider and the deaths of routers.
    pub fn heal(&mut self) {
        self.routers.heal();
        self.background.abort_all();
        self.background.spawn(self.routers.clone().supervise());
        self.provider.heal();
    }

    /// Settles all orders, and ends the routers. Returns what is left over if that is impossible in time. `host` is the
    /// network host for the commands that settle orders.
    pub async fn close(&mut self, host: HostId) -> Option<String> {
        let left = settle(&self.routers.router(host), &self.provider).await;
        self.background.shutdown().await;
        self.routers.stop();
        left
    }

    /// The provider's book.
    #[must_use]
    pub fn book(&self) -> Vec<BookedPayment> {
        self.provider.book()
    }

    /// Counts of what happened, by name.
    #[must_use]
    pub fn counts(&self) -> BTreeMap<&'static str, u64> {
        let mut counts = self.provider.counts();
        counts.insert("routers that died", self.routers.deaths());
        counts
    }
}
