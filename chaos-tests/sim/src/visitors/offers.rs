//! Imports the venues of a simulation, and finds the slots that its visitors book.

use std::time::Duration;

use rotunda_booking::command::{Command, Operation};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_history::samples;
use rotunda_protocol::client::{ClientError, ClusterClient};
use rotunda_protocol::shard_map::ShardMap;
use tokio::time::{Instant, sleep};

use super::Offer;
use crate::cluster::START_MS;
use crate::museums;
use crate::plan::Plan;

/// Number of days whose slots only orders book.
const LATER_DAYS: i32 = 3;

/// Imports the venues and returns a few slots of each, so that visitors compete for them.
///
/// # Errors
/// If the cluster does not accept the venues in time.
pub async fn import_venues(client: &ClusterClient, plan: &Plan, deadline: Instant) -> Result<Vec<Offer>, ClientError> {
    let definitions = (0..museums::VENUES).map(museums::venue);
    let definitions: Vec<_> = match plan.commerce {
        true if plan.museum_rules => definitions
            .map(samples::with_commerce)
            .enumerate()
            .map(|(number, venue)| museums::with_rules(number, venue))
            .collect(),
        true => definitions.map(samples::with_commerce).collect(),
        false => definitions.collect(),
    };
    let slugs: Vec<String> = definitions.iter().map(|definition| definition.slug.clone()).collect();
    client.ready(deadline).await?;
    // Orders, waivers and catalogues with bundles need the newest cluster version. Raising it can fail at first,
    // because the nodes have not registered yet which versions they support.
    while let Err(error) = client.raise_version(None, "simulated", deadline).await {
        if Instant::now() >= deadline {
            return Err(error);
        }
        sleep(Duration::from_millis(100)).await;
    }
    let map = if plan.topology().homes {
        // A venue goes to a shard of its region, so the cluster must know the regions of its nodes.
        let knows_regions = |map: &ShardMap| map.nodes().iter().all(|node| map.region_of(node.id).is_some());
        while !knows_regions(&client.map()) && Instant::now() < deadline {
            sleep(Duration::from_millis(100)).await;
        }
        let homes = (0..).map(|venue| Some(plan.topology().home(venue)));
        let venues: Vec<_> = slugs.into_iter().zip(homes).collect();
        client.assign_venues_in_regions("simulated", &venues, deadline).await?
    } else {
        client.assign_venues("simulated", &slugs, deadline).await?
    };
    let mut offers = Vec::new();
    for definition in definitions {
        let info = map.venue(&definition.slug).ok_or(ClientError::UnknownVenue)?;
        let (venue, slug) = (info.number, definition.slug.clone());
        let command = Command {
            key: None,
            fingerprint: 0,
            venue,
            actor: None,
            operation: Operation::ImportVenue(Box::new(definition)),
        };
        client.submit(&command, deadline).await?;
        client.fill_calendar(venue, deadline).await?;
        let tomorrow = ServiceDay(i32::try_from(START_MS / 86_400_000).unwrap_or(0) + 1);
        let query = Query::Availability {
            venue,
            product: None,
            from: tomorrow,
            to: tomorrow,
        };
        let answered = client.query(&query, None, deadline).await?;
        if let Answer::Availability { slots, .. } = answered.answer {
            offers.extend(slots.into_iter().take(4).map(|slot| Offer {
                venue,
                slug: slug.clone(),
                slot: slot.slot,
                day: slot.day,
            }));
        }
    }
    Ok(offers)
}

/// Adds slots of the following days. Only orders book them, so that many orders find places.
///
/// # Errors
/// If the cluster does not answer in time.
pub async fn with_later_slots(
    client: &ClusterClient,
    offers: &[Offer],
    deadline: Instant,
) -> Result<Vec<Offer>, ClientError> {
    let mut all = offers.to_vec();
    let mut venues: Vec<&Offer> = offers.iter().collect();
    venues.dedup_by_key(|offer| offer.venue);
    for known in venues {
        let query = Query::Availability {
            venue: known.venue,
            product: Some(known.slot.product.clone()),
            from: ServiceDay(known.day.0 + 1),
            to: ServiceDay(known.day.0 + LATER_DAYS),
        };
        if let Answer::Availability { slots, .. } = client.query(&query, None, deadline).await?.answer {
            all.extend(slots.into_iter().map(|slot| Offer {
                slot: slot.slot,
                day: slot.day,
                ..known.clone()
            }));
        }
    }
    Ok(all)
}
