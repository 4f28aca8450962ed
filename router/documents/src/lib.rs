//! Renders invoices and credit notes as PDF and as XRechnung, in every language of the shop. The router calls
//! [`render`] or [`xrechnung()`] with what the cluster has stored; this crate knows nothing of bookings, and reads no
//! file and no clock.
//!
//! `wording` says what is printed, `text` turns it into glyphs, `layout` places those on `sheets`, and `pdf` writes the
//! file.

mod fonts;
mod layout;
mod model;
mod pdf;
mod place;
mod printable;
mod sheets;
mod text;
mod wording;
mod xrechnung;

use rotunda_languages::Language;

pub use self::model::{Corrected, Document, Kind, Line, Method, Paper, Payment, Recipient, Revision, Seller, TaxSum};
pub use self::place::Place;
pub use self::printable::unprintable;
pub use self::xrechnung::{Missing, xrechnung};

/// A fault of this crate or its fonts. No text in a document causes one.
#[derive(Debug, thiserror::Error)]
#[error("the document could not be written as PDF: {0}")]
pub struct RenderError(String);

/// The document as a PDF/A file. The same input gives the same bytes. This computes for milliseconds, so async code
/// calls it on a blocking thread.
///
/// A character that no font has is printed as `□`, and control characters are left out.
///
/// # Errors
///
/// See [`RenderError`].
pub fn render(document: &Document, language: &Language) -> Result<Vec<u8>, RenderError> {
    pdf::write(&layout::lay_out(document, language), document, language)
}

/// A line of text on a page. Lengths are in points, from the top left corner.
#[derive(Clone, Debug)]
pub struct PrintedLine {
    /// The page, from 0.
    pub page: usize,
    /// The characters in reading order.
    pub text: String,
    /// The pieces that have one font and direction each, from left to right.
    pub pieces: Vec<String>,
    /// Its left end.
    pub left: f32,
    /// Its right end.
    pub right: f32,
    /// Its baseline.
    pub baseline: f32,
    /// The size of its font.
    pub size: f32,
}

/// What [`render`] prints, and where. Tests read this instead of parsing the PDF.
pub fn printed_lines(document: &Document, language: &Language) -> Vec<PrintedLine> {
    let sheets = layout::lay_out(document, language);
    let lines = sheets.texts.iter().flat_map(|text| {
        text.lines().map(|(line, left, baseline)| PrintedLine {
            page: text.page,
            text: line.text(),
            pieces: line.runs.iter().map(|run| run.text.clone()).collect(),
            left,
            right: left + line.width,
            baseline,
            size: text.block.style.size,
        })
    });
    lines.collect()
}
