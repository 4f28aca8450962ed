//! Walks the contract, and checks for every route that changes something how much one request can leave in the log and
//! in the rows.
//!
//! The golden scripts supply a valid request for each route, with the state that it needs. Each text, list and path
//! parameter that the contract has for the route is then made far too long, one at a time, whether or not the script
//! uses it.

use std::collections::BTreeSet;
use std::path::Path;

use rotunda_router::api;
use serde_json::{Value, json};

use crate::golden_script::{Prepared, Script};
use crate::route_coverage::{exchanges, route_of, routes};
use crate::test_router::key;

/// The most that a request leaves in the log, and in the rows, in bytes. `docs/limits.md` states it.
const MAX_STORED: usize = 16 * 1024;

/// Length of a text that is too long, and roughly of a list's JSON.
const TOO_LONG: usize = 60_000;

/// Routes of staff and gates that store what they are sent, up to the limit of their body, by the start of their path.
const STORE_THEIR_BODY: [&str; 4] = [
    "/v1/admissions/batch",
    "/v1/admin/network",
    "/v1/admin/venues/{venue}/catalogue",
    "/v1/venues/{venue}/mail-templates",
];

/// Routes without a successful request in the scripts, which have no body and no parameter but the venue.
const WITHOUT_INPUT: [&str; 1] = ["/v1/admin/venues/{venue}/contacts/rekey"];

struct Contract(Value);

impl Contract {
    /// The schemas that a value may have, without references and alternatives.
    fn resolve<'a>(&'a self, schema: &'a Value) -> Vec<&'a Value> {
        if let Some(name) = schema["$ref"].as_str() {
            return self.resolve(self.0.pointer(&name[1..]).unwrap());
        }
        match ["oneOf", "allOf", "anyOf"]
            .iter()
            .find_map(|kind| schema[kind].as_array())
        {
            Some(parts) => parts.iter().flat_map(|part| self.resolve(part)).collect(),
            None => Vec::from_iter((schema["type"] != "null").then_some(schema)),
        }
    }

    /// A value for a field that the script leaves out.
    fn sample(&self, schema: &Value) -> Value {
        let Some(schema) = self.resolve(schema).into_iter().next() else {
            return Value::Null;
        };
        let given = [&schema["example"], &schema["examples"][0], &schema["enum"][0]];
        match given.into_iter().find(|given| !given.is_null()) {
            Some(given) => given.clone(),
            None if is(schema, "string") => json!("a"),
            None if is(schema, "boolean") => json!(false),
            None if is(schema, "array") => json!([self.sample(&schema["items"])]),
            None if is(schema, "object") => {
                let required = schema["required"]
                    .as_array()
                    .into_iter()
                    .flatten()
                    .filter_map(Value::as_str);
                required
                    .map(|name| (name, self.sample(&schema["properties"][name])))
                    .collect()
            }
            None => json!(1),
        }
    }

    /// Copies of `value` in which one part is too long, each with the pointer of this part.
    fn inflate(&self, schema: &Value, value: &Value) -> Vec<(String, Value)> {
        let value = if value.is_null() { &self.sample(schema) } else { value };
        let mut found = Vec::new();
        for schema in self.resolve(schema) {
            match value {
                Value::String(text) => found.push((String::new(), json!("a".repeat(TOO_LONG) + text))),
                Value::Array(items) if is(schema, "array") => {
                    let first = items.first().cloned().unwrap_or_else(|| self.sample(&schema["items"]));
                    let inner = self.inflate(&schema["items"], &first).into_iter();
                    found.extend(inner.map(|(pointer, item)| (format!("/0{pointer}"), json!([item]))));
                    found.push((String::new(), json!(vec![&first; TOO_LONG / first.to_string().len()])));
                }
                Value::Object(_) => {
                    let with = |name: &str, field| {
                        let mut changed = value.clone();
                        changed[name] = field;
                        changed
                    };
                    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
                        let inner = self.inflate(field, &value[name]).into_iter();
                        found.extend(inner.map(|(pointer, field)| (format!("/{name}{pointer}"), with(name, field))));
                    }
                    if schema["additionalProperties"].is_object() {
                        let field = self.sample(&schema["additionalProperties"]);
                        found.push(("/*".to_owned(), with(&"a".repeat(TOO_LONG), field)));
                    }
                }
                _ => {}
            }
        }
        found
    }

    /// Like [`Contract::inflate`], for the path and the body of a request.
    fn requests(&self, template: &str, valid: &Prepared) -> Vec<(String, Prepared)> {
        let mut found = Vec::new();
        for (parameter, given) in template.split('/').zip(valid.path.split(['/', '?'])) {
            if parameter.starts_with('{') {
                let path = valid
                    .path
                    .replacen(&format!("/{given}"), &format!("/{}", "a".repeat(TOO_LONG)), 1);
                found.push((parameter.to_owned(), Prepared { path, ..valid.clone() }));
            }
        }
        let operation = &self.0["paths"][template][valid.method.to_lowercase()];
        let schema = &operation["requestBody"]["content"]["application/json"]["schema"];
        for (pointer, body) in self.inflate(schema, &serde_json::from_str(&valid.body).unwrap_or_default()) {
            let mut request = Prepared {
                body: body.to_string(),
                ..valid.clone()
            };
            request.set_header("content-type", "application/json");
            found.push((pointer, request));
        }
        found
    }
}

fn is(schema: &Value, kind: &str) -> bool {
    schema["type"] == kind
        || schema["type"]
            .as_array()
            .is_some_and(|kinds| kinds.contains(&json!(kind)))
}

/// The names of a JSON body's fields. Requests with other fields take other ways through a handler.
fn shape(request: &str) -> Vec<String> {
    let body = request.split_once("\n\n{").map(|(_, body)| format!("{{{body}"));
    let fields = body.and_then(|body| serde_json::from_str::<serde_json::Map<_, _>>(&body).ok());
    fields
        .map(|fields| fields.keys().cloned().collect())
        .unwrap_or_default()
}

#[tokio::test]
async fn no_request_leaves_more_than_the_limit() {
    let contract = Contract(serde_json::from_str(&api::openapi()).unwrap());
    let is_exempt = |path: &str| {
        STORE_THEIR_BODY
            .iter()
            .chain(&WITHOUT_INPUT)
            .any(|start| path.starts_with(start))
    };
    let routes = routes();
    let (mut shapes, mut walked, mut too_much) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
    let scripts = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("testscripts")).unwrap();
    let mut sent = 0;
    for file in scripts.map(|file| file.unwrap().path()).collect::<BTreeSet<_>>() {
        let text = std::fs::read_to_string(file).unwrap();
        // For each exchange of the script: its route, if the request is the first successful one of its shape.
        let mut plan = Vec::new();
        for exchange in text.split("\n===\n") {
            let (request, (method, path, status)) = (
                exchange.split("\n---").next().unwrap(),
                exchanges(exchange).next().unwrap(),
            );
            let route =
                route_of(&routes, method, path).filter(|(_, path)| method != "GET" && status < 400 && !is_exempt(path));
            plan.push((request, route.filter(|route| shapes.insert((*route, shape(request))))));
        }
        let Some(last) = plan.iter().rposition(|(_, route)| route.is_some()) else {
            continue;
        };
        let mut script = Script::start(&text).await;
        for (request, route) in &plan[..=last] {
            let valid = script.prepare(request.trim_end()).await;
            for (place, mut request) in route
                .iter()
                .flat_map(|(_, template)| contract.requests(template, &valid))
            {
                sent += 1;
                request.set_header("idempotency-key", &key(1_000_000 + sent));
                let (logged, stored) = script.measure(&request).await;
                if logged.max(stored) > MAX_STORED {
                    too_much.push(format!(
                        "{route:?} {place}: {logged} bytes in the log, {stored} in the rows"
                    ));
                }
            }
            if script.send(&valid).await.status.as_u16() < 400 {
                walked.extend(*route);
            }
        }
    }
    assert!(too_much.is_empty(), "{too_much:#?}");
    let missed = routes
        .iter()
        .filter(|route| route.0 != "GET" && !is_exempt(&route.1) && !walked.contains(route));
    assert_eq!(
        missed.collect::<Vec<_>>(),
        Vec::<&(String, String)>::new(),
        "routes without a valid request"
    );
}
