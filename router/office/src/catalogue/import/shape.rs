//! Finds all unknown and missing fields of a catalogue file, and all values of the wrong type. It compares the file
//! with the schema of the OpenAPI document, so a new field needs nothing here. Each mistake is replaced by a
//! placeholder, so that validation can check the other values.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use rotunda_booking::catalogue::NetworkDescription;
use rotunda_booking::money::currency_digits;
use rotunda_front::body::pointer_segment;
use rotunda_front::problem::Issue;
use serde_json::{Map, Value, json};
use utoipa::{PartialSchema, ToSchema};

/// The search ends after this many mistakes, because placeholders would multiply the size of a hostile file.
pub(super) const MAX_ISSUES: usize = 200;

/// The fields that have amounts of money end with one of these.
const AMOUNTS: [&str; 5] = ["price", "prices", "amount", "fee", "suggested"];

/// The schemas of the file's parts, by the text that refers to them. The file's own has the empty text.
static SCHEMAS: LazyLock<BTreeMap<String, Value>> = LazyLock::new(|| {
    let mut parts = Vec::new();
    NetworkDescription::schemas(&mut parts);
    let parts = parts
        .into_iter()
        .map(|(name, schema)| (format!("#/components/schemas/{name}"), schema));
    let all = parts.chain([(String::new(), NetworkDescription::schema())]);
    all.map(|(name, schema)| (name, json!(schema))).collect()
});

/// A file without its mistakes of shape.
#[derive(Default)]
pub(super) struct Mended {
    /// `None` if there are too many mistakes.
    pub(super) file: Option<NetworkDescription>,
    pub(super) issues: Vec<Issue>,
    /// The pointers of the values that the file does not really have.
    pub(super) placeholders: Vec<String>,
    /// The currency of the venue or bundle that is being read.
    currency: String,
}

pub(super) fn mend(mut tree: Value) -> Mended {
    let mut mended = Mended::default();
    mended.value(&mut tree, &SCHEMAS[""], "", "the file");
    mended.file = serde_path_to_error::deserialize(tree).ok();
    mended
}

impl Mended {
    /// Checks the value at the pointer `at`, which belongs to `field`.
    fn value(&mut self, value: &mut Value, schema: &'static Value, at: &str, field: &str) {
        if self.issues.len() >= MAX_ISSUES {
            return;
        }
        let forms = forms(schema);
        let exact = forms.iter().find(|(kind, _)| has_type(value, kind));
        let Some((_, schema)) = exact.or_else(|| forms.iter().find(|(kind, _)| convert(value, kind))) else {
            let (detail, meant) = self.remedy(value, forms.first().map_or("", |form| form.0), field);
            self.issues.push(Issue::new(at, detail));
            self.placeholders.push(at.to_owned());
            *value = meant.unwrap_or_else(|| placeholder(schema));
            return;
        };
        match value {
            Value::Array(elements) => {
                for (index, element) in elements.iter_mut().enumerate() {
                    self.value(element, &schema["items"], &format!("{at}/{index}"), field);
                }
            }
            Value::Object(fields) if schema["properties"].is_object() => self.fields(fields, schema, at),
            Value::Object(entries) => {
                for (key, entry) in entries {
                    self.value(entry, &schema["additionalProperties"], &below(at, key), field);
                }
            }
            _ => {}
        }
    }

    fn fields(&mut self, fields: &mut Map<String, Value>, schema: &'static Value, at: &str) {
        let known = &schema["properties"];
        if let Some(Value::String(currency)) = fields.get("currency") {
            self.currency.clone_from(currency);
        }
        let unknown: Vec<String> = fields.keys().filter(|name| known[name].is_null()).cloned().collect();
        for name in unknown.iter().take(MAX_ISSUES) {
            let value = fields.remove(name).unwrap_or_default();
            let names = || known.as_object().into_iter().flat_map(Map::keys).map(String::as_str);
            let remedy = match similar(name, names().filter(|name| !fields.contains_key(*name))) {
                _ if value.is_null() && name.parse::<u64>().is_ok() => {
                    "a comma ends a number; write it without one".to_owned()
                }
                Some(meant) => {
                    fields.insert(meant.to_owned(), value);
                    format!("write `{meant}`")
                }
                None if value.is_null() => {
                    "a field needs a colon and a space; if this continues a text after a comma, put the text in quotes"
                        .to_owned()
                }
                None => format!(
                    "check its indentation, or use one of {}",
                    names().collect::<Vec<_>>().join(", ")
                ),
            };
            self.issues
                .push(Issue::new(below(at, name), format!("unknown field `{name}`; {remedy}")));
        }
        for (name, value) in fields.iter_mut() {
            self.value(value, &known[name], &below(at, name), name);
        }
        for name in required(schema) {
            fields.entry(name).or_insert_with(|| {
                self.issues
                    .push(Issue::new(at, format!("missing field `{name}`; add it")));
                self.placeholders.push(below(at, name));
                placeholder(&known[name])
            });
        }
    }

    /// Describes a value that should be of the type `kind`. Also returns what it probably means.
    fn remedy(&self, value: &Value, kind: &str, field: &str) -> (String, Option<Value>) {
        let is_amount = kind == "integer" && AMOUNTS.iter().any(|end| field.ends_with(end));
        let unit = match self.currency.as_str() {
            "GBP" => "pence",
            "EUR" | "USD" => "cents",
            _ => "minor units of the currency",
        };
        if let (true, Some(major), Some(digits @ 1..)) = (is_amount, value.as_f64(), currency_digits(&self.currency)) {
            let minor = (major * 10_f64.powi(digits.into())).round() as i64;
            return (
                format!("an amount has no decimals; write {unit}: {minor}"),
                Some(minor.into()),
            );
        }
        let wanted = match kind {
            _ if is_amount => &format!("a whole number of {unit}, without a symbol"),
            "integer" => "a whole number",
            "number" => "a number",
            "boolean" => "true or false",
            "array" => "a list in [ ], or begin each element with a dash",
            "object" => "fields with their values, as in { field: value }",
            _ if field.ends_with("colour") => "it in quotes, because an unquoted # begins a comment",
            _ if value.is_null() => "a text",
            _ => "a text in quotes",
        };
        let found = match value {
            Value::Null => "is empty".to_owned(),
            Value::Array(_) => "has a list".to_owned(),
            Value::Object(_) => "has fields".to_owned(),
            scalar => format!("has {:.60}", scalar.to_string()),
        };
        (format!("{field} {found}; write {wanted}"), None)
    }
}

/// The types that a schema permits, each with the schema that describes it.
fn forms(schema: &'static Value) -> Vec<(&'static str, &'static Value)> {
    let schema = schema["$ref"]
        .as_str()
        .and_then(|name| SCHEMAS.get(name))
        .unwrap_or(schema);
    match (&schema["oneOf"], &schema["type"]) {
        (Value::Array(choices), _) => choices.iter().flat_map(forms).collect(),
        (_, Value::Array(kinds)) => kinds.iter().filter_map(|kind| Some((kind.as_str()?, schema))).collect(),
        (_, kind) => vec![(kind.as_str().unwrap_or_default(), schema)],
    }
}

fn has_type(value: &Value, kind: &str) -> bool {
    match value {
        Value::Null => kind == "null",
        Value::Bool(_) => kind == "boolean",
        Value::Number(number) => kind == "number" || kind == "integer" && number.is_i64(),
        Value::String(_) => kind == "string",
        Value::Array(_) => kind == "array",
        Value::Object(_) => kind == "object",
    }
}

/// Gives a value the type `kind` if the parser of YAML accepts it as that, like `2027` as a text.
fn convert(value: &mut Value, kind: &str) -> bool {
    *value = match (kind, &*value) {
        ("string", Value::Number(_) | Value::Bool(_)) => value.to_string().into(),
        ("integer" | "number", Value::String(text)) if let Ok(number) = text.parse::<i64>() => number.into(),
        ("boolean", Value::String(text)) => match text.to_ascii_lowercase().as_str() {
            "true" | "yes" | "y" | "on" => true.into(),
            "false" | "no" | "n" | "off" => false.into(),
            _ => return false,
        },
        ("array", Value::Null) => json!([]),
        ("object", Value::Null) => json!({}),
        _ => return false,
    };
    true
}

fn placeholder(schema: &'static Value) -> Value {
    match forms(schema)[..] {
        [("string", _)] => json!(""),
        [("integer" | "number", _)] => json!(0),
        [("array", _)] => json!([]),
        [("object", schema)] => required(schema)
            .map(|name| (name, placeholder(&schema["properties"][name])))
            .collect(),
        _ => Value::Null,
    }
}

fn required(schema: &Value) -> impl Iterator<Item = &str> {
    schema["required"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
}

/// The name of which `written` is probably a misspelling.
fn similar<'a>(written: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let written = format!("{written:.60}").to_lowercase().replace(['-', ' '], "_");
    let (distance, name) = names.map(|name| (strsim::osa_distance(&written, name), name)).min()?;
    (distance <= name.len() / 4).then_some(name)
}

fn below(at: &str, name: &str) -> String {
    format!("{at}/{}", pointer_segment(name))
}
