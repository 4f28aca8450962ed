//! The `Booking` service: commands over long-lived streams, single queries, and change streams.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;

use bytes::BytesMut;
use futures::{Stream, StreamExt};
use metrics::{Counter, counter};
use rotunda_booking::codec;
use rotunda_booking::command::{Command, CommandIdentity, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::passes::PassQuery;
use rotunda_booking::query::Query;
use rotunda_overview::HotSlots;
use rotunda_protocol::frame::{self, CommandRecord, FRAME_TARGET_BYTES};
use rotunda_protocol::proto::booking::booking_server::Booking;
use rotunda_protocol::proto::booking::{CommandFrame, QueryReply, QueryRequest, ReplyFrame, WatchRequest};
use rotunda_protocol::rejection::Rejection;
use rotunda_protocol::trace_context::{FrameTraces, TraceContext};
use rotunda_protocol::version::PROBES;
use rotunda_raft::stop_signal::StopSignal;
use rotunda_raft_storage::scope;
use rotunda_telemetry::traces::{Kind, Span};
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tonic::{Request, Response, Status, Streaming};

use super::change_streams::{ChangeStreams, NewsStream};
use crate::budget::{Budget, MemoryLimit, QUERY_UNIT_BYTES};
use crate::meta::controller::Meta;
use crate::shards::batcher::{QueuedReply, ReplyTo, Submission};
use crate::shards::command_trace::CommandTrace;
use crate::shards::rules;
use crate::shards::shard::ShardError;
use crate::shards::{Shard, Shards};

/// Maximum number of commands of one stream that are not answered yet. When reached, the stream is not read further,
/// and HTTP/2 flow control stops the sender.
const CALLS_PER_STREAM: usize = 8_192;

/// Estimated memory of a pending command's reply and of its places in queues, in bytes. The command itself counts
/// twice, since it is in the received frame and in the log entry.
const ANSWER_BYTES: usize = 768;

/// Maximum number of replies in one frame.
const REPLIES_PER_FRAME: usize = 1_024;

/// The `Booking` service.
pub struct BookingService {
    shards: Shards,
    meta: Arc<Meta>,
    budget: Arc<Budget>,
    change_streams: ChangeStreams,
    queries: Counter,
    hot_slots: Arc<HotSlots>,
    stop: StopSignal,
}

impl BookingService {
    /// Creates the service for these shards, within this memory budget.
    #[must_use]
    pub fn new(
        shards: Shards,
        meta: Arc<Meta>,
        budget: Arc<Budget>,
        hot_slots: Arc<HotSlots>,
        stop: StopSignal,
    ) -> Self {
        Self {
            shards,
            meta,
            budget,
            change_streams: ChangeStreams::default(),
            queries: counter!(rotunda_metrics::node::QUERIES.name),
            hot_slots,
            stop,
        }
    }
}

#[tonic::async_trait]
impl Booking for BookingService {
    type SubmitStream = Pin<Box<dyn Stream<Item = Result<ReplyFrame, Status>> + Send>>;

    async fn submit(&self, request: Request<Streaming<CommandFrame>>) -> Result<Response<Self::SubmitStream>, Status> {
        let (places, replies) = mpsc::channel::<QueuedReply>(CALLS_PER_STREAM);
        let (shards, meta, stop) = (self.shards.clone(), Arc::clone(&self.meta), self.stop.clone());
        let (commands, hot_slots) = (Arc::clone(self.budget.commands()), Arc::clone(&self.hot_slots));
        scope::spawn(async move {
            tokio::select! {
                taken = take_commands(request.into_inner(), places, &shards, &meta, &commands, &hot_slots) => {
                    if let Err(error) = taken {
                        tracing::debug!(%error, "a stream of commands ended");
                    }
                }
                // Commands that were read are answered before the stream ends. The client sends all others to another
                // node, under the same keys.
                () = stop.stopped() => {}
            }
        });
        let frames = futures::stream::unfold((replies, VecDeque::new()), |(mut replies, mut ready)| async move {
            if ready.is_empty() {
                let mut received = Vec::new();
                replies.recv_many(&mut received, REPLIES_PER_FRAME).await;
                ready = received.into();
            }
            (!ready.is_empty()).then(|| (Ok(pack(&mut ready)), (replies, ready)))
        });
        Ok(Response::new(frames.boxed()))
    }

    async fn query(&self, request: Request<QueryRequest>) -> Result<Response<QueryReply>, Status> {
        let request = request.into_inner();
        self.queries.increment(1);
        let span = TraceContext::of_bytes(&request.trace).and_then(|trace| Span::begin(Kind::Server, "query", trace));
        let reply = match self.answer(request).await {
            Ok((index, answer)) => QueryReply {
                index,
                answer,
                rejection: None,
            },
            Err(rejection) => {
                if let Some(mut span) = span {
                    span.fail(rejection.kind.as_str());
                }
                QueryReply {
                    index: 0,
                    answer: bytes::Bytes::new(),
                    rejection: Some((&rejection).into()),
                }
            }
        };
        Ok(Response::new(reply))
    }

    type WatchStream = NewsStream;

    async fn watch(&self, request: Request<WatchRequest>) -> Result<Response<NewsStream>, Status> {
        self.change_streams
            .open(&request.into_inner(), &self.shards, &self.stop)
    }
}

impl BookingService {
    /// Reserves memory for the answer to a query, and waits until there is enough. The sizes are rough estimates.
    async fn reserve_query_memory(&self, query: &Query) -> Result<OwnedSemaphorePermit, Rejection> {
        let bytes = match query {
            Query::Booking { .. }
            | Query::Reference { .. }
            | Query::Ticket { .. }
            | Query::TicketKeys { .. }
            | Query::Drawer { .. }
            | Query::Stock { .. }
            | Query::Owed { .. }
            | Query::Pass {
                query: PassQuery::Pass(_),
                ..
            }
            | Query::Order { .. }
            | Query::OrderNumber { .. }
            | Query::ContactsByReference { .. }
            | Query::SignedBooking { .. }
            | Query::BookingRevision { .. }
            | Query::CalendarEntries { .. }
            | Query::ContactRevision { .. }
            | Query::Contact { .. } => 8 << 10,
            Query::Venue { .. }
            | Query::Ledger { .. }
            | Query::Sales { .. }
            | Query::Payments { .. }
            | Query::Audit { .. }
            | Query::Bookings { .. }
            | Query::Tasks { .. }
            | Query::Contacts { .. }
            | Query::Answers { .. }
            | Query::Documents { .. }
            | Query::Relay { .. }
            | Query::Voucher { .. }
            | Query::Staff { .. }
            | Query::Events { .. } => 256 << 10,
            Query::Availability { .. }
            | Query::GateBundle { .. }
            | Query::Pass { .. }
            | Query::Footfall { .. }
            | Query::NoShows { .. } => 1 << 20,
        };
        let units = u32::try_from(bytes / QUERY_UNIT_BYTES).unwrap_or(u32::MAX);
        let permits = Arc::clone(self.budget.queries()).acquire_many_owned(units).await;
        permits.map_err(|closed| Rejection::unknown(closed.to_string()))
    }

    async fn answer(&self, request: QueryRequest) -> Result<(u64, bytes::Bytes), Rejection> {
        let query = codec::decode_query(&request.query).map_err(|error| Rejection::malformed(error.to_string()))?;
        let shard = self.shards.routed(request.shard, request.epoch)?;
        let _reservation = self.reserve_query_memory(&query).await?;
        // After this the applied state includes everything acknowledged so far, and so the log index `at_least` of the
        // request too.
        shard.linearizable().await?;
        let answering = Arc::clone(&shard);
        let answered = shard.blocking.run(move || answering.answer(&query)).await;
        match answered {
            Ok(Ok((index, answer))) => Ok((index, codec::encode_answer(&answer))),
            Ok(Err(ShardError::Rejected(rejection))) => Err(rejection),
            Ok(Err(ShardError::Broken(detail))) => {
                tracing::error!(%detail, "a query failed");
                Err(Rejection::unknown(detail))
            }
            Err(error) => Err(Rejection::unknown(error.to_string())),
        }
    }
}

/// Reads frames until the stream ends, and submits their commands to the shards. `places` is the queue of replies.
async fn take_commands(
    mut frames: Streaming<CommandFrame>,
    places: mpsc::Sender<QueuedReply>,
    shards: &Shards,
    meta: &Meta,
    memory: &Arc<MemoryLimit>,
    hot_slots: &HotSlots,
) -> Result<(), Status> {
    while let Some(frame) = frames.message().await? {
        let mut traces = FrameTraces::new(frame.traces);
        let (mut first, mut commands) = (None, 0);
        for record in frame::commands(frame.records) {
            let record = record.map_err(|error| Status::invalid_argument(error.to_string()))?;
            // Reserve a place for the reply first: a caller that sends more than it reads waits here, instead of
            // filling this node's memory.
            let Ok(place) = places.clone().reserve_owned().await else {
                return Ok(());
            };
            let reservation = memory.try_reserve(2 * record.command.len() + ANSWER_BYTES);
            let fits = reservation.is_some();
            let reply = ReplyTo::Stream {
                call: record.call,
                place,
                reservation,
            };
            if !fits {
                reply.answer(Err(Rejection::overloaded("too many commands are pending on this node")));
                continue;
            }
            let traced = traces.of(record.call).and_then(CommandTrace::begin);
            match route_command(&record, shards, meta) {
                Ok((shard, identity)) => {
                    first.get_or_insert_with(|| record.command.clone());
                    commands += 1;
                    let submission = Submission {
                        command: record.command,
                        reply,
                        traced,
                    };
                    shard.submit(&identity, submission);
                }
                Err(rejection) => reply.answer(Err(rejection)),
            }
        }
        if let Some(command) = first {
            count_hot_slot(hot_slots, &command, commands);
        }
    }
    Ok(())
}

/// Updates the statistics of the slots with the most hold requests. Counts all commands of a frame for the slot of the
/// first one, so that a busy node spends little time on this.
fn count_hot_slot(hot_slots: &HotSlots, command: &[u8], commands: usize) {
    let Ok(Command { venue, operation, .. }) = codec::decode_command(command) else {
        return;
    };
    if let Operation::Hold(hold) | Operation::HoldWith(hold, _) = operation
        && let Some(line) = hold.lines.first()
    {
        hot_slots.record_holds(venue.0, &line.slot, commands, || line.slot.to_text());
    }
}

/// Returns the shard that a command may be proposed to, and the command's identity. An entry that does not decode would
/// stop every replica, so each command is checked here, once, before it can enter the log.
fn route_command(
    record: &CommandRecord,
    shards: &Shards,
    meta: &Meta,
) -> Result<(Arc<Shard>, CommandIdentity), Rejection> {
    let shard = shards.routed(record.shard, record.epoch)?;
    let identity = check_command(&record.command, |needs| meta.require_version(needs))?;
    if identity.venue == VenueNo::RESERVE {
        // Every shard has a reserve: places of no venue, which routers' probes book to test the shard. The codec has
        // checked that this command is a probe.
        return meta.require_version(PROBES).map(|()| (shard, identity));
    }
    match meta.shard_of(identity.venue.0) {
        Some(owner) if owner == record.shard => Ok((shard, identity)),
        // The venue belongs to another shard, or this node does not know it yet. The caller refreshes its map and
        // decides.
        _ => Err(Rejection::not_here()),
    }
}

/// Checks that a command decodes, and that the cluster's version supports every part of it.
fn check_command(
    command: &[u8],
    require_version: impl FnOnce(u32) -> Result<(), Rejection>,
) -> Result<CommandIdentity, Rejection> {
    let (identity, needs) = codec::check_command(command).map_err(|error| Rejection::malformed(error.to_string()))?;
    if let Some(version) = rules::first_version(needs) {
        require_version(version)?;
    }
    Ok(identity)
}

/// Moves replies into one frame until it is full. The rest stays for the next frame.
fn pack(replies: &mut VecDeque<QueuedReply>) -> ReplyFrame {
    let mut records = BytesMut::with_capacity((replies.len() * 256).min(FRAME_TARGET_BYTES));
    while records.len() < FRAME_TARGET_BYTES
        && let Some(answered) = replies.pop_front()
    {
        let reply = answered.reply;
        match &reply.result {
            Ok(body) => {
                if let Err(error) = frame::put_reply(&mut records, reply.call, reply.index, body) {
                    frame::put_rejection(&mut records, reply.call, &Rejection::unknown(error.to_string()));
                }
            }
            Err(rejection) => frame::put_rejection(&mut records, reply.call, rejection),
        }
    }
    ReplyFrame {
        records: records.freeze(),
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use rotunda_booking::catalogue::VenueDefinition;
    use rotunda_protocol::frame::ReplyRecord;
    use rotunda_protocol::rejection::RejectionKind;

    use super::*;

    #[test]
    fn an_old_operation_with_a_newer_part_is_refused_by_an_older_cluster() {
        let mut venue = VenueDefinition {
            slug: "lisbon-tides".to_owned(),
            name: "Tides".to_owned(),
            city: "Lisbon".to_owned(),
            time_zone: "Europe/Lisbon".to_owned(),
            currency: "EUR".to_owned(),
            currency_digits: 2,
            tax_basis_points: 600,
            building_capacity: 900,
            void_minutes: 15,
            ..Default::default()
        };
        let refusals = |venue: &VenueDefinition| {
            let command = codec::encode_command(&Command {
                key: None,
                fingerprint: 0,
                venue: VenueNo(1),
                actor: None,
                operation: Operation::ImportVenue(Box::new(venue.clone())),
            });
            [5, 6, 7].map(|cluster| {
                let require = |needs| {
                    (needs <= cluster)
                        .then_some(())
                        .ok_or_else(|| Rejection::not_yet("too old"))
                };
                check_command(&command, require).err().map(|rejection| rejection.kind)
            })
        };
        let refused = Some(RejectionKind::NotYet);
        assert_eq!(refusals(&venue), [None, None, None]);
        venue.void_minutes = 20;
        assert_eq!(refusals(&venue), [refused, None, None]);
        venue.checkout.payment_required = true;
        assert_eq!(refusals(&venue), [refused, refused, None]);
    }

    #[test]
    fn large_replies_are_spread_over_frames_that_fit() {
        let reply = |call| {
            QueuedReply::from(ReplyRecord {
                call,
                index: 1,
                result: Ok(Bytes::from(vec![0; FRAME_TARGET_BYTES / 2 + 1])),
            })
        };
        let mut replies: VecDeque<QueuedReply> = (0..5).map(reply).collect();
        let mut calls = Vec::new();
        while !replies.is_empty() {
            let frame = pack(&mut replies);
            assert!(frame.records.len() < 2 * FRAME_TARGET_BYTES);
            calls.extend(frame::replies(frame.records).map(|record| record.map(|record| record.call)));
        }
        assert_eq!(calls, (0..5).map(Ok).collect::<Vec<_>>());
    }
}
