//! Puts a mail together.

use lettre::{Address, Message};
use rotunda_booking::relay::{FeedEvent, Subscription};
use url::Url;

use crate::message::{self, Head, Image};
use crate::news::{News, Occasion};
use crate::templates::Renderer;
use crate::variables::{Variables, Writer};
use crate::{Input, Kind, TemplateError, calendar_files, notice, qr};

/// A mail that is ready to be sent.
pub struct Mail {
    /// The message, with its envelope.
    pub message: Message,
    /// Its kind.
    pub kind: Kind,
    /// The venue's templates that failed, for the log. The built-in ones were used instead.
    pub template_errors: Vec<TemplateError>,
}

/// Why there is no mail, although one is due.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ComposeError {
    /// No mail can be sent to the address, so a retry is useless.
    #[error("the recipient's address is not valid for SMTP")]
    Recipient,
    /// The order and its bookings do not fit together, or a change of the order is under way. Read them again later.
    #[error("{0}")]
    Inconsistent(&'static str),
    /// A bug in this crate.
    #[error("cannot compose the mail: {0}")]
    Internal(String),
}

/// A mistake in the settings of a [`Composer`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{problem}")]
pub struct SettingError {
    /// `from` or `shop_url`.
    pub setting: &'static str,
    /// What is wrong, and what to write instead.
    pub problem: String,
}

/// Composes mail. One is enough for a process: it is `Sync`, and caches compiled templates.
pub struct Composer {
    from: Address,
    /// Without a slash at its end.
    shop_url: String,
    renderer: Renderer,
}

impl ComposeError {
    pub(crate) fn internal(error: impl std::fmt::Display) -> Self {
        Self::Internal(error.to_string())
    }
}

impl Composer {
    /// `from` is the sender's address, and `shop_url` the address of the shop, such as `https://tickets.example`.
    ///
    /// # Errors
    /// If one of them is not valid.
    pub fn new(from: &str, shop_url: &str) -> Result<Self, SettingError> {
        let from = message::address(from).ok_or_else(|| SettingError {
            setting: "from",
            problem:
                "write one address without a name, such as tickets@museum.example; each mail has its museum's name"
                    .to_owned(),
        })?;
        let is_plain = |url: &Url| {
            let has_extras = url.query().is_some() || url.fragment().is_some() || url.password().is_some();
            // HTML would escape these signs, and links could then not be found in it.
            let has_signs = url.as_str().contains(['&', '\'', '"']);
            matches!(url.scheme(), "http" | "https") && url.username().is_empty() && !has_extras && !has_signs
        };
        let shop_url = Url::parse(shop_url).ok().filter(is_plain).ok_or_else(|| SettingError {
            setting: "shop_url",
            problem: "write the address at which visitors reach the routers, such as https://tickets.museum.example"
                .to_owned(),
        })?;
        Ok(Self {
            from,
            shop_url: shop_url.as_str().trim_end_matches('/').to_owned(),
            renderer: Renderer::default(),
        })
    }

    /// The mail for an event; `None` if there is nothing to send, because the event is out of date.
    ///
    /// # Errors
    /// See [`ComposeError`].
    pub fn compose(&self, input: &Input<'_>) -> Result<Option<Mail>, ComposeError> {
        let Some(news) = News::of(input)? else {
            return Ok(None);
        };
        let (id, writer) = (message::id(input.event_id, &self.from), writer(input, &news));
        let variables = Variables::new(input, &news, &writer, &self.shop_url, &id);
        let rendered = self.renderer.render(input.templates, &variables)?;
        let head = Head {
            event: input.event,
            id: &id,
            from: &self.from,
            from_name: &variables.museum.name,
            to: input.to,
            subject: &rendered.subject,
            language: variables.language,
        };
        let mut builder = head.builder()?;
        if let Some(reply_to) = rendered.reply_to {
            builder = builder.reply_to(reply_to);
        }
        let images = images(&variables, &rendered.html)?;
        let body = message::body(
            rendered.text,
            rendered.html,
            images,
            calendar_files::of(input, &news, &writer, self.from.as_ref()),
        )?;
        Ok(Some(Mail {
            message: builder.multipart(body).map_err(ComposeError::internal)?,
            kind: news.kind(),
            template_errors: rendered.errors,
        }))
    }

    /// The notice to staff for an event `SubscriptionDisabled`; `None` if staff have enabled or disabled the
    /// subscription since.
    ///
    /// # Errors
    /// See [`ComposeError`].
    pub fn disabled_notice(
        &self,
        event: &FeedEvent,
        event_id: &str,
        subscription: &Subscription,
        to: &str,
    ) -> Result<Option<Message>, ComposeError> {
        let Some((subject, text)) = notice::disabled(subscription) else {
            return Ok(None);
        };
        let head = Head {
            event,
            id: &message::id(event_id, &self.from),
            from: &self.from,
            from_name: "Rotunda",
            to,
            subject: &subject,
            language: "en",
        };
        let message = head.builder()?.singlepart(lettre::message::SinglePart::plain(text));
        message.map(Some).map_err(ComposeError::internal)
    }
}

/// A mail comes from the event's venue: the order's home, or the museum that reminds of a visit.
pub(crate) fn writer<'a>(input: &Input<'a>, news: &News<'_>) -> Writer<'a> {
    let leg = if news.occasion == Occasion::Reminder {
        news.leg
    } else {
        0
    };
    Writer::new(input.language, input.legs[leg].venue)
}

/// The codes that the HTML shows.
pub(crate) fn images<'a>(variables: &'a Variables, html: &str) -> Result<Vec<Image<'a>>, ComposeError> {
    let shown = variables.tickets().filter(|ticket| html.contains(&ticket.image));
    let images = shown.filter_map(|ticket| {
        let png = qr::png(ticket.code.as_ref()?).map_err(ComposeError::internal);
        Some(png.map(|png| Image {
            url: &ticket.image,
            png,
        }))
    });
    images.collect()
}
