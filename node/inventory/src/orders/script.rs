//! Lines of scripts about orders: their commands and queries.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

pub(crate) mod show;

use std::collections::BTreeMap;
use std::fmt::Write as _;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::Account;
use rotunda_booking::orders::{
    Contact, ExchangeAnswer, Instruction, LegPlaces, LegQuote, LegReply, LegStep, NewLeg, NewOrder, NewPayment,
    OrderCommand, OrderId, OrderView, PaymentState, RefundAnswer, RefundState, Report, TaskId,
};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::reference::ParsedReference;
use rotunda_booking::time::Timestamp;
use xxhash_rust::xxh3::xxh3_64;

use self::show::{show_order, show_task};
use crate::keys::{Table, venue_of};
use crate::ledger::JournalEntry;
use crate::tests::script::World;
use crate::tests::script::commands::{hold_request, instant, lines};
use crate::values::decode_row;

/// A command about an order, the venue that applies it, and the name that the script gives to what it makes.
pub(super) type OrderLine = (VenueNo, OrderCommand, Option<String>);

/// The numbers of lines: `0 2` or `0,2`.
fn numbers(text: &str) -> Vec<u16> {
    let words = text.split([' ', ',']).filter(|word| !word.is_empty());
    words.map(|number| number.parse().unwrap()).collect()
}

impl World {
    /// The command of a line about orders; `None` if it is about something else.
    pub(crate) fn order_command(&self, venue: VenueNo, verb: &str, words: &[&str]) -> Option<OrderLine> {
        let is_setting = |word: &&str| {
            ["with=", "bundle=", "contact="]
                .iter()
                .any(|name| word.starts_with(name))
        };
        let (settings, words): (Vec<&str>, Vec<&str>) = words.iter().copied().partition(is_setting);
        let setting = |name: &str| {
            settings
                .iter()
                .find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
        };
        let places = || LegPlaces {
            hold: hold_request(&words),
            extras: crate::goods::script::extras(&words),
            bundle: setting("bundle").map(str::to_owned),
        };
        let name = words.first().copied().unwrap_or_default();
        let order_name = name.split('/').next().unwrap_or_default();
        let made = Some(name.to_owned());
        let leg = |step| {
            let booking = self.booking(name);
            Some((booking.venue, OrderCommand::Leg { booking, step }, None))
        };
        let nonce = xxh3_64(name.as_bytes());
        let order = self.order(order_name);
        let index = |word: usize| words[word].parse::<u16>().unwrap();
        let at_home = |command| Some((order.venue, command, None));
        match verb {
            "order" => {
                let others = setting("with").map(numbers).unwrap_or_default();
                let order = NewOrder {
                    secret: xxh3_64(format!("order {name}").as_bytes()),
                    places: places(),
                    others: others.into_iter().map(|venue| VenueNo(venue.into())).collect(),
                    contact: setting("contact").map(sealed_contact),
                };
                Some((venue, OrderCommand::Place(order), made))
            }
            "leg" => {
                let leg: u16 = name.split_once('/').unwrap().1.trim_end_matches('+').parse().unwrap();
                let view = &self.orders[order_name];
                let command = OrderCommand::HoldLeg(NewLeg {
                    order,
                    leg,
                    currency: view.currency.clone(),
                    until: view.order.expires_at,
                    places: places(),
                });
                Some((view.order.legs[usize::from(leg)].venue, command, made))
            }
            "pin" => leg(LegStep::Pin),
            "finish" => match (self.orders.get(order_name), name.split_once('/')) {
                (Some(view), Some((_, number))) if let Ok(number) = number.parse() => {
                    leg(view.order.finish_step(number, nonce))
                }
                _ => leg(LegStep::Finish {
                    nonce,
                    discounts: Vec::new(),
                }),
            },
            "take" | "give-back" => {
                let request = self.debit_request(verb, order_name, index(1));
                Some((request.voucher.venue(), OrderCommand::Debit(request), None))
            }
            "return" => leg(LegStep::Return),
            "cancel-leg" => leg(LegStep::Cancel {
                overruled: None,
                cancellation: index(1),
                lines: numbers(&words[2..].join(" ")),
                by_staff: false,
            }),
            // Carries out an exchange as a worker does. `ann` is the order.
            "exchange-leg" => {
                let view = &self.orders[order_name];
                let found = view.order.leg_step(Instruction::ExchangeLeg(index(1)), nonce);
                let (leg, step) = found.expect("the order has this exchange");
                let booking = view.order.legs[usize::from(leg)]
                    .booking
                    .expect("the leg has a booking");
                Some((booking.venue, OrderCommand::Leg { booking, step }, None))
            }
            "extend-leg" => leg(LegStep::Extend {
                until: instant(words[1]),
            }),
            "quote" => leg(LegStep::Quote(LegQuote {
                by: Default::default(),
                lines: lines(&words[1..]),
                keeps_prices: self.orders[order_name].order.bundle.is_some(),
                discounted: self.orders[order_name].order.discounted_lines(0, &lines(&words[1..])),
                held: None,
            })),
            "set-contact" => at_home(OrderCommand::SetContact {
                order,
                contact: sealed_contact(words[1]),
            }),
            "replace-contact" => at_home(OrderCommand::ReplaceContact {
                order,
                contact: sealed_contact(words[1]),
                revision: index(2).into(),
            }),
            "acknowledge" => leg(LegStep::Acknowledge {
                cancellations: index(1),
            }),
            "report" => at_home(OrderCommand::Report {
                order,
                nonce,
                report: self.report(order_name, words[1], &words[2..]),
            }),
            "claim" => {
                let task = match name.split_once('/') {
                    Some(_) => TaskId::Leg(self.booking(name).seq),
                    None => TaskId::Order(order.seq),
                };
                let tasks = self.tasks(Timestamp(i64::MAX - 1)).into_iter();
                let found = tasks.filter(|known| known.task == task).map(|known| known.due).next();
                let venue = self.bookings.get(name).map_or(order.venue, |booking| booking.venue);
                let due = found.unwrap_or_default();
                Some((venue, OrderCommand::Claim { task, due }, None))
            }
            "wake" => at_home(OrderCommand::Wake {
                order: order.seq,
                payment: index(1),
            }),
            "settle" => at_home(OrderCommand::SettleRefund {
                order: order.seq,
                refund: index(1),
            }),
            "erase" => at_home(OrderCommand::EraseContact { order: order.seq }),
            "on-account" => {
                let booking = self.booking(name);
                Some((booking.venue, OrderCommand::SellOnAccount { booking, nonce }, None))
            }
            _ => None,
        }
    }

    /// What has happened to an order.
    fn report(&self, name: &str, what: &str, words: &[&str]) -> Report {
        let index = |word: usize| words[word].parse::<u16>().unwrap();
        let amount = |word: usize| words[word].parse::<i64>().unwrap();
        let state = self.orders.get(name).map(|view| &view.order.state);
        match what {
            "held" => {
                let booking = self.booking(&format!("{name}/{}", words[0]));
                let Answer::Booking(view) = self.answer(&Query::Booking { booking }) else {
                    panic!("the leg has no booking")
                };
                Report::LegHeld {
                    leg: index(0),
                    booking,
                    total: view.total,
                    lines: view.lines,
                }
            }
            "pay" => Report::PaymentRequested(NewPayment {
                provider: words[0].to_owned(),
                return_url: "https://tickets.example/return".to_owned(),
                own_form: false,
            }),
            "created" => Report::PaymentCreated {
                payment: index(0),
                provider_id: format!("cs_{}", words[0]),
                redirect_url: Some(format!("https://pay.example/{}", words[0])),
            },
            "open" | "authorised" | "captured" | "voided" => {
                let payment = index(0);
                let known = state.and_then(|state| state.payments.get(usize::from(payment)));
                let (read, whole) = match what {
                    "open" => (PaymentState::Open, 0),
                    "voided" => (PaymentState::Voided, 0),
                    "authorised" => (
                        PaymentState::Authorised,
                        known.expect("the order has this payment").amount,
                    ),
                    _ => (
                        PaymentState::Captured,
                        known.expect("the order has this payment").amount,
                    ),
                };
                Report::PaymentRead {
                    payment,
                    state: read,
                    amount: words.get(1).and_then(|amount| amount.parse().ok()).unwrap_or(whole),
                    transaction_id: Some(format!("pi_{payment}")),
                    is_disputed: words.contains(&"disputed"),
                    news_count: u32::MAX,
                    fees: Vec::new(),
                }
            }
            "declined" => Report::CaptureDeclined { payment: index(0) },
            "round" => Report::PaymentRoundEnded {
                payment: index(0),
                round: self.orders[name].order.payments[usize::from(index(0))].round,
            },
            "free" => Report::ConfirmedFree,
            "leg" => Report::LegAnswered {
                leg: index(0),
                reply: match words[1] {
                    "pinned" => LegReply::Pinned,
                    "refused" => LegReply::Refused,
                    "finished" => LegReply::Finished,
                    "returned" => LegReply::Returned,
                    other => panic!("no answer of a leg: {other}"),
                },
            },
            "extended" => Report::Extended {
                legs_until: words.first().map_or(Timestamp(0), |time| instant(time)),
            },
            "release" => Report::Released,
            "cancel" => {
                let legs = words.iter().map(|leg| leg.split_once(':').unwrap_or((leg, "")));
                Report::CancellationRequested {
                    legs: legs
                        .map(|(leg, lines)| (leg.parse().unwrap(), numbers(lines)))
                        .collect(),
                }
            }
            "exchange" => Report::ExchangeRequested {
                leg: index(0),
                lines: lines(&words[1..]),
            },
            "hold-for-exchange" => Report::ExchangeHeld {
                exchange: index(0),
                booking: self.booking(words[1]),
            },
            "exchanged" | "costs-more" | "not-exchanged" => {
                let exchange = index(0);
                let known = &self.orders[name].order.state.exchanges[usize::from(exchange)];
                Report::ExchangeAnswered {
                    exchange,
                    paid: if known.paid_by.is_some() { known.due } else { 0 },
                    answer: match what {
                        "exchanged" => ExchangeAnswer::Done(amount(1)),
                        "costs-more" => ExchangeAnswer::CostsMore(amount(1)),
                        _ => ExchangeAnswer::Refused,
                    },
                    lines: words.get(2).map_or(1, |lines| lines.parse().unwrap()),
                }
            }
            "cancelled" => Report::LegCancelled {
                cancellation: index(0),
                worth: amount(1),
            },
            "not-cancelled" => Report::CancellationRefused { cancellation: index(0) },
            "venue-cancelled" => Report::VenueCancelled {
                leg: index(0),
                number: index(1),
                worth: amount(2),
            },
            "refund" => Report::RefundAnswered {
                refund: index(0),
                round: words.get(2).map_or_else(
                    || state.unwrap().refunds[usize::from(index(0))].round,
                    |round| round.parse().unwrap(),
                ),
                answer: match words[1] {
                    "pending" => RefundAnswer::State(RefundState::Pending),
                    "succeeded" => RefundAnswer::State(RefundState::Succeeded),
                    "failed" => RefundAnswer::State(RefundState::Failed),
                    "error" => RefundAnswer::StoredError,
                    other => panic!("no answer to a refund: {other}"),
                },
                provider_id: Some(format!("re_{}", words[0])),
            },
            other => self.debit_report(other, words).expect("something that is reported"),
        }
    }

    /// The order that the script calls `name`. With `!` at the end, the secret is wrong. An unknown name gives an id
    /// that no order has.
    fn order(&self, name: &str) -> OrderId {
        let known = self.orders.get(name.trim_end_matches('!')).map(|view| view.id);
        let mut id = known.unwrap_or(OrderId {
            venue: VenueNo(1),
            seq: 999,
            secret: 0,
        });
        id.secret ^= u64::from(name.ends_with('!'));
        id
    }

    /// Keeps the newest view of an order, and gives names to the bookings of its legs: `o1/0`.
    pub(crate) fn remember_order(&mut self, name: Option<&str>, view: &OrderView) {
        let known = self.orders.iter().find(|(_, known)| known.id == view.id);
        let Some(name) = name.or(known.map(|(name, _)| name.as_str())).map(str::to_owned) else {
            return;
        };
        for (leg, record) in view.order.legs.iter().enumerate() {
            let Some(booking) = record.booking else { continue };
            self.bookings.insert(format!("{name}/{leg}"), booking);
            if let Answer::Booking(view) = self.answer(&Query::Booking { booking }) {
                let tickets = view.tickets.iter();
                self.tickets
                    .extend(tickets.map(|ticket| ((booking, ticket.id.number), ticket.id)));
            }
        }
        self.orders.insert(name, view.clone());
    }

    fn tasks(&self, until: Timestamp) -> Vec<rotunda_booking::orders::DueTask> {
        let query = Query::Tasks {
            venue: VenueNo(1),
            until,
            limit: 100,
        };
        match self.answer(&query) {
            Answer::Tasks(tasks) => tasks,
            other => panic!("{other:?} is no list of tasks"),
        }
    }

    /// Answers a line that is a query about orders. Returns whether it is one.
    pub(crate) fn order_query(&self, words: &[&str], output: &mut String) -> bool {
        let name = words.get(1).copied().unwrap_or_default();
        match words[0] {
            "show" if self.orders.contains_key(name.trim_end_matches('!')) => {
                let order = self.order(name);
                let answer = self.answer(&Query::Order { order });
                if let Answer::Order(view) = &answer {
                    let by_number = Query::OrderNumber {
                        venue: order.venue,
                        seq: order.seq,
                    };
                    assert_eq!(self.answer(&by_number), answer, "staff find the order by its number");
                    show_order(output, view);
                } else {
                    output.push_str("not found\n");
                }
            }
            "payments?" => {
                let venue = VenueNo(words.get(1).map_or(1, |venue| venue.parse().unwrap()));
                let midnights = ["2027-01-15T00:00", "2027-01-16T00:00"].map(instant);
                let query = Query::Payments {
                    venue,
                    midnights: midnights.to_vec(),
                };
                let Answer::Payments { days, .. } = self.answer(&query) else {
                    panic!("no payments")
                };
                for day in days {
                    writeln!(
                        output,
                        "{} payments {}, {} refunds {}, undelivered {}, owed by other venues {:+}",
                        day.payments, day.captured, day.refunds, day.refunded, day.undelivered, day.owed_by_venues
                    )
                    .unwrap();
                }
            }
            "contact?" => {
                let order = self.order(name);
                let answer = self.answer(&Query::Contact { order });
                if let Answer::Order(view) = self.answer(&Query::Order { order }) {
                    assert_eq!(view.order.has_contact, matches!(answer, Answer::Contact(Some(_))));
                }
                match answer {
                    Answer::Contact(Some(contact)) => {
                        writeln!(output, "sealed with key {}", contact.key_number).unwrap();
                    }
                    Answer::Contact(None) => output.push_str("no contact\n"),
                    _ => output.push_str("not found\n"),
                }
            }
            "lost?" => {
                let view = &self.orders[name];
                let query = Query::ContactsByReference {
                    venue: view.id.venue,
                    seq: ParsedReference::read(&view.reference).unwrap().seq(),
                };
                let Answer::ContactsByReference(found) = self.answer(&query) else {
                    panic!("no contacts")
                };
                if found.is_empty() {
                    output.push_str("not found\n");
                }
                for (order, contact) in found {
                    assert_eq!(order, view.id);
                    let address: String = contact.sealed.iter().rev().map(|byte| char::from(*byte)).collect();
                    writeln!(output, "found, with the contact {address}").unwrap();
                }
            }
            "tasks?" => {
                let until = words.get(1).map_or(self.stamp, |time| instant(time));
                let tasks = self.tasks(until);
                if tasks.is_empty() {
                    output.push_str("nothing is due\n");
                }
                for task in tasks {
                    show_task(output, &task);
                }
            }
            "balance?" => self.show_balance(name, output),
            _ => return false,
        }
        true
    }

    /// The sums of an order's postings at all venues, by account.
    fn show_balance(&self, name: &str, output: &mut String) {
        let legs = &self.orders[name].order.legs;
        let mut sums: BTreeMap<Account, i64> = BTreeMap::from([(Account::Provider, 0), (Account::Clearing, 0)]);
        self.each(Table::Ledger, |key, value| {
            let entry: JournalEntry = decode_row(key, value).unwrap();
            let at = (venue_of(key), Some(entry.booking));
            let is_of_order = |leg: &rotunda_booking::orders::LegRecord| {
                (
                    leg.booking.map(|booking| booking.venue),
                    leg.booking.map(|booking| booking.seq),
                ) == at
            };
            if legs.iter().any(is_of_order) {
                for posting in entry.postings {
                    *sums.entry(posting.account).or_default() += posting.amount;
                }
            }
        });
        let sums = sums
            .iter()
            .map(|(account, sum)| format!("{} {sum:+}", account.as_str()));
        writeln!(output, "{}", sums.collect::<Vec<_>>().join(", ")).unwrap();
    }
}

/// Nodes store a contact without reading it, so any bytes will do.
pub(crate) fn sealed_contact(address: &str) -> Contact {
    Contact {
        sealed: address.bytes().rev().collect(),
        wrapped_key: vec![7; 32],
        key_number: 5,
    }
}
