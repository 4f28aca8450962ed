//! An index of bundles by their id. A bundle is an offer that covers several venues, and is in the catalogue of each of
//! them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::{FutureExt, StreamExt, stream};
use parking_lot::Mutex;
use rotunda_booking::catalogue::BundleDefinition;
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

/// A bundle and the museum network that sells it.
#[derive(Clone, Debug)]
pub struct FoundBundle {
    /// Id of the network.
    pub network: Option<Arc<str>>,
    /// The bundle.
    pub definition: Arc<BundleDefinition>,
}

/// All bundles at some moment.
#[derive(Debug)]
pub struct Index {
    built: Instant,
    /// Whether the catalogues of all venues could be read.
    pub is_complete: bool,
    /// The bundles, by id. Several networks may use the same id.
    pub bundles: BTreeMap<String, Vec<FoundBundle>>,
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
            (venue.network, catalogue)
        };
        read.boxed()
    });
    let read: Vec<_> = stream::iter(reads).buffered(CONCURRENT).collect().await;
    let mut index = Index {
        built: Instant::now(),
        is_complete: read.iter().all(|(_, catalogue)| catalogue.is_ok()),
        bundles: BTreeMap::new(),
    };
    for (network, catalogue) in read {
        let Ok(Some(catalogue)) = catalogue else { continue };
        for bundle in &catalogue.definition.checkout.bundles {
            let found = index.bundles.entry(bundle.slug.clone()).or_default();
            // The catalogues of all its venues contain the bundle; keep it once for each network.
            if !found.iter().any(|known| known.network == network) {
                found.push(FoundBundle {
                    network: network.clone(),
                    definition: Arc::new(bundle.clone()),
                });
            }
        }
    }
    index
}
