//! Visitors with passes. All of them share a few passes, which they show at any venue, online and offline, while counters
//! cancel them. A visitor takes the steps of a router (see [`rotunda_booking::passes`]), and sometimes pauses or gives up
//! between them.

use std::time::Duration;

use rotunda_booking::admission::{Admit, Checkpoint, Direction};
use rotunda_booking::catalogue::PassEntries;
use rotunda_booking::command::{Channel, HoldExtras, HoldRequest, Operation, Role};
use rotunda_booking::goods::GoodRequest;
use rotunda_booking::ids::{BookingId, TicketId, VenueNo};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::passes::{PassAnswer, PassCommand, PassOutcome, PassQuery, PassRecord, PassScan, ScannedPass};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::terms::Overruled;
use rotunda_booking::time::{DAY, Timestamp};
use rotunda_history::lines::{Line, Op, OpKind, OpOutcome};
use rotunda_history::messages::{OpRequest, OpResponse};
use tokio::time::{Instant, sleep};

use super::changes::overrule;
use super::{REQUEST_TIMEOUT, Visitor};
use crate::cluster::START_MS;

/// Number of shared passes. A new one replaces the oldest.
const MAX_SHARED_PASSES: usize = 3;

impl Visitor {
    pub(super) async fn use_pass(&mut self) -> Option<()> {
        let shared = self.rng.pick(&self.gate.passes().lock()).copied();
        match (shared, self.rng.below(10)) {
            (None, _) | (_, 0..2) => self.buy_pass().await,
            (Some((booking, _)), 2) => self.cancel_pass(booking).await,
            (Some((booking, ticket)), _) => self.scan_pass(booking, ticket).await,
        }
    }

    async fn buy_pass(&mut self) -> Option<()> {
        let venue = self.rng.pick(&self.offers)?.venue;
        let good = rotunda_history::samples::pass(*self.rng.pick(PassEntries::ALL)?, &[]).slug;
        let request = HoldRequest {
            secret: self.rng.number() | 1,
            channel: Channel::Web,
            lines: Vec::new(),
        };
        let extras = HoldExtras {
            goods: vec![GoodRequest {
                good,
                quantity: 1,
                amount: None,
            }],
            ..HoldExtras::default()
        };
        let Outcome::Booking(held) = self
            .send(venue, Operation::hold(request, Some(Box::new(extras))))
            .await?
        else {
            return None;
        };
        let confirm = Operation::Confirm {
            booking: held.id,
            nonce: self.rng.number(),
            payment: None,
        };
        let Outcome::Booking(sold) = self.send(venue, confirm).await? else {
            return None;
        };
        let mut shared = self.gate.passes().lock();
        shared.insert(0, (sold.id, sold.passes().next()?.2.id));
        shared.truncate(MAX_SHARED_PASSES);
        Some(())
    }

    async fn cancel_pass(&mut self, booking: BookingId) -> Option<()> {
        let (lines, payment) = (Vec::new(), None);
        let (role, operation) = match self.rng.per_mille(300) {
            true => (
                Role::Manager,
                overrule(
                    Vec::new(),
                    Overruled::Cancel {
                        booking,
                        lines,
                        payment,
                    },
                ),
            ),
            false => (
                Role::Counter,
                Operation::Cancel {
                    booking,
                    lines,
                    payment,
                },
            ),
        };
        self.send_as(Some(role), booking.venue, operation).await.map(drop)
    }

    async fn scan_pass(&mut self, booking: BookingId, ticket: TicketId) -> Option<()> {
        let (offer, invoked_ns) = (self.rng.pick(&self.offers)?.clone(), self.now_ns());
        let query = Query::Pass {
            venue: ticket.venue,
            query: PassQuery::Pass(ticket),
        };
        let answered = self.client.query(&query, None, Instant::now() + REQUEST_TIMEOUT).await;
        let Answer::Pass(PassAnswer::Pass { mut record, .. }) = answered.ok()?.answer else {
            return None;
        };
        // From the day before the sale until the pass has expired.
        let offline_at = Timestamp(START_MS - DAY + self.rng.between(0, 5 * DAY.unsigned_abs()).cast_signed());
        let mut scan = Box::new(PassScan {
            admit: Admit {
                ticket,
                gate: "main".to_owned(),
                device: format!("{}-passes", self.name),
                device_seq: self.rng.number(),
                direction: if self.rng.per_mille(100) {
                    Direction::Exit
                } else {
                    Direction::Entry
                },
            },
            checkpoint: Checkpoint::default(),
            let_in: self.rng.per_mille(100),
            scanned_at: self.rng.per_mille(400).then_some(offline_at),
            offset_minutes: offer.slot.offset_minutes,
            past_midnight: false,
            pass: record.facts_for(offer.venue, &offer.slug)?,
        });
        let mut scanned = self
            .judge(offer.venue, Operation::Pass(PassCommand::Scan(scan.clone())))
            .await?;
        match self.rng.below(10) {
            0 => return None,
            1 => self.cancel_pass(booking).await?,
            2 => sleep(Duration::from_secs(1)).await,
            _ => {}
        }
        self.report(&mut record, &scanned).await?;
        if record.revokes(&scanned) {
            scan.pass = record.facts_for(offer.venue, &offer.slug)?;
            scanned = self
                .judge(offer.venue, Operation::Pass(PassCommand::Scan(scan.clone())))
                .await?;
        }
        if scan.scanned_at.is_none() {
            let request = OpRequest {
                venue: Some(offer.slug),
                scan: Some(Box::new((&scan.admit).into())),
                ..OpRequest::default()
            };
            self.history.write(Line::Op(Op {
                returned_ns: self.now_ns(),
                outcome: OpOutcome::Ok,
                response: Some(OpResponse::of_outcome(&Outcome::Admission(scanned.scan))),
                ..Op::new(self.name.clone(), OpKind::Other, request, invoked_ns)
            }));
        }
        if self.rng.per_mille(150) {
            let Admit { device, device_seq, .. } = scan.admit;
            let annulled = self.judge(offer.venue, Operation::Annul { device, device_seq }).await?;
            self.report(&mut record, &annulled).await?;
        }
        Some(())
    }

    async fn judge(&mut self, venue: VenueNo, operation: Operation) -> Option<ScannedPass> {
        match self.send(venue, operation).await? {
            Outcome::Pass(PassOutcome::Scanned(scanned)) => Some(*scanned),
            _ => None,
        }
    }

    async fn report(&mut self, record: &mut PassRecord, scanned: &ScannedPass) -> Option<()> {
        if let Some(command) = record.update_for(scanned) {
            let Outcome::Pass(PassOutcome::Recorded(newer)) =
                self.send(record.pass.id.venue, Operation::Pass(command)).await?
            else {
                return None;
            };
            *record = *newer;
        }
        Some(())
    }
}
