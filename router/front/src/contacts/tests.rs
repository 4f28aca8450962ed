//! Tests of contacts with key files as operators change them.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs;
use std::path::Path;

use rotunda_contacts::key_file::add_key;
use serde_json::Value;

use super::*;

fn issue(problem: &Problem) -> (Code, String) {
    let body: Value = serde_json::from_slice(&problem.body("/v1/orders", "t")).unwrap();
    let pointer = body["errors"][0]["pointer"].as_str().unwrap();
    (problem.code(), pointer.to_owned())
}

fn contacts(file: &Path) -> Contacts {
    Contacts::new(Some(file.to_owned()))
}

#[test]
fn a_contact_is_validated_and_encrypted() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("keys");
    add_key(&file, "2027-01-01").unwrap();
    let contacts = contacts(&file);
    let sealed = contacts.seal(" anna@example.org\n", "PT-br").unwrap();
    let opened = contacts.open(&sealed).unwrap();
    assert_eq!(
        (opened.address.as_str(), opened.language.as_str()),
        ("anna@example.org", "pt-BR")
    );
    assert!(
        contacts.seal("anna@example.org", "").is_ok(),
        "the language may be unknown"
    );

    for (email, language, pointer) in [
        ("anna-at-example.org", "pt", "/contact/email"),
        ("anna@example.org", "Portuguese", "/contact/language"),
    ] {
        let problem = contacts.seal(email, language).unwrap_err();
        assert_eq!(issue(&problem), (Code::InvalidBody, pointer.to_owned()));
        assert!(!format!("{problem:?}").contains("anna-at"), "{problem:?}");
    }
}

#[test]
fn without_valid_keys_only_e_mail_addresses_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("keys");
    let unavailable = (Code::ContactsUnavailable, "/contact/email".to_owned());
    let without_setting = Contacts::new(None);
    assert_eq!(
        issue(&without_setting.seal("anna@example.org", "").unwrap_err()),
        unavailable
    );

    let contacts = contacts(&file);
    assert_eq!(issue(&contacts.seal("anna@example.org", "").unwrap_err()), unavailable);
    // The operator restores the file and sends SIGHUP.
    add_key(&file, "2027-01-01").unwrap();
    contacts.reload();
    assert!(contacts.seal("anna@example.org", "").is_ok());
}

#[test]
fn a_reload_takes_new_keys_and_keeps_the_old_ones_if_the_file_is_invalid() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("keys");
    add_key(&file, "2027-01-01").unwrap();
    let contacts = contacts(&file);
    let old = contacts.seal("anna@example.org", "").unwrap();
    add_key(&file, "2027-02-01").unwrap();
    contacts.reload();
    let rewrapped = contacts.keys().unwrap().rewrap(&old).unwrap();
    assert_eq!(rewrapped.key_number, 2);

    let text = fs::read_to_string(&file).unwrap();
    fs::write(&file, "1 damaged\n").unwrap();
    contacts.reload();
    assert!(contacts.open(&old).is_some());

    // The operator deletes the first key.
    let without_first: Vec<&str> = text.lines().filter(|line| !line.starts_with("1 ")).collect();
    fs::write(&file, without_first.join("\n")).unwrap();
    contacts.reload();
    assert!(contacts.open(&old).is_none());
    assert!(contacts.open(&rewrapped).is_some());
}
