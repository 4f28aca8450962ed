//! Buyers pay for a combined ticket of two museums while routers, leaders and the payment provider fail. At the end the
//! provider's book, the ledgers and the tickets agree to the cent.

use std::time::Duration;

use futures::future::join_all;
use rotunda_chaos::balancer::Balancer;
use rotunda_chaos::cluster::{Cluster, MERIDIAN};
use rotunda_chaos::paid_orders::{Books, Buyer, Crowd, PASS, PlacedOrder, VENUES, bundle_slots};
use rotunda_chaos::payment_provider::{Attempt, PaymentProvider, UNLIMITED};
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::day;
use rotunda_chaos::visitor::Visitor;
use serde_json::json;

use crate::operator::{rotunda_json, rotunda_stdout};

/// Orders in each part of the test.
const ORDERS: usize = 12;

/// A cluster with two routers and a payment provider.
struct Shop {
    cluster: Cluster,
    provider: PaymentProvider,
    buyer: Buyer,
    /// Some slots of each museum.
    slots: Vec<Vec<String>>,
    orders: Vec<PlacedOrder>,
    _folder: tempfile::TempDir,
}

impl Shop {
    async fn open() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut provider = PaymentProvider::plan(folder.path(), UNLIMITED);
        let mut cluster = Cluster::builder().router_flags(provider.router_flags()).start().await;
        let second = cluster.add_router().await;
        // The second router gets the webhooks, and the first one is killed.
        provider.start(&second, &[]).await;
        cluster.import(MERIDIAN).await;
        cluster.until_replicas_agree().await;
        let visitor = Visitor::behind(&Balancer::over(cluster.http_urls()));
        let slots = bundle_slots(&visitor, PASS, (&day(2), &day(9)), 8).await;
        Shop {
            buyer: Buyer::new(visitor, provider.page().clone()),
            cluster,
            provider,
            slots,
            orders: Vec::new(),
            _folder: folder,
        }
    }

    /// Places `count` orders of one or two passes at the same time.
    async fn order(&self, count: usize) -> Vec<PlacedOrder> {
        let order = |n: usize| async move {
            let slots: Vec<String> = self.slots.iter().map(|slots| slots[n % slots.len()].clone()).collect();
            let placed = self.buyer.order(PASS, &slots, 1 + n as u32 % 2).await;
            placed.unwrap_or_else(|refusal| panic!("{}", refusal.json()))
        };
        join_all((0..count).map(order)).await
    }

    /// Places `count` orders and pays for them.
    async fn order_and_pay(&self, count: usize) -> Vec<PlacedOrder> {
        let mut orders = self.order(count).await;
        join_all(orders.iter_mut().map(|order| self.buyer.pay(order))).await;
        orders
    }

    /// Fetches the tickets of orders that are paid.
    async fn fetch_tickets(&mut self, orders: Vec<PlacedOrder>) {
        for answer in join_all(orders.iter().map(|order| self.buyer.confirm(order))).await {
            assert_eq!(answer.status, 200, "{}", answer.json());
        }
        self.orders.extend(orders);
    }

    /// Sells `count` orders from the first request to the tickets.
    async fn sell(&mut self, count: usize) {
        let orders = self.order_and_pay(count).await;
        self.fetch_tickets(orders).await;
    }

    /// Kills the first router after buyers have paid. The other one gives them their tickets.
    async fn lose_a_router(&mut self, count: usize) {
        let orders = self.order_and_pay(count).await;
        self.cluster.kill_router();
        self.fetch_tickets(orders).await;
        self.cluster.start_router();
        let url = self.cluster.http_url();
        self.cluster.until_url_ready(&url).await;
    }

    /// Kills the leader of each museum in turn while buyers fetch their tickets.
    async fn lose_leaders(&mut self, count: usize) {
        for venue in VENUES {
            let shard = self.cluster.shard_of(venue).await;
            let leader = self.cluster.leader_of(shard).await;
            let orders = self.order_and_pay(count).await;
            self.cluster.kill(leader);
            self.fetch_tickets(orders).await;
            self.cluster.start_node(leader);
            self.cluster.until_caught_up(leader).await;
        }
    }

    /// Sells orders while the provider loses answers, or answers 500 before or after the effect. Then kills the
    /// provider after buyers have paid, and starts it again while they fetch their tickets.
    async fn lose_the_provider(&mut self, count: usize) {
        let faults = json!([
            { "on": "create_session", "fault": "lost_after_effect", "chance": 20 },
            { "on": "capture", "fault": "error_after_effect", "chance": 30 },
            { "on": "capture", "fault": "lost_after_effect", "chance": 30 },
            { "on": "capture", "fault": "error_before_effect", "chance": 20 },
            { "fault": "webhook_never", "chance": 50 },
            { "fault": "webhook_twice", "chance": 50 }
        ]);
        self.provider.page().set_faults(faults).await;
        self.sell(count).await;
        self.provider.page().set_faults(json!([])).await;

        let orders = self.order_and_pay(count).await;
        self.provider.kill();
        let buyer = self.buyer.clone();
        let confirmed = async { join_all(orders.iter().map(|order| buyer.confirm(order))).await };
        let restarted = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            self.provider.start_again().await;
        };
        let (answers, ()) = tokio::join!(confirmed, restarted);
        for answer in answers {
            assert_eq!(answer.status, 200, "{}", answer.json());
        }
        self.orders.extend(orders);
    }

    /// Buyers whose card is declined, who pay twice, who give up, and who cancel.
    async fn change_minds(&mut self) {
        let page = self.provider.page().clone();
        let mut orders = self.order(4).await;
        let declined = self.buyer.begin_payment(&mut orders[0]).await;
        assert_eq!(page.pay(&declined, "declined").await, Attempt::Declined);
        assert_eq!(self.buyer.confirm(&orders[0]).await.code(), "payment_required");
        self.buyer.pay(&mut orders[0]).await;

        // The buyer pays in two tabs. Only one payment pays for the order. The other page may be closed before the
        // buyer pays there.
        let tabs = [
            self.buyer.begin_payment(&mut orders[1]).await,
            self.buyer.begin_payment(&mut orders[1]).await,
        ];
        for attempt in join_all(tabs.iter().map(|tab| page.pay(tab, "ok"))).await {
            assert_ne!(attempt, Attempt::Declined);
        }

        self.buyer.pay(&mut orders[2]).await;
        for order in &orders[..3] {
            let answer = self.buyer.confirm(order).await;
            assert_eq!(answer.status, 200, "{}", answer.json());
        }
        let cancelled = self.buyer.change(&orders[2], "cancel").await;
        assert_eq!(cancelled.status, 200, "{}", cancelled.json());
        let _unpaid = self.buyer.begin_payment(&mut orders[3]).await;
        let released = self.buyer.change(&orders[3], "release").await;
        assert_eq!(released.status, 200, "{}", released.json());
        self.orders.extend(orders);
    }

    async fn compare_books(&self) {
        let staff = Visitor::new(&self.cluster.http_url()).with_token(self.cluster.token());
        let books = Books {
            staff,
            page: self.provider.page().clone(),
            venues: &VENUES,
        };
        let report = books.until_they_agree(&self.orders).await;
        let report = report.unwrap_or_else(|difference| panic!("{difference}"));
        assert_eq!(report.paid_orders + report.unpaid_orders, self.orders.len());
        assert!(report.refunded > 0, "{report}");
        let statement = rotunda_json(&self.cluster, &["payments", "reconcile"]);
        let sums = json!([{
            "venue": VENUES[0], "currency": "EUR", "payments": report.captured, "refunds": -report.refunded,
            "chargebacks": 0, "fees": -report.fees, "balance": report.captured - report.refunded - report.fees,
        }]);
        assert_eq!((&statement["venues"], &statement["repaired"]), (&sums, &json!(0)));
        let table = rotunda_stdout(&self.cluster, &["payments", "reconcile"]);
        assert!(
            table.contains(VENUES[0]) && table.contains("0 repaired, 0 different"),
            "{table}"
        );
        print_uncaptured(format!("money and tickets agree: {report}"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn money_and_tickets_agree_after_a_router_leaders_and_the_provider_failed() {
    let mut shop = Shop::open().await;
    shop.change_minds().await;
    shop.lose_a_router(ORDERS).await;
    shop.lose_leaders(ORDERS).await;
    shop.lose_the_provider(ORDERS).await;
    shop.compare_books().await;
}

/// The buyers never pause, so each kill hits orders between any two of their steps.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: thousands of paid orders with faults"]
async fn money_and_tickets_agree_after_thousands_of_orders() {
    const BETWEEN_FAULTS: usize = 400;
    let mut shop = Shop::open().await;
    let buyers = Crowd::start(&shop.buyer, 128, 1).await;
    for venue in VENUES {
        buyers.until_more_orders(BETWEEN_FAULTS).await.unwrap();
        let shard = shop.cluster.shard_of(venue).await;
        let leader = shop.cluster.leader_of(shard).await;
        shop.cluster.kill(leader);
        buyers.until_more_orders(BETWEEN_FAULTS).await.unwrap();
        shop.cluster.start_node(leader);
        shop.cluster.kill_router();
        shop.cluster.start_router();
        shop.provider.page().make_flaky().await;
        buyers.until_more_orders(BETWEEN_FAULTS).await.unwrap();
        shop.provider.kill();
        shop.provider.start_again().await;
        shop.cluster.until_caught_up(leader).await;
    }
    shop.orders = buyers.stop().await.unwrap();
    shop.compare_books().await;
}
