//! The URL of a receiver, parsed and normalised. [`crate::Policy`] decides whether webhooks may go there.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use http::{HeaderValue, Uri};
use rustls::pki_types::ServerName;
use url::{Host, ParseError, Position, Url};

/// Maximum length of a normalised URL, in bytes.
pub const MAX_URL: usize = 2_048;

/// Why a URL cannot get webhooks. No text quotes the URL, which may contain a password or a token.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UrlError {
    /// The URL has no scheme, or another one than https and http.
    #[error("the URL does not begin with https://; write it like https://example.org/webhooks")]
    Scheme,
    /// The URL cannot be parsed, for this reason.
    #[error("the URL is invalid ({0}); write it like https://example.org/webhooks")]
    Invalid(String),
    /// The URL is longer than [`MAX_URL`].
    #[error("the URL has more than {MAX_URL} bytes; use a shorter one")]
    TooLong,
    /// The URL has a user name or a password.
    #[error("the URL contains a user name or password; remove it, and let the receiver verify the signature instead")]
    Credentials,
    /// The URL has a fragment.
    #[error("the URL contains `#`, and nothing from there on would be sent; remove that part, or write `#` as %23")]
    Fragment,
    /// The host is neither public nor allowed.
    #[error(
        "the URL's host is not a public address; use a public one, or ask the operator to add it to `webhook_allow`"
    )]
    NotPublic,
    /// The URL has http, and its host is not allowed.
    #[error("webhooks need https; change the URL to https://, or ask the operator to add its host to `webhook_allow`")]
    PlainHttp,
}

/// The host of a URL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Destination {
    /// An address, in whichever notation.
    Address(IpAddr),
    /// `localhost` or a name below it. These mean loopback, whatever DNS says (RFC 6761).
    Localhost,
    /// Another name, in lower case and ASCII.
    Name(String),
}

/// The URL of a receiver. `Debug` leaves out the path and the query, which may contain a token.
#[derive(Clone, PartialEq, Eq)]
pub struct Endpoint {
    url: Url,
    pub(crate) destination: Destination,
    pub(crate) port: u16,
    /// The name that the certificate must have; `None` for http.
    pub(crate) server_name: Option<ServerName<'static>>,
    /// The header `Host`.
    pub(crate) authority: HeaderValue,
    /// The path and the query.
    pub(crate) target: Uri,
}

impl Endpoint {
    /// The normalised URL.
    #[must_use]
    pub fn as_str(&self) -> &str {
        self.url.as_str()
    }

    pub(crate) fn is_https(&self) -> bool {
        self.server_name.is_some()
    }
}

impl FromStr for Endpoint {
    type Err = UrlError;

    fn from_str(text: &str) -> Result<Self, UrlError> {
        let invalid = |reason: &str| UrlError::Invalid(reason.to_owned());
        let url = Url::parse(text.trim()).map_err(|error| match error {
            ParseError::RelativeUrlWithoutBase => UrlError::Scheme,
            error => UrlError::Invalid(error.to_string()),
        })?;
        if !matches!(url.scheme(), "https" | "http") {
            return Err(UrlError::Scheme);
        }
        if !url.username().is_empty() || url.password().is_some() {
            return Err(UrlError::Credentials);
        }
        if url.fragment().is_some() {
            return Err(UrlError::Fragment);
        }
        if url.as_str().len() > MAX_URL {
            return Err(UrlError::TooLong);
        }
        let port = url.port_or_known_default().filter(|port| *port != 0);
        let port = port.ok_or_else(|| invalid("invalid port number"))?;
        let by_address = |address: IpAddr| (Destination::Address(address), ServerName::from(address));
        let (destination, server_name) = match url.host().ok_or_else(|| invalid("empty host"))? {
            Host::Ipv4(address) => by_address(address.into()),
            Host::Ipv6(address) => by_address(address.into()),
            Host::Domain(name) => {
                let relative = name.strip_suffix('.').unwrap_or(name);
                let server_name = ServerName::try_from(relative.to_owned()).ok();
                let server_name = server_name.filter(|_| !relative.ends_with('.'));
                let destination = match relative.rsplit('.').next() {
                    Some("localhost") => Destination::Localhost,
                    _ => Destination::Name(name.to_owned()),
                };
                (destination, server_name.ok_or_else(|| invalid("invalid host name"))?)
            }
        };
        let authority = HeaderValue::from_str(&url[Position::BeforeHost..Position::AfterPort]);
        let target = url[Position::BeforePath..].parse();
        Ok(Self {
            destination,
            port,
            server_name: (url.scheme() == "https").then_some(server_name),
            authority: authority.map_err(|_| invalid("invalid host name"))?,
            target: target.map_err(|_| invalid("a character of the path or query must be percent-encoded"))?,
            url,
        })
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Endpoint({}/..)", &self.url[..Position::AfterPort])
    }
}
