//! `POST /v1/checkout/sessions`: parses and validates the parameters of a new session.

use serde_json::Value;

use super::{Capture, Line, Session, Status, methods, render};
use crate::Millis;
use crate::error::ApiError;
use crate::parameters::{Parameters, missing};
use crate::provider::Context;
use crate::store::{Row, Store};

/// The first API version in which cards can have manual capture while other methods are captured immediately:
/// <https://docs.stripe.com/changelog/clover/2025-09-30/checkout-capture-method-per-payment-method>.
const CAPTURE_METHOD_OF_CARDS: &str = "2025-09-30";

/// Shortest and longest lifetime of a session, in seconds: <https://docs.stripe.com/api/checkout/sessions/create>.
const SHORTEST: u64 = 30 * 60;
const LONGEST: u64 = 24 * 60 * 60;

/// The languages of the hosted page.
const LOCALES: &str = "auto bg cs da de el en en-GB es es-419 et fi fil fr fr-CA hr hu id it ja ko lt lv ms mt nb nl pl \
                       pt pt-BR ro ru sk sl sv th tr vi zh zh-HK zh-TW";

/// The largest total, in the currency's smallest unit: Stripe accepts eight digits.
const MAXIMUM: u64 = 99_999_999;

/// Maximum number of line items.
const LINES: usize = 100;

/// `POST /v1/checkout/sessions`.
pub(crate) fn create(context: &Context<'_>, store: &mut Store, parameters: &mut Parameters) -> Result<Value, ApiError> {
    const MODE: &str = "This fake provider only knows mode=payment.";
    if parameters.required("mode")? != "payment" {
        return Err(ApiError::invalid(MODE).param("mode"));
    }
    // Stripe has renamed both values.
    let modes = [
        ("hosted", false),
        ("hosted_page", false),
        ("custom", true),
        ("elements", true),
    ];
    let is_custom = parameters.choice("ui_mode", &modes)?.unwrap_or_default();
    check_managed_payments(context, parameters)?;
    let (lines, currency) = lines(parameters)?;
    let amount = total(&lines, &currency)?;
    let capture = capture(context, parameters)?;
    let mut session = Session {
        id: String::new(),
        created: context.now,
        expires_at: expires_at(context.now, parameters)?,
        status: Status::Open,
        amount,
        methods: methods::take(context, parameters, &currency, capture)?,
        currency,
        lines,
        capture,
        success_url: success_url(parameters, is_custom)?,
        is_custom,
        locale: locale(parameters)?,
        cancel_url: page(parameters, "cancel_url")?,
        client_reference_id: parameters.text("client_reference_id")?,
        customer_email: email(parameters)?,
        metadata: parameters.metadata("metadata")?,
        payment_metadata: parameters.metadata("payment_intent_data[metadata]")?,
        payment_description: parameters.text("payment_intent_data[description]")?,
        payment: None,
    };
    // These parameters have no effect here. Stripe uses them for its page, e-mails, bank statements and checks, and for
    // buyers who pay in their own currency, which no buyer does here.
    parameters.ignore(&[
        "adaptive_pricing",
        "submit_type",
        "billing_address_collection",
        "customer_creation",
        "phone_number_collection",
        "custom_text",
        "payment_intent_data[receipt_email]",
        "payment_intent_data[statement_descriptor]",
        "payment_intent_data[statement_descriptor_suffix]",
        "payment_method_options[card][request_three_d_secure]",
    ]);
    // Clients may expand these fields. All are null, because the PaymentIntent does not exist yet.
    parameters.expands("payment_intent");
    parameters.expands("payment_intent.latest_charge");
    parameters.expands("payment_intent.latest_charge.balance_transaction");
    parameters.finish()?;
    store.check_room_for_session()?;
    session.id = store.new_id("cs_test_");
    let object = render(context, store, &session);
    store.put(Row::Session(session));
    Ok(object)
}

fn lines(parameters: &mut Parameters) -> Result<(Vec<Line>, String), ApiError> {
    let mut lines = Vec::new();
    let mut currencies = Vec::new();
    while parameters.has(&format!("line_items[{}]", lines.len())) {
        if lines.len() == LINES {
            return Err(ApiError::invalid(format!("Pass at most {LINES} line items.")).param("line_items"));
        }
        let item = format!("line_items[{}]", lines.len());
        if parameters.has(&format!("{item}[price]")) {
            let message = "This fake provider has no stored prices: pass price_data instead of price.";
            return Err(ApiError::invalid(message).param(&format!("{item}[price]")));
        }
        let data = format!("{item}[price_data]");
        currencies.push(currency(parameters, &format!("{data}[currency]"))?);
        let unit = format!("{data}[unit_amount]");
        let quantity = format!("{item}[quantity]");
        lines.push(Line {
            name: parameters.required(&format!("{data}[product_data][name]"))?,
            quantity: parameters.number(&quantity)?.ok_or_else(|| missing(&quantity))?,
            unit_amount: parameters.number(&unit)?.ok_or_else(|| missing(&unit))?,
        });
        parameters.ignore(&[
            &format!("{data}[product_data][description]"),
            &format!("{data}[product_data][images]"),
            &format!("{data}[product_data][metadata]"),
            &format!("{data}[tax_behavior]"),
        ]);
    }
    let Some(currency) = currencies.first().cloned() else {
        return Err(missing("line_items"));
    };
    if currencies.iter().any(|other| *other != currency) {
        let message = "All line items must have the same currency.";
        return Err(ApiError::invalid(message).param("line_items"));
    }
    Ok((lines, currency))
}

fn currency(parameters: &mut Parameters, name: &str) -> Result<String, ApiError> {
    let currency = parameters.required(name)?.to_lowercase();
    if currency.len() != 3 || !currency.bytes().all(|byte| byte.is_ascii_lowercase()) {
        let message = format!("Invalid currency: {currency}. Pass a three-letter ISO code, such as eur.");
        return Err(ApiError::invalid(message).param(name));
    }
    Ok(currency)
}

/// The smallest total, in the currency's smallest unit:
/// <https://docs.stripe.com/currencies#minimum-and-maximum-charge-amounts>.
fn minimum(currency: &str) -> u64 {
    match currency {
        "gbp" => 30,
        "aed" | "myr" | "pln" | "ron" => 200,
        "dkk" => 250,
        "nok" | "sek" => 300,
        "hkd" => 400,
        "mxn" | "thb" => 1000,
        "czk" => 1500,
        "huf" => 17_500,
        _ => 50,
    }
}

/// Whether the currency has three decimals. The last one must be zero.
pub(crate) fn has_three_decimals(currency: &str) -> bool {
    matches!(currency, "bhd" | "jod" | "kwd" | "omr" | "tnd")
}

fn total(lines: &[Line], currency: &str) -> Result<u64, ApiError> {
    let minimum = minimum(currency);
    let total = lines.iter().try_fold(0_u64, |sum, line| {
        sum.checked_add(line.quantity.checked_mul(line.unit_amount)?)
    });
    match total {
        Some(total) if total < minimum => {
            let message = format!("The Checkout Session's total amount must be at least {minimum}, not {total}.");
            Err(ApiError::parameter("line_items", "amount_too_small", message))
        }
        Some(total) if has_three_decimals(currency) && total % 10 != 0 => {
            Err(ApiError::invalid(format!("Amounts in {currency} must end in 0, unlike {total}.")).param("line_items"))
        }
        Some(total) if total <= MAXIMUM => Ok(total),
        _ => {
            let message = format!("The Checkout Session's total amount must be no more than {MAXIMUM}.");
            Err(ApiError::parameter("line_items", "amount_too_large", message))
        }
    }
}

fn capture(context: &Context<'_>, parameters: &mut Parameters) -> Result<Capture, ApiError> {
    const CARDS: &str = "payment_method_options[card][capture_method]";
    const METHODS: [(&str, bool); 3] = [("manual", true), ("automatic", false), ("automatic_async", false)];
    if context.version < CAPTURE_METHOD_OF_CARDS && parameters.has(CARDS) {
        let message = format!(
            "Received unknown parameter: {CARDS}. It came with the API version 2025-09-30.clover: send that or a later \
             one as Stripe-Version, not {}.",
            context.version
        );
        return Err(ApiError::parameter(CARDS, "parameter_unknown", message));
    }
    let cards = parameters.choice(CARDS, &METHODS[..1])?.unwrap_or_default();
    let session = parameters.choice("payment_intent_data[capture_method]", &METHODS)?;
    Ok(match (session.unwrap_or_default(), cards) {
        (true, _) => Capture::ManualSession,
        (false, true) => Capture::ManualCards,
        (false, false) => Capture::Automatic,
    })
}

/// Refuses a session with Managed Payments, in which Stripe would be the seller:
/// <https://docs.stripe.com/payments/managed-payments/set-up>.
fn check_managed_payments(context: &Context<'_>, parameters: &mut Parameters) -> Result<(), ApiError> {
    let enabled = parameters.choice("managed_payments[enabled]", &[("true", true), ("false", false)])?;
    if !enabled.unwrap_or(context.managed_payments) {
        return Ok(());
    }
    let message = "Invalid line_items[0]: the product tax code is missing. Managed Payments needs it. Pass \
                   managed_payments[enabled]=false to disable Managed Payments for this request.";
    Err(ApiError::invalid(message).param("line_items[0]"))
}

fn locale(parameters: &mut Parameters) -> Result<Option<String>, ApiError> {
    let locales: Vec<_> = LOCALES.split(' ').map(|locale| (locale, locale)).collect();
    Ok(parameters.choice("locale", &locales)?.map(str::to_owned))
}

fn email(parameters: &mut Parameters) -> Result<Option<String>, ApiError> {
    const NAME: &str = "customer_email";
    match parameters.text(NAME)? {
        Some(email) if !email.contains('@') || !email.bytes().all(|byte| byte.is_ascii_graphic()) => Err(
            ApiError::parameter(NAME, "email_invalid", format!("Invalid email address: {email}")),
        ),
        email => Ok(email),
    }
}

/// Where the browser goes after the payment.
fn success_url(parameters: &mut Parameters, is_custom: bool) -> Result<String, ApiError> {
    let (name, refused) = match is_custom {
        true => ("return_url", &["success_url", "cancel_url"][..]),
        false => ("success_url", &["return_url"][..]),
    };
    if let Some(other) = refused.iter().find(|other| parameters.has(other)) {
        return Err(ApiError::invalid(format!("{other} is not supported with this ui_mode.")).param(other));
    }
    page(parameters, name)?.ok_or_else(|| missing(name))
}

fn expires_at(now: Millis, parameters: &mut Parameters) -> Result<Millis, ApiError> {
    const NAME: &str = "expires_at";
    let Some(at) = parameters.number(NAME)? else {
        return Ok(now + LONGEST * 1000);
    };
    // Counted in whole seconds: `now + 30 * 60` is accepted within the same second.
    let seconds = at.saturating_sub(now / 1000);
    if seconds < SHORTEST {
        let message = "The `expires_at` timestamp must be at least 30 minutes from Checkout Session creation.";
        return Err(ApiError::invalid(message).param(NAME));
    }
    if seconds > LONGEST {
        let message = "The `expires_at` timestamp must be less than 24 hours from Checkout Session creation.";
        return Err(ApiError::invalid(message).param(NAME));
    }
    Ok(at * 1000)
}

/// Parses the URL of a page. Browsers are redirected to it, so `javascript:` must not pass.
fn page(parameters: &mut Parameters, name: &str) -> Result<Option<String>, ApiError> {
    let Some(url) = parameters.text(name)? else {
        return Ok(None);
    };
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
    let is_valid = rest.is_some_and(|rest| !rest.is_empty() && !rest.starts_with('/'))
        && url.bytes().all(|byte| byte.is_ascii_graphic());
    if !is_valid {
        let message = format!(
            "Not a valid URL: {url}. It must begin with http:// or https://, and other than ASCII \
             characters must be percent-encoded."
        );
        return Err(ApiError::parameter(name, "url_invalid", message));
    }
    Ok(Some(url))
}
