//! Visitors of a simulated cluster. Through the real client they read, hold, extend, confirm, release, cancel (a
//! booking or some of its lines) and rebook, retry commands under the same key, and record every response. Now and then
//! each of them scans tickets at a gate (`gate`), or changes a slot as an operator would. Some visitors only buy
//! orders, through routers ([`Buyer`]).

mod buyer;
mod changes;
mod gate;
mod offers;
mod passes;

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_booking::command::{
    Actor, Channel, Command, HoldExtras, HoldRequest, LineRequest, Operation, Role, SlotChange,
};
use rotunda_booking::goods::GoodRequest;
use rotunda_booking::ids::{BookingId, CommandKey, SlotRef, VenueNo};
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_history::samples;
use rotunda_protocol::client::{ClientError, ClusterClient};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

pub use self::buyer::Buyer;
use self::changes::set_answers;
use self::gate::Gate;
pub use self::gate::SharedTickets;
pub use self::offers::{import_venues, with_later_slots};
use rotunda_history::lines::{Line, Op, OpKind, OpOutcome};
use rotunda_history::messages::{OpRequest, OpResponse};

use super::cluster::START_MS;
use super::museums::VENUE_WITH_NAMES;
use super::plan::{Plan, VisitorPlan};
use super::rng::SeededRng;

/// How long a visitor waits for a response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);

/// Shortest and longest pause between two requests.
const THINK_TIME: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(400));

/// A read-only visitor pauses this many times as long as the other visitors.
const READER_PAUSE_FACTOR: u32 = 5;

/// A read-only visitor makes its booking within this many steps. Later it must not write: a new log entry would reveal
/// that the late responses of [`FaultKind::LateAnswers`] are outdated.
///
/// [`FaultKind::LateAnswers`]: rotunda_history::faults::FaultKind::LateAnswers
const READER_HOLD_STEPS: u64 = 3;

/// Number of latest bookings that a visitor remembers and may change, and of latest commands that it may send again.
const MAX_RECENT_BOOKINGS: usize = 12;

/// Maximum number of older bookings that a visitor remembers as well. Most of them are holds that have expired, or soon
/// will.
const MAX_OLD_BOOKINGS: usize = 24;

/// A slot that visitors can book.
#[derive(Clone, Debug)]
pub struct Offer {
    /// The venue's number.
    pub venue: VenueNo,
    /// The venue's id.
    pub slug: String,
    /// The slot.
    pub slot: SlotRef,
    /// The slot's service day.
    pub day: ServiceDay,
}

/// The lines of a history, recorded in memory. Clones share them.
#[derive(Clone, Default)]
pub struct HistoryBuffer(Arc<Mutex<Vec<Line>>>);

impl HistoryBuffer {
    /// Adds a line.
    pub fn write(&self, line: Line) {
        self.0.lock().push(line);
    }

    /// Returns all lines so far and removes them.
    #[must_use]
    pub fn take(&self) -> Vec<Line> {
        std::mem::take(&mut self.0.lock())
    }

    /// Number of lines.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.lock().len()
    }

    /// True if there are no lines.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// One visitor.
pub struct Visitor {
    name: String,
    client: ClusterClient,
    offers: Arc<Vec<Offer>>,
    /// Random choices of the current step.
    rng: SeededRng,
    /// The stream from which each step's choices derive.
    step_rngs: SeededRng,
    /// Steps in which the visitor sends requests. In all other steps it only pauses, so the timing stays the same.
    enabled_steps: Vec<Range<u64>>,
    only_reads: bool,
    buys_goods: bool,
    /// See [`Plan::museum_rules`].
    has_rules: bool,
    history: HistoryBuffer,
    begun: Instant,
    /// The latest bookings: id, id of the venue, and the status in the latest response.
    bookings: Vec<(BookingId, String, BookingStatus)>,
    /// Some older bookings, in the same form.
    old: Vec<(BookingId, String, BookingStatus)>,
    /// The latest commands, each with the id of its venue.
    sent: Vec<(Command, String)>,
    gate: Gate,
}

impl Visitor {
    /// A visitor without bookings.
    #[must_use]
    pub fn new(
        visits: &VisitorPlan,
        client: ClusterClient,
        offers: Arc<Vec<Offer>>,
        tickets: SharedTickets,
        plan: &Plan,
        history: HistoryBuffer,
        begun: Instant,
    ) -> Self {
        let name = format!("visitor-{}", visits.visitor);
        let step_rngs = SeededRng::stream(plan.seed, &name);
        Self {
            name,
            client,
            offers,
            rng: step_rngs.clone(),
            step_rngs,
            enabled_steps: visits.steps.iter().map(|(from, to)| *from..*to).collect(),
            only_reads: visits.only_reads,
            buys_goods: plan.commerce,
            has_rules: plan.museum_rules,
            history,
            begun,
            bookings: Vec::new(),
            old: Vec::new(),
            sent: Vec::new(),
            gate: Gate::new(tickets, visits.waives),
        }
    }

    fn now_ns(&self) -> u64 {
        u64::try_from(self.begun.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    /// Takes steps until `stop` is set or none is left, and returns their number.
    pub async fn visit(mut self, mut stop: tokio::sync::watch::Receiver<bool>) -> u64 {
        let end = self.enabled_steps.iter().map(|steps| steps.end).max().unwrap_or(0);
        for number in 0..end {
            if *stop.borrow_and_update() {
                return number;
            }
            self.rng = self.step_rngs.step(number);
            let pause = self.rng.duration(THINK_TIME.0, THINK_TIME.1);
            let is_taken = self.enabled_steps.iter().any(|steps| steps.contains(&number));
            match self.only_reads {
                true if is_taken && self.bookings.is_empty() && number < READER_HOLD_STEPS => self.hold().await,
                true if is_taken => self.read_booking().await,
                false if is_taken => self.step().await,
                _ => {}
            }
            sleep(if self.only_reads {
                pause * READER_PAUSE_FACTOR
            } else {
                pause
            })
            .await;
        }
        end
    }

    async fn step(&mut self) {
        match self.rng.below(100) {
            0..8 if self.has_rules => self.use_pass().await.unwrap_or_default(),
            8..14 if self.has_rules => self.buy_and_change().await.unwrap_or_default(),
            0..40 => self.hold().await,
            40..52 => {
                self.change(|booking, rng, _| Operation::Confirm {
                    booking,
                    nonce: rng.number(),
                    payment: None,
                })
                .await
            }
            52..60 => self.change(|booking, _, _| Operation::Release { booking }).await,
            60..65 => self.cancel_or_rebook().await,
            65..70 => self.change(|booking, _, _| Operation::Extend { booking }).await,
            70..76 => self.resend().await,
            76..78 => self.reuse_key().await,
            78..88 => self.read_booking().await,
            88..92 => self.read_availability().await,
            92..94 => self.cancel_or_rebook().await,
            94..98 => self.scan().await,
            _ => self.change_slot().await,
        }
    }

    fn command(&mut self, venue: VenueNo, operation: Operation) -> Command {
        let mut key = [0; 16];
        key[..8].copy_from_slice(&self.rng.number().to_be_bytes());
        key[8..].copy_from_slice(&self.rng.number().to_be_bytes());
        Command {
            key: Some(CommandKey(key)),
            fingerprint: self.rng.number(),
            venue,
            actor: None,
            operation,
        }
    }

    async fn hold(&mut self) {
        let Some(offer) = self.rng.pick(&self.offers).cloned() else {
            return;
        };
        let offers = Arc::clone(&self.offers);
        self.hold_among(offer, &offers).await;
    }

    /// Holds places of `offer`, and sometimes of another one of its venue.
    async fn hold_among(&mut self, offer: Offer, offers: &[Offer]) -> Option<BookingView> {
        let mut lines = vec![self.line(&offer)];
        let secret = self.rng.number() | 1;
        // Some visitors add a line in a second slot, which they may cancel later.
        let of_venue = |other: &&Offer| other.venue == offer.venue;
        let others: Vec<Offer> = offers.iter().filter(of_venue).cloned().collect();
        if self.rng.per_mille(250)
            && let Some(other) = self.rng.pick(&others)
        {
            lines.push(self.line(other));
        }
        let channel = match self.has_rules.then(|| self.rng.below(10)) {
            Some(0) => Channel::Phone,
            Some(1) => Channel::Reseller,
            _ => Channel::Web,
        };
        let operation = Operation::hold(
            HoldRequest { secret, channel, lines },
            self.buys_goods.then(|| random_goods(&mut self.rng, false)).flatten(),
        );
        let command = self.command(offer.venue, operation);
        let Outcome::Booking(held) = self.submit(command, offer.slug).await? else {
            return None;
        };
        if self.has_rules && held.venue == VENUE_WITH_NAMES && self.rng.per_mille(850) {
            self.send(held.id.venue, set_answers(held.id, 0)).await;
        }
        Some(held)
    }

    fn line(&mut self, offer: &Offer) -> LineRequest {
        random_line(offer, &mut self.rng)
    }

    /// Sends a command about one of the visitor's bookings, in a quarter of the cases an old one.
    async fn change(&mut self, make: impl FnOnce(BookingId, &mut SeededRng, &[Offer]) -> Operation) {
        let among = if self.rng.per_mille(250) {
            &self.old
        } else {
            &self.bookings
        };
        let Some((booking, slug, _)) = self.rng.pick(among).cloned() else {
            return;
        };
        let operation = make(booking, &mut self.rng, &self.offers);
        let command = self.command(booking.venue, operation);
        self.submit(command, slug).await;
    }

    /// Cancels or rebooks one of the visitor's bookings, usually a confirmed one.
    async fn cancel_or_rebook(&mut self) {
        let sold = |(_, _, status): &&(BookingId, String, BookingStatus)| *status == BookingStatus::Confirmed;
        let sold: Vec<_> = self.bookings.iter().filter(sold).cloned().collect();
        match self.rng.pick(&sold).cloned() {
            Some((booking, slug, _)) if self.rng.per_mille(800) => {
                let operation = cancel_or_rebook(booking, &mut self.rng, &self.offers);
                let command = self.command(booking.venue, operation);
                self.submit(command, slug).await;
            }
            _ => self.change(cancel_or_rebook).await,
        }
    }

    /// Scans tickets at a gate: asks whether to admit one, or uploads scans that were made offline.
    async fn scan(&mut self) {
        let now = START_MS + i64::try_from(self.now_ns() / 1_000_000).unwrap_or(0);
        let Some((venue, slug, operations)) = self.gate.next_operations(&self.name, &mut self.rng, now) else {
            return;
        };
        for operation in operations {
            let operation = if self.has_rules {
                gate::at_doors(operation)
            } else {
                operation
            };
            let mut command = self.command(venue, operation);
            if matches!(
                command.operation,
                Operation::MergeScans { .. } | Operation::MergeScansAt { .. }
            ) {
                // As the router sends it: without a key, because merging scans is idempotent.
                (command.key, command.fingerprint) = (None, 0);
            }
            self.submit(command, slug.clone()).await;
        }
    }

    async fn change_slot(&mut self) {
        let Some(offer) = self.rng.pick(&self.offers).cloned() else {
            return;
        };
        let change = if self.rng.per_mille(500) {
            SlotChange::Capacity(6 + u32::try_from(self.rng.below(20)).unwrap_or(0))
        } else {
            SlotChange::Closed(self.rng.per_mille(300))
        };
        let operation = Operation::ChangeSlot {
            slot: offer.slot,
            change,
        };
        let command = self.command(offer.venue, operation);
        self.submit(command, offer.slug).await;
    }

    /// Sends an earlier command again, as after a lost response.
    async fn resend(&mut self) {
        let Some((command, slug)) = self.rng.pick(&self.sent).cloned() else {
            return;
        };
        self.submit(command, slug).await;
    }

    /// Reuses an idempotency key for another request. This is a mistake of the caller; it must be refused and change
    /// nothing.
    async fn reuse_key(&mut self) {
        let Some((mut command, slug)) = self.rng.pick(&self.sent).cloned() else {
            return;
        };
        if command.key.is_none() {
            return; // Commands without a key are idempotent anyway.
        }
        command.fingerprint = self.rng.number();
        if let Operation::Hold(request) | Operation::HoldWith(request, _) = &mut command.operation {
            request.lines.iter_mut().for_each(|line| line.quantity += 1);
        }
        self.submit(command, slug).await;
    }

    async fn send(&mut self, venue: VenueNo, operation: Operation) -> Option<Outcome> {
        self.send_as(None, venue, operation).await
    }

    /// Sends a new command, with the token of staff if it has a role.
    async fn send_as(&mut self, role: Option<Role>, venue: VenueNo, operation: Operation) -> Option<Outcome> {
        let slug = self.offers.iter().find(|offer| offer.venue == venue)?.slug.clone();
        let mut command = self.command(venue, operation);
        if let Operation::Pass(_) | Operation::Annul { .. } | Operation::Answers(_) = command.operation {
            // Without a key, so that a command that is sent again is applied again.
            (command.key, command.fingerprint) = (None, 0);
        }
        let (name, address) = (self.name.clone(), String::new());
        command.actor = role.map(|role| Box::new(Actor { name, role, address }));
        self.submit(command, slug).await
    }

    async fn submit(&mut self, command: Command, slug: String) -> Option<Outcome> {
        let mut op = Op::of_command(self.name.clone(), &command, self.now_ns());
        op.key = op.command.map(|key| key.to_string());
        op.request.venue = Some(slug.clone());
        let answer = self.client.submit(&command, Instant::now() + REQUEST_TIMEOUT).await;
        let now = self.now_ns();
        let op = match &answer {
            Ok(submitted) => {
                if let Outcome::Booking(view) | Outcome::Rebooked { booking: view, .. } = &submitted.reply.outcome {
                    self.gate.add_tickets(view, &slug);
                    self.bookings.retain(|(id, _, _)| *id != view.id);
                    self.bookings.push((view.id, slug.clone(), view.status));
                    if self.bookings.len() > MAX_RECENT_BOOKINGS {
                        let oldest = self.bookings.remove(0);
                        if self.rng.per_mille(200) {
                            self.old.push(oldest);
                        }
                    }
                    if self.old.len() > MAX_OLD_BOOKINGS {
                        self.old.remove(0);
                    }
                }
                op.with_reply(submitted.shard, &submitted.reply, now)
            }
            Err(error) => failed_op(op, error, now),
        };
        if self.sent.len() >= MAX_RECENT_BOOKINGS {
            self.sent.remove(0);
        }
        self.sent.push((command, slug));
        self.history.write(Line::Op(op));
        answer.ok().map(|submitted| submitted.reply.outcome)
    }

    async fn read_booking(&mut self) {
        let Some((booking, slug, _)) = self.rng.pick(&self.bookings).cloned() else {
            return;
        };
        let request = OpRequest {
            venue: Some(slug),
            booking: Some(booking),
            ..OpRequest::default()
        };
        self.send_query(OpKind::Read, request, Query::Booking { booking }).await;
    }

    async fn read_availability(&mut self) {
        let Some(offer) = self.rng.pick(&self.offers).cloned() else {
            return;
        };
        let request = OpRequest {
            venue: Some(offer.slug),
            ..OpRequest::default()
        };
        let query = Query::Availability {
            venue: offer.venue,
            product: None,
            from: offer.day,
            to: offer.day,
        };
        self.send_query(OpKind::Availability, request, query).await;
    }

    async fn send_query(&mut self, kind: OpKind, request: OpRequest, query: Query) {
        let op = Op::new(self.name.clone(), kind, request, self.now_ns());
        let answer = self.client.query(&query, None, Instant::now() + REQUEST_TIMEOUT).await;
        let now = self.now_ns();
        let op = match answer {
            Ok(answered) => {
                let response = match &answered.answer {
                    Answer::Booking(view) => OpResponse::of_booking(view),
                    Answer::Availability { slots, .. } => OpResponse::of_slots(slots),
                    Answer::NotFound => OpResponse {
                        code: Some("not_found".to_owned()),
                        ..OpResponse::default()
                    },
                    _ => OpResponse::default(),
                };
                let missing = matches!(answered.answer, Answer::NotFound);
                let mut op = op.with_read(answered.shard, answered.index, response, now);
                if missing {
                    op.outcome = OpOutcome::Fail;
                }
                op
            }
            Err(error) => failed_op(op, &error, now),
        };
        self.history.write(Line::Op(op));
    }
}

/// A random quantity of a random unit in a slot.
fn random_line(offer: &Offer, rng: &mut SeededRng) -> LineRequest {
    LineRequest {
        slot: offer.slot.clone(),
        unit: if rng.per_mille(800) { "adult" } else { "family" }.to_owned(),
        quantity: 1 + u32::try_from(rng.below(3)).unwrap_or(0),
        claim: None,
    }
}

/// Usually nothing; otherwise books, a donation, or, if `with_cards`, a gift card.
fn random_goods(rng: &mut SeededRng, with_cards: bool) -> Option<Box<HoldExtras>> {
    let (good, quantity, amount) = match rng.below(16) {
        0 | 1 => (samples::BOOK, 2, None),
        2 => (samples::DONATION, 1, Some(rng.between(100, 999).cast_signed())),
        3 if with_cards => (samples::GIFT_CARD, 1, None),
        _ => return None,
    };
    let good = good.to_owned();
    Some(Box::new(HoldExtras {
        goods: vec![GoodRequest { good, quantity, amount }],
        ..HoldExtras::default()
    }))
}

/// Cancels a whole booking or one of its lines, or rebooks it.
fn cancel_or_rebook(booking: BookingId, rng: &mut SeededRng, offers: &[Offer]) -> Operation {
    let lines = match rng.below(10) {
        0..3 => Vec::new(),
        3..6 => vec![u16::try_from(rng.below(2)).unwrap_or(0)],
        _ => {
            let of_venue: Vec<&Offer> = offers.iter().filter(|offer| offer.venue == booking.venue).collect();
            let count = 1 + rng.below(2);
            let other = |_| Some(random_line(rng.pick(&of_venue)?, rng));
            let lines = (0..count).filter_map(other).collect();
            let nonce = rng.number();
            return Operation::Rebook {
                booking,
                nonce,
                lines,
                payment: None,
            };
        }
    };
    Operation::Cancel {
        booking,
        lines,
        payment: None,
    }
}

/// Records what an error of the client says about the outcome.
pub(super) fn failed_op(op: Op, error: &ClientError, returned_ns: u64) -> Op {
    let outcome = match error {
        ClientError::Unknown => OpOutcome::Unknown,
        ClientError::Unavailable
        | ClientError::UnknownVenue
        | ClientError::Overloaded
        | ClientError::NotYet(_)
        | ClientError::Rejected(_) => OpOutcome::Fail,
    };
    Op {
        outcome,
        returned_ns,
        ..op
    }
}

/// Starts all visitors.
#[must_use]
pub fn start(visitors: Vec<Visitor>, buyers: Vec<Buyer>, stop: &tokio::sync::watch::Sender<bool>) -> JoinSet<u64> {
    let mut visits = JoinSet::new();
    for visitor in visitors {
        visits.spawn(visitor.visit(stop.subscribe()));
    }
    for buyer in buyers {
        visits.spawn(buyer.visit(stop.subscribe()));
    }
    visits
}

/// A command without effect, to find out whether a shard serves: it releases a booking that does not exist.
#[must_use]
pub fn probe_command(rng: &mut SeededRng, venue: VenueNo) -> Command {
    let mut key = [0; 16];
    key[..8].copy_from_slice(&rng.number().to_be_bytes());
    key[8..].copy_from_slice(&rng.number().to_be_bytes());
    let booking = BookingId {
        venue,
        seq: u64::MAX,
        secret: rng.number(),
    };
    Command {
        key: Some(CommandKey(key)),
        fingerprint: rng.number(),
        venue,
        actor: None,
        operation: Operation::Release { booking },
    }
}
