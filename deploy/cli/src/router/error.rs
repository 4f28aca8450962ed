//! Errors of requests to a router, and the next step that a command suggests for each.

use reqwest::StatusCode;
use rotunda_tls::https_client::ServerCertificateError;
use serde::Deserialize;

use super::{HOW_TO_NAME_A_ROUTER, RouterClient};
use crate::failure::Failure;
use crate::http::error_chain;

/// Why a request failed.
#[derive(Debug)]
pub(crate) enum RouterError {
    /// There was no reply.
    Unreachable(String),
    /// The router's certificate could not be verified; no request was sent.
    Untrusted(ServerCertificateError),
    /// The router refused the request.
    Rejected(Box<Problem>),
    /// The reply could not be parsed.
    InvalidResponse(String),
}

/// The router's error body, `application/problem+json`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Problem {
    pub(crate) title: String,
    pub(crate) status: u16,
    pub(crate) detail: String,
    pub(crate) code: String,
    pub(crate) errors: Vec<InvalidField>,
}

/// An invalid field of the request.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct InvalidField {
    /// JSON pointer to the field.
    pub(crate) pointer: String,
    pub(crate) detail: String,
    /// The line in the file that was sent.
    pub(crate) line: Option<u64>,
}

pub(super) fn request_error(error: reqwest::Error) -> RouterError {
    match ServerCertificateError::find_in(&error) {
        Some(error) => RouterError::Untrusted(error),
        None => RouterError::Unreachable(error_chain(&error)),
    }
}

pub(super) fn problem_error(status: StatusCode, body: &[u8]) -> RouterError {
    let mut problem: Problem = serde_json::from_slice(body).unwrap_or_default();
    problem.status = status.as_u16();
    if problem.title.is_empty() {
        problem.title = status.canonical_reason().unwrap_or("refused").to_owned();
    }
    RouterError::Rejected(Box::new(problem))
}

impl RouterError {
    /// Whether the same request may succeed later.
    pub(crate) fn is_temporary(&self) -> bool {
        match self {
            RouterError::Unreachable(_) => true,
            RouterError::Rejected(problem) => matches!(problem.status, 429 | 502..=504),
            RouterError::Untrusted(_) | RouterError::InvalidResponse(_) => false,
        }
    }

    /// The code of a refusal; empty for other errors.
    pub(crate) fn code(&self) -> &str {
        match self {
            RouterError::Rejected(problem) => &problem.code,
            _ => "",
        }
    }

    /// Whether the router has refused this field of the request.
    pub(crate) fn is_about(&self, pointer: &str) -> bool {
        matches!(self, RouterError::Rejected(problem) if problem.errors.iter().any(|field| field.pointer == pointer))
    }

    /// Converts the error to the command's failure, with the next step.
    pub(crate) fn into_failure(self, router: &RouterClient, what: &str) -> Failure {
        match self {
            RouterError::Unreachable(detail) => {
                Failure::unreachable(format!("{what}: no answer from {}", router.base()))
                    .detail(detail)
                    .next(HOW_TO_NAME_A_ROUTER)
            }
            RouterError::Untrusted(error) => {
                let problem = format!("{what}: the certificate of {} is not trusted", router.base());
                Failure::failed(problem)
                    .detail(error.to_string())
                    .next(certificate_remedy(&error))
            }
            RouterError::InvalidResponse(detail) => {
                Failure::failed(format!("{what}: {} sent an invalid reply", router.base()))
                    .detail(detail)
                    .next("check that this is the public address of a Rotunda router, not its admin port")
            }
            RouterError::Rejected(problem) => problem.into_failure(what),
        }
    }
}

fn certificate_remedy(error: &ServerCertificateError) -> &'static str {
    match error {
        ServerCertificateError::UnknownIssuer => {
            "give the certificate of the authority that signed it, with --door-ca FILE or ROTUNDA_DOOR_CA"
        }
        ServerCertificateError::WrongName(_) => "use a name that the certificate contains: --router https://NAME:PORT",
        ServerCertificateError::Unusable(_) => {
            "check this machine's clock, and replace the router's certificate ([https] in its settings)"
        }
    }
}

impl Problem {
    fn into_failure(self, what: &str) -> Failure {
        let code = if self.code.is_empty() {
            String::new()
        } else {
            format!(" ({})", self.code)
        };
        let mut failure = Failure::failed(format!("{what}: {} {}{code}", self.status, self.title));
        // The summary of a single invalid field often repeats it.
        let is_repeated = matches!(&self.errors[..], [only] if self.detail.ends_with(&format!(": {}.", only.detail)));
        if !self.detail.is_empty() && !is_repeated {
            failure = failure.detail(self.detail);
        }
        for field in self.errors {
            let place = match (field.line, field.pointer.as_str()) {
                (None, pointer) => pointer.to_owned(),
                (Some(line), "") => format!("line {line}"),
                (Some(line), pointer) => format!("line {line}, {pointer}"),
            };
            failure = failure.detail(format!("{place}: {}", field.detail));
        }
        match self.status {
            404 if self.code == "unknown_node" => failure.next("rotunda status"),
            404 if self.code == "unknown_token" => failure.next("rotunda token list"),
            404 if self.code == "unknown_subscription" => failure.next("rotunda webhook list"),
            404 if self.code == "unknown_sink" => failure.next("rotunda sink list"),
            404 if self.code == "unknown_document" => failure.next("rotunda invoices list"),
            409 if self.code == "accounts_missing" => {
                failure.next("add these accounts to the catalogue, and import it")
            }
            404 if self.code == "unknown_template" => failure.next("rotunda mail template list"),
            503 if self.code == "contacts_unavailable" => {
                failure.next("give all routers and relays the same contact_keys_file: rotunda contacts new-key --help")
            }
            404 if self.code == "unknown_venue" => {
                failure.next("use the id of a venue in the catalogue; GET /v1/venues lists them")
            }
            401 | 403 => failure.next(
                "use a token with permission, for example the router's admin token: --token TOKEN, or ROTUNDA_TOKEN",
            ),
            404 => failure.next(
                "upgrade the router: it does not know this request; compare `rotunda --version` with the router's",
            ),
            422 | 400 => failure.next("correct the errors above and run the same command again; nothing was changed"),
            409 if self.code == "nodes_behind" => {
                failure.next("run rotunda cluster version, upgrade the outdated nodes, then run the same command again")
            }
            409 => {
                failure.next("correct the errors above and run the same command again; everything not listed is done")
            }
            429 | 502..=504 => failure.next("run the same command again in a moment; repeating it is safe"),
            _ => failure.next("rotunda status"),
        }
    }
}
