//! What version 10 of the encoding appends: the rules of dates, sales, terms, questions, passes and doors. Values have
//! their `Wire` layouts. Those that extend the items of an earlier list come in its order, without a count.

use super::{CatalogueDecodeError, Reader};
use crate::catalogue::{BundleDefinition, GoodKind, VenueDefinition};
use crate::codec::CodecError;
use crate::codec::wire::{self, Writer};

/// The first byte of the appended part.
const LAYOUT: u8 = 2;

/// Runs `$action` for each appended setting of `$venue`, in the stored order. `$setting` is a reference to it, which is
/// mutable if the last argument is `mut`.
macro_rules! for_each_setting {
    ($venue:ident, |$setting:ident| $action:expr $(, $mutable:tt)?) => {
        macro_rules! visit {
            ($place:expr) => {{
                let $setting = &$($mutable)? $place;
                $action;
            }};
        }
        for opening in &$($mutable)? $venue.opening {
            visit!(opening.dates);
        }
        visit!($venue.special_days);
        visit!($venue.closed_dates);
        visit!($venue.terms);
        for product in &$($mutable)? $venue.products {
            visit!(product.schedule);
            visit!(product.offer);
            visit!(product.fees);
            visit!(product.terms);
            visit!(product.form);
            visit!(product.doors);
            for unit in &$($mutable)? product.units {
                visit!(unit.rules);
            }
            for rule in &$($mutable)? product.pricing.rules {
                visit!(rule.dates);
                visit!(rule.units);
                visit!(rule.prices);
                visit!(rule.channels);
                visit!(rule.min_quantity);
            }
        }
        for good in &$($mutable)? $venue.goods {
            visit!(good.stock);
            visit!(good.dates);
            visit!(good.pass);
        }
        for bundle in &$($mutable)? $venue.checkout.bundles {
            visit!(bundle.within_days);
            visit!(bundle.dates);
        }
    };
}

impl VenueDefinition {
    /// Whether the definition has anything that needs version 10 of the encoding, and so version 4 of the rules.
    #[must_use]
    pub fn has_museum_rules(&self) -> bool {
        fn is_set<T: Default + PartialEq>(setting: &T) -> bool {
            *setting != T::default()
        }
        let repeats_venue =
            |bundle: &BundleDefinition| bundle.legs.iter().any(|leg| bundle.has_several_legs_at(&leg.0));
        let mut has_any = self.checkout.bundles.iter().any(repeats_venue)
            || self.goods.iter().any(|good| good.kind == GoodKind::Pass);
        for_each_setting!(self, |setting| has_any |= is_set(setting));
        has_any
    }
}

pub(super) fn put_museum_rules(venue: &VenueDefinition, out: &mut Vec<u8>) {
    let mut writer = Writer::versioned(LAYOUT, 256);
    for_each_setting!(venue, |setting| writer.put(setting));
    out.extend(writer.finish());
}

/// Adds the settings to `venue`, whose lists have been read.
pub(super) fn read_museum_rules(
    reader: &mut Reader<'_>,
    venue: &mut VenueDefinition,
) -> Result<(), CatalogueDecodeError> {
    let rest = reader.bytes.get(reader.at..).unwrap_or_default();
    let unread = read(rest, venue).map_err(|_| reader.invalid("rule"))?;
    reader.at += rest.len() - unread;
    Ok(())
}

/// Returns the number of bytes that follow.
fn read(bytes: &[u8], venue: &mut VenueDefinition) -> Result<usize, CodecError> {
    let mut reader = wire::Reader::versioned(LAYOUT, bytes)?;
    for_each_setting!(venue, |setting| *setting = reader.take()?, mut);
    Ok(reader.remaining())
}
