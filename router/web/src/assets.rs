//! The files of `static/`, embedded in the program. They are served below one hash of all of them, so that browsers can
//! keep them permanently and modules can import each other by relative paths.

use std::collections::BTreeMap;
use std::sync::{LazyLock, OnceLock};

use bytes::Bytes;
use http::header::CONTENT_ENCODING;
use xxhash_rust::xxh3::Xxh3;

use crate::response::{self, Caching, Response, ResponseExt as _};

#[derive(rust_embed::Embed)]
#[folder = "static"]
struct Embedded;

/// The content type of each extension that is served as an asset. Pages are not, because they need a policy.
const CONTENT_TYPES: [(&str, &str); 4] = [
    (".css", "text/css; charset=utf-8"),
    (".js", JAVASCRIPT),
    (".png", "image/png"),
    (".svg", "image/svg+xml"),
];

pub(crate) const JAVASCRIPT: &str = "text/javascript; charset=utf-8";

struct Asset {
    content_type: &'static str,
    plain: Bytes,
    /// Compressed at the first request.
    compressed: OnceLock<Option<Bytes>>,
}

struct Assets {
    /// `/assets/HASH`.
    prefix: String,
    by_path: BTreeMap<String, Asset>,
}

static ASSETS: LazyLock<Assets> = LazyLock::new(|| {
    let files: BTreeMap<String, Bytes> = Embedded::iter()
        .filter_map(|path| Some((path.to_string(), file(&path)?)))
        .collect();
    let mut hash = Xxh3::new();
    let mut by_path = BTreeMap::new();
    for (path, plain) in files {
        hash.update(path.as_bytes());
        hash.update(&plain);
        if let Some((_, content_type)) = CONTENT_TYPES.iter().find(|(extension, _)| path.ends_with(extension)) {
            let compressed = OnceLock::new();
            let asset = Asset {
                content_type,
                plain,
                compressed,
            };
            by_path.insert(path, asset);
        }
    }
    let prefix = format!("/assets/{:012x}", hash.digest() >> 16);
    Assets { prefix, by_path }
});

/// The content of a file below `static/`.
pub(crate) fn file(path: &str) -> Option<Bytes> {
    Embedded::get(path).map(|file| Bytes::from_owner(file.data))
}

/// The beginning of the addresses of all assets, without a slash at its end.
pub(crate) fn prefix() -> &'static str {
    &ASSETS.prefix
}

/// The paths of all assets below `static/`.
pub(crate) fn paths() -> impl Iterator<Item = &'static str> {
    ASSETS.by_path.keys().map(String::as_str)
}

/// An asset below a hash. During a rolling upgrade the hash may be that of another release. The response then has this
/// release's file and must not be cached, or a CDN would keep it under the other release's address.
pub(crate) fn by_hash(hash: &str, path: &str, accepts_gzip: bool) -> Response {
    let is_ours = prefix().strip_prefix("/assets/") == Some(hash);
    let caching = if is_ours { Caching::Permanently } else { Caching::Never };
    respond(path, caching, accepts_gzip)
}

/// An asset whose address cannot change: other sites link to it, or it is a service worker.
pub(crate) fn at_fixed_address(path: &str, accepts_gzip: bool) -> Response {
    respond(path, Caching::Minute, accepts_gzip)
}

fn respond(path: &str, caching: Caching, accepts_gzip: bool) -> Response {
    let Some(asset) = ASSETS.by_path.get(path) else {
        return response::no_such_file();
    };
    let compressed = accepts_gzip.then(|| asset.compressed.get_or_init(|| response::compress_file(&asset.plain)));
    match compressed {
        Some(Some(body)) => response::ok(asset.content_type, caching, body.clone()).with(CONTENT_ENCODING, "gzip"),
        _ => response::ok(asset.content_type, caching, asset.plain.clone()),
    }
}
