//! Translations in a catalogue file. Each kind of thing has its own form there, so that a text that it cannot have is
//! refused as an unknown field. All forms are read as [`TranslationDescription`], which validation uses.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer};
use utoipa::ToSchema;

/// A translation. In the file, the language is the key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TranslationDescription {
    /// Language, as a BCP 47 tag, such as `pt-BR`.
    pub language: String,
    /// Translated name; if omitted, the untranslated name is shown.
    pub name: Option<String>,
    /// Translated description; if omitted, the untranslated description is shown.
    pub description: Option<String>,
    /// Translated city, which only a venue has; if omitted, the untranslated city is shown.
    pub city: Option<String>,
}

/// Reads a map from languages to translations of the form `T`. The result is sorted by language.
pub(super) fn by_language<'de, D, T>(deserializer: D) -> Result<Vec<TranslationDescription>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Into<TranslationDescription>,
{
    let translations = BTreeMap::<String, T>::deserialize(deserializer)?.into_iter();
    let with_language = |(language, texts): (String, T)| TranslationDescription {
        language,
        ..texts.into()
    };
    Ok(translations.map(with_language).collect())
}

/// A venue's texts in another language. A missing text is shown in the venue's language.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileVenueTranslation)]
pub(super) struct VenueTranslation {
    /// Translated name.
    name: Option<String>,
    /// Translated description.
    description: Option<String>,
    /// Translated city. Stored from cluster version 7 on.
    city: Option<String>,
}

impl From<VenueTranslation> for TranslationDescription {
    fn from(texts: VenueTranslation) -> Self {
        Self {
            name: texts.name,
            description: texts.description,
            city: texts.city,
            ..Self::default()
        }
    }
}

/// Texts in another language. A missing text is shown in the venue's language.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileTranslation)]
pub(super) struct Translation {
    /// Translated name.
    name: Option<String>,
    /// Translated description.
    description: Option<String>,
}

impl From<Translation> for TranslationDescription {
    fn from(texts: Translation) -> Self {
        Self {
            name: texts.name,
            description: texts.description,
            ..Self::default()
        }
    }
}

/// A bundle's name in another language.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileBundleTranslation)]
pub(super) struct BundleTranslation {
    /// Translated name.
    name: String,
}

impl From<BundleTranslation> for TranslationDescription {
    fn from(texts: BundleTranslation) -> Self {
        Self {
            name: Some(texts.name),
            ..Self::default()
        }
    }
}

/// The name of a price rule, fee or door in another language.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFilePriceRuleTranslation)]
pub(super) struct NameTranslation {
    /// Translated name.
    name: String,
}

impl From<NameTranslation> for TranslationDescription {
    fn from(texts: NameTranslation) -> Self {
        Self {
            name: Some(texts.name),
            ..Self::default()
        }
    }
}
