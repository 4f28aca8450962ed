//! The cluster of the second release's fixture, with its payment provider, mail server and receiver of webhooks. The
//! story, the test of the fixture and the test of upgrades start it. All its processes have the story's time.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::Permissions;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::Timestamp;
use reqwest::Method;
use rotunda_chaos::cluster::{Builder, Cluster, lock_machine};
use rotunda_chaos::faults::FaultControl;
use rotunda_chaos::paid_orders::{Buyer, PlacedOrder};
use rotunda_chaos::payment_provider::{PaymentProvider, UNLIMITED};
use rotunda_chaos::visitor::Visitor;
use rotunda_chaos::wait;
use rotunda_chaos::webhook_receiver::Receiver;
use rotunda_mailbox::{Mailbox, Settings};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::recordings::story::Story;
use crate::recordings::{ADMIN, Exchange, Recording, check_states, copy, read};
use crate::{fault_library, has_fault_library};

pub(crate) const QUAY: &str = "lisbon-quay";
pub(crate) const CRANE: &str = "hamburg-crane";

/// The day after the story, for which most tickets are sold.
pub(crate) const TOMORROW: &str = "2026-03-27";

/// The files beside the data directories that belong to the fixture: the routers' keys and the provider's state.
pub(super) const FILES: [&str; 2] = ["contact-keys", "payments.jsonl"];

/// The shard map stores the addresses of the nodes, and only a majority can change one. So they are fixed: node `n` has
/// this port plus `n`, below those of other tests. A listener on the port itself is a lock for the whole machine.
const LOCK_PORT: u16 = 16_700;

/// How long a test waits for the ports, which a test of another checkout may use.
const LOCK_TIMEOUT: Duration = Duration::from_mins(10);

const WHAT: &str = "data of the second release";

pub(super) fn fixture() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/second-release")
}

/// See the module.
pub(crate) struct Harbour {
    // Fields are dropped in this order: the processes before their ports and files.
    pub(crate) cluster: Cluster,
    pub(super) provider: PaymentProvider,
    pub(crate) mailbox: Mailbox,
    pub(super) receiver: Receiver,
    pub(crate) story: Story,
    /// How far the clocks of the processes are ahead, in milliseconds.
    pub(super) clock_offset: i64,
    _ports: TcpListener,
    pub(super) folder: TempDir,
}

impl Harbour {
    /// Starts three nodes, a router and the provider on what `folder` contains, with clocks that show `moment`. The
    /// uptime probe is off, because it would add log entries.
    pub(super) async fn start(builder: Builder, folder: TempDir, moment: Timestamp) -> Option<Self> {
        let library = fault_library(folder.path(), WHAT)?;
        let machine = lock_machine().await;
        let address = |node: u16| SocketAddr::from((Ipv4Addr::LOCALHOST, LOCK_PORT + node));
        let addresses: BTreeMap<u32, SocketAddr> = (1..=3).map(|node| (node.into(), address(node))).collect();
        let ports = wait::until_within("the ports of the fixture", LOCK_TIMEOUT, async || {
            let bind = |address: &SocketAddr| TcpListener::bind(address).map_err(|error| format!("{address}: {error}"));
            let lock = bind(&address(0))?;
            addresses.values().try_for_each(|address| bind(address).map(drop))?;
            Ok(lock)
        })
        .await;

        let clock_offset = moment.as_millisecond() - Timestamp::now().as_millisecond();
        let clock = FaultControl::none(folder.path().join("clock.faults"));
        clock.set_clock_offset(clock_offset);
        let environment = clock.environment(&library);
        let mut provider = PaymentProvider::plan(folder.path(), UNLIMITED).with_environment(&environment);
        let cluster = builder
            .shards(2)
            .without_tls()
            .restored("harbour", &addresses)
            .data_dir(folder.path())
            .faults(&library)
            .clock_offset(clock_offset)
            .router_environment(&environment)
            .contact_keys()
            .webhook_allow("127.0.0.0/8")
            .router_flags("--probe-interval 0s")
            .router_flags(provider.router_flags())
            .start_on(Some(machine))
            .await;
        if !has_fault_library(&cluster, WHAT) {
            return None;
        }
        provider.start(&cluster.http_url(), &[]).await;
        Some(Self {
            story: Story::begin(&cluster),
            cluster,
            provider,
            mailbox: Mailbox::start(Settings::default()).await.unwrap(),
            receiver: Receiver::start().await,
            clock_offset,
            _ports: ports,
            folder,
        })
    }

    /// Starts the builder's programs on a copy of the fixture, and checks the states of the shards.
    pub(crate) async fn open(builder: Builder) -> Option<(Self, Recording, Vec<Exchange>)> {
        let folder = tempfile::tempdir().unwrap();
        copy(&fixture(), folder.path());
        // Git does not keep the permissions of the key file.
        std::fs::set_permissions(folder.path().join(FILES[0]), Permissions::from_mode(0o600)).unwrap();
        let (recording, exchanges) = read(&fixture());
        let moment = Timestamp::from_millisecond(recording.moment_ms).unwrap();
        let mut harbour = Self::start(builder, folder, moment).await?;
        check_states(&mut harbour.cluster, &recording).await;
        harbour.story.callers.secrets.clone_from(&recording.secrets);
        Some((harbour, recording, exchanges))
    }

    /// A token, cookie, code or id that the story has kept under this name.
    pub(crate) fn secret(&self, name: &str) -> String {
        self.story.callers.secrets[name].clone()
    }

    /// Sends a GET request that must succeed.
    pub(crate) async fn get(&mut self, path: &str, token: Option<&str>) -> Value {
        let (status, answer) = self.story.send(Method::GET, path, token, None).await;
        assert_eq!(status, 200, "{path}: {answer}");
        answer
    }

    /// A buyer with this client, who pays at the provider.
    pub(crate) fn buyer(&self, visitor: Visitor) -> Buyer {
        Buyer::new(visitor, self.provider.page().clone())
    }

    /// Starts a relay that sends mail and webhooks.
    pub(super) async fn add_relay(&mut self) -> usize {
        let settings = format!(
            "webhook_allow = [\"127.0.0.0/8\"]\n[mail]\nserver = \"{}\"\nplain = true\nremind_before = \"off\"\n\
             from = \"tickets@harbour.example\"\nshop_url = \"https://tickets.harbour.example\"\n",
            self.mailbox.smtp_url()
        );
        self.cluster.add_relay(&settings).await
    }

    /// Lets the fixture's sinks continue. The subscription first gets the URL of this test's receiver, and the events
    /// that wait for a retry become due.
    pub(crate) async fn resume_sinks(&mut self) {
        let (path, url) = (self.secret("subscription"), json!({ "url": self.receiver.url() }));
        self.story.done(Method::PATCH, &path, Some(ADMIN), url).await;
        self.story.post(&format!("{path}/replay"), Some(ADMIN), json!({})).await;
        self.add_relay().await;
    }

    /// Waits until both sinks have got all events.
    pub(crate) async fn until_delivered(&mut self) {
        wait::until("two sinks without a backlog", async || {
            let shown = self.get("/v1/sinks", Some(ADMIN)).await;
            let is_done = |sink: &&Value| ["pending", "waiting", "parked"].iter().all(|count| sink[count] == 0);
            let done = shown["data"].as_array().unwrap().iter().filter(is_done).count();
            (done == 2).then_some(()).ok_or_else(|| shown.to_string())
        })
        .await;
    }

    /// The ids of all events of orders, which the subscription gets.
    pub(super) async fn order_events(&mut self) -> BTreeSet<String> {
        let (mut ids, mut after) = (BTreeSet::new(), String::new());
        loop {
            let path = format!("/v1/events?types=order.confirmed,order.refunded&limit=1000{after}");
            let page = self.get(&path, Some(ADMIN)).await;
            let events = page["data"].as_array().unwrap().iter();
            ids.extend(events.map(|event| text(&event["global_id"])));
            if page["has_more"] == false {
                return ids;
            }
            after = format!("&after={}", text(&page["next_cursor"]));
        }
    }

    /// The ids of the events that the receiver has accepted.
    pub(super) fn accepted_events(&self) -> BTreeSet<String> {
        let requests = self.receiver.requests();
        let accepted = requests.iter().filter(|request| request.is_accepted());
        accepted.map(|request| request.id().to_owned()).collect()
    }

    /// Waits until the sinks are done. Checks that the receiver has got all events that the story left undelivered, all
    /// later ones, and no others.
    pub(crate) async fn check_webhooks(&mut self) {
        self.until_delivered().await;
        let delivered = self.secret("delivered events");
        let delivered: BTreeSet<String> = delivered.split(' ').map(str::to_owned).collect();
        let due = &self.order_events().await - &delivered;
        assert_eq!(self.accepted_events(), due);
    }

    /// The addresses that have got mail.
    pub(crate) fn recipients(&self) -> BTreeSet<String> {
        let mails = self.mailbox.after(0);
        mails.iter().flat_map(|mail| mail.recipients.clone()).collect()
    }

    /// Pays what is due at the provider, unless that is nothing, and confirms the order. Returns it.
    pub(super) async fn pay(&mut self, path: &str) -> Value {
        let shown = self.get(path, None).await;
        let buyer = self.buyer(Visitor::new(&self.cluster.http_url()));
        let mut order = placed(&shown);
        if shown["due"]["amount"] != 0 {
            buyer.pay(&mut order).await;
        }
        let confirmed = buyer.confirm(&order).await.json();
        assert_eq!(confirmed["status"], "done", "{confirmed}");
        confirmed
    }

    /// Places an order. Returns its path.
    pub(super) async fn order(&mut self, body: Value) -> String {
        let order = self.story.post("/v1/orders", None, body).await;
        format!("/v1/orders/{}", text(&order["id"]))
    }

    /// Enters the gift card (`gift-cards`) or promo code (`promo-code`) with this name. Returns the order.
    pub(super) async fn enter(&mut self, order: &str, kind: &str, name: &str) -> Value {
        let code = json!({ "code": self.secret(name) });
        self.story.post(&format!("{order}/{kind}"), None, code).await
    }

    /// Cancels an order, and waits for its refund.
    pub(super) async fn cancel(&mut self, order: &str) {
        self.story.post(&format!("{order}/cancel"), None, json!({})).await;
        wait::until("a refund", async || {
            let shown = self.get(order, None).await;
            let is_refunded = shown["refunds"][0]["status"] == "succeeded";
            is_refunded.then_some(()).ok_or_else(|| shown.to_string())
        })
        .await;
    }
}

/// An order of one adult's pass for tomorrow morning, by the buyer with this name. The venues are in different shards.
pub(crate) fn pass_for(name: &str) -> Value {
    json!({
        "bundle": "harbour-pass",
        "units": { "adult": 1 },
        "slots": [format!("general@{TOMORROW}T10:00+00:00"), format!("general@{TOMORROW}T13:00+01:00")],
        "contact": { "email": address_of(name), "language": "de" },
    })
}

/// The e-mail address of the buyer with this name.
pub(crate) fn address_of(name: &str) -> String {
    format!("{name}@example.org")
}

/// An order as the router shows it, for a [`Buyer`].
fn placed(order: &Value) -> PlacedOrder {
    PlacedOrder {
        id: text(&order["id"]),
        total: order["total"]["amount"].as_i64().unwrap(),
        pages: Vec::new(),
    }
}

#[track_caller]
pub(super) fn text(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}
