//! Tests that a router can use the key file that `rotunda contacts new-key` writes.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Command, Output};

use rotunda_front::contacts::Contacts;

fn new_key(file: &Path) -> Output {
    let rotunda = env!("CARGO_BIN_EXE_rotunda");
    let command = ["contacts", "new-key"];
    Command::new(rotunda).args(command).arg(file).output().unwrap()
}

/// `rotunda config check` starts the router in this way.
fn check_config(settings: &Path) -> Output {
    let router = env!("CARGO_BIN_EXE_rotunda-router");
    let arguments = ["--check-config", "--config"];
    Command::new(router).args(arguments).arg(settings).output().unwrap()
}

#[test]
fn a_router_reads_the_keys_that_the_command_adds() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("contact-keys");
    let first = new_key(&file);
    assert!(first.status.success(), "{first:?}");
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    let contacts = Contacts::new(Some(file.clone()));
    let old = contacts.seal("anna@example.org", "pt").unwrap();
    assert_eq!(old.key_number, 1);

    let second = new_key(&file);
    let shown = String::from_utf8(second.stdout).unwrap();
    assert!(shown.starts_with("added key 2 to "), "{shown}");
    let contacts = Contacts::new(Some(file.clone()));
    assert_eq!(contacts.seal("anna@example.org", "pt").unwrap().key_number, 2);
    assert_eq!(contacts.open(&old).unwrap().address, "anna@example.org");

    let settings = folder.path().join("router.toml");
    fs::write(&settings, format!("contact_keys_file = {file:?}\n")).unwrap();
    let checked = check_config(&settings);
    assert!(checked.status.success(), "{checked:?}");
}

#[test]
fn if_missing_adds_only_the_first_key() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("contact-keys");
    let run = || {
        let mut rotunda = Command::new(env!("CARGO_BIN_EXE_rotunda"));
        let output = rotunda
            .args(["contacts", "new-key", "--if-missing"])
            .arg(&file)
            .output();
        (output.unwrap().status.code(), fs::read_to_string(&file).unwrap())
    };
    let (code, text) = run();
    assert!(code == Some(0) && text.contains("\n1 "), "{code:?}");
    assert_eq!(run(), (Some(0), text.clone()));

    let damaged = text.replace("\n1 ", "\n1 x");
    fs::write(&file, &damaged).unwrap();
    assert_eq!(run(), (Some(1), damaged));
}

#[test]
fn an_invalid_key_file_is_reported_with_both_lines_and_gets_no_key() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("contact-keys");
    assert!(new_key(&file).status.success());
    let text = fs::read_to_string(&file).unwrap();
    let damaged = text.replace("\n1 ", "\n1 x");
    fs::write(&file, &damaged).unwrap();

    let refused = new_key(&file);
    assert_eq!(refused.status.code(), Some(1));
    let error = String::from_utf8(refused.stderr).unwrap();
    assert!(
        error.contains("contact-keys:3: ") && error.contains("next: "),
        "{error}"
    );
    assert_eq!(fs::read_to_string(&file).unwrap(), damaged);

    let settings = folder.path().join("router.toml");
    fs::write(&settings, format!("workers = 1\ncontact_keys_file = {file:?}\n")).unwrap();
    let checked = check_config(&settings);
    assert!(!checked.status.success());
    let error = String::from_utf8(checked.stderr).unwrap();
    assert!(
        error.contains("router.toml:2: ") && error.contains("contact-keys:3: "),
        "{error}"
    );
    let key = text.split_whitespace().find(|word| word.len() == 64).unwrap();
    assert!(!error.contains(&key[..8]), "the error contains the key");
}
