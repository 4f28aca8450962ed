//! Parses hexadecimal values of the settings: digests of tokens and public keys.

/// The 32 bytes that 64 hexadecimal digits stand for. `None` for any other text.
pub(crate) fn parse_32_bytes(text: &str) -> Option<[u8; 32]> {
    // Checked first, because `from_str_radix` also accepts a sign, as in `+f`.
    if text.len() != 64 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return None;
    }
    let mut bytes = [0; 32];
    for (n, byte) in bytes.iter_mut().enumerate() {
        *byte = u8::from_str_radix(&text[2 * n..2 * n + 2], 16).ok()?;
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::parse_32_bytes;

    #[test]
    fn only_64_hexadecimal_digits_are_accepted() {
        assert_eq!(parse_32_bytes(&"0F".repeat(32)), Some([15; 32]));
        for wrong in ["0f".repeat(31), "+f".repeat(32), "ü".repeat(32), String::new()] {
            assert_eq!(parse_32_bytes(&wrong), None, "{wrong}");
        }
    }
}
