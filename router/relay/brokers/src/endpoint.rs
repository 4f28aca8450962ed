//! What a connection to a broker needs: servers, TLS and credentials, with the files that the setting names.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, RootCertStore};

use crate::address::Servers;
use crate::setting::{BrokerSetting, SettingError};

/// The name of our connections in a broker's lists and logs.
pub(crate) const CLIENT_NAME: &str = "rotunda-relay";

/// A checked [`BrokerSetting`].
pub(crate) struct Endpoint {
    pub(crate) servers: Servers,
    pub(crate) tls: Option<Arc<ClientConfig>>,
    pub(crate) login: Login,
    /// The exchange, the beginning of the subjects, or the topic.
    pub(crate) destination: String,
}

/// How the relay signs in.
pub(crate) enum Login {
    Anonymous,
    Password { username: String, file: SecretFile },
    Token(SecretFile),
    Credentials(SecretFile),
}

/// A file with a secret. It is read for each connection, so a new password needs no restart.
pub(crate) struct SecretFile {
    key: &'static str,
    path: PathBuf,
}

impl SecretFile {
    fn checked(setting: &BrokerSetting, key: &'static str, path: &Path) -> Result<Self, SettingError> {
        let path = path.to_owned();
        let file = Self { key, path };
        file.content().map_err(|problem| setting.error(key, problem))?;
        Ok(file)
    }

    pub(crate) fn read(&self) -> Result<String, String> {
        self.content().map_err(|problem| format!("{}: {problem}", self.key))
    }

    fn content(&self) -> Result<String, String> {
        let path = self.path.display();
        let text = std::fs::read_to_string(&self.path)
            .map_err(|error| format!("cannot read {path}: {error}; create it, readable for the relay's user"))?;
        // Editors and `echo` end the file with a line break. Spaces can be part of a password.
        match text.trim_end_matches(['\r', '\n']) {
            "" => Err(format!("{path} is empty: write the secret into it")),
            secret => Ok(secret.to_owned()),
        }
    }
}

impl Endpoint {
    pub(crate) fn new(setting: &BrokerSetting) -> Result<Self, SettingError> {
        setting.check()?;
        let servers = setting.servers()?;
        let tls = servers.tls.then(|| tls_config(setting.ca_file.as_deref())).transpose();
        let tls = tls.map_err(|problem| setting.error("ca_file", problem))?;
        let login = if let (Some(username), Some(path)) = (&setting.username, &setting.password_file) {
            Login::Password {
                username: username.clone(),
                file: SecretFile::checked(setting, "password_file", path)?,
            }
        } else if let Some(path) = &setting.token_file {
            Login::Token(SecretFile::checked(setting, "token_file", path)?)
        } else if let Some(path) = &setting.credentials_file {
            Login::Credentials(SecretFile::checked(setting, "credentials_file", path)?)
        } else {
            Login::Anonymous
        };
        Ok(Self {
            servers,
            tls,
            login,
            destination: setting.destination()?.to_owned(),
        })
    }
}

fn tls_config(ca_file: Option<&Path>) -> Result<Arc<ClientConfig>, String> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    if let Some(file) = ca_file {
        let path = file.display();
        let pem = std::fs::read(file).map_err(|error| format!("cannot read {path}: {error}"))?;
        let (added, _) = roots.add_parsable_certificates(CertificateDer::pem_slice_iter(&pem).flatten());
        if added == 0 {
            return Err(format!(
                "{path} has no certificate: name a PEM file with the authority of the broker's certificate"
            ));
        }
    } else if roots.is_empty() {
        return Err("the system has no certificate authorities: install ca-certificates, or set ca_file".to_owned());
    }
    rotunda_tls::https_client::install_crypto_provider();
    let config = ClientConfig::builder().with_root_certificates(roots);
    Ok(Arc::new(config.with_no_client_auth()))
}

/// Describes a failed connection, with the remedy if the broker's certificate is the reason.
pub(crate) fn connect_error(error: &dyn std::fmt::Display) -> String {
    // The clients keep only the text of rustls's error.
    let text = error.to_string();
    if text.contains("UnknownIssuer") {
        "the broker's certificate is signed by an unknown authority: set ca_file".to_owned()
    } else {
        format!("cannot connect: {text}")
    }
}
