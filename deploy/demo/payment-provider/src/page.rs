//! The hosted payment page: HTML and CSS without scripts or resources of other sites.

use std::fmt::Write as _;

use crate::Answer;
use crate::buyer::Refusal;
use crate::payments::{Payment, Status};
use crate::sessions::{Method, Session, has_three_decimals};

const STYLE: &str = "
:root { color-scheme: light dark; }
body { font: 1.125rem/1.5 system-ui, sans-serif; max-width: 30rem; margin: 2rem auto; padding: 0 1rem; }
h1 { font-size: 1.5rem; }
table { width: 100%; border-collapse: collapse; }
th, td { text-align: left; padding: .5rem 0; border-bottom: 1px solid; }
th:last-child, td:last-child { text-align: right; }
button, a { display: block; box-sizing: border-box; width: 100%; min-height: 2.75rem; margin: .75rem 0; font: inherit; }
button { border: 2px solid; border-radius: .5rem; cursor: pointer; }
button:first-of-type { background: #1d4ed8; border-color: #1d4ed8; color: #fff; }
a { padding: .5rem 0; text-align: center; }
:focus-visible { outline: 3px solid #f59e0b; outline-offset: 2px; }
[role=alert] { border: 2px solid #b91c1c; border-radius: .5rem; padding: .75rem; }
small { display: block; margin-top: 2rem; }
";

/// The page of an open session. `payment` is the result of earlier attempts.
pub(crate) fn checkout(session: &Session, payment: Option<&Payment>) -> Answer {
    let total = money(session.amount, &session.currency);
    let is_authenticating = payment.is_some_and(|payment| payment.status == Status::RequiresAction);
    if is_authenticating {
        let body = format!(
            "<h1>Confirm your payment</h1>\n<p>Your bank wants to know whether you pay {total}.</p>\n{}",
            form(&[("approve", "Confirm".to_owned()), ("refuse", "Refuse".to_owned())])
        );
        return page(200, "Confirm your payment", &body);
    }
    let mut body = format!("<h1>Pay {total}</h1>\n");
    if let Some(error) = payment.and_then(|payment| payment.error) {
        let _ = writeln!(body, "<p role=\"alert\">{}</p>", error.message());
    }
    body.push_str("<table>\n<tr><th scope=\"col\">What</th><th scope=\"col\">Price</th></tr>\n");
    for line in &session.lines {
        let price = money(line.quantity * line.unit_amount, &session.currency);
        let _ = writeln!(
            body,
            "<tr><td>{} × {}</td><td>{price}</td></tr>",
            line.quantity,
            escape(&line.name)
        );
    }
    body.push_str("</table>\n");
    let buttons: Vec<_> = session
        .methods
        .iter()
        .flat_map(|method| match method {
            Method::Card => vec![
                ("ok", "Pay by card".to_owned()),
                ("three_d_secure", "Pay by card with 3-D Secure".to_owned()),
                ("declined", "Pay by a card that is declined".to_owned()),
            ],
            Method::Ideal => vec![("ideal", "Pay by iDEAL".to_owned())],
            Method::Bancontact => vec![("bancontact", "Pay by Bancontact".to_owned())],
            Method::WechatPay => vec![("wechat_pay", "Pay by WeChat Pay".to_owned())],
            Method::SepaDebit => vec![("sepa_debit", "Pay by SEPA Direct Debit, in five days".to_owned())],
            Method::Multibanco => vec![("multibanco", "Get a Multibanco voucher, and never pay it".to_owned())],
        })
        .collect();
    body.push_str(&form(&buttons));
    if let Some(back) = &session.cancel_url {
        let _ = writeln!(body, "<a href=\"{}\">Back to the shop</a>", escape(back));
    }
    page(200, &format!("Pay {total}"), &body)
}

/// The page of a session that cannot be paid. `next` is the link back to the shop.
pub(crate) fn refusal(refusal: Refusal, next: Option<&str>) -> Answer {
    let status = match refusal {
        Refusal::Unknown => 404,
        Refusal::NotOffered | Refusal::NoAuthentication => 400,
        Refusal::Complete | Refusal::Expired => 200,
    };
    let mut body = format!("<h1>No payment here</h1>\n<p>{refusal}</p>\n");
    if let Some(next) = next {
        let _ = writeln!(body, "<a href=\"{}\">To the shop</a>", escape(next));
    }
    page(status, "No payment here", &body)
}

fn form(buttons: &[(&str, String)]) -> String {
    let buttons = buttons.iter().fold(String::new(), |mut text, (value, label)| {
        let _ = writeln!(text, "<button name=\"card\" value=\"{value}\">{label}</button>");
        text
    });
    format!("<form method=\"post\">\n{buttons}</form>\n")
}

fn page(status: u16, title: &str, body: &str) -> Answer {
    let html = format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" \
         content=\"width=device-width\">\n<title>{title}</title>\n<style>{STYLE}</style>\n<main>\n{body}\
         <small>This is a fake payment provider for tests: no money moves.</small>\n</main>\n</html>\n"
    );
    Answer::text(status, "text/html; charset=utf-8", html)
        .with(
            "Content-Security-Policy",
            "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'",
        )
        .with("Cache-Control", "no-store")
        .with("Referrer-Policy", "no-referrer")
}

/// Formats an amount, as in `38.00 EUR`. Some currencies have no decimals:
/// <https://docs.stripe.com/currencies#zero-decimal>.
fn money(amount: u64, currency: &str) -> String {
    const WHOLE: [&str; 16] = [
        "bif", "clp", "djf", "gnf", "jpy", "kmf", "krw", "mga", "pyg", "rwf", "ugx", "vnd", "vuv", "xaf", "xof", "xpf",
    ];
    let name = currency.to_uppercase();
    if WHOLE.contains(&currency) {
        return format!("{amount} {name}");
    }
    if has_three_decimals(currency) {
        return format!("{}.{:03} {name}", amount / 1000, amount % 1000);
    }
    format!("{}.{:02} {name}", amount / 100, amount % 100)
}

fn escape(text: &str) -> String {
    text.chars().fold(String::new(), |mut text, c| {
        match c {
            '&' => text.push_str("&amp;"),
            '<' => text.push_str("&lt;"),
            '>' => text.push_str("&gt;"),
            '"' => text.push_str("&quot;"),
            _ => text.push(c),
        }
        text
    })
}
