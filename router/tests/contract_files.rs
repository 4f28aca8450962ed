//! Checks that the committed contract, `openapi.json` and `PROBLEMS.md`, matches the code, so that a reviewer sees
//! every change of the HTTP API in the diff. `make contract-files` writes both files.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::collections::BTreeSet;
use std::path::Path;

use rotunda_router::api;
use serde_json::Value;

/// Compares the file `router/<name>` with the generated text, or replaces it if `UPDATE_GOLDEN` is set.
fn assert_committed(name: &str, generated: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(name);
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, generated).unwrap();
        return;
    }
    let committed = std::fs::read_to_string(&path).unwrap_or_default();
    if committed != generated {
        let line = committed
            .lines()
            .zip(generated.lines())
            .position(|(committed, generated)| committed != generated);
        panic!(
            "router/{name} does not match the code (first difference in line {}). Run `make contract-files` and review the \
             diff.",
            line.unwrap_or_else(|| committed.lines().count().min(generated.lines().count())) + 1
        );
    }
}

#[test]
fn committed_openapi_document_matches_the_code() {
    assert_committed("openapi.json", &(api::openapi() + "\n"));
}

#[test]
fn committed_page_of_problems_matches_the_code() {
    assert_committed("PROBLEMS.md", &api::problems_page());
}

#[test]
fn every_operation_has_a_unique_name_and_its_roles() {
    let document: Value = serde_json::from_str(&api::openapi()).unwrap();
    let mut names = BTreeSet::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        for (method, operation) in item.as_object().unwrap() {
            let name = operation["operationId"].as_str().unwrap();
            assert!(names.insert(name), "{method} {path}: the name {name} is taken");
            // By default utoipa uses the name of the handler function, which says nothing without its module.
            assert!(
                name.chars().any(char::is_uppercase) || name == "admit",
                "{method} {path} has no row in OPERATIONS (router/src/docs/document.rs): {name}"
            );
            assert!(operation["x-roles"].is_array(), "{method} {path}");
        }
    }
    // Every link leads to an existing operation.
    for operation in document["paths"]
        .as_object()
        .unwrap()
        .values()
        .flat_map(|item| item.as_object().unwrap().values())
    {
        for response in operation["responses"].as_object().unwrap().values() {
            for link in response["links"]
                .as_object()
                .into_iter()
                .flat_map(|links| links.values())
            {
                assert!(names.contains(link["operationId"].as_str().unwrap()), "{link}");
            }
        }
    }
}
