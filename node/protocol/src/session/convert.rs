//! Converts sessions and their changes from and to protobuf messages.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use rotunda_booking::time::Timestamp;

use super::{Basis, Link, NewSession, SessionChange, SessionInfo};
use crate::convert::{digest, named};
use crate::error::WireError;
use crate::proto::admin::change_session_request::Change;
use crate::proto::admin::{self, EndSession, RedeemLink};
use crate::token::{AuditStamp, Holder, role_from_number};

impl TryFrom<admin::Session> for SessionInfo {
    type Error = WireError;

    fn try_from(session: admin::Session) -> Result<Self, WireError> {
        let name: Arc<str> = session.name.into();
        let network = named(session.network);
        let basis = if session.token.is_empty() {
            let role = role_from_number(session.role).ok_or_else(|| WireError::Field {
                field: "Session.role",
                detail: format!("no role has the number {}", session.role),
            })?;
            Basis::Link(Link {
                holder: Arc::new(Holder {
                    name: name.clone(),
                    role,
                    network: network.clone(),
                    venues: vec![session.venue],
                }),
                label: session.label,
                code: digest("Session.code", &session.code)?,
            })
        } else {
            Basis::Token(session.token)
        };
        let cookie = (!session.cookie.is_empty()).then(|| digest("Session.cookie", &session.cookie));
        let stamp = |author: &str, at| AuditStamp::read(author, Timestamp(at));
        Ok(Self {
            name,
            network,
            basis,
            cookie: cookie.transpose()?,
            expires_at: Timestamp(session.expires_at),
            created: stamp(&session.created_by, session.created_at),
            ended: (!session.ended_by.is_empty()).then(|| stamp(&session.ended_by, session.ended_at)),
        })
    }
}

impl From<&SessionInfo> for admin::Session {
    fn from(session: &SessionInfo) -> Self {
        let ended = session.ended.as_ref();
        Self {
            name: session.name.to_string(),
            network: session.network.as_deref().unwrap_or_default().to_owned(),
            cookie: cookie_bytes(session.cookie),
            expires_at: session.expires_at.0,
            created_by: session.created.author(),
            created_at: session.created.at.0,
            ended_by: ended.map_or_else(String::new, AuditStamp::author),
            ended_at: ended.map_or(0, |stamp| stamp.at.0),
            ..with_basis(&session.basis)
        }
    }
}

/// A message with only the fields of `basis`.
fn with_basis(basis: &Basis) -> admin::Session {
    match basis {
        Basis::Token(token) => admin::Session {
            token: token.clone(),
            ..admin::Session::default()
        },
        Basis::Link(link) => admin::Session {
            role: link.holder.role as u32,
            venue: link.holder.venues.first().cloned().unwrap_or_default(),
            label: link.label.clone(),
            code: Bytes::copy_from_slice(&link.code),
            ..admin::Session::default()
        },
    }
}

fn cookie_bytes(cookie: Option<[u8; 32]>) -> Bytes {
    cookie.map_or_else(Bytes::new, |cookie| Bytes::copy_from_slice(&cookie))
}

impl From<&SessionChange> for admin::ChangeSessionRequest {
    fn from(change: &SessionChange) -> Self {
        let (change, lifetime) = match change {
            SessionChange::Open(new) => {
                let session = admin::Session {
                    name: new.name.to_string(),
                    network: new.network.as_deref().unwrap_or_default().to_owned(),
                    cookie: cookie_bytes(new.cookie),
                    created_by: new.by.clone(),
                    ..with_basis(&new.basis)
                };
                (Change::Open(session), new.lifetime)
            }
            SessionChange::Redeem { name, cookie, lifetime } => {
                let (name, cookie) = (name.to_string(), Bytes::copy_from_slice(cookie));
                (Change::Redeem(RedeemLink { name, cookie }), *lifetime)
            }
            SessionChange::End { name, by } => {
                let (name, by) = (name.to_string(), by.clone());
                (Change::End(EndSession { name, by }), Duration::ZERO)
            }
        };
        Self {
            change: Some(change),
            lifetime_seconds: u32::try_from(lifetime.as_secs()).unwrap_or(u32::MAX),
        }
    }
}

impl TryFrom<admin::ChangeSessionRequest> for SessionChange {
    type Error = WireError;

    fn try_from(request: admin::ChangeSessionRequest) -> Result<Self, WireError> {
        let lifetime = Duration::from_secs(request.lifetime_seconds.into());
        match request.change {
            Some(Change::Open(session)) => {
                let session = SessionInfo::try_from(session)?;
                Ok(Self::Open(NewSession {
                    by: session.created.author(),
                    name: session.name,
                    network: session.network,
                    basis: session.basis,
                    cookie: session.cookie,
                    lifetime,
                }))
            }
            Some(Change::Redeem(RedeemLink { name, cookie })) => Ok(Self::Redeem {
                name: name.into(),
                cookie: digest("RedeemLink.cookie", &cookie)?,
                lifetime,
            }),
            Some(Change::End(EndSession { name, by })) => Ok(Self::End { name: name.into(), by }),
            None => Err(WireError::Field {
                field: "ChangeSessionRequest.change",
                detail: "missing, or of a newer release".to_owned(),
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests may panic")]
    use rotunda_booking::command::Role;

    use super::*;

    #[test]
    fn changes_round_trip_through_their_messages() {
        let (name, network): (Arc<str>, _) = ("south-door.1".into(), Some(Arc::from("north")));
        let (lifetime, by) = (Duration::from_secs(900), "anna 10.0.0.7".to_owned());
        let link = Basis::Link(Link {
            holder: Arc::new(Holder {
                name: name.clone(),
                role: Role::Gate,
                network: network.clone(),
                venues: vec!["lisbon-tides".to_owned()],
            }),
            label: "South door".to_owned(),
            code: [1; 32],
        });
        let open = |basis, cookie| {
            SessionChange::Open(NewSession {
                name: name.clone(),
                network: network.clone(),
                basis,
                cookie,
                by: by.clone(),
                lifetime,
            })
        };
        let changes = [
            open(link, None),
            open(Basis::Token("anna".to_owned()), Some([2; 32])),
            SessionChange::Redeem {
                name: name.clone(),
                cookie: [3; 32],
                lifetime,
            },
            SessionChange::End { name, by },
        ];
        for change in changes {
            let message = admin::ChangeSessionRequest::from(&change);
            assert_eq!(SessionChange::try_from(message).unwrap(), change);
        }
        assert!(SessionChange::try_from(admin::ChangeSessionRequest::default()).is_err());
    }
}
