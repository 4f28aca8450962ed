//! Counts what a query reads, so that it can end its page after a bounded amount of work, whichever rows cause it.

use std::cell::Cell;
use std::ops::ControlFlow;

use bytes::Bytes;

use super::{ReadRows, RowsError};

/// The work for one page, which takes about a tenth of a second. The unit is a small row in a scan.
pub(crate) const PAGE_BUDGET: u64 = 65_536;

/// The work of looking up a row, in addition to reading it.
const LOOKUP: u64 = 3;

/// The work of beginning a scan: the store builds an iterator, and seeks in each level of its files.
const SEEK: u64 = 16;

/// A row counts once more for each of these bytes.
const BYTES_PER_UNIT: usize = 256;

/// Rows with a budget. Reads beyond it still succeed: the query decides where it can stop.
pub(crate) struct MeteredRows<'a> {
    rows: &'a dyn ReadRows,
    budget: u64,
    spent: Cell<u64>,
}

impl<'a> MeteredRows<'a> {
    pub(crate) const fn new(rows: &'a dyn ReadRows, budget: u64) -> Self {
        let spent = Cell::new(0);
        Self { rows, budget, spent }
    }

    /// Counts work.
    pub(crate) fn charge(&self, units: u64) {
        self.spent.update(|spent| spent.saturating_add(units));
    }

    /// Forgets the work so far. For work that each page repeats, and that could otherwise leave it no budget.
    pub(crate) fn restart(&self) {
        self.spent.set(0);
    }

    pub(crate) fn is_spent(&self) -> bool {
        self.spent.get() >= self.budget
    }

    fn charge_row(&self, value: &[u8]) {
        self.charge(1 + (value.len() / BYTES_PER_UNIT) as u64);
    }
}

impl ReadRows for MeteredRows<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowsError> {
        let value = self.rows.get(key)?;
        self.charge(LOOKUP);
        self.charge_row(value.as_deref().unwrap_or_default());
        Ok(value)
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), RowsError> {
        self.charge(SEEK);
        self.rows.scan(from, to, &mut |key, value| {
            self.charge_row(value);
            visit(key, value)
        })
    }
}
