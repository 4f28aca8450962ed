//! The audit log of a venue. [`rotunda_booking::audit_log`] has the type of a line, and says which commands add one.

mod apply;
mod read;

pub(crate) use self::apply::{append_hold, append_outcome};
pub(crate) use self::read::lines;
