//! Validates requests of the method `ChangeSession`, and turns them into commands of the meta group.

use std::time::Duration;

use rotunda_booking::ids::is_slug;
use rotunda_protocol::proto::admin::ChangeSessionRequest;
use rotunda_protocol::session::{Basis, MAX_LABEL, MAX_NAME, MAX_TOKEN_NAME, NewSession, SessionChange};
use tonic::Status;

use super::admin::truncate_name;
use crate::meta::command::MetaCommand;
use crate::meta::sessions::{BasisRecord, SessionRecord};

/// The command for a request that arrives at `at`, in milliseconds since 1970.
pub(super) fn command(request: ChangeSessionRequest, at: i64) -> Result<MetaCommand, Status> {
    let change =
        SessionChange::try_from(request).map_err(|error| Status::invalid_argument(format!("a session: {error}")))?;
    let after = |lifetime: Duration| at.saturating_add(i64::try_from(lifetime.as_millis()).unwrap_or(i64::MAX));
    Ok(match change {
        SessionChange::Open(new) => {
            check(&new)?;
            let basis = match new.basis {
                Basis::Token(token) => BasisRecord::Token(token),
                Basis::Link(link) => BasisRecord::Link {
                    role: link.holder.role as u8,
                    venue: link.holder.venues.first().cloned().unwrap_or_default(),
                    label: link.label,
                    code: link.code,
                },
            };
            MetaCommand::OpenSession {
                name: new.name.to_string(),
                session: SessionRecord {
                    network: new.network.as_deref().map(str::to_owned),
                    basis,
                    cookie: new.cookie,
                    expires_at: after(new.lifetime),
                    created: (truncate_name(new.by), at),
                    ended: None,
                },
            }
        }
        SessionChange::Redeem { name, cookie, lifetime } => MetaCommand::RedeemLink {
            name: name.to_string(),
            cookie,
            at,
            expires_at: after(lifetime),
        },
        // In the shard map, an empty author means that the session has not ended.
        SessionChange::End { by, .. } if by.is_empty() => {
            return Err(Status::invalid_argument("the end of a session needs an author"));
        }
        SessionChange::End { name, by } => MetaCommand::EndSession {
            name: name.to_string(),
            by: truncate_name(by),
            at,
        },
    })
}

/// Refuses a session that would exceed its share of the shard map, or whose name could be that of a token.
fn check(new: &NewSession) -> Result<(), Status> {
    let is_basis_valid = match &new.basis {
        Basis::Token(token) => token.len() <= MAX_TOKEN_NAME && new.cookie.is_some(),
        Basis::Link(link) => link.label.len() <= MAX_LABEL && link.holder.venues.iter().all(|venue| is_slug(venue)),
    };
    if is_basis_valid
        && new.name.len() <= MAX_NAME
        && new.name.contains('.')
        && new.network.as_deref().is_none_or(is_slug)
    {
        return Ok(());
    }
    Err(Status::invalid_argument(format!(
        "a session's name has a dot and at most {MAX_NAME} bytes, its label at most {MAX_LABEL} and its token's name at \
         most {MAX_TOKEN_NAME}; the ids of its network and venue consist of a-z, 0-9 and -"
    )))
}
