//! Notifies the supervisor by the protocol of `sd_notify`: a line to the socket that `NOTIFY_SOCKET` names. Without
//! that variable (in a terminal, a container or a test) nothing happens.
//!
//! Writing blocks if the supervisor does not read, so a separate thread does it. The server serves and stops whether or
//! not a supervisor listens.

use std::sync::mpsc::{SyncSender, sync_channel};
use std::sync::{Once, OnceLock};
use std::time::Duration;

use sd_notify::NotifyState;

/// Maximum number of notifications that wait to be written. Further ones are discarded: the watchdog's next
/// notification says the same.
const QUEUED_NOTICES: usize = 4;

/// How long [`stopping`] waits for its notification to be written. Only a supervisor that does not read makes it wait
/// that long.
const STOPPING_TIMEOUT: Duration = Duration::from_secs(1);

/// A notification, and a sender that is dropped once it is written or discarded.
type Notice = (NotifyState<'static>, Option<SyncSender<()>>);

/// Reports that the server is ready: its ports are bound and served. systemd then regards a service of `Type=notify` as
/// started. Only the first call sends this: a node that waits to join its cluster calls this while it waits, and again
/// after it has joined.
pub fn ready() {
    static REPORTED: Once = Once::new();
    REPORTED.call_once(|| notify((NotifyState::Ready, None)));
}

/// Reports that the server is stopping, and will end by itself. Waits for the write, because an idle server could
/// otherwise exit before it.
pub fn stopping() {
    crate::crashes::stopping();
    let (pending, written) = sync_channel(0);
    notify((NotifyState::Stopping, Some(pending)));
    let _ = written.recv_timeout(STOPPING_TIMEOUT);
}

/// Interval of watchdog notifications: half the time after which the supervisor kills the process. `None` if it expects
/// none (`WATCHDOG_USEC` is not set, or is meant for another process).
#[must_use]
pub fn watchdog_period() -> Option<Duration> {
    sd_notify::watchdog_enabled().map(|timeout| timeout / 2)
}

/// Sends a watchdog notification in each period in which `check` completes. `check` should wait for something that a
/// stuck process cannot do. Returns immediately if the supervisor expects no notifications.
pub async fn watchdog<F, T>(check: F)
where
    F: Fn() -> T,
    T: Future<Output = ()>,
{
    let Some(period) = watchdog_period() else { return };
    let mut ticks = tokio::time::interval(period);
    // If the process was paused, one notification is enough after that.
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        check().await;
        notify((NotifyState::Watchdog, None));
    }
}

/// Queues a notification. Does nothing without a supervisor, or if the queue is full.
fn notify(notice: Notice) {
    static NOTIFIER: OnceLock<Option<SyncSender<Notice>>> = OnceLock::new();
    if let Some(notifier) = NOTIFIER.get_or_init(start_notifier) {
        let _ = notifier.try_send(notice);
    }
}

/// Starts the thread that writes notifications, if there is a supervisor.
fn start_notifier() -> Option<SyncSender<Notice>> {
    std::env::var_os("NOTIFY_SOCKET")?;
    let (notices, waiting) = sync_channel::<Notice>(QUEUED_NOTICES);
    let write = move || {
        for (state, _pending) in waiting {
            if let Err(error) = sd_notify::notify(&[state]) {
                tracing::warn!(%error, "cannot notify the supervisor, which may assume that this process hangs: see NOTIFY_SOCKET");
            }
        }
    };
    let thread = std::thread::Builder::new().name("notices".to_owned()).spawn(write);
    if let Err(error) = thread {
        tracing::warn!(%error, "cannot notify the supervisor: starting a thread failed. Check the limit on threads: ulimit -u");
        return None;
    }
    Some(notices)
}
