//! The body of a webhook, only for the OpenAPI document. `router/relay/src/payload.rs` writes the real one.

#![expect(dead_code, reason = "only the schemas of these types are used")]

use rotunda_sales::views::Money;
use utoipa::ToSchema;

use super::FeedEventType;

/// The body of a webhook, and of a message at a broker.
#[derive(ToSchema)]
pub struct Webhook {
    r#type: FeedEventType,
    /// When the event happened, in UTC.
    #[schema(format = DateTime)]
    timestamp: String,
    data: WebhookData,
}

/// The event of a webhook. Fields that do not apply are left out.
#[derive(ToSchema)]
pub(crate) struct WebhookData {
    /// Id of the event; `global_id` in `GET /v1/events`.
    #[schema(example = "museums:lisbon-tides:17")]
    id: String,
    /// Name of the cluster.
    cluster: String,
    /// Venue id.
    venue: String,
    /// Number of the event within the venue, from 1.
    number: u64,
    /// Reference of the booking or order.
    #[schema(nullable = false, example = "TIDES-7QK2-M9")]
    booking: Option<String>,
    /// Number of the ticket within the booking, from 0.
    #[schema(nullable = false)]
    ticket: Option<u16>,
    /// Id of the slot, for changes of slots and reminders.
    #[schema(nullable = false)]
    slot: Option<String>,
    /// The total of a confirmed order, the difference in price of an exchange, or the amount that a cancellation or
    /// refund returns.
    #[schema(nullable = false)]
    amount: Option<Money<'static>>,
    /// Id of the subscription, for `subscription.disabled`.
    #[schema(nullable = false)]
    subscription: Option<String>,
}
