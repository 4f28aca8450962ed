//! Builds responses: content types, caching, the headers that protect a page, and compression.

use std::cell::RefCell;
use std::io::Write as _;

use bytes::Bytes;
use flate2::write::{DeflateEncoder, GzEncoder};
use flate2::{Compression, Crc};
use http::header::{
    CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE, LOCATION, REFERRER_POLICY, VARY,
    X_CONTENT_TYPE_OPTIONS,
};
use http::{HeaderName, HeaderValue, StatusCode};

pub(crate) type Response = http::Response<Bytes>;

pub(crate) const HTML: &str = "text/html; charset=utf-8";

/// Smaller bodies are not compressed.
const MIN_COMPRESSED_BYTES: usize = 256;

/// A gzip header without file name, time and operating system (RFC 1952, 2.3).
const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];

/// Who may keep a response, and for how long.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Caching {
    /// Nobody, and search engines do not list it.
    Never,
    /// Everybody, but each use needs a new request.
    Revalidate,
    /// Everybody, for two seconds: the page shows free places.
    Briefly,
    /// Everybody, for a minute.
    Minute,
    /// Everybody, permanently: the address changes with the content.
    Permanently,
}

impl Caching {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Never => "no-store",
            Self::Revalidate => "no-cache",
            Self::Briefly => "public, max-age=2",
            Self::Minute => "public, max-age=60",
            Self::Permanently => "public, max-age=31536000, immutable",
        }
    }
}

/// A response with status 200.
pub(crate) fn ok(content_type: &'static str, caching: Caching, body: impl Into<Bytes>) -> Response {
    let mut response = Response::new(body.into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static(caching.as_str()));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // The address of an order is the right to it, so other sites must not learn it.
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("same-origin"));
    if caching == Caching::Never {
        headers.insert("x-robots-tag", HeaderValue::from_static("noindex"));
    } else {
        headers.insert(VARY, HeaderValue::from_static("accept-encoding"));
    }
    response
}

/// A redirect that is never cached.
pub(crate) fn redirect(status: StatusCode, location: &str) -> Response {
    ok(HTML, Caching::Never, "")
        .with_status(status)
        .with(LOCATION, location)
}

/// The response for a file that does not exist.
pub(crate) fn no_such_file() -> Response {
    ok("text/plain; charset=utf-8", Caching::Never, "There is no such file.\n").with_status(StatusCode::NOT_FOUND)
}

/// Changes of a response that can be chained.
pub(crate) trait ResponseExt {
    fn with_status(self, status: StatusCode) -> Self;
    /// Sets a header, unless the value has characters that a header cannot contain.
    fn with(self, name: HeaderName, value: &str) -> Self;
    /// Sets the Content-Security-Policy: nothing is allowed but `allowed`.
    fn with_policy(self, allowed: &str) -> Self;
}

impl ResponseExt for Response {
    fn with_status(mut self, status: StatusCode) -> Self {
        *self.status_mut() = status;
        self
    }

    fn with(mut self, name: HeaderName, value: &str) -> Self {
        if let Ok(value) = HeaderValue::try_from(value) {
            self.headers_mut().insert(name, value);
        }
        self
    }

    fn with_policy(mut self, allowed: &str) -> Self {
        let policy = HeaderValue::try_from(format!("default-src 'none'; base-uri 'none'; {allowed}"));
        let policy = policy.unwrap_or(HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'"));
        self.headers_mut().insert(CONTENT_SECURITY_POLICY, policy);
        self
    }
}

/// How hard a page is compressed.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Effort {
    /// Much faster, and somewhat larger.
    Quick,
    Normal,
}

/// Compresses the body of a page. `effort` is `None` if the client does not accept gzip.
pub(crate) fn compress(response: Response, effort: Option<Effort>) -> Response {
    thread_local! {
        // One for each effort. They are reused, because a new compressor allocates and clears 300 KB.
        static COMPRESSORS: RefCell<[DeflateEncoder<Vec<u8>>; 2]> =
            RefCell::new([1, 4].map(|level| DeflateEncoder::new(Vec::new(), Compression::new(level))));
    }
    let plain = response.body();
    let Some(effort) = effort.filter(|_| plain.len() >= MIN_COMPRESSED_BYTES) else {
        return response;
    };
    let deflated = COMPRESSORS.with_borrow_mut(|compressors| {
        let compressor = &mut compressors[effort as usize];
        compressor.get_mut().extend_from_slice(&GZIP_HEADER);
        compressor.write_all(plain)?;
        compressor.reset(Vec::new())
    });
    // Writing to a vector cannot fail.
    let Ok(mut body) = deflated else { return response };
    let mut crc = Crc::new();
    crc.update(plain);
    body.extend_from_slice(&crc.sum().to_le_bytes());
    body.extend_from_slice(&crc.amount().to_le_bytes());
    response.map(|_| body.into()).with(CONTENT_ENCODING, "gzip")
}

/// Compresses a static file as well as gzip can; `None` if that saves nothing.
pub(crate) fn compress_file(plain: &[u8]) -> Option<Bytes> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(plain).ok()?;
    let compressed = encoder.finish().ok()?;
    (compressed.len() < plain.len()).then(|| compressed.into())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use std::io::Read as _;

    use super::*;

    #[test]
    fn reused_compressor_writes_whole_gzip_streams() {
        for text in ["first page ".repeat(9_000), "second page ".repeat(40)] {
            let response = compress(ok(HTML, Caching::Never, text.clone()), Some(Effort::Quick));
            let mut read = String::new();
            let mut decoder = flate2::read::GzDecoder::new(&response.body()[..]);
            decoder.read_to_string(&mut read).unwrap();
            assert_eq!(read, text);
        }
    }
}
