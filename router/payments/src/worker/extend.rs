//! Prepares the extension of an order: extends the holds at its other venues.
//!
//! The legs come first and the order last, so an extension needs no task. If the router stops in between, some legs
//! hold their places for longer than the order lasts, and the end of the order returns them.

use futures::future::try_join_all;
use rotunda_booking::orders::{LegStep, OrderView, Report};
use rotunda_booking::outcome::Refusal;

use super::{ClusterError, Worker};

impl Worker {
    /// Extends the holds of all legs except the first one, and returns the report that extends the order and its first
    /// leg. The caller sends the report with an idempotency key, because each one counts as an extension. The inner
    /// error is the refusal of a venue whose places are gone.
    ///
    /// The legs of an order that cannot be extended stay as they are. Its home refuses the report, or repeats its
    /// answer to an earlier request with the same key.
    ///
    /// # Errors
    /// If the cluster does not answer.
    pub async fn extend_legs(&self, order: &OrderView) -> Result<Result<Report, Refusal>, ClusterError> {
        let record = &order.order;
        // The home decides by log time whether the order has expired, so a router's clock must not.
        if !record.can_be_extended(order.time) {
            let legs_until = record.expires_at;
            return Ok(Ok(Report::Extended { legs_until }));
        }
        // Log time stands still while a shard is idle.
        let until = record.extended_until(order.time.max(self.cluster.now()));
        let others = record.legs.iter().skip(1).filter_map(|leg| leg.booking);
        let replies = try_join_all(others.map(|booking| self.leg_command(booking, LegStep::Extend { until }))).await?;
        Ok(match replies.into_iter().find_map(Result::err) {
            Some(refusal) => Err(refusal),
            None => Ok(Report::Extended { legs_until: until }),
        })
    }
}
