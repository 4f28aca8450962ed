//! An index of bundles by their id. A bundle is an offer that covers several venues, and is in the catalogue of each of
//! them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::{FutureExt, StreamExt, stream};
use parking_lot::Mutex;
use rotunda_booking::catalogue::{BundleDefinition, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_protocol::shard_map::VenueInfo;
use tokio::time::Instant;

use crate::backend::Backend;
use crate::catalogue_cache::CatalogueCache;

/// An index that is older than this is built again.
const MAX_AGE: Duration = Duration::from_secs(30);
/// Minimum time between two builds of the index, because a build reads the catalogues of all venues. The index is built
/// before [`MAX_AGE`] if it lacks the requested bundle, which may have been imported a moment ago, or if some
/// catalogues could not be read.
const MIN_AGE: Duration = Duration::from_secs(5);
/// Time limit for building the index. A shard that does not answer must not use up the time of the request.
const BUILD_TIME: Duration = Duration::from_secs(2);
/// Number of catalogues that are read at the same time.
const CONCURRENT: usize = 16;

/// All bundles at some moment.
#[derive(Debug)]
pub struct Index {
    built: Instant,
    /// Whether the catalogues of all venues could be read.
    pub is_complete: bool,
    /// The bundles, by id. Imports keep ids unique, but older versions did not: the bundle with the oldest venue then
    /// has the id.
    pub bundles: BTreeMap<String, BundleDefinition>,
    /// For each of `bundles` and each of its units: the channels that sell the unit at all legs.
    pub channels: BTreeMap<String, Vec<Vec<Channel>>>,
}

/// Builds and keeps the index of all bundles.
#[derive(Debug, Default)]
pub struct Bundles {
    current: Mutex<Option<Arc<Index>>>,
    /// Held while the index is built, so that concurrent requests wait for one result.
    building: tokio::sync::Mutex<()>,
}

impl Bundles {
    /// The bundles of all venues.
    pub async fn all(&self, backend: &dyn Backend, catalogues: &CatalogueCache, deadline: Instant) -> Arc<Index> {
        self.at_most(MAX_AGE, backend, catalogues, deadline).await
    }

    /// An index with this bundle, or the newest one if there is no such bundle.
    pub async fn with(
        &self,
        id: &str,
        backend: &dyn Backend,
        catalogues: &CatalogueCache,
        deadline: Instant,
    ) -> Arc<Index> {
        let index = self.at_most(MAX_AGE, backend, catalogues, deadline).await;
        if index.bundles.contains_key(id) {
            return index;
        }
        self.at_most(MIN_AGE, backend, catalogues, deadline).await
    }

    fn younger_than(&self, age: Duration) -> Option<Arc<Index>> {
        let current = self.current.lock();
        let index = current.as_ref()?;
        let age = if index.is_complete { age } else { MIN_AGE };
        (index.built.elapsed() < age).then(|| Arc::clone(index))
    }

    async fn at_most(
        &self,
        age: Duration,
        backend: &dyn Backend,
        catalogues: &CatalogueCache,
        deadline: Instant,
    ) -> Arc<Index> {
        if let Some(index) = self.younger_than(age) {
            return index;
        }
        let _building = self.building.lock().await;
        if let Some(index) = self.younger_than(age) {
            return index;
        }
        let deadline = deadline.min(Instant::now() + BUILD_TIME);
        let index = Arc::new(build(backend, catalogues, deadline).await);
        *self.current.lock() = Some(Arc::clone(&index));
        index
    }
}

async fn build(backend: &dyn Backend, catalogues: &CatalogueCache, deadline: Instant) -> Index {
    let map = backend.map();
    let reads = map.venues().iter().cloned().map(|venue: VenueInfo| {
        let read = async move {
            let catalogue = catalogues.get(backend, venue.number, None, deadline).await;
            (venue.number, catalogue)
        };
        read.boxed()
    });
    let mut read: Vec<_> = stream::iter(reads).buffered(CONCURRENT).collect().await;
    read.sort_by_key(|(number, _)| *number);
    let mut index = Index {
        built: Instant::now(),
        is_complete: read.iter().all(|(_, catalogue)| catalogue.is_ok()),
        bundles: BTreeMap::new(),
        channels: BTreeMap::new(),
    };
    let catalogues = read
        .iter()
        .filter_map(|(_, catalogue)| catalogue.as_ref().ok()?.as_ref());
    let venues: Vec<&VenueDefinition> = catalogues.map(|catalogue| &*catalogue.definition).collect();
    let by_id: BTreeMap<&str, &VenueDefinition> = venues.iter().map(|venue| (venue.slug.as_str(), *venue)).collect();
    let is_left_over = |bundle: &BundleDefinition| {
        let mut legs = bundle.legs.iter().filter_map(|(id, _)| by_id.get(id.as_str()));
        let is_same = |known: &BundleDefinition| known.slug == bundle.slug && known.legs == bundle.legs;
        legs.any(|leg| !leg.checkout.bundles.iter().any(is_same))
    };
    // A copy that its other venues have lost or replaced cannot be sold, so it must not hide one that can.
    let copies = venues.iter().flat_map(|venue| &venue.checkout.bundles);
    let (left_over, whole): (Vec<_>, Vec<_>) = copies.partition(|bundle| is_left_over(bundle));
    for bundle in whole.into_iter().chain(left_over) {
        index
            .bundles
            .entry(bundle.slug.clone())
            .or_insert_with(|| bundle.clone());
    }
    for (id, bundle) in &index.bundles {
        let units = bundle.units.iter().map(|unit| channels(bundle, &unit.units, &by_id));
        index.channels.insert(id.clone(), units.collect());
    }
    index
}

/// The channels that sell `units`, one for each leg. A venue whose catalogue was not read excludes no channel.
fn channels(bundle: &BundleDefinition, units: &[String], venues: &BTreeMap<&str, &VenueDefinition>) -> Vec<Channel> {
    let mut channels = Channel::ALL.to_vec();
    for ((venue, product), unit) in bundle.legs.iter().zip(units) {
        if let Some(venue) = venues.get(venue.as_str())
            && let Some(product) = venue.products.iter().find(|known| known.slug == *product)
            && let Some(unit) = product.units.iter().find(|known| known.slug == *unit)
        {
            channels.retain(|channel| product.offer.channels.allows(*channel) && unit.rules.channels.allows(*channel));
        }
    }
    channels
}
