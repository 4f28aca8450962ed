//! What buyers do in a simulation with museums' rules: they give their names, and ask managers for exceptions.

use rotunda_booking::orders::{OrderView, Report};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::terms::Overruled;
use rotunda_payments::worker::{Cluster, Reads};

use super::Buyer;
use crate::visitors::changes::{changed_lines, overrule, random_tickets, set_answers};

impl Buyer {
    /// Stores names for each leg. A few buyers forget them.
    pub(super) async fn give_names(&mut self, order: &OrderView) {
        if self.rng.per_mille(100) {
            return;
        }
        for leg in order.order.legs.iter().filter_map(|leg| leg.booking) {
            let stored = self.routers.handle(move |router| async move {
                router
                    .cluster
                    .submit_as(None, None, leg.venue, set_answers(leg, 0))
                    .await
                    .ok()
            });
            stored.await;
        }
    }

    /// A manager refunds or moves a leg of the latest order, or single tickets of it.
    pub(super) async fn ask_manager(&mut self) -> Option<()> {
        let (order, count) = *self.orders.last()?;
        let leg = u16::try_from(self.rng.below(count.into())).ok()?;
        let read = self.routers.handle(move |router| async move {
            let booking = router.worker.order(order).await.ok()?.order.legs[usize::from(leg)].booking?;
            router.cluster.query(Query::Booking { booking }).await.ok()
        });
        let Answer::Booking(view) = read.await?? else {
            return None;
        };
        let report = Box::new(match self.rng.per_mille(300) {
            true => Report::ExchangeRequested {
                leg,
                lines: changed_lines(&view, &mut self.rng, &self.offers),
            },
            false => Report::CancellationRequested {
                legs: vec![(leg, Vec::new())],
            },
        });
        let nonce = self.rng.number();
        let operation = overrule(
            random_tickets(&view, &mut self.rng),
            Overruled::Order { order, nonce, report },
        );
        let driven = self.routers.handle(move |router| async move {
            let order = router.change_as_staff(order, operation).await?;
            router.worker.drive(order, Reads::Later).await.ok()
        });
        if driven.await??.order.order.state.unpaid_exchange().is_some() {
            self.pay_at_counter(order).await;
        }
        Some(())
    }
}
