//! The end of a walk for its orders: everything arrives, enough time passes, and each order is checked.

use std::ops::ControlFlow;

use rotunda_booking::command::Operation;
use rotunda_booking::ids::BookingId;
use rotunda_booking::ledger::Account;
use rotunda_booking::orders::{
    CancellationState, DebitKind, DebitSource, DueTask, ExchangeState, Order, OrderCommand, OrderRecord, OrderStatus,
    Refund, RefundPurpose, Report,
};
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::time::{MINUTE, Timestamp};

use crate::keys::{Key, Table, venue_of};
use crate::ledger::JournalEntry;
use crate::rows::ReadRows;
use crate::tests::audit::bookings;
use crate::tests::walks::museum::requests;
use crate::tests::walks::{OTHER, VENUE, Walk};
use crate::values::decode_row;

/// Maximum number of rounds in which all orders must settle. In each round, the commands under way arrive, or time
/// passes until the next task is due.
const MAX_ROUNDS: usize = 400;

/// Something that a settled order has gone through.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::tests::walks) enum Ending {
    Done,
    Aborted,
    UnusedPaymentRefunded,
    Cancelled,
    CancelledByVenue,
    CancellationRefused,
    /// For places that cost the same or less.
    Exchanged,
    /// For places that cost more.
    ExchangePaid,
    /// The venue refused, or the buyer did not pay.
    ExchangeVoid,
    /// At two venues, to a later deadline.
    Extended,
    /// Done, and a gift card has paid a part.
    GiftCardSpent,
    Discounted,
    PaidAtCounter,
    /// Aborted after it had taken from a gift card.
    GiftCardReturned,
}

impl Ending {
    pub(in crate::tests::walks) const ALL: [Self; 14] = [
        Self::Done,
        Self::Aborted,
        Self::UnusedPaymentRefunded,
        Self::Cancelled,
        Self::CancelledByVenue,
        Self::CancellationRefused,
        Self::Exchanged,
        Self::ExchangePaid,
        Self::ExchangeVoid,
        Self::Extended,
        Self::GiftCardSpent,
        Self::Discounted,
        Self::PaidAtCounter,
        Self::GiftCardReturned,
    ];

    fn of(order: &Order) -> Vec<Self> {
        let mut reached = vec![match order.status {
            OrderStatus::Done => Self::Done,
            _ => Self::Aborted,
        }];
        let is_unused = |refund: &Refund| matches!(refund.purpose, RefundPurpose::Unused(_));
        if order.refunds.iter().any(is_unused) {
            reached.push(Self::UnusedPaymentRefunded);
        }
        reached.extend(order.exchanges.iter().map(|exchange| match exchange.state {
            ExchangeState::Done if exchange.paid_by.is_some() => Self::ExchangePaid,
            ExchangeState::Done => Self::Exchanged,
            _ => Self::ExchangeVoid,
        }));
        let taken = order.debits.iter().filter(|debit| debit.taken > Some(0));
        reached.extend(taken.filter_map(|debit| match (debit.kind, order.status) {
            (DebitKind::GiftCard, OrderStatus::Done) => Some(Self::GiftCardSpent),
            (DebitKind::GiftCard, _) => Some(Self::GiftCardReturned),
            (DebitKind::PromoCode, OrderStatus::Done) => order.has_discount().then_some(Self::Discounted),
            (DebitKind::Counter, OrderStatus::Done) => Some(Self::PaidAtCounter),
            _ => None,
        }));
        let cancellations = order.cancellations.iter();
        reached.extend(
            cancellations
                .filter(|_| order.status == OrderStatus::Done)
                .map(|cancellation| match cancellation.state {
                    _ if cancellation.by_venue.is_some() => Self::CancelledByVenue,
                    CancellationState::Void => Self::CancellationRefused,
                    _ => Self::Cancelled,
                }),
        );
        reached
    }
}

impl Walk {
    /// Lets everything arrive and enough time pass, and checks that each order has all its tickets or none.
    pub(in crate::tests::walks) fn settle_orders(&mut self) {
        self.end(false);
        self.orders.is_over = true;
        if self.orders.ids.is_empty() {
            return;
        }
        let mut has_expired = false;
        for _ in 0..MAX_ROUNDS {
            if !self.orders.under_way.is_empty() {
                let arriving = std::mem::take(&mut self.orders.under_way);
                self.pending.extend(arriving);
                self.end(false);
                continue;
            }
            // Only tasks lead a worker to an order, so an order without a task must have ended.
            let tasks = self.tasks(Timestamp(i64::MAX - 1));
            let Some(next) = tasks.iter().map(|task| task.due).min() else {
                if has_expired {
                    return self.check_orders();
                }
                // A leg whose hold arrived after its order had ended expires by itself. Tours may be cancelled, which
                // gives workers new tasks.
                has_expired = true;
                self.expire_after_an_hour();
                continue;
            };
            let now = self.now.max(next.0 + MINUTE);
            self.now = now;
            for DueTask { venue, task, due } in tasks.into_iter().filter(|task| task.due.0 <= now) {
                self.send(venue, OrderCommand::Claim { task, due });
            }
        }
        panic!("the orders do not settle: {:?}", self.tasks(Timestamp(i64::MAX - 1)));
    }

    fn expire_after_an_hour(&mut self) {
        self.now += 60 * MINUTE;
        for venue in [VENUE, OTHER] {
            let command = self.new_command(venue, Operation::Expire { limit: 1_000 });
            self.pending.push(command);
            self.end(false);
        }
    }

    fn check_orders(&mut self) {
        let legs: Vec<_> = bookings(&self.first.rows)
            .into_iter()
            .filter_map(|(.., booking)| Some((booking.order.clone()?, booking)))
            .collect();
        for id in self.orders.ids.clone() {
            let record = self.order(id);
            let status = record.state.status;
            self.orders.reached.extend(Ending::of(&record.state));
            assert!(matches!(status, OrderStatus::Done | OrderStatus::Aborted), "{record:?}");
            let mut worth = 0;
            for (link, booking) in legs.iter().filter(|(link, _)| link.order == id) {
                assert_ne!(booking.status, BookingStatus::Held, "leg {} of {record:?}", link.leg);
                let has_tickets = booking.confirmed_at.is_some();
                assert_eq!(
                    has_tickets,
                    status == OrderStatus::Done,
                    "leg {} of {record:?}",
                    link.leg
                );
                if booking.status == BookingStatus::Confirmed {
                    worth += booking.total();
                } else if has_tickets {
                    worth += booking.kept_fees();
                }
            }
            let payments = self.orders.payments.range((id, 0)..=(id, u16::MAX));
            let (mut kept, mut failed) = (0, 0);
            for (_, payment) in payments {
                assert!(payment.state.is_final(), "{record:?}");
                kept += payment.kept();
                failed += payment.has_failed();
            }
            let [cards, counter] = [DebitKind::GiftCard, DebitKind::Counter].map(|kind| record.state.kept_of(kind));
            assert_eq!(
                kept + cards + counter,
                worth,
                "the buyer has paid for the valid tickets: {record:?}"
            );
            let owed = record.debits.iter().map(|source| match source {
                DebitSource::Counter(payment) => payment.owed,
                DebitSource::Voucher(_) => 0,
            });
            let owed: i64 = owed.sum();
            let balance = |account| self.balance(&record, account);
            assert_eq!(balance(Account::Clearing), 0, "{record:?}");
            assert_eq!(balance(Account::Provider), kept + failed, "{record:?}");
            assert_eq!(
                balance(Account::Cash) + balance(Account::Card),
                counter + owed,
                "{record:?}"
            );
            assert_eq!(balance(Account::Takings), -failed - owed, "{record:?}");
        }
    }

    /// The sum of an order's postings to an account, at all venues.
    fn balance(&self, record: &OrderRecord, account: Account) -> i64 {
        let mut sum = 0;
        let (from, to) = (Key::table_start(Table::Ledger), Key::table_end(Table::Ledger));
        self.first
            .rows
            .scan(&from, &to, &mut |key, value| {
                let entry: JournalEntry = decode_row(key, value).unwrap();
                let at = (venue_of(key), entry.booking);
                let mut legs = record.legs.iter().filter_map(|leg| leg.booking);
                if legs.any(|leg| (Some(leg.venue), leg.seq) == at) {
                    let postings = entry.postings.iter().filter(|posting| posting.account == account);
                    sum += postings.map(|posting| posting.amount).sum::<i64>();
                }
                ControlFlow::Continue(())
            })
            .unwrap();
        sum
    }

    /// Exchanges tickets of all orders: for more tickets, which cost more, for fewer, or for so many that the slot is
    /// full.
    pub(in crate::tests::walks) fn exchange_orders(&mut self) {
        for (choice, id) in self.orders.ids.clone().into_iter().enumerate() {
            let record = self.order(id);
            if record.state.status == OrderStatus::Done {
                let quantity = [2, 1, 9][choice % 3];
                let lines = requests(&[((choice % 6) as u8, 0, quantity)]);
                let leg = (choice % record.legs.len()) as u16;
                self.report(id, Report::ExchangeRequested { leg, lines });
            }
        }
        self.settle_orders();
    }

    /// The remaining slot lines of a leg with goods. Empty, which stands for all lines, if it has no goods.
    fn slot_lines_beside_goods(&self, booking: BookingId) -> Vec<u16> {
        let view = self.leg_booking(booking);
        let lines = (0..)
            .zip(&view.lines)
            .filter(|(_, line)| !line.cancelled && !view.goods.is_empty());
        lines.map(|(number, _)| number).collect()
    }

    /// Cancels all tickets of all orders. Some venues cancel a visit at the same moment, and some buyers request the
    /// cancellation twice.
    pub(in crate::tests::walks) fn cancel_orders(&mut self) {
        for (choice, id) in self.orders.ids.clone().into_iter().enumerate() {
            let record = self.order(id);
            if record.state.status == OrderStatus::Done {
                if id.seq.is_multiple_of(3) {
                    self.cancel_visit(choice);
                }
                let legs = (0u16..).zip(record.legs.iter().filter_map(|leg| leg.booking));
                let legs: Vec<_> = legs
                    .map(|(leg, booking)| (leg, self.slot_lines_beside_goods(booking)))
                    .collect();
                for _ in 0..1 + id.seq % 2 {
                    let legs = legs.clone();
                    self.report(id, Report::CancellationRequested { legs });
                }
            }
        }
        self.settle_orders();
    }
}
