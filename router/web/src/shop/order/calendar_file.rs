//! The download of an order's visits as a calendar file. Its entries replace those from mail, and the reverse.

use http::header::CONTENT_DISPOSITION;
use rotunda_languages::calendar::MEDIA_TYPE;

use super::api_path;
use crate::response::{self, Caching, ResponseExt as _};
use crate::shop::Outcome;
use crate::shop::visit::Visit;

pub(in crate::shop) async fn download(visit: &Visit<'_>) -> Outcome {
    let file = visit.api.get_file(&(api_path(visit)? + "/calendar.ics")).await?;
    let response = response::ok(MEDIA_TYPE, Caching::Never, file);
    Ok(response.with(CONTENT_DISPOSITION, "attachment; filename=\"visit.ics\""))
}
