//! Gift cards and promo codes: what their routes share, and finding one by the code that a buyer has typed.
//!
//! A gift card is stored at the venue that issued it. The promo codes of a network are stored at its *home*, the venue
//! with the lowest number. Numbers only grow and venues never leave a network, so later venues do not move the home.

use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_booking::vouchers::{
    GiftCard, GiftCardCode, PromoCode, VoucherAnswer, VoucherCommand, VoucherQuery, normalise_promo_code,
};
use rotunda_front::body;
use rotunda_front::call::{Applied, Call};
use rotunda_front::folded_text::typed_code;
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::limits::guesses::Guess;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use serde::{Deserialize, Deserializer};
use utoipa::ToSchema;

use crate::orders::lookup::too_many_guesses;

/// The code of a gift card or a promo code.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TypedCode {
    /// The code. Case, spaces and hyphens do not matter.
    #[schema(example = "SPRING25", max_length = 200)]
    pub code: String,
}

/// Whether vouchers of one venue are valid at another. A venue without a network accepts only its own.
pub fn is_same_network(one: &VenueInfo, other: &VenueInfo) -> bool {
    one.number == other.number || one.network.is_some() && one.network == other.network
}

/// The venue that stores the promo codes of a network.
pub fn home_of(call: &Call, network: &str) -> Result<Option<VenueInfo>, Problem> {
    let map = call.shard_map()?;
    let venues = map
        .venues()
        .iter()
        .filter(|venue| venue.network.as_deref() == Some(network));
    Ok(venues.min_by_key(|venue| venue.number).cloned())
}

/// Finds a gift card that is valid at one of the venues that `accepts` selects. `pointer` is where the request has the
/// code.
pub async fn find_gift_card(
    call: &Call,
    typed: &str,
    pointer: &str,
    accepts: impl Fn(&VenueInfo) -> bool,
) -> Result<(GiftCard, VenueInfo), Problem> {
    let unknown = |detail: String| Problem::new(Code::UnknownVoucher, detail).issue(pointer, "no such gift card");
    let code = typed_code(typed).parse::<GiftCardCode>();
    let code = code.map_err(|error| unknown(format!("This is no gift card: {error}.")))?;
    let map = call.shard_map()?;
    let is_accepted = |issuer: &&VenueInfo| {
        let mut venues = map.venues().iter();
        venues.any(|venue| is_same_network(issuer, venue) && accepts(venue))
    };
    if let Some(issuer) = map.venue_no(code.venue).filter(is_accepted)
        && let Some(VoucherAnswer::GiftCard { card, .. }) =
            guess(call, issuer, VoucherQuery::GiftCard(code.secret)).await?
    {
        return Ok((card, issuer.clone()));
    }
    Err(unknown(
        "No gift card of these museums has this code. Check it.".to_owned(),
    ))
}

/// Finds a promo code of a venue's network, and the venue that stores it.
pub(crate) async fn find_promo_code(
    call: &Call,
    typed: &str,
    venue: &VenueInfo,
) -> Result<(PromoCode, VenueInfo), Problem> {
    let home = venue
        .network
        .as_deref()
        .map(|network| home_of(call, network))
        .transpose()?;
    if let (Some(home), Some(code)) = (home.flatten(), normalise_promo_code(&typed_code(typed)))
        && let Some(VoucherAnswer::PromoCode(found)) = guess(call, &home, VoucherQuery::PromoCode(code)).await?
    {
        return Ok((found, home));
    }
    let detail = "These museums have no such promo code. Check it.";
    Err(Problem::new(Code::UnknownVoucher, detail).issue("/code", "no such promo code"))
}

/// Like [`query`], and counts as a wrong guess of the caller if nothing is found.
async fn guess(call: &Call, venue: &VenueInfo, about: VoucherQuery) -> Result<Option<VoucherAnswer>, Problem> {
    let guess = call.state.guesses.vouchers.take_for(&call.caller);
    let guess = guess.map_err(|wait| too_many_guesses(call, wait))?;
    let found = query(call, venue, about).await;
    if !matches!(found, Ok(None)) {
        guess.into_iter().for_each(Guess::refund);
    }
    found
}

/// Answers a query. The caller has checked the token: the venue stores vouchers for its whole network.
pub async fn query(call: &Call, venue: &VenueInfo, query: VoucherQuery) -> Result<Option<VoucherAnswer>, Problem> {
    let query = Query::Voucher {
        venue: venue.number,
        query,
    };
    Ok(match call.query_authorized(&query, venue.shard).await?.answer {
        Answer::Voucher(answer) => Some(*answer),
        _ => None,
    })
}

/// The key of a command whose request may come without one. The cluster client repeats commands too, and the audit log
/// records only commands with a key.
pub(crate) fn command_key(call: &Call, key: Option<&Key>, operation: &'static str, venue: VenueNo) -> CommandKey {
    let random = || u128::from(call.state.random.next_u64());
    match key {
        Some(key) => key.command(&call.caller, operation, venue),
        None => CommandKey((random() << 64 | random()).to_be_bytes()),
    }
}

/// Applies a command of staff. `instance` is the request's path, and `meaning` says what its body means.
pub async fn apply(
    call: &Call,
    key: Option<&Key>,
    (instance, meaning): (&str, serde_json::Value),
    venue: VenueNo,
    command: VoucherCommand,
) -> Result<Applied, Problem> {
    let mut fingerprint = Fingerprint::of(instance);
    fingerprint.text(&meaning.to_string());
    let command = Command {
        key: Some(command_key(call, key, command.name(), venue)),
        fingerprint: fingerprint.hash64(),
        venue,
        actor: None,
        operation: Operation::Voucher(Box::new(command)),
    };
    call.apply_authorized(&command, instance).await
}

/// Parses a time in a request's body.
pub fn instant(text: Option<&str>, pointer: &str) -> Result<Option<Timestamp>, Problem> {
    let parsed = text.map(|text| Timestamp::parse_rfc3339(text.trim())).transpose();
    parsed.map_err(|error| body::invalid_field(pointer, error.to_string()))
}

/// Like [`instant`], for a field that `null` removes.
pub fn changed_instant(field: Option<&Option<String>>, pointer: &str) -> Result<Option<Option<Timestamp>>, Problem> {
    field.map(|text| instant(text.as_deref(), pointer)).transpose()
}

/// Distinguishes `null` from a missing field.
pub fn present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<Option<T>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}
