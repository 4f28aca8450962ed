//! The bugs that are seeded in the product on purpose, to test whether the simulator finds them: what each breaks,
//! which system had a similar one, which file it is in, and which simulated faults reveal it. The product contains each
//! bug behind the condition `mutant!(Name)`, which is false until that bug is switched on. `rotunda-chaos mutants`
//! searches for every bug.
//!
//! Only builds with the feature `mutants` have this module.

pub use rotunda_mutant::{Mutant, is_on, switch_on};

use rotunda_history::faults::FaultKind;

/// A seeded bug, and how to find it.
#[derive(Clone, Copy, Debug)]
pub struct Seeded {
    /// The bug.
    pub mutant: Mutant,
    /// What the bug does, in a few words.
    pub breaks: &'static str,
    /// The system that had such a bug, or the text that warns of it.
    pub source: &'static str,
    /// The file that contains it.
    pub place: &'static str,
    /// The faults that reveal it.
    pub faults: &'static [FaultKind],
    /// Simulated minutes during which `faults` are injected.
    pub minutes: u64,
}

impl Seeded {
    /// Relays of each simulation that searches for the bug. They would only slow down the search for other bugs.
    #[must_use]
    pub fn relays(&self) -> u32 {
        if self.place.starts_with("router/relay/outbox/") {
            2
        } else {
            0
        }
    }

    /// Whether the search needs replicas that move: see [`Plan::elasticity`](rotunda_sim::plan::Plan::elasticity).
    #[must_use]
    pub fn needs_changes(&self) -> bool {
        (Mutant::StepWithStaleMap..=Mutant::ResumeSkipsRows).contains(&self.mutant)
    }

    /// Whether the search needs vouchers and invoices: see [`Plan::commerce`](rotunda_sim::plan::Plan::commerce).
    #[must_use]
    pub fn needs_commerce(&self) -> bool {
        ["voucher", "debit", "invoices"]
            .iter()
            .any(|word| self.place.contains(word))
    }
}

const CRASHES: &[FaultKind] = &[
    FaultKind::Kill,
    FaultKind::KillAll,
    FaultKind::PowerLoss,
    FaultKind::PowerLossAll,
];
const POWER: &[FaultKind] = &[FaultKind::PowerLoss, FaultKind::PowerLossAll];
/// Power losses while syncs take long, so that entries are lost that were sent but not synced.
const SLOW_POWER: &[FaultKind] = &[FaultKind::SlowSync, FaultKind::PowerLossAll, FaultKind::PowerLoss];
/// Faults that separate a living leader from the other nodes, which then elect a new one.
const CUTS: &[FaultKind] = &[
    FaultKind::Partition,
    FaultKind::OneWayOut,
    FaultKind::Bridge,
    FaultKind::Pause,
];
/// Faults during which a node misses entries, so that it may need a snapshot afterwards.
const OUTAGES: &[FaultKind] = &[
    FaultKind::Kill,
    FaultKind::Partition,
    FaultKind::PowerLoss,
    FaultKind::Pause,
];
const CLOCKS: &[FaultKind] = &[FaultKind::ClockJump, FaultKind::Kill];
/// Faults that make clients retry their commands.
const RETRIES: &[FaultKind] = &[FaultKind::Kill, FaultKind::Reset, FaultKind::Flaky, FaultKind::Pause];

/// Faults for bugs of payments. Few kinds are enough, because the simulated payment provider has faults of its own.
const PAYMENTS: &[FaultKind] = &[FaultKind::Kill, FaultKind::Reset];

/// Faults for bugs of relays. Simulated relays and their receivers have faults of their own, too.
const RELAYS: &[FaultKind] = &[FaultKind::Kill];

/// Faults that interrupt jobs and snapshots.
const INTERRUPTIONS: &[FaultKind] = &[FaultKind::Kill, FaultKind::Partition, FaultKind::Reset];

const ETCD_CONSUL: &str = "etcd and Consul answered reads from a leader that had been deposed (Jepsen, 2014)";
const DISSERTATION: &str = "the Raft dissertation warns of it";

/// All seeded bugs, in the order of [`Mutant::ALL`].
pub const SEEDED: &[Seeded] = &[
    Seeded {
        mutant: Mutant::VoteNotSaved,
        breaks: "a vote is acknowledged from memory, and cast again after a restart",
        source: "Raft, figure 2: `votedFor` is on stable storage before the reply",
        place: "raft-storage/src/log_writer.rs",
        faults: CRASHES,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::AppendNotSynced,
        breaks: "entries are acknowledged without an fsync",
        source: "Elasticsearch before 2.0: the translog was synced every 5 s",
        place: "raft-storage/src/log_writer.rs",
        faults: POWER,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::AppendAckedBeforeSync,
        breaks: "the append's callback runs before its fsync is done",
        source: "storage traits with a completion callback, openraft's among them, warn of it",
        place: "raft-storage/src/log_writer.rs",
        faults: SLOW_POWER,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::PurgeBeyondDurable,
        breaks: "the log is purged up to the applied index, although the rows are only in memory",
        source: "the contract of every state machine without a WAL",
        place: "raft-storage/src/log_store.rs",
        faults: CRASHES,
        minutes: 4,
    },
    Seeded {
        mutant: Mutant::AppliedIdWrittenSeparately,
        breaks: "the applied id is written separately from its rows",
        source: "etcd 3.5.0 to 3.5.2: the consistent index ran ahead of the data (2022)",
        place: "raft-storage/src/state/txn.rs",
        faults: CRASHES,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::SnapshotLacksRows,
        breaks: "a snapshot omits rows, and its row count and checksum fit the rest",
        source: DISSERTATION,
        place: "raft-storage/src/snapshot/reader.rs",
        faults: OUTAGES,
        minutes: 6,
    },
    Seeded {
        mutant: Mutant::SnapshotClaimsMore,
        breaks: "a snapshot claims one index more than it contains",
        source: DISSERTATION,
        place: "raft-storage/src/state_machine.rs",
        faults: OUTAGES,
        minutes: 4,
    },
    Seeded {
        mutant: Mutant::AckedOnArrival,
        breaks: "a follower acknowledges entries on arrival, before it has checked or appended them",
        source: "Raft, figure 2: the reply follows the consistency check and the append",
        place: "node/raft/src/rpc.rs",
        faults: &[
            FaultKind::Partition,
            FaultKind::OneWayOut,
            FaultKind::Kill,
            FaultKind::Pause,
        ],
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::LeaderRestored,
        breaks: "a restarted leader continues in its term, although its log is shorter now",
        source: "openraft's `enable_leader_restore`, unsafe where entries are sent before they are synced",
        place: "node/raft/src/config.rs",
        faults: SLOW_POWER,
        minutes: 5,
    },
    Seeded {
        mutant: Mutant::ReadWithoutQuorum,
        breaks: "a leader answers reads without confirming that it still leads",
        source: ETCD_CONSUL,
        place: "node/raft/src/reads.rs",
        faults: CUTS,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::ReadByLateAnswer,
        breaks: "a leader takes the late response to an earlier request as proof that it still leads",
        source: "openraft 0.10's linearizer, where requests are pipelined; Rotunda had it",
        place: "node/raft/src/reads.rs",
        faults: &[FaultKind::LateAnswers],
        minutes: 5,
    },
    Seeded {
        mutant: Mutant::FollowerRead,
        breaks: "a follower answers reads from its own, possibly old, state",
        source: "RedisRaft's stale reads (Jepsen, 2020); ZooKeeper's by design",
        place: "node/raft/src/reads.rs",
        faults: CUTS,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::LocalClockInApply,
        breaks: "each replica applies an entry with the time of its own clock",
        source: "MySQL's SYSDATE() in statement-based replication",
        place: "node/src/shards/machine.rs",
        faults: CLOCKS,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::ReadExpiresByOwnClock,
        breaks: "a read shows a hold as expired by the machine's clock",
        source: "Redis before 3.2: a replica went on showing what had expired on its master",
        place: "node/src/shards/shard.rs",
        faults: &[FaultKind::ClockJump],
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::UnknownReportedAsRefused,
        breaks: "\"leadership was lost\" is reported as \"nothing was done\"",
        source: "time-outs reported as failures, a recurring finding of Jepsen",
        place: "node/src/shards/batcher.rs",
        faults: &[FaultKind::Kill, FaultKind::Partition, FaultKind::Pause],
        minutes: 5,
    },
    Seeded {
        mutant: Mutant::RetryUnderNewKey,
        breaks: "the client library retries a command under another key",
        source: "TiDB 2.1: the automatic retry of transactions (Jepsen, 2019)",
        place: "node/protocol/src/client/submit.rs",
        faults: RETRIES,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::KeysForgottenAtLoad,
        breaks: "a restart or a snapshot does not restore the idempotency table",
        source: "the Raft dissertation, 6.3: sessions belong into the snapshot",
        place: "node/inventory/src/machine.rs",
        faults: CRASHES,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::OtherBodySameKey,
        breaks: "another request under a used key gets the reply to the first one",
        source: "the IETF draft on Idempotency-Key requires a refusal",
        place: "node/inventory/src/idempotency/replay.rs",
        faults: RETRIES,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::RefusalForgotten,
        breaks: "a refused request is decided again when it is retried",
        source: "idempotency tables that store successes only",
        place: "node/inventory/src/idempotency/replay.rs",
        faults: RETRIES,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::ReplayShowsCurrentState,
        breaks: "a retried hold gets the booking's current state, not the stored reply",
        source: "idempotency tables that store no replies",
        place: "node/inventory/src/bookings/views.rs",
        faults: RETRIES,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::ConfirmAfterExpiry,
        breaks: "an expired hold is confirmed, although its places may be sold to others",
        source: "a missing check of the state",
        place: "node/inventory/src/bookings/confirm.rs",
        faults: RETRIES,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::ReleaseAfterExpiry,
        breaks: "an expired hold is released, so its capacity is returned twice",
        source: "a missing check of the state",
        place: "node/inventory/src/bookings/release.rs",
        faults: RETRIES,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::ExpiryKeepsPlaces,
        breaks: "an expiry returns no capacity",
        source: "a leak",
        place: "node/inventory/src/bookings/expire.rs",
        faults: RETRIES,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::FamilyCountsAsOne,
        breaks: "a ticket for a family of four takes one place",
        source: "counting units instead of persons",
        place: "node/inventory/src/bookings/hold/checks.rs",
        faults: RETRIES,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::OneTooMany,
        breaks: "a slot is sold one place above its capacity",
        source: "off by one",
        place: "node/inventory/src/slots/rows.rs",
        faults: RETRIES,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::CaptureBeforePins,
        breaks: "an order's payment is captured although the places of one museum may still expire",
        source: "pretix issue 74: paid, but the places were gone",
        place: "node/booking/src/orders/order.rs",
        faults: PAYMENTS,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::RefundUnderNewKey,
        breaks: "a refund that timed out is requested again under another key, and paid twice",
        source: "Stripe's documentation of idempotent requests warns of it",
        place: "router/payments/src/worker/payments.rs",
        faults: PAYMENTS,
        minutes: 6,
    },
    Seeded {
        mutant: Mutant::AbortWhilePaymentUnknown,
        breaks: "a payment whose capture timed out counts as voided: the money is kept, the places are returned",
        source: "time-outs reported as failures, a recurring finding of Jepsen",
        place: "router/payments/src/worker/payments.rs",
        faults: PAYMENTS,
        minutes: 4,
    },
    Seeded {
        mutant: Mutant::DebitTakenTwice,
        breaks: "a retry debits a gift card or promo code a second time",
        source: "a step that is not idempotent, behind a client that retries",
        place: "node/inventory/src/vouchers/debits.rs",
        faults: PAYMENTS,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::PromoCodeOverLimit,
        breaks: "a promo code is used once more than its limit allows",
        source: "off by one",
        place: "node/booking/src/vouchers/promo_code.rs",
        faults: PAYMENTS,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::DebitKeptAfterAbort,
        breaks: "an aborted order does not return what it took from a gift card or promo code",
        source: "a saga that lacks a compensating step",
        place: "node/booking/src/orders/debit.rs",
        faults: PAYMENTS,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::InvoiceNumberSkipped,
        breaks: "an exchange draws an invoice number that it does not use",
        source: "PostgreSQL's manual warns that sequences have gaps",
        place: "node/inventory/src/invoices/issue.rs",
        faults: PAYMENTS,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::InvoiceNumberReused,
        breaks: "the invoice of an exchange gets the number of the one before",
        source: "numbers computed as the highest one plus 1 from an outdated read",
        place: "node/inventory/src/invoices/issue.rs",
        faults: PAYMENTS,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::PositionBeforeConfirm,
        breaks: "the position after a batch is recorded before the broker has confirmed it",
        source: "Kafka's documentation of consumers: an offset that is committed too early gives at-most-once delivery",
        place: "router/relay/outbox/src/batches.rs",
        faults: RELAYS,
        minutes: 4,
    },
    Seeded {
        mutant: Mutant::RetriesLostAtTakeover,
        breaks: "the next holder of a lease forgets the events that wait for a retry",
        source: "queues of retries that exist only in memory",
        place: "router/relay/outbox/src/window.rs",
        faults: RELAYS,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::StepWithStaleMap,
        breaks: "a leader with an old map brings back a replica that has moved",
        source: "a controller that acts on a cache without checking its age",
        place: "node/raft/src/group/membership.rs",
        faults: &[FaultKind::Bridge],
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::JobEndsBeforeSwitch,
        breaks: "a job is done when its learner has caught up, so a voter is deleted",
        source: "a step that is acknowledged before it is committed",
        place: "node/raft/src/group/membership/steps.rs",
        faults: INTERRUPTIONS,
        minutes: 2,
    },
    Seeded {
        mutant: Mutant::CancelAfterSwitch,
        breaks: "a job counts as cancelled although its new replica votes, which is then deleted",
        source: "a cancel that races with the commit point",
        place: "node/raft/src/group/membership/steps.rs",
        faults: INTERRUPTIONS,
        minutes: 4,
    },
    Seeded {
        mutant: Mutant::DeleteByStaleMap,
        breaks: "a restarted node deletes a replica that is newer than its map",
        source: "garbage collection by an outdated list",
        place: "node/src/meta/hosting.rs",
        faults: CRASHES,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::LostReplicaKept,
        breaks: "a node that returns keeps replicas that were replaced meanwhile",
        source: "cockroach#24067",
        place: "node/src/meta/hosting.rs",
        faults: CRASHES,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::LearnerKeptAfterCancel,
        breaks: "the learner of a cancelled job stays in its group",
        source: "a rollback that lacks a step",
        place: "node/raft/src/group/membership/steps.rs",
        faults: INTERRUPTIONS,
        minutes: 3,
    },
    Seeded {
        mutant: Mutant::DeletionKeepsRows,
        breaks: "the rows of a deleted replica stay on the disk",
        source: "a leak",
        place: "raft-storage/src/store/deletion.rs",
        faults: INTERRUPTIONS,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::DeletionKeepsLog,
        breaks: "the log and the vote of a deleted replica stay on the disk",
        source: "a range that begins at the wrong key",
        place: "raft-storage/src/log_writer.rs",
        faults: INTERRUPTIONS,
        minutes: 1,
    },
    Seeded {
        mutant: Mutant::ResumeOfOtherSnapshot,
        breaks: "a receiver takes a new snapshot for the rest of an interrupted one",
        source: "resumed downloads that do not check whether the file has changed",
        place: "node/raft/src/network/incoming.rs",
        faults: INTERRUPTIONS,
        minutes: 4,
    },
    Seeded {
        mutant: Mutant::ResumeSkipsRows,
        breaks: "a resumed snapshot omits the rows that were sent but had not arrived",
        source: "a position that is taken from the sender, not from the acknowledgements",
        place: "raft-storage/src/snapshot/reader.rs",
        faults: &[FaultKind::Reset, FaultKind::Bridge, FaultKind::Partition],
        minutes: 4,
    },
];

/// Nodes of each simulation that searches for a bug.
pub const NODES: u32 = 3;

/// Shards of each simulation that searches for a bug.
pub const SHARDS: u64 = 3;
