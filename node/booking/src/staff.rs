//! Queries for the pages of counter and manager, and their answers: slots with their sales, takings by period, the
//! search for bookings, and who has booked certain slots. All need at least cluster version 7.
//!
//! A query that reads bookings or journal lines examines a limited number of them, and says where to continue.

use crate::codec::wire::Wire;
use crate::command::{Channel, Visits};
use crate::ids::VenueNo;
use crate::ledger::Account;
use crate::orders::Contact;
use crate::outcome::{BookingView, DrawerView, SlotView};
use crate::query::{DayOfPayments, SalesRow};
use crate::time::{ServiceDay, Timestamp};

/// Maximum number of periods in [`StaffQuery::Takings`] and [`StaffQuery::Payments`]; later ones are left out.
pub const MAX_PERIODS: usize = 400;

/// Maximum number of drawers in one answer.
pub const MAX_DRAWERS: usize = 200;

/// A query of staff about one venue.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum StaffQuery {
    /// The slots of all products, including booked slots of products that the catalogue no longer has.
    #[wire(0)]
    Slots {
        /// First service day.
        from: ServiceDay,
        /// Last service day, inclusive.
        to: ServiceDay,
        /// Only slots with held or sold places.
        only_booked: bool,
    },
    /// Sales and payments according to the journal.
    #[wire(1)]
    Takings {
        /// Start of each period, and the end of the last one, ascending, in log time.
        bounds: Vec<Timestamp>,
        /// Only lines with a higher number. Lines never change, so a caller can add up successive answers.
        after: u64,
    },
    /// Sums over the bookings of some slots, newest bookings first.
    #[wire(2)]
    Booked {
        /// Product ids, each with the starts of its slots.
        slots: Vec<(String, Vec<Timestamp>)>,
        /// Only fill [`Booked::units`], which is faster.
        only_units: bool,
        /// `next` of the previous answer; `None` for the first.
        resume: Option<BookedPosition>,
    },
    /// Held, confirmed and cancelled bookings, newest first.
    #[wire(3)]
    Search {
        /// What the bookings must match.
        filter: BookingFilter,
        /// `next` of the previous page; `None` for the first.
        before: Option<u64>,
        /// Maximum number of bookings.
        limit: u32,
    },
    /// The bookings with these sequence numbers, in this order.
    #[wire(4)]
    Bookings {
        /// At most [`crate::query::MAX_BOOKINGS`] numbers.
        seqs: Vec<u64>,
    },
    /// The cash drawers: open ones first, then by the time of their opening, latest first.
    #[wire(5)]
    Drawers,
    /// A page of [`crate::query::Query::Sales`]. The caller adds up the pages. From cluster version 8 on.
    #[wire(80)]
    Sales {
        /// Start of the period, in log time.
        from: Timestamp,
        /// End of the period, exclusive.
        to: Timestamp,
        /// `next` of the previous page; 0 for the first.
        after: u64,
    },
    /// A page of [`crate::query::Query::Payments`]. The caller adds up the pages. From cluster version 8 on.
    #[wire(81)]
    Payments {
        /// Start of each day, and the end of the last one, in log time.
        midnights: Vec<Timestamp>,
        /// `next` of the previous page; 0 for the first.
        after: u64,
    },
}

/// Conditions for [`StaffQuery::Search`], all of which must hold.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct BookingFilter {
    /// The booking has one of these visits.
    pub visits: Option<Visits>,
    /// The hold was made in this period; its end is exclusive.
    pub made: Option<(Timestamp, Timestamp)>,
    /// The reference contains these characters; see [`crate::reference::fragment`].
    pub reference: Option<String>,
    /// The booking is the first of an order with a contact. The answer then includes the contact.
    pub with_contact: bool,
}

/// Where [`StaffQuery::Booked`] continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct BookedPosition {
    /// Only bookings with a lower sequence number are left.
    pub before: u64,
    /// Places of the slots whose bookings were found. The search ends when all are.
    pub places: u64,
}

/// The result of a [`StaffQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum StaffAnswer {
    /// Slots, in order of start and product.
    #[wire(0)]
    Slots(Vec<StaffSlot>),
    /// Takings.
    #[wire(1)]
    Takings {
        /// One element for each period.
        periods: Vec<Takings>,
        /// The value for `after` in the next query.
        through: u64,
        /// Whether the periods have further lines.
        more: bool,
    },
    /// Sums over bookings.
    #[wire(2)]
    Booked {
        /// The sums over the bookings that this query examined.
        booked: Booked,
        /// Where to continue; `None` if there are no more bookings.
        next: Option<BookedPosition>,
    },
    /// Bookings.
    #[wire(3)]
    Bookings {
        /// The bookings.
        bookings: Vec<FoundBooking>,
        /// Where the next page of a search begins; `None` if there is none.
        next: Option<u64>,
    },
    /// At most [`MAX_DRAWERS`] drawers.
    #[wire(4)]
    #[wire(14)]
    #[wire(with = crate::codec::variants::drawers)]
    Drawers(Vec<DrawerView>),
    /// Net sales in some of the period's journal lines.
    #[wire(80)]
    Sales {
        /// Currency, as an ISO 4217 code.
        currency: String,
        /// The rows, in order of product, unit and channel.
        rows: Vec<SalesRow>,
        /// Where to continue; `None` on the last page.
        next: Option<u64>,
    },
    /// Money at payment providers in some of the days' journal lines.
    #[wire(81)]
    Payments {
        /// Currency, as an ISO 4217 code.
        currency: String,
        /// One element for each day.
        days: Vec<DayOfPayments>,
        /// Where to continue; `None` on the last page.
        next: Option<u64>,
    },
}

/// A slot with the settings behind its status and capacity.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct StaffSlot {
    /// The slot.
    pub view: SlotView,
    /// Capacity according to the catalogue.
    pub planned: u32,
    /// Whether staff have set the capacity, which then overrides the catalogue's.
    pub has_own_capacity: bool,
    /// Whether staff have closed the slot.
    pub closed: bool,
    /// Whether the catalogue no longer has the slot.
    pub dropped: bool,
}

/// The sales and payments of a period. Amounts are in minor units, tax included.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct Takings {
    /// Sales by channel, in order of channel.
    pub channels: Vec<(Channel, Sold)>,
    /// Gift cards sold, less those taken back. They are no revenue, so `channels` leaves them out.
    pub gift_cards: i64,
    /// How sales and gift cards were paid, less refunds, in order of account.
    pub accounts: Vec<(Account, i64)>,
}

/// Sales through one channel.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub struct Sold {
    /// Places sold, less those taken back.
    pub places: i64,
    /// Sales less refunds.
    pub amount: i64,
    /// Refunds; not negative.
    pub refunds: i64,
}

impl Sold {
    /// Adds other sales.
    pub const fn add(&mut self, other: Self) {
        self.places = self.places.saturating_add(other.places);
        self.amount = self.amount.saturating_add(other.amount);
        self.refunds = self.refunds.saturating_add(other.refunds);
    }
}

impl Takings {
    /// Adds other takings.
    pub fn add(&mut self, other: &Self) {
        for (channel, sold) in &other.channels {
            sum_of(&mut self.channels, *channel).add(*sold);
        }
        self.gift_cards = self.gift_cards.saturating_add(other.gift_cards);
        for (account, amount) in &other.accounts {
            let sum = sum_of(&mut self.accounts, *account);
            *sum = sum.saturating_add(*amount);
        }
    }

    /// The sales of all channels.
    #[must_use]
    pub fn total(&self) -> Sold {
        let mut total = Sold::default();
        self.channels.iter().for_each(|(_, sold)| total.add(*sold));
        total
    }

    /// The amount that was paid to an account.
    #[must_use]
    pub fn paid_to(&self, account: Account) -> i64 {
        let found = self.accounts.iter().find(|(known, _)| *known == account);
        found.map_or(0, |(_, amount)| *amount)
    }
}

/// Who has booked some slots. Only the lines in these slots count.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct Booked {
    /// Confirmed bookings of which no visitor was admitted.
    pub total: Buyers,
    /// The same by channel, in order of channel.
    pub channels: Vec<(Channel, Buyers)>,
    /// The same by service day, in order of day. A booking for several days counts on each.
    pub days: Vec<(ServiceDay, Buyers)>,
    /// People in `total` whose order includes other venues.
    pub in_bundles: u64,
    /// Number of confirmed bookings of which a visitor was admitted.
    pub admitted: u64,
    /// Number of holds.
    pub holds: u64,
    /// People in these holds.
    pub held_people: u64,
    /// Confirmed quantity by product id and unit id, in order of these.
    pub units: Vec<((String, String), u64)>,
}

/// Sums over confirmed bookings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub struct Buyers {
    /// Number of bookings.
    pub bookings: u64,
    /// Number of people.
    pub people: u64,
    /// What they paid, in minor units.
    pub amount: i64,
    /// Number of bookings without a contact. One whose order has its home at another venue counts as reachable.
    pub unreachable: u64,
}

impl Buyers {
    /// Adds other bookings.
    pub const fn add(&mut self, other: Self) {
        self.bookings = self.bookings.saturating_add(other.bookings);
        self.people = self.people.saturating_add(other.people);
        self.amount = self.amount.saturating_add(other.amount);
        self.unreachable = self.unreachable.saturating_add(other.unreachable);
    }
}

impl Booked {
    /// Adds the sums over other bookings.
    pub fn add(&mut self, other: Self) {
        self.total.add(other.total);
        for (channel, buyers) in other.channels {
            sum_of(&mut self.channels, channel).add(buyers);
        }
        for (day, buyers) in other.days {
            sum_of(&mut self.days, day).add(buyers);
        }
        self.in_bundles += other.in_bundles;
        self.admitted += other.admitted;
        self.holds += other.holds;
        self.held_people += other.held_people;
        for (unit, quantity) in other.units {
            *sum_of(&mut self.units, unit) += quantity;
        }
    }
}

/// The element with this key in a sorted list, which is inserted if it is missing.
pub fn sum_of<K: Ord, V: Default>(sums: &mut Vec<(K, V)>, key: K) -> &mut V {
    let found = sums.binary_search_by(|(known, _)| known.cmp(&key));
    let position = found.unwrap_or_else(|position| {
        sums.insert(position, (key, V::default()));
        position
    });
    &mut sums[position].1
}

/// A booking with what a cashier needs to refund it.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct FoundBooking {
    /// The booking, without tickets.
    pub booking: BookingView,
    /// Number of people in the lines that were not cancelled individually.
    pub people: u64,
    /// How it was paid; `None` if it was never confirmed, or if its sale was not found in the journal.
    pub paid_by: Option<PaidBy>,
    /// The home and the sequence number of its order, if it belongs to one.
    pub order: Option<(VenueNo, u64)>,
    /// See [`BookingFilter::with_contact`].
    pub contact: Option<Contact>,
}

/// How a booking was paid.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum PaidBy {
    /// In cash, into this drawer. The first release did not record the drawer.
    #[wire(0)]
    Cash(Option<String>),
    /// At a counter's card terminal.
    #[wire(1)]
    Card,
    /// With its order.
    #[wire(2)]
    Order,
    /// The booking is free, is paid by a bill, or was paid outside of this system.
    #[wire(3)]
    Nothing,
    /// Partly in cash, and partly at a counter's card terminal (from version 4 of the rules on).
    #[wire(4)]
    Split {
        /// The drawer that received the cash.
        drawer: String,
        /// The part of the booking's total that a refund would not pay in cash.
        card: i64,
    },
}
