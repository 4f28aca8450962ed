//! Why an attempt got no response.

use std::io;

/// An attempt got no response. Managers read these texts, so they contain no resolved address, no part of the URL and
/// nothing that the other side has sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// An address of the host is neither public nor allowed. No connection was opened.
    #[error("not sent: the host has an address that is not public; use another URL, or ask the operator")]
    NotPublic,
    /// The URL has http, and an address of the host is not allowed. No connection was opened.
    #[error("not sent: this host needs https; change the URL")]
    PlainHttp,
    /// The id cannot be written in a header.
    #[error("not sent: the id of the event is not valid in a header")]
    InvalidId,
    /// The lookup failed, found no address, or took too long.
    #[error("the host name cannot be resolved; check the URL and the DNS records")]
    Dns,
    /// No address accepted a connection.
    #[error("cannot connect: {0}")]
    Connect(io::ErrorKind),
    /// The TLS handshake failed, for this reason.
    #[error("TLS handshake failed: {0}")]
    Tls(&'static str),
    /// The request was sent, and the time ran out.
    #[error("no response within 15 s; respond first, and do slow work afterwards")]
    Timeout,
    /// The connection ended before the response.
    #[error("the receiver closed the connection without a response")]
    Closed,
    /// The response cannot be parsed.
    #[error("the response is not valid HTTP/1.1, or its headers are too large")]
    InvalidResponse,
}
