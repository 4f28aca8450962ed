//! A mail server for the demo and for tests, whose mail a browser can read.
//!
//! [`Mailbox::start`] listens on two loopback addresses. One speaks SMTP, and accepts mail for every recipient. The
//! other serves web pages and JSON: `/api/mails?to=ADDRESS` lists mails, and `/api/mails/ID` returns one with its text,
//! HTML and attachments. A test in the same process gets the mails from [`Mailbox::after`], without any decoding.
//!
//! The mailbox never passes mail on, and has no TLS and no accounts: every user of the machine can read it.

mod content;
mod pages;
mod routes;
mod smtp;
mod store;

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use crate::routes::Site;
pub use crate::store::Mail;
use crate::store::Store;

/// The largest mail in bytes. A larger one is answered with 552.
pub const LARGEST_MAIL: usize = 10 * 1024 * 1024;

/// The default of [`Settings::kept_mails`].
pub const KEPT_MAILS: usize = 1000;

/// The default of [`Settings::kept_bytes`].
pub const KEPT_BYTES: usize = 128 * 1024 * 1024;

/// The settings of a mailbox. The default takes free ports, and keeps mail in memory only.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The loopback address for SMTP.
    pub smtp: SocketAddr,
    /// The loopback address for pages and JSON.
    pub http: SocketAddr,
    /// With more mails than this, the oldest are deleted. The newest mail is always kept.
    pub kept_mails: usize,
    /// The same limit for the bytes of all mails together.
    pub kept_bytes: usize,
    /// A folder in which the mails survive a restart, each as `ID.eml` with its envelope in `ID.json`.
    pub folder: Option<PathBuf>,
    /// The URL of a shop whose purchases cause mail. The pages link to it.
    pub shop: Option<String>,
}

impl Default for Settings {
    fn default() -> Self {
        let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        Self {
            smtp: any_port,
            http: any_port,
            kept_mails: KEPT_MAILS,
            kept_bytes: KEPT_BYTES,
            folder: None,
            shop: None,
        }
    }
}

/// A running mailbox. Dropping it stops it.
pub struct Mailbox {
    store: Arc<Store>,
    smtp: SocketAddr,
    http: SocketAddr,
    servers: JoinSet<()>,
    /// Dropping it closes the HTTP connections, whose tasks are not in `servers`.
    _running: oneshot::Sender<()>,
}

impl Mailbox {
    /// Starts both servers on the current tokio runtime.
    ///
    /// # Errors
    ///
    /// If an address is taken or is not a loopback address, or if the folder cannot be read.
    pub async fn start(settings: Settings) -> io::Result<Self> {
        let (smtp_listener, http_listener) = (listen(settings.smtp).await?, listen(settings.http).await?);
        let (smtp, http) = (smtp_listener.local_addr()?, http_listener.local_addr()?);
        let store = Store::open(&settings).map_err(|error| {
            let folder = settings.folder.clone().unwrap_or_default();
            io::Error::new(error.kind(), format!("cannot use {}: {error}", folder.display()))
        })?;
        let store = Arc::new(store);
        let routes = routes::routes(Site {
            store: Arc::clone(&store),
            smtp,
            shop: settings.shop,
        });
        let (running, stopped) = oneshot::channel();
        let mut servers = JoinSet::new();
        servers.spawn(smtp::serve(smtp_listener, Arc::clone(&store)));
        servers.spawn(async move {
            let stopped = async move {
                let _ = stopped.await;
            };
            // Never fails: axum retries after an error of the listener.
            let _ = axum::serve(http_listener, routes).with_graceful_shutdown(stopped).await;
        });
        Ok(Self {
            store,
            smtp,
            http,
            servers,
            _running: running,
        })
    }

    /// The address of the SMTP server.
    #[must_use]
    pub fn smtp_address(&self) -> SocketAddr {
        self.smtp
    }

    /// The SMTP server as a relay's `--mail-server` takes it: `smtp://127.0.0.1:PORT`.
    #[must_use]
    pub fn smtp_url(&self) -> String {
        format!("smtp://{}", self.smtp)
    }

    /// The base URL of pages and JSON, without a slash at the end.
    #[must_use]
    pub fn url(&self) -> String {
        format!("http://{}", self.http)
    }

    /// The number of mails accepted so far, including deleted ones. It is also the id of the newest mail.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.store.newest()
    }

    /// The kept mails whose id is above `id`, oldest first. `after(0)` returns all.
    #[must_use]
    pub fn after(&self, id: u64) -> Vec<Arc<Mail>> {
        self.store.after(id)
    }

    /// Like [`Self::after`], but waits until there is such a mail. The caller sets a deadline.
    pub async fn wait_after(&self, id: u64) -> Vec<Arc<Mail>> {
        self.store.wait_after(id).await
    }

    /// Stops the mailbox, and waits until its addresses are free for another one.
    pub async fn stop(mut self) {
        self.servers.shutdown().await;
    }
}

async fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    if !address.ip().is_loopback() {
        let text = format!("{address} is not a loopback address, and the mailbox has no passwords; use 127.0.0.1");
        return Err(io::Error::new(io::ErrorKind::InvalidInput, text));
    }
    let listener = TcpListener::bind(address).await;
    listener.map_err(|error| io::Error::new(error.kind(), format!("cannot listen on {address}: {error}")))
}
