//! Secrets and signatures. `chaos-tests/tests/relay` lets the official libraries verify real deliveries.

use rotunda_webhooks::{Secret, signatures};

use crate::fake::{BODY, ID, SECRET, SIGNATURE, TIMESTAMP};

#[test]
fn the_example_of_the_official_libraries_has_the_same_signature() {
    let secret = SECRET.parse().unwrap();
    assert_eq!(signatures(&[&secret], ID, TIMESTAMP, BODY.as_bytes()), SIGNATURE);
}

#[test]
fn two_secrets_give_two_signatures() {
    let (new, old) = (Secret::generate().unwrap(), SECRET.parse().unwrap());
    let by_new = signatures(&[&new], ID, TIMESTAMP, BODY.as_bytes());
    assert_ne!(by_new, SIGNATURE);
    let both = signatures(&[&new, &old], ID, TIMESTAMP, BODY.as_bytes());
    assert_eq!(both, format!("{by_new} {SIGNATURE}"));
}

#[test]
fn a_generated_secret_is_random_and_can_be_parsed() {
    let secret = Secret::generate().unwrap();
    assert_ne!(secret.expose(), Secret::generate().unwrap().expose());
    let parsed: Secret = secret.expose().parse().unwrap();
    assert_eq!(signatures(&[&parsed], ID, 1, b""), signatures(&[&secret], ID, 1, b""));
    assert_eq!(format!("{secret:?}"), "Secret(..)");
}

#[test]
fn a_secret_needs_its_prefix_and_24_to_64_bytes() {
    let of_bytes = |count: usize| format!("whsec_{}", "AAAA".repeat(count / 3));
    assert!(of_bytes(24).parse::<Secret>().is_ok() && of_bytes(63).parse::<Secret>().is_ok());
    for wrong in [&of_bytes(21), &of_bytes(66), &SECRET[6..], "whsec_not base64", ""] {
        assert!(wrong.parse::<Secret>().is_err(), "{wrong}");
    }
}
