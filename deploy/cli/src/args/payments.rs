//! Arguments of `rotunda payments`.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use rotunda_payments::Currency;

use super::{Output, RouterArguments};

const STEPS: &str = "\
The command reads the account, creates a small payment in each currency, reads it and voids it. With --config it sends what the routers
send, with their key and their `methods`. With --pay it waits until you have paid on the provider's page, for example with the test card
4242 4242 4242 4242, then captures and refunds the money.

Live accounts can refuse what their test mode accepts, so also run the command with --live. It then moves no money: nobody sees the page.

A webhook's secret is tried on a sample. That shows that the file is readable, but only real events show that it is the right one: let
the provider send them to --listen. The Stripe CLI forwards them to this machine, and prints the secret to use:
  stripe listen --forward-to 127.0.0.1:9000

Examples:
  rotunda payments check --config /etc/rotunda/router.toml --currency EUR,JPY --live
  rotunda payments check --secret-key-file stripe-test-key
  rotunda payments check --secret-key-file stripe-test-key --webhook-secret-file webhook-secret --listen 127.0.0.1:9000 --pay

Exit codes: 0 every step succeeded, 1 a step failed (the message says why), 2 wrong usage; nothing was sent, 3 unreachable.";

#[derive(Args, Debug)]
pub(crate) struct PaymentsArguments {
    #[command(subcommand)]
    pub(crate) command: PaymentsCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum PaymentsCommand {
    /// Try your keys and settings against Stripe: create, void, capture and refund a payment, and receive webhooks.
    Check(PaymentsCheckArguments),
    /// List orders that need a person: failed refunds, disputes, and orders that make no progress.
    List(PaymentsListArguments),
    /// Note that you have paid out a failed refund in another way.
    Settle(PaymentsSettleArguments),
    /// Compare the provider's statement with the orders, the ledgers and the tickets, and post its fees.
    Reconcile(PaymentsReconcileArguments),
}

#[derive(Args, Debug)]
#[command(after_help = "\
Run this once a day, and after a restore for all days since the backup. It can be repeated.

Exit codes: 0 everything agrees, 1 something differs or the command failed, 2 wrong usage, 3 unreachable.")]
pub(crate) struct PaymentsReconcileArguments {
    /// First day, in UTC, such as 2027-01-15 [default: the day before --to].
    #[arg(long, value_name = "DAY")]
    pub(crate) from: Option<jiff::civil::Date>,
    /// Last day, in UTC [default: today].
    #[arg(long, value_name = "DAY")]
    pub(crate) to: Option<jiff::civil::Date>,
    /// Name of the payment provider in the router's settings [default: the only one].
    #[arg(long, value_name = "NAME")]
    pub(crate) provider: Option<String>,
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}

#[derive(Args, Debug)]
#[command(
    after_help = "Exit codes: 0 nothing needs a person, 1 something does or the command failed, 2 wrong usage, 3 unreachable."
)]
pub(crate) struct PaymentsListArguments {
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}

#[derive(Args, Debug)]
pub(crate) struct PaymentsSettleArguments {
    /// Reference of the order, such as TIDES-7QK2-M9.
    #[arg(value_name = "ORDER")]
    pub(crate) order: String,
    /// Number of the refund, from `rotunda payments list`.
    #[arg(value_name = "REFUND")]
    pub(crate) refund: u16,
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}

#[derive(Args, Debug)]
#[command(after_help = STEPS)]
pub(crate) struct PaymentsCheckArguments {
    /// The settings file of a router, whose payment provider is tried.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["secret_key_file", "webhook_secret_file", "api_url"])]
    pub(crate) config: Option<PathBuf>,
    /// Name of the payment provider in that file [default: the only one].
    #[arg(long, value_name = "NAME", conflicts_with = "secret_key_file")]
    pub(crate) provider: Option<String>,
    /// Instead of --config: file with the secret key, which begins with sk_test_ or rk_test_.
    #[arg(long, value_name = "FILE", required_unless_present = "config")]
    pub(crate) secret_key_file: Option<PathBuf>,
    /// File with the secret of the webhook endpoint, which begins with whsec_.
    #[arg(long, value_name = "FILE")]
    pub(crate) webhook_secret_file: Option<PathBuf>,
    /// URL of a test server that speaks Stripe's API [default: Stripe].
    #[arg(long, value_name = "URL")]
    pub(crate) api_url: Option<String>,
    /// Wait until you have paid, then capture and refund.
    #[arg(long)]
    pub(crate) pay: bool,
    /// Receive webhooks at this address, and wait for one about the test payment.
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) listen: Option<SocketAddr>,
    /// Currencies of the test payments, separated by commas: name those of your museums. --pay and --listen use the last.
    #[arg(long, value_name = "CODE", default_value = "EUR", value_delimiter = ',')]
    pub(crate) currency: Vec<Currency>,
    /// Accept a live key. Payments are only created and closed again, which moves no money.
    #[arg(long, conflicts_with_all = ["pay", "listen"])]
    pub(crate) live: bool,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}
