//! Turns a document into the input of `rotunda_documents`, and renders it on a blocking thread.

use axum::response::Response;
use http::HeaderValue;
use http::header::CONTENT_LANGUAGE;
use jiff::civil::DateTime;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::DocumentLine;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_documents::{Corrected, Document, Kind, Line, Paper, Payment, Recipient, Seller, TaxSum};
use rotunda_front::call::{Call, invalid_parameter};
use rotunda_front::problem::{Code, Problem};
use rotunda_languages::{LANGUAGES, Language};

use super::payments::{self, Part};
use super::view::{Issued, Wording};
use super::{Turns, attachment, query_authorized, recipient, turn};

/// The document as a PDF file. `wanted` is the parameter `language`.
pub(super) async fn respond(
    call: &Call,
    venue: VenueNo,
    issued: &Issued<'_>,
    wanted: Option<&str>,
) -> Result<Response, Problem> {
    let document = issued.document;
    let mut language = wanted.map(parse_language).transpose()?;
    let order = payments::order_of(call, issued).await?;
    if let (None, Some(order)) = (language, &order)
        && let Answer::Contact(Some(sealed)) = query_authorized(call, &Query::Contact { order: order.id }).await?
    {
        language = call
            .state
            .contacts
            .open(&sealed)
            .and_then(|contact| Language::of(&contact.language));
    }
    let language = language.unwrap_or_else(|| Wording::of(&call.headers, issued.venue).language);
    let recipient = recipient::read(call, document.order.unwrap_or((venue, document.booking))).await?;
    let recipient = recipient.map(|recipient| Recipient {
        name: recipient.name,
        address: recipient.address,
        tax_id: recipient.tax_id,
    });
    let input = input(issued, language, recipient, &payments::resolved(issued, order.as_ref()));
    // The thread keeps its permit even if the request is cancelled.
    let permit = turn(call, &call.feature::<Turns>()?.pdf_renders).await?;
    let rendered = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        rotunda_documents::render(&input, language).map_err(|error| error.to_string())
    });
    let rendered = rendered.await.unwrap_or_else(|error| Err(error.to_string()));
    let bytes = rendered.map_err(|error| {
        tracing::error!(error, number = document.number, "cannot render a document");
        Problem::new(Code::Internal, "The document cannot be rendered as PDF.")
    })?;
    let mut response = attachment(&format!("{}.pdf", document.number), "application/pdf", bytes);
    let headers = response.headers_mut();
    headers.insert(CONTENT_LANGUAGE, HeaderValue::from_static(language.tag));
    Ok(response)
}

fn parse_language(tag: &str) -> Result<&'static Language, Problem> {
    Language::of(tag).ok_or_else(|| {
        let known: Vec<&str> = LANGUAGES.iter().map(|language| language.tag).collect();
        invalid_parameter("language", format!("it must be one of {}", known.join(", ")))
    })
}

/// The local time at a UTC offset.
pub(super) fn local(at: Timestamp, offset_minutes: i16) -> DateTime {
    let shifted = jiff::Timestamp::from_millisecond(at.plus_minutes(offset_minutes.into()).0);
    jiff::tz::Offset::UTC.to_datetime(shifted.unwrap_or_default())
}

fn input(issued: &Issued<'_>, language: &'static Language, recipient: Option<Recipient>, paid: &[Part]) -> Document {
    let (document, venue, seller) = (issued.document, issued.venue, issued.seller);
    let mut wording = Wording::only(language);
    let day = |at| local(at, issued.offset(at)).date();
    let museum = wording.localizer.name(&venue.language, &venue.name, &venue.texts);
    let line = |line: &DocumentLine| {
        let (name, detail) = issued.names(line, &mut wording);
        Line {
            name,
            detail,
            visit: line.visit.map(|(start, offset)| local(start, offset)),
            quantity: line.quantity,
            unit_price: line.unit_price,
            discount: line.discount(),
            tax_basis_points: line.tax_basis_points,
            total: line.total,
        }
    };
    let taxes = document.taxes().into_iter().map(|sum| TaxSum {
        basis_points: sum.basis_points,
        net: sum.net,
        tax: sum.tax,
    });
    Document {
        kind: document
            .corrects
            .as_ref()
            .map_or(Kind::Invoice, |invoice| Kind::CreditNote {
                corrects: vec![Corrected {
                    number: invoice.number.clone(),
                    date: day(invoice.at),
                }],
            }),
        number: document.number.clone(),
        date: day(document.at),
        museum: museum.to_owned(),
        colour: venue.storefront.theme.as_ref().map(|theme| theme.colour.0),
        seller: Seller {
            name: seller.name.clone(),
            address: seller.address.clone(),
            tax_id: seller.tax_id.clone(),
            register: seller.register.clone(),
            email: seller.email.clone(),
            footer: seller.footer.clone(),
            tax_note: seller.tax_note.clone(),
        },
        recipient,
        // The buyer of an order knows only the order's reference.
        reference: Some(issued.order.clone().unwrap_or_else(|| issued.reference())),
        currency: venue.currency.clone(),
        currency_digits: venue.currency_digits,
        lines: document.lines.iter().map(line).collect(),
        taxes: taxes.collect(),
        total: document.total(),
        payments: paid
            .iter()
            .map(|&(method, amount)| Payment { method, amount })
            .collect(),
        needs_certified_till: seller.certified_till,
        paper: match venue.currency.as_str() {
            "USD" | "CAD" | "MXN" => Paper::Letter,
            _ => Paper::A4,
        },
    }
}
