//! Opens the data of the second release with the current programs, and goes on selling. `fixtures/second-release` has
//! the directories of three nodes with orders, vouchers, invoices, sinks, sessions and finished moves, and the responses
//! of that release's router. [`story`] has created it, and [`crate::recordings`] compares the responses.

pub(crate) mod harbour;
mod story;

use std::collections::BTreeSet;

use reqwest::Method;
use rotunda_chaos::cluster::{Cluster, OPERATOR};
use rotunda_chaos::wait;
use rotunda_protocol::proto::placement::Step;
use rotunda_protocol::version::Formats;
use serde_json::{Value, json};

use self::harbour::{CRANE, Harbour, QUAY, address_of, pass_for, text};
use crate::moves::deadline;
use crate::operator::rotunda_stdout;
use crate::recordings::check_answers;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn data_of_the_second_release_is_complete_and_can_be_used() {
    let Some((mut harbour, recording, exchanges)) = Harbour::open(Cluster::builder()).await else {
        return;
    };
    check_answers(&mut harbour.cluster, &recording, &exchanges).await;
    let placement = harbour.cluster.until_reported().await;
    let moves = placement.jobs.iter().map(|job| (job.from, job.to, job.step()));
    assert_eq!(moves.collect::<Vec<_>>(), [(3, 4, Step::Done), (4, 3, Step::Done)]);

    let version = wait::until("the newest cluster version", async || {
        let raised = harbour.cluster.client().raise_version(None, OPERATOR, deadline()).await;
        raised.map_err(|error| error.to_string())
    })
    .await;
    assert_eq!(version, Formats::OURS.newest);
    if u64::from(version) > recording.cluster_version {
        check_answers(&mut harbour.cluster, &recording, &exchanges).await;
    }

    harbour.resume_sinks().await;
    the_gate_knows_old_tickets(&mut harbour).await;
    vouchers_pay_and_invoices_continue(&mut harbour).await;
    harbour.check_webhooks().await;
    // The story has sent the mail of the other buyers. Gus's was pending.
    let recipients = BTreeSet::from(["ana", "gus", "hana", "ivo"].map(address_of));
    assert_eq!(harbour.recipients(), recipients);
    harbour.cluster.until_replicas_agree().await;
    rotunda_stdout(&harbour.cluster, &["ledger", "verify"]);
}

/// The gate is still signed in. The first of Ben's tickets was used in the story.
async fn the_gate_knows_old_tickets(harbour: &mut Harbour) {
    let order = harbour.get(&harbour.secret("ben"), None).await;
    for (index, result) in ["duplicate", "accepted"].into_iter().enumerate() {
        let ticket = &order["tickets"][index]["id"];
        let scan =
            json!({ "venue": QUAY, "ticket": ticket, "gate": "south", "device": "door", "device_seq": 2 + index });
        let scanned = harbour.story.post("/v1/admissions", Some("door's session"), scan).await;
        assert_eq!(scanned["result"], result, "{scanned}");
    }
}

async fn vouchers_pay_and_invoices_continue(harbour: &mut Harbour) {
    // The order that the story left open keeps its discount. The gift card had 29 euros left.
    let hana = harbour.secret("hana");
    assert_eq!(harbour.pay(&hana).await["total"]["amount"], 1_050);
    assert_eq!(documents(harbour, &hana).await, ["QUAY-000010"]);
    let ivo = harbour.order(pass_for("ivo")).await;
    harbour.enter(&ivo, "promo-code", "promo code").await;
    assert_eq!(harbour.enter(&ivo, "gift-cards", "gift card").await["due"]["amount"], 0);
    harbour.pay(&ivo).await;
    assert_eq!(documents(harbour, &ivo).await, ["CRANE-000003", "QUAY-000011"]);
    let card = format!("/v1/admin/venues/{CRANE}/gift-cards/1");
    let card = harbour.get(&card, Some("chief's session")).await;
    assert_eq!(card["balance"]["amount"], 2_900 - 1_425, "{card}");

    // That was the last of the code's three uses.
    let late = format!("{}/promo-code", harbour.order(pass_for("jon")).await);
    let code = json!({ "code": harbour.secret("promo code") });
    let (_, refused) = harbour.story.send(Method::POST, &late, None, Some(code)).await;
    assert_eq!(refused["code"], "voucher_used_up", "{refused}");

    // The provider refunds a payment that the second release took.
    let ana = harbour.secret("ana");
    harbour.cancel(&ana).await;
    let all = ["CRANE-000001", "CRANE-C000001", "QUAY-000001", "QUAY-C000003"];
    assert_eq!(documents(harbour, &ana).await, all);
}

/// The numbers of an order's invoices and credit notes, sorted.
async fn documents(harbour: &mut Harbour, order: &str) -> Vec<String> {
    let shown = harbour.get(&format!("{order}/documents"), None).await;
    let number = |document: &Value| text(&document["number"]);
    let mut numbers: Vec<String> = shown["documents"].as_array().unwrap().iter().map(number).collect();
    numbers.sort();
    numbers
}
