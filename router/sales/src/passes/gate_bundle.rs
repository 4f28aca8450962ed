//! What an offline gate needs for passes. Any venue of the network may have sold passes for the gate's venue, also of a
//! good that its catalogue no longer has, so each shard of the network gets one query.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::passes::{GateEdition, MAX_LISTED, PassAnswer, PassQuery};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_front::call::Call;
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::day_start;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V4;
use serde::Serialize;
use tokio::time::{Instant, timeout_at};
use utoipa::ToSchema;

use super::{may_admit, present_name};

/// Longest wait for the issuers. A shard that is down must not keep the gates of other venues from their bundles.
const TIMEOUT: Duration = Duration::from_millis(1_500);

/// The passes that a gate's venue admits.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct GatePasses {
    /// The venues that sell or have sold them.
    issuers: Vec<PassIssuer>,
    /// Numbers of the venues whose shard did not answer. A gate keeps what its previous bundle says about them.
    missing: Vec<u32>,
    /// The service days that begin after midnight, from `from` to the day after `to`, each with the minute of local time
    /// at which it begins. An earlier scan counts for the day before. Missing if there are none.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(required = false)]
    day_starts: BTreeMap<String, u16>,
}

/// A venue that sells passes.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PassIssuer {
    /// Venue id.
    venue: String,
    /// The venue's number in the ids of its passes.
    number: u32,
    /// Its keys that are not retired.
    keys: Vec<IssuerKey>,
    /// Its editions that are on sale or may still admit.
    editions: Vec<PassEdition>,
}

/// A key that signs passes.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct IssuerKey {
    /// Number of the key.
    key: u16,
    /// Public key in hexadecimal.
    public: String,
}

/// The passes of one good with the same terms.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PassEdition {
    /// The number in their codes.
    edition: u64,
    /// Id of the good.
    good: String,
    /// Name, in the chosen language.
    name: String,
    /// Number of consecutive days on which a pass admits.
    days: u32,
    /// The first entry is at most this many days after the sale.
    use_within_days: u32,
    /// `once_per_venue` or `once_per_day`.
    entries: &'static str,
    /// `first_scan` or `sale`.
    valid_from: &'static str,
    /// Whether the visitor must show a proof.
    id_required: bool,
    /// The number of people whom one scan admits together.
    pax: u32,
    /// Ids of the products at whose gates a pass admits; empty for all.
    products: Vec<String>,
    /// For each cancelled pass: the booking's sequence number and the ticket's number.
    #[schema(value_type = Vec<Vec<u64>>)]
    void: Vec<(u64, u16)>,
    /// For each used pass: these two numbers, the day of its first entry, and whether it has entered this venue.
    #[schema(value_type = Vec<Vec<serde_json::Value>>)]
    used: Vec<(u64, u16, String, bool)>,
    /// Only if the lists were cut, at 20,000 passes in a bundle: passes that were sold before this day may be missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date)]
    complete_from: Option<String>,
}

impl PassEdition {
    fn new(edition: GateEdition, name: Option<String>) -> Self {
        let (mut void, mut used) = (Vec::new(), Vec::new());
        for pass in edition.listed {
            match pass.first_entry {
                Some(day) => used.push((pass.seq, pass.number, day.to_string(), pass.was_here)),
                None => void.push((pass.seq, pass.number)),
            }
        }
        Self {
            edition: edition.edition,
            good: edition.good,
            name: name.unwrap_or(edition.name),
            days: edition.terms.days,
            use_within_days: edition.terms.use_within_days,
            entries: edition.terms.entries.as_str(),
            valid_from: edition.terms.valid_from.as_str(),
            id_required: edition.terms.id_required,
            pax: edition.terms.pax,
            products: edition.terms.products,
            void,
            used,
            complete_from: edition.complete_from.map(|day| day.to_string()),
        }
    }
}

/// The passes that may admit at `venue` on `from` or later; `None` if there are none. The caller has checked the token.
pub(crate) async fn read(
    call: &Call,
    venue: &VenueInfo,
    definition: &VenueDefinition,
    from: ServiceDay,
    to: ServiceDay,
) -> Result<Option<GatePasses>, Problem> {
    let map = call.shard_map()?;
    if map.cluster_version() < RULES_V4 {
        return Ok(None);
    }
    let mut shards: BTreeMap<u64, Vec<VenueNo>> = BTreeMap::new();
    for issuer in map.venues().iter().filter(|issuer| may_admit(issuer, venue)) {
        shards.entry(issuer.shard).or_default().push(issuer.number);
    }
    let deadline = Instant::now() + TIMEOUT;
    let ask = |shard: u64, issuers: Vec<VenueNo>, limit: u32| async move {
        let gate = (venue.number, venue.slug.clone());
        let query = Query::Pass {
            venue: *issuers.first()?,
            query: PassQuery::ForGate {
                issuers,
                gate,
                from,
                limit,
            },
        };
        let answered = timeout_at(Instant::now() + TIMEOUT, call.query_authorized(&query, shard)).await;
        match answered.ok()?.ok()?.answer {
            Answer::Pass(PassAnswer::ForGate(found)) => Some(found),
            _ => None,
        }
    };
    // The first round has no lists. It finds the shards with issuers, which share the room for the lists in the second.
    let (mut missing, mut found, mut limit) = (Vec::new(), Vec::new(), 0);
    for _ in 0..2 {
        let queries: Vec<_> = shards
            .iter()
            .map(|(shard, issuers)| ask(*shard, issuers.clone(), limit))
            .collect();
        let answers = join_all(queries).await;
        found.clear();
        for (issuers, answer) in shards.values_mut().zip(answers) {
            if answer.is_none() {
                missing.extend(issuers.iter().map(|issuer| issuer.0));
            }
            *issuers = answer.iter().flatten().map(|issuer| issuer.venue).collect();
            found.extend(answer.unwrap_or_default());
        }
        shards.retain(|_, issuers| !issuers.is_empty());
        limit = MAX_LISTED / shards.len().max(1) as u32;
    }
    let mut issuers = Vec::new();
    for issuer in found {
        let Some(info) = map.venue_no(issuer.venue) else {
            continue;
        };
        let mut editions = Vec::new();
        for edition in issuer.editions {
            let name = timeout_at(deadline, present_name(call, info, &edition.good)).await;
            editions.push(PassEdition::new(edition, name.ok().flatten()));
        }
        let keys = issuer.keys.iter().map(|key| IssuerKey {
            key: key.key,
            public: hex::encode(key.public),
        });
        issuers.push(PassIssuer {
            venue: info.slug.clone(),
            number: info.number.0,
            keys: keys.collect(),
            editions,
        });
    }
    let day_starts = (from.0..=to.0 + 1)
        .map(ServiceDay)
        .map(|day| (day.to_string(), day_start(definition, day)))
        .filter(|(_, minute)| *minute > 0)
        .collect();
    Ok((!issuers.is_empty() || !missing.is_empty()).then_some(GatePasses {
        issuers,
        missing,
        day_starts,
    }))
}
