//! Exports a network's catalogue, with all edits, as a file that can be imported again.

use std::collections::BTreeMap;

use axum::body::Body;
use axum::response::Response;
use futures::{FutureExt, Stream, StreamExt, TryStreamExt, stream};
use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode};
use rotunda_booking::catalogue::{NetworkDescription, VenueDefinition};
use rotunda_booking::query::{Answer, Query};
use rotunda_front::app::NETWORK_BODY_LIMIT;
use rotunda_front::auth;
use rotunda_front::call::{Call, invalid_parameter, json, no_store};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::describe;
use super::regions::with_region;

/// Number of venues that are read concurrently.
const CONCURRENT_READS: usize = 8;

/// Fields that people look for first, in their order. Other plain fields follow in alphabetical order.
const FIRST_FIELDS: [&str; 12] = [
    "network",
    "id",
    "name",
    "description",
    "kind",
    "type",
    "price",
    "dates",
    "days",
    "from",
    "to",
    "venue",
];

/// Fields with long lists, in their order at the end of an object.
const LAST_FIELDS: [&str; 11] = [
    "translations",
    "opening",
    "special_days",
    "starts",
    "closed",
    "price_rules",
    "units",
    "products",
    "goods",
    "venues",
    "bundles",
];

/// The syntax of a catalogue file.
#[derive(Clone, Copy)]
pub(super) enum FileFormat {
    Json,
    Yaml,
}

impl FileFormat {
    /// Parses the parameter `format`.
    pub(super) fn of(parameter: Option<&str>) -> Result<Self, Problem> {
        match parameter {
            None | Some("json") => Ok(Self::Json),
            Some("yaml") => Ok(Self::Yaml),
            Some(_) => Err(invalid_parameter("format", "it must be `json` or `yaml`")),
        }
    }

    pub(super) fn response(self, document: &Value) -> Result<Response, Problem> {
        if let Self::Json = self {
            return Ok(no_store(json(StatusCode::OK, &InFileOrder(document))));
        }
        let text = serde_saphyr::to_string(&InFileOrder(document)).map_err(|error| {
            tracing::error!(%error, "cannot write a catalogue as YAML");
            Problem::new(Code::Internal, "The catalogue cannot be written as YAML.")
        })?;
        let mut response = Response::new(Body::from(text));
        let media_type = HeaderValue::from_static("application/yaml");
        response.headers_mut().insert(CONTENT_TYPE, media_type);
        Ok(no_store(response))
    }
}

/// Serializes a document with its fields in the order in which people write them.
struct InFileOrder<'a>(&'a Value);

impl Serialize for InFileOrder<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::Array(elements) => serializer.collect_seq(elements.iter().map(InFileOrder)),
            Value::Object(fields) => {
                let mut fields: Vec<_> = fields.iter().map(|(name, value)| (name, InFileOrder(value))).collect();
                let position = |list: &[&str], name: &str| list.iter().position(|known| *known == name);
                fields.sort_by_key(|(name, _)| {
                    let first = position(&FIRST_FIELDS, name).unwrap_or(usize::MAX);
                    (first, position(&LAST_FIELDS, name))
                });
                serializer.collect_map(fields)
            }
            other => other.serialize(serializer),
        }
    }
}

/// Export the catalogue of a network.
///
/// The file has every venue of the network as it is now, with all edits. The network's defaults are filled in at each
/// venue, and the comments of the imported file are gone. Importing it changes nothing, except that the shares of
/// bundles follow edited prices. An import of an older file replaces all edits of its venues.
#[utoipa::path(
    get, path = "/v1/admin/network", tag = "operator",
    params(
        ("network" = Option<String>, Query, description = "Network id. Default: that of the token, or the cluster's only network"),
        ("format" = Option<String>, Query, pattern = "^(json|yaml)$", description = "`json` or `yaml`; default: `json`"),
    ),
    responses((status = 200, content((NetworkDescription = "application/json"), (String = "application/yaml")))),
)]
pub(crate) async fn network(call: Call) -> Result<Response, Problem> {
    let [network, format] = call.parameters(["network", "format"])?;
    let format = FileFormat::of(format.as_deref())?;
    let (id, map) = (network_of(&call, network)?, call.shard_map()?);
    let (mut venues, mut bundles, mut bytes) = (Vec::new(), BTreeMap::new(), 0);
    let (mut name, mut language) = (None, None);
    let is_of_network = |venue: &&VenueInfo| venue.network.as_deref() == Some(&id);
    let mut definitions = definitions(&call, map.venues().iter().filter(is_of_network).collect());
    while let Some(definition) = definitions.try_next().await? {
        let venue = with_region(describe::venue(&definition)?, &definition.slug, &map);
        bytes += venue.to_string().len();
        if bytes > NETWORK_BODY_LIMIT.bytes {
            let detail = "The network is too large for one file. Read GET /v1/admin/venues/{venue}/catalogue instead.";
            return Err(Problem::new(Code::TooLarge, detail));
        }
        venues.push(venue);
        name = name.or(definition.storefront.network_name);
        for bundle in definition.checkout.bundles {
            bundles.insert(bundle.slug.clone(), describe::bundle(&bundle));
            language = language.or(Some(bundle.language).filter(|language| !language.is_empty()));
        }
    }
    let header = json!({ "id": id, "name": name.as_ref().unwrap_or(&id), "language": language });
    let bundles: Value = bundles.into_values().collect();
    format.response(&json!({ "network": describe::present(header), "venues": venues, "bundles": bundles }))
}

fn network_of(call: &Call, requested: Option<String>) -> Result<String, Problem> {
    let map = call.shard_map()?;
    let own = call.caller.holder().and_then(|holder| holder.network.as_deref());
    let networks = map.networks();
    let only = networks.first().copied().filter(|_| networks.len() == 1);
    let Some(id) = requested.or_else(|| own.or(only).map(str::to_owned)) else {
        let detail = "it is required, unless the cluster has exactly one network";
        return Err(invalid_parameter("network", detail));
    };
    auth::authorize_for(&call.caller, Some(&id))?;
    if !networks.contains(id.as_str()) {
        return Err(invalid_parameter("network", "no such network"));
    }
    Ok(id)
}

/// The definitions of the chosen venues, in the order of their first import. The caller's token is not checked.
pub(super) fn definitions<'a>(
    call: &'a Call,
    venues: Vec<&VenueInfo>,
) -> impl Stream<Item = Result<VenueDefinition, Problem>> + Unpin + use<'a> {
    let mut venues: Vec<VenueInfo> = venues.into_iter().cloned().collect();
    venues.sort_by_key(|venue| venue.number);
    let read = move |venue: VenueInfo| {
        let reading = async move {
            let query = Query::Venue { venue: venue.number };
            // A venue can be assigned to a shard without having been imported.
            Ok(match call.query_authorized(&query, venue.shard).await?.answer {
                Answer::Venue { definition, .. } => Some(*definition),
                _ => None,
            })
        };
        reading.boxed()
    };
    let reads = stream::iter(venues.into_iter().map(read).collect::<Vec<_>>()).buffered(CONCURRENT_READS);
    reads.try_filter_map(|found| std::future::ready(Ok(found))).boxed()
}
