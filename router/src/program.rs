//! The program `rotunda-router`: reads the settings, connects to the cluster, serves requests until SIGTERM or Ctrl-C,
//! then drains: it finishes the requests in flight. The package `rotunda` has the binary, which sets the memory
//! allocator and calls [`main`].

use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Context;
use rotunda_front::backend::Backend;
use rotunda_front::metrics;
use rotunda_front::server::Listeners;
use rotunda_front::state::RouterState;
use rotunda_front::trace::{OsRandom, RandomSource as _};
use rotunda_protocol::client::{ClientConfig, ClusterClient, RouterInfo};
use rotunda_protocol::dial::{Secured, Tcp};
use rotunda_sales::checkout;
use rotunda_service::error_chain::error_chain;
use rotunda_service::{reachability, shutdown, supervisor};
use rotunda_telemetry::{logs, support, traces};
use rotunda_tls::https::HttpsCertificate;
use rotunda_tls::mutual::Trust;
use rotunda_tls::reload::{Reloading, TlsMaterial};
use tokio::runtime::{Handle, Runtime};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::prober::{self, ProbeTiming};
use crate::{admin_http, api};

/// Runs a router until SIGTERM or Ctrl-C, with the settings of this process's arguments and environment. Exit codes: 0
/// after a drain, 1 on an error, 2 on invalid arguments, 130 if a second signal ends the drain.
#[must_use]
pub fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // One line that says what is wrong and what to do. No backtrace, even if RUST_BACKTRACE is set.
            let why = error_chain(&*error);
            match logs::show() {
                Ok(_) => logs::report_exit("rotunda-router", &why),
                Err(_) => logs::report_startup_error("rotunda-router", &why),
            }
            ExitCode::FAILURE
        }
    }
}

fn run() -> anyhow::Result<()> {
    let config = Config::load()?;
    if config.check_config {
        let https = config.https.listen;
        println!(
            "good: HTTP on {}{}, admin on {}, nodes {}",
            config.http,
            https.map(|https| format!(", HTTPS on {https}")).unwrap_or_default(),
            config.admin,
            config.node.join(" ")
        );
        return Ok(());
    }
    logs::start(&config.log, config.log_format)?;
    logs::set_process_name("router", config.http.to_string());
    support::set_process_info("rotunda-router", env!("CARGO_PKG_VERSION"), &config);
    // The operating system's soft limit is often 1,024 open files, fewer than `max_connections`. If it cannot be
    // raised, the accept loop logs each connection that fails.
    let _ = rlimit::increase_nofile_limit(u64::MAX);
    // Change streams, through which nodes report changes of availability, are read on a thread of their own. So
    // availability stays fresh while the other threads are busy.
    let streams = build_runtime("streams", 1)?;
    let served = build_runtime("router", config.workers)?.block_on(serve(config, streams.handle().clone()));
    streams.shutdown_background();
    served
}

fn build_runtime(name: &str, count: usize) -> anyhow::Result<Runtime> {
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(count)
        .thread_name(name)
        .enable_all()
        .build()
        .context("cannot start threads")
}

async fn serve(config: Config, streams: Handle) -> anyhow::Result<()> {
    let listeners = Listeners::bind(config.listeners())?;
    let page = metrics::install().context("cannot set up metrics")?;
    tokio::spawn(page.clone().upkeep());
    if let Some(endpoint) = &config.traces_endpoint {
        let settings = traces::Settings {
            endpoint: endpoint.clone(),
            ratio: config.traces_ratio,
            service: "rotunda-router",
            instance: listeners.http().to_string(),
            version: env!("CARGO_PKG_VERSION"),
        };
        traces::start(&settings, metrics::spans_sent)?;
    }
    let trust = match config.tls.files()? {
        Some(files) => Some(Trust::read(files)?),
        None => None,
    };
    if let Some(trust) = &trust {
        trust.publish_metrics();
        tokio::spawn(Arc::clone(trust).watch_files());
    }
    let nodes = ClientConfig {
        seeds: config.node.clone(),
        dial: trust.clone().map_or_else(Tcp::shared, Secured::with),
        ..ClientConfig::default()
    };
    let backend = ClusterClient::connect_router(
        nodes,
        RouterInfo {
            http: format!("http://{}", listeners.http()),
            admin: format!("http://{}", listeners.admin()),
            version: env!("CARGO_PKG_VERSION").to_owned(),
        },
    );
    let backend: Arc<dyn Backend> = Arc::new(backend);
    let providers = checkout::connect(&config.payment_provider)?;
    let app = api::app(&config, Arc::clone(&backend), Arc::new(OsRandom), providers)?;
    let state = Arc::clone(app.state());
    state.live.set_runtime(streams);
    let stop = CancellationToken::new();
    if config.exit_with_parent {
        shutdown::stop_with_parent(stop.clone()).context("cannot start threads")?;
    }
    shutdown::stop_on_signal(stop.clone()).context("cannot listen for SIGTERM")?;
    let cluster = Arc::clone(&backend);
    tokio::spawn(reachability::warn_until_reachable(
        move || cluster.map().version() > 0,
        config.node.clone(),
        "nothing can be booked here",
        stop.clone(),
    ));
    tokio::spawn(checkout::run(
        (*state.worker).clone(),
        Arc::clone(&backend),
        stop.clone(),
    ));
    if !config.probe_interval.0.is_zero() {
        let timing = ProbeTiming {
            interval: config.probe_interval.0,
            timeout: config.probe_timeout.0,
        };
        tokio::spawn(prober::run(backend, OsRandom.next_u64(), timing, stop.clone()));
    }
    tokio::spawn(reload_on_sighup(
        signal(SignalKind::hangup()).context("cannot listen for SIGHUP")?,
        Arc::clone(&state),
        Certificates {
            cluster: trust,
            https: listeners.certificate(),
        },
    ));
    tracing::info!(http = %listeners.http(), https = listeners.https().map(tracing::field::display), admin = %listeners.admin(), nodes = ?config.node, version = env!("CARGO_PKG_VERSION"), "serving");
    if config.admin_token.is_empty() && !config.token.iter().any(|token| token.admin) {
        tracing::warn!("no admin token is configured: /v1/admin is closed. Set ROTUNDA_ADMIN_TOKEN to open it");
    }
    // The ports are bound, so clients can connect from now on; `serve` below accepts their connections.
    supervisor::ready();
    // This closure runs only if the runtime still schedules tasks, which is all that the watchdog has to prove:
    // everything else that could hang has its own deadline.
    tokio::spawn(supervisor::watchdog(|| std::future::ready(())));
    listeners.serve(app, admin_http::admin(state, Some(page)), stop).await;
    tracing::info!("stopped");
    if traces::is_enabled() {
        let _ = tokio::task::spawn_blocking(traces::stop).await;
    }
    Ok(())
}

/// The certificates that this router presents.
struct Certificates {
    cluster: Option<Arc<Trust>>,
    https: Option<Arc<HttpsCertificate>>,
}

impl Certificates {
    async fn reload(&self) {
        reload_certificates(self.cluster.clone(), "cluster").await;
        reload_certificates(self.https.clone(), "HTTPS").await;
    }
}

async fn reload_certificates<M: TlsMaterial>(certificate: Option<Arc<Reloading<M>>>, name: &str) {
    let Some(certificate) = certificate else { return };
    match tokio::task::spawn_blocking(move || certificate.reload_if_changed()).await {
        Ok(Ok(false)) => tracing::info!("SIGHUP: the {name} certificate has not changed"),
        Ok(Err(problem)) => {
            tracing::error!("SIGHUP: the new {name} certificate is invalid, the old one stays in use: {problem}")
        }
        Ok(Ok(true)) | Err(_) => {}
    }
}

/// On each SIGHUP, reloads the settings as at startup and applies their quotas and log filter; all other settings apply
/// at the next start. If the settings are invalid, quotas and log filter stay as they were. The file with the keys that
/// encrypt buyers' e-mail addresses is read again. The certificate files are checked immediately, instead of at the
/// next regular check, a few seconds later.
async fn reload_on_sighup(mut hangup: Signal, state: Arc<RouterState>, certificates: Certificates) {
    while hangup.recv().await.is_some() {
        certificates.reload().await;
        state.contacts.reload();
        match Config::load() {
            Ok(config) => {
                state.set_quotas(config.quotas());
                if let Err(error) = logs::reset(&config.log) {
                    tracing::error!("SIGHUP: {error}");
                }
                tracing::info!("SIGHUP: the quotas and the log filter were reloaded");
            }
            Err(error) => {
                tracing::error!(
                    "SIGHUP: the settings are invalid, quotas and log filter stay as they were: {}",
                    error_chain(&error)
                );
            }
        }
    }
}
