//! Tasks that a node cannot run without, such as those that write commands to the log and expire holds. If one of them
//! panicked, the rest of the node would continue without it, for example as a leader that answers nothing. So the panic
//! ends the process, as a stopped Raft core does.

use rotunda_raft_storage::scope;

/// Runs a task whose panic ends the process. `what` is its name in the message that is printed before that.
pub fn spawn_critical(what: impl Into<String>, task: impl Future<Output = ()> + Send + 'static) {
    let guard = AbortOnPanic(what.into());
    scope::spawn(async move {
        task.await;
        drop(guard);
    });
}

struct AbortOnPanic(String);

impl Drop for AbortOnPanic {
    fn drop(&mut self) {
        // This is also dropped when the task completes or the runtime shuts down. Neither is an error.
        if std::thread::panicking() {
            eprintln!(
                "rotunda-node: {} panicked\n\
                 The process ends so that the other replicas take over. Look above for the cause, then start it again.",
                self.0
            );
            std::process::abort();
        }
    }
}
