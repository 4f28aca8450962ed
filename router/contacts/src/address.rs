//! The one parser of e-mail addresses. Routers validate with it and compare its digests, and relays send to its result,
//! so an address that an order accepts can be found and mailed.
//!
//! Only a message can show whether an address exists. So this refuses only what SMTP cannot carry, and characters that
//! would add recipients or headers to a message. An address is stored as it was typed.

use std::borrow::Cow;

use icu_normalizer::DecomposingNormalizerBorrowed;
use ring::digest::{SHA256, digest as hash};

/// Maximum lengths in bytes: of an address, of its name, and of a label of its domain (RFC 5321, 4.5.3.1; RFC 1035).
const MAX_ADDRESS: usize = 254;
const MAX_NAME: usize = 64;
const MAX_LABEL: usize = 63;

/// Characters that separate addresses, names and comments in the headers of a message (RFC 5322, 3.2.3).
const SPECIAL: &[char] = &['(', ')', '<', '>', '[', ']', ':', ';', ',', '\\', '"'];

const TOO_LONG: &str = "the address is longer than 254 bytes; write one address only";
const NO_DOMAIN: &str = "the part after the @ is not a domain, such as example.org";

/// A valid address. It has no `Debug`, so that no log can contain it.
pub struct Address<'a> {
    /// The text without surrounding white space and invisible marks.
    pub typed: &'a str,
    /// The part before the `@`, in quotes if SMTP requires them.
    pub name: Cow<'a, str>,
    /// The domain in ASCII, so that only a name that is not ASCII needs a server with SMTPUTF8.
    pub domain: Cow<'a, str>,
}

impl<'a> Address<'a> {
    /// Parses an address at any host, such as the sender `tickets@localhost`.
    ///
    /// # Errors
    /// What to correct, without quoting the address.
    pub fn parse(text: &'a str) -> Result<Self, &'static str> {
        let typed = trim(text);
        if typed.is_empty() {
            return Err("the address is empty; write one such as anna@example.org");
        }
        if typed.len() > MAX_ADDRESS {
            return Err(TOO_LONG);
        }
        if typed.contains(|c: char| c.is_control() || c.is_whitespace() || is_invisible(c)) {
            return Err("the address contains a space, a line break or an invisible character; remove it");
        }
        if typed.contains(SPECIAL) {
            return Err("write one address only, without a name or brackets, such as anna@example.org");
        }
        let Some((name, domain)) = typed.split_once('@').filter(|(_, domain)| !domain.contains('@')) else {
            return Err("an address has exactly one @, such as anna@example.org");
        };
        if name.is_empty() {
            return Err("the name before the @ is missing, such as anna in anna@example.org");
        }
        // Some Japanese providers have given out names such as `taro..yamada.`, which are valid only in quotes.
        let name = match name.split('.').any(str::is_empty) {
            true => Cow::Owned(format!("\"{name}\"")),
            false => Cow::Borrowed(name),
        };
        if name.len() > MAX_NAME {
            return Err("the name before the @ is longer than 64 bytes; write another address");
        }
        let domain = to_ascii(domain).filter(|domain| domain.split('.').all(is_label));
        let domain = domain.ok_or(NO_DOMAIN)?;
        if name.len() + 1 + domain.len() > MAX_ADDRESS {
            return Err(TOO_LONG);
        }
        Ok(Self { typed, name, domain })
    }
}

/// The text to store for an address that somebody has entered. Its domain must look like a public one: at least two
/// labels, no underscore, and not an IP address.
///
/// # Errors
/// What to correct, without quoting the address.
pub fn parse(text: &str) -> Result<&str, &'static str> {
    let Address { typed, domain, .. } = Address::parse(text)?;
    let last = domain.rsplit_once('.').map(|(_, last)| last);
    match last.is_some_and(|last| !last.bytes().all(|byte| byte.is_ascii_digit())) && !domain.contains('_') {
        true => Ok(typed),
        false => Err(NO_DOMAIN),
    }
}

/// A digest for comparing addresses in constant time. It ignores surrounding white space, case, the forms in which
/// Unicode can write the same character, and whether the domain is in Punycode. `None` if the text has no `@`.
///
/// Invalid addresses have one too, because older versions have stored some.
#[must_use]
pub fn digest(text: &str) -> Option<[u8; 32]> {
    let folded = DecomposingNormalizerBorrowed::new_nfkd().normalize(trim(text));
    let folded = folded.to_lowercase();
    let (name, domain) = folded.rsplit_once('@')?;
    let address = format!("{name}@{}", to_ascii(domain).unwrap_or(domain.into()));
    hash(&SHA256, address.as_bytes()).as_ref().try_into().ok()
}

/// The text without surrounding white space and invisible marks.
fn trim(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || is_invisible(c))
}

/// An internationalised domain in Punycode, as browsers write it (UTS 46).
fn to_ascii(domain: &str) -> Option<Cow<'_, str>> {
    if domain.is_ascii() {
        return Some(domain.into());
    }
    // The parser of URLs would decode a percent sign.
    let host = url::Host::parse(domain).ok().filter(|_| !domain.contains('%'))?;
    Some(host.to_string().into())
}

fn is_label(label: &str) -> bool {
    let is_alphanumeric = |c: char| c.is_ascii_alphanumeric();
    label.len() <= MAX_LABEL
        && label.starts_with(is_alphanumeric)
        && label.ends_with(is_alphanumeric)
        && label.chars().all(|c| is_alphanumeric(c) || matches!(c, '-' | '_'))
}

/// Marks without width that text copied from pages and documents contains: soft hyphens, zero-width spaces, directions
/// and byte order marks. Joiners are not among them, because some scripts need them.
#[must_use]
pub const fn is_invisible(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}')
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn addresses_are_accepted_as_people_type_them() {
        for (typed, address) in [
            ("anna@example.org", "anna@example.org"),
            ("  Anna.Silva+museum@Example.ORG\r\n", "Anna.Silva+museum@Example.ORG"),
            // Copied from a page, with a no-break space and marks for the direction.
            ("\u{a0}\u{202a}anna@example.org\u{202c}\u{200b}", "anna@example.org"),
            (
                "o'neill_1!#$%&*/=?^`{|}~-@sub.example.co.uk",
                "o'neill_1!#$%&*/=?^`{|}~-@sub.example.co.uk",
            ),
            ("taro..yamada.@example.jp", "taro..yamada.@example.jp"),
            ("用户@例子.广告", "用户@例子.广告"),
            ("jørgen@blåbær.example", "jørgen@blåbær.example"),
            ("anna@xn--bcher-kva.example", "anna@xn--bcher-kva.example"),
            ("a@1.example2", "a@1.example2"),
        ] {
            assert_eq!(parse(typed), Ok(address), "{typed:?}");
        }
        let longest = format!("{0}a@{0}.{0}.{1}.org", "a".repeat(MAX_LABEL), "a".repeat(57));
        assert_eq!(longest.len(), MAX_ADDRESS);
        assert_eq!(parse(&longest), Ok(longest.as_str()));
        assert!(parse(&format!("a{longest}")).unwrap_err().contains("254"));
    }

    #[test]
    fn an_invalid_address_is_refused_with_the_remedy() {
        for (typed, remedy) in [
            ("", "is empty"),
            (" \u{feff} ", "is empty"),
            ("anna", "exactly one @"),
            ("anna@home@example.org", "exactly one @"),
            ("@example.org", "before the @"),
            ("anna@", "not a domain"),
            ("anna@gmail", "not a domain"),
            ("anna@gmail..com", "not a domain"),
            ("anna@.com", "not a domain"),
            ("anna@example.org.", "not a domain"),
            ("anna@example.org/", "not a domain"),
            ("anna@192.0.2.1", "not a domain"),
            ("anna@１９２.０.２.１", "not a domain"),
            ("anna@-example.org", "not a domain"),
            ("anna@example-.org", "not a domain"),
            ("anna@exam_ple.org", "not a domain"),
            ("anna@example.org。", "not a domain"),
            ("anna@bü%63her.example", "not a domain"),
            ("anna@example.org，max", "not a domain"),
            (format!("anna@{}.org", "a".repeat(64)).as_str(), "not a domain"),
            (format!("{}@example.org", "a".repeat(65)).as_str(), "64 bytes"),
            ("anna@[192.0.2.1]", "one address only"),
            ("Anna <anna@example.org>", "a space"),
            ("<anna@example.org>", "without a name or brackets"),
            ("mailto:anna@example.org", "one address only"),
            ("anna@example.org,max", "one address only"),
            ("\"anna\"@example.org", "one address only"),
            ("anna@example.org\r\nBcc: max@example.org", "a line break"),
            ("anna\0@example.org", "invisible character"),
            ("anna\u{2028}@example.org", "a line break"),
            ("an\u{202e}na@example.org", "invisible character"),
        ] {
            let problem = parse(typed).unwrap_err();
            assert!(problem.contains(remedy), "{typed:?}: {problem}");
        }
    }

    #[test]
    fn spellings_of_one_address_have_one_digest() {
        for (one, other) in [
            ("udo@xn--bcher-kva.example", "Udo@BU\u{308}CHER.example\u{61c}"),
            ("udo@XN--STRAE-OQA.example", "udo@straße.example"),
            ("用户@xn--fsqu00a.xn--4rr70v", "用户＠例子。广告"),
            // Older versions have stored these.
            ("ida@-example.org", "IDA@-example.org"),
            ("ida@example.org。", "ida@EXAMPLE.org。"),
            ("ida@ü\u{fffd}.example", "ida@Ü\u{fffd}.example"),
        ] {
            assert!(digest(one).is_some() && digest(one) == digest(other), "{one}");
        }
        assert_ne!(digest("udo@bücher.example"), digest("udo@bucher.example"));
        assert_eq!(digest("TIDES-7QK2-M9"), None);
    }

    proptest! {
        #[test]
        fn no_accepted_address_can_add_a_header_or_a_recipient(text in "[a.@, \\n\\r\\t<>:\\PC]{1,30}(@[a-z]{1,3}\\.[a-z]{2})?") {
            if let Ok(address) = parse(&text) {
                prop_assert!(!address.contains(['\r', '\n', '\0', ',', ';', '<', '>', ' ']));
                prop_assert_eq!(address.matches('@').count(), 1);
                prop_assert_eq!(parse(address), Ok(address));
            }
        }
    }
}
