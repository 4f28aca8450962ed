//! Relays of a test cluster. They are numbered from 0, in the order in which they were added.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use rotunda_tls::identity::Role;

use super::internal_tls::ROUTER;
use super::{Cluster, QUERY_TIMEOUT, http, metric};
use crate::process::{CommandSpec, Process};
use crate::{binaries, ports, wait};

/// One relay with its process.
#[derive(Debug)]
pub(super) struct Relay {
    pub(super) process: Process,
    admin: SocketAddr,
}

/// The contact key file of the cluster with this directory.
pub(super) fn contact_keys_file(folder: &Path) -> PathBuf {
    folder.join("contact-keys")
}

impl Cluster {
    /// The key file of routers and relays, if the cluster was built with [`super::Builder::contact_keys`].
    #[must_use]
    pub fn contact_keys_file(&self) -> Option<PathBuf> {
        Some(contact_keys_file(self.folder())).filter(|file| file.exists())
    }

    /// Starts a relay, waits until it is ready, and returns its number. `settings` is the text of its settings file.
    /// Flags give it its name, admin port, nodes and certificate. It uses the routers' contact keys, unless `settings`
    /// names `contact_keys_file`.
    ///
    /// # Panics
    /// If it does not become ready.
    pub async fn add_relay(&mut self, settings: &str) -> usize {
        let number = self.relays.len();
        let (name, admin) = (self.relay_name(number), ports::free());
        let file = self.folder().join(format!("{name}.toml"));
        std::fs::write(&file, settings).expect("a settings file");
        let mut arguments = vec!["--exit-with-parent".to_owned()];
        let mut flag = |flag: &str, value: String| arguments.extend([flag.to_owned(), value]);
        flag("--config", file.display().to_string());
        flag("--name", name.clone());
        flag("--admin", admin.to_string());
        for member in &self.members {
            flag("--node", self.internal_tls.url(member.grpc));
        }
        if let Some(keys) = self.contact_keys_file()
            && !settings.contains("contact_keys_file")
        {
            flag("--contact-keys-file", keys.display().to_string());
        }
        arguments.extend(self.internal_tls.flags(&Role::Router(ROUTER.to_owned())));
        let programs = self.settings.programs.clone().unwrap_or_else(binaries::folder);
        let process = Process::start(CommandSpec {
            program: binaries::path_in(&programs, "rotunda-relay").unwrap_or_else(|missing| panic!("{missing}")),
            arguments,
            environment: self.settings.router_environment.clone(),
            log: self.folder().join(format!("{name}.log")),
            name,
        });
        self.relays.push(Relay { process, admin });
        self.until_relay_ready(number).await;
        number
    }

    /// Numbers of all relays, running or not.
    #[must_use]
    pub fn relays(&self) -> Vec<usize> {
        (0..self.relays.len()).collect()
    }

    /// A relay's setting `name`, such as `relay-0`.
    #[must_use]
    pub fn relay_name(&self, relay: usize) -> String {
        format!("relay-{relay}")
    }

    /// A relay's process, for example to pause and resume it.
    #[must_use]
    pub fn relay(&self, relay: usize) -> &Process {
        &self.relays[relay].process
    }

    /// URL of a relay's admin port.
    #[must_use]
    pub fn relay_admin(&self, relay: usize) -> String {
        format!("http://{}", self.relays[relay].admin)
    }

    /// All that a relay has logged, in all its runs.
    #[must_use]
    pub fn relay_log(&self, relay: usize) -> String {
        let log = std::fs::read(&self.relay(relay).spec().log).unwrap_or_default();
        String::from_utf8_lossy(&log).into_owned()
    }

    /// Kills a relay with SIGKILL and waits until it has exited.
    pub fn kill_relay(&mut self, relay: usize) {
        tokio::task::block_in_place(|| self.relays[relay].process.kill());
    }

    /// Stops a relay with SIGTERM and waits until it has exited.
    ///
    /// # Panics
    /// If it does not exit in time, or exits with an error.
    pub fn terminate_relay(&mut self, relay: usize) {
        tokio::task::block_in_place(|| self.relays[relay].process.terminate());
    }

    /// Starts a stopped relay again, and waits until it is ready.
    ///
    /// # Panics
    /// If it does not become ready.
    pub async fn start_relay(&mut self, relay: usize) {
        self.relays[relay].process.start_again();
        self.until_relay_ready(relay).await;
    }

    /// The metrics page of a relay.
    ///
    /// # Errors
    /// If the relay does not return it within two seconds, for example because it is paused.
    pub async fn relay_metrics(&self, relay: usize) -> Result<String, String> {
        self.relay_page(relay, "metrics").await
    }

    /// Number of venues whose events a relay is delivering to a sink: `mail`, `broker:NAME` or a subscription's id. 0
    /// if the relay does not answer.
    pub async fn relay_leases(&self, relay: usize, sink: &str) -> u32 {
        let page = self.relay_metrics(relay).await.unwrap_or_default();
        metric(&page, &format!("rotunda_relay_leases{{sink=\"{sink}\"}}")).map_or(0, |leases| leases as u32)
    }

    /// Waits until a relay holds a lease of the sink, and returns the relay with the most. Relays hold leases only
    /// while there are events to deliver.
    ///
    /// # Panics
    /// If none takes a lease in time.
    pub async fn relay_with_leases(&self, sink: &str) -> usize {
        wait::until(&format!("a relay with a lease of {sink}"), async || {
            let mut most = (0, 0);
            for relay in self.relays() {
                most = most.max((self.relay_leases(relay, sink).await, relay));
            }
            match most {
                (0, _) => Err("no relay reports one".to_owned()),
                (_, relay) => Ok(relay),
            }
        })
        .await
    }

    async fn until_relay_ready(&mut self, relay: usize) {
        wait::until(&format!("a ready {}", self.relay_name(relay)), async || {
            self.assert_processes_run();
            self.relay_page(relay, "readyz").await
        })
        .await;
    }

    async fn relay_page(&self, relay: usize, path: &str) -> Result<String, String> {
        let url = format!("{}/{path}", self.relay_admin(relay));
        let request = http().get(&url).timeout(QUERY_TIMEOUT);
        let page = async { request.send().await?.error_for_status()?.text().await };
        page.await.map_err(|error| format!("{url}: {error}"))
    }
}
