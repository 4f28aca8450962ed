//! The `[[payment_provider]]` tables of a router's settings file. The command `rotunda payments check` reads them too,
//! or builds a [`ProviderSetting`] from its arguments.
//!
//! Secrets are never in the settings themselves, which more people read and which support bundles contain: a file or an
//! environment variable has them.

use std::fmt;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rotunda_booking::ids::is_slug;
use serde::{Deserialize, Serialize};

use crate::binding::Binding;
use crate::secret::Secret;
use crate::stripe::{self, Stripe, StripeOptions};
use crate::transport::{HttpTransport, Transport};

/// Maximum number of providers: each needs an address for webhooks and a worker of its own.
pub const MAX_PROVIDERS: usize = 16;
/// Maximum number of secrets for one provider's webhooks, because each event is tried with all of them.
const MAX_WEBHOOK_SECRETS: usize = 4;
/// Maximum size of a file with secrets. A larger file has no secrets, so the path must be wrong.
const MAX_SECRET_FILE_BYTES: u64 = 16 << 10;
/// Maximum of the setting `requests_per_second`: far above every limit of a provider.
const MAX_RATE: u32 = 100_000;
/// The beginnings of a provider's secrets. If a setting that names a file or a variable begins like this, it contains
/// the secret itself.
const SECRET_PREFIXES: [&str; 5] = ["sk_test_", "sk_live_", "rk_test_", "rk_live_", "whsec_"];

/// A `[[payment_provider]]` of the settings file.
#[derive(Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ProviderSetting {
    /// Names the provider in orders and in the address of its webhooks. It must not change while orders are open.
    pub name: String,
    /// Whose API it is.
    pub kind: ProviderKind,
    /// File with the secret key of the API.
    pub secret_key_file: Option<PathBuf>,
    /// Environment variable with the secret key of the API.
    pub secret_key_env: Option<String>,
    /// File with the secret of the webhooks. While the secret is being replaced, the file has the old and the new one,
    /// each on its own line.
    pub webhook_secret_file: Option<PathBuf>,
    /// Environment variable with the secret of the webhooks, or several, separated by commas.
    pub webhook_secret_env: Option<String>,
    /// Base URL of the API, for a test server [default: the provider's own].
    pub api_url: Option<String>,
    /// Maximum number of requests a second that this router sends to each endpoint of the provider. Routers do not know
    /// of each other: divide the account's limit by their number.
    #[serde(default = "default_rate")]
    pub requests_per_second: u32,
    /// The same for all endpoints together [default: four times `requests_per_second`, as in Stripe's live mode].
    pub account_requests_per_second: Option<u32>,
    /// Methods of payment that buyers may choose, such as `card` and `ideal` [default: those that the provider's
    /// dashboard has switched on]. A payment offers those that take its currency. Methods whose money arrives days
    /// later, such as `sepa_debit`, are refused here, and left out of the dashboard's.
    #[serde(default)]
    pub methods: Vec<String>,
    /// Ids of the museum networks whose money this provider takes. Without `networks` and `venues`, it takes that of all
    /// venues that no other provider names.
    #[serde(default)]
    pub networks: Vec<String>,
    /// Ids of the venues whose money this provider takes, even if another provider names their network.
    #[serde(default)]
    pub venues: Vec<String>,
    /// Whether the provider's page gets the buyer's e-mail address, so that the buyer need not type it again.
    #[serde(default = "default_prefill")]
    pub prefill_email: bool,
}

/// The kinds of providers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum ProviderKind {
    /// Stripe, or a server that speaks its API.
    Stripe,
}

/// The default of `requests_per_second`: Stripe's limit for each endpoint, unless Stripe has raised it for the account.
fn default_rate() -> u32 {
    25
}

fn default_prefill() -> bool {
    true
}

/// An invalid `[[payment_provider]]`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("payment_provider `{name}`: {problem}")]
pub struct SettingError {
    name: String,
    /// The setting at fault; `None` if the whole table is at fault, or if the setting's line in the file must not be
    /// shown.
    field: Option<&'static str>,
    problem: String,
}

impl SettingError {
    /// What is wrong and how to correct it, without the name of the provider.
    #[must_use]
    pub fn problem(&self) -> &str {
        &self.problem
    }

    /// The key at fault, for the provider at `index` of the file: `payment_provider[0].name`.
    #[must_use]
    pub fn key(&self, index: usize) -> String {
        match self.field {
            Some(field) => format!("payment_provider[{index}].{field}"),
            None => format!("payment_provider[{index}]"),
        }
    }
}

/// Returns the first error of each provider, with the provider's position in `settings`.
#[must_use]
pub fn check(settings: &[ProviderSetting]) -> Vec<(usize, SettingError)> {
    let live = settings.iter().find(|setting| setting.is_live() == Ok(true));
    let check_one = |(index, setting): (usize, &ProviderSetting)| {
        let is_second = settings.iter().take(index).any(|other| other.name == setting.name);
        let error = if index >= MAX_PROVIDERS {
            let problem = format!("at most {MAX_PROVIDERS} providers can be configured; remove those not in use");
            Some(setting.error(None, problem))
        } else if is_second {
            Some(setting.error(Some("name"), "another provider has this name; choose a different one"))
        } else if let Some(live) = live.filter(|_| setting.is_live() == Ok(false)) {
            let problem = format!(
                "has a test key, but `{}` has a live key, so test cards could buy real tickets; use only live keys, and \
                 try test keys in another cluster",
                live.name
            );
            Some(setting.error(None, problem))
        } else {
            setting.check().err()
        };
        error.map(|error| (index, error))
    };
    settings.iter().enumerate().filter_map(check_one).collect()
}

impl ProviderSetting {
    /// A Stripe account with this name, without a key, and with all defaults.
    #[must_use]
    pub fn named(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            kind: ProviderKind::Stripe,
            secret_key_file: None,
            secret_key_env: None,
            webhook_secret_file: None,
            webhook_secret_env: None,
            api_url: None,
            requests_per_second: default_rate(),
            account_requests_per_second: None,
            methods: Vec::new(),
            networks: Vec::new(),
            venues: Vec::new(),
            prefill_email: default_prefill(),
        }
    }

    /// The networks and venues that the provider belongs to.
    #[must_use]
    pub fn binding(&self) -> Binding {
        Binding {
            provider: self.name.clone(),
            networks: self.networks.clone(),
            venues: self.venues.clone(),
        }
    }

    /// The origin of the pages where buyers pay, unless the account has a domain of its own for them.
    #[must_use]
    pub fn page_origin(&self) -> String {
        let test_server = self
            .api_url
            .as_ref()
            .and_then(|url| reqwest::Url::parse(url.trim()).ok());
        let origin = test_server.map(|url| url.origin().ascii_serialization());
        origin
            .filter(|origin| origin != stripe::API_URL)
            .unwrap_or_else(|| "https://checkout.stripe.com".to_owned())
    }

    /// Validates the setting and reads its secrets, without any request.
    ///
    /// # Errors
    /// If something is invalid or a secret cannot be read.
    pub fn check(&self) -> Result<(), SettingError> {
        self.options("check").map(drop)
    }

    /// Whether the secret key moves real money.
    ///
    /// # Errors
    /// As [`ProviderSetting::check`].
    pub fn is_live(&self) -> Result<bool, SettingError> {
        let options = self.options("check")?;
        Ok(stripe::KeyMode::of(&options.secret_key) != Ok(stripe::KeyMode::Test))
    }

    /// The secrets of the provider's webhooks.
    ///
    /// # Errors
    /// As [`ProviderSetting::check`].
    pub fn webhook_secrets(&self) -> Result<Vec<Secret>, SettingError> {
        Ok(self.options("check")?.webhook_secrets)
    }

    /// Creates the provider for a cluster with this name. Sends no request yet.
    ///
    /// # Errors
    /// As [`ProviderSetting::check`], or if this machine trusts no authorities for https://.
    pub fn connect(&self, cluster: &str) -> Result<Stripe, SettingError> {
        let options = self.options(cluster)?;
        let transport = HttpTransport::new(options.api_url.starts_with("https://")).map_err(|error| {
            let problem = format!("cannot create an HTTPS client: {error}; install ca-certificates");
            self.error(None, problem)
        })?;
        Ok(Stripe::new(options, Arc::new(transport) as Arc<dyn Transport>).sending_email(self.prefill_email))
    }

    fn options(&self, cluster: &str) -> Result<StripeOptions, SettingError> {
        let ProviderKind::Stripe = self.kind;
        self.check_name()?;
        for (setting, rate) in [
            ("requests_per_second", Some(self.requests_per_second)),
            ("account_requests_per_second", self.account_requests_per_second),
        ] {
            if rate.is_some_and(|rate| !(1..=MAX_RATE).contains(&rate)) {
                return Err(self.error(Some(setting), format!("{setting} must be 1 to {MAX_RATE}")));
            }
        }
        for method in &self.methods {
            stripe::check_method(method).map_err(|problem| self.error(Some("methods"), problem))?;
        }
        for (setting, ids) in [("networks", &self.networks), ("venues", &self.venues)] {
            if let Some(wrong) = ids.iter().find(|id| !is_slug(id)) {
                let problem = format!("`{wrong:.60}` in {setting} is not an id; copy it from the catalogue");
                return Err(self.error(Some(setting), problem));
            }
        }
        let key = self.read_secrets(
            ("secret_key_file", self.secret_key_file.as_deref()),
            ("secret_key_env", self.secret_key_env.as_deref()),
        )?;
        let [secret_key] = <[Secret; 1]>::try_from(key.ok_or_else(|| {
            let problem = "has no secret key; add secret_key_file = \"/etc/rotunda/stripe-key\", or secret_key_env";
            self.error(None, problem)
        })?)
        .map_err(|keys| {
            let problem = format!("the secret key must be a single line, but there are {}", keys.len());
            self.error(None, problem)
        })?;
        let mode = stripe::KeyMode::of(&secret_key).map_err(|problem| self.error(None, problem))?;
        let api_url = match &self.api_url {
            None => stripe::API_URL.to_owned(),
            Some(url) => stripe::check_api_url(url, mode).map_err(|problem| self.error(Some("api_url"), problem))?,
        };
        let webhook_secrets = self.read_secrets(
            ("webhook_secret_file", self.webhook_secret_file.as_deref()),
            ("webhook_secret_env", self.webhook_secret_env.as_deref()),
        )?;
        let webhook_secrets = webhook_secrets.unwrap_or_default();
        if webhook_secrets.len() > MAX_WEBHOOK_SECRETS {
            let problem = format!("at most {MAX_WEBHOOK_SECRETS} webhook secrets are tried; remove those not in use");
            return Err(self.error(None, problem));
        }
        for secret in &webhook_secrets {
            stripe::check_webhook_secret(secret).map_err(|problem| self.error(None, problem))?;
        }
        Ok(StripeOptions {
            cluster: cluster.to_owned(),
            secret_key,
            webhook_secrets,
            api_url,
            requests_per_second: self.requests_per_second,
            account_requests_per_second: self.account_requests_per_second.unwrap_or(4 * self.requests_per_second),
            methods: self.methods.clone(),
        })
    }

    fn check_name(&self) -> Result<(), SettingError> {
        let is_letter = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        if (1..=40).contains(&self.name.len()) && self.name.bytes().all(is_letter) {
            return Ok(());
        }
        let problem = "the name must have 1 to 40 characters of a-z, 0-9 and -, because it is part of an address";
        Err(self.error(Some("name"), problem))
    }

    /// Reads the secrets from the file or the variable; `None` if neither is set.
    fn read_secrets(
        &self,
        (file_field, file): (&'static str, Option<&Path>),
        (variable_field, variable): (&'static str, Option<&str>),
    ) -> Result<Option<Vec<Secret>>, SettingError> {
        if file.and_then(Path::to_str).is_some_and(is_secret) || variable.is_some_and(is_secret) {
            // The error names no field. Otherwise it would be printed with the field's line in the file, which has the
            // secret.
            let problem = format!(
                "{file_field} and {variable_field} name the place of a secret, but one of them contains the secret itself; \
                 write it to a file of its own, and replace it at the provider if others could read it here"
            );
            return Err(self.error(None, problem));
        }
        let (field, text) = match (file, variable) {
            (None, None) => return Ok(None),
            (Some(_), Some(_)) => {
                let problem = format!("has {file_field} and {variable_field}; remove one of them");
                return Err(self.error(Some(variable_field), problem));
            }
            (Some(path), None) => {
                let text = read_secret_file(path).map_err(|problem| self.error(Some(file_field), problem))?;
                (file_field, text)
            }
            (None, Some(name)) => {
                let text = std::env::var(name).map_err(|_| {
                    let problem = format!("the environment variable {name} is not set, or is not text");
                    self.error(Some(variable_field), problem)
                })?;
                (variable_field, text)
            }
        };
        let secrets = secrets_in(&text);
        if secrets.is_empty() {
            return Err(self.error(Some(field), "the place that this setting names is empty"));
        }
        Ok(Some(secrets))
    }

    fn error(&self, field: Option<&'static str>, problem: impl Into<String>) -> SettingError {
        SettingError {
            name: self.name.chars().take(40).collect(),
            field,
            problem: problem.into(),
        }
    }
}

impl fmt::Debug for ProviderSetting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A setting may contain the secret itself by mistake, instead of the name of its file or variable.
        let place = |text: &str| match is_secret(text) {
            true => "(a secret)".to_owned(),
            false => text.to_owned(),
        };
        let file = |path: &Option<PathBuf>| path.as_ref().map(|path| place(&path.to_string_lossy()));
        let variable = |name: &Option<String>| name.as_deref().map(place);
        f.debug_struct("ProviderSetting")
            .field("name", &self.name)
            .field("kind", &self.kind)
            .field("secret_key_file", &file(&self.secret_key_file))
            .field("secret_key_env", &variable(&self.secret_key_env))
            .field("webhook_secret_file", &file(&self.webhook_secret_file))
            .field("webhook_secret_env", &variable(&self.webhook_secret_env))
            .field("api_url", &self.api_url)
            .field("requests_per_second", &self.requests_per_second)
            .field("account_requests_per_second", &self.account_requests_per_second)
            .field("methods", &self.methods)
            .field("networks", &self.networks)
            .field("venues", &self.venues)
            .field("prefill_email", &self.prefill_email)
            .finish()
    }
}

fn is_secret(text: &str) -> bool {
    let text = text.trim();
    SECRET_PREFIXES.iter().any(|prefix| text.starts_with(prefix))
}

/// Reads a file with secrets. The error has the path and what to do.
fn read_secret_file(path: &Path) -> Result<String, String> {
    let unreadable = |error: std::io::Error| format!("cannot read {}: {error}", path.display());
    let file = File::open(path).map_err(unreadable)?;
    let mut text = String::new();
    let read = file.take(MAX_SECRET_FILE_BYTES + 1).read_to_string(&mut text);
    if read.map_err(unreadable)? as u64 > MAX_SECRET_FILE_BYTES {
        return Err(format!("{} is too large to be a file with secrets", path.display()));
    }
    Ok(text)
}

/// The secrets in a file or variable: one a line, or separated by commas. Editors add line ends, byte order marks and
/// quotes, which no secret contains.
fn secrets_in(text: &str) -> Vec<Secret> {
    text.split(['\n', '\r', ','])
        .map(|line| line.trim_matches(|c: char| c.is_whitespace() || matches!(c, '\u{feff}' | '"' | '\'')))
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .map(Secret::new)
        .collect()
}

#[cfg(test)]
mod tests;
