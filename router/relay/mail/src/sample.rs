//! Invented orders, for the validation and the preview of templates, and for tests. Their codes admit nobody.

use rotunda_booking::calendar_entries::CalendarEntry;
use rotunda_booking::catalogue::{GoodKind, Links, PassDefinition, Storefront, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_booking::goods::{FIRST_LINE, GoodView};
use rotunda_booking::ids::{BookingId, SlotRef, TicketId, VenueNo};
use rotunda_booking::orders::{
    Event, ExchangeAnswer, LegProgress, Order, OrderId, OrderLeg, OrderRecord, OrderStatus, OrderView, Payment,
    PaymentState, RefundAnswer, RefundState,
};
use rotunda_booking::outcome::{BookingStatus, BookingView, LineView, TicketStatus, TicketView};
use rotunda_booking::query::{EventKind, EventPosition, EventView};
use rotunda_booking::relay::{FeedEvent, MailTemplate, OrderChange};
use rotunda_booking::ticket_key::PAYLOAD;
use rotunda_booking::time::Timestamp;
use rotunda_booking::vouchers::GiftCardCode;

use crate::visits::local;
use crate::{Input, Kind, Leg};

/// The time of the samples that validate a template: 14 January 2027, 9:00 UTC.
pub const NOW: Timestamp = Timestamp(1_799_917_200_000);

const SEQ: u64 = 17;

/// An order with its latest event. The methods change it as the cluster would.
#[derive(Clone)]
pub struct Sample {
    /// The event.
    pub event: FeedEvent,
    /// The order.
    pub order: OrderView,
    /// Its legs.
    pub legs: Vec<SampleLeg>,
    /// The ends of its gift cards.
    pub expiries: Vec<(GiftCardCode, Timestamp)>,
    /// The terms of its passes. Empty unless a test sets them.
    pub passes: Vec<(String, PassDefinition)>,
    /// The wall clock.
    pub now: Timestamp,
}

/// The owned form of a [`Leg`].
#[derive(Clone)]
pub struct SampleLeg {
    /// The catalogue.
    pub venue: VenueDefinition,
    /// The booking.
    pub booking: BookingView,
    /// For each ticket, random bytes instead of a signed payload.
    pub payloads: Vec<Option<Vec<u8>>>,
    /// The names on tickets. Empty unless a test sets them.
    pub names: Vec<(TicketId, String)>,
    /// Empty unless a test sets them.
    pub entries: Vec<CalendarEntry>,
}

/// A venue without products.
#[must_use]
pub fn venue() -> VenueDefinition {
    VenueDefinition {
        slug: "sample".to_owned(),
        name: "Sample Museum".to_owned(),
        language: "en".to_owned(),
        city: "Lisbon".to_owned(),
        time_zone: "Europe/Lisbon".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: 100,
        void_minutes: 0,
        storefront: Storefront {
            network_name: Some("Sample Museums".to_owned()),
            address: Some("Rua do Museu 1, Lisboa".to_owned()),
            links: Links {
                terms: Some("https://museum.example/terms".to_owned()),
                ..Links::default()
            },
            ..Storefront::default()
        },
        ..Default::default()
    }
}

impl Sample {
    /// An order that was just paid. At each of the `venues` it has `people` of the first product's first unit, and one
    /// of its second unit. The first visit is at 11:00 two days after `now`, and each further one a day later.
    #[must_use]
    pub fn sold(venues: &[&VenueDefinition], people: u32, now: Timestamp) -> Self {
        let legs: Vec<_> = (0..)
            .zip(venues)
            .map(|(leg, venue)| sold_leg(venue, leg, people, now))
            .collect();
        let mut state = Order::new(0);
        state.legs.extend(legs.iter().map(|SampleLeg { booking, .. }| OrderLeg {
            total: booking.total,
            progress: LegProgress::Finished,
        }));
        state.payments.push(Payment {
            amount: state.total(),
            state: PaymentState::Captured,
            declined: false,
            exchange: None,
        });
        (state.status, state.paid_by) = (OrderStatus::Done, Some(0));
        let home = legs.first().map(|SampleLeg { booking, .. }| booking);
        let reference = home.map(|booking| booking.reference.clone());
        let event = FeedEvent {
            view: EventView {
                number: SEQ,
                end: EventPosition::before_row(SEQ + 1),
                at: now,
                index: SEQ,
                kind: EventKind::OrderConfirmed,
                booking: reference.clone(),
                ticket: None,
                slot: None,
            },
            order: Some(OrderChange {
                home: VenueNo(0),
                seq: SEQ,
                index: 0,
                amount: Some(state.total()),
            }),
            subscription: None,
        };
        let order = OrderView {
            id: OrderId {
                venue: VenueNo(0),
                seq: SEQ,
                secret: 0,
            },
            reference: reference.unwrap_or_default(),
            terms: Vec::new(),
            currency: home.map(|booking| booking.currency.clone()).unwrap_or_default(),
            offset_minutes: home.map_or(0, |booking| booking.offset_minutes),
            time: now,
            order: record(state, now),
            goods: Vec::new(),
        };
        Self {
            event,
            order,
            legs,
            expiries: Vec::new(),
            passes: Vec::new(),
            now,
        }
    }

    /// The most common case of a kind of mail.
    #[must_use]
    pub fn of_kind(venue: &VenueDefinition, kind: Kind, now: Timestamp) -> Self {
        let sold = Self::sold(&[venue], 2, now);
        match kind {
            Kind::Confirmation => sold,
            Kind::Change => sold.moved(0, 0),
            Kind::Cancellation => sold.cancelled(0, &[], false),
            Kind::Refund => {
                let mut sold = sold;
                let state = &mut sold.order.order.state;
                // An order of free tickets would have no refund.
                if state.total() == 0 {
                    (state.payments[0].amount, state.legs[0].total) = (100, 100);
                    sold.legs[0].booking.lines[0].total = 100;
                }
                sold.cancelled(0, &[], false).refunded(RefundState::Succeeded)
            }
            Kind::Reminder => sold.reminded(0),
        }
    }

    /// Cases of a kind of mail in which different variables are empty.
    pub(crate) fn variants(venue: &VenueDefinition, kind: Kind) -> Vec<Self> {
        let (common, pass) = (Self::of_kind(venue, kind, NOW), Self::sold(&[venue, venue], 20, NOW));
        let other = match kind {
            Kind::Confirmation => pass.with_goods(),
            Kind::Change => pass.moved(1, -100),
            Kind::Cancellation => pass.cancelled(1, &[], true),
            Kind::Refund => common.clone().refunded(RefundState::Failed),
            Kind::Reminder => pass.reminded(1),
        };
        vec![common, other]
    }

    /// Adds two catalogues, a donation and a gift card to an order that was just paid.
    #[must_use]
    pub fn with_goods(mut self) -> Self {
        let good = |good: &str, name: &str, kind, quantity, unit_price: i64, tax| GoodView {
            good: good.to_owned(),
            name: name.to_owned(),
            kind,
            quantity,
            unit_price,
            tax,
            total: unit_price * i64::from(quantity),
            cancelled: false,
            pass: None,
            gift_card: None,
        };
        self.order.goods = vec![
            good("catalogue", "Catalogue", GoodKind::Item, 2, 2_500, 283),
            good("donation", "Donation", GoodKind::Donation, 1, 500, 0),
            good("gift-card", "Gift card", GoodKind::GiftCard, 1, 3_000, 0),
        ];
        let price: i64 = self.order.goods.iter().map(|good| good.total).sum();
        let (booking, state) = (&mut self.legs[0].booking, &mut self.order.order.state);
        booking.goods.clone_from(&self.order.goods);
        let code = GiftCardCode::new(VenueNo(0), noise(SEQ));
        booking.goods[2].gift_card = Some(code);
        booking.total += price;
        state.legs[0].total += price;
        state.payments[0].amount += price;
        let day = local(self.now.plus_minutes(3 * 365 * 24 * 60), &self.legs[0].venue);
        let end = day.start_of_day().unwrap_or(day).timestamp();
        self.expiries = vec![(code, Timestamp(end.as_millisecond()))];
        self
    }

    /// Moves a leg to three hours later, at a price that is `difference` higher.
    ///
    /// # Panics
    /// As the other methods, if there is no such leg.
    #[must_use]
    pub fn moved(mut self, leg: u16, difference: i64) -> Self {
        let booking = &mut self.legs[usize::from(leg)].booking;
        let tickets = booking.tickets.iter_mut().map(|ticket| &mut ticket.slot);
        for slot in tickets.chain(booking.lines.iter_mut().map(|line| &mut line.slot)) {
            slot.start = slot.start.plus_minutes(180);
        }
        booking.lines[0].total += difference;
        let order = &mut self.order.order.state;
        let exchange = order.exchanges.len() as u16;
        let answered = |paid, answer| Event::ExchangeAnswered { exchange, paid, answer };
        order.apply(Event::ExchangeRequested { leg });
        if difference > 0 {
            let (payment, amount) = (order.payments.len() as u16, difference);
            order.apply(answered(0, ExchangeAnswer::CostsMore(difference)));
            order.apply(Event::PaymentRequested { amount });
            order.apply(Event::PaymentRead {
                payment,
                state: PaymentState::Captured,
                amount,
            });
        }
        order.apply(answered(difference.max(0), ExchangeAnswer::Done(difference)));
        self.with_event(EventKind::OrderRebooked, exchange)
    }

    /// Cancels lines of a leg; all remaining ones if `lines` is empty.
    #[must_use]
    pub fn cancelled(mut self, leg: u16, lines: &[u16], by_museum: bool) -> Self {
        let SampleLeg { booking, payloads, .. } = &mut self.legs[usize::from(leg)];
        let mut worth = 0;
        for (number, line) in (0..).zip(&mut booking.lines) {
            if !line.cancelled && (lines.is_empty() || lines.contains(&number)) {
                worth += line.total;
                line.cancelled = !lines.is_empty();
                for (ticket, payload) in booking.tickets.iter_mut().zip(&mut *payloads) {
                    if (&ticket.unit, &ticket.slot) == (&line.unit, &line.slot) {
                        (ticket.status, *payload) = (TicketStatus::Void, None);
                    }
                }
            }
        }
        for (number, good) in (FIRST_LINE..).zip(&mut booking.goods) {
            if !good.cancelled && (lines.is_empty() || lines.contains(&number)) {
                worth += good.total;
                good.cancelled = !lines.is_empty();
            }
        }
        if lines.is_empty() {
            booking.status = BookingStatus::Cancelled;
        }
        let order = &mut self.order.order.state;
        let cancellation = order.cancellations.len() as u16;
        if by_museum {
            order.apply(Event::VenueCancelled {
                leg,
                number: cancellation,
                worth,
            });
        } else {
            order.apply(Event::CancellationRequested {
                leg,
                lines: lines.to_vec(),
                by_staff: false,
            });
            order.apply(Event::LegCancelled { cancellation, worth });
        }
        self.with_event(EventKind::OrderCancelled, cancellation)
    }

    /// The provider reports that the first refund has succeeded or failed.
    #[must_use]
    pub fn refunded(mut self, state: RefundState) -> Self {
        let answer = RefundAnswer::State(state);
        self.order.order.state.apply(Event::RefundAnswered {
            refund: 0,
            round: 0,
            answer,
        });
        match state {
            RefundState::Failed => self.with_event(EventKind::OrderRefundFailed, 0),
            _ => self.with_event(EventKind::OrderRefunded, 0),
        }
    }

    /// The reminder of a leg's visit is due.
    #[must_use]
    pub fn reminded(mut self, leg: u16) -> Self {
        self.event.view.slot = Some(self.legs[usize::from(leg)].booking.lines[0].slot.clone());
        self.with_event(EventKind::OrderReminder, leg)
    }

    /// Replaces the event by another about the same order.
    #[must_use]
    pub fn with_event(mut self, kind: EventKind, index: u16) -> Self {
        self.event.view.kind = kind;
        self.event.order = self.event.order.map(|change| OrderChange {
            index,
            amount: None,
            ..change
        });
        self
    }

    /// The legs, for [`Self::input`].
    #[must_use]
    pub fn legs(&self) -> Vec<Leg<'_>> {
        let legs = self.legs.iter();
        legs.map(
            |SampleLeg {
                 venue,
                 booking,
                 payloads,
                 names,
                 entries,
             }| Leg {
                venue,
                booking: Some(booking),
                payloads,
                names,
                entries,
            },
        )
        .collect()
    }

    /// What the event's mail is made of.
    #[must_use]
    pub fn input<'a>(&'a self, legs: &'a [Leg<'a>], language: &'a str, templates: &'a [MailTemplate]) -> Input<'a> {
        Input {
            event: &self.event,
            event_id: "museums:sample:17",
            order: &self.order,
            legs,
            expiries: &self.expiries,
            passes: &self.passes,
            to: "ana@example.org",
            language,
            templates,
            now: self.now,
        }
    }
}

fn sold_leg(venue: &VenueDefinition, leg: u32, people: u32, now: Timestamp) -> SampleLeg {
    let product = venue.products.first();
    let day = local(now.plus_minutes((2 + i64::from(leg)) * 24 * 60), venue);
    let start = day.with().time(jiff::civil::time(11, 0, 0, 0)).build().unwrap_or(day);
    let slot = SlotRef {
        product: product.map_or("general", |product| &product.slug).to_owned(),
        start: Timestamp(start.timestamp().as_millisecond()),
        offset_minutes: (start.offset().seconds() / 60) as i16,
    };
    let units: Vec<(&str, i64)> = match product.filter(|product| !product.units.is_empty()) {
        Some(product) => product
            .units
            .iter()
            .map(|unit| (unit.slug.as_str(), unit.price))
            .collect(),
        None => vec![("adult", 1_400), ("child", 700)],
    };
    let lines = units
        .into_iter()
        .zip([people, 1])
        .map(|((unit, unit_price), quantity)| {
            let total = unit_price * i64::from(quantity);
            let tax = rotunda_booking::money::contained_tax(total, venue.tax_basis_points);
            LineView {
                slot: slot.clone(),
                unit: unit.to_owned(),
                quantity,
                unit_price,
                tax,
                total,
                choice: Default::default(),
                cancelled: false,
            }
        });
    let lines: Vec<_> = lines.collect();
    let holders = lines.iter().flat_map(|line| (0..line.quantity).map(move |_| line));
    let tickets = (0..).zip(holders).map(|(number, line)| TicketView {
        id: TicketId {
            venue: VenueNo(leg),
            seq: SEQ,
            number,
            secret: noise(u64::from(leg) << 16 | u64::from(number)),
        },
        serial: number.into(),
        unit: line.unit.clone(),
        slot: slot.clone(),
        status: TicketStatus::Valid,
    });
    let tickets: Vec<_> = tickets.collect();
    let payload = |ticket: &TicketView| {
        Some(
            (0..PAYLOAD as u64)
                .map(|index| noise(ticket.id.secret ^ index) as u8)
                .collect(),
        )
    };
    let payloads = tickets.iter().map(payload).collect();
    let booking = BookingView {
        id: BookingId {
            venue: VenueNo(leg),
            seq: SEQ,
            secret: 0,
        },
        reference: "SAMPLE-7QK2-M9".to_owned(),
        status: BookingStatus::Confirmed,
        venue: venue.slug.clone(),
        channel: Channel::Web,
        terms: Vec::new(),
        currency: venue.currency.clone(),
        total: lines.iter().map(|line| line.total).sum(),
        lines,
        created_at: now,
        expires_at: None,
        confirmed_at: Some(now),
        ended_at: None,
        offset_minutes: slot.offset_minutes,
        tickets,
        goods: Vec::new(),
    };
    SampleLeg {
        venue: venue.clone(),
        booking,
        payloads,
        names: Vec::new(),
        entries: Vec::new(),
    }
}

/// Makes ids and codes look like real ones.
fn noise(seed: u64) -> u64 {
    let mixed = seed.wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (mixed ^ mixed >> 29)
        .wrapping_mul(0xbf58_476d_1ce4_e5b9)
        .rotate_left(24)
}

/// Without the records for workers, which no mail needs.
fn record(state: Order, now: Timestamp) -> OrderRecord {
    OrderRecord {
        secret: 0,
        channel: Channel::Web,
        bundle: None,
        bundle_units: Vec::new(),
        has_contact: true,
        contact_changes: 0,
        created_at: now,
        expires_at: now,
        checkout_minutes: 30,
        extensions: 0,
        status_since: now,
        state,
        legs: Vec::new(),
        payments: Vec::new(),
        refunds: Vec::new(),
        exchanges: Vec::new(),
        news: Vec::new(),
        news_count: 0,
        debits: Vec::new(),
        discount: None,
        due: None,
        attempts: 0,
    }
}
