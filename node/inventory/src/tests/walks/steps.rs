//! The steps of a random walk (see `tests/walks.rs`), and strategies that generate them.

use proptest::prelude::*;
use rotunda_booking::command::Channel;

use super::commerce::{CommerceAction, commerce_step};
use super::museum::WITH_GOODS;
use super::relays::{RelayAction, relay_step};

/// One step. A `usize` chooses one of the bookings, tickets or commands so far, modulo their number. A line of a
/// request is the number of a slot, the number of a unit, and the quantity.
#[derive(Clone, Debug)]
pub(super) enum Step {
    Hold {
        lines: Vec<(u8, u8, u32)>,
        channel: Channel,
    },
    Extend(usize),
    Confirm(usize),
    Release(usize),
    Cancel(usize),
    /// Some lines of a booking, as a bit mask.
    CancelLines(usize, u8),
    Terms(super::terms::TermsAction, usize),
    Rebook(usize, Vec<(u8, u8, u32)>),
    /// Ticket, device, number of the scan, exit.
    Admit(usize, u8, u8, bool),
    /// Staff let a visitor in although the building may be full: ticket, device, number of the scan.
    LetIn(usize, u8, u8),
    /// Staff let a visitor in although the ticket may be for another time: ticket, device, number of the scan, exit,
    /// and for an offline gate the device's time as in [`Step::Merge`].
    Waive(usize, u8, u8, bool, Option<i64>),
    /// Uploads offline scans: ticket, device, number of the scan, exit, and the device's time in minutes (at minute
    /// 2,900 the first slot starts).
    Merge(Vec<(usize, u8, u8, bool, i64)>),
    /// Device and number of the scan.
    Annul(u8, u8),
    /// Drawer and its float.
    OpenDrawer(u8, i64),
    /// Drawer and the cash counted.
    CloseDrawer(u8, i64),
    /// Maximum number of bookings to end.
    Expire(u32),
    /// Slot and its new capacity.
    Capacity(u8, u32),
    /// Slot, and whether it is closed or reopened.
    Close(u8, bool),
    /// Variant of the catalogue.
    Import(u8),
    /// Product, and variant of its plan.
    Plan(u8, u8),
    /// Repeats an earlier command.
    Again(usize),
    /// Reuses an earlier command's key with another request.
    Reused(usize),
    /// Advances the time by a multiple of ten seconds, so that deadlines are closer together than the duration of a
    /// hold.
    Later(i64),
    /// Lines of the first leg; the number chooses the venues.
    Order(Vec<(u8, u8, u32)>, Channel, u8),
    /// The buyer of an order pays, confirms, releases, cancels, extends, or sets a contact.
    Buy(usize, u8),
    /// A worker follows one of the order's instructions.
    Work(usize, usize),
    /// A command about an order arrives that was sent before; if true, it will arrive again.
    Deliver(usize, bool),
    /// A worker takes over a due task.
    Claim(usize),
    /// A venue cancels a visit of an order.
    CancelVisit(usize),
    /// A reseller confirms a booking that is paid by a bill.
    SellOnAccount(usize),
    /// A relay or a manager sends a command about sinks, reminders, subscriptions or templates.
    Relay(RelayAction, usize),
    /// Staff or a buyer do something with goods, gift cards, promo codes or a counter.
    Commerce(CommerceAction, usize),
    /// A manager edits the catalogue: the variant that was read, and the new one.
    Edit(u8, u8),
    /// Ends the log entry. If true, the second and the deferred replica are restarted before they apply it.
    End(bool),
}

/// The time of an offline scan (see [`Step::Merge`]): around the start or the end of a ticket's window, or on any day.
pub(super) fn device_minute() -> impl Strategy<Value = i64> {
    prop_oneof![0..90i64, 2890..3000i64, -2000..6000i64]
}

/// The steps of orders. The number chooses a buyer's action.
pub(super) fn order_steps() -> impl Strategy<Value = Step> {
    let choice = || 0..1000usize;
    let line = (0..6u8, 0..3u8, 0..3u32);
    let channel = prop_oneof![Just(Channel::Web), Just(Channel::Counter)];
    prop_oneof![
        4 => (prop::collection::vec(line, 1..3), channel, 0..3u8)
            .prop_map(|(lines, channel, venues)| Step::Order(lines, channel, venues)),
        10 => (choice(), 0..21u8).prop_map(|(choice, action)| Step::Buy(choice, action)),
        8 => (choice(), choice()).prop_map(|(choice, step)| Step::Work(choice, step)),
        14 => (choice(), prop::bool::weighted(0.2)).prop_map(|(choice, again)| Step::Deliver(choice, again)),
        2 => choice().prop_map(Step::Claim),
        2 => choice().prop_map(Step::CancelVisit),
    ]
}

/// Mostly orders, with other buyers who want the same places.
pub(super) fn orders() -> impl Strategy<Value = Vec<Step>> {
    let choice = || 0..1000usize;
    let hold = (0..6u8, 0..3u8, 1..4u32).prop_map(|line| Step::Hold {
        lines: vec![line],
        channel: Channel::Web,
    });
    let step = prop_oneof![
        30 => order_steps(),
        2 => hold,
        1 => choice().prop_map(Step::Confirm),
        2 => (0..9u32).prop_map(Step::Expire),
        1 => choice().prop_map(Step::Again),
        1 => (0..4u8).prop_map(Step::Import),
        1 => (0..2u8, 0..4u8).prop_map(|(product, variant)| Step::Plan(product, variant)),
        1 => (choice(), 0..3u8, 0..20u8, any::<bool>())
            .prop_map(|(choice, device, number, exit)| Step::Admit(choice, device, number, exit)),
        3 => prop_oneof![0..6i64, 0..48i64].prop_map(Step::Later),
        8 => prop::bool::weighted(0.2).prop_map(Step::End),
    ];
    prop::collection::vec(step, 1..160)
}

/// Orders and bookings with goods, vouchers and payments at a counter, while the catalogue is edited.
pub(super) fn commerce() -> impl Strategy<Value = Vec<Step>> {
    let choice = || 0..1000usize;
    let variant = || WITH_GOODS..WITH_GOODS + 3;
    let lines = prop::collection::vec((0..6u8, Just(0), 1..3u32), 1..3);
    let step = prop_oneof![
        20 => order_steps(),
        24 => commerce_step(),
        8 => (choice(), choice()).prop_map(|(choice, step)| Step::Work(choice, step)),
        12 => choice().prop_map(|choice| Step::Deliver(choice, false)),
        3 => choice().prop_map(Step::Confirm),
        1 => (choice(), 1..8u8).prop_map(|(choice, lines)| Step::CancelLines(choice, lines)),
        2 => (choice(), lines).prop_map(|(choice, lines)| Step::Rebook(choice, lines)),
        1 => (0..9u32).prop_map(Step::Expire),
        2 => choice().prop_map(Step::Again),
        1 => (variant(), variant()).prop_map(|(read, new)| Step::Edit(read, new)),
        1 => (0..48i64).prop_map(Step::Later),
        20 => prop::bool::weighted(0.1).prop_map(Step::End),
    ];
    let opening = [
        Step::Import(WITH_GOODS),
        Step::Commerce(CommerceAction::IssueCard, 600),
        Step::Commerce(CommerceAction::CreateCode, 0),
        Step::End(false),
    ];
    prop::collection::vec(step, 40..200).prop_map(move |steps| [opening.to_vec(), steps].concat())
}

pub(super) fn steps() -> impl Strategy<Value = Vec<Step>> {
    let choice = || 0..1000usize;
    let line = || (0..6u8, 0..3u8, 0..5u32);
    let scan = (choice(), 0..3u8, 0..20u8, any::<bool>(), 0..3000i64);
    let channel = prop_oneof![Just(Channel::Web), Just(Channel::Counter)];
    let step = prop_oneof![
        10 => (prop::collection::vec(line(), 1..4), channel).prop_map(|(lines, channel)| Step::Hold { lines, channel }),
        2 => choice().prop_map(Step::Extend),
        5 => choice().prop_map(Step::Confirm),
        2 => choice().prop_map(Step::Release),
        3 => choice().prop_map(Step::Cancel),
        2 => (choice(), 1..8u8).prop_map(|(choice, lines)| Step::CancelLines(choice, lines)),
        4 => (choice(), prop::collection::vec(line(), 1..4)).prop_map(|(choice, lines)| Step::Rebook(choice, lines)),
        3 => (choice(), 0..3u8, 0..20u8, any::<bool>())
            .prop_map(|(choice, device, number, exit)| Step::Admit(choice, device, number, exit)),
        2 => prop::collection::vec(scan, 1..6).prop_map(Step::Merge),
        1 => (0..3u8, 0..20u8).prop_map(|(device, number)| Step::Annul(device, number)),
        1 => (choice(), 0..3u8, 0..20u8).prop_map(|(choice, device, number)| Step::LetIn(choice, device, number)),
        2 => (choice(), 0..3u8, 0..20u8, prop::bool::weighted(0.1), prop::option::of(device_minute()))
            .prop_map(|(choice, device, number, exit, minute)| Step::Waive(choice, device, number, exit, minute)),
        3 => (0..2u8, 0..9_000i64).prop_map(|(till, float)| Step::OpenDrawer(till, float)),
        1 => (0..2u8, 0..9_000i64).prop_map(|(till, counted)| Step::CloseDrawer(till, counted)),
        6 => (0..9u32).prop_map(Step::Expire),
        2 => (0..6u8, 0..12u32).prop_map(|(slot, capacity)| Step::Capacity(slot, capacity)),
        1 => (0..6u8, any::<bool>()).prop_map(|(slot, closed)| Step::Close(slot, closed)),
        1 => (0..4u8).prop_map(Step::Import),
        2 => (0..2u8, 0..4u8).prop_map(|(product, variant)| Step::Plan(product, variant)),
        3 => choice().prop_map(Step::Again),
        1 => choice().prop_map(Step::Reused),
        3 => prop_oneof![0..6i64, 0..48i64].prop_map(Step::Later),
        6 => any::<bool>().prop_map(Step::End),
        1 => choice().prop_map(Step::SellOnAccount),
        12 => order_steps(),
        4 => relay_step(),
    ];
    prop::collection::vec(step, 1..120)
}

/// Mostly operations that read only cached rows, in short entries, so that deferred rows exist when an operation has to
/// scan them.
pub(super) fn sales() -> impl Strategy<Value = Vec<Step>> {
    let choice = || 0..1000usize;
    let hold = (0..6u8, 0..3u8, 0..3u32).prop_map(|line| Step::Hold {
        lines: vec![line],
        channel: Channel::Web,
    });
    let step = prop_oneof![
        10 => hold,
        2 => choice().prop_map(Step::Extend),
        4 => choice().prop_map(Step::Confirm),
        2 => choice().prop_map(Step::Release),
        1 => choice().prop_map(Step::Again),
        4 => (0..48i64).prop_map(Step::Later),
        1 => prop_oneof![(0..9u32).prop_map(Step::Expire), choice().prop_map(Step::Cancel)],
        12 => prop::bool::weighted(0.1).prop_map(Step::End),
    ];
    prop::collection::vec(step, 1..160)
}

/// Many families that arrive early, more than fit into the building at once. Their slots do not overlap, so only the
/// gates can enforce the capacity.
pub(super) fn visits() -> impl Strategy<Value = Vec<Step>> {
    let choice = || 0..1000usize;
    let step = prop_oneof![
        3 => (0..3u8).prop_map(|slot| Step::Hold { lines: vec![(slot, 2, 1)], channel: Channel::Web }),
        // These numbers choose a payment outside of the system, which needs no cash drawer (see `random_payment`).
        4 => choice().prop_map(|choice| Step::Confirm(4 * choice + 3)),
        20 => (choice(), 0..3u8, 0..40u8, prop::bool::weighted(0.1))
            .prop_map(|(choice, device, number, exit)| Step::Admit(choice, device, number, exit)),
        1 => (choice(), 0..3u8, 0..40u8).prop_map(|(choice, device, number)| Step::LetIn(choice, device, number)),
        1 => (choice(), 0..3u8, 0..40u8)
            .prop_map(|(choice, device, number)| Step::Waive(choice, device, number, false, None)),
        8 => prop::bool::weighted(0.1).prop_map(Step::End),
    ];
    prop::collection::vec(step, 40..200)
}
