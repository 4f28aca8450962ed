//! Rate limits of the account and of each operation, as token buckets: <https://docs.stripe.com/rate-limits>.

use std::collections::BTreeMap;

use crate::Millis;
use crate::routes::Operation;

#[derive(Debug)]
pub(crate) struct RateLimiter {
    /// Requests per second of the account; `each` is the limit of each operation.
    all: Option<u32>,
    each: Option<u32>,
    /// The key `None` is the account's bucket.
    buckets: BTreeMap<Option<Operation>, Bucket>,
}

/// A token bucket that fills up within a second.
#[derive(Debug)]
struct Bucket {
    /// Available tokens, in thousandths of a request.
    left: u64,
    at: Millis,
}

impl Bucket {
    fn fill(&mut self, now: Millis, limit: u32) {
        let new = now.saturating_sub(self.at).saturating_mul(limit.into());
        self.left = (self.left + new.min(u64::from(limit) * 1000)).min(u64::from(limit) * 1000);
        self.at = now;
    }
}

impl RateLimiter {
    pub(crate) fn new(all: Option<u32>, each: Option<u32>) -> Self {
        let buckets = BTreeMap::new();
        Self { all, each, buckets }
    }

    /// Counts a request that is within the limits. For any other, the error is the value of the header
    /// `Stripe-Rate-Limited-Reason`.
    pub(crate) fn admit(&mut self, now: Millis, operation: Operation) -> Result<(), &'static str> {
        let limits = [
            (Some(operation), self.each, "endpoint-rate"),
            (None, self.all, "global-rate"),
        ];
        for (of, limit, reason) in limits {
            let Some(limit) = limit else { continue };
            let full = Bucket {
                left: u64::from(limit) * 1000,
                at: now,
            };
            let bucket = self.buckets.entry(of).or_insert(full);
            bucket.fill(now, limit);
            if bucket.left < 1000 {
                return Err(reason);
            }
        }
        for (of, _, _) in limits {
            if let Some(bucket) = self.buckets.get_mut(&of) {
                bucket.left -= 1000;
            }
        }
        Ok(())
    }
}
