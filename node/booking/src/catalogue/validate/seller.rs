//! Validates sellers, and that no two venues would give their invoices the same numbers.

use std::collections::BTreeMap;

use super::fields::{Report, pointer_segment};
use super::texts::lines;
use crate::catalogue::bounds::{
    MAX_ACCOUNT, MAX_ACCOUNTS, MAX_ADDRESS, MAX_INVOICE_TEXT, MAX_PAYMENT_DAYS, MAX_SERIES,
};
use crate::catalogue::{
    Billing, Seller, SellerDescription, TaxRounding, VenueDefinition, VenueDescription, is_country,
};
use crate::ledger::Account;

/// Time zones in which a fiscal invoice must come from certified software, or pass through the tax authority. The list
/// is only a default, and not complete.
const CERTIFIED_TILL_ZONES: [&str; 9] = [
    "Africa/Luanda",
    "Africa/Nairobi",
    "America/Mexico_City",
    "America/Sao_Paulo",
    "Atlantic/Azores",
    "Atlantic/Madeira",
    "Europe/Lisbon",
    "Europe/Rome",
    "Portugal",
];

/// A valid seller, without the defaults that depend on the venue.
#[derive(Clone)]
pub(super) struct CheckedSeller {
    /// Its series is empty if the file has none.
    seller: Seller,
    certified_till: Option<bool>,
}

impl CheckedSeller {
    /// The seller of a venue with this id and time zone.
    pub(super) fn of_venue(self, id: &str, time_zone: &str) -> Seller {
        let mut seller = self.seller;
        if seller.series.is_empty() {
            seller.series = id.to_ascii_uppercase();
        }
        seller.certified_till = self.certified_till.unwrap_or(CERTIFIED_TILL_ZONES.contains(&time_zone));
        seller
    }
}

/// Validates the seller at `at`.
pub(super) fn seller(at: &str, seller: &SellerDescription, report: &mut Report) -> CheckedSeller {
    report.name(format!("{at}/name"), &seller.name);
    let address = if seller.address.trim().is_empty() {
        report.add(format!("{at}/address"), "is empty; enter the seller's postal address");
        String::new()
    } else {
        let at = format!("{at}/address");
        lines(at, &seller.address, "an address", MAX_ADDRESS, report)
    };
    if seller.tax_id.trim().is_empty() {
        report.add(format!("{at}/tax_id"), "is empty; enter the seller's VAT or tax number");
    } else {
        report.name(format!("{at}/tax_id"), &seller.tax_id);
    }
    for (field, text) in [("register", &seller.register), ("email", &seller.email)] {
        match text.as_deref().map(str::trim) {
            None => {}
            Some("") => report.add(format!("{at}/{field}"), "is empty; fill it in, or remove it"),
            Some(text) if field == "email" && !is_mail_address(text) => report.add(
                format!("{at}/{field}"),
                format!("{text:?} is not a mail address; write it as office@museum.example"),
            ),
            Some(text) => report.name(format!("{at}/{field}"), text),
        }
    }
    let [footer, tax_note] = [("footer", &seller.footer), ("tax_note", &seller.tax_note)].map(|(field, text)| {
        let text = text.as_ref()?;
        Some(lines(format!("{at}/{field}"), text, "a text", MAX_INVOICE_TEXT, report))
    });
    let trimmed = |text: &String| text.trim().to_owned();
    let series = seller.series.as_ref().map(|text| series(at, text.trim(), report));
    CheckedSeller {
        seller: Seller {
            name: trimmed(&seller.name),
            address,
            tax_id: trimmed(&seller.tax_id),
            register: seller.register.as_ref().map(trimmed),
            email: seller.email.as_ref().map(trimmed),
            footer,
            series: series.unwrap_or_default(),
            tax_note,
            certified_till: false,
            accounts: accounts(&format!("{at}/accounts"), &seller.accounts, report),
            billing: billing(at, seller, report),
        },
        certified_till: seller.certified_till,
    }
}

fn billing(at: &str, seller: &SellerDescription, report: &mut Report) -> Billing {
    let mut checked = |field: &str, text: Option<String>, is_valid: &dyn Fn(&str) -> bool, problem: &str| {
        let (at, text) = (format!("{at}/{field}"), text?.trim().to_owned());
        match is_valid(&text) {
            true => report.name(at, &text),
            false => report.add(at, format!("{text:?} {problem}")),
        }
        Some(text)
    };
    let is_in_address = |text: &str| seller.address.contains(text);
    let not_in_address = "is not in `address`; write the whole address there";
    let has_digits = |text: &str| text.bytes().filter(u8::is_ascii_digit).count() >= 3;
    let compact = |text: &String| text.replace(char::is_whitespace, "").to_ascii_uppercase();
    let rounding_of = |text: &str| TaxRounding::ALL.into_iter().find(|known| known.as_str() == text);
    let rounding = checked(
        "tax_rounding",
        seller.tax_rounding.clone(),
        &|text| rounding_of(text).is_some(),
        "is no way of rounding; write \"line\" or \"rate\"",
    );
    Billing {
        postcode: checked("postcode", seller.postcode.clone(), &is_in_address, not_in_address),
        city: checked("city", seller.city.clone(), &is_in_address, not_in_address),
        country: checked(
            "country",
            seller.country.as_ref().map(compact),
            &is_country,
            "is no country; use its two letters of ISO 3166-1, such as DE",
        ),
        phone: checked(
            "phone",
            seller.phone.clone(),
            &has_digits,
            "is no telephone number; write it as +49 30 1234567",
        ),
        iban: checked(
            "iban",
            seller.iban.as_ref().map(compact),
            &is_iban,
            "is no IBAN, or its check digits do not fit; look for a typing error",
        ),
        payment_days: report.optional(format!("{at}/payment_days"), seller.payment_days, 0..=MAX_PAYMENT_DAYS),
        tax_rounding: rounding.as_deref().and_then(rounding_of),
    }
}

/// ISO 13616: with its first four characters at the end, and letters as 10 to 35, an IBAN is 1 modulo 97.
fn is_iban(text: &str) -> bool {
    let Some((head, account)) = text.split_at_checked(4) else {
        return false;
    };
    let mut digits = account.chars().chain(head.chars()).map(|c| c.to_digit(36));
    let rest = digits.try_fold(0, |rest, digit| {
        digit.map(|digit| (rest * if digit < 10 { 10 } else { 100 } + digit) % 97)
    });
    (15..=34).contains(&text.len()) && head.bytes().take(2).all(|byte| byte.is_ascii_uppercase()) && rest == Some(1)
}

fn is_mail_address(text: &str) -> bool {
    let has_parts = |(local, domain): (&str, &str)| !local.is_empty() && domain.contains('.') && !domain.contains('@');
    !text.contains(char::is_whitespace) && text.split_once('@').is_some_and(has_parts)
}

/// A series is part of URLs and file names.
fn series(at: &str, text: &str, report: &mut Report) -> String {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    if !(1..=MAX_SERIES).contains(&text.len()) || !text.bytes().all(is_allowed) {
        report.add(
            format!("{at}/series"),
            format!("{text:?} is not a series; use 1 to {MAX_SERIES} letters A-Z, digits and hyphens"),
        );
    }
    text.to_ascii_uppercase()
}

/// The keys of `accounts` that the journal reads, without those for one tax rate.
fn purposes() -> impl Iterator<Item = &'static str> {
    let of_ledger = || Account::ALL.iter().map(|account| account.as_str());
    let others = [
        "donations",
        "datev_consultant",
        "datev_client",
        "datev_fiscal_year",
        "xero_tax_rate",
    ];
    of_ledger().chain(
        others
            .into_iter()
            .filter(move |other| of_ledger().all(|known| known != *other)),
    )
}

/// Whether the key is like `sales_600` or `tax_600`.
fn is_account_of_a_rate(purpose: &str) -> bool {
    let rate = purpose.strip_prefix("sales_").or(purpose.strip_prefix("tax_"));
    rate.is_some_and(|text| text.parse::<u16>().is_ok_and(|rate| rate.to_string() == text))
}

fn accounts(at: &str, accounts: &[(String, String)], report: &mut Report) -> Vec<(String, String)> {
    report.at_most(at, accounts.len(), MAX_ACCOUNTS, "accounts");
    let mut sorted = BTreeMap::new();
    for (purpose, account) in accounts.iter().take(MAX_ACCOUNTS) {
        let at = format!("{at}/{}", pointer_segment(purpose));
        let account = account.trim();
        if !purposes().any(|known| known == purpose) && !is_account_of_a_rate(purpose) {
            let known = purposes().collect::<Vec<_>>().join(", ");
            let detail =
                format!("there is no account {purpose:?}; use one of {known}, or sales_600 or tax_600 for 6 %");
            report.add(at, detail);
        } else if !(1..=MAX_ACCOUNT).contains(&account.chars().count()) {
            report.add(
                at,
                format!("is not an account; use 1 to {MAX_ACCOUNT} characters, such as \"4400\""),
            );
        } else {
            report.name(at, account);
        }
        sorted.insert(purpose.clone(), account.to_owned());
    }
    sorted.into_iter().collect()
}

/// Each venue counts its own documents, so two venues with the same tax number and series would repeat numbers.
pub(super) fn check_series(descriptions: &[VenueDescription], venues: &[VenueDefinition], report: &mut Report) {
    let mut seen = BTreeMap::new();
    for (index, (description, venue)) in descriptions.iter().zip(venues).enumerate() {
        let Some(seller) = &venue.seller else { continue };
        let first = *seen.entry(seller.numbering()).or_insert(&venue.slug);
        // Two venues with the same id are reported elsewhere.
        if *first == venue.slug {
            continue;
        }
        let detail = format!(
            "{first} and {} would both number their invoices in the series {}",
            venue.slug, seller.series
        );
        if description.seller.is_some() {
            let at = format!("/venues/{index}/seller/series");
            report.add(at, format!("{detail}; choose another one"));
        } else {
            let remedy = "remove it, so that each venue has a series named after its id";
            report.add("/network/seller/series", format!("{detail}; {remedy}"));
            return;
        }
    }
}
