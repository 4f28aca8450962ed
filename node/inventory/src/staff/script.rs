//! The lines of golden scripts for edits of the catalogue and for the queries of staff.
//!
//! ```text
//! edit-catalogue price_raised [stale]  replaces the catalogue by the definition; stale: expects another revision
//! staff-slots? [booked]                the slots of 2027-01-15 and the day after
//! takings? 09:00 10:00 11:00           the periods between these times
//! booked? general@10:00 tour@11:00     who has booked these slots
//! search? [2027-01-15] [made=09:00-10:00] [text=7qk] [contact] [limit=2]
//! drawers?
//! ```
//! `...` in the output marks the end of an answer that has a successor. Every query and answer passes the codec.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

use std::fmt::Write as _;

use rotunda_booking::command::{CatalogueEdit, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::staff::{Booked, BookingFilter, FoundBooking, StaffAnswer, StaffQuery, Takings};
use rotunda_booking::time::ServiceDay;
use rotunda_booking::{codec, reference};

use crate::tests::script::World;
use crate::tests::script::commands::{instant, slot_ref, visits};
use crate::tests::script::show::show_slot;

impl World {
    pub(crate) fn edit(&self, venue: VenueNo, words: &[&str]) -> Operation {
        let current = match self.answer(&Query::Venue { venue }) {
            Answer::Venue { revision, .. } => revision,
            _ => 0,
        };
        Operation::EditCatalogue(Box::new(CatalogueEdit {
            expected: current ^ u64::from(words.contains(&"stale")),
            summary: words[0].replace('_', " "),
            definition: self.drafts[&venue.0].clone(),
        }))
    }

    /// Runs the line if it is a query of staff.
    pub(crate) fn staff_query(&self, venue: VenueNo, words: &[&str], output: &mut String) -> bool {
        match words[0] {
            "staff-slots?" => self.show_staff_slots(venue, words.contains(&"booked"), output),
            "takings?" => self.show_takings(venue, &words[1..], output),
            "booked?" => self.show_booked(venue, &words[1..], output),
            "search?" => self.show_search(venue, &words[1..], output),
            "drawers?" => {
                let StaffAnswer::Drawers(drawers) = self.staff_answer(venue, StaffQuery::Drawers) else {
                    panic!("no drawers")
                };
                for view in drawers {
                    let state = if view.closed_at.is_some() { "closed" } else { "open" };
                    let (sales, given_back) = (view.sales, view.given_back);
                    writeln!(output, "{} {state}: {sales} in, {given_back} out", view.drawer).unwrap();
                }
            }
            _ => return false,
        }
        true
    }

    fn staff_answer(&self, venue: VenueNo, query: StaffQuery) -> StaffAnswer {
        let query = Query::Staff { venue, query };
        assert_eq!(codec::decode_query(&codec::encode_query(&query)).unwrap(), query);
        let answer = self.answer(&query);
        assert_eq!(codec::decode_answer(&codec::encode_answer(&answer)).unwrap(), answer);
        let Answer::Staff { answer, .. } = answer else {
            panic!("no venue")
        };
        *answer
    }

    fn show_staff_slots(&self, venue: VenueNo, only_booked: bool, output: &mut String) {
        let from: ServiceDay = crate::tests::script::DAY.parse().unwrap();
        let to = from.plus_days(1);
        let StaffAnswer::Slots(slots) = self.staff_answer(venue, StaffQuery::Slots { from, to, only_booked }) else {
            panic!("no slots")
        };
        for slot in slots {
            show_slot(output, &slot.view);
            let flags = [
                (slot.has_own_capacity, "own capacity"),
                (slot.closed, "closed by staff"),
                (slot.dropped, "dropped"),
            ];
            for (_, flag) in flags.iter().filter(|(is_set, _)| *is_set) {
                writeln!(output, "   {flag}, {} planned", slot.planned).unwrap();
            }
        }
    }

    fn show_takings(&self, venue: VenueNo, times: &[&str], output: &mut String) {
        let bounds: Vec<_> = times.iter().map(|time| instant(time)).collect();
        let (mut sums, mut after) = (vec![Takings::default(); times.len() - 1], 0);
        loop {
            let bounds = bounds.clone();
            let answer = self.staff_answer(venue, StaffQuery::Takings { bounds, after });
            let StaffAnswer::Takings { periods, through, more } = answer else {
                panic!("no takings")
            };
            sums.iter_mut().zip(&periods).for_each(|(sum, period)| sum.add(period));
            if !more {
                break;
            }
            output.push_str("...\n");
            after = through;
        }
        for (start, Takings { channels, accounts, .. }) in times.iter().zip(sums) {
            writeln!(output, "from {start}: paid {accounts:?}").unwrap();
            for (channel, sold) in channels {
                writeln!(output, "   {channel:?} {sold:?}").unwrap();
            }
        }
    }

    fn show_booked(&self, venue: VenueNo, slots: &[&str], output: &mut String) {
        let slots = slots.iter().map(|slot| slot_ref(slot));
        let slots: Vec<_> = slots.map(|slot| (slot.product, vec![slot.start])).collect();
        let (mut sum, mut resume) = (Booked::default(), None);
        loop {
            let query = StaffQuery::Booked {
                slots: slots.clone(),
                only_units: false,
                resume,
            };
            let StaffAnswer::Booked { booked, next } = self.staff_answer(venue, query) else {
                panic!("no sums")
            };
            sum.add(booked);
            resume = next;
            if next.is_none() {
                break;
            }
            output.push_str("...\n");
        }
        writeln!(output, "{:?}, {} people in bundles", sum.total, sum.in_bundles).unwrap();
        let (holds, people) = (sum.holds, sum.held_people);
        writeln!(output, "   {} admitted, {holds} holds for {people}", sum.admitted).unwrap();
        for (channel, buyers) in sum.channels {
            writeln!(output, "   {channel:?} {buyers:?}").unwrap();
        }
        for (day, buyers) in sum.days {
            writeln!(output, "   {day} {buyers:?}").unwrap();
        }
        for ((product, unit), quantity) in sum.units {
            writeln!(output, "   {quantity} x {product}/{unit}").unwrap();
        }
    }

    fn show_search(&self, venue: VenueNo, words: &[&str], output: &mut String) {
        let (mut filter, mut limit, mut before) = (BookingFilter::default(), 100, None);
        for word in words {
            match word.split_once('=') {
                Some(("made", period)) => filter.made = period.split_once('-').map(|(a, b)| (instant(a), instant(b))),
                Some(("text", text)) => filter.reference = reference::fragment(text),
                Some(("limit", number)) => limit = number.parse().unwrap(),
                _ if *word == "contact" => filter.with_contact = true,
                _ => filter.visits = Some(visits(word)),
            }
        }
        loop {
            let filter = filter.clone();
            let answer = self.staff_answer(venue, StaffQuery::Search { filter, before, limit });
            let StaffAnswer::Bookings { bookings, next } = answer else {
                panic!("no bookings")
            };
            let seqs = bookings.iter().map(|found| found.booking.id.seq).collect();
            let without_contact = |found: &FoundBooking| FoundBooking {
                contact: None,
                ..found.clone()
            };
            let expected = StaffAnswer::Bookings {
                bookings: bookings.iter().map(without_contact).collect(),
                next: None,
            };
            assert_eq!(self.staff_answer(venue, StaffQuery::Bookings { seqs }), expected);
            for found in bookings {
                let (booking, people) = (&found.booking, found.people);
                write!(output, "{:?} {} for {people}", booking.status, booking.reference).unwrap();
                let paid = found.paid_by.map(|paid_by| format!(", {paid_by:?}"));
                let order = found.order.map(|(home, seq)| format!(", order {}/{seq}", home.0));
                let contact = found.contact.map(|_| ", with contact".to_owned());
                output.extend([paid, order, contact].into_iter().flatten());
                output.push('\n');
            }
            before = next;
            if next.is_none() {
                break;
            }
            output.push_str("...\n");
        }
    }
}
