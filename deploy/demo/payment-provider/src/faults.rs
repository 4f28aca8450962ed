//! Fault injection. `POST /demo/faults` sets *orders* for faults: each names a fault and how often it strikes. The
//! provider's seed determines the random draws.
//!
//! For each request, webhook, refund and fee, the first matching order that strikes is applied. The request that
//! creates a refund can have a fault besides the refund's own. Orders are kept in memory only: a restart removes them.

use serde::{Deserialize, Serialize};

use crate::Millis;
use crate::routes::Operation;

/// Maximum number of orders.
const ORDERS: usize = 100;

/// The default of `delay_ms`, unless [`Fault`] describes another one.
const DEFAULT_DELAY: Millis = 1000;

/// The maximum of `delay_ms`: a year.
const LONGEST_DELAY: Millis = 365 * 24 * 60 * 60 * 1000;

/// An order for faults.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Order {
    /// The operation whose requests are affected. If missing, all requests of the API. Faults of webhooks, refunds
    /// and fees must not have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on: Option<Operation>,
    /// The fault.
    pub fault: Fault,
    /// Probability of a strike, in percent. If missing, 100.
    #[serde(default = "always")]
    pub chance: u8,
    /// Maximum number of strikes; unlimited if missing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub times: Option<u32>,
    /// Delay in milliseconds. See [`Fault`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delay_ms: Option<Millis>,
    /// Number of strikes so far.
    #[serde(default, skip_deserializing)]
    pub struck: u32,
}

/// Kinds of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fault {
    /// Answers 500 without executing the request, and stores this response under the idempotency key.
    ErrorBeforeEffect,
    /// Executes the request, answers 500, and stores this response under the idempotency key.
    ErrorAfterEffect,
    /// Closes the connection without executing the request.
    LostBeforeEffect,
    /// Executes the request and closes the connection without a response.
    LostAfterEffect,
    /// Executes the request after `delay_ms`, even if the client disconnects. Until then a retry under the same
    /// idempotency key gets 409.
    SlowBeforeEffect,
    /// Executes the request immediately and responds after `delay_ms`.
    SlowAfterEffect,
    /// Answers 429, and stores nothing under the idempotency key.
    RateLimited,
    /// Sends the webhook after `delay_ms`.
    WebhookLate,
    /// Sends the webhook immediately and again after `delay_ms`.
    WebhookTwice,
    /// Sends the webhook after a random part of `delay_ms`, so that later webhooks may overtake it.
    WebhookReordered,
    /// Drops the webhook.
    WebhookNever,
    /// The refund is pending, and succeeds after `delay_ms`. Without `delay_ms` it fails after 45 days.
    RefundPending,
    /// The refund is pending, and fails after `delay_ms`. With 0 it fails immediately.
    RefundFails,
    /// The refund first succeeds, and then fails after `delay_ms`.
    RefundFailsLater,
    /// The refund requires an action of the buyer. It is canceled after `delay_ms`, if given.
    RefundRequiresAction,
    /// A captured charge has no balance transaction for `delay_ms`. The event `charge.updated` then announces it:
    /// <https://docs.stripe.com/payments/payment-intents/asynchronous-capture>.
    FeeLate,
}

/// A refund's fault, with its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RefundFault {
    Pending { until: Option<Millis> },
    Fails { at: Millis },
    FailsLater { at: Millis },
    RequiresAction { until: Option<Millis> },
}

/// A webhook's fault, with its delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WebhookFault {
    Late { delay: Millis },
    Twice { delay: Millis },
    Never,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Target {
    /// The rate limit, which is checked before the idempotency key.
    Limit,
    Request,
    Webhook,
    Refund,
    Fee,
}

#[derive(Debug)]
pub(crate) struct Faults {
    orders: Vec<Order>,
    random: fastrand::Rng,
}

fn always() -> u8 {
    100
}

impl Fault {
    fn target(self) -> Target {
        match self {
            Self::ErrorBeforeEffect
            | Self::ErrorAfterEffect
            | Self::LostBeforeEffect
            | Self::LostAfterEffect
            | Self::SlowBeforeEffect
            | Self::SlowAfterEffect => Target::Request,
            Self::RateLimited => Target::Limit,
            Self::FeeLate => Target::Fee,
            Self::WebhookLate | Self::WebhookTwice | Self::WebhookReordered | Self::WebhookNever => Target::Webhook,
            Self::RefundPending | Self::RefundFails | Self::RefundFailsLater | Self::RefundRequiresAction => {
                Target::Refund
            }
        }
    }
}

impl Faults {
    pub(crate) fn new(seed: u64) -> Self {
        let random = fastrand::Rng::with_seed(seed);
        Self {
            orders: Vec::new(),
            random,
        }
    }

    pub(crate) fn orders(&self) -> &[Order] {
        &self.orders
    }

    /// Replaces all orders. The error names the remedy.
    pub(crate) fn replace(&mut self, orders: Vec<Order>) -> Result<(), String> {
        if orders.len() > ORDERS {
            return Err(format!("Send at most {ORDERS} faults."));
        }
        for order in &orders {
            if order.chance > 100 {
                return Err(format!("chance is in percent: {} is more than 100.", order.chance));
            }
            if order.delay_ms.is_some_and(|delay| delay > LONGEST_DELAY) {
                return Err(format!("delay_ms is at most {LONGEST_DELAY}, which is a year."));
            }
            if order.on.is_some() && matches!(order.fault.target(), Target::Webhook | Target::Refund | Target::Fee) {
                return Err(format!(
                    "Leave `on` out: {:?} does not happen to a request of its own.",
                    order.fault
                ));
            }
        }
        self.orders = orders;
        Ok(())
    }

    /// Draws whether a request is refused with 429.
    pub(crate) fn limits(&mut self, operation: Operation) -> bool {
        self.strike(Target::Limit, Some(operation)).is_some()
    }

    /// Draws the fault of a request, with its delay.
    pub(crate) fn request(&mut self, operation: Operation) -> Option<(Fault, Millis)> {
        let order = self.strike(Target::Request, Some(operation))?;
        Some((order.fault, order.delay_ms.unwrap_or(DEFAULT_DELAY)))
    }

    /// Draws the fault of a webhook.
    pub(crate) fn webhook(&mut self) -> Option<WebhookFault> {
        let order = self.strike(Target::Webhook, None)?;
        let delay = order.delay_ms.unwrap_or(DEFAULT_DELAY);
        Some(match order.fault {
            Fault::WebhookNever => WebhookFault::Never,
            Fault::WebhookTwice => WebhookFault::Twice { delay },
            Fault::WebhookReordered => WebhookFault::Late {
                delay: self.random.u64(0..=delay),
            },
            _ => WebhookFault::Late { delay },
        })
    }

    /// Draws the fault of a refund.
    pub(crate) fn refund(&mut self, now: Millis) -> Option<RefundFault> {
        let order = self.strike(Target::Refund, None)?;
        let until = order.delay_ms.map(|delay| now + delay);
        let at = until.unwrap_or(now + DEFAULT_DELAY);
        Some(match order.fault {
            Fault::RefundFails => RefundFault::Fails { at },
            Fault::RefundFailsLater => RefundFault::FailsLater { at },
            Fault::RefundRequiresAction => RefundFault::RequiresAction { until },
            _ => RefundFault::Pending { until },
        })
    }

    /// Draws the delay of a charge's balance transaction. Uses no random number unless `fee_late` is ordered.
    pub(crate) fn fee_delay(&mut self) -> Option<Millis> {
        let order = self.strike(Target::Fee, None)?;
        Some(order.delay_ms.unwrap_or(DEFAULT_DELAY))
    }

    fn strike(&mut self, target: Target, operation: Option<Operation>) -> Option<Order> {
        let random = &mut self.random;
        let order = self.orders.iter_mut().find(|order| {
            order.fault.target() == target
                && (order.on.is_none() || order.on == operation)
                && order.times.is_none_or(|times| order.struck < times)
                && random.u8(0..100) < order.chance
        })?;
        order.struck = order.struck.saturating_add(1);
        Some(order.clone())
    }
}
