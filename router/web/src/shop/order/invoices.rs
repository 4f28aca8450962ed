//! An order's invoices and credit notes: the links to their files, and the page on which the buyer enters the name and
//! address that they are made out to.

use std::collections::BTreeMap;

use http::header::CONTENT_DISPOSITION;
use http::{Method, StatusCode};
use maud::{Markup, html};
use rotunda_languages::t;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use super::{Purchase, address, api_path};
use crate::api::Failure;
use crate::model::{Money, OrderStatus};
use crate::response::{self, Caching, ResponseExt as _};
use crate::shop::Outcome;
use crate::shop::layout::{Mistake, notice, summary};
use crate::shop::visit::{Visit, checked};

/// An invoice or a credit note.
#[derive(Deserialize)]
pub(super) struct Document {
    number: String,
    kind: String,
    total: Money,
    /// Present if it is no fiscal invoice.
    notice: Option<String>,
}

/// The values of the [`FIELDS`], by name.
type Recipient = BTreeMap<String, String>;

/// A field of the form, and of the recipient in the API.
struct Field {
    name: &'static str,
    /// The ids of its label, and of the text for a refused value.
    texts: [&'static str; 2],
    autocomplete: &'static str,
    max_length: u16,
}

impl Field {
    const fn new(name: &'static str, texts: [&'static str; 2], autocomplete: &'static str, max_length: u16) -> Self {
        Self {
            name,
            texts,
            autocomplete,
            max_length,
        }
    }

    /// Whether it holds words, which can be in any script.
    fn has_words(&self) -> bool {
        !matches!(self.name, "country" | "email")
    }

    fn render(&self, visit: &Visit<'_>, recipient: &Recipient, mistakes: &[Mistake]) -> Markup {
        let Self {
            name,
            autocomplete,
            max_length,
            ..
        } = *self;
        let value = recipient.get(name).map_or("", String::as_str);
        let is_wrong = mistakes.iter().any(|mistake| mistake.field == name).then_some("true");
        let direction = if self.has_words() && name != "tax_id" {
            "auto"
        } else {
            "ltr"
        };
        html! {
            p.field {
                label for=(name) { (t!(visit.language, self.texts[0])) }
                @if name == "address" {
                    textarea id=(name) name=(name) dir=(direction) required rows="2" maxlength=(max_length)
                        autocomplete=(autocomplete) aria-invalid=[is_wrong] { (value) }
                } @else {
                    input id=(name) name=(name) type=[(name == "email").then_some("email")] dir=(direction)
                        required[name == "name"] maxlength=(max_length) autocomplete=(autocomplete) spellcheck="false"
                        aria-invalid=[is_wrong] value=(value);
                }
            }
        }
    }
}

const FIELDS: [Field; 8] = [
    Field::new("name", ["invoice-name", "invoice-name-wrong"], "organization", 200),
    Field::new(
        "address",
        ["invoice-postal-address", "invoice-postal-address-wrong"],
        "street-address",
        400,
    ),
    Field::new(
        "postcode",
        ["invoice-postcode", "invoice-postcode-wrong"],
        "postal-code",
        20,
    ),
    Field::new("city", ["invoice-city", "invoice-city-wrong"], "address-level2", 100),
    Field::new("country", ["invoice-country", "invoice-country-wrong"], "country", 2),
    Field::new("tax_id", ["invoice-tax-id", "invoice-tax-id-wrong"], "off", 40),
    Field::new(
        "reference",
        ["invoice-reference", "invoice-reference-wrong"],
        "off",
        100,
    ),
    // Not filled in by the browser: an address here asks for the electronic invoice.
    Field::new("email", ["invoice-email", "invoice-email-wrong"], "off", 254),
];

async fn documents(visit: &Visit<'_>) -> Result<Vec<Document>, Failure> {
    #[derive(Deserialize)]
    struct List {
        documents: Vec<Document>,
    }
    let list: List = visit.api.get(&format!("{}/documents", api_path(visit)?)).await?;
    Ok(list.documents)
}

/// The documents for the order's own page. If they cannot be read, the page shows the tickets without them.
pub(super) async fn for_order_page(visit: &Visit<'_>, purchase: &Purchase) -> Vec<Document> {
    let is_sold = matches!(purchase.order.status, OrderStatus::Done | OrderStatus::Cancelled);
    match is_sold && purchase.museums.iter().any(|(venue, _)| venue.seller.is_some()) {
        true => documents(visit).await.unwrap_or_default(),
        false => Vec::new(),
    }
}

fn links(visit: &Visit<'_>, purchase: &Purchase, with_xml: bool) -> Markup {
    let (language, order) = (visit.language, address(visit, &purchase.order.id));
    let title = |document: &Document| match (document.kind == "invoice", document.notice.is_some()) {
        (true, false) => "document-invoice",
        (false, false) => "document-credit-note",
        (true, true) => "document-record-of-sale",
        (false, true) => "document-record-of-refund",
    };
    html! {
        @for document in &purchase.documents {
            p.row {
                a.button href={ (order) "/invoices/" (document.number) } {
                    span {
                        (t!(language, title(document))) " " bdi { (document.number) } " · "
                        bdi { (language.money(document.total.amount, purchase.currency())) } " · PDF"
                    }
                }
                @if with_xml && document.notice.is_none() {
                    a.button href={ (order) "/invoices/" (document.number) "?format=xml" } {
                        span { bdi { (document.number) } " · XRechnung" }
                    }
                }
            }
        }
    }
}

/// The part of the order's page with its documents; empty if it has none.
pub(super) fn section(visit: &Visit<'_>, purchase: &Purchase) -> Markup {
    html! {
        @if !purchase.documents.is_empty() {
            section.plans #invoices {
                h2 { (t!(visit.language, "invoices")) }
                (links(visit, purchase, false))
                @if visit.settings.stores_contacts {
                    p.row {
                        a.button href={ (address(visit, &purchase.order.id)) "/invoices" } {
                            (t!(visit.language, "invoice-address-link"))
                        }
                    }
                }
            }
        }
    }
}

async fn stored(visit: &Visit<'_>) -> Result<Recipient, Failure> {
    #[derive(Deserialize)]
    struct Stored {
        #[serde(default)]
        recipient: Recipient,
    }
    let stored: Stored = visit.api.get(&format!("{}/recipient", api_path(visit)?)).await?;
    Ok(stored.recipient)
}

pub(in crate::shop) async fn show(visit: &Visit<'_>) -> Outcome {
    page(visit, &stored(visit).await?, &[]).await
}

async fn page(visit: &Visit<'_>, recipient: &Recipient, mistakes: &[Mistake]) -> Outcome {
    let language = visit.language;
    let mut purchase = Purchase::load(visit).await?;
    purchase.documents = documents(visit).await?;
    let main = html! {
        (summary(language, mistakes))
        @if visit.field("saved").is_some() { (notice(&t!(language, "invoice-address-saved"))) }
        section.plans {
            h1 { (t!(language, "invoices")) }
            @if purchase.documents.is_empty() { p.lead { (t!(language, "invoices-none")) } }
            (links(visit, &purchase, recipient.get("email").is_some_and(|email| !email.is_empty())))
            @if let Some(text) = purchase.documents.iter().find_map(|document| document.notice.as_ref()) { p { (text) } }
        }
        @if visit.settings.stores_contacts && !purchase.documents.is_empty() {
            section {
                h2 { (t!(language, "invoice-address")) }
                p { (t!(language, "invoice-address-why")) }
                form.pay method="post" action={ (address(visit, &purchase.order.id)) "/invoices" } {
                    @for field in &FIELDS { (field.render(visit, recipient, mistakes)) }
                    button.main { (t!(language, "invoice-address-save")) }
                }
            }
        }
        section {
            p.row { a.button href=(address(visit, &purchase.order.id)) { (t!(language, "invoices-back")) } }
        }
    };
    Ok(purchase.frame(visit, t!(language, "invoices")).render(visit, &main))
}

/// Stores the recipient. A refused form is shown again with what was typed, which must not go into an address.
pub(in crate::shop) async fn save(visit: &Visit<'_>) -> Outcome {
    let value = |field: &Field| {
        (
            field.name.to_owned(),
            visit.field(field.name).unwrap_or_default().to_owned(),
        )
    };
    let typed: Recipient = FIELDS.iter().map(value).collect();
    let body = json!(typed);
    let path = format!("{}/recipient", api_path(visit)?);
    let refusal = match visit.api.send::<IgnoredAny>(Method::PUT, &path, None, &body).await {
        Ok(_) => return Ok(visit.go_to(&format!("{}?saved=1", visit.path()))),
        Err(Failure::Refused(refusal)) => refusal,
        Err(failure) => return Err(failure),
    };
    let language = visit.language;
    let mistake = match FIELDS
        .iter()
        .find(|field| refusal.pointer().strip_prefix('/') == Some(field.name))
    {
        Some(field) if field.has_words() && !value(field).1.is_ascii() => {
            let text = format!(
                "{} {}",
                t!(language, "invoice-latin-letters"),
                t!(language, field.texts[1])
            );
            Mistake::new(text, field.name)
        }
        Some(field) => Mistake::new(t!(language, field.texts[1]), field.name),
        None => Mistake::new(t!(language, "invoice-address-refused"), "name"),
    };
    let page = page(visit, &typed, &[mistake]).await?;
    Ok(page.with_status(StatusCode::UNPROCESSABLE_ENTITY))
}

/// The PDF of a document, or its XRechnung, in the page's language.
pub(in crate::shop) async fn download(visit: &Visit<'_>) -> Outcome {
    let number = checked(visit.route.parameter("number"))?;
    let is_xml = visit.field("format") == Some("xml");
    let (name, media_type) = match is_xml {
        true => (format!("{number}.xml"), "application/xml"),
        false => (format!("{number}.pdf"), "application/pdf"),
    };
    let path = format!("{}/documents/{name}?language={}", api_path(visit)?, visit.language.tag);
    let file = match visit.api.get_file(&path).await {
        // Every refusal of a file arrives as `NotFound`.
        Err(Failure::NotFound) if is_xml => {
            if documents(visit).await?.iter().all(|known| known.number != number) {
                return Err(Failure::NotFound);
            }
            let recipient = stored(visit).await?;
            let mut required = FIELDS.iter().map(|field| field.name).filter(|name| *name != "tax_id");
            let lacking = required.find(|name| !recipient.contains_key(*name)).unwrap_or("name");
            let mistake = Mistake::new(t!(visit.language, "invoice-electronic-incomplete"), lacking);
            return Ok(page(visit, &recipient, &[mistake])
                .await?
                .with_status(StatusCode::CONFLICT));
        }
        result => result?,
    };
    let response = response::ok(media_type, Caching::Never, file);
    Ok(response.with(CONTENT_DISPOSITION, &format!("attachment; filename=\"{name}\"")))
}
