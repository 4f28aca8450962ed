//! Makes, changes and deletes subscriptions. Routers have validated the URL and encrypted the secrets.

use rotunda_booking::command::Rules;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::relay::{
    DisabledReason, MAX_SUBSCRIPTIONS, MAX_URL, NewSubscription, RelayOutcome, Subscription, SubscriptionChange,
    SubscriptionId,
};

use super::apply::too_large;
use crate::bookings::RecordId;
use crate::keys::Table;
use crate::machine::{CommandError, Transaction};
use crate::outbox::{self, Event};

/// Subscriptions that each venue, and a network as a whole, can have even if others have used up [`MAX_SUBSCRIPTIONS`].
const RESERVED_SUBSCRIPTIONS: usize = 4;

/// Maximum number of subscriptions with the same home, including reserved ones. One query returns them all.
const MAX_WITH_RESERVED: usize = 256;

pub(super) fn subscribe(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    new: &NewSubscription,
) -> Result<RelayOutcome, CommandError> {
    check_texts([&new.target.url, &new.target.description])?;
    must_have_room(transaction, venue, new)?;
    let id = transaction.next_record(venue);
    let NewSubscription {
        target,
        network,
        venues,
        starts,
        secrets,
    } = new.clone();
    let subscription = Subscription {
        id: SubscriptionId {
            home: venue,
            seq: id.seq,
        },
        revision: 1,
        target,
        network,
        venues,
        starts,
        secrets,
        created_at: transaction.now,
        state_since: transaction.now,
        disabled: None,
    };
    *transaction.row_mut::<Subscription>(id)? = Some(subscription.clone());
    Ok(RelayOutcome::Subscription(subscription))
}

/// A manager of one venue sees only its subscriptions, and cannot delete those of others. So others must not be able to
/// take all room.
fn must_have_room(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    new: &NewSubscription,
) -> Result<(), CommandError> {
    let id = |seq| RecordId { venue, seq };
    let all = transaction.count_rows::<Subscription>(Table::Subscription, venue, id)?;
    if all < MAX_SUBSCRIPTIONS {
        return Ok(());
    }
    let detail = if transaction.rules < Rules::V4 {
        format!("there are {MAX_SUBSCRIPTIONS} subscriptions already; delete one")
    } else if all >= MAX_WITH_RESERVED {
        format!("the network has {all} subscriptions already; delete one, or ask a manager of the network to do so")
    } else if new.venues.len() > 1 {
        format!("the network has {all} subscriptions already; subscribe for each venue separately")
    } else {
        let is_sibling = |known: &Subscription| (&known.network, &known.venues) == (&new.network, &new.venues);
        match transaction.count_rows_where::<Subscription>(Table::Subscription, venue, id, is_sibling)? {
            ..RESERVED_SUBSCRIPTIONS => return Ok(()),
            siblings => format!(
                "there are {siblings} subscriptions for the same venues already, and {RESERVED_SUBSCRIPTIONS} are \
                 possible once the network has {MAX_SUBSCRIPTIONS}; delete one"
            ),
        }
    };
    Err(too_large(detail))
}

pub(super) fn change(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    seq: u64,
    change: &SubscriptionChange,
) -> Result<RelayOutcome, CommandError> {
    let (id, now) = (RecordId { venue, seq }, transaction.now);
    let unknown = || {
        Refusal::new(
            RefusalCode::UnknownSubscription,
            "there is no such subscription; check its id",
        )
    };
    let before = transaction.row::<Subscription>(id)?.cloned().ok_or_else(unknown)?;
    let mut after = before.clone();
    match change.clone() {
        SubscriptionChange::Edit {
            url,
            description,
            kinds,
            notify,
            enabled,
        } => {
            check_texts([&url, &description].into_iter().flatten())?;
            let target = &mut after.target;
            replace(&mut target.url, url);
            replace(&mut target.description, description);
            replace(&mut target.kinds, kinds);
            replace(&mut after.secrets.notify, notify);
            let reason = before.disabled.unwrap_or(DisabledReason::ByStaff);
            replace(&mut after.disabled, enabled.map(|enabled| (!enabled).then_some(reason)));
        }
        SubscriptionChange::RotateSecret {
            secret,
            overlap_minutes,
        } => {
            let previous = std::mem::replace(&mut after.secrets.current, secret);
            let until = now.plus_minutes(i64::from(overlap_minutes));
            after.secrets.previous = (overlap_minutes > 0).then_some((previous, until));
        }
        SubscriptionChange::Disable { reason, revision } => {
            if revision == before.revision && before.disabled.is_none() {
                after.disabled = Some(reason);
                outbox::emit(transaction, venue, Event::SubscriptionDisabled(seq));
            }
        }
        SubscriptionChange::Rekey { secrets, revision } => {
            if revision == before.revision {
                after.secrets = secrets;
            }
        }
    }
    if after != before {
        if after.disabled != before.disabled || after.target.url != before.target.url {
            after.state_since = now;
        }
        after.revision = before.revision.wrapping_add(1);
        *transaction.row_mut::<Subscription>(id)? = Some(after.clone());
    }
    Ok(RelayOutcome::Subscription(after))
}

pub(super) fn unsubscribe(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    seq: u64,
) -> Result<RelayOutcome, CommandError> {
    *transaction.row_mut::<Subscription>(RecordId { venue, seq })? = None;
    Ok(RelayOutcome::Done)
}

fn replace<T>(field: &mut T, new: Option<T>) {
    if let Some(new) = new {
        *field = new;
    }
}

fn check_texts<'a>(texts: impl IntoIterator<Item = &'a String>) -> Result<(), CommandError> {
    match texts.into_iter().all(|text| text.len() <= MAX_URL) {
        true => Ok(()),
        false => Err(too_large(format!(
            "a URL or description has at most {MAX_URL} bytes; shorten it"
        ))),
    }
}
