//! Redis on one node: a Lua script checks the vacancies, takes a place and stores the booking. Every write is synced to
//! an append-only file before the response (`appendfsync always`).

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use rotunda_chaos::ports;
use rotunda_chaos::process::{CommandSpec, Process};

use super::{Figure, output};

const GUARANTEE: &str = "synced on one machine, not replicated";
/// A Lua script that books one place: it takes a place of the slot `KEYS[1]`, if any is left, and stores the booking
/// under `KEYS[2]`.
const HOLD: &str = "if redis.call('DECR', KEYS[1]) < 0 then redis.call('INCR', KEYS[1]) return 0 end \
                    redis.call('SET', KEYS[2], KEYS[1]) return 1";
/// Requests of a first short run, whose rate determines the number of requests of the measurement.
const TRIAL_REQUESTS: u64 = 20_000;

/// Runs redis-benchmark with the script that is stored under `sha`. Returns its output.
fn benchmark(port: &str, sha: &str, requests: u64, clients: usize, pipeline: usize) -> Result<String, String> {
    let (requests, clients, pipeline) = (requests.to_string(), clients.to_string(), pipeline.to_string());
    output(Command::new("redis-benchmark").args([
        "-p",
        port,
        "--csv",
        "-n",
        &requests,
        "-c",
        &clients,
        "-P",
        &pipeline,
        "-r",
        "1000000000000",
        "EVALSHA",
        sha,
        "2",
        "places",
        "booking:__rand_int__",
    ]))
}

/// Parses the result line: requests per second, then latencies in milliseconds: average, minimum, p50, p95, p99,
/// maximum.
fn columns(csv: &str) -> Result<Vec<f64>, String> {
    let line = csv.lines().last().unwrap_or_default();
    let columns = line
        .rsplit("\",\"")
        .map(|column| column.trim_matches('"').parse::<f64>().ok());
    let mut columns: Vec<f64> = columns.map_while(|column| column).collect();
    columns.reverse();
    if columns.len() >= 7 {
        Ok(columns)
    } else {
        Err(format!("unexpected output of redis-benchmark: {csv}"))
    }
}

/// Measures bookings of one slot, the hot slot, by all clients.
pub(super) fn measure(folder: &Path, span: Duration) -> Result<Vec<Figure>, String> {
    fs::create_dir_all(folder).map_err(|error| error.to_string())?;
    let output_text = output(Command::new("redis-server").arg("--version"))?;
    let version = output_text
        .split("v=")
        .nth(1)
        .and_then(|rest| rest.split_whitespace().next())
        .unwrap_or("?")
        .to_owned();
    let port = ports::free().port().to_string();
    let directory = folder.display().to_string();
    let arguments = [
        "--port",
        &port,
        "--bind",
        "127.0.0.1",
        "--dir",
        &directory,
        "--appendonly",
        "yes",
        "--appendfsync",
        "always",
        "--save",
        "",
        "--auto-aof-rewrite-percentage",
        "0",
    ];
    let _server = Process::start(CommandSpec {
        name: "redis-server".to_owned(),
        program: "redis-server".into(),
        arguments: arguments.map(str::to_owned).to_vec(),
        environment: Vec::new(),
        log: folder.join("server.log"),
    });
    let cli = |words: &[&str]| output(Command::new("redis-cli").args(["-p", &port]).args(words));
    for _ in 0..100 {
        if cli(&["ping"]).is_ok_and(|reply| reply.trim() == "PONG") {
            break;
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    cli(&["set", "places", "2000000000"])?;
    let sha = cli(&["script", "load", HOLD])?;
    let sha = sha.trim();
    let mut figures = Vec::new();
    for (clients, pipeline) in [(1, 1), (64, 1), (256, 1), (32, 64)] {
        let first = columns(&benchmark(&port, sha, TRIAL_REQUESTS, clients, pipeline)?)?;
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "a count of requests"
        )]
        let requests = (first[0] * span.as_secs_f64()) as u64;
        let found = columns(&benchmark(&port, sha, requests.max(TRIAL_REQUESTS), clients, pipeline)?)?;
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "microseconds")]
        let micros = |milliseconds: f64| Some((milliseconds * 1_000.0) as u64);
        figures.push(Figure {
            name: format!("Redis {version}"),
            guarantee: GUARANTEE,
            work: match pipeline {
                1 => "hot slot: Lua, append-only file always synced".to_owned(),
                pipeline => format!("hot slot: the same, {pipeline} pipelined per client"),
            },
            clients: clients * pipeline,
            rate: found[0],
            p50_us: micros(found[3]),
            p99_us: micros(found[5]),
        });
    }
    Ok(figures)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redis_benchmark_columns_are_parsed() {
        let csv = "\"test\",\"rps\",\"avg_latency_ms\",\"min_latency_ms\",\"p50_latency_ms\",\"p95_latency_ms\",\"p99_latency_ms\",\"max_latency_ms\"\n\
                   \"EVALSHA, 2 places \",\"91345.60\",\"2.1\",\"0.4\",\"2.0\",\"3.0\",\"4.5\",\"9.9\"\n";
        assert_eq!(columns(csv), Ok(vec![91_345.60, 2.1, 0.4, 2.0, 3.0, 4.5, 9.9]));
        assert!(columns("Could not connect").is_err());
    }
}
