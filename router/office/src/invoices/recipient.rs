//! The recipient of invoices: the buyer's name, address and tax id. They are encrypted like a contact before they
//! become part of a command, and no log, error, fingerprint or `Debug` output contains them.

use axum::body::Bytes;
use axum::response::Response;
use futures::future::try_join_all;
use http::StatusCode;
use rotunda_booking::catalogue::is_country;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::invoices::{Correction, DocumentAnswer, DocumentQuery, RecipientChange};
use rotunda_booking::orders::{Contact, OrderCommand};
use rotunda_contacts::ContactKeys;
use rotunda_documents::{Place, unprintable};
use rotunda_front::body::{self, invalid_field};
use rotunda_front::call::{Call, PathParams, json, no_store};
use rotunda_front::contacts::parse_address;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::version::RULES_V4;
use rotunda_sales::orders;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{BookingNo, ask, find_booking, wrong_answer};
use crate::contacts::Rekeyed;

/// Maximum number of lines of an address: what fits into the window of an envelope below the name.
const MAX_ADDRESS_LINES: usize = 6;

/// The person or organisation that invoices and credit notes are made out to. Its texts must be in scripts that invoices
/// can print. XRechnung needs all fields except `tax_id`.
#[derive(Default, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Recipient {
    /// Name of the person or organisation, in at most 200 characters.
    #[schema(example = "Escola Secundária de Belém", min_length = 1, max_length = 200)]
    name: String,
    /// Postal address, in at most 6 lines and 400 characters. It need not repeat `postcode`, `city` and `country`.
    #[schema(example = "Rua do Ouro 12\n1100-060 Lisboa", min_length = 1, max_length = 400)]
    address: String,
    /// VAT or tax number, in at most 40 characters. It is printed as it is, and not checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "PT501234560", max_length = 40)]
    tax_id: Option<String>,
    /// Postcode, in at most 20 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "1100-060", max_length = 20)]
    postcode: Option<String>,
    /// City, in at most 100 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "Lisboa", max_length = 100)]
    city: Option<String>,
    /// The country's two letters of ISO 3166-1.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "PT")]
    country: Option<String>,
    /// The buyer's own reference, such as an order number or a Leitweg-ID, in at most 100 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "04011000-12345-03", max_length = 100)]
    reference: Option<String>,
    /// The buyer's address in an XRechnung. Rotunda sends nothing to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "invoices@school.example", max_length = 254)]
    email: Option<String>,
}

/// The recipient, if there is one.
#[derive(Serialize, ToSchema)]
pub(crate) struct StoredRecipient {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    recipient: Option<Recipient>,
}

impl Recipient {
    /// Without surrounding white space, empty lines and empty fields.
    fn validated(self) -> Result<Self, Problem> {
        let filled = |text: Option<String>| text.filter(|text| !text.trim().is_empty());
        let line = |pointer, text, length| filled(text).map(|text| tidy(pointer, &text, 1, length)).transpose();
        let country = |text: String| {
            let code = Some(text.trim().to_ascii_uppercase()).filter(|code| is_country(code));
            code.ok_or_else(|| {
                invalid_field(
                    "/country",
                    "it is no country; use its two letters of ISO 3166-1, such as DE",
                )
            })
        };
        let email = |text: String| {
            let address = parse_address(&text).map(|address| address.to_string());
            address.map_err(|problem| invalid_field("/email", problem))
        };
        Ok(Self {
            name: tidy("/name", &self.name, 1, 200)?,
            address: tidy("/address", &self.address, MAX_ADDRESS_LINES, 400)?,
            tax_id: line("/tax_id", self.tax_id, 40)?,
            postcode: line("/postcode", self.postcode, 20)?,
            city: line("/city", self.city, 100)?,
            country: filled(self.country).map(country).transpose()?,
            reference: line("/reference", self.reference, 100)?,
            email: filled(self.email).map(email).transpose()?,
        })
    }

    /// The recipient as a document has it, with the whole address.
    pub(super) fn printed(self) -> rotunda_documents::Recipient {
        let place = Place {
            postcode: self.postcode,
            city: self.city,
            country: self.country,
        };
        rotunda_documents::Recipient {
            name: self.name,
            address: place.added_to(&self.address),
            place,
            tax_id: self.tax_id,
            reference: self.reference,
            email: self.email,
        }
    }

    /// Routers of cluster version 7 cannot read a recipient with newer fields, so the place goes into `address` there.
    fn for_cluster(self, call: &Call) -> Result<Self, Problem> {
        match call.needs_for("A recipient's `reference` and `email`", RULES_V4) {
            Ok(()) => Ok(self),
            Err(problem) if self.reference.is_some() || self.email.is_some() => Err(problem),
            Err(_) => {
                let whole = self.printed();
                Ok(Self {
                    name: whole.name,
                    address: whole.address,
                    tax_id: whole.tax_id,
                    ..Self::default()
                })
            }
        }
    }
}

fn tidy(pointer: &str, text: &str, max_lines: usize, max_characters: usize) -> Result<String, Problem> {
    let lines = text.split(['\r', '\n']).map(|line| line.trim().replace('\t', " "));
    let lines: Vec<String> = lines.filter(|line| !line.is_empty()).collect();
    let tidied = lines.join("\n");
    let problem = if lines.is_empty() {
        "it is empty".to_owned()
    } else if lines.len() > max_lines {
        format!("it has {} lines; write at most {max_lines}", lines.len())
    } else if tidied.chars().count() > max_characters {
        format!("it is too long; write at most {max_characters} characters")
    } else if lines.iter().any(|line| line.contains(char::is_control)) {
        "it contains a control character; remove it".to_owned()
    } else if unprintable(&tidied).is_some() {
        "it contains a character that invoices cannot print; write it in Latin letters".to_owned()
    } else {
        return Ok(tidied);
    };
    Err(invalid_field(pointer, problem))
}

fn no_keys() -> Problem {
    let detail = "This router lacks the key for the recipients of invoices. Nothing was changed. The operator sets \
                  `contact_keys_file`, and checks it with `rotunda config check`.";
    Problem::new(Code::ContactsUnavailable, detail)
}

/// The encrypted recipient, and its last correction. Below version 8 the cluster records no corrections.
async fn stored(call: &Call, (venue, booking): BookingNo) -> Result<(Option<Contact>, Option<Correction>), Problem> {
    let query = match call.shard_map()?.cluster_version() >= RULES_V4 {
        true => DocumentQuery::CorrectedRecipient { booking },
        false => DocumentQuery::Recipient { booking },
    };
    match ask(call, venue, query).await? {
        DocumentAnswer::CorrectedRecipient(sealed, correction) => Ok((sealed, correction)),
        DocumentAnswer::Recipient(sealed) => Ok((sealed, None)),
        _ => Err(wrong_answer()),
    }
}

/// Like [`stored`], decrypted. A recipient whose key the operator has deleted counts as erased. A router that does not
/// have the key yet refuses, so that it does not print another document than its peers.
pub(super) async fn read(call: &Call, booking: BookingNo) -> Result<(Option<Recipient>, Option<Correction>), Problem> {
    let (sealed, correction) = stored(call, booking).await?;
    let Some(sealed) = sealed else {
        return Ok((None, correction));
    };
    let keys = call.state.contacts.keys();
    let keys = keys.filter(|keys| keys.newest_number() >= sealed.key_number);
    let text = keys.ok_or_else(no_keys)?.open_recipient(&sealed);
    Ok((text.and_then(|text| serde_json::from_str(&text).ok()), correction))
}

fn command((venue, booking): BookingNo, key: Option<CommandKey>, change: RecipientChange) -> Command {
    Command {
        key,
        fingerprint: 0,
        venue,
        actor: None,
        operation: Operation::Order(Box::new(OrderCommand::Recipient { booking, change })),
    }
}

/// Sets or erases the recipient.
async fn change(
    call: &Call,
    booking: BookingNo,
    wanted: Option<Recipient>,
    instance: &str,
) -> Result<Response, Problem> {
    let text = |recipient: &Recipient| serde_json::to_string(recipient).unwrap_or_default();
    let change = match &wanted {
        // The reply to each command is stored permanently. So only a change sends one, and the rules limit changes.
        None if stored(call, booking).await?.0.is_none() => return Ok(respond(None)),
        None => RecipientChange::Erase,
        // A repeated request must not use up the buyer's changes.
        Some(new) if read(call, booking).await?.0.is_some_and(|old| text(&old) == text(new)) => {
            return Ok(respond(wanted));
        }
        Some(new) => {
            let keys = call.state.contacts.keys().ok_or_else(no_keys)?;
            RecipientChange::Set(keys.seal_recipient(&text(new)).map_err(|_| no_keys())?)
        }
    };
    // The cluster client repeats commands. Without a key, a late copy could undo a later change.
    let random = || u128::from(call.state.random.next_u64());
    let key = CommandKey((random() << 64 | random()).to_be_bytes());
    let command = command(booking, Some(key), change);
    let applied = call.apply(&command, instance, |_, _| String::new()).await;
    let applied = applied.map_err(|problem| match problem.code() {
        Code::TooLarge => {
            let detail = "The buyer can set the recipient 20 times before the sale, and three times after it. The \
                          venue's staff can change it.";
            Problem::new(Code::RecipientLocked, detail)
        }
        _ => problem,
    })?;
    Ok(applied.with_commit_headers(respond(wanted)))
}

fn respond(recipient: Option<Recipient>) -> Response {
    no_store(json(StatusCode::OK, &StoredRecipient { recipient }))
}

async fn find_order(call: &Call, text: &str, venue: Option<&str>) -> Result<BookingNo, Problem> {
    let id = orders::find(call, text, venue).await?.id;
    Ok((id.venue, id.seq))
}

/// Declares the three routes for orders or for bookings.
macro_rules! routes {
    ($path:literal, $name:literal, $find:ident, $(#[$get_doc:meta])* $get:ident, $(#[$set_doc:meta])* $set:ident, $(#[$erase_doc:meta])* $erase:ident) => {
        $(#[$get_doc])*
        #[utoipa::path(
            get, path = $path, tag = "invoices",
            params(
                ($name = String, Path, description = "Its id. Staff may also use the reference"),
                ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have the same reference"),
            ),
            responses((status = 200, body = StoredRecipient)),
        )]
        pub(crate) async fn $get(call: Call, PathParams(id): PathParams<String>) -> Result<Response, Problem> {
            let [venue] = call.parameters(["venue"])?;
            Ok(respond(read(&call, $find(&call, &id, venue.as_deref()).await?).await?.0))
        }

        $(#[$set_doc])*
        ///
        /// The recipient is stored encrypted, and printed on all invoices and credit notes, also on those that were
        /// issued before. Those say that they are corrected if it replaces another recipient. The buyer can set it 20
        /// times before the sale, and three times after it; staff have no limit.
        #[utoipa::path(
            put, path = $path, tag = "invoices", request_body = Recipient,
            params(
                ($name = String, Path, description = "Its id. Staff may also use the reference"),
                ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have the same reference"),
            ),
            responses((status = 200, body = StoredRecipient)),
        )]
        pub(crate) async fn $set(call: Call, PathParams(id): PathParams<String>, bytes: Bytes) -> Result<Response, Problem> {
            let [venue] = call.parameters(["venue"])?;
            let recipient = body::read::<Recipient>(&call.headers, &bytes)?.validated()?.for_cluster(&call)?;
            change(&call, $find(&call, &id, venue.as_deref()).await?, Some(recipient), $path).await
        }

        $(#[$erase_doc])*
        ///
        /// The documents stay, without a recipient.
        #[utoipa::path(
            delete, path = $path, tag = "invoices",
            params(
                ($name = String, Path, description = "Its id. Staff may also use the reference"),
                ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have the same reference"),
            ),
            responses((status = 200, body = StoredRecipient)),
        )]
        pub(crate) async fn $erase(call: Call, PathParams(id): PathParams<String>) -> Result<Response, Problem> {
            let [venue] = call.parameters(["venue"])?;
            change(&call, $find(&call, &id, venue.as_deref()).await?, None, $path).await
        }
    };
}

routes! {
    "/v1/orders/{order}/recipient", "order", find_order,
    /// Get the recipient of an order's invoices.
    get_of_order,
    /// Set the recipient of an order's invoices, at all its museums.
    set_of_order,
    /// Erase the recipient of an order's invoices.
    erase_of_order
}

routes! {
    "/v1/bookings/{booking}/recipient", "booking", find_booking,
    /// Get the recipient of a booking's invoices.
    get_of_booking,
    /// Set the recipient of a booking's invoices.
    set_of_booking,
    /// Erase the recipient of a booking's invoices.
    erase_of_booking
}

/// Moves a page of a venue's recipients to the operator's newest key. The route that moves its contacts calls this.
pub(crate) async fn rekey(
    call: &Call,
    venue: VenueNo,
    keys: &ContactKeys,
    after: u64,
    instance: &str,
) -> Result<Rekeyed, Problem> {
    let DocumentAnswer::Recipients { recipients, next } = ask(call, venue, DocumentQuery::Recipients { after }).await?
    else {
        return Err(wrong_answer());
    };
    let moves = recipients.iter().filter_map(|(booking, sealed)| {
        let change = RecipientChange::Rekey(keys.rewrap(sealed)?);
        Some(command((venue, *booking), None, change))
    });
    let moves: Vec<Command> = moves.collect();
    try_join_all(moves.iter().map(|command| call.apply_authorized(command, instance))).await?;
    Ok(Rekeyed::new(&recipients, moves.len(), keys, next))
}
