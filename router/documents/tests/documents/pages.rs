//! Where things are on the pages.

use rotunda_documents::{Document, Paper, PrintedLine, TaxSum, render};
use rotunda_languages::LANGUAGES;

use crate::samples::{credit_note, filled_with, invoice};
use crate::{A4, MM, assert_tidy, find, language, printed, rows};

#[test]
fn no_text_covers_another_or_a_margin_in_any_language() {
    for tag in LANGUAGES.iter().map(|language| language.tag) {
        for document in [
            invoice(tag, 30),
            invoice("ar", 5),
            credit_note(tag),
            Document::default(),
        ] {
            let lines = printed(&document, tag);
            assert_tidy(&lines, A4);
            // The sender's line above the address is always small.
            let lines: Vec<_> = lines
                .iter()
                .filter(|line| !(55.0 * MM..61.0 * MM).contains(&line.baseline))
                .collect();
            let shrunk = lines
                .iter()
                .find(|line| ![7.5, 8.5, 9.0, 9.5, 10.0, 12.0, 19.0, 22.0].contains(&line.size));
            assert!(shrunk.is_none(), "an ordinary text does not fit in {tag}: {shrunk:?}");
        }
    }
}

#[test]
fn long_invoice_repeats_its_head_and_numbers_its_pages() {
    let mut document = invoice("en", 90);
    for (index, line) in document.lines.iter_mut().enumerate() {
        line.name = format!("Item {index}");
    }
    let lines = printed(&document, "en");
    let pages = lines.iter().map(|line| line.page + 1).max().unwrap();
    assert!((4..=6).contains(&pages), "{pages} pages");
    for page in 0..pages {
        let own: Vec<_> = lines.iter().filter(|line| line.page == page).cloned().collect();
        find(&own, &format!("Page {} of {pages}", page + 1));
        find(&own, "Museum of Tides");
        find(&own, if page == 0 { "Invoice" } else { "Invoice TIDES-000042" });
        if let Some(first) = own.iter().find(|line| line.text.starts_with("Item ")) {
            assert!(find(&own, "Description").baseline < first.baseline);
        }
    }
    let rows = rows(&lines);
    let items: Vec<_> = rows
        .iter()
        .filter_map(|row| row.strip_prefix("Item ")?.split(' ').next())
        .collect();
    assert_eq!(items, (0..90).map(|index| index.to_string()).collect::<Vec<_>>());
}

#[test]
fn total_and_notes_are_never_alone_on_a_page() {
    for (paper, size) in [(Paper::A4, A4), (Paper::Letter, (612.0, 792.0))] {
        for count in 5..=35 {
            let mut document = Document {
                paper,
                ..invoice("en", count)
            };
            document.lines[count - 1].name = "Last".to_owned();
            let lines = printed(&document, "en");
            assert_tidy(&lines, size);
            assert_eq!(
                find(&lines, "Last").page,
                find(&lines, "Paid online").page,
                "{count} lines"
            );
            let last = lines.iter().map(|line| line.page).max().unwrap();
            assert_eq!(find(&lines, "Tax summary").page, last, "{count} lines");
        }
    }
}

#[test]
fn only_sender_and_recipient_show_in_the_window_of_an_envelope() {
    let lines = printed(&invoice("de", 1), "de");
    let shows = |line: &&PrintedLine| line.left < 105.0 * MM && (45.0 * MM..90.0 * MM).contains(&line.baseline);
    let window: Vec<_> = lines.iter().filter(shows).cloned().collect();
    assert!(window.iter().all(|line| line.right < 105.0 * MM));
    let expected = [
        "Stiftung Textilgeschichte Niederrhein · Färberstraße 12 · 47798 Krefeld",
        "Gesamtschule am Stadtpark",
        "Frau Müller-Lüdenscheidt",
        "Parkallee 3",
        "40210 Düsseldorf",
    ];
    assert_eq!(rows(&window), expected);
}

#[test]
fn long_texts_are_wrapped_and_lose_nothing() {
    for text in ["Ж".repeat(500), "Жук Жаба ".repeat(55), "Ж\n".repeat(250)] {
        for tag in ["en", "ar"] {
            let lines = printed(&filled_with(&text), tag);
            assert_tidy(&lines, A4);
            let letters = |text: &str| text.matches('Ж').count();
            let found: usize = lines.iter().map(|line| letters(&line.text)).sum();
            assert!(found >= 18 * letters(&text), "{found} letters");
        }
        let mut document = invoice("en", 1);
        document.lines[0].name.clone_from(&text);
        let found: String = printed(&document, "en").into_iter().map(|line| line.text).collect();
        assert_eq!(found.matches('Ж').count(), text.matches('Ж').count());
    }
}

#[test]
fn words_stay_whole_if_they_fit() {
    let mut document = invoice("en", 1);
    document.lines[0].name = "Жираф ".repeat(30);
    let lines = printed(&document, "en");
    let name: Vec<_> = lines.iter().filter(|line| line.text.contains('Ж')).collect();
    assert!(name.len() > 2 && name.iter().all(|line| line.text.split(' ').all(|word| word == "Жираф")));
}

#[test]
fn extreme_numbers_stay_in_their_columns() {
    for amount in [i64::MAX, i64::MIN] {
        let mut document = invoice("ar", 5);
        for line in &mut document.lines {
            (line.quantity, line.unit_price, line.discount, line.total) = (u32::MAX, amount, amount, amount);
        }
        let sum = TaxSum {
            rate: u32::MAX,
            net: amount,
            tax: amount,
        };
        (document.total, document.taxes, document.payments) = (amount, vec![sum; 60], vec![document.payments[0]; 60]);
        for tag in ["de", "ar"] {
            assert_tidy(&printed(&document, tag), A4);
            render(&document, language(tag)).unwrap();
        }
    }
}
