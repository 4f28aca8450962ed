//! `rotunda-bench streams`: thousands of availability streams (server-sent events) for one slot's day are open on one
//! router while the slot is sold, one place after the other. Each stream must show every sale, identified by its log
//! index. The report also has the router's memory per stream.
//!
//! The benchmark knows the vacancies after each log index, and each event names the index up to which it is complete.
//! So every event can be checked: a stream that missed a sale shows too many vacancies. In addition a few slow readers
//! open a stream that covers the availability of a month, and never read from it. The router has to drop them, which
//! means to close their connections, and to count the reason in a metric.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use rotunda_chaos::cluster::Cluster;
use rotunda_chaos::traffic::day;
use rotunda_chaos::visitor::{Request, Visitor};
use serde::Serialize;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::counters;
use super::inventory::{BenchError, Inventory, Target};
use super::process_usage::{self, CpuMeter};
use super::run::{self, Plan, Transport};
use super::samples::Percentiles;
use super::workload::Workload;

/// The museum whose availability is streamed.
const VENUE: &str = "lisbon-tides";

/// Maximum number of streams that are being opened at the same time.
const MAX_OPENING: usize = 64;

/// How long a stream may take until its first event.
const OPEN_TIMEOUT: Duration = Duration::from_secs(30);

/// How long the last sale may take to reach all streams.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(30);

/// How long the router may take to drop a reader that reads nothing: the sum of its deadlines for writing and for
/// reading, and a margin.
const DROP_TIMEOUT: Duration = Duration::from_secs(45);

/// Receive buffer of a reader that reads nothing.
const SLOW_RECEIVE_BUFFER: u32 = 4 << 10;

/// Maximum segment size for such a reader, as on a poor link. With the large segments of the loopback device the kernel
/// would buffer all data of such a stream, and the router would not notice that nobody reads them.
const SMALL_SEGMENT: u32 = 536;

/// Maximum delay that is recorded, in microseconds.
const LONGEST_US: u64 = 60_000_000;

/// Settings of the benchmark.
#[derive(Clone, Debug)]
pub struct Options {
    /// Number of streams, each on its own connection and with its own client address.
    pub streams: usize,
    /// Number of additional readers that read nothing.
    pub slow: usize,
    /// Sales per second.
    pub rate: u32,
    /// How long the slot is sold.
    pub span: Duration,
    /// Directory with `rotunda-node` and `rotunda-router`; by default that of this program.
    pub programs: Option<PathBuf>,
    /// Directory for data and logs; by default the one for temporary files.
    pub data_dir: Option<PathBuf>,
}

/// Results of the benchmark.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Outcome {
    /// Requested streams.
    pub streams: usize,
    /// Streams that were open at the same time.
    pub open: usize,
    /// Acknowledged sales.
    pub sales: usize,
    /// Events received on all streams.
    pub events: u64,
    /// Streams that showed every sale.
    pub complete: usize,
    /// Events with wrong vacancies for their log index, or with an index that did not grow.
    pub wrong: u64,
    /// Delay in microseconds from the response to a sale until a stream showed it, over all sales and streams.
    pub lag_us: Percentiles,
    /// Growth of the router's memory per stream, in bytes.
    pub bytes_per_stream: u64,
    /// Resident memory of the router before the first stream, and with all streams open.
    pub resident_bytes: (u64, u64),
    /// Average number of cores that the router kept busy during the sale.
    pub router_cores: f64,
    /// Queries that reached each node during the sale.
    pub questions: BTreeMap<u32, u64>,
    /// The node that leads the museum's shard.
    pub leader: u32,
    /// Readers that read nothing.
    pub slow: usize,
    /// Readers that the router dropped because they read nothing.
    pub slow_dropped: u64,
}

impl Outcome {
    /// The results as text.
    #[must_use]
    pub fn text(&self) -> String {
        let mib = |bytes: u64| bytes >> 20;
        let mut text = format!(
            "{} of {} streams open at once on one router, {} sales, {} events\n\
             streams that showed every sale: {}; wrong events: {}\n\
             delay after the response to a sale: p50 {} us, p99 {} us, max {} us\n\
             router: {} bytes per stream ({} MiB before, {} MiB with all streams), {:.2} cores\n\
             slow readers dropped, with reason slow_reader: {} of {}\n",
            self.open,
            self.streams,
            self.sales,
            self.events,
            self.complete,
            self.wrong,
            self.lag_us.p50,
            self.lag_us.p99,
            self.lag_us.max,
            self.bytes_per_stream,
            mib(self.resident_bytes.0),
            mib(self.resident_bytes.1),
            self.router_cores,
            self.slow_dropped,
            self.slow,
        );
        text.push_str(&counters::describe_queries(&self.questions, self.leader));
        text
    }

    /// True if all streams were open at the same time and showed every sale, and all slow readers were dropped.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.open == self.streams
            && self.complete == self.streams
            && self.wrong == 0
            && self.sales > 0
            && self.slow_dropped >= self.slow as u64
    }
}

/// Events of one stream: log index, vacancies of the slot if the event contains it, and time of arrival.
type ReceivedEvents = Vec<(u64, Option<u32>, Instant)>;

/// Opens the streams, sells the slot and checks what each stream received.
///
/// # Errors
/// If the museum has nothing for sale, or a metrics page cannot be read.
///
/// # Panics
/// If the cluster does not start, or a process exits.
pub async fn measure(options: &Options, progress: impl Fn(&str)) -> Result<Outcome, BenchError> {
    let plan = Plan {
        inventory: Inventory::WholeNetwork,
        data_dir: options.data_dir.clone(),
        router_flags: format!(
            "--live-streams {0} --max-connections {0}",
            options.streams + options.slow + 1_000
        ),
        ..Plan::new(
            Workload::Spread,
            Transport::Http,
            options.span,
            options.programs.clone(),
        )
    };
    let mut testbed = run::prepare(&plan).await?;
    let target = testbed.targets.iter().find(|target| target.venue == VENUE).cloned();
    let target = target.ok_or_else(|| BenchError::new(format!("{VENUE} has no slot for sale")))?;
    let cluster = &mut testbed.cluster;
    let router = cluster.router().pid();
    let router_address = cluster.http_address();
    let path: Arc<str> = target
        .availability_path
        .replace("/availability?", "/availability/stream?")
        .into();
    // This first stream makes the router watch the venue, so that the memory for that is not counted.
    drop(open_stream(router_address, &path, usize::MAX, None).await);
    let before = process_usage::resident_bytes(router).unwrap_or(0);

    progress("opening streams");
    let shared = Arc::new(SharedProgress::default());
    let mut readers = JoinSet::new();
    let opening_limit = Arc::new(Semaphore::new(MAX_OPENING));
    for number in 0..options.streams {
        let (path, opening_limit, shared) = (path.clone(), opening_limit.clone(), shared.clone());
        let slot = format!("\"id\":\"{}\"", target.slot);
        readers.spawn(async move {
            let permit = opening_limit.acquire_owned().await.ok();
            let opened = timeout(OPEN_TIMEOUT, open_stream(router_address, &path, number, None)).await;
            let Ok(Ok(stream)) = opened else {
                return ReceivedEvents::new();
            };
            read_events(stream, &slot, permit, &shared).await
        });
    }
    wait_for(OPEN_TIMEOUT, || shared.open.load(Ordering::Relaxed) >= options.streams).await;
    let open_at_once = shared.open.load(Ordering::Relaxed);
    let with_all = process_usage::resident_bytes(router).unwrap_or(0);

    progress("selling places");
    let queries_before = counters::per_node(cluster, "rotunda_queries_total").await?;
    let meter = CpuMeter::of(vec![("router".to_owned(), router)]);
    let begun = Instant::now();
    let sold = sell(options, cluster, &target).await;
    let last = sold.last().map_or(0, |(index, _)| *index);
    shared.last.store(last, Ordering::Relaxed);
    wait_for(DELIVERY_TIMEOUT, || shared.done.load(Ordering::Relaxed) >= open_at_once).await;
    let micros: u64 = meter.read().into_iter().map(|(_, micros)| micros).sum();
    let took = begun.elapsed().as_secs_f64();
    let queries = counters::per_node(cluster, "rotunda_queries_total").await?;
    let leader = cluster.leader_of(target.shard).await;
    readers.abort_all();
    let mut outcome = Outcome {
        streams: options.streams,
        open: open_at_once,
        sales: sold.len(),
        resident_bytes: (before, with_all),
        bytes_per_stream: with_all.saturating_sub(before) / (open_at_once.max(1) as u64),
        questions: counters::growth(&queries_before, &queries),
        leader,
        slow: options.slow,
        ..Outcome::default()
    };
    #[expect(clippy::cast_precision_loss, reason = "an average")]
    let cores = micros as f64 / 1e6 / took;
    outcome.router_cores = cores;
    let mut lag = Histogram::new_with_bounds(1, LONGEST_US, 3).map_err(|error| BenchError::new(error.to_string()))?;
    while let Some(events) = readers.join_next().await {
        let events = events.unwrap_or_default();
        check_events(&events, &sold, &target, &mut outcome, &mut lag);
    }
    outcome.lag_us = Percentiles::of(&lag);

    if options.slow > 0 {
        progress("slow readers");
        outcome.slow_dropped = until_slow_readers_dropped(options, cluster, router_address).await?;
    }
    cluster.assert_processes_run();
    Ok(outcome)
}

/// Progress that all stream readers share.
#[derive(Default)]
struct SharedProgress {
    /// Streams that have received their first event.
    open: AtomicUsize,
    /// Log index of the last sale, once it is known.
    last: AtomicU64,
    /// Streams that have shown the last sale.
    done: AtomicUsize,
}

async fn wait_for(limit: Duration, condition: impl Fn() -> bool) {
    let begun = Instant::now();
    while !condition() && begun.elapsed() < limit {
        sleep(Duration::from_millis(20)).await;
    }
}

/// Requests a stream. `number` becomes the client address. `receive_buffer` limits the receive buffer of a slow reader.
async fn open_stream(
    router_address: SocketAddr,
    path: &str,
    number: usize,
    receive_buffer: Option<u32>,
) -> io::Result<TcpStream> {
    let mut stream = match receive_buffer {
        Some(bytes) => {
            let socket = TcpSocket::new_v4()?;
            socket.set_recv_buffer_size(bytes)?;
            socket2::SockRef::from(&socket).set_tcp_mss(SMALL_SEGMENT)?;
            socket.connect(router_address).await?
        }
        None => TcpStream::connect(router_address).await?,
    };
    let [.., a, b, c] = number.to_be_bytes();
    let request = format!("GET {path} HTTP/1.1\r\nhost: {router_address}\r\nx-forwarded-for: 10.{a}.{b}.{c}\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    Ok(stream)
}

/// Reads events until the last sale was shown or the router closes the stream.
async fn read_events<P>(
    mut stream: TcpStream,
    slot: &str,
    permit: Option<P>,
    shared: &SharedProgress,
) -> ReceivedEvents {
    let mut events = ReceivedEvents::new();
    let mut text = String::new();
    let mut buffer = vec![0; 16 << 10];
    let mut opening = permit;
    loop {
        let Ok(read @ 1..) = stream.read(&mut buffer).await else {
            return events;
        };
        let now = Instant::now();
        text.push_str(&String::from_utf8_lossy(buffer.get(..read).unwrap_or_default()));
        while let Some(end) = text.find("\n\n") {
            let event: String = text.drain(..end + 2).collect();
            let Some(id) = event
                .lines()
                .find_map(|line| line.strip_prefix("id: ")?.trim().parse().ok())
            else {
                continue;
            };
            events.push((id, vacancies(&event, slot), now));
            if opening.take().is_some() {
                shared.open.fetch_add(1, Ordering::Relaxed);
                // Later events are small. Each of the thousands of streams has a buffer, so a smaller one saves memory.
                buffer = vec![0; 2 << 10];
            }
        }
        let last = shared.last.load(Ordering::Relaxed);
        if last > 0 && events.last().is_some_and(|(id, ..)| *id >= last) {
            shared.done.fetch_add(1, Ordering::Relaxed);
            return events;
        }
    }
}

/// The vacancies that an event contains for the slot.
fn vacancies(event: &str, slot: &str) -> Option<u32> {
    let (_, of_slot) = event.split_once(slot)?;
    let (_, rest) = of_slot.split_once("\"vacancies\":")?;
    let end = rest.find(|character: char| !character.is_ascii_digit())?;
    rest.get(..end)?.parse().ok()
}

/// Sells one booking after the other at the configured rate. Returns the log index of each sale and the time of its
/// response. The sales are spread over the whole time, so a stream that stops receiving events is noticed.
async fn sell(options: &Options, cluster: &Cluster, target: &Target) -> Vec<(u64, Instant)> {
    let visitor = Visitor::new(&cluster.http_url());
    let max_sales = target.vacancies / target.min_quantity.max(1);
    let wanted = u64::from(options.rate) * options.span.as_secs().max(1);
    let pause = Duration::from_secs(1) / options.rate.max(1);
    let mut sold = Vec::new();
    for _ in 0..wanted.min(u64::from(max_sales)) {
        let body = target
            .hold_bodies
            .first()
            .and_then(|body| serde_json::from_slice(body).ok());
        let settled = visitor.send_until_answered(&Request::post("/v1/bookings", body)).await;
        let answer = settled.answer().filter(|answer| answer.is_success());
        if let Some((_, index)) = answer.and_then(|answer| answer.commit) {
            sold.push((index, settled.returned));
        }
        sleep(pause).await;
    }
    sold
}

/// Compares the events of a stream with the sales.
fn check_events(
    events: &ReceivedEvents,
    sold: &[(u64, Instant)],
    target: &Target,
    outcome: &mut Outcome,
    lag: &mut Histogram<u64>,
) {
    outcome.events += events.len() as u64;
    let mut not_shown = sold;
    let mut before = None;
    let mut wrong = 0;
    for (id, vacancies, at) in events {
        if before.is_some_and(|before| *id <= before) {
            wrong += 1;
        }
        before = Some(*id);
        let sales_until_now = sold.partition_point(|(index, _)| index <= id);
        let new_sales = not_shown.partition_point(|(index, _)| index <= id);
        let (shown, later) = not_shown.split_at(new_sales);
        let left = target
            .vacancies
            .saturating_sub(target.min_quantity * u32::try_from(sales_until_now).unwrap_or(u32::MAX));
        // An event that includes a new sale must contain the current vacancies. Any other event contains the same
        // vacancies or does not mention the slot.
        if vacancies.map_or(new_sales > 0, |shown| shown != left) {
            wrong += 1;
        }
        for (_, answered) in shown {
            let micros = at.saturating_duration_since(*answered).as_micros();
            lag.saturating_record(u64::try_from(micros).unwrap_or(LONGEST_US).max(1));
        }
        not_shown = later;
    }
    outcome.wrong += wrong;
    outcome.complete += usize::from(not_shown.is_empty() && !events.is_empty() && wrong == 0);
}

/// Opens streams that cover a month for readers that read nothing, and waits until the router has dropped them. Returns
/// the number of dropped readers.
async fn until_slow_readers_dropped(
    options: &Options,
    cluster: &Cluster,
    router_address: SocketAddr,
) -> Result<u64, BenchError> {
    let path = format!("/v1/venues/{VENUE}/availability/stream?from={}&to={}", day(1), day(31));
    let before = slow_readers_dropped(cluster).await?;
    let mut slow = Vec::new();
    for number in 0..options.slow {
        let opened = open_stream(
            router_address,
            &path,
            options.streams + number,
            Some(SLOW_RECEIVE_BUFFER),
        )
        .await;
        slow.push(opened.map_err(|error| BenchError::new(error.to_string()))?);
    }
    let begun = Instant::now();
    loop {
        let now = slow_readers_dropped(cluster).await?.saturating_sub(before);
        if now >= options.slow as u64 || begun.elapsed() > DROP_TIMEOUT {
            return Ok(now);
        }
        sleep(Duration::from_millis(200)).await;
    }
}

/// Number of streams that the router has dropped because of slow readers.
async fn slow_readers_dropped(cluster: &Cluster) -> Result<u64, BenchError> {
    let slow_readers_dropped = "rotunda_router_event_streams_dropped_total{reason=\"slow_reader\"}";
    counters::of_process(&cluster.router_admin(), slow_readers_dropped).await
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checked(events: &[(u64, Option<u32>)]) -> Outcome {
        let now = Instant::now();
        let sold = [(12, now), (15, now)];
        let events = events.iter().map(|(id, left)| (*id, *left, now)).collect();
        let mut outcome = Outcome::default();
        let mut lag = Histogram::new_with_bounds(1, LONGEST_US, 3).expect("bounds");
        check_events(&events, &sold, &Target::example(), &mut outcome, &mut lag);
        outcome
    }

    #[test]
    fn a_missed_sale_is_detected() {
        let sound = |events: &[(u64, Option<u32>)]| {
            let outcome = checked(events);
            (outcome.complete, outcome.wrong)
        };
        assert_eq!(sound(&[(9, Some(10)), (12, Some(9)), (15, Some(8))]), (1, 0));
        assert_eq!(sound(&[(9, Some(10)), (16, Some(8))]), (1, 0), "two in one event");
        assert_eq!(sound(&[(9, Some(10)), (12, Some(9))]), (0, 0), "the last is missing");
        assert_eq!(sound(&[(9, Some(10)), (16, Some(9))]), (0, 1), "one of two is missing");
        assert_eq!(
            sound(&[(9, Some(10)), (13, None), (15, Some(8))]),
            (0, 1),
            "an index without its sale"
        );
        assert_eq!(
            sound(&[(9, Some(10)), (15, Some(8)), (15, Some(8))]),
            (0, 1),
            "an index twice"
        );
    }

    #[test]
    fn vacancies_are_parsed_for_the_requested_slot() {
        let event = "event: slots\nid: 7\ndata: {\"slots\":[{\"id\":\"a@1\",\"vacancies\":3},{\"id\":\"a@2\",\"capacity\":9,\"vacancies\":12,\"prices\":[]}]}\n\n";
        assert_eq!(vacancies(event, "\"id\":\"a@2\""), Some(12));
        assert_eq!(vacancies(event, "\"id\":\"a@1\""), Some(3));
        assert_eq!(vacancies(event, "\"id\":\"a@3\""), None);
    }
}
