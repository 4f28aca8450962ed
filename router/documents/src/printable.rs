//! Reduces any text to what the fonts can draw and PDF/A permits, so that no name or address fails a document.

use unicode_bidi::{BidiClass, bidi_class};

use crate::fonts::Font;

/// Stands for a character that no font has.
const MISSING: char = '□';
/// A longer text is cut off. The API accepts none that is this long.
const MAX_CHARACTERS: usize = 1_000;
/// The lines of a text with more are joined with commas.
const MAX_LINES: usize = 8;
/// Further accents on one letter are dropped: they would pile up into the line above.
const MAX_MARKS: usize = 4;

/// Whether the character only steers direction or line breaks, and has no glyph.
pub(crate) fn is_invisible(character: char) -> bool {
    matches!(character, '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{2060}') || is_isolate(character)
}

/// Whether the character joins or separates letters, as in Persian. It has no glyph, but changes its neighbours'.
pub(crate) fn is_joiner(character: char) -> bool {
    matches!(character, '\u{200c}' | '\u{200d}')
}

/// Whether the character belongs to the letter before it.
pub(crate) fn is_mark(character: char) -> bool {
    is_joiner(character) || bidi_class(character) == BidiClass::NSM
}

fn is_isolate(character: char) -> bool {
    matches!(character, '\u{2066}'..='\u{2069}')
}

fn printable(character: char) -> Option<char> {
    match character {
        '\t' => Some(' '),
        _ if is_invisible(character) || is_joiner(character) => Some(character),
        // Overrides of the direction could show digits in another order than they are stored.
        '\u{202a}'..='\u{202e}' => None,
        // Variation selectors.
        '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}' => None,
        _ if character.is_control() || bidi_class(character) == BidiClass::BN => None,
        // PDF/A forbids characters for private use, of which Inter has some.
        '\u{e000}'..='\u{f8ff}' | '\u{f0000}'.. => Some(MISSING),
        _ if Font::of(character, false).is_some() => Some(character),
        _ if character.is_whitespace() => Some(' '),
        _ => Some(MISSING),
    }
}

/// The first character of the text that a document would print as `□`, because no font has it.
#[must_use]
pub fn unprintable(text: &str) -> Option<char> {
    text.chars()
        .find(|&character| character != MISSING && printable(character) == Some(MISSING))
}

/// The lines of a text that are not blank, in printable characters.
pub(crate) fn lines(text: &str) -> Vec<String> {
    let text = match text.char_indices().nth(MAX_CHARACTERS) {
        Some((end, _)) => &format!("{}…", &text[..end]),
        None => text,
    };
    let clean = |line: &str| {
        let mut marks = 0;
        let characters = line.chars().filter_map(printable).filter(|&character| {
            marks = if is_mark(character) { marks + 1 } else { 0 };
            marks <= MAX_MARKS
        });
        characters.collect::<String>().trim().to_owned()
    };
    let breaks = ['\n', '\r', '\u{b}', '\u{c}', '\u{85}', '\u{2028}', '\u{2029}'];
    let lines: Vec<_> = text.split(breaks).map(clean).filter(|line| !line.is_empty()).collect();
    if lines.len() > MAX_LINES {
        vec![lines.join(", ")]
    } else {
        lines
    }
}

/// A text on one line, without characters that steer its direction.
pub(crate) fn plain(text: &str) -> String {
    lines(text).join(", ").replace(is_invisible, "")
}

/// A user's text as a part of a sentence, which it cannot reorder.
pub(crate) fn isolated(text: &str) -> String {
    format!("\u{2068}{}\u{2069}", lines(text).join(", ").replace(is_isolate, ""))
}
