//! The check before each connection. All names and addresses here exist only in the fake network.

use std::net::IpAddr;

use ipnet::IpNet;
use rotunda_webhooks::SendError;

use crate::fake::{Network, Reply, status};

const PUBLIC: &str = "93.184.215.14";
const NONE: [&str; 0] = [];

/// The blocks of IANA's special-purpose registries, multicast, and some IPv6 space that is not allocated.
const REFUSED: &str = "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16/32 169.254.0.0/16 172.16.0.0/12 \
    192.0.0.0/24 192.0.2.0/24 192.31.196.0/24 192.52.193.0/24 192.88.99.0/24 192.168.0.0/16 192.175.48.0/24 \
    198.18.0.0/15 198.51.100.0/24 203.0.113.0/24 224.0.0.0/4 240.0.0.0/4 \
    ::/128 ::1/128 ::/96 ::ffff:0:0/96 ::ffff:0:0:0/96 ::ffff:93.184.215.14/128 64:ff9b::/96 64:ff9b:1::/48 100::/64 \
    100:0:0:1::/64 1000::/4 2001::/23 2001::/32 2001:2::/48 2001:db8::/32 2002::/16 2620:4f:8000::/48 3ffe::/16 \
    3fff::/20 4000::/3 5f00::/16 fc00::/7 fe80::/10 fec0::/10 ff00::/8";

/// Public neighbours of those blocks.
const NEIGHBOURS: &str = "1.0.0.0 9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 126.255.255.255 128.0.0.0 \
    169.253.255.255 169.255.0.0 172.15.255.255 172.32.0.0 192.0.1.0 192.0.3.0 192.167.255.255 192.169.0.0 \
    198.17.255.255 198.20.0.0 203.0.114.0 223.255.255.255 2001:200:: 2001:db7:ffff:: 2001:db9:: 2003:: 2a00:1::1";

/// Sends to a name with these addresses. Returns the result, and the calls of the connector.
async fn attempt(allowed: &[&str], scheme: &str, addresses: &[&str]) -> (Result<u16, SendError>, Vec<String>) {
    let network = Network::default();
    network.set_name("receiver.test", addresses);
    let result = status(&network.client(allowed, &format!("{scheme}://receiver.test/"))).await;
    (result, network.connects())
}

fn in_url(address: IpAddr) -> String {
    match address {
        IpAddr::V4(_) => address.to_string(),
        IpAddr::V6(_) => format!("[{address}]"),
    }
}

#[tokio::test]
async fn no_special_address_is_connected_to() {
    for block in REFUSED.split_whitespace() {
        let block: IpNet = block.parse().unwrap();
        for address in [block.network(), block.broadcast()] {
            let by_name = attempt(&[], "https", &[&address.to_string()]).await;
            assert_eq!(by_name, (Err(SendError::NotPublic), vec![]), "{address}");

            let network = Network::default();
            let client = network.client(&[], &format!("https://{}/", in_url(address)));
            assert_eq!(status(&client).await, Err(SendError::NotPublic), "{address}");
            assert_eq!(network.connects(), NONE);
        }
    }
}

#[tokio::test]
async fn a_public_address_is_connected_to() {
    for address in NEIGHBOURS.split_whitespace() {
        let (_, connects) = attempt(&[], "https", &[address]).await;
        assert_eq!(connects, [format!("{}:443", in_url(address.parse().unwrap()))]);
    }
}

#[tokio::test]
async fn one_internal_address_among_public_ones_refuses_all() {
    let mut late = vec![PUBLIC; 20];
    late.push("fd00::1");
    for addresses in [vec![PUBLIC, "10.0.0.1"], vec!["10.0.0.1", PUBLIC], late] {
        let result = attempt(&[], "https", &addresses).await;
        assert_eq!(result, (Err(SendError::NotPublic), vec![]), "{addresses:?}");
    }
}

#[tokio::test]
async fn http_needs_every_address_to_be_allowed() {
    let allowed = &["10.1.0.0/16"];
    let refused = (Err(SendError::PlainHttp), vec![]);
    assert_eq!(attempt(allowed, "http", &[PUBLIC]).await, refused);
    assert_eq!(attempt(allowed, "http", &["10.1.0.7", PUBLIC]).await, refused);
    let beside = attempt(allowed, "http", &["10.1.0.7", "10.2.0.7"]).await;
    assert_eq!(beside, (Err(SendError::NotPublic), vec![]));
    let inside = attempt(allowed, "http", &["10.1.0.7", "10.1.0.8"]).await;
    assert_eq!(inside, (Ok(200), vec!["10.1.0.7:80".to_owned()]));
}

#[tokio::test]
async fn allowing_nat64_does_not_allow_the_internal_addresses_behind_it() {
    let allowed = &["64:ff9b::/96", "::ffff:0:0/96"];
    for address in ["64:ff9b::10.0.0.1", "::ffff:10.0.0.1"] {
        let result = attempt(allowed, "https", &[address]).await;
        assert_eq!(result, (Err(SendError::NotPublic), vec![]));
    }
    let public = &["64:ff9b::93.184.215.14"];
    assert_eq!(attempt(allowed, "https", public).await.1, ["[64:ff9b::5db8:d70e]:443"]);
    let plain = attempt(allowed, "http", public).await;
    assert_eq!(plain, (Err(SendError::PlainHttp), vec![]));
}

#[tokio::test]
async fn a_changed_answer_is_checked_again() {
    // The second request finds its connection closed, so the same attempt opens another one.
    let (network, client) = Network::with_receiver([Reply::Text(crate::fake::OK.into()), Reply::Close("")]);
    assert_eq!(status(&client).await, Ok(200));
    assert_eq!(
        network.with(|state| state.lookups.len()),
        1,
        "one lookup is checked and used"
    );
    network.set_name("receiver.test", &["10.2.0.1"]);
    assert_eq!(status(&client).await, Err(SendError::NotPublic));
    assert_eq!(status(&client).await, Err(SendError::NotPublic));
    network.set_name("receiver.test", &["10.1.0.8"]);
    assert_eq!(status(&client).await, Ok(200));
    assert_eq!(network.connects(), ["10.1.0.7:8080", "10.1.0.8:8080"]);
}

#[tokio::test]
async fn a_redirect_is_not_followed() {
    for code in [301, 302, 303, 307, 308] {
        let redirect = format!("HTTP/1.1 {code} Moved\r\nlocation: http://10.1.0.9/\r\ncontent-length: 0\r\n\r\n");
        let (network, client) = Network::with_receiver([Reply::Text(redirect)]);
        assert_eq!(status(&client).await, Ok(code));
        assert_eq!(network.connects(), ["10.1.0.7:8080"]);
        assert_eq!(network.with(|state| state.requests.len()), 1);
    }
}

#[tokio::test]
async fn localhost_means_the_allowed_loopback_addresses_whatever_dns_says() {
    let network = Network::default();
    network.set_name("shop.localhost", &[PUBLIC]);
    let refused = network.client(&[], "https://shop.localhost/");
    assert_eq!(status(&refused).await, Err(SendError::NotPublic));
    assert_eq!(network.connects(), NONE);
    let allowed = network.client(&["127.0.0.0/8"], "http://shop.localhost:9000/");
    assert_eq!(status(&allowed).await, Ok(200));
    assert_eq!(network.connects(), ["127.0.0.1:9000"]);
    assert_eq!(network.with(|state| state.lookups.clone()), NONE);
}

#[tokio::test]
async fn errors_name_no_address_and_no_part_of_the_url() {
    let (network, client) = Network::with_receiver([Reply::Close("hush from 10.1.0.7\r\n\r\n")]);
    let mut errors = vec![status(&client).await];
    network.with(|state| state.refusing.push("10.1.0.7".parse().unwrap()));
    errors.push(status(&client).await);
    network.set_name("receiver.test", &["10.2.0.1"]);
    errors.push(status(&client).await);
    for error in errors {
        let text = error.unwrap_err().to_string();
        assert!(!text.contains("10.") && !text.contains("hush"), "{text}");
    }
}
