//! The signal that ends the streams of peers and of clients. The server sets it; each gRPC service holds a clone.

use tokio::sync::watch;

/// Tells long-lived streams to end when the node stops. Otherwise they would last as long as their callers.
#[derive(Clone)]
pub struct StopSignal(watch::Receiver<bool>);

impl StopSignal {
    /// Creates a switch, and the signal that tells streams when it is set to true.
    #[must_use]
    pub fn channel() -> (watch::Sender<bool>, Self) {
        let (switch, stop) = watch::channel(false);
        (switch, Self(stop))
    }

    /// Completes once the switch is set.
    pub async fn stopped(mut self) {
        // An error means that the switch was dropped, which counts as a stop as well.
        let _ = self.0.wait_for(|stop| *stop).await;
    }
}
