//! What shards store for relays: positions of sinks, subscriptions, mail templates and reminders.
//! [`rotunda_booking::relay`] has the types.

mod apply;
mod audit;
mod read;
pub(crate) mod reminders;
mod rows;
#[cfg(test)]
pub(crate) mod script;
mod sinks;
mod subscriptions;

pub(crate) use self::apply::apply;
pub(crate) use self::audit::about_relay;
pub(crate) use self::read::answer;
pub(crate) use self::rows::{Deliveries, NamedId, VisitId, VisitRow};
