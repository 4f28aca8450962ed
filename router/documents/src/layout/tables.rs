//! The tables of a document: its lines, the total with its payments, and the sums of each tax rate.

use super::{BODY, FINE, GUTTER, HAIRLINE, Layout, SMALL, tint};
use crate::sheets::{Column, Role, Structure, height};
use crate::text::{Block, Style};
use crate::{Line, Method};

/// Above and below the text of a row.
const PADDING: f32 = 4.5;
/// The padding in the tables of sums.
const NARROW_PADDING: f32 = 2.5;
/// The columns of numbers leave at least this to the first one.
const MIN_FIRST_COLUMN: f32 = 130.0;
/// The width of the total and its payments.
const TOTAL_WIDTH: f32 = 260.0;
const NUMBER: Style = BODY.tabular();

/// A row that is not on a page yet. Each cell has blocks below each other.
#[derive(Clone)]
struct Row {
    cells: Vec<(Column, Vec<Block>)>,
    padding: f32,
}

impl Row {
    fn height(&self) -> f32 {
        self.cells.iter().map(|(_, blocks)| height(blocks)).fold(0.0, f32::max) + 2.0 * self.padding
    }
}

impl Layout<'_> {
    /// A first column for words, and then columns that are as wide as their heads and numbers need.
    fn columns(&mut self, heads: &[String], numbers: &[Vec<String>], style: Style, least: f32) -> Vec<Column> {
        let mut widths = Vec::new();
        for (index, head) in heads.iter().skip(1).enumerate() {
            let mut texts: Vec<_> = numbers.iter().map(|row| &row[index]).collect();
            texts.sort_unstable();
            texts.dedup();
            let head = self.setter.measure(head, FINE.bold()).max(least);
            let widest = texts.iter().map(|text| self.setter.measure(text, style));
            widths.push(widest.fold(head, f32::max));
        }
        let gutters = widths.len() as f32 * GUTTER;
        let wanted: f32 = widths.iter().sum();
        let granted = wanted.min(self.body.width - MIN_FIRST_COLUMN - gutters);
        let mut start = self.body.width - granted - gutters;
        let mut columns = vec![Column::new(0.0, start)];
        for width in widths.iter().map(|width| width * granted / wanted) {
            columns.push(Column::new(start + GUTTER, width).at_end());
            start += GUTTER + width;
        }
        columns
    }

    /// A row with one line of text in each cell.
    fn row(&mut self, columns: &[Column], texts: &[String], style: Style, padding: f32) -> Row {
        let cell = |(&column, text): (&Column, &String)| (column, vec![self.set(text, style, column, 1)]);
        Row {
            cells: columns.iter().zip(texts).map(cell).collect(),
            padding,
        }
    }

    /// Places a row, whose first cell and other cells have these roles.
    fn place(&mut self, row: Row, first: Role, others: Role) -> Structure {
        let top = self.top + row.padding;
        self.top += row.height();
        let cells = row.cells.into_iter().enumerate().map(|(index, (column, blocks))| {
            let role = if index == 0 { first } else { others };
            Structure::Group(role, self.sheets.stack(blocks, column, top))
        });
        Structure::Group(Role::Row, cells.collect())
    }

    fn place_head(&mut self, head: &Row) -> Structure {
        let head = self.place(head.clone(), Role::ColumnHead, Role::ColumnHead);
        self.sheets.fill(self.body, self.top - 0.4, 0.8, self.accent);
        head
    }

    /// Places a table, and repeats its head on each page. The last row shares its page with `reserve` points below it.
    fn table(&mut self, head: &Row, rows: Vec<Row>, reserve: f32) {
        let count = rows.len();
        let needed = |index: usize, row: &Row| row.height() + if index + 1 == count { reserve } else { 0.0 };
        self.make_room(head.height() + rows.first().map_or(reserve, |row| needed(0, row)));
        let mut placed = vec![self.place_head(head)];
        for (index, row) in rows.into_iter().enumerate() {
            if index > 0 && self.make_room(needed(index, &row)) {
                self.place_head(head);
            }
            placed.push(self.place(row, Role::RowHead, Role::Cell));
            self.sheets.fill(self.body, self.top - 0.25, 0.5, HAIRLINE);
        }
        self.sheets.structure.push(Structure::Group(Role::Table, placed));
    }

    /// The total is never alone on a page: the last line goes with it.
    pub(super) fn lines_and_total(&mut self) {
        let (lines, words) = (&self.document.lines, self.words);
        let has_discounts = lines.iter().any(|line| line.discount != 0);
        let mut heads = vec!["document-description", "document-quantity"];
        let shows_net = self.document.shows_net_prices;
        heads.extend(shows_net.then_some("document-net-unit-price"));
        heads.push("document-unit-price");
        heads.extend(has_discounts.then_some("document-discount"));
        heads.extend(["document-tax", "document-amount"]);
        let heads: Vec<_> = heads.into_iter().map(|id| words.text(id)).collect();
        let numbers = |line: &Line| {
            let mut numbers = vec![line.quantity.to_string()];
            numbers.extend(shows_net.then(|| words.money(line.net(line.unit_price))));
            numbers.push(words.money(line.unit_price));
            numbers.extend(has_discounts.then(|| match line.discount {
                0 => String::new(),
                discount => words.money(discount.saturating_neg()),
            }));
            numbers.extend([words.rate(line.tax_rate), words.money(line.total)]);
            numbers
        };
        let numbers: Vec<_> = lines.iter().map(numbers).collect();

        let columns = self.columns(&heads, &numbers, NUMBER, 0.0);
        let head = self.row(&columns, &heads, FINE.bold(), 4.0);
        let mut rows = Vec::new();
        for (line, numbers) in lines.iter().zip(&numbers) {
            let mut row = self.row(&columns[1..], numbers, NUMBER, PADDING);
            let description = vec![
                self.set(&line.name, BODY, columns[0], 10),
                self.set(&words.detail(line), SMALL, columns[0], 10),
            ];
            row.cells.insert(0, (columns[0], description));
            rows.push(row);
        }

        let area = Column::new(self.body.width - TOTAL_WIDTH, TOTAL_WIDTH);
        let sums = self.total_and_payments(area);
        self.table(&head, rows, 8.0 + sums.iter().take(6).map(Row::height).sum::<f32>());
        self.top += 8.0;
        let mut placed = Vec::new();
        for (index, row) in sums.into_iter().enumerate() {
            self.make_room(row.height());
            if index == 0 {
                // The background reaches into the margin, so that the total lines up with the amounts.
                let background = Column::new(area.start - 8.0, area.width + 16.0);
                self.sheets
                    .fill(background, self.top, row.height() - 3.0, tint(self.accent));
            }
            placed.push(self.place(row, Role::RowHead, Role::Cell));
        }
        self.sheets.structure.push(Structure::Group(Role::Table, placed));
    }

    fn total_and_payments(&mut self, area: Column) -> Vec<Row> {
        let (document, words) = (self.document, self.words);
        let style = Style::new(12.0, self.accent).bold();
        let total = words.money(document.total);
        let width = self.setter.measure(&total, style.tabular()).clamp(70.0, 130.0);
        let label = Column::new(area.start, area.width - width - GUTTER);
        let amount = Column::new(area.start + area.width - width, width).at_end();

        let mut sums = vec![(words.total(), total, style, 8.0)];
        for payment in &document.payments {
            let style = match payment.method {
                Method::Owed => BODY.bold(),
                _ => Style { size: 9.0, ..SMALL },
            };
            sums.push((words.payment(payment.method), words.money(payment.amount), style, 1.5));
        }
        let row = |(name, sum, style, padding): (String, String, Style, f32)| Row {
            cells: vec![
                (label, vec![self.set(&name, style, label, 2)]),
                (amount, vec![self.set(&sum, style.tabular(), amount, 1)]),
            ],
            padding,
        };
        sums.into_iter().map(row).collect()
    }

    /// The table stays in one piece, and shares its page with `reserve` points below it.
    pub(super) fn taxes(&mut self, reserve: f32) {
        let (document, words) = (self.document, self.words);
        // The name, net amount and tax of each row.
        let mut sums = Vec::new();
        for sum in &document.taxes {
            sums.push((self.language.percent(sum.rate), sum.net, Some(sum.tax)));
        }
        let outside = document.lines.iter().filter(|line| line.tax_rate.is_none());
        if let Some(amount) = outside.map(|line| line.total).reduce(i64::saturating_add) {
            sums.push((words.text("document-outside-tax"), amount, None));
        }
        let rates = sums.len();
        match rates {
            0 => return,
            1 => {}
            _ => {
                let net = sums.iter().map(|sum| sum.1).fold(0, i64::saturating_add);
                let tax = sums.iter().filter_map(|sum| sum.2).fold(0, i64::saturating_add);
                sums.push((words.text("total"), net, Some(tax)));
            }
        }
        let numbers = sums.iter().map(|&(_, net, tax)| {
            let gross = words.money(net.saturating_add(tax.unwrap_or(0)));
            vec![
                words.money(net),
                tax.map_or_else(|| words.rate(None), |tax| words.money(tax)),
                gross,
            ]
        });
        let numbers: Vec<_> = numbers.collect();

        let heads = ["document-tax-rate", "document-net", "document-tax", "document-gross"].map(|id| words.text(id));
        let plain = Style { size: 8.5, ..BODY };
        let columns = self.columns(&heads, &numbers, plain.tabular().bold(), 64.0);
        let head = self.row(&columns, &heads, FINE.bold(), 4.0);
        let mut rows = Vec::new();
        for (index, ((name, ..), numbers)) in sums.iter().zip(&numbers).enumerate() {
            let style = if index == rates { plain.bold() } else { plain };
            let mut row = self.row(&columns[1..], numbers, style.tabular(), NARROW_PADDING);
            row.cells
                .insert(0, (columns[0], vec![self.set(name, style, columns[0], 2)]));
            rows.push(row);
        }

        let heading = self.set(&words.text("document-taxes"), BODY.bold(), self.body, 1);
        self.top += 14.0;
        // Only a table with more rates than any country has is split.
        let together: f32 = rows.iter().take(8).map(Row::height).sum();
        self.make_room(heading.height() + head.height() + together + reserve + 1.0);
        let top = self.top;
        self.top += heading.height();
        let heading = self.sheets.text(heading, self.body, top);
        self.sheets.structure.push(heading.inside(Role::Heading));
        self.table(&head, rows, reserve);
    }
}
