//! The background tasks of a group, which end when the group stops.

use futures::future::BoxFuture;
use tokio::sync::watch;

use crate::critical_task::spawn_critical;

/// The tasks of one group, and the signal that ends them.
#[derive(Default)]
pub(super) struct Tasks {
    stopped: watch::Sender<bool>,
    /// Each task holds a receiver, so the channel is closed when no task is left.
    running: watch::Sender<()>,
}

impl Tasks {
    /// Runs a critical task until it completes or [`Tasks::stop`] is called. After that call, the task never runs.
    pub(super) fn spawn(&self, name: String, task: BoxFuture<'static, ()>) {
        let (stopped, running) = (self.stopped(), self.running.subscribe());
        spawn_critical(name, async move {
            tokio::select! {
                biased;
                () = stopped => {}
                () = task => {}
            }
            drop(running);
        });
    }

    /// Cancels all tasks, and waits until they are dropped.
    pub(super) async fn stop(&self) {
        self.stopped.send_replace(true);
        self.running.closed().await;
    }

    pub(super) fn is_stopped(&self) -> bool {
        *self.stopped.borrow()
    }

    /// Completes when [`Tasks::stop`] is called, or the group is dropped.
    pub(super) fn stopped(&self) -> impl Future<Output = ()> + Send + use<> {
        let mut stopped = self.stopped.subscribe();
        async move {
            let _ = stopped.wait_for(|stopped| *stopped).await;
        }
    }
}
