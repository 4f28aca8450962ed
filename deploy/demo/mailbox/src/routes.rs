//! The HTTP routes of the mailbox, and the headers that keep a mail from doing anything in the reader's browser.
//!
//! | path | returns |
//! |---|---|
//! | `/` | the list |
//! | `/mails/ID`, with `/text` or `/source` | the page of a mail |
//! | `/mails/ID/html`, `/raw`, `/attachments/N` | its HTML for the frame; the mail as a file; an attachment |
//! | `/api/mails?after=ID&to=ADDRESS` | JSON: `mails`, oldest first, and `oldest`, the lowest id that is still kept |
//! | `/api/mails/ID` | JSON: a mail with `headers`, `text`, `html` and `attachments` |

use std::fmt::Write as _;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use axum::extract::{Path, Query, Request, State};
use axum::http::header::{
    CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, REFERRER_POLICY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::uri::Authority;
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};

use crate::content::{Attachment, Content, Summary};
use crate::pages::{self, View};
use crate::store::Store;

/// What a mail's HTML may do: open links in a new tab. It keeps its origin, so that `page.js` can measure its height;
/// without `allow-scripts` the mail cannot use that origin.
pub(crate) const SANDBOX: &str = "allow-same-origin allow-popups allow-popups-to-escape-sandbox";

/// The policy of a mail's HTML: its own styles and images, and nothing from other servers.
const MAIL_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src 'self' data:; base-uri 'none'; \
                           form-action 'none'; frame-ancestors 'self'";

/// The policy of attachments, in case a browser shows one as a page.
const FILE_POLICY: &str = "default-src 'none'; sandbox";

/// The policy of the mailbox's own pages.
const PAGE_POLICY: &str = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/// Attachments of these types are served as what they claim to be. They cannot contain scripts, as SVG can.
const HARMLESS_TYPES: [&str; 5] = ["image/png", "image/jpeg", "image/gif", "image/webp", "text/calendar"];

/// Path, media type and content of the pages' files.
const ASSETS: [(&str, &str, &str); 3] = [
    ("/page.css", "text/css; charset=utf-8", include_str!("../page/page.css")),
    (
        "/page.js",
        "text/javascript; charset=utf-8",
        include_str!("../page/page.js"),
    ),
    ("/icon.svg", "image/svg+xml", include_str!("../page/icon.svg")),
];

/// What the routes share.
pub(crate) struct Site {
    pub(crate) store: Arc<Store>,
    pub(crate) smtp: SocketAddr,
    pub(crate) shop: Option<String>,
}

type Shared = State<Arc<Site>>;

pub(crate) fn routes(site: Site) -> Router {
    let view = |view| get(move |site, id| mail_page(site, id, view));
    let mut router = Router::new()
        .route("/", get(list_page))
        .route("/mails/{id}", view(View::Best))
        .route("/mails/{id}/text", view(View::Text))
        .route("/mails/{id}/source", view(View::Source))
        .route("/mails/{id}/html", get(mail_html))
        .route("/mails/{id}/raw", get(raw_mail))
        .route("/mails/{id}/attachments/{index}", get(attachment))
        .route("/api/mails", get(list_json))
        .route("/api/mails/{id}", get(mail_json));
    for (path, media_type, content) in ASSETS {
        router = router.route(path, get(async move || ([(CONTENT_TYPE, media_type)], content)));
    }
    router
        // Browsers request this for a mail's HTML outside its frame.
        .route("/favicon.ico", get(async || StatusCode::NO_CONTENT))
        .fallback(async |State(site): Shared| not_found(&site))
        .layer(from_fn(guard))
        .with_state(Arc::new(site))
}

/// Refuses foreign host names, and adds the headers that all responses have.
///
/// A web page can let its own name resolve to 127.0.0.1, and then read this port as its own origin (DNS rebinding).
/// Mails contain links that open orders, so the mailbox answers only under names that no stranger can register.
async fn guard(request: Request, next: Next) -> Response {
    // Every browser sends the header.
    let mut response = if request.headers().get(HOST).is_none_or(is_own_host) {
        next.run(request).await
    } else {
        let text = "The mailbox does not answer under this host name, which a foreign web page could use. Open it by \
                    its IP address, or as localhost.\n";
        (StatusCode::MISDIRECTED_REQUEST, text).into_response()
    };
    for (name, value) in [
        (CONTENT_SECURITY_POLICY, PAGE_POLICY),
        // Another mailbox on the same port has other mails under the same ids.
        (CACHE_CONTROL, "no-store"),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (REFERRER_POLICY, "no-referrer"),
    ] {
        response
            .headers_mut()
            .entry(name)
            .or_insert(HeaderValue::from_static(value));
    }
    response
}

fn is_own_host(header: &HeaderValue) -> bool {
    Authority::try_from(header.as_bytes()).is_ok_and(|authority| {
        let name = authority.host().trim_matches(['[', ']']).to_ascii_lowercase();
        name.parse::<IpAddr>().is_ok() || name.trim_end_matches('.').rsplit('.').next() == Some("localhost")
    })
}

async fn list_page(State(site): Shared) -> Html<String> {
    let mails: Vec<_> = site.store.after(0).iter().map(|mail| Summary::of(mail)).collect();
    Html(pages::list(&site, &mails).into_string())
}

async fn mail_page(State(site): Shared, Path(id): Path<u64>, view: View) -> Response {
    match site.store.get(id) {
        Some(mail) => Html(pages::mail(&site, &mail, view).into_string()).into_response(),
        None => not_found(&site),
    }
}

async fn mail_html(State(site): Shared, Path(id): Path<u64>) -> Response {
    // The header repeats the frame's sandbox, for a reader who opens this address directly.
    let policy = format!("{MAIL_POLICY}; sandbox {SANDBOX}");
    match site.store.get(id).and_then(|mail| Content::of(&mail).framed_html()) {
        Some(html) => ([(CONTENT_SECURITY_POLICY, policy)], Html(html)).into_response(),
        None => not_found(&site),
    }
}

async fn raw_mail(State(site): Shared, Path(id): Path<u64>) -> Response {
    match site.store.get(id) {
        Some(mail) => download(&format!("mail-{id}.eml"), "message/rfc822", mail.raw.clone()),
        None => not_found(&site),
    }
}

async fn attachment(State(site): Shared, Path((id, index)): Path<(u64, u32)>) -> Response {
    let Some((file, bytes)) = site.store.get(id).and_then(|mail| Attachment::read(&mail, index)) else {
        return not_found(&site);
    };
    let media_type = HARMLESS_TYPES.into_iter().find(|known| *known == file.media_type);
    download(&file.name, media_type.unwrap_or("application/octet-stream"), bytes)
}

/// A file that a browser saves. An `img` element still shows it.
fn download(name: &str, media_type: &str, bytes: Vec<u8>) -> Response {
    let mut disposition = "attachment; filename*=UTF-8''".to_owned();
    for byte in name.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._".contains(&byte) {
            disposition.push(char::from(byte));
        } else {
            let _ = write!(disposition, "%{byte:02X}");
        }
    }
    let headers = [
        (CONTENT_TYPE, media_type),
        (CONTENT_DISPOSITION, &disposition),
        (CONTENT_SECURITY_POLICY, FILE_POLICY),
    ];
    (headers, bytes).into_response()
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Filter {
    #[serde(default)]
    after: u64,
    to: Option<String>,
}

#[derive(Serialize)]
struct List {
    mails: Vec<Summary>,
    oldest: u64,
}

async fn list_json(State(site): Shared, Query(filter): Query<Filter>) -> Json<List> {
    let mut mails = site.store.after(filter.after);
    if let Some(to) = &filter.to {
        // A query turns the `+` of `ana+museum@example.org` into a space.
        let to = to.replace(' ', "+");
        mails.retain(|mail| mail.recipients.iter().any(|address| address.eq_ignore_ascii_case(&to)));
    }
    Json(List {
        mails: mails.iter().map(|mail| Summary::of(mail)).collect(),
        oldest: site.store.oldest(),
    })
}

async fn mail_json(State(site): Shared, Path(id): Path<u64>) -> Response {
    match site.store.get(id) {
        Some(mail) => Json(Content::of(&mail)).into_response(),
        None => {
            let problem = serde_json::json!({ "error": "No such mail. /api/mails lists those that are kept." });
            (StatusCode::NOT_FOUND, Json(problem)).into_response()
        }
    }
}

fn not_found(site: &Site) -> Response {
    (StatusCode::NOT_FOUND, Html(pages::not_found(site).into_string())).into_response()
}
