//! Headers, addresses, images and sizes.

use std::io::Cursor;

use qrcode::canvas::{Canvas, MaskPattern};
use qrcode::{Color, EcLevel};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::Contact;
use rotunda_booking::relay::{DisabledReason, Secrets, Subscription, SubscriptionId, Target};
use rotunda_booking::ticket_key;
use rotunda_booking::time::Timestamp;
use rotunda_mail::sample::{NOW, Sample};
use rotunda_mail::{ComposeError, Composer, Input};

use crate::support::{composer, english, receive, sold, texts, tides};

#[test]
fn headers_come_from_the_event() {
    let mail = receive(
        &Sample {
            now: NOW.plus_minutes(90),
            ..sold()
        },
        "de-AT",
        &[],
    );
    for header in [
        "Message-ID: <museums.sample.17@museum.example>",
        "Date: Thu, 14 Jan 2027 09:00:00 +0000",
        "From: Gezeitenmuseum <tickets@museum.example>",
        "To: ana@example.org",
        "Auto-Submitted: auto-generated",
        "Content-Language: de",
        "MIME-Version: 1.0",
    ] {
        assert!(mail.raw.lines().any(|line| line == header), "{header}");
    }
}

#[test]
fn buyer_gets_the_closest_language() {
    let mut venue = tides();
    venue.language = "fr".to_owned();
    venue.texts = texts(&[("en-GB", "British"), ("pt", "Marés"), ("pt-BR", "Brasileiro")]);
    let sample = Sample::sold(&[&venue], 1, NOW);
    for (tag, sender, title) in [
        ("pt-BR", "Brasileiro", "Os seus bilhetes"),
        ("pt-AO", "Marés", "Os seus bilhetes"),
        ("sv", "British", "Your tickets"),
        ("de", "Museum of Tides", "Ihre Tickets"),
        ("", "Museum of Tides", "Vos billets"),
    ] {
        let mail = receive(&sample, tag, &[]);
        assert_eq!(
            (&*mail.sender, mail.text.lines().next()),
            (sender, Some(title)),
            "{tag}"
        );
    }
}

#[test]
fn addresses_that_routers_accept_get_mail() {
    let sample = sold();
    let legs = sample.legs();
    let recipient = |to| {
        let mail = composer().compose(&Input {
            to,
            ..sample.input(&legs, "en", &[])
        })?;
        Ok(mail.unwrap().message.envelope().to()[0].to_string())
    };
    for (typed, sent) in [
        (
            "o'neill_1!#$%&*/=?^`{|}~-@sub.example.co.uk",
            "o'neill_1!#$%&*/=?^`{|}~-@sub.example.co.uk",
        ),
        ("taro..yamada.@example.jp", "\"taro..yamada.\"@example.jp"),
        ("anna@bücher.example", "anna@xn--bcher-kva.example"),
        ("jørgen@example.no", "jørgen@example.no"),
        ("用户@例子。广告", "用户@xn--fsqu00a.xn--4rr70v"),
    ] {
        assert!(rotunda_contacts::address::parse(typed).is_ok(), "{typed}");
        assert_eq!(recipient(typed), Ok(sent.to_owned()));
    }
    for wrong in [
        "",
        "ana",
        "@example.org",
        "ana@example.org\r\nBcc: eve@example.org",
        "a@b.example,c@d.example",
    ] {
        assert_eq!(recipient(wrong), Err(ComposeError::Recipient), "{wrong}");
    }
}

#[test]
fn wrong_settings_are_named() {
    let setting = |from, url| Composer::new(from, url).err().map(|error| error.setting);
    assert_eq!(setting("tickets@localhost", "http://127.0.0.1:8080"), None);
    assert_eq!(
        setting("Museum <a@museum.example>", "https://museum.example"),
        Some("from")
    );
    for url in [
        "museum.example",
        "ftp://museum.example",
        "https://museum.example/?a",
        "https://u@museum.example",
    ] {
        assert_eq!(setting("a@museum.example", url), Some("shop_url"), "{url}");
    }
}

#[test]
fn names_from_the_catalogue_stay_text() {
    let mut venue = tides();
    venue.name = "<b>Sea\" & {{ Sky }}, \\ é\r\nBcc: eve@example.org =?utf-8?q?x?=".to_owned();
    venue.products[0].name = "<script>alert(1)</script>\r\nEND:VEVENT".to_owned();
    venue.products[0].units[0].name = Some("'><img src=x>".to_owned());
    venue.storefront.address = Some("</td>".to_owned());
    let mail = english(&Sample::sold(&[&venue], 1, NOW));
    let name = "<b>Sea\" & {{ Sky }}, \\ é Bcc: eve@example.org = ?utf-8?q?x?=";
    assert_eq!(mail.sender, name);
    assert_eq!(mail.subject, format!("Your tickets: {name}, Sat 16 Jan, 11:00"));
    assert!(!mail.raw.split("\r\n\r\n").next().unwrap().contains("\nBcc"));
    for markup in ["<b>Sea", "<script", "<img src=x", "\"auto\"></td>"] {
        assert!(!mail.html.contains(markup), "{markup}");
    }
    assert!(mail.html.contains("&lt;b&gt;Sea&quot; &amp; {{ Sky }}"));
    assert_eq!(mail.calendars[0].matches("\nEND:VEVENT").count(), 1);
}

#[test]
fn images_are_the_codes_of_the_tickets() {
    let sample = sold();
    let mail = english(&sample);
    assert_eq!(mail.images.len(), 3);
    let related = mail.raw.split_once("multipart/related;").unwrap().1;
    assert!(related.split("\r\n\r\n").next().unwrap().contains("type=\"text/html\""));
    for ((id, png), payload) in mail.images.iter().zip(&sample.legs[0].payloads) {
        assert!(mail.html.contains(&format!("src=\"cid:{id}\"")));
        assert!(png.len() < 3_000, "{} bytes", png.len());
        let mut reader = png::Decoder::new(Cursor::new(png)).read_info().unwrap();
        let mut pixels = vec![0; reader.output_buffer_size().unwrap()];
        let side = reader.next_frame(&mut pixels).unwrap().line_size;
        let modules = pixels
            .chunks(side)
            .skip(4 * 8 + 7)
            .step_by(8)
            .take(side - 8)
            .flat_map(|row| &row[4..side - 4]);
        let drawn: Vec<_> = modules
            .map(|byte| if *byte == 0 { Color::Dark } else { Color::Light })
            .collect();

        let text = ticket_key::to_text(payload.as_ref().unwrap());
        let bits = qrcode::bits::encode_auto(text.as_bytes(), EcLevel::M).unwrap();
        let (version, mut canvas) = (bits.version(), Canvas::new(bits.version(), EcLevel::M));
        let (data, correction) = qrcode::ec::construct_codewords(&bits.into_bytes(), version, EcLevel::M).unwrap();
        canvas.draw_all_functional_patterns();
        canvas.draw_data(&data, &correction);
        canvas.apply_mask(MaskPattern::Checkerboard);
        assert_eq!(drawn, canvas.into_colors());
    }
}

#[test]
fn confirmation_names_the_last_day_of_a_gift_card() {
    let mut venue = tides();
    venue.time_zone = "Pacific/Chatham".to_owned();
    let mut sample = Sample::sold(&[&venue], 1, NOW).with_goods();
    for (end, sentence) in [
        ("2030-01-15T00:00:00+13:45", "including 14 January 2030."),
        ("2030-01-15T02:42:30+13:45", "including 15 January 2030, 02:42."),
    ] {
        sample.expiries[0].1 = Timestamp::parse_rfc3339(end).unwrap();
        let mail = english(&sample);
        assert!(
            mail.text.contains(sentence) && mail.html.contains(sentence),
            "{}",
            mail.text
        );
    }
    sample.expiries.clear();
    assert!(!english(&sample).text.contains("Valid up to"));
}

#[test]
fn name_stands_on_its_own_ticket_and_stays_text() {
    let mut sample = sold();
    let ticket = sample.legs[0].booking.tickets[1].id;
    sample.legs[0].names = vec![(ticket, "Zoë <i>".to_owned())];
    let mail = english(&sample);
    assert!(mail.text.contains(&format!("  Zoë <i>\n  {ticket}\n")), "{}", mail.text);
    assert_eq!(mail.html.matches("Zoë &lt;i&gt;").count(), 1);
}

#[test]
fn ticket_without_a_code_says_what_to_do() {
    let mut sample = sold();
    sample.legs[0].payloads.fill(None);
    let mail = english(&sample);
    assert!(mail.images.is_empty() && !mail.html.contains("<img") && mail.html.contains("This ticket has no code."));
}

#[test]
fn mail_of_a_large_group_stays_small() {
    let venue = tides();
    let sample = Sample::sold(&[&venue; 10], 499, NOW);
    assert!(
        english(&sample)
            .text
            .contains("This e-mail has 20 of your 5000 tickets.")
    );
    let mail = receive(&sample, "ar", &[]);
    assert_eq!(mail.images.len(), 20);
    assert!(
        mail.html.len() < 50_000 && mail.raw.len() < 160_000,
        "{} {}",
        mail.html.len(),
        mail.raw.len()
    );
    assert!(
        mail.raw.is_ascii()
            && mail
                .raw
                .split("\r\n")
                .all(|line| line.len() < 200 && !line.contains('\n'))
    );
}

#[test]
fn staff_are_told_of_a_disabled_subscription_without_its_url() {
    let sealed = Contact {
        key_number: 1,
        wrapped_key: Vec::new(),
        sealed: Vec::new(),
    };
    let mut subscription = Subscription {
        id: SubscriptionId {
            home: VenueNo(1),
            seq: 43,
        },
        revision: 2,
        target: Target {
            url: "https://books.example/hooks/secret".to_owned(),
            description: "Accounting".to_owned(),
            kinds: Vec::new(),
        },
        network: None,
        venues: Vec::new(),
        starts: Vec::new(),
        secrets: Secrets {
            current: sealed,
            previous: None,
            notify: None,
        },
        created_at: NOW,
        state_since: NOW,
        disabled: Some(DisabledReason::Gone),
    };
    let notice = |subscription: &Subscription| {
        composer()
            .disabled_notice(&sold().event, "my cluster.2:tides:9", subscription, "it@museum.example")
            .unwrap()
    };
    let raw = notice(&subscription).unwrap().formatted();
    let parsed = mail_parser::MessageParser::default().parse(&raw).unwrap();
    assert_eq!(
        parsed.subject(),
        Some("Webhooks to books.example are disabled (sub_1_2b)")
    );
    assert_eq!(parsed.message_id(), Some("my_20cluster_2e2.tides.9@museum.example"));
    let text = parsed.body_text(0).unwrap();
    assert!(text.contains("410 Gone") && text.contains("rotunda webhook replay sub_1_2b") && !text.contains("secret"));
    subscription.disabled = None;
    assert!(notice(&subscription).is_none());
}
