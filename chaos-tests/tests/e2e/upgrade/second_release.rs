//! The programs of the second release start on its fixture. Nodes, routers and the relay are replaced by the current
//! programs and back, while visitors book and a buyer pays for orders.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use rotunda_chaos::audit::Audit;
use rotunda_chaos::balancer::Balancer;
use rotunda_chaos::binaries::{self, SECOND_RELEASE};
use rotunda_chaos::cluster::Cluster;
use rotunda_chaos::paid_orders::Buyer;
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{self, Behaviour, Traffic};
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_history::Recorder;
use rotunda_protocol::version::release;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use super::{DRAIN_DELAY, programs_of, restart_all_from, versions};
use crate::operator::{rotunda_json, rotunda_stdout, stdout_of};
use crate::second_release::harbour::{CRANE, Harbour, TOMORROW, address_of, pass_for};

/// Concurrent visitors: few, because each of their sales also issues an invoice, and a relay shares the cores.
const VISITORS: usize = 4;

/// Pause between two orders, so that the relay keeps up and the mailbox keeps all mail.
const ORDER_PAUSE: Duration = Duration::from_millis(300);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: upgrades from the second release"]
async fn a_rolling_upgrade_and_downgrade_fails_no_request_and_loses_no_event() {
    let Some(old) = programs_of(SECOND_RELEASE) else { return };
    let builder = Cluster::builder().programs(&old).default_timing();
    let builder = builder
        .router_flags(DRAIN_DELAY)
        .router_flags("--trusted-proxy 127.0.0.0/8");
    let Some((mut harbour, ..)) = Harbour::open(builder).await else {
        return;
    };
    harbour.resume_sinks().await;
    harbour.cluster.add_router().await;
    let balancer = Balancer::over(harbour.cluster.http_urls());
    let (recorder, visitor) = (Recorder::default(), || Visitor::behind(&balancer));
    let offers = traffic::offers(&visitor(), TOMORROW, TOMORROW).await;
    let everything = Behaviour::Everything;
    let traffic = Traffic::start_as(
        recorder.clone(),
        visitor,
        None,
        VISITORS,
        everything,
        &offers[0],
        &offers,
    );
    let chief = harbour.buyer(visitor().with_session(harbour.secret("chief's session")));
    let stop = CancellationToken::new();
    let orders = tokio::spawn(buy_passes(harbour.buyer(visitor()), chief, stop.clone()));

    let cluster = &mut harbour.cluster;
    for programs in [&binaries::folder(), &old] {
        restart_all_from(cluster, programs, &recorder, &balancer).await;
        let (versions, expected) = (versions(cluster).await, version_of(programs));
        assert!(
            versions.iter().all(|version| release(version) == expected),
            "{versions:?}"
        );
        let shown = rotunda_json(cluster, &["cluster", "version"]);
        assert_eq!(shown["cluster_version"], SECOND_RELEASE.newest_version, "{shown}");
    }

    stop.cancel();
    let (orders, history) = (orders.await.unwrap(), traffic.stop().await);
    harbour.check_webhooks().await;
    let recipients = harbour.recipients();
    for order in 0..orders {
        assert!(
            recipients.contains(&address_of(&buyer_name(order))),
            "order {order} got no mail"
        );
    }
    let audit = Audit::run(&mut harbour.cluster, &history).await;
    let (failed, shown) = balancer.failures();
    print_uncaptured(format!(
        "three nodes, two routers and a relay upgraded and downgraded in turn, {orders} orders, {failed} requests \
         failed\n{audit}"
    ));
    assert_eq!(failed, 0, "requests failed:\n{}", shown.join("\n"));
    audit.assert_sound();
    assert_eq!(history.unknown().count(), 0);
    rotunda_stdout(&harbour.cluster, &["ledger", "verify"]);
}

/// The version that the node in this directory prints, such as `0.1.0+a5838c4`.
fn version_of(programs: &Path) -> String {
    let output = Command::new(programs.join("rotunda-node")).arg("--version").output();
    let line = stdout_of(&output.unwrap());
    line.split_whitespace().nth(1).unwrap().to_owned()
}

fn buyer_name(order: usize) -> String {
    format!("buyer-{order}")
}

/// Buys one pass after the other, and returns their number. A gift card pays a part of each, and the provider the rest.
/// The manager who signed in with the second release issues the cards.
async fn buy_passes(buyer: Buyer, chief: Buyer, stop: CancellationToken) -> usize {
    let card = json!({ "amount": { "amount": 500, "currency": "EUR" }, "reason": "goodwill" });
    let post = async |caller: &Buyer, path: String, body| {
        let answer = caller.send(&Request::post(path, Some(body))).await;
        assert!(answer.is_success(), "{}", answer.json());
        answer.json()
    };
    let mut count = 0;
    while !stop.is_cancelled() {
        let issued = post(&chief, format!("/v1/admin/venues/{CRANE}/gift-cards"), card.clone()).await;
        let mut order = buyer.place(pass_for(&buyer_name(count))).await.unwrap();
        let code = json!({ "code": issued["code"] });
        post(&buyer, format!("/v1/orders/{}/gift-cards", order.id), code).await;
        buyer.pay(&mut order).await;
        let confirmed = buyer.confirm(&order).await.json();
        assert_eq!(confirmed["status"], "done", "{confirmed}");
        count += 1;
        tokio::time::sleep(ORDER_PAUSE).await;
    }
    count
}
