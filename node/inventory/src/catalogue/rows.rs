//! The rows of a venue: its names and its definition.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{GoodKind, ProductDefinition, VenueDefinition};
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::Rules;
use rotunda_booking::goods;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::money::Payable;

use crate::keys::Key;
use crate::rows::{ReadRows, RowsError};
use crate::values::{Row, damaged, read_row};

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
        self.names
            .get(usize::from(number))
            .map_or_else(|| crate::terms::reserved_name(number), String::as_str)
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
    /// Whether the venue or any product has terms of refund or change.
    pub(crate) has_terms: bool,
    /// Number of each product's name, in order of the definition.
    pub(crate) product_numbers: Vec<u16>,
    /// Number of each unit's name, by product.
    pub(crate) unit_numbers: Vec<Vec<u16>>,
    /// For each good, the numbers of its kind's name ([`goods::ledger_name`]) and of its id.
    pub(crate) good_numbers: Vec<(u16, u16)>,
    /// The same for each id of a booking fee.
    pub(crate) fee_numbers: BTreeMap<String, (u16, u16)>,
    /// Whether a product, unit or good has a limit of [`crate::limits`].
    pub(crate) has_limits: bool,
}

impl Catalogue {
    /// The amounts of the venue's currency that can be paid. Rules before version 4 take every amount.
    pub(crate) fn payable(&self, rules: Rules) -> Payable {
        if rules >= Rules::V4 {
            return Payable::of(&self.row.currency);
        }
        let (minimum, step, coin) = (1, 1, 1);
        Payable { minimum, step, coin }
    }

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
        let mut fee_numbers = BTreeMap::new();
        for fee in definition.products.iter().flat_map(|product| &product.fees) {
            let group = number_of(goods::ledger_name(GoodKind::Fee))?;
            fee_numbers.insert(fee.slug.clone(), (group, number_of(&fee.slug)?));
        }
        let new_names: Vec<String> = new_names.into_iter().map(str::to_owned).collect();
        row.names.extend(new_names);
        let mut terms = definition
            .products
            .iter()
            .map(|product| &product.terms)
            .chain(Some(&definition.terms));
        let has_terms = terms.any(|terms| terms.refund.is_some() || terms.change.is_some());
        let is_limited = |product: &ProductDefinition| {
            product.offer != Default::default()
                || product
                    .units
                    .iter()
                    .any(|unit| unit.rules.channels != Default::default())
        };
        let has_limits = definition.products.iter().any(is_limited)
            || definition
                .goods
                .iter()
                .any(|good| good.stock.is_some() || good.dates != Default::default());
        Some(Self {
            row,
            definition,
            has_terms,
            product_numbers,
            unit_numbers,
            good_numbers,
            fee_numbers,
            has_limits,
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

/// Reads a venue's catalogue.
pub(crate) fn read_catalogue(rows: &dyn ReadRows, venue: VenueNo) -> Result<Option<Catalogue>, RowsError> {
    let Some(row) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let key = <CatalogueRow as Row>::key(venue);
    let missing = || damaged(&key, "the venue has no catalogue".to_owned());
    let definition = read_row::<CatalogueRow>(rows, venue)?.ok_or_else(missing)?;
    let catalogue = Catalogue::new(row, definition.0);
    catalogue
        .map(Some)
        .ok_or_else(|| damaged(&key, "the venue has more names than can be numbered".to_owned()))
}
