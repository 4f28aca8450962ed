//! The rows of a venue: its names, its definition, and its counters.

use std::collections::BTreeMap;

use crate::catalogue::{ProductDefinition, VenueDefinition};
use crate::codec::wire::Wire;
use crate::goods;
use crate::ids::VenueNo;
use crate::keys::Key;
use crate::state::Row;
use crate::time::{ServiceDay, Timestamp};

/// The venue's id, currency and names, which are needed to show its bookings.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct VenueRow {
    /// Venue id.
    pub(crate) slug: String,
    /// Currency, as an ISO 4217 code.
    pub(crate) currency: String,
    /// Revision of the current definition.
    pub(crate) revision: u64,
    /// Ids of all products, units and goods that the venue ever had. Other rows store indexes into this list, so it
    /// only grows.
    pub(crate) names: Vec<String>,
}

impl VenueRow {
    /// The name with this number.
    pub(crate) fn name(&self, number: u16) -> &str {
        self.names.get(usize::from(number)).map_or("", String::as_str)
    }
}

impl Row for VenueRow {
    type Id = VenueNo;

    fn key(id: VenueNo) -> Key {
        Key::venue_row(id)
    }
}

/// The current definition.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct CatalogueRow(pub(crate) VenueDefinition);

impl Row for CatalogueRow {
    type Id = VenueNo;

    fn key(id: VenueNo) -> Key {
        Key::catalogue(id)
    }
}

/// A venue's names and definition, with the numbers of all names.
#[derive(Clone, Debug)]
pub(crate) struct Catalogue {
    pub(crate) row: VenueRow,
    pub(crate) definition: VenueDefinition,
    /// Number of each product's name, in order of the definition.
    pub(crate) product_numbers: Vec<u16>,
    /// Number of each unit's name, by product.
    pub(crate) unit_numbers: Vec<Vec<u16>>,
    /// For each good, the numbers of its kind's name ([`goods::ledger_name`]) and of its id.
    pub(crate) good_numbers: Vec<(u16, u16)>,
}

impl Catalogue {
    /// Combines the rows, and assigns numbers to new names. `None` if there are more names than numbers.
    pub(crate) fn new(mut row: VenueRow, definition: VenueDefinition) -> Option<Self> {
        // A map, because a large museum has thousands of names and this runs whenever its catalogue is read.
        let mut numbers: BTreeMap<&str, u16> = BTreeMap::new();
        for (number, name) in (0..=u16::MAX).zip(&row.names) {
            numbers.entry(name).or_insert(number);
        }
        let mut new_names: Vec<&str> = Vec::new();
        let mut number_of = |name| {
            if let Some(number) = numbers.get(name) {
                return Some(*number);
            }
            let number = u16::try_from(row.names.len() + new_names.len()).ok()?;
            new_names.push(name);
            numbers.insert(name, number);
            Some(number)
        };
        let mut product_numbers = Vec::with_capacity(definition.products.len());
        let mut unit_numbers = Vec::with_capacity(definition.products.len());
        for product in &definition.products {
            product_numbers.push(number_of(&product.slug)?);
            let units: Option<Vec<u16>> = product.units.iter().map(|unit| number_of(&unit.slug)).collect();
            unit_numbers.push(units?);
        }
        let mut good_numbers = Vec::with_capacity(definition.goods.len());
        for good in &definition.goods {
            good_numbers.push((number_of(goods::ledger_name(good.kind))?, number_of(&good.slug)?));
        }
        let new_names: Vec<String> = new_names.into_iter().map(str::to_owned).collect();
        row.names.extend(new_names);
        Some(Self {
            row,
            definition,
            product_numbers,
            unit_numbers,
            good_numbers,
        })
    }

    /// Index of a product in the definition.
    pub(crate) fn product(&self, slug: &str) -> Option<usize> {
        self.definition.products.iter().position(|product| product.slug == slug)
    }

    /// The product with this number, unless the catalogue no longer contains it.
    pub(crate) fn product_of(&self, number: u16) -> Option<&ProductDefinition> {
        let position = self.product_numbers.iter().position(|known| *known == number)?;
        self.definition.products.get(position)
    }

    /// The present tax rate of the product with this number, in basis points; the venue's if the product is gone.
    pub(crate) fn tax_rate(&self, product: u16) -> u32 {
        let venue = &self.definition;
        self.product_of(product)
            .map_or(venue.tax_basis_points, |product| product.tax_rate(venue))
    }

    /// Index of a unit in the product at index `product`.
    pub(crate) fn unit(&self, product: usize, slug: &str) -> Option<usize> {
        self.definition.products[product]
            .units
            .iter()
            .position(|unit| unit.slug == slug)
    }
}

/// The next numbers that a venue assigns, and the progress of its maintenance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Counters {
    /// Sequence number of the next record.
    pub(crate) next_seq: u64,
    /// Serial of the next ticket.
    pub(crate) next_serial: u64,
    /// Number of the next journal line.
    pub(crate) next_journal: u64,
    /// Digest of the newest journal line; zeros before the first.
    pub(crate) journal_hash: [u8; 32],
    /// Number of the next event in the outbox.
    pub(crate) next_event: u64,
    /// Number of bookings ever made.
    pub(crate) bookings: u64,
    /// The idempotency keys of records below this sequence number are on disk; those of all later records are in
    /// memory.
    pub(crate) window_from: u64,
    /// Number of keys in memory.
    pub(crate) window_keys: u64,
    /// Number of keys on disk.
    pub(crate) spilled_keys: u64,
    /// Number of times that keys were written to disk.
    pub(crate) spills: u64,
    /// No hold has an earlier deadline. Searches for due holds start here, to skip the tombstones of deleted rows with
    /// earlier deadlines.
    pub(crate) expired_through: Timestamp,
    /// Number of the next line in the audit log.
    pub(crate) next_audit: u64,
}

impl Default for Counters {
    fn default() -> Self {
        Self {
            next_seq: 1,
            next_serial: 1,
            next_journal: 1,
            journal_hash: [0; 32],
            next_event: 1,
            bookings: 0,
            window_from: 1,
            window_keys: 0,
            spilled_keys: 0,
            spills: 0,
            expired_through: Timestamp(i64::MIN),
            next_audit: 1,
        }
    }
}

impl Row for Counters {
    type Id = VenueNo;

    fn key(id: VenueNo) -> Key {
        Key::counters(id)
    }
}

/// The last service day for which a product's slots are planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct PlanRow {
    /// Revision of the catalogue from which the slots were planned. If the catalogue has another revision, the plan is
    /// obsolete.
    pub(crate) revision: u64,
    /// Last planned service day.
    pub(crate) through: ServiceDay,
}

impl Row for PlanRow {
    type Id = (VenueNo, u16);

    fn key((venue, product): (VenueNo, u16)) -> Key {
        Key::plan(venue, product)
    }
}
