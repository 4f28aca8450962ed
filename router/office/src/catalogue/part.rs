//! Applies the request of an edit to a venue in the format of a catalogue file. Nothing is validated here.

use rotunda_booking::catalogue::DatePattern;
use rotunda_booking::time::ServiceDay;
use rotunda_front::body::invalid_field;
use rotunda_front::problem::{Code, Problem};
use serde_json::{Map, Value};

/// The part of a catalogue that a route edits.
#[derive(Debug)]
pub(super) enum Part {
    Venue,
    Product(String),
    Unit { product: String, unit: String },
    Good(String),
    ClosedDay(ServiceDay),
}

/// What a request does to its part.
#[derive(Debug)]
pub(super) enum Change {
    Put(Map<String, Value>),
    Patch(Map<String, Value>),
    Delete,
}

impl Part {
    /// Parses the path parameter `day`.
    pub(super) fn closed_day(text: &str) -> Result<Self, Problem> {
        text.parse().map(Self::ClosedDay).map_err(|error| {
            Problem::new(Code::InvalidParameter, format!("This is not a day: {error}."))
                .issue("{day}", error.to_string())
        })
    }

    /// The part's path below the catalogue's.
    pub(super) fn path(&self) -> String {
        match self {
            Self::Venue => String::new(),
            Self::Product(product) => format!("/products/{product}"),
            Self::Unit { product, unit } => format!("/products/{product}/units/{unit}"),
            Self::Good(good) => format!("/goods/{good}"),
            Self::ClosedDay(day) => format!("/closed-days/{day}"),
        }
    }

    /// Changes `venue`. Returns the JSON pointer of the part that the request's body describes, if it has one.
    pub(super) fn apply(&self, change: &Change, venue: &mut Value) -> Result<Option<String>, Problem> {
        match self {
            Self::Venue => {
                if let Change::Patch(patch) = change {
                    let id = venue["id"].clone();
                    merge(venue, patch);
                    keep_id(venue, id)?;
                }
                Ok(Some(String::new()))
            }
            Self::Product(id) => apply_in_list(venue, "product", id, change),
            Self::Good(id) => apply_in_list(venue, "good", id, change),
            Self::Unit { product, unit } => {
                let products = &mut venue["products"];
                let index = position(products, product).ok_or_else(|| not_found("product", product))?;
                let pointer = apply_in_list(&mut products[index], "unit", unit, change)?;
                Ok(pointer.map(|pointer| format!("/products/{index}{pointer}")))
            }
            Self::ClosedDay(day) => {
                if let Some(days) = venue["closed"].as_array_mut() {
                    let text = day.to_string();
                    days.retain(|known| *known != text);
                    if matches!(change, Change::Put(_)) {
                        days.push(text.into());
                    } else {
                        must_not_stay_closed(days, *day)?;
                    }
                }
                Ok(None)
            }
        }
    }
}

/// Refuses to reopen a day that a span or a recurring date would keep closed.
fn must_not_stay_closed(closed: &[Value], day: ServiceDay) -> Result<(), Problem> {
    let mut patterns = closed
        .iter()
        .filter_map(|text| text.as_str()?.parse::<DatePattern>().ok());
    let Some(pattern) = patterns.find(|pattern| pattern.contains(day)) else {
        return Ok(());
    };
    let detail =
        format!("{day} is closed by `{pattern}`. Change that among the museum's closed days. Nothing was changed.");
    Err(Problem::new(Code::CatalogueConflict, detail))
}

/// Changes the element with this id in the list of products, units or goods of `parent`.
fn apply_in_list(parent: &mut Value, what: &str, id: &str, change: &Change) -> Result<Option<String>, Problem> {
    let field = format!("{what}s");
    let found = position(&parent[&field], id);
    let Some(list) = parent[&field].as_array_mut() else {
        return Err(not_found(what, id));
    };
    let index = match (change, found) {
        (Change::Put(fields), _) => {
            let index = found.unwrap_or(list.len());
            list.resize(list.len().max(index + 1), Value::Null);
            list[index] = Value::Object(fields.clone());
            index
        }
        (Change::Patch(patch), Some(index)) => {
            merge(&mut list[index], patch);
            index
        }
        (Change::Delete, Some(index)) => {
            list.remove(index);
            return Ok(None);
        }
        (_, None) => return Err(not_found(what, id)),
    };
    keep_id(&mut list[index], id.into())?;
    Ok(Some(format!("/{field}/{index}")))
}

fn position(list: &Value, id: &str) -> Option<usize> {
    list.as_array()?.iter().position(|element| element["id"] == id)
}

/// The path has the id, so the body may leave it out.
fn keep_id(object: &mut Value, id: Value) -> Result<(), Problem> {
    if !object["id"].is_null() && object["id"] != id {
        return Err(invalid_field(
            "/id",
            format!("an id cannot change; write {id}, or leave it out"),
        ));
    }
    object["id"] = id;
    Ok(())
}

fn not_found(what: &str, id: &str) -> Problem {
    let detail = format!("The catalogue has no {what} `{id}`. PUT adds one.");
    Problem::new(Code::NotFound, detail).issue(format!("{{{what}}}"), format!("no such {what}"))
}

/// Applies a JSON merge patch (RFC 7396). The JSON parser has limited its depth.
fn merge(target: &mut Value, patch: &Map<String, Value>) {
    if !target.is_object() {
        *target = Value::Object(Map::new());
    }
    let Value::Object(fields) = target else { return };
    for (name, value) in patch {
        match value {
            Value::Null => drop(fields.remove(name)),
            Value::Object(patch) => merge(fields.entry(name).or_insert(Value::Null), patch),
            value => drop(fields.insert(name.clone(), value.clone())),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn merge_patch_removes_merges_and_replaces() {
        let mut target = json!({ "a": { "b": 1, "c": 2 }, "list": [1, 2], "gone": 3, "text": "x" });
        let patch = json!({ "a": { "b": null, "d": 4 }, "list": [3], "gone": null, "text": { "e": 5, "f": null } });
        let Value::Object(patch) = patch else { unreachable!() };
        merge(&mut target, &patch);
        assert_eq!(
            target,
            json!({ "a": { "c": 2, "d": 4 }, "list": [3], "text": { "e": 5 } })
        );
    }
}
