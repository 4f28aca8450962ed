//! Lists of objects, newest first, page by page: <https://docs.stripe.com/api/pagination>.

use std::collections::BTreeMap;
use std::ops::Bound;

use serde_json::{Value, json};

use crate::Millis;
use crate::error::ApiError;
use crate::parameters::Parameters;

/// Rows per page if the request has no `limit`, and the highest `limit`.
const DEFAULT: usize = 10;
const LONGEST: u64 = 100;

/// A list that fits one page.
pub(crate) fn whole(url: &str, data: Vec<Value>) -> Value {
    json!({ "object": "list", "url": url, "has_more": false, "data": data })
}

/// One page of the rows that pass `filter`, selected by the parameters `limit`, `starting_after` and `created`.
pub(crate) fn page<T>(
    url: &str,
    parameters: &mut Parameters,
    table: &BTreeMap<String, T>,
    created: impl Fn(&T) -> Millis,
    filter: impl Fn(&T) -> bool,
    render: impl Fn(&T) -> Value,
) -> Result<Value, ApiError> {
    let limit = parameters.number("limit")?;
    if limit.is_some_and(|limit| limit == 0 || limit > LONGEST) {
        let message = format!("The limit must be between 1 and {LONGEST}.");
        return Err(ApiError::invalid(message).param("limit"));
    }
    let limit = limit.map_or(DEFAULT, |limit| usize::try_from(limit).unwrap_or(DEFAULT));
    let after = parameters.text("starting_after")?;
    let mut bound = |name: &str| parameters.number(&format!("created[{name}]"));
    let (above, from, below, to) = (bound("gt")?, bound("gte")?, bound("lt")?, bound("lte")?);
    parameters.finish()?;
    let is_in_time = |row: &T| {
        let at = created(row) / 1000;
        above.is_none_or(|bound| at > bound)
            && from.is_none_or(|bound| at >= bound)
            && below.is_none_or(|bound| at < bound)
            && to.is_none_or(|bound| at <= bound)
    };
    if let Some(after) = &after
        && !table.contains_key(after)
    {
        return Err(ApiError::missing("object", after, "starting_after"));
    }
    let end = after.map_or(Bound::Unbounded, Bound::Excluded);
    let mut found = table
        .range((Bound::Unbounded, end))
        .rev()
        .map(|(_, row)| row)
        .filter(|row| is_in_time(row) && filter(row));
    let data: Vec<Value> = found.by_ref().take(limit).map(render).collect();
    Ok(json!({ "object": "list", "url": url, "has_more": found.next().is_some(), "data": data }))
}
