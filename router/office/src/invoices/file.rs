//! Turns a document into the input of `rotunda_documents`, and that into a PDF file or an XRechnung.

use axum::response::Response;
use http::HeaderValue;
use http::header::CONTENT_LANGUAGE;
use jiff::civil::DateTime;
use rotunda_booking::catalogue::{Billing, tax_rate};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{Correction, DocumentLine};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_documents::{Corrected, Document, Kind, Line, Missing, Paper, Payment, Place, Revision, Seller, TaxSum};
use rotunda_front::call::{Call, invalid_parameter};
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_languages::{LANGUAGES, Language};
use rotunda_sales::catalogue::venues::venue_catalogue;

use super::payments::{self, Part};
use super::recipient::Recipient;
use super::view::{Issued, Wording};
use super::{Turns, attachment, query_authorized, recipient, turn};

/// The kind of a document's file.
#[derive(Clone, Copy)]
pub(super) enum Format {
    Pdf,
    XRechnung,
}

impl Format {
    /// Splits the last segment of a path into a document's number and the format that its extension names.
    pub(super) fn of(name: &str) -> (&str, Self) {
        match name.strip_suffix(".xml") {
            Some(number) => (number, Self::XRechnung),
            None => (name.strip_suffix(".pdf").unwrap_or(name), Self::Pdf),
        }
    }
}

/// The document as a file. `wanted` is the parameter `language`.
pub(super) async fn respond(
    call: &Call,
    venue: VenueNo,
    issued: &Issued<'_>,
    format: Format,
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
    let addressed = recipient::read(call, document.order.unwrap_or((venue, document.booking))).await?;
    let input = input(issued, language, addressed, &payments::resolved(issued, order.as_ref()));
    let mut response = match format {
        Format::Pdf => pdf(call, input, language).await?,
        Format::XRechnung => xrechnung(call, issued, input, language).await?,
    };
    let headers = response.headers_mut();
    headers.insert(CONTENT_LANGUAGE, HeaderValue::from_static(language.tag));
    Ok(response)
}

/// Renders on a blocking thread.
async fn pdf(call: &Call, input: Document, language: &'static Language) -> Result<Response, Problem> {
    let number = input.number.clone();
    // The thread keeps its permit even if the request is cancelled.
    let permit = turn(call, &call.feature::<Turns>()?.pdf_renders).await?;
    let rendered = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        rotunda_documents::render(&input, language).map_err(|error| error.to_string())
    });
    let rendered = rendered.await.unwrap_or_else(|error| Err(error.to_string()));
    let bytes = rendered.map_err(|error| {
        tracing::error!(error, number, "cannot render a document");
        Problem::new(Code::Internal, "The document cannot be rendered as PDF.")
    })?;
    Ok(attachment(&format!("{number}.pdf"), "application/pdf", bytes))
}

async fn xrechnung(
    call: &Call,
    issued: &Issued<'_>,
    mut input: Document,
    language: &Language,
) -> Result<Response, Problem> {
    let impossible = |detail| Err(Problem::new(Code::InvalidParameter, detail).issue("{number}", "has no XRechnung"));
    if input.needs_certified_till {
        return impossible(
            "This document is no fiscal invoice, so it has no XRechnung. The certified till issues one.",
        );
    }
    if input.currency_digits > 2 {
        return impossible("XRechnung has amounts with two decimal digits, and this currency has more. Use the PDF.");
    }
    complete(call, issued, &mut input).await?;
    let xml = rotunda_documents::xrechnung(&input, language).map_err(incomplete)?;
    Ok(attachment(
        &format!("{}.xml", input.number),
        "application/xml",
        xml.into_bytes(),
    ))
}

/// Takes what the seller lacked at the issue from today's catalogue, if that has the same seller. Otherwise nothing
/// could make an issued document complete.
async fn complete(call: &Call, issued: &Issued<'_>, input: &mut Document) -> Result<(), Problem> {
    let catalogue = venue_catalogue(call, &issued.venue.slug).await?;
    let today = catalogue.definition.seller.as_ref();
    let Some(today) = today.filter(|today| today.numbering().0 == issued.seller.numbering().0) else {
        return Ok(());
    };
    let (seller, billing) = (&mut input.seller, &today.billing);
    // A seller that has moved since has another place.
    let is_in_address = |part: &&String| issued.seller.address.contains(part.as_str());
    for (field, value) in [
        (
            &mut seller.place.postcode,
            billing.postcode.as_ref().filter(is_in_address),
        ),
        (&mut seller.place.city, billing.city.as_ref().filter(is_in_address)),
        (&mut seller.place.country, billing.country.as_ref()),
        (&mut seller.phone, billing.phone.as_ref()),
        (&mut seller.iban, billing.iban.as_ref()),
        (&mut seller.email, today.email.as_ref()),
        (&mut seller.tax_note, today.tax_note.as_ref()),
    ] {
        *field = field.take().or_else(|| value.cloned());
    }
    input.due = input.due.or_else(|| issued.due(billing));
    Ok(())
}

fn incomplete(missing: Missing) -> Problem {
    let (mut sentences, mut issues) = (Vec::new(), Vec::new());
    for (party, fields, remedy) in [
        ("recipient", missing.recipient, "set them with PUT .../recipient"),
        (
            "seller",
            missing.seller,
            "an operator adds them to the catalogue's `seller`",
        ),
    ] {
        if !fields.is_empty() {
            sentences.push(format!(
                "XRechnung needs the {party}'s `{}`; {remedy}.",
                fields.join("`, `")
            ));
            issues.extend(
                fields
                    .iter()
                    .map(|field| Issue::new(format!("/{party}/{field}"), "is missing")),
            );
        }
    }
    Problem::new(Code::DocumentIncomplete, sentences.join(" ")).issues(issues)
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

fn input(
    issued: &Issued<'_>,
    language: &'static Language,
    (recipient, correction): (Option<Recipient>, Option<Correction>),
    paid: &[Part],
) -> Document {
    let (document, venue, seller) = (issued.document, issued.venue, issued.seller);
    let mut wording = Wording::only(language);
    let day = |at| local(at, issued.offset(at)).date();
    let museum = wording.localizer.name(&venue.language, &venue.name, &venue.texts);
    let millionths = |rate| u32::try_from(tax_rate::millionths(rate)).unwrap_or(u32::MAX);
    let Billing {
        postcode,
        city,
        country,
        phone,
        iban,
        ..
    } = seller.billing.clone();
    // A document whose recipient was erased is addressed to nobody, as it was at its issue.
    let correction = correction.filter(|_| recipient.is_some());
    let revision = correction.filter(|last| last.at >= document.at).map(|last| Revision {
        number: last.number,
        date: day(last.at),
    });
    let line = |line: &DocumentLine| {
        let (name, detail) = issued.names(line, &mut wording);
        Line {
            name,
            detail,
            visit: line.visit.map(|(start, offset)| local(start, offset)),
            quantity: line.quantity,
            unit_price: line.unit_price,
            discount: line.discount(),
            tax_rate: line.tax_basis_points.map(millionths),
            total: line.total,
            tax: line.tax,
        }
    };
    let taxes = document.taxes().into_iter().map(|sum| TaxSum {
        rate: millionths(sum.basis_points),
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
            place: Place {
                postcode,
                city,
                country,
            },
            phone,
            iban,
            tax_id: seller.tax_id.clone(),
            register: seller.register.clone(),
            email: seller.email.clone(),
            footer: seller.footer.clone(),
            tax_note: seller.tax_note.clone(),
        },
        // Article 226 of the VAT Directive demands them of an invoice that is more than a receipt.
        shows_net_prices: (recipient.is_some() || issued.is_open()) && document.lines.iter().any(|line| line.tax != 0),
        recipient: recipient.map(Recipient::printed),
        revision,
        due: issued.due(&seller.billing),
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
