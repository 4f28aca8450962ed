//! Lookups, connecting, and keeping connections open. The clock is paused.

use std::io::ErrorKind;
use std::time::Duration;

use futures::future::join_all;
use rotunda_webhooks::SendError;
use tokio::time::sleep;

use crate::fake::{Network, OK, Reply, status};

#[tokio::test(start_paused = true)]
async fn a_name_without_addresses_is_an_error_that_is_not_remembered() {
    let network = Network::default();
    let client = network.client(&["10.1.0.0/16"], "http://receiver.test/");
    assert_eq!(status(&client).await, Err(SendError::Dns));
    network.set_name("receiver.test", &[]);
    assert_eq!(status(&client).await, Err(SendError::Dns));
    network.set_name("receiver.test", &["10.1.0.7"]);
    assert_eq!(status(&client).await, Ok(200));
}

#[tokio::test(start_paused = true)]
async fn a_silent_name_server_gets_one_lookup_and_delays_no_other_name() {
    let network = Network::default();
    network.with(|state| state.names.insert("slow.test".into(), None));
    network.set_name("quick.test", &["10.1.0.7"]);
    let sender = network.sender(&["10.1.0.0/16"]);
    let client = |name| sender.client(format!("http://{name}/").parse().unwrap());
    let slow = [client("slow.test"), client("slow.test")];
    let mut waiting = std::pin::pin!(join_all((0..100).map(|index| status(&slow[index % 2]))));
    let quick = client("quick.test");
    tokio::select! {
        biased;
        _ = &mut waiting => panic!("the quick name waited for the slow one"),
        result = status(&quick) => assert_eq!(result, Ok(200)),
    }
    assert_eq!(waiting.await, [Err(SendError::Dns); 100]);
    // The attempts have given up, but the lookup still has its thread.
    assert_eq!(status(&slow[0]).await, Err(SendError::Dns));
    assert_eq!(network.with(|state| state.lookups.clone()), ["slow.test", "quick.test"]);
}

#[tokio::test(start_paused = true)]
async fn dead_addresses_are_passed_over() {
    let network = Network::default();
    network.set_name(
        "receiver.test",
        &["fd00::1", "fd00::2", "fd00::3", "10.1.0.1", "10.1.0.2"],
    );
    network.with(|state| {
        state.black_holes = ["fd00::1", "fd00::2", "fd00::3"]
            .map(|text| text.parse().unwrap())
            .into();
        state.refusing.push("10.1.0.1".parse().unwrap());
    });
    let client = network.client(&["10.1.0.0/16", "fd00::/8"], "http://receiver.test/");
    assert_eq!(status(&client).await, Ok(200));
    let in_turns = ["[fd00::1]:80", "10.1.0.1:80", "[fd00::2]:80", "10.1.0.2:80"];
    assert_eq!(network.connects(), in_turns);
}

#[tokio::test(start_paused = true)]
async fn a_host_that_does_not_accept_is_a_connect_error() {
    let (network, client) = Network::with_receiver([]);
    let address = "10.1.0.7".parse().unwrap();
    network.with(|state| state.refusing.push(address));
    assert_eq!(
        status(&client).await,
        Err(SendError::Connect(ErrorKind::ConnectionRefused))
    );
    network.with(|state| state.black_holes.push(address));
    assert_eq!(status(&client).await, Err(SendError::Connect(ErrorKind::TimedOut)));
}

#[tokio::test(start_paused = true)]
async fn a_connection_is_used_again_and_closed_when_idle() {
    let (network, client) = Network::with_receiver([]);
    for round in 1..=2 {
        for _ in 0..3 {
            assert_eq!(status(&client).await, Ok(200));
        }
        assert_eq!((network.connects().len(), network.open_connections().await), (round, 1));
        sleep(Duration::from_secs(60)).await;
        assert_eq!(network.open_connections().await, 0);
    }
    assert_eq!(status(&client).await, Ok(200));
    drop(client);
    assert_eq!(network.open_connections().await, 0);
}

#[tokio::test(start_paused = true)]
async fn a_busy_subscription_follows_a_change_in_dns() {
    let (network, client) = Network::with_receiver([]);
    for _ in 0..40 {
        assert_eq!(status(&client).await, Ok(200));
        network.set_name("receiver.test", &["10.1.0.8"]);
        sleep(Duration::from_secs(10)).await;
    }
    assert_eq!(network.connects(), ["10.1.0.7:8080", "10.1.0.8:8080"]);
}

#[tokio::test(start_paused = true)]
async fn a_connection_that_the_receiver_closed_fails_no_attempt() {
    // The first connection is closed while it is idle, the second one when the next request arrives.
    let (network, client) = Network::with_receiver([Reply::Close(OK), Reply::Text(OK.into()), Reply::Close("")]);
    for _ in 0..3 {
        assert_eq!(status(&client).await, Ok(200));
        sleep(Duration::from_secs(1)).await;
    }
    assert_eq!(network.connects().len(), 3);
    let requests = network.with(|state| state.requests.clone());
    assert_eq!((requests.len(), &requests[2]), (4, &requests[3]));
}

#[tokio::test(start_paused = true)]
async fn a_new_connection_that_is_closed_fails_the_attempt() {
    let (network, client) = Network::with_receiver([Reply::Close("")]);
    assert_eq!(status(&client).await, Err(SendError::Closed));
    assert_eq!(network.connects().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn a_cancelled_attempt_closes_its_connection() {
    let (network, client) = Network::with_receiver([Reply::Text(String::new())]);
    tokio::select! {
        result = status(&client) => panic!("{result:?}"),
        open = network.open_connections() => assert_eq!(open, 1),
    }
    assert_eq!(network.open_connections().await, 0);
}
