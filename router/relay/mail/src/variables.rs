//! The variables of templates, which docs/mail.md lists. Stored templates use these names, so none may be removed.
//!
//! All texts are in the buyer's language. Each variable exists in every mail, and is empty where it does not apply.

mod catalogue;
mod passes;
mod sentences;
mod terms;

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{Colour, VenueDefinition};
use rotunda_booking::ids::TicketId;
use rotunda_booking::outcome::TicketStatus;
use rotunda_booking::ticket_key;
use rotunda_languages::{Language, t};
use serde::Serialize;

pub(crate) use self::catalogue::Writer;
use crate::news::News;
use crate::visits::{Visit, local, local_start};
use crate::{Input, Kind, Leg, goods};

/// Maximum number of tickets in a mail, and of visits in each list. The mail of a larger group refers to the order's
/// page. Gmail cuts off HTML after 102 KB.
const MAX_TICKETS: usize = 20;

/// Maximum number of rows in a bill. A longer one has only its total.
const MAX_ROWS: usize = 30;

/// The shop's colours for a museum without a theme.
const DEFAULT_COLOURS: (Colour, Colour) = (Colour([0x3c, 0x46, 0x50]), Colour([0xb9, 0xc4, 0xce]));

/// The names in `words`, with the ids of their texts.
const WORDS: [(&str, &str); 12] = [
    ("booking", "booking"),
    ("codes_online", "mail-codes-online"),
    ("gift_card_use", "gift-card-use"),
    ("invoices", "mail-invoices"),
    ("keep_private", "mail-keep-private"),
    ("no_code", "no-code"),
    ("no_longer_valid", "mail-no-longer-valid"),
    ("open", "mail-open"),
    ("show_codes", "show-codes"),
    ("still_valid", "mail-still-valid"),
    ("total", "total"),
    ("your_order", "mail-your-order"),
];

#[derive(Serialize)]
pub(crate) struct Variables {
    pub(crate) kind: &'static str,
    pub(crate) language: &'static str,
    direction: &'static str,
    /// `left` and `right` in the direction of the script. Mail programs do not know CSS's `start` and `end`.
    start: &'static str,
    end: &'static str,
    subject: String,
    title: String,
    subtitle: String,
    preheader: String,
    paragraphs: Vec<String>,
    reference: String,
    pub(crate) order_url: String,
    invoices_url: String,
    pub(crate) museum: Museum,
    colours: Colours,
    pub(crate) visits: Vec<VisitVariables>,
    cancelled: Vec<VisitVariables>,
    more_tickets: String,
    gift_cards: Vec<GiftCard>,
    bill: Bill,
    terms: String,
    words: BTreeMap<&'static str, String>,
}

#[derive(Serialize)]
pub(crate) struct Museum {
    id: String,
    pub(crate) name: String,
    network: String,
    address: String,
    city: String,
    links: Vec<Link>,
}

#[derive(Serialize)]
struct Link {
    text: String,
    url: String,
}

#[derive(Serialize)]
struct Colours {
    accent: String,
    wall: String,
    line: String,
    dark_accent: String,
    dark_wall: String,
    dark_label: String,
}

#[derive(Serialize)]
pub(crate) struct VisitVariables {
    museum: String,
    product: String,
    product_id: String,
    when: String,
    doors: Vec<String>,
    people: String,
    directions: String,
    colour: String,
    pub(crate) tickets: Vec<Ticket>,
}

#[derive(Serialize)]
pub(crate) struct Ticket {
    id: String,
    id_in_groups: String,
    /// The name on the ticket; empty if it has none.
    holder: String,
    unit: String,
    number: String,
    used: String,
    /// The image's URL; empty if the venue has no key.
    pub(crate) image: String,
    image_text: String,
    /// The text of the QR code.
    #[serde(skip)]
    pub(crate) code: Option<String>,
}

#[derive(Serialize)]
struct GiftCard {
    name: String,
    amount: String,
    code: String,
    valid_until: String,
}

#[derive(Default, Serialize)]
struct Bill {
    rows: Vec<Row>,
    total: String,
    tax: String,
}

#[derive(Serialize)]
struct Row {
    text: String,
    amount: String,
}

impl Variables {
    /// `message_id` is without its angle brackets. It makes the images' ids unique, because some mail programs mix up
    /// images with the same id in one conversation.
    pub(crate) fn new(
        input: &Input<'_>,
        news: &News<'_>,
        writer: &Writer<'_>,
        shop_url: &str,
        message_id: &str,
    ) -> Self {
        let (language, venue, kind) = (writer.language, writer.venue, news.kind());
        let mut shown = 0;
        let mut visits = Vec::new();
        for visit in news.visits.iter().take(MAX_TICKETS) {
            let tickets = tickets(language, codes(writer, visit), shown, message_id);
            shown += tickets.len();
            let directions = (!visit.is_over(input.now)).then(|| sentences::directions(writer, visit));
            visits.push(describe(writer, visit, directions.unwrap_or_default(), tickets));
        }
        let passes = passes::valid(input, kind);
        for alike in passes.chunk_by(passes::are_alike).take(MAX_TICKETS - visits.len()) {
            let visit = passes::describe(input, writer, alike, shown, message_id);
            shown += visit.tickets.len();
            visits.push(visit);
        }
        let count = passes.len() + news.visits.iter().map(|visit| visit.tickets.len()).sum::<usize>();
        let more_tickets = (shown < count).then(|| t!(language, "mail-more-tickets", shown = shown, count = count));
        let cancelled = news.cancelled.iter().take(MAX_TICKETS);
        let heading = sentences::heading(input, news, writer);
        let paragraphs = sentences::paragraphs(input, news, writer);
        let (direction, start, end) = match language.is_right_to_left {
            true => ("rtl", "right", "left"),
            false => ("ltr", "left", "right"),
        };
        Self {
            kind: kind.name(),
            language: language.tag,
            direction,
            start,
            end,
            subject: heading.subject,
            title: heading.title,
            subtitle: heading.subtitle,
            preheader: match visits
                .first()
                .filter(|_| matches!(kind, Kind::Confirmation | Kind::Reminder))
            {
                Some(visit) => language.list([visit.people.clone(), language.isolate(&visit.product)]),
                None => paragraphs.join(" "),
            },
            paragraphs,
            reference: input.order.reference.clone(),
            order_url: format!("{shop_url}/order/{}/{}", language.tag, input.order.id),
            invoices_url: match has_invoices(input, kind) {
                true => format!("{shop_url}/order/{}/{}/invoices", language.tag, input.order.id),
                false => String::new(),
            },
            museum: museum(writer),
            colours: colours(venue),
            visits,
            cancelled: cancelled
                .map(|visit| describe(writer, visit, String::new(), Vec::new()))
                .collect(),
            more_tickets: more_tickets.unwrap_or_default().into_owned(),
            gift_cards: match kind {
                Kind::Confirmation => gift_cards(input, writer, news),
                _ => Vec::new(),
            },
            bill: match kind {
                Kind::Confirmation | Kind::Change => bill(writer, news, input.legs),
                _ => Bill::default(),
            },
            terms: terms::stated(input, news, writer),
            words: WORDS
                .iter()
                .map(|(name, id)| (*name, t!(language, id).into_owned()))
                .collect(),
        }
    }

    pub(crate) fn tickets(&self) -> impl Iterator<Item = &Ticket> {
        self.visits.iter().flat_map(|visit| &visit.tickets)
    }
}

/// Whether the mail is about a sale or a cancellation at a museum that issues documents.
fn has_invoices(input: &Input<'_>, kind: Kind) -> bool {
    // The order has the totals before any cancellation.
    let mut legs = input.legs.iter().zip(&input.order.order.state.legs);
    matches!(kind, Kind::Confirmation | Kind::Change | Kind::Cancellation)
        && legs.any(|(leg, sold)| leg.venue.seller.is_some() && sold.total > 0)
}

/// `Saturday 16 January, 11:15`; without the time for a day pass.
fn when(language: &Language, visit: &Visit<'_>) -> String {
    match visit.is_day_pass() {
        true => language.day(local_start(visit.slot).date()),
        false => language.day_and_time(local_start(visit.slot)),
    }
}

fn describe(writer: &Writer<'_>, visit: &Visit<'_>, directions: String, tickets: Vec<Ticket>) -> VisitVariables {
    VisitVariables {
        museum: writer.museum(visit.venue).to_owned(),
        product: writer.product(visit).to_owned(),
        product_id: visit.slot.product.clone(),
        when: when(writer.language, visit),
        doors: writer.doors(visit),
        people: writer
            .language
            .list(visit.lines.iter().map(|line| writer.counted(visit, line))),
        directions,
        colour: theme(visit.venue).0.to_string(),
        tickets,
    }
}

/// A ticket for a slot, or a pass.
struct Code<'a> {
    id: TicketId,
    status: TicketStatus,
    unit: String,
    holder: String,
    payload: Option<&'a [u8]>,
}

fn codes<'a>(writer: &'a Writer<'_>, visit: &'a Visit<'_>) -> impl ExactSizeIterator<Item = Code<'a>> {
    visit.tickets.iter().map(|&(ticket, payload)| {
        let holder = visit.names.iter().find(|(named, _)| *named == ticket.id);
        Code {
            id: ticket.id,
            status: ticket.status,
            unit: writer.unit(visit, &ticket.unit),
            holder: holder.map(|(_, name)| name.clone()).unwrap_or_default(),
            payload,
        }
    })
}

/// The tickets that fit into a mail which has `earlier` tickets already.
fn tickets<'a>(
    language: &Language,
    codes: impl ExactSizeIterator<Item = Code<'a>>,
    earlier: usize,
    message_id: &str,
) -> Vec<Ticket> {
    let count = codes.len();
    let shown = (1_usize..).zip(codes).take(MAX_TICKETS - earlier);
    let tickets = shown.map(|(number, ticket)| {
        let (id, payload) = (ticket.id.to_string(), ticket.payload);
        let groups: Vec<_> = id.as_bytes().chunks(4).map(String::from_utf8_lossy).collect();
        let is_used = matches!(ticket.status, TicketStatus::Inside | TicketStatus::Used);
        let image = payload.map(|_| format!("cid:ticket-{}.{message_id}", earlier + number));
        Ticket {
            id_in_groups: groups.join(" "),
            id,
            holder: ticket.holder,
            unit: ticket.unit,
            number: t!(language, "number-of", number = number, count = count).into_owned(),
            used: if is_used {
                t!(language, "used").into_owned()
            } else {
                String::new()
            },
            image: image.unwrap_or_default(),
            image_text: t!(language, "code-of", number = number).into_owned(),
            code: payload.map(ticket_key::to_text),
        }
    });
    tickets.collect()
}

/// A confirmation comes from the order's home, which has sold the goods.
fn gift_cards(input: &Input<'_>, writer: &Writer<'_>, news: &News<'_>) -> Vec<GiftCard> {
    let cards = news.goods.iter().filter_map(|good| {
        let code = good.gift_card?;
        let expiry = input.expiries.iter().find(|(known, _)| *known == code);
        Some(GiftCard {
            code: code.to_string(),
            valid_until: expiry
                .map(|(_, end)| writer.language.valid_until(local(*end, writer.venue).datetime()))
                .unwrap_or_default(),
            name: writer.good(writer.venue, good).to_owned(),
            amount: writer.money(good.total),
        })
    });
    cards.collect()
}

/// From the bookings' lines and not from the order, whose totals follow those of its bookings with a delay.
fn bill(writer: &Writer<'_>, news: &News<'_>, legs: &[Leg<'_>]) -> Bill {
    let (language, visits) = (writer.language, &news.visits);
    let mut goods = goods::fees(legs);
    goods.extend(goods::merged(&news.goods).into_iter().map(|good| (writer.venue, good)));
    let lines: Vec<_> = visits
        .iter()
        .flat_map(|visit| visit.lines.iter().map(move |line| (visit, *line)))
        .collect();
    let rows = lines.iter().map(|(visit, line)| {
        let shares_museum = visits
            .iter()
            .any(|other| other.leg == visit.leg && other.slot.product != visit.slot.product);
        let museum = (legs.len() > 1).then(|| language.isolate(writer.museum(visit.venue)));
        let product = (legs.len() == 1 || shares_museum).then(|| language.isolate(writer.product(visit)));
        Row {
            text: language.list([writer.counted(visit, line)].into_iter().chain(museum).chain(product)),
            amount: writer.money(line.total),
        }
    });
    let rows = rows.chain(goods.iter().map(|(venue, good)| Row {
        text: writer.counted_good(venue, good),
        amount: writer.money(good.total),
    }));
    let rows = rows.filter(|_| lines.len() + goods.len() <= MAX_ROWS);
    let amounts = lines.iter().map(|(_, line)| (line.total, line.tax));
    let amounts = amounts.chain(goods.iter().map(|(_, good)| (good.total, good.tax)));
    let tax: i64 = amounts.clone().map(|(_, tax)| tax).sum();
    let tax = (tax > 0).then(|| t!(language, "with-tax", tax = writer.money(tax)));
    Bill {
        rows: rows.collect(),
        total: writer.money(amounts.map(|(total, _)| total).sum()),
        tax: tax.unwrap_or_default().into_owned(),
    }
}

fn museum(writer: &Writer<'_>) -> Museum {
    let venue = writer.venue;
    let links = &venue.storefront.links;
    let links = [
        ("terms", &links.terms),
        ("privacy", &links.privacy),
        ("imprint", &links.imprint),
    ];
    let links = links.into_iter().filter_map(|(id, url)| {
        Some(Link {
            url: url.clone()?,
            text: t!(writer.language, id).into_owned(),
        })
    });
    Museum {
        id: venue.slug.clone(),
        name: writer.museum(venue).to_owned(),
        network: venue.storefront.network_name.clone().unwrap_or_default(),
        address: writer.address(venue).unwrap_or_default(),
        city: writer.city(venue).to_owned(),
        links: links.collect(),
    }
}

fn theme(venue: &VenueDefinition) -> (Colour, Colour) {
    let theme = venue.storefront.theme.as_ref();
    theme.map_or(DEFAULT_COLOURS, |theme| (theme.colour, theme.dark_colour))
}

/// The shop's wall and labels. They are mixed here, because mail programs have no `color-mix`.
fn colours(venue: &VenueDefinition) -> Colours {
    let (accent, dark_accent) = theme(venue);
    let mix = |percent: u16, ground: [u8; 3]| {
        let channel = |index: usize| u16::from(accent.0[index]) * percent + u16::from(ground[index]) * (100 - percent);
        Colour([0, 1, 2].map(|index| (channel(index) / 100) as u8)).to_string()
    };
    Colours {
        accent: accent.to_string(),
        wall: mix(10, [0xff; 3]),
        line: mix(28, [0xff; 3]),
        dark_accent: dark_accent.to_string(),
        dark_wall: mix(22, [0x0c, 0x0e, 0x10]),
        dark_label: mix(34, [0x1b, 0x1f, 0x22]),
    }
}
