//! Validates descriptions and translations.

use super::fields::{Report, disruptive_character, pointer_segment};
use crate::catalogue::bounds::{MAX_DESCRIPTION, MAX_TRANSLATIONS};
use crate::catalogue::language::canonical;
use crate::catalogue::{Texts, Translation, TranslationDescription};

/// The language of the untranslated texts: the venue's own, or else the network's; empty if neither is given.
pub(super) fn language(at: &str, own: Option<&str>, inherited: &str, report: &mut Report) -> String {
    own.map_or_else(
        || inherited.to_owned(),
        |tag| canonical_tag(at, tag, report).unwrap_or_default(),
    )
}

/// Validates the description and translations of a venue, product or unit. `original` is the language of the
/// untranslated texts.
pub(super) fn texts(
    at: &str,
    description: Option<&str>,
    translations: &[TranslationDescription],
    original: &str,
    report: &mut Report,
) -> Texts {
    let description = description.map(|text| prose(format!("{at}/description"), text, report));
    let at = format!("{at}/translations");
    if original.is_empty() && !translations.is_empty() {
        report.add(
            &at,
            "the original language is unknown; set `language` of the venue or the network, for example to en",
        );
    }
    Texts {
        description: description.unwrap_or_default(),
        translations: sorted_translations(&at, translations, original, report),
    }
}

/// Validates the translations of a bundle's name. `original` is the network's language.
pub(super) fn of_bundle(
    at: &str,
    translations: &[TranslationDescription],
    original: &str,
    report: &mut Report,
) -> Texts {
    let at = format!("{at}/translations");
    if original.is_empty() && !translations.is_empty() {
        report.add(
            &at,
            "the original language is unknown; set `language` of the network, for example to en",
        );
    }
    Texts {
        description: String::new(),
        translations: sorted_translations(&at, translations, original, report),
    }
}

/// The translated cities of a venue, sorted by language. [`texts`] has reported their mistakes.
pub(super) fn cities(translations: &[TranslationDescription]) -> Vec<(String, String)> {
    let mut cities: Vec<(String, String)> = translations
        .iter()
        .take(MAX_TRANSLATIONS)
        .filter_map(|translation| Some((canonical(&translation.language)?, translation.city.clone()?)))
        .collect();
    cities.sort_unstable();
    cities
}

fn sorted_translations(
    at: &str,
    translations: &[TranslationDescription],
    original: &str,
    report: &mut Report,
) -> Vec<Translation> {
    report.at_most(at, translations.len(), MAX_TRANSLATIONS, "translations");
    let mut translated: Vec<Translation> = Vec::new();
    for description in translations.iter().take(MAX_TRANSLATIONS) {
        let at = format!("{at}/{}", pointer_segment(&description.language));
        if let Some(translation) = translation(&at, description, original, report) {
            if translated.iter().any(|other| other.language == translation.language) {
                let detail = format!(
                    "there are two translations for {}; tags that differ only in case are the same",
                    translation.language
                );
                report.add(&at, detail);
            }
            translated.push(translation);
        }
    }
    // Sorted, so that their order in the file does not change the revision.
    translated.sort_by(|one, other| one.language.cmp(&other.language));
    translated
}

fn translation(
    at: &str,
    description: &TranslationDescription,
    original: &str,
    report: &mut Report,
) -> Option<Translation> {
    let language = canonical_tag(at, &description.language, report);
    if language.as_deref().is_some_and(|language| language == original) {
        report.add(
            at,
            format!("{original} is the language of the untranslated texts; change those instead"),
        );
    }
    let (name, text) = (description.name.as_deref(), description.description.as_deref());
    if name.is_none() && text.is_none() && description.city.is_none() {
        report.add(at, "is empty; write a name or a description, or remove it");
    }
    if let Some(name) = name {
        report.name(format!("{at}/name"), name);
    }
    if let Some(city) = &description.city {
        report.name(format!("{at}/city"), city);
    }
    let text = text.map(|text| prose(format!("{at}/description"), text, report));
    Some(Translation {
        language: language?,
        name: name.map(str::to_owned),
        description: text,
    })
}

fn canonical_tag(at: &str, tag: &str, report: &mut Report) -> Option<String> {
    let canonical = canonical(tag);
    if canonical.is_none() {
        report.add(
            at,
            format!("{tag:?} is not a language; write a tag of BCP 47, such as de, pt-BR or zh-Hant"),
        );
    }
    canonical
}

fn prose(at: String, text: &str, report: &mut Report) -> String {
    lines(at, text, "a description", MAX_DESCRIPTION, report)
}

/// Checks a text of several lines and at most `max` characters; `what` names it in the message. Removes surrounding
/// white space, which YAML block texts have, and normalizes line breaks to `\n`.
pub(super) fn lines(at: String, text: &str, what: &str, max: usize, report: &mut Report) -> String {
    let text = text.trim().replace("\r\n", "\n").replace('\r', "\n");
    let length = text.chars().count();
    if text.is_empty() {
        report.add(at, format!("is empty; write {what}, or remove it"));
    } else if length > max {
        report.add(at, format!("has {length} characters; shorten it to {max}"));
    } else if text
        .chars()
        .any(|character| character.is_control() && character != '\n')
    {
        report.add(at, "contains a control character other than a line break; remove it");
    } else if let Some(detail) = disruptive_character(&text) {
        report.add(at, detail);
    }
    text
}
