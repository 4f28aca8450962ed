//! Assembles availability responses from two parts: a short head, which has the log index of the state, and the slots.
//! The slots are serialized once for all identical requests, and again only when a slot has changed. They are
//! compressed once for all clients that accept gzip.

use std::io::{self, Write};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::header::{ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, ETAG, RETRY_AFTER, VARY};
use http::{HeaderMap, HeaderValue, StatusCode};
use hyper::body::{Frame, SizeHint};
use rotunda_booking::catalogue::ProductDefinition;
use rotunda_booking::command::Channel;
use rotunda_front::call::{Call, ROTUNDA_COMMIT, commit_token, raw_json, unavailable};
use rotunda_front::gzip;
use rotunda_front::limits::memory_budget::{Share, allocated};
use rotunda_front::limits::unsent::AlreadyCounted;
use rotunda_front::live::LiveAvailability;
use rotunda_front::live::rendered_slots::{Coding, RenderedSlots};
use rotunda_front::live::snapshot::{ProductDay, Range};
use rotunda_front::live::venue::{AnswerKey, CachedAnswer, View, WatchedVenue};
use rotunda_front::metrics::ShedReason;
use rotunda_front::problem::{Code, Problem};
use serde::Serialize;
use tokio::task::spawn_blocking;
use tokio::time::timeout_at;

use super::as_of;
use super::slots::ChannelSlots;
use super::sold_later::sold_later;

/// Shorter responses are not compressed: they fit into one or two packets anyway. A day of one product, 7 KB, shrinks
/// to half a KB. Setting up the compressor takes about as long as compressing 50 KB of slots, but happens once for all
/// identical requests.
const MIN_COMPRESSED_BYTES: usize = 2_048;

/// Slots compress to a tenth of their size or less.
const COMPRESSION_RATIO: usize = 10;

/// A response above this size is serialized on a blocking thread, because serializing it takes longer than callers with
/// short requests should wait.
const BLOCKING_THREAD_BYTES: usize = 2 << 20;

/// Answers a request from the venue's snapshot, compressed if the client accepts that.
pub(super) async fn from_snapshot(
    call: &Call,
    slug: &str,
    venue: &WatchedVenue,
    view: View,
    key: AnswerKey,
) -> Result<Response, Problem> {
    let answer = cached_or_new(slug, venue, &view, &key);
    let tag = format!(
        "\"{}\"",
        etag(view.shard, answer.changed, key.0.at_counter, key.0.channel)
    );
    let commit_token = commit_token(view.shard, view.index);
    let mut response = if call.has_etag(&tag) {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        let coding = coding(&call.headers, answer.expected);
        if !answer.slots.has(coding) {
            write(call, view, key, &answer, coding).await?;
        }
        slots_response(&answer.slots, &answer.head, coding)?
    };
    let headers = response.headers_mut();
    // A weak tag: `as_of` may differ between two responses with the same slots, and so may the compression.
    if let Ok(tag) = HeaderValue::try_from(format!("W/{tag}")) {
        headers.insert(ETAG, tag);
    }
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    headers.insert(ROTUNDA_COMMIT, commit_token);
    vary_by_encoding(headers);
    Ok(response)
}

/// The opaque part of the entity tag. Responses for the sales channel `counter` have tags of their own, because
/// counters still sell slots that have begun. So do channels with their own limits or prices.
pub(super) fn etag(shard: u64, index: u64, at_counter: bool, channel: Channel) -> String {
    let at_counter = if at_counter { "-counter" } else { "" };
    match channel {
        Channel::Web => format!("{shard}-{index}{at_counter}"),
        own => format!("{shard}-{index}{at_counter}-as-{}", own.as_str()),
    }
}

/// The cached response for this request if it is still current, otherwise a new one whose slots may have to be
/// serialized.
fn cached_or_new(slug: &str, venue: &WatchedVenue, view: &View, key: &AnswerKey) -> Arc<CachedAnswer> {
    let cached = venue.cached_answer(key);
    if let Some(cached) = &cached
        && cached.serial == view.snapshot.serial
        && cached.index == view.index
    {
        return cached.clone();
    }
    let (range, units) = key;
    // Whether the requested units fit into a slot also depends on the time, so such a response is never reused for a
    // later state.
    let changed = if units.is_empty() {
        view.snapshot.changed(range)
    } else {
        view.index
    };
    let same = cached.filter(|cached| cached.changed == changed && units.is_empty());
    let answer = Arc::new(CachedAnswer {
        serial: view.snapshot.serial,
        changed,
        index: view.index,
        head: head(slug, view, range).into(),
        expected: expected_bytes(view, range),
        slots: same.map(|same| same.slots.clone()).unwrap_or_default(),
    });
    // Cached before the slots are serialized, so that identical requests share that work.
    venue.keep(key.clone(), answer.clone());
    answer
}

/// Serializes the slots of a response with this content coding.
async fn write(call: &Call, view: View, key: AnswerKey, answer: &CachedAnswer, coding: Coding) -> Result<(), Problem> {
    let slots = answer.slots.clone();
    write_within_budget(call, slots, coding, answer.expected, move |live, body| {
        let (range, units) = &key;
        put_slots(body, live.days(), &view, range, units)?;
        body.write_all(b"}")
    })
    .await
}

/// Fills `written` with about `expected` bytes from `write`, unless that was done for this content coding already.
/// Reserves the memory first, and refuses the request if there is none.
pub(super) async fn write_within_budget(
    call: &Call,
    written: Arc<RenderedSlots>,
    coding: Coding,
    expected: usize,
    write: impl FnOnce(&LiveAvailability, &mut dyn Write) -> io::Result<()> + Send + 'static,
) -> Result<(), Problem> {
    let live = call.state.live.clone();
    let fill = move || {
        if written.has(coding) {
            return WriteResult::Done;
        }
        let needed = match coding {
            Coding::Identity => expected,
            Coding::Gzip => expected / COMPRESSION_RATIO,
        };
        let Some(reservation) = live.reserve(allocated(needed)) else {
            return WriteResult::NoMemory;
        };
        match written.fill(coding, expected, reservation, |body| write(&live, body)) {
            Ok(()) => WriteResult::Done,
            Err(error) => {
                tracing::error!(%error, "cannot serialize availability as JSON");
                WriteResult::Failed
            }
        }
    };
    let filled = if expected <= BLOCKING_THREAD_BYTES {
        fill()
    } else {
        let permits = call.state.live.long_answers.clone();
        let Ok(permit) = timeout_at(call.deadline, permits.acquire_owned()).await else {
            return Err(unavailable(
                "Other long responses are being prepared. Try again, or request fewer days.",
            ));
        };
        let filling = spawn_blocking(move || {
            let _permit = permit;
            fill()
        });
        filling.await.unwrap_or(WriteResult::Failed)
    };
    match filled {
        WriteResult::Done => Ok(()),
        WriteResult::NoMemory => Err(no_memory(call)),
        WriteResult::Failed => Err(not_serializable()),
    }
}

fn not_serializable() -> Problem {
    Problem::new(Code::Internal, "The response cannot be serialized as JSON.")
}

enum WriteResult {
    Done,
    NoMemory,
    Failed,
}

/// The error if the memory budget has no room for a response of this length.
pub(super) fn no_memory(call: &Call) -> Problem {
    call.state.metrics.shed(ShedReason::Memory);
    Problem::new(
        Code::Overloaded,
        "This router has no memory left for a response of this length. Request fewer days or a single product, or try \
         again later.",
    )
    .header(RETRY_AFTER, HeaderValue::from_static("2"))
}

/// The content coding for a response of about this length.
pub(super) fn coding(headers: &HeaderMap, expected: usize) -> Coding {
    if expected >= MIN_COMPRESSED_BYTES && gzip::is_accepted(headers) {
        Coding::Gzip
    } else {
        Coding::Identity
    }
}

/// The response with this head and these slots.
pub(super) fn slots_response(slots: &RenderedSlots, head: &Bytes, coding: Coding) -> Result<Response, Problem> {
    let parts = slots.after_head(head, coding).ok_or_else(not_serializable)?;
    let mut response = raw_json(StatusCode::OK, Bytes::new());
    if coding == Coding::Gzip {
        let headers = response.headers_mut();
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    *response.body_mut() = Body::new(SharedBody { parts, next: 0 });
    // The memory budget already counts these bytes where they are cached.
    response.extensions_mut().insert(AlreadyCounted);
    Ok(response)
}

/// Tells HTTP caches that the response depends on `Accept-Encoding`, even if this one is not compressed.
pub(super) fn vary_by_encoding(headers: &mut HeaderMap) {
    headers.append(VARY, HeaderValue::from(ACCEPT_ENCODING));
}

/// A response body of a few parts that other responses share.
struct SharedBody {
    parts: [Bytes; 3],
    next: usize,
}

impl SharedBody {
    fn remaining(&self) -> u64 {
        let remaining = self.parts.iter().skip(self.next);
        remaining.map(|part| part.len() as u64).sum()
    }
}

impl hyper::body::Body for SharedBody {
    type Data = Bytes;
    type Error = std::convert::Infallible;

    fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        while let Some(part) = self.parts.get(self.next).cloned() {
            self.next += 1;
            if !part.is_empty() {
                return Poll::Ready(Some(Ok(Frame::data(part))));
            }
        }
        Poll::Ready(None)
    }

    fn is_end_stream(&self) -> bool {
        self.remaining() == 0
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.remaining())
    }
}

/// The JSON before the list of slots.
fn head(slug: &str, view: &View, range: &Range) -> Vec<u8> {
    let mut head = Vec::with_capacity(192);
    head.extend_from_slice(b"{\"venue\":");
    put_json(&mut head, &slug);
    head.extend_from_slice(b",\"as_of\":");
    put_json(&mut head, &as_of(view));
    let is_wanted = |position, _: &ProductDefinition| range.product.is_none_or(|product| product == position);
    let definition = &view.snapshot.catalogue.definition;
    let later = sold_later(definition, range.channel, is_wanted, (range.from, range.to), view.time);
    if !later.is_empty() {
        head.extend_from_slice(b",\"sold_later\":");
        put_json(&mut head, &later);
    }
    head.extend_from_slice(b",\"slots\":");
    head
}

/// Serializes a value that cannot fail to serialize: structs of strings and numbers.
pub(super) fn put_json(body: &mut Vec<u8>, value: &impl Serialize) {
    if let Err(error) = serde_json::to_writer(body, value) {
        tracing::error!(%error, "cannot serialize availability as JSON");
    }
}

/// Writes the list of slots as JSON.
pub(super) fn put_slots(
    body: &mut (impl Write + ?Sized),
    days: &Arc<Share>,
    view: &View,
    range: &Range,
    units: &[(String, u32)],
) -> io::Result<()> {
    let definition = &view.snapshot.catalogue.definition;
    body.write_all(b"[")?;
    let mut is_first = true;
    let mut of_channel = ChannelSlots::new(definition, range.channel, units, view.time);
    for (position, product_day) in view.snapshot.product_days(range) {
        let Some(product) = definition.products.get(position) else {
            continue;
        };
        let mut write = || {
            let mut day = Vec::with_capacity(product_day.slots.len() * slot_bytes(product));
            for shown in &product_day.slots {
                if !day.is_empty() {
                    day.push(b',');
                }
                let ended = shown.begun && !range.at_counter;
                put_json(&mut day, &of_channel.show(Some(position), &shown.view, ended));
            }
            day
        };
        let is_as_for_visitors = !range.at_counter || !product_day.slots.iter().any(|shown| shown.begun);
        let day = match units {
            [] if is_as_for_visitors && range.channel == Channel::Web => product_day.written(days, write),
            _ => write().into(),
        };
        if !day.is_empty() {
            if !is_first {
                body.write_all(b",")?;
            }
            is_first = false;
            body.write_all(&day)?;
        }
    }
    body.write_all(b"]")
}

/// An upper limit for the size of this list of slots, in bytes.
pub(super) fn expected_bytes(view: &View, range: &Range) -> usize {
    let products = &view.snapshot.catalogue.definition.products;
    let day_size = |(position, product_day): (usize, &Arc<ProductDay>)| {
        let slot = products.get(position).map_or(0, slot_bytes);
        product_day.slots.len() * slot
    };
    2 + view.snapshot.product_days(range).map(day_size).sum::<usize>()
}

/// An upper limit for the size of a slot of this product, in bytes.
pub(super) fn slot_bytes(product: &ProductDefinition) -> usize {
    // 49 bytes for a price without its amount and its unit's id, 265 for the other fields without the product's id,
    // which occurs twice.
    let digits = |price: i64| price.checked_ilog10().unwrap_or(0) as usize + 1;
    // All price rules together raise a price by a factor of less than 1,000.
    let raised = if product.pricing.rules.is_empty() { 0 } else { 3 };
    let set = product.pricing.rules.iter().flat_map(|rule| &rule.prices);
    let highest_set = set.map(|(_, price)| *price).max().unwrap_or(0);
    let units = product.units.iter();
    let units = units.map(|unit| 49 + digits(unit.price.max(highest_set)) + raised + unit.slug.len());
    // `on_sale_at` and `bookable_until`.
    let limits = if product.offer.limits_slots() { 90 } else { 0 };
    265 + limits + 2 * product.slug.len() + units.sum::<usize>() + super::prices::extra_bytes(product)
}
