//! The recipient of invoices: the buyer's name, address and tax id. They are encrypted like a contact before they
//! become part of a command, and no log, error, fingerprint or `Debug` output contains them.

use axum::body::Bytes;
use axum::response::Response;
use futures::future::try_join_all;
use http::StatusCode;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::invoices::{DocumentAnswer, DocumentQuery, RecipientChange};
use rotunda_booking::orders::OrderCommand;
use rotunda_contacts::ContactKeys;
use rotunda_front::body::{self, invalid_field};
use rotunda_front::call::{Call, PathParams, json, no_store};
use rotunda_front::problem::{Code, Problem};
use rotunda_sales::orders;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{BookingNo, ask, find_booking, wrong_answer};

/// Maximum number of lines of an address: what fits into the window of an envelope below the name.
const MAX_ADDRESS_LINES: usize = 6;

/// The person or organisation that invoices and credit notes are made out to.
#[derive(Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Recipient {
    /// Name of the person or organisation, in at most 200 characters.
    #[schema(example = "Escola Secundária de Belém", min_length = 1, max_length = 200)]
    pub(super) name: String,
    /// Postal address, in at most 6 lines and 400 characters.
    #[schema(example = "Rua do Ouro 12\n1100-060 Lisboa", min_length = 1, max_length = 400)]
    pub(super) address: String,
    /// VAT or tax number, in at most 40 characters. It is printed as it is, and not checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "PT501234560", max_length = 40)]
    pub(super) tax_id: Option<String>,
}

/// The recipient, if there is one.
#[derive(Serialize, ToSchema)]
pub(crate) struct StoredRecipient {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    recipient: Option<Recipient>,
}

impl Recipient {
    /// Without surrounding white space and empty lines.
    fn validated(self) -> Result<Self, Problem> {
        let tax_id = self.tax_id.filter(|text| !text.trim().is_empty());
        Ok(Self {
            name: tidy("/name", &self.name, 1, 200)?,
            address: tidy("/address", &self.address, MAX_ADDRESS_LINES, 400)?,
            tax_id: tax_id.map(|text| tidy("/tax_id", &text, 1, 40)).transpose()?,
        })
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

/// Reads and decrypts a recipient. One whose key the operator has deleted counts as erased. A router that does not have
/// the key yet refuses, so that it does not print another document than its peers.
pub(super) async fn read(call: &Call, (venue, booking): BookingNo) -> Result<Option<Recipient>, Problem> {
    let DocumentAnswer::Recipient(sealed) = ask(call, venue, DocumentQuery::Recipient { booking }).await? else {
        return Err(wrong_answer());
    };
    let Some(sealed) = sealed else { return Ok(None) };
    let keys = call.state.contacts.keys();
    let keys = keys.filter(|keys| keys.newest_number() >= sealed.key_number);
    let text = keys.ok_or_else(no_keys)?.open_recipient(&sealed);
    Ok(text.and_then(|text| serde_json::from_str(&text).ok()))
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
        None => RecipientChange::Erase,
        // A repeated request must not use up the buyer's changes.
        Some(new) if read(call, booking).await?.is_some_and(|old| text(&old) == text(new)) => {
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
            let detail = "The buyer can set the recipient three times after the sale. The venue's staff can change it.";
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
            Ok(respond(read(&call, $find(&call, &id, venue.as_deref()).await?).await?))
        }

        $(#[$set_doc])*
        ///
        /// The recipient is stored encrypted, and printed on all invoices and credit notes, also on those that were
        /// issued before. After the sale the buyer can set it three times; staff have no limit.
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
            let recipient = body::read::<Recipient>(&call.headers, &bytes)?.validated()?;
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

/// The result of moving a page of recipients to the newest key.
pub(crate) struct Rekeyed {
    pub(crate) moved: usize,
    pub(crate) current: usize,
    pub(crate) unreadable: usize,
    /// Where the next page begins.
    pub(crate) next: Option<u64>,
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
    let newest = keys.newest_number();
    let current = recipients
        .iter()
        .filter(|(_, sealed)| sealed.key_number >= newest)
        .count();
    Ok(Rekeyed {
        moved: moves.len(),
        current,
        unreadable: recipients.len() - current - moves.len(),
        next,
    })
}
