//! Draws QR codes in a terminal, with two modules in each character.

use qrcode::{Color, EcLevel, QrCode};

/// Width of the light border that scanners need, in modules.
const QUIET_ZONE: usize = 4;

/// Black on bright white, whatever the colours of the terminal are; and the return to those.
const BLACK_ON_WHITE: (&str, &str) = ("\x1b[30;107m", "\x1b[0m");

/// The lines of the code for `text`; `None` if the text is too long. Without `colour` the light modules are drawn,
/// which suits a dark terminal.
pub(crate) fn draw(text: &str, colour: bool) -> Option<String> {
    // A screen has no dirt or creases, and less error correction makes the code smaller.
    let code = QrCode::with_error_correction_level(text, EcLevel::L).ok()?;
    let inside = QUIET_ZONE..QUIET_ZONE + code.width();
    let is_drawn = |x: usize, y: usize| {
        let is_dark =
            inside.contains(&x) && inside.contains(&y) && code[(x - QUIET_ZONE, y - QUIET_ZONE)] == Color::Dark;
        is_dark == colour
    };
    let (start, end) = if colour { BLACK_ON_WHITE } else { ("", "") };
    let size = code.width() + 2 * QUIET_ZONE;
    let lines = (0..size).step_by(2).map(|y| {
        let blocks = (0..size).map(|x| match (is_drawn(x, y), is_drawn(x, y + 1)) {
            (true, true) => '█',
            (true, false) => '▀',
            (false, true) => '▄',
            (false, false) => ' ',
        });
        format!("{start}{}{end}", blocks.collect::<String>())
    });
    Some(lines.collect::<Vec<_>>().join("\n"))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    #[test]
    fn the_drawing_has_the_modules_of_the_code_with_and_without_colours() {
        let text = "https://tickets.example.org/staff/#06c45d188009454ff88bb8a8724c81ec";
        let code = QrCode::with_error_correction_level(text, EcLevel::L).unwrap();
        for colour in [true, false] {
            let drawing = draw(text, colour).unwrap();
            assert_eq!(drawing.contains('\x1b'), colour);
            let drawing = drawing.replace(BLACK_ON_WHITE.0, "").replace(BLACK_ON_WHITE.1, "");
            let lines: Vec<Vec<char>> = drawing.lines().map(|line| line.chars().collect()).collect();
            for (n, module) in code.to_colors().into_iter().enumerate() {
                let (x, y) = (n % code.width() + QUIET_ZONE, n / code.width() + QUIET_ZONE);
                let is_drawn = ["█▀", "█▄"][y % 2].contains(lines[y / 2][x]);
                assert_eq!(is_drawn == colour, module == Color::Dark, "{x}, {y}");
            }
        }
        assert_eq!(draw(&"x".repeat(4_000), true), None);
    }
}
