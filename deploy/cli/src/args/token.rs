//! Arguments of `rotunda token`.

use clap::{Args, Subcommand, ValueEnum};

use super::{Output, RouterArguments};

#[derive(Args, Debug)]
pub(crate) struct TokenArguments {
    #[command(subcommand)]
    pub(crate) command: TokenCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    /// Create a token. Its secret is shown only once.
    Create(TokenCreateArguments),
    /// Print a link and its QR code that sign a phone in as a gate or counter. The link works once, within 15 minutes.
    Link(TokenLinkArguments),
    /// List all tokens and sign-in links, including revoked ones.
    List(TokenListArguments),
    /// Revoke a token or a sign-in link, and end its sessions. Its name cannot be used again.
    Revoke(TokenRevokeArguments),
}

#[derive(Args, Debug)]
#[command(after_help = "Exit codes: 0 created, 1 refused or outcome unknown, 2 wrong usage, 3 unreachable.")]
pub(crate) struct TokenCreateArguments {
    /// Name of the new token: 1 to 40 characters of a-z, 0-9 and -. It must never have been used before.
    #[arg(value_name = "NAME")]
    pub(crate) name: String,
    /// What the token may do.
    #[arg(long, value_enum)]
    pub(crate) role: TokenRole,
    /// Museum network that the token is valid for [default: for operators all networks, otherwise the only network that
    /// exists].
    #[arg(long, value_name = "NETWORK")]
    pub(crate) network: Option<String>,
    /// Venue that the token is valid for; repeat for more [default: all venues of the network].
    #[arg(long, value_name = "VENUE")]
    pub(crate) venue: Vec<String>,
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}

#[derive(Args, Debug)]
#[command(after_help = "Exit codes: 0 created, 1 refused or outcome unknown, 2 wrong usage, 3 unreachable.")]
pub(crate) struct TokenLinkArguments {
    /// Name of the phone's place, such as "South door". It may be used again.
    #[arg(value_name = "NAME")]
    pub(crate) name: String,
    /// The only venue that the phone works at.
    #[arg(long, value_name = "VENUE", value_parser = venue_id)]
    pub(crate) venue: String,
    /// What the phone may do.
    #[arg(long, value_parser = ["gate", "counter"], default_value = "gate")]
    pub(crate) role: String,
    /// Product that the gate admits; repeat for more [default: all products].
    #[arg(long, value_name = "PRODUCT")]
    pub(crate) product: Vec<String>,
    /// Door at which the gate stands [default: the entrance].
    #[arg(long, value_name = "DOOR")]
    pub(crate) door: Option<String>,
    /// URL at which the phone reaches the routers, such as `https://tickets.example.org` [default: that of --router].
    #[arg(long, value_name = "URL", value_parser = site)]
    pub(crate) site: Option<String>,
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}

/// Other characters could change the path of the request.
pub(super) fn venue_id(text: &str) -> Result<String, &'static str> {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    let is_id = !text.is_empty() && text.bytes().all(is_allowed);
    is_id
        .then(|| text.to_owned())
        .ok_or("a venue's id consists of a-z, 0-9 and -")
}

fn site(text: &str) -> Result<String, &'static str> {
    let url = reqwest::Url::parse(text).ok();
    let url = url.filter(|url| matches!(url.scheme(), "http" | "https") && url.path() == "/");
    let origin = url.map(|url| url.origin().ascii_serialization());
    origin.ok_or("write scheme and host, such as https://tickets.example.org")
}

#[derive(Args, Debug)]
#[command(after_help = "Exit codes: 0 listed, 1 refused, 2 wrong usage, 3 unreachable.")]
pub(crate) struct TokenListArguments {
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}

#[derive(Args, Debug)]
#[command(after_help = "Exit codes: 0 revoked, 1 refused, 2 wrong usage, 3 unreachable.")]
pub(crate) struct TokenRevokeArguments {
    /// Name of the token.
    #[arg(value_name = "NAME")]
    pub(crate) name: String,
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum TokenRole {
    /// Sells tickets without staff.
    Kiosk,
    /// Sells tickets at a counter, also for cash and for slots that have begun.
    Counter,
    /// Admits visitors.
    Gate,
    /// Sells tickets as a reseller.
    Reseller,
    /// Manages venues.
    Manager,
    /// Manages the cluster.
    Operator,
}

impl TokenRole {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Kiosk => "kiosk",
            Self::Counter => "counter",
            Self::Gate => "gate",
            Self::Reseller => "reseller",
            Self::Manager => "manager",
            Self::Operator => "operator",
        }
    }
}
