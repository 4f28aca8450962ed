//! Tests of the settings of payment providers: which values are accepted, and what the errors say.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::io::Write as _;

use super::*;

const KEY: &str = "sk_test_51Abc";

fn file(text: &str) -> tempfile::NamedTempFile {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    write!(file, "{text}").unwrap();
    file
}

fn setting(key: &Path) -> ProviderSetting {
    ProviderSetting {
        secret_key_file: Some(key.to_owned()),
        api_url: Some("http://127.0.0.1:1".to_owned()),
        ..ProviderSetting::named("stripe")
    }
}

/// Changes a valid `[[payment_provider]]` so that it is invalid. Returns the key of the setting at fault, such as
/// `payment_provider[0].name`, and the error's text.
fn error(change: impl FnOnce(&mut ProviderSetting)) -> (String, String) {
    let key = file(KEY);
    let mut setting = setting(key.path());
    setting.check().unwrap();
    change(&mut setting);
    let error = setting.check().unwrap_err();
    (error.key(0), error.to_string())
}

#[test]
fn secrets_are_read_as_editors_and_shells_leave_them() {
    for text in [
        "sk_test_51Abc\n",
        "\u{feff}sk_test_51Abc\r\n",
        "\n  \"sk_test_51Abc\"  \n\n",
        "# the museum's test key\nsk_test_51Abc",
    ] {
        let key = file(text);
        assert_eq!(
            setting(key.path()).options("c").unwrap().secret_key.expose(),
            KEY,
            "{text:?}"
        );
    }
}

#[test]
fn webhook_secrets_of_a_rotation_are_all_read() {
    let (key, secrets) = (file(KEY), file("whsec_new\nwhsec_old\n"));
    let mut setting = setting(key.path());
    setting.webhook_secret_file = Some(secrets.path().to_owned());
    let options = setting.options("c").unwrap();
    let read: Vec<&str> = options.webhook_secrets.iter().map(Secret::expose).collect();
    assert_eq!(read, ["whsec_new", "whsec_old"]);
}

#[test]
fn errors_name_the_setting_and_the_remedy() {
    let cases = [
        (error(|s| s.name = "Stripe EU".to_owned()), "[0].name", "a-z"),
        (error(|s| s.secret_key_file = None), "[0]", "secret_key_file = "),
        (
            error(|s| s.secret_key_file = Some("/nowhere/key".into())),
            "[0].secret_key_file",
            "/nowhere/key",
        ),
        (
            error(|s| s.secret_key_env = Some("STRIPE_KEY".to_owned())),
            "[0].secret_key_env",
            "remove one",
        ),
        (
            error(|s| {
                s.secret_key_file = None;
                s.secret_key_env = Some("ROTUNDA_NO_SUCH_VARIABLE".to_owned());
            }),
            "[0].secret_key_env",
            "ROTUNDA_NO_SUCH_VARIABLE is not set",
        ),
        (error(|s| s.requests_per_second = 0), "[0].requests_per_second", "1 to"),
        (
            error(|s| s.account_requests_per_second = Some(0)),
            "[0].account_requests_per_second",
            "1 to",
        ),
        (
            error(|s| s.methods = vec!["Card".to_owned()]),
            "[0].methods",
            "\"card\"",
        ),
        (error(|s| s.methods = vec!["idael".to_owned()]), "[0].methods", "ideal"),
        (
            error(|s| s.methods = vec!["sepa_debit".to_owned()]),
            "[0].methods",
            "days later",
        ),
        (
            error(|s| s.networks = vec!["Meridian".to_owned()]),
            "[0].networks",
            "catalogue",
        ),
        (error(|s| s.venues = vec![String::new()]), "[0].venues", "catalogue"),
        (
            error(|s| s.api_url = Some("127.0.0.1:1".to_owned())),
            "[0].api_url",
            "http://",
        ),
    ];
    for ((key, problem), place, remedy) in cases {
        assert_eq!(key, format!("payment_provider{place}"), "{problem}");
        assert!(problem.contains("`stripe`") || place.ends_with("name"), "{problem}");
        assert!(problem.contains(remedy), "{problem}");
    }
}

/// An error in the settings file is printed with the line that it is about. Here that line contains the secret key.
#[test]
fn a_secret_in_place_of_its_file_is_never_shown() {
    let key = file(KEY);
    for is_file in [true, false] {
        let mut setting = setting(key.path());
        if is_file {
            setting.secret_key_file = Some(KEY.into());
        } else {
            (setting.secret_key_file, setting.secret_key_env) = (None, Some(KEY.to_owned()));
        }
        let error = setting.check().unwrap_err();
        assert_eq!(error.key(0), "payment_provider[0]");
        assert!(error.to_string().contains("secret itself"), "{error}");
        assert!(
            !format!("{error} {error:?} {setting:?}").contains("51Abc"),
            "{setting:?}"
        );
    }
}

#[test]
fn wrong_kinds_of_keys_are_refused_without_showing_them() {
    for (text, remedy) in [
        ("pk_test_51Abc", "publishable"),
        ("whsec_51Abc", "webhook"),
        ("51Abc", "sk_test_"),
        ("sk_test_51Abc sk_test_51Abc", "spaces"),
        ("sk_test_51Abc\nsk_test_51Abc", "single line"),
    ] {
        let key = file(text);
        let error = setting(key.path()).check().unwrap_err().to_string();
        assert!(error.contains(remedy) && !error.contains("51Abc"), "{text}: {error}");
    }
}

#[test]
fn live_keys_travel_only_over_https() {
    let key = file("sk_live_51Abc");
    let error = setting(key.path()).check().unwrap_err().to_string();
    assert!(error.contains("https://"), "{error}");
}

#[test]
fn two_providers_with_one_name_are_refused() {
    let key = file(KEY);
    let settings = [setting(key.path()), setting(key.path())];
    let errors = check(&settings);
    assert_eq!(errors.len(), 1);
    assert_eq!(errors[0].1.key(errors[0].0), "payment_provider[1].name");
}

#[test]
fn a_test_key_beside_a_live_key_is_refused() {
    let (test, live) = (file(KEY), file("rk_live_51Abc"));
    let named = |name: &str, key: &Path| ProviderSetting {
        secret_key_file: Some(key.to_owned()),
        ..ProviderSetting::named(name)
    };
    for same in [&test, &live] {
        assert!(check(&[named("a", same.path()), named("b", same.path())]).is_empty());
    }
    let errors = check(&[named("a", test.path()), named("b", live.path())]);
    let [(0, error)] = &errors[..] else {
        panic!("{errors:?}")
    };
    assert!(error.problem().contains("`b` has a live key"), "{error}");
}

#[test]
fn a_table_of_the_file_needs_only_name_kind_and_key() {
    let table = serde_json::json!({ "name": "stripe", "kind": "stripe", "secret_key_file": "/etc/rotunda/stripe-key" });
    let setting: ProviderSetting = serde_json::from_value(table).unwrap();
    assert_eq!((setting.requests_per_second, setting.methods.len()), (25, 0));
    let unknown = serde_json::json!({ "name": "stripe", "kind": "stripe", "secret_key": KEY });
    assert!(serde_json::from_value::<ProviderSetting>(unknown).is_err());
}
