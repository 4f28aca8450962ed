//! Normalizes the texts of a catalogue to Unicode NFC, so that files with the same words give the same catalogue, no
//! matter which systems wrote them. This happens in the router, not when the command is applied, because applying must
//! not depend on Unicode tables: two replicas may have different ones.

use icu_normalizer::ComposingNormalizerBorrowed;
use rotunda_booking::catalogue::{NetworkDescription, SellerDescription, TranslationDescription};

/// Normalizes every text for people. Ids, days and numbers consist of characters that have only one form.
pub(crate) fn normalize(network: &mut NetworkDescription) {
    normalize_text(&mut network.network.name);
    network.network.seller.iter_mut().for_each(normalize_seller);
    for venue in &mut network.venues {
        normalize_text(&mut venue.name);
        normalize_text(&mut venue.city);
        venue.address.iter_mut().for_each(normalize_text);
        normalize_texts(&mut venue.description, &mut venue.translations);
        venue.seller.iter_mut().for_each(normalize_seller);
        for good in &mut venue.goods {
            normalize_text(&mut good.name);
            normalize_texts(&mut good.description, &mut good.translations);
        }
        for product in &mut venue.products {
            normalize_text(&mut product.name);
            normalize_texts(&mut product.description, &mut product.translations);
            for rule in &mut product.price_rules {
                normalize_texts(&mut rule.name, &mut rule.translations);
            }
            for fee in &mut product.fees {
                normalize_text(&mut fee.name);
                normalize_texts(&mut None, &mut fee.translations);
            }
            for door in &mut product.doors {
                normalize_texts(&mut door.name, &mut door.translations);
            }
            for question in &mut product.questions {
                let own = (&mut question.label, &mut question.description, &mut question.options);
                let translated = question.translations.values_mut();
                let translated = translated.map(|texts| (&mut texts.label, &mut texts.description, &mut texts.options));
                for (label, description, options) in translated.chain([own]) {
                    options
                        .iter_mut()
                        .chain(description)
                        .chain([label])
                        .for_each(normalize_text);
                }
            }
            for unit in &mut product.units {
                unit.name.iter_mut().for_each(normalize_text);
                normalize_texts(&mut unit.description, &mut unit.translations);
            }
        }
    }
    for bundle in &mut network.bundles {
        normalize_text(&mut bundle.name);
        normalize_texts(&mut None, &mut bundle.translations);
    }
}

fn normalize_seller(seller: &mut SellerDescription) {
    normalize_text(&mut seller.name);
    normalize_text(&mut seller.address);
    let optional = [
        &mut seller.register,
        &mut seller.footer,
        &mut seller.tax_note,
        &mut seller.city,
    ];
    optional.into_iter().flatten().for_each(normalize_text);
}

fn normalize_texts(description: &mut Option<String>, translations: &mut [TranslationDescription]) {
    description.iter_mut().for_each(normalize_text);
    for translation in translations {
        translation.name.iter_mut().for_each(normalize_text);
        translation.description.iter_mut().for_each(normalize_text);
        translation.city.iter_mut().for_each(normalize_text);
    }
}

fn normalize_text(text: &mut String) {
    let normalizer = ComposingNormalizerBorrowed::new_nfc();
    if !normalizer.is_normalized(text) {
        *text = normalizer.normalize(text).into_owned();
    }
}

#[cfg(test)]
mod tests {
    use rotunda_booking::catalogue::VenueDescription;

    use super::*;

    /// A network with a venue of this name.
    fn named(name: &str) -> NetworkDescription {
        let translation = TranslationDescription {
            language: "fr".to_owned(),
            name: Some(name.to_owned()),
            description: None,
            city: Some(name.to_owned()),
        };
        let venue = VenueDescription {
            name: name.to_owned(),
            description: Some(name.to_owned()),
            translations: vec![translation],
            ..VenueDescription::default()
        };
        NetworkDescription {
            venues: vec![venue],
            ..NetworkDescription::default()
        }
    }

    #[test]
    fn composed_and_decomposed_text_normalize_to_the_same() {
        let mut decomposed = named("Muse\u{301}e");
        normalize(&mut decomposed);
        assert_eq!(decomposed, named("Mus\u{e9}e"));
    }
}
