//! Encrypts and decrypts contacts, and the secrets of subscriptions, with AES-256-GCM.

use std::fmt;
use std::path::Path;

use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use ring::error::Unspecified;
use ring::rand::{SecureRandom as _, SystemRandom};
use rotunda_booking::orders::Contact;

use crate::answers::Answers;
use crate::key_file::{self, KEY_BYTES, KeyFileError, OperatorKey};

/// Associated data of encrypted contacts. It changes with the layout of the plain text.
const CONTACT_PURPOSE: &[u8] = b"rotunda contact 1";
/// Associated data of encrypted secrets. It differs from that of contacts, so neither is accepted as the other.
const SECRET_PURPOSE: &[u8] = b"rotunda secret 1";
/// Associated data of the encrypted recipients of invoices.
const RECIPIENT_PURPOSE: &[u8] = b"rotunda recipient 1";
/// Associated data of encrypted names and answers.
const ANSWERS_PURPOSE: &[u8] = b"rotunda answers 1";
/// Associated data of encrypted order keys, followed by the number of the operator's key.
const ORDER_KEY_PURPOSE: &[u8] = b"rotunda contact order key 1";
/// The plain text is padded to a multiple of this length. One block is enough for most addresses, so the length of the
/// ciphertext tells nothing about them.
const PADDED_BYTES: usize = 64;

/// A buyer's e-mail address and language. `Debug` shows neither.
#[derive(Clone, PartialEq, Eq)]
pub struct OpenedContact {
    /// The e-mail address.
    pub address: String,
    /// The language as a canonical BCP 47 tag; empty if unknown.
    pub language: String,
}

impl fmt::Debug for OpenedContact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OpenedContact(..)")
    }
}

/// The operating system provided no random bytes, so nothing was encrypted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the operating system provides no random numbers")]
pub struct NoRandomness;

/// ring's errors do not tell their reason. While encrypting, the only possible reason is a lack of random numbers: the
/// keys have the right length, and the texts are short.
impl From<Unspecified> for NoRandomness {
    fn from(_: Unspecified) -> Self {
        Self
    }
}

/// The operator's keys. The one with the highest number encrypts; all of them decrypt.
pub struct ContactKeys {
    newest: OperatorKey,
    older: Vec<OperatorKey>,
}

impl ContactKeys {
    /// Reads the key file.
    ///
    /// # Errors
    /// If the file cannot be read, all users can read it, a line is invalid, or it contains no key.
    pub fn read(path: &Path) -> Result<Self, KeyFileError> {
        let mut keys = key_file::read(path)?;
        keys.sort_by_key(|key| key.number);
        let newest = keys.pop().ok_or_else(|| KeyFileError::empty(path))?;
        Ok(Self { newest, older: keys })
    }

    /// The number of the key that encrypts.
    #[must_use]
    pub fn newest_number(&self) -> u32 {
        self.newest.number
    }

    /// Encrypts a contact. The address and language must be valid: neither may contain control characters.
    ///
    /// # Errors
    /// If the operating system provides no random numbers.
    pub fn seal(&self, contact: &OpenedContact) -> Result<Contact, NoRandomness> {
        self.seal_text(CONTACT_PURPOSE, &format!("{}\n{}", contact.language, contact.address))
    }

    /// Decrypts a contact. `None` if its key is not in the file any more, or if the contact is damaged.
    #[must_use]
    pub fn open(&self, contact: &Contact) -> Option<OpenedContact> {
        let text = self.open_text(CONTACT_PURPOSE, contact)?;
        let (language, address) = text.split_once('\n')?;
        Some(OpenedContact {
            address: address.to_owned(),
            language: language.to_owned(),
        })
    }

    /// Encrypts a text of a subscription: its signing secret, or the address to notify. The text must not contain
    /// control characters. [`Self::rewrap`] works on the result, too.
    ///
    /// # Errors
    /// If the operating system provides no random numbers.
    pub fn seal_secret(&self, secret: &str) -> Result<Contact, NoRandomness> {
        self.seal_text(SECRET_PURPOSE, secret)
    }

    /// Decrypts the result of [`Self::seal_secret`]. `None` if its key is not in the file any more, if it is damaged,
    /// or if it is a buyer's contact.
    #[must_use]
    pub fn open_secret(&self, sealed: &Contact) -> Option<String> {
        self.open_text(SECRET_PURPOSE, sealed)
    }

    /// Encrypts the name and address of the recipient of invoices. The text must not end with a zero byte.
    /// [`Self::rewrap`] works on the result, too.
    ///
    /// # Errors
    /// If the operating system provides no random numbers.
    pub fn seal_recipient(&self, text: &str) -> Result<Contact, NoRandomness> {
        self.seal_text(RECIPIENT_PURPOSE, text)
    }

    /// Decrypts the result of [`Self::seal_recipient`]. `None` if its key is not in the file any more, if it is damaged,
    /// or if it is something else.
    #[must_use]
    pub fn open_recipient(&self, sealed: &Contact) -> Option<String> {
        self.open_text(RECIPIENT_PURPOSE, sealed)
    }

    /// Encrypts the names and answers of a booking. [`Self::rewrap`] works on the result, too.
    ///
    /// # Errors
    /// If the operating system provides no random numbers.
    pub fn seal_answers(&self, answers: &Answers) -> Result<Contact, NoRandomness> {
        self.seal_text(ANSWERS_PURPOSE, &answers.encode())
    }

    /// Decrypts the result of [`Self::seal_answers`]. Empty if its key is not in the file any more, if it is damaged, or
    /// if it is something else.
    #[must_use]
    pub fn open_answers(&self, sealed: &Contact) -> Answers {
        let text = self.open_text(ANSWERS_PURPOSE, sealed);
        text.and_then(|text| Answers::decode(&text)).unwrap_or_default()
    }

    /// Encrypts the order key again, with the newest key, so that the operator can delete the older one. `None` if
    /// there is no newer key, or if the contact cannot be decrypted.
    #[must_use]
    pub fn rewrap(&self, contact: &Contact) -> Option<Contact> {
        if contact.key_number >= self.newest.number {
            return None;
        }
        Some(Contact {
            sealed: contact.sealed.clone(),
            wrapped_key: self.newest.encrypt(&self.order_key(contact)?).ok()?,
            key_number: self.newest.number,
        })
    }

    fn seal_text(&self, purpose: &[u8], text: &str) -> Result<Contact, NoRandomness> {
        let order_key = random::<KEY_BYTES>()?;
        let mut sealed = text.as_bytes().to_vec();
        sealed.resize(sealed.len().next_multiple_of(PADDED_BYTES), 0);
        cipher(&order_key)?.seal_in_place_append_tag(only_nonce(), Aad::from(purpose), &mut sealed)?;
        Ok(Contact {
            sealed,
            wrapped_key: self.newest.encrypt(&order_key)?,
            key_number: self.newest.number,
        })
    }

    fn open_text(&self, purpose: &[u8], contact: &Contact) -> Option<String> {
        let order_key = self.order_key(contact)?;
        let mut sealed = contact.sealed.clone();
        let padded = cipher(&order_key)
            .ok()?
            .open_in_place(only_nonce(), Aad::from(purpose), &mut sealed)
            .ok()?;
        Some(std::str::from_utf8(padded).ok()?.trim_end_matches('\0').to_owned())
    }

    fn order_key(&self, contact: &Contact) -> Option<[u8; KEY_BYTES]> {
        let mut keys = std::iter::once(&self.newest).chain(&self.older);
        keys.find(|key| key.number == contact.key_number)?
            .decrypt(&contact.wrapped_key)
    }
}

impl fmt::Debug for ContactKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ContactKeys")
            .field("newest", &self.newest.number)
            .finish_non_exhaustive()
    }
}

impl OperatorKey {
    /// Encrypts an order key. The result begins with the random nonce. Random nonces are safe for 2^32 order keys (NIST
    /// SP 800-38D, 8.3), far more than are sold before the operator adds the next key.
    fn encrypt(&self, order_key: &[u8; KEY_BYTES]) -> Result<Vec<u8>, NoRandomness> {
        let nonce = random::<NONCE_LEN>()?;
        let mut encrypted = order_key.to_vec();
        let purpose = Aad::from(self.purpose());
        cipher(&self.bytes)?.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), purpose, &mut encrypted)?;
        Ok([&nonce[..], &encrypted].concat())
    }

    fn decrypt(&self, wrapped: &[u8]) -> Option<[u8; KEY_BYTES]> {
        let (nonce, encrypted) = wrapped.split_first_chunk::<NONCE_LEN>()?;
        let mut encrypted = encrypted.to_vec();
        let purpose = Aad::from(self.purpose());
        let order_key = cipher(&self.bytes)
            .ok()?
            .open_in_place(Nonce::assume_unique_for_key(*nonce), purpose, &mut encrypted)
            .ok()?;
        (*order_key).try_into().ok()
    }

    /// The associated data.
    fn purpose(&self) -> Vec<u8> {
        [ORDER_KEY_PURPOSE, &self.number.to_be_bytes()].concat()
    }
}

/// The nonce of every contact. An order key encrypts a single text, so its nonce need not be random.
fn only_nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

fn cipher(key: &[u8; KEY_BYTES]) -> Result<LessSafeKey, Unspecified> {
    UnboundKey::new(&AES_256_GCM, key).map(LessSafeKey::new)
}

fn random<const N: usize>() -> Result<[u8; N], Unspecified> {
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests;
