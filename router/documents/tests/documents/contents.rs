//! What a document says.

use rotunda_documents::{Document, Method, Payment, Place, Revision, unprintable};
use rotunda_languages::LANGUAGES;

use crate::samples::{credit_note, invoice};
use crate::{A4, assert_tidy, printed, rows};

#[track_caller]
fn assert_rows(document: &Document, tag: &str, expected: &[&str]) {
    let rows = rows(&printed(document, tag));
    for row in expected {
        assert!(rows.iter().any(|found| found == row), "`{row}` is not in {rows:#?}");
    }
}

fn says(document: &Document, tag: &str, text: &str) -> bool {
    rows(&printed(document, tag)).join(" ").contains(text)
}

#[test]
fn invoice_has_everything_that_an_accountant_needs() {
    let expected = [
        "Meridian Museums Trust",
        "Museum of Tides",
        "14 Harbour Quay",
        "Galway H91 X2K7",
        "Ireland",
        "accounts@museum.example",
        "Tax ID: IE 1234567T",
        "Meridian Museums Trust · 14 Harbour Quay · Galway H91 X2K7 · Ireland",
        "Łukasz Øberg Travel Ltd",
        "7 Orchard Lane",
        "Dublin D02 Y006",
        "Invoice",
        "Number | Date of issue | Booking number | Your tax ID",
        "TIDES-000042 | 28 December 2026 | TIDES-7QK2-M9 | IE 7654321W",
        "Description | Qty | Unit price | Discount | Tax | Amount",
        "General admission | 2 | €14.00 | −€2.80 | 9% | €25.20",
        "Adult · 16 January 2027, 11:15",
        "General admission | 3 | €6.00 | −€1.80 | 9% | €16.20",
        "Child · 16 January 2027, 11:15",
        "Lighthouse tour | 2 | €9.50 | 13.5% | €19.00",
        "Adult · 16 January 2027, 14:15",
        "Exhibition catalogue | 1 | €25.00 | 9% | €25.00",
        "Gift card | 1 | €50.00 | – | €50.00",
        "Total | €135.40",
        "Paid online | €135.40",
        "Tax summary",
        "Rate | Net | Tax | Gross",
        "9% | €60.92 | €5.48 | €66.40",
        "13.5% | €16.74 | €2.26 | €19.00",
        "Outside the scope of tax | €50.00 | – | €50.00",
        "Total | €127.66 | €7.74 | €135.40",
        "Prices include tax. Items without a date were supplied on the date of issue.",
        "Meridian Museums Trust · Registered charity 20012345 | Page 1 of 1",
        "Bank of the Quays · IBAN IE00 QUAY 0000 0012 3456 78",
    ];
    assert_eq!(rows(&printed(&invoice("en", 5), "en")), expected);
}

#[test]
fn credit_note_names_the_invoice_that_it_corrects() {
    let expected = [
        "Rechnungskorrektur",
        "Dieses Dokument korrigiert die Rechnung TIDES-000042 vom 28. Dezember 2026.",
        "Erstattungsbetrag | 25,20 €",
        "Erstattung auf das Zahlungsmittel | 25,20 €",
    ];
    assert_rows(&credit_note("de"), "de", &expected);
}

#[test]
fn document_without_a_certified_till_says_so_and_is_not_called_an_invoice() {
    let mut document = invoice("pt", 1);
    assert!(says(&document, "pt", "Este documento não serve de fatura."));
    assert!(!says(&document, "pt", "Fatura"));
    document.needs_certified_till = false;
    assert!(!says(&document, "pt", "não serve"));
    assert!(says(&document, "pt", "Fatura"));
}

#[test]
fn note_on_zero_tax_needs_a_rate_of_zero() {
    let mut document = invoice("en", 5);
    document.seller.tax_note = Some("Exempt as a cultural service.".to_owned());
    assert!(!says(&document, "en", "Exempt"));
    document.taxes[0].rate = 0;
    assert!(says(&document, "en", "Exempt as a cultural service."));
}

#[test]
fn column_of_discounts_needs_a_discount() {
    let mut document = invoice("en", 1);
    document.lines[0].discount = 0;
    assert_rows(&document, "en", &["Description | Qty | Unit price | Tax | Amount"]);
}

#[test]
fn amounts_have_the_digits_of_their_currency() {
    assert_rows(&invoice("ja", 1), "ja", &["合計金額 | ¥2,520"]);
    assert_rows(&invoice("ar", 1), "en", &["Total | KWD 12.600"]);
    assert_rows(&invoice("en", 90), "fr", &["Total TTC | 2 437,20 €"]);
}

#[test]
fn every_way_of_paying_has_its_own_words_in_every_language() {
    use Method::{Card, Cash, GiftCard, Offset, Online, Other, Owed};
    let payments = [Cash, Card, Online, GiftCard, Offset, Other, Owed].map(|method| Payment { method, amount: 777 });
    for language in &LANGUAGES {
        let mut found = std::collections::BTreeSet::new();
        for mut document in [invoice("en", 5), credit_note("pt")] {
            document.payments = payments.into();
            let rows = rows(&printed(&document, language.tag));
            assert!(!rows.concat().contains("document-"), "{rows:#?}");
            found.extend(
                rows.into_iter()
                    .filter(|row| row.contains("7.77") || row.contains("7,77")),
            );
        }
        // An offset is the same in both directions.
        assert_eq!(found.len(), 2 * payments.len() - 1, "{found:#?}");
    }
}

fn corrected_invoice_on_account(tag: &str) -> Document {
    let mut document = invoice(tag, 5);
    let date = jiff::civil::date(2027, 1, 27);
    (document.shows_net_prices, document.due) = (true, Some(date));
    document.revision = Some(Revision { number: 2, date });
    document.payments[0].method = Method::Owed;
    document.seller.iban = Some("DE89370400440532013000".to_owned());
    document.recipient.as_mut().unwrap().reference = Some("04011000-12345-03".to_owned());
    document
}

#[test]
fn invoice_on_account_has_net_prices_terms_and_the_buyers_reference() {
    let mut document = corrected_invoice_on_account("en");
    document.lines[2].tax_rate = Some(88_750);
    let expected = [
        "Your reference: 04011000-12345-03",
        "The amount due is payable by 27 January 2027.",
        "Please transfer it to IBAN DE89 3704 0044 0532 0130 00, quoting the number above.",
        "Description | Qty | Net price | Unit price | Discount | Tax | Amount",
        "General admission | 2 | €12.84 | €14.00 | −€2.80 | 9% | €25.20",
        "Lighthouse tour | 2 | €8.73 | €9.50 | 8.875% | €19.00",
    ];
    assert_rows(&document, "en", &expected);
    document.payments[0].method = Method::Card;
    assert!(!says(&document, "en", "transfer"));
}

#[test]
fn document_with_another_recipient_is_marked_in_every_language() {
    let document = corrected_invoice_on_account("en");
    assert_rows(&document, "en", &["Invoice (corrected)"]);
    assert!(says(&document, "en", "Correction 2 of 27 January 2027"));
    for language in &LANGUAGES {
        let lines = printed(&corrected_invoice_on_account(language.tag), language.tag);
        assert_tidy(&lines, A4);
        assert!(!rows(&lines).concat().contains("document-"));
    }
}

#[test]
fn place_is_added_to_an_address_once_and_in_the_order_of_its_country() {
    let place = |parts: [&str; 3]| {
        let [postcode, city, country] = parts.map(|part| (!part.is_empty()).then(|| part.to_owned()));
        Place {
            postcode,
            city,
            country,
        }
    };
    for (parts, lines, whole) in [
        (["10115", "Berlin", "DE"], "Hof 2", "Hof 2\n10115 Berlin\nDE"),
        (["10115", "Berlin", "DE"], "Hof 2\n10115 Berlin", "Hof 2\n10115 Berlin"),
        (["", "Berlin", ""], "Berliner Allee 1", "Berliner Allee 1\nBerlin"),
        (
            ["N1 9GU", "London", "GB"],
            "1 York Way",
            "1 York Way\nLondon N1 9GU\nGB",
        ),
        (
            ["100-0005", "千代田区", "JP"],
            "丸の内1-1",
            "100-0005 千代田区\n丸の内1-1\nJP",
        ),
        (["", "", ""], "Hof 2", "Hof 2"),
    ] {
        assert_eq!(place(parts).added_to(lines), whole);
    }
}

#[test]
fn characters_without_a_font_are_found() {
    assert_eq!(unprintable("Łukasz Ελλάδα Київ מוזיאון متحف 博物館 □\n\u{200f}"), None);
    let found = ["深圳", "A 삼성", "ไทย"].map(unprintable);
    assert_eq!(found, [Some('圳'), Some('삼'), Some('ไ')]);
}
