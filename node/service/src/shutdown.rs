//! Notices that a router or relay should stop: by a signal, or because the program that started it has exited.

use std::io;

use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::supervisor;

/// Cancels `stop` on SIGTERM or Ctrl-C, and tells the supervisor. A second signal ends the process immediately, with
/// exit code 130. Must be called within a tokio runtime.
///
/// # Errors
/// If the signals cannot be received.
pub fn stop_on_signal(stop: CancellationToken) -> io::Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    tokio::spawn(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
        supervisor::stopping();
        stop.cancel();
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
        std::process::exit(130);
    });
    Ok(())
}

/// Cancels `stop` when standard input ends. If the parent process holds the other end of that pipe, this happens when
/// the parent exits. Standard input is read on a thread of its own, because a read of tokio's stdin cannot be cancelled
/// and would keep the process from ending on SIGTERM.
///
/// # Errors
/// If the thread cannot be started.
pub fn stop_with_parent(stop: CancellationToken) -> io::Result<()> {
    let thread = std::thread::Builder::new().name("parent".to_owned());
    thread.spawn(move || {
        let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
        stop.cancel();
    })?;
    Ok(())
}
