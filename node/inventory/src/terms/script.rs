//! Lines of golden scripts about terms.
//!
//! ```text
//! terms refund 72 24/200/5000      steps of the last product: hours, fee, basis points. Without steps: never
//! terms change
//! overrule b1 b1#1 by=eva:manager  refunds these tickets, or everything
//! ```

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use rotunda_booking::catalogue::{TermStep, VenueDefinition};
use rotunda_booking::command::Operation;
use rotunda_booking::terms::{Overrule, Overruled};

use crate::tests::script::World;

pub(crate) fn define(venue: &mut VenueDefinition, words: &[&str]) {
    let steps = words[2..].iter().map(|step| {
        let part = |index| {
            step.split('/')
                .nth(index)
                .map_or(0, |number| number.parse::<u32>().unwrap())
        };
        TermStep {
            until_hours_before: part(0),
            fee: part(1).into(),
            fee_basis_points: part(2),
        }
    });
    let terms = &mut venue.products.last_mut().unwrap().terms;
    let rule = if words[1] == "refund" {
        &mut terms.refund
    } else {
        &mut terms.change
    };
    *rule = Some(steps.collect());
}

impl World {
    pub(crate) fn overrule(&self, words: &[&str]) -> Operation {
        Operation::Overrule(Box::new(Overrule {
            reason: "taken ill".to_owned(),
            tickets: words[1..].iter().map(|name| self.ticket(name)).collect(),
            change: Overruled::Cancel {
                booking: self.booking(words[0]),
                lines: Vec::new(),
                payment: None,
            },
        }))
    }
}
