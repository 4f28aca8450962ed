//! A hold expires in real time. The shortest possible hold lasts a minute, so this test does not take the lock that
//! gives a test the machine for itself: its cluster runs beside those of other tests. Tests start in alphabetical
//! order, and the module's name lets this test start early.

use rotunda_chaos::audit::Audit;
use rotunda_chaos::cluster::Cluster;
use rotunda_chaos::visitor::Request;
use rotunda_chaos::wait;
use rotunda_history::CommandKind;

use crate::invalid_requests::{RecordedApi, assert_problem, operation_on};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_confirmation_after_expiry_is_refused() {
    let mut api = RecordedApi::start(Cluster::builder().without_machine_lock()).await;
    let brief = api.hold_one(&api.slot("brief").await).await;
    let path = format!("/v1/bookings/{brief}");
    wait::until_within("the hold to expire", 3 * wait::TIMEOUT, async || {
        let answer = api.visitor.send(&Request::get(path.clone())).await?;
        if answer.json()["status"] == "expired" {
            Ok(())
        } else {
            Err(format!("{answer:?}"))
        }
    })
    .await;
    let answer = api
        .send_recorded(CommandKind::Confirm, &operation_on(&brief, "confirm"))
        .await;
    assert_problem(&answer, 409, "hold_expired");

    let history = api.recorder.history();
    let audit = Audit::run(&mut api.cluster, &history).await;
    audit.assert_sound();
}
