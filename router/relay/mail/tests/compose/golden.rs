//! The words of each kind of mail. `UPDATE_GOLDEN=1` writes `golden.txt` instead of comparing with it.

use std::fmt::Write as _;

use rotunda_booking::orders::{OrderStatus, RefundPurpose, RefundState};
use rotunda_booking::query::EventKind;
use rotunda_languages::LANGUAGES;
use rotunda_mail::sample::Sample;

use crate::support::{english, pass, receive, sold};

fn cases() -> Vec<(&'static str, Sample)> {
    let cancelled = sold().cancelled(0, &[], false);
    let refunded = cancelled.clone().refunded(RefundState::Succeeded);
    let mut aborted = refunded.clone();
    aborted.order.order.state.status = OrderStatus::Aborted;
    aborted.order.order.state.refunds[0].purpose = RefundPurpose::Unused(0);
    let mut only_goods = sold().with_goods();
    let booking = &mut only_goods.legs[0].booking;
    (booking.lines, booking.tickets) = (Vec::new(), Vec::new());
    vec![
        ("confirmation", sold()),
        (
            "pass for a new address",
            pass().with_event(EventKind::OrderContactChanged, 0),
        ),
        ("dearer change", sold().moved(0, 400)),
        ("cheaper change", sold().moved(0, -400)),
        ("cancellation", cancelled.clone()),
        ("cancellation of a line", sold().cancelled(0, &[1], false)),
        ("museum of a pass cancels", pass().cancelled(0, &[], true)),
        ("refund", refunded),
        ("refund without tickets", aborted),
        ("failed refund", cancelled.refunded(RefundState::Failed)),
        ("reminder of the second museum", pass().reminded(1)),
        ("confirmation with goods", sold().with_goods()),
        ("confirmation of goods alone", only_goods),
        ("cancellation of a good", sold().with_goods().cancelled(0, &[64], false)),
        ("cancellation with goods", sold().with_goods().cancelled(0, &[], false)),
    ]
}

#[test]
fn each_kind_of_mail_has_its_golden_text() {
    let mut all = String::new();
    for (name, sample) in cases() {
        let mail = english(&sample);
        writeln!(all, "######## {name}\nFrom: {}\nSubject: {}", mail.sender, mail.subject).unwrap();
        writeln!(all, "Images: {}\n\n{}\n", mail.images.len(), mail.text.trim_end()).unwrap();
        all += &mail.calendars.concat().replace("\r\n", "\n");
    }
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/compose/golden.txt");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(path, &all).unwrap();
    }
    let golden = std::fs::read_to_string(path).unwrap();
    for (number, (line, expected)) in (1..).zip(all.lines().zip(golden.lines())) {
        assert_eq!(line, expected, "line {number} of golden.txt");
    }
    assert_eq!(all.len(), golden.len());
}

#[test]
fn each_kind_of_mail_is_translated_into_every_language() {
    for (name, sample) in cases() {
        let original = english(&sample);
        for language in &LANGUAGES[1..] {
            let (mail, case) = (
                receive(&sample, language.tag, &[]),
                format!("{name} in {}", language.tag),
            );
            // Fluent writes the id of a missing text, and the name of a missing variable.
            assert!(
                !mail.text.contains("mail-") && !mail.text.contains("{$"),
                "{case}: {}",
                mail.text
            );
            let mut sentences = original.text.lines().filter(|line| line.ends_with('.'));
            assert!(sentences.all(|sentence| !mail.text.contains(sentence)), "{case}");
            assert_ne!(mail.subject, original.subject, "{case}");
            let direction = if language.tag == "ar" { "rtl" } else { "ltr" };
            assert!(
                mail.html
                    .contains(&format!("<html lang=\"{}\" dir=\"{direction}\">", language.tag)),
                "{case}"
            );
            assert!(
                mail.text
                    .contains(&format!("/order/{}/{}\n", language.tag, sample.order.id)),
                "{case}"
            );
        }
    }
}
