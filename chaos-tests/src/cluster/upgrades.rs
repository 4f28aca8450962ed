//! Upgrades of a test cluster: additional routers, and restarts of processes with the programs of another release.

use std::path::Path;

use super::{Cluster, QUERY_TIMEOUT, http};
use crate::process::Process;
use crate::{binaries, ports, wait};

/// An additional router.
#[derive(Debug)]
pub(super) struct ExtraRouter {
    pub(super) process: Process,
    pub(super) url: String,
}

impl Cluster {
    /// Starts another router with the same settings and waits until it is ready. Returns its URL.
    ///
    /// # Panics
    /// If it does not become ready.
    pub async fn add_router(&mut self) -> String {
        self.add_router_with("").await
    }

    /// Like [`Cluster::add_router`], with further flags.
    ///
    /// # Panics
    /// If the router does not become ready.
    pub async fn add_router_with(&mut self, flags: &str) -> String {
        let mut spec = self.router.spec().clone();
        spec.arguments.extend(flags.split_whitespace().map(str::to_owned));
        let address = ports::free();
        for (flag, address) in [("--http", address), ("--admin", ports::free())] {
            let position = spec.arguments.iter().position(|argument| argument == flag);
            spec.arguments[position.expect("the flags of a router") + 1] = address.to_string();
        }
        spec.name = format!("router at {address}");
        spec.log = self.folder().join(format!("router-{}.log", address.port()));
        let url = format!("http://{address}");
        self.extra_routers.push(ExtraRouter {
            process: Process::start(spec),
            url: url.clone(),
        });
        self.until_url_ready(&url).await;
        url
    }

    /// URLs of all routers, starting with the first one.
    #[must_use]
    pub fn http_urls(&self) -> Vec<String> {
        let extra_routers = self.extra_routers.iter().map(|router| router.url.clone());
        std::iter::once(self.http_url()).chain(extra_routers).collect()
    }

    /// Stops a node with SIGTERM and starts it with the programs of this directory. Does not wait until it is ready.
    pub fn restart_node_from(&mut self, node: u32, programs: &Path) {
        self.terminate(node);
        self.start_node_from(node, programs);
    }

    /// Starts a stopped node with the programs of this directory.
    pub fn start_node_from(&mut self, node: u32, programs: &Path) {
        let process = &mut self.member_mut(node).process;
        process.replace_program(program(programs, "rotunda-node"));
        process.start_again();
    }

    /// Lets the router with this URL finish its requests and exit, starts it with the programs of this directory, and
    /// waits until it is ready.
    ///
    /// # Panics
    /// If there is no such router, or it does not become ready.
    pub async fn restart_router_from(&mut self, url: &str, programs: &Path) {
        let process = if url == self.http_url() {
            &mut self.router
        } else {
            let mut extra_routers = self.extra_routers.iter_mut();
            let found = extra_routers.find(|router| router.url == url);
            &mut found.unwrap_or_else(|| panic!("there is no router at {url}")).process
        };
        tokio::task::block_in_place(|| process.terminate());
        process.replace_program(program(programs, "rotunda-router"));
        process.start_again();
        self.until_url_ready(url).await;
    }

    /// Stops a relay with SIGTERM, starts it with the programs of this directory, and waits until it is ready.
    ///
    /// # Panics
    /// If it does not become ready.
    pub async fn restart_relay_from(&mut self, relay: usize, programs: &Path) {
        self.terminate_relay(relay);
        let process = &mut self.relays[relay].process;
        process.replace_program(program(programs, "rotunda-relay"));
        self.start_relay(relay).await;
    }

    /// Waits until `/readyz` on the public port of a router reports that it is ready.
    ///
    /// # Panics
    /// If it does not become ready.
    pub async fn until_url_ready(&mut self, url: &str) {
        wait::until(&format!("a ready router at {url}"), async || {
            self.assert_processes_run();
            let answer = http().get(format!("{url}/readyz")).timeout(QUERY_TIMEOUT).send().await;
            match answer {
                Ok(response) if response.status().is_success() => Ok(()),
                Ok(response) => Err(response.status().to_string()),
                Err(error) => Err(error.to_string()),
            }
        })
        .await;
    }
}

fn program(folder: &Path, name: &str) -> std::path::PathBuf {
    binaries::path_in(folder, name).unwrap_or_else(|missing| panic!("{missing}"))
}
