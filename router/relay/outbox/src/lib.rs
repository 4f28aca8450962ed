//! Delivers the events in the outboxes of venues to sinks: at least once, in order, and under the same id each time.
//!
//! This is the part of a relay without I/O of its own. It reaches the shards through a [`Cluster`], and receivers
//! through an [`EventSink`] or a [`BatchSink`]. `router/relay` has the real ones, and the simulator has others.
//!
//! | file | what |
//! |---|---|
//! | `settings` | what the program provides: sinks, and the results of their attempts |
//! | `dispatcher`, `shards`, `sinks` | polls the shards, and starts a *job* for each sink and venue that has work |
//! | `job`, `lease` | the state of a job; takes, renews and releases its lease, and records its position |
//! | `batches` | the job of a broker: batches, strictly in order |
//! | `events`, `window`, `breaker` | the job of mail and webhooks: single events, in order for each booking, with retries |
//! | `reminders`, `subscriptions` | requests reminder events; disables dead subscriptions |

mod batches;
mod breaker;
mod cluster;
mod dispatcher;
mod events;
mod job;
mod lease;
mod metrics;
mod mutant;
mod reminders;
mod settings;
mod shards;
mod sinks;
mod subscriptions;
mod time;
mod window;

pub use self::cluster::Cluster;
pub use self::dispatcher::run;
pub use self::settings::{
    BatchError, BatchSink, Clock, Delivery, EventSink, Failure, FailureKind, MAIL_RETRIES, Origin, Receiver, Settings,
    Sink, Start, Venues, WEBHOOK_RETRIES, WebhookSinks,
};
