//! A quota and what each caller has left of it, in a table of limited size.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use governor::RateLimiter;
use governor::clock::{Clock, DefaultClock};
use governor::middleware::StateInformationMiddleware;
use governor::state::keyed::DefaultKeyedStateStore;
use http::HeaderValue;
use rotunda_booking::ids::VenueNo;

use super::Quota;
use crate::auth::{Caller, Credential};
use crate::call::header_value;

/// Buckets that callers share while the table is full.
const SHARED_BUCKETS: u16 = 1_024;

/// What a quota is counted by.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Key {
    Token(Arc<str>),
    Address(IpAddr),
    /// One of [`SHARED_BUCKETS`], chosen by the address.
    Shared(u16),
    Venue(VenueNo),
}

type Keyed = RateLimiter<Key, DefaultKeyedStateStore<Key>, DefaultClock, StateInformationMiddleware>;

/// A quota and its callers.
pub(super) struct Limit {
    keyed: Keyed,
    clock: DefaultClock,
    /// The time in which one request of the quota is restored.
    cost: Duration,
    /// The name in response headers.
    name: String,
    /// The value of the header `RateLimit-Policy`.
    pub(super) policy: HeaderValue,
    quota: Quota,
    /// Maximum number of individually counted callers; see [`super::MAX_CALLERS`].
    max_callers: AtomicUsize,
    is_table_full: AtomicBool,
    /// Requests since the table was last counted, which is the maximum number of callers that it has gained since.
    /// Counting locks the whole table, so it is not done for every request.
    requests_since_count: AtomicUsize,
}

impl Limit {
    /// A quota for at most `max_callers` individually counted callers. `None` if `quota` is `off`.
    pub(super) fn new(name: &str, quota: Quota, max_callers: usize) -> Option<Self> {
        let (count, time) = quota.0?;
        let cost = time / count.get();
        let governor_quota = governor::Quota::with_period(cost)?.allow_burst(count);
        let seconds = time.as_secs().max(1);
        Some(Self {
            keyed: RateLimiter::keyed(governor_quota).with_middleware(),
            clock: DefaultClock::default(),
            cost,
            name: name.to_owned(),
            policy: HeaderValue::from_str(&format!("\"{name}\";q={count};w={seconds}")).ok()?,
            quota,
            max_callers: AtomicUsize::new(max_callers),
            is_table_full: AtomicBool::new(false),
            requests_since_count: AtomicUsize::new(0),
        })
    }

    /// Whether this quota can replace a new one with these values, so that callers keep what they have spent. If so, it
    /// takes over `max_callers`.
    pub(super) fn try_reuse(&self, quota: Quota, max_callers: usize) -> bool {
        let is_same = self.quota == quota;
        if is_same {
            self.max_callers.store(max_callers, Ordering::Relaxed);
        }
        is_same
    }

    /// The key of a caller.
    pub(super) fn key(&self, caller: &Caller) -> Key {
        match &caller.credential {
            Credential::Token { holder, .. } => Key::Token(holder.name.clone()),
            Credential::None | Credential::Unknown | Credential::NoSession(_) => {
                let address = network_of(caller.address);
                if self.requests_since_count.fetch_add(1, Ordering::Relaxed)
                    >= self.max_callers.load(Ordering::Relaxed) / 10
                {
                    self.count();
                }
                if self.is_table_full.load(Ordering::Relaxed) {
                    Key::Shared(bucket_of(address))
                } else {
                    Key::Address(address)
                }
            }
        }
    }

    /// Charges one request.
    pub(super) fn spend(&self, key: &Key) -> Decision {
        match self.keyed.check_key(key) {
            Ok(state) => {
                // The quota is no longer full, so one request of it is restored within `cost`.
                Decision::Go {
                    left: state.remaining_burst_capacity(),
                    more_in: self.cost,
                }
            }
            Err(until) => Decision::Wait(until.wait_time_from(self.clock.now())),
        }
    }

    fn count(&self) {
        self.requests_since_count.store(0, Ordering::Relaxed);
        self.is_table_full.store(
            self.keyed.len() >= self.max_callers.load(Ordering::Relaxed),
            Ordering::Relaxed,
        );
    }

    /// Removes callers who have their full quota again.
    pub(super) fn evict_idle(&self) {
        self.keyed.retain_recent();
        self.keyed.shrink_to_fit();
        self.count();
    }

    /// The value of the header `RateLimit`: the remaining requests, and the time until the next one is restored.
    pub(super) fn state(&self, left: u32, more_in: Duration) -> HeaderValue {
        let (mut first, mut second) = (itoa::Buffer::new(), itoa::Buffer::new());
        header_value(&[
            "\"",
            &self.name,
            "\";r=",
            first.format(left),
            ";t=",
            second.format(whole_seconds(more_in)),
        ])
    }
}

/// The result of charging a request.
pub(super) enum Decision {
    /// The request may proceed. `left` further requests are allowed now, and one more after `more_in`.
    Go { left: u32, more_in: Duration },
    /// The quota is used up. The next request is allowed after this time.
    Wait(Duration),
}

/// Full seconds, rounded up and at least one: a client that retries too early would be refused again.
pub(super) fn whole_seconds(time: Duration) -> u64 {
    time.as_secs() + u64::from(time.subsec_nanos() > 0 || time.is_zero())
}

/// The part of an address that identifies a household or company: the whole IPv4 address, or the /64 of an IPv6
/// address.
pub(crate) fn network_of(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(_) => address,
        IpAddr::V6(v6) => IpAddr::from((u128::from(v6) >> 64 << 64).to_be_bytes()),
    }
}

fn bucket_of(address: IpAddr) -> u16 {
    let mixed = match address {
        IpAddr::V4(v4) => u64::from(u32::from(v4)),
        IpAddr::V6(v6) => (u128::from(v6) >> 64) as u64,
    }
    .wrapping_mul(0x9E37_79B9_7F4A_7C15);
    (mixed >> 48) as u16 % SHARED_BUCKETS
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    fn stranger(address: &str) -> Caller {
        Caller {
            address: address.parse().unwrap(),
            credential: Credential::None,
        }
    }

    /// Most tests use a period of 1,000 minutes (`1000m`), so that no request is restored while they run.
    fn limit(text: &str) -> Limit {
        Limit::new("burst", text.parse().unwrap(), 1_000_000).unwrap()
    }

    fn allowed(limit: &Limit, caller: &Caller) -> bool {
        matches!(limit.spend(&limit.key(caller)), Decision::Go { .. })
    }

    #[test]
    fn each_caller_has_its_own_quota() {
        let limit = limit("3/1000m");
        let (one, other) = (stranger("203.0.113.1"), stranger("203.0.113.2"));
        assert!((0..3).all(|_| allowed(&limit, &one)));
        assert!(!allowed(&limit, &one));
        assert!(allowed(&limit, &other));
    }

    #[test]
    fn a_whole_ipv6_network_is_one_caller() {
        let limit = limit("1/1000m");
        assert!(allowed(&limit, &stranger("2001:db8:1:2::1")));
        assert!(!allowed(&limit, &stranger("2001:db8:1:2:ffff::2")));
        assert!(allowed(&limit, &stranger("2001:db8:1:3::1")));
    }

    #[test]
    fn remaining_quota_counts_down() {
        let limit = limit("4/4m");
        let one = stranger("203.0.113.1");
        let left: Vec<(u32, u64)> = (0..4)
            .map(|_| match limit.spend(&limit.key(&one)) {
                Decision::Go { left, more_in } => (left, more_in.as_secs()),
                Decision::Wait(_) => unreachable!(),
            })
            .collect();
        assert_eq!(left, [(3, 60), (2, 60), (1, 60), (0, 60)]);
    }

    #[test]
    fn table_of_callers_stays_bounded_in_a_flood() {
        let limit = limit("5/1000m");
        let max_callers = 1_000;
        assert!(limit.try_reuse("5/1000m".parse().unwrap(), max_callers));
        // `evict_idle` is not called meanwhile: the limit does not depend on it.
        for n in 0..20_000_u32 {
            allowed(
                &limit,
                &stranger(&std::net::Ipv4Addr::from(n + 0x0b00_0000).to_string()),
            );
        }
        let max_entries = max_callers + max_callers / 10 + 1 + usize::from(SHARED_BUCKETS);
        assert!(limit.keyed.len() <= max_entries, "{} callers", limit.keyed.len());
    }

    #[test]
    fn callers_have_their_own_buckets_again_after_a_flood() {
        let limit = limit("1/1ms");
        assert!(limit.try_reuse("1/1ms".parse().unwrap(), 10));
        for n in 0..100_u32 {
            allowed(&limit, &stranger(&std::net::Ipv4Addr::from(n).to_string()));
        }
        assert!(matches!(limit.key(&stranger("203.0.113.1")), Key::Shared(_)));
        while !limit.keyed.is_empty() {
            limit.evict_idle();
        }
        limit.evict_idle();
        assert!(matches!(limit.key(&stranger("203.0.113.1")), Key::Address(_)));
    }
}
