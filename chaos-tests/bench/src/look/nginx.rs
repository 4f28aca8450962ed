//! Debian's nginx, which serves a copy of the router's response body from a file.

use std::fs;
use std::num::NonZeroUsize;
use std::path::Path;
use std::time::{Duration, Instant};

use rotunda_chaos::ports;
use rotunda_chaos::process::{CommandSpec, Process};

use super::Endpoint;
use crate::peers;

/// How long nginx may take until it accepts connections.
const START_TIMEOUT: Duration = Duration::from_secs(5);

/// A running nginx. It is stopped when dropped.
pub(super) struct Nginx {
    pub(super) server: Endpoint,
    process: Process,
}

impl Nginx {
    /// Starts nginx with as many workers as the router has by default, without an access log, and with a cache of open
    /// files.
    pub(super) async fn start(folder: &Path, body: &[u8]) -> Result<Self, String> {
        let folder = folder.join("nginx");
        let failed = |error: std::io::Error| format!("{}: {error}", folder.display());
        fs::create_dir_all(folder.join("served")).map_err(failed)?;
        fs::write(folder.join("served").join("month.json"), body).map_err(failed)?;
        let version = peers::stderr_of(std::process::Command::new("nginx").arg("-v"))?;
        let version = version.trim().rsplit(' ').next().unwrap_or("nginx").to_owned();
        let address = ports::free();
        let workers = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        let directory = folder.display();
        let settings = format!(
            "daemon off;\nworker_processes {workers};\npid {directory}/pid;\nerror_log {directory}/error.log;\n\
             events {{ worker_connections 16384; }}\n\
             http {{\n  access_log off;\n  sendfile on;\n  tcp_nopush on;\n  keepalive_requests 100000000;\n  \
             open_file_cache max=16;\n  types {{ application/json json; }}\n  \
             client_body_temp_path {directory}/body;\n  proxy_temp_path {directory}/proxy;\n  fastcgi_temp_path {directory}/fastcgi;\n  \
             uwsgi_temp_path {directory}/uwsgi;\n  scgi_temp_path {directory}/scgi;\n  \
             server {{ listen {address} backlog=4096; root {directory}/served; }}\n}}\n"
        );
        let file = folder.join("nginx.conf");
        fs::write(&file, settings).map_err(failed)?;
        let process = Process::start(CommandSpec {
            name: "nginx".to_owned(),
            program: "nginx".into(),
            arguments: [
                "-c",
                &file.display().to_string(),
                "-e",
                &format!("{directory}/error.log"),
            ]
            .map(str::to_owned)
            .to_vec(),
            environment: Vec::new(),
            log: folder.join("server.log"),
        });
        let begun = Instant::now();
        while tokio::net::TcpStream::connect(address).await.is_err() {
            if begun.elapsed() > START_TIMEOUT {
                let log = fs::read_to_string(folder.join("error.log")).unwrap_or_default();
                return Err(format!("nginx accepts no connections: {}", log.trim()));
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let server = Endpoint {
            name: version,
            address,
            path: "/month.json".to_owned(),
            pids: children(process.pid()),
        };
        Ok(Self { server, process })
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        // SIGTERM, because the workers would survive a SIGKILL of the main process.
        self.process.terminate();
    }
}

/// Ids of the child processes.
fn children(pid: u32) -> Vec<u32> {
    let listed = fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap_or_default();
    listed.split_whitespace().filter_map(|pid| pid.parse().ok()).collect()
}
