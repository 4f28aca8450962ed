//! What version 10 of the encoding appends: seasons, special days, the products' schedules, and the dates, units and
//! prices of price rules. Values have their `Wire` layouts. Those that extend the items of an earlier list come in
//! its order, without a count.

use super::{CatalogueDecodeError, Reader};
use crate::catalogue::{PriceRule, Schedule, VenueDefinition};
use crate::codec::CodecError;
use crate::codec::wire::{self, Writer};

/// The first byte of the appended part.
const LAYOUT: u8 = 1;

impl VenueDefinition {
    /// Whether the definition has anything that this version of the encoding appends. That needs version 4 of the
    /// rules.
    #[must_use]
    pub fn has_dated_settings(&self) -> bool {
        let is_new = |rule: &PriceRule| !rule.dates.0.is_empty() || !rule.units.is_empty() || !rule.prices.is_empty();
        let mut products = self.products.iter();
        self.opening.iter().any(|opening| !opening.dates.0.is_empty())
            || !self.special_days.is_empty()
            || !self.closed_dates.0.is_empty()
            || products
                .any(|product| product.schedule != Schedule::default() || product.pricing.rules.iter().any(is_new))
    }
}

pub(super) fn put_dated_settings(venue: &VenueDefinition, out: &mut Vec<u8>) {
    let mut writer = Writer::versioned(LAYOUT, 256);
    for opening in &venue.opening {
        writer.put(&opening.dates);
    }
    writer.put(&venue.special_days);
    writer.put(&venue.closed_dates);
    for product in &venue.products {
        writer.put(&product.schedule);
        for rule in &product.pricing.rules {
            writer.put(&rule.dates);
            writer.put(&rule.units);
            writer.put(&rule.prices);
        }
    }
    out.extend(writer.finish());
}

/// Adds the settings to `venue`, whose openings, products and price rules have been read.
pub(super) fn read_dated_settings(
    reader: &mut Reader<'_>,
    venue: &mut VenueDefinition,
) -> Result<(), CatalogueDecodeError> {
    let rest = reader.bytes.get(reader.at..).unwrap_or_default();
    let unread = read(rest, venue).map_err(|_| reader.invalid("schedule"))?;
    reader.at += rest.len() - unread;
    Ok(())
}

/// Returns the number of bytes that follow.
fn read(bytes: &[u8], venue: &mut VenueDefinition) -> Result<usize, CodecError> {
    let mut reader = wire::Reader::versioned(LAYOUT, bytes)?;
    for opening in &mut venue.opening {
        opening.dates = reader.take()?;
    }
    venue.special_days = reader.take()?;
    venue.closed_dates = reader.take()?;
    for product in &mut venue.products {
        product.schedule = reader.take()?;
        for rule in &mut product.pricing.rules {
            rule.dates = reader.take()?;
            rule.units = reader.take()?;
            rule.prices = reader.take()?;
        }
    }
    Ok(reader.remaining())
}
