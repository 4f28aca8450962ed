//! Actions of buyers and museums, with the commands that a router would send for them.

use futures::executor::block_on;
use rotunda_booking::command::{Channel, HoldRequest, LineRequest, Operation, Visits};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{LegPlaces, NewLeg, NewOrder, NewPayment, OrderCommand, OrderId, OrderView, Report};
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome, TicketStatus};
use rotunda_booking::query::{Answer, Query};
use rotunda_payments::Worker;
use rotunda_payments::worker::{ClusterError, Driven, Reads};

use crate::museums::{AZULEJO, TIDES, VISIT, slot};
use crate::world::World;

/// A line for adults in the only slot.
pub(crate) fn lines(quantity: u32) -> Vec<LineRequest> {
    vec![LineRequest {
        slot: slot(),
        unit: "adult".to_owned(),
        quantity,
        claim: None,
    }]
}

fn places(secret: u64, quantity: u32, bundle: Option<&str>) -> LegPlaces {
    LegPlaces {
        hold: HoldRequest {
            secret,
            channel: Channel::Web,
            lines: lines(quantity),
        },
        extras: None,
        bundle: bundle.map(str::to_owned),
    }
}

impl World {
    fn order_command(&self, venue: VenueNo, command: OrderCommand) -> Outcome {
        let state = &mut *self.state.lock();
        state.note(|| format!("{command:?}"));
        state
            .shards
            .apply(state.now, venue, Operation::Order(Box::new(command)))
    }

    fn secret(&self) -> u64 {
        self.state.lock().random.u64(..)
    }

    /// Places an order at these museums, the first of which is its home. `None` if one of them is sold out.
    pub(crate) fn place(&self, museums: &[VenueNo], quantity: u32, bundle: Option<&str>) -> Option<OrderId> {
        let new = NewOrder {
            secret: self.secret(),
            places: places(self.secret(), quantity, bundle),
            others: museums[1..].to_vec(),
            contact: None,
        };
        let Outcome::Order(order) = self.order_command(museums[0], OrderCommand::Place(new)) else {
            return None;
        };
        for (leg, venue) in (1u16..).zip(&museums[1..]) {
            let hold = NewLeg {
                order: order.id,
                leg,
                currency: order.currency.clone(),
                until: order.order.expires_at,
                places: places(self.secret(), quantity, bundle),
            };
            let report = match self.order_command(*venue, OrderCommand::HoldLeg(hold)) {
                Outcome::Booking(booking) => Report::LegHeld {
                    leg,
                    booking: booking.id,
                    total: booking.total,
                    lines: booking.lines,
                },
                _ => Report::Released,
            };
            let is_sold_out = report == Report::Released;
            self.report(order.id, report);
            if is_sold_out {
                return None;
            }
        }
        Some(order.id)
    }

    /// An order for two adults with the Lisbon Pass.
    pub(crate) fn order_pass(&self) -> OrderId {
        self.place(&[TIDES, AZULEJO], 2, Some("lisbon-pass")).expect("places")
    }

    /// Sends a report to the order's home. Unlike the commands of workers, it never gets lost.
    pub(crate) fn report(&self, order: OrderId, report: Report) -> Outcome {
        let nonce = self.secret();
        self.order_command(order.venue, OrderCommand::Report { order, nonce, report })
    }

    pub(crate) fn order(&self, order: OrderId) -> OrderView {
        match self.query(&Query::Order { order }) {
            Answer::Order(view) => *view,
            other => panic!("{order}: {other:?}"),
        }
    }

    /// The buyer begins to pay. Returns the address of the provider's page.
    pub(crate) fn begin_payment(&self, order: OrderId) -> String {
        let driven = block_on(begin_payment(&self.worker(), order)).unwrap();
        let payment = driven.order.order.payments.last().unwrap();
        let problems = &driven.problems;
        payment.redirect_url.clone().unwrap_or_else(|| panic!("{problems:?}"))
    }

    /// The buyer returns from the payment page and requests the tickets, so a router reads the payment and drives the
    /// order.
    pub(crate) fn confirm(&self, order: OrderId) -> Driven {
        block_on(self.worker().drive(self.order(order), Reads::Now)).unwrap()
    }

    /// Pays an order by card and requests its tickets. Returns the order afterwards.
    pub(crate) fn sell(&self, order: OrderId) -> OrderView {
        let page = self.begin_payment(order);
        assert!(self.pay(&page, "ok"));
        self.confirm(order).order
    }

    /// The buyer cancels a leg.
    pub(crate) fn cancel(&self, order: OrderId, leg: u16) -> Driven {
        let legs = vec![(leg, Vec::new())];
        match self.report(order, Report::CancellationRequested { legs }) {
            Outcome::Order(view) => block_on(self.worker().drive(*view, Reads::Later)).unwrap(),
            other => panic!("{other:?}"),
        }
    }

    /// Somebody else buys all free places of a museum at its counter. Returns false if there are none.
    pub(crate) fn sell_out(&self, venue: VenueNo) -> bool {
        let state = &mut *self.state.lock();
        let mut is_sold = false;
        loop {
            let mut hold = places(state.random.u64(..), 1, None).hold;
            hold.channel = Channel::Counter;
            let Outcome::Booking(booking) = state.shards.apply(state.now, venue, Operation::Hold(hold)) else {
                state.note(|| format!("museum {} is sold out", venue.0));
                return is_sold;
            };
            let confirm = Operation::Confirm {
                booking: booking.id,
                nonce: 1,
                payment: Some(rotunda_booking::command::Payment::Card),
            };
            state.shards.apply(state.now, venue, confirm);
            is_sold = true;
        }
    }

    /// A museum cancels all visits of an order, for instance because it stays closed.
    pub(crate) fn close_day(&self, venue: VenueNo, order: OrderId) {
        let bookings = self.legs(order);
        let bookings = bookings.iter().filter(|booking| booking.id.venue == venue);
        let bookings = bookings.map(|booking| booking.id.seq).collect();
        let visits = Visits::Day(VISIT);
        let state = &mut *self.state.lock();
        state.note(|| format!("museum {} closes", venue.0));
        state
            .shards
            .apply(state.now, venue, Operation::CancelVisits { visits, bookings });
    }

    /// The bookings of an order's legs. Leaves out legs that have no booking yet.
    pub(crate) fn legs(&self, order: OrderId) -> Vec<BookingView> {
        let order = self.order(order).order;
        let bookings = order.legs.iter().filter_map(|leg| leg.booking);
        bookings
            .map(|booking| match self.query(&Query::Booking { booking }) {
                Answer::Booking(view) => view,
                other => panic!("{other:?}"),
            })
            .collect()
    }
}

/// Begins a payment, as a router does for its buyer.
pub(crate) async fn begin_payment(worker: &Worker, order: OrderId) -> Result<Driven, ClusterError> {
    let new = NewPayment {
        provider: "stripe".to_owned(),
        return_url: "https://shop.example/r/4711".to_owned(),
        own_form: false,
    };
    let view = worker.report(order, Report::PaymentRequested(new)).await?;
    worker.drive(view, Reads::Later).await
}

/// Price and number of a booking's valid tickets.
pub(crate) fn tickets(booking: &BookingView) -> (i64, usize) {
    if booking.status != BookingStatus::Confirmed {
        return (0, 0);
    }
    let valid = booking
        .tickets
        .iter()
        .filter(|ticket| ticket.status == TicketStatus::Valid);
    let cost = booking
        .lines
        .iter()
        .filter(|line| !line.cancelled)
        .map(|line| line.total);
    (cost.sum(), valid.count())
}
