//! Relays, the mail server and a shard's leader fail while buyers pay. Every order gets its confirmation, and a mail
//! that is sent twice has the same `Message-ID`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use rotunda_chaos::cluster::metric;
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::wait;
use serde_json::json;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::server::{self, MailServer};
use super::shop::Shop;

/// The mail server stores this buyer's mail without a reply, so the relay cannot know that it was accepted.
const TWIN: &str = "twin@visitors.example";

const TAKEOVERS: &str = "rotunda_relay_takeovers_total";

/// A shop with two relays, and buyers who keep coming.
struct Scene {
    shop: Shop,
    server: MailServer,
    sold: Arc<AtomicUsize>,
    stop: CancellationToken,
    buying: JoinSet<()>,
}

fn address(number: usize) -> String {
    format!("buyer-{number}@visitors.example")
}

impl Scene {
    async fn begin() -> Self {
        let mut shop = Shop::open().await;
        let server = MailServer::start(&json!({})).await;
        for _ in 0..2 {
            shop.museums.cluster.add_relay(&server.settings()).await;
        }
        let (sold, stop) = (Arc::new(AtomicUsize::new(0)), CancellationToken::new());
        let (customers, count, stopped) = (shop.customers.clone(), Arc::clone(&sold), stop.clone());
        let mut buying = JoinSet::new();
        buying.spawn(async move {
            while !stopped.is_cancelled() {
                customers.buy_pass(&address(count.load(Ordering::Relaxed)), "en").await;
                count.fetch_add(1, Ordering::Relaxed);
                tokio::time::sleep(Duration::from_millis(150)).await;
            }
        });
        let scene = Self {
            shop,
            server,
            sold,
            stop,
            buying,
        };
        scene.until_mail_flows().await;
        scene
    }

    /// Waits for the mail of an order that has not been placed yet.
    async fn until_mail_flows(&self) {
        let next = address(self.sold.load(Ordering::Relaxed) + 1);
        self.server.until_mails(&next, 1).await;
    }

    /// Returns the relay that holds the lease, while it waits for the reply to the mail for [`TWIN`].
    async fn relay_amid_a_mail(&self) -> usize {
        self.server.set_rules(&json!({ TWIN: "silent" }));
        self.shop.customers.buy_pass(TWIN, "en").await;
        self.server.until_mails(TWIN, 1).await;
        self.server.set_rules(&json!({}));
        // A mail without a reply delays no other.
        self.until_mail_flows().await;
        // All orders have the same home, so one lease has all mail.
        self.shop.museums.cluster.relay_with_leases("mail").await
    }

    async fn takeovers(&self, relay: usize) -> f64 {
        let page = self.shop.museums.cluster.relay_metrics(relay).await.unwrap();
        metric(&page, TAKEOVERS).unwrap()
    }

    /// Checks that each order has one mail, perhaps in several copies. Returns the number of further copies.
    async fn end(mut self) -> usize {
        self.stop.cancel();
        self.buying.join_next().await.unwrap().unwrap();
        let sold = self.sold.load(Ordering::Relaxed);
        let mails = wait::until("a mail for each order", async || {
            let mails = self.server.mails();
            let has_mail = |buyer: &String| mails.iter().any(|mail| mail.to == *buyer);
            let missing: Vec<String> = (0..sold).map(address).filter(|buyer| !has_mail(buyer)).collect();
            missing.is_empty().then_some(mails).ok_or(format!("{missing:?}"))
        })
        .await;
        let mut ids: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for mail in &mails {
            ids.entry(&mail.to).or_default().insert(&mail.id);
        }
        assert!(ids.values().all(|ids| ids.len() == 1), "{ids:?}");
        assert_eq!(ids.values().flatten().collect::<BTreeSet<_>>().len(), ids.len());
        self.shop.museums.cluster.assert_processes_run();
        print_uncaptured(format!("{} orders, {} mails", ids.len(), mails.len()));
        mails.len() - ids.len()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: needs a mail server, and waits for a lease"]
async fn no_mail_is_lost_when_relay_mail_server_and_leader_are_killed() {
    if !server::is_installed() {
        return;
    }
    let mut scene = Scene::begin().await;
    let holder = scene.relay_amid_a_mail().await;
    scene.shop.museums.cluster.kill_relay(holder);
    scene.server.until_mails(TWIN, 2).await;
    assert!(scene.takeovers(1 - holder).await >= 1.0);
    scene.shop.museums.cluster.start_relay(holder).await;
    scene.until_mail_flows().await;

    scene.server.process.kill();
    scene.shop.until_attempt("SMTP failed at the connection").await;
    scene.server.process.start_again();
    scene.until_mail_flows().await;

    scene.shop.museums.kill_leader_of("lisbon-tides").await;
    scene.until_mail_flows().await;
    assert!(scene.end().await >= 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: needs a mail server, and waits for a lease"]
async fn a_paused_relay_loses_its_lease_and_works_again_after_it_resumes() {
    if !server::is_installed() {
        return;
    }
    let mut scene = Scene::begin().await;
    let holder = scene.relay_amid_a_mail().await;
    scene.shop.museums.cluster.relay(holder).pause();
    scene.server.until_mails(TWIN, 2).await;
    scene.until_mail_flows().await;

    let cluster = &mut scene.shop.museums.cluster;
    cluster.relay(holder).resume();
    wait::until("the resumed relay to give up its lease", async || {
        cluster.relay_metrics(holder).await?;
        let leases = cluster.relay_leases(holder, "mail").await;
        (leases == 0).then_some(()).ok_or(format!("{leases} leases"))
    })
    .await;
    cluster.terminate_relay(1 - holder);
    scene.until_mail_flows().await;
    scene.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: needs a mail server"]
async fn sigterm_hands_the_lease_over_without_a_duplicate() {
    if !server::is_installed() {
        return;
    }
    let mut scene = Scene::begin().await;
    let cluster = &mut scene.shop.museums.cluster;
    let holder = cluster.relay_with_leases("mail").await;
    cluster.terminate_relay(holder);
    scene.until_mail_flows().await;
    assert_eq!(scene.takeovers(1 - holder).await, 0.0, "the lease was released");
    assert_eq!(scene.end().await, 0);
}

mod nightly {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    #[ignore = "make nightly: waits for the deadlines of SMTP"]
    async fn a_mail_server_that_never_answers_is_given_up_and_tried_again() {
        if !server::is_installed() {
            return;
        }
        let mut shop = Shop::open().await;
        let server = MailServer::start(&json!({})).await;
        server.set_rules(&json!({ TWIN: "silent" }));
        // The kernel still accepts its connections.
        server.process.pause();
        let settings = format!("{}connections = 1\naccept_timeout = \"5s\"\n", server.settings());
        shop.museums.cluster.add_relay(&settings).await;
        shop.customers.buy_pass(TWIN, "en").await;
        shop.until_attempt("did not answer the connection in time").await;

        server.process.resume();
        server.until_mails(TWIN, 1).await;
        server.set_rules(&json!({}));
        shop.until_attempt("did not answer the message in time").await;
        // The server reads nothing more on that connection, so the retry must not use it.
        let mails = server.until_mails(TWIN, 2).await;
        assert_eq!(mails[0].id, mails[1].id);
    }
}
