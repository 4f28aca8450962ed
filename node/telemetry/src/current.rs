//! The trace context of the current task. Log lines include it, and outgoing calls pass it on.

use rotunda_grpc::trace_context::TraceContext;

tokio::task_local! {
    static CURRENT: TraceContext;
}

/// Runs `work` with this trace context.
pub fn scope<F: Future>(context: TraceContext, work: F) -> impl Future<Output = F::Output> {
    CURRENT.scope(context, work)
}

/// The trace context of the current task, if any. Spawned tasks do not inherit it.
#[must_use]
pub fn get() -> Option<TraceContext> {
    CURRENT.try_with(|context| *context).ok()
}
