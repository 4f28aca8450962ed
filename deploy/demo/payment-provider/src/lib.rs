//! A fake payment provider for tests and demonstrations: the part of Stripe's API that a shop with hosted Checkout
//! needs, with fees and balance transactions, a payment page for browsers, and fault injection.
//!
//! It is written from Stripe's documentation (each module names its pages) and not from Rotunda's own Stripe client
//! (`router/payments`), so that tests of the client reveal where one of the two misunderstands Stripe. `guide.txt`
//! lists routes, cards and faults; `rotunda-payment-provider --help` prints it.
//!
//! [`Provider`] is a state machine without clock, sockets or files, so tests can drive it directly. [`Server`] puts
//! HTTP, a state file and a sender of webhooks around it. [`program::main`] is the whole command.
//!
//! # Where it differs from Stripe
//!
//! - Parameters that a ticket shop does not need are refused as unknown.
//! - The payment methods are card, iDEAL, Bancontact, WeChat Pay, SEPA Direct Debit and Multibanco. Every debit succeeds
//!   after five days, and nobody pays a Multibanco voucher, which expires after seven.
//! - Sessions that cost nothing are refused. The minimum is that of the session's currency, or 50 of its smallest unit;
//!   Stripe converts the amount to the currency of the account first.
//! - Managed Payments only refuses sessions: no product has a tax code.
//! - A session with `ui_mode=custom` has no form for a browser. `POST /demo/pay` pays it by its client secret.
//! - E-mail addresses must be ASCII. Stripe does not document which ones it refuses.
//! - A capture of a part of the authorised amount releases the rest without a refund object.
//! - A charge costs 1.5 % (rounded half up) plus 25 minor units with every method, a chargeback 2000 minor units, a
//!   refund nothing. No fee is returned.
//! - Funds are available immediately, in the payment's currency. There are no payouts and no currency conversion.
//! - A charge gets its balance transaction with the capture, unless [`Fault::FeeLate`] delays it. At Stripe, a delay is
//!   normal with the default capture method `automatic_async`. The fault delays that of a manual capture, too.
//! - There are only these events: `checkout.session.completed`, `.expired`, `.async_payment_succeeded` and
//!   `.async_payment_failed`, `payment_intent.amount_capturable_updated`, `.requires_action`, `.processing`,
//!   `.payment_failed`, `.succeeded` and `.canceled`,
//!   `refund.created`, `.updated` and `.failed`, `charge.updated` after a late fee, and those of `charge.dispute`.
//!
//! # Limits
//!
//! 200,000 sessions (some 8 KB of memory each, with payment, events and stored answers), a million idempotency keys,
//! 20,000 events, 10,000 connections. Further sessions and keys are refused, a new event replaces the oldest, and
//! further connections wait. The state survives a killed process, but perhaps not a power failure: the state file is
//! not synced.

// The objects of the API are long JSON literals.
#![recursion_limit = "256"]

mod account;
mod balance;
mod book;
mod buyer;
mod demo;
mod disputes;
mod error;
mod events;
mod faults;
mod idempotency;
mod journal;
mod lists;
mod page;
mod parameters;
mod payments;
pub mod program;
mod provider;
mod rate_limit;
mod refunds;
mod request;
mod routes;
mod server;
mod sessions;
mod settings;
pub mod signature;
mod store;
mod webhooks;

pub use events::Webhook;
pub use faults::{Fault, Order};
pub use journal::{Journal, JournalError};
pub use provider::Provider;
pub use request::{Answer, Reply, Request, Run};
pub use routes::Operation;
pub use server::{Clock, Server, ServerError};
pub use settings::{Endpoint, Settings};
pub use store::Changes;

/// A time in milliseconds since 1970, or a duration in milliseconds.
pub type Millis = u64;

/// The list of routes, cards and faults in `--help`.
pub const GUIDE: &str = include_str!("guide.txt");
