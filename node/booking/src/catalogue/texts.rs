//! Descriptions and translations of a venue, product, unit (ticket type) or bundle.
//!
//! The booking rules only store them. The router selects the language for each visitor.

use crate::codec::wire::Wire;

/// The description of an item, and translations of its name and description.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct Texts {
    /// Description in the venue's language; empty if there is none.
    pub description: String,
    /// Translations, sorted by language tag, without duplicates and without the venue's own language.
    pub translations: Vec<Translation>,
}

/// Name and description in another language.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Translation {
    /// Canonical BCP 47 tag.
    pub language: String,
    /// Translated name; `None` if the name is the same in this language.
    pub name: Option<String>,
    /// Translated description; `None` if it has not been translated.
    pub description: Option<String>,
}

impl Texts {
    /// Whether there are neither a description nor translations.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.description.is_empty() && self.translations.is_empty()
    }

    /// Finds the translation for a language.
    #[must_use]
    pub fn translation(&self, language: &str) -> Option<&Translation> {
        self.translations
            .iter()
            .find(|translation| translation.language == language)
    }
}
