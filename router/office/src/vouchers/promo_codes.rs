//! The routes with which managers create, list and change the promo codes of their network. A token that is bound to
//! venues sees only codes that are limited to these venues.

mod request;

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::vouchers::{
    self, Discount, MAX_PAGE, PromoCodeChange, VoucherAnswer, VoucherCommand, VoucherOutcome, VoucherQuery,
    normalise_promo_code,
};
use rotunda_front::call::{Applied, Call, PathParams, invalid_parameter, json, no_store};
use rotunda_front::folded_text::typed_code;
use rotunda_front::idempotency::Key;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::{body, paging};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::ORDERS;
use rotunda_sales::views::Money;
use rotunda_sales::vouchers::{apply, changed_instant, home_of, query};
use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;

use self::request::{ChangePromoCode, NewPromoCode};

/// A promo code.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PromoCode<'a> {
    /// The code, in capitals and without spaces and hyphens.
    #[schema(example = "SPRING25")]
    code: &'a str,
    /// Network id.
    #[schema(example = "meridian")]
    network: &'a str,
    /// The share that it takes off; 2500 are 25 %.
    #[serde(skip_serializing_if = "Option::is_none")]
    basis_points: Option<u32>,
    /// The amount that it takes off an order.
    #[serde(skip_serializing_if = "Option::is_none")]
    amount: Option<Money<'a>>,
    /// Maximum number of orders. Missing if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    limit: Option<u32>,
    /// Number of orders that have the discount, including unpaid ones, which return their use if they expire.
    used: u32,
    /// Whether staff have switched it off.
    disabled: bool,
    /// Ids of the venues; empty for all of the network.
    venues: Vec<String>,
    /// Ids of the products; empty for all.
    products: &'a [String],
    /// First day of the visits.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date)]
    visits_from: Option<String>,
    /// Last day of the visits.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date)]
    visits_through: Option<String>,
    /// When buyers can begin to enter it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    valid_from: Option<String>,
    /// When buyers can no longer enter it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    valid_until: Option<String>,
    #[schema(format = DateTime)]
    created_at: String,
}

/// A page of promo codes.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PromoCodeList<'a> {
    /// The codes of this page, newest first. Pages have no order among each other, and may be empty.
    data: Vec<PromoCode<'a>>,
    /// `cursor` of the next page. Missing on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
}

impl<'a> PromoCode<'a> {
    fn new(call: &Call, home: &'a VenueInfo, code: &'a vouchers::PromoCode) -> Self {
        let (map, terms) = (call.state.backend.map(), &code.terms);
        let (basis_points, amount) = match &terms.discount {
            Discount::Share(basis_points) => (Some(*basis_points), None),
            Discount::Amount { amount, currency } => (None, Some(Money::new(*amount, currency))),
        };
        let venues = terms.venues.iter().filter_map(|venue| map.venue_no(*venue));
        Self {
            code: &code.code,
            network: home.network.as_deref().unwrap_or_default(),
            basis_points,
            amount,
            limit: code.limit,
            used: code.used,
            disabled: code.is_disabled,
            venues: venues.map(|venue| venue.slug.clone()).collect(),
            products: &terms.products,
            visits_from: terms.visits_from.map(|day| day.to_string()),
            visits_through: terms.visits_through.map(|day| day.to_string()),
            valid_from: code.valid_from.map(|at| at.to_rfc3339(0)),
            valid_until: code.valid_until.map(|at| at.to_rfc3339(0)),
            created_at: code.created_at.to_rfc3339(0),
        }
    }
}

/// Create a promo code.
///
/// It takes a share or an amount off the places of an order, not off its goods. What it takes off which places cannot
/// be changed later.
#[utoipa::path(
    post, path = "/v1/admin/promo-codes", tag = "vouchers", request_body = NewPromoCode,
    params(("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each code, and the same one for its retries")),
    responses((status = 201, body = PromoCode)),
)]
pub(crate) async fn create(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    call.needs_for("Orders", ORDERS)?;
    let key = Key::of(&call.headers, &call.caller)?;
    let request: NewPromoCode = body::read(&call.headers, &bytes)?;
    let (home, code) = request.validate(&call).await?;
    let meaning = json!(PromoCode::new(&call, &home, &code));
    let (path, command) = ("/v1/admin/promo-codes", VoucherCommand::CreatePromoCode(code));
    let applied = apply(&call, key.as_ref(), (path, meaning), home.number, command).await?;
    respond(&call, StatusCode::CREATED, &home, &applied)
}

/// List promo codes.
#[utoipa::path(
    get, path = "/v1/admin/promo-codes", tag = "vouchers",
    params(
        ("network" = Option<String>, Query, description = "Network id. Needed only if the token is valid for several"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
    ),
    responses((status = 200, body = PromoCodeList)),
)]
pub(crate) async fn list(call: Call) -> Result<Response, Problem> {
    call.needs_for("Orders", ORDERS)?;
    let [network, cursor] = call.parameters(["network", "cursor"])?;
    let home = home(&call, network.as_deref(), |detail| invalid_parameter("network", detail))?;
    let from = paging::start_after(cursor.as_deref())?.map_or(Ok(0), |digest| digest.parse());
    let from = from.map_err(|_| invalid_parameter("cursor", "send `next_cursor` of the previous page unchanged"))?;
    let (mut codes, next) = match query(&call, &home, VoucherQuery::PromoCodes { from, limit: MAX_PAGE }).await? {
        Some(VoucherAnswer::PromoCodes { codes, next }) => (codes, next),
        _ => (Vec::new(), None),
    };
    codes.retain(|code| is_visible(&call, code));
    codes.sort_by(|one, other| (other.created_at, &one.code).cmp(&(one.created_at, &other.code)));
    let page = PromoCodeList {
        data: codes.iter().map(|code| PromoCode::new(&call, &home, code)).collect(),
        next_cursor: next.map(|digest| paging::encode_cursor(&digest.to_string())),
    };
    Ok(no_store(json(StatusCode::OK, &page)))
}

/// Get a promo code.
#[utoipa::path(
    get, path = "/v1/admin/promo-codes/{code}", tag = "vouchers",
    params(
        ("code" = String, Path, description = "The code"),
        ("network" = Option<String>, Query, description = "Network id. Needed only if the token is valid for several"),
    ),
    responses((status = 200, body = PromoCode)),
)]
pub(crate) async fn get(call: Call, PathParams(code): PathParams<String>) -> Result<Response, Problem> {
    let (home, code) = find(&call, &code).await?;
    Ok(no_store(json(StatusCode::OK, &PromoCode::new(&call, &home, &code))))
}

/// Disable a promo code, or change its limit or the end of its validity.
///
/// Orders that have the discount keep it.
#[utoipa::path(
    patch, path = "/v1/admin/promo-codes/{code}", tag = "vouchers", request_body = ChangePromoCode,
    params(
        ("code" = String, Path, description = "The code"),
        ("network" = Option<String>, Query, description = "Network id. Needed only if the token is valid for several"),
        ("Idempotency-Key" = Option<String>, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses((status = 200, body = PromoCode)),
)]
pub(crate) async fn change(
    call: Call,
    PathParams(code): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let key = Key::of(&call.headers, &call.caller)?;
    let request: ChangePromoCode = body::read(&call.headers, &bytes)?;
    let change = PromoCodeChange {
        limit: request.limit,
        is_disabled: request.disabled,
        valid_until: changed_instant(request.valid_until.as_ref(), "/valid_until")?,
    };
    let (home, vouchers::PromoCode { code, .. }) = find(&call, &code).await?;
    let path = format!("/v1/admin/promo-codes/{code}");
    let until = change.valid_until.map(|at| [at.map(|at| at.0)]);
    let meaning = json!([change.limit.map(|limit| [limit]), change.is_disabled, until]);
    let command = VoucherCommand::ChangePromoCode { code, change };
    let applied = apply(&call, key.as_ref(), (&path, meaning), home.number, command).await?;
    respond(&call, StatusCode::OK, &home, &applied)
}

/// The home of the network that a request names, or of the only one that the token is valid for. `invalid` makes the
/// error that points at the name.
fn home(call: &Call, named: Option<&str>, invalid: impl Fn(String) -> Problem) -> Result<VenueInfo, Problem> {
    let map = call.shard_map()?;
    let venues = map.venues().iter().filter(|venue| call.is_allowed_at(venue));
    let mut networks: Vec<&str> = venues.filter_map(|venue| venue.network.as_deref()).collect();
    networks.sort_unstable();
    networks.dedup();
    let network = match (named, networks.as_slice()) {
        (Some(named), _) if networks.contains(&named) => named,
        (None, [only]) => only,
        (_, []) => {
            let detail = "Promo codes belong to a network, and the token is valid for none. Import the catalogue, also \
                          if an older release has imported it before: `rotunda import FILE`.";
            return Err(Problem::new(Code::UnknownVenue, detail));
        }
        _ => return Err(invalid(format!("name one of: {}", networks.join(", ")))),
    };
    home_of(call, network)?.ok_or_else(|| invalid("the network has no venue".to_owned()))
}

pub(crate) fn is_visible(call: &Call, code: &vouchers::PromoCode) -> bool {
    let (map, venues) = (call.state.backend.map(), &code.terms.venues);
    match venues.as_slice() {
        [] => call.caller.holder().is_none_or(|holder| holder.has_all_venues()),
        _ => venues
            .iter()
            .all(|venue| map.venue_no(*venue).is_some_and(|venue| call.is_allowed_at(venue))),
    }
}

async fn find(call: &Call, typed: &str) -> Result<(VenueInfo, vouchers::PromoCode), Problem> {
    call.needs_for("Orders", ORDERS)?;
    let [network] = call.parameters(["network"])?;
    let home = home(call, network.as_deref(), |detail| invalid_parameter("network", detail))?;
    if let Some(code) = normalise_promo_code(&typed_code(typed))
        && let Some(VoucherAnswer::PromoCode(found)) = query(call, &home, VoucherQuery::PromoCode(code)).await?
        && is_visible(call, &found)
    {
        return Ok((home, found));
    }
    let detail = "The network has no such promo code, or it includes venues that the token is not valid for.";
    Err(Problem::new(Code::UnknownVoucher, detail).issue("{code}", "no such promo code"))
}

fn respond(call: &Call, status: StatusCode, home: &VenueInfo, applied: &Applied) -> Result<Response, Problem> {
    match &applied.outcome {
        Outcome::Voucher(outcome) if let VoucherOutcome::PromoCode(code) = &**outcome => Ok(no_store(
            applied.with_commit_headers(json(status, &PromoCode::new(call, home, code))),
        )),
        _ => Err(applied.unexpected_outcome()),
    }
}
