//! Validates e-mail addresses. Only a message can show whether an address exists, so this refuses only text that cannot
//! be an address, and characters that would add recipients or headers to a message.

/// Maximum length in bytes, which follows from the limits of SMTP (RFC 5321, 4.5.3.1.3).
const MAX_ADDRESS: usize = 254;

/// Characters that separate addresses, names and comments in the headers of a message (RFC 5322, 3.2.3).
const SPECIAL: &[char] = &['(', ')', '<', '>', '[', ']', ':', ';', ',', '\\', '"'];

/// The address without surrounding white space. Internationalised addresses stay as they are. Dots at any place before
/// the `@` are accepted, because some Japanese providers have given out such addresses.
///
/// # Errors
/// What to correct, without quoting the address.
pub fn parse(text: &str) -> Result<&str, &'static str> {
    let address = trim(text);
    if address.is_empty() {
        return Err("the address is empty; write one such as anna@example.org");
    }
    if address.len() > MAX_ADDRESS {
        return Err("the address is longer than 254 bytes; write one address only");
    }
    if address.contains(|c: char| c.is_control() || c.is_whitespace() || is_invisible(c)) {
        return Err("the address contains a space, a line break or an invisible character; remove it");
    }
    if address.contains(SPECIAL) {
        return Err("write one address only, without a name or brackets, such as anna@example.org");
    }
    let (name, domain) = match address.split('@').collect::<Vec<_>>()[..] {
        [name, domain] => (name, domain),
        _ => return Err("an address has exactly one @, such as anna@example.org"),
    };
    if name.is_empty() {
        return Err("the name before the @ is missing, such as anna in anna@example.org");
    }
    if !is_domain(domain) {
        return Err("the part after the @ is not a domain, such as example.org");
    }
    Ok(address)
}

/// The text without surrounding white space and invisible marks.
pub(super) fn trim(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || is_invisible(c))
}

/// Whether this looks like a public domain: at least two labels, and not an IP address.
fn is_domain(domain: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty()
            && label
                .chars()
                .all(|c| !c.is_ascii() || c.is_ascii_alphanumeric() || c == '-')
    };
    let last = domain.rsplit_once('.').map(|(_, last)| last);
    domain.split('.').all(is_label) && last.is_some_and(|last| !last.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Marks without width that text copied from pages and documents contains: soft hyphens, zero-width spaces, directions
/// and byte order marks. Joiners are not among them, because some scripts need them.
fn is_invisible(c: char) -> bool {
    matches!(
        c,
        '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}' | '\u{2066}'..='\u{2069}' | '\u{feff}'
    )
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
        let longest = format!("{}@example.org", "a".repeat(MAX_ADDRESS - "@example.org".len()));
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
