//! Tests of the CA: creating its folder, adding and renewing certificates, and replacing the CA.
#![allow(clippy::unwrap_used, reason = "tests")]
use std::os::unix::fs::PermissionsExt as _;

use super::*;
use crate::files::Files;
use crate::identity::Identity;
use crate::mutual::MutualTls;
use crate::reload::TlsMaterial as _;

fn node(id: u32) -> Holder {
    Holder::Process(Role::Node(id))
}

#[test]
fn a_server_can_use_the_folder_of_its_process_as_it_is() {
    let outer = tempfile::tempdir().unwrap();
    let folder = outer.path().join("certs");
    let authority = Authority::create(&folder, "Meridian").unwrap();
    let made = authority
        .add(
            &node(3),
            &["db3.example.org".to_owned(), "10.0.0.3".to_owned()],
            LEAF_DAYS,
        )
        .unwrap();
    let mutual = MutualTls::read(&Files::within(&made)).unwrap();
    assert_eq!(*mutual.identity(), Identity::new("meridian", Role::Node(3)));
    let mode = |path: PathBuf| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!(mode(made.join("key.pem")), 0o600);
    assert_eq!(mode(folder.join("authority/key.pem")), 0o600);
    assert_eq!(mode(folder.join("authority")), 0o700);
    let entries = Authority::open(&folder).unwrap().list().unwrap();
    assert_eq!(
        entries[1].names,
        ["node-3.meridian.rotunda", "db3.example.org", "10.0.0.3"]
    );
    assert!(
        Authority::create(&folder, "meridian").is_err(),
        "an existing CA is never overwritten"
    );
    assert!(
        authority.add(&node(3), &[], LEAF_DAYS).is_err(),
        "an existing certificate is never overwritten"
    );
}

#[test]
fn an_existing_empty_folder_is_filled() {
    let folder = tempfile::tempdir().unwrap();
    for mounted in ["authority", "node-1"] {
        std::fs::create_dir(folder.path().join(mounted)).unwrap();
    }
    let authority = Authority::create(folder.path(), "c").unwrap();
    assert!(!authority.has(&node(1)));
    let made = authority.add(&node(1), &[], LEAF_DAYS).unwrap();
    assert!(authority.has(&node(1)) && MutualTls::read(&Files::within(&made)).is_ok());
}

#[test]
fn renewal_keeps_names_and_lifetime_but_changes_the_key() {
    let folder = tempfile::tempdir().unwrap();
    let authority = Authority::create(folder.path(), "c").unwrap();
    let made = authority.add(&node(1), &["db1.example.org".to_owned()], 90).unwrap();
    let door = Holder::Https("a".to_owned());
    authority.add(&door, &["tickets.example.org".to_owned()], 90).unwrap();
    let key = std::fs::read(made.join("key.pem")).unwrap();
    let before = authority.list().unwrap();
    assert_eq!(authority.renew().unwrap(), ["door-a", "node-1"]);
    let after = authority.list().unwrap();
    assert_ne!(std::fs::read(made.join("key.pem")).unwrap(), key);
    for (before, after) in before.iter().zip(&after) {
        assert_eq!((&before.name, &before.names), (&after.name, &after.names));
        let longer = after.not_after.as_second() - before.not_after.as_second();
        assert!((0..3_600).contains(&longer), "{longer}");
    }
}

#[test]
fn an_authority_is_replaced_in_three_steps() {
    let folder = tempfile::tempdir().unwrap();
    let mut authority = Authority::create(folder.path(), "c").unwrap();
    let (one, two) = (
        authority.add(&node(1), &[], LEAF_DAYS).unwrap(),
        authority.add(&node(2), &[], LEAF_DAYS).unwrap(),
    );
    authority.begin_replacement().unwrap();
    // Certificates of the old CA are still trusted.
    MutualTls::read(&Files::within(&one)).unwrap();
    let refused = authority.finish_replacement().unwrap_err();
    assert!(refused.problem.contains("node-1, node-2"), "{refused}");
    Authority::open(folder.path()).unwrap().renew().unwrap();
    authority.finish_replacement().unwrap();
    let trusted = std::fs::read_to_string(two.join("ca.pem")).unwrap();
    assert_eq!(trusted.matches("BEGIN CERTIFICATE").count(), 1);
    MutualTls::read(&Files::within(&two)).unwrap();
    assert!(authority.list().unwrap().iter().all(|entry| entry.is_current));
}

#[test]
fn names_that_are_not_valid_dns_labels_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    for cluster in ["", "a.b", "-a", "a b", &"x".repeat(64)] {
        assert!(Authority::create(folder.path(), cluster).is_err(), "{cluster:?}");
    }
    let authority = Authority::create(folder.path(), "c").unwrap();
    for holder in [
        Holder::Process(Role::Router("../etc".to_owned())),
        Holder::Process(Role::Client(String::new())),
        Holder::Process(Role::Node(0)),
        Holder::Https("a/b".to_owned()),
    ] {
        assert!(
            authority.add(&holder, &["x.example.org".to_owned()], 1).is_err(),
            "{holder}"
        );
    }
    assert!(authority.add(&node(1), &["no name".to_owned()], 1).is_err());
    assert!(authority.add(&node(1), &[], 0).is_err());
}
