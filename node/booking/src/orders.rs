//! Orders: places at one or several venues that are paid together or not at all.
//!
//! An order is stored in the shard of its first venue, its *home*. Each of its bookings is a *leg* and is stored in the
//! shard of its own venue. No transaction spans two shards, and applying a log entry cannot call a payment provider. So
//! an order moves in steps. The log records first that a step is needed, and later its result: [`Order::instructions`]
//! says what has to be done next, a worker (a task in a router) does it, and reports the result with an [`Event`]. If
//! the worker dies, another one gets the same instructions, and every step can be repeated.
//!
//! ```text
//! order    open -> pinning -> capturing -> committed -> done
//!          open -> lapsed -> pinning                      (money that arrives late)
//!          open, lapsed, pinning, capturing -> aborting -> aborted
//! leg      held -> pinned -> finished;  held, pinned -> returned
//! ```
//!
//! Money is captured only after all legs are pinned, that is, can no longer expire. The change to `committed` alone
//! decides the sale for all legs: before it the order can abort, after it the order cannot. While it is unknown whether
//! a payment was captured, the order waits.
//!
//! Gift cards, a promo code and a payment at a counter are *debits* of the order, see `debit`. An order that is done
//! can exchange its places for others, see `exchange`, and cancel them.
//!
//! [`Order`], [`Leg`] and [`Instruction`] are pure: they access neither storage nor a clock. `tests` searches all
//! interleavings of a small world: lost answers, repeated and late requests, two concurrent payments, cancellations,
//! and a provider that refuses. The log contains [`OrderCommand`]s with [`Report`]s, the home stores an
//! [`OrderRecord`], and `rotunda-inventory` applies the commands to it.

mod command;
mod debit;
mod debit_step;
mod event;
mod exchange;
mod id;
mod instructions;
mod leg;
mod leg_step;
mod order;
mod record;
mod refund;
#[cfg(test)]
mod tests;

pub use self::command::{
    CancellationCheck, Contact, LegExchange, LegPlaces, LegQuote, LegStep, NewLeg, NewOrder, NewPayment, OrderCommand,
    Report, TaskId,
};
pub use self::debit::{Credit, Debit, DebitKind};
pub use self::event::{Event, RefundAnswer};
pub use self::exchange::{Exchange, ExchangeAnswer, ExchangeState};
pub use self::id::OrderId;
pub use self::instructions::Instruction;
pub use self::leg::{Leg, LegReply, PinAttempt};
pub use self::order::{
    Cancellation, CancellationState, LegProgress, Order, OrderLeg, OrderStatus, Payment, PaymentState,
};
pub use self::record::{
    Attention, CounterPayment, DebitSource, DueTask, ExchangeRecord, Fee, LATE_MINUTES, LegRecord, LegReplyView,
    LegView, MAX_EXTENSIONS, OrderDiscount, OrderRecord, OrderView, PaymentRecord, RefundRecord,
};
pub use self::refund::{Refund, RefundPurpose, RefundState};
