//! Addresses, headers and the MIME structure of a message.

use std::fmt::Write as _;
use std::time::{Duration, UNIX_EPOCH};

use lettre::address::Envelope;
use lettre::message::header::{ContentType, HeaderName, HeaderValue};
use lettre::message::{Attachment, Mailbox, MessageBuilder, MultiPart, SinglePart};
use lettre::{Address, Message};
use rotunda_booking::relay::FeedEvent;
use rotunda_languages::calendar;

use crate::ComposeError;
use crate::calendar_files::CalendarFile;

/// Maximum number of characters of a subject or a name. Even without a space, it then fits into a line of 998 bytes.
const MAX_HEADER_TEXT: usize = 200;

/// The last second of the year 9999. lettre panics at later dates.
const LAST_DATE: u64 = 253_402_300_799;

/// An address for SMTP.
pub(crate) fn address(text: &str) -> Option<Address> {
    let parsed = rotunda_contacts::address::Address::parse(text).ok()?;
    Address::new(parsed.name, parsed.domain).ok()
}

/// An address, with or without a name: `Visitor Desk <visit@museum.example>`.
pub(crate) fn mailbox(text: &str) -> Option<Mailbox> {
    let text = text.trim();
    let Some((name, rest)) = text.strip_suffix('>').and_then(|text| text.split_once('<')) else {
        return Some(Mailbox::new(None, address(text)?));
    };
    Some(named(name.trim().trim_matches('"'), address(rest)?))
}

fn named(name: &str, address: Address) -> Mailbox {
    let name = Some(header_text(name)).filter(|name| !name.is_empty());
    let mailbox = Mailbox::new(name, address.clone());
    // lettre parses the sender again when it builds a message. A name must not prevent the mail.
    if mailbox.to_string().parse::<Mailbox>().is_ok() {
        mailbox
    } else {
        Mailbox::new(None, address)
    }
}

/// A text on one line, without marks that reorder it, and without anything that a mail program would decode as an
/// encoded word (RFC 2047).
pub(crate) fn header_text(text: &str) -> String {
    let text = text.replace(|c| matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'), "");
    let words = text.split(|c: char| c.is_control() || matches!(c, ' ' | '\u{2028}' | '\u{2029}'));
    let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    line.replace("=?", "= ?").chars().take(MAX_HEADER_TEXT).collect()
}

/// The `Message-ID` of an event's mail, without its angle brackets: `museums.lisbon-tides.17@museum.example`. A mail
/// that is sent twice has the same one.
pub(crate) fn id(event_id: &str, from: &Address) -> String {
    let mut id = String::new();
    for byte in event_id.bytes() {
        match byte {
            b':' => id.push('.'),
            b'-' | b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' => id.push(byte.into()),
            // Not `=` or `%`, which a `cid:` URL would have to escape.
            _ => write!(id, "_{byte:02x}").unwrap_or_default(),
        }
    }
    format!("{id}@{}", from.domain())
}

/// The headers that all messages have.
pub(crate) struct Head<'a> {
    pub(crate) event: &'a FeedEvent,
    /// See [`id`].
    pub(crate) id: &'a str,
    pub(crate) from: &'a Address,
    pub(crate) from_name: &'a str,
    pub(crate) to: &'a str,
    pub(crate) subject: &'a str,
    pub(crate) language: &'a str,
}

impl Head<'_> {
    pub(crate) fn builder(&self) -> Result<MessageBuilder, ComposeError> {
        let to = address(self.to).ok_or(ComposeError::Recipient)?;
        let envelope = Envelope::new(Some(self.from.clone()), vec![to.clone()]).map_err(ComposeError::internal)?;
        let seconds = u64::try_from(self.event.view.at.0 / 1_000).unwrap_or(0).min(LAST_DATE);
        let header = |name, value: &str| HeaderValue::new(HeaderName::new_from_ascii_str(name), value.to_owned());
        Ok(Message::builder()
            .envelope(envelope)
            .message_id(Some(format!("<{}>", self.id)))
            .date(UNIX_EPOCH + Duration::from_secs(seconds))
            .from(named(self.from_name, self.from.clone()))
            .to(Mailbox::new(None, to))
            .subject(self.subject)
            // Both prevent out-of-office replies: the first by RFC 3834, the second in Exchange.
            .raw_header(header("Auto-Submitted", "auto-generated"))
            .raw_header(header("X-Auto-Response-Suppress", "OOF, AutoReply"))
            .raw_header(header("Content-Language", self.language)))
    }
}

/// The image of a QR code.
pub(crate) struct Image<'a> {
    /// The `cid:` URL by which the HTML refers to it.
    pub(crate) url: &'a str,
    pub(crate) png: Vec<u8>,
}

/// `mixed(alternative(text, related(html, images)), calendars)`, without the levels that would have only one part.
pub(crate) fn body(
    text: String,
    html: String,
    images: Vec<Image<'_>>,
    calendars: Vec<CalendarFile>,
) -> Result<MultiPart, ComposeError> {
    let media_type = |text: &str| ContentType::parse(text).map_err(ComposeError::internal);
    let (body, html) = (
        MultiPart::alternative().singlepart(SinglePart::plain(text)),
        SinglePart::html(html),
    );
    let body = if images.is_empty() {
        body.singlepart(html)
    } else {
        let mut related = MultiPart::related().singlepart(html);
        // RFC 2387 requires the type of the first part, which lettre leaves out.
        let typed = format!(
            "multipart/related; boundary=\"{}\"; type=\"text/html\"",
            related.boundary()
        );
        related.headers_mut().set(media_type(&typed)?);
        for (number, Image { url, png }) in (1..).zip(images) {
            let id = url.trim_start_matches("cid:").to_owned();
            let image = Attachment::new_inline_with_name(id, format!("ticket-{number}.png"));
            related = related.singlepart(image.body(png, media_type("image/png")?));
        }
        body.multipart(related)
    };
    if calendars.is_empty() {
        return Ok(body);
    }
    let mut mixed = MultiPart::mixed().multipart(body);
    for CalendarFile { name, method, text } in calendars {
        let media_type = media_type(&format!("{}; method={}", calendar::MEDIA_TYPE, method.name()))?;
        mixed = mixed.singlepart(Attachment::new(name).body(text.into_bytes(), media_type));
    }
    Ok(mixed)
}
