//! Gets access tokens for the mail server with the client credentials of OAuth 2.0 (RFC 6749, 4.4). All connections
//! share one token, which is renewed shortly before it expires. No error contains the secret or a token.

use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

use http::header::{ACCEPT, CONTENT_TYPE};
use reqwest::redirect::Policy;
use reqwest::{Certificate, Client, StatusCode, Url};
use rotunda_tls::https_client;
use serde_json::Value;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use super::login::read_secret;
use crate::config::{InvalidSetting, OAuthSetting};

/// Time limit of a request for a token. It must leave time for the rest of a login.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);

/// A token is renewed this long before it expires, or after half of its life if that is later.
const RENEW_BEFORE: Duration = Duration::from_secs(300);

/// The life of a token whose response states none, and the longest one that is believed.
const DEFAULT_LIFE: Duration = Duration::from_secs(600);
const MAX_LIFE: Duration = Duration::from_secs(24 * 3_600);

/// After a failed request, logins get its error for this long, so that those that have waited for it send no more.
const FAILURE_PAUSE: Duration = Duration::from_secs(2);

/// Maximum size of a response.
const MAX_RESPONSE_BYTES: usize = 64 << 10;

/// See the module.
pub(super) struct Tokens {
    setting: OAuthSetting,
    url: Url,
    client: Client,
    /// Locked during a request, so that concurrent logins share it.
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    token: Option<Token>,
    /// The error of the last request, and when it ended.
    failure: Option<(String, Instant)>,
}

struct Token {
    text: String,
    renew_at: Instant,
    expires_at: Instant,
}

impl Tokens {
    /// Reads the files, and opens no connection. `ca_file` has further authorities.
    pub(super) fn new(setting: &OAuthSetting, ca_file: Option<&Path>) -> Result<Self, InvalidSetting> {
        let url = Url::parse(setting.token_url.trim())
            .ok()
            .filter(is_safe)
            .ok_or_else(|| {
                let problem = "write an https:// URL without a login, such as \
                           https://login.microsoftonline.com/TENANT/oauth2/v2.0/token";
                InvalidSetting::new("mail.oauth.token_url", problem)
            })?;
        if setting.client_id.trim().is_empty() {
            return Err(InvalidSetting::new(
                "mail.oauth.client_id",
                "write the id of the application",
            ));
        }
        read_secret(&setting.client_secret_file)
            .map_err(|problem| InvalidSetting::new("mail.oauth.client_secret_file", problem))?;
        Ok(Self {
            setting: setting.clone(),
            client: client(&url, ca_file).map_err(|problem| InvalidSetting::new("mail.oauth", problem))?,
            url,
            state: Mutex::default(),
        })
    }

    /// A token that has not expired. The error says what to check.
    pub(super) async fn get(&self) -> Result<String, String> {
        let state = &mut *self.state.lock().await;
        let is_due = state
            .token
            .as_ref()
            .is_none_or(|token| token.renew_at <= Instant::now());
        let is_pausing = state
            .failure
            .as_ref()
            .is_some_and(|(_, at)| at.elapsed() < FAILURE_PAUSE);
        if is_due && !is_pausing {
            let late = |_| Err("no response in time; check mail.oauth.token_url and the firewall".to_owned());
            match timeout(REQUEST_TIMEOUT, self.request()).await.unwrap_or_else(late) {
                Ok(token) => (state.token, state.failure) = (Some(token), None),
                Err(problem) => state.failure = Some((problem, Instant::now())),
            }
        }
        // If a renewal has failed, the old token serves until it expires.
        match (&state.token, &state.failure) {
            (Some(token), Some(_)) if Instant::now() < token.expires_at => Ok(token.text.clone()),
            (Some(token), None) => Ok(token.text.clone()),
            (_, failure) => {
                let problem = failure.as_ref().map_or("", |(problem, _)| problem);
                Err(format!("no OAuth token: {problem}"))
            }
        }
    }

    /// Drops a token that the mail server has refused, unless it was replaced since.
    pub(super) async fn forget(&self, refused: &str) {
        self.state.lock().await.token.take_if(|token| token.text == refused);
    }

    async fn request(&self) -> Result<Token, String> {
        // Read each time, because secrets expire, and a new one should need no restart.
        let secret = read_secret(&self.setting.client_secret_file)?;
        let scope = Some(self.setting.scope.trim()).filter(|scope| !scope.is_empty());
        let form = form_urlencoded::Serializer::new(String::new())
            .append_pair("grant_type", "client_credentials")
            .append_pair("client_id", self.setting.client_id.trim())
            .append_pair("client_secret", &secret)
            .extend_pairs(scope.map(|scope| ("scope", scope)))
            .finish();
        let request = self.client.post(self.url.clone()).header(ACCEPT, "application/json");
        let request = request
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(form);
        let began = Instant::now();
        let mut response = request.send().await.map_err(|error| broken(&error))?;
        let mut body = Vec::new();
        while body.len() <= MAX_RESPONSE_BYTES
            && let Some(chunk) = response.chunk().await.map_err(|error| broken(&error))?
        {
            body.extend(chunk);
        }
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let is_usable = |text: &&str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic());
        let text = body["access_token"].as_str().filter(is_usable);
        let Some(text) = text.filter(|_| response.status().is_success()) else {
            return Err(refused(response.status(), &body));
        };
        // Some servers write the number as a text.
        let seconds = &body["expires_in"];
        let seconds = seconds.as_u64().or_else(|| seconds.as_str()?.parse().ok());
        let life = seconds.map_or(DEFAULT_LIFE, Duration::from_secs).min(MAX_LIFE);
        Ok(Token {
            text: text.to_owned(),
            renew_at: began + life.saturating_sub(RENEW_BEFORE).max(life / 2),
            expires_at: began + life,
        })
    }
}

/// Whether the secret may be sent there: with TLS, or to this machine.
fn is_safe(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let is_loopback = host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
    let has_login = !url.username().is_empty() || url.password().is_some();
    !has_login && (url.scheme() == "https" || url.scheme() == "http" && is_loopback)
}

fn client(url: &Url, ca_file: Option<&Path>) -> Result<Client, String> {
    https_client::install_crypto_provider();
    // A redirect would take the secret to another host. Requests are too rare to keep a connection.
    let builder = Client::builder().redirect(Policy::none()).pool_max_idle_per_host(0);
    let builder = match (url.scheme(), ca_file) {
        ("http", _) => builder.tls_certs_only([]).no_proxy(),
        (_, None) => builder,
        (_, Some(file)) => {
            let authorities = https_client::read_authorities(file).map_err(|error| error.problem)?;
            let authorities: Result<Vec<_>, _> = authorities.iter().map(|der| Certificate::from_der(der)).collect();
            builder.tls_certs_merge(authorities.map_err(|error| cause(&error))?)
        }
    };
    let built = builder.build();
    built.map_err(|error| {
        format!(
            "cannot set up TLS: {}. Install the system's CA certificates",
            cause(&error)
        )
    })
}

/// The innermost error, which lacks the URL.
fn cause(error: &reqwest::Error) -> String {
    let chain = std::iter::successors(Some(error as &dyn std::error::Error), |error| error.source());
    chain.last().map(ToString::to_string).unwrap_or_default()
}

fn broken(error: &reqwest::Error) -> String {
    format!(
        "check mail.oauth.token_url and the firewall; the request failed: {}",
        cause(error)
    )
}

/// Explains a response without a token (RFC 6749, 5.2). It quotes only codes, because a description can repeat the
/// request.
fn refused(status: StatusCode, body: &Value) -> String {
    let is_code = |code: &&str| code.len() <= 40 && code.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    let code = body["error"].as_str().filter(is_code).unwrap_or_default();
    let remedy = match code {
        "invalid_client" => "check mail.oauth.client_id, and that client_secret_file has a secret that has not expired",
        "unauthorized_client" => "check mail.oauth.client_id, and the tenant in token_url",
        "invalid_scope" | "invalid_resource" => "check mail.oauth.scope",
        _ if status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS => "the relay will try again",
        _ => "check mail.oauth.token_url",
    };
    // Microsoft's own number, which its manuals explain.
    let number = body["error_codes"][0].as_u64().map(|number| format!("AADSTS{number}"));
    let response = format!("{} {code} {}", status.as_u16(), number.unwrap_or_default());
    format!("the token server responded {}; {remedy}", response.trim_end())
}
