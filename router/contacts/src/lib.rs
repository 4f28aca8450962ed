//! Encrypts the e-mail addresses and languages of buyers, so that the cluster's log, snapshots and backups contain
//! only ciphertext.
//!
//! Each contact is encrypted with a random key of its order. This order key is encrypted with a key from the operator's
//! key file and stored next to the contact. Routers and relays have the key file, nodes never do. There are two
//! ways to erase:
//! - the route `DELETE /v1/orders/{order}/contact` deletes the contact of one order, with its order key. Old logs and
//!   backups still have both;
//! - the operator deletes a key from the key file. That erases all contacts that depend on it, in old logs and backups
//!   too.
//!
//! The same keys encrypt the recipients of invoices, the names and [`answers`] of visitors, and the secrets that sign
//! webhooks.
//!
//! [`ContactKeys`] encrypts and decrypts; routers and relays use it. [`key_file`] defines the file; the command
//! `rotunda contacts new-key` adds keys to it. [`address`] validates and compares addresses.

pub mod address;
pub mod answers;
pub mod key_file;
mod keys;

pub use self::keys::{ContactKeys, NoRandomness, OpenedContact};
