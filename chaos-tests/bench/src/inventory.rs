//! What a benchmark sells. Each kind of inventory generates a catalogue for the import. Its capacities are so large
//! that nothing sells out, except for slots that are meant to.

use std::fmt::{self, Write as _};

use bytes::Bytes;
use rotunda_booking::catalogue::bounds::MAX_CAPACITY;
use rotunda_booking::ids::{SlotRef, VenueNo};
use rotunda_booking::time::ServiceDay;
use rotunda_chaos::cluster::{Cluster, MERIDIAN};
use rotunda_chaos::traffic::{self, Offer, day};
use rotunda_chaos::visitor::Visitor;

/// First day that is sold, in days from now: later than the days on which sales may already have ended, and early
/// enough to be on sale.
const FIRST_DAY: i64 = 2;
/// Number of days that are sold of [`Inventory::WholeNetwork`].
const WEEK: i64 = 7;
const DAY_MS: i64 = 86_400_000;
/// Number of quantities that a client chooses from: the smallest permitted one and those that follow it.
pub const QUANTITY_CHOICES: u32 = 4;

/// The kinds of inventory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Inventory {
    /// One slot of one venue, which never sells out.
    HotSlot,
    /// Every slot of one week of the museum network, none of which sells out.
    WholeNetwork,
    /// The slots of one product on one day.
    OneDay {
        /// Number of slots.
        slots: u32,
        /// Capacity of each slot.
        places: u32,
    },
    /// One slot in each of several venues, none of which sells out.
    OneSlotPerVenue {
        /// Number of venues.
        venues: u32,
    },
}

impl Inventory {
    /// The catalogue to import.
    #[must_use]
    pub fn catalogue(self) -> String {
        match self {
            Inventory::HotSlot => network_of_halls(1, 1, MAX_CAPACITY),
            Inventory::OneDay { slots, places } => network_of_halls(1, slots, i64::from(places)),
            Inventory::OneSlotPerVenue { venues } => network_of_halls(venues, 1, MAX_CAPACITY),
            Inventory::WholeNetwork => with_unlimited_capacity(MERIDIAN),
        }
    }
}

/// Generates venues with one product of hourly slots each. The capacity of the buildings is never reached.
fn network_of_halls(venues: u32, slots: u32, places: i64) -> String {
    let (opens, closes) = (8, 8 + slots.clamp(1, 15));
    let mut text =
        "network:\n  id: bench\n  name: Benchmark\n  hold_minutes: 240\n  max_units_per_booking: 20\nvenues:\n"
            .to_owned();
    for number in 1..=venues {
        let _ = write!(
            text,
            "  - id: bench-hall-{number}\n    name: Hall\n    city: Lisbon\n    time_zone: Europe/Lisbon\n    currency: EUR\n    \
             tax_basis_points: 600\n    building_capacity: {MAX_CAPACITY}\n    opening:\n      \
             - {{ days: [mon, tue, wed, thu, fri, sat, sun], from: \"{opens:02}:00\", to: \"{closes:02}:00\" }}\n    closed: []\n    \
             products:\n      - id: general\n        name: General admission\n        kind: timed\n        slot_minutes: 60\n        \
             visit_minutes: 60\n        capacity_per_slot: {places}\n        units:\n          \
             - {{ id: adult, type: ADULT, price: 1400 }}\n"
        );
    }
    text
}

/// Raises all capacities of a museum network so far that nothing sells out. The network also gets many guides, because
/// guided tours would otherwise run out of them, and holds of four hours, so that none expires during a run.
fn with_unlimited_capacity(network: &str) -> String {
    let mut text = String::with_capacity(network.len());
    for line in network.lines() {
        let (indent, rest) = line.split_at(line.len() - line.trim_start().len());
        let field = rest.split(':').next().unwrap_or_default();
        let line = match field {
            "capacity_per_slot" | "capacity_per_day" | "building_capacity" => {
                format!("{indent}{field}: {MAX_CAPACITY}\n")
            }
            "guides" => format!("{indent}guides: 1000\n"),
            "hold_minutes" => format!("{indent}hold_minutes: 240\n"),
            _ => format!("{line}\n"),
        };
        text.push_str(&line);
    }
    text
}

/// A slot that clients book, with requests that are prepared once.
#[derive(Clone, Debug)]
pub struct Target {
    /// Venue id.
    pub venue: String,
    /// Number of the venue in the shard map.
    pub venue_number: VenueNo,
    /// Shard of the venue.
    pub shard: u64,
    /// Slot.
    pub slot: SlotRef,
    /// Kind of ticket, such as `adult`.
    pub unit: String,
    /// Smallest quantity in one booking.
    pub min_quantity: u32,
    /// Vacancies when the run began.
    pub vacancies: u32,
    /// Request bodies for holds of `min_quantity` places, `min_quantity + 1`, and so on.
    pub hold_bodies: Vec<Bytes>,
    /// Request path of the product's availability on the slot's day.
    pub availability_path: String,
}

/// The reason why a benchmark cannot run.
#[derive(Debug)]
pub struct BenchError(String);

impl BenchError {
    /// Creates an error with this text.
    pub(super) fn new(reason: String) -> Self {
        BenchError(reason)
    }
}

impl fmt::Display for BenchError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Target {
    /// The slot's day in the venue's time zone.
    pub(super) fn service_day(&self) -> ServiceDay {
        let local_ms = self.slot.start.0 + i64::from(self.slot.offset_minutes) * 60_000;
        ServiceDay(i32::try_from(local_ms.div_euclid(DAY_MS)).unwrap_or_default())
    }

    fn of(cluster: &Cluster, offer: &Offer) -> Result<Self, BenchError> {
        let map = cluster.client().map();
        let venue = map.venue(&offer.venue);
        let venue = venue.ok_or_else(|| BenchError(format!("venue {} is not in the shard map", offer.venue)))?;
        let slot: SlotRef = offer
            .slot
            .parse()
            .map_err(|error| BenchError(format!("{}: {error}", offer.slot)))?;
        let (product, start) = offer.slot.split_once('@').unwrap_or((&offer.slot, ""));
        let day = start.get(..10).unwrap_or(start);
        let body = |quantity| offer.hold(quantity).body.map(|body| Bytes::from(body.to_string()));
        Ok(Target {
            venue: offer.venue.clone(),
            venue_number: venue.number,
            shard: venue.shard,
            slot,
            unit: offer.unit.clone(),
            min_quantity: offer.min_quantity,
            vacancies: offer.vacancies,
            hold_bodies: (offer.min_quantity..offer.min_quantity + QUANTITY_CHOICES)
                .filter_map(body)
                .collect(),
            availability_path: format!(
                "/v1/venues/{}/availability?product={product}&from={day}&to={day}",
                offer.venue
            ),
        })
    }
}

#[cfg(test)]
impl Target {
    /// A slot with ten vacancies, for tests.
    pub(super) fn example() -> Self {
        Target {
            venue: "hall".to_owned(),
            venue_number: VenueNo(3),
            shard: 2,
            slot: SlotRef {
                product: "general".to_owned(),
                start: rotunda_booking::time::Timestamp(1_800_000_000_000),
                offset_minutes: 60,
            },
            unit: "adult".to_owned(),
            min_quantity: 1,
            vacancies: 10,
            hold_bodies: Vec::new(),
            availability_path: String::new(),
        }
    }
}

/// Imports the catalogue and returns the slots to sell, ordered by venue, product and start.
///
/// # Errors
/// If more or fewer slots are for sale than expected.
///
/// # Panics
/// If the router refuses the catalogue.
pub async fn set_up(cluster: &mut Cluster, inventory: Inventory) -> Result<Vec<Target>, BenchError> {
    cluster.import(&inventory.catalogue()).await;
    cluster.until_replicas_agree().await;
    let last = match inventory {
        Inventory::WholeNetwork => FIRST_DAY + WEEK - 1,
        Inventory::HotSlot | Inventory::OneDay { .. } | Inventory::OneSlotPerVenue { .. } => FIRST_DAY,
    };
    let offers = traffic::all_offers(&Visitor::new(&cluster.http_url()), &day(FIRST_DAY), &day(last)).await;
    let targets = offers.iter().map(|offer| Target::of(cluster, offer));
    let targets = targets.collect::<Result<Vec<_>, _>>()?;
    let wanted = match inventory {
        Inventory::HotSlot => 1,
        Inventory::OneDay { slots, .. } => slots as usize,
        Inventory::OneSlotPerVenue { venues } => venues as usize,
        Inventory::WholeNetwork => targets.len().max(1),
    };
    if targets.len() == wanted {
        Ok(targets)
    } else {
        Err(BenchError(format!(
            "{} slots are for sale instead of {wanted}",
            targets.len()
        )))
    }
}
