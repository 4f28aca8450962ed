//! Folds texts for search: ignores case and accents, and maps typographic variants of quotes, dashes and spaces to
//! plain characters.
//!
//! The catalogue's texts are folded once for each copy that `catalogue_cache` keeps, and a visitor's search text with
//! each request. Folded texts never leave the router, nor enter the Raft log, so routers with other versions of the
//! Unicode tables may run side by side.
//!
//! [`typed_code`] does the same for codes and references. Their parsers then accept only ASCII.

use std::sync::{Arc, OnceLock};

use icu_normalizer::DecomposingNormalizerBorrowed;
use rotunda_booking::catalogue::{Texts, VenueDefinition};
use rotunda_contacts::address;

/// A longer text is no code, and is not normalized. In bytes.
const MAX_TYPED_CODE: usize = 1_024;

/// The zeros of the scripts whose keyboards have their own digits: Arabic, Persian, Devanagari, Bengali and Thai.
const ZEROS: [char; 5] = ['\u{660}', '\u{6f0}', '\u{966}', '\u{9e6}', '\u{e50}'];

/// A venue's folded texts.
#[derive(Debug)]
pub struct FoldedVenue {
    /// The city, in all languages.
    pub cities: Vec<String>,
    /// The id, city, names and descriptions of the venue, in all languages.
    pub all: String,
    /// For each product: its id, names and descriptions, and the venue's names, in all languages. In the order of the
    /// definition.
    pub products: Vec<String>,
}

/// A venue's folded texts, computed on first use. Copies of one definition share them.
pub(crate) type Folded = Arc<OnceLock<FoldedVenue>>;

impl FoldedVenue {
    pub(crate) fn of(venue: &VenueDefinition) -> Self {
        let mut cities = vec![venue.city.as_str()];
        cities.extend(venue.storefront.cities.iter().map(|(_, city)| city.as_str()));
        let mut called = vec![venue.slug.as_str(), &venue.name];
        called.extend(&cities);
        called.extend(names(&venue.texts));
        let mut all = called.clone();
        all.extend(descriptions(&venue.texts));
        let product_texts = |product: &_| {
            let rotunda_booking::catalogue::ProductDefinition { slug, name, texts, .. } = product;
            let mut of_product = vec![slug.as_str(), name];
            of_product.extend(names(texts));
            of_product.extend(descriptions(texts));
            of_product.extend(&called);
            folded(&of_product.join("\n"))
        };
        Self {
            cities: cities.into_iter().map(folded).collect(),
            all: folded(&all.join("\n")),
            products: venue.products.iter().map(product_texts).collect(),
        }
    }
}

fn names(texts: &Texts) -> impl Iterator<Item = &str> {
    texts
        .translations
        .iter()
        .filter_map(|translation| translation.name.as_deref())
}

fn descriptions(texts: &Texts) -> impl Iterator<Item = &str> {
    let translated = texts.translations.iter();
    std::iter::once(texts.description.as_str())
        .chain(translated.filter_map(|translation| translation.description.as_deref()))
}

/// Folds a text.
pub fn folded(text: &str) -> String {
    // Replace typographic characters before the decomposition too, because it splits some of them: the acute accent,
    // for example, becomes a space and a mark.
    let typed: String = text.chars().map(plain).collect();
    let decomposed = DecomposingNormalizerBorrowed::new_nfkd().normalize(&typed);
    decomposed
        .chars()
        .map(plain)
        .filter(|&character| !is_accent(character) && !is_invisible(character))
        // To upper case and then to lower case, character by character: this maps both forms of the small sigma to one,
        // and `ß` to `ss`.
        .flat_map(char::to_uppercase)
        .flat_map(char::to_lowercase)
        .fold(String::with_capacity(text.len()), |mut folded, character| {
            match character {
                // Letters that do not decompose, and that many keyboards lack.
                'ø' => folded.push('o'),
                'đ' | 'ð' => folded.push('d'),
                'ł' => folded.push('l'),
                'ħ' => folded.push('h'),
                'æ' => folded.push_str("ae"),
                'œ' => folded.push_str("oe"),
                'þ' => folded.push_str("th"),
                // What the capital sharp s has become.
                'ß' => folded.push_str("ss"),
                other => folded.push(other),
            }
            folded
        })
}

/// Cleans a promo code, a gift card's code or a reference that somebody has typed or pasted: letters and digits in full
/// width, digits of other scripts, dashes and white space become ASCII, and invisible marks go. Empty if it is too long.
#[must_use]
pub fn typed_code(text: &str) -> String {
    if text.len() > MAX_TYPED_CODE {
        return String::new();
    }
    let digit = |character: char| {
        let mut values = ZEROS
            .iter()
            .filter_map(|zero| u32::from(character).checked_sub((*zero).into()));
        values.find_map(|value| char::from_digit(value, 10))
    };
    let narrow = DecomposingNormalizerBorrowed::new_nfkd().normalize(text);
    let visible = narrow.chars().filter(|character| !is_invisible(*character));
    let code = visible.map(|character| match character {
        // What the hyphen's key types on Japanese keyboards, and with Shift on Arabic ones.
        '\u{30fc}' | '\u{640}' => '-',
        _ if character.is_whitespace() => ' ',
        _ => digit(character).unwrap_or(plain(character)),
    });
    code.collect::<String>().trim().to_owned()
}

/// The plain keyboard character for a typographic quote or dash.
const fn plain(character: char) -> char {
    match character {
        '`'
        | '\u{b4}'
        | '\u{2b9}'..='\u{2bd}'
        | '\u{5f3}'
        | '\u{2018}'..='\u{201b}'
        | '\u{2032}'
        | '\u{2035}'
        | '\u{2039}'
        | '\u{203a}'
        | '\u{a78b}'
        | '\u{a78c}' => '\'',
        '\u{ab}'
        | '\u{bb}'
        | '\u{5f4}'
        | '\u{201c}'..='\u{201f}'
        | '\u{2033}'
        | '\u{2036}'
        | '\u{301d}'..='\u{301f}' => '"',
        '\u{5be}' | '\u{2010}'..='\u{2015}' | '\u{2043}' | '\u{2212}' => '-',
        other => other,
    }
}

/// Invisible characters that control line breaks, the joining of letters or the text direction. Nobody types them in a
/// search.
const fn is_invisible(character: char) -> bool {
    address::is_invisible(character) || matches!(character, '\u{200c}' | '\u{200d}')
}

/// Accents of Latin, Greek and Cyrillic letters, Hebrew points and Arabic vowel signs. In other scripts, such as
/// Devanagari, marks are kept, because a word without them is a different word.
const fn is_accent(character: char) -> bool {
    matches!(character,
        '\u{300}'..='\u{36f}' | '\u{1ab0}'..='\u{1aff}' | '\u{1dc0}'..='\u{1dff}'
        | '\u{591}'..='\u{5bd}' | '\u{5bf}' | '\u{5c1}' | '\u{5c2}' | '\u{5c4}' | '\u{5c5}' | '\u{5c7}'
        | '\u{64b}'..='\u{65f}' | '\u{670}')
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn case_and_accents_do_not_matter() {
        for (one, other) in [
            ("Museu das Marés", "MUSEU DAS MARES"),
            ("São Paulo", "sao paulo"),
            ("Maréchal", "Mare\u{301}chal"),
            ("Straße", "STRASSE"),
            ("STRAẞE", "strasse"),
            ("ΟΔΥΣΣΕΎΣ", "οδυσσευς"),
            ("İstanbul", "istanbul"),
            ("Ørsted Łódź", "orsted lodz"),
            ("Ёлка", "елка"),
            ("ＰＡＰＥＲ", "paper"),
            ("ﬁligree №", "filigree no"),
            ("مُتْحَف", "متحف"),
            ("Musée de l’Horloge", "musee de l'horloge"),
            ("Musée de l´Horloge", "Muse\u{301}e de l`horloge"),
            ("„Paper“ and «Light»", "\"paper\" and \"light\""),
            ("Saint‑Denis – Nord", "saint-denis - nord"),
            ("Me\u{a78b}phaa", "me'phaa"),
            ("New\u{a0}York", "new york"),
            ("Donau\u{ad}dampf\u{200b}schiff", "donaudampfschiff"),
        ] {
            assert_eq!(folded(one), folded(other), "{one} {other}");
        }
    }

    #[test]
    fn marks_that_distinguish_letters_are_kept() {
        assert_ne!(folded("नेपाली"), folded("नपल"));
        assert_ne!(folded("かみ"), folded("がみ"));
        assert_eq!(folded("紙と光"), "紙と光");
    }

    proptest! {
        #[test]
        fn folding_is_idempotent(text in "\\PC{0,40}") {
            let once = folded(&text);
            prop_assert_eq!(folded(&once), once);
        }
    }
}
