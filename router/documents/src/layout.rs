//! Lays a document out as a business letter: letterhead, address, title, tables and notes, and the head and foot of
//! each page.
//!
//! Every text has a greatest height, and is set smaller if it needs more. So the parts that are never split, such as a
//! row with the total below it, always fit between the head and the foot of a page.

mod tables;

use rotunda_languages::Language;

use crate::Document;
use crate::sheets::{Column, MM, Role, Sheets, Structure, height};
use crate::text::{Block, Colour, Style, Typesetter};
use crate::wording::Wording;

const INK: Colour = [0x1c, 0x1e, 0x21];
const GREY: Colour = [0x5a, 0x5f, 0x66];
const HAIRLINE: Colour = [0xd5, 0xd8, 0xdc];
/// For a museum without a colour.
const SLATE: Colour = [0x2f, 0x3e, 0x4e];

const BODY: Style = Style::new(9.5, INK);
const SMALL: Style = Style::new(8.5, GREY);
const FINE: Style = Style::new(7.5, GREY);

/// Where the letterhead begins, and the head of further pages.
const TOP: f32 = 15.0 * MM;
/// Below the foot.
const BOTTOM_MARGIN: f32 = 12.0 * MM;
/// The address is seen through the window of a DL or C6/5 envelope (DIN 5008, form B), the sender's line above it.
const WINDOW_TOP: f32 = 56.0 * MM;
const ADDRESS_TOP: f32 = 62.7 * MM;
const WINDOW_BOTTOM: f32 = 90.0 * MM;
const WINDOW_WIDTH: f32 = 80.0 * MM;
/// Between columns.
const GUTTER: f32 = 16.0;
/// Between the facts below the title.
const FACT_GAP: f32 = 28.0;
/// The width of the page number, at the end of the foot.
const PAGE_NUMBER_WIDTH: f32 = 80.0;

struct Layout<'a> {
    document: &'a Document,
    language: &'a Language,
    words: Wording<'a>,
    setter: Typesetter,
    sheets: Sheets,
    body: Column,
    /// The museum's colour.
    colour: Colour,
    /// The museum's colour, dark enough for text.
    accent: Colour,
    /// Where the next part begins.
    top: f32,
    /// Where the room above the foot ends.
    bottom: f32,
}

pub(crate) fn lay_out(document: &Document, language: &Language) -> Sheets {
    let sheets = Sheets::new(document.paper, language.is_right_to_left);
    let colour = document.colour.unwrap_or(SLATE);
    let mut layout = Layout {
        document,
        language,
        words: Wording::new(document, language),
        setter: Typesetter::default(),
        body: sheets.body(),
        colour,
        accent: readable(colour),
        top: TOP,
        bottom: 0.0,
        sheets,
    };
    let foot = layout.foot();
    let foot_top = layout.sheets.height - BOTTOM_MARGIN - height(&foot).max(FINE.line_height());
    layout.bottom = foot_top - 16.0;

    layout.letterhead();
    layout.address();
    layout.title();
    layout.lines_and_total();
    let notes = layout
        .words
        .notes()
        .map(|note| layout.set(&note, SMALL, layout.body, 10));
    layout.taxes(10.0 + height(&notes));
    layout.make_room(10.0 + height(&notes));
    layout.paragraphs(notes.into(), layout.body, layout.top + 10.0);
    layout.finish_pages(&foot, foot_top);
    layout.sheets
}

/// Darkens a colour until its contrast with a tint of itself is at least 4.5 to 1, as WCAG asks of text.
fn readable(mut colour: Colour) -> Colour {
    let luminance = |colour: Colour| {
        let [red, green, blue] = colour.map(|part| (f32::from(part) / 255.0).powi(2));
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    };
    while luminance(colour) > 0.15 {
        colour = colour.map(|part| part - part.div_ceil(16));
    }
    colour
}

/// A background: much white, with a little of the colour.
fn tint(colour: Colour) -> Colour {
    colour.map(|part| 255 - (255 - part) / 12)
}

impl Layout<'_> {
    /// A text that is at most as high as `lines` of its style.
    fn set(&mut self, text: &str, style: Style, column: Column, lines: u8) -> Block {
        self.setter
            .fit(text, style, column.width, f32::from(lines) * style.line_height())
    }

    /// Places blocks below each other as paragraphs, and returns where they end.
    fn paragraphs(&mut self, blocks: Vec<Block>, column: Column, top: f32) -> f32 {
        let end = top + height(&blocks);
        let paragraphs = self.sheets.stack(blocks, column, top);
        self.sheets.structure.extend(paragraphs);
        end
    }

    /// The body in two columns, of which the second has this width and sets its text at the end.
    fn split(&self, width: f32) -> (Column, Column) {
        let start = self.body.width - width;
        (Column::new(0.0, start - GUTTER), Column::new(start, width).at_end())
    }

    fn letterhead(&mut self) {
        let (document, seller) = (self.document, &self.document.seller);
        let (first, second) = self.split(62.0 * MM);
        self.sheets.fill(self.body, TOP, 3.0, self.colour);
        let top = TOP + 16.0;

        let name = self.set(&document.museum, Style::new(19.0, self.accent).bold(), first, 3);
        let name_end = self.paragraphs(vec![name], first, top - 3.0);
        let sender = vec![
            self.set(&seller.name, Style::new(8.5, INK).bold(), second, 4),
            self.set(&seller.address, SMALL, second, 8),
            self.set(seller.email.as_deref().unwrap_or_default(), SMALL, second, 2),
            self.set(&self.words.tax_id(&seller.tax_id), SMALL, second, 3),
        ];
        self.top = self.paragraphs(sender, second, top).max(name_end) + 26.0;
    }

    fn address(&mut self) {
        let Some(recipient) = &self.document.recipient else {
            return;
        };
        let window = Column::new(0.0, WINDOW_WIDTH);
        let sender = self.words.sender();
        let style = Style::new(6.5, GREY);
        // One line in slightly smaller type looks better than a second line with one word.
        let excess = self.setter.measure(&sender, style) / window.width;
        let size = style.size / if excess < 1.15 { excess.max(1.0) } else { 1.0 };
        let sender = self.setter.fit(&sender, Style { size, ..style }, window.width, 19.0);
        // A sender's line that is too long for the window is left out, rather than set unreadably small.
        if sender.style.size > 5.0 {
            let top = WINDOW_TOP + 12.0 - sender.height();
            self.sheets.text(sender, window, top);
            self.sheets.fill(window, WINDOW_TOP + 14.0, 0.4, HAIRLINE);
        }
        let style = Style::new(10.0, INK);
        let address = vec![
            self.set(&recipient.name, style.bold(), window, 3),
            self.set(&recipient.address, style, window, 6),
        ];
        let end = self.paragraphs(address, window, ADDRESS_TOP);
        self.top = self.top.max(WINDOW_BOTTOM).max(end + 14.0);
    }

    /// The title, with number and dates below it, and the notice if the document is not a fiscal one.
    fn title(&mut self) {
        let title = self.set(&self.words.title(), Style::new(22.0, INK).bold(), self.body, 1);
        let (top, end) = (self.top, self.top + title.height());
        let title = self.sheets.text(title, self.body, top);
        self.sheets.structure.push(title.inside(Role::Title));

        self.facts(end + 4.0);

        let remarks = self.words.remarks();
        self.top += if remarks.is_empty() { 0.0 } else { 12.0 };
        for remark in remarks {
            let remark = self.set(&remark, BODY, self.body, 4);
            self.make_room(remark.height());
            self.top = self.paragraphs(vec![remark], self.body, self.top);
        }
        if self.document.needs_certified_till {
            self.top += 12.0;
            self.notice();
        }
        self.top += 16.0;
    }

    /// Labelled values side by side. Those that are too wide share the room that the others leave.
    fn facts(&mut self, top: f32) {
        let facts = self.words.facts();
        let mut measure = |text: &str, style| self.setter.measure(text, style);
        let widths = facts
            .iter()
            .map(|(label, value)| measure(label, FINE).max(measure(value, BODY.bold())));
        let widths: Vec<_> = widths.collect();
        let room = self.body.width - (facts.len() - 1) as f32 * FACT_GAP;
        let mut widest = room;
        while widths.iter().map(|width| width.min(widest)).sum::<f32>() > room {
            widest -= 2.0;
        }
        let mut start = 0.0;
        for ((label, value), width) in facts.iter().zip(widths) {
            let column = Column::new(start, width.min(widest));
            let fact = vec![
                self.set(label, FINE, column, 1),
                self.set(value, BODY.bold(), column, 2),
            ];
            self.top = self.top.max(self.paragraphs(fact, column, top));
            start += column.width + FACT_GAP;
        }
    }

    fn notice(&mut self) {
        let inside = Column::new(12.0, self.body.width - 22.0);
        let notice = self.set(&self.words.text("document-not-fiscal"), BODY, inside, 4);
        let height = notice.height() + 16.0;
        self.make_room(height);
        self.sheets.fill(self.body, self.top, height, tint(self.accent));
        self.sheets.fill(Column::new(0.0, 2.5), self.top, height, self.accent);
        self.top = self.paragraphs(vec![notice], inside, self.top + 8.0) + 8.0;
    }

    /// Begins a new page unless this one has so much room left. Returns whether it did.
    fn make_room(&mut self, height: f32) -> bool {
        if self.top + height <= self.bottom {
            return false;
        }
        self.sheets.page += 1;
        self.sheets.fill(self.body, TOP, 3.0, self.colour);
        let (first, second) = self.split(self.body.width / 2.0);
        let museum = self.set(&self.document.museum, Style::new(9.5, self.accent).bold(), first, 2);
        let title = self.set(&self.words.title_and_number(), Style::new(9.5, GREY), second, 2);
        self.top = TOP + 12.0 + museum.height().max(title.height()) + 20.0;
        self.sheets.text(museum, first, TOP + 12.0);
        self.sheets.text(title, second, TOP + 12.0);
        true
    }

    fn foot(&mut self) -> Vec<Block> {
        let seller = &self.document.seller;
        let (column, _) = self.split(PAGE_NUMBER_WIDTH);
        let register = seller.register.as_deref().unwrap_or_default();
        let entity = self.words.joined(&[&seller.name, register]);
        vec![
            self.set(&entity, FINE, column, 6),
            self.set(seller.footer.as_deref().unwrap_or_default(), FINE, column, 8),
        ]
    }

    /// Adds the feet, now that the number of pages is known. A screen reader reads the last one.
    fn finish_pages(&mut self, foot: &[Block], top: f32) {
        let pages = self.sheets.page + 1;
        let (first, second) = self.split(PAGE_NUMBER_WIDTH);
        let mut last: Vec<Structure> = Vec::new();
        for page in 0..pages {
            self.sheets.page = page;
            self.sheets.fill(self.body, top - 7.0, 0.5, HAIRLINE);
            last = self.sheets.stack(foot.to_vec(), first, top);
            let number = self.set(&self.words.page(page + 1, pages), FINE, second, 1);
            self.sheets.text(number, second, top);
        }
        self.sheets.structure.extend(last);
    }
}
