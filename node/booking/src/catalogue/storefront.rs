//! How a venue appears in a shop: its colours, its picture, its address and its legal links.
//!
//! The booking rules only store these settings. Validation guarantees that colours, patterns, links and origins contain
//! no character with a meaning in CSS or in a Content Security Policy, and none of HTML's except `&`. Names and
//! addresses are free text, which a page must escape.

use super::Colour;

/// Names of the patterns that come with the shop.
pub const PATTERNS: [&str; 10] = [
    "looms",
    "concreto",
    "tides",
    "azulejo",
    "rift",
    "dhow",
    "stupa",
    "paper",
    "reef",
    "albatross",
];

/// A venue's settings for shops, with the network's defaults filled in. All are empty in a definition that was imported
/// before cluster version 7.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Storefront {
    /// Display name of the venue's network.
    pub network_name: Option<String>,
    /// Postal address; may have several lines.
    pub address: Option<String>,
    /// Colours and artwork.
    pub theme: Option<Theme>,
    /// Links to legal texts.
    pub links: Links,
    /// Origins of the sites that may show the shop in a frame, as `scheme://host[:port]`; sorted, without duplicates. A
    /// host may begin with `*.`.
    pub embed_origins: Vec<String>,
    /// Translations of the venue's city, as language tag and name; sorted by tag. The venue's [`super::Texts`] have a
    /// translation for each of these languages, which is empty if only the city is translated.
    pub cities: Vec<(String, String)>,
}

/// A venue's colours and artwork.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Theme {
    /// The main colour. Its contrast to white is at least 4.5.
    pub colour: Colour,
    /// The light accent of dark mode. Its contrast to the shop's dark backgrounds is at least 4.5.
    pub dark_colour: Colour,
    /// What the venue's large picture shows.
    pub artwork: Artwork,
}

/// What a venue's large picture shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Artwork {
    /// The name of a pattern, one of [`PATTERNS`]. Stored as text, so that a later release can add patterns without a
    /// new format.
    Pattern(String),
    /// The URL of an image: `https`, or `http` on a loopback host.
    Picture(String),
}

/// URLs (`http` or `https`) of a venue's legal texts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Links {
    /// Terms of sale.
    pub terms: Option<String>,
    /// Privacy notice.
    pub privacy: Option<String>,
    /// Imprint (legal notice).
    pub imprint: Option<String>,
}
