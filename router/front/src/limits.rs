//! Limits on what one caller, one address and all callers together may use of this router: requests, held places and
//! memory. A request above a limit is refused immediately, with the reason and the time to wait.

pub mod guesses;
pub mod in_flight;
pub mod memory_budget;
pub mod rate_limit;
pub(crate) mod start_queue;
pub mod unpaid_holds;
pub mod unsent;

/// Largest accepted value of settings that count requests or connections: more than one router can serve.
pub const MAX_COUNT: usize = 1_000_000;
