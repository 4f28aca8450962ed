//! Calendar files.

use jiff::Timestamp;
use rotunda_languages::LANGUAGES;
use rotunda_languages::calendar::{Calendar, Message, Method, Visit};

fn file_with(location: &str) -> String {
    let visit = Visit {
        leg: 0,
        number: 0,
        venue: "lisbon-tides",
        museum: "\"Tides\"\nEND:VEVENT",
        product: "Admission",
        location,
        start: Timestamp::UNIX_EPOCH,
        minutes: None,
        whole_day: None,
        is_cancelled: false,
    };
    let calendar = Calendar {
        reference: "TIDES-7QK2-M9",
        legs: 1,
        sequence: 0,
        stamp: Timestamp::UNIX_EPOCH,
        visits: &[visit],
        message: Some(Message {
            method: Method::Publish,
            organizer: "a?b@museum.example",
        }),
    };
    calendar.write(&LANGUAGES[0])
}

#[test]
fn text_cannot_begin_another_property() {
    let file = file_with("a,b;c\\d\r\nEND:VEVENT");
    assert!(file.contains("\r\nLOCATION:a\\,b\\;c\\\\d\\, END:VEVENT\r\n"), "{file}");
    let organizer = "\r\nORGANIZER;CN=\"'Tides' END:VEVENT\":mailto:a%3Fb@museum.example\r\n";
    assert!(file.contains(organizer), "{file}");
    assert!(
        file.contains("\r\nSUMMARY:\"Tides\"\\nEND:VEVENT: Admission\r\n"),
        "{file}"
    );
}

#[test]
fn address_of_several_lines_gets_commas() {
    let file = file_with("Hof 2,\nMühlweg 4\r\n\n 10115 Berlin\n");
    assert!(
        file.contains("\r\nLOCATION:Hof 2\\, Mühlweg 4\\, 10115 Berlin\r\n"),
        "{file}"
    );
}

#[test]
fn long_line_is_folded_between_characters() {
    let location = "紙".repeat(60);
    let file = file_with(&location);
    assert!(file.split("\r\n").all(|line| line.len() <= 75));
    assert!(file.replace("\r\n ", "").contains(&format!("LOCATION:{location}\r\n")));
}
