//! Invariant I7: the money in the ledger equals the money taken, and the places sold equal the places in use.
//!
//! The check keeps a ledger of its own. A confirmation adds a booking's total and persons, a cancellation subtracts
//! them (line by line or all together), and rebooking replaces the old amounts by the new ones. The sums must match the
//! catalogue (`prices`, `fees`, `terms`), the totals shown to buyers, the issued tickets, and the sold places in every
//! replica's final state. Where the replay has read the ledger that the product keeps itself, each of its lines must
//! post its items to the right accounts, and the items of each booking must add up to the same sum.
//!
//! Of orders, only the persons are counted here. Invariants I14 and I16 check their money.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::command::{Operation, Rules};
use rotunda_booking::goods::{FIRST_LINE, ledger_name};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::ledger::{Account, LedgerLine};
use rotunda_booking::outcome::{BookingStatus, BookingView, LineView, Outcome, TicketStatus, TicketView};
use rustc_hash::{FxHashMap, FxHashSet};

use super::books::posted;
use super::evidence::{Evidence, Step};
use super::leg_changes::LegChange;
use super::pools::Pools;
use super::prices::{goods_errors, line_errors, live_totals, sum_errors};
use super::verdict::{Finding, Verdict};
use super::{Invariant, fees};
use crate::lines::{FinalBooking, OpKind, OpOutcome};

pub(super) struct Ledger;

impl Invariant for Ledger {
    fn id(&self) -> &'static str {
        "I7"
    }

    fn promise(&self) -> &'static str {
        "the ledger matches the places sold and the money taken"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let mut books = Books::default();
        for (id, shard) in &evidence.shards {
            let mut pools = Pools::default();
            for step in &shard.steps {
                books.post(*id, step, &mut pools, &mut verdict);
            }
        }
        fees::check(evidence, &mut verdict);
        check_takings(evidence, &books, &mut verdict);
        check_replicas(evidence, &books, &mut verdict);
        check_product_ledgers(evidence, &books, &mut verdict);
        verdict
    }
}

/// Serial numbers of tickets from here on follow the clock (one for each millisecond since the start of 2026), so they
/// have gaps. Lower ones count from 1 without gaps; the first version of the booking rules issues only such numbers.
const FIRST_CLOCK_SERIAL: u64 = 1 << 32;

/// The sales of all shards.
#[derive(Default)]
struct Books {
    /// Every booking that was ever confirmed.
    sold: FxHashMap<BookingId, Sale>,
    /// By shard and log index: the shard's money and persons after each entry that changed them.
    sums: BTreeMap<(u64, u64), (i64, i64)>,
    /// The next serial number of each venue's tickets.
    serials: FxHashMap<VenueNo, u64>,
    /// The legs of orders.
    legs: FxHashSet<BookingId>,
}

/// A booking that was confirmed.
#[derive(Default)]
struct Sale {
    /// Money and persons of each slot line and good that is not cancelled, by its number.
    lines: BTreeMap<u16, (i64, i64)>,
    /// The fees that were not returned. They outlast the lines.
    fees: i64,
    /// The slot lines as they were sold.
    priced: Vec<LineView>,
    /// Valid tickets.
    tickets: Vec<TicketView>,
    /// What a correct response shows after each change of the booking: log index, total, and number of tickets. A
    /// cancelled ticket still counts, because responses list it as void.
    shown: Vec<(u64, i64, i64)>,
}

impl Sale {
    fn sum(&self) -> (i64, i64) {
        let add = |(money, persons): (i64, i64), (total, more): &(i64, i64)| (money + total, persons + more);
        self.lines.values().fold((0, 0), add)
    }

    /// Its share of the money and persons of all confirmed bookings.
    fn confirmed(&self) -> (i64, i64) {
        let (money, persons) = self.sum();
        (if self.lines.is_empty() { 0 } else { money + self.fees }, persons)
    }

    /// Cancels lines, or all if none is given. Returns the money and persons that they had.
    fn reverse(&mut self, lines: &[u16]) -> (i64, i64) {
        let before = self.sum();
        self.lines
            .retain(|number, _| !lines.is_empty() && !lines.contains(number));
        let after = self.sum();
        (before.0 - after.0, before.1 - after.1)
    }

    /// True if the booking showed this total and number of tickets at the given index, or at any index if none is
    /// given.
    fn has_shown(&self, index: Option<u64>, total: i64, tickets: usize) -> bool {
        let same = |shown: &&(u64, i64, i64)| (shown.1, Ok(shown.2)) == (total, i64::try_from(tickets));
        let at = |shown: &&(u64, i64, i64)| index.is_none_or(|index| shown.0 == index);
        self.shown.iter().filter(at).any(|shown| same(&shown))
    }
}

impl Books {
    /// Enters a command into the ledger, and checks its reply.
    fn post(&mut self, shard: u64, step: &Step, pools: &mut Pools, verdict: &mut Verdict) {
        let mut wrong: Vec<String> = Vec::new();
        match (&step.command.operation, step.effect()) {
            (Operation::Hold(_) | Operation::HoldWith(..), Some(Outcome::Booking(view))) => {
                verdict.count("prices", view.lines.len() as u64);
                verdict.count("goods priced", view.goods.len() as u64);
                wrong.extend(sum_errors(view));
                wrong.extend(line_errors(pools, view, Vec::new(), step, verdict));
                wrong.extend(goods_errors(pools, view));
            }
            (Operation::Confirm { booking, .. }, Some(Outcome::Booking(view))) => {
                verdict.count("sales", 1);
                let held = pools.persons(*booking);
                // A booking keeps the prices of its hold, and the catalogue may have changed since. So only the sums
                // are checked.
                wrong.extend(sum_errors(view));
                let sold = self.sell((shard, step.index), view, pools, &mut wrong);
                if sold != held {
                    wrong.push(format!("{held} persons were held and {sold} sold"));
                }
            }
            (Operation::Cancel { .. } | Operation::Overrule(_), Some(Outcome::Booking(view))) => {
                verdict.count("reversals", 1);
                wrong.extend(self.cancel(shard, step, view));
            }
            (
                Operation::Rebook { booking, .. },
                Some(Outcome::Rebooked {
                    booking: view,
                    difference,
                }),
            ) => {
                verdict.count("exchanges", 1);
                let sale = self.sold.entry(*booking).or_default();
                let before = (0..)
                    .zip(&sale.priced)
                    .filter(|(number, _)| sale.lines.contains_key(number));
                let before = before.map(|(_, line)| line.clone()).collect();
                wrong.extend(sum_errors(view));
                wrong.extend(line_errors(pools, view, before, step, verdict));
                // A ticket that a manager moves must be replaced.
                sale.tickets.retain(|ticket| !step.by.tickets().contains(&ticket.id));
                let keeps_tickets = step.rules >= Rules::V2;
                wrong.extend(kept_tickets_error(&sale.tickets, &valid_tickets(view), keeps_tickets));
                let (money, persons) = sale.reverse(&[]);
                let money = money + sale.fees;
                if view.total - money != *difference {
                    let total = view.total;
                    wrong.push(format!(
                        "rebooking from {money} to {total} shows a difference of {difference}"
                    ));
                }
                self.add(shard, step.index, -money, -persons);
                self.sell((shard, step.index), view, pools, &mut wrong);
            }
            _ => {}
        }
        for text in wrong {
            let finding = Finding::new(format!("shard {shard} at index {}: {text}", step.index));
            let finding = finding.line(step.line).entry(shard, step.index);
            verdict.add(match step.booking() {
                Some(booking) => finding.booking(booking),
                None => finding,
            });
        }
        let exchanged = step.legs.iter().find_map(|change| match change {
            LegChange::Exchanged(view) => Some(view),
            _ => None,
        });
        let cancelled = step
            .cancelled_leg
            .as_ref()
            .or(exchanged)
            .map(|leg| (leg.id, pools.persons(leg.id)));
        pools.follow(step);
        if let Some((booking, before)) = cancelled {
            self.add(shard, step.index, 0, pools.persons(booking) - before);
        }
        for change in &step.legs {
            self.legs.insert(change.booking());
            if let LegChange::Sold(view) = change {
                self.add(shard, step.index, 0, pools.persons(view.id));
            }
        }
    }

    /// Takes back the lines and single tickets of a cancellation, and checks the total that its response shows.
    fn cancel(&mut self, shard: u64, step: &Step, view: &BookingView) -> Option<String> {
        let sale = self.sold.entry(step.named_booking()?).or_default();
        let before = sale.confirmed();
        let (_, last_total, mut tickets) = sale.shown.last().copied().unwrap_or_default();
        for part in &step.parts {
            if let (Some(line), Some((money, persons))) = (
                sale.priced.get_mut(usize::from(part.line)),
                sale.lines.get_mut(&part.line),
            ) {
                line.quantity = line.quantity.saturating_sub(part.quantity);
                *money -= line.unit_price * i64::from(part.quantity);
                *persons -= part.tickets.len() as i64;
                tickets -= part.tickets.len() as i64;
            }
        }
        if let Operation::Cancel { lines, .. } = &step.command.operation {
            sale.reverse(lines);
        }
        let paid_fees = std::mem::replace(&mut sale.fees, fees::kept(view));
        let after = sale.confirmed();
        // A completely cancelled booking still shows the price of its last lines.
        let total = if sale.lines.is_empty() {
            last_total - paid_fees + sale.fees
        } else {
            after.0
        };
        sale.tickets = valid_tickets(view);
        sale.shown.push((step.index, total, tickets));
        self.add(shard, step.index, after.0 - before.0, after.1 - before.1);
        let shown = view.total;
        (shown != total).then(|| format!("the response shows {shown} after a cancellation that leaves {total}"))
    }

    /// Adds a booking's lines and checks its tickets. Returns the number of persons.
    fn sell(&mut self, (shard, index): (u64, u64), view: &BookingView, pools: &Pools, wrong: &mut Vec<String>) -> i64 {
        let venue = view.id.venue;
        let lines = live_totals(view).map(|(number, total)| {
            let line = view.lines.get(usize::from(number)).filter(|_| number < FIRST_LINE);
            let persons = line.map(|line| i64::from(line.quantity) * pools.pax(venue, &line.slot.product, &line.unit));
            (number, (total, persons.unwrap_or(0)))
        });
        let sale = self.sold.entry(view.id).or_default();
        sale.lines = lines.collect();
        sale.priced.clone_from(&view.lines);
        sale.fees = fees::kept(view);
        let (money, persons) = sale.sum();
        let money = money + sale.fees;
        if i64::try_from(view.tickets.len()) != Ok(persons) {
            let (tickets, status) = (view.tickets.len(), view.status);
            wrong.push(format!("{persons} persons got {tickets} tickets, {status:?}"));
        }
        sale.shown.push((index, view.total, persons));
        let next = self.serials.entry(venue).or_insert(1);
        let previous = std::mem::replace(&mut sale.tickets, valid_tickets(view));
        let is_new = |ticket: &&TicketView| previous.iter().all(|known| known.id != ticket.id);
        for ticket in view.tickets.iter().filter(is_new) {
            let is_right = match ticket.serial < FIRST_CLOCK_SERIAL {
                true => ticket.serial == *next,
                false => ticket.serial >= *next,
            };
            if !is_right {
                wrong.push(format!(
                    "a ticket has the serial number {}, but {next} is next",
                    ticket.serial
                ));
            }
            *next = ticket.serial + 1;
        }
        self.add(shard, index, money, persons);
        persons
    }

    fn add(&mut self, shard: u64, index: u64, money: i64, persons: i64) {
        let (sold, used) = self.at(shard, index);
        self.sums.insert(
            (shard, index),
            (sold.saturating_add(money), used.saturating_add(persons)),
        );
    }

    /// Money and persons of a shard at an index.
    fn at(&self, shard: u64, index: u64) -> (i64, i64) {
        let mut before = self.sums.range((shard, 0)..=(shard, index));
        before.next_back().map_or((0, 0), |(_, sums)| *sums)
    }
}

fn valid_tickets(view: &BookingView) -> Vec<TicketView> {
    let tickets = view.tickets.iter();
    let valid = tickets.filter(|ticket| ticket.status != TicketStatus::Void);
    valid.cloned().collect()
}

/// Rebooking must keep the tickets whose slot and unit stay the same. Under the first version of the rules it keeps
/// none.
fn kept_tickets_error(before: &[TicketView], after: &[TicketView], keeps_tickets: bool) -> Option<String> {
    before.iter().find_map(|ticket| {
        let same = |other: &&TicketView| (&other.slot, &other.unit) == (&ticket.slot, &ticket.unit);
        let (count_before, count_after) = (before.iter().filter(same).count(), after.iter().filter(same).count());
        let kept = after
            .iter()
            .filter(same)
            .filter(|other| before.iter().any(|known| known.id == other.id));
        let (kept, expected) = (
            kept.count(),
            if keeps_tickets {
                count_before.min(count_after)
            } else {
                0
            },
        );
        let (unit, slot) = (&ticket.unit, &ticket.slot);
        (kept != expected).then(|| format!("rebooking kept {kept} tickets for {unit} in {slot} instead of {expected}"))
    })
}

/// Checks the ledgers that the product keeps.
fn check_product_ledgers(evidence: &Evidence<'_>, books: &Books, verdict: &mut Verdict) {
    for (shard, venue, of_venue) in evidence.books() {
        let mut report = |text| verdict.add(evidence.finding_at_end(shard, format!("venue {venue}: {text}")));
        let mut sums: FxHashMap<u64, i64> = FxHashMap::default();
        for line in &of_venue.ledger {
            *sums.entry(line.booking).or_default() += line.items.iter().map(|item| item.total).sum::<i64>();
            posting_error(line).into_iter().for_each(&mut report);
        }
        for (id, sale) in books.sold.iter().filter(|(id, _)| id.venue == venue) {
            let (found, sold) = (sums.get(&id.seq).copied().unwrap_or(0), sale.sum().0 + sale.fees);
            if found != sold {
                report(format!(
                    "its ledger has {found} for booking {id}, which was sold for {sold}"
                ));
            }
        }
        verdict.count("ledger lines", of_venue.ledger.len() as u64);
    }
}

/// A line sums to zero. It credits the tax of its items to `tax`, and the rest to the account for their kind.
fn posting_error(line: &LedgerLine) -> Option<String> {
    let number = line.number;
    if line.postings.iter().map(|posting| posting.amount).sum::<i64>() != 0 {
        return Some(format!("ledger line {number} does not sum to zero"));
    }
    let mut credits = BTreeMap::new();
    for item in &line.items {
        let account = match &item.product {
            name if name == ledger_name(GoodKind::Donation) => Account::Donations,
            name if name == ledger_name(GoodKind::GiftCard) => Account::GiftCards,
            _ => Account::Sales,
        };
        *credits.entry(account).or_insert(0) += item.total - item.tax;
        *credits.entry(Account::Tax).or_insert(0) += item.tax;
    }
    let (account, credit) = credits
        .into_iter()
        .find(|(account, credit)| posted(line, *account) != -credit)?;
    let account = account.as_str();
    Some(format!("ledger line {number} does not credit {credit} to `{account}`"))
}

/// Compares the totals shown to buyers with the ledger.
fn check_takings(evidence: &Evidence<'_>, books: &Books, verdict: &mut Verdict) {
    for op in &evidence.saved.operations {
        let (OpKind::Confirm | OpKind::Cancel | OpKind::Rebook, OpOutcome::Ok, Some(response)) =
            (op.op, op.outcome, &op.response)
        else {
            continue;
        };
        let (Some(booking), Some(total), Some(shard)) = (op.booking(), &response.total, op.shard) else {
            continue;
        };
        if !evidence.is_complete(shard) {
            continue;
        }
        verdict.count("takings", 1);
        let sale = books.sold.get(&booking);
        if sale.is_some_and(|sale| sale.has_shown(op.index, total.amount, response.tickets.len())) {
            continue;
        }
        let shown = sale.and_then(|sale| {
            let before = |shown: &&(u64, i64, i64)| op.index.is_none_or(|index| shown.0 <= index);
            sale.shown.iter().rfind(before)
        });
        let (sold, persons) = shown.map_or((0, 0), |(_, total, persons)| (*total, *persons));
        let tickets = response.tickets.len();
        let text = if total.amount == sold {
            format!(
                "{} got {tickets} tickets for booking {booking}; {persons} persons were sold",
                op.client
            )
        } else {
            format!(
                "{} was shown a total of {} for booking {booking}; the ledger has {sold}",
                op.client, total.amount
            )
        };
        verdict.add(Finding::new(text).line(op.line).booking(booking));
    }
}

/// Compares the final state of every replica with the ledger.
fn check_replicas(evidence: &Evidence<'_>, books: &Books, verdict: &mut Verdict) {
    // By shard and node: the log index at which the replica was read, and the sum of money or persons.
    let mut money: BTreeMap<(u64, u32), (u64, i64)> = BTreeMap::new();
    let mut persons: BTreeMap<(u64, u32), (u64, i64)> = BTreeMap::new();
    let mut last_line = 0;
    let is_leg = |line: &&FinalBooking| books.legs.contains(&line.booking);
    for line in evidence.saved.final_bookings.iter().filter(|line| !is_leg(line)) {
        let sum = money.entry((line.shard, line.node)).or_insert((line.index, 0));
        last_line = last_line.max(line.line);
        if matches!(line.status, Some(BookingStatus::Confirmed | BookingStatus::Redeemed)) {
            sum.1 = sum.1.saturating_add(line.total);
        }
    }
    for line in &evidence.saved.final_slots {
        let sum = persons.entry((line.shard, line.node)).or_insert((line.index, 0));
        last_line = last_line.max(line.line);
        sum.1 += i64::from(line.confirmed);
    }
    let mut compare = |shard: u64, node: u32, index: u64, what: &str, found: i64, ledger: i64| {
        if !evidence.is_complete(shard) {
            return;
        }
        verdict.count("sums", 1);
        if found != ledger {
            let text = format!("node {node} has {what} {found} at {shard}:{index}; the ledger sums to {ledger}");
            verdict.add(Finding::new(text).line(last_line));
        }
    };
    for ((shard, node), (index, found)) in money {
        compare(
            shard,
            node,
            index,
            "confirmed bookings for",
            found,
            books.at(shard, index).0,
        );
    }
    for ((shard, node), (index, found)) in persons {
        compare(shard, node, index, "places sold:", found, books.at(shard, index).1);
    }
}
