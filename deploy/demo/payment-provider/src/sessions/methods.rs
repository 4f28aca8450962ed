//! Payment methods, and the parameters that select them for a session:
//! <https://docs.stripe.com/payments/payment-methods/payment-method-support>.

use serde::{Deserialize, Serialize};

use super::Capture;
use crate::Millis;
use crate::error::ApiError;
use crate::parameters::{Parameters, missing};
use crate::provider::Context;

const LISTED: &str = "payment_method_types";
const EXCLUDED: &str = "excluded_payment_method_types";
const WECHAT_CLIENT: &str = "payment_method_options[wechat_pay][client]";

/// The values of [`EXCLUDED`] in the API version 2025-09-30.clover.
const EXCLUDABLE: &str = "acss_debit affirm afterpay_clearpay alipay alma amazon_pay au_becs_debit bacs_debit bancontact \
    billie blik boleto card cashapp crypto customer_balance eps fpx giropay grabpay ideal kakao_pay klarna konbini kr_card \
    mobilepay multibanco naver_pay nz_bank_account oxxo p24 pay_by_bank payco paynow paypal pix promptpay revolut_pay \
    samsung_pay satispay sepa_debit sofort swish twint us_bank_account wechat_pay zip";

const DAY: Millis = 24 * 60 * 60 * 1000;

/// Payment methods. Only cards can be authorised first and captured later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Method {
    Card,
    Ideal,
    Bancontact,
    WechatPay,
    SepaDebit,
    Multibanco,
}

impl Method {
    const ALL: [Self; 6] = [
        Self::Card,
        Self::Ideal,
        Self::Bancontact,
        Self::WechatPay,
        Self::SepaDebit,
        Self::Multibanco,
    ];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Card => "card",
            Self::Ideal => "ideal",
            Self::Bancontact => "bancontact",
            Self::WechatPay => "wechat_pay",
            Self::SepaDebit => "sepa_debit",
            Self::Multibanco => "multibanco",
        }
    }

    /// Time from the buyer's confirmation to the outcome, if that is not immediate.
    pub(crate) fn delay(self) -> Option<Millis> {
        match self {
            Self::SepaDebit => Some(5 * DAY),
            Self::Multibanco => Some(7 * DAY),
            Self::Card | Self::Ideal | Self::Bancontact | Self::WechatPay => None,
        }
    }

    /// The account is in Portugal, so WeChat Pay takes fewer currencies than Stripe's table lists for all countries.
    fn takes(self, currency: &str) -> bool {
        match self {
            Self::Card => true,
            Self::WechatPay => matches!(currency, "cny" | "eur"),
            Self::Ideal | Self::Bancontact | Self::SepaDebit | Self::Multibanco => currency == "eur",
        }
    }

    fn is_in_dashboard(self, context: &Context<'_>) -> bool {
        self != Self::WechatPay && (self.delay().is_none() || context.delayed_methods)
    }
}

/// Takes the parameters about methods, and returns those that the session offers.
pub(super) fn take(
    context: &Context<'_>,
    parameters: &mut Parameters,
    currency: &str,
    capture: Capture,
) -> Result<Vec<Method>, ApiError> {
    let (listed, excluded) = (parameters.list(LISTED), parameters.list(EXCLUDED));
    let mut methods = if listed.is_empty() {
        of_dashboard(context, &excluded, currency)?
    } else if excluded.is_empty() {
        let found = listed.iter().map(|name| find(name, currency));
        found.collect::<Result<_, _>>()?
    } else {
        let message = format!("You may only specify one of these parameters: {EXCLUDED}, {LISTED}.");
        return Err(ApiError::invalid(message).param(EXCLUDED));
    };
    let client = parameters.choice(WECHAT_CLIENT, &[("web", ())])?;
    if methods.contains(&Method::WechatPay) && client.is_none() {
        return Err(missing(WECHAT_CLIENT));
    }
    if capture == Capture::ManualSession {
        methods.retain(|method| *method == Method::Card);
    }
    if methods.is_empty() {
        let message = "No payment method is left: capture_method=manual needs card, and so do most currencies.";
        return Err(ApiError::invalid(message).param(LISTED));
    }
    Ok(methods)
}

fn of_dashboard(context: &Context<'_>, excluded: &[String], currency: &str) -> Result<Vec<Method>, ApiError> {
    let is_known = |name: &str| EXCLUDABLE.split(' ').any(|known| known == name);
    if let Some(unknown) = excluded.iter().find(|name| !is_known(name)) {
        return Err(ApiError::invalid(format!("Invalid {EXCLUDED}: {unknown}.")).param(EXCLUDED));
    }
    let is_offered = |method: &Method| {
        method.is_in_dashboard(context) && method.takes(currency) && excluded.iter().all(|name| name != method.name())
    };
    Ok(Method::ALL.into_iter().filter(is_offered).collect())
}

fn find(name: &str, currency: &str) -> Result<Method, ApiError> {
    let message = match Method::ALL.into_iter().find(|method| method.name() == name) {
        Some(method) if method.takes(currency) => return Ok(method),
        Some(_) => format!("The payment method {name} does not take {currency}."),
        None => {
            let names = Method::ALL.map(Method::name).join(", ");
            format!("Invalid {LISTED}: {name}. This fake provider has {names}.")
        }
    };
    Err(ApiError::invalid(message).param(LISTED))
}
