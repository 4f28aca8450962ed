//! An HTTP body that crosses the simulated network: its frames arrive in order, each after its delay, and none after
//! the connection broke.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use http_body::{Body as _, Frame};
use rotunda_protocol::dial::LineError;
use tokio::time::{Instant, sleep_until};
use tonic::Status;
use tonic::body::Body;

use super::ConnectionHandle;

/// Maximum number of frames in flight, like a TCP window. When it is reached, the sender waits.
const WINDOW_FRAMES: usize = 256;

/// A body whose frames arrive late.
pub(super) struct DelayedBody {
    inner: Body,
    connection: ConnectionHandle,
    is_response: bool,
    /// Frames on their way, each with its time of arrival.
    sent: VecDeque<(Instant, Result<Frame<Bytes>, Status>)>,
    last_arrival: Option<Instant>,
    /// The sender has no more frames.
    ended: bool,
    /// The remaining delay of the first frame in `sent`.
    arriving: Option<BoxFuture<'static, Result<(), LineError>>>,
    /// Completes when the connection breaks.
    broken: BoxFuture<'static, ()>,
    is_broken: bool,
}

impl DelayedBody {
    pub(super) fn new(inner: Body, connection: ConnectionHandle, is_response: bool) -> Self {
        let watched = connection.clone();
        Self {
            inner,
            connection,
            is_response,
            sent: VecDeque::new(),
            last_arrival: None,
            ended: false,
            arriving: None,
            broken: async move { watched.broken().await }.boxed(),
            is_broken: false,
        }
    }

    /// Takes all frames that the sender has ready.
    fn send(&mut self, context: &mut Context<'_>) {
        while !self.ended && self.sent.len() < WINDOW_FRAMES {
            match Pin::new(&mut self.inner).poll_frame(context) {
                Poll::Pending => return,
                Poll::Ready(None) => self.ended = true,
                Poll::Ready(Some(frame)) => {
                    let bytes = match &frame {
                        Ok(frame) => frame.data_ref().map_or(0, Bytes::len),
                        Err(_) => 0,
                    };
                    let arrival = self.connection.arrival(self.is_response, bytes);
                    // Frames of one stream do not overtake each other.
                    let arrival = self.last_arrival.map_or(arrival, |last| last.max(arrival));
                    self.last_arrival = Some(arrival);
                    self.sent.push_back((arrival, frame));
                }
            }
        }
    }
}

impl http_body::Body for DelayedBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let this = &mut *self;
        if this.is_broken {
            return Poll::Ready(None);
        }
        if this.broken.as_mut().poll(context).is_ready() {
            this.is_broken = true;
            return Poll::Ready(Some(Err(Status::unavailable("the connection broke"))));
        }
        this.send(context);
        let Some((arrival, _)) = this.sent.front() else {
            return if this.ended { Poll::Ready(None) } else { Poll::Pending };
        };
        let arriving = this.arriving.get_or_insert_with(|| {
            let (connection, is_response, arrival) = (this.connection.clone(), this.is_response, *arrival);
            async move {
                sleep_until(arrival).await;
                connection.wait_while_cut(is_response).await
            }
            .boxed()
        });
        match arriving.as_mut().poll(context) {
            Poll::Pending => Poll::Pending,
            Poll::Ready(Err(error)) => {
                this.is_broken = true;
                Poll::Ready(Some(Err(Status::unavailable(error.to_string()))))
            }
            Poll::Ready(Ok(())) => {
                this.arriving = None;
                let frame = this.sent.pop_front().map(|(_, frame)| frame);
                // The window has room again. Take the next frames now, since nothing else polls the sender.
                this.send(context);
                Poll::Ready(frame)
            }
        }
    }
}
