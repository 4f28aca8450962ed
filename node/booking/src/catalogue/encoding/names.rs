//! The translations of a venue's city and of its bundles' names, which version 7 of the encoding appends: the list of
//! cities, then language and texts of each bundle, in the order of the bundles and without a count.

use super::{CatalogueDecodeError, Reader, put_list, put_text, put_texts, read_texts};
use crate::catalogue::{BundleDefinition, VenueDefinition};

/// Whether the definition needs version 7.
pub(super) fn has_translated_names(venue: &VenueDefinition) -> bool {
    let is_translated = |bundle: &BundleDefinition| !bundle.language.is_empty() || !bundle.texts.is_empty();
    !venue.storefront.cities.is_empty() || venue.checkout.bundles.iter().any(is_translated)
}

pub(super) fn put_translated_names(venue: &VenueDefinition, out: &mut Vec<u8>) {
    put_list(&venue.storefront.cities, out, |(language, city), out| {
        put_text(language, out);
        put_text(city, out);
    });
    for bundle in &venue.checkout.bundles {
        put_text(&bundle.language, out);
        put_texts(&bundle.texts, out);
    }
}

/// Adds the translations to `venue`, whose storefront and bundles have been read.
pub(super) fn read_translated_names(
    reader: &mut Reader<'_>,
    venue: &mut VenueDefinition,
) -> Result<(), CatalogueDecodeError> {
    venue.storefront.cities = reader.list(|reader| Ok((reader.text()?, reader.text()?)))?;
    for bundle in &mut venue.checkout.bundles {
        bundle.language = reader.text()?;
        bundle.texts = read_texts(reader)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::decode_venue;
    use super::super::tests::{encoded, hex, plain_venue};
    use super::*;
    use crate::catalogue::Translation;

    #[test]
    fn the_encoding_of_version_7_does_not_change() {
        let mut venue = plain_venue();
        venue.storefront.address = Some("A".into());
        venue.checkout.bundles = vec![BundleDefinition {
            slug: "p".into(),
            name: "P".into(),
            currency: "EUR".into(),
            ..Default::default()
        }];
        let untranslated = hex(&encoded(&venue));
        assert_eq!(&untranslated[..2], "06");

        venue.storefront.cities = vec![("de".into(), "L".into())];
        let bundle = &mut venue.checkout.bundles[0];
        bundle.language = "en".into();
        bundle.texts.translations = vec![Translation {
            language: "fr".into(),
            name: Some("F".into()),
            description: None,
        }];
        let names = [
            "01000000020000006465010000004c",     // one city: language, name
            "02000000656e00000000",               // bundle: language, description
            "0100000002000000667201010000004600", // one translation: language, name, no description
        ];
        let bytes = encoded(&venue);
        assert_eq!(hex(&bytes), format!("07{}{}", &untranslated[2..], names.concat()));
        assert_eq!(decode_venue(&bytes), Ok((venue, bytes.len())));
    }
}
