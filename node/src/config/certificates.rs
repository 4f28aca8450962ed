//! Validates `[tls]`: the files must be usable, and the certificate must be this node's. Otherwise only the peers would
//! notice, after the start.

use rotunda_tls::files::{Files, TlsSettings};
use rotunda_tls::identity::{Identity, Role};
use rotunda_tls::mutual::MutualTls;
use rotunda_tls::reload::TlsMaterial as _;

use super::ConfigError;

/// Returns the validated files; `None` without TLS.
pub(super) fn check(settings: &TlsSettings, cluster: &str, node: u32) -> Result<Option<Files>, ConfigError> {
    let files = match settings.files() {
        Ok(None) => return Ok(None),
        Ok(Some(files)) => files,
        Err(incomplete) => return invalid(incomplete.setting, "tls".to_owned(), incomplete.to_string()),
    };
    let mutual = match MutualTls::read(&files) {
        Ok(mutual) => mutual,
        Err(problem) => return invalid(problem.setting, format!("tls.{}", problem.setting), problem.to_string()),
    };
    let expected = Identity::new(cluster, Role::Node(node));
    if *mutual.identity() != expected {
        let remedy = if mutual.identity().cluster == expected.cluster {
            format!("give it the one that `rotunda certs add node {node}` makes")
        } else {
            // The certificate names another cluster, which may still use the certificate authority (CA) that signed it.
            // So suggest creating a separate CA for this cluster, not replacing that one.
            format!(
                "each cluster has an authority of its own, which `rotunda certs init DIR --cluster {cluster} --nodes N` makes"
            )
        };
        let problem = format!(
            "{} is the certificate of {}, and this is {expected}: {remedy}{}",
            files.cert.display(),
            mutual.identity(),
            settings.environment_hint(),
        );
        return invalid("cert", "tls.cert".to_owned(), problem);
    }
    Ok(Some(files))
}

fn invalid<T>(setting: &str, key: String, problem: String) -> Result<T, ConfigError> {
    Err(ConfigError::Value {
        setting: match setting {
            "ca" => "tls-ca",
            "key" => "tls-key",
            _ => "tls-cert",
        },
        key,
        problem,
    })
}
