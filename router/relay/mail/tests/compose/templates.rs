//! Templates of venues: their choice, their mistakes and their limits.

use rotunda_booking::relay::MailTemplate;
use rotunda_mail::sample::{self, NOW};
use rotunda_mail::{Kind, built_in, preview, template_name, validate};

use crate::support::{english, receive, sold, tides};

fn template(name: &str, part: &str, source: &str) -> MailTemplate {
    let of = |wanted| (part == wanted).then(|| source.to_owned());
    MailTemplate {
        name: name.to_owned(),
        subject: of("subject"),
        text: of("text"),
        html: of("html"),
        reply_to: of("reply_to"),
    }
}

fn refusal(part: &str, source: &str) -> String {
    validate(&template("all/all", part, source)).unwrap_err()[0].to_string()
}

#[test]
fn built_in_sources_are_valid_templates_that_give_the_same_mail() {
    assert_eq!(validate(&built_in()), Ok(()));
    let (own, default) = (receive(&sold(), "en", &[built_in()]), english(&sold()));
    assert_eq!(
        (own.subject, own.text, own.html),
        (default.subject, default.text, default.html)
    );
}

#[test]
fn museum_adds_a_note_and_keeps_the_rest() {
    let note = "{% block note %}Lockers at {{ museum.name ~ ' <3' }}{% endblock %}";
    let own = MailTemplate {
        text: Some(format!("{{% extends \"default.txt\" %}}{note}")),
        reply_to: Some("Visitor Desk <desk@museum.example>".to_owned()),
        ..template(
            "confirmation/all",
            "html",
            &format!("{{% extends 'default.html' %}}\r\n{note}"),
        )
    };
    assert_eq!(validate(&own), Ok(()));
    let mail = receive(&sold(), "en", &[own]);
    assert!(
        mail.html.contains("Lockers at Museum of Tides &lt;3")
            && mail.text.contains("\nLockers at Museum of Tides <3\n")
    );
    assert!(
        mail.raw
            .contains("Reply-To: \"Visitor Desk\" <desk@museum.example>\r\n")
    );
    assert_eq!(mail.images.len(), 3);
}

#[test]
fn examples_in_the_manual_are_valid() {
    let manual = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/mail.md")).unwrap();
    let examples: Vec<_> = manual
        .split("```jinja\n")
        .skip(1)
        .map(|rest| rest.split("```").next().unwrap())
        .collect();
    assert!(!examples.is_empty());
    for source in examples {
        let part = if source.contains("default.html") {
            "html"
        } else {
            "text"
        };
        assert_eq!(validate(&template("all/all", part, source)), Ok(()));
    }
}

#[test]
fn each_part_comes_from_the_most_specific_template_that_has_it() {
    let names = ["all/all", "all/de", "confirmation/all", "confirmation/de"];
    let mut templates = vec![
        template("reminder/de", "subject", "wrong"),
        template("confirmation/fr", "subject", "wrong"),
    ];
    for name in names {
        templates.push(template(name, "subject", name));
        assert_eq!(receive(&sold(), "de", &templates).subject, name);
    }
    templates[2].text = Some("General {{ order_url }}".to_owned());
    let mail = receive(&sold(), "de", &templates);
    assert!(mail.subject == "confirmation/de" && mail.text.starts_with("General https://") && mail.images.len() == 3);
}

#[test]
fn template_that_fails_for_a_real_order_is_replaced_and_reported_without_the_order() {
    let source = "Hello\n{% if museum.id == 'lisbon-tides' %}{% extends order_url %}{% endif %}{{ order_url }}";
    let own = template("all/all", "html", source);
    assert_eq!(validate(&own), Ok(()));
    let mail = receive(&sold(), "en", &[own]);
    assert_eq!(mail.html, english(&sold()).html);
    assert_eq!(
        (mail.errors.len(), mail.errors[0].part, mail.errors[0].line),
        (1, "html", Some(2))
    );
    assert!(!mail.errors[0].problem.contains("/order/"), "{}", mail.errors[0]);
}

#[test]
fn mistakes_name_their_part_line_and_remedy() {
    for (part, source, expected) in [
        (
            "subject",
            "{{ refrence }}",
            &["subject, line 1", "refrence", "docs/mail.md"][..],
        ),
        (
            "html",
            "{% extends 'default.html' %}\n{% block note %}\n{{ museum.nam }}{% endblock %}",
            &["html, line 3", "nam"],
        ),
        (
            "text",
            "{{ order_url }}\n{% if kind == 'refund' and language == 'ja' %}{{ x }}{% endif %}",
            &["text, line 2"],
        ),
        ("text", "a\n\n{% if visits %}", &["line 3", "syntax error"]),
        ("text", "a\n{{ title }", &["line 2", "end with }}"]),
        ("text", "{{ “a” }}", &["straight quotes"]),
        ("html", "{{ title|safe }}", &["safe", "upper"]),
        ("html", "{% extends 'base.html' %}", &["extend \"default.html\""]),
        (
            "html",
            "{% block note %}Forgot to extend{% endblock %}",
            &["no tickets", "{% extends \"default.html\" %}"],
        ),
        ("subject", " ", &["empty"]),
        (
            "reply_to",
            "desk@museum.example\r\nBcc: eve@example.org",
            &["reply_to: write one address"],
        ),
    ] {
        let refusal = refusal(part, source);
        assert!(
            expected.iter().all(|words| refusal.contains(words)),
            "{source}: {refusal}"
        );
    }
}

#[test]
fn names_have_a_known_kind_and_language() {
    assert_eq!(template_name("Confirmation", " DE").unwrap(), "confirmation/de");
    assert!(
        template_name("receipt", "de")
            .unwrap_err()
            .problem
            .contains("confirmation, change")
    );
    assert!(template_name("all", "pt-BR").unwrap_err().problem.contains("en, de"));
    assert_eq!(
        validate(&template("confirmation", "subject", "a")).unwrap_err()[0].part,
        "name"
    );
}

#[test]
fn subject_is_one_short_line() {
    let own = template("all/all", "subject", &format!("A\r\nBcc: {}", "x".repeat(2_000)));
    assert_eq!(
        receive(&sold(), "en", &[own]).subject,
        format!("A Bcc: {}", "x".repeat(193))
    );
}

/// On a small stack, as a margin for the threads of routers and relays.
#[test]
fn templates_cannot_exhaust_memory_stack_or_time() {
    let nested = |open: &str, inner: &str, close: &str, depth| open.repeat(depth) + inner + &close.repeat(depth);
    let each = |inner: &str, depth| nested("{% for c in '0123456789' %}", inner, "{% endfor %}", depth);
    let cases = [
        ("{{ 'x' * 99999999 }}".to_owned(), "not available"),
        ("{% for i in range(99999) %}{% endfor %}".to_owned(), "unknown"),
        ("{{ 'x'|indent(999999999) }}".to_owned(), "unknown"),
        ("{{ '%999999999s'|format(1) }}".to_owned(), "unknown"),
        ("{% set a = title ~ title %}".to_owned(), "not available"),
        ("{% macro a() %}{{ a() }}{% endmacro %}".to_owned(), "not available"),
        ("{% include 'own.txt' %}".to_owned(), "not available"),
        ("{% extends 'own.txt' %}".to_owned(), "cycle"),
        ("{% block a %}{{ self.a() }}{% endblock %}".to_owned(), "not available"),
        (
            "{% for a in visits recursive %}{{ loop(visits) }}{% endfor %}".to_owned(),
            "not available",
        ),
        ("{% for a in [[visits, visits]] %}{% endfor %}".to_owned(), "can follow"),
        ("{% for a in (visits, visits) %}{% endfor %}".to_owned(), "can follow"),
        (format!("{{{{ {}1 }}}}", "not ".repeat(10_000)), "too long"),
        (format!("{{{{ title{} }}}}", "|upper".repeat(7_000)), "too long"),
        (format!("{{{{ {} }}}}", nested("(", "1", ")", 20)), "nested"),
        (
            format!("{{% if a %}}{}{{% endif %}}", "{% elif a %}".repeat(3_000)),
            "nested",
        ),
        (nested("{% if title %}", "", "{% endif %}", 1_000), "nested"),
        (each("", 20), "too much work"),
        (each(&"x".repeat(40_000), 3), "too much work"),
        (each(&"x".repeat(10_000), 1), "longer than 80 KiB"),
        (
            nested(
                "{% for title in (title ~ title ~ title ~ title, 1) %}",
                "",
                "{% endfor %}",
                24,
            ),
            "too much work",
        ),
        (
            nested(
                "{% if title %}",
                &format!("{{{{ (((({}x)))) }}}}", "not ".repeat(50)),
                "{% endif %}",
                24,
            ),
            "undefined",
        ),
        ("x".repeat(50_000), "longer than 48 KiB"),
    ];
    let check = move || {
        for (source, expected) in cases {
            let refusal = refusal("text", &source);
            assert!(refusal.contains(expected), "{source:.80}: {refusal}");
        }
    };
    std::thread::Builder::new()
        .stack_size(1 << 20)
        .spawn(check)
        .unwrap()
        .join()
        .unwrap();
}

#[test]
fn preview_shows_each_kind_with_embedded_images() {
    let mut free = tides();
    free.products[0].units.iter_mut().for_each(|unit| unit.price = 0);
    for venue in [tides(), free, sample::venue()] {
        for kind in Kind::ALL {
            let shown = preview(&venue, &[], kind, "en", NOW).unwrap();
            let images = if matches!(kind, Kind::Cancellation | Kind::Refund) {
                0
            } else {
                3
            };
            assert_eq!(shown.html.matches("src=\"data:image/png;base64,iVBOR").count(), images);
            assert!(shown.subject.contains(&venue.name) && !shown.html.contains("cid:"));
        }
    }
    let broken = [template("all/all", "text", "{{ x }}")];
    assert_eq!(
        preview(&tides(), &broken, Kind::Refund, "en", NOW).unwrap_err()[0].part,
        "text"
    );
}
