//! The queries about passes, and their answers.

use super::{FirstEntry, PassCommand, PassFacts, PassView, ScannedPass, Validity};
use crate::catalogue::PassDefinition;
use crate::codec::wire::Wire;
use crate::ids::{TicketId, VenueNo};
use crate::outcome::TicketStatus;
use crate::ticket_key::TicketKeyView;
use crate::time::{ServiceDay, Timestamp};

/// Maximum number of used and void passes in a gate bundle. The passes that were sold longest ago are left out.
pub const MAX_LISTED: u32 = 20_000;

/// A query about passes.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum PassQuery {
    /// One pass of the issuer. A wrong secret counts as an unknown pass.
    #[wire(0)]
    Pass(TicketId),
    /// What an offline gate needs from the issuers in one shard.
    #[wire(1)]
    ForGate {
        /// The venues of this shard that may have issued passes.
        issuers: Vec<VenueNo>,
        /// Number and id of the gate's venue.
        gate: (VenueNo, String),
        /// Passes that cannot admit on this day or later are left out.
        from: ServiceDay,
        /// Maximum number of listed passes, up to [`MAX_LISTED`].
        limit: u32,
    },
    /// The entries with passes at the venue.
    #[wire(2)]
    Entries {
        /// First service day.
        from: ServiceDay,
        /// Last service day.
        to: ServiceDay,
    },
}

/// The answer to a [`PassQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum PassAnswer {
    /// One pass.
    #[wire(0)]
    Pass {
        /// The pass.
        record: Box<PassRecord>,
        /// The signed payload of the QR code; `None` if the pass is void or the issuer has no key.
        payload: Option<Vec<u8>>,
        /// Log time of the state.
        time: Timestamp,
    },
    /// The issuers with passes for the gate's venue.
    #[wire(1)]
    ForGate(Vec<GateIssuer>),
    /// Entries with passes.
    #[wire(2)]
    Entries {
        /// Sorted by day, issuer and good.
        rows: Vec<(ServiceDay, PassCount)>,
        /// Log time of the state.
        time: Timestamp,
    },
}

/// All that the issuer knows of a pass.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct PassRecord {
    /// Id, status and days.
    pub pass: PassView,
    /// Id of the good.
    pub good: String,
    /// The good's name at the time of the hold.
    pub name: String,
    /// The terms at the time of the hold.
    pub terms: PassDefinition,
    /// Log time of the sale.
    pub sold_at: Timestamp,
    /// The newest report of each venue that has made one.
    pub entries: Vec<FirstEntry>,
}

impl PassRecord {
    /// The facts for a scan at the venue with this number and id; `None` if the pass is not for that venue.
    #[must_use]
    pub fn facts_for(&self, venue: VenueNo, id: &str) -> Option<PassFacts> {
        let elsewhere = self.entries.iter().filter(|entry| entry.venue != venue);
        self.terms.venues.iter().any(|named| named == id).then(|| PassFacts {
            good: self.good.clone(),
            products: self.terms.products.clone(),
            pax: self.terms.pax,
            sold_at: self.sold_at,
            validity: Validity {
                first_entry: elsewhere.filter_map(|entry| entry.day).min(),
                ..self.pass.validity
            },
            void: self.pass.status == TicketStatus::Void,
            used: self.pass.validity.first_entry.is_some(),
        })
    }

    /// The command that tells the issuer of a scan; `None` if the issuer would ignore it.
    #[must_use]
    pub fn update_for(&self, scanned: &ScannedPass) -> Option<PassCommand> {
        let (ticket, entry) = (self.pass.id, scanned.entry);
        self.is_news(entry).then_some(PassCommand::Record { ticket, entry })
    }

    /// Whether the issuer records this report.
    #[must_use]
    pub fn is_news(&self, entry: FirstEntry) -> bool {
        let known = self.entries.iter().find(|known| known.venue == entry.venue);
        self.pass.status != TicketStatus::Void && entry.revision > known.map_or(0, |known| known.revision)
    }

    /// Whether a venue has accepted a scan although the pass was cancelled as unused.
    #[must_use]
    pub fn revokes(&self, scanned: &ScannedPass) -> bool {
        let is_unused = self.pass.validity.first_entry.is_none();
        self.pass.status == TicketStatus::Void && is_unused && scanned.scan.verdict.is_accepted()
    }
}

/// A venue whose passes a gate admits.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct GateIssuer {
    /// The venue.
    pub venue: VenueNo,
    /// Its keys that are not retired.
    pub keys: Vec<TicketKeyView>,
    /// Its editions that are on sale or may still admit.
    pub editions: Vec<GateEdition>,
}

/// An edition: the passes of one good with the same terms.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct GateEdition {
    /// The number in their codes.
    pub edition: u64,
    /// Id of the good.
    pub good: String,
    /// The good's latest name.
    pub name: String,
    /// The terms, without their venues.
    pub terms: PassDefinition,
    /// The used and the void passes.
    pub listed: Vec<ListedPass>,
    /// If the list was cut: passes that were sold before this day may be missing.
    pub complete_from: Option<ServiceDay>,
}

/// A used or void pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct ListedPass {
    /// The booking's sequence number.
    pub seq: u64,
    /// The ticket's number.
    pub number: u16,
    /// Day of its first entry; `None` if it is void.
    pub first_entry: Option<ServiceDay>,
    /// Whether it has entered the gate's venue.
    pub was_here: bool,
}

/// The entries with one kind of pass at a venue on a day.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct PassCount {
    /// The venue that sold the passes.
    pub issuer: VenueNo,
    /// Id of its good.
    pub good: String,
    /// Number of visits. Further doors of the same visit do not count.
    pub entries: u32,
}
