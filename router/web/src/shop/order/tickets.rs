//! The page of a paid order: a QR code for each ticket, the way to the museum, and the links to change or cancel.

use std::fmt::Write as _;

use http::HeaderName;
use http::header::REFRESH;
use maud::{Markup, html};
use qrcode::{Color, EcLevel, QrCode};
use rotunda_languages::{Language, t};
use xxhash_rust::xxh3::xxh3_64;

use super::pay::POLL_SECONDS;
use super::{Entry, Purchase, bill, goods, note};
use crate::model::{Order, Ticket, Venue};
use crate::response::{Response, ResponseExt as _};
use crate::shop::layout::{Frame, hidden, network_link, send_status, venue_name};
use crate::shop::plate;
use crate::shop::visit::{Visit, new_key};

/// Tickets of one slot on one page. A code takes about a millisecond to draw, and an order can have thousands.
const PAGE_SIZE: usize = 30;

/// Width of the white border of a code in modules, as the standard requires.
const QUIET_ZONE: usize = 4;

/// Tells the service worker to keep this page for visits without a network. The value identifies the order's valid
/// codes: the worker deletes the order's pages that it has kept with another one.
const KEEP: HeaderName = HeaderName::from_static("rotunda-keep");

/// Adds the order's codes to a response. After a form, the service worker then deletes pages with old codes, even if
/// the request for the next page fails.
pub(super) fn with_codes(response: Response, order: &Order) -> Response {
    let valid = order.tickets.iter().filter(|ticket| ticket.status != "void");
    let cards = order.goods.iter().filter_map(|good| good.gift_card.as_deref());
    let codes: String = valid.filter_map(|ticket| ticket.qr.as_deref()).chain(cards).collect();
    response.with(KEEP, &format!("{:x}", xxh3_64(codes.as_bytes())))
}

pub(super) fn page(visit: &Visit<'_>, purchase: &Purchase, is_payment_unknown: bool) -> Response {
    let (language, order) = (visit.language, &purchase.order);
    let address = super::address(visit, &order.id);
    let entries = purchase.entries();
    let exchange = order.exchange.as_ref().map(|exchange| exchange.status.as_str());
    let is_exchanging = is_payment_unknown || matches!(exchange, Some("requested" | "paid"));
    let actions = html! {
        p.row {
            a.button href={ (address) "/visit.ics" } { (t!(language, "add-to-calendar")) }
            button #print type="button" hidden { (t!(language, "print")) }
        }
    };
    let main = html! {
        @if let Some(note) = note(visit) { (note) }
        (exchange_notice(visit, purchase, is_exchanging))
        @if let [entry] = &entries[..] {
            section {
                h1 { (short_when(language, entry)) " " span { (venue_name(visit, entry.venue)) } }
                (codes(visit, purchase, entry))
                (actions)
            }
        } @else {
            @let id = if entries.len() > purchase.museums.len() { "visit-count" } else { "museum-count" };
            h1 { (t!(language, "your-tickets")) " " span { (t!(language, id, count = entries.len().max(purchase.museums.len()))) } }
            @for entry in &entries {
                section {
                    h2 { (entry.when(language)) " " span { (venue_name(visit, entry.venue)) } }
                    (codes(visit, purchase, entry))
                }
            }
            (actions)
        }
        (goods::sections(visit, purchase))
        section {
            h2 { (t!(language, "what-next")) }
            ol.next {
                @for entry in &entries { li { (directions(language, entry)) } }
                li { (t!(language, "show-codes")) }
                li {
                    @if !order.has_contact { (t!(language, "keep-page")) }
                    @else { (t!(language, if visit.settings.sends_mail { "keep-mail" } else { "keep-page-or-find" })) }
                }
            }
        }
        (super::invoices::section(visit, purchase))
        section.plans {
            h2 { (t!(language, "change-of-plan")) }
            (bill::refunds(language, purchase))
            (super::terms::choices(visit, purchase))
        }
    };
    let when = entries.first().map(|entry| entry.when(language)).unwrap_or_default();
    let frame = Frame {
        others: purchase.museums.iter().map(|(venue, _)| venue).collect(),
        plate: Some(plate::plate(purchase.home(), "plate aside")),
        bar: purchase.with_reference(visit, &network_link(visit, purchase.home())),
        script: "tickets.js",
        ..purchase.frame(visit, t!(language, "title-own-tickets", when = when))
    };
    match is_exchanging {
        true => frame.render(visit, &main).with(REFRESH, POLL_SECONDS),
        false => with_codes(frame.render(visit, &main), order),
    }
}

/// Says that a change is under way, waits for its payment, or has failed. The page shows the old tickets meanwhile.
fn exchange_notice(visit: &Visit<'_>, purchase: &Purchase, is_exchanging: bool) -> Markup {
    let language = visit.language;
    html! {
        @if let Some(exchange) = &purchase.order.exchange {
            section.mistakes {
                @if is_exchanging {
                    p.lead { (t!(language, "exchange-running")) }
                } @else if exchange.status == "unpaid" {
                    p.lead { (t!(language, "exchange-unpaid", until = language.day_and_time(exchange.expires_at.0.local))) }
                    form.pay method="post" action={ (super::address(visit, &purchase.order.id)) "/pay" } {
                        (hidden(&[("key", new_key())]))
                        button.main { (t!(language, "pay", amount = language.money(exchange.due.amount, purchase.currency()))) }
                        (send_status(language))
                    }
                } @else {
                    p { (t!(language, "exchange-failed")) }
                }
            }
        }
    }
}

/// Day and time, short enough for one line of a phone's main heading.
fn short_when(language: &Language, entry: &Entry<'_>) -> String {
    match entry.is_day_pass() {
        true => entry.when(language),
        false => language.short_day_and_time(entry.start().local),
    }
}

fn directions(language: &Language, entry: &Entry<'_>) -> String {
    let venue = entry.venue;
    let place = [Some(&venue.name), venue.address.as_ref()].into_iter().flatten();
    let place = language.list(place.map(|text| language.isolate(text)));
    let closes = entry.product.and_then(|product| product.entry_closes_minutes_before);
    let early = jiff::SignedDuration::from_mins(closes.map_or(0, i64::from));
    let arrival = entry.start().local.saturating_sub(early);
    let (day, time) = (language.day(arrival.date()), language.time(arrival.time()));
    match entry.is_day_pass() {
        true => t!(language, "come-on-day", place = place, day = day),
        false => t!(language, "come-at-time", place = place, day = day, time = time),
    }
    .into_owned()
}

/// The tickets of one slot.
fn codes(visit: &Visit<'_>, purchase: &Purchase, entry: &Entry<'_>) -> Markup {
    let language = visit.language;
    let is_ours =
        |ticket: &&Ticket| ticket.venue == entry.venue.id && ticket.slot == entry.slot() && ticket.status != "void";
    let tickets: Vec<&Ticket> = purchase.order.tickets.iter().filter(is_ours).collect();
    let product = html! {
        (entry.product_heading(language))
        @for door in entry.product.iter().flat_map(|product| &product.doors) {
            @let is_timed = door.valid == "slot" && !entry.is_day_pass();
            br; (language.door(&door.name, is_timed.then(|| entry.start().local.time())))
        }
        @if let Some(minutes) = entry.product.and_then(|product| product.entry_closes_minutes_before) {
            br; (language.entry_closes(minutes))
        }
    };
    list(visit, purchase, entry.venue, tickets, &|ticket| Caption {
        name: entry.unit_name(language, &ticket.unit),
        about: product.clone(),
        printed: entry.when(language),
    })
}

/// The words below a code.
pub(super) struct Caption {
    pub(super) name: Markup,
    /// Where or when the ticket admits.
    pub(super) about: Markup,
    /// Only on paper, where tickets are cut off from their heading.
    pub(super) printed: String,
}

/// Tickets with their codes. The field `page` selects further ones of a large group.
pub(super) fn list(
    visit: &Visit<'_>,
    purchase: &Purchase,
    venue: &Venue,
    tickets: Vec<&Ticket>,
    caption: &dyn Fn(&Ticket) -> Caption,
) -> Markup {
    let language = visit.language;
    let (count, pages) = (tickets.len(), tickets.len().div_ceil(PAGE_SIZE).max(1));
    let page = visit
        .field("page")
        .and_then(|page| page.parse().ok())
        .unwrap_or(1_usize)
        .clamp(1, pages);
    let shown = (1_usize..).zip(tickets).skip((page - 1) * PAGE_SIZE).take(PAGE_SIZE);
    html! {
        ul.tickets tabindex="0" aria-label=(t!(language, "tickets")) {
            @for (number, ticket) in shown {
                @let caption = caption(ticket);
                li.ticket {
                    (plate::band(venue))
                    @match ticket.qr.as_deref().and_then(|text| QrCode::with_error_correction_level(text, EcLevel::M).ok()) {
                        Some(code) => (drawing(&code, &t!(language, "code-of", number = number))),
                        None => p.no-code { (t!(language, "no-code")) },
                    }
                    @if let Some(name) = purchase.answers.names.get(&ticket.id) { p.holder { bdi translate="no" { (name) } } }
                    p {
                        strong { (caption.name) } " "
                        @if ticket.pass.is_some() && ticket.status == "no_show" { span { (t!(language, "pass-expired")) } " " }
                        @if matches!(&*ticket.status, "inside" | "used") { span { (t!(language, "used")) } " " }
                        span { (t!(language, "number-of", number = number, count = count)) }
                    }
                    p.about { (caption.about) }
                    // The gate's staff type this if the code cannot be read.
                    p.number dir="ltr" translate="no" { (in_groups(&ticket.id)) }
                    p.printed { (caption.printed) " " bdi { (purchase.order.reference) } }
                }
            }
        }
        @if pages > 1 {
            p.row {
                @for other in 1..=pages {
                    a.button href={ "?page=" (other) } aria-current=[(other == page).then_some("page")] {
                        ((other - 1) * PAGE_SIZE + 1) "–" ((other * PAGE_SIZE).min(count))
                    }
                }
            }
        }
    }
}

/// A ticket's id in groups of four characters.
fn in_groups(id: &str) -> String {
    let groups: Vec<_> = id.as_bytes().chunks(4).map(String::from_utf8_lossy).collect();
    groups.join(" ")
}

/// A code as one line for each row of modules. Relative moves repeat often, so they compress well.
fn drawing(code: &QrCode, label: &str) -> Markup {
    let (width, colours) = (code.width(), code.to_colors());
    let mut path = String::new();
    for (y, row) in colours.chunks(width).enumerate() {
        let _ = write!(path, "M0 {y}.5");
        for run in row.chunk_by(PartialEq::eq) {
            let _ = match run[0] {
                Color::Dark => write!(path, "h{}", run.len()),
                Color::Light => write!(path, "m{} 0", run.len()),
            };
        }
    }
    let side = width + 2 * QUIET_ZONE;
    html! {
        svg.code viewBox={ "-" (QUIET_ZONE) " -" (QUIET_ZONE) " " (side) " " (side) } shape-rendering="crispEdges"
            role="img" aria-label=(label) {
            // Its own white, because forced colours and printers drop backgrounds.
            rect x={ "-" (QUIET_ZONE) } y={ "-" (QUIET_ZONE) } width=(side) height=(side) fill="#fff" {}
            path stroke="#000" d=(path) {}
        }
    }
}
