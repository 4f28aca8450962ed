//! `GET /v1/account`, by which a client checks its secret key.

use serde_json::{Value, json};

use crate::error::ApiError;
use crate::parameters::Parameters;

/// The only account, as an object: <https://docs.stripe.com/api/accounts/object>.
pub(crate) fn read(parameters: &Parameters) -> Result<Value, ApiError> {
    parameters.finish()?;
    Ok(json!({
        "id": "acct_1RotundaFakeProvider",
        "object": "account",
        "business_profile": { "name": "Rotunda's fake payment provider" },
        "capabilities": { "card_payments": "active", "ideal_payments": "active", "bancontact_payments": "active" },
        "charges_enabled": true,
        "country": "PT",
        "default_currency": "eur",
        "details_submitted": true,
        "email": null,
        "metadata": {},
        "payouts_enabled": true,
        "type": "standard",
    }))
}
