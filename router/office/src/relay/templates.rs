//! Stores a venue's mail templates, and previews its mail. `rotunda_mail` validates and renders them.
//!
//! A template is a program that staff wrote. It runs on a blocking thread, and only a few run at a time. Its output is
//! returned only inside JSON, so a browser never shows it as a page of this origin.

use std::sync::Arc;

use axum::body::Bytes;
use axum::response::{IntoResponse, Response};
use http::header::RETRY_AFTER;
use http::{HeaderValue, StatusCode};
use rotunda_booking::catalogue::language;
use rotunda_booking::relay::{MAX_TEMPLATE, MailTemplate, RelayAnswer, RelayCommand, RelayQuery};
use rotunda_front::body::{self, invalid_field};
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, no_store, unknown_venue};
use rotunda_front::contacts;
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_mail::{Kind, TemplateError};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RELAYS;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{RelayState, Writer, query};

/// The parts of a template. A part that is missing comes from a more general template, or from the built-in one.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = MailTemplateParts)]
pub(crate) struct Parts {
    /// Template of the subject.
    #[serde(skip_serializing_if = "Option::is_none")]
    subject: Option<String>,
    /// Template of the plain text.
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<String>,
    /// Template of the HTML.
    #[serde(skip_serializing_if = "Option::is_none")]
    html: Option<String>,
    /// The address that replies go to.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "visit@museum.example")]
    reply_to: Option<String>,
}

/// A template of a venue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = MailTemplate)]
pub(crate) struct Template {
    /// The kind of mail, or `all`.
    #[schema(example = "confirmation")]
    kind: String,
    /// The language, or `all`.
    #[schema(example = "de")]
    language: String,
    /// Template of the subject.
    #[serde(skip_serializing_if = "Option::is_none")]
    subject: Option<String>,
    /// Template of the plain text.
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<String>,
    /// Template of the HTML.
    #[serde(skip_serializing_if = "Option::is_none")]
    html: Option<String>,
    /// The address that replies go to.
    #[serde(skip_serializing_if = "Option::is_none")]
    reply_to: Option<String>,
}

/// The templates of a venue.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = MailTemplateList)]
pub(crate) struct TemplateList {
    /// The templates, by kind and language. Empty if the venue uses only the built-in ones.
    data: Vec<Template>,
}

/// The mail to preview.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = MailPreviewRequest)]
pub(crate) struct PreviewRequest {
    /// `confirmation`, `change`, `cancellation`, `refund` or `reminder`.
    #[schema(example = "confirmation")]
    kind: String,
    /// The buyer's language, as a BCP 47 tag. Default: that of the venue.
    #[schema(example = "de")]
    language: Option<String>,
    /// Parts to use instead of the stored ones. They are not stored.
    draft: Option<Parts>,
}

/// A mail about a sample order.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = MailPreview)]
pub(crate) struct Preview {
    /// The subject.
    subject: String,
    /// The plain text.
    text: String,
    /// The HTML, with its images as `data:` URLs. It may contain anything that the template does, so show it only in a
    /// sandbox.
    html: String,
    /// The address that replies go to.
    #[serde(skip_serializing_if = "Option::is_none")]
    reply_to: Option<String>,
}

impl From<MailTemplate> for Template {
    fn from(template: MailTemplate) -> Self {
        let (kind, language) = template.name.split_once('/').unwrap_or((&template.name, "all"));
        Self {
            kind: kind.to_owned(),
            language: language.to_owned(),
            subject: template.subject,
            text: template.text,
            html: template.html,
            reply_to: template.reply_to,
        }
    }
}

impl Parts {
    /// Checks what needs no rendering. `at` is the pointer of the parts in the request.
    fn into_template(self, name: String, at: &str) -> Result<MailTemplate, Problem> {
        let reply_to = self.reply_to.as_deref().map(contacts::parse_address).transpose();
        let reply_to = reply_to.map_err(|detail| invalid_field(format!("{at}/reply_to"), detail))?;
        let template = MailTemplate {
            name,
            reply_to: reply_to.map(str::to_owned),
            subject: self.subject,
            text: self.text,
            html: self.html,
        };
        match template.size() {
            0..=MAX_TEMPLATE => Ok(template),
            size => Err(invalid_field(
                at,
                format!("the template has {size} bytes; shorten it to {MAX_TEMPLATE}, for example by linking images"),
            )),
        }
    }
}

/// Each part of a template, with its name in errors.
fn parts_of(template: &mut MailTemplate) -> [(&'static str, &mut Option<String>); 4] {
    [
        ("subject", &mut template.subject),
        ("text", &mut template.text),
        ("html", &mut template.html),
        ("reply_to", &mut template.reply_to),
    ]
}

/// List a venue's mail templates.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/mail-templates", tag = "mail",
    responses((status = 200, body = TemplateList)),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let venue = find_venue(&call, &slug)?;
    call.parameters([])?;
    let data = stored(&call, &venue).await?.into_iter().map(Template::from).collect();
    Ok(no_store(json(StatusCode::OK, &TemplateList { data })))
}

/// Get a mail template.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/mail-templates/{kind}/{language}", tag = "mail",
    params(
        ("kind" = String, Path, description = "`confirmation`, `change`, `cancellation`, `refund`, `reminder` or `all`"),
        ("language" = String, Path, description = "A language of the shop, such as `de`, or `all`"),
        ("built_in" = Option<bool>, Query, description = "Return the built-in template instead, as a start for your own"),
    ),
    responses((status = 200, body = Template)),
)]
pub(crate) async fn get(
    call: Call,
    PathParams((slug, kind, language)): PathParams<(String, String, String)>,
) -> Result<Response, Problem> {
    let (venue, name) = (find_venue(&call, &slug)?, template_name(&kind, &language)?);
    let [built_in] = call.parameters(["built_in"])?;
    let built_in = built_in.map_or(Ok(false), |text| text.parse());
    let template = match built_in.map_err(|_| invalid_parameter("built_in", "it must be true or false"))? {
        true => rotunda_mail::built_in(),
        false => find(&call, &venue, &name).await?,
    };
    Ok(no_store(json(StatusCode::OK, &Template::from(template))))
}

/// Set a mail template.
///
/// Replaces the venue's template for this kind and language, with all its parts. The router first renders it with
/// sample orders, and refuses it with the line of the first mistake in each part.
#[utoipa::path(
    put, path = "/v1/venues/{venue}/mail-templates/{kind}/{language}", tag = "mail", request_body = Parts,
    params(
        ("kind" = String, Path, description = "`confirmation`, `change`, `cancellation`, `refund`, `reminder` or `all`"),
        ("language" = String, Path, description = "A language of the shop, such as `de`, or `all`"),
        ("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses((status = 200, body = Template)),
)]
pub(crate) async fn set(
    call: Call,
    PathParams((slug, kind, language)): PathParams<(String, String, String)>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let (venue, name) = (find_venue(&call, &slug)?, template_name(&kind, &language)?);
    let parts: Parts = body::read(&call.headers, &bytes)?;
    let writer = Writer::new(&call, path_of(&venue, &name), &json!(parts))?;
    let mut template = parts.into_template(name, "")?;
    if parts_of(&mut template).iter().all(|(_, part)| part.is_none()) {
        let detail = "send `subject`, `text`, `html` or `reply_to`; to remove the template, use DELETE";
        return Err(invalid_field("", detail));
    }
    let copy = template.clone();
    let validated = render(&call, move || rotunda_mail::validate(&copy)).await?;
    validated.map_err(|errors| mistakes(&errors, |error| Some(format!("/{}", error.part))))?;
    let command = RelayCommand::SetTemplate(template.clone());
    let applied = writer.apply(venue.number, command).await?;
    Ok(applied.with_commit_headers(no_store(json(StatusCode::OK, &Template::from(template)))))
}

/// Delete a mail template.
///
/// A more general template of the venue, or the built-in one, then applies.
#[utoipa::path(
    delete, path = "/v1/venues/{venue}/mail-templates/{kind}/{language}", tag = "mail",
    params(
        ("kind" = String, Path, description = "`confirmation`, `change`, `cancellation`, `refund`, `reminder` or `all`"),
        ("language" = String, Path, description = "A language of the shop, such as `de`, or `all`"),
    ),
    responses((status = 204, description = "The template was deleted")),
)]
pub(crate) async fn delete(
    call: Call,
    PathParams((slug, kind, language)): PathParams<(String, String, String)>,
) -> Result<Response, Problem> {
    let (venue, name) = (find_venue(&call, &slug)?, template_name(&kind, &language)?);
    call.parameters([])?;
    let writer = Writer::new(&call, path_of(&venue, &name), &json!(null))?;
    find(&call, &venue, &name).await?;
    let empty = MailTemplate {
        name,
        ..MailTemplate::default()
    };
    let applied = writer.apply(venue.number, RelayCommand::SetTemplate(empty)).await?;
    Ok(applied.with_commit_headers(StatusCode::NO_CONTENT.into_response()))
}

/// Preview a mail.
///
/// Renders the mail about a sample order with the venue's templates. Nothing is stored or sent.
#[utoipa::path(
    post, path = "/v1/venues/{venue}/mail-preview", tag = "mail", request_body = PreviewRequest,
    responses((status = 200, body = Preview)),
)]
pub(crate) async fn preview(
    call: Call,
    PathParams(slug): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let venue = find_venue(&call, &slug)?;
    let request: PreviewRequest = body::read(&call.headers, &bytes)?;
    let kind = Kind::named(&request.kind.trim().to_ascii_lowercase()).ok_or_else(|| {
        let kinds = Kind::ALL.map(Kind::name).join(", ");
        invalid_field("/kind", format!("no such kind of mail; write one of {kinds}"))
    })?;
    let tag = match request.language.as_deref().map_or("", str::trim) {
        "" => String::new(),
        tag => language::canonical(tag).ok_or_else(|| {
            invalid_field(
                "/language",
                "not a language; write a tag of BCP 47, such as de or pt-BR",
            )
        })?,
    };
    let draft = request.draft.unwrap_or_default();
    let draft = draft.into_template(format!("{}/all", kind.name()), "/draft")?;
    let catalogue = call.catalogue(&venue).await?;
    let catalogue = catalogue.ok_or_else(|| unknown_venue(&slug, "{venue}"))?;
    let mut templates = stored(&call, &venue).await?;
    let drafted = overlay(&mut templates, draft);
    let now = call.state.backend.now();
    let rendering = move || rotunda_mail::preview(&catalogue.definition, &templates, kind, &tag, now);
    let pointer = |error: &TemplateError| drafted.contains(&error.part).then(|| format!("/draft/{}", error.part));
    let mail = render(&call, rendering)
        .await?
        .map_err(|errors| mistakes(&errors, pointer))?;
    let body = Preview {
        subject: mail.subject,
        text: mail.text,
        html: mail.html,
        reply_to: mail.reply_to,
    };
    Ok(no_store(json(StatusCode::OK, &body)))
}

/// Makes the draft's parts the only ones of their name, and returns their names.
fn overlay(templates: &mut Vec<MailTemplate>, mut draft: MailTemplate) -> Vec<&'static str> {
    let parts = parts_of(&mut draft).into_iter();
    let drafted: Vec<&str> = parts.filter(|(_, part)| part.is_some()).map(|(name, _)| name).collect();
    for template in templates.iter_mut() {
        let has_same_name = template.name == draft.name;
        for ((name, stored), (_, new)) in parts_of(template).into_iter().zip(parts_of(&mut draft)) {
            if drafted.contains(&name) {
                *stored = None;
            } else if has_same_name {
                *new = stored.take();
            }
        }
    }
    templates.retain(|template| template.name != draft.name);
    templates.push(draft);
    drafted
}

fn find_venue(call: &Call, slug: &str) -> Result<VenueInfo, Problem> {
    let venue = call.venue(slug, "{venue}")?;
    call.authorize_at(venue.number)?;
    call.needs(RELAYS)?;
    Ok(venue)
}

fn template_name(kind: &str, language: &str) -> Result<String, Problem> {
    rotunda_mail::template_name(kind, language).map_err(|error| {
        let detail = format!("The path names no template: {}.", error.problem);
        Problem::new(Code::UnknownTemplate, detail)
    })
}

fn path_of(venue: &VenueInfo, name: &str) -> String {
    format!("/v1/venues/{}/mail-templates/{name}", venue.slug)
}

async fn stored(call: &Call, venue: &VenueInfo) -> Result<Vec<MailTemplate>, Problem> {
    match query(call, venue, RelayQuery::Templates).await? {
        Some(RelayAnswer::Templates(templates)) => Ok(templates),
        _ => Err(unknown_venue(&venue.slug, "{venue}")),
    }
}

async fn find(call: &Call, venue: &VenueInfo, name: &str) -> Result<MailTemplate, Problem> {
    let found = stored(call, venue).await?.into_iter().find(|known| known.name == name);
    found.ok_or_else(|| {
        let detail = format!("`{}` has no template `{name}` of its own.", venue.slug);
        Problem::new(Code::UnknownTemplate, detail)
    })
}

/// Runs templates on a blocking thread. The thread keeps its permit even if the request is cancelled.
async fn render<T: Send + 'static>(call: &Call, work: impl FnOnce() -> T + Send + 'static) -> Result<T, Problem> {
    let permit = Arc::clone(&call.feature::<RelayState>()?.template_renders).acquire_owned();
    let Ok(Ok(permit)) = tokio::time::timeout_at(call.deadline, permit).await else {
        let detail = "This router is busy with other mail templates. Nothing was changed; try again in a second.";
        return Err(Problem::new(Code::Overloaded, detail).header(RETRY_AFTER, HeaderValue::from_static("1")));
    };
    let rendered = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        work()
    });
    rendered.await.map_err(|error| {
        tracing::error!(%error, "rendering a mail template failed");
        Problem::new(
            Code::Internal,
            "The template could not be rendered. Nothing was changed.",
        )
    })
}

/// `pointer` returns the place of a mistake in the request, or `None` if it is in a stored template.
fn mistakes(errors: &[TemplateError], pointer: impl Fn(&TemplateError) -> Option<String>) -> Problem {
    let issues = errors.iter().map(|error| {
        let line = error.line.map_or_else(String::new, |line| format!("line {line}: "));
        match pointer(error) {
            Some(pointer) => Issue::new(pointer, format!("{line}{}", error.problem)),
            None => Issue::new(
                "{venue}",
                format!("template {}, {}: {line}{}", error.template, error.part, error.problem),
            ),
        }
    });
    let detail = "The template has mistakes; `errors` lists them. Nothing was changed.";
    Problem::new(Code::InvalidBody, detail).issues(issues.collect())
}
