//! A token server and a mail server on this machine, which respond as those of Microsoft 365 do.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::StatusCode;
use http::header::LOCATION;
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{RwLock, RwLockWriteGuard, watch};

/// The client's secret, with signs that a form must encode.
pub(super) const SECRET: &str = "S3cret~+&=";
const USERNAME: &str = "tickets@museum.example";

#[derive(Default)]
pub(super) struct State {
    /// Number of requests for tokens.
    pub(super) requests: u32,
    /// Number of the newest token.
    pub(super) tokens: u32,
    /// The token server's status and body, instead of the usual ones.
    pub(super) response: Option<(u16, String)>,
    /// Whether the mail server sends a challenge before it refuses a token, as Gmail does.
    pub(super) challenges: bool,
}

pub(super) struct Servers {
    state: Mutex<State>,
    mechanisms: &'static str,
    mails: watch::Sender<u32>,
    replies: RwLock<()>,
    folder: tempfile::TempDir,
    /// Of the token server and the mail server.
    ports: [u16; 2],
}

impl Servers {
    /// The mail server offers these logins. Both run until the test's runtime ends.
    pub(super) async fn start(mechanisms: &'static str) -> Arc<Self> {
        let bind = async || TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (http, smtp) = (bind().await, bind().await);
        let servers = Arc::new(Self {
            state: Mutex::default(),
            mechanisms,
            mails: watch::Sender::new(0),
            replies: RwLock::default(),
            folder: tempfile::tempdir().unwrap(),
            ports: [&http, &smtp].map(|listener| listener.local_addr().unwrap().port()),
        });
        std::fs::write(servers.secret_file(), format!("{SECRET}\n")).unwrap();
        let shared = Arc::clone(&servers);
        let token = move |form: String| {
            let (status, body) = shared.token(&form);
            std::future::ready((StatusCode::from_u16(status).unwrap(), [(LOCATION, "/token")], body))
        };
        let routes = axum::Router::new().route("/token", axum::routing::post(token));
        tokio::spawn(axum::serve(http, routes).into_future());
        let shared = Arc::clone(&servers);
        tokio::spawn(async move {
            while let Ok((stream, _)) = smtp.accept().await {
                tokio::spawn(Arc::clone(&shared).session(stream));
            }
        });
        servers
    }

    /// `[mail]` for a login with OAuth.
    pub(super) fn settings(&self) -> Value {
        json!({
            "server": format!("smtp://127.0.0.1:{}", self.ports[1]),
            "plain": true,
            "from": USERNAME,
            "shop_url": "https://tickets.museum.example",
            "username": USERNAME,
            "oauth": {
                "token_url": format!("http://127.0.0.1:{}/token", self.ports[0]),
                "client_id": "rotunda",
                "client_secret_file": self.secret_file(),
                "scope": "https://mail.example/.default",
            },
        })
    }

    pub(super) fn secret_file(&self) -> PathBuf {
        self.folder.path().join("secret")
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    pub(super) fn mails(&self) -> u32 {
        *self.mails.borrow()
    }

    pub(super) async fn until_mails(&self, count: u32) {
        self.mails.subscribe().wait_for(|mails| *mails >= count).await.unwrap();
    }

    /// The mail server takes mails, but replies only after the result is dropped.
    pub(super) async fn withhold_replies(&self) -> RwLockWriteGuard<'_, ()> {
        self.replies.write().await
    }

    fn token(&self, form: &str) -> (u16, String) {
        let form: BTreeMap<_, _> = form_urlencoded::parse(form.as_bytes()).collect();
        assert_eq!(
            ["grant_type", "client_id", "scope"].map(|name| &*form[name]),
            ["client_credentials", "rotunda", "https://mail.example/.default"]
        );
        let mut state = self.state();
        state.requests += 1;
        if let Some(response) = state.response.clone() {
            return response;
        }
        if form["client_secret"] != SECRET {
            return (
                401,
                json!({ "error": "invalid_client", "error_codes": [7_000_215] }).to_string(),
            );
        }
        state.tokens += 1;
        let token = format!("token-{}", state.tokens);
        (
            200,
            json!({ "token_type": "Bearer", "expires_in": 3_599, "access_token": token }).to_string(),
        )
    }

    /// Takes one mail, so that each one needs a login.
    async fn session(self: Arc<Self>, mut stream: TcpStream) -> Option<()> {
        let (reader, mut writer) = stream.split();
        let mut lines = BufReader::new(reader).lines();
        let mut reply = async |reply: &str| {
            writer.write_all(format!("{reply}\r\n").as_bytes()).await.ok()?;
            lines.next_line().await.ok()?
        };
        reply("220 localhost").await?;
        let login = reply(&format!("250-localhost\r\n250 AUTH {}", self.mechanisms)).await?;
        let right = format!("user={USERNAME}\x01auth=Bearer token-{}\x01\x01", self.state().tokens);
        if login != format!("AUTH XOAUTH2 {}", STANDARD.encode(right)) {
            if self.state().challenges {
                assert_eq!(reply("334 e30=").await?, "");
            }
            return reply("535 5.7.3 Authentication unsuccessful").await.map(drop);
        }
        for text in [
            "235 2.7.0 Authentication successful",
            "250 2.1.0 OK",
            "250 2.1.5 OK",
            "354 Go on",
        ] {
            reply(text).await?;
        }
        while lines.next_line().await.ok()?? != "." {}
        self.mails.send_modify(|mails| *mails += 1);
        drop(self.replies.read().await);
        writer.write_all(b"250 2.0.0 OK\r\n").await.ok()
    }
}
