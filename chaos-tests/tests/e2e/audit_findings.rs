//! Tests that the audit finds errors. The audit compares the responses that visitors got with the logs of all replicas,
//! so a history with one forged record must not pass.

use rotunda_chaos::audit::Audit;
use rotunda_chaos::cluster::{Cluster, MERIDIAN};
use rotunda_chaos::traffic::{self, Offer};
use rotunda_chaos::visitor::Visitor;
use rotunda_history::answers::{Answer, Fate};
use rotunda_history::{CommandKind, History, Record, RejectedRequest, Replay};

use crate::day;

/// Holds places and returns the record of the request.
async fn hold(visitor: &Visitor, offer: &Offer) -> Record {
    let request = offer.hold(offer.min_quantity);
    let settled = visitor.send_until_answered(&request).await;
    assert!(settled.answer().is_some_and(Answer::is_success), "{settled:?}");
    Record {
        client: "somebody".to_owned(),
        command_kind: CommandKind::Hold,
        key: request.key.unwrap(),
        venue: offer.venue.clone(),
        booking: None,
        request: request.body,
        settled,
    }
}

fn answer_mut(record: &mut Record) -> &mut Answer {
    match &mut record.settled.fate {
        Fate::Answered(answer) => answer,
        Fate::Unknown => panic!("it was answered"),
    }
}

/// Checks that the audit of this history reports `finding`.
async fn assert_finding(cluster: &mut Cluster, history: &History, finding: &str) {
    let audit = Audit::run(cluster, history).await;
    assert!(
        audit.findings().iter().any(|text| text.contains(finding)),
        "{finding:?} is not among the findings\n{audit}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_audit_finds_every_forged_record() {
    let mut cluster = Cluster::builder().nodes(1).shards(2).start().await;
    cluster.import(MERIDIAN).await;
    let visitor = Visitor::new(&cluster.http_url());
    let offers = traffic::offers(&visitor, &day(2), &day(4)).await;
    let records = vec![hold(&visitor, &offers[0]).await, hold(&visitor, &offers[1]).await];
    let truth = History {
        records,
        ..History::default()
    };
    Audit::run(&mut cluster, &truth).await.assert_sound();

    // Acknowledged but not in the log: a lost booking.
    let mut lost = truth.clone();
    lost.records[0].key = uuid::Uuid::new_v4().to_string();
    assert_finding(&mut cluster, &lost, "LOST").await;

    // In the log but not in the history, like a request that took effect twice under different keys.
    let mut unrecorded = truth.clone();
    unrecorded.records.pop();
    assert_finding(&mut cluster, &unrecorded, "without any request for it").await;

    // The response has another log index than the command.
    let mut moved = truth.clone();
    let answer = answer_mut(&mut moved.records[0]);
    answer.commit = answer.commit.map(|(shard, index)| (shard, index + 1));
    assert_finding(&mut cluster, &moved, "but the log has it at").await;

    // The response has another price than the log.
    let mut wrong_price = truth.clone();
    let answer = answer_mut(&mut wrong_price.records[0]);
    let mut body = answer.json();
    body["total"]["amount"] = serde_json::json!(1);
    answer.body = body.to_string().into();
    assert_finding(
        &mut cluster,
        &wrong_price,
        "the field total of the response differs from the log",
    )
    .await;

    // The history has a confirmation, but the cluster has only a hold.
    let mut sold = truth.clone();
    let mut confirmed = sold.records[0].clone();
    confirmed.command_kind = CommandKind::Confirm;
    sold.records.push(confirmed);
    assert_finding(&mut cluster, &sold, "was acknowledged as Confirmed").await;

    // The history says that the rate limiter refused the request, but it is in the log.
    let mut admitted = truth.clone();
    let Record {
        command_kind,
        key,
        venue,
        settled,
        ..
    } = admitted.records.remove(0);
    admitted.rejected.push(RejectedRequest {
        command_kind,
        key,
        venue,
        status: 429,
        invoked: settled.invoked,
        returned: settled.returned,
    });
    assert_finding(&mut cluster, &admitted, "was rejected with 429").await;

    // A retry got a different response.
    let mut altered = truth.clone();
    let first = answer_mut(&mut altered.records[0]).clone();
    let again = Answer {
        body: "{}".into(),
        replayed: true,
        ..first.clone()
    };
    altered.replays.push(Replay {
        key: altered.records[0].key.clone(),
        first,
        again,
        invoked: altered.records[0].settled.invoked,
        returned: altered.records[0].settled.returned,
    });
    assert_finding(&mut cluster, &altered, "differs").await;
}
