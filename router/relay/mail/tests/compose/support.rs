//! Two museums, and a mail as its recipient gets it.

use mail_parser::{MessageParser, MimeHeaders as _};
use rotunda_booking::catalogue::{
    Artwork, Colour, ProductDefinition, ProductKind, Texts, Theme, Translation, UnitDefinition, VenueDefinition,
};
use rotunda_booking::relay::MailTemplate;
use rotunda_mail::sample::{self, NOW, Sample};
use rotunda_mail::{ComposeError, Composer, Mail, TemplateError};

pub(crate) fn texts(names: &[(&str, &str)]) -> Texts {
    let translations = names.iter().map(|(language, name)| Translation {
        language: (*language).to_owned(),
        name: Some((*name).to_owned()),
        description: None,
    });
    Texts {
        description: String::new(),
        translations: translations.collect(),
    }
}

fn unit(id: &str, price: i64) -> UnitDefinition {
    UnitDefinition {
        slug: id.to_owned(),
        kind: id.to_uppercase(),
        price,
        pax: 1,
        ..Default::default()
    }
}

pub(crate) fn tides() -> VenueDefinition {
    let mut venue = sample::venue();
    (venue.slug, venue.name) = ("lisbon-tides".to_owned(), "Museum of Tides".to_owned());
    venue.texts = texts(&[("ar", "متحف المد والجزر"), ("de", "Gezeitenmuseum")]);
    venue.storefront.address = Some("Cais do Marégrafo 1\n1200-450 Lisboa".to_owned());
    venue.storefront.links.privacy = Some("https://museum.example/privacy?a=1&b=2".to_owned());
    venue.storefront.theme = Some(Theme {
        colour: Colour([0x0f, 0x5a, 0x78]),
        dark_colour: Colour([0x8f, 0xd0, 0xea]),
        artwork: Artwork::Pattern("tides".to_owned()),
    });
    venue.products.push(ProductDefinition {
        slug: "general".to_owned(),
        name: "General admission".to_owned(),
        texts: texts(&[("de", "Eintritt")]),
        kind: ProductKind::Timed,
        slot_minutes: 15,
        visit_minutes: 90,
        capacity: 100,
        book_ahead_days: 30,
        hold_minutes: 10,
        min_units_per_booking: 1,
        max_units_per_booking: 500,
        cutoff_minutes: 0,
        early_entry_minutes: 0,
        units: vec![unit("adult", 1_400), unit("child", 700)],
        ..Default::default()
    });
    venue
}

/// Sells day passes, and is an hour ahead of UTC.
pub(crate) fn looms() -> VenueDefinition {
    let mut venue = tides();
    (venue.slug, venue.name, venue.texts) = ("ghent-looms".to_owned(), "House of Looms".to_owned(), Texts::default());
    (venue.city, venue.time_zone) = ("Ghent".to_owned(), "Europe/Brussels".to_owned());
    (venue.storefront.address, venue.storefront.theme) = (None, None);
    (venue.products[0].kind, venue.products[0].visit_minutes) = (ProductKind::Day, 0);
    venue
}

/// Two adults and a child at one museum.
pub(crate) fn sold() -> Sample {
    Sample::sold(&[&tides()], 2, NOW)
}

/// An adult and a child at two museums.
pub(crate) fn pass() -> Sample {
    Sample::sold(&[&tides(), &looms()], 1, NOW)
}

pub(crate) fn composer() -> Composer {
    Composer::new("tickets@museum.example", "https://tickets.museum.example/").unwrap()
}

pub(crate) fn compose(
    sample: &Sample,
    language: &str,
    templates: &[MailTemplate],
) -> Result<Option<Mail>, ComposeError> {
    composer().compose(&sample.input(&sample.legs(), language, templates))
}

/// A parsed mail. Text and HTML have LF at the ends of their lines.
pub(crate) struct Received {
    pub(crate) raw: String,
    pub(crate) sender: String,
    pub(crate) subject: String,
    pub(crate) text: String,
    pub(crate) html: String,
    /// With their Content-IDs.
    pub(crate) images: Vec<(String, Vec<u8>)>,
    pub(crate) calendars: Vec<String>,
    pub(crate) errors: Vec<TemplateError>,
}

pub(crate) fn receive(sample: &Sample, language: &str, templates: &[MailTemplate]) -> Received {
    let mail = compose(sample, language, templates).unwrap().unwrap();
    let raw = String::from_utf8(mail.message.formatted()).unwrap();
    let parsed = MessageParser::default().parse(raw.as_bytes()).unwrap();
    let images = parsed
        .parts
        .iter()
        .filter_map(|part| Some((part.content_id()?.to_owned(), part.contents().to_vec())));
    let calendars = parsed
        .parts
        .iter()
        .filter(|part| part.is_content_type("text", "calendar"));
    let calendars = calendars.map(|part| {
        let file = String::from_utf8(part.contents().to_vec()).unwrap();
        let method = part.content_type().unwrap().attribute("method").unwrap();
        assert!(file.contains(&format!("\r\nMETHOD:{method}\r\n")), "{file}");
        file
    });
    Received {
        sender: parsed
            .from()
            .unwrap()
            .first()
            .unwrap()
            .name()
            .unwrap_or_default()
            .to_owned(),
        subject: parsed.subject().unwrap().to_owned(),
        text: parsed.body_text(0).unwrap().replace("\r\n", "\n"),
        html: parsed.body_html(0).unwrap().replace("\r\n", "\n"),
        images: images.collect(),
        calendars: calendars.collect(),
        errors: mail.template_errors,
        raw: raw.clone(),
    }
}

pub(crate) fn english(sample: &Sample) -> Received {
    receive(sample, "en", &[])
}
