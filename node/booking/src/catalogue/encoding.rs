//! The canonical binary encoding of a venue's definition, used in the log, in rows, and to compute the revision.
//!
//! Numbers are little-endian with a fixed width. A text is its length in bytes (u32) and UTF-8; a list its count (u32)
//! and its items; an option a byte 0 or 1 and the value. A version byte comes first. The encoding is canonical: a
//! definition has exactly one encoding, and bytes that decode are the encoding of the result. Decoding checks only the
//! format, because [`super::validate()`] has checked the rules before the definition entered the log. It never panics,
//! whatever the input.
//!
//! Version 3 appends descriptions, translations, the venue's language, and the names of units. Version 4 appends the
//! settings that came with version 2 of the booking rules. Version 5 appends the settings for orders and the bundles,
//! version 6 the storefront, version 7 the translations of the city and of the bundles' names, and version 8 price
//! rules, the products' tax rates, goods and the seller; these four came with version 3 of the rules. Version 9 appends
//! the seller's billing settings and permits fine tax rates; version 10 the rules of dates, sales, terms, questions,
//! passes and doors; these two came with version 4 of the rules.
//!
//! A definition is always written in the oldest version that can represent it. Its revision therefore stays the same
//! in slot plans and rows, whichever binary encodes it, and older binaries can read it.

mod names;
mod rules;
mod sales;
mod storefront;

use self::names::{has_translated_names, put_translated_names, read_translated_names};
use self::rules::{put_museum_rules, read_museum_rules};
use self::sales::{has_sales_settings, put_billing, put_sales_settings, read_billing, read_sales_settings};
use self::storefront::{put_storefront, read_storefront};
use super::bounds::{DEFAULT_BOOK_AHEAD_DAYS, DEFAULT_VOID_MINUTES};
use super::{
    BundleDefinition, BundleUnitDefinition, Checkout, Opening, ProductDefinition, ProductKind, Storefront, Texts,
    Translation, UnitDefinition, VenueDefinition,
};
use crate::time::{ServiceDay, Timestamp};

/// Newest version of the encoding. A binary reads every version from [`PLAIN_VERSION`] to this one.
pub const VENUE_VERSION: u8 = 10;

/// Version for venues with billing settings or fine tax rates, but without the settings of version 10.
pub const BILLING_VERSION: u8 = 9;

/// Version for venues with pricing, goods or a seller, but without billing settings and fine tax rates.
pub const SALES_VERSION: u8 = 8;

/// Version for venues with translations of the city or of the bundles' names, but without the settings of version 8.
pub const NAMES_VERSION: u8 = 7;

/// Version for venues with a storefront, but without translations of the city and of the bundles' names.
pub const STOREFRONT_VERSION: u8 = 6;

/// Version for venues with bundles or settings for orders, but without a storefront.
pub const CHECKOUT_VERSION: u8 = 5;

/// Version for venues with the settings of version 4, but without bundles and settings for orders.
pub const SETTINGS_VERSION: u8 = 4;

/// Version for venues with descriptions, translations, a language or unit names, but without the settings of version 4.
/// Every binary reads it.
pub const TEXTS_VERSION: u8 = 3;

/// Version for venues with none of the texts and settings that later versions append. Data in version 1 no longer
/// exists anywhere.
pub const PLAIN_VERSION: u8 = 2;

/// Why bytes do not decode to a definition.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CatalogueDecodeError {
    /// The encoding is of an unknown version.
    #[error("the venue is encoded in version {found}, this binary reads up to {VENUE_VERSION}; update the binary")]
    Version {
        /// The version byte.
        found: u8,
    },
    /// The bytes end in the middle of a field.
    #[error("the encoded venue ends at byte {at} in the middle of a {field}")]
    Truncated {
        /// Length of the input in bytes.
        at: usize,
        /// Name of the field.
        field: &'static str,
    },
    /// A byte has a value that the encoder never writes.
    #[error("the encoded venue has an invalid {field} before byte {at}")]
    Invalid {
        /// Position after the invalid bytes.
        at: usize,
        /// Name of the field.
        field: &'static str,
    },
}

/// Appends the canonical encoding of `venue` to `out`.
pub fn encode_venue(venue: &VenueDefinition, out: &mut Vec<u8>) {
    let version = version_of(venue);
    out.push(version);
    put_text(&venue.slug, out);
    put_text(&venue.name, out);
    put_text(&venue.city, out);
    put_text(&venue.time_zone, out);
    put_text(&venue.currency, out);
    out.push(venue.currency_digits);
    put_u32(venue.tax_basis_points, out);
    put_u32(venue.building_capacity, out);
    put_list(&venue.opening, out, |opening, out| {
        out.push(opening.days);
        out.extend_from_slice(&opening.from_minute.to_le_bytes());
        out.extend_from_slice(&opening.to_minute.to_le_bytes());
    });
    put_list(&venue.closed, out, |day, out| {
        out.extend_from_slice(&day.0.to_le_bytes())
    });
    put_list(&venue.products, out, |product, out| put_product(product, version, out));
    if version > PLAIN_VERSION {
        put_text(&venue.language, out);
        put_texts(&venue.texts, out);
    }
    if version > TEXTS_VERSION {
        put_option(venue.exits_scanned.as_ref(), out, |scanned, out| {
            out.push(u8::from(*scanned))
        });
        put_u32(venue.void_minutes, out);
    }
    if version > SETTINGS_VERSION {
        out.push(u8::from(venue.checkout.payment_required));
        put_u32(venue.checkout.minutes, out);
        put_list(&venue.checkout.bundles, out, put_bundle);
    }
    if version > CHECKOUT_VERSION {
        put_storefront(&venue.storefront, out);
    }
    if version > STOREFRONT_VERSION {
        put_translated_names(venue, out);
    }
    if version > NAMES_VERSION {
        put_sales_settings(venue, out);
    }
    if let Some(seller) = venue.seller.as_ref().filter(|_| version > SALES_VERSION) {
        put_billing(&seller.billing, out);
    }
    if version > BILLING_VERSION {
        put_museum_rules(venue, out);
    }
}

/// The oldest version that can represent the definition.
fn version_of(venue: &VenueDefinition) -> u8 {
    let has_default_window = |product: &ProductDefinition| product.book_ahead_days == DEFAULT_BOOK_AHEAD_DAYS;
    let has_settings = venue.exits_scanned.is_some() || venue.void_minutes != DEFAULT_VOID_MINUTES;
    if venue.has_museum_rules() {
        VENUE_VERSION
    } else if venue.has_billing_settings() {
        BILLING_VERSION
    } else if has_sales_settings(venue) {
        SALES_VERSION
    } else if has_translated_names(venue) {
        NAMES_VERSION
    } else if venue.storefront != Storefront::default() {
        STOREFRONT_VERSION
    } else if venue.checkout != Checkout::default() {
        CHECKOUT_VERSION
    } else if has_settings || !venue.products.iter().all(has_default_window) {
        SETTINGS_VERSION
    } else if is_plain(venue) {
        PLAIN_VERSION
    } else {
        TEXTS_VERSION
    }
}

/// Whether the definition has none of the texts that need version 3.
fn is_plain(venue: &VenueDefinition) -> bool {
    let is_plain_unit = |unit: &UnitDefinition| unit.name.is_none() && unit.texts.is_empty();
    venue.language.is_empty()
        && venue.texts.is_empty()
        && venue
            .products
            .iter()
            .all(|product| product.texts.is_empty() && product.units.iter().all(is_plain_unit))
}

/// Decodes the venue at the start of `bytes`. Returns it with its encoded length; more bytes may follow.
///
/// # Errors
/// [`CatalogueDecodeError`] if the bytes are not what [`encode_venue`] writes.
pub fn decode_venue(bytes: &[u8]) -> Result<(VenueDefinition, usize), CatalogueDecodeError> {
    let mut reader = Reader { bytes, at: 0 };
    let found = reader.u8("version")?;
    if !(PLAIN_VERSION..=VENUE_VERSION).contains(&found) {
        return Err(CatalogueDecodeError::Version { found });
    }
    let has_texts = found > PLAIN_VERSION;
    let mut venue = VenueDefinition {
        slug: reader.text()?,
        name: reader.text()?,
        city: reader.text()?,
        time_zone: reader.text()?,
        currency: reader.text()?,
        currency_digits: reader.u8("number")?,
        tax_basis_points: reader.u32("number")?,
        building_capacity: reader.u32("number")?,
        void_minutes: DEFAULT_VOID_MINUTES,
        opening: reader.list(read_opening)?,
        closed: reader.list(|reader| Ok(ServiceDay(i32::from_le_bytes(reader.array("day")?))))?,
        products: reader.list(|reader| read_product(reader, found))?,
        ..Default::default()
    };
    if has_texts {
        venue.language = reader.text()?;
        venue.texts = read_texts(&mut reader)?;
    }
    if found > TEXTS_VERSION {
        venue.exits_scanned = reader.option(Reader::flag)?;
        venue.void_minutes = reader.u32("number")?;
    }
    if found > SETTINGS_VERSION {
        venue.checkout = Checkout {
            payment_required: reader.flag()?,
            minutes: reader.u32("number")?,
            bundles: reader.list(read_bundle)?,
        };
    }
    if found > CHECKOUT_VERSION {
        venue.storefront = read_storefront(&mut reader)?;
    }
    if found > STOREFRONT_VERSION {
        read_translated_names(&mut reader, &mut venue)?;
    }
    if found > NAMES_VERSION {
        read_sales_settings(&mut reader, &mut venue)?;
    }
    if let Some(seller) = venue.seller.as_mut().filter(|_| found > SALES_VERSION) {
        seller.billing = read_billing(&mut reader)?;
    }
    if found > BILLING_VERSION {
        read_museum_rules(&mut reader, &mut venue)?;
    }
    if version_of(&venue) != found {
        return Err(reader.invalid("version"));
    }
    Ok((venue, reader.at))
}

fn put_product(product: &ProductDefinition, version: u8, out: &mut Vec<u8>) {
    put_text(&product.slug, out);
    put_text(&product.name, out);
    out.push(product.kind as u8);
    put_u32(product.slot_minutes, out);
    put_u32(product.visit_minutes, out);
    put_u32(product.capacity, out);
    put_option(product.last_entry_before_close_minutes.as_ref(), out, |minutes, out| {
        put_u32(*minutes, out)
    });
    put_option(product.on_sale.as_ref(), out, |instant, out| {
        out.extend_from_slice(&instant.0.to_le_bytes())
    });
    put_u32(product.hold_minutes, out);
    put_u32(product.min_units_per_booking, out);
    put_u32(product.max_units_per_booking, out);
    put_option(product.min_to_run.as_ref(), out, |count, out| put_u32(*count, out));
    put_u32(product.cutoff_minutes, out);
    put_option(product.guides.as_ref(), out, |count, out| put_u32(*count, out));
    out.push(u8::from(product.re_entry));
    put_u32(product.early_entry_minutes, out);
    put_list(&product.units, out, |unit, out| put_unit(unit, version, out));
    if version > PLAIN_VERSION {
        put_texts(&product.texts, out);
    }
    if version > TEXTS_VERSION {
        put_u32(product.book_ahead_days, out);
    }
}

fn put_unit(unit: &UnitDefinition, version: u8, out: &mut Vec<u8>) {
    put_text(&unit.slug, out);
    put_text(&unit.kind, out);
    out.extend_from_slice(&unit.price.to_le_bytes());
    put_u32(unit.pax, out);
    put_option(unit.min_age.as_ref(), out, |age, out| put_u32(*age, out));
    put_option(unit.max_age.as_ref(), out, |age, out| put_u32(*age, out));
    put_list(&unit.accompanied_by, out, |slug, out| put_text(slug, out));
    put_option(unit.max_quantity.as_ref(), out, |count, out| put_u32(*count, out));
    put_option(unit.requires.as_ref(), out, |what, out| put_text(what, out));
    out.push(u8::from(unit.id_required));
    if version > PLAIN_VERSION {
        put_option(unit.name.as_ref(), out, |name, out| put_text(name, out));
        put_texts(&unit.texts, out);
    }
}

fn put_bundle(bundle: &BundleDefinition, out: &mut Vec<u8>) {
    put_text(&bundle.slug, out);
    put_text(&bundle.name, out);
    put_list(&bundle.legs, out, |(venue, product), out| {
        put_text(venue, out);
        put_text(product, out);
    });
    put_text(&bundle.currency, out);
    put_list(&bundle.units, out, |unit, out| {
        put_text(&unit.slug, out);
        out.extend_from_slice(&unit.price.to_le_bytes());
        put_list(&unit.units, out, |unit, out| put_text(unit, out));
        put_list(&unit.shares, out, |share, out| {
            out.extend_from_slice(&share.to_le_bytes())
        });
    });
}

fn put_texts(texts: &Texts, out: &mut Vec<u8>) {
    put_text(&texts.description, out);
    put_list(&texts.translations, out, |translation, out| {
        put_text(&translation.language, out);
        put_option(translation.name.as_ref(), out, |name, out| put_text(name, out));
        put_option(translation.description.as_ref(), out, |text, out| put_text(text, out));
    });
}

fn put_u32(number: u32, out: &mut Vec<u8>) {
    out.extend_from_slice(&number.to_le_bytes());
}

/// Lengths are `u32`: the limits in [`super::bounds`] exclude texts and lists of 4 GiB.
fn put_text(text: &str, out: &mut Vec<u8>) {
    put_u32(text.len() as u32, out);
    out.extend_from_slice(text.as_bytes());
}

fn put_list<T>(items: &[T], out: &mut Vec<u8>, put: impl Fn(&T, &mut Vec<u8>)) {
    put_u32(items.len() as u32, out);
    for item in items {
        put(item, out);
    }
}

fn put_option<T>(value: Option<&T>, out: &mut Vec<u8>, put: impl Fn(&T, &mut Vec<u8>)) {
    out.push(u8::from(value.is_some()));
    if let Some(value) = value {
        put(value, out);
    }
}

fn read_opening(reader: &mut Reader<'_>) -> Result<Opening, CatalogueDecodeError> {
    Ok(Opening {
        days: reader.u8("opening")?,
        from_minute: u16::from_le_bytes(reader.array("opening")?),
        to_minute: u16::from_le_bytes(reader.array("opening")?),
        dates: Default::default(),
    })
}

fn read_product(reader: &mut Reader<'_>, version: u8) -> Result<ProductDefinition, CatalogueDecodeError> {
    let has_texts = version > PLAIN_VERSION;
    let mut product = ProductDefinition {
        slug: reader.text()?,
        name: reader.text()?,
        kind: {
            let number = reader.u8("kind")?;
            ProductKind::from_number(number).ok_or_else(|| reader.invalid("kind"))?
        },
        slot_minutes: reader.u32("number")?,
        visit_minutes: reader.u32("number")?,
        capacity: reader.u32("number")?,
        last_entry_before_close_minutes: reader.option_u32()?,
        on_sale: reader.option(|reader| Ok(Timestamp(i64::from_le_bytes(reader.array("time")?))))?,
        book_ahead_days: DEFAULT_BOOK_AHEAD_DAYS,
        hold_minutes: reader.u32("number")?,
        min_units_per_booking: reader.u32("number")?,
        max_units_per_booking: reader.u32("number")?,
        min_to_run: reader.option_u32()?,
        cutoff_minutes: reader.u32("number")?,
        guides: reader.option_u32()?,
        re_entry: reader.flag()?,
        early_entry_minutes: reader.u32("number")?,
        units: reader.list(|reader| read_unit(reader, has_texts))?,
        ..Default::default()
    };
    if has_texts {
        product.texts = read_texts(reader)?;
    }
    if version > TEXTS_VERSION {
        product.book_ahead_days = reader.u32("number")?;
    }
    Ok(product)
}

fn read_unit(reader: &mut Reader<'_>, has_texts: bool) -> Result<UnitDefinition, CatalogueDecodeError> {
    let mut unit = UnitDefinition {
        slug: reader.text()?,
        kind: reader.text()?,
        price: i64::from_le_bytes(reader.array("price")?),
        pax: reader.u32("number")?,
        min_age: reader.option_u32()?,
        max_age: reader.option_u32()?,
        accompanied_by: reader.list(Reader::text)?,
        max_quantity: reader.option_u32()?,
        requires: reader.option(Reader::text)?,
        id_required: reader.flag()?,
        ..Default::default()
    };
    if has_texts {
        unit.name = reader.option(Reader::text)?;
        unit.texts = read_texts(reader)?;
    }
    Ok(unit)
}

fn read_bundle(reader: &mut Reader<'_>) -> Result<BundleDefinition, CatalogueDecodeError> {
    Ok(BundleDefinition {
        slug: reader.text()?,
        name: reader.text()?,
        legs: reader.list(|reader| Ok((reader.text()?, reader.text()?)))?,
        currency: reader.text()?,
        units: reader.list(|reader| {
            Ok(BundleUnitDefinition {
                slug: reader.text()?,
                price: i64::from_le_bytes(reader.array("price")?),
                units: reader.list(Reader::text)?,
                shares: reader.list(|reader| Ok(i64::from_le_bytes(reader.array("price")?)))?,
            })
        })?,
        ..Default::default()
    })
}

fn read_texts(reader: &mut Reader<'_>) -> Result<Texts, CatalogueDecodeError> {
    Ok(Texts {
        description: reader.text()?,
        translations: reader.list(|reader| {
            Ok(Translation {
                language: reader.text()?,
                name: reader.option(Reader::text)?,
                description: reader.option(Reader::text)?,
            })
        })?,
    })
}

/// A position in the input. Every read either advances it or fails.
struct Reader<'a> {
    bytes: &'a [u8],
    at: usize,
}

impl Reader<'_> {
    fn take(&mut self, count: usize, field: &'static str) -> Result<&[u8], CatalogueDecodeError> {
        let rest = self.bytes.get(self.at..).unwrap_or_default();
        let taken = rest.get(..count).ok_or(CatalogueDecodeError::Truncated {
            at: self.bytes.len(),
            field,
        })?;
        self.at += count;
        Ok(taken)
    }

    fn array<const N: usize>(&mut self, field: &'static str) -> Result<[u8; N], CatalogueDecodeError> {
        let mut array = [0; N];
        array.copy_from_slice(self.take(N, field)?);
        Ok(array)
    }

    fn invalid(&self, field: &'static str) -> CatalogueDecodeError {
        CatalogueDecodeError::Invalid { at: self.at, field }
    }

    fn u8(&mut self, field: &'static str) -> Result<u8, CatalogueDecodeError> {
        self.array::<1>(field).map(|[byte]| byte)
    }

    fn u32(&mut self, field: &'static str) -> Result<u32, CatalogueDecodeError> {
        self.array(field).map(u32::from_le_bytes)
    }

    fn flag(&mut self) -> Result<bool, CatalogueDecodeError> {
        match self.u8("flag")? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(self.invalid("flag")),
        }
    }

    fn text(&mut self) -> Result<String, CatalogueDecodeError> {
        let length = self.u32("text")? as usize;
        let text = str::from_utf8(self.take(length, "text")?).map(str::to_owned);
        text.map_err(|_| self.invalid("text"))
    }

    /// Grows the list while reading items, so that a wrong count in the input allocates nothing.
    fn list<T>(
        &mut self,
        read: impl Fn(&mut Self) -> Result<T, CatalogueDecodeError>,
    ) -> Result<Vec<T>, CatalogueDecodeError> {
        let count = self.u32("list")?;
        (0..count).map(|_| read(self)).collect()
    }

    fn option<T>(
        &mut self,
        read: impl Fn(&mut Self) -> Result<T, CatalogueDecodeError>,
    ) -> Result<Option<T>, CatalogueDecodeError> {
        if self.flag()? { read(self).map(Some) } else { Ok(None) }
    }

    fn option_u32(&mut self) -> Result<Option<u32>, CatalogueDecodeError> {
        self.option(|reader| reader.u32("number"))
    }
}

#[cfg(test)]
#[path = "encoding_tests.rs"]
pub(crate) mod tests;
