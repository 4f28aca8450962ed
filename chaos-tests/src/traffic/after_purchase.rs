//! What visitors do after a purchase: rebook into other slots, cancel parts of a booking, or enter the museum. To
//! enter, their tickets are first scanned at offline gates, which upload their scans later, some of them several times
//! and in random order. Then an online gate asks the cluster whether to admit them.

use rotunda_history::answers::Answer;
use rotunda_history::{CommandKind, Record};
use serde_json::{Value, json};

use super::{Offer, VisitorSession, text};
use crate::visitor::{Request, Visitor};

impl VisitorSession {
    /// Confirms a hold. Returns the booking if that succeeds.
    async fn buy(&self, offer: &Offer, booking: &str) -> Option<Answer> {
        let sold = self.change(CommandKind::Confirm, offer, booking).await;
        sold.filter(Answer::is_success)
    }

    /// Buys, rebooks into two random slots of the venue, cancels the lines one by one (the first one twice), and then
    /// the whole booking.
    pub(super) async fn rebook_and_cancel(&self, offer: &Offer, offers: &[Offer], booking: &str) {
        if self.buy(offer, booking).await.is_none() {
            return;
        }
        let same_venue: Vec<&Offer> = offers.iter().filter(|other| other.venue == offer.venue).collect();
        let line = || {
            let other = same_venue.get(rand::random_range(0..same_venue.len().max(1)))?;
            Some(json!({ "slot": other.slot, "unit": other.unit, "quantity": other.min_quantity }))
        };
        let lines: Vec<Value> = [line(), line()].into_iter().flatten().collect();
        let rebook = Request::post(
            format!("/v1/bookings/{booking}/rebook"),
            Some(json!({ "lines": lines })),
        );
        self.send_command(CommandKind::Rebook, &offer.venue, &rebook).await;
        self.read(offer, booking).await;
        for line in [0, 1, 0] {
            let cancel = Request::post(
                format!("/v1/bookings/{booking}/cancel"),
                Some(json!({ "lines": [line] })),
            );
            self.send_command(CommandKind::Cancel, &offer.venue, &cancel).await;
        }
        self.change(CommandKind::Cancel, offer, booking).await;
        self.read(offer, booking).await;
    }

    /// Buys and enters the museum: uploads scans of each ticket by two offline gates, with times in the slot's first
    /// minute. Afterwards a third gate asks for admission.
    pub(super) async fn visit(&self, offer: &Offer, booking: &str) {
        let (Some(gate), Some(sold)) = (&self.gate, self.buy(offer, booking).await) else {
            return;
        };
        let sold = sold.json();
        let tickets = sold["tickets"].as_array().cloned().unwrap_or_default();
        let device = |gate: &str| format!("{gate} {}", self.name);
        let mut scans: Vec<Value> = Vec::new();
        for (number, ticket) in tickets.iter().enumerate() {
            // A slot id contains the start of the slot, to the minute: `general@2027-01-15T10:00+00:00`.
            let slot = text(ticket, "slot");
            let Some((start, offset)) = slot.split_once('@').and_then(|(_, start)| start.split_at_checked(16)) else {
                continue;
            };
            for gate in ["north", "south"] {
                let second = rand::random_range(0..60);
                scans.push(json!({
                    "ticket": text(ticket, "id"),
                    "gate": gate,
                    "device": device(gate),
                    "device_seq": number,
                    "scanned_at": format!("{start}:{second:02}{offset}"),
                }));
            }
        }
        // Uploads every third scan first, then all scans twice, in another order.
        let first_scans = scans.iter().step_by(3).cloned().collect();
        scans.sort_by_key(|_| rand::random::<u32>());
        for batch in [first_scans, scans.clone(), scans] {
            self.upload_scans(gate, offer, batch).await;
        }
        for (number, ticket) in tickets.iter().enumerate() {
            let scan = json!({
                "venue": offer.venue,
                "ticket": text(ticket, "id"),
                "gate": "east",
                "device": device("east"),
                "device_seq": number,
            });
            let admit = Request::post("/v1/admissions", Some(scan));
            self.send_command_from((gate, gate), CommandKind::Admit, &offer.venue, &admit)
                .await;
        }
        self.read(offer, booking).await;
    }

    /// Uploads the scans of an offline gate. A batch has no idempotency key: a repeated batch is a new request, which
    /// changes nothing.
    async fn upload_scans(&self, gate: &Visitor, offer: &Offer, scans: Vec<Value>) {
        let batch = json!({ "venue": offer.venue, "scans": scans });
        let request = Request::post("/v1/admissions/batch", Some(batch));
        let settled = gate.send_until_answered(&request).await;
        let record = Record {
            client: format!("{} at the gate", self.name),
            command_kind: CommandKind::Merge,
            key: request.key.clone().unwrap_or_default(),
            venue: offer.venue.clone(),
            booking: None,
            request: request.body,
            settled,
        };
        self.recorder.settled(record, None);
    }
}
