//! The fake cluster's rules for sessions.

use std::time::Duration;

use rotunda_booking::time::Timestamp;
use rotunda_protocol::session::{SessionChange, SessionInfo};
use rotunda_protocol::token::{AuditStamp, TokenOutcome};

/// Applies a change as the meta group does, without its limits.
pub(crate) fn apply(sessions: &mut Vec<SessionInfo>, change: SessionChange, now: Timestamp) -> TokenOutcome {
    let after = |lifetime: Duration| Timestamp(now.0 + i64::try_from(lifetime.as_millis()).unwrap());
    let done = match change {
        SessionChange::Open(new) => {
            sessions.retain(|known| now < known.expires_at);
            sessions.push(SessionInfo {
                name: new.name,
                network: new.network,
                basis: new.basis,
                cookie: new.cookie,
                expires_at: after(new.lifetime),
                created: AuditStamp::read(&new.by, now),
                ended: None,
            });
            true
        }
        SessionChange::Redeem { name, cookie, lifetime } => {
            let mut links = sessions.iter_mut();
            let link = links.find(|known| known.name == name && known.is_valid_at(now));
            link.is_some_and(|link| {
                if link.cookie.is_none() {
                    (link.cookie, link.expires_at) = (Some(cookie), after(lifetime));
                }
                link.cookie == Some(cookie)
            })
        }
        SessionChange::End { name, by } => {
            let session = sessions.iter_mut().find(|known| known.name == name);
            let ended = session.map(|session| session.ended.get_or_insert(AuditStamp::read(&by, now)));
            ended.is_some()
        }
    };
    if done {
        TokenOutcome::Done
    } else {
        TokenOutcome::Unknown
    }
}
