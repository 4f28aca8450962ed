//! The frame of every page of the shop, with its Content-Security-Policy, and small parts that many pages use.

use base64::Engine as _;
use maud::{DOCTYPE, Markup, PreEscaped, html};
use rotunda_languages::{LANGUAGES, Language, t};
use sha2::{Digest as _, Sha256};

use super::plate;
use super::visit::{Visit, with_query};
use crate::assets;
use crate::model::Venue;
use crate::response::{self, Caching, HTML, Response, ResponseExt as _};

/// Stands for a piece of markup in a translated sentence; see [`around`].
pub(super) const GAP: &str = "\u{fffc}";

/// What a page has besides its content.
pub(super) struct Frame<'a> {
    pub(super) title: String,
    /// The museum whose colours and links the page has.
    pub(super) venue: Option<&'a Venue>,
    /// Further museums that the page draws.
    pub(super) others: Vec<&'a Venue>,
    /// The large picture. Without one the page has the full width.
    pub(super) plate: Option<Markup>,
    /// The line above the content.
    pub(super) bar: Markup,
    /// The page's module in `static/shop`.
    pub(super) script: &'static str,
    pub(super) caching: Caching,
}

impl<'a> Frame<'a> {
    /// A page that belongs to no museum, and is not cached.
    pub(super) fn plain(visit: &Visit<'_>, title: impl Into<String>) -> Self {
        Self {
            title: title.into(),
            venue: None,
            others: Vec::new(),
            plate: None,
            bar: html! { a href={ "/shop/" (visit.language.tag) } { (t!(visit.language, "all-museums")) } },
            script: "shop.js",
            caching: Caching::Never,
        }
    }

    /// A page with a museum's plate and a link to the museum's page. It is not cached.
    pub(super) fn of(visit: &Visit<'_>, venue: &'a Venue, title: impl Into<String>) -> Self {
        Self {
            venue: Some(venue),
            plate: Some(plate::plate(venue, "plate")),
            bar: html! { a href=(visit.museum_address(&venue.id)) { (venue_name(visit, venue)) } },
            ..Self::plain(visit, title)
        }
    }

    pub(super) fn render(self, visit: &Visit<'_>, main: &Markup) -> Response {
        let language = visit.language;
        let mut venues: Vec<&Venue> = self.venue.into_iter().collect();
        let is_other = |other: &&Venue| self.venue.is_none_or(|venue| venue.id != other.id);
        venues.extend(self.others.iter().copied().filter(is_other));
        let style = plate::style(&venues);
        let icon = plate::icon(if self.venue.is_some() { &venues[..1] } else { &venues });
        let plate = self.plate.as_ref().filter(|_| !visit.is_embedded());
        let (body_class, page_class) = match (visit.is_embedded(), plate) {
            (true, _) => (Some("embedded"), "page"),
            (false, Some(_)) => (Some("split"), "page"),
            (false, None) => (None, "page wide"),
        };
        let direction = if language.is_right_to_left { "rtl" } else { "ltr" };
        let page = html! {
            (DOCTYPE)
            html lang=(language.tag) dir=(direction) data-museum=[self.venue.map(|venue| &venue.id)] {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width";
                    title { (self.title) }
                    link rel="icon" href=(icon);
                    link rel="stylesheet" href={ (assets::prefix()) "/shop/shop.css" };
                    style { (PreEscaped(&style)) }
                    script type="module" src={ (assets::prefix()) "/shop/" (self.script) } {}
                }
                body class=[body_class] {
                    a.skip href="#main" { (t!(language, "skip")) }
                    (plate::definitions(&venues))
                    @if let Some(plate) = plate { (plate) }
                    div class=(page_class) {
                        @if !self.bar.0.is_empty() { nav.bar aria-label=(t!(language, "shop")) { (self.bar) } }
                        main #main { (main) }
                        (footer(visit, self.provider(&venues)))
                    }
                }
            }
        };
        let policy = policy(visit, self.venue, &style, &plate::picture_origins(&venues));
        response::ok(HTML, self.caching, page.0).with_policy(&policy)
    }

    /// The museum whose legal links the page has: its own, or the first if all its museums have the same links.
    fn provider(&self, venues: &[&'a Venue]) -> Option<&'a Venue> {
        let first = *venues.first()?;
        (self.venue.is_some() || venues.iter().all(|venue| venue.links == first.links)).then_some(first)
    }
}

/// The museums' colours are in the page, allowed by their hash: a stylesheet for them would delay every first view by a
/// request.
fn policy(visit: &Visit<'_>, venue: Option<&Venue>, style: &str, picture_origins: &str) -> String {
    let style = base64::engine::general_purpose::STANDARD.encode(Sha256::digest(style));
    let embedders = venue.filter(|venue| visit.is_embedded() && !venue.embed_origins.is_empty());
    let ancestors = embedders.map_or_else(|| "'none'".to_owned(), |venue| venue.embed_origins.join(" "));
    // Chromium applies `form-action` to redirects too.
    let providers = visit.settings.payment_origins.iter().flat_map(|origin| [" ", origin]);
    let providers: String = providers.filter(|_| !visit.page.is_shared()).collect();
    format!(
        "script-src 'self'; style-src 'self' 'sha256-{style}'; img-src 'self' data:{picture_origins}; \
         connect-src 'self'; form-action 'self'{providers}; frame-ancestors {ancestors}"
    )
}

fn footer(visit: &Visit<'_>, provider: Option<&Venue>) -> Markup {
    let language = visit.language;
    let legal = provider.into_iter().flat_map(|Venue { links, .. }| {
        let all = [
            ("terms", &links.terms),
            ("privacy", &links.privacy),
            ("imprint", &links.imprint),
        ];
        all.into_iter().filter_map(|(id, url)| Some((id, url.as_ref()?)))
    });
    let legal: Vec<_> = legal.collect();
    let venue: Vec<_> = provider.iter().map(|venue| ("venue", &venue.id)).collect();
    let lookup = with_query(&format!("/order/{}", language.tag), &venue);
    html! {
        footer.foot {
            @if visit.settings.stores_contacts || !legal.is_empty() {
                ul.legal {
                    @if visit.settings.stores_contacts {
                        li { a href=(lookup) target=[top(visit)] { (t!(language, "lookup")) } }
                    }
                    @for (id, url) in legal { li { a href=(url) target=[top(visit)] { (t!(language, id)) } } }
                }
            }
            ul {
                @for other in LANGUAGES.iter().filter(|other| other.index != language.index) {
                    li { a href=(visit.address_in(other)) lang=(other.tag) hreflang=(other.tag) { (other.name) } }
                }
            }
        }
    }
}

/// The `target` of a link or form that must leave the frame of an embedded page.
pub(super) fn top(visit: &Visit<'_>) -> Option<&'static str> {
    visit.is_embedded().then_some("_top")
}

/// A text of the catalogue in the language `tag`. It is isolated, so that its direction affects nothing around it.
pub(super) fn catalogue_text(language: &Language, text: &str, tag: Option<&str>) -> Markup {
    let is_foreign = |tag: &&str| Language::of(tag).is_none_or(|own| own.index != language.index);
    html! { bdi lang=[tag.filter(is_foreign)] { (text) } }
}

pub(super) fn venue_name(visit: &Visit<'_>, venue: &Venue) -> Markup {
    catalogue_text(visit.language, &venue.name, venue.language.as_deref())
}

/// The link to the list of the museums of this museum's network.
pub(super) fn network_link(visit: &Visit<'_>, venue: &Venue) -> Markup {
    let network: Vec<_> = venue.network.iter().map(|id| ("network", id)).collect();
    html! {
        a href=(with_query(&format!("/shop/{}", visit.language.tag), &network)) target=[top(visit)] {
            @match &venue.network_name {
                Some(name) => bdi { (name) },
                None => (t!(visit.language, "all-museums")),
            }
        }
    }
}

/// A sentence with `inner` in the place of its [`GAP`].
pub(super) fn around(sentence: &str, inner: &Markup) -> Markup {
    let (before, after) = sentence.split_once(GAP).unwrap_or((sentence, ""));
    html! { (before) (inner) (after) }
}

pub(super) fn hidden(fields: &[(impl AsRef<str>, impl AsRef<str>)]) -> Markup {
    html! { @for (name, value) in fields { input type="hidden" name=(name.as_ref()) value=(value.as_ref()); } }
}

/// Where `shop.js` says why a form is not through yet. A form with this element is sent by that script, with retries.
pub(super) fn send_status(language: &Language) -> Markup {
    html! {
        p.status role="status" data-busy=(t!(language, "status-busy")) data-unknown=(t!(language, "status-unknown"))
            data-offline=(t!(language, "status-offline")) data-again=(t!(language, "status-again")) {}
    }
}

/// Something that the visitor must correct, with the id of the field where.
pub(super) struct Mistake {
    pub(super) text: String,
    pub(super) field: String,
}

impl Mistake {
    pub(super) fn new(text: impl Into<String>, field: impl Into<String>) -> Self {
        let (text, field) = (text.into(), field.into());
        Self { text, field }
    }
}

/// The list of mistakes at the top of a page. It has the focus, and links to each field.
pub(super) fn summary(language: &Language, mistakes: &[Mistake]) -> Markup {
    html! {
        @if !mistakes.is_empty() {
            section.mistakes role="alert" tabindex="-1" autofocus {
                h2 { (t!(language, "mistakes")) }
                ul { @for mistake in mistakes { li { a href={ "#" (mistake.field) } { (mistake.text) } } } }
            }
        }
    }
}

/// A message at the top of a page that has the focus.
pub(super) fn notice(text: &str) -> Markup {
    html! { section.mistakes role="alert" tabindex="-1" autofocus { p.lead { (text) } } }
}
