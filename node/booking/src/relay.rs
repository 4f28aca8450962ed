//! What shards store for relays, the processes that send mail, webhooks and events for brokers.
//!
//! The outbox of a venue is the queue. A *sink* is a receiver of events, and its [`Progress`] at a venue is a position
//! in that venue's outbox. Both are rows of the same shard, so a backup has events and positions of the same moment.
//! The shards also store the [`Subscription`]s of webhooks and the [`MailTemplate`]s of venues.
//!
//! This module has only types. `rotunda-inventory` has the rules, and the crate `router/relay/outbox`
//! uses them. All of this exists from cluster version 7 on.

use crate::codec::wire::Wire;

mod command;
mod progress;
mod query;
mod subscription;

pub use self::command::{MAX_REMINDERS, RelayCommand, RelayOutcome};
pub use self::progress::{
    Attempt, AttemptResult, Checkpoint, KEPT_ATTEMPTS, MAX_DETAIL, MAX_PARKED, MAX_SINK_NAME, MAX_WAITING, Progress,
    SinkId, SinkState, Undelivered,
};
pub use self::query::{Backlog, Feed, FeedEvent, OrderChange, RelayAnswer, RelayQuery, SinkBacklog};
pub use self::subscription::{
    DisabledReason, MAX_SUBSCRIPTIONS, MAX_URL, NewSubscription, Sealed, Secrets, Subscription, SubscriptionChange,
    SubscriptionId, Target,
};

/// Maximum size of a [`MailTemplate`] with all its parts, in bytes.
pub const MAX_TEMPLATE: usize = 48 << 10;

/// Maximum number of a venue's templates.
pub const MAX_TEMPLATES: usize = 48;

/// A venue's own version of a mail. The booking rules only store it; routers validate it, and relays render it. A part
/// that is `None` is taken from a more general template, or from the built-in one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct MailTemplate {
    /// The kind of mail and the language, such as `confirmation/de`. `all` stands for all kinds or languages.
    pub name: String,
    /// Template of the subject.
    pub subject: Option<String>,
    /// Template of the plain text.
    pub text: Option<String>,
    /// Template of the HTML.
    pub html: Option<String>,
    /// The address that replies go to.
    pub reply_to: Option<String>,
}

impl MailTemplate {
    /// Size of all parts, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        let parts = [&self.subject, &self.text, &self.html, &self.reply_to];
        self.name.len() + parts.into_iter().flatten().map(String::len).sum::<usize>()
    }
}
