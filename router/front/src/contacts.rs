//! Validates the e-mail addresses and languages of buyers, and encrypts them before they become part of a command for
//! the cluster. The routes that place orders and set contacts call [`Contacts::seal`] and [`Contacts::seal_at`].
//! The lookup of lost tickets calls [`Contacts::open`], and compares addresses by their [`address_digest`].
//!
//! `rotunda_contacts` does the encryption, with the keys in the file that the setting `contact_keys_file` names. A
//! router without valid keys starts and sells tickets. It refuses only orders with an e-mail address.
//!
//! No log, error or `Debug` output contains an address. A route must not hash it into the fingerprint of its command
//! either: the cluster stores fingerprints, so somebody who guesses an address could check the guess, even after the
//! address was erased.

use std::path::PathBuf;
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use rotunda_booking::catalogue::language;
use rotunda_booking::orders::Contact;
use rotunda_contacts::{ContactKeys, address};

use crate::body::invalid_field;
use crate::problem::{Code, Problem};

pub use rotunda_contacts::OpenedContact;
pub use rotunda_contacts::address::{digest as address_digest, parse as parse_address};
pub use rotunda_contacts::answers;

/// Encrypts and decrypts contacts with the operator's keys.
pub struct Contacts {
    /// The setting `contact_keys_file`.
    file: Option<PathBuf>,
    /// The keys in the file when it was last valid.
    keys: ArcSwapOption<ContactKeys>,
}

impl Contacts {
    /// Reads the key file. If it is invalid, logs the error and refuses e-mail addresses until it is valid.
    #[must_use]
    pub fn new(file: Option<PathBuf>) -> Self {
        let contacts = Self {
            file,
            keys: ArcSwapOption::empty(),
        };
        contacts.reload();
        contacts
    }

    /// Reads the key file again. If it is invalid, logs the error and keeps the previous keys.
    pub fn reload(&self) {
        let Some(file) = &self.file else { return };
        match ContactKeys::read(file) {
            Ok(keys) => {
                tracing::info!(newest = keys.newest_number(), "read the contact keys");
                self.keys.store(Some(Arc::new(keys)));
            }
            Err(error) if self.keys.load().is_some() => {
                tracing::error!("the new contact keys are invalid, the old ones stay in use: {error}");
            }
            Err(error) => {
                tracing::error!(
                    "orders with an e-mail address are refused until the contact keys are valid (then send SIGHUP): {error}"
                );
            }
        }
    }

    /// Validates and encrypts the e-mail address and the language of an order's buyer. The language is a BCP 47 tag, or
    /// empty if it is unknown.
    ///
    /// # Errors
    /// If the address or the language is invalid, at `/contact/email` or `/contact/language`. If this router has no
    /// valid keys: [`Code::ContactsUnavailable`].
    pub fn seal(&self, email: &str, language: &str) -> Result<Contact, Problem> {
        self.seal_at("/contact", email, language)
    }

    /// Like [`Contacts::seal`], for a request that has `email` and `language` in the object at the pointer `at`.
    ///
    /// # Errors
    /// As for [`Contacts::seal`].
    pub fn seal_at(&self, at: &str, email: &str, language: &str) -> Result<Contact, Problem> {
        let address = address::parse(email).map_err(|problem| invalid_field(format!("{at}/email"), problem))?;
        let contact = OpenedContact {
            address: address.to_owned(),
            language: parse_language(language).map_err(|problem| invalid_field(format!("{at}/language"), problem))?,
        };
        let (remedy, issue) = match at {
            "" => ("The order can be paid without an address.", "it cannot be stored now"),
            _ => ("Send the order without `contact`.", "leave out `contact`"),
        };
        let unavailable = |reason: &str| {
            Problem::new(Code::ContactsUnavailable, format!("{reason} {remedy}")).issue(format!("{at}/email"), issue)
        };
        let keys = self.keys.load();
        let Some(keys) = keys.as_ref() else {
            return Err(unavailable(match self.file {
                None => "This router's setting `contact_keys_file` is missing.",
                Some(_) => "This router's contact keys are invalid.",
            }));
        };
        keys.seal(&contact)
            .map_err(|_| unavailable("This machine provides no random numbers."))
    }

    /// Decrypts a contact. `None` if the operator has deleted its key, if this router's file is older than the key, or
    /// if the contact is damaged.
    #[must_use]
    pub fn open(&self, contact: &Contact) -> Option<OpenedContact> {
        self.keys.load().as_ref()?.open(contact)
    }

    /// The keys in use; `None` if the file was never valid.
    #[must_use]
    pub fn keys(&self) -> Option<Arc<ContactKeys>> {
        self.keys.load_full()
    }
}

/// The canonical spelling of a language tag.
fn parse_language(tag: &str) -> Result<String, &'static str> {
    match tag.trim() {
        "" => Ok(String::new()),
        tag => language::canonical(tag).ok_or("not a language; write a tag of BCP 47, such as de, pt-BR or zh-Hant"),
    }
}

#[cfg(test)]
mod tests;
