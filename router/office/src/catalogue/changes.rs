//! Compares two versions of a venue in the format of a catalogue file, for the preview and for the audit log.
//!
//! Paths name products, units and goods by their ids, which mean something to a manager, instead of their positions.

use std::collections::BTreeSet;

use rotunda_booking::audit_log::MAX_ABOUT_EDIT;
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

/// Longest value in the audit log, in characters.
const MAX_SHOWN: usize = 60;

/// One changed field, or one added or removed product, unit, good or closed day.
#[derive(Debug, PartialEq, Serialize, ToSchema)]
#[schema(as = CatalogueChange)]
pub(crate) struct FieldChange {
    /// The place in the catalogue. Elements of lists are named by their ids. If the path is that of such a list, its
    /// order has changed, and the values are the ids.
    #[schema(example = "/products/general/units/adult/price")]
    path: String,
    /// The value before the edit; null if there was none. A closed day has `true`.
    before: Value,
    /// The value after the edit; null if there is none.
    after: Value,
}

/// All differences.
pub(super) fn between(before: &Value, after: &Value) -> Vec<FieldChange> {
    let mut changes = Vec::new();
    compare(String::new(), before, after, &mut changes);
    changes
}

fn compare(path: String, before: &Value, after: &Value, changes: &mut Vec<FieldChange>) {
    if before == after {
        return;
    }
    let (before, after) = match (before, after) {
        (Value::Object(one), Value::Object(other)) => {
            for name in one.keys().chain(other.keys()).collect::<BTreeSet<_>>() {
                compare(format!("{path}/{name}"), &before[name], &after[name], changes);
            }
            return;
        }
        (Value::Array(one), Value::Array(other)) if path == "/closed" => {
            let days = one.iter().chain(other).filter_map(Value::as_str);
            for day in days.collect::<BTreeSet<_>>() {
                let [before, after] = [one, other].map(|days| days.iter().any(|known| known == day).then_some(true));
                compare(format!("{path}/{day}"), &before.into(), &after.into(), changes);
            }
            return;
        }
        (Value::Array(one), Value::Array(other)) if one.iter().chain(other).all(|element| id(element).is_some()) => {
            let added = other.iter().filter_map(id).filter(|id| with_id(one, id).is_null());
            for id in one.iter().filter_map(id).chain(added) {
                compare(format!("{path}/{id}"), with_id(one, id), with_id(other, id), changes);
            }
            let [before, after] = [(one, other), (other, one)].map(|(list, other)| {
                let kept = list.iter().filter_map(id).filter(|id| !with_id(other, id).is_null());
                kept.collect::<Value>()
            });
            if before == after {
                return;
            }
            (before, after)
        }
        _ => (before.clone(), after.clone()),
    };
    changes.push(FieldChange { path, before, after });
}

fn id(element: &Value) -> Option<&str> {
    element["id"].as_str()
}

fn with_id<'a>(list: &'a [Value], wanted: &str) -> &'a Value {
    let found = list.iter().find(|element| id(element) == Some(wanted));
    found.unwrap_or(&Value::Null)
}

/// Replaces the positions in a JSON pointer by ids, where the elements have one.
pub(super) fn with_ids(document: &Value, pointer: &str) -> String {
    let (mut path, mut at) = (String::new(), document);
    for segment in pointer.split('/').skip(1) {
        let index = segment.parse::<usize>().ok().filter(|_| at.is_array());
        at = index.map_or(&at[segment], |index| &at[index]);
        path.push('/');
        path.push_str(index.and(id(at)).unwrap_or(segment));
    }
    path
}

/// The changes in one line, for the audit log. Those that do not fit are counted.
pub(super) fn summary(changes: &[FieldChange]) -> String {
    let mut summary = String::new();
    for (done, FieldChange { path, before, after }) in changes.iter().enumerate() {
        let change = match (before, after) {
            (Value::Null, Value::Object(_) | Value::Bool(true)) => "added".to_owned(),
            (Value::Object(_) | Value::Bool(true), Value::Null) => "removed".to_owned(),
            _ => format!("{} -> {}", shown(before), shown(after)),
        };
        let separator = if done == 0 { "" } else { "; " };
        let text = format!("{separator}{}: {change}", path.trim_start_matches('/'));
        let rest = format!("{separator}and {} more", changes.len() - done);
        // Leaves room for the next round's `rest`, which is no longer than this one with a separator.
        if summary.len() + text.len() + rest.len() + 2 > MAX_ABOUT_EDIT {
            return summary + &rest;
        }
        summary.push_str(&text);
    }
    summary
}

fn shown(value: &Value) -> String {
    let text = value.to_string();
    match text.char_indices().nth(MAX_SHOWN) {
        _ if value.is_null() => "none".to_owned(),
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn changes_name_elements_by_their_ids() {
        let before = json!({
            "closed": ["2027-01-01"],
            "products": [{ "id": "a", "price": 1 }, { "id": "b" }, { "id": "c" }],
        });
        let after = json!({
            "closed": ["2027-01-02"],
            "name": "New",
            "products": [{ "id": "c" }, { "id": "d" }, { "id": "a", "price": 2 }],
        });
        assert_eq!(
            summary(&between(&before, &after)),
            "closed/2027-01-01: removed; closed/2027-01-02: added; name: none -> \"New\"; products/a/price: 1 -> 2; \
             products/b: removed; products/d: added; products: [\"a\",\"c\"] -> [\"c\",\"a\"]"
        );
        assert_eq!(with_ids(&after, "/products/2/price"), "/products/a/price");
    }

    #[test]
    fn long_summary_counts_what_it_leaves_out() {
        let fields = |text: &str| (0..100).map(|n| (format!("f{n}"), text.repeat(200))).collect::<Value>();
        let summary = summary(&between(&fields("ä"), &fields("ö")));
        assert!(
            summary.len() <= MAX_ABOUT_EDIT && summary.ends_with("; and 97 more"),
            "{summary}"
        );
    }
}
