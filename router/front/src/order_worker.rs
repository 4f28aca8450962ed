//! Drives orders for HTTP requests: carries out the next steps of an order at the payment provider and the museums. In
//! each router, only one request at a time drives the same order. It continues even if its client disconnects.
//!
//! When a buyer has paid, the provider's webhook and the buyer's request to confirm arrive at almost the same time.
//! Both could safely drive the order, but each would call the provider, which allows few requests a second. So the
//! second request waits, and then continues from the state that the first one has reached. Requests at different
//! routers do not wait for each other.

use std::collections::HashMap;
use std::ops::Deref;
use std::sync::Arc;

use parking_lot::Mutex;
use rotunda_booking::orders::{OrderId, OrderView};
use rotunda_payments::Worker;
use rotunda_payments::worker::{ClusterError, Driven, Reads};

/// The lock of an order, with the state that the previous request has reached.
type Turn = Arc<tokio::sync::Mutex<Option<OrderView>>>;

/// See the module. Cheap to clone.
#[derive(Clone, Debug)]
pub struct OrderWorker {
    worker: Worker,
    /// A lock for each order that a request drives or waits for.
    turns: Arc<Mutex<HashMap<OrderId, Turn>>>,
}

impl OrderWorker {
    /// Creates a worker without orders.
    #[must_use]
    pub fn new(worker: Worker) -> Self {
        Self {
            worker,
            turns: Arc::default(),
        }
    }

    /// Like [`Worker::drive`], after other requests for this order are done. Runs to its end even if the caller is
    /// cancelled: an interrupted call to the provider would have to be repeated.
    ///
    /// # Errors
    /// If the cluster does not answer. The order's task stays due, so a router continues with the order later.
    pub async fn drive(&self, order: OrderView, reads: Reads) -> Result<Driven, ClusterError> {
        let this = self.clone();
        let driving = tokio::spawn(async move {
            let id = order.id;
            let turn = Arc::clone(this.turns.lock().entry(id).or_default());
            let (order, mut lock) = match turn.try_lock() {
                Ok(lock) => (Ok(order), lock),
                Err(_) => {
                    let mut lock = turn.lock().await;
                    // Only a later log time proves that the previous request has seen this request's change.
                    match lock.take().filter(|reached| reached.time > order.time) {
                        Some(reached) => (Ok(reached), lock),
                        None => (this.worker.order(id).await, lock),
                    }
                }
            };
            let driven = match order {
                Ok(order) => this.worker.drive(order, reads).await,
                Err(error) => Err(error),
            };
            *lock = driven.as_ref().ok().map(|driven| driven.order.clone());
            drop(lock);
            let mut turns = this.turns.lock();
            // Two references, that of the table and that of this task, mean that no other request waits.
            if Arc::strong_count(&turn) == 2 {
                turns.remove(&id);
            }
            // While the table is locked: otherwise two tasks that end together could each leave the entry to the other.
            drop(turn);
            driven
        });
        driving
            .await
            .unwrap_or_else(|error| Err(ClusterError(format!("driving an order failed: {error}"))))
    }
}

/// All other methods are those of the worker.
impl Deref for OrderWorker {
    type Target = Worker;
    fn deref(&self) -> &Worker {
        &self.worker
    }
}
