//! What buyers do in a simulation with commerce: they enter the few gift cards and promo codes that all of them know,
//! and some pay or cancel at a counter.

use futures::future::join_all;
use rotunda_booking::command::Payment;
use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::orders::{OrderId, Report};
use rotunda_booking::vouchers::Voucher;
use rotunda_payments::worker::Reads;

use super::Buyer;
use crate::staff::DRAWER;

impl Buyer {
    /// Enters up to three vouchers, sometimes in several tabs at the same time. True if nothing is left to pay.
    pub(super) async fn enter_vouchers(&mut self, order: OrderId) -> bool {
        let Some(known) = self.vouchers.clone() else {
            return false;
        };
        let mut choose = |_| match self.rng.per_mille(600) {
            true => known.gift_card(&mut self.rng).map(Voucher::GiftCard),
            false => known.promo_code(&mut self.rng),
        };
        let mut vouchers: Vec<Voucher> = (0..3).filter_map(&mut choose).collect();
        vouchers.truncate(self.rng.below(4));
        let mut tabs = if self.rng.per_mille(200) { 3 } else { 1 };
        // With a double click, two workers send the same debit.
        if self.rng.per_mille(300) {
            vouchers = vouchers
                .into_iter()
                .flat_map(|voucher| [voucher.clone(), voucher])
                .collect();
            tabs = 2;
        }
        let mut is_paid = false;
        for together in vouchers.chunks(tabs) {
            let enter = |voucher: &Voucher| self.report(order, Report::VoucherEntered(voucher.clone()));
            for view in join_all(together.iter().map(enter)).await.into_iter().flatten() {
                is_paid = view.order.state.due() == 0;
            }
        }
        if !vouchers.is_empty() && self.rng.per_mille(200) {
            let (debit, taxes) = (self.rng.below(vouchers.len()) as u16, Vec::new());
            if let Some(view) = self.report(order, Report::VoucherRemoved { debit, taxes }).await {
                is_paid = view.order.state.due() == 0;
            }
        }
        is_paid
    }

    /// Sends the report that ends the payment, and fetches the tickets.
    pub(super) async fn finish(&mut self, order: OrderId, report: Report) {
        self.report(order, report).await;
        self.confirm(order).await;
    }

    pub(super) async fn pay_at_counter(&mut self, order: OrderId) {
        let drawer = DRAWER.to_owned();
        let payment = match self.rng.below(5) {
            0..2 => Payment::Cash { drawer },
            2..4 => Payment::Card,
            _ => Payment::Split { drawer, card: 100 },
        };
        self.finish(order, Report::PaidAtCounter(payment)).await;
    }

    /// Staff cancel these lines, or the order's first good.
    pub(super) async fn cancel_at_counter(&mut self, order: OrderId, legs: Vec<(u16, Vec<u16>)>) {
        let legs = match self.rng.per_mille(250) {
            true => vec![(0, vec![FIRST_LINE])],
            false => legs,
        };
        let cancelled = self.routers.handle(move |router| async move {
            let report = Report::CancellationRequested { legs };
            let order = router.report_as_staff(order, report).await?;
            router.worker.drive(order, Reads::Later).await.ok()
        });
        cancelled.await;
    }
}
