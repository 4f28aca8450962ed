//! A follower's contact with its leader, and how stale that makes the applied state. The commit index in a message
//! covers everything that was acknowledged before the leader sent the message. So once a follower has applied that
//! index, its state is complete as of that time.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct LeaderContact(Mutex<LeaderMessages>);

#[derive(Debug, Default)]
struct LeaderMessages {
    /// When the leader's last message was sent.
    last: Option<Instant>,
    /// The applied state includes everything that was acknowledged before this time.
    complete_as_of: Option<Instant>,
    /// Send time and commit index of a message that is not fully applied yet. Later messages are ignored until it is;
    /// otherwise a follower that is always slightly behind would never finish one.
    pending: Option<(Instant, u64)>,
    /// The term of the last leader that has begun a handover.
    handed_over_term: Option<u64>,
}

impl LeaderContact {
    /// Records a message that was accepted, with its commit index. The leader sent it at `sent` or later. The
    /// index is 0 if the leader left it out (see [`crate::commit_lease`]); the state is then no fresher.
    pub(crate) fn record_message(&self, sent: Instant, committed: u64) {
        let mut messages = self.0.lock();
        messages.last = messages.last.max(Some(sent));
        if committed > 0 {
            messages.pending.get_or_insert((sent, committed));
        }
    }

    /// Time since the last message of a leader; `None` before the first one.
    pub(crate) fn since_last_message(&self) -> Option<Duration> {
        self.0.lock().last.map(|last| last.elapsed())
    }

    /// Records that the leader of this term hands over leadership.
    pub(crate) fn record_handover(&self, term: u64) {
        self.0.lock().handed_over_term = Some(term);
    }

    /// Whether the leader of `term` was heard within `lease`, and has not started a handover. While that is so,
    /// followers start no election.
    pub(crate) fn leader_is_alive(&self, term: u64, lease: Duration) -> bool {
        let messages = self.0.lock();
        messages.handed_over_term != Some(term) && messages.last.is_some_and(|last| last.elapsed() < lease)
    }

    /// How stale a state with this applied index may be; `None` before the first contact with a leader.
    pub(crate) fn staleness(&self, applied: u64) -> Option<Duration> {
        let mut messages = self.0.lock();
        if let Some((sent, committed)) = messages.pending
            && applied >= committed
        {
            messages.complete_as_of = messages.complete_as_of.max(Some(sent));
            messages.pending = None;
        }
        messages.complete_as_of.map(|at| at.elapsed())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STEP: Duration = Duration::from_millis(200);

    #[tokio::test(start_paused = true)]
    async fn a_leader_that_hands_over_no_longer_counts_as_alive() {
        let leader_contact = LeaderContact::default();
        assert!(!leader_contact.leader_is_alive(1, 2 * STEP), "no leader was heard");
        leader_contact.record_message(Instant::now(), 10);
        assert!(leader_contact.leader_is_alive(1, 2 * STEP));
        leader_contact.record_handover(1);
        // Its last entries may arrive after that.
        leader_contact.record_message(Instant::now(), 11);
        assert!(!leader_contact.leader_is_alive(1, 2 * STEP));
        assert!(
            leader_contact.leader_is_alive(2, 2 * STEP),
            "its successor is another one"
        );
        tokio::time::advance(2 * STEP).await;
        assert!(
            !leader_contact.leader_is_alive(2, 2 * STEP),
            "silent for as long as the lease"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_message_without_a_commit_index_makes_the_state_no_fresher() {
        let leader_contact = LeaderContact::default();
        leader_contact.record_message(Instant::now(), 10);
        assert_eq!(leader_contact.staleness(10), Some(Duration::ZERO));
        tokio::time::advance(STEP).await;
        leader_contact.record_message(Instant::now(), 0);
        assert_eq!(leader_contact.staleness(10), Some(STEP));
        assert_eq!(leader_contact.since_last_message(), Some(Duration::ZERO));
    }

    #[tokio::test(start_paused = true)]
    async fn staleness_is_the_age_of_the_last_message_that_is_fully_applied() {
        let leader_contact = LeaderContact::default();
        assert_eq!(
            (leader_contact.staleness(9), leader_contact.since_last_message()),
            (None, None),
            "no leader was heard"
        );
        leader_contact.record_message(Instant::now(), 10);
        tokio::time::advance(STEP).await;
        assert_eq!(leader_contact.staleness(9), None, "10 was committed and 9 is applied");
        assert_eq!(leader_contact.staleness(10), Some(STEP));
        // The leader goes on; this replica does not.
        leader_contact.record_message(Instant::now(), 11);
        tokio::time::advance(STEP).await;
        leader_contact.record_message(Instant::now(), 12);
        assert_eq!(leader_contact.staleness(10), Some(2 * STEP));
        assert_eq!(
            leader_contact.staleness(11),
            Some(STEP),
            "the older message is completed first"
        );
        assert_eq!(
            leader_contact.since_last_message(),
            Some(Duration::ZERO),
            "it was heard just now, whatever is applied"
        );
    }
}
