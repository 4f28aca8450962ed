//! Booking references, which people read out at the counter, such as `TIDES-7QK2-M9`. A reference identifies a booking
//! but does not authorize changing it; that requires the id, which cannot be guessed.
//!
//! A reference consists of the last word of the venue's id, five Crockford base 32 characters, and a check character
//! that detects any single wrong character and any two swapped neighbours. The five characters encode 25 bits of the
//! booking's sequence number, permuted so that consecutive numbers look unrelated. References repeat after 33 million
//! sequence numbers, which last nearly every venue for two years (see `SEQ_MILLIS` in `rotunda-inventory`).

use std::ops::Deref;

use crate::ids::crockford::ALPHABET;

/// Maximum length of the venue's word.
const MAX_WORD: usize = 8;

/// Number of data characters, of five bits each.
const DATA_CHARACTERS: u32 = 5;

/// Maximum length of a reference: the word, two hyphens, the data characters and the check character.
const MAX_LENGTH: usize = MAX_WORD + 2 + DATA_CHARACTERS as usize + 1;

/// A reference that somebody typed: in any case, with or without spaces and hyphens, and with letters that look or
/// sound like those of the alphabet.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ParsedReference {
    /// The venue's word, normalized.
    word: String,
    seq: u32,
}

/// Why a text is not a valid reference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReferenceError {
    /// The format is wrong.
    #[error("a reference is written as TIDES-7QK2-M9")]
    Shape,
    /// The check character is wrong.
    #[error("a character of the reference is wrong, or two are swapped; compare it with the booking")]
    Check,
}

impl ParsedReference {
    /// Parses a typed reference.
    ///
    /// # Errors
    /// If the text is not a reference, or contains a typing error.
    pub fn read(text: &str) -> Result<Self, ReferenceError> {
        let mut word = String::with_capacity(MAX_LENGTH);
        for character in text.chars() {
            match character {
                _ if is_separator(character) => {}
                _ if character.is_ascii_alphanumeric() && word.len() < MAX_LENGTH => word.push(normalized(character)),
                _ => return Err(ReferenceError::Shape),
            }
        }
        let code = word
            .len()
            .checked_sub(DATA_CHARACTERS as usize + 1)
            .filter(|at| (1..=MAX_WORD).contains(at))
            .map(|at| word.split_off(at))
            .ok_or(ReferenceError::Shape)?;
        let mut digits = [0; DATA_CHARACTERS as usize + 1];
        for (digit, character) in digits.iter_mut().zip(code.bytes()) {
            let position = ALPHABET.iter().position(|known| *known == character);
            *digit = position.ok_or(ReferenceError::Shape)? as u8;
        }
        let (data, last) = digits.split_at(DATA_CHARACTERS as usize);
        if [check(data)] != *last {
            return Err(ReferenceError::Check);
        }
        let scattered = data.iter().fold(0, |bits, digit| bits << 5 | u32::from(*digit));
        Ok(Self {
            word,
            seq: unscatter(scattered),
        })
    }

    /// Whether the reference can belong to a booking of this venue.
    #[must_use]
    pub fn is_of(&self, slug: &str) -> bool {
        word_of(slug).map(char::from).map(normalized).eq(self.word.chars())
    }

    /// The last 25 bits of the booking's sequence number.
    #[must_use]
    pub const fn seq(&self) -> u32 {
        self.seq
    }
}

/// The reference of the booking or order with this sequence number, at the venue with this id.
#[must_use]
pub fn text(slug: &str, seq: u64) -> String {
    Reference::new(slug, seq).to_owned()
}

/// Normalizes a typed part of a reference, so that the normalized whole contains it. `None` if no reference can.
#[must_use]
pub fn fragment(text: &str) -> Option<String> {
    let characters = text.chars().filter(|character| !is_separator(*character));
    let fragment: Option<String> = characters
        .map(|character| character.is_ascii_alphanumeric().then(|| normalized(character)))
        .collect();
    fragment.filter(|fragment| fragment.len() <= MAX_LENGTH)
}

/// Whether people may type the character between the groups of a reference.
const fn is_separator(character: char) -> bool {
    matches!(
        character,
        ' ' | '\u{a0}' | '\t' | '-' | '\u{2010}'..='\u{2015}' | '_' | '.'
    )
}

/// Maps a character to the alphabet, by Crockford's rules and with V for U.
const fn normalized(character: char) -> char {
    match character.to_ascii_uppercase() {
        'I' | 'L' => '1',
        'O' => '0',
        'U' => 'V',
        other => other,
    }
}

/// The word with which a venue's references begin.
fn word_of(slug: &str) -> impl Iterator<Item = u8> {
    let word = slug.rsplit('-').find(|word| !word.is_empty()).unwrap_or("BOOKING");
    let characters = word.bytes().filter(u8::is_ascii_alphanumeric).take(MAX_WORD);
    characters.map(|character| character.to_ascii_uppercase())
}

/// The sequence numbers below `next` with these last 25 bits, newest first.
pub fn candidates(seq: u32, next: u64) -> impl Iterator<Item = u64> {
    let (seq, period) = (u64::from(seq & MASK), u64::from(MASK) + 1);
    let rounds = next.saturating_sub(seq).div_ceil(period);
    (0..rounds).rev().map(move |round| seq + round * period)
}

/// The reference of a booking, stored inline without allocation.
pub struct Reference {
    bytes: [u8; MAX_LENGTH],
    length: usize,
}

impl Deref for Reference {
    type Target = str;
    #[inline]
    fn deref(&self) -> &str {
        // The bytes are ASCII, so the conversion never fails.
        std::str::from_utf8(&self.bytes[..self.length]).unwrap_or_default()
    }
}

impl Reference {
    /// The reference of the booking with this sequence number.
    pub fn new(slug: &str, seq: u64) -> Self {
        let mut reference = Self {
            bytes: [0; MAX_LENGTH],
            length: 0,
        };
        for character in word_of(slug) {
            reference.push(character);
        }
        let scattered = scatter(seq);
        let digits: [u8; DATA_CHARACTERS as usize] =
            std::array::from_fn(|position| (scattered >> (5 * (DATA_CHARACTERS as usize - 1 - position)) & 31) as u8);
        reference.push(b'-');
        for (position, digit) in digits.into_iter().chain([check(&digits)]).enumerate() {
            // The characters are grouped as `7QK2-M9`.
            if position == 4 {
                reference.push(b'-');
            }
            reference.push(ALPHABET[usize::from(digit)]);
        }
        reference
    }

    fn push(&mut self, character: u8) {
        self.bytes[self.length] = character;
        self.length += 1;
    }
}

/// Mask of the bits that the data characters encode.
const MASK: u32 = (1 << (5 * DATA_CHARACTERS)) - 1;

/// Arbitrary odd numbers: multiplying by an odd number can be inverted.
const MULTIPLIERS: [u32; 2] = [0x009E_3779, 0x0145_A6D5];

/// Permutes the last 25 bits of a sequence number, so that consecutive numbers look unrelated. It is made of invertible
/// steps: multiplications by odd numbers, and xor-shifts.
fn scatter(seq: u64) -> u32 {
    let mut bits = (seq & u64::from(MASK)) as u32;
    for multiplier in MULTIPLIERS {
        bits = bits.wrapping_mul(multiplier) & MASK;
        bits ^= bits >> 13;
    }
    bits
}

/// The inverse of [`scatter`].
fn unscatter(mut bits: u32) -> u32 {
    for multiplier in MULTIPLIERS.into_iter().rev() {
        // The shift is at least half of the width, so applying it once more inverts it.
        bits ^= bits >> 13;
        bits = bits.wrapping_mul(inverse(multiplier)) & MASK;
    }
    bits
}

/// The inverse of an odd number modulo 2^32, by Newton's method: three bits are correct at first, and each step doubles
/// their number.
fn inverse(odd: u32) -> u32 {
    (0..4).fold(odd, |inverse, _| {
        inverse.wrapping_mul(2u32.wrapping_sub(odd.wrapping_mul(inverse)))
    })
}

/// The check digit: it makes the weighted sum of all digits zero in GF(32), where the weights are powers of 2.
fn check(digits: &[u8]) -> u8 {
    digits.iter().fold(0, |sum, digit| double(sum ^ digit))
}

/// Multiplies by 2 in GF(32), modulo x^5 + x^2 + 1.
fn double(value: u8) -> u8 {
    let shifted = value << 1;
    if shifted & 32 == 0 {
        shifted
    } else {
        shifted ^ 0b10_0101
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn reference(slug: &str, seq: u64) -> String {
        Reference::new(slug, seq).to_string()
    }

    /// Whether the check character is correct.
    fn has_valid_check(reference: &str) -> bool {
        let digits: Option<Vec<u8>> = reference
            .split('-')
            .skip(1)
            .flat_map(str::bytes)
            .map(|c| ALPHABET.iter().position(|known| *known == c).map(|digit| digit as u8))
            .collect();
        digits.is_some_and(|digits| digits.split_last().is_some_and(|(last, data)| check(data) == *last))
    }

    #[test]
    fn a_reference_begins_with_the_last_word_of_the_venue_id() {
        assert!(reference("lisbon-tides", 1).starts_with("TIDES-"));
        assert!(reference("reykjavik-observatory", 1).starts_with("OBSERVAT-"));
        assert!(reference("-", 1).starts_with("BOOKING-"));
        assert_eq!(reference("lisbon-tides", 1).len(), "TIDES-7QK2-M9".len());
    }

    #[test]
    fn references_of_a_venue_are_unique() {
        let seen: BTreeSet<u32> = (0..200_000).chain((1 << 25) - 200_000..1 << 25).map(scatter).collect();
        assert_eq!(seen.len(), 400_000);
    }

    #[test]
    fn references_are_parsed_as_people_write_them() {
        for seq in [1, 2, 77, 1_234, 33_000_000, (1 << 25) + 5] {
            let printed = reference("hall-of-tolls", seq);
            let read = ParsedReference::read(&printed);
            let spoken = [
                printed.to_lowercase(),
                printed.replace('-', " "),
                printed.replace('-', ""),
                printed.replace('-', "\u{2013}"),
                printed.replace('0', "o").replace('1', "l"),
                printed.replace('V', "U"),
            ];
            for spoken in spoken {
                assert_eq!(ParsedReference::read(&format!(" {spoken} ")), read, "{spoken}");
            }
            let found = read.map(|read| (read.is_of("hall-of-tolls"), read.is_of("tidal-hall"), read.seq()));
            assert_eq!(found, Ok((true, false, (seq & u64::from(MASK)) as u32)), "{printed}");
        }
    }

    #[test]
    fn malformed_and_mistyped_references_give_different_errors() {
        for text in [
            "",
            "91KEJ8",
            "TIDES",
            "0000040000002R8J6HB6F25E4VT9Y",
            "TIDES-7QK2-M\u{e9}",
            "TIDES/7QK2/M9",
        ] {
            assert_eq!(ParsedReference::read(text), Err(ReferenceError::Shape), "{text}");
        }
        let right = reference("a-tides", 77);
        let wrong = format!(
            "{}{}",
            &right[..right.len() - 1],
            if right.ends_with('7') { '8' } else { '7' }
        );
        assert_eq!(ParsedReference::read(&wrong), Err(ReferenceError::Check));
    }

    #[test]
    fn candidates_begin_with_the_newest_booking() {
        let period = 1 << 25;
        assert_eq!(candidates(5, 5).next(), None);
        assert_eq!(candidates(5, 6).collect::<Vec<_>>(), [5]);
        assert_eq!(candidates(5, period + 5).collect::<Vec<_>>(), [5]);
        assert_eq!(candidates(5, period + 6).collect::<Vec<_>>(), [period + 5, 5]);
    }

    #[test]
    fn one_wrong_or_two_swapped_characters_are_detected() {
        for seq in [1, 77, 1234, 33_000_000] {
            let right = reference("a-tides", seq);
            assert!(has_valid_check(&right));
            let (word, tail) = right.split_at("TIDES-".len());
            let bytes = tail.as_bytes();
            for position in (0..bytes.len()).filter(|position| bytes[*position] != b'-') {
                for other in ALPHABET.iter().filter(|other| **other != bytes[position]) {
                    let mut wrong = bytes.to_vec();
                    wrong[position] = *other;
                    assert!(!has_valid_check(&format!("{word}{}", String::from_utf8_lossy(&wrong))));
                }
                let next = if position + 1 < bytes.len() && bytes[position + 1] == b'-' {
                    position + 2
                } else {
                    position + 1
                };
                if next < bytes.len() && bytes[next] != bytes[position] {
                    let mut wrong = bytes.to_vec();
                    wrong.swap(position, next);
                    assert!(!has_valid_check(&format!("{word}{}", String::from_utf8_lossy(&wrong))));
                }
            }
        }
    }
}
