//! Parses the lines of scripts into commands.

use rotunda_booking::admission::{Admit, Direction, Scan};
use rotunda_booking::catalogue;
use rotunda_booking::command::{
    Actor, Channel, Command, HoldRequest, LineRequest, Operation, Payment, Role, SlotChange, SlotPlan, SlotSpec, Visits,
};
use rotunda_booking::ids::{BookingId, CommandKey, SlotRef, TicketId, VenueNo};
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::time::Timestamp;
use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

use super::{DAY, World};
use crate::relay::script::is_of_relay;
use crate::vouchers::script::voucher_command;

/// The visits that a script cancels: those in one slot, on one day, or (`dropped`) in slots that the catalogue no
/// longer has.
pub(crate) fn visits(text: &str) -> Visits {
    match text {
        "dropped" => Visits::Dropped,
        slot if slot.contains('@') => Visits::Slot(slot_ref(slot)),
        day => Visits::Day(day.parse().unwrap()),
    }
}

impl World {
    /// The command of a line, and the name that the script gives to the booking that it makes. `None` if the line is
    /// not a command.
    pub(crate) fn command(&mut self, line: &str) -> Option<(Command, Option<String>)> {
        let mut key = None;
        let mut venue = VenueNo(1);
        let mut actor = None;
        let mut payment = None;
        let mut rest = Vec::new();
        for word in line.split_whitespace() {
            match word.split_once('=') {
                Some(("key", name)) => key = Some(name.to_owned()),
                Some(("venue", number)) => venue = VenueNo(number.parse().unwrap()),
                Some(("by", name_and_role)) => actor = Some(Box::new(staff(name_and_role))),
                Some(("cash", drawer)) => payment = Some(payment_from(drawer)),
                _ => rest.push(word),
            }
        }
        let (verb, words) = rest.split_first()?;
        let mut name = None;
        let operation = match *verb {
            "import" => Operation::ImportVenue(Box::new(self.drafts[&venue.0].clone())),
            "edit-catalogue" => self.edit(venue, words),
            "slots" => Operation::SetSlots(self.plan(venue, words)),
            "capacity" => Operation::ChangeSlot {
                slot: slot_ref(words[0]),
                change: SlotChange::Capacity(words[1].parse().unwrap()),
            },
            "close" | "open" => Operation::ChangeSlot {
                slot: slot_ref(words[0]),
                change: SlotChange::Closed(*verb == "close"),
            },
            "hold" => {
                name = Some(words[0].to_owned());
                Operation::hold(hold_request(words), crate::goods::script::extras(words))
            }
            "extend" => Operation::Extend {
                booking: self.booking(words[0]),
            },
            "confirm" => Operation::Confirm {
                booking: self.booking(words[0]),
                nonce: xxh3_64(words[0].as_bytes()),
                payment: words.get(1).map(|drawer| payment_from(drawer)),
            },
            "rebook" => Operation::Rebook {
                booking: self.booking(words[0]),
                nonce: xxh3_64(words.join(" ").as_bytes()),
                lines: lines(&words[1..]),
                payment,
            },
            "let-in" => Operation::LetIn(self.scan(words).admit),
            "waive" => {
                let Scan { admit, at } = self.scan(words);
                let scanned_at = words.iter().any(|word| word.contains(':')).then_some(at);
                Operation::Waive { admit, scanned_at }
            }
            "admit" => Operation::Admit(self.scan(words).admit),
            "merge" => Operation::MergeScans {
                scans: words
                    .split(|word| *word == "/")
                    .flat_map(|words| self.scans(words))
                    .collect(),
            },
            "annul" => Operation::Annul {
                device: words[0].to_owned(),
                device_seq: words[1].parse().unwrap(),
            },
            "key" => Operation::AddTicketKey {
                seed: [words[0].parse().unwrap(); 32],
                first_only: words.get(1) == Some(&"first"),
            },
            "retire" => Operation::RetireTicketKey {
                key: words[0].parse().unwrap(),
            },
            "drawer" => {
                let (drawer, cash) = (words[1].to_owned(), words[2].parse().unwrap());
                match words[0] {
                    "open" => Operation::OpenDrawer { drawer, float: cash },
                    "move" => Operation::MoveCash {
                        drawer,
                        amount: cash,
                        note: String::new(),
                    },
                    _ => Operation::CloseDrawer { drawer, counted: cash },
                }
            }
            "answer" => Operation::Answers(Box::new(self.answers_command(words))),
            "update-owed" | "settle-owed" => Operation::Owed(self.owed_command(words)),
            "release" => Operation::Release {
                booking: self.booking(words[0]),
            },
            "cancel" => Operation::Cancel {
                booking: self.booking(words[0]),
                lines: words[1..].iter().map(|line| line.parse().unwrap()).collect(),
                payment,
            },
            "overrule" => self.overrule(words),
            "call-off" => Operation::CancelVisits {
                visits: visits(words[0]),
                bookings: words[1..].iter().map(|name| self.booking(name).seq).collect(),
            },
            "recipient" => Operation::Order(Box::new(self.recipient_command(words))),
            "expire" => Operation::Expire {
                limit: words.first().map_or(100, |limit| limit.parse().unwrap()),
            },
            verb if let Some(command) = voucher_command(verb, words) => Operation::Voucher(Box::new(command)),
            verb if let Some(command) = self.relay_command(verb, words) => {
                name = (verb == "subscribe").then(|| words[0].to_owned());
                Operation::Relay(Box::new(command))
            }
            verb => {
                let (at, command, made) = self.order_command(venue, verb, words)?;
                (venue, name) = (at, made);
                Operation::Order(Box::new(command))
            }
        };
        let keyless = matches!(
            operation,
            Operation::ImportVenue(_)
                | Operation::SetSlots(_)
                | Operation::Expire { .. }
                | Operation::Annul { .. }
                | Operation::RetireTicketKey { .. }
                | Operation::CancelVisits { .. }
        ) || is_step(&operation)
            || matches!(&operation, Operation::Relay(command) if is_of_relay(command));
        self.keys += 1;
        let key = match key {
            Some(name) => Some(name),
            None => (!keyless).then(|| format!("own {}", self.keys)),
        };
        let fingerprint = xxh3_64(rest.join(" ").as_bytes());
        let key = key.map(|key| CommandKey(xxh3_128(key.as_bytes()).to_be_bytes()));
        Some((
            Command {
                key,
                fingerprint,
                venue,
                actor,
                operation,
            },
            name,
        ))
    }

    /// The booking that the script calls `name`. With `!` at the end, the secret is wrong. An unknown name gives an id
    /// that no booking has.
    pub(crate) fn booking(&self, name: &str) -> BookingId {
        let known = self.bookings.get(name.trim_end_matches('!')).copied();
        let mut id = known.unwrap_or(BookingId {
            venue: VenueNo(1),
            seq: 999,
            secret: 0,
        });
        id.secret ^= u64::from(name.ends_with('!'));
        id
    }

    /// `b1#0`: ticket 0 of booking b1. With `!` at the end, the secret is wrong.
    pub(crate) fn ticket(&self, name: &str) -> TicketId {
        let (booking, number) = name.trim_end_matches('!').split_once('#').unwrap();
        let mut id = self.tickets[&(self.booking(booking), number.parse().unwrap())];
        id.secret ^= u64::from(name.ends_with('!'));
        id
    }

    /// `b1#0 device/seq`, optionally followed by `exit` and the device's time.
    fn scan(&self, words: &[&str]) -> Scan {
        let (device, device_seq) = words[1].split_once('/').unwrap();
        Scan {
            admit: Admit {
                ticket: self.ticket(words[0]),
                gate: "main".to_owned(),
                device: device.to_owned(),
                device_seq: device_seq.parse().unwrap(),
                direction: if words.contains(&"exit") {
                    Direction::Exit
                } else {
                    Direction::Entry
                },
            },
            at: words
                .last()
                .filter(|word| word.contains(':'))
                .map_or(self.stamp, |time| instant(time)),
        }
    }

    /// One scan, as [`World::scan`] reads it, or (`b1#0 device/1..9 10:05`) one for each number of a range, all at one
    /// time.
    fn scans(&self, words: &[&str]) -> Vec<Scan> {
        let Some((first, last)) = words[1].split_once("..") else {
            return vec![self.scan(words)];
        };
        let (device, first) = first.split_once('/').unwrap();
        let numbers = first.parse::<u64>().unwrap()..=last.parse().unwrap();
        numbers
            .map(|number| {
                let device = format!("{device}/{number}");
                self.scan(&[words[0], &device, words[2]])
            })
            .collect()
    }

    /// `general 2027-01-15 10:00-10:15/60x10 ...`. With `stale`, the plan is for another revision of the catalogue.
    fn plan(&self, venue: VenueNo, words: &[&str]) -> SlotPlan {
        let revision = self.drafts.get(&venue.0).map_or(0, catalogue::revision);
        let stale = words.contains(&"stale");
        let slots = words[2..]
            .iter()
            .filter(|word| **word != "stale")
            .map(|word| slot_spec(words[1], word))
            .collect();
        SlotPlan {
            revision: revision ^ u64::from(stale),
            product: words[0].to_owned(),
            day: words[1].parse().unwrap(),
            release: Vec::new(),
            slots,
        }
    }
}

/// Whether a worker sends the operation. Such an operation needs no key, because orders and legs recognize a repeated
/// step by their state.
fn is_step(operation: &Operation) -> bool {
    let Operation::Order(command) = operation else {
        return false;
    };
    !matches!(
        **command,
        OrderCommand::Place(_) | OrderCommand::HoldLeg(_) | OrderCommand::SellOnAccount { .. }
    )
}

/// The id of a cash drawer (`till-1`), or `card`.
pub(crate) fn payment_from(drawer: &str) -> Payment {
    match drawer {
        "card" => Payment::Card,
        drawer => Payment::Cash {
            drawer: drawer.to_owned(),
        },
    }
}

/// `anna:counter`: name and role.
fn staff(name_and_role: &str) -> Actor {
    let (name, role) = name_and_role.split_once(':').unwrap();
    Actor {
        name: name.to_owned(),
        role: Role::ALL.iter().copied().find(|known| known.as_str() == role).unwrap(),
        address: "10.0.0.7".to_owned(),
    }
}

/// `10:00` on the scripts' day, or a complete time.
pub(crate) fn instant(text: &str) -> Timestamp {
    let text = if text.contains('T') {
        text.to_owned()
    } else {
        format!("{DAY}T{text}")
    };
    Timestamp::parse_rfc3339(&format!("{text}:00Z")).unwrap()
}

/// `general@10:00`, or a complete slot id.
pub(crate) fn slot_ref(text: &str) -> SlotRef {
    if text.contains('T') {
        return text.parse().unwrap();
    }
    let (product, time) = text.split_once('@').unwrap();
    SlotRef {
        product: product.to_owned(),
        start: instant(time),
        offset_minutes: 0,
    }
}

/// `10:00-10:15/60x10`: start and end of entry, minutes of the visit, and number of places.
fn slot_spec(day: &str, text: &str) -> SlotSpec {
    let (times, rest) = text.split_once('/').unwrap();
    let (start, end) = times.split_once('-').unwrap();
    let (visit, capacity) = rest.split_once('x').unwrap();
    let time = |text: &str| instant(&format!("{day}T{text}"));
    SlotSpec {
        start: time(start),
        end: time(end),
        occupies_until: time(start).plus_minutes(visit.parse().unwrap()),
        offset_minutes: 0,
        capacity: capacity.parse().unwrap(),
    }
}

/// `b1 web general@10:00 adult=2 child=1 / tour@11:00 adult=2`
pub(crate) fn hold_request(words: &[&str]) -> HoldRequest {
    let channel = match words[1] {
        "web" => Channel::Web,
        "kiosk" => Channel::Kiosk,
        "counter" => Channel::Counter,
        "reseller" => Channel::Reseller,
        "phone" => Channel::Phone,
        other => panic!("no channel: {other}"),
    };
    HoldRequest {
        secret: xxh3_64(words[0].as_bytes()),
        channel,
        lines: lines(&words[2..]),
    }
}

/// `slot unit=quantity unit=quantity*times / slot ...`; a unit with a claim is `unit=quantity:membership:4711`.
pub(crate) fn lines(words: &[&str]) -> Vec<LineRequest> {
    let mut lines = Vec::new();
    let mut slot = None;
    for word in words {
        // `body:` gives the command another fingerprint, as another request body would.
        if *word == "/" || word.starts_with("body:") || word.starts_with("good:") || word.starts_with("max-total:") {
            continue;
        }
        if let Some((unit, quantity)) = word.split_once('=') {
            let (quantity, claim) = match quantity.split_once(':') {
                Some((quantity, claim)) => (quantity, Some(claim.to_owned())),
                None => (quantity, None),
            };
            let (quantity, times) = quantity.split_once('*').unwrap_or((quantity, "1"));
            let line = LineRequest {
                slot: slot.clone().unwrap(),
                unit: unit.to_owned(),
                quantity: quantity.parse().unwrap(),
                claim,
            };
            lines.extend(std::iter::repeat_n(line, times.parse().unwrap()));
        } else {
            slot = Some(slot_ref(word));
        }
    }
    lines
}
