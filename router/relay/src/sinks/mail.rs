//! The sink `mail`: for an event of an order, reads the order and its tickets, lets `rotunda_mail` compose the mail,
//! and hands it to the mail server.
//!
//! | file | what |
//! |---|---|
//! | `venue_cache` | catalogues and templates, which all mails of a venue share |
//! | `smtp` | connections to the server, and one mail's transaction |
//! | `login`, `oauth` | the login with a password or an access token, and where tokens come from |
//! | `refusal` | what a failed transaction means, and its text without the buyer's address |

mod login;
mod oauth;
mod refusal;
mod smtp;
#[cfg(test)]
mod tests;
mod venue_cache;

use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, try_join_all};
use lettre::Message;
use rotunda_booking::answers::{AnswersQuery, FoundAnswers};
use rotunda_booking::calendar_entries::CalendarEntry;
use rotunda_booking::catalogue::{PassDefinition, VenueDefinition};
use rotunda_booking::ids::TicketId;
use rotunda_booking::orders::{Contact, LegRecord, OrderView};
use rotunda_booking::outcome::BookingView;
use rotunda_booking::passes::{PassAnswer, PassQuery};
use rotunda_booking::query::{Answer, EventKind, Query};
use rotunda_booking::relay::{FeedEvent, OrderChange, RelayAnswer, RelayQuery, SinkId, SubscriptionId};
use rotunda_booking::time::Timestamp;
use rotunda_booking::vouchers::{GiftCardCode, VoucherAnswer, VoucherQuery};
use rotunda_contacts::ContactKeys;
use rotunda_mail::{ComposeError, Composer, EVENT_KINDS, Input, Leg};
use rotunda_outbox::{
    Cluster, Delivery, EventSink, Failure, FailureKind, MAIL_RETRIES, Origin, Receiver, Sink, Start, Venues,
};
use rotunda_protocol::client::ClientError;
use rotunda_protocol::version::RULES_V4;
use tokio_util::sync::CancellationToken;

use self::smtp::Smtp;
use self::venue_cache::VenueCache;
use crate::config::{InvalidSetting, MailSetting};
use crate::contact_keys::Keys;

/// A venue's first mails are for the events of this time before the relay's start. So switching mail on sends no
/// confirmations for last year's orders, but misses none of an installation whose relay starts last.
const FIRST_EVENTS: Duration = Duration::from_secs(3_600);

/// An attempt waits for three queries before it needs a connection. With one attempt for each connection, a busy
/// cluster would leave the connections idle.
const ATTEMPTS_PER_CONNECTION: usize = 3;

/// Largest value of the setting `connections`.
const MAX_CONNECTIONS: usize = 256;

/// All mistakes in `[mail]` and in the files that it names.
pub(crate) fn check(setting: &MailSetting) -> Vec<InvalidSetting> {
    let mut errors = Vec::new();
    errors.extend(Smtp::new(setting, CancellationToken::new()).err());
    errors.extend(composer(setting).err());
    if let Err(problem) = setting.remind_before() {
        errors.push(InvalidSetting::new("mail.remind_before", problem));
    }
    errors.extend(stop_timeout(setting).err());
    if !(1..=MAX_CONNECTIONS).contains(&setting.connections()) {
        let problem = format!("must be 1 to {MAX_CONNECTIONS}");
        errors.push(InvalidSetting::new("mail.connections", problem));
    }
    errors
}

/// The sink for settings that have passed [`check`].
pub(super) fn sink(
    setting: &MailSetting,
    cluster: Arc<dyn Cluster>,
    keys: Arc<Keys>,
    stop: CancellationToken,
) -> Result<Sink, InvalidSetting> {
    let sink = MailSink {
        cluster,
        keys,
        composer: composer(setting)?,
        smtp: Smtp::new(setting, stop)?,
        stop_timeout: stop_timeout(setting)?,
        venues: VenueCache::default(),
    };
    Ok(Sink {
        id: SinkId::Mail,
        venues: Venues {
            networks: setting.networks.clone(),
            venues: setting.venues.clone(),
        },
        kinds: [EVENT_KINDS, &[EventKind::SubscriptionDisabled]].concat(),
        start: Start::Recent(FIRST_EVENTS),
        receiver: Receiver::Events {
            sink: Arc::new(sink),
            in_flight: setting.connections() * ATTEMPTS_PER_CONNECTION,
            retries: MAIL_RETRIES,
        },
    })
}

fn stop_timeout(setting: &MailSetting) -> Result<Duration, InvalidSetting> {
    let timeout = setting.stop_timeout();
    timeout.map_err(|problem| InvalidSetting::new("mail.stop_timeout", problem))
}

fn composer(setting: &MailSetting) -> Result<Composer, InvalidSetting> {
    if setting.from.is_empty() {
        let problem = "missing; write from = \"tickets@museum.example\", or give --mail-from";
        return Err(InvalidSetting::new("mail.from", problem));
    }
    if setting.shop_url.is_empty() {
        let problem = "missing; write shop_url = \"https://tickets.museum.example\", or give --shop-url";
        return Err(InvalidSetting::new("mail.shop_url", problem));
    }
    Composer::new(&setting.from, &setting.shop_url)
        .map_err(|error| InvalidSetting::new(&format!("mail.{}", error.setting), error.problem))
}

struct MailSink {
    cluster: Arc<dyn Cluster>,
    keys: Arc<Keys>,
    composer: Composer,
    smtp: Smtp,
    stop_timeout: Duration,
    venues: VenueCache,
}

/// What the cluster knows about one leg of an order.
struct StoredLeg {
    venue: Arc<VenueDefinition>,
    booking: Option<BookingView>,
    payloads: Vec<Option<Vec<u8>>>,
    entries: Vec<CalendarEntry>,
}

impl EventSink for MailSink {
    fn deliver<'a>(&'a self, origin: &'a Origin, event: &'a FeedEvent) -> BoxFuture<'a, Delivery> {
        Box::pin(async move { self.attempt(origin, event).await.unwrap_or_else(Delivery::Failed) })
    }

    fn stop_timeout(&self) -> Duration {
        self.stop_timeout
    }
}

impl MailSink {
    async fn attempt(&self, origin: &Origin, event: &FeedEvent) -> Result<Delivery, Failure> {
        let message = match (event.order, event.subscription) {
            (Some(change), _) => Box::pin(self.mail_to_buyer(origin, event, change)).await?,
            (None, Some(id)) => self.mail_to_staff(origin, event, id).await?,
            (None, None) => None,
        };
        match message {
            Some(message) => Box::pin(self.smtp.send(&message)).await,
            None => Ok(Delivery::Skipped),
        }
    }

    /// `None` if the order has no address, or the event is out of date.
    async fn mail_to_buyer(
        &self,
        origin: &Origin,
        event: &FeedEvent,
        change: OrderChange,
    ) -> Result<Option<Message>, Failure> {
        let Some((order, contact)) = self.order_with_contact(change).await.map_err(unanswered)? else {
            return Ok(None);
        };
        // Fails if the operator has deleted the key, which erases the address.
        let Some(buyer) = self.keys_for(&contact)?.open(&contact) else {
            return Ok(None);
        };
        let legs = (0..).zip(&order.order.legs);
        let legs =
            try_join_all(legs.map(|(number, leg)| self.read_leg(leg, order.order.state.exchanges_of(number) > 0)));
        let templates = self.venues.templates(&*self.cluster, origin.venue);
        let (legs, templates) = tokio::try_join!(legs, templates).map_err(unanswered)?;
        let home = legs.first().and_then(|home| home.booking.as_ref());
        let passes = match home {
            Some(home) => self.pass_terms(home).await.map_err(unanswered)?,
            None => Vec::new(),
        };
        let expiries = match (event.view.kind, home) {
            (EventKind::OrderConfirmed | EventKind::OrderContactChanged, Some(home)) => {
                self.expiries(home).await.map_err(unanswered)?
            }
            _ => Vec::new(),
        };
        let names: Vec<_> = legs.iter().map(|leg| self.names(leg)).collect();
        let names = try_join_all(names).await?;
        let legs = legs.iter().zip(&names).map(|(leg, names)| Leg {
            names,
            venue: &leg.venue,
            booking: leg.booking.as_ref(),
            payloads: &leg.payloads,
            entries: &leg.entries,
        });
        let event_id = origin.event_id(event);
        let mail = self.composer.compose(&Input {
            event,
            event_id: &event_id,
            order: &order,
            legs: &legs.collect::<Vec<_>>(),
            expiries: &expiries,
            passes: &passes,
            to: &buyer.address,
            language: &buyer.language,
            templates: &templates,
            now: super::now(),
        });
        let Some(mail) = mail.map_err(not_composed)? else {
            return Ok(None);
        };
        for error in &mail.template_errors {
            tracing::warn!(
                event = event_id,
                "a template failed, so the built-in one was used: {error}"
            );
        }
        Ok(Some(mail.message))
    }

    async fn order_with_contact(&self, change: OrderChange) -> Result<Option<(Box<OrderView>, Contact)>, ClientError> {
        let (venue, seq) = (change.home, change.seq);
        let order = match self.cluster.read(Query::OrderNumber { venue, seq }).await? {
            Answer::Order(order) if order.order.has_contact => order,
            _ => return Ok(None),
        };
        Ok(match self.cluster.read(Query::Contact { order: order.id }).await? {
            Answer::Contact(Some(contact)) => Some((order, contact)),
            _ => None,
        })
    }

    /// The tickets of a venue without a ticket key have no QR codes, as on the order's page. Only an interrupted import
    /// leaves a venue without one.
    async fn read_leg(&self, leg: &LegRecord, is_exchanged: bool) -> Result<StoredLeg, ClientError> {
        let booking = async {
            match leg.booking {
                Some(booking) => self.cluster.read(Query::SignedBooking { booking }).await,
                None => Ok(Answer::NotFound),
            }
        };
        let (venue, answer) = tokio::try_join!(self.venues.definition(&*self.cluster, leg.venue), booking)?;
        let (booking, payloads) = match answer {
            Answer::SignedBooking { booking, payloads } => (Some(booking), payloads),
            _ => (None, Vec::new()),
        };
        let mut entries = Vec::new();
        if let Some(booking) = leg.booking
            && is_exchanged
            && self.cluster.shard_map().cluster_version() >= RULES_V4
            && let Answer::CalendarEntries(read) = self.cluster.read(Query::CalendarEntries { booking }).await?
        {
            entries = read;
        }
        Ok(StoredLeg {
            venue,
            booking,
            payloads,
            entries,
        })
    }

    /// The names on a leg's tickets. They are read only if a product asks for names.
    async fn names(&self, leg: &StoredLeg) -> Result<Vec<(TicketId, String)>, Failure> {
        let is_named =
            |booking: &&BookingView| booking.lines.iter().any(|line| leg.venue.has_names(&line.slot.product));
        let Some(booking) = leg.booking.as_ref().filter(is_named) else {
            return Ok(Vec::new());
        };
        let (venue, query) = (booking.id.venue, AnswersQuery::Booking(booking.id));
        let answer = self.cluster.read(Query::Answers { venue, query }).await;
        if let Answer::Answers(FoundAnswers::Booking(view)) = answer.map_err(unanswered)?
            && let Some(sealed) = &view.sealed
        {
            return Ok(self
                .keys_for(sealed)?
                .open_answers(sealed)
                .on_tickets(&view, &leg.venue));
        }
        Ok(Vec::new())
    }

    /// The ends of the gift cards that a booking has sold. They come from the cards, because staff can change them.
    async fn expiries(&self, booking: &BookingView) -> Result<Vec<(GiftCardCode, Timestamp)>, ClientError> {
        let codes = booking.goods.iter().filter_map(|good| good.gift_card);
        let queries = codes.map(|GiftCardCode { venue, secret }| Query::Voucher {
            venue,
            query: VoucherQuery::GiftCard(secret),
        });
        let reads: Vec<_> = queries.map(|query| self.cluster.read(query)).collect();
        let mut expiries = Vec::new();
        for answer in try_join_all(reads).await? {
            if let Answer::Voucher(answer) = answer
                && let VoucherAnswer::GiftCard { card, .. } = *answer
            {
                expiries.extend(card.expires_at.map(|end| (card.code, end)));
            }
        }
        Ok(expiries)
    }

    /// The terms on which a booking has sold each kind of pass.
    async fn pass_terms(&self, booking: &BookingView) -> Result<Vec<(String, PassDefinition)>, ClientError> {
        let mut terms: Vec<(String, PassDefinition)> = Vec::new();
        for good in &booking.goods {
            let Some(pass) = good.pass else { continue };
            let (venue, query) = (pass.id.venue, PassQuery::Pass(pass.id));
            if terms.iter().all(|(known, _)| *known != good.good)
                && let Answer::Pass(PassAnswer::Pass { record, .. }) =
                    self.cluster.read(Query::Pass { venue, query }).await?
            {
                terms.push((record.good, record.terms));
            }
        }
        Ok(terms)
    }

    /// The notice that a subscription was disabled. `None` if nobody asked for it, or it is out of date.
    async fn mail_to_staff(
        &self,
        origin: &Origin,
        event: &FeedEvent,
        id: SubscriptionId,
    ) -> Result<Option<Message>, Failure> {
        let answer = self.cluster.relay_query(id.home, RelayQuery::Subscriptions).await;
        let RelayAnswer::Subscriptions(all) = answer.map_err(unanswered)? else {
            return Ok(None);
        };
        let found = all.iter().find(|subscription| subscription.id == id);
        let Some((subscription, notify)) = found.and_then(|found| Some((found, found.secrets.notify.as_ref()?))) else {
            return Ok(None);
        };
        let Some(to) = self.keys_for(notify)?.open_secret(notify) else {
            return Ok(None);
        };
        self.composer
            .disabled_notice(event, &origin.event_id(event), subscription, &to)
            .map_err(not_composed)
    }

    fn keys_for(&self, contact: &Contact) -> Result<Arc<ContactKeys>, Failure> {
        let keys = self.keys.including(contact.key_number);
        keys.map_err(|problem| failure(FailureKind::Outage, problem))
    }
}

fn unanswered(error: ClientError) -> Failure {
    failure(FailureKind::Outage, format!("cannot read from the cluster: {error}"))
}

fn not_composed(error: ComposeError) -> Failure {
    match error {
        ComposeError::Recipient => failure(FailureKind::Rejected, error),
        ComposeError::Inconsistent(_) | ComposeError::Internal(_) => failure(FailureKind::Error, error),
    }
}

/// A failure without a reply of the server.
fn failure(kind: FailureKind, detail: impl Display) -> Failure {
    Failure {
        kind,
        status: None,
        retry_after: None,
        detail: detail.to_string(),
    }
}
