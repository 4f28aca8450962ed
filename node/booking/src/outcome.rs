//! Results of commands. A refusal is an outcome like a success: it is replicated, stored, and repeated to retries.
//!
//! Log time, which the results contain, is the clock that all replicas share: the newest timestamp of a log entry so
//! far.

use crate::admission::AdmissionView;
use crate::codec::wire::Wire;
use crate::command::Channel;
use crate::goods::GoodView;
use crate::ids::{BookingId, SlotRef, TicketId};
use crate::limits::SlotLimits;
use crate::orders::{LegView, OrderView};
use crate::owed::OwedOutcome;
use crate::passes::PassOutcome;
use crate::pricing::Choice;
use crate::relay::RelayOutcome;
use crate::terms::ProductTerms;
use crate::ticket_key::TicketKeyView;
use crate::time::Timestamp;
use crate::vouchers::VoucherOutcome;

/// The reply to one command.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Reply {
    /// Log index of the entry that applied the command; for a replay, of the original entry.
    pub index: u64,
    /// Whether this is the stored reply of an earlier entry.
    pub replayed: bool,
    /// The outcome.
    pub outcome: Outcome,
}

/// The outcome of a command.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Outcome {
    /// The booking after the command.
    #[wire(0)]
    Booking(BookingView),
    /// The command was refused and changed nothing.
    #[wire(1)]
    Refused(Refusal),
    /// The catalogue was imported.
    #[wire(2)]
    Imported {
        /// Revision of the current definition.
        revision: u64,
        /// False if the venue had this definition already.
        changed: bool,
    },
    /// The slots of a day were set.
    #[wire(3)]
    SlotsSet {
        /// Slots added.
        added: u32,
        /// Unsold slots removed, because the plan does not contain them.
        removed: u32,
        /// Slots that the plan does not contain but that have sales: kept, and closed to further sales.
        kept: u32,
    },
    /// The slot after the change.
    #[wire(4)]
    SlotChanged(SlotView),
    /// Holds were expired, and tours with too few visitors were cancelled.
    #[wire(5)]
    Expired {
        /// Number of holds that ended, and of bookings that lost a cancelled tour.
        count: u32,
        /// Whether more holds or tours may be due. The command stops when it has ended as many as its limit permits,
        /// and also after examining a certain number of deadlines, since many of them may belong to bookings that were
        /// confirmed or released.
        more: bool,
    },
    /// A booking was exchanged for other places.
    #[wire(6)]
    Rebooked {
        /// The booking with its new lines and tickets.
        booking: BookingView,
        /// Difference in price, in minor units: positive if the buyer owes money, negative for a refund.
        difference: i64,
    },
    /// The verdict on a scan.
    #[wire(7)]
    Admission(AdmissionView),
    /// Offline scans were merged.
    #[wire(8)]
    Merged {
        /// The current verdict on each uploaded scan, in the order of the upload.
        scans: Vec<AdmissionView>,
        /// All scans of these tickets that are not accepted, whether from this upload or earlier.
        conflicts: Vec<AdmissionView>,
    },
    /// The venue's keys after a change.
    #[wire(9)]
    TicketKeys(Vec<TicketKeyView>),
    /// The cash drawer after a change.
    #[wire(10)]
    #[wire(12)]
    #[wire(13)]
    #[wire(with = crate::codec::variants::drawer)]
    Drawer(DrawerView),
    /// Visits were cancelled.
    #[wire(20)]
    VisitsCancelled {
        /// Confirmed bookings that were cancelled, wholly or in part.
        cancelled: u32,
        /// Holds that were ended.
        released: u32,
        /// Bookings left unchanged because a visitor had been admitted.
        admitted: u32,
        /// Total refund, in minor units.
        refunded: i64,
    },
    /// The result of one step of a probe; see [`crate::command::Probe`].
    #[wire(11)]
    Probed {
        /// Whether the prober holds a place.
        held: bool,
    },
    /// The order after the command.
    #[wire(30)]
    Order(Box<OrderView>),
    /// The leg after the command.
    #[wire(31)]
    Leg(Box<LegView>),
    /// The task is not due, because another worker took it over, or nothing is left to do.
    #[wire(32)]
    NothingDue,
    /// Names and answers were stored, erased or rekeyed.
    #[wire(136)]
    AnswersChanged,
    /// The result of a command about sinks, subscriptions or templates.
    #[wire(40)]
    Relay(Box<RelayOutcome>),
    /// A gift card, a promo code, or an order's debit of one.
    #[wire(50)]
    Voucher(Box<VoucherOutcome>),
    /// The result of a command about a pass.
    #[wire(144)]
    Pass(PassOutcome),
    /// The result of a command about owed amounts.
    #[wire(51)]
    Owed(OwedOutcome),
}

/// A cash drawer, as returned to clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DrawerView {
    /// Id of the drawer.
    pub drawer: String,
    /// Currency, as an ISO 4217 code.
    pub currency: String,
    /// Log time at which the drawer was opened.
    pub opened_at: Timestamp,
    /// Log time at which the drawer was closed; `None` while it is open.
    pub closed_at: Option<Timestamp>,
    /// Cash at opening, in minor units.
    pub float: i64,
    /// Cash received since opening.
    pub sales: i64,
    /// Cash refunded since opening, for cancelled and exchanged sales.
    pub given_back: i64,
    /// Cash put in without a sale since opening, less what was taken out.
    pub moved: i64,
    /// Number of bookings paid into it.
    pub bookings: u64,
    /// Cash counted at closing; `None` while the drawer is open.
    pub counted: Option<i64>,
}

/// A booking, as returned to clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BookingView {
    /// Id of the booking.
    pub id: BookingId,
    /// The short reference that visitors see, such as `TIDES-7QK2-M9`.
    pub reference: String,
    /// State of the booking.
    pub status: BookingStatus,
    /// Venue id.
    pub venue: String,
    /// The sales channel.
    pub channel: Channel,
    /// Currency, as an ISO 4217 code.
    pub currency: String,
    /// The terms of those products that have any.
    pub terms: Vec<ProductTerms>,
    /// The slot lines, in the order of the request. Empty if the booking has only goods.
    pub lines: Vec<LineView>,
    /// Items, donations and gift cards, in the order of the request, and then the fees.
    pub goods: Vec<GoodView>,
    /// Total of the lines and goods that were not cancelled individually, in minor units.
    pub total: i64,
    /// Log time of the hold.
    pub created_at: Timestamp,
    /// Deadline of the hold; `None` unless the booking is held.
    pub expires_at: Option<Timestamp>,
    /// Log time at which the booking was confirmed; `None` if it never was.
    pub confirmed_at: Option<Timestamp>,
    /// Log time at which the booking was released, expired or cancelled; `None` before that.
    pub ended_at: Option<Timestamp>,
    /// UTC offset of the venue at the first line's slot, or without lines at the time of the hold, in minutes; clients
    /// show all times with it.
    pub offset_minutes: i16,
    /// One ticket per person; empty before the booking is confirmed.
    pub tickets: Vec<TicketView>,
}

impl BookingView {
    /// Removes the codes of gift cards and the tickets of passes, for a view that goes to somebody who has not presented
    /// the booking's id.
    pub fn hide_gift_cards(&mut self) {
        for good in &mut self.goods {
            good.gift_card = None;
            good.pass = None;
        }
    }
}

/// One line of a booking, priced.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LineView {
    /// The slot.
    pub slot: SlotRef,
    /// Id of the unit (ticket type).
    pub unit: String,
    /// Quantity.
    pub quantity: u32,
    /// Price in minor units, tax included.
    pub unit_price: i64,
    /// Tax contained in `total`, in minor units.
    pub tax: i64,
    /// `quantity x unit_price`.
    pub total: i64,
    /// Persons and price of each ticket, as far as the unit lets the buyer choose them.
    #[wire(added = 120)]
    pub choice: Choice,
    /// The line was cancelled individually: its places are free again, and it does not count towards the booking's
    /// total.
    pub cancelled: bool,
}

/// A ticket, as returned to clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TicketView {
    /// Id of the ticket.
    pub id: TicketId,
    /// Serial within the venue. Tickets issued later have higher ones, with gaps.
    pub serial: u64,
    /// Id of the unit (ticket type).
    pub unit: String,
    /// The slot.
    pub slot: SlotRef,
    /// State of the ticket.
    pub status: TicketStatus,
}

/// States of a booking.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum BookingStatus {
    /// Places are taken until `expires_at`.
    Held = 0,
    /// The booking is confirmed.
    Confirmed = 1,
    /// The hold ran out.
    Expired = 2,
    /// The hold was released.
    Released = 3,
    /// Confirmed, then cancelled.
    Cancelled = 4,
    /// Confirmed, and all visitors have been admitted. Never stored: queries derive it from the scans.
    Redeemed = 5,
}

/// States of a ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum TicketStatus {
    /// Admits its holder.
    #[wire(since = V1)]
    Valid = 0,
    /// Cancelled or exchanged; does not admit.
    #[wire(since = V1)]
    Void = 1,
    /// The visitor is in the building.
    #[wire(since = V1)]
    Inside = 2,
    /// The visitor has left and may come back.
    #[wire(since = V1)]
    Outside = 3,
    /// The visitor has left and may not come back.
    #[wire(since = V1)]
    Used = 4,
    /// The slot is over and nobody used the ticket.
    #[wire(since = V1)]
    NoShow = 5,
}

/// A slot, as returned to clients.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct SlotView {
    /// The state of the product's notice, release and kept places, if it has any. `status` and `vacancies` ignore
    /// them; [`SlotView::for_channel`] applies them.
    #[wire(added = 112)]
    pub limits: Option<Box<SlotLimits>>,
    /// The slot.
    pub slot: SlotRef,
    /// End of the time for entry.
    pub end: Timestamp,
    /// Service day.
    pub day: crate::time::ServiceDay,
    /// Sales status.
    pub status: SlotStatus,
    /// Number of places.
    pub capacity: u32,
    /// Number of places held.
    pub held: u32,
    /// Number of places sold.
    pub confirmed: u32,
    /// Places that can still be booked, considering the slot, the building and the guides.
    pub vacancies: u32,
}

/// Sales status of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum SlotStatus {
    /// Places are available.
    Available = 0,
    /// Less than a fifth of the capacity is left.
    Limited = 1,
    /// No place is left.
    SoldOut = 2,
    /// Closed by staff, no longer in the catalogue, past, or a tour that was cancelled for too few visitors.
    Closed = 3,
    /// Sales have not begun.
    NotOnSale = 4,
}

/// Why a command was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// Machine-readable code.
    pub code: RefusalCode,
    /// For people, in English: what is wrong and what to do about it.
    pub detail: String,
    /// Problems of single lines of the request, if any.
    pub lines: Vec<LineProblem>,
    /// Only with the code `price_changed`: the present total in minor units, and its currency.
    pub total: Option<Box<(i64, String)>>,
}

impl Refusal {
    /// A refusal of the whole command.
    #[must_use]
    pub fn new(code: RefusalCode, detail: impl Into<String>) -> Self {
        Self::about(code, detail, Vec::new())
    }

    /// A refusal because of some lines.
    #[must_use]
    pub fn about(code: RefusalCode, detail: impl Into<String>, lines: Vec<LineProblem>) -> Self {
        Self {
            code,
            detail: detail.into(),
            lines,
            total: None,
        }
    }
}

/// The reason why one line of a request is refused.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LineProblem {
    /// Index into the request's lines, or [`crate::goods::FIRST_LINE`] plus an index into its goods.
    pub line: u16,
    /// If the code is `sold_out`: how many of the line's unit can still be booked. If the quantity is out of range: the
    /// limit that it violates.
    pub left: Option<u32>,
    /// Explanation for people.
    pub detail: String,
}

macro_rules! codes {
    ($( $(#[$doc:meta])* $name:ident = $number:literal, $text:literal; )*) => {
        /// Codes of refusals. The numbers are stored and never change their meaning.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(u8)]
        pub enum RefusalCode { $( $(#[$doc])* $name = $number, )* }

        impl RefusalCode {
            /// All codes.
            pub const ALL: &'static [RefusalCode] = &[ $( RefusalCode::$name, )* ];

            /// The code's name in JSON responses, such as `sold_out`.
            #[must_use]
            pub const fn as_str(self) -> &'static str {
                match self { $( RefusalCode::$name => $text, )* }
            }

            /// The code stored under `number`.
            #[must_use]
            pub const fn from_number(number: u8) -> Option<Self> {
                match number { $( $number => Some(RefusalCode::$name), )* _ => None }
            }
        }
    };
}

codes! {
    /// Too few places are left in the slot or in the building, no guide is free, or a good is out of stock.
    SoldOut = 1, "sold_out";
    /// The slot has begun. For sales at the counter and of day passes: the time for entry has ended.
    SlotInPast = 2, "slot_in_past";
    /// Sales of the product or slot have not begun, or a good is not sold for the day or online.
    NotOnSale = 3, "not_on_sale";
    /// The product or unit is not sold through the channel.
    WrongChannel = 112, "wrong_channel";
    /// The slot begins sooner than the product's notice allows.
    NoticeTooShort = 113, "notice_too_short";
    /// Closed by staff, no longer in the catalogue, or a tour that was cancelled for too few visitors.
    SlotClosed = 4, "slot_closed";
    /// No such slot.
    UnknownSlot = 5, "unknown_slot";
    /// No such product at the venue.
    UnknownProduct = 6, "unknown_product";
    /// No such unit in the product.
    UnknownUnit = 7, "unknown_unit";
    /// No catalogue has been imported for the venue.
    UnknownVenue = 8, "unknown_venue";
    /// A quantity is zero, too small or too large.
    QuantityOutOfRange = 9, "quantity_out_of_range";
    /// A unit needs another one in the same slot (a child without an adult).
    NotAccompanied = 10, "not_accompanied";
    /// No such booking, or the secret is wrong.
    UnknownBooking = 11, "unknown_booking";
    /// The hold ran out.
    HoldExpired = 12, "hold_expired";
    /// Already confirmed, with another idempotency key.
    AlreadyConfirmed = 13, "already_confirmed";
    /// Already released.
    AlreadyReleased = 14, "already_released";
    /// Already cancelled.
    AlreadyCancelled = 15, "already_cancelled";
    /// Only a confirmed booking can be cancelled; release a hold.
    NotConfirmed = 16, "not_confirmed";
    /// The same key was used with another body.
    IdempotencyKeyReused = 17, "idempotency_key_reused";
    /// The slot plan was computed from another revision of the catalogue.
    StalePlan = 18, "stale_plan";
    /// The request exceeds a limit: of lines, persons, scans, bookings, money, or the length of an id.
    TooLarge = 19, "too_large";
    /// The hold has been extended as often as it may be.
    ExtendLimit = 20, "extend_limit";
    /// The catalogue contradicts stored data, for example by another currency.
    CatalogueConflict = 21, "catalogue_conflict";
    /// The booking has no such line, or the line was cancelled already.
    UnknownLine = 22, "unknown_line";
    /// A visitor of the booking has been admitted.
    AlreadyAdmitted = 23, "already_admitted";
    /// The unit requires proof, such as a membership, that the request lacks.
    ClaimRequired = 24, "claim_required";
    /// The device has no such scan.
    UnknownScan = 25, "unknown_scan";
    /// The device used this number for another scan.
    DeviceSeqReused = 26, "device_seq_reused";
    /// The venue has no such key.
    UnknownKey = 27, "unknown_key";
    /// The venue would have no active key left, or more keys than allowed.
    KeyLimit = 28, "key_limit";
    /// The drawer is open already.
    DrawerOpen = 29, "drawer_open";
    /// The drawer is not open.
    DrawerClosed = 30, "drawer_closed";
    /// The ticket has as many scans as one ticket may have.
    TooManyScans = 31, "too_many_scans";
    /// The booking has exactly the requested places already.
    NothingToRebook = 32, "nothing_to_rebook";
    /// The booking's terms allow no refund, or no longer.
    NotRefundable = 128, "not_refundable";
    /// The booking's terms allow no change, or no longer.
    NotChangeable = 129, "not_changeable";
    /// The booking belongs to an order, which must be changed as a whole.
    PartOfOrder = 33, "part_of_order";
    /// The venue gives tickets only to buyers who have paid.
    PaymentRequired = 34, "payment_required";
    /// The tickets need names or answers that the booking does not have.
    AnswersRequired = 136, "answers_required";
    /// Only staff can change names and answers after the sale.
    AnswersLocked = 137, "answers_locked";
    /// No such order, or the secret is wrong.
    UnknownOrder = 35, "unknown_order";
    /// The order's state does not allow this.
    OrderState = 36, "order_state";
    /// The venue has no such bundle, or sells it only in several currencies.
    UnknownBundle = 37, "unknown_bundle";
    /// No such subscription.
    UnknownSubscription = 38, "unknown_subscription";
    /// No gift card or promo code has this code.
    UnknownVoucher = 50, "unknown_voucher";
    /// The gift card or promo code is blocked, has expired, or is not valid yet.
    VoucherNotValid = 51, "voucher_not_valid";
    /// The gift card is empty, or the promo code has reached its limit.
    VoucherUsedUp = 52, "voucher_used_up";
    /// The gift card or promo code is not for this order.
    VoucherNotApplicable = 53, "voucher_not_applicable";
    /// The network has this promo code already.
    PromoCodeExists = 54, "promo_code_exists";
    /// The catalogue is no longer the one that was edited.
    CatalogueChanged = 39, "catalogue_changed";
    /// The hold would cost more than the buyer was shown.
    PriceChanged = 45, "price_changed";
    /// No such good at the venue.
    UnknownGood = 55, "unknown_good";
    /// The amount of a donation, gift card or payment is missing, out of bounds, or in another currency.
    InvalidAmount = 56, "invalid_amount";
    /// Only the venue's staff can cancel these goods, or this part of a bundle.
    StaffOnly = 57, "staff_only";
    /// Nothing is owed for the booking.
    NothingOwed = 58, "nothing_owed";
}
