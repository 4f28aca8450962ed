//! Limits on what one caller, one address and all callers together may use of this router: requests, held places and
//! memory. A request above a limit is refused immediately, with the reason and the time to wait.

pub(crate) mod guesses;
pub mod in_flight;
pub mod memory_budget;
pub mod rate_limit;
pub(crate) mod start_queue;
pub(crate) mod unpaid_holds;
pub(crate) mod unsent;
