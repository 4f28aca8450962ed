//! Admission: scans of tickets at gates, the verdicts on them, footfall, and what offline gates download.
//! [`rotunda_booking::admission`] has the types.

mod apply;
mod doors;
pub(crate) mod occupancy;
mod read;
mod rows;
mod ticket;
mod verdicts;
mod views;

pub(crate) use self::apply::{admit, annul, check, check_names, merge, merge_at, waive};
pub(crate) use self::read::{apply_scans, gate_bundle, ticket};
pub(crate) use self::rows::footfall::{Footfall, FootfallId, ProductFootfall};
pub(crate) use self::rows::void_tickets::{VoidId, VoidTickets};
pub(crate) use self::rows::{DeviceScan, DeviceScanId, Passage, ScanHistory, TicketNo};
pub(crate) use self::verdicts::{Occupancy, TicketTerms};
