//! The commands of orders, as the log contains them, from version 3 of the rules on.

use super::{ExchangeAnswer, Fee, LegReply, OrderId, PaymentState, RefundAnswer};
use crate::codec::wire::Wire;
use crate::command::{HoldExtras, HoldRequest, LineRequest, Payment};
use crate::goods::GoodView;
use crate::ids::{BookingId, TicketId, VenueNo};
use crate::invoices::RecipientChange;
use crate::outcome::{LineProblem, LineView};
use crate::terms::Requester;
use crate::time::Timestamp;
use crate::vouchers::{DebitRequest, DiscountTerms, Voucher};

/// A command of an order, or of one of its legs. The command's venue is that of the order's first leg (its home), or
/// that of the leg.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum OrderCommand {
    /// Create an order and hold the places of its first leg. The outcome is the order.
    #[wire(0, since = V3)]
    Place(NewOrder),
    /// Hold the places of another leg. The outcome is the leg's booking.
    #[wire(1, since = V3)]
    HoldLeg(NewLeg),
    /// Carry out a step of a leg. Legs accept each step any number of times. The outcome is the leg.
    #[wire(2, since = V3)]
    Leg {
        /// The leg's booking.
        booking: BookingId,
        /// The step.
        step: LegStep,
    },
    /// Record what has happened to an order. If a step of its first leg is next, the same entry carries it out. The
    /// outcome is the order.
    #[wire(3, since = V3)]
    Report {
        /// The order.
        order: OrderId,
        /// Random value from the router, from which the secrets of the first leg's tickets are derived.
        nonce: u64,
        /// What has happened.
        report: Report,
    },
    /// Take over a due task, so that no other worker does for a while. The outcome is the order or the leg, or that
    /// nothing is due.
    #[wire(4, since = V3)]
    Claim {
        /// The task.
        task: TaskId,
        /// When the task was due. If that has changed, another worker has it.
        due: Timestamp,
    },
    /// A provider has news of a payment, so a worker should read the payment soon. The outcome is the order.
    #[wire(5, since = V3)]
    Wake {
        /// Sequence number of the order at its home.
        order: u64,
        /// Index of the payment.
        payment: u16,
    },
    /// Confirm a booking that is paid later, by a bill. The outcome is the booking. Routers accept this from resellers
    /// and staff.
    #[wire(6, since = V3)]
    SellOnAccount {
        /// The booking.
        booking: BookingId,
        /// Random value from the router, from which the tickets' secrets are derived.
        nonce: u64,
    },
    /// Staff confirm that the buyer has the money of a refund that the provider could not or must not pay. The outcome
    /// is the order.
    #[wire(8, since = V3)]
    SettleRefund {
        /// Sequence number of the order at its home.
        order: u64,
        /// Index of the refund.
        refund: u16,
    },
    /// Forget the order's e-mail address. The outcome is the order.
    #[wire(7, since = V3)]
    EraseContact {
        /// Sequence number of the order at its home.
        order: u64,
    },
    /// Replace the order's contact by the same one, encrypted with a newer key of the operator. A contact that was
    /// erased stays erased. The outcome is the order.
    #[wire(9, since = V3)]
    RekeyContact {
        /// Sequence number of the order at its home.
        order: u64,
        /// The contact.
        contact: Contact,
    },
    /// Change the recipient of the invoices of a booking, or of the order that has this booking as its first. The
    /// outcome is the booking.
    #[wire(30, since = V3)]
    Recipient {
        /// The booking's sequence number. The router has authorized the caller.
        booking: u64,
        /// The change.
        change: RecipientChange,
    },
    /// Take or return a debit of an order. The command's venue is that of the voucher, and the outcome is the debit.
    #[wire(20, since = V3)]
    Debit(DebitRequest),
    /// Set or replace the order's contact. The outcome is the order.
    #[wire(10, since = V3)]
    SetContact {
        /// The order.
        order: OrderId,
        /// The contact.
        contact: Contact,
    },
    /// Like `SetContact`, but changes nothing if the contact was set or erased since the router read it. So a late copy
    /// is harmless, and the command needs no key, whose reply would be stored permanently.
    #[wire(15, since = V4)]
    ReplaceContact {
        /// The order.
        order: OrderId,
        /// The contact.
        contact: Contact,
        /// `revision` of [`Answer::ContactRevision`](crate::query::Answer::ContactRevision).
        revision: u64,
    },
}

impl OrderCommand {
    /// The command's name in the audit log, such as `place_order`.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Place(_) => "place_order",
            Self::HoldLeg(_) => "hold_leg",
            Self::Leg { .. } => "change_leg",
            Self::Report { .. } => "update_order",
            Self::Claim { .. } => "claim_task",
            Self::Wake { .. } => "read_payment",
            Self::SellOnAccount { .. } => "sell_on_account",
            Self::SettleRefund { .. } => "settle_refund",
            Self::EraseContact { .. } => "erase_contact",
            Self::RekeyContact { .. } => "rekey_contact",
            Self::Recipient { .. } => "change_recipient",
            Self::Debit(_) => "debit_voucher",
            Self::SetContact { .. } | Self::ReplaceContact { .. } => "set_contact",
        }
    }
}

/// An order to create.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct NewOrder {
    /// Becomes part of the order's id.
    pub secret: u64,
    /// The places of the first leg.
    pub places: LegPlaces,
    /// The venues of the other legs.
    pub others: Vec<VenueNo>,
    /// The buyer's e-mail address, encrypted.
    pub contact: Option<Contact>,
}

/// Another leg of an order.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct NewLeg {
    /// The order.
    pub order: OrderId,
    /// Index of the leg.
    pub leg: u16,
    /// The order's currency. A venue with another one refuses.
    pub currency: String,
    /// When the order expires.
    pub until: Timestamp,
    /// The places.
    pub places: LegPlaces,
}

/// The places of a leg.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LegPlaces {
    /// The places. The units are those of the bundle, if there is one.
    pub hold: HoldRequest,
    /// The goods, which only the first leg of an order has.
    pub extras: Option<Box<HoldExtras>>,
    /// Id of the bundle that the places belong to.
    pub bundle: Option<String>,
}

/// A step of a leg.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum LegStep {
    /// Make the places safe from expiry. If they have expired, take them again if they are free.
    #[wire(0, since = V3)]
    Pin,
    /// Confirm the booking and issue the tickets.
    #[wire(1, since = V3)]
    Finish {
        /// Random value from the router, from which the tickets' secrets are derived.
        nonce: u64,
        /// What a promo code takes off each line, in minor units; empty without one.
        discounts: Vec<i64>,
    },
    /// Free the places.
    #[wire(2, since = V3)]
    Return,
    /// Cancel lines of the confirmed booking.
    #[wire(3, since = V3)]
    Cancel {
        /// Index of the cancellation in the order.
        cancellation: u16,
        /// The lines; empty for all remaining ones.
        lines: Vec<u16>,
        /// See [`Cancellation::overruled`](super::Cancellation::overruled).
        #[wire(added = 128)]
        overruled: Option<Vec<TicketId>>,
        /// Whether staff cancel them. They may cancel a recent sale after its slot has begun.
        by_staff: bool,
    },
    /// Exchange the places of the confirmed booking for others.
    #[wire(5, since = V3)]
    Exchange(LegExchange),
    /// The order knows of this many cancellations that the venue made by itself.
    #[wire(4, since = V3)]
    Acknowledge {
        /// Number of cancellations.
        cancellations: u16,
    },
    /// Hold the places at least until this time. If they have expired, take them again, or refuse.
    #[wire(6, since = V3)]
    Extend {
        /// The new deadline. A leg with a later one keeps it.
        until: Timestamp,
    },
    /// Check an exchange and compute its difference in price. Changes nothing.
    #[wire(7, since = V3)]
    Quote(LegQuote),
    /// Check a cancellation and compute what its lines have cost. Changes nothing.
    #[wire(8, since = V4)]
    CheckCancel {
        /// The lines; empty for all remaining ones.
        lines: Vec<u16>,
        /// Who cancels them.
        by: Requester,
    },
}

/// An exchange of a leg's places that the buyer considers.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LegQuote {
    /// The new places.
    pub lines: Vec<LineRequest>,
    /// Who asks.
    #[wire(added = 128)]
    pub by: Requester,
    /// See [`LegExchange::keeps_prices`].
    pub keeps_prices: bool,
    /// See [`LegExchange::discounted`].
    pub discounted: Vec<Timestamp>,
    /// The hold of an unpaid exchange that this one would replace. Its places count as free.
    pub held: Option<BookingId>,
}

/// An exchange of a leg's places.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LegExchange {
    /// Index of the exchange in the order. A leg ignores requests for exchanges that are older than its last one.
    pub exchange: u16,
    /// Random value from the router that identifies the exchange, and from which the secrets of its tickets are
    /// derived.
    pub nonce: u64,
    /// The new places.
    pub lines: Vec<LineRequest>,
    /// Who has requested the exchange.
    #[wire(added = 128)]
    pub by: Requester,
    /// Whether the new places have the prices of the old ones, as in a bundle. They must then be for the same tickets.
    pub keeps_prices: bool,
    /// Starts of the new slots that the order's promo code includes. Only their tickets get a discount.
    /// If the code takes off a share, its negated basis points follow. No slot has such a start, so rules before version
    /// 4 ignore it, and workers need not know the cluster's version.
    pub discounted: Vec<Timestamp>,
    /// What the buyer has paid for the exchange, in minor units.
    pub paid: i64,
    /// A leg that holds the new places while the buyer pays. The exchange returns it.
    pub held: Option<BookingId>,
    /// Number of cancellations that the order has had so far. If a request for one of them arrives after the exchange,
    /// the leg ignores it, because the numbers of lines mean other places then.
    pub cancellations: u16,
}

/// Something that happened to an order, as the log records it: an [`Event`](super::Event) together with the data that
/// the order only stores, such as the provider's ids.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Report {
    /// Another venue holds the places of its leg.
    #[wire(0, since = V3)]
    LegHeld {
        /// Index of the leg.
        leg: u16,
        /// The booking.
        booking: BookingId,
        /// Its total in minor units.
        total: i64,
        /// Its lines.
        lines: Vec<LineView>,
    },
    /// The hold of another venue has booking fees, which the order shows. It precedes [`Report::LegHeld`], whose total
    /// includes them.
    #[wire(120, since = V4)]
    FeesHeld {
        /// Index of the leg.
        leg: u16,
        /// The fees, merged.
        fees: Vec<GoodView>,
    },
    /// The buyer needs more time to pay: the time starts again. The other legs are extended before this report
    /// ([`LegStep::Extend`]), so an order never outlasts their holds, wherever a router stops.
    #[wire(19, since = V3)]
    Extended {
        /// Until when all other legs hold their places. It limits the new deadline of an order that has other legs.
        legs_until: Timestamp,
    },
    /// The buyer begins to pay.
    #[wire(1, since = V3)]
    PaymentRequested(NewPayment),
    /// The provider has created a payment.
    #[wire(2, since = V3)]
    PaymentCreated {
        /// Index of the payment.
        payment: u16,
        /// The provider's id of the payment.
        provider_id: String,
        /// The page where the buyer pays.
        redirect_url: Option<String>,
    },
    /// A payment was read at its provider.
    #[wire(3, since = V3)]
    PaymentRead {
        /// Index of the payment.
        payment: u16,
        /// Its state.
        state: PaymentState,
        /// The amount that is authorised or captured, in minor units.
        amount: i64,
        /// The provider's id of the transaction that moves the money.
        transaction_id: Option<String>,
        /// Whether the buyer disputes the payment at the bank.
        is_disputed: bool,
        /// [`OrderRecord::news_count`](super::OrderRecord::news_count) when the payment was read.
        news_count: u32,
        /// The fees that the provider has named.
        fees: Vec<Fee>,
    },
    /// The provider's statement has a fee for a payment, or for one of its refunds or disputes.
    #[wire(18, since = V3)]
    FeeCharged {
        /// Index of the payment.
        payment: u16,
        /// The fee.
        fee: Fee,
    },
    /// The provider refused to create a payment, and will always refuse.
    #[wire(14, since = V3)]
    PaymentRefused {
        /// Index of the payment.
        payment: u16,
    },
    /// The provider refused to capture a payment, and will always refuse.
    #[wire(4, since = V3)]
    CaptureDeclined {
        /// Index of the payment.
        payment: u16,
    },
    /// The provider has stored an error for a request about a payment, and a read has shown that nothing was done. The
    /// next request needs another idempotency key.
    #[wire(5, since = V3)]
    PaymentRoundEnded {
        /// Index of the payment.
        payment: u16,
        /// The round that ended, see [`PaymentRecord::round`](super::PaymentRecord::round).
        round: u16,
    },
    /// The buyer confirms an order with nothing left to pay.
    #[wire(6, since = V3)]
    ConfirmedFree,
    /// The buyer enters a gift card or a promo code. One that the order has already is ignored.
    #[wire(20, since = V3)]
    VoucherEntered(Voucher),
    /// The buyer takes a gift card or the promo code off an open order. Payments that were begun no longer count.
    #[wire(25, since = V4)]
    VoucherRemoved {
        /// Index of the debit.
        debit: u16,
        /// For a promo code: the tax of each line of each leg without the discount, which only the legs know.
        taxes: Vec<Vec<i64>>,
    },
    /// A voucher's venue has answered a debit.
    #[wire(21, since = V3)]
    DebitTaken {
        /// Index of the debit.
        debit: u16,
        /// What it took; 0 if the venue refused.
        taken: i64,
        /// The terms of a promo code.
        terms: Option<DiscountTerms>,
    },
    /// A voucher's venue has returned credits of a debit.
    #[wire(22, since = V3)]
    DebitReturned {
        /// Index of the debit.
        debit: u16,
        /// What it has returned altogether.
        total: i64,
    },
    /// Staff have taken what is due for the order or its exchange, at a counter of the order's home. Routers accept this
    /// only from staff.
    #[wire(23, since = V3)]
    PaidAtCounter(Payment),
    /// Staff will pay further refunds of a payment at the counter in this way.
    #[wire(24, since = V3)]
    RefundAtCounter(Payment),
    /// A venue answered a step of its leg.
    #[wire(7, since = V3)]
    LegAnswered {
        /// Index of the leg.
        leg: u16,
        /// The answer.
        reply: LegReply,
    },
    /// The buyer releases the order.
    #[wire(8, since = V3)]
    Released,
    /// The buyer or the staff cancel legs, or some of their lines.
    #[wire(9, since = V3)]
    CancellationRequested {
        /// For each leg its index and the lines; no lines stand for all remaining ones.
        legs: Vec<(u16, Vec<u16>)>,
    },
    /// Like [`Report::CancellationRequested`], after the router has checked it at all legs.
    #[wire(26, since = V4)]
    CancellationChecked {
        /// See [`Report::CancellationRequested`].
        legs: Vec<(u16, Vec<u16>)>,
        /// How staff pay out what was paid at a counter. A drawer that cannot pay refuses the cancellation.
        refund_by: Option<Payment>,
        /// The result of the check.
        check: CancellationCheck,
    },
    /// The buyer or the staff exchange the places of a leg.
    #[wire(15, since = V3)]
    ExchangeRequested {
        /// Index of the leg.
        leg: u16,
        /// The new places.
        lines: Vec<LineRequest>,
    },
    /// The venue of an exchange holds the new places while the buyer pays the difference in price.
    #[wire(16, since = V3)]
    ExchangeHeld {
        /// Index of the exchange.
        exchange: u16,
        /// The hold.
        booking: BookingId,
    },
    /// A venue answered an exchange.
    #[wire(17, since = V3)]
    ExchangeAnswered {
        /// Index of the exchange.
        exchange: u16,
        /// What the buyer had paid for it when the venue answered, in minor units.
        paid: i64,
        /// The answer.
        answer: ExchangeAnswer,
        /// Number of lines that the leg has now.
        lines: u16,
    },
    /// A venue has cancelled the lines of a cancellation.
    #[wire(10, since = V3)]
    LegCancelled {
        /// Index of the cancellation.
        cancellation: u16,
        /// What the lines had cost, in minor units.
        worth: i64,
    },
    /// A venue refused a cancellation.
    #[wire(11, since = V3)]
    CancellationRefused {
        /// Index of the cancellation.
        cancellation: u16,
    },
    /// A venue has cancelled visits by itself.
    #[wire(12, since = V3)]
    VenueCancelled {
        /// Index of the leg.
        leg: u16,
        /// The number that the leg gave this cancellation, from 0.
        number: u16,
        /// What the cancelled lines had cost, in minor units.
        worth: i64,
    },
    /// The provider answered a refund.
    #[wire(13, since = V3)]
    RefundAnswered {
        /// Index of the refund.
        refund: u16,
        /// The refund's [round](super::Refund::round) when the request was sent.
        round: u16,
        /// The answer.
        answer: RefundAnswer,
        /// The provider's id of the refund.
        provider_id: Option<String>,
    },
}

impl Report {
    /// The legs and lines whose cancellation this report requests.
    #[must_use]
    pub fn cancelled_legs(&self) -> Option<&[(u16, Vec<u16>)]> {
        match self {
            Self::CancellationRequested { legs } | Self::CancellationChecked { legs, .. } => Some(legs),
            _ => None,
        }
    }
}

/// What the legs have answered to [`LegStep::CheckCancel`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum CancellationCheck {
    /// All would cancel, and the lines have cost this much, in minor units.
    #[wire(0, since = V4)]
    Refunds(i64),
    /// One would refuse, so the order refuses with its reason. The request goes to the order nevertheless, because it
    /// may be the retry of one that the order has accepted.
    #[wire(1, since = V4)]
    Refused {
        /// Number of the [`RefusalCode`](crate::outcome::RefusalCode).
        code: u8,
        /// The explanation.
        detail: String,
        /// Problems of single lines, by their numbers in the order.
        lines: Vec<LineProblem>,
    },
}

/// A payment that the buyer begins.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct NewPayment {
    /// Name of the provider in the routers' settings.
    pub provider: String,
    /// Where the buyer's browser goes after the payment. It must not contain the order's id, because the provider
    /// stores it. Workers replace the placeholder for a return code, see `rotunda_payments::return_code`.
    pub return_url: String,
    /// Whether the buyer pays in a form of the provider on the shop's own page, instead of the provider's page.
    pub own_form: bool,
}

/// A task of a venue: an order or a leg with something left to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub enum TaskId {
    /// An order, by its sequence number at its home.
    #[wire(0, since = V3)]
    Order(u64),
    /// A leg, by the sequence number of its booking.
    #[wire(1, since = V3)]
    Leg(u64),
}

/// A buyer's e-mail address and language. Routers encrypt them before they reach the log, so nodes cannot read them.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Contact {
    /// The address and language, encrypted with a random key of this order.
    pub sealed: Vec<u8>,
    /// The random key, encrypted with a key of the operator. Reading the address takes both, so erasing either of them
    /// erases the address.
    pub wrapped_key: Vec<u8>,
    /// Number of the operator's key.
    pub key_number: u32,
}
