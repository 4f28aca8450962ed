//! Identifies the ticket that a gate scanned, from a ticket id or the text of a QR code.
//!
//! Hand scanners type the text as if they were a keyboard. If scanner and computer have different keyboard layouts,
//! other characters arrive; with Caps Lock on, the case is wrong. Case makes no difference to a code. For layouts, this
//! module converts the text back for each known pair of layouts, and accepts the conversion whose signature is valid.
//! So it never guesses.

use rotunda_booking::ids::TicketId;
use rotunda_booking::ticket_key::{self, CODE, Claims, PAYLOAD, PREFIX};
use rotunda_front::call::Call;
use rotunda_front::folded_text::typed_code;
use rotunda_front::problem::Problem;
use rotunda_protocol::shard_map::{ShardMap, VenueInfo};

use crate::passes::issuer_of;

/// The ticket that a scanned text names.
pub enum ScannedCode {
    /// The text names this ticket. Only the shard knows whether it exists.
    Ticket(TicketId),
    /// The text names no ticket of this cluster. The value is the `reason` in the response.
    Invalid(&'static str),
}

/// For each pair of different keyboard layouts: the characters that arrive, and the characters that were meant.
const KEYBOARDS: [(&str, &str); 5] = [
    // One of the layouts is German, Czech or another that swaps Y and Z.
    ("YZ", "ZY"),
    // An American scanner at a French or Belgian computer, and a French or Belgian scanner at an American one.
    ("AQWZ?,&é\"'(-è_çà§!", "QAZWMM123456789068"),
    ("AQWZ:!@#$%^&*()", "QAZWM1234567890"),
    // A German computer with Caps Lock on, which shifts digits too: with a German scanner, and with an American one.
    ("!\"§$%&/()=", "1234567890"),
    ("YZ!\"§$%&/()=", "ZY1234567890"),
];

/// Identifies the ticket of a scanned text.
///
/// A code of this venue must be signed with one of the venue's keys. A retired key is accepted here: the ticket id in
/// the code contains a secret, and the shard will check it. A code of another venue is not verified, because the shard
/// rejects it as `wrong_venue` anyway, unless it may be a pass.
pub async fn identify(call: &Call, venue: &VenueInfo, text: &str) -> Result<ScannedCode, Problem> {
    let text = text.trim();
    let as_printed = ticket_key::from_text(text).ok();
    if let Some(payload) = &as_printed {
        if let Ok(Claims { ticket, .. }) = Claims::read(payload)
            && ticket.venue != venue.number
            && issuer_of(&*call.shard_map()?, venue, ticket).is_none()
        {
            return Ok(ScannedCode::Ticket(ticket));
        }
        if let Some(ticket) = verified_ticket(call, payload).await? {
            return Ok(ScannedCode::Ticket(ticket));
        }
    }
    let has_prefix = text
        .get(..PREFIX.len())
        .is_some_and(|start| start.eq_ignore_ascii_case(PREFIX));
    // Only the letters of the prefix `RT1:` arrive unchanged from every known keyboard layout.
    let is_code = text.chars().count() == CODE
        && text
            .get(..2)
            .is_some_and(|start| start.eq_ignore_ascii_case(&PREFIX[..2]));
    if !is_code {
        // The text may be a ticket id, which has no prefix.
        let other = if has_prefix {
            None
        } else {
            typed_code(text).parse().ok()
        };
        return Ok(other.map_or(ScannedCode::Invalid("unreadable"), ScannedCode::Ticket));
    }
    for (typed, meant) in KEYBOARDS {
        if let Some(payload) = retyped(text, typed, meant)
            && let Some(ticket) = verified_ticket(call, &payload).await?
        {
            return Ok(ScannedCode::Ticket(ticket));
        }
    }
    Ok(ScannedCode::Invalid(match (has_prefix, as_printed) {
        (true, Some(_)) => "forged",
        (true, None) => "unreadable",
        (false, _) => "keyboard_layout",
    }))
}

/// Whether a code claims to be a pass of another venue, so that [`identify`] needs that venue's shard.
pub(super) fn claims_foreign_pass(map: &ShardMap, venue: &VenueInfo, text: &str) -> bool {
    let mut layouts = [("", "")].into_iter().chain(KEYBOARDS);
    let payload = layouts.find_map(|(typed, meant)| retyped(text.trim(), typed, meant));
    let claims = payload.and_then(|payload| Claims::read(&payload).ok());
    claims.is_some_and(|Claims { ticket, .. }| ticket.venue != venue.number && issuer_of(map, venue, ticket).is_some())
}

/// The payload of a code after replacing each character in `typed` by its counterpart in `meant`. The prefix is the
/// same in all codes, so whatever arrived in its place is ignored.
fn retyped(text: &str, typed: &str, meant: &str) -> Option<[u8; PAYLOAD]> {
    let mut code = String::with_capacity(CODE);
    code.push_str(PREFIX);
    code.extend(text.chars().skip(PREFIX.len()).map(|character| {
        let capital = character.to_ascii_uppercase();
        let place = typed.chars().position(|other| other == capital);
        place.and_then(|place| meant.chars().nth(place)).unwrap_or(capital)
    }));
    ticket_key::from_text(&code).ok()
}

/// The ticket of a payload, if the payload was signed with a key of its venue.
async fn verified_ticket(call: &Call, payload: &[u8; PAYLOAD]) -> Result<Option<TicketId>, Problem> {
    let Ok(Claims { key, ticket, .. }) = Claims::read(payload) else {
        return Ok(None);
    };
    if call.shard_map()?.venue_no(ticket.venue).is_none() {
        return Ok(None);
    }
    let keys = call
        .state
        .ticket_keys
        .including(&*call.state.backend, ticket.venue, key, call.deadline)
        .await
        .map_err(|error| call.query_problem(error))?;
    let mut signed = keys.iter().filter(|known| known.key == key);
    let is_signed = signed.any(|known| ticket_key::verify(payload, &known.public).is_ok());
    Ok(is_signed.then_some(ticket))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keyboard_tables_have_equal_lengths() {
        for (typed, meant) in KEYBOARDS {
            assert_eq!(typed.chars().count(), meant.chars().count(), "{typed}");
        }
    }
}
