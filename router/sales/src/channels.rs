//! The sales channel that counts for limits, prices and fees: the one that a request names, if the caller's role
//! permits it. The booking rules trust the channel of a command.

use rotunda_booking::command::{Channel, Role};
use rotunda_front::call::Call;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V4;

/// Whether the rules of a channel apply to a caller who names it.
pub(crate) fn is_permitted(call: &Call, channel: Channel) -> bool {
    let role = call.caller.role();
    match channel {
        Channel::Web => true,
        Channel::Kiosk => role.is_staff() || role == Role::Kiosk,
        Channel::Counter | Channel::Phone => role.is_staff(),
        Channel::Reseller => role.is_staff() || role == Role::Reseller,
    }
}

/// Refuses a sale through a channel that is not open to the caller. Anybody may name `kiosk`: see [`of_unproven_kiosk`].
pub(crate) fn check(call: &Call, channel: Channel) -> Result<(), Problem> {
    if channel == Channel::Kiosk || is_permitted(call, channel) {
        return Ok(());
    }
    let channel = channel.as_str();
    if call.caller.has_token() {
        let role = call.caller.role().as_str();
        let detail = format!("A token with the role {role} must not sell through `{channel}`.");
        return Err(Problem::new(Code::ChannelNotForRole, detail).issue("/channel", "not for this role"));
    }
    let detail = format!("Selling through `{channel}` needs a token.");
    Err(Problem::new(Code::ChannelNeedsToken, detail).issue("/channel", "needs a token"))
}

/// The channel of a sale at these venues whose caller names `kiosk` without a kiosk's token. It is `web`, unless the
/// name only matters to reports.
pub(crate) async fn of_unproven_kiosk(call: &Call, venues: Vec<&VenueInfo>) -> Result<Channel, Problem> {
    if call.shard_map()?.cluster_version() < RULES_V4 {
        return Ok(Channel::Kiosk);
    }
    for venue in venues {
        let catalogue = call.catalogue(venue).await?;
        if !catalogue.is_some_and(|known| known.definition.treats_like_web(Channel::Kiosk)) {
            return Ok(Channel::Web);
        }
    }
    Ok(Channel::Kiosk)
}
