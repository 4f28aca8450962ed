//! Counts the memory of large responses that clients have not read yet: a client that reads slowly, or not at all,
//! keeps its response in the router's memory. If the budget is used up, the response to a read is replaced by a 503.
//! The response to a command is sent in any case, because it reports what has been done. Small responses are not
//! counted and never refused.
//!
//! The middleware passes every response through [`track`]. Availability responses share their bytes, which are counted
//! where they are cached.

use std::pin::Pin;
use std::task::{Context, Poll};

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::HeaderValue;
use http::header::RETRY_AFTER;
use hyper::body::{Body as _, Frame, SizeHint};

use super::memory_budget::{Reservation, SMALL_BYTES, allocated};
use crate::metrics::ShedReason;
use crate::problem::{Code, Problem};
use crate::state::RouterState;

/// A response extension: the bytes of this response are already counted.
#[derive(Clone, Copy, Debug)]
pub struct AlreadyCounted;

/// Counts the response towards the budget until it is sent or dropped. `is_read` is true if the request changed
/// nothing, so that its response may be refused.
pub(crate) fn track(state: &RouterState, mut response: Response, is_read: bool) -> Response {
    // Streams have no known size; their events are counted individually.
    let size = response.body().size_hint().exact();
    let size = size.and_then(|size| usize::try_from(size).ok()).unwrap_or(0);
    if size <= SMALL_BYTES || response.extensions_mut().remove::<AlreadyCounted>().is_some() {
        return response;
    }
    let reservation = match state.live.reserve(allocated(size)) {
        Some(reservation) => reservation,
        None if is_read => {
            state.metrics.shed(ShedReason::Memory);
            return Problem::new(
                Code::Overloaded,
                "The router has no memory left for a response of this size. Try again later, or request less.",
            )
            .header(RETRY_AFTER, HeaderValue::from_static("2"))
            .into_response();
        }
        None => state.budget.answers.force_reserve(allocated(size)),
    };
    response.map(|body| {
        Body::new(Unsent {
            body,
            _reservation: reservation,
        })
    })
}

struct Unsent {
    body: Body,
    _reservation: Reservation,
}

impl hyper::body::Body for Unsent {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
