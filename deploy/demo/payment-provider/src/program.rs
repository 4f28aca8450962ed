//! The `rotunda-payment-provider` command: parses the arguments and runs the server. Called by `main.rs` and by
//! programs that embed the provider.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Context as _;
use clap::Parser;
use tokio::net::TcpListener;

use crate::{Endpoint, GUIDE, Millis, Server, Settings};

/// A payment provider for tests and demonstrations: Stripe's API for hosted Checkout, a page on which a browser can
/// pay, and faults on request. No money moves.
#[derive(Parser)]
#[command(name = "rotunda-payment-provider", version, after_long_help = GUIDE)]
struct Arguments {
    /// Address to listen on. Port 0 takes a free port; the first line of output names it
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:0")]
    listen: String,

    /// Secret key of clients. Make one up that begins with sk_test_
    #[arg(
        long,
        value_name = "KEY",
        env = "ROTUNDA_PAYMENT_PROVIDER_KEY",
        hide_env_values = true,
        value_parser = secret_key
    )]
    secret_key: String,

    /// Receiver of webhooks and its signing secret, as in http://127.0.0.1:8080/hook=whsec_made_up. May be repeated
    #[arg(
        long,
        value_name = "URL=SECRET",
        env = "ROTUNDA_PAYMENT_PROVIDER_WEBHOOK",
        hide_env_values = true,
        value_parser = endpoint
    )]
    webhook: Vec<Endpoint>,

    /// Types of events to send, separated by commas [default: all]
    #[arg(long, value_name = "TYPES", value_delimiter = ',', requires = "webhook")]
    events: Vec<String>,

    /// State file. Payments survive restarts with it [default: none]
    #[arg(long, value_name = "FILE")]
    state: Option<PathBuf>,

    /// Seed of ids and faults
    #[arg(long, value_name = "N", default_value_t = 0)]
    seed: u64,

    /// Rate limit of all requests. Stripe's is 100 [default: none]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    requests_per_second: Option<u32>,

    /// Rate limit of each endpoint, reads included. Stripe's is 25 [default: none]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    requests_per_second_and_endpoint: Option<u32>,

    /// Lifetime of card authorisations in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 7 * 24 * 60 * 60)]
    authorisation_lifetime: u32,

    /// Refuse sessions that do not switch off Managed Payments, as some new accounts of Stripe do
    #[arg(long)]
    managed_payments: bool,

    /// Also offer SEPA Direct Debit and Multibanco in sessions that neither list methods nor exclude these
    #[arg(long)]
    delayed_methods: bool,

    /// Base URL of hosted payment pages [default: the address that the program listens on]
    #[arg(long, value_name = "URL", default_value = "", hide_default_value = true)]
    public_url: String,

    /// Exit when standard input closes, as it does when the parent process ends
    #[arg(long)]
    exit_with_parent: bool,
}

fn secret_key(text: &str) -> Result<String, String> {
    if text.len() > "sk_test_".len() && text.starts_with("sk_test_") {
        return Ok(text.to_owned());
    }
    Err("it must begin with sk_test_, as in sk_test_made_up. A real key has no place here".to_owned())
}

fn endpoint(text: &str) -> Result<Endpoint, String> {
    const EXAMPLE: &str = "pass URL=SECRET, as in http://127.0.0.1:8080/hook=whsec_made_up";
    let (url, secret) = text.rsplit_once('=').ok_or(EXAMPLE)?;
    if secret.is_empty() {
        return Err(format!("the secret is missing: {EXAMPLE}"));
    }
    let is_valid = url
        .parse::<http::Uri>()
        .is_ok_and(|url| url.scheme_str() == Some("http") && url.host().is_some());
    if !is_valid {
        return Err(format!(
            "the URL must begin with http://, for this program speaks no TLS: {EXAMPLE}"
        ));
    }
    Ok(Endpoint {
        url: url.to_owned(),
        secret: secret.to_owned(),
        events: Vec::new(),
    })
}

fn machine_time() -> Millis {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Millis::try_from(since.as_millis()).unwrap_or(Millis::MAX)
}

/// Runs the command. The first argument is the program's name. Exits the process after `--help`, `--version` or
/// invalid arguments.
///
/// # Panics
///
/// If called inside a tokio runtime: the command starts its own.
pub fn main(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let arguments = Arguments::parse_from(arguments);
    // An embedding program may have installed a subscriber already.
    let _ = tracing_subscriber::fmt().with_writer(std::io::stderr).try_init();
    match run(arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

#[tokio::main]
async fn run(arguments: Arguments) -> anyhow::Result<()> {
    let mut settings = Settings::new(arguments.secret_key);
    settings.url = arguments.public_url.trim_end_matches('/').to_owned();
    settings.seed = arguments.seed;
    settings.managed_payments = arguments.managed_payments;
    settings.delayed_methods = arguments.delayed_methods;
    settings.webhooks = arguments.webhook;
    for endpoint in &mut settings.webhooks {
        endpoint.events.clone_from(&arguments.events);
    }
    settings.requests_per_second = arguments.requests_per_second;
    settings.requests_per_second_and_endpoint = arguments.requests_per_second_and_endpoint;
    settings.authorisation_lifetime = Millis::from(arguments.authorisation_lifetime) * 1000;

    let listener = TcpListener::bind(&arguments.listen).await;
    let listener = listener.with_context(|| {
        let address = &arguments.listen;
        format!("Cannot listen on {address}: pass another --listen, or port 0 for any free one")
    })?;
    let server = Server::new(listener, settings, arguments.state.as_deref(), Arc::new(machine_time))?;
    println!("payment provider ready at {}", server.url());
    tokio::select! {
        served = server.run() => served?,
        () = standard_input_closed(), if arguments.exit_with_parent => {}
    }
    Ok(())
}

/// Waits until standard input closes. Reads it on a separate thread, because a read of tokio's standard input cannot be
/// cancelled.
async fn standard_input_closed() {
    let (closed, wait) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        let _ = std::io::copy(&mut std::io::stdin().lock(), &mut std::io::sink());
        let _ = closed.send(());
    });
    let _ = wait.await;
}
