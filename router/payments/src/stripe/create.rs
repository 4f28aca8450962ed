//! Creates the session of a new payment.
//!
//! A session has parts that a sale does not need, and that Stripe may refuse for reasons which no table here can know: a
//! method that the account's country or the amount rules out, or an e-mail address that Stripe does not like. The
//! request is then sent again without that part, so that the buyer can still pay.

use super::api::{self, Endpoint};
use super::form::Form;
use super::objects::{self, Session};
use super::{Stripe, amount, failure, locale, methods};
use crate::error::ProviderError;
use crate::instruction::Step;
use crate::payment::{Attempt, CreatedPayment, FrontEnd, NewPayment, PaymentId};

const MINUTE: i64 = 60 * 1_000;
/// Minimum and maximum time from the beginning of a round to the expiry of its session, in milliseconds. Stripe allows
/// 30 minutes to 24 hours from the creation of the session. These limits are narrower, because all attempts of a round
/// must send the same expiry: the difference leaves time for retries and for clocks that disagree.
const MIN_SESSION: i64 = 60 * MINUTE;
const MAX_SESSION: i64 = 23 * 60 * MINUTE;
/// Maximum length of the name of a product at Stripe, in characters.
const MAX_NAME: usize = 250;
/// The parameter for Stripe's service as the merchant of record.
const MANAGED_PAYMENTS: &str = "managed_payments";

/// The parts of a session that are left out if Stripe refuses them.
struct Optional<'a> {
    /// The methods of the settings that take the currency; empty for those of the account's dashboard.
    methods: Vec<&'a str>,
    email: Option<&'a str>,
    /// Whether to switch off Managed Payments. Some accounts have it on by default, and refuse every session of a ticket
    /// shop without this parameter. It is newer than [`VERSION`](super::VERSION).
    declines_managed_payments: bool,
}

impl Optional<'_> {
    /// Leaves out the part that may have caused a refusal of this parameter, and returns its description. `None` if no
    /// such part is left.
    fn reduce(&mut self, parameter: &str) -> Option<&'static str> {
        if parameter == "customer_email" && self.email.take().is_some() {
            Some("the buyer's address")
        } else if parameter.starts_with(MANAGED_PAYMENTS) && std::mem::take(&mut self.declines_managed_payments) {
            Some(MANAGED_PAYMENTS)
        } else if self.methods.contains(&"card") && self.methods.iter().any(|method| *method != "card") {
            // The refusal of a method can also name the currency or the amount.
            self.methods = vec!["card"];
            Some("the methods other than cards")
        } else {
            None
        }
    }
}

impl Stripe {
    pub(super) async fn create_session(
        &self,
        payment: &NewPayment,
        attempt: Attempt,
    ) -> Result<CreatedPayment, ProviderError> {
        let mut optional = self.optional_parts(payment)?;
        let mut step = Step::Create;
        let mut refusals = 0;
        // Each turn leaves out one of three parts, so there are at most four requests.
        let session: Session = loop {
            let (form, key) = (
                session_form(payment, attempt, &optional)?,
                self.key(&payment.id, step, attempt),
            );
            let path = "/v1/checkout/sessions";
            let response = self.api.send_form(Endpoint::Create, path, form, &key).await?;
            match api::read(Endpoint::Create, &response) {
                Err(ProviderError::Refused { reason }) => {
                    let parameter = failure::parameter(&response);
                    let may_reduce = !self.is_strict || parameter.starts_with(MANAGED_PAYMENTS);
                    let Some(part) = optional.reduce(&parameter).filter(|_| may_reduce) else {
                        return Err(ProviderError::Refused { reason });
                    };
                    tracing::warn!(reason, "Stripe refused a payment, which is tried without {part}");
                }
                answer => break answer?,
            }
            refusals += 1;
            step = Step::CreateReduced { refusals };
        };
        amount::check(payment.amount, session.amount_total, session.currency.as_deref())?;
        let created = CreatedPayment {
            provider_id: session.id,
            redirect_url: session.url.filter(|_| payment.front_end == FrontEnd::Hosted),
            client_secret: session.client_secret.filter(|_| payment.front_end == FrontEnd::Own),
        };
        if created.redirect_url.is_none() && created.client_secret.is_none() {
            return Err(ProviderError::NewRound {
                reason: "Stripe's new session has neither an address nor a client secret".to_owned(),
            });
        }
        Ok(created)
    }

    fn optional_parts<'a>(&'a self, payment: &'a NewPayment) -> Result<Optional<'a>, ProviderError> {
        let currency = payment.amount.currency;
        let all = self.methods.iter().map(String::as_str);
        let methods: Vec<&str> = all.filter(|method| methods::takes(method, currency)).collect();
        if methods.is_empty() && !self.methods.is_empty() {
            return Err(ProviderError::Refused {
                reason: format!("none of the provider's `methods` takes {currency}; add \"card\" to this setting"),
            });
        }
        let email = payment.page.email.as_ref().filter(|_| self.sends_email);
        Ok(Optional {
            methods,
            email: email.map(|email| email.expose()),
            declines_managed_payments: true,
        })
    }
}

/// The request for a new session. Stripe answers another request under the same idempotency key with an error, so it
/// depends on no clock. If the settings or [`NewPayment::page`] change between two attempts, that error ends the round.
fn session_form(payment: &NewPayment, attempt: Attempt, optional: &Optional<'_>) -> Result<Form, ProviderError> {
    let began = attempt.round_began.0;
    let expires_at = payment
        .expires_at
        .0
        .clamp(began.saturating_add(MIN_SESSION), began.saturating_add(MAX_SESSION));
    let mut form = Form::new();
    form.put("mode", "payment");
    form.put("line_items[0][quantity]", 1);
    let price = "line_items[0][price_data]";
    form.put(
        &format!("{price}[currency]"),
        payment.amount.currency.code().to_ascii_lowercase(),
    );
    form.put(&format!("{price}[unit_amount]"), amount::to_stripe(payment.amount)?);
    let name = payment.page.title.as_ref().unwrap_or(&payment.description);
    form.put(
        &format!("{price}[product_data][name]"),
        format_args!("{name:.MAX_NAME$}"),
    );
    // Without this, buyers could pay in another currency, and the amounts would differ.
    form.put("adaptive_pricing[enabled]", "false");
    if optional.declines_managed_payments {
        form.put("managed_payments[enabled]", "false");
    }
    form.put("expires_at", expires_at.div_euclid(1_000));
    put_metadata(&mut form, "metadata", &payment.id);
    put_metadata(&mut form, "payment_intent_data[metadata]", &payment.id);
    form.put("payment_intent_data[description]", &payment.description);
    put_methods(&mut form, &optional.methods);
    if let Some(locale) = payment.page.language.as_deref().and_then(locale::of) {
        form.put("locale", locale);
    }
    if let Some(email) = optional.email {
        form.put("customer_email", email);
    }
    match payment.front_end {
        FrontEnd::Hosted => {
            form.put("success_url", &payment.return_url);
            form.put("cancel_url", &payment.return_url);
        }
        FrontEnd::Own => {
            form.put("ui_mode", "custom");
            form.put("return_url", &payment.return_url);
        }
    }
    Ok(form)
}

fn put_methods(form: &mut Form, methods: &[&str]) {
    // Stripe may switch on further methods in a dashboard by itself.
    let (name, listed) = match methods {
        [] => ("excluded_payment_method_types", &methods::DELAYED[..]),
        _ => ("payment_method_types", methods),
    };
    for (index, method) in listed.iter().enumerate() {
        form.put(&format!("{name}[{index}]"), method);
    }
    // Only cards are captured later: `payment_intent_data[capture_method]` would apply to all methods, and remove
    // those that cannot be captured later.
    if methods.is_empty() || methods.contains(&"card") {
        form.put("payment_method_options[card][capture_method]", "manual");
    }
    if methods.contains(&"wechat_pay") {
        form.put("payment_method_options[wechat_pay][client]", "web");
    }
}

/// The metadata by which webhooks and people find the order again. No personal data.
pub(super) fn put_metadata(form: &mut Form, prefix: &str, payment: &PaymentId) {
    form.put(&format!("{prefix}[{}]", objects::ORDER), &payment.order);
    form.put(&format!("{prefix}[{}]", objects::PAYMENT), payment.number);
}
