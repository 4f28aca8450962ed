//! Tests of the settings for shops: address, theme, links and origins.

use super::*;
use crate::catalogue::bounds::{MAX_ADDRESS, MAX_EMBED_ORIGINS, MAX_URL};
use crate::catalogue::{Artwork, Links, PATTERNS, ThemeDescription, revision};

fn theme(colour: &str) -> ThemeDescription {
    ThemeDescription {
        colour: colour.into(),
        pattern: Some("tides".into()),
        ..Default::default()
    }
}

fn origins(texts: &[&str]) -> Option<Vec<String>> {
    Some(texts.iter().map(|text| (*text).to_owned()).collect())
}

fn first_venue(change: impl Fn(&mut NetworkDescription)) -> VenueDefinition {
    let mut description = network();
    change(&mut description);
    validate(&description).unwrap().venues.remove(0)
}

#[track_caller]
fn theme_finds(pointer: &str, detail: &str, change: impl Fn(&mut ThemeDescription)) {
    venue_finds(&format!("/theme{pointer}"), detail, |venue| {
        change(venue.theme.insert(theme("#0f5a78")))
    });
}

#[test]
fn a_venue_without_settings_has_only_the_name_of_its_network() {
    let expected = Storefront {
        network_name: Some("Meridian Museums".into()),
        ..Default::default()
    };
    assert_eq!(first_venue(|_| {}).storefront, expected);
}

#[test]
fn a_venue_replaces_single_links_and_all_origins_of_its_network() {
    let mut description = network();
    description.network.links.terms = Some("https://a.example/terms".into());
    description.network.links.privacy = Some("https://a.example/privacy".into());
    description.network.embed_origins = origins(&["https://a.example"]);
    description.venues[0].links.terms = Some("https://b.example/terms".into());
    description.venues[0].embed_origins = origins(&[]);
    let venues = validate(&description).unwrap().venues;
    let links = |terms: &str| Links {
        terms: Some(terms.into()),
        privacy: Some("https://a.example/privacy".into()),
        imprint: None,
    };
    assert_eq!(venues[0].storefront.links, links("https://b.example/terms"));
    assert_eq!(venues[1].storefront.links, links("https://a.example/terms"));
    assert!(venues[0].storefront.embed_origins.is_empty());
    assert_eq!(venues[1].storefront.embed_origins, ["https://a.example"]);
}

#[test]
fn a_wrong_default_is_reported_once_and_not_for_each_venue() {
    finds("/network/links/imprint", "begin it with https://", |network| {
        network.network.links.imprint = Some("museum.example/imprint".into())
    });
    finds("/network/embed_origins/1", "not a host name", |network| {
        network.network.embed_origins = origins(&["https://a.example", "https://"])
    });
}

#[test]
fn the_spelling_of_colours_and_origins_does_not_change_the_revision() {
    let spelt = |colour: &str, texts: &[&str]| {
        revision(&first_venue(|network| {
            network.venues[0].theme = Some(theme(colour));
            network.venues[0].embed_origins = origins(texts);
        }))
    };
    let plain = spelt("#005577", &["https://a.example", "https://b.example"]);
    let loose = ["HTTPS://B.example:443/", " https://a.example/", "https://b.example"];
    assert_eq!(spelt(" 057", &loose), plain);
    assert_ne!(spelt("058", &loose), plain);
}

#[test]
fn an_unreadable_colour_is_refused_with_one_that_passes() {
    let detail = "#00aa77 has a contrast of 2.99 to white, and readable text needs 4.5; use a darker colour, such as \"#00875e\"";
    theme_finds("/colour", detail, |theme| theme.colour = "#0A7".into());
    first_venue(|network| network.venues[0].theme = Some(theme("#00875e")));
    theme_finds("/colour", "4.47", |theme| theme.colour = "#777".into());
    theme_finds("/colour", "unquoted # begins a comment", |theme| theme.colour.clear());
    theme_finds("/colour", "is not a colour", |theme| theme.colour = "#000;}".into());
}

/// The backgrounds of dark mode contain the venue's colour, so the same dark colour can pass for one venue only.
#[test]
fn a_dark_colour_is_checked_against_the_venues_own_backgrounds() {
    let grey = |colour: &str| ThemeDescription {
        dark_colour: Some("#999".into()),
        ..theme(colour)
    };
    let venue = first_venue(|network| network.venues[0].theme = Some(grey("#000")));
    assert_eq!(venue.storefront.theme.unwrap().dark_colour.to_string(), "#999999");
    theme_finds("/dark_colour", "use a lighter colour", |theme| *theme = grey("#767676"));
    theme_finds("/dark_colour", "unquoted #", |theme| {
        theme.dark_colour = Some(String::new())
    });
}

#[test]
fn a_theme_has_one_known_pattern_or_one_picture() {
    theme_finds("/pattern", &PATTERNS.join(", "), |theme| {
        theme.pattern = Some("waves".into())
    });
    theme_finds("", "neither", |theme| theme.pattern = None);
    theme_finds("", "both", |theme| theme.picture = Some("https://a.example/a".into()));
}

#[test]
fn a_picture_needs_https_except_on_loopback_hosts() {
    let with_picture = |url: &str| ThemeDescription {
        pattern: None,
        picture: Some(url.into()),
        ..theme("#000")
    };
    for url in [
        "https://a.example/a.jpg",
        "http://localhost:8000/a",
        "http://127.0.0.1/a",
    ] {
        let venue = first_venue(|network| network.venues[0].theme = Some(with_picture(url)));
        assert_eq!(venue.storefront.theme.unwrap().artwork, Artwork::Picture(url.into()));
    }
    for url in [
        "http://a.example/a",
        "http://localhost.a.example/a",
        "http://127.0.0.1.example/a",
    ] {
        theme_finds("/picture", "https://", |theme| *theme = with_picture(url));
    }
}

#[test]
fn links_are_normalised_and_cannot_end_a_value_in_css_or_a_header() {
    for (written, stored) in [
        ("HTTP://Museum.Example:80", "http://museum.example/"),
        ("https://a.example:80?x=1&Y=%20#z", "https://a.example:80/?x=1&Y=%20#z"),
        ("https://a.example/über", "https://a.example/%C3%BCber"),
        (
            "https://a.example/a');b{c},(",
            "https://a.example/a%27%29%3Bb%7Bc%7D%2C%28",
        ),
    ] {
        for text in [written, stored] {
            let venue = first_venue(|network| network.venues[0].links.terms = Some(text.into()));
            assert_eq!(venue.storefront.links.terms.as_deref(), Some(stored));
        }
    }
}

#[test]
fn malformed_links_are_refused() {
    let (long, long_encoded) = ("a".repeat(MAX_URL), "ü".repeat(MAX_URL / 2));
    for (text, detail) in [
        ("", "not a web address"),
        ("javascript:alert(1)", "not a web address"),
        ("javascript://a.example/%0Aalert(1)", "not a web address"),
        ("//a.example/", "not a web address"),
        ("https:///terms", "not a host name"),
        ("https://a..example/", "not a host name"),
        ("https://[::1]/", "not a host name"),
        ("https://*.a.example/", "name one host"),
        ("https://müller.example/", "Punycode"),
        ("https://me:secret@a.example/", "password"),
        ("https://a.example:0/", "not a port"),
        ("https://a.example:65536/", "not a port"),
        ("https://a.example/our terms", "%20"),
        ("https://a.example/\"><b>", "%22"),
        ("https://a.example/a\r\nb", "%0D"),
        ("https://a.example\\b.example/", "%5C"),
        (&format!("https://a.example/{long}"), "at most 1000"),
        (&format!("https://a.example/{long_encoded}"), "percent-encoded"),
    ] {
        venue_finds("/links/terms", detail, |venue| venue.links.terms = Some(text.into()));
    }
}

#[test]
fn origins_are_whole_sites_or_the_subdomains_of_one() {
    let valid = ["http://localhost:3000", "https://*.museum.example"];
    let venue = first_venue(|network| network.venues[0].embed_origins = origins(&valid));
    assert_eq!(venue.storefront.embed_origins, valid);
    for (text, detail) in [
        ("*", "not a web address"),
        ("https://*", "not a host name"),
        ("https://*.com", "strangers"),
        ("https://a.*.example", "not a host name"),
        ("https://a.example;sandbox", "not a host name"),
        ("https://a.example,b.example", "not a host name"),
        ("https://a.example https://b.example", "remove it"),
        ("https://a.example:*", "not a port"),
        ("https://A.example/visit", "write https://a.example"),
    ] {
        venue_finds("/embed_origins/0", detail, |venue| {
            venue.embed_origins = origins(&[text])
        });
    }
    venue_finds("/embed_origins", "too many", |venue| {
        venue.embed_origins = origins(&["https://a.example"; MAX_EMBED_ORIGINS + 1])
    });
}

#[test]
fn an_address_is_a_short_text_of_lines() {
    let venue = first_venue(|network| network.venues[0].address = Some("Cais 1\r\nLisboa\n".into()));
    assert_eq!(venue.storefront.address.as_deref(), Some("Cais 1\nLisboa"));
    let long = "a".repeat(MAX_ADDRESS + 1);
    for (text, detail) in [
        (" ", "write an address"),
        (&long, "shorten it to 300"),
        ("a\u{202e}", "U+202E"),
    ] {
        venue_finds("/address", detail, |venue| venue.address = Some(text.into()));
    }
}
