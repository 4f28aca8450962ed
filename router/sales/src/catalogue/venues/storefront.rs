//! The JSON of a venue's theme and links, which the list of venues and a single venue share.

use rotunda_booking::catalogue::{self, Artwork};
use serde::Serialize;
use utoipa::ToSchema;

/// A venue's colours, and either a pattern or a picture.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Theme {
    /// The main colour, as `#rrggbb`. Its contrast to white is at least 4.5.
    #[schema(example = "#0f5a78")]
    colour: String,
    /// The light accent of dark mode, as `#rrggbb`. Its contrast to the shop's dark backgrounds is at least 4.5.
    #[schema(example = "#7cc7ea")]
    dark_colour: String,
    /// Name of one of the shop's patterns. Later releases may add names.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "tides")]
    pattern: Option<String>,
    /// URL of an image.
    #[serde(skip_serializing_if = "Option::is_none")]
    picture: Option<String>,
}

impl From<&catalogue::Theme> for Theme {
    fn from(theme: &catalogue::Theme) -> Self {
        let (pattern, picture) = match &theme.artwork {
            Artwork::Pattern(name) => (Some(name.clone()), None),
            Artwork::Picture(url) => (None, Some(url.clone())),
        };
        Self {
            colour: theme.colour.to_string(),
            dark_colour: theme.dark_colour.to_string(),
            pattern,
            picture,
        }
    }
}

/// URLs of a venue's legal texts.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LegalLinks)]
pub(crate) struct Links {
    /// Terms of sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    terms: Option<String>,
    /// Privacy notice.
    #[serde(skip_serializing_if = "Option::is_none")]
    privacy: Option<String>,
    /// Imprint (legal notice).
    #[serde(skip_serializing_if = "Option::is_none")]
    imprint: Option<String>,
}

impl Links {
    /// `None` if the venue has no link.
    pub(super) fn of(links: &catalogue::Links) -> Option<Self> {
        (*links != catalogue::Links::default()).then(|| Self {
            terms: links.terms.clone(),
            privacy: links.privacy.clone(),
            imprint: links.imprint.clone(),
        })
    }
}
