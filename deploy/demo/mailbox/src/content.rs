//! Decodes a mail for the pages and for JSON: headers, text, HTML and attachments. Nothing here escapes or cleans the
//! content; `pages` and `routes` treat all of it as untrusted.

use mail_parser::{Address, Message, MessageParser, MessagePart, MimeHeaders as _};
use serde::Serialize;

use crate::store::Mail;

/// Makes a browser open the links of a mail in a new tab, instead of in the mail's frame.
const LINK_TARGET: &str = r#"<base target="_blank">"#;

/// What the list shows of a mail.
#[derive(Default, Serialize)]
pub(crate) struct Summary {
    pub(crate) id: u64,
    /// The path of the mail's page.
    pub(crate) url: String,
    /// RFC 3339, in UTC.
    pub(crate) received_at: String,
    /// From the envelope, as are `recipients`.
    pub(crate) sender: String,
    pub(crate) recipients: Vec<String>,
    /// The header `From`.
    pub(crate) from: String,
    pub(crate) subject: String,
    /// In bytes.
    pub(crate) size: usize,
}

/// A whole mail.
#[derive(Serialize)]
pub(crate) struct Content {
    #[serde(flatten)]
    pub(crate) summary: Summary,
    pub(crate) reply_to: Option<String>,
    /// Names and values in the mail's order; unfolded, but not decoded.
    pub(crate) headers: Vec<(String, String)>,
    pub(crate) text: Option<String>,
    pub(crate) html: Option<String>,
    /// Also the images inside the HTML.
    pub(crate) attachments: Vec<Attachment>,
}

/// A file in a mail.
#[derive(Serialize)]
pub(crate) struct Attachment {
    pub(crate) name: String,
    pub(crate) media_type: String,
    /// In bytes, after decoding.
    pub(crate) size: usize,
    /// The name by which the HTML refers to it, after `cid:`.
    pub(crate) content_id: Option<String>,
    /// The path that returns the file.
    pub(crate) url: String,
}

impl Summary {
    /// Decodes the headers only.
    pub(crate) fn of(mail: &Mail) -> Self {
        let message = MessageParser::default().parse_headers(&mail.raw);
        let message = message.as_ref().filter(|message| !message.parts.is_empty());
        Self {
            id: mail.id,
            url: format!("/mails/{}", mail.id),
            received_at: format!("{:.3}", mail.received_at),
            sender: mail.sender.clone(),
            recipients: mail.recipients.clone(),
            from: message
                .and_then(Message::from)
                .map_or_else(|| mail.sender.clone(), addresses),
            subject: message.and_then(Message::subject).unwrap_or_default().to_owned(),
            size: mail.raw.len(),
        }
    }
}

impl Content {
    /// Decodes a mail. One that cannot be decoded has only its summary.
    pub(crate) fn of(mail: &Mail) -> Self {
        let mut content = Self {
            summary: Summary::of(mail),
            reply_to: None,
            headers: Vec::new(),
            text: None,
            html: None,
            attachments: Vec::new(),
        };
        let Some(message) = parse(mail) else { return content };
        let unfolded = |value: &str| value.split_ascii_whitespace().collect::<Vec<_>>().join(" ");
        let owned = |part: &MessagePart<'_>| part.text_contents().map(str::to_owned);
        content.reply_to = message.reply_to().map(addresses);
        content.headers = message
            .headers_raw()
            .map(|(name, value)| (name.to_owned(), unfolded(value)))
            .collect();
        // If a mail has only one of the two forms, the parser lists that one as both.
        content.text = message.text_bodies().find(|part| !part.is_text_html()).and_then(owned);
        content.html = message.html_bodies().find(|part| part.is_text_html()).and_then(owned);
        content.attachments = (0..)
            .zip(message.attachments())
            .map(|(index, part)| Attachment::of(mail, index, part))
            .collect();
        content
    }

    /// The HTML for the frame: `cid:` addresses lead to the attachments, and links open in a new tab.
    pub(crate) fn framed_html(&self) -> Option<String> {
        let html = self.html.as_deref()?;
        // An element before the doctype would switch the browser to quirks mode.
        let start = html.trim_start_matches(|c: char| c.is_whitespace() || c == '\u{feff}');
        let has_doctype = start
            .get(..9)
            .is_some_and(|word| word.eq_ignore_ascii_case("<!doctype"));
        let (doctype, mut rest) = match start.find('>') {
            Some(end) if has_doctype => start.split_at(end + 1),
            _ => ("", html),
        };
        let mut framed = format!("{doctype}{LINK_TARGET}");
        while let Some((before, after)) = rest.split_once("cid:") {
            framed.push_str(before);
            let mut attachments = self
                .attachments
                .iter()
                .filter(|_| before.ends_with(['"', '\'', '=', '(']));
            let (url, remainder) = attachments
                .find_map(|attachment| Some((attachment.url.as_str(), attachment.strip_id(after)?)))
                .unwrap_or(("cid:", after));
            framed.push_str(url);
            rest = remainder;
        }
        framed.push_str(rest);
        Some(framed)
    }
}

impl Attachment {
    fn of(mail: &Mail, index: u32, part: &MessagePart<'_>) -> Self {
        let media_type = part.content_type().map_or_else(
            || "text/plain".to_owned(),
            |media| format!("{}/{}", media.ctype(), media.subtype().unwrap_or_default()).to_ascii_lowercase(),
        );
        Self {
            name: part
                .attachment_name()
                .filter(|name| !name.trim().is_empty())
                .map_or_else(|| format!("attachment-{}", index + 1), str::to_owned),
            media_type,
            size: part.contents().len(),
            content_id: part.content_id().map(str::to_owned),
            url: format!("/mails/{}/attachments/{index}", mail.id),
        }
    }

    /// Returns an attachment of a mail, with its bytes.
    pub(crate) fn read(mail: &Mail, index: u32) -> Option<(Self, Vec<u8>)> {
        let message = parse(mail)?;
        let part = message.attachment(index)?;
        Some((Self::of(mail, index, part), part.contents().to_vec()))
    }

    /// If `html` begins with the whole content id, returns the rest.
    fn strip_id<'a>(&self, html: &'a str) -> Option<&'a str> {
        let rest = html.strip_prefix(self.content_id.as_deref()?)?;
        rest.starts_with(['"', '\'', ')', '>', ' ', '\t', '\r', '\n'])
            .then_some(rest)
    }
}

fn parse(mail: &Mail) -> Option<Message<'_>> {
    let message = MessageParser::default().parse(&mail.raw);
    message.filter(|message| !message.parts.is_empty())
}

/// Formats a header such as `From`: `Museum of Tides <tickets@museum.example>`.
fn addresses(header: &Address<'_>) -> String {
    let each = header.iter().map(|one| match (one.name(), one.address()) {
        (Some(name), Some(address)) => format!("{name} <{address}>"),
        (name, address) => name.or(address).unwrap_or_default().to_owned(),
    });
    each.collect::<Vec<_>>().join(", ")
}
