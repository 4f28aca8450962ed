//! Collects what the provider's page shows for an order: the museums' names, the buyer's language and e-mail address.
//!
//! The address is decrypted for the one request to the provider, and is neither stored nor logged.

use std::time::Duration;

use futures::future::{join, join_all};
use http::HeaderMap;
use http::header::ACCEPT_LANGUAGE;
use rotunda_booking::orders::OrderView;
use rotunda_booking::query::{Answer, Query};
use rotunda_front::contacts::OpenedContact;
use rotunda_front::language::Localizer;
use rotunda_front::state::RouterState;
use rotunda_payments::Secret;
use rotunda_payments::payment::PageDetails;
use tokio::time::Instant;

/// Time limit of the reads. A buyer waits meanwhile, and can pay without any of the details.
const DEADLINE: Duration = Duration::from_secs(1);

pub(super) async fn details(state: &RouterState, order: &OrderView) -> PageDetails {
    let deadline = Instant::now() + DEADLINE;
    let legs = order.order.legs.iter();
    let catalogues = join_all(legs.map(|leg| state.catalogue.get(&*state.backend, leg.venue, None, deadline)));
    let (contact, catalogues) = join(contact(state, order, deadline), catalogues).await;
    let (email, language) = contact.map(|contact| (contact.address, contact.language)).unzip();
    let language = language.filter(|language| !language.is_empty());
    let mut headers = HeaderMap::new();
    headers.extend(
        language
            .iter()
            .filter_map(|tag| Some((ACCEPT_LANGUAGE, tag.parse().ok()?))),
    );
    let mut localizer = Localizer::of(&headers);
    // All names or none: a pass must not look like a ticket for one of its museums.
    let names: Option<Vec<&str>> = catalogues
        .iter()
        .map(|catalogue| {
            let venue = &catalogue.as_ref().ok()?.as_ref()?.definition;
            Some(localizer.name(&venue.language, &venue.name, &venue.texts))
        })
        .collect();
    PageDetails {
        title: names.map(|names| format!("{} · {}", names.join(" + "), order.reference)),
        language,
        email: email.as_deref().map(Secret::new),
    }
}

async fn contact(state: &RouterState, order: &OrderView, deadline: Instant) -> Option<OpenedContact> {
    if !order.order.has_contact {
        return None;
    }
    let query = Query::Contact { order: order.id };
    match state.backend.query(&query, None, deadline).await.ok()?.answer {
        Answer::Contact(contact) => state.contacts.open(&contact?),
        _ => None,
    }
}
