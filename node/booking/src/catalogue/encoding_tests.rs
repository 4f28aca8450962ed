//! Tests of the encoding of venue definitions: they round-trip, the encodings of versions 2 to 5 never change, and
//! decoding never panics. `encoding/storefront.rs` has the bytes of version 6, `encoding/names.rs` those of 7.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test may panic")]

use proptest::prelude::*;

use super::storefront::tests::storefronts;
use super::*;
use crate::catalogue::revision;

fn texts() -> impl Strategy<Value = Texts> {
    let text = || prop::option::of(".{0,8}");
    let translation = (".{0,8}", text(), text()).prop_map(|(language, name, description)| Translation {
        language,
        name,
        description,
    });
    (".{0,8}", prop::collection::vec(translation, 0..3)).prop_map(|(description, translations)| Texts {
        description,
        translations,
    })
}

fn unit() -> impl Strategy<Value = UnitDefinition> {
    let ages = (any::<Option<u32>>(), any::<Option<u32>>(), any::<Option<u32>>());
    let texts = (
        ".{0,8}",
        ".{0,8}",
        prop::collection::vec(".{0,8}", 0..3),
        prop::option::of(".{0,8}"),
    );
    let numbers = (any::<i64>(), any::<u32>(), ages, any::<bool>());
    (texts, numbers, prop::option::of(".{0,8}"), self::texts()).prop_map(
        |((slug, kind, accompanied_by, requires), (price, pax, ages, id_required), name, texts)| {
            let (min_age, max_age, max_quantity) = ages;
            UnitDefinition {
                slug,
                name,
                texts,
                kind,
                price,
                pax,
                min_age,
                max_age,
                accompanied_by,
                max_quantity,
                requires,
                id_required,
                ..Default::default()
            }
        },
    )
}

fn product() -> impl Strategy<Value = ProductDefinition> {
    let numbers = any::<[u32; 6]>();
    let options = (
        any::<Option<u32>>(),
        any::<Option<i64>>(),
        any::<Option<u32>>(),
        any::<Option<u32>>(),
    );
    (
        ".{0,8}",
        ".{0,8}",
        texts(),
        0..4_u8,
        numbers,
        options,
        prop::collection::vec(unit(), 0..3),
    )
        .prop_map(
            |(slug, name, texts, kind, numbers, (last_entry, on_sale, min_to_run, guides), units)| ProductDefinition {
                slug,
                name,
                texts,
                kind: ProductKind::from_number(kind).unwrap(),
                slot_minutes: numbers[0],
                visit_minutes: numbers[1],
                capacity: numbers[2],
                last_entry_before_close_minutes: last_entry,
                on_sale: on_sale.map(Timestamp),
                book_ahead_days: DEFAULT_BOOK_AHEAD_DAYS,
                hold_minutes: numbers[3],
                min_units_per_booking: numbers[4],
                max_units_per_booking: numbers[5],
                min_to_run,
                cutoff_minutes: numbers[0],
                guides,
                re_entry: numbers[1] % 2 == 0,
                early_entry_minutes: numbers[2],
                units,
                ..Default::default()
            },
        )
}

fn checkout() -> impl Strategy<Value = Checkout> {
    let unit = (
        ".{0,8}",
        any::<i64>(),
        prop::collection::vec(".{0,8}", 0..3),
        any::<[i64; 2]>(),
    );
    let unit = unit.prop_map(|(slug, price, units, shares)| BundleUnitDefinition {
        slug,
        price,
        units,
        shares: shares.to_vec(),
    });
    let legs = prop::collection::vec((".{0,8}", ".{0,8}"), 0..3);
    let bundle = (".{0,8}", ".{0,8}", legs, ".{0,8}", prop::collection::vec(unit, 0..2));
    let translated = prop_oneof![Just((String::new(), Texts::default())), (".{0,8}", texts())];
    let bundle = (bundle, translated);
    let bundle = bundle.prop_map(
        |((slug, name, legs, currency, units), (language, texts))| BundleDefinition {
            slug,
            name,
            language,
            texts,
            legs,
            currency,
            units,
            ..Default::default()
        },
    );
    let some = (any::<bool>(), any::<u32>(), prop::collection::vec(bundle, 0..2));
    let some = some.prop_map(|(payment_required, minutes, bundles)| Checkout {
        payment_required,
        minutes,
        bundles,
    });
    prop_oneof![Just(Checkout::default()), some]
}

/// Venues of all versions: with and without texts and settings.
fn venue() -> impl Strategy<Value = VenueDefinition> {
    let settings = (any::<Option<bool>>(), 0..3_u32, 0..3_u32, (checkout(), storefronts()));
    (any::<bool>(), settings, with_texts()).prop_map(|(plain, (exits_scanned, minutes, days, shop), mut venue)| {
        (venue.checkout, venue.storefront) = shop;
        venue.exits_scanned = exits_scanned;
        venue.void_minutes += minutes;
        if let Some(product) = venue.products.first_mut() {
            product.book_ahead_days += days;
        }
        if plain { without_texts(venue) } else { venue }
    })
}

fn without_texts(mut venue: VenueDefinition) -> VenueDefinition {
    (venue.language, venue.texts) = Default::default();
    for product in &mut venue.products {
        product.texts = Texts::default();
        for unit in &mut product.units {
            (unit.name, unit.texts) = Default::default();
        }
    }
    venue
}

fn with_texts() -> impl Strategy<Value = VenueDefinition> {
    let opening = any::<(u8, u16, u16)>().prop_map(|(days, from_minute, to_minute)| Opening {
        days,
        from_minute,
        to_minute,
        dates: Default::default(),
    });
    (
        prop::array::uniform6(".{0,8}"),
        texts(),
        any::<(u8, u32, u32)>(),
        prop::collection::vec(opening, 0..4),
        prop::collection::vec(any::<i32>().prop_map(ServiceDay), 0..4),
        prop::collection::vec(product(), 0..4),
    )
        .prop_map(
            |([slug, name, city, time_zone, currency, language], texts, numbers, opening, closed, products)| {
                VenueDefinition {
                    slug,
                    name,
                    language,
                    texts,
                    city,
                    time_zone,
                    currency,
                    currency_digits: numbers.0,
                    tax_basis_points: numbers.1,
                    building_capacity: numbers.2,
                    void_minutes: DEFAULT_VOID_MINUTES,
                    opening,
                    closed,
                    products,
                    ..Default::default()
                }
            },
        )
}

pub(super) fn encoded(venue: &VenueDefinition) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_venue(venue, &mut bytes);
    bytes
}

/// A venue that uses every field of version 2.
pub(crate) fn plain_venue() -> VenueDefinition {
    VenueDefinition {
        slug: "a".into(),
        name: "\u{e9}".into(),
        time_zone: "UTC".into(),
        currency: "EUR".into(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: 900,
        void_minutes: 15,
        opening: vec![Opening {
            days: 0b100_0001,
            from_minute: 600,
            to_minute: 1440,
            dates: Default::default(),
        }],
        closed: vec![ServiceDay(-1)],
        products: vec![ProductDefinition {
            slug: "p".into(),
            name: "P".into(),
            kind: ProductKind::Guided,
            slot_minutes: 60,
            visit_minutes: 65,
            capacity: 12,
            on_sale: Some(Timestamp(1_800_007_200_000)),
            book_ahead_days: 90,
            hold_minutes: 10,
            min_units_per_booking: 1,
            max_units_per_booking: 20,
            min_to_run: Some(4),
            cutoff_minutes: 60,
            guides: Some(2),
            early_entry_minutes: 15,
            units: vec![UnitDefinition {
                slug: "u".into(),
                kind: "ADULT".into(),
                price: 1400,
                pax: 1,
                min_age: Some(18),
                accompanied_by: vec!["v".into()],
                requires: Some("m".into()),
                id_required: true,
                ..Default::default()
            }],
            ..Default::default()
        }],
        ..Default::default()
    }
}

pub(super) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[test]
fn the_encoding_of_version_2_does_not_change() {
    let venue = plain_venue();
    assert_eq!(
        hex(&encoded(&venue)),
        // Each comment names the fields in its own line and in the lines since the previous comment.
        concat!(
            "02", // version
            "0100000061",
            "02000000c3a9",
            "00000000", // slug, name, city
            "03000000555443",
            "03000000455552",
            "02",
            "58020000",
            "84030000", // zone, currency, digits, tax, building
            "01000000",
            "41",
            "5802",
            "a005", // opening
            "01000000",
            "ffffffff", // closed
            "01000000",
            "0100000070",
            "0100000050",
            "01", // product: slug, name, kind
            "3c000000",
            "41000000",
            "0c000000",
            "00",
            "01",
            "002dca18a3010000", // slot, visit, capacity, last entry, on sale
            "0a000000",
            "01000000",
            "14000000",
            "0104000000",
            "3c000000", // hold, min, max, min to run, cutoff
            "0102000000",
            "00",
            "0f000000", // guides, re-entry, early entry
            "01000000",
            "0100000075",
            "050000004144554c54", // unit: slug, kind
            "7805000000000000",
            "01000000",
            "0112000000",
            "00", // price, pax, ages
            "01000000",
            "0100000076",
            "00",
            "01010000006d",
            "01", // accompanied by, max quantity, requires, id
        )
    );
    assert_eq!(
        decode_venue(&encoded(&venue)),
        Ok((venue.clone(), encoded(&venue).len()))
    );
    // Stored slot plans and rows contain this revision.
    assert_eq!(revision(&venue), 6_220_274_583_778_257_116);
}

#[test]
fn the_encoding_of_version_3_does_not_change() {
    let mut venue = plain_venue();
    venue.language = "en".into();
    venue.texts.description = "D".into();
    let translation = |name: Option<&str>, description: Option<&str>| Translation {
        language: "pt-BR".into(),
        name: name.map(str::to_owned),
        description: description.map(str::to_owned),
    };
    venue.products[0].texts.translations = vec![translation(Some("N"), None)];
    venue.products[0].units[0].name = Some("U".into());
    venue.products[0].units[0].texts.translations = vec![translation(None, Some("E"))];
    let (plain, with_texts) = (hex(&encoded(&plain_venue())), hex(&encoded(&venue)));
    let tag = "0500000070742d4252";
    let texts = [
        "010100000055", // unit: name
        "00000000",
        "01000000",
        tag,
        "00",
        "010100000045", // description, translations
        "00000000",
        "01000000",
        tag,
        "01010000004e",
        "00", // product: description, translations
        "02000000656e",
        "0100000044",
        "00000000", // venue: language, description, translations
    ];
    assert_eq!(with_texts, format!("03{}{}", &plain[2..], texts.concat()));
    assert_eq!(
        decode_venue(&encoded(&venue)),
        Ok((venue.clone(), encoded(&venue).len()))
    );
    assert_ne!(revision(&venue), revision(&plain_venue()));
}

#[test]
fn version_3_without_texts_is_not_canonical() {
    let mut bytes = encoded(&plain_venue());
    bytes[0] = TEXTS_VERSION;
    // An empty name and empty texts of the unit, empty texts of the product, and no language or texts of the venue.
    bytes.extend([0; 1 + 8 + 8 + 4 + 8]);
    assert_eq!(
        decode_venue(&bytes),
        Err(CatalogueDecodeError::Invalid {
            at: bytes.len(),
            field: "version"
        })
    );
}

#[test]
fn the_encoding_of_version_4_does_not_change() {
    let mut venue = VenueDefinition {
        exits_scanned: Some(false),
        void_minutes: 30,
        checkout: Default::default(),
        ..plain_venue()
    };
    venue.products[0].book_ahead_days = 366;
    let (plain, later) = (hex(&encoded(&plain_venue())), hex(&encoded(&venue)));
    let behind = [
        "00",
        "0000000000000000", // unit: name, texts
        "0000000000000000",
        "6e010000", // product: texts, service days on sale
        "00000000",
        "0000000000000000", // venue: language, texts
        "0100",
        "1e000000", // exits scanned, void minutes
    ];
    assert_eq!(later, format!("04{}{}", &plain[2..], behind.concat()));
    assert_eq!(
        decode_venue(&encoded(&venue)),
        Ok((venue.clone(), encoded(&venue).len()))
    );
    let mut same = encoded(&venue);
    let settings = same.len() - 6;
    same.truncate(settings);
    let days = same.len() - 12 - 4;
    same[days..].copy_from_slice(&[&90_u32.to_le_bytes()[..], &[0; 12]].concat());
    same.extend([0, 15, 0, 0, 0]);
    assert!(decode_venue(&same).is_err(), "an older version can represent it");
}

#[test]
fn the_encoding_of_version_5_does_not_change() {
    let bundle = BundleDefinition {
        slug: "p".to_owned(),
        name: "P".to_owned(),
        legs: vec![("a".to_owned(), "b".to_owned())],
        currency: "EUR".to_owned(),
        units: vec![BundleUnitDefinition {
            slug: "u".to_owned(),
            price: 7,
            units: vec!["v".to_owned()],
            shares: vec![7],
        }],
        ..Default::default()
    };
    let venue = VenueDefinition {
        checkout: Checkout {
            payment_required: true,
            minutes: 45,
            bundles: vec![bundle],
        },
        ..plain_venue()
    };
    let settings = [
        "01",
        "2d000000", // payment required, minutes
        "01000000", // one bundle: id, name
        "0100000070",
        "0100000050",
        "01000000", // one leg: venue, product
        "0100000061",
        "0100000062",
        "03000000455552", // currency
        "01000000",       // one unit: id, price, units and shares of the legs
        "0100000075",
        "0700000000000000",
        "01000000",
        "0100000076",
        "01000000",
        "0700000000000000",
    ];
    let bytes = encoded(&venue);
    assert!(hex(&bytes).ends_with(&settings.concat()), "{}", hex(&bytes));
    assert_eq!((bytes[0], decode_venue(&bytes)), (5, Ok((venue, bytes.len()))));
}

#[test]
fn a_venue_of_an_unknown_version_is_refused() {
    assert_eq!(
        decode_venue(&[11, 0, 0]),
        Err(CatalogueDecodeError::Version { found: 11 })
    );
    // Version 1 was only written before the first release. Such data no longer exists anywhere.
    assert_eq!(
        decode_venue(&[1, 0, 0]),
        Err(CatalogueDecodeError::Version { found: 1 })
    );
    assert_eq!(
        decode_venue(&[]),
        Err(CatalogueDecodeError::Truncated {
            at: 0,
            field: "version"
        })
    );
}

#[test]
fn a_length_beyond_the_input_allocates_nothing() {
    // Claims a name of 4 GiB.
    let bytes = [VENUE_VERSION, 0xff, 0xff, 0xff, 0xff, b'a'];
    assert_eq!(
        decode_venue(&bytes),
        Err(CatalogueDecodeError::Truncated { at: 6, field: "text" })
    );
}

proptest! {
    #[test]
    fn an_encoded_venue_decodes_to_itself(venue in venue(), behind in prop::collection::vec(any::<u8>(), 0..4)) {
        let mut bytes = encoded(&venue);
        let length = bytes.len();
        bytes.extend(behind);
        prop_assert_eq!(decode_venue(&bytes), Ok((venue, length)));
    }

    #[test]
    fn a_venue_without_texts_is_encoded_as_version_2(venue in with_texts()) {
        let plain = without_texts(venue.clone());
        prop_assert_eq!(encoded(&plain)[0], PLAIN_VERSION);
        prop_assert_eq!(encoded(&venue)[0], if venue == plain { PLAIN_VERSION } else { TEXTS_VERSION });
    }

    #[test]
    fn a_truncated_venue_is_refused(venue in venue(), cut: prop::sample::Index) {
        let bytes = encoded(&venue);
        let cut = cut.index(bytes.len());
        let refused = matches!(decode_venue(&bytes[..cut]), Err(CatalogueDecodeError::Truncated { .. }));
        prop_assert!(refused);
    }

    #[test]
    fn damaged_bytes_are_refused_or_canonical(venue in venue(), at: prop::sample::Index, xor in 1..=255_u8) {
        let mut bytes = encoded(&venue);
        let at = at.index(bytes.len());
        bytes[at] ^= xor;
        if let Ok((other, length)) = decode_venue(&bytes) {
            prop_assert_ne!(&other, &venue);
            prop_assert_eq!(encoded(&other), &bytes[..length]);
        }
    }

    #[test]
    fn decoding_arbitrary_bytes_never_panics(mut bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        let _ = decode_venue(&bytes);
        for version in PLAIN_VERSION..=VENUE_VERSION {
            if let Some(first) = bytes.first_mut() {
                *first = version;
            }
            let _ = decode_venue(&bytes);
        }
    }

    #[test]
    fn different_definitions_have_different_revisions(a in venue(), b in venue()) {
        prop_assert_eq!(revision(&a) == revision(&b), a == b);
    }
}
