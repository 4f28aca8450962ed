//! Errors of the API, in the shape of Stripe's: <https://docs.stripe.com/api/errors>.

use serde_json::{Value, json};

use crate::Answer;

/// An error response of the API.
#[derive(Clone, Debug)]
pub(crate) struct ApiError {
    pub(crate) status: u16,
    kind: &'static str,
    code: Option<&'static str>,
    message: String,
    param: Option<String>,
    /// The payment (Stripe's PaymentIntent) that the request was about, as an object.
    payment: Option<Value>,
    /// True if the endpoint ran, so that the error is stored under the idempotency key.
    pub(crate) is_stored: bool,
}

impl ApiError {
    fn new(status: u16, kind: &'static str, message: impl Into<String>) -> Self {
        Self {
            status,
            kind,
            code: None,
            message: message.into(),
            param: None,
            payment: None,
            is_stored: false,
        }
    }

    /// An invalid request.
    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::new(400, "invalid_request_error", message)
    }

    /// An invalid parameter.
    pub(crate) fn parameter(param: &str, code: &'static str, message: impl Into<String>) -> Self {
        let error = Self::invalid(message).code(code);
        error.param(param)
    }

    /// A valid request that the state does not allow.
    pub(crate) fn refused(message: impl Into<String>) -> Self {
        Self {
            is_stored: true,
            ..Self::invalid(message)
        }
    }

    /// An unknown id.
    pub(crate) fn missing(object: &str, id: &str, param: &str) -> Self {
        Self {
            status: 404,
            is_stored: true,
            ..Self::parameter(param, "resource_missing", format!("No such {object}: '{id}'"))
        }
    }

    pub(crate) fn unauthorised(message: impl Into<String>) -> Self {
        Self::new(401, "invalid_request_error", message)
    }

    pub(crate) fn unknown_route(method: &str, path: &str) -> Self {
        let message = format!(
            "Unrecognized request URL ({method}: {path}). If you are trying to list objects, remove the trailing \
             slash. This is Rotunda's fake provider: `rotunda-payment-provider --help` lists its routes."
        );
        Self::new(404, "invalid_request_error", message)
    }

    pub(crate) fn rate_limited() -> Self {
        Self::new(
            429,
            "invalid_request_error",
            "Request rate limit exceeded. Repeat the request after a while, with the same idempotency key.",
        )
        .code("rate_limit")
    }

    pub(crate) fn key_in_use(key: &str) -> Self {
        let message = format!(
            "There is currently another in-progress request using this Idempotent Key (that probably means you \
             submitted twice, and the other request is still going through): {key}. Please try again later."
        );
        Self::new(409, "invalid_request_error", message).code("idempotency_key_in_use")
    }

    pub(crate) fn key_reused(message: String) -> Self {
        Self::new(400, "idempotency_error", message)
    }

    /// A server error. It is stored under the idempotency key, so a retry gets it again.
    pub(crate) fn internal() -> Self {
        Self {
            is_stored: true,
            ..Self::new(500, "api_error", "An unknown error occurred.")
        }
    }

    /// A limit of the store is reached.
    pub(crate) fn full(what: &str, limit: usize) -> Self {
        let message =
            format!("This fake provider stores at most {limit} {what}: start it with a new --state file to go on.");
        Self::new(500, "api_error", message)
    }

    pub(crate) fn code(mut self, code: &'static str) -> Self {
        self.code = Some(code);
        self
    }

    pub(crate) fn param(mut self, param: &str) -> Self {
        self.param = Some(param.to_owned());
        self
    }

    pub(crate) fn payment(mut self, payment: Value) -> Self {
        self.payment = Some(payment);
        self
    }

    pub(crate) fn answer(&self) -> Answer {
        let mut error = json!({ "type": self.kind, "message": self.message });
        if let Some(code) = self.code {
            error["code"] = code.into();
            let page = code.replace('_', "-");
            error["doc_url"] = format!("https://stripe.com/docs/error-codes/{page}").into();
        }
        if let Some(param) = &self.param {
            error["param"] = param.as_str().into();
        }
        if let Some(payment) = &self.payment {
            error["payment_intent"] = payment.clone();
        }
        Answer::json(self.status, &json!({ "error": error }))
    }
}
