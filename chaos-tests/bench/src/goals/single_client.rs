//! S5: the latency of a single client, compared with its unavoidable parts: one fsync and two round trips. It is also
//! compared with the minimum for a machine with one disk: three logs that only write and sync, measured until the
//! second one has synced.

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::path::Path;
use std::time::{Duration, Instant};

use super::super::inventory::BenchError;
use super::super::run::{self, Plan, Transport};
use super::super::samples::RequestKind;
use super::super::workload::Workload;
use super::{Goal, Options, Report, folder};

/// A log record of typical size.
const RECORD: [u8; 512] = [7; 512];
/// Length of a message in bytes.
const MESSAGE: usize = 256;
/// How often the fsync, the round trip and the write to three logs are each measured. Their medians are reported.
const REPETITIONS: usize = 2_000;
/// Number of logs that each record is written to, as by a Raft group of three.
const REPLICAS: usize = 3;

pub(super) async fn measure(options: &Options, report: &mut Report) -> Result<(), BenchError> {
    let data_dir = folder(&options.data_dir, "single-client")?;
    let bare =
        tokio::task::spawn_blocking(move || Ok::<_, io::Error>((fsync(&data_dir)?, echo()?, quorum(&data_dir)?))).await;
    let (fsync, echo, quorum) = bare
        .map_err(|error| BenchError::new(error.to_string()))?
        .map_err(|error| BenchError::new(format!("fsync and round trip cannot be measured: {error}")))?;
    let limit = 2 * (fsync + 2 * echo);
    for (transport, protocol) in [(Transport::Grpc, "gRPC"), (Transport::Http, "HTTP")] {
        let plan = Plan {
            clients: 1,
            ..options.plan(Workload::Hot, transport)
        };
        let outcome = run::run(&plan).await?;
        report.add_findings(Goal::S5, &outcome.audit);
        let p50 = outcome
            .requests
            .get(&RequestKind::Hold)
            .map_or(0, |stats| stats.latency_us.p50);
        let wanted = format!(
            "<= {} us (twice the sum of an fsync, {} us, and two round trips of {} us)",
            limit.as_micros(),
            fsync.as_micros(),
            echo.as_micros()
        );
        let met = u128::from(p50) <= limit.as_micros();
        report.add(
            Goal::S5,
            &format!("one client, p50, {protocol}"),
            wanted,
            format!("{p50} us; minimum of three logs: {} us", quorum.as_micros()),
            met,
        );
    }
    Ok(())
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort_unstable();
    times.get(times.len() / 2).copied().unwrap_or_default()
}

/// The median time to append and sync one record.
fn fsync(data_dir: &Path) -> io::Result<Duration> {
    let mut file = File::create(data_dir.join("fsync"))?;
    let mut times = Vec::with_capacity(REPETITIONS);
    for _ in 0..REPETITIONS {
        let begun = Instant::now();
        file.write_all(&RECORD)?;
        file.sync_data()?;
        times.push(begun.elapsed());
    }
    Ok(median(times))
}

/// The median round trip of a message over loopback between two threads.
fn echo() -> io::Result<Duration> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let address = listener.local_addr()?;
    let echo_thread = std::thread::spawn(move || -> io::Result<()> {
        let (mut stream, _) = listener.accept()?;
        stream.set_nodelay(true)?;
        let mut message = [0; MESSAGE];
        for _ in 0..REPETITIONS {
            stream.read_exact(&mut message)?;
            stream.write_all(&message)?;
        }
        Ok(())
    });
    let mut stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    let mut message = [0; MESSAGE];
    let mut times = Vec::with_capacity(REPETITIONS);
    for _ in 0..REPETITIONS {
        let begun = Instant::now();
        stream.write_all(&message)?;
        stream.read_exact(&mut message)?;
        times.push(begun.elapsed());
    }
    echo_thread
        .join()
        .map_err(|_| io::Error::other("the echo thread panicked"))??;
    Ok(median(times))
}

/// The median time until two of three logs have synced a record. Each log has its own thread, which only writes and
/// syncs: nothing is elected, encoded, checked or applied.
fn quorum(data_dir: &Path) -> io::Result<Duration> {
    let (client, leader) = (bare_socket()?, bare_socket()?);
    let (client_address, leader_address) = (client.local_addr()?, leader.local_addr()?);
    let mut logs = Vec::new();
    for number in 0..REPLICAS {
        let socket = bare_socket()?;
        let address = socket.local_addr()?;
        let file = File::create(data_dir.join(format!("log-{number}")))?;
        logs.push((
            address,
            std::thread::spawn(move || run_replica(&socket, leader_address, file)),
        ));
    }
    let addresses: Vec<SocketAddr> = logs.iter().map(|(address, _)| *address).collect();
    let leader_thread = std::thread::spawn(move || run_leader(&leader, client_address, &addresses));
    let mut times = Vec::with_capacity(REPETITIONS);
    let mut message = [0; MESSAGE];
    for number in 1..=REPETITIONS as u64 {
        message[..8].copy_from_slice(&number.to_be_bytes());
        let begun = Instant::now();
        client.send_to(&message, leader_address)?;
        client.recv(&mut message)?;
        times.push(begun.elapsed());
    }
    client.send_to(&[], leader_address)?;
    let threads = logs.into_iter().map(|(_, log)| log).chain([leader_thread]);
    for thread in threads {
        thread.join().map_err(|_| io::Error::other("a log thread panicked"))??;
    }
    Ok(median(times))
}

/// A UDP socket with a timeout. On loopback datagrams arrive in order, and none is lost while the receiver has buffer
/// space. The timeout reports a loss instead of waiting forever.
fn bare_socket() -> io::Result<UdpSocket> {
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
    socket.set_read_timeout(Some(Duration::from_secs(10)))?;
    Ok(socket)
}

/// A follower: appends and syncs a record for each message and confirms it, until an empty message arrives.
fn run_replica(socket: &UdpSocket, leader: SocketAddr, mut file: File) -> io::Result<()> {
    let mut message = [0; MESSAGE];
    while socket.recv(&mut message)? > 0 {
        file.write_all(&RECORD)?;
        file.sync_data()?;
        socket.send_to(&message, leader)?;
    }
    Ok(())
}

/// The leader: forwards the client's messages to all logs, and answers the client when a majority has confirmed.
fn run_leader(socket: &UdpSocket, client: SocketAddr, logs: &[SocketAddr]) -> io::Result<()> {
    let mut message = [0; MESSAGE];
    let (mut current, mut synced) = ([0; 8], 0);
    loop {
        let (length, from) = socket.recv_from(&mut message)?;
        if from == client {
            for log in logs {
                socket.send_to(&message[..length], log)?;
            }
            if length == 0 {
                return Ok(());
            }
            current.copy_from_slice(&message[..8]);
            synced = 0;
        } else if message[..8] == current {
            synced += 1;
            if synced == logs.len() / 2 + 1 {
                socket.send_to(&message, client)?;
            }
        }
    }
}
