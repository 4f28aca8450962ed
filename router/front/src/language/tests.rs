//! Tests of language negotiation, also with random headers.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use axum::response::IntoResponse;
use proptest::prelude::*;

use super::*;

fn headers(values: &[&str]) -> HeaderMap {
    let values = values.iter().map(|value| HeaderValue::from_str(value).unwrap());
    values.map(|value| (ACCEPT_LANGUAGE, value)).collect()
}

fn chosen(header: &str, original: &'static str, offered: &[&'static str]) -> &'static str {
    let ranges = ranges(&headers(&[header])).unwrap_or_default();
    negotiate(&ranges, original, offered)
}

#[test]
fn offered_language_with_highest_weight_is_chosen() {
    let offered = ["de", "ja", "pt"];
    for (header, wanted) in [
        ("", "en"),
        ("de", "de"),
        ("DE", "de"),
        ("fr, de;q=0.5", "de"),
        ("de;q=0.5, ja;q=0.7", "ja"),
        ("de;q=0.5,ja;q=0.5", "de"),
        ("ja;q=0.501 , de ; q=0.5", "ja"),
        ("fr", "en"),
        ("en, de", "en"),
        (",, de ,", "de"),
        ("de;q=1.000, ja", "de"),
        ("de;Q=0.1", "de"),
    ] {
        assert_eq!(chosen(header, "en", &offered), wanted, "{header:?}");
    }
}

#[test]
fn range_is_shortened_until_a_tag_matches() {
    assert_eq!(chosen("pt-BR, ja;q=0.9", "en", &["ja", "pt"]), "pt");
    assert_eq!(chosen("pt-BR", "en", &["pt", "pt-BR"]), "pt-BR");
    // The example of RFC 4647: a single-letter subtag is removed together with the one that it introduces.
    assert_eq!(
        chosen("zh-Hant-CN-x-private1-private2", "en", &["zh", "zh-Hant"]),
        "zh-Hant"
    );
    assert_eq!(without_last_subtag("zh-Hant-CN-x-private1"), Some("zh-Hant-CN"));
    assert_eq!(chosen("en-GB", "en", &["de"]), "en");
    // Ranges match whole subtags: `p` does not match `pt`.
    assert_eq!(chosen("p", "en", &["pt"]), "en");
}

#[test]
fn range_without_region_matches_a_regional_tag() {
    assert_eq!(chosen("pt", "en", &["pt-BR"]), "pt-BR");
    assert_eq!(chosen("pt, de", "en", &["de", "pt-BR"]), "pt-BR");
    // A tag with another script does not match.
    assert_eq!(chosen("zh-TW", "en", &["zh-Hans"]), "en");
}

#[test]
fn region_implies_its_script() {
    for (header, offered, wanted) in [
        ("zh-CN", vec!["zh-Hans"], "zh-Hans"),
        ("zh-TW", vec!["zh-Hans", "zh-Hant"], "zh-Hant"),
        ("zh-HK", vec!["zh-Hant"], "zh-Hant"),
        ("zh-TW", vec!["zh", "zh-Hant"], "zh-Hant"),
        ("zh-TW", vec!["zh"], "zh"),
        ("zh", vec!["zh-Hant", "zh-Hans"], "zh-Hans"),
        ("zh", vec!["zh-Hant"], "zh-Hant"),
        ("zh-Hant", vec!["zh-TW"], "zh-TW"),
        ("zh-Hans", vec!["zh"], "zh"),
        ("sr-ME", vec!["sr", "sr-Latn"], "sr-Latn"),
        ("zh-TW, de;q=0.5", vec!["zh-Hans", "de"], "de"),
        ("pt-BR", vec!["pt-PT"], "en"),
    ] {
        assert_eq!(chosen(header, "en", &offered), wanted, "{header} of {offered:?}");
    }
}

#[test]
fn language_of_weight_zero_is_only_the_last_resort() {
    assert_eq!(chosen("en;q=0, *", "en", &["de"]), "de");
    assert_eq!(chosen("*, en;q=0.1", "en", &["de"]), "de");
    assert_eq!(chosen("*", "en", &["de"]), "en");
    assert_eq!(chosen("pt-BR, pt;q=0", "en", &["pt"]), "en");
    assert_eq!(chosen("pt-BR;q=0, pt", "en", &["pt-BR", "pt-PT"]), "pt-PT");
    // No other language is available.
    assert_eq!(chosen("en;q=0", "en", &[]), "en");
    assert_eq!(chosen("*;q=0", "en", &["de"]), "en");
    assert_eq!(chosen("de;q=0, *;q=0", "", &["de"]), "");
}

#[test]
fn malformed_accept_language_is_ignored() {
    for header in [
        "de;q=2",
        "de;q=1.001",
        "de;q=0.1234",
        "de;q=",
        "de;q",
        "de;level=1",
        "de;q=0.5;x=1",
        "de_DE",
        "deutschland-",
        "de;q=-1",
        "de;q=+1",
        "1de",
        "de de",
        "*-DE",
        "de, ;q=1",
        "de;q=0,5",
        "de;q=.5",
        "languages",
    ] {
        assert_eq!(ranges(&headers(&[header])), None, "{header:?}");
        assert_eq!(chosen(header, "en", &["de"]), "en", "{header:?}");
    }
    let mut not_text = HeaderMap::new();
    not_text.insert(ACCEPT_LANGUAGE, HeaderValue::from_bytes(b"d\xe9").unwrap());
    assert_eq!(ranges(&not_text), None);
}

#[test]
fn header_lines_are_joined_into_one_list() {
    let ranges = ranges(&headers(&["ja;q=0.5", "de"])).unwrap();
    assert_eq!(negotiate(&ranges, "en", &["de", "ja"]), "de");
}

#[test]
fn number_of_ranges_is_bounded() {
    let long = vec!["fr"; MAX_RANGES].join(",") + ",de";
    assert_eq!(ranges(&headers(&[&long])).unwrap().len(), MAX_RANGES);
    assert_eq!(chosen(&long, "en", &["de"]), "en");
}

fn texts(translations: &[(&str, Option<&str>, Option<&str>)]) -> Texts {
    let translation = |(language, name, description): &(&str, Option<&str>, Option<&str>)| Translation {
        language: (*language).to_owned(),
        name: name.map(str::to_owned),
        description: description.map(str::to_owned),
    };
    Texts {
        description: "By the river".to_owned(),
        translations: translations.iter().map(translation).collect(),
    }
}

#[test]
fn content_language_includes_the_language_of_untranslated_texts() {
    let whole = texts(&[("pt", Some("Marés"), Some("À beira do rio"))]);
    let part = texts(&[("pt", Some("Marés"), None)]);
    let mut localizer = Localizer::of(&headers(&["pt-PT"]));
    let shown = localizer.texts("en", "Tides", &whole);
    assert_eq!(
        (shown.language, shown.name, shown.description),
        (Some("pt"), "Marés", Some("À beira do rio"))
    );
    assert_eq!(localizer.languages, ["pt"]);
    let shown = localizer.texts("en", "Tides", &part);
    assert_eq!((shown.name, shown.description), ("Marés", Some("By the river")));
    let response = localizer.add_headers(StatusCode::OK.into_response());
    assert_eq!(response.headers()[CONTENT_LANGUAGE], "pt, en");
    assert_eq!(response.headers()[VARY], "Accept-Language");
}

#[test]
fn catalogue_without_language_sends_no_content_language() {
    let mut localizer = Localizer::of(&headers(&["pt"]));
    let nothing = Texts::default();
    let shown = localizer.texts("", "Tides", &nothing);
    assert_eq!((shown.language, shown.name, shown.description), (None, "Tides", None));
    let response = localizer.add_headers(StatusCode::OK.into_response());
    assert!(!response.headers().contains_key(CONTENT_LANGUAGE));
}

#[test]
fn digest_differs_by_chosen_language() {
    let texts = texts(&[("pt", Some("Marés"), None)]);
    let digest = |header: &str| {
        let mut localizer = Localizer::of(&headers(&[header]));
        localizer.name("en", "Tides", &texts);
        localizer.chosen()
    };
    assert_eq!(digest("pt"), digest("fr, pt-BR"));
    assert_ne!(digest("pt"), digest("en"));
}

fn tag() -> impl Strategy<Value = String> {
    prop::sample::select(vec![
        "en",
        "de",
        "pt",
        "pt-BR",
        "zh-Hant-TW",
        "zh-Hans",
        "sl-rozaj",
        "ja",
    ])
    .prop_map(str::to_owned)
}

/// Headers that are well-formed, slightly malformed, or random bytes.
fn header() -> impl Strategy<Value = Vec<u8>> {
    let range = prop_oneof![tag(), Just("*".to_owned()), "[a-zA-Z]{1,9}(-[a-zA-Z0-9]{1,9}){0,3}"];
    let weight = prop_oneof![Just(String::new()), "; ?q=(0|1)(\\.[0-9]{0,4})?", ";.{0,4}"];
    let member = (range, weight).prop_map(|(range, weight)| range + &weight);
    prop_oneof![
        4 => prop::collection::vec(member, 0..6).prop_map(|members| members.join(", ").into_bytes()),
        1 => prop::collection::vec(any::<u8>(), 0..60),
    ]
}

proptest! {
    #[test]
    fn chosen_language_is_always_an_offered_one(
        bytes in header(),
        original in prop_oneof![tag(), Just(String::new())],
        offered in prop::collection::btree_set(tag(), 0..5),
    ) {
        let mut headers = HeaderMap::new();
        if let Ok(value) = HeaderValue::from_bytes(&bytes) {
            headers.insert(ACCEPT_LANGUAGE, value);
        }
        let offered: Vec<&str> = offered.iter().map(String::as_str).collect();
        let ranges = ranges(&headers).unwrap_or_default();
        let chosen = negotiate(&ranges, &original, &offered);
        prop_assert!(chosen == original || offered.contains(&chosen), "{}", chosen);
        // An excluded language is returned only if it is the catalogue's own, as the last resort.
        prop_assert!(chosen == original || !is_refused(&ranges, chosen), "{}", chosen);
    }

    #[test]
    fn exact_language_tag_is_chosen_when_offered(
        wanted in tag(),
        others in prop::collection::btree_set(tag(), 0..5),
        less in 0..1_000_u16,
    ) {
        let header = format!("ja;q=0.{less:03}, {}", wanted.to_uppercase());
        let ranges = ranges(&self::headers(&[&header])).unwrap();
        let mut offered: Vec<&str> = others.iter().map(String::as_str).filter(|tag| *tag != "en").collect();
        offered.push(&wanted);
        if wanted != "ja" {
            prop_assert_eq!(negotiate(&ranges, "en", &offered), &wanted);
        }
    }
}
