//! What a router accepts as a URL, and as an entry of `webhook_allow`. These checks only read text.

use rotunda_webhooks::{AllowedNetwork, MAX_URL, UrlError};

use crate::fake::policy;

fn check(allowed: &[&str], url: &str) -> Result<String, UrlError> {
    policy(allowed).check_url(url).map(|endpoint| endpoint.to_string())
}

#[test]
fn urls_as_people_type_them_are_normalised() {
    for (typed, stored) in [
        (" HTTPS://Example.ORG\u{a0}\n", "https://example.org/"),
        ("https://example.org:443/a b?c=d", "https://example.org/a%20b?c=d"),
        ("https://example.org.:8443/in", "https://example.org.:8443/in"),
        ("https://bücher.example/ü", "https://xn--bcher-kva.example/%C3%BC"),
        (
            "https://my_app.example/a|b?c[]={d}",
            "https://my_app.example/a|b?c[]={d}",
        ),
        ("https://localhost.example.org/", "https://localhost.example.org/"),
        ("https://93.184.215.14/in", "https://93.184.215.14/in"),
        ("https://[2A00:1:0::1]/in", "https://[2a00:1::1]/in"),
    ] {
        assert_eq!(check(&[], typed).as_deref(), Ok(stored));
    }
}

#[test]
fn a_wrong_url_gets_its_own_error() {
    let too_long = format!("https://example.org/{}", "ü".repeat(MAX_URL / 6));
    for (url, error) in [
        ("", UrlError::Scheme),
        ("example.org/in", UrlError::Scheme),
        ("example.org:8443/in", UrlError::Scheme),
        ("file:///in", UrlError::Scheme),
        ("http://example.org/", UrlError::PlainHttp),
        ("http://93.184.215.14/", UrlError::PlainHttp),
        ("https://anna:hush@example.org/", UrlError::Credentials),
        ("https://:hush@example.org/", UrlError::Credentials),
        ("https://example.org@10.0.0.1/", UrlError::Credentials),
        ("https://example.org/#in", UrlError::Fragment),
        (&too_long, UrlError::TooLong),
    ] {
        assert_eq!(check(&[], url), Err(error), "{url}");
    }
    for host in [
        "",
        "a b",
        "a..b",
        "*.example.org",
        "localhost..",
        "a:0",
        "a:65536",
        "[fe80::1%25eth0]",
        "1.2.3.256",
    ] {
        let result = check(&[], &format!("https://{host}"));
        assert!(matches!(result, Err(UrlError::Invalid(_))), "{host}: {result:?}");
    }
}

#[test]
fn an_internal_address_is_recognised_in_every_notation() {
    let hosts = "127.0.0.1 127.1 2130706433 0x7f000001 0x7f.0.0.1 0177.0.0.1 017700000001 127.0.0.1. %31%32%37.0.0.1 \
                 １２７.0.0.1 127。0。0。1 ①②⑦.0.0.1 0 10.1 [::] [::1] [0:0:0:0:0:0:0:1] [::ffff:127.0.0.1] [::ffff:7f00:1] \
                 [::127.0.0.1] [64:ff9b::10.0.0.1] localhost LOCALHOST. shop.localhost ⓛocalhost \
                 10.0.0.1\\@example.org";
    for host in hosts.split_whitespace() {
        assert_eq!(
            check(&[], &format!("https://{host}/")),
            Err(UrlError::NotPublic),
            "{host}"
        );
    }
}

#[test]
fn allowed_networks_may_be_named_also_with_http() {
    let loopback = &["127.0.0.0/8"];
    for url in ["http://127.0.0.1:9000/", "https://127.9.9.9/", "http://localhost:9000/"] {
        assert_eq!(check(loopback, url).as_deref(), Ok(url));
    }
    assert_eq!(check(loopback, "http://[::1]/"), Err(UrlError::NotPublic));
    assert_eq!(check(loopback, "http://example.org/"), Err(UrlError::PlainHttp));
    let office = &["10.20.0.7"];
    assert!(check(office, "http://10.20.0.7/").is_ok());
    assert!(
        check(office, "http://accounting.internal/").is_ok(),
        "relays resolve it"
    );
    assert_eq!(check(office, "http://10.20.0.8/"), Err(UrlError::NotPublic));
    assert_eq!(check(office, "http://localhost/"), Err(UrlError::NotPublic));
}

#[test]
fn an_entry_is_a_network_or_an_address() {
    let entry = |text: &str| serde_json::from_value::<AllowedNetwork>(text.into());
    for (typed, meant) in [
        (" 10.0.0.0/8 ", "10.0.0.0/8"),
        ("10.0.0.7", "10.0.0.7/32"),
        ("::1", "::1/128"),
    ] {
        assert_eq!(serde_json::to_value(entry(typed).unwrap()).unwrap(), meant);
    }
    for (typed, remedy) in [
        ("10.0.0.7/8", "write 10.0.0.0/8 for the network, or 10.0.0.7 for this"),
        ("10.0.0.0/33", "from 0 to 32"),
        ("010.0.0.0/8", "write it like"),
        ("localhost", "write it like"),
    ] {
        let error = entry(typed).unwrap_err().to_string();
        assert!(error.contains(remedy), "{error}");
    }
}

#[test]
fn debug_output_has_no_path_and_no_query() {
    let endpoint = policy(&[])
        .check_url("https://example.org:8443/hush?token=hush")
        .unwrap();
    assert_eq!(format!("{endpoint:?}"), "Endpoint(https://example.org:8443/..)");
}
