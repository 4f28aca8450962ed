//! The parts of Stripe's objects that this client reads. All other fields are ignored.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer};

use crate::payment::PaymentId;
use crate::secret::Secret;

/// Names of the metadata that Rotunda adds to Stripe's objects: the order's number, the payment's number in the order,
/// and for a refund a digest of what it is for.
pub(super) const ORDER: &str = "rotunda_order";
pub(super) const PAYMENT: &str = "rotunda_payment";
pub(super) const REFUND: &str = "rotunda_refund";

/// Metadata of any object.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(transparent)]
pub(super) struct Metadata(Option<BTreeMap<String, String>>);

impl Metadata {
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.as_ref()?.get(name).map(String::as_str)
    }

    /// The payment that the object belongs to, if Rotunda made it.
    pub(super) fn payment(&self) -> Option<PaymentId> {
        Some(PaymentId {
            order: self.get(ORDER)?.to_owned(),
            number: self.get(PAYMENT)?.parse().ok()?,
        })
    }
}

/// An object, or only its id.
#[derive(Deserialize)]
#[serde(untagged)]
pub(super) enum Expandable<T> {
    Id(String),
    Object(Box<T>),
}

#[derive(Deserialize)]
pub(super) struct Session {
    pub(super) id: String,
    pub(super) status: SessionStatus,
    pub(super) amount_total: Option<i64>,
    pub(super) currency: Option<String>,
    pub(super) url: Option<String>,
    #[serde(default, deserialize_with = "secret")]
    pub(super) client_secret: Option<Secret>,
    #[serde(default)]
    pub(super) metadata: Metadata,
    pub(super) payment_intent: Option<Expandable<PaymentIntent>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum SessionStatus {
    Open,
    Complete,
    Expired,
}

#[derive(Deserialize)]
pub(super) struct PaymentIntent {
    pub(super) id: String,
    pub(super) status: IntentStatus,
    #[serde(default)]
    pub(super) amount_capturable: i64,
    #[serde(default)]
    pub(super) amount_received: i64,
    pub(super) currency: String,
    #[serde(default)]
    pub(super) metadata: Metadata,
    pub(super) latest_charge: Option<Expandable<Charge>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum IntentStatus {
    Canceled,
    Processing,
    RequiresAction,
    RequiresCapture,
    RequiresConfirmation,
    RequiresPaymentMethod,
    Succeeded,
}

#[derive(Deserialize)]
pub(super) struct Charge {
    #[serde(default)]
    pub(super) disputed: bool,
    /// Missing until the charge is captured, and for some time afterwards if Stripe captures asynchronously.
    pub(super) balance_transaction: Option<Expandable<BalanceTransaction>>,
    pub(super) payment_method_details: Option<MethodDetails>,
}

#[derive(Deserialize)]
pub(super) struct MethodDetails {
    pub(super) card: Option<CardDetails>,
}

#[derive(Deserialize)]
pub(super) struct CardDetails {
    /// When the authorisation ends, in seconds since 1970.
    pub(super) capture_before: Option<i64>,
}

#[derive(Deserialize)]
pub(super) struct Refund {
    pub(super) id: String,
    pub(super) amount: i64,
    pub(super) currency: String,
    pub(super) status: Option<String>,
    #[serde(default)]
    pub(super) metadata: Metadata,
    pub(super) pending_reason: Option<String>,
    pub(super) failure_reason: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Dispute {
    pub(super) id: String,
    pub(super) amount: i64,
    pub(super) currency: String,
    pub(super) status: String,
    #[serde(default)]
    pub(super) is_charge_refundable: bool,
    #[serde(default)]
    pub(super) balance_transactions: Vec<BalanceTransaction>,
}

/// A line of the account's statement. Its amounts are in the account's currency, which may not be that of the payment.
#[derive(Deserialize)]
pub(super) struct BalanceTransaction {
    pub(super) id: String,
    #[serde(rename = "type", default)]
    pub(super) kind: String,
    /// Before fees; negative if money left the account.
    pub(super) amount: i64,
    pub(super) fee: i64,
    pub(super) currency: String,
    pub(super) source: Option<Expandable<Source>>,
}

/// The cause of a [`BalanceTransaction`]: a charge, a refund, a dispute, a payout, or something else.
#[derive(Deserialize)]
pub(super) struct Source {
    pub(super) id: String,
    pub(super) amount: Option<i64>,
    pub(super) status: Option<String>,
    /// Only charges have it.
    pub(super) amount_captured: Option<i64>,
    pub(super) currency: Option<String>,
    #[serde(flatten)]
    pub(super) subject: Subject,
}

/// A page of a list.
#[derive(Deserialize)]
pub(super) struct List<T> {
    pub(super) data: Vec<T>,
    #[serde(default)]
    pub(super) has_more: bool,
}

#[derive(Deserialize)]
pub(super) struct Account {
    pub(super) id: String,
    pub(super) country: Option<String>,
    #[serde(default)]
    pub(super) charges_enabled: bool,
    pub(super) settings: Option<AccountSettings>,
}

#[derive(Deserialize)]
pub(super) struct AccountSettings {
    pub(super) dashboard: Option<Dashboard>,
}

#[derive(Deserialize)]
pub(super) struct Dashboard {
    pub(super) display_name: Option<String>,
}

/// An event, as webhooks deliver it.
#[derive(Deserialize)]
pub(super) struct Event {
    pub(super) data: EventData,
}

#[derive(Deserialize)]
pub(super) struct EventData {
    pub(super) object: Subject,
}

/// What an event is about: a session, a PaymentIntent, a charge, a refund, a dispute, or something else.
#[derive(Deserialize)]
pub(super) struct Subject {
    #[serde(default)]
    pub(super) object: String,
    #[serde(default)]
    pub(super) metadata: Metadata,
    pub(super) payment_intent: Option<Expandable<serde::de::IgnoredAny>>,
}

fn secret<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Secret>, D::Error> {
    Ok(Option::<String>::deserialize(deserializer)?.map(|text| Secret::new(&text)))
}
