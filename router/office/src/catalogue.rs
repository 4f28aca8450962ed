//! Reads a venue's catalogue in the format of a catalogue file, and edits it piece by piece.
//!
//! An edit writes the stored definition as a file would have it (`describe`), changes that document (`part`), and
//! validates the result exactly as an import does (`check`). The shard then replaces the definition, unless its revision
//! has changed in the meantime (`edit`). `changes` and `preview` say what the edit does.
//!
//! The cluster stores no file, only definitions. So an import replaces all edits of its venues; `export` returns a file
//! that has them.

mod across_venues;
mod changes;
mod check;
mod describe;
mod edit;
pub(crate) mod export;
mod import;
mod part;
mod preview;
mod regions;
mod texts;
mod warnings;

use axum::body::Bytes;
use axum::response::Response;
use http::header::ETAG;
use rotunda_booking::catalogue::{
    GoodDescription, ProductDescription, UnitDescription, VenueDefinition, VenueDescription,
};
use rotunda_booking::query::{Answer, Query};
use rotunda_front::call::{Call, PathParams, header_value, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_front::routes::Routes;
use rotunda_front::{access, body};
use rotunda_protocol::shard_map::VenueInfo;
use utoipa_axum::routes;

use self::edit::{Edited, edit};
use self::export::FileFormat;
use self::part::{Change, Part};
use self::regions::with_region;
use crate::staff_queries;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::IMPORT, routes!(import::import)) // PUT /v1/admin/network
        .route(access::EXPORT, routes!(export::network)) // GET /v1/admin/network
        .route(access::SEE_CATALOGUE, routes!(get)) // GET /v1/admin/venues/{venue}/catalogue
        .route(access::EDIT_CATALOGUE, routes!(patch_venue)) // PATCH /v1/admin/venues/{venue}/catalogue
        .route(access::EDIT_CATALOGUE, routes!(put_product)) // PUT .../catalogue/products/{product}
        .route(access::EDIT_CATALOGUE, routes!(patch_product)) // PATCH .../catalogue/products/{product}
        .route(access::EDIT_CATALOGUE, routes!(delete_product)) // DELETE .../catalogue/products/{product}
        .route(access::EDIT_CATALOGUE, routes!(put_unit)) // PUT .../catalogue/products/{product}/units/{unit}
        .route(access::EDIT_CATALOGUE, routes!(patch_unit)) // PATCH .../catalogue/products/{product}/units/{unit}
        .route(access::EDIT_CATALOGUE, routes!(delete_unit)) // DELETE .../catalogue/products/{product}/units/{unit}
        .route(access::EDIT_CATALOGUE, routes!(put_good)) // PUT .../catalogue/goods/{good}
        .route(access::EDIT_CATALOGUE, routes!(patch_good)) // PATCH .../catalogue/goods/{good}
        .route(access::EDIT_CATALOGUE, routes!(delete_good)) // DELETE .../catalogue/goods/{good}
        .route(access::EDIT_CATALOGUE, routes!(close_day)) // PUT .../catalogue/closed-days/{day}
        .route(access::EDIT_CATALOGUE, routes!(reopen_day)) // DELETE .../catalogue/closed-days/{day}
}

/// The revision and the definition of a venue's current catalogue, bypassing the router's cache.
pub(crate) async fn read(call: &Call, venue: &VenueInfo) -> Result<(u64, Box<VenueDefinition>), Problem> {
    let query = Query::Venue { venue: venue.number };
    match call.query(&query, venue.shard).await?.answer {
        Answer::Venue {
            revision, definition, ..
        } => Ok((revision, definition)),
        _ => Err(unknown_venue(&venue.slug, "{venue}")),
    }
}

fn with_etag(mut response: Response, revision: u64) -> Response {
    let tag = header_value(&["\"", &format!("{revision:016x}"), "\""]);
    response.headers_mut().insert(ETAG, tag);
    response
}

/// Get a venue's catalogue as a catalogue file has it.
///
/// The body is one element of the file's `venues`, with the network's defaults filled in. Send the `ETag` as `If-Match`
/// with an edit.
#[utoipa::path(
    get, path = "/v1/admin/venues/{venue}/catalogue", tag = "operator",
    params(
        ("format" = Option<String>, Query, pattern = "^(json|yaml)$", description = "`json` or `yaml`; default: `json`"),
    ),
    responses(
        (status = 200, content((VenueDescription = "application/json"), (String = "application/yaml")),
            headers(("ETag" = String, description = "Revision of the catalogue"))),
    ),
)]
pub(crate) async fn get(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let venue = staff_queries::venue(&call, &slug)?;
    let [format] = call.parameters(["format"])?;
    let format = FileFormat::of(format.as_deref())?;
    let (revision, definition) = read(&call, &venue).await?;
    let described = with_region(describe::venue(&definition)?, &venue.slug, &*call.shard_map()?);
    Ok(with_etag(format.response(&described)?, revision))
}

/// utoipa would document a parameter of the type `Bytes` as a body, also on the routes that have none.
type OptionalBody = Bytes;

/// Declares a route that edits a part of the catalogue.
macro_rules! edit {
    (
        $(#[$doc:meta])*
        $name:ident $method:ident $path:literal $([$($body:tt)*])?,
        ($($parameter:ident $text:literal $about:literal),*) => $part:expr, $change:expr
    ) => {
        $(#[$doc])*
        #[utoipa::path(
            $method, path = $path, tag = "operator", $(request_body($($body)*),)?
            params(
                $(($text = String, Path, description = $about),)*
                ("dry_run" = Option<bool>, Query, description = "`true` returns the preview and changes nothing"),
                ("If-Match" = Option<String>, Header, description = "`ETag` of the catalogue that was edited. If another one is in force, the response is 412"),
                ("Idempotency-Key" = Option<String>, Header, description = "Optional. A retry with the same key is not applied again"),
            ),
            responses(
                (status = 200, body = Edited, headers(("ETag" = String, description = "Revision of the catalogue"))),
            ),
        )]
        pub(crate) async fn $name(
            call: Call,
            PathParams(ids): PathParams<Vec<String>>,
            bytes: OptionalBody,
        ) -> Result<Response, Problem> {
            let mut ids = ids.into_iter();
            let venue = staff_queries::venue(&call, &ids.next().unwrap_or_default())?;
            $(let $parameter = ids.next().unwrap_or_default();)*
            let change: fn(&Call, &[u8]) -> Result<Change, Problem> = $change;
            let (part, change) = ($part, change(&call, &bytes)?);
            // Boxed, so that the routes share one copy of the future's code.
            Box::pin(edit(&call, &venue, &part, &change)).await
        }
    };
}

fn put(call: &Call, bytes: &[u8]) -> Result<Change, Problem> {
    body::read(&call.headers, bytes).map(Change::Put)
}

fn patch(call: &Call, bytes: &[u8]) -> Result<Change, Problem> {
    body::read(&call.headers, bytes).map(Change::Patch)
}

edit! {
    /// Edit a venue's catalogue.
    ///
    /// The body is a JSON merge patch (RFC 7396): `null` removes a field, and an array replaces the whole array. The
    /// result is validated like an import. Only operators may change `currency`, `time_zone`, `payment`,
    /// `embed_origins` and `seller`. An edit cancels no booking and changes no price that was paid or is held.
    patch_venue patch "/v1/admin/venues/{venue}/catalogue" [content((Object = "application/merge-patch+json"), (Object = "application/json"))],
    () => Part::Venue, patch
}

edit! {
    /// Add or replace a product.
    put_product put "/v1/admin/venues/{venue}/catalogue/products/{product}" [content = ProductDescription],
    (product "product" "Product id") => Part::Product(product), put
}

edit! {
    /// Edit a product with a JSON merge patch.
    patch_product patch "/v1/admin/venues/{venue}/catalogue/products/{product}" [content((Object = "application/merge-patch+json"), (Object = "application/json"))],
    (product "product" "Product id") => Part::Product(product), patch
}

edit! {
    /// Remove a product. Its bookings stay, until `POST /v1/admin/venues/{venue}/cancellations` cancels them.
    delete_product delete "/v1/admin/venues/{venue}/catalogue/products/{product}",
    (product "product" "Product id") => Part::Product(product), |_, _| Ok(Change::Delete)
}

edit! {
    /// Add or replace a ticket type.
    put_unit put "/v1/admin/venues/{venue}/catalogue/products/{product}/units/{unit}" [content = UnitDescription],
    (product "product" "Product id", unit "unit" "Unit id") => Part::Unit { product, unit }, put
}

edit! {
    /// Edit a ticket type with a JSON merge patch, for example its price.
    patch_unit patch "/v1/admin/venues/{venue}/catalogue/products/{product}/units/{unit}" [content((Object = "application/merge-patch+json"), (Object = "application/json"))],
    (product "product" "Product id", unit "unit" "Unit id") => Part::Unit { product, unit }, patch
}

edit! {
    /// Remove a ticket type. Its tickets stay valid.
    delete_unit delete "/v1/admin/venues/{venue}/catalogue/products/{product}/units/{unit}",
    (product "product" "Product id", unit "unit" "Unit id") => Part::Unit { product, unit }, |_, _| Ok(Change::Delete)
}

edit! {
    /// Add or replace a good.
    put_good put "/v1/admin/venues/{venue}/catalogue/goods/{good}" [content = GoodDescription],
    (good "good" "Good id") => Part::Good(good), put
}

edit! {
    /// Edit a good with a JSON merge patch.
    patch_good patch "/v1/admin/venues/{venue}/catalogue/goods/{good}" [content((Object = "application/merge-patch+json"), (Object = "application/json"))],
    (good "good" "Good id") => Part::Good(good), patch
}

edit! {
    /// Remove a good.
    delete_good delete "/v1/admin/venues/{venue}/catalogue/goods/{good}",
    (good "good" "Good id") => Part::Good(good), |_, _| Ok(Change::Delete)
}

edit! {
    /// Close a day.
    ///
    /// Sales stop, and holds can no longer be confirmed. Tickets stay valid until
    /// `POST /v1/admin/venues/{venue}/cancellations` cancels and refunds them.
    close_day put "/v1/admin/venues/{venue}/catalogue/closed-days/{day}",
    (day "day" "Service day, for example `2027-01-15`") => Part::closed_day(&day)?, |_, _| Ok(Change::Put(Default::default()))
}

edit! {
    /// Open a closed day again.
    reopen_day delete "/v1/admin/venues/{venue}/catalogue/closed-days/{day}",
    (day "day" "Service day, for example `2027-01-15`") => Part::closed_day(&day)?, |_, _| Ok(Change::Delete)
}
