//! Moves what a venue stores encrypted to the operator's newest contact key: contacts of orders, recipients of invoices,
//! names and answers, and secrets of subscriptions. `rotunda contacts` calls this route.
//! Buyers set and erase contacts in `rotunda-sales`.

use axum::response::Response;
use futures::future::try_join_all;
use http::StatusCode;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::orders::{Contact, OrderCommand};
use rotunda_booking::query::{Answer, MAX_CONTACTS, Query};
use rotunda_contacts::ContactKeys;
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, no_store, unknown_venue};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::{access, paging};
use rotunda_protocol::version::{ORDERS, RULES_V4};
use rotunda_sales::orders::apply;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::relay::rekey::RekeyedSubscriptions;
use crate::{answers, invoices, relay};

/// Adds the route of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes.route(access::REKEY_CONTACTS, routes!(rekey))
}

/// The result for a page of contacts.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct RekeyedContacts {
    /// Number of the newest key in this router's key file.
    key: u32,
    /// Contacts that were moved to this key.
    moved: usize,
    /// Contacts that already had this key or a newer one.
    current: usize,
    /// Contacts whose key is not in the file any more.
    unreadable: usize,
    /// The subscriptions that this venue stores. Only on the first page, and only if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    subscriptions: Option<RekeyedSubscriptions>,
    /// `cursor` of the next page. Missing on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
}

impl RekeyedContacts {
    /// Adds a page of another kind, whose cursors begin with `letter`.
    fn add(&mut self, page: &Rekeyed, letter: char) {
        self.moved += page.moved;
        self.current += page.current;
        self.unreadable += page.unreadable;
        self.next_cursor = page.next.map(|seq| paging::encode_cursor(&format!("{letter}{seq}")));
    }
}

/// The result of moving a page of recipients, or of names and answers, to the newest key.
pub(crate) struct Rekeyed {
    moved: usize,
    current: usize,
    unreadable: usize,
    /// Where the next page begins.
    next: Option<u64>,
}

impl Rekeyed {
    pub(crate) fn new(page: &[(u64, Contact)], moved: usize, keys: &ContactKeys, next: Option<u64>) -> Self {
        let current = page
            .iter()
            .filter(|(_, sealed)| sealed.key_number >= keys.newest_number())
            .count();
        Self {
            moved,
            current,
            unreadable: page.len() - current - moved,
            next,
        }
    }
}

/// Move a venue's contacts to the newest key.
///
/// Handles up to 200 contacts, then up to 50 recipients of invoices, and then the names and answers of up to 64
/// bookings. All are counted as contacts.
/// The first page also moves the secrets of the subscriptions that the venue stores. After
/// the last page, nothing of the venue needs an older key of the key file. The request can be repeated.
#[utoipa::path(
    post, path = "/v1/admin/venues/{venue}/contacts/rekey", tag = "orders",
    params(("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page")),
    responses((status = 200, body = RekeyedContacts)),
)]
pub(crate) async fn rekey(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    call.needs_for("Orders", ORDERS)?;
    let [cursor] = call.parameters(["cursor"])?;
    // The recipients of invoices and the answers follow the contacts, and their cursors begin with a letter.
    let start = paging::start_after(cursor.as_deref())?.unwrap_or_else(|| "0".to_owned());
    let (is_at_recipients, is_at_answers) = (start.starts_with('r'), start.starts_with('a'));
    let after = start.trim_start_matches(['r', 'a']).parse::<u64>();
    let after = after.map_err(|_| invalid_parameter("cursor", "send `next_cursor` of the previous page unchanged"))?;
    let venue = call.venue(&slug, "{venue}")?;
    let keys = call.state.contacts.keys().ok_or_else(|| {
        let detail =
            "This router has no valid contact keys. Set `contact_keys_file`, and check it with `rotunda config check`.";
        Problem::new(Code::ContactsUnavailable, detail)
    })?;
    let query = Query::Contacts {
        venue: venue.number,
        after: if is_at_recipients || is_at_answers {
            u64::MAX
        } else {
            after
        },
    };
    let Answer::Contacts(contacts) = call.query(&query, venue.shard).await?.answer else {
        return Err(unknown_venue(&slug, "{venue}"));
    };
    let commands: Vec<Command> = contacts
        .iter()
        .filter_map(|(order, contact)| {
            let (order, contact) = (*order, keys.rewrap(contact)?);
            Some(Command {
                key: None,
                fingerprint: 0,
                venue: venue.number,
                actor: None,
                operation: Operation::Order(Box::new(OrderCommand::RekeyContact { order, contact })),
            })
        })
        .collect();
    let instance = "/v1/admin/venues/{venue}/contacts/rekey";
    try_join_all(commands.iter().map(|command| apply(&call, command, instance))).await?;
    let subscriptions = match cursor {
        None => relay::rekey::subscriptions(&call, &venue, &keys, instance).await?,
        Some(_) => None,
    };
    let key = keys.newest_number();
    let current = contacts.iter().filter(|(_, contact)| contact.key_number >= key).count();
    let last = contacts.get(MAX_CONTACTS - 1);
    let mut page = RekeyedContacts {
        key,
        moved: commands.len(),
        current,
        unreadable: contacts.len() - current - commands.len(),
        subscriptions,
        next_cursor: last.map(|(seq, _)| paging::encode_cursor(&seq.to_string())),
    };
    if last.is_none() && !is_at_answers {
        let after = if is_at_recipients { after } else { 0 };
        let recipients = invoices::recipient::rekey(&call, venue.number, &keys, after, instance).await?;
        page.add(&recipients, 'r');
    }
    if page.next_cursor.is_none() && call.needs(RULES_V4).is_ok() {
        let after = if is_at_answers { after } else { 0 };
        page.add(&answers::rekey(&call, &venue, &keys, after).await?, 'a');
    }
    Ok(no_store(json(StatusCode::OK, &page)))
}
