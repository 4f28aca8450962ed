//! The demo network in `deploy/config/meridian.yaml`, for tests that need realistic input.

#![allow(dead_code, reason = "each test that includes this uses a part of it")]
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test may panic")]

use rotunda_booking::catalogue::{NetworkDefinition, NetworkDescription, ProductDefinition, VenueDefinition, validate};

/// The content of the file.
pub(crate) const YAML: &str = include_str!("../../../../deploy/config/meridian.yaml");

/// The deserialized file, not validated.
pub(crate) fn description() -> NetworkDescription {
    read(YAML)
}

/// The validated network.
pub(crate) fn definition() -> NetworkDefinition {
    validate(&description()).expect("meridian.yaml is valid")
}

/// A venue of the network.
pub(crate) fn venue(slug: &str) -> VenueDefinition {
    definition()
        .venues
        .into_iter()
        .find(|venue| venue.slug == slug)
        .expect("the venue is in the file")
}

/// One product of a venue.
pub(crate) fn product<'a>(venue: &'a VenueDefinition, slug: &str) -> &'a ProductDefinition {
    venue
        .products
        .iter()
        .find(|product| product.slug == slug)
        .expect("the product is in the venue")
}

/// Deserializes a network file without validating it.
pub(crate) fn read(yaml: &str) -> NetworkDescription {
    serde_saphyr::from_str(yaml).expect("the file describes a network")
}
