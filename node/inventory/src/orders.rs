//! Orders and their legs. [`rotunda_booking::orders`] has the types and the states of an order; begin with `apply`.

mod apply;
mod audit;
mod changes;
mod extend;
mod home;
mod legs;
mod read;
mod rows;
#[cfg(test)]
pub(crate) mod script;
mod tasks;
mod views;

pub(crate) use self::apply::apply;
pub(crate) use self::audit::about_order;
pub(crate) use self::home::{report, settle_owed};
pub(crate) use self::legs::{cancel_when_finished, cancelled_by_venue, refuse_legs};
pub(crate) use self::read::{
    contact, contact_revision, contacts, contacts_by_reference, order, order_by_number, tasks,
};
pub(crate) use self::rows::{ContactRevision, ContactRow, OrderLink, TaskRow, TaskRowId};
