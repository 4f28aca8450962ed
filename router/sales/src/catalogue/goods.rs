//! Goods: items, donations and gift cards, which a venue sells without a slot. This module has the route that lists
//! them, and their JSON in the requests and responses of bookings and orders.

mod stock;

use axum::response::Response;
use rotunda_booking::catalogue::{GoodDefinition, GoodKind, Stock, VenueDefinition, tax_rate};
use rotunda_booking::command::HoldExtras;
use rotunda_booking::goods::{self, FIRST_LINE, GoodRequest, GoodView, MAX_LINES};
use rotunda_booking::outcome::RefusalCode;
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, json_with_weak_etag};
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::language::Localizer;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::venue_clock::VenueClock;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::ORDERS;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::stock::DayOfGoods;
use super::venues::{as_of, venue_catalogue};
use crate::views::{AsOf, Money};

/// The goods of a venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Goods<'a> {
    /// Venue id.
    venue: &'a str,
    /// The goods, in the order of the catalogue.
    goods: Vec<Good<'a>>,
    as_of: AsOf,
}

/// Something that a venue sells without a slot.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Good<'a> {
    /// Good id.
    #[schema(example = "catalogue")]
    id: &'a str,
    kind: GoodKindName,
    /// Name, in the chosen language.
    name: &'a str,
    /// Language of name and description, as a BCP 47 tag; missing if the catalogue does not say.
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<&'a str>,
    /// Description, in the chosen language.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<&'a str>,
    /// The price, tax included. Missing if the buyer names the amount.
    #[serde(skip_serializing_if = "Option::is_none")]
    price: Option<Money<'a>>,
    /// Without `price`: the smallest amount that the buyer may name.
    #[serde(skip_serializing_if = "Option::is_none")]
    min_amount: Option<Money<'a>>,
    /// Without `price`: the largest amount that the buyer may name.
    #[serde(skip_serializing_if = "Option::is_none")]
    max_amount: Option<Money<'a>>,
    /// Without `price`: amounts to offer, ascending.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    suggested: Vec<Money<'a>>,
    /// Tax rate in hundredths of a percent, rounded.
    tax_basis_points: u32,
    /// Maximum quantity in one booking.
    max_quantity: u32,
    /// Whether the channels `web`, `kiosk` and `reseller` sell it. If not, only staff do.
    online: bool,
    /// For a gift card: months for which it is valid. Missing if it does not expire.
    #[serde(skip_serializing_if = "Option::is_none")]
    valid_months: Option<u32>,
    /// How many can be sold in all.
    #[serde(skip_serializing_if = "Option::is_none")]
    stock: Option<u32>,
    /// How many can be sold for each day.
    #[serde(skip_serializing_if = "Option::is_none")]
    stock_per_day: Option<u32>,
    /// The days for which it is sold, in the notation of the catalogue file; missing for all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    dates: Vec<String>,
    /// With `day`, for a good with `dates`: whether it is sold for that day.
    #[serde(skip_serializing_if = "Option::is_none")]
    on_sale: Option<bool>,
    /// With `day`, for a good with a stock: how many of it are held or sold.
    #[serde(skip_serializing_if = "Option::is_none")]
    taken: Option<u32>,
    /// With `day`, for a good with a stock: how many can still be sold.
    #[serde(skip_serializing_if = "Option::is_none")]
    left: Option<u32>,
    /// For a pass: ids of the venues that admit it.
    #[serde(skip_serializing_if = "Option::is_none")]
    venues: Option<&'a [String]>,
    /// For a pass: ids of the products at whose gates it admits; missing for all.
    #[serde(skip_serializing_if = "Option::is_none")]
    products: Option<&'a [String]>,
    /// For a pass: its first scan is at most this many days after the sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    use_within_days: Option<u32>,
    /// For a pass: the number of consecutive days on which it admits.
    #[serde(skip_serializing_if = "Option::is_none")]
    days: Option<u32>,
    /// For a pass: its days begin with the `first_scan` or the `sale`.
    #[serde(skip_serializing_if = "Option::is_none")]
    valid_from: Option<&'static str>,
    /// For a pass: `once_per_venue` or `once_per_day`.
    #[serde(skip_serializing_if = "Option::is_none")]
    entries: Option<&'static str>,
    /// For a pass: whether staff check a proof.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    id_required: bool,
    /// For a pass: the number of people whom one scan admits together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pax: Option<u32>,
}

/// The kind of a good.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = GoodKind)]
pub(crate) enum GoodKindName {
    /// A thing or service with a fixed price.
    Item,
    /// A donation.
    Donation,
    /// A gift card. It gets its code when it is paid.
    GiftCard,
    /// A pass or an undated ticket.
    Pass,
    /// A fee. Only bookings have this kind.
    Fee,
}

impl From<GoodKind> for GoodKindName {
    fn from(kind: GoodKind) -> Self {
        match kind {
            GoodKind::Item => Self::Item,
            GoodKind::Donation => Self::Donation,
            GoodKind::GiftCard => Self::GiftCard,
            GoodKind::Pass => Self::Pass,
            GoodKind::Fee => Self::Fee,
        }
    }
}

/// List the goods of a venue: items, donations and gift cards.
///
/// Bookings and orders take them as `goods`, with or without tickets. Texts are in the caller's language if the
/// catalogue has it.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/goods", tag = "catalogue",
    params(
        ("day" = Option<String>, Query, description = "Adds `on_sale`, `taken` and `left` for a visit on this day, such as `2027-01-15`; `today` for a sale without a visit"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages, for example `pt-BR, en;q=0.5`"),
    ),
    responses(
        (status = 200, body = Goods, headers(
            ("Content-Language" = String, description = "Languages of the texts, separated by commas"),
        )),
        (status = 304, description = "The response has not changed since the one with the entity tag in `If-None-Match`"),
    ),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let [day] = call.parameters(["day"])?;
    let catalogue = venue_catalogue(&call, &slug).await?;
    let venue = &catalogue.definition;
    let mut localizer = Localizer::of(&call.headers);
    let goods = venue.goods.iter().map(|good| Good::new(venue, good, &mut localizer));
    let mut body = Goods {
        venue: &venue.slug,
        goods: goods.collect(),
        as_of: as_of(&catalogue),
    };
    let mut tag = Fingerprint::of("goods");
    tag.number(catalogue.revision).number(localizer.chosen());
    if let Some(day) = day {
        let day = DayOfGoods::read(&call, venue, &day).await?;
        for (shown, good) in body.goods.iter_mut().zip(&venue.goods) {
            day.add_to(shown, good, &mut tag);
        }
    }
    let response = json_with_weak_etag(&call, &format!("\"{:016x}\"", tag.hash64()), &body);
    Ok(localizer.add_headers(response))
}

impl<'a> Good<'a> {
    fn new(venue: &'a VenueDefinition, good: &'a GoodDefinition, localizer: &mut Localizer) -> Self {
        let texts = localizer.texts(&venue.language, &good.name, &good.texts);
        let money = |amount| Money::new(amount, &venue.currency);
        let bound = |amount| good.price.is_none().then(|| money(amount));
        let (stock, stock_per_day) = Stock::fields(good.stock);
        let pass = good.pass.as_ref();
        Self {
            id: &good.slug,
            kind: good.kind.into(),
            name: texts.name,
            language: texts.language,
            description: texts.description,
            price: good.price.map(money),
            min_amount: bound(good.min_amount),
            max_amount: bound(good.max_amount),
            suggested: good.suggested.iter().copied().map(money).collect(),
            tax_basis_points: tax_rate::rounded(good.tax_basis_points),
            max_quantity: good.max_quantity,
            online: good.online,
            valid_months: good.valid_months,
            stock,
            stock_per_day,
            dates: good.dates.texts(),
            on_sale: None,
            taken: None,
            left: None,
            venues: pass.map(|pass| &pass.venues[..]),
            products: pass.map(|pass| &pass.products[..]).filter(|ids| !ids.is_empty()),
            use_within_days: pass.map(|pass| pass.use_within_days),
            days: pass.map(|pass| pass.days),
            valid_from: pass.map(|pass| pass.valid_from.as_str()),
            entries: pass.map(|pass| pass.entries.as_str()),
            id_required: pass.is_some_and(|pass| pass.id_required),
            pax: pass.map(|pass| pass.pax),
        }
    }
}

/// A good to buy.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WantedGood {
    /// Good id, from the venue's goods.
    #[schema(example = "catalogue")]
    good: String,
    /// Default: 1. Several gift cards become one line each.
    #[schema(minimum = 1)]
    quantity: Option<u32>,
    /// The amount of one donation or gift card. Needed if the good has no `price`; otherwise it must be that price.
    amount: Option<NamedAmount>,
}

/// An amount in a request.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NamedAmount {
    /// Amount in minor units.
    #[schema(example = 500)]
    pub amount: i64,
    /// The venue's currency, as an ISO 4217 code.
    #[schema(example = "EUR")]
    pub currency: String,
}

/// Converts the goods of a request for the booking rules; `None` if there are none. `has_lines` says whether the
/// request also has slot lines at this venue.
pub(crate) async fn extras(
    call: &Call,
    venue: &VenueInfo,
    wanted: Vec<WantedGood>,
    has_lines: bool,
) -> Result<Option<Box<HoldExtras>>, Problem> {
    if wanted.is_empty() {
        return Ok(None);
    }
    let version = call.shard_map()?.cluster_version();
    if version < ORDERS {
        let detail = format!(
            "Goods need cluster version {ORDERS}, and this cluster has version {version}. Upgrade every node, then run \
             `rotunda cluster version finalize`."
        );
        return Err(Problem::new(Code::NodesBehind, detail));
    }
    if wanted.len() > MAX_LINES {
        let detail = format!("A booking has at most {MAX_LINES} lines of goods. Make several bookings.");
        return Err(Problem::new(Code::TooLarge, detail).issue("/goods", "too many"));
    }
    let mut extras = HoldExtras::default();
    for (n, WantedGood { good, quantity, amount }) in wanted.into_iter().enumerate() {
        body::must_be_an_id(&good, || format!("/goods/{n}/good"))?;
        if let Some(NamedAmount { currency, .. }) = &amount {
            body::must_be_an_id(currency, || format!("/goods/{n}/amount/currency"))?;
        }
        if let Some(NamedAmount { currency, .. }) = &amount
            && extras.currency.get_or_insert_with(|| currency.clone()) != currency
        {
            let detail = "an earlier amount has another currency; all need the venue's";
            return Err(body::invalid_field(format!("/goods/{n}/amount/currency"), detail));
        }
        extras.goods.push(GoodRequest {
            good,
            quantity: quantity.unwrap_or(1),
            amount: amount.map(|named| named.amount),
        });
    }
    // A booking takes its UTC offset from its first slot. Without one it needs the router's, because the booking rules
    // have no time zone tables.
    if !has_lines && let Some(catalogue) = call.catalogue(venue).await? {
        let clock = VenueClock::of(&catalogue.definition);
        let offset = clock.and_then(|clock| clock.offset_minutes(call.state.backend.now()));
        extras.offset_minutes = offset.unwrap_or_default();
    }
    Ok(Some(Box::new(extras)))
}

/// Adds the goods of a request to its fingerprint. The UTC offset is left out: it may change before a retry.
pub(crate) fn fingerprint_goods(fingerprint: &mut Fingerprint, extras: Option<&HoldExtras>) {
    let Some(extras) = extras else { return };
    for wanted in &extras.goods {
        fingerprint
            .text("good")
            .text(&wanted.good)
            .number(u64::from(wanted.quantity));
        if let Some(amount) = wanted.amount {
            let currency = extras.currency.as_deref().unwrap_or_default();
            fingerprint.text("amount").number(amount as u64).text(currency);
        }
    }
}

/// The place in a request that a refused hold names by `line`; `None` if that is a slot line.
pub(crate) fn pointer(code: RefusalCode, line: u16) -> Option<String> {
    let field = match code {
        RefusalCode::SoldOut | RefusalCode::QuantityOutOfRange => "quantity",
        RefusalCode::InvalidAmount => "amount",
        _ => "good",
    };
    goods::index_of(line).map(|index| format!("/goods/{index}/{field}"))
}

/// A line of a booking or an order that has no slot.
#[derive(Debug, Serialize, ToSchema)]
pub struct GoodLine<'a> {
    /// Number of the line, for a cancellation. Goods count from 64, and keep their numbers when places are exchanged.
    #[schema(example = 64)]
    line: u16,
    /// Good id.
    #[schema(example = "catalogue")]
    good: &'a str,
    /// The good's name at the time of the hold, in the venue's own language.
    name: &'a str,
    kind: GoodKindName,
    /// Quantity; 1 for a gift card.
    quantity: u32,
    /// Price of one, tax included.
    unit_price: Money<'a>,
    /// `quantity` times `unit_price`, tax included.
    total: Money<'a>,
    /// Tax, included in `total`.
    tax: Money<'a>,
    /// Whether the line was cancelled, alone or with others.
    cancelled: bool,
    /// The code of a gift card that is sold and not cancelled. Anyone who knows it can spend the card. Lists of
    /// bookings leave it out.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "0003-7QK2-M9XA-4TFD")]
    gift_card: Option<String>,
}

impl<'a> GoodLine<'a> {
    /// The lines for the goods of a booking. `all_cancelled` says whether the whole booking is cancelled.
    pub fn all(goods: &'a [GoodView], all_cancelled: bool, currency: &'a str) -> Vec<Self> {
        let chosen = (FIRST_LINE..).zip(goods).filter(|(_, good)| !good.is_fee());
        let lines = chosen.map(|(line, good)| {
            let cancelled = all_cancelled || good.cancelled;
            Self {
                line,
                good: &good.good,
                name: &good.name,
                kind: good.kind.into(),
                quantity: good.quantity,
                unit_price: Money::new(good.unit_price, currency),
                total: Money::new(good.total, currency),
                tax: Money::new(good.tax, currency),
                cancelled,
                gift_card: good.gift_card.filter(|_| !cancelled).map(|code| code.to_string()),
            }
        });
        lines.collect()
    }
}
