//! The encoding of a venue's storefront, which version 6 appends. A colour is three bytes: red, green and blue.

use super::{CatalogueDecodeError, Reader, put_list, put_option, put_text};
use crate::catalogue::{Artwork, Colour, Links, Storefront, Theme};

/// The byte before the text of an [`Artwork`].
const PATTERN: u8 = 0;
const PICTURE: u8 = 1;

pub(super) fn put_storefront(storefront: &Storefront, out: &mut Vec<u8>) {
    let put_optional_text =
        |text: &Option<String>, out: &mut Vec<u8>| put_option(text.as_ref(), out, |text, out| put_text(text, out));
    put_optional_text(&storefront.network_name, out);
    put_optional_text(&storefront.address, out);
    put_option(storefront.theme.as_ref(), out, put_theme);
    put_optional_text(&storefront.links.terms, out);
    put_optional_text(&storefront.links.privacy, out);
    put_optional_text(&storefront.links.imprint, out);
    put_list(&storefront.embed_origins, out, |origin, out| put_text(origin, out));
}

fn put_theme(theme: &Theme, out: &mut Vec<u8>) {
    out.extend_from_slice(&theme.colour.0);
    out.extend_from_slice(&theme.dark_colour.0);
    let (kind, text) = match &theme.artwork {
        Artwork::Pattern(name) => (PATTERN, name),
        Artwork::Picture(url) => (PICTURE, url),
    };
    out.push(kind);
    put_text(text, out);
}

pub(super) fn read_storefront(reader: &mut Reader<'_>) -> Result<Storefront, CatalogueDecodeError> {
    Ok(Storefront {
        network_name: reader.option(Reader::text)?,
        address: reader.option(Reader::text)?,
        theme: reader.option(read_theme)?,
        links: Links {
            terms: reader.option(Reader::text)?,
            privacy: reader.option(Reader::text)?,
            imprint: reader.option(Reader::text)?,
        },
        embed_origins: reader.list(Reader::text)?,
        // Version 7 appends them.
        cities: Vec::new(),
    })
}

fn read_theme(reader: &mut Reader<'_>) -> Result<Theme, CatalogueDecodeError> {
    Ok(Theme {
        colour: Colour(reader.array("colour")?),
        dark_colour: Colour(reader.array("colour")?),
        artwork: match reader.u8("artwork")? {
            PATTERN => Artwork::Pattern(reader.text()?),
            PICTURE => Artwork::Picture(reader.text()?),
            _ => return Err(reader.invalid("artwork")),
        },
    })
}

#[cfg(test)]
pub(super) mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use proptest::prelude::*;

    use super::super::decode_venue;
    use super::super::tests::{encoded, hex, plain_venue};
    use super::*;
    use crate::catalogue::VenueDefinition;

    /// Half of the storefronts are empty.
    pub(in crate::catalogue::encoding) fn storefronts() -> impl Strategy<Value = Storefront> {
        let artwork = prop_oneof![".{0,8}".prop_map(Artwork::Pattern), ".{0,8}".prop_map(Artwork::Picture)];
        let theme = (any::<[[u8; 3]; 2]>(), artwork).prop_map(|([colour, dark_colour], artwork)| Theme {
            colour: Colour(colour),
            dark_colour: Colour(dark_colour),
            artwork,
        });
        let texts = prop::array::uniform5(prop::option::of(".{0,8}"));
        let origins = prop::collection::vec(".{0,8}", 0..3);
        let cities = prop::collection::vec((".{0,8}", ".{0,8}"), 0..2);
        let some = (texts, prop::option::of(theme), origins, cities).prop_map(
            |([network_name, address, terms, privacy, imprint], theme, embed_origins, cities)| Storefront {
                network_name,
                address,
                theme,
                links: Links {
                    terms,
                    privacy,
                    imprint,
                },
                embed_origins,
                cities,
            },
        );
        prop_oneof![Just(Storefront::default()), some]
    }

    /// What versions 3 to 5 append to [`plain_venue`].
    const DEFAULTS: &str = concat!(
        "000000000000000000",       // unit: name, texts
        "00000000000000005a000000", // product: texts, service days on sale
        "000000000000000000000000", // venue: language, texts
        "000f000000",               // exits scanned, void minutes
        "001e00000000000000",       // payment required, minutes, bundles
    );

    fn with_artwork(artwork: Artwork) -> VenueDefinition {
        let storefront = Storefront {
            network_name: Some("N".into()),
            address: Some("A".into()),
            theme: Some(Theme {
                colour: Colour([0x0f, 0x5a, 0x78]),
                dark_colour: Colour([0x7c, 0xc7, 0xea]),
                artwork,
            }),
            links: Links {
                terms: Some("t".into()),
                privacy: None,
                imprint: Some("i".into()),
            },
            embed_origins: vec!["o".into()],
            cities: Vec::new(),
        };
        VenueDefinition {
            storefront,
            ..plain_venue()
        }
    }

    #[test]
    fn the_encoding_of_version_6_does_not_change() {
        let plain = hex(&encoded(&plain_venue()));
        for (artwork, kind) in [
            (Artwork::Pattern("p".into()), "00"),
            (Artwork::Picture("p".into()), "01"),
        ] {
            let storefront = [
                "01010000004e",   // name of the network
                "010100000041",   // address
                "010f5a787cc7ea", // theme: colours
                kind,
                "0100000070",
                "01010000007400010100000069", // terms, privacy, imprint
                "01000000010000006f",         // one origin
            ];
            let venue = with_artwork(artwork);
            let bytes = encoded(&venue);
            assert_eq!(
                hex(&bytes),
                format!("06{}{DEFAULTS}{}", &plain[2..], storefront.concat())
            );
            assert_eq!(decode_venue(&bytes), Ok((venue, bytes.len())));
        }
    }

    #[test]
    fn bytes_that_the_encoder_never_writes_are_refused() {
        let mut bytes = encoded(&with_artwork(Artwork::Pattern("p".into())));
        let field = |bytes: &[u8]| match decode_venue(bytes).unwrap_err() {
            CatalogueDecodeError::Invalid { field, .. } => field,
            other => panic!("{other}"),
        };
        let start = encoded(&plain_venue()).len() + DEFAULTS.len() / 2;
        bytes[start + 19] = 2;
        assert_eq!(field(&bytes), "artwork");
        // An older version can represent an empty storefront.
        bytes.truncate(start);
        put_storefront(&Storefront::default(), &mut bytes);
        assert_eq!(field(&bytes), "version");
    }
}
