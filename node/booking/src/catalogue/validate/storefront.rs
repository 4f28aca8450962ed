//! Validates a venue's settings for shops: address, theme, links, and the origins that may embed the shop.

use super::fields::Report;
use super::{texts, urls};
use crate::catalogue::bounds::{MAX_ADDRESS, MAX_EMBED_ORIGINS, MAX_NAME};
use crate::catalogue::colour::Contrast;
use crate::catalogue::{
    Artwork, Colour, Links, LinksDescription, NetworkHeader, PATTERNS, Storefront, Theme, ThemeDescription,
    VenueDescription,
};

/// The settings that a venue has unless it has its own.
pub(super) fn of_network(header: &NetworkHeader, report: &mut Report) -> Storefront {
    let origins = header.embed_origins.as_deref().unwrap_or_default();
    Storefront {
        // Every venue gets a copy, so a name that was refused for its length must not be copied whole.
        network_name: Some(header.name.chars().take(MAX_NAME).collect()),
        address: None,
        theme: None,
        links: links("/network/links", &header.links, &Links::default(), report),
        embed_origins: embed_origins("/network/embed_origins", origins, report),
        cities: Vec::new(),
    }
}

/// A venue's settings. Each of its links replaces that link of the network; its origins replace all of the network's.
pub(super) fn of_venue(at: &str, venue: &VenueDescription, network: &Storefront, report: &mut Report) -> Storefront {
    let (address, own_theme) = (venue.address.as_deref(), venue.theme.as_ref());
    Storefront {
        network_name: network.network_name.clone(),
        address: address.map(|text| texts::lines(format!("{at}/address"), text, "an address", MAX_ADDRESS, report)),
        theme: own_theme.and_then(|own| theme(&format!("{at}/theme"), own, report)),
        links: links(&format!("{at}/links"), &venue.links, &network.links, report),
        embed_origins: match &venue.embed_origins {
            Some(own) => embed_origins(&format!("{at}/embed_origins"), own, report),
            None => network.embed_origins.clone(),
        },
        cities: texts::cities(&venue.translations),
    }
}

fn links(at: &str, own: &LinksDescription, inherited: &Links, report: &mut Report) -> Links {
    let mut link = |field: &str, own: &Option<String>, inherited: &Option<String>| match own {
        Some(text) => report.checked(format!("{at}/{field}"), urls::link(text)),
        None => inherited.clone(),
    };
    Links {
        terms: link("terms", &own.terms, &inherited.terms),
        privacy: link("privacy", &own.privacy, &inherited.privacy),
        imprint: link("imprint", &own.imprint, &inherited.imprint),
    }
}

fn embed_origins(at: &str, texts: &[String], report: &mut Report) -> Vec<String> {
    report.at_most(at, texts.len(), MAX_EMBED_ORIGINS, "origins");
    let mut origins: Vec<String> = (0..)
        .zip(texts.iter().take(MAX_EMBED_ORIGINS))
        .filter_map(|(index, text)| report.checked(format!("{at}/{index}"), urls::origin(text)))
        .collect();
    // Sorted and without duplicates, so that their order in the file does not change the revision.
    origins.sort_unstable();
    origins.dedup();
    origins
}

fn theme(at: &str, theme: &ThemeDescription, report: &mut Report) -> Option<Theme> {
    let colour = report.checked(format!("{at}/colour"), main_colour(&theme.colour));
    let dark_colour = match &theme.dark_colour {
        // Without a valid colour, black gives the darkest backgrounds: what is unreadable on them always is.
        Some(text) => report.checked(
            format!("{at}/dark_colour"),
            dark_colour(text, colour.unwrap_or(Colour::BLACK)),
        ),
        None => colour.map(Colour::for_dark_mode),
    };
    let pattern = theme.pattern.as_deref();
    let pattern = pattern.map(|name| report.checked(format!("{at}/pattern"), known_pattern(name)));
    let picture = theme.picture.as_deref();
    let picture = picture.map(|text| report.checked(format!("{at}/picture"), urls::picture(text)));
    let artwork = match (pattern, picture) {
        (Some(pattern), None) => pattern.map(Artwork::Pattern),
        (None, Some(picture)) => picture.map(Artwork::Picture),
        (Some(_), Some(_)) => {
            report.add(at, "has both `pattern` and `picture`; remove one of them");
            None
        }
        (None, None) => {
            let names = PATTERNS.join(", ");
            let detail = format!(
                "has neither `pattern` nor `picture`; add an https address as `picture`, or one of these as `pattern`: {names}"
            );
            report.add(at, detail);
            None
        }
    };
    Some(Theme {
        colour: colour?,
        dark_colour: dark_colour?,
        artwork: artwork?,
    })
}

fn parse_colour(text: &str) -> Result<Colour, String> {
    match text.trim() {
        "" => Err(
            "is empty; write a colour in quotes, as in \"#0f5a78\", because in YAML an unquoted # begins a comment"
                .to_owned(),
        ),
        text => Colour::parse(text).ok_or_else(|| {
            format!("{text:?} is not a colour; write six or three hexadecimal digits in quotes, as in \"#0f5a78\"")
        }),
    }
}

fn main_colour(text: &str) -> Result<Colour, String> {
    let colour = parse_colour(text)?;
    let contrast = colour.contrast(Colour::WHITE);
    if contrast < Contrast::READABLE {
        return Err(format!(
            "{colour} has a contrast of {contrast} to white, and readable text needs 4.5; use a darker colour, such as \"{}\"",
            colour.darkened_for_white()
        ));
    }
    Ok(colour)
}

fn dark_colour(text: &str, main: Colour) -> Result<Colour, String> {
    let colour = parse_colour(text)?;
    let background = main.lightest_dark_background();
    let contrast = colour.contrast(background);
    if contrast < Contrast::READABLE {
        return Err(format!(
            "{colour} has a contrast of {contrast} to {background}, a background in dark mode, and readable text needs 4.5; \
             use a lighter colour, such as \"{}\", or remove `dark_colour` to have it derived from `colour`",
            colour.lightened_for(background)
        ));
    }
    Ok(colour)
}

fn known_pattern(name: &str) -> Result<String, String> {
    if PATTERNS.contains(&name) {
        return Ok(name.to_owned());
    }
    Err(format!(
        "there is no pattern {name:?}; use one of {}",
        PATTERNS.join(", ")
    ))
}
