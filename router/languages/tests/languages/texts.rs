//! All languages have the texts that the shop and mail use.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use fluent_bundle::FluentResource;
use rotunda_languages::{LANGUAGES, Language};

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
    let folders = ["src", "../web/src", "../relay/mail/src", "../documents/src"];
    let code = folders
        .map(|folder| sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)))
        .concat();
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
