//! The fault `retry-storm`: callers who do not wait. Some send every request many times at the same moment, and one
//! exceeds its rate limit by far. No request may take effect twice, and rejected requests must have no effect.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures::future::join_all;
use rotunda_history::{CommandKind, Record, Recorder, Replay};
use tokio::task::JoinHandle;

use crate::traffic::{Offer, exceed_quota};
use crate::visitor::{Request, Visitor};

/// Callers that send copies of their requests.
const CALLERS: usize = 6;
/// Number of copies of each request, all sent at the same moment.
const COPIES: usize = 12;
/// Consecutive requests of the caller that exceeds its limit.
const GREEDY_REQUESTS: usize = 150;

/// The running callers.
#[derive(Debug)]
pub(super) struct RetryStorm {
    stop: Arc<AtomicBool>,
    copies: Arc<AtomicU64>,
    tasks: Vec<JoinHandle<()>>,
}

impl RetryStorm {
    pub(super) fn start(http_url: &str, offer: &Offer, recorder: &Recorder) -> Self {
        let (stop, copies) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let mut tasks = Vec::new();
        for _ in 0..CALLERS {
            let caller = Caller {
                visitors: (0..COPIES).map(|_| Visitor::new(http_url)).collect(),
                recorder: recorder.clone(),
                copies: Arc::clone(&copies),
            };
            let (stop, offer) = (Arc::clone(&stop), offer.clone());
            tasks.push(tokio::spawn(async move {
                while !stop.load(Ordering::Relaxed) {
                    caller.hold_and_release(&offer).await;
                }
            }));
        }
        let (stopped, http_url, offer, recorder) =
            (Arc::clone(&stop), http_url.to_owned(), offer.clone(), recorder.clone());
        tasks.push(tokio::spawn(async move {
            let address = format!("192.0.2.{}", rand::random::<u8>());
            while !stopped.load(Ordering::Relaxed) {
                exceed_quota(&http_url, &address, &offer, GREEDY_REQUESTS, &recorder).await;
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }));
        RetryStorm { stop, copies, tasks }
    }

    /// Waits until all callers have finished, and returns how many copies got a response in addition to the first
    /// response to their request.
    pub(super) async fn stop(mut self) -> u64 {
        self.stop.store(true, Ordering::Relaxed);
        for task in std::mem::take(&mut self.tasks) {
            // A task that panicked has already reported it.
            let _ = task.await;
        }
        self.copies.load(Ordering::Relaxed)
    }
}

impl Drop for RetryStorm {
    fn drop(&mut self) {
        for task in &self.tasks {
            task.abort();
        }
    }
}

struct Caller {
    visitors: Vec<Visitor>,
    recorder: Recorder,
    copies: Arc<AtomicU64>,
}

impl Caller {
    async fn hold_and_release(&self, offer: &Offer) {
        let [a, b, c] = rand::random::<[u8; 3]>();
        let address = format!("10.{a}.{b}.{c}");
        let hold = offer.hold(offer.min_quantity);
        let Some(body) = self.send_copies(CommandKind::Hold, &address, offer, &hold).await else {
            return;
        };
        let Some(booking) = body["id"].as_str() else { return };
        let release = Request::post(format!("/v1/bookings/{booking}/release"), None);
        self.send_copies(CommandKind::Release, &address, offer, &release).await;
    }

    /// Sends all copies of a request at once. The first response counts as the request's; the others are recorded as
    /// replays of it.
    async fn send_copies(
        &self,
        command_kind: CommandKind,
        address: &str,
        offer: &Offer,
        request: &Request,
    ) -> Option<serde_json::Value> {
        let key = request.key.clone()?;
        let visitors: Vec<Visitor> = self
            .visitors
            .iter()
            .map(|visitor| visitor.from_address(address))
            .collect();
        let mut settled = join_all(visitors.iter().map(|visitor| visitor.send_until_answered(request))).await;
        let known = settled.iter().position(|settled| settled.answer().is_some())?;
        let settled_first = settled.swap_remove(known);
        let first = settled_first.answer()?.clone();
        let replays: Vec<Replay> = settled
            .iter()
            .filter_map(|copy| {
                Some(Replay {
                    key: key.clone(),
                    first: first.clone(),
                    again: copy.answer()?.clone(),
                    invoked: copy.invoked,
                    returned: copy.returned,
                })
            })
            .collect();
        self.copies.fetch_add(replays.len() as u64, Ordering::Relaxed);
        let record = Record {
            client: address.to_owned(),
            command_kind,
            key,
            venue: offer.venue.clone(),
            booking: request.booking(),
            request: request.body.clone(),
            settled: settled_first,
        };
        self.recorder.settled(record, replays);
        Some(first.json())
    }
}
