//! The node's part of a booking's trace. The span `propose` lasts from the command's arrival to its answer. Its
//! children are `queue` (until the entry is proposed), `commit` (until a majority has synced it) and `apply` (until its
//! outcome is there).
//!
//! A [`CommandTrace`] is created only for a command whose trace is sampled. All other commands carry `None`, which
//! takes no more space than a pointer.

use std::sync::{Arc, OnceLock};
use std::time::SystemTime;

use rotunda_protocol::trace_context::TraceContext;
use rotunda_raft_storage::scope;
use rotunda_telemetry::traces::{Kind, Span};
use tokio::sync::oneshot;

/// The trace of one command.
#[derive(Debug)]
pub struct CommandTrace {
    span: Span,
    received_at: SystemTime,
}

impl CommandTrace {
    /// Starts the trace when the command arrives. `None` if this node sends no spans.
    #[must_use]
    pub fn begin(caller: TraceContext) -> Option<Box<Self>> {
        let mut span = Span::begin(Kind::Server, "propose", caller)?;
        // The default outcome: a command that is rejected anywhere just drops its trace.
        span.fail("it was rejected before it was proposed");
        Some(Box::new(Self {
            span,
            received_at: SystemTime::now(),
        }))
    }

    /// Ends the trace of a command that was answered from a stored result, without an entry.
    pub fn replayed(mut self) {
        self.span.succeed();
        self.span.set("rotunda.replayed", true);
    }
}

/// The traces of the commands in one proposed entry.
#[derive(Debug)]
pub struct EntryTrace {
    commands: Vec<CommandTrace>,
    proposed: SystemTime,
    committed: Arc<OnceLock<SystemTime>>,
}

impl EntryTrace {
    /// Starts the trace of an entry that was just proposed. `committed` resolves when the entry is committed.
    #[must_use]
    pub fn proposed<T: Send + 'static>(commands: Vec<CommandTrace>, committed: oneshot::Receiver<T>) -> Self {
        let at = Arc::new(OnceLock::new());
        scope::spawn({
            let at = Arc::clone(&at);
            async move {
                if committed.await.is_ok() {
                    let _ = at.set(SystemTime::now());
                }
            }
        });
        Self {
            commands,
            proposed: SystemTime::now(),
            committed: at,
        }
    }

    /// Ends the traces of the entry's commands. The entry was just applied at `index`, or has failed.
    pub fn applied(self, shard: u64, index: Option<u64>) {
        let now = SystemTime::now();
        // The task that records the commit may run after this one. The entry was then applied quickly.
        let committed = self.committed.get().copied().unwrap_or(now);
        for traced in self.commands {
            let CommandTrace { mut span, received_at } = traced;
            let context = span.context();
            let stage = |name, from, to| {
                if let Some(stage) = Span::begin(Kind::Internal, name, context) {
                    stage.since(from).end_at(to);
                }
            };
            stage("queue", received_at, self.proposed);
            span.set("rotunda.shard", i64::try_from(shard).unwrap_or(i64::MAX));
            let Some(index) = index else {
                span.fail("its outcome is unknown");
                continue;
            };
            stage("commit", self.proposed, committed);
            stage("apply", committed, now);
            span.succeed();
            span.set("rotunda.log_index", i64::try_from(index).unwrap_or(i64::MAX));
            tracing::debug!(
                trace_id = format_args!("{:032x}", context.trace),
                span_id = format_args!("{:016x}", context.span),
                shard,
                index,
                "a traced command was applied"
            );
            span.end_at(now);
        }
    }
}
