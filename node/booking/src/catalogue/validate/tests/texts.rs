//! Tests of the validation of descriptions and translations.

use super::*;
use crate::catalogue::{Texts, Translation, TranslationDescription};

fn translation(language: &str, name: Option<&str>, description: Option<&str>) -> TranslationDescription {
    TranslationDescription {
        language: language.into(),
        name: name.map(str::to_owned),
        description: description.map(str::to_owned),
        city: None,
    }
}

fn named(language: &str) -> TranslationDescription {
    translation(language, Some("Museu das Marés"), None)
}

#[test]
fn translations_are_sorted_by_language() {
    let mut description = network();
    description.venues[0].translations = vec![named("PT-br"), translation("de", None, Some("Am Fluss.\n"))];
    description.venues[0].description = Some("By the river.\nBring a coat.\n".into());
    description.venues[1].language = Some("pt".into());
    description.venues[1].products[0].units[0].name = Some("Adulto".into());
    description.venues[1].products[0].units[0].translations = vec![translation("en", Some("Adult"), None)];
    let network = validate(&description).unwrap();
    assert_eq!(
        network.venues[0].texts,
        Texts {
            description: "By the river.\nBring a coat.".into(),
            translations: vec![
                Translation {
                    language: "de".into(),
                    name: None,
                    description: Some("Am Fluss.".into())
                },
                Translation {
                    language: "pt-BR".into(),
                    name: Some("Museu das Marés".into()),
                    description: None
                },
            ],
        }
    );
    let languages: Vec<&str> = network.venues.iter().map(|venue| venue.language.as_str()).collect();
    assert_eq!(languages, ["en", "pt"], "the network's unless the venue has its own");
    let unit = &network.venues[1].products[0].units[0];
    assert_eq!(
        (unit.name.as_deref(), unit.texts.translations[0].language.as_str()),
        (Some("Adulto"), "en")
    );
    // The order in the file does not change the catalogue.
    description.venues[0].translations.reverse();
    assert_eq!(validate(&description).unwrap(), network);
}

#[test]
fn the_language_is_optional() {
    let mut description = network();
    description.network.language = None;
    assert_eq!(validate(&description).unwrap().venues[0].language, "");
}

#[test]
fn an_invalid_language_tag_is_refused() {
    finds("/network/language", "\"english please\" is not a language", |network| {
        network.network.language = Some("english please".into());
    });
    venue_finds("/language", "\"\" is not a language", |venue| {
        venue.language = Some(String::new())
    });
    venue_finds("/translations/pt_BR", "write a tag of BCP 47", |venue| {
        venue.translations = vec![named("pt_BR")];
    });
    // The tag is escaped in the pointer.
    product_finds("/translations/a~1b", "is not a language", |product| {
        product.translations = vec![named("a/b")];
    });
}

#[test]
fn a_duplicate_translation_is_refused() {
    product_finds(
        "/translations/pt-br",
        "there are two translations for pt-BR",
        |product| {
            product.translations = vec![named("pt-BR"), named("pt-br")];
        },
    );
    venue_finds(
        "/translations/EN",
        "en is the language of the untranslated texts",
        |venue| {
            venue.translations = vec![named("EN")];
        },
    );
}

#[test]
fn translations_need_an_original_language() {
    finds(
        "/venues/0/products/0/translations",
        "the original language is unknown",
        |network| {
            network.network.language = None;
            network.venues[0].products[0].translations = vec![named("pt")];
        },
    );
}

#[test]
fn empty_and_too_long_translations_are_refused() {
    product_finds("/translations/pt", "is empty; write a name", |product| {
        product.translations = vec![translation("pt", None, None)];
    });
    product_finds("/translations/pt/name", "is empty", |product| {
        product.translations = vec![translation("pt", Some(" "), None)];
    });
    product_finds("/units/1/translations/pt/description", "is empty", |product| {
        product.units[1].translations = vec![translation("pt", None, Some("\n"))];
    });
    product_finds("/units/1/name", "is empty", |product| {
        product.units[1].name = Some(String::new())
    });
    venue_finds("/description", "has 2001 characters; shorten it to 2000", |venue| {
        venue.description = Some("é".repeat(2_001));
    });
    venue_finds("/translations/pt/description", "control character", |venue| {
        venue.translations = vec![translation("pt", None, Some("a\tb"))];
    });
    venue_finds("/translations", "41 translations are too many; at most 40", |venue| {
        let tag = |n: u8| format!("a{}", char::from(b'a' + n % 26)) + if n < 26 { "" } else { "-PT" };
        venue.translations = (0..41).map(|n| named(&tag(n))).collect();
    });
}

#[test]
fn the_longest_texts_fit() {
    let mut description = network();
    description.venues[0].description = Some("é".repeat(2_000));
    assert!(validate(&description).is_ok());
}

fn city(language: &str, city: &str) -> TranslationDescription {
    TranslationDescription {
        city: Some(city.into()),
        ..translation(language, None, None)
    }
}

#[test]
fn a_translation_may_have_only_a_city() {
    let mut description = network();
    description.venues[0].translations = vec![city("PT-br", "Lisboa"), named("es"), city("de", "Lissabon")];
    let venue = validate(&description).unwrap().venues.remove(0);
    assert_eq!(
        venue.storefront.cities,
        [("de".into(), "Lissabon".into()), ("pt-BR".into(), "Lisboa".into())]
    );
    assert!(venue.texts.translation("de").is_some());
    venue_finds("/translations/de/city", "is empty", |venue| {
        venue.translations = vec![city("de", " ")];
    });
}

#[test]
fn a_bundle_has_a_language_only_with_translations() {
    let mut description = network();
    assert_eq!(validate(&description).unwrap().bundles[0].language, "");
    description.bundles[0].translations = vec![named("PT")];
    let bundle = validate(&description).unwrap().bundles.remove(0);
    assert_eq!(bundle.language, "en");
    assert!(bundle.texts.translation("pt").is_some());
    finds("/bundles/0/translations", "set `language` of the network", |network| {
        network.network.language = None;
        network.bundles[0].translations = vec![named("pt")];
    });
}
