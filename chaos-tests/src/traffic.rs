//! Traffic for clusters of real processes: many simulated visitors at once hold, confirm and release places. Two of
//! five holds are for one slot, the hot slot; the others are spread over all venues.
//!
//! What a visitor does is random. Each request is repeated until its outcome is known. Some requests are then sent
//! again from another connection, some twice at the same moment; the responses must be identical.

mod after_purchase;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use jiff::{Timestamp, ToSpan as _};
use rotunda_history::answers::{Answer, CompletedRequest};
use rotunda_history::lines::OpKind;
use rotunda_history::{CommandKind, History, Read, Record, Recorder, RejectedRequest, Replay};
use serde_json::{Value, json};
use tokio::task::JoinHandle;

use crate::visitor::{Request, Visitor};

/// Pause between the steps of a visitor in milliseconds: sixty visitors keep two cores busy without overloading them.
const THINK_TIME_MS: std::ops::Range<u64> = 10..120;
/// Slots per product that [`offers`] returns. Fewer slots mean more visitors per slot.
const SLOTS_PER_PRODUCT: usize = 12;

/// A slot that a visitor can book.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// Venue id.
    pub venue: String,
    /// Slot id.
    pub slot: String,
    /// A kind of ticket that may be booked alone (a child's ticket, for example, may require an adult's).
    pub unit: String,
    /// Smallest quantity in one booking.
    pub min_quantity: u32,
    /// Vacancies when the offer was read.
    pub vacancies: u32,
}

impl Offer {
    /// A request that holds this quantity.
    #[must_use]
    pub fn hold(&self, quantity: u32) -> Request {
        let line = json!({ "slot": self.slot, "unit": self.unit, "quantity": quantity });
        Request::post(
            "/v1/bookings",
            Some(json!({ "venue": self.venue, "lines": [line], "channel": "web" })),
        )
    }
}

/// The date that is `days` days from now, such as `2027-01-31`.
#[must_use]
pub fn day(days: i64) -> String {
    (Timestamp::now() + (days * 24).hours())
        .strftime("%Y-%m-%d")
        .to_string()
}

/// The slots that are for sale on the days `from..=to`, up to twelve for each product. They are ordered by venue, then
/// by product as the venue lists them, then by start.
///
/// # Panics
/// If the router does not respond.
pub async fn offers(visitor: &Visitor, from: &str, to: &str) -> Vec<Offer> {
    first_offers(visitor, from, to, SLOTS_PER_PRODUCT).await
}

/// As [`offers`], but with every slot of every product.
///
/// # Panics
/// If the router does not respond.
pub async fn all_offers(visitor: &Visitor, from: &str, to: &str) -> Vec<Offer> {
    first_offers(visitor, from, to, usize::MAX).await
}

async fn first_offers(visitor: &Visitor, from: &str, to: &str, slots_per_product: usize) -> Vec<Offer> {
    let mut offers = Vec::new();
    for venue in list(visitor, "/v1/venues?limit=200", "data").await {
        let venue = text(&venue, "id");
        for product in list(visitor, &format!("/v1/venues/{venue}/products"), "products").await {
            let units = product["units"].as_array().cloned().unwrap_or_default();
            let alone = |unit: &&Value| unit["accompanied_by"].as_array().is_none_or(Vec::is_empty);
            let Some(unit) = units.iter().find(alone) else { continue };
            let min_quantity = product["min_units_per_booking"].as_u64().unwrap_or(1).max(1);
            let path = format!(
                "/v1/venues/{venue}/availability?product={}&from={from}&to={to}",
                text(&product, "id")
            );
            let answer = visitor.send(&Request::get(path)).await.expect("availability");
            assert!(answer.is_success(), "{answer:?}");
            let slots = answer.json()["slots"].as_array().cloned().unwrap_or_default();
            let open = slots
                .iter()
                .filter(|slot| matches!(slot["status"].as_str(), Some("available" | "limited")));
            offers.extend(open.take(slots_per_product).map(|slot| {
                Offer {
                    venue: venue.clone(),
                    slot: text(slot, "id"),
                    unit: text(unit, "id"),
                    min_quantity: u32::try_from(min_quantity).expect("a small number"),
                    vacancies: slot["vacancies"]
                        .as_u64()
                        .and_then(|left| u32::try_from(left).ok())
                        .unwrap_or(0),
                }
            }));
        }
    }
    offers
}

async fn list(visitor: &Visitor, path: &str, field: &str) -> Vec<Value> {
    let answer = visitor.send(&Request::get(path)).await.expect("an answer");
    assert!(answer.is_success(), "{path}: {answer:?}");
    let body = answer.json();
    body[field]
        .as_array()
        .cloned()
        .unwrap_or_else(|| panic!("{path}: no {field} in {body}"))
}

fn text(value: &Value, field: &str) -> String {
    value[field]
        .as_str()
        .unwrap_or_else(|| panic!("no {field} in {value}"))
        .to_owned()
}

/// What visitors do after a hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Behaviour {
    /// Three of ten holds are confirmed, the others are released or left to expire.
    Buying,
    /// All visitors release their holds, so that places remain however long a test takes.
    HoldAndRelease,
    /// Everything that visitors can do: read availability, buy, rebook, cancel, and enter the museum. Most places are
    /// returned, so that some remain for hours.
    Everything,
}

/// What a visitor does with a hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Choice {
    Confirm,
    ConfirmTwice,
    ConfirmAndCancel,
    /// Confirm, rebook into other slots, and cancel.
    ConfirmAndRebook,
    /// Confirm, and enter the museum.
    ConfirmAndVisit,
    Release,
    ExtendAndRelease,
    /// Release, with reads of the booking and of the availability before and after it.
    ReadAndRelease,
    /// Let the hold expire.
    Abandon,
}

impl Behaviour {
    /// Chooses at random what a visitor does with a hold.
    fn choose(self) -> Choice {
        match self {
            Behaviour::Buying => match rand::random_range(0..10) {
                0..=1 => Choice::Confirm,
                2 => Choice::ConfirmTwice,
                3 => Choice::ExtendAndRelease,
                4 => Choice::Abandon,
                _ => Choice::Release,
            },
            Behaviour::HoldAndRelease => Choice::Release,
            Behaviour::Everything => match rand::random_range(0..100) {
                0..=1 => Choice::Confirm,
                2 => Choice::ConfirmTwice,
                3 => Choice::Abandon,
                4..=9 => Choice::ExtendAndRelease,
                10..=39 => Choice::ConfirmAndCancel,
                40..=69 => Choice::ReadAndRelease,
                70..=77 => Choice::ConfirmAndRebook,
                78 => Choice::ConfirmAndVisit,
                _ => Choice::Release,
            },
        }
    }
}

/// Running visitors. Dropping it stops them.
#[derive(Debug)]
pub struct Traffic {
    recorder: Recorder,
    stop: Arc<AtomicBool>,
    visitors: Vec<JoinHandle<()>>,
}

impl Traffic {
    /// Starts `visitors` that send requests to the router at `url`. Two of five holds are for `hot`, the others for
    /// random `offers`.
    #[must_use]
    pub fn start(url: &str, visitors: usize, behaviour: Behaviour, hot: &Offer, offers: &[Offer]) -> Self {
        Self::start_with(Recorder::default(), url, None, visitors, behaviour, hot, offers)
    }

    /// As [`Traffic::start`], with a shared recorder. With `gates`, a token that may admit visitors,
    /// [`Behaviour::Everything`] includes admissions.
    #[must_use]
    pub fn start_with(
        recorder: Recorder,
        url: &str,
        gates: Option<&str>,
        visitors: usize,
        behaviour: Behaviour,
        hot: &Offer,
        offers: &[Offer],
    ) -> Self {
        let visitor = || Visitor::new(url);
        Self::start_as(recorder, visitor, gates, visitors, behaviour, hot, offers)
    }

    /// As [`Traffic::start_with`], but the closure `visitor` creates the HTTP client of each device. Each visitor has
    /// two devices.
    #[must_use]
    pub fn start_as(
        recorder: Recorder,
        visitor: impl Fn() -> Visitor,
        gates: Option<&str>,
        visitors: usize,
        behaviour: Behaviour,
        hot: &Offer,
        offers: &[Offer],
    ) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let offers: Arc<[Offer]> = offers.into();
        let visitors = (0..visitors)
            .map(|_| {
                let session = VisitorSession {
                    name: String::new(),
                    visitor: visitor(),
                    other: visitor(),
                    gate: gates.map(|token| visitor().with_token(token)),
                    behaviour,
                    recorder: recorder.clone(),
                };
                let (stop, hot, offers) = (stop.clone(), hot.clone(), offers.clone());
                tokio::spawn(async move {
                    while !stop.load(Ordering::Relaxed) {
                        let offer = if rand::random_bool(0.4) {
                            &hot
                        } else {
                            &offers[rand::random_range(0..offers.len())]
                        };
                        session.with_new_address().run(offer, &offers).await;
                    }
                })
            })
            .collect();
        Traffic {
            recorder,
            stop,
            visitors,
        }
    }

    /// The recorder of all requests.
    #[must_use]
    pub fn recorder(&self) -> &Recorder {
        &self.recorder
    }

    /// Lets all visitors finish their current bookings, and stops them. Returns the whole history.
    ///
    /// # Panics
    /// If a visitor panicked.
    pub async fn stop(mut self) -> History {
        self.stop.store(true, Ordering::Relaxed);
        for visitor in std::mem::take(&mut self.visitors) {
            visitor.await.expect("a visitor without a panic");
        }
        self.recorder.history()
    }
}

impl Drop for Traffic {
    /// Aborts all visitors immediately.
    fn drop(&mut self) {
        for visitor in &self.visitors {
            visitor.abort();
        }
    }
}

/// Sends `count` holds from one address without retries, which exceeds its quota.
pub async fn exceed_quota(url: &str, address: &str, offer: &Offer, count: usize, recorder: &Recorder) {
    let visitor = Visitor::new(url).from_address(address);
    for _ in 0..count {
        let request = offer.hold(offer.min_quantity);
        let key = request.key.clone().expect("a hold has a key");
        let invoked = std::time::Instant::now();
        let Ok(answer) = visitor.send(&request).await else {
            continue;
        };
        match answer.status {
            429 | 503 => recorder.write(|history| {
                history.rejected.push(RejectedRequest {
                    command_kind: CommandKind::Hold,
                    key,
                    venue: offer.venue.clone(),
                    status: answer.status,
                    invoked,
                    returned: std::time::Instant::now(),
                });
            }),
            _ => {
                let settled = CompletedRequest {
                    fate: rotunda_history::answers::Fate::Answered(answer),
                    attempts: 1,
                    invoked,
                    returned: std::time::Instant::now(),
                };
                recorder.write(|history| {
                    let venue = offer.venue.clone();
                    history.records.push(Record {
                        client: address.to_owned(),
                        command_kind: CommandKind::Hold,
                        key,
                        venue,
                        booking: None,
                        request: request.body,
                        settled,
                    });
                });
            }
        }
    }
}

struct VisitorSession {
    /// Name of the visitor in the history.
    name: String,
    visitor: Visitor,
    /// The visitor's second device.
    other: Visitor,
    /// The gate that admits visitors, if there is a token for it.
    gate: Option<Visitor>,
    behaviour: Behaviour,
    recorder: Recorder,
}

impl VisitorSession {
    /// The same visitor under a new name and address, because quotas apply per address.
    fn with_new_address(&self) -> Self {
        let [a, b, c] = rand::random::<[u8; 3]>();
        let address = format!("10.{a}.{b}.{c}");
        VisitorSession {
            name: address.clone(),
            visitor: self.visitor.from_address(&*address),
            other: self.other.from_address(&*address),
            gate: self.gate.clone(),
            behaviour: self.behaviour,
            recorder: self.recorder.clone(),
        }
    }

    async fn run(&self, offer: &Offer, offers: &[Offer]) {
        let hold = offer.hold(offer.min_quantity + rand::random_range(0..3));
        let Some(held) = self.send_command(CommandKind::Hold, &offer.venue, &hold).await else {
            return;
        };
        if rand::random_bool(0.05) {
            self.reuse_key(&hold, offer).await;
        }
        if !held.is_success() {
            return;
        }
        let booking = text(&held.json(), "id");
        match self.behaviour.choose() {
            Choice::Confirm => {
                self.change(CommandKind::Confirm, offer, &booking).await;
                self.read(offer, &booking).await;
            }
            Choice::ConfirmTwice => {
                // The second confirmation has another key, so it is refused and issues no second set of tickets.
                self.change(CommandKind::Confirm, offer, &booking).await;
                self.change(CommandKind::Confirm, offer, &booking).await;
            }
            Choice::ConfirmAndCancel => {
                self.change(CommandKind::Confirm, offer, &booking).await;
                self.read(offer, &booking).await;
                self.change(CommandKind::Cancel, offer, &booking).await;
            }
            Choice::ConfirmAndRebook => self.rebook_and_cancel(offer, offers, &booking).await,
            Choice::ConfirmAndVisit => self.visit(offer, &booking).await,
            Choice::Release => {
                self.change(CommandKind::Release, offer, &booking).await;
            }
            Choice::ExtendAndRelease => {
                self.change(CommandKind::Extend, offer, &booking).await;
                self.change(CommandKind::Release, offer, &booking).await;
            }
            Choice::ReadAndRelease => {
                self.look(offer).await;
                self.read(offer, &booking).await;
                self.change(CommandKind::Release, offer, &booking).await;
                self.read(offer, &booking).await;
                self.look(offer).await;
            }
            Choice::Abandon => {}
        }
    }

    /// Sends a command about a booking.
    async fn change(&self, kind: CommandKind, offer: &Offer, booking: &str) -> Option<Answer> {
        let request = Request::post(format!("/v1/bookings/{booking}/{}", kind.operation()), None);
        self.send_command(kind, &offer.venue, &request).await
    }

    /// Reads the booking. The invariants check later that the response shows what this visitor did to it.
    async fn read(&self, offer: &Offer, booking: &str) {
        let request = Request::get(format!("/v1/bookings/{booking}"));
        self.record_read(OpKind::Read, offer, Some(booking), &request).await;
    }

    /// Reads the availability of the product on the slot's day.
    async fn look(&self, offer: &Offer) {
        let Some((product, start)) = offer.slot.split_once('@') else {
            return;
        };
        let day = start.get(..10).unwrap_or(start);
        let path = format!(
            "/v1/venues/{}/availability?product={product}&from={day}&to={day}",
            offer.venue
        );
        self.record_read(OpKind::Availability, offer, None, &Request::get(path))
            .await;
    }

    async fn record_read(&self, kind: OpKind, offer: &Offer, booking: Option<&str>, request: &Request) {
        let settled = self.visitor.send_until_answered(request).await;
        self.recorder.write(|history| {
            history.reads.push(Read {
                client: self.name.clone(),
                kind,
                venue: offer.venue.clone(),
                booking: booking.map(str::to_owned),
                settled,
            });
        });
    }

    /// Sends a command until its outcome is known. Some commands are then repeated, some are sent twice at the same
    /// time.
    async fn send_command(&self, command_kind: CommandKind, venue: &str, request: &Request) -> Option<Answer> {
        self.send_command_from((&self.visitor, &self.other), command_kind, venue, request)
            .await
    }

    /// As [`VisitorSession::send_command`]. The command is sent from device `one`, and repetitions from `other`.
    async fn send_command_from(
        &self,
        (one, other): (&Visitor, &Visitor),
        command_kind: CommandKind,
        venue: &str,
        request: &Request,
    ) -> Option<Answer> {
        tokio::time::sleep(Duration::from_millis(rand::random_range(THINK_TIME_MS))).await;
        let key = request.key.clone()?;
        let (settled, twin) = if rand::random_bool(0.1) {
            let (settled, twin) = tokio::join!(one.send_until_answered(request), other.send_until_answered(request));
            (settled, Some(twin))
        } else {
            let settled = one.send_until_answered(request).await;
            let again = rand::random_bool(0.25);
            (
                settled,
                if again {
                    Some(other.send_until_answered(request).await)
                } else {
                    None
                },
            )
        };
        let replay = match (settled.answer(), twin.as_ref()) {
            (Some(first), Some(twin)) => twin.answer().map(|again| Replay {
                key: key.clone(),
                first: first.clone(),
                again: again.clone(),
                invoked: twin.invoked,
                returned: twin.returned,
            }),
            _ => None,
        };
        // If only one of two concurrent requests got a response, it is the outcome of both, because they share the key.
        let settled = match (settled.answer(), twin) {
            (None, Some(twin)) => twin,
            _ => settled,
        };
        let known = settled.answer().cloned();
        let record = Record {
            client: self.name.clone(),
            command_kind,
            key,
            venue: venue.to_owned(),
            booking: request.booking(),
            request: request.body.clone(),
            settled,
        };
        self.recorder.settled(record, replay);
        known
    }

    /// Reuses the key of an earlier hold with another body, which must be refused whatever the outcome of the first
    /// request.
    async fn reuse_key(&self, hold: &Request, offer: &Offer) {
        let request = Request {
            key: hold.key.clone(),
            ..offer.hold(offer.min_quantity + 3)
        };
        let settled = self.visitor.send_until_answered(&request).await;
        if let Some(answer) = settled.answer() {
            assert_eq!(
                (answer.status, answer.code().as_str()),
                (422, "idempotency_key_reused"),
                "{answer:?}"
            );
        }
    }
}
