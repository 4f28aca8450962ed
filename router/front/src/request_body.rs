//! Reads request bodies: completely and up to a limit, before the handler runs. After an early response, the rest of
//! the body is read and discarded for a while.
//!
//! The rest is discarded for clients that send their whole body before they read the response. If the router closed the
//! connection while such a client sends, the operating system would discard the response too, and the client would see
//! a connection reset instead of the reason (413, 401, 429, ...). This is known as a lingering close.

use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::BoxError;
use bytes::Bytes;
use http::header::{ACCEPT_ENCODING, CONNECTION, CONTENT_ENCODING, CONTENT_LENGTH, EXPECT, RETRY_AFTER};
use http::{HeaderMap, HeaderValue, Request};
use http_body_util::BodyExt;
use hyper::body::{Body, Frame, SizeHint};
use rotunda_protocol::timer::PooledTimer;
use tokio::time::Instant;

use crate::limits::memory_budget::{MemoryBudget, SMALL_BYTES, allocated};
use crate::problem::{Code, Problem};

/// Maximum number of discarded bytes of a body.
const LINGER_BYTES: usize = 16 * 1024 * 1024;

/// Time limit for discarding a body.
const LINGER_TIME: Duration = Duration::from_secs(2);

/// Maximum number of bodies that are discarded at the same time in this process. For further ones the connection is
/// closed.
const MAX_LINGERING: usize = 64;

/// Number of bodies that are being discarded.
static LINGERING: AtomicUsize = AtomicUsize::new(0);

/// A request body: from hyper, or from axum in tests.
pub(crate) trait Incoming: Body<Data = Bytes, Error: Into<BoxError>> + Send + Unpin + 'static {}

impl<B: Body<Data = Bytes, Error: Into<BoxError>> + Send + Unpin + 'static> Incoming for B {}

/// The size limit of a body.
#[derive(Clone, Copy, Debug)]
pub struct BodyLimit {
    pub bytes: usize,
    /// Advice for the client if the body is larger: empty, or a sentence with a leading space.
    pub(crate) advice: &'static str,
}

/// Reads a whole body of limited size until the deadline, or returns the reason for a refusal. A large body that
/// arrives in several frames counts towards the memory budget until it is dropped; a single frame is small.
pub(crate) async fn read(
    headers: &HeaderMap,
    mut body: impl Incoming,
    budget: &MemoryBudget,
    limit: BodyLimit,
    until: Instant,
    timer: &mut PooledTimer,
) -> Result<Bytes, Problem> {
    if body.is_end_stream() {
        return Ok(Bytes::new());
    }
    // Compressed bodies are refused: a small one may decompress to any size, and the limits apply to what is received.
    let is_compressed = |value: &HeaderValue| !value.as_bytes().trim_ascii().eq_ignore_ascii_case(b"identity");
    if headers.get_all(CONTENT_ENCODING).iter().any(is_compressed) {
        return Err(Problem::new(
            Code::UnsupportedEncoding,
            "Compressed request bodies are not supported. Omit Content-Encoding.",
        )
        .header(ACCEPT_ENCODING, HeaderValue::from_static("identity")));
    }
    let close = HeaderValue::from_static("close");
    let too_large = || {
        Problem::new(
            Code::BodyTooLarge,
            format!(
                "The request body is too large; the limit is {} KiB.{}",
                limit.bytes / 1024,
                limit.advice
            ),
        )
        .header(CONNECTION, close.clone())
    };
    let declared = headers
        .get(CONTENT_LENGTH)
        .and_then(|length| length.to_str().ok()?.parse::<usize>().ok());
    if declared.is_some_and(|length| length > limit.bytes) {
        return Err(too_large());
    }
    let collecting = pin!(collect(&mut body, budget, declared, limit.bytes));
    match timer.before(until, collecting).await {
        Some(Ok(bytes)) => Ok(bytes),
        Some(Err(CollectError::TooLarge)) => Err(too_large()),
        Some(Err(CollectError::NoRoom)) => Err(Problem::new(
            Code::Overloaded,
            "The router has no memory left for a request body of this size. Nothing was done; try again in a second.",
        )
        .header(RETRY_AFTER, HeaderValue::from_static("1"))
        .header(CONNECTION, close)),
        Some(Err(CollectError::Broken)) => Err(Problem::new(
            Code::RequestTimeout,
            "The connection ended before the whole body had arrived.",
        )),
        None => Err(Problem::new(Code::RequestTimeout, "The body did not arrive in time.").header(CONNECTION, close)),
    }
}

enum CollectError {
    TooLarge,
    NoRoom,
    Broken,
}

async fn collect(
    body: &mut impl Incoming,
    budget: &MemoryBudget,
    declared: Option<usize>,
    limit: usize,
) -> Result<Bytes, CollectError> {
    let mut first = Bytes::new();
    let mut all = Vec::new();
    let mut reservation = None;
    // A body that has reached its declared length is complete without another read.
    while !body.is_end_stream()
        && let Some(frame) = body.frame().await
    {
        let Ok(data) = frame.map_err(|_| CollectError::Broken)?.into_data() else {
            continue;
        };
        // Nearly every body arrives in one frame, which needs no copy.
        if first.is_empty() {
            first = data;
            continue;
        }
        if all.is_empty() {
            all.extend_from_slice(&first);
        }
        let length = all.len() + data.len();
        if length > limit {
            return Err(CollectError::TooLarge);
        }
        if reservation.is_none() && length > SMALL_BYTES {
            let expected = declared.unwrap_or(limit).max(length);
            reservation = Some(
                budget
                    .reserve_request(allocated(expected))
                    .ok_or(CollectError::NoRoom)?,
            );
            all.reserve_exact(expected - all.len());
        }
        all.extend_from_slice(&data);
    }
    if first.len() > limit {
        return Err(CollectError::TooLarge);
    }
    Ok(match reservation {
        _ if all.is_empty() => first,
        None => all.into(),
        Some(reservation) => reservation.into_bytes(all),
    })
}

/// Wraps the body of a request, so that its unread rest is discarded for a while when it is dropped.
pub(crate) fn lingering<B: Incoming>(request: Request<B>) -> Request<Lingering<B>> {
    // Not for an empty body, nor for a client that waits for `100 Continue`: reading would request the body.
    let lingers = !request.body().is_end_stream() && !request.headers().contains_key(EXPECT);
    request.map(|body| Lingering {
        body: Some(body),
        lingers,
    })
}

/// See [`lingering`].
pub(crate) struct Lingering<B: Incoming> {
    body: Option<B>,
    lingers: bool,
}

impl<B: Incoming> Body for Lingering<B> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, B::Error>>> {
        let Some(body) = &mut self.body else {
            return Poll::Ready(None);
        };
        let frame = Pin::new(body).poll_frame(cx);
        if matches!(frame, Poll::Ready(None | Some(Err(_)))) {
            self.body = None;
        }
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.as_ref().is_none_or(Body::is_end_stream)
    }

    fn size_hint(&self) -> SizeHint {
        self.body
            .as_ref()
            .map_or_else(|| SizeHint::with_exact(0), Body::size_hint)
    }
}

impl<B: Incoming> Drop for Lingering<B> {
    fn drop(&mut self) {
        let Some(body) = self.body.take().filter(|body| self.lingers && !body.is_end_stream()) else {
            return;
        };
        let Ok(runtime) = tokio::runtime::Handle::try_current() else {
            return;
        };
        if LINGERING.fetch_add(1, Ordering::Relaxed) >= MAX_LINGERING {
            LINGERING.fetch_sub(1, Ordering::Relaxed);
            return;
        }
        runtime.spawn(async move {
            let _ = tokio::time::timeout(LINGER_TIME, discard(body)).await;
            LINGERING.fetch_sub(1, Ordering::Relaxed);
        });
    }
}

async fn discard(mut body: impl Incoming) {
    let mut left = LINGER_BYTES;
    while let Some(Ok(frame)) = body.frame().await {
        left = left.saturating_sub(frame.data_ref().map_or(0, Bytes::len));
        if left == 0 {
            return;
        }
    }
}
