//! Makes, lists, changes and deletes subscriptions: the URLs that get webhooks.
//!
//! A token reaches a subscription only if it is valid for all venues that the subscription covers or will cover. Other
//! subscriptions do not exist for it.

mod request;
mod view;

use axum::body::Bytes;
use axum::response::{IntoResponse, Response};
use http::header::LOCATION;
use http::{HeaderValue, StatusCode};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::relay::{
    NewSubscription, RelayCommand, Sealed, Secrets, Subscription, SubscriptionChange, SubscriptionId, Target,
};
use rotunda_front::body;
use rotunda_front::call::{Applied, Call, PathParams, json, no_store};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::{ShardMap, VenueInfo};
use rotunda_protocol::version::RELAYS;
use rotunda_webhooks::Secret;
use serde_json::json;

use self::request::{EditSubscription, RotateSecret, Subscribe};
use self::view::{SubscriptionJson, SubscriptionList, SubscriptionStatus, SubscriptionWithSecret};
use super::{Writer, backlogs, contact_keys, stored_subscriptions, subscription_of, venues_where};

/// Subscribe to webhooks.
///
/// A relay sends each later event of the venues to the URL, signed as Standard Webhooks specifies; see the schema
/// `Webhook`. The response has the signing secret, which cannot be read again. A retry with the same `Idempotency-Key`
/// returns the same id and secret.
#[utoipa::path(
    post, path = "/v1/subscriptions", tag = "webhooks", request_body = Subscribe,
    params(("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each request, and the same one for its retries")),
    responses(
        (status = 201, body = SubscriptionWithSecret, headers(("Location" = String, description = "Path of the subscription"))),
    ),
)]
pub(crate) async fn create(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    call.needs(RELAYS)?;
    let request: Subscribe = body::read(&call.headers, &bytes)?;
    let (network, venues) = request::coverage(&call, request.network, &request.venues.unwrap_or_default())?;
    let target = Target {
        url: request::url(&call, &request.url)?,
        description: request::description(&request.description.unwrap_or_default())?,
        kinds: request::kinds(&request.types.unwrap_or_default())?,
    };
    let secrets = Secrets {
        current: new_secret(&call)?,
        previous: None,
        notify: request::notify(&call, request.notify.as_deref())?,
    };
    let numbers: Vec<u32> = venues.iter().map(|venue| venue.0).collect();
    let meaning = json!([
        target.url,
        target.description,
        view::type_names(&target.kinds),
        network,
        numbers,
        secrets.notify.is_some(),
    ]);
    let writer = Writer::new(&call, "/v1/subscriptions".to_owned(), &meaning)?;
    let owned = venues_where(&call, |venue| {
        network.is_none() || venue.network.as_deref() == network.as_deref()
    })?;
    let (existing, imported) = futures::try_join!(stored_subscriptions(&call, &owned), backlogs(&call, owned.clone()))?;
    // A sibling's home comes first, so that a retry reaches the same home even if a venue with a lower number has got
    // its catalogue since.
    let sibling = existing.iter().find(|known| known.network == network);
    let home = sibling.map(|known| known.id.home);
    let home = home
        .or(imported.first().map(|(venue, _)| venue.number))
        .ok_or_else(|| {
            Problem::new(
                Code::UnknownVenue,
                "There is no venue to subscribe to yet. Import a catalogue first: `rotunda import FILE`.",
            )
        })?;
    let covered = imported
        .iter()
        .filter(|(venue, _)| venues.is_empty() || venues.contains(&venue.number));
    let starts = covered
        .map(|(venue, backlog)| (venue.number, backlog.next_event))
        .collect();
    let new = NewSubscription {
        target,
        network,
        venues,
        starts,
        secrets,
    };
    let applied = writer.apply(home, RelayCommand::Subscribe(new)).await?;
    let mut response = respond_with_secret(&call, StatusCode::CREATED, &applied)?;
    if let Ok(location) = HeaderValue::try_from(path_of(subscription_of(&applied)?.id)) {
        response.headers_mut().insert(LOCATION, location);
    }
    Ok(response)
}

/// List subscriptions.
///
/// Contains those that cover only venues that the token is valid for.
#[utoipa::path(
    get, path = "/v1/subscriptions", tag = "webhooks",
    responses((status = 200, body = SubscriptionList)),
)]
pub(crate) async fn list(call: Call) -> Result<Response, Problem> {
    call.needs(RELAYS)?;
    call.parameters([])?;
    let venues = venues_where(&call, |venue| call.is_allowed_at(venue))?;
    let (subscriptions, backlogs) = futures::try_join!(visible(&call), backlogs(&call, venues))?;
    let map = call.shard_map()?;
    let status = |subscription| SubscriptionStatus::new(&map, subscription, &backlogs);
    let data = subscriptions.iter().map(status).collect();
    Ok(no_store(json(StatusCode::OK, &SubscriptionList { data })))
}

/// Get a subscription.
#[utoipa::path(
    get, path = "/v1/subscriptions/{subscription}", tag = "webhooks",
    params(("subscription" = String, Path, description = "Subscription id")),
    responses((status = 200, body = SubscriptionStatus)),
)]
pub(crate) async fn get(call: Call, PathParams(id): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let subscription = find(&call, &id).await?;
    let venues = venues_where(&call, |venue| covers(&subscription, venue))?;
    let backlogs = backlogs(&call, venues).await?;
    let status = SubscriptionStatus::new(&*call.shard_map()?, &subscription, &backlogs);
    Ok(no_store(json(StatusCode::OK, &status)))
}

/// Change a subscription.
///
/// Fields that are left out stay as they are. A disabled subscription loses no event: it continues where it stopped
/// when it is enabled. The venues cannot be changed; make another subscription.
#[utoipa::path(
    patch, path = "/v1/subscriptions/{subscription}", tag = "webhooks", request_body = EditSubscription,
    params(
        ("subscription" = String, Path, description = "Subscription id"),
        ("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses((status = 200, body = SubscriptionJson)),
)]
pub(crate) async fn edit(call: Call, PathParams(id): PathParams<String>, bytes: Bytes) -> Result<Response, Problem> {
    let id = find(&call, &id).await?.id;
    let edit: EditSubscription = body::read(&call.headers, &bytes)?;
    let url = edit.url.map(|url| request::url(&call, &url)).transpose()?;
    let description = edit.description.as_deref().map(request::description).transpose()?;
    let kinds = edit.types.as_deref().map(request::kinds).transpose()?;
    let notify = edit.notify.map(|address| request::notify(&call, address.as_deref()));
    let notify = notify.transpose()?;
    let meaning = json!([
        url,
        description,
        kinds.as_deref().map(view::type_names),
        notify.as_ref().map(Option::is_some),
        edit.enabled,
    ]);
    let change = SubscriptionChange::Edit {
        url,
        description,
        kinds,
        notify,
        enabled: edit.enabled,
    };
    let command = RelayCommand::ChangeSubscription { seq: id.seq, change };
    let applied = Writer::new(&call, path_of(id), &meaning)?
        .apply(id.home, command)
        .await?;
    let changed = SubscriptionJson::new(&*call.shard_map()?, subscription_of(&applied)?);
    Ok(applied.with_commit_headers(no_store(json(StatusCode::OK, &changed))))
}

/// Delete a subscription.
///
/// Its undelivered events are not sent any more. Webhooks that are under way may still arrive.
#[utoipa::path(
    delete, path = "/v1/subscriptions/{subscription}", tag = "webhooks",
    params(("subscription" = String, Path, description = "Subscription id")),
    responses((status = 204, description = "The subscription was deleted")),
)]
pub(crate) async fn delete(call: Call, PathParams(id): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let id = find(&call, &id).await?.id;
    let writer = Writer::new(&call, path_of(id), &json!(null))?;
    let applied = writer.apply(id.home, RelayCommand::Unsubscribe { seq: id.seq }).await?;
    Ok(applied.with_commit_headers(StatusCode::NO_CONTENT.into_response()))
}

/// Replace a subscription's secret.
///
/// During the overlap each webhook has two signatures, so the receiver can change to the new secret at any time. The
/// response has the new secret, which cannot be read again. Rotating during an overlap ends the use of the oldest
/// secret.
#[utoipa::path(
    post, path = "/v1/subscriptions/{subscription}/secret", tag = "webhooks", request_body(content = Option<RotateSecret>),
    params(
        ("subscription" = String, Path, description = "Subscription id"),
        ("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses((status = 200, body = SubscriptionWithSecret)),
)]
pub(crate) async fn rotate(call: Call, PathParams(id): PathParams<String>, bytes: Bytes) -> Result<Response, Problem> {
    let id = find(&call, &id).await?.id;
    let overlap_minutes = body::read_optional::<RotateSecret>(&call.headers, &bytes)?.overlap_minutes()?;
    let writer = Writer::new(&call, format!("{}/secret", path_of(id)), &json!(overlap_minutes))?;
    let change = SubscriptionChange::RotateSecret {
        secret: new_secret(&call)?,
        overlap_minutes,
    };
    let command = RelayCommand::ChangeSubscription { seq: id.seq, change };
    respond_with_secret(&call, StatusCode::OK, &writer.apply(id.home, command).await?)
}

/// The subscription with the id in a path, if the caller's token reaches it.
pub(super) async fn find(call: &Call, id: &str) -> Result<Subscription, Problem> {
    call.needs(RELAYS)?;
    let unknown = || {
        Problem::new(
            Code::UnknownSubscription,
            "There is no such subscription among those of this token. GET /v1/subscriptions lists them.",
        )
    };
    let id: SubscriptionId = id.parse().map_err(|_| unknown())?;
    let home = venues_where(call, |venue| venue.number == id.home && may_be_home(call, venue))?;
    let stored = stored_subscriptions(call, &home).await?;
    let map = call.shard_map()?;
    let found = stored.into_iter().find(|known| known.id == id);
    found.filter(|known| is_visible(call, &map, known)).ok_or_else(unknown)
}

/// The subscriptions that the caller's token reaches, in order of id.
pub(super) async fn visible(call: &Call) -> Result<Vec<Subscription>, Problem> {
    let homes = venues_where(call, |venue| may_be_home(call, venue))?;
    let mut subscriptions = stored_subscriptions(call, &homes).await?;
    let map = call.shard_map()?;
    subscriptions.retain(|known| is_visible(call, &map, known));
    Ok(subscriptions)
}

/// Whether the subscription gets the events of this venue.
pub(super) fn covers(subscription: &Subscription, venue: &VenueInfo) -> bool {
    subscription.covers(venue.number, venue.network.as_deref())
}

fn may_be_home(call: &Call, venue: &VenueInfo) -> bool {
    let holder = call.caller.holder();
    holder.is_some_and(|holder| holder.is_of(venue.network.as_deref()))
}

fn is_visible(call: &Call, map: &ShardMap, subscription: &Subscription) -> bool {
    let is_allowed = |venue: &VenueNo| map.venue_no(*venue).is_some_and(|venue| call.is_allowed_at(venue));
    let has_its_venues = !subscription.venues.is_empty() && subscription.venues.iter().all(is_allowed);
    call.caller.holder().is_some_and(|holder| {
        holder.is_of(subscription.network.as_deref()) && (holder.has_all_venues() || has_its_venues)
    })
}

fn path_of(id: SubscriptionId) -> String {
    format!("/v1/subscriptions/{id}")
}

fn new_secret(call: &Call) -> Result<Sealed, Problem> {
    seal(call, Secret::generate().map_err(|_| no_randomness())?.expose())
}

fn seal(call: &Call, text: &str) -> Result<Sealed, Problem> {
    contact_keys(call)?.seal_secret(text).map_err(|_| no_randomness())
}

fn no_randomness() -> Problem {
    tracing::error!("the operating system returned no random bytes for a subscription");
    Problem::new(
        Code::Internal,
        "The router cannot create a random secret. Nothing was changed.",
    )
}

/// Takes the secret from the outcome, because a retry must return the secret of the first attempt.
fn respond_with_secret(call: &Call, status: StatusCode, applied: &Applied) -> Result<Response, Problem> {
    let subscription = subscription_of(applied)?;
    let secret = contact_keys(call)?.open_secret(&subscription.secrets.current);
    let secret = secret.ok_or_else(|| {
        Problem::new(
            Code::ContactsUnavailable,
            "The request has taken effect, but this router lacks the contact key that encrypts the secret. Give all \
             routers the same `contact_keys_file`, then send the request again with the same Idempotency-Key.",
        )
    })?;
    let body = SubscriptionWithSecret {
        subscription: SubscriptionJson::new(&*call.shard_map()?, subscription),
        secret,
    };
    Ok(applied.with_commit_headers(no_store(json(status, &body))))
}
