//! The program `rotunda-relay`: reads the settings, connects to the cluster, delivers events until SIGTERM or Ctrl-C,
//! then records its positions and releases its leases. The package `rotunda` has the binary, which sets the memory
//! allocator and calls [`main`].

use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Context as _;
use rotunda_outbox::Cluster;
use rotunda_protocol::client::{ClientConfig, ClusterClient};
use rotunda_protocol::dial::{Secured, Tcp};
use rotunda_service::error_chain::error_chain;
use rotunda_service::{reachability, shutdown, supervisor};
use rotunda_telemetry::{logs, support};
use rotunda_tls::mutual::Trust;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::admin_http::{self, AdminState};
use crate::config::Config;
use crate::contact_keys::Keys;
use crate::metrics::MetricsPage;
use crate::sinks;

/// Runs a relay until SIGTERM or Ctrl-C, with the settings of this process's arguments and environment. Exit codes: 0
/// after it has stopped in order, 1 on an error, 2 on invalid arguments, 130 after a second signal.
#[must_use]
pub fn main() -> ExitCode {
    let Err(error) = run() else {
        return ExitCode::SUCCESS;
    };
    // One line that says what is wrong and what to do. No backtrace, even if RUST_BACKTRACE is set.
    let why = error_chain(&*error);
    match logs::show() {
        Ok(_) => logs::report_exit("rotunda-relay", &why),
        Err(_) => logs::report_startup_error("rotunda-relay", &why),
    }
    ExitCode::FAILURE
}

fn run() -> anyhow::Result<()> {
    let config = Config::load()?;
    if config.check_config {
        let (sinks, nodes) = (sinks::describe(&config), config.node.join(" "));
        println!("good: sends {sinks}; admin on {}, nodes {nodes}", config.admin);
        return Ok(());
    }
    logs::start(&config.log, config.log_format)?;
    logs::set_process_name("relay", config.name.clone());
    support::set_process_info("rotunda-relay", env!("CARGO_PKG_VERSION"), &config);
    // Each subscription has its own connections, and the soft limit is often 1,024 open files.
    let _ = rlimit::increase_nofile_limit(u64::MAX);
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(config.workers)
        .thread_name("relay")
        .enable_all()
        .build()
        .context("cannot start threads")?;
    let served = runtime.block_on(Box::pin(serve(config)));
    // A lookup of a receiver's name cannot be cancelled, and must not delay the exit.
    runtime.shutdown_background();
    served
}

async fn serve(config: Config) -> anyhow::Result<()> {
    let (listener, admin) = admin_http::bind(config.admin).await?;
    let page = MetricsPage::install().context("cannot set up metrics")?;
    let trust = config.tls.files()?.map(Trust::read).transpose()?;
    if let Some(trust) = &trust {
        trust.publish_metrics();
        tokio::spawn(Arc::clone(trust).watch_files());
    }
    let cluster: Arc<dyn Cluster> = Arc::new(ClusterClient::connect(ClientConfig {
        seeds: config.node.clone(),
        dial: trust.clone().map_or_else(Tcp::shared, Secured::with),
        ..ClientConfig::default()
    }));
    let keys = config.contact_keys_file.clone().map(Keys::read);
    let keys = keys.transpose()?.map(Arc::new);
    let stop = CancellationToken::new();
    let settings = sinks::settings(&config, &cluster, keys.as_ref(), &stop)?;

    if config.exit_with_parent {
        shutdown::stop_with_parent(stop.clone()).context("cannot start threads")?;
    }
    shutdown::stop_on_signal(stop.clone()).context("cannot listen for SIGTERM")?;
    let hangup = signal(SignalKind::hangup()).context("cannot listen for SIGHUP")?;
    tokio::spawn(reload_on_sighup(hangup, trust, keys));
    let watched = Arc::clone(&cluster);
    tokio::spawn(reachability::warn_until_reachable(
        move || watched.shard_map().version() > 0,
        config.node.clone(),
        "this relay sends nothing",
        stop.clone(),
    ));
    let state = AdminState {
        cluster: Arc::clone(&cluster),
        page,
        stop: stop.clone(),
    };
    tokio::spawn(admin_http::serve(listener, state, config.admin_host.clone()));
    tracing::info!(
        name = config.name,
        sends = sinks::describe(&config),
        %admin,
        nodes = ?config.node,
        version = env!("CARGO_PKG_VERSION"),
        "serving"
    );
    supervisor::ready();
    // This closure runs only if the runtime still schedules tasks, which is all that the watchdog has to prove:
    // everything else that could hang has its own deadline.
    tokio::spawn(supervisor::watchdog(|| std::future::ready(())));
    rotunda_outbox::run(cluster, settings, stop).await;
    tracing::info!("stopped");
    Ok(())
}

/// On each SIGHUP, reads the certificate, the contact keys and the log filter again. All other settings apply at the
/// next start.
async fn reload_on_sighup(mut hangup: Signal, trust: Option<Arc<Trust>>, keys: Option<Arc<Keys>>) {
    while hangup.recv().await.is_some() {
        let (trust, keys) = (trust.clone(), keys.clone());
        let _ = tokio::task::spawn_blocking(move || reload(trust.as_deref(), keys.as_deref())).await;
    }
}

fn reload(trust: Option<&Trust>, keys: Option<&Keys>) {
    if let Some(Err(problem)) = trust.map(Trust::reload_if_changed) {
        tracing::error!("SIGHUP: the new cluster certificate is invalid, the old one stays in use: {problem}");
    }
    if let Some(keys) = keys {
        keys.reload();
    }
    match Config::load().map(|config| logs::reset(&config.log)) {
        Ok(Ok(_)) => tracing::info!("SIGHUP: the log filter was reloaded"),
        Ok(Err(error)) => tracing::error!("SIGHUP: {error}"),
        Err(error) => tracing::error!("SIGHUP: the settings are invalid, the log filter stays as it was: {error}"),
    }
}
