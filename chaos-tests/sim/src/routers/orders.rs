//! Places orders as the routers' HTTP API does. The first venue is the order's home: its shard creates the order and
//! holds the first leg, the places at this venue. Then each other venue holds its places. If one refuses, the order is
//! released. Also extends orders and sets their contacts.

use rotunda_booking::command::{Channel, HoldExtras, HoldRequest, LineRequest, Operation};
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::orders::{Contact, LegPlaces, NewLeg, NewOrder, OrderCommand, OrderId, OrderView, Report};
use rotunda_booking::outcome::{Outcome, RefusalCode};
use rotunda_payments::worker::{Cluster, ClusterError, Reads};

use super::Router;
use crate::staff;

/// An order that a buyer wants to place.
#[derive(Clone, Debug)]
pub struct PlannedOrder {
    /// Identifies the request. A second request with the same key resumes the first one.
    pub key: u64,
    /// Id of the bundle, if the order has one.
    pub bundle: Option<String>,
    /// The lines at each venue.
    pub legs: Vec<(VenueNo, Vec<LineRequest>)>,
    /// The goods, which the first venue sells.
    pub goods: Option<Box<HoldExtras>>,
}

impl PlannedOrder {
    /// The key of a command about a leg.
    fn key_of(&self, leg: u16) -> CommandKey {
        command_key(self.key, leg)
    }

    fn places(&self, lines: &[LineRequest]) -> LegPlaces {
        LegPlaces {
            hold: HoldRequest {
                secret: self.key | 1,
                channel: Channel::Web,
                lines: lines.to_vec(),
            },
            extras: None,
            bundle: self.bundle.clone(),
        }
    }
}

/// The key of a step of a request.
fn command_key(request: u64, step: u16) -> CommandKey {
    let mut key = [0; 16];
    key[..8].copy_from_slice(&request.to_be_bytes());
    key[8..10].copy_from_slice(&step.to_be_bytes());
    CommandKey(key)
}

impl Router {
    /// Extends the time to pay, unless a venue refuses. `key` identifies the request.
    ///
    /// # Errors
    /// If the cluster does not answer.
    pub async fn extend(&self, order: OrderId, key: u64) -> Result<(), ClusterError> {
        let found = self.worker.order(order).await?;
        let Ok(report) = self.worker.extend_legs(&found).await? else {
            return Ok(());
        };
        let command = OrderCommand::Report {
            order,
            nonce: 0,
            report,
        };
        let extended = self
            .cluster
            .submit_command(Some(command_key(key, 0)), order.venue, command);
        extended.await.map(drop)
    }

    /// Sends a report in the name of staff. `None` if it is refused, or the cluster does not answer.
    pub async fn report_as_staff(&self, order: OrderId, report: Report) -> Option<OrderView> {
        let nonce = self.cluster.random();
        let command = OrderCommand::Report { order, nonce, report };
        self.change_as_staff(order, Operation::Order(Box::new(command))).await
    }

    /// Like [`Router::report_as_staff`], for any command that returns the order.
    pub async fn change_as_staff(&self, order: OrderId, operation: Operation) -> Option<OrderView> {
        let (key, actor) = (Some(self.cluster.new_key()), Some(staff::actor()));
        match self.cluster.submit_as(actor, key, order.venue, operation).await {
            Ok(Outcome::Order(view)) => Some(*view),
            _ => None,
        }
    }

    /// Sets a contact. Nodes cannot read contacts, so any bytes will do. `key` identifies the request.
    ///
    /// # Errors
    /// If the cluster does not answer.
    pub async fn set_contact(&self, order: OrderId, key: u64) -> Result<(), ClusterError> {
        let contact = Contact {
            sealed: key.to_be_bytes().to_vec(),
            wrapped_key: vec![7; 32],
            key_number: 1,
        };
        let command = OrderCommand::SetContact { order, contact };
        let set = self
            .cluster
            .submit_command(Some(command_key(key, 0)), order.venue, command);
        set.await.map(drop)
    }

    /// Places an order. If a venue refuses, for instance because it is sold out, the inner result is the refusal's
    /// code.
    ///
    /// # Errors
    /// If the cluster does not answer.
    pub async fn place(&self, planned: &PlannedOrder) -> Result<Result<OrderView, RefusalCode>, ClusterError> {
        let Some(((home, lines), others)) = planned.legs.split_first() else {
            return Err(ClusterError("the order has no legs".to_owned()));
        };
        let mut places = planned.places(lines);
        places.extras.clone_from(&planned.goods);
        let new = NewOrder {
            secret: planned.key | 1,
            places,
            others: others.iter().map(|(venue, _)| *venue).collect(),
            contact: None,
        };
        let placed = self
            .cluster
            .submit_command(Some(planned.key_of(0)), *home, OrderCommand::Place(new));
        let mut order = match placed.await? {
            Outcome::Order(order) => *order,
            Outcome::Refused(refusal) => return Ok(Err(refusal.code)),
            other => return Err(ClusterError(format!("an order was answered with {other:?}"))),
        };
        for (leg, (venue, lines)) in (1u16..).zip(others) {
            let new = NewLeg {
                order: order.id,
                leg,
                currency: order.currency.clone(),
                until: order.order.expires_at,
                places: planned.places(lines),
            };
            let held = self
                .cluster
                .submit_command(Some(planned.key_of(leg)), *venue, OrderCommand::HoldLeg(new));
            let report = match held.await? {
                Outcome::Booking(booking) => Report::LegHeld {
                    leg,
                    booking: booking.id,
                    total: booking.total,
                    lines: booking.lines,
                },
                Outcome::Refused(refusal) => {
                    let released = self.worker.report(order.id, Report::Released).await?;
                    self.worker.drive(released, Reads::Later).await?;
                    return Ok(Err(refusal.code));
                }
                other => return Err(ClusterError(format!("a leg was answered with {other:?}"))),
            };
            order = self.worker.report(order.id, report).await?;
        }
        Ok(Ok(order))
    }
}
