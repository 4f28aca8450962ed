//! Tests of the program `rotunda-router`: how it reports invalid settings and busy ports, and that SIGHUP reloads its
//! quotas.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// A running router, which ends with the test.
struct Router {
    process: Child,
    http: SocketAddr,
    admin: SocketAddr,
    log: Arc<Mutex<String>>,
}

impl Drop for Router {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Router {
    /// Starts a router without a cluster: nothing listens at the address of its node. That is enough for the response
    /// headers that these tests read.
    fn start(config: &Path) -> Self {
        let mut process = Command::new(env!("CARGO_BIN_EXE_rotunda-router"))
            .args([
                "--http",
                "127.0.0.1:0",
                "--admin",
                "127.0.0.1:0",
                "--node",
                "http://127.0.0.1:1",
            ])
            .args(["--log", "info", "--log-format", "json", "--config"])
            .arg(config)
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(process.stderr.take().unwrap()).lines();
        let (http, admin) = lines
            .by_ref()
            .find_map(|line| {
                let line: serde_json::Value = serde_json::from_str(&line.unwrap()).unwrap();
                let address = |name: &str| line[name].as_str()?.parse().ok();
                address("http").zip(address("admin"))
            })
            .expect("the router logs its addresses");
        let log = Arc::new(Mutex::new(String::new()));
        let writer = Arc::clone(&log);
        std::thread::spawn(move || lines.for_each(|line| writer.lock().unwrap().push_str(&line.unwrap())));
        Self {
            process,
            http,
            admin,
            log,
        }
    }

    /// Sends SIGHUP.
    fn hang_up(&self) {
        let process = self.process.id().to_string();
        // The shell has `kill` built in; a minimal Debian lacks the program.
        assert!(
            Command::new("sh")
                .args(["-c", "kill -HUP $0", &process])
                .status()
                .unwrap()
                .success()
        );
    }

    /// The quota in the headers of a response.
    fn quota(&self) -> String {
        let head = get(self.http, "/v1/venues").to_ascii_lowercase();
        let policy = head
            .split("ratelimit-policy: \"burst\";q=")
            .nth(1)
            .expect("there is a policy");
        policy.split(';').next().unwrap().to_owned()
    }

    fn until(&self, what: &str, holds: impl Fn(&Self) -> bool) {
        let begun = Instant::now();
        while !holds(self) {
            assert!(
                begun.elapsed() < Duration::from_secs(60),
                "timed out waiting for {what}"
            );
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

fn get(at: SocketAddr, path: &str) -> String {
    let mut stream = TcpStream::connect(at).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    write!(stream, "GET {path} HTTP/1.1\r\nhost: here\r\nconnection: close\r\n\r\n").unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    answer
}

#[test]
fn sighup_reloads_the_quotas() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("router.toml");
    std::fs::write(&file, "rate_limit_loopback = \"5000/10s\"\n").unwrap();
    let router = Router::start(&file);
    assert_eq!(router.quota(), "5000");

    std::fs::write(&file, "rate_limit_loopback = \"7000/10s\"\n").unwrap();
    router.hang_up();
    router.until("the second quota", |router| router.quota() == "7000");
    assert!(get(router.admin, "/limits").contains("7000/10s"));

    // An invalid file is reported and changes nothing; a valid one after that is loaded.
    std::fs::write(&file, "rate_limit_loopback = \"many\"\n").unwrap();
    router.hang_up();
    router.until("a complaint", |router| {
        router
            .log
            .lock()
            .unwrap()
            .contains("quotas and log filter stay as they were")
    });
    assert_eq!(router.quota(), "7000");
    std::fs::write(&file, "rate_limit_loopback = \"9000/10s\"\n").unwrap();
    router.hang_up();
    router.until("the third quota", |router| router.quota() == "9000");
}

#[test]
fn a_busy_port_is_reported_with_the_flag_to_change() {
    let busy = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = busy.local_addr().unwrap().to_string();
    let output = Command::new(env!("CARGO_BIN_EXE_rotunda-router"))
        .args(["--http", &address, "--admin", "127.0.0.1:0"])
        .env("RUST_BACKTRACE", "1")
        .output()
        .unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(1), "{text}");
    assert!(
        text.contains(&address) && text.contains("--http") && text.contains("Another process"),
        "{text}"
    );
    assert!(!text.contains("panicked") && !text.contains("backtrace"), "{text}");
}

#[test]
fn an_invalid_setting_is_named() {
    for (arguments, named) in [
        (["--rate-limit", "many"], "rate-limit"),
        (["--trusted-proxy", "home"], "trusted-proxy"),
        (["--config", "/nowhere.toml"], "/nowhere.toml"),
    ] {
        let output = Command::new(env!("CARGO_BIN_EXE_rotunda-router"))
            .args(arguments)
            .output()
            .unwrap();
        let text = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success() && text.contains(named), "{text}");
    }
}
