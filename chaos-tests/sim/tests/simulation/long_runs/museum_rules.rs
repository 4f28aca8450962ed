//! Shows that a simulation reaches each of the museums' rules, and that an invariant would notice if the product ignored
//! it. Each case changes a rule in a sound history, and leaves the product's decisions as they were.

use std::fs::File;
use std::io::BufReader;

use rotunda_booking::catalogue::{ProductDefinition, Stock, TermStep, Terms, VenueDefinition};
use rotunda_booking::command::Operation;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::passes::{PassCommand, PassFacts};
use rotunda_booking::terms::Requester;
use rotunda_history::invariants::evidence::Step;
use rotunda_history::invariants::{Evidence, LegChange, check_all, registry};
use rotunda_history::reader::SavedHistory;

use crate::simulate;

/// The invariant, words of its finding, and the change of each step.
type Case = (&'static str, &'static str, fn(&mut Step));

const WITNESS: &str = "I9 by index";
const NOT_SOLD_OUT: &str = "refused as sold out although";

const CASES: &[Case] = &[
    ("I1", "takes kept places", |step| {
        products(step, |product| {
            product.offer.keep.iter_mut().for_each(|keep| keep.1 += 1)
        })
    }),
    (WITNESS, NOT_SOLD_OUT, |step| {
        products(step, |product| product.offer.keep.clear())
    }),
    ("I1", "takes unreleased places", |step| delay_releases(step, 1)),
    (WITNESS, NOT_SOLD_OUT, |step| delay_releases(step, -1)),
    ("I1", "OVERSOLD", |step| add_stock(step, -2)),
    (WITNESS, NOT_SOLD_OUT, |step| add_stock(step, 2)),
    ("I7", "a hold has the fees", |step| {
        products(step, |product| product.fees[0].amount += 1)
    }),
    ("I7", "cancel changed the fees", |step| {
        replace_caller(step, &Requester::Staff, Requester::Buyer)
    }),
    ("I7", "cancel changed the fees", |step| {
        replace_caller(step, &Requester::Buyer, Requester::Staff)
    }),
    ("I7", "a hold has the terms", |step| {
        products(step, |product| product.terms.refund = None)
    }),
    ("I7", "cancel charged", |step| terms(step, |terms| terms.fee += 1)),
    ("I7", "rebook charged", |step| terms(step, |terms| terms.fee += 1)),
    ("I7", "after the last deadline", |step| {
        terms(step, |terms| terms.until_hours_before += 1_000)
    }),
    ("I7", "that the terms allow was refused", |step| {
        terms(step, |terms| terms.until_hours_before = 0)
    }),
    ("I7", "after a cancellation that leaves", |step| step.parts.clear()),
    (WITNESS, "expected: already_cancelled", |step| {
        replace_caller(step, &Requester::Manager(Vec::new()), Requester::Staff)
    }),
    ("I6", "not Some((WrongDay", |step| {
        passes(step, |pass| pass.validity.days = 1)
    }),
    ("I6", "not Some((Duplicate", |step| {
        passes(step, |pass| pass.validity.once_per_day = false)
    }),
    ("I6", "it is wrong_product", |step| {
        products(step, |product| product.doors.truncate(1))
    }),
    ("I6", "was decided as wrong_product", |step| {
        products(step, |product| product.doors.clear())
    }),
    (WITNESS, "was answers_required", |step| {
        products(step, |product| product.form.names = None)
    }),
    (WITNESS, "expected: answers_locked", |step| {
        if let Operation::Answers(_) = step.command.operation {
            step.by = Requester::Buyer;
        }
    }),
];

fn catalogue(step: &mut Step) -> Option<&mut VenueDefinition> {
    match &mut step.command.operation {
        Operation::ImportVenue(venue) => Some(venue),
        Operation::EditCatalogue(edit) => Some(&mut edit.definition),
        _ => None,
    }
}

fn products(step: &mut Step, change: fn(&mut ProductDefinition)) {
    catalogue(step)
        .into_iter()
        .flat_map(|venue| &mut venue.products)
        .for_each(change);
}

fn add_stock(step: &mut Step, more: i32) {
    let goods = catalogue(step).into_iter().flat_map(|venue| &mut venue.goods);
    for Stock::Total(count) | Stock::PerDay(count) in goods.filter_map(|good| good.stock.as_mut()) {
        *count = count.saturating_add_signed(more);
    }
}

fn delay_releases(step: &mut Step, minutes: i64) {
    if let Operation::SetSlots(plan) = &mut step.command.operation {
        plan.release.iter_mut().for_each(|at| *at = at.plus_minutes(minutes));
    }
}

fn replace_caller(step: &mut Step, old: &Requester, new: Requester) {
    if step.by == *old && matches!(step.command.operation, Operation::Cancel { .. }) {
        step.by = new;
    }
}

/// Changes the terms in catalogues, and those that bookings and legs show.
fn terms(step: &mut Step, change: fn(&mut TermStep)) {
    let change = |terms: &mut Terms| {
        terms
            .refund
            .iter_mut()
            .chain(&mut terms.change)
            .flatten()
            .for_each(change)
    };
    if let Some(venue) = catalogue(step) {
        change(&mut venue.terms);
        venue.products.iter_mut().for_each(|product| change(&mut product.terms));
    }
    if let Outcome::Booking(view) | Outcome::Rebooked { booking: view, .. } = &mut step.reply.outcome {
        view.terms.iter_mut().for_each(|product| change(&mut product.terms));
    }
    let legs = step.legs.iter_mut().filter_map(|leg| match leg {
        LegChange::Held(view) | LegChange::Sold(view) | LegChange::Exchanged(view) => Some(view),
        _ => None,
    });
    for view in legs.chain(&mut step.cancelled_leg) {
        view.terms.iter_mut().for_each(|product| change(&mut product.terms));
    }
}

fn passes(step: &mut Step, change: fn(&mut PassFacts)) {
    if let Operation::Pass(PassCommand::Scan(scan)) = &mut step.command.operation {
        change(&mut scan.pass);
    }
}

#[test]
#[ignore = "make simulations: checks one history many times"]
fn a_history_that_ignores_a_rule_is_found() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let path = file.path().to_str().unwrap();
    simulate(&["--seed=6", "--minutes=4", "--faults=kill", "--history", path]);
    let saved = SavedHistory::read(BufReader::new(File::open(path).unwrap())).unwrap();
    let mut missed = Vec::new();
    for (number, (id, words, change)) in CASES.iter().enumerate() {
        let mut evidence = Evidence::new(&saved).unwrap();
        evidence
            .shards
            .values_mut()
            .flat_map(|shard| &mut shard.steps)
            .for_each(change);
        let mut invariants = registry();
        invariants.retain(|invariant| invariant.id() == *id);
        let findings = check_all(&evidence, &invariants).remove(0).findings;
        if !findings.iter().any(|finding| finding.text.contains(words)) {
            missed.push((number, words, findings.into_iter().next().map(|finding| finding.text)));
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}
