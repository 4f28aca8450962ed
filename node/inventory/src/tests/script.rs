//! The language of the golden scripts. Each line becomes a command or a query, and the result is printed in a readable
//! form. For examples see `testscripts/`.
//!
//! ```text
//! venue tides EUR/2 tax=600 building=900       a definition begins; `product` and `unit` lines add to it
//! venue ... exits=scanned (or unscanned) void=15        void: minutes in which staff may cancel a sale
//! venue ... payment=required checkout=30                checkout: minutes in which the buyer of an order can pay
//! product general timed hold=10 min=1 max=20 guides=2 on_sale=10:00 needs=4 re-entry
//!                                              hold: minutes; min, max: units per booking; needs: minimum tour size
//! unit child 0 pax=1 max=2 with=adult,senior   price, persons, maximum per booking, accompanied by
//! unit member 0 requires=membership            a hold proves it: `member=1:membership:4711`
//! price-rule -1000 ahead=14 sold=8000 from=11  basis points; conditions: days ahead, share sold, hour of the start
//! price-limits adult min=1000 max=1800         floor and ceiling; a `product` may have its own `tax=`
//! bundle pass tides/general azulejo/general    an offer of venues that the script has defined above
//! bundle-unit pass adult 3000                  its price, which is split in proportion to the venues' own prices
//! import                                       imports the definition
//! slots general 2027-01-15 10:00-10:15/60x10   time for entry, minutes of the visit (0: none), places
//! at 09:00                                     the time of the log entries from here on
//! hold b1 web general@10:00 adult=2 child=1 / tour@11:00 adult=2
//! hold ... max-total:2800                      the highest total that the buyer accepts
//! extend|confirm|release|cancel b1             `b1!` is b1 with a wrong secret
//! cancel b1 0 2, confirm b1 till-1 (or card), rebook b1 general@11:00 adult=2
//! admit b1#0 device/1 [exit], merge b1#0 device/1 10:05 / b1#1 device/2 exit 10:07, annul device 1
//! key 7 [first], retire 1, drawer open|move|close till-1 5000
//! capacity general@10:00 5, close general@10:00, open general@10:00, expire 100
//! call-off 2027-01-15 b1 b2 (or a slot, or `dropped`), bookings? 2027-01-15 [limit=1]
//! plan? (planned days), due? (the next deadline), keys (number of keys on disk), audit
//! show b1, ticket b1#0, gates? 2027-01-15, footfall?, sales?, no-shows?, slots? general, ledger, outbox, restart
//! ```
//! `b1#0` is ticket 0 of booking `b1`, and `device/1` is the scan to which that device gave the number 1. `restart`
//! rebuilds the caches from the rows.
//!
//! Orders:
//!
//! ```text
//! order o1 web general@10:00 adult=2 with=2,3 bundle=pass    with: the venues of the other legs
//! order o1 ... contact=anna@example.org                      the buyer's address, which is stored encrypted
//! leg o1/1 web general@14:00 adult=2 bundle=pass             holds the places of leg 1 at its venue
//! pin|finish|return o1/1                                     steps of a leg
//! leg o1/1+ ...                                              holds other places, for an exchange of leg 1
//! cancel-leg o1/1 0 2                                        another step: cancellation 0 is about line 2
//! exchange-leg o1 0                                          carries out exchange 0
//! acknowledge o1/1 1                                         the order knows one cancellation by the venue
//! report o1 held 1                                           what has happened: leg 1 has its places
//! report o1 pay stripe, created 0, declined 0, round 0       the buyer begins payment 0; its provider answers
//! report o1 open|authorised|captured|voided 0 2800           payment 0 was read; by default with its whole amount
//! report o1 free, release, cancel 0:0,2 1                    the buyer confirms, releases, or cancels lines or legs
//! report o1 leg 1 pinned|refused|finished|returned           the answer to a step
//! report o1 cancelled 0 1400, not-cancelled 0                the answer to `cancel-leg`
//! report o1 exchange 0 general@15:00 adult=2                 the buyer exchanges the places of leg 0
//! report o1 hold-for-exchange 0 o1/0+                        the venue holds the new places of exchange 0
//! report o1 exchanged 0 -500 2, costs-more 0 1400            the answer to `exchange-leg`; 2: the leg's lines
//! report o1 venue-cancelled 1 0 1400                         the venue of leg 1 cancelled visits, the first time
//! report o1 refund 0 pending|succeeded|failed|error [0]      error: one that the provider stores; [0]: its round
//! extend-leg o1/1 09:50, report o1 extended [09:50]          more time: first the other legs, then the order
//! quote o1/0 general@15:00 adult=2                           the difference in price of an exchange
//! claim o1 (or o1/1)                                         a worker takes over the task
//! set-contact o1 anna@example.org, erase o1                  the contact is set or erased
//! replace-contact o1 anna@example.org 0                      the same, if the contact still has this revision
//! wake o1 0, settle o1 0                                     payment 0 has news; staff have paid out refund 0
//! on-account b1                                              confirms a booking that is paid by a bill
//! show o1, contact? o1, tasks? 10:00, balance? o1            balance: the sums of its postings at all venues
//! lost? o1                                                   finds the order's contact by its reference
//! payments? 2                                                the money at providers on 2027-01-15, for venue 2
//! ```
//!
//! Goods, donations and gift cards in bookings: see `goods/script.rs`.
//! Relays, subscriptions and templates: see `relay/script.rs`. Invoices: see `invoices/script.rs`.
//! Gift cards and promo codes: see `vouchers/script.rs`. Owed amounts: see `owed/script.rs`.
//! Terms of refund and change: see `terms/script.rs`.
//! Edits of the catalogue and queries of staff: see `staff/script.rs`.
//!
//! `quietly LINE` prints nothing, and must not be refused. `quietly 3 LINE` puts three such commands into one entry,
//! with 1, 2 and 3 in the place of `%`.
//!
//! `rules 1` applies everything that follows with the first release's rules. `cancel b1 0 cash=till-1` (or `cash=card`)
//! says how money is refunded, and so does a rebook. `let-in b1#0 device/1` is an `admit` by staff who overrule a full
//! building. `waive` also overrules the ticket's window; with a time, the gate was offline.
//!
//! Any command accepts `key=` (by default a key of its own, except for operations without keys), `venue=` (default 1)
//! and `by=anna:counter` (the member of staff for the audit log, which `audit` prints). A line that begins with `+`
//! joins the log entry of the previous line. Times without a date are on 2027-01-15, UTC.
//!
//! In the output, `@7` is the log index of the entry, and `(stored answer)` marks the reply to a retry. Under a
//! refusal, a number in brackets is the places left or the limit that a line violates. Amounts are in minor units.

pub(crate) mod commands;
pub(crate) mod show;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::ops::ControlFlow;

use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::command::{Command, Entry, Operation, Rules};
use rotunda_booking::ids::{BookingId, TicketId, VenueNo};
use rotunda_booking::orders::{OrderCommand, OrderView, Report};
use rotunda_booking::outcome::{Outcome, RefusalCode};
use rotunda_booking::query::{Answer, BookedVisits, Query};
use rotunda_booking::relay::{RelayOutcome, SubscriptionId};
use rotunda_booking::ticket_key::Claims;
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_booking::vouchers::VoucherOutcome;

use self::commands::{instant, visits};
use self::show::{show_admission, show_booking, show_reply, show_slot};
use crate::idempotency::{KeyWindow, archive};
use crate::keys::{Key, Table};
use crate::ledger::JournalEntry;
use crate::outbox::OutboxRow;
use crate::rows::{MapRows, ReadRows};
use crate::values::{decode_row, venues_in};
use crate::{Inventory, Limits, bookings, queries, recompute_state_hash};

/// Keeps only a few command keys in memory, so that scripts also cover keys that were moved to rows.
const WINDOW: KeyWindow = KeyWindow { recent: 3, spill: 2 };

pub(crate) const DAY: &str = "2027-01-15";

/// A shard, and the names that the script has defined so far.
pub(crate) struct World {
    pub(crate) rows: MapRows,
    pub(crate) inventory: Inventory,
    pub(crate) index: u64,
    pub(crate) stamp: Timestamp,
    pub(crate) rules: Rules,
    /// Definitions from `venue`, `product` and `unit` lines, by venue number.
    pub(crate) drafts: BTreeMap<u32, VenueDefinition>,
    pub(crate) bookings: BTreeMap<String, BookingId>,
    /// Each order as the last reply showed it.
    pub(crate) orders: BTreeMap<String, OrderView>,
    pub(crate) tickets: BTreeMap<(BookingId, u16), TicketId>,
    pub(crate) subscriptions: BTreeMap<String, SubscriptionId>,
    /// What a worker would report of the last answer to a debit.
    pub(crate) debited: Option<Report>,
    /// Number of commands so far, from which default keys are derived.
    pub(crate) keys: u64,
    /// Refusals that occurred.
    pub(crate) refusals: Vec<RefusalCode>,
}

impl World {
    pub(super) fn new() -> Self {
        Self {
            rows: MapRows::new(),
            inventory: Inventory::with_key_window(Limits::default(), WINDOW),
            index: 0,
            stamp: instant("00:00"),
            rules: Rules::NEWEST,
            drafts: BTreeMap::new(),
            bookings: BTreeMap::new(),
            orders: BTreeMap::new(),
            tickets: BTreeMap::new(),
            subscriptions: BTreeMap::new(),
            debited: None,
            keys: 0,
            refusals: Vec::new(),
        }
    }

    /// Runs the lines of a block and returns their output.
    pub(super) fn run(&mut self, lines: &[&str]) -> String {
        let mut output = String::new();
        let mut entry: Vec<(Command, Option<String>)> = Vec::new();
        for line in lines {
            let (joins, line) = match line.strip_prefix('+') {
                Some(rest) => (true, rest.trim()),
                None => (false, *line),
            };
            if !joins {
                self.apply(&mut entry, &mut output);
            }
            if let Some(line) = line.strip_prefix("quietly ") {
                self.run_quietly(line);
                continue;
            }
            match self.command(line) {
                Some(command) => entry.push(command),
                None => self.run_directive(line, &mut output),
            }
        }
        self.apply(&mut entry, &mut output);
        output
    }

    fn run_quietly(&mut self, line: &str) {
        let repeated = line.split_once(' ');
        let repeated = repeated.and_then(|(times, line)| Some((times.parse::<u32>().ok()?, line)));
        let (times, line) = repeated.unwrap_or((1, line));
        let command = |number: u32| self.command(&line.replace('%', &number.to_string())).unwrap();
        let mut entry = (1..=times).map(command).collect();
        let (refusals, mut output) = (self.refusals.len(), String::new());
        self.apply(&mut entry, &mut output);
        assert_eq!(self.refusals.len(), refusals, "{line}: {output}");
    }

    /// Applies the pending commands as one entry. Each comes with the name of the booking that it makes, if any.
    fn apply(&mut self, pending: &mut Vec<(Command, Option<String>)>, output: &mut String) {
        if pending.is_empty() {
            return;
        }
        self.index += 1;
        let pending = std::mem::take(pending);
        let commands = pending.iter().map(|(command, _)| command.clone()).collect();
        let entry = Entry {
            rules: self.rules,
            stamp: self.stamp,
            commands,
        };
        let replies = self.inventory.apply(&mut self.rows, self.index, &entry).unwrap();
        self.rows.commit();
        assert_eq!(
            self.inventory.state_hash(),
            recompute_state_hash(&self.rows).unwrap(),
            "the state hash matches the rows"
        );
        for ((command, name), reply) in pending.iter().zip(&replies) {
            if let (Some(name), Outcome::Booking(view)) = (name, &reply.outcome) {
                self.bookings.insert(name.clone(), view.id);
            }
            if let Outcome::Booking(view) | Outcome::Rebooked { booking: view, .. } = &reply.outcome {
                let tickets = view.tickets.iter();
                self.tickets
                    .extend(tickets.map(|ticket| ((view.id, ticket.id.number), ticket.id)));
            }
            if let Outcome::Order(view) = &reply.outcome {
                self.remember_order(name.as_deref(), view);
            }
            if let (Some(name), Outcome::Relay(outcome)) = (name, &reply.outcome)
                && let RelayOutcome::Subscription(made) = &**outcome
            {
                self.subscriptions.insert(name.clone(), made.id);
            }
            if let (Operation::Order(command), Outcome::Voucher(outcome)) = (&command.operation, &reply.outcome)
                && let (OrderCommand::Debit(request), VoucherOutcome::Debit(debit)) = (&**command, &**outcome)
            {
                self.debited = Some(request.report(debit));
            }
            if let Outcome::Refused(refusal) = &reply.outcome {
                self.refusals.push(refusal.code);
            }
            show_reply(output, reply);
        }
    }

    pub(crate) fn answer(&self, query: &Query) -> Answer {
        queries::answer(&self.rows, query).unwrap()
    }

    /// Runs a line that is not a command: a definition, a query, or a setting such as the time.
    fn run_directive(&mut self, line: &str, output: &mut String) {
        let words: Vec<&str> = line.split_whitespace().collect();
        let number = words
            .iter()
            .find_map(|word| word.strip_prefix("venue="))
            .map_or(1, |n| n.parse().unwrap());
        let option =
            |name: &str| -> Option<&str> { words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('=')) };
        let count = |name: &str| option(name).map(|text| text.parse::<u32>().unwrap());
        if self.define(&words, number)
            || self.document_query(VenueNo(number), &words, output)
            || self.order_query(&words, output)
            || self.owed_query(VenueNo(number), &words, output)
            || self.staff_query(VenueNo(number), &words, output)
            || self.voucher_query(VenueNo(number), &words, output)
            || self.relay_query(VenueNo(number), &words, output)
        {
            return;
        }
        match words[0] {
            "at" => self.stamp = instant(words[1]),
            "rules" => self.rules = Rules::of(words[1].parse().unwrap()).unwrap(),
            "bookings?" => {
                let mut after = 0;
                loop {
                    let Answer::Bookings { bookings, next, .. } = self.answer(&Query::Bookings {
                        venue: VenueNo(number),
                        visits: visits(words[1]),
                        after,
                        limit: count("limit").unwrap_or(100),
                    }) else {
                        panic!("no bookings")
                    };
                    for BookedVisits { booking, lines } in bookings {
                        let lines = lines.iter().map(|line| format!("line {} on {}", line.line, line.day));
                        let lines = lines.collect::<Vec<_>>().join(", ");
                        writeln!(output, "{:?} {}: {lines}", booking.status, booking.reference).unwrap();
                    }
                    let Some(next) = next else { break };
                    writeln!(output, "...").unwrap();
                    after = next;
                }
            }
            "restart" => {
                self.inventory.load(&self.rows).unwrap();
                assert_eq!(self.inventory.state_hash(), recompute_state_hash(&self.rows).unwrap());
            }
            "show" => {
                let query = Query::Booking {
                    booking: self.booking(words[1]),
                };
                match queries::answer(&self.rows, &query).unwrap() {
                    Answer::Booking(view) => show_booking(output, &view),
                    _ => output.push_str("not found\n"),
                }
            }
            "slots?" => {
                let product = words[1..].iter().find(|word| !word.contains('='));
                self.show_slots(VenueNo(number), product.copied(), output);
            }
            "plan?" => {
                let query = Query::Venue { venue: VenueNo(number) };
                match queries::answer(&self.rows, &query).unwrap() {
                    Answer::Venue {
                        planned_through,
                        definition,
                        ..
                    } => {
                        for (product, through) in definition.products.iter().zip(planned_through) {
                            let through =
                                through.map_or("not planned".to_owned(), |day| format!("planned through {day}"));
                            writeln!(output, "{} {through}", product.slug).unwrap();
                        }
                    }
                    _ => output.push_str("not found\n"),
                }
            }
            "ticket" => match self.answer(&Query::Ticket {
                ticket: self.ticket(words[1]),
            }) {
                Answer::Ticket(ticket) => {
                    let time = |at: Timestamp| at.to_rfc3339(0);
                    let (from, until) = (time(ticket.from), time(ticket.until));
                    write!(output, "{:?} from {from} until {until}", ticket.ticket.status).unwrap();
                    let claims = ticket.payload.as_deref().map(|payload| Claims::read(payload).unwrap());
                    if let Some(claims) = claims {
                        let serial = ticket.ticket.serial;
                        assert_eq!(claims.serial, serial & u64::from(u32::MAX));
                        write!(output, ", serial {serial} signed by key {}", claims.key).unwrap();
                    }
                    output.push('\n');
                    for scan in &ticket.scans {
                        output.push_str("   ");
                        show_admission(output, scan);
                    }
                }
                other => writeln!(output, "{other:?}").unwrap(),
            },
            "gates?" => match self.answer(&Query::GateBundle {
                venue: VenueNo(number),
                from: words[1].parse().unwrap(),
                to: words[1].parse().unwrap(),
            }) {
                Answer::GateBundle { text, key, .. } => writeln!(output, "{text}signed by key {key}").unwrap(),
                other => writeln!(output, "{other:?}").unwrap(),
            },
            "footfall?" => {
                let day = DAY.parse().unwrap();
                let (venue, from, to) = (VenueNo(number), day, day);
                let Answer::Footfall { rows, .. } = self.answer(&Query::Footfall { venue, from, to }) else {
                    panic!("no footfall")
                };
                for row in rows {
                    let hour = row.hour.to_rfc3339(0);
                    let (product, entered, left, visitors) = (row.product, row.entered, row.left, row.visitors);
                    writeln!(output, "{hour} {product}: {entered} in, {left} out, {visitors} new").unwrap();
                }
            }
            "no-shows?" => {
                let day = DAY.parse().unwrap();
                let (venue, from, to) = (VenueNo(number), day, day);
                let Answer::NoShows { rows, .. } = self.answer(&Query::NoShows { venue, from, to }) else {
                    panic!("no answer")
                };
                for row in rows {
                    writeln!(
                        output,
                        "{} {}: {} of {} came",
                        row.day, row.product, row.admitted, row.sold
                    )
                    .unwrap();
                }
            }
            "sales?" => {
                let (from, to) = (instant(words[1]), instant(words[2]));
                let venue = VenueNo(number);
                let Answer::Sales { rows, .. } = self.answer(&Query::Sales { venue, from, to }) else {
                    panic!("no sales")
                };
                for row in rows {
                    writeln!(
                        output,
                        "{} {} by {:?}: {:+}, {:+}, tax {:+}",
                        row.product, row.unit, row.channel, row.quantity, row.gross, row.tax
                    )
                    .unwrap();
                }
            }
            "audit" => {
                let (venue, after, limit) = (VenueNo(number), count("after").unwrap_or(0).into(), 100);
                let Answer::Audit { lines, last, .. } = self.answer(&Query::Audit { venue, after, limit }) else {
                    panic!("no audit log")
                };
                for line in lines {
                    let at = line.at.to_rfc3339(0);
                    let (name, role, address) = (&line.actor.name, line.actor.role.as_str(), &line.actor.address);
                    write!(
                        output,
                        "{}/{last} @{} {at} {name} ({role}, {address})",
                        line.number, line.index
                    )
                    .unwrap();
                    write!(output, " {} {}", line.operation, line.about).unwrap();
                    let refused = line
                        .refused
                        .map_or(String::new(), |code| format!(": refused, {}", code.as_str()));
                    writeln!(output, "{refused}").unwrap();
                }
            }
            "due?" => match bookings::next_deadline(&self.rows).unwrap() {
                Some((venue, deadline)) => {
                    writeln!(output, "venue {} at {}", venue.0, deadline.to_rfc3339(0)).unwrap();
                }
                None => output.push_str("no reminder\n"),
            },
            "ledger" => self.each(Table::Ledger, |key, value| {
                let entry: JournalEntry = decode_row(key, value).unwrap();
                writeln!(
                    output,
                    "{:?} of booking {}, places {:+}",
                    entry.reason, entry.booking, entry.places
                )
                .unwrap();
                for posting in entry.postings {
                    writeln!(
                        output,
                        "   item {} {:?} {:+}",
                        posting.item, posting.account, posting.amount
                    )
                    .unwrap();
                }
            }),
            "outbox" => self.each(Table::Outbox, |key, value| {
                let row: OutboxRow = decode_row(key, value).unwrap();
                for event in row.events {
                    writeln!(output, "@{} {event:?}", row.index).unwrap();
                }
            }),
            "keys" => {
                let mut spilled = 0;
                for venue in venues_in(&self.rows, Table::Counters).unwrap() {
                    archive::for_each_key(&self.rows, venue, |_| spilled += 1).unwrap();
                }
                writeln!(output, "{spilled} keys on disk").unwrap();
            }
            other => panic!("unknown command {other:?} in {line:?}"),
        }
    }

    /// Calls `visit` for each row of a table.
    pub(crate) fn each(&self, table: Table, mut visit: impl FnMut(&[u8], &[u8])) {
        self.rows
            .scan(&Key::table_start(table), &Key::table_end(table), &mut |key, value| {
                visit(key, value);
                ControlFlow::Continue(())
            })
            .unwrap();
    }

    fn show_slots(&self, venue: VenueNo, product: Option<&str>, output: &mut String) {
        let day: ServiceDay = DAY.parse().unwrap();
        let query = Query::Availability {
            venue,
            product: product.map(str::to_owned),
            from: day.plus_days(-1),
            to: day.plus_days(2),
        };
        match queries::answer(&self.rows, &query).unwrap() {
            Answer::Availability { slots, .. } => slots.iter().for_each(|slot| show_slot(output, slot)),
            _ => output.push_str("not found\n"),
        }
    }
}
