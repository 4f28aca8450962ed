//! The commands about passes, and their outcomes.

use super::{PassRecord, Validity};
use crate::admission::{AdmissionView, Admit, Checkpoint};
use crate::codec::wire::Wire;
use crate::ids::{TicketId, VenueNo};
use crate::time::{ServiceDay, Timestamp};

/// A command about a pass. Repeating it changes nothing.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum PassCommand {
    /// For the gate's venue: store and judge a scan.
    #[wire(0, since = V4)]
    Scan(Box<PassScan>),
    /// For the issuer: record a venue's first entry, unless the pass is void or a newer revision is known.
    #[wire(1, since = V4)]
    Record {
        /// The pass.
        ticket: TicketId,
        /// What the venue has reported.
        entry: FirstEntry,
    },
}

impl PassCommand {
    /// The command's name in the audit log.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Scan(scan) if scan.let_in => "let_in",
            Self::Scan(_) | Self::Record { .. } => "admit",
        }
    }
}

/// A scan of a pass at one of its venues.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct PassScan {
    /// The pass, gate and device.
    pub admit: Admit,
    /// The gate's products and door.
    pub checkpoint: Checkpoint,
    /// Whether staff admit the visitor even if the building is full or the pass is over.
    pub let_in: bool,
    /// The device's time, if the gate was offline.
    pub scanned_at: Option<Timestamp>,
    /// The venue's UTC offset at the time of the scan, in minutes. The rules have no time zone tables.
    pub offset_minutes: i16,
    /// Whether the venue is still open from the day before.
    pub past_midnight: bool,
    /// What the issuer knew shortly before.
    pub pass: PassFacts,
}

/// What a venue needs from the issuer to judge a scan.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct PassFacts {
    /// Id of the issuer's good.
    pub good: String,
    /// Ids of the products at whose gates the pass admits; empty for all.
    pub products: Vec<String>,
    /// The number of persons whom a scan admits.
    pub pax: u32,
    /// Log time of the sale.
    pub sold_at: Timestamp,
    /// Its days, by the entries at other venues. The gate's venue knows its own entries better.
    pub validity: Validity,
    /// Whether the pass was cancelled.
    pub void: bool,
    /// Whether the issuer knows of an entry at any venue.
    pub used: bool,
}

/// When a pass first admitted its visitor at one venue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct FirstEntry {
    /// The venue.
    pub venue: VenueNo,
    /// The service day; `None` if there is no entry, or all were annulled.
    pub day: Option<ServiceDay>,
    /// Grows whenever `day` changes, so that reports may reach the issuer in any order; 0 before the first entry.
    pub revision: u64,
}

/// The result of a [`PassCommand`], or of annulling the scan of a pass.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum PassOutcome {
    /// The verdict of the gate's venue.
    #[wire(0)]
    Scanned(Box<ScannedPass>),
    /// The pass after the command.
    #[wire(1)]
    Recorded(Box<PassRecord>),
}

/// A judged scan of a pass.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct ScannedPass {
    /// The scan with its verdict.
    pub scan: AdmissionView,
    /// The service day of the scan.
    pub day: ServiceDay,
    /// For an offline scan: all scans of the same visit that are not accepted.
    pub conflicts: Vec<AdmissionView>,
    /// What the issuer has to know.
    pub entry: FirstEntry,
}
