//! The notice to staff that a relay has disabled a subscription. It is in English, and has no template.

use rotunda_booking::relay::{DisabledReason, Subscription};
use url::Url;

use crate::message::header_text;

/// Subject and text; `None` unless a relay has disabled the subscription.
pub(crate) fn disabled(subscription: &Subscription) -> Option<(String, String)> {
    let reason = match subscription.disabled? {
        DisabledReason::ByStaff => return None,
        DisabledReason::Gone => "its receiver responded with 410 Gone",
        DisabledReason::Failing => "all attempts have failed for five days",
    };
    let id = subscription.id;
    // Only the host, because the path or the query of a webhook's URL is often a secret.
    let url = Url::parse(&subscription.target.url).ok();
    let host = url.as_ref().and_then(Url::host_str).unwrap_or("its receiver");
    let description = match header_text(&subscription.target.description) {
        text if text.is_empty() => text,
        text => format!(" ({text})"),
    };
    let text = format!(
        "Rotunda has stopped sending webhooks to {host}.\n\
         The subscription {id}{description} is disabled, because {reason}.\n\n\
         No event is lost. Look at the last attempts:\n\n    rotunda webhook attempts {id}\n\n\
         When the receiver works again, enable the subscription and send the waiting events:\n\n    \
         rotunda webhook replay {id}\n\n\
         If you do not need it any more:\n\n    rotunda webhook remove {id}\n"
    );
    Some((header_text(&format!("Webhooks to {host} are disabled ({id})")), text))
}
