//! Debian's wrk as the load generator: one thread, and each request claims to come from the next visitor's address,
//! like those of the clients of this crate.

use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::Instant;

use super::{Endpoint, Options, ServerStats, busy_cores};

/// Measures a server. Returns an error if wrk is missing or its output cannot be parsed.
pub(super) async fn measure_endpoint(
    options: &Options,
    server: &Endpoint,
    folder: &Path,
) -> Result<ServerStats, String> {
    measure_with(options, server, folder, "").await
}

/// As [`measure_endpoint`], with Lua statements that change each request.
pub(super) async fn measure_with(
    options: &Options,
    server: &Endpoint,
    folder: &Path,
    each_request: &str,
) -> Result<ServerStats, String> {
    let script = folder.join("visitors.lua");
    fs::write(&script, visitors(options.visitors, each_request))
        .map_err(|error| format!("{}: {error}", script.display()))?;
    let url = format!("http://{}{}", server.address, server.path);
    let (meter, begun) = (server.meter(), Instant::now());
    // wrk also counts the warm-up, which hardly matters over this time.
    let seconds = (options.warm_up + options.span).as_secs().max(1);
    let output = tokio::process::Command::new("wrk")
        .args(["--threads", "1", "--latency", "--timeout", "30s"])
        .args(["--connections", &options.connections.max(1).to_string()])
        .args(["--duration", &format!("{seconds}s")])
        .arg("--script")
        .arg(&script)
        .arg(&url)
        .stdin(Stdio::null())
        .output()
        .await
        .map_err(|error| format!("{error}; `.ci/setup peers` installs it"))?;
    let cores = busy_cores(&meter, begun);
    let output_text = String::from_utf8_lossy(&output.stdout);
    if !output.status.success() {
        return Err(format!(
            "{}: {}",
            output.status,
            String::from_utf8_lossy(&output.stderr).trim()
        ));
    }
    let figures =
        Figures::read(&output_text).ok_or_else(|| format!("unexpected output of wrk: {}", output_text.trim()))?;
    Ok(ServerStats {
        name: server.name.clone(),
        rate: figures.rate,
        answered: figures.requests.saturating_sub(figures.refused),
        failed: figures.refused + figures.broken,
        p50_us: figures.p50_us,
        p99_us: figures.p99_us,
        cores,
    })
}

/// A Lua script that sets the next visitor's address in `X-Forwarded-For` of each request. The server must trust this
/// machine as a proxy.
fn visitors(count: usize, each_request: &str) -> String {
    format!(
        "local n = 0\n\
         request = function()\n  \
           n = (n + 1) % {}\n  \
           wrk.headers[\"x-forwarded-for\"] = \"10.\" .. math.floor(n / 65536) .. \".\" .. math.floor(n / 256) % 256 .. \".\" .. n % 256\n  \
           {each_request}\n  \
           return wrk.format()\n\
         end\n",
        count.max(1)
    )
}

/// The results that wrk prints.
#[derive(Debug, PartialEq)]
struct Figures {
    rate: f64,
    requests: u64,
    /// Responses that are neither 2xx nor 3xx.
    refused: u64,
    /// Connections that failed or broke, and requests that timed out.
    broken: u64,
    p50_us: u64,
    p99_us: u64,
}

impl Figures {
    fn read(output_text: &str) -> Option<Self> {
        let after = |label: &str| {
            let line = output_text.lines().find_map(|line| line.trim().strip_prefix(label));
            line.map(str::trim)
        };
        let requests = output_text
            .lines()
            .find_map(|line| line.trim().split_once(" requests in "));
        let broken = after("Socket errors:").unwrap_or_default();
        Some(Figures {
            rate: after("Requests/sec:")?.parse().ok()?,
            requests: requests?.0.parse().ok()?,
            refused: after("Non-2xx or 3xx responses:").map_or(Some(0), |count| count.parse().ok())?,
            broken: broken
                .split([' ', ','])
                .filter_map(|word| word.parse::<u64>().ok())
                .sum(),
            p50_us: micros(after("50%")?)?,
            p99_us: micros(after("99%")?)?,
        })
    }
}

/// Parses a duration such as `812.00us`, `1.25ms` or `3.40s`.
fn micros(text: &str) -> Option<u64> {
    let (number, unit) = [("us", 1.0), ("ms", 1e3), ("s", 1e6), ("m", 60e6)]
        .into_iter()
        .find_map(|(suffix, unit)| Some((text.strip_suffix(suffix)?.parse::<f64>().ok()?, unit)))?;
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a time that was printed"
    )]
    Some((number * unit) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrk_output_is_parsed() {
        let output_text = "Running 5s test @ http://127.0.0.1:8080/x\n  1 threads and 64 connections\n  \
            Thread Stats   Avg      Stdev     Max   +/- Stdev\n    Latency     1.59ms    2.51ms  41.29ms   94.43%\n  \
            Latency Distribution\n     50%  812.00us\n     75%    1.61ms\n     90%    2.80ms\n     99%   13.02ms\n  \
            259904 requests in 5.02s, 1.10GB read\n  Socket errors: connect 0, read 3, write 0, timeout 2\n  \
            Non-2xx or 3xx responses: 17\nRequests/sec:  51779.31\nTransfer/sec:    224.57MB\n";
        let figures = Figures {
            rate: 51_779.31,
            requests: 259_904,
            refused: 17,
            broken: 5,
            p50_us: 812,
            p99_us: 13_020,
        };
        assert_eq!(Figures::read(output_text), Some(figures));
        let sound = output_text.replace("  Non-2xx or 3xx responses: 17\n", "");
        assert_eq!(Figures::read(&sound).map(|figures| figures.refused), Some(0));
        assert_eq!(
            Figures::read("unable to connect to 127.0.0.1:1 Connection refused"),
            None
        );
    }
}
