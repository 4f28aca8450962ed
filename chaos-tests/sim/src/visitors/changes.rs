//! Bookings that change several times after their sale: by their buyer on the terms, at a counter, and by a manager's
//! exception. They are for quiet days, because tomorrow is nearly always sold out, so that few exchanges find room.

use rotunda_booking::answers::AnswersCommand;
use rotunda_booking::command::{LineRequest, Operation, Role};
use rotunda_booking::ids::{BookingId, TicketId};
use rotunda_booking::orders::Contact;
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome};
use rotunda_booking::terms::{Overrule, Overruled};
use rotunda_booking::time::DAY;
use tokio::time::sleep;

use super::{Offer, THINK_TIME, Visitor, cancel_or_rebook, random_line};
use crate::museums::terms::QUIET_DAYS_AHEAD;
use crate::rng::SeededRng;

/// Maximum number of requests between a sale and its refund.
const MAX_CHANGES: usize = 6;

impl Visitor {
    pub(super) async fn buy_and_change(&mut self) -> Option<()> {
        let offers: Vec<Offer> = self
            .offers
            .iter()
            .map(|offer| on_quiet_day(offer, &mut self.rng))
            .collect();
        let offer = self.rng.pick(&offers)?.clone();
        let booking = self.hold_among(offer, &offers).await?.id;
        let (venue, nonce, payment) = (booking.venue, self.rng.number(), None);
        let Outcome::Booking(mut view) = self
            .send(
                venue,
                Operation::Confirm {
                    booking,
                    nonce,
                    payment,
                },
            )
            .await?
        else {
            return self.send(venue, Operation::Release { booking }).await.map(drop);
        };
        for _ in 0..MAX_CHANGES {
            sleep(self.rng.duration(THINK_TIME.0, THINK_TIME.1)).await;
            let (role, operation) = random_change(&view, &mut self.rng, &offers);
            if let Some(Outcome::Booking(changed) | Outcome::Rebooked { booking: changed, .. }) =
                self.send_as(role, venue, operation).await
            {
                view = changed;
            }
            if view.status == BookingStatus::Cancelled {
                break;
            }
        }
        // The refund keeps these days from selling out.
        if self.rng.per_mille(900) {
            let (lines, payment) = (Vec::new(), None);
            let refund = overrule(
                Vec::new(),
                Overruled::Cancel {
                    booking,
                    lines,
                    payment,
                },
            );
            self.send_as(Some(Role::Manager), venue, refund).await;
        }
        Some(())
    }
}

/// The same time on one of two quiet days, sometimes for a tour.
fn on_quiet_day(offer: &Offer, rng: &mut SeededRng) -> Offer {
    let (mut offer, days) = (offer.clone(), QUIET_DAYS_AHEAD + u32::from(rng.per_mille(500)));
    offer.slot.start.0 += i64::from(days) * DAY;
    offer.day.0 += days.cast_signed();
    if rng.per_mille(300) {
        "tour".clone_into(&mut offer.slot.product);
    }
    offer
}

fn random_change(view: &BookingView, rng: &mut SeededRng, offers: &[Offer]) -> (Option<Role>, Operation) {
    let (booking, payment, nonce) = (view.id, None, rng.number());
    let role = rng.per_mille(300).then_some(Role::Counter);
    let change = match rng.below(12) {
        0 => return (role, set_answers(booking, rng.between(0, 2))),
        1 => {
            let (revision, sealed) = (rng.between(0, 2), None);
            return (
                role,
                Operation::Answers(Box::new(AnswersCommand::Replace {
                    booking,
                    revision,
                    sealed,
                })),
            );
        }
        2..6 => return (role, cancel_or_rebook(booking, rng, offers)),
        6..8 => {
            let lines = changed_lines(view, rng, offers);
            return (
                role,
                Operation::Rebook {
                    booking,
                    nonce,
                    lines,
                    payment,
                },
            );
        }
        8 => Overruled::Rebook {
            booking,
            nonce,
            lines: changed_lines(view, rng, offers),
            payment,
        },
        _ => Overruled::Cancel {
            booking,
            lines: Vec::from_iter(rng.per_mille(150).then_some(1)),
            payment,
        },
    };
    (Some(Role::Manager), overrule(random_tickets(view, rng), change))
}

/// The booking's lines, of which the first may have one unit less, and usually a further line.
pub(super) fn changed_lines(view: &BookingView, rng: &mut SeededRng, offers: &[Offer]) -> Vec<LineRequest> {
    let mut fewer = u32::from(rng.per_mille(600));
    let kept = view
        .lines
        .iter()
        .filter(|line| !line.cancelled)
        .map(|line| LineRequest {
            slot: line.slot.clone(),
            unit: line.unit.clone(),
            quantity: line.quantity - std::mem::take(&mut fewer),
            claim: None,
        });
    let mut lines: Vec<LineRequest> = kept.filter(|line| line.quantity > 0).collect();
    let of_venue: Vec<&Offer> = offers.iter().filter(|offer| offer.venue == view.id.venue).collect();
    if lines.is_empty() || rng.per_mille(800) {
        lines.extend(rng.pick(&of_venue).map(|offer| random_line(offer, rng)));
    }
    lines
}

/// Up to four neighbouring tickets. They may be void, or only a part of a family.
pub(super) fn random_tickets(view: &BookingView, rng: &mut SeededRng) -> Vec<TicketId> {
    let tickets = view.tickets.iter().skip(rng.below(view.tickets.len()));
    tickets
        .take([0, 1, 1, 1, 2, 4][rng.below(6)])
        .map(|ticket| ticket.id)
        .collect()
}

pub(super) fn overrule(tickets: Vec<TicketId>, change: Overruled) -> Operation {
    let reason = "simulated".to_owned();
    Operation::Overrule(Box::new(Overrule {
        reason,
        tickets,
        change,
    }))
}

/// Nodes cannot read names and answers, so any bytes will do.
pub(super) fn set_answers(booking: BookingId, revision: u64) -> Operation {
    let sealed = Some(Contact {
        sealed: booking.secret.to_be_bytes().to_vec(),
        wrapped_key: vec![7; 32],
        key_number: 1,
    });
    Operation::Answers(Box::new(AnswersCommand::Replace {
        booking,
        revision,
        sealed,
    }))
}
