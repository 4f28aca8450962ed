//! Stripe's methods of payment: which ones exist, which currencies they take, and which ones pay too late.
//!
//! The currencies are those of <https://docs.stripe.com/payments/payment-methods/payment-method-support>. An account may
//! get fewer, depending on its country; see `create` for what happens then.

use crate::money::Currency;

/// Debits, transfers and vouchers. Their money arrives after days, when the order's places are free again, and would
/// only be refunded.
pub(super) const DELAYED: [&str; 12] = [
    "acss_debit",
    "au_becs_debit",
    "bacs_debit",
    "boleto",
    "customer_balance",
    "konbini",
    "multibanco",
    "nz_bank_account",
    "oxxo",
    "sepa_debit",
    "sofort",
    "us_bank_account",
];

/// The methods that pay within minutes, with their currencies. A method without any is offered for all currencies.
const IMMEDIATE: &[(&str, &str)] = &[
    ("affirm", "CAD USD"),
    ("afterpay_clearpay", "AUD CAD EUR GBP NZD USD"),
    ("alipay", "AUD CAD CNY EUR GBP HKD JPY MYR NZD SGD USD"),
    ("alma", "EUR"),
    ("amazon_pay", "AUD CHF DKK EUR GBP HKD JPY NOK NZD SEK USD ZAR"),
    ("bancontact", "EUR"),
    ("billie", ""),
    ("blik", "PLN"),
    ("card", ""),
    ("cashapp", "USD"),
    ("crypto", "USD"),
    ("eps", "EUR"),
    ("fpx", "MYR"),
    ("giropay", "EUR"),
    ("grabpay", "MYR SGD"),
    ("ideal", "EUR"),
    ("kakao_pay", "KRW USD"),
    ("klarna", "AUD CAD CHF CZK DKK EUR GBP NOK NZD PLN RON SEK USD"),
    ("kr_card", "KRW USD"),
    ("link", ""),
    ("mobilepay", "DKK EUR NOK SEK"),
    ("naver_pay", "KRW USD"),
    ("p24", "EUR PLN"),
    ("pay_by_bank", "EUR GBP"),
    ("payco", "KRW USD"),
    ("paynow", "SGD"),
    ("paypal", "AUD CAD CHF CZK DKK EUR GBP HKD NOK NZD PLN SEK SGD USD"),
    ("pix", "BRL"),
    ("promptpay", "THB"),
    ("revolut_pay", "DKK EUR GBP HUF PLN RON"),
    ("samsung_pay", "KRW USD"),
    ("satispay", "EUR"),
    ("swish", "SEK"),
    ("twint", "CHF"),
    ("wechat_pay", "AUD CAD CHF CNY DKK EUR GBP HKD JPY NOK SEK SGD USD"),
    ("zip", "AUD USD"),
    // These are newer than `VERSION`, so Stripe may refuse them. `rotunda payments check` shows whether it does.
    ("bizum", "EUR"),
    ("mb_way", "EUR"),
    ("paypay", "JPY"),
    ("payto", "AUD"),
    ("scalapay", "EUR"),
    ("sequra", "EUR"),
    ("sunbit", "USD"),
    ("upi", "INR"),
    ("wero", "EUR"),
];

/// Checks an entry of the setting `methods`.
///
/// # Errors
/// If Stripe has no such method, or its money arrives too late. The message says what to do.
pub fn check_method(method: &str) -> Result<(), String> {
    if DELAYED.contains(&method) {
        return Err(format!(
            "the money of `{method}` arrives days later, when the places are free again, so buyers would get no tickets; remove it"
        ));
    }
    if IMMEDIATE.iter().any(|(name, _)| *name == method) {
        return Ok(());
    }
    let names: Vec<&str> = IMMEDIATE.iter().map(|(name, _)| *name).collect();
    Err(format!(
        "`{method:.40}` is not a method of payment; write it as Stripe does, such as \"card\". The methods are: {}",
        names.join(", ")
    ))
}

/// Whether buyers can pay this currency with the method.
pub(super) fn takes(method: &str, currency: Currency) -> bool {
    let found = IMMEDIATE.iter().find(|(name, _)| *name == method);
    found.is_none_or(|(_, codes)| codes.is_empty() || codes.split(' ').any(|code| code == currency.code()))
}
