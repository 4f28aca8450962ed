//! Clients of payment providers such as Stripe, behind one trait: [`Provider`].
//!
//! Each router has a [`Worker`] that carries out the steps of orders, such as capturing a payment or making a refund.
//! It has one [`Provider`] for each `[[payment_provider]]` of the settings. The rules in `rotunda_booking` decide which
//! step an order needs next, and each instruction is in the replicated log before it gets here. In this crate, "the
//! log" always means that one.
//!
//! Money must not move twice, however often a call is repeated:
//!
//! 1. The provider's idempotency key is a digest of the instruction and its **round** ([`Instruction`]). A call without
//!    an answer is repeated in the same round, so under the same key.
//! 2. Providers also store errors and repeat them. [`ProviderError`] says when the next round may begin.
//! 3. Providers forget keys after a day, and a cluster forgets refunds when a backup is restored. So every refund, and
//!    a capture whose earlier attempts may have had an effect, first reads what was done.
//!
//! Begin with [`worker`], then see [`provider`] for the trait, [`payment`] for its types, and [`stripe`] for the
//! implementation.

pub mod binding;
mod error;
mod instruction;
mod money;
mod mutant;
pub mod payment;
pub mod provider;
pub mod return_code;
mod secret;
pub mod settings;
pub mod statement;
pub mod stripe;
pub mod transport;
pub mod worker;

pub use error::{ProviderError, WebhookError};
pub use instruction::{IdempotencyKey, Instruction, Step};
pub use money::{Currency, Money, UnknownCurrency};
pub use provider::Provider;
pub use rotunda_booking::money::Payable;
pub use rotunda_booking::time::Timestamp;
pub use secret::Secret;
pub use worker::Worker;
