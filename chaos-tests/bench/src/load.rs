//! Runs many clients at once. In a closed loop each client starts its next step when the last one has ended. In an open
//! loop steps are due at given times, however slow the cluster is. The next free client takes each step; time spent
//! waiting for a free client counts as latency.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::task::JoinSet;

use super::samples::Samples;

/// When clients start their steps.
#[derive(Clone, Debug)]
pub enum Pace {
    /// Closed loop: each client starts a step as soon as its previous one has ended.
    Closed,
    /// Open loop: one step is due at each of these times after the start of the run. The times are in ascending order.
    Open(Arc<[Duration]>),
}

impl Pace {
    /// Random, independent arrivals at `rate` per second (a Poisson process).
    #[must_use]
    pub fn at_rate(rate: f64, length: Duration, random: &mut fastrand::Rng) -> Self {
        let mut due = Vec::new();
        let mut at = 0.0;
        loop {
            // The time between two arrivals is distributed exponentially.
            at -= (1.0 - random.f64()).ln() / rate;
            if at >= length.as_secs_f64() {
                return Pace::Open(due.into());
            }
            due.push(Duration::from_secs_f64(at));
        }
    }

    /// The given number of arrivals in each second, at random times within it.
    #[must_use]
    pub fn per_second(arrivals: &[u64], random: &mut fastrand::Rng) -> Self {
        let mut due = Vec::new();
        for (second, count) in arrivals.iter().enumerate() {
            let mut fractions: Vec<f64> = (0..*count).map(|_| random.f64()).collect();
            fractions.sort_by(f64::total_cmp);
            let begin = Duration::from_secs(second as u64);
            due.extend(
                fractions
                    .into_iter()
                    .map(|fraction| begin + Duration::from_secs_f64(fraction)),
            );
        }
        Pace::Open(due.into())
    }
}

/// Duration and pace of a run.
#[derive(Clone, Debug)]
pub struct Shape {
    /// Requests that end during the warm-up are not counted.
    pub warm_up: Duration,
    /// Length of the measurement after the warm-up.
    pub span: Duration,
    /// When clients start their steps.
    pub pace: Pace,
}

/// Whether a client continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepResult {
    /// There are more steps.
    Continue,
    /// Everything is sold out, for all clients.
    SoldOut,
}

/// A client that a run drives.
pub trait Client: Send + 'static {
    /// Runs one step that was due at `due`, and records its requests in `samples`.
    fn step(&mut self, due: Instant, samples: &Mutex<Samples>) -> impl Future<Output = StepResult> + Send;
}

/// Runs clients. Returns them, and the samples of all clients together. If a client reports that everything is sold
/// out, the run ends early.
pub async fn run<C: Client>(clients: Vec<C>, shape: &Shape) -> (Vec<C>, Samples) {
    let begin = Instant::now();
    let (from, until) = (begin + shape.warm_up, begin + shape.warm_up + shape.span);
    // All clients share one set of samples: a histogram takes a hundred kilobytes, and there may be thousands of
    // clients.
    let samples = Arc::new(Mutex::new(Samples::new(from, until)));
    let sold_out = Arc::new(AtomicBool::new(false));
    let next = Arc::new(AtomicUsize::new(0));
    let mut tasks = JoinSet::new();
    for mut client in clients {
        let (pace, samples) = (shape.pace.clone(), Arc::clone(&samples));
        let (sold_out, next) = (Arc::clone(&sold_out), Arc::clone(&next));
        tasks.spawn(async move {
            loop {
                let due = match &pace {
                    Pace::Closed => Instant::now(),
                    Pace::Open(times) => {
                        let Some(after) = times.get(next.fetch_add(1, Ordering::Relaxed)) else {
                            break;
                        };
                        tokio::time::sleep_until((begin + *after).into()).await;
                        begin + *after
                    }
                };
                if due >= until || sold_out.load(Ordering::Relaxed) {
                    break;
                }
                if client.step(due, &samples).await == StepResult::SoldOut {
                    sold_out.store(true, Ordering::Relaxed);
                }
            }
            client
        });
    }
    let mut clients = Vec::new();
    while let Some(ended) = tasks.join_next().await {
        // A panic in a client is a bug of the benchmark; the panic message is already printed.
        clients.extend(ended);
    }
    let mut samples = samples.lock().clone();
    if sold_out.load(Ordering::Relaxed) {
        samples.end_at(Instant::now());
    }
    (clients, samples)
}

#[cfg(test)]
mod tests {
    use super::super::samples::{RequestKind, RequestResult};
    use super::*;

    /// A client whose first request takes 300 ms.
    struct Slow(bool);

    impl Client for Slow {
        async fn step(&mut self, due: Instant, samples: &Mutex<Samples>) -> StepResult {
            if !std::mem::replace(&mut self.0, true) {
                // A real sleep, not one of tokio's clock: latencies are measured with the system clock.
                tokio::task::spawn_blocking(|| std::thread::sleep(Duration::from_millis(300)))
                    .await
                    .expect("a sleep");
            }
            samples.lock().note(RequestKind::Hold, RequestResult::Done, due);
            StepResult::Continue
        }
    }

    #[tokio::test]
    async fn an_open_loop_measures_from_the_due_time() {
        let due: Vec<Duration> = (0..100).map(Duration::from_millis).collect();
        let shape = Shape {
            warm_up: Duration::ZERO,
            span: Duration::from_secs(30),
            pace: Pace::Open(due.into()),
        };
        let (_, samples) = run(vec![Slow(false)], &shape).await;
        let hold = samples.of(RequestKind::Hold);
        assert_eq!(hold.counts.done, 100);
        assert!(
            hold.decided.value_at_quantile(0.5) > 150_000,
            "requests that were due during the pause must include the wait: {}",
            hold.decided.value_at_quantile(0.5)
        );
    }

    #[test]
    fn arrivals_keep_their_rate() {
        let mut random = fastrand::Rng::with_seed(7);
        let Pace::Open(due) = Pace::at_rate(1_000.0, Duration::from_secs(20), &mut random) else {
            panic!("open")
        };
        assert!((19_000..21_000).contains(&due.len()), "{}", due.len());
        assert!(due.is_sorted());
        let Pace::Open(due) = Pace::per_second(&[3, 0, 2], &mut random) else {
            panic!("open")
        };
        let seconds: Vec<u64> = due.iter().map(Duration::as_secs).collect();
        assert_eq!(seconds, [0, 0, 0, 2, 2]);
    }
}
