//! Checks that the golden scripts contain a successful and a failed request for every route.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use rotunda_router::api;

/// Routes for which the scripts need no successful request (true) or no failed one (false), with the reason.
const EXCEPTIONS: &[(&str, bool, &str)] = &[
    ("GET /problems", false, "nothing about it can be wrong"),
    (
        "POST /v1/admin/venues/{venue}/contacts/rekey",
        true,
        "it needs a key file; orders.rs tests it",
    ),
    (
        "GET /v1/venues/{venue}/availability/stream",
        true,
        "its response does not end; availability_stream.rs tests it",
    ),
    (
        "GET /v1/venues/{venue}/today/stream",
        true,
        "its response does not end; staff.rs tests it",
    ),
    (
        "GET /problems",
        true,
        "its response is router/PROBLEMS.md, which contract_files.rs checks",
    ),
];

/// Whether the path matches the template.
fn fits(template: &str, path: &str) -> bool {
    let (wanted, given): (Vec<_>, Vec<_>) = (template.split('/').collect(), path.split('/').collect());
    wanted.len() == given.len()
        && wanted
            .iter()
            .zip(&given)
            .all(|(wanted, given)| wanted.starts_with('{') || wanted == given)
}

/// Method, path and status of each exchange in a script.
pub(crate) fn exchanges(text: &str) -> impl Iterator<Item = (&str, &str, u16)> {
    text.split("\n===\n").filter_map(|exchange| {
        let (request_text, answer) = exchange.split_once("\n---\n")?;
        let line = request_text
            .lines()
            .find(|line| !line.is_empty() && !line.starts_with(['#', '>']))?;
        let (method, target) = line.split_once(' ')?;
        let path = target.split('?').next()?;
        Some((method, path, answer.split(' ').next()?.parse().ok()?))
    })
}

/// Method and path template of each route of the contract.
pub(crate) fn routes() -> Vec<(String, String)> {
    let document: serde_json::Value = serde_json::from_str(&api::openapi()).unwrap();
    let items = document["paths"].as_object().unwrap().iter();
    items
        .flat_map(|(path, item)| {
            let methods = item.as_object().unwrap().keys();
            methods.map(move |method| (method.to_uppercase(), path.clone()))
        })
        .collect()
}

/// The route of a request. A template with a literal segment is more specific than one with a parameter in its place.
pub(crate) fn route_of<'a>(routes: &'a [(String, String)], method: &str, path: &str) -> Option<&'a (String, String)> {
    let fitting = routes
        .iter()
        .filter(|(known, template)| known == method && fits(template, path));
    fitting.min_by_key(|(_, template)| template.matches('{').count())
}

#[test]
fn scripts_cover_success_and_failure_of_every_route() {
    let routes = routes();
    let mut seen: BTreeMap<&(String, String), BTreeSet<bool>> = BTreeMap::new();
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("testscripts");
    for file in std::fs::read_dir(scripts).unwrap() {
        let text = std::fs::read_to_string(file.unwrap().path()).unwrap();
        for (method, path, status) in exchanges(&text) {
            if let Some(route) = route_of(&routes, method, path) {
                seen.entry(route).or_default().insert(status < 400);
            }
        }
    }
    let mut missing = Vec::new();
    for route in &routes {
        for is_success in [true, false] {
            let name = format!("{} {}", route.0, route.1);
            let excepted = EXCEPTIONS
                .iter()
                .any(|(known, of_success, _)| *known == name && *of_success == is_success);
            if !excepted && !seen.get(route).is_some_and(|seen| seen.contains(&is_success)) {
                missing.push(format!("{name} {}", if is_success { "answered" } else { "refused" }));
            }
        }
    }
    assert!(
        missing.is_empty(),
        "in no script under router/testscripts: {missing:#?}"
    );
}
