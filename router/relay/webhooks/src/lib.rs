//! Signs and sends webhooks by Standard Webhooks 1.0.0, to public addresses only.
//!
//! Managers of museums choose the URLs, and the requests come from inside the operator's network. So every address is
//! checked before every connection, the connection goes to the address that was checked, and neither redirects nor
//! proxies can lead it elsewhere.
//!
//! Routers use [`Secret::generate`] and [`Policy::check_url`]; relays use [`Sender`]. This crate knows nothing of
//! events, order and retries: see `router/relay/outbox`.
//!
//! | file | what |
//! |---|---|
//! | `secret` | secrets and signatures |
//! | `endpoint` | parses a URL |
//! | `addresses`, `policy` | which addresses are public, and which others the operator allows |
//! | `network`, `dialer`, `tls` | from a URL to a checked connection |
//! | `connection`, `sender` | one attempt, and the connections that stay open for the next |

mod addresses;
mod connection;
mod dialer;
mod endpoint;
mod error;
mod network;
mod policy;
mod secret;
mod sender;
mod tls;

pub use self::endpoint::{Endpoint, MAX_URL, UrlError};
pub use self::error::SendError;
pub use self::network::{Connector, Resolver, Stream, SystemResolver, TcpConnector};
pub use self::policy::{AllowedNetwork, Policy};
pub use self::secret::{InvalidSecret, NoRandomness, Secret, signatures};
pub use self::sender::{ATTEMPT_TIMEOUT, Client, Response, Sender, Webhook};
pub use self::tls::Trust;
