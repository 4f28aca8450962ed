//! Checks and normalises the URLs of a catalogue: links, pictures, and the origins that may embed the shop.
//!
//! Pages put these into HTML attributes, CSS and Content Security Policies, so the accepted form is narrower than that
//! of browsers: a host is an ASCII name or an IPv4 address (a policy cannot name an IPv6 address), and there is no user
//! name. Each error is the `detail` of a problem.

use core::net::Ipv4Addr;
use std::fmt::{self, Write};

use crate::catalogue::bounds::MAX_URL;

/// Length of a host name (RFC 1035).
const MAX_HOST: usize = 253;

/// Length of a label, the part of a host name between two dots (RFC 1035).
const MAX_LABEL: usize = 63;

/// Scheme, host and port, in lower case and without a default port.
struct Origin {
    is_secure: bool,
    host: String,
    port: Option<u16>,
}

/// A link to a page: `http` or `https`.
pub(super) fn link(text: &str) -> Result<String, String> {
    let (origin, rest) = split(text, "https://museum.example/terms")?;
    join(&origin, rest)
}

/// The URL of an image. Browsers do not load `http` images into an `https` page, except from loopback hosts.
pub(super) fn picture(text: &str) -> Result<String, String> {
    let (origin, rest) = split(text, "https://museum.example/hall.jpg")?;
    if !origin.is_secure && !origin.is_loopback() {
        return Err("browsers do not load a picture over http; use an address that begins with https://".to_owned());
    }
    join(&origin, rest)
}

/// An origin as `scheme://host[:port]`. The host may begin with `*.`, which stands for all its subdomains.
pub(super) fn origin(text: &str) -> Result<String, String> {
    let (origin, rest) = split(text, "https://museum.example")?;
    if origin
        .host
        .strip_prefix("*.")
        .is_some_and(|domain| !domain.contains('.'))
    {
        return Err(format!(
            "{origin} would allow the sites of strangers; name your domain, as in https://*.museum.example"
        ));
    }
    if !matches!(rest, "" | "/") {
        return Err(format!("browsers allow whole sites, not single pages; write {origin}"));
    }
    Ok(origin.to_string())
}

/// Splits a URL into its origin and the rest. `example` is a valid value for the messages.
fn split<'a>(text: &'a str, example: &str) -> Result<(Origin, &'a str), String> {
    let text = text.trim();
    let length = text.chars().count();
    if length > MAX_URL {
        return Err(format!("has {length} characters; use an address of at most {MAX_URL}"));
    }
    let is_forbidden = |character: &char| {
        character.is_whitespace() || character.is_control() || matches!(character, '"' | '<' | '>' | '\\' | '`')
    };
    if let Some(character) = text.chars().find(is_forbidden) {
        let encoded = percent_encoded(character);
        return Err(format!(
            "contains {character:?}, which no address may have; remove it, or write {encoded} if it is part of a path"
        ));
    }
    let (is_secure, rest) = match text.split_once("://") {
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case("https") => (true, rest),
        Some((scheme, rest)) if scheme.eq_ignore_ascii_case("http") => (false, rest),
        _ => {
            return Err(format!(
                "{text:?} is not a web address; begin it with https://, as in {example}"
            ));
        }
    };
    let (authority, rest) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    if authority.contains('@') {
        return Err("contains a user name or password, which every visitor could read; remove it and the @".to_owned());
    }
    if !authority.is_ascii() {
        return Err(format!(
            "the host {authority:?} has characters outside of ASCII; write its Punycode form, which has xn-- in it"
        ));
    }
    let (host, port) = authority
        .split_once(':')
        .map_or((authority, None), |(host, port)| (host, Some(port)));
    if !is_host(host.strip_prefix("*.").unwrap_or(host)) {
        return Err(format!(
            "{authority:?} is not a host name; use letters, digits, hyphens and dots, as in {example}"
        ));
    }
    let port = port.map(parse_port).transpose()?;
    let origin = Origin {
        is_secure,
        host: host.to_ascii_lowercase(),
        port: port.filter(|port| *port != if is_secure { 443 } else { 80 }),
    };
    Ok((origin, rest))
}

fn is_host(host: &str) -> bool {
    let is_label = |label: &str| {
        (1..=MAX_LABEL).contains(&label.len()) && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    host.len() <= MAX_HOST && host.split('.').all(is_label)
}

fn parse_port(text: &str) -> Result<u16, String> {
    let port = text.parse().ok().filter(|port| *port > 0 && !text.starts_with('+'));
    port.ok_or_else(|| format!("{text:?} is not a port; use 1 to 65535, or remove it and the colon"))
}

/// The URL of one resource. Characters that could end a value in CSS or in a header are percent-encoded, as are those
/// outside of ASCII.
fn join(origin: &Origin, rest: &str) -> Result<String, String> {
    if origin.host.starts_with('*') {
        return Err("a * is only for `embed_origins`; name one host".to_owned());
    }
    let mut url = origin.to_string();
    if !rest.starts_with('/') {
        url.push('/');
    }
    for character in rest.chars() {
        if !character.is_ascii() || "'(),;{}|^".contains(character) {
            url.push_str(&percent_encoded(character));
        } else {
            url.push(character);
        }
    }
    if url.len() > MAX_URL {
        let length = url.len();
        return Err(format!(
            "has {length} characters when it is percent-encoded; use an address of at most {MAX_URL}"
        ));
    }
    Ok(url)
}

fn percent_encoded(character: char) -> String {
    let mut encoded = String::new();
    for byte in character.encode_utf8(&mut [0; 4]).bytes() {
        let _ = write!(encoded, "%{byte:02X}");
    }
    encoded
}

impl Origin {
    fn is_loopback(&self) -> bool {
        let is_name = self.host.rsplit('.').next() == Some("localhost");
        is_name || self.host.parse::<Ipv4Addr>().is_ok_and(|address| address.is_loopback())
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.is_secure { "https" } else { "http" };
        write!(f, "{scheme}://{}", self.host)?;
        self.port.map_or(Ok(()), |port| write!(f, ":{port}"))
    }
}
