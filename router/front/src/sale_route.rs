//! The two routes of a sale: create a hold and confirm it. They bypass axum's router and call their handlers directly,
//! with the same middleware around them. What axum does on the way to a handler (matching the route, cloning
//! middleware, boxing futures, storing extensions) costs as much as everything else in these requests.

use std::sync::Arc;

use axum::response::Response;
use bytes::Bytes;
use futures::future::BoxFuture;
use http::Method;
use http::request::Parts;

use crate::access::{self, Rule};
use crate::app::BOOKINGS;
use crate::call::Call;
use crate::middleware::Authorized;
use crate::request_body::Incoming;
use crate::state::RouterState;

/// The handlers of the two routes. Their futures are boxed, because the surrounding code moves them three times.
#[derive(Clone, Copy, Debug)]
pub struct SaleHandlers {
    /// Creates a hold from the request's body.
    pub hold: fn(Call, Bytes) -> BoxFuture<'static, Response>,
    /// Confirms the booking with this id.
    pub confirm: fn(Call, String, Bytes) -> BoxFuture<'static, Response>,
}

/// One of the two routes of a sale.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SaleRoute {
    /// `POST /v1/bookings`.
    Hold,
    /// `POST /v1/bookings/{booking}/confirm`.
    Confirm,
}

impl SaleRoute {
    /// Both routes, in the order of their discriminants.
    pub(crate) const ALL: [Self; 2] = [Self::Hold, Self::Confirm];

    /// The route of this request. `None` for all other requests, which axum handles.
    pub(crate) fn of(request: &http::Request<impl Incoming>) -> Option<Self> {
        if request.method() != Method::POST {
            return None;
        }
        match request.uri().path() {
            BOOKINGS => Some(Self::Hold),
            path => booking_to_confirm(path).map(|_| Self::Confirm),
        }
    }

    /// The path template.
    pub(crate) fn route(self) -> &'static str {
        match self {
            Self::Hold => BOOKINGS,
            Self::Confirm => "/v1/bookings/{booking}/confirm",
        }
    }

    /// The route's row in the access matrix.
    pub(crate) fn rule(self) -> Rule {
        match self {
            Self::Hold => access::HOLD,
            Self::Confirm => access::CONFIRM,
        }
    }

    /// Calls the handler.
    pub(crate) fn answer(
        self,
        handlers: SaleHandlers,
        state: Arc<RouterState>,
        authorized: Authorized,
        parts: Parts,
        bytes: Bytes,
    ) -> BoxFuture<'static, Response> {
        let call = Call::new(state, authorized, self.rule(), parts.headers, &parts.uri);
        match self {
            Self::Hold => (handlers.hold)(call, bytes),
            Self::Confirm => {
                let booking = booking_to_confirm(parts.uri.path()).unwrap_or_default().to_owned();
                (handlers.confirm)(call, booking, bytes)
            }
        }
    }
}

/// The booking id in the path of a confirmation, if it needs no percent-decoding. Other paths are left to axum.
fn booking_to_confirm(path: &str) -> Option<&str> {
    let booking = path
        .strip_prefix(BOOKINGS)?
        .strip_prefix('/')?
        .strip_suffix("/confirm")?;
    let is_plain = !booking.is_empty() && booking.bytes().all(|byte| byte.is_ascii_alphanumeric());
    is_plain.then_some(booking)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn confirmation_is_recognised_by_its_path() {
        assert_eq!(
            booking_to_confirm("/v1/bookings/0000040000002R8J/confirm"),
            Some("0000040000002R8J")
        );
        for other in [
            "/v1/bookings",
            "/v1/bookings/confirm",
            "/v1/bookings//confirm",
            "/v1/bookings/a/b/confirm",
            "/v1/bookings/a%62/confirm",
            "/v1/bookings/a/confirm/",
            "/v1/bookingsa/confirm",
        ] {
            assert_eq!(booking_to_confirm(other), None, "{other}");
        }
    }
}
