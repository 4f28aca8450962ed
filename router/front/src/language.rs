//! Chooses the language of catalogue texts: `Accept-Language` (RFC 9110, 12.5.4) with the lookup of RFC 4647 (3.4).
//!
//! Each text is negotiated separately, because each has its own translations: a list may have one museum in the
//! visitor's language and another that was never translated. `Accept-Language` is a list of language ranges. If no
//! language tag of a text equals a range, the range is shortened from its end (`pt-BR`, then `pt`). If that finds
//! nothing either, a longer tag is accepted (`pt` accepts `pt-BR`). Browsers name a region where catalogues name a
//! script, so ranges and tags are compared with their implied script added (likely subtags, UTS 35): `zh-TW` finds
//! `zh-Hant`.
//!
//! If no requested language is available, the text is returned in the catalogue's own language, because a museum whose
//! description a visitor cannot read is better than none. For the same reason a malformed header is ignored and never
//! an error.

mod scripts;

use std::borrow::Cow;

use axum::response::Response;
use http::header::{ACCEPT_LANGUAGE, CONTENT_LANGUAGE, VARY};
use http::{HeaderMap, HeaderValue, StatusCode};
use rotunda_booking::catalogue::{Texts, Translation, VenueDefinition};

use self::scripts::with_script;
use crate::idempotency::Fingerprint;

/// Largest number of language ranges considered per request. Browsers send a handful. Each range is compared with each
/// language tag of a text.
const MAX_RANGES: usize = 32;

/// Largest number of languages in `Content-Language`; further ones are omitted.
const MAX_CONTENT_LANGUAGES: usize = 16;

/// A quality value (`q=0.8`) in thousandths.
pub type Weight = u16;

/// Chooses texts for one caller, and collects the languages that the response contains.
pub struct Localizer {
    /// Language ranges with their weights, the most preferred first.
    ranges: Vec<(String, Weight)>,
    /// Languages in the response so far, without duplicates.
    languages: Vec<String>,
    /// A hash over the languages chosen so far, one for each text.
    chosen: Fingerprint,
}

/// The name and description of a venue, product or unit in the chosen language.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LocalizedTexts<'a> {
    /// `None` if the catalogue does not name its language.
    pub language: Option<&'a str>,
    /// The name.
    pub name: &'a str,
    /// The description, if the catalogue has one.
    pub description: Option<&'a str>,
}

impl Localizer {
    /// Reads the caller's preferences from the headers.
    pub fn of(headers: &HeaderMap) -> Self {
        Self {
            ranges: ranges(headers).unwrap_or_default(),
            languages: Vec::new(),
            chosen: Fingerprint::of("languages"),
        }
    }

    /// Chooses the texts of a venue, product or unit. `original` is the language of `name` and of the untranslated
    /// description; empty if unknown.
    pub fn texts<'a>(&mut self, original: &'a str, name: &'a str, texts: &'a Texts) -> LocalizedTexts<'a> {
        let (language, translation) = self.choose(original, texts);
        let own = Some(texts.description.as_str()).filter(|text| !text.is_empty());
        let translated = translation.and_then(|translation| translation.description.as_deref());
        if translation.is_some() && translated.is_none() && own.is_some() {
            self.add_language(original);
        }
        LocalizedTexts {
            language: Some(language).filter(|language| !language.is_empty()),
            name: translation
                .and_then(|translation| translation.name.as_deref())
                .unwrap_or(name),
            description: translated.or(own),
        }
    }

    /// Like [`Localizer::texts`], for the name alone.
    pub fn name<'a>(&mut self, original: &'a str, name: &'a str, texts: &'a Texts) -> &'a str {
        let (_, translation) = self.choose(original, texts);
        translation
            .and_then(|translation| translation.name.as_deref())
            .unwrap_or(name)
    }

    /// The venue's city, in the language that is chosen for its name. The city is not negotiated separately: a
    /// translation omits a city that is spelled the same, and the caller's second language must not replace that.
    pub fn city<'a>(&self, venue: &'a VenueDefinition) -> &'a str {
        let language = self.language(&venue.language, &venue.texts);
        let translated = venue.storefront.cities.iter().find(|(tag, _)| tag == language);
        translated.map_or(&venue.city, |(_, city)| city)
    }

    /// A digest of the languages chosen so far. It belongs in the entity tag, because responses of the same state may
    /// differ only in their languages.
    pub fn chosen(&self) -> u64 {
        self.chosen.clone().hash64()
    }

    /// Adds `Content-Language` and `Vary`.
    pub fn add_headers(self, mut response: Response) -> Response {
        let has_body = response.status() != StatusCode::NOT_MODIFIED;
        let headers = response.headers_mut();
        headers.append(VARY, HeaderValue::from_static("Accept-Language"));
        let languages = self.languages.join(", ");
        if let Some(languages) = HeaderValue::try_from(languages)
            .ok()
            .filter(|languages| !languages.is_empty() && has_body)
        {
            headers.insert(CONTENT_LANGUAGE, languages);
        }
        response
    }

    fn language<'a>(&self, original: &'a str, texts: &'a Texts) -> &'a str {
        let offered: Vec<&str> = texts
            .translations
            .iter()
            .map(|translation| translation.language.as_str())
            .collect();
        negotiate(&self.ranges, original, &offered)
    }

    fn choose<'a>(&mut self, original: &'a str, texts: &'a Texts) -> (&'a str, Option<&'a Translation>) {
        let language = self.language(original, texts);
        self.chosen.text(language);
        self.add_language(language);
        (language, texts.translation(language))
    }

    fn add_language(&mut self, language: &str) {
        let is_new = !language.is_empty() && !self.languages.iter().any(|known| known == language);
        if is_new && self.languages.len() < MAX_CONTENT_LANGUAGES {
            self.languages.push(language.to_owned());
        }
    }
}

/// Chooses one of the `offered` languages or `original`.
fn negotiate<'a>(ranges: &[(String, Weight)], original: &'a str, offered: &[&'a str]) -> &'a str {
    let candidates = || {
        std::iter::once(original)
            .chain(offered.iter().copied())
            .filter(|tag| !tag.is_empty() && !is_refused(ranges, tag))
    };
    for (range, _) in ranges.iter().filter(|(_, weight)| *weight > 0) {
        if range == "*" {
            // `*` stands for every language that no other range matches.
            if let Some(tag) = candidates().find(|tag| weight_of(ranges, tag).is_none()) {
                return tag;
            }
            continue;
        }
        if let Some(tag) = candidates().find(|tag| tag.eq_ignore_ascii_case(range)) {
            return tag;
        }
        let full_range = with_script(range);
        let tags: Vec<(&str, Cow<'_, str>)> = candidates().map(|tag| (tag, with_script(tag))).collect();
        let find =
            |matches: &dyn Fn(&str) -> bool| tags.iter().find(|(tag, full_tag)| matches(tag) || matches(full_tag));
        let mut rest = Some(&*full_range);
        while let Some(prefix) = rest {
            if let Some((tag, _)) = find(&|tag| tag.eq_ignore_ascii_case(prefix)) {
                return tag;
            }
            rest = without_last_subtag(prefix);
        }
        if let Some((tag, _)) = find(&|tag| matches_range(range, tag)) {
            return tag;
        }
    }
    original
}

/// Removes the last subtag, and a single-letter subtag before it, which only introduces the last one.
fn without_last_subtag(range: &str) -> Option<&str> {
    let (rest, _) = range.rsplit_once('-')?;
    match rest.rsplit_once('-') {
        Some((shorter, single)) if single.len() == 1 => Some(shorter),
        _ => Some(rest),
    }
}

/// Whether the tag equals the range or begins with it and a hyphen: basic filtering (RFC 4647, 3.3.1).
fn matches_range(range: &str, tag: &str) -> bool {
    let (Some(head), rest) = (tag.get(..range.len()), tag.get(range.len()..).unwrap_or_default()) else {
        return false;
    };
    head.eq_ignore_ascii_case(range) && (rest.is_empty() || rest.starts_with('-'))
}

/// The weight of the longest range that matches the tag.
fn weight_of(ranges: &[(String, Weight)], tag: &str) -> Option<Weight> {
    let fitting = ranges.iter().filter(|(range, _)| matches_range(range, tag));
    fitting.max_by_key(|(range, _)| range.len()).map(|(_, weight)| *weight)
}

/// Whether the caller excluded this language (`q=0`).
fn is_refused(ranges: &[(String, Weight)], tag: &str) -> bool {
    let weight_of_any = || ranges.iter().find(|(range, _)| range == "*").map(|(_, weight)| *weight);
    weight_of(ranges, tag).or_else(weight_of_any) == Some(0)
}

/// The language ranges in the headers, the highest weight first and otherwise in the order of the headers. `None` if
/// they are malformed.
fn ranges(headers: &HeaderMap) -> Option<Vec<(String, Weight)>> {
    let mut ranges = Vec::new();
    for value in headers.get_all(ACCEPT_LANGUAGE) {
        // Empty list members are to be ignored (RFC 9110, 5.6.1).
        let members = value
            .to_str()
            .ok()?
            .split(',')
            .map(trimmed)
            .filter(|member| !member.is_empty());
        for member in members {
            let (range, weight) = match member.split_once(';') {
                None => (member, 1_000),
                Some((range, parameter)) => (trimmed(range), weight(trimmed(parameter))?),
            };
            if !is_range(range) {
                return None;
            }
            if ranges.len() < MAX_RANGES {
                ranges.push((range.to_owned(), weight));
            }
        }
    }
    ranges.sort_by_key(|(_, weight)| std::cmp::Reverse(*weight));
    Some(ranges)
}

/// Without the white space that HTTP allows around list members.
fn trimmed(text: &str) -> &str {
    text.trim_matches([' ', '\t'])
}

/// Whether this is a language range: `*`, or subtags of one to eight letters, which may have digits after the first
/// subtag.
fn is_range(range: &str) -> bool {
    let mut subtags = range.split('-');
    let language = subtags.next().unwrap_or_default();
    let length = |subtag: &str| (1..=8).contains(&subtag.len());
    range == "*"
        || length(language)
            && language.bytes().all(|byte| byte.is_ascii_alphabetic())
            && subtags.all(|subtag| length(subtag) && subtag.bytes().all(|byte| byte.is_ascii_alphanumeric()))
}

/// Parses a quality value such as `q=0.8` into thousandths.
pub fn weight(parameter: &str) -> Option<Weight> {
    let value = parameter.strip_prefix("q=").or_else(|| parameter.strip_prefix("Q="))?;
    let (whole, digits) = value.split_once('.').unwrap_or((value, ""));
    if digits.len() > 3 || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let thousandths: Weight = format!("{digits:0<3}").parse().ok()?;
    match whole {
        "0" => Some(thousandths),
        "1" if thousandths == 0 => Some(1_000),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
