//! The content of a shard's Raft log: entries of commands. The leader adds the entry's timestamp; everything else that
//! a command needs (ids, secrets, slots with their start in UTC) is part of the command, so applying it needs no input
//! except the stored rows.

use crate::admission::{Admit, Checkpoint, Scan};
use crate::answers::AnswersCommand;
use crate::catalogue::VenueDefinition;
use crate::codec::wire::Wire;
use crate::goods::GoodRequest;
use crate::ids::{BookingId, CommandKey, SlotRef, VenueNo};
use crate::orders::OrderCommand;
use crate::owed::OwedCommand;
use crate::passes::PassCommand;
use crate::relay::RelayCommand;
use crate::terms::Overrule;
use crate::time::{ServiceDay, Timestamp};
use crate::vouchers::VoucherCommand;

/// The version of the booking rules that an entry is applied with. Every replica follows the version that the entry
/// names, whatever binary it runs, so code for a changed rule checks the version: `if transaction.rules >= Rules::V2`.
/// The leader writes the newest version that the cluster version allows (the operator raises the cluster version once
/// all nodes run a newer release). The numbers are stored, as the first byte of each entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum Rules {
    /// The rules of the first release.
    V1 = 1,
    /// The rules from cluster version 6 on.
    V2 = 2,
    /// The rules from cluster version 7 on, which support orders.
    V3 = 3,
    /// The rules from cluster version 8 on.
    V4 = 4,
}

impl Rules {
    /// The newest rules that this binary knows.
    pub const NEWEST: Self = Self::V4;

    /// The rules with this number, if this binary knows them.
    #[must_use]
    pub const fn of(number: u8) -> Option<Self> {
        match number {
            1 => Some(Self::V1),
            2 => Some(Self::V2),
            3 => Some(Self::V3),
            4 => Some(Self::V4),
            _ => None,
        }
    }
}

/// One log entry: commands for any venues of the shard, applied in order with one timestamp.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The rules that apply to the entry.
    pub rules: Rules,
    /// The leader's clock when it proposed the entry. Log time is `max(previous, stamp)`, so it never goes back.
    pub stamp: Timestamp,
    /// Commands, applied in this order.
    pub commands: Vec<Command>,
}

/// One command, with the fields that make retries safe.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Command {
    /// Identifies the command for deduplication. `None` for commands that are idempotent by content (such as imports,
    /// uploads of scans, cancelled visits and probes), and for those that the leader itself proposes (slots, expiry).
    pub key: Option<CommandKey>,
    /// Digest of the request's body. A command whose key was used before with another fingerprint is refused.
    pub fingerprint: u64,
    /// The venue that the command changes.
    pub venue: VenueNo,
    /// Who sent it, for the venue's audit log. `None` if the command is not recorded there, as for anonymous visitors
    /// and the leader's own commands. The actor's role also decides which sales the command may cancel (see
    /// `bookings/cancel.rs` in `rotunda-inventory`).
    pub actor: Option<Box<Actor>>,
    /// The operation and its arguments.
    pub operation: Operation,
}

impl Command {
    /// Whether a counter, a manager or an operator has sent the command.
    #[must_use]
    pub fn is_by_staff(&self) -> bool {
        self.actor.as_ref().is_some_and(|actor| actor.role.is_staff())
    }

    /// The fields that identify a retry.
    #[must_use]
    pub fn identity(&self) -> CommandIdentity {
        CommandIdentity {
            venue: self.venue,
            key: self.key,
            fingerprint: self.fingerprint,
        }
    }
}

/// The fields by which a retried command is recognized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommandIdentity {
    /// See [`Command::venue`].
    pub venue: VenueNo,
    /// See [`Command::key`].
    pub key: Option<CommandKey>,
    /// See [`Command::fingerprint`].
    pub fingerprint: u64,
}

/// The holder of the token with which a command was sent, usually a member of staff. The router has authenticated and
/// authorized them.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Actor {
    /// Name of the token.
    pub name: String,
    /// Role of the token.
    pub role: Role,
    /// Client address of the request.
    pub address: String,
}

/// The role of a caller, which decides what they may do. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum Role {
    /// An anonymous visitor: looks for free places, holds them and buys tickets. The secret in the booking's id
    /// authorizes reading and changing it.
    #[wire(since = V1)]
    Visitor = 0,
    /// A kiosk in the hall.
    #[wire(since = V1)]
    Kiosk = 1,
    /// The ticket counter: also sells slots that have begun, and takes cash.
    #[wire(since = V1)]
    Counter = 2,
    /// A gate: scans tickets.
    #[wire(since = V1)]
    Gate = 3,
    /// A reseller.
    #[wire(since = V1)]
    Reseller = 4,
    /// Manages venues: slots, reports, ledger, keys.
    #[wire(since = V1)]
    Manager = 5,
    /// Operates the cluster.
    #[wire(since = V1)]
    Operator = 6,
}

impl Role {
    /// All roles.
    pub const ALL: &'static [Role] = &[
        Self::Visitor,
        Self::Kiosk,
        Self::Counter,
        Self::Gate,
        Self::Reseller,
        Self::Manager,
        Self::Operator,
    ];

    /// Whether the role is that of venue staff: counter, manager or operator.
    #[must_use]
    pub const fn is_staff(self) -> bool {
        matches!(self, Self::Counter | Self::Manager | Self::Operator)
    }

    /// The role's name in tokens, such as `counter`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Visitor => "visitor",
            Self::Kiosk => "kiosk",
            Self::Counter => "counter",
            Self::Gate => "gate",
            Self::Reseller => "reseller",
            Self::Manager => "manager",
            Self::Operator => "operator",
        }
    }
}

/// An operation on a venue.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Operation {
    /// Create or replace the venue's catalogue. Importing the same definition again changes nothing.
    #[wire(0, since = V1)]
    ImportVenue(Box<VenueDefinition>),
    /// Set the slots of one product on one service day, as computed by the leader (see [`crate::calendar`]).
    #[wire(1, since = V1)]
    SetSlots(SlotPlan),
    /// Change one slot by hand.
    #[wire(2, since = V1)]
    ChangeSlot {
        /// The slot.
        slot: SlotRef,
        /// The change.
        change: SlotChange,
    },
    /// Reserve places for a limited time.
    #[wire(3, since = V1)]
    Hold(HoldRequest),
    /// Restart the hold's time limit.
    #[wire(4, since = V1)]
    Extend {
        /// The booking.
        booking: BookingId,
    },
    /// Sell the held places and issue the tickets.
    #[wire(5, since = V1)]
    Confirm {
        /// The booking.
        booking: BookingId,
        /// Random value from the router, from which the tickets' secrets are derived.
        nonce: u64,
        /// How the booking was paid at a counter; `None` if it was paid elsewhere.
        payment: Option<Payment>,
    },
    /// Release a hold.
    #[wire(6, since = V1)]
    Release {
        /// The booking.
        booking: BookingId,
    },
    /// Cancel a confirmed booking, or some of its lines.
    #[wire(7, since = V1)]
    #[wire(18, since = V2)]
    #[wire(with = crate::codec::variants::cancel)]
    Cancel {
        /// The booking.
        booking: BookingId,
        /// Numbers of the slot lines and goods to cancel (see [`crate::goods`]); empty for all that remain.
        lines: Vec<u16>,
        /// How the money is refunded. `None`: out of the cash drawer that received it, if staff cancel a booking that
        /// was paid in cash; otherwise the venue still owes it to the buyer.
        payment: Option<Payment>,
    },
    /// Expire holds of the venue whose deadline has passed, and cancel the bookings of tours that have too few visitors
    /// at their cutoff (the time at which it is decided whether a tour takes place).
    #[wire(8, since = V1)]
    Expire {
        /// The command stops after ending this many holds and bookings. The bookings of a cancelled tour end together,
        /// so they may exceed the limit.
        limit: u32,
    },
    /// Replace all lines of a confirmed booking with others at the same venue, in one entry.
    #[wire(9, since = V1)]
    #[wire(19, since = V2)]
    #[wire(with = crate::codec::variants::rebook)]
    Rebook {
        /// The booking.
        booking: BookingId,
        /// See `Confirm`.
        nonce: u64,
        /// The new lines.
        lines: Vec<LineRequest>,
        /// How the difference is paid or refunded. `None`: with the cash drawer that received the payment, if staff
        /// exchange a booking that was paid in cash; otherwise the difference stays owed.
        payment: Option<Payment>,
    },
    /// Refund or move tickets as a manager, with a reason.
    #[wire(128, since = V4)]
    Overrule(Box<Overrule>),
    /// Check a ticket at an online gate and, if it is valid, record the entry or exit.
    #[wire(10, since = V1)]
    Admit(Admit),
    /// Like [`Operation::Admit`], but sent by staff who let the visitor in even if the building is full.
    #[wire(20, since = V2)]
    LetIn(Admit),
    /// Upload scans that gates made while offline.
    #[wire(11, since = V1)]
    MergeScans {
        /// The scans, in any order. Uploading a scan again changes nothing.
        scans: Vec<Scan>,
    },
    /// Staff annul a scan because the visitor did not pass the gate.
    #[wire(12, since = V1)]
    Annul {
        /// Id of the device that scanned the ticket.
        device: String,
        /// The device's number for the scan.
        device_seq: u64,
    },
    /// Add a key that signs the venue's tickets. Older keys stay valid until they are retired.
    #[wire(13, since = V1)]
    AddTicketKey {
        /// The private key (RFC 8032), a random value from the router.
        seed: [u8; 32],
        /// Do nothing if the venue has a key already.
        first_only: bool,
    },
    /// Retire a key: offline gates no longer accept tickets signed with it.
    #[wire(14, since = V1)]
    RetireTicketKey {
        /// Number of the key.
        key: u16,
    },
    /// Open a cash drawer at a counter.
    #[wire(15, since = V1)]
    OpenDrawer {
        /// Id of the drawer.
        drawer: String,
        /// Cash in the drawer, in minor units.
        float: i64,
    },
    /// Count and close a cash drawer.
    #[wire(16, since = V1)]
    CloseDrawer {
        /// Id of the drawer.
        drawer: String,
        /// Cash counted, in minor units.
        counted: i64,
    },
    /// Cancel visits that will not take place. Each of the named bookings loses only the lines that match `visits`.
    #[wire(24, since = V2)]
    CancelVisits {
        /// The visits to cancel.
        visits: Visits,
        /// Sequence numbers of bookings, from [`crate::query::Query::Bookings`]. Bookings without a matching line are
        /// skipped, so the command can be repeated.
        bookings: Vec<u64>,
    },
    /// A prober (a task in each router that tests whether shards accept bookings) holds or releases a place in the
    /// shard's reserve. Only probes use the reserve, so they take no place from visitors.
    #[wire(17, since = V1)]
    Probe(Probe),
    /// Create or change an order or one of its legs, or sell a booking on account.
    #[wire(30, since = V3)]
    Order(Box<OrderCommand>),
    /// Like [`Operation::LetIn`], and also if the ticket is for another time or day.
    #[wire(40, since = V3)]
    Waive {
        /// The scan.
        admit: Admit,
        /// Time of the scan by the device's clock, if the gate was offline.
        scanned_at: Option<Timestamp>,
    },
    /// Like [`Operation::Admit`] or [`Operation::Waive`], at a gate that has products or a door.
    #[wire(160, since = V4)]
    AdmitAt {
        /// The scan.
        admit: Box<Admit>,
        /// The gate's products and door.
        checkpoint: Box<Checkpoint>,
        /// Whether staff let the visitor in, even if the building is full or the ticket is for another time.
        let_in: bool,
        /// Time of the scan by the device's clock, if the gate was offline.
        scanned_at: Option<Timestamp>,
    },
    /// Like [`Operation::MergeScans`], from gates that have products or a door.
    #[wire(161, since = V4)]
    MergeScansAt {
        /// The scans, in any order.
        scans: Vec<(Scan, Checkpoint)>,
    },
    /// Record how far a relay has delivered the venue's events, or change a subscription or a mail template.
    #[wire(41, since = V3)]
    Relay(Box<RelayCommand>),
    /// Issue or change a gift card or a promo code.
    #[wire(50, since = V3)]
    Voucher(Box<VoucherCommand>),
    /// Like [`Operation::Hold`], with goods or a highest total. They are not fields of [`HoldRequest`], which programs
    /// that use the client library construct.
    #[wire(51, since = V3)]
    HoldWith(HoldRequest, Box<HoldExtras>),
    /// Replace the venue's catalogue, unless somebody else has changed it in the meantime.
    #[wire(45, since = V3)]
    EditCatalogue(Box<CatalogueEdit>),
    /// Put cash into an open drawer, or take some out, without a sale.
    #[wire(52, since = V4)]
    MoveCash {
        /// Id of the drawer.
        drawer: String,
        /// In minor units; negative if it is taken out.
        amount: i64,
        /// The reason, for the audit log.
        note: String,
    },
    /// Judge the scan of a pass, or record its first entry.
    #[wire(144, since = V4)]
    Pass(PassCommand),
    /// Store, erase or rekey the names and answers of a booking.
    #[wire(136, since = V4)]
    Answers(Box<AnswersCommand>),
    /// Update or settle what buyers and the venue owe each other.
    #[wire(53, since = V4)]
    Owed(OwedCommand),
}

/// See [`Operation::EditCatalogue`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct CatalogueEdit {
    /// Revision of the catalogue that was edited.
    pub expected: u64,
    /// What changes, for the audit log.
    pub summary: String,
    /// The whole catalogue after the edit.
    pub definition: VenueDefinition,
}

/// See [`Operation::Probe`]. The command's venue is [`VenueNo::RESERVE`]. It has no key, because it is idempotent by
/// content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Probe {
    /// The prober's random id.
    pub prober: u64,
    /// Number of the prober's round, one higher in each round.
    pub turn: u64,
    /// The step of the probe.
    pub step: ProbeStep,
}

/// The two steps of a prober's round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum ProbeStep {
    /// Hold a place.
    #[wire(since = V1)]
    Hold = 0,
    /// Release the place.
    #[wire(since = V1)]
    Release = 1,
}

impl Operation {
    /// A hold, in the form of the first release unless it has extras.
    #[must_use]
    pub fn hold(request: HoldRequest, extras: Option<Box<HoldExtras>>) -> Self {
        match extras {
            Some(extras) => Self::HoldWith(request, extras),
            None => Self::Hold(request),
        }
    }

    /// The operation's name in the audit log, such as `change_slot`.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::ImportVenue(_) => "import_venue",
            Self::EditCatalogue(_) => "edit_catalogue",
            Self::SetSlots(_) => "set_slots",
            Self::ChangeSlot { .. } => "change_slot",
            Self::Hold(_) | Self::HoldWith(..) => "hold",
            Self::Extend { .. } => "extend",
            Self::Confirm { .. } => "confirm",
            Self::Release { .. } => "release",
            Self::Cancel { .. } => "cancel",
            Self::Expire { .. } => "expire",
            Self::Rebook { .. } => "rebook",
            Self::Overrule(overrule) => overrule.name(),
            Self::Admit(_) | Self::AdmitAt { let_in: false, .. } => "admit",
            Self::LetIn(_) | Self::Waive { .. } | Self::AdmitAt { let_in: true, .. } => "let_in",
            Self::MergeScans { .. } | Self::MergeScansAt { .. } => "merge_scans",
            Self::Annul { .. } => "annul",
            Self::AddTicketKey { .. } => "add_ticket_key",
            Self::RetireTicketKey { .. } => "retire_ticket_key",
            Self::OpenDrawer { .. } => "open_drawer",
            Self::CloseDrawer { .. } => "close_drawer",
            Self::MoveCash { .. } => "move_cash",
            Self::Owed(command) => command.name(),
            Self::Pass(command) => command.name(),
            Self::CancelVisits { .. } => "cancel_visits",
            Self::Probe(_) => "probe",
            Self::Answers(command) => command.name(),
            Self::Order(command) => command.name(),
            Self::Relay(command) => command.name(),
            Self::Voucher(command) => command.name(),
        }
    }

    /// Whether applying the operation reads only single rows that are cached. All other operations may read ranges of
    /// rows, or rows that have no cache. These come from the store, so all earlier changes must be written to it first.
    #[inline]
    pub const fn reads_only_cached_rows(&self) -> bool {
        matches!(
            self,
            Self::Hold(_)
                | Self::HoldWith(..)
                | Self::Extend { .. }
                | Self::Confirm { .. }
                | Self::Release { .. }
                | Self::Order(_)
        )
    }
}

/// A selection of visits to a venue, across all bookings.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Visits {
    /// All visits on a service day.
    #[wire(0, since = V2)]
    Day(ServiceDay),
    /// All visits in one slot.
    #[wire(1, since = V2)]
    Slot(SlotRef),
    /// Visits in slots that the catalogue no longer has, because the day was closed or the opening hours changed.
    #[wire(2, since = V2)]
    Dropped,
}

/// How money is paid or refunded at a counter.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Payment {
    /// In cash, into or out of an open cash drawer.
    #[wire(0, since = V1)]
    Cash {
        /// Id of the drawer.
        drawer: String,
    },
    /// By card, at the counter's terminal.
    #[wire(1, since = V1)]
    Card,
    /// A part by card, and the rest in cash. Only for a sale.
    #[wire(2, since = V4)]
    Split {
        /// Id of the drawer.
        drawer: String,
        /// The part that is paid by card, in minor units.
        card: i64,
    },
}

/// The request of an [`Operation::Hold`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct HoldRequest {
    /// Becomes part of the booking's id.
    pub secret: u64,
    /// The sales channel.
    pub channel: Channel,
    /// The requested slot lines; may be empty if [`HoldExtras`] with goods come with the request.
    pub lines: Vec<LineRequest>,
}

/// What an [`Operation::HoldWith`] or a leg of an order adds to its [`HoldRequest`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct HoldExtras {
    /// Items, donations and gift cards.
    pub goods: Vec<GoodRequest>,
    /// The highest total that the buyer accepts, in minor units.
    pub max_total: Option<i64>,
    /// The currency of the amounts in the request, if it has any. A venue with another currency refuses.
    pub currency: Option<String>,
    /// The venue's present UTC offset in minutes, with which a booking without slot lines shows its times.
    pub offset_minutes: i16,
}

/// A number of tickets of one type (a unit, such as `adult`) in one slot.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LineRequest {
    /// The slot.
    pub slot: SlotRef,
    /// Unit id within the product. The buyer's choices may follow it: [`crate::pricing::ChosenUnit`].
    pub unit: String,
    /// Quantity; zero is refused.
    pub quantity: u32,
    /// For a unit that requires proof (say, of membership): the content of the visitor's signed claim, which the router
    /// has verified, such as `membership:4711`.
    pub claim: Option<String>,
}

/// All slots of one product on one service day. Applying the plan adds new slots and removes those that it does not
/// contain, except where places are held or sold.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct SlotPlan {
    /// Revision of the catalogue that the plan was computed from. A plan for another revision is refused as stale.
    pub revision: u64,
    /// Product id.
    pub product: String,
    /// Service day.
    pub day: ServiceDay,
    /// The instant at which each batch of the product's release goes on sale for this day.
    #[wire(added = 112)]
    pub release: Vec<Timestamp>,
    /// The slots, in order of start.
    pub slots: Vec<SlotSpec>,
}

/// One slot as planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct SlotSpec {
    /// Start of admission.
    pub start: Timestamp,
    /// End of admission. For a day pass that is closing time, or the last admission before it.
    pub end: Timestamp,
    /// The visit counts towards the building's capacity until this time; equal to `start` for products that do not
    /// count.
    pub occupies_until: Timestamp,
    /// UTC offset of local time at the start, in minutes.
    pub offset_minutes: i16,
    /// Number of places.
    pub capacity: u32,
}

/// The change of an [`Operation::ChangeSlot`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub enum SlotChange {
    /// New capacity. A capacity below the number of sold places stops sales and cancels no booking.
    #[wire(0, since = V1)]
    Capacity(u32),
    /// Closes the slot for sale, or reopens it.
    #[wire(1, since = V1)]
    Closed(bool),
}

/// The sales channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum Channel {
    /// The web shop.
    #[wire(since = V1)]
    Web = 0,
    /// A kiosk in the hall.
    #[wire(since = V1)]
    Kiosk = 1,
    /// The counter; may sell a slot that has begun.
    #[wire(since = V1)]
    Counter = 2,
    /// A reseller.
    #[wire(since = V1)]
    Reseller = 3,
    /// By telephone.
    #[wire(since = V1)]
    Phone = 4,
}

impl Channel {
    /// All channels.
    pub const ALL: &'static [Channel] = &[Self::Web, Self::Kiosk, Self::Counter, Self::Reseller, Self::Phone];

    /// The channel's name in catalogues and responses, such as `web`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Web => "web",
            Self::Kiosk => "kiosk",
            Self::Counter => "counter",
            Self::Reseller => "reseller",
            Self::Phone => "phone",
        }
    }
}
