//! The one type of state machine that openraft is instantiated with, for shards and the meta group alike. It costs a few
//! virtual calls per entry.

use bytes::Bytes;
use rotunda_raft_storage::{Machine, MachineError, StateTxn, StateView};

/// A struct of its own, because rustc cannot prove that futures are `Send` if they name `Box<dyn Machine>` as a machine.
pub struct BoxedMachine(pub(crate) Box<dyn Machine>);

// A method that is not forwarded would silently get its default.
#[deny(clippy::missing_trait_methods)]
impl Machine for BoxedMachine {
    fn load(&mut self, state: &StateView) -> Result<(), MachineError> {
        self.0.load(state)
    }

    fn apply(
        &mut self,
        index: u64,
        payload: &Bytes,
        txn: &mut StateTxn<'_>,
        want_reply: bool,
    ) -> Result<Bytes, MachineError> {
        self.0.apply(index, payload, txn, want_reply)
    }

    fn may_defer_writes(&self) -> bool {
        self.0.may_defer_writes()
    }

    fn write_deferred(&mut self, txn: &mut StateTxn<'_>) {
        self.0.write_deferred(txn);
    }

    fn state_hash(&self) -> [u8; 16] {
        self.0.state_hash()
    }

    fn on_applied(&mut self, index: u64) {
        self.0.on_applied(index);
    }
}
