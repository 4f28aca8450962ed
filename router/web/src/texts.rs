//! The shop's own texts, from the Fluent files in `texts/`. The result is plain text, which a template still escapes.

use std::borrow::Cow;
use std::sync::LazyLock;

use fluent_bundle::concurrent::FluentBundle;
use fluent_bundle::{FluentArgs, FluentResource};

use crate::language::{LANGUAGES, Language};

/// A text in a language: `t!(language, "hold-for", minutes = 10)`.
macro_rules! t {
    ($language:expr, $id:expr) => {
        $language.text($id, None)
    };
    ($language:expr, $id:expr, $($name:ident = $value:expr),+ $(,)?) => {{
        let mut arguments = fluent_bundle::FluentArgs::new();
        $(arguments.set(stringify!($name), $value);)+
        $language.text($id, Some(&arguments))
    }};
}
pub(crate) use t;

static BUNDLES: LazyLock<Vec<FluentBundle<FluentResource>>> = LazyLock::new(|| LANGUAGES.iter().map(bundle).collect());

/// The tests below check that the files have no errors.
fn bundle(language: &Language) -> FluentBundle<FluentResource> {
    let mut bundle = FluentBundle::new_concurrent(language.tag.parse().into_iter().collect());
    // Only texts of the catalogue need isolation, and `Language::isolate` adds it.
    bundle.set_use_isolating(false);
    let resource = FluentResource::try_new(language.texts.to_owned()).unwrap_or_else(|(readable, _)| readable);
    bundle.add_resource_overriding(resource);
    bundle
}

impl Language {
    /// Whether the shop has a text with this id.
    pub(crate) fn has_text(&self, id: &str) -> bool {
        BUNDLES[self.index].has_message(id)
    }

    /// The text with this id, or the id itself if there is none.
    pub(crate) fn text(&self, id: &str, arguments: Option<&FluentArgs<'_>>) -> Cow<'static, str> {
        let bundle: &'static _ = &BUNDLES[self.index];
        match bundle.get_message(id).and_then(|message| message.value()) {
            Some(pattern) => bundle.format_pattern(pattern, arguments, &mut Vec::new()),
            None => Cow::Owned(id.to_owned()),
        }
    }

    /// A text of the catalogue as a part of a sentence. If the two may run in different directions, the text is
    /// isolated, so that it cannot reorder the sentence.
    pub(crate) fn isolate(&self, text: &str) -> String {
        let may_run_right_to_left = |c: char| {
            matches!(c, '\u{590}'..='\u{8ff}' | '\u{200e}'..='\u{200f}' | '\u{202a}'..='\u{202e}')
                || matches!(c, '\u{2066}'..='\u{2069}' | '\u{fb1d}'..='\u{fefc}')
        };
        if self.is_right_to_left || text.chars().any(may_run_right_to_left) {
            format!("\u{2068}{text}\u{2069}")
        } else {
            text.to_owned()
        }
    }

    /// The items, separated by the language's comma.
    pub(crate) fn list(&self, items: impl IntoIterator<Item = String>) -> String {
        items.into_iter().collect::<Vec<_>>().join(&t!(self, "list-separator"))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use std::collections::{BTreeMap, BTreeSet};
    use std::path::Path;

    use super::*;

    /// The id of each message, with the names of its variables.
    fn messages(language: &Language) -> BTreeMap<&str, BTreeSet<&str>> {
        let mut found = BTreeMap::<_, BTreeSet<_>>::new();
        let mut id = "";
        for line in language.texts.lines().filter(|line| !line.starts_with('#')) {
            if line.starts_with(|c: char| c.is_ascii_lowercase()) {
                id = line.split(' ').next().unwrap();
                assert!(found.insert(id, BTreeSet::new()).is_none(), "{id} occurs twice");
            }
            for after in line.split('$').skip(1) {
                let name = after.split(|c: char| !c.is_ascii_lowercase()).next().unwrap();
                found.get_mut(id).unwrap().insert(name);
            }
        }
        found
    }

    fn sources(folder: &Path) -> String {
        let read = |path: &Path| match path.is_dir() {
            true => sources(path),
            false => std::fs::read_to_string(path).unwrap(),
        };
        let entries = std::fs::read_dir(folder).unwrap();
        entries.map(|entry| read(&entry.unwrap().path())).collect()
    }

    #[test]
    fn every_language_has_every_text_with_the_same_variables() {
        let english = messages(&LANGUAGES[0]);
        for language in &LANGUAGES {
            let errors = FluentResource::try_new(language.texts.to_owned()).err();
            assert_eq!(errors.map(|(_, errors)| errors), None, "{}", language.tag);
            let own = messages(language);
            for id in english.keys().chain(own.keys()) {
                assert_eq!(own.get(id), english.get(id), "{id} in {}", language.tag);
            }
        }
    }

    #[test]
    fn code_and_texts_use_the_same_ids() {
        let code = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"));
        let english = messages(&LANGUAGES[0]);
        for call in code
            .split(concat!("t", "!("))
            .zip(code.split(concat!("t", "!(")).skip(1))
        {
            let is_macro = !call.0.ends_with(|c: char| c.is_alphanumeric() || c == '_');
            let id = call
                .1
                .split(',')
                .nth(1)
                .and_then(|id| id.trim_start().strip_prefix('"'));
            if let Some(id) = id.filter(|_| is_macro).and_then(|id| id.split('"').next()) {
                assert!(english.contains_key(id), "{id} has no text");
            }
        }
        // The ids of units are put together from the catalogue.
        let is_of_a_unit = |id: &str| id.starts_with("unit-") || id.starts_with("count-");
        for id in english.keys().filter(|id| !is_of_a_unit(id)) {
            assert!(code.contains(&format!("\"{id}\"")), "{id} is not used");
        }
    }
}
