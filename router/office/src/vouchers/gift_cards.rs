//! The routes of gift cards: the balance for their holders, and the register for staff. Only the response that issues a
//! card has its code.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::reference;
use rotunda_booking::time::Timestamp;
use rotunda_booking::vouchers::{
    self, DebitLine, GiftCardChange, IssueReason, MAX_BALANCE, MAX_PAGE, VoucherAnswer, VoucherCommand, VoucherOutcome,
    VoucherQuery,
};
use rotunda_front::call::{Applied, Call, PathParams, invalid_parameter, json, no_store};
use rotunda_front::idempotency::Key;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::{body, paging};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::ORDERS;
use rotunda_sales::catalogue::goods::NamedAmount;
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::Money;
use rotunda_sales::vouchers::{TypedCode, apply, changed_instant, find_gift_card, instant, present, query};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

/// What the holder of a gift card may know.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct GiftCardBalance<'a> {
    /// The last four characters of the code.
    #[schema(example = "4TFD")]
    last4: String,
    status: GiftCardStatus,
    /// What is left. Unpaid orders have taken their part already, and return it if they expire.
    balance: Money<'a>,
    /// Missing if the card never expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    expires_at: Option<String>,
}

/// Whether a gift card pays.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum GiftCardStatus {
    /// It pays as much as its balance.
    Active,
    /// Its time is over.
    Expired,
    /// Staff have blocked it.
    Blocked,
    /// Its sale was cancelled.
    Withdrawn,
}

/// A gift card, as staff see it.
#[derive(Serialize, ToSchema)]
pub(crate) struct GiftCard<'a> {
    /// Number at the venue that issued it, from 1.
    number: u64,
    /// The code. Only in the response that issues the card.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "0003-7QK2-M9XA-4TFD")]
    code: Option<String>,
    #[serde(flatten)]
    state: GiftCardBalance<'a>,
    /// The amount with which it was issued.
    value: Money<'a>,
    /// What orders have taken and not returned.
    spent: Money<'a>,
    #[schema(format = DateTime)]
    issued_at: String,
    /// Reference of the booking that sold it. Missing if staff issued it.
    #[serde(skip_serializing_if = "Option::is_none")]
    booking: Option<String>,
    /// For a single card: up to 200 of the orders that it has paid, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    debits: Vec<GiftCardDebit<'a>>,
}

/// What an order took from a gift card.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct GiftCardDebit<'a> {
    /// Id of the order's first museum.
    venue: String,
    /// Reference of the order.
    order: String,
    #[schema(format = DateTime)]
    at: String,
    amount: Money<'a>,
    /// The part that went back to the card.
    returned: Money<'a>,
}

/// A page of gift cards.
#[derive(Serialize, ToSchema)]
pub(crate) struct GiftCardList<'a> {
    /// The cards, newest first.
    data: Vec<GiftCard<'a>>,
    /// `cursor` of the next page. Missing on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
}

/// A gift card to issue without a sale.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct IssueGiftCard {
    amount: NamedAmount,
    reason: GiftCardReason,
    /// Default: never.
    #[schema(format = DateTime)]
    expires_at: Option<String>,
}

/// Why a gift card is issued without a sale.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum GiftCardReason {
    /// The museum gives it away. The ledger debits `goodwill`.
    Goodwill,
    /// It replaces money that the museum owes a buyer. The ledger debits `takings`.
    Refund,
}

/// The fields of a gift card to change.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChangeGiftCard {
    /// Whether the card is blocked.
    blocked: Option<bool>,
    /// `null` for never.
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>, format = DateTime)]
    expires_at: Option<Option<String>>,
    /// Added to the balance; may be negative. The ledger posts it to `goodwill`.
    adjust: Option<NamedAmount>,
}

impl<'a> GiftCardBalance<'a> {
    fn new(card: &'a vouchers::GiftCard, now: Timestamp) -> Self {
        Self {
            last4: card.code.last4(),
            status: match card.status {
                vouchers::GiftCardStatus::Active if card.has_expired(now) => GiftCardStatus::Expired,
                vouchers::GiftCardStatus::Active => GiftCardStatus::Active,
                vouchers::GiftCardStatus::Blocked => GiftCardStatus::Blocked,
                vouchers::GiftCardStatus::Withdrawn => GiftCardStatus::Withdrawn,
            },
            balance: Money::new(card.balance, &card.currency),
            expires_at: card.expires_at.map(|at| at.to_rfc3339(0)),
        }
    }
}

impl<'a> GiftCard<'a> {
    fn new(call: &Call, venue: &VenueInfo, card: &'a vouchers::GiftCard, debits: &[DebitLine]) -> Self {
        let (map, money) = (call.state.backend.map(), |amount| Money::new(amount, &card.currency));
        let debits = debits.iter().map(|debit| {
            let venue = map.venue_no(debit.venue).map_or("", |venue| &venue.slug);
            GiftCardDebit {
                venue: venue.to_owned(),
                order: reference::text(venue, debit.order),
                at: debit.at.to_rfc3339(0),
                amount: money(debit.taken),
                returned: money(debit.returned),
            }
        });
        Self {
            number: card.number,
            code: None,
            state: GiftCardBalance::new(card, call.state.backend.now()),
            value: money(card.value),
            spent: money(card.spent),
            issued_at: card.issued_at.to_rfc3339(0),
            booking: card.booking.map(|seq| reference::text(&venue.slug, seq)),
            debits: debits.collect(),
        }
    }
}

/// Get the balance of a gift card.
///
/// The code is in the body, so that no proxy logs it. After twenty unknown codes, a caller gets 429 until `Retry-After`
/// has passed.
#[utoipa::path(
    post, path = "/v1/gift-card-lookups", tag = "vouchers", request_body = TypedCode,
    responses((status = 200, body = GiftCardBalance)),
)]
pub(crate) async fn lookup(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    call.needs_for("Orders", ORDERS)?;
    let TypedCode { code } = body::read(&call.headers, &bytes)?;
    let (card, _) = find_gift_card(&call, &code, "/code", |venue| call.is_allowed_at(venue)).await?;
    let balance = GiftCardBalance::new(&card, call.state.backend.now());
    Ok(no_store(json(StatusCode::OK, &balance)))
}

/// List the gift cards that a venue has sold or issued.
#[utoipa::path(
    get, path = "/v1/admin/venues/{venue}/gift-cards", tag = "vouchers",
    params(
        ("limit" = Option<u32>, Query, description = "Cards on a page; default 50", minimum = 1, maximum = 200),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
    ),
    responses((status = 200, body = GiftCardList)),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let venue = issuer(&call, &slug)?;
    let [limit, cursor] = call.parameters(["limit", "cursor"])?;
    let limit = paging::limit_up_to(limit.as_deref(), 50, MAX_PAGE)?;
    let before = paging::start_after(cursor.as_deref())?.map_or(Ok(u64::MAX), |number| number.parse());
    let before =
        before.map_err(|_| invalid_parameter("cursor", "send `next_cursor` of the previous page unchanged"))?;
    let cards = match query(&call, &venue, VoucherQuery::GiftCards { before, limit }).await? {
        Some(VoucherAnswer::GiftCards(cards)) => cards,
        _ => Vec::new(),
    };
    let last = cards.last().filter(|card| card.number > 1);
    let page = GiftCardList {
        data: cards
            .iter()
            .map(|card| GiftCard::new(&call, &venue, card, &[]))
            .collect(),
        next_cursor: last.map(|card| paging::encode_cursor(&card.number.to_string())),
    };
    Ok(no_store(json(StatusCode::OK, &page)))
}

/// Get a gift card with the orders that it has paid.
#[utoipa::path(
    get, path = "/v1/admin/venues/{venue}/gift-cards/{card}", tag = "vouchers",
    params(("card" = u64, Path, description = "Number of the card", minimum = 1)),
    responses((status = 200, body = GiftCard)),
)]
pub(crate) async fn get(
    call: Call,
    PathParams((slug, card)): PathParams<(String, String)>,
) -> Result<Response, Problem> {
    let venue = issuer(&call, &slug)?;
    call.parameters([])?;
    match query(&call, &venue, VoucherQuery::GiftCardNumber(number(&card)?)).await? {
        Some(VoucherAnswer::GiftCard { card, debits }) => Ok(no_store(json(
            StatusCode::OK,
            &GiftCard::new(&call, &venue, &card, &debits),
        ))),
        _ => Err(unknown_number()),
    }
}

/// Issue a gift card without selling it.
///
/// The response has the code, which cannot be read again except by a retry with the same `Idempotency-Key`. To sell a
/// card, book a good of the kind `gift_card`.
#[utoipa::path(
    post, path = "/v1/admin/venues/{venue}/gift-cards", tag = "vouchers", request_body = IssueGiftCard,
    params(
        ("Idempotency-Key" = String, Header, description = "A new UUID for each card, and the same one for its retries"),
    ),
    responses((status = 201, body = GiftCard)),
)]
pub(crate) async fn issue(call: Call, PathParams(slug): PathParams<String>, bytes: Bytes) -> Result<Response, Problem> {
    let venue = issuer(&call, &slug)?;
    let key = Key::required(&call.headers, &call.caller)?;
    let request: IssueGiftCard = body::read(&call.headers, &bytes)?;
    let amount = in_currency_of(&call, &slug, &request.amount, "/amount").await?;
    if !(1..=MAX_BALANCE).contains(&amount) {
        return Err(body::invalid_field(
            "/amount/amount",
            format!("write 1 to {MAX_BALANCE}"),
        ));
    }
    let expires_at = instant(request.expires_at.as_deref(), "/expires_at")?;
    let reason = match request.reason {
        GiftCardReason::Goodwill => IssueReason::Goodwill,
        GiftCardReason::Refund => IssueReason::Refund,
    };
    let command = VoucherCommand::IssueGiftCard {
        nonce: call.state.random.next_u64(),
        amount,
        reason,
        expires_at,
    };
    let path = format!("/v1/admin/venues/{slug}/gift-cards");
    let meaning = json!([amount, reason as u8, expires_at.map(|at| at.0)]);
    let applied = apply(&call, Some(&key), (&path, meaning), venue.number, command).await?;
    let card = card_of(&applied)?;
    let issued = GiftCard {
        code: Some(card.code.to_string()),
        ..GiftCard::new(&call, &venue, card, &[])
    };
    Ok(no_store(
        applied.with_commit_headers(json(StatusCode::CREATED, &issued)),
    ))
}

/// Block a gift card, or change its expiry or balance.
#[utoipa::path(
    patch, path = "/v1/admin/venues/{venue}/gift-cards/{card}", tag = "vouchers", request_body = ChangeGiftCard,
    params(
        ("card" = u64, Path, description = "Number of the card", minimum = 1),
        ("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each request, and the same one for its retries. Required with `adjust`"),
    ),
    responses((status = 200, body = GiftCard)),
)]
pub(crate) async fn change(
    call: Call,
    PathParams((slug, card)): PathParams<(String, String)>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let (venue, number) = (issuer(&call, &slug)?, number(&card)?);
    let request: ChangeGiftCard = body::read(&call.headers, &bytes)?;
    let (key, adjustment) = match &request.adjust {
        Some(amount) => (
            Some(Key::required(&call.headers, &call.caller)?),
            in_currency_of(&call, &slug, amount, "/adjust").await?,
        ),
        None => (Key::of(&call.headers, &call.caller)?, 0),
    };
    let change = GiftCardChange {
        is_blocked: request.blocked,
        expires_at: changed_instant(request.expires_at.as_ref(), "/expires_at")?,
        adjustment,
    };
    let path = format!("/v1/admin/venues/{slug}/gift-cards/{number}");
    let expiry = change.expires_at.map(|at| [at.map(|at| at.0)]);
    let meaning = json!([change.is_blocked, expiry, adjustment]);
    let command = VoucherCommand::ChangeGiftCard { number, change };
    let applied = apply(&call, key.as_ref(), (&path, meaning), venue.number, command).await?;
    let changed = GiftCard::new(&call, &venue, card_of(&applied)?, &[]);
    Ok(no_store(applied.with_commit_headers(json(StatusCode::OK, &changed))))
}

/// The venue of a path, if the caller may manage its cards.
fn issuer(call: &Call, slug: &str) -> Result<VenueInfo, Problem> {
    let venue = call.venue(slug, "{venue}")?;
    call.authorize_at(venue.number)?;
    call.needs_for("Orders", ORDERS).map(|()| venue)
}

fn number(text: &str) -> Result<u64, Problem> {
    text.parse().map_err(|_| unknown_number())
}

fn unknown_number() -> Problem {
    let detail = "The venue has no gift card with this number. See its list of gift cards.";
    Problem::new(Code::UnknownVoucher, detail).issue("{card}", "no such gift card")
}

async fn in_currency_of(call: &Call, slug: &str, money: &NamedAmount, pointer: &str) -> Result<i64, Problem> {
    let catalogue = venue_catalogue(call, slug).await?;
    let currency = &catalogue.definition.currency;
    if !money.currency.eq_ignore_ascii_case(currency) {
        let detail = format!("the venue's currency is {currency}");
        return Err(body::invalid_field(format!("{pointer}/currency"), detail));
    }
    Ok(money.amount)
}

fn card_of(applied: &Applied) -> Result<&vouchers::GiftCard, Problem> {
    match &applied.outcome {
        Outcome::Voucher(outcome) if let VoucherOutcome::GiftCard(card) = &**outcome => Ok(card),
        _ => Err(applied.unexpected_outcome()),
    }
}
