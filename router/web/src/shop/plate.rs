//! A museum's looks: its colours, and its pattern or picture in the three sizes plate, strip and mark.

use std::fmt::Write as _;

use maud::{Markup, PreEscaped, html};

use crate::model::Venue;
use crate::route::is_id;

/// The colours of a museum without a theme; the same as in `shop.css`.
const DEFAULT_COLOUR: &str = "#3c4650";

/// A drawing in white and black that repeats without a seam, and is laid over a museum's colour.
struct Pattern {
    name: &'static str,
    /// The SVG element `<pattern>`, with the id `pattern-NAME`.
    element: &'static str,
    /// The top of the part that a plate shows.
    plate_top: i32,
    /// Width and height of the part that a strip shows.
    strip: (u32, u32),
    /// Top and side of the square that a mark shows.
    mark: (u32, u32),
}

macro_rules! pattern {
    ($name:literal, $plate_top:literal, $strip:expr, $mark:expr) => {
        Pattern {
            name: $name,
            element: include_str!(concat!("../../patterns/", $name, ".svg")),
            plate_top: $plate_top,
            strip: $strip,
            mark: $mark,
        }
    };
}

static PATTERNS: [Pattern; 10] = [
    pattern!("albatross", 0, (120, 360), (0, 96)),
    pattern!("azulejo", 0, (120, 400), (0, 80)),
    pattern!("concreto", 0, (120, 360), (0, 96)),
    pattern!("dhow", 0, (120, 384), (0, 100)),
    pattern!("looms", 0, (112, 340), (0, 56)),
    pattern!("paper", 0, (120, 360), (0, 60)),
    pattern!("reef", 0, (120, 360), (0, 80)),
    pattern!("rift", 0, (120, 360), (0, 96)),
    pattern!("stupa", 0, (120, 360), (0, 120)),
    pattern!("tides", -60, (120, 400), (112, 56)),
];

/// The pattern of the museum's theme. A museum without one always gets the same, by its id.
fn pattern_of(venue: &Venue) -> &'static Pattern {
    let wanted = venue.theme.as_ref().and_then(|theme| theme.pattern.as_deref());
    let found = PATTERNS.iter().find(|pattern| Some(pattern.name) == wanted);
    found.unwrap_or_else(|| &PATTERNS[xxhash_rust::xxh3::xxh3_64(venue.id.as_bytes()) as usize % PATTERNS.len()])
}

fn picture_of(venue: &Venue) -> Option<&str> {
    venue.theme.as_ref()?.picture.as_deref()
}

/// The import has checked the colour. It is checked again because a stylesheet has no escaping.
fn colour(text: Option<&String>) -> Option<&str> {
    let is_colour = |text: &&str| text.starts_with('#') && text[1..].bytes().all(|byte| byte.is_ascii_hexdigit());
    text.map(String::as_str).filter(is_colour)
}

/// The stylesheet with the colours of these museums.
pub(super) fn style(venues: &[&Venue]) -> String {
    let mut style = String::new();
    for venue in venues.iter().filter(|venue| is_id(&venue.id)) {
        let _ = write!(style, "[data-museum=\"{0}\"]{{--name:museum-{0}", venue.id);
        if let Some(theme) = &venue.theme
            && let (Some(plate), Some(glow)) = (colour(theme.colour.as_ref()), colour(theme.dark_colour.as_ref()))
        {
            let _ = write!(style, ";--plate:{plate};--glow:{glow}");
        }
        style.push('}');
    }
    style
}

/// The origins of these museums' pictures, each with a space before it, for the page's policy.
pub(super) fn picture_origins(venues: &[&Venue]) -> String {
    let pictures = venues.iter().filter_map(|venue| picture_of(venue));
    let mut origins: Vec<&str> = pictures.map(origin_of).collect();
    origins.sort_unstable();
    origins.dedup();
    origins.iter().flat_map(|origin| [" ", origin]).collect()
}

/// `https://example.org` of `https://example.org/a?b`.
pub(super) fn origin_of(url: &str) -> &str {
    let host = url.find("://").map_or(0, |at| at + 3);
    let end = url[host..].find(['/', '?', '#']).map_or(url.len(), |at| host + at);
    &url[..end]
}

/// Defines the patterns of these museums, each once. Not `display: none`, which would blank their uses.
pub(super) fn definitions(venues: &[&Venue]) -> Markup {
    let is_used = |pattern: &&Pattern| {
        let mut drawn = venues.iter().filter(|venue| picture_of(venue).is_none());
        drawn.any(|venue| pattern_of(venue).name == pattern.name)
    };
    html! {
        svg.unseen aria-hidden="true" {
            defs { @for pattern in PATTERNS.iter().filter(is_used) { (PreEscaped(pattern.element)) } }
        }
    }
}

/// The museum's picture, or the given part of its pattern.
fn drawing(venue: &Venue, class: Option<&str>, top: i32, (width, height): (u32, u32)) -> Markup {
    const FILL: &str = "xMidYMid slice";
    match picture_of(venue) {
        Some(picture) => html! {
            svg class=[class] data-museum=(venue.id) aria-hidden="true" {
                image href=(picture) width="100%" height="100%" preserveAspectRatio=(FILL) {}
            }
        },
        None => html! {
            svg class=[class] data-museum=(venue.id) viewBox={ "0 " (top) " " (width) " " (height) }
                preserveAspectRatio=(FILL) aria-hidden="true" {
                rect y=(top) width="100%" height="100%" fill={ "url(#pattern-" (pattern_of(venue).name) ")" } {}
            }
        },
    }
}

/// The large picture of a page.
pub(super) fn plate(venue: &Venue, class: &str) -> Markup {
    drawing(venue, Some(class), pattern_of(venue).plate_top, (320, 400))
}

/// The plate during a hold. Its colour has drained from the top by `percent_over`.
pub(super) fn ebbing_plate(venue: &Venue, percent_over: u32) -> Markup {
    let rest = html! { rect.rest y={ (percent_over) "%" } width="100%" height="100%" {} };
    let drawing = drawing(venue, None, pattern_of(venue).plate_top, (320, 400));
    html! {
        svg.plate.ebb data-museum=(venue.id) aria-hidden="true" {
            // A picture would hide the colour, so there the colour rises over it instead.
            @if picture_of(venue).is_some() { (drawing) g opacity=".6" { (rest) } } @else { (rest) (drawing) }
        }
    }
}

/// The band at the top of a ticket.
pub(super) fn band(venue: &Venue) -> Markup {
    drawing(venue, Some("plate"), 0, (320, 44))
}

/// The museum's picture in the list of museums.
pub(super) fn strip(venue: &Venue) -> Markup {
    drawing(venue, None, 0, pattern_of(venue).strip)
}

/// A small square that stands for the museum.
pub(super) fn mark(venue: &Venue) -> Markup {
    let (top, side) = pattern_of(venue).mark;
    drawing(venue, Some("mark"), top as i32, (side, side))
}

/// The icon of a page as a data address, which saves a request: the mark of a single museum, else a stripe for each.
pub(super) fn icon(venues: &[&Venue]) -> String {
    let colour = |venue: &Venue| {
        let own = venue.theme.as_ref().and_then(|theme| colour(theme.colour.as_ref()));
        own.unwrap_or(DEFAULT_COLOUR).to_owned()
    };
    let (view_box, content) = match venues {
        [] => (
            "0 0 1 1".to_owned(),
            format!("<path fill='{DEFAULT_COLOUR}' d='M0 0h1v1H0z'/>"),
        ),
        [venue] => {
            let pattern = pattern_of(venue);
            let (top, side) = pattern.mark;
            let square = |fill: &str| format!("<path fill='{fill}' d='M0 {top}h{side}v{side}H0z'/>");
            let (element, name) = (pattern.element.trim_end().replace('"', "'"), pattern.name);
            let content = element + &square(&colour(venue)) + &square(&format!("url(#pattern-{name})"));
            (format!("0 {top} {side} {side}"), content)
        }
        _ => {
            let count = venues.len().min(10);
            let stripe = |x: usize| format!("<path stroke='{}' d='M{x}.5 0v{count}'/>", colour(venues[x]));
            (format!("0 0 {count} {count}"), (0..count).map(stripe).collect())
        }
    };
    let content = content.replace('#', "%23");
    format!("data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='{view_box}'>{content}</svg>")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shop_has_every_pattern_that_a_catalogue_may_name() {
        let mut allowed = rotunda_booking::catalogue::PATTERNS.to_vec();
        allowed.sort_unstable();
        assert!(PATTERNS.iter().map(|pattern| pattern.name).eq(allowed));
    }
}
