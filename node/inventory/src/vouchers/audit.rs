//! The audit log's text about commands for gift cards and promo codes.

use rotunda_booking::outcome::Outcome;
use rotunda_booking::vouchers::{VoucherCommand, VoucherOutcome};

/// Never the code of a gift card, with which readers of the log could spend it.
pub(crate) fn about_voucher(command: &VoucherCommand, outcome: &Outcome) -> String {
    let flag = |value: Option<bool>, yes, no| value.map_or("", |value| if value { yes } else { no });
    match command {
        VoucherCommand::IssueGiftCard { amount, .. } => match outcome {
            Outcome::Voucher(outcome) if let VoucherOutcome::GiftCard(card) = &**outcome => {
                format!("card {} amount {amount}", card.number)
            }
            _ => format!("amount {amount}"),
        },
        VoucherCommand::ChangeGiftCard { number, change } => {
            let adjusted = (change.adjustment != 0).then(|| format!(" balance {:+}", change.adjustment));
            format!(
                "card {number}{}{}{}",
                flag(change.is_blocked, " blocked", " unblocked"),
                change.expires_at.map_or("", |_| " expiry"),
                adjusted.unwrap_or_default()
            )
        }
        VoucherCommand::CreatePromoCode(code) => code.code.clone(),
        VoucherCommand::ChangePromoCode { code, change } => format!(
            "{code}{}{}{}",
            flag(change.is_disabled, " disabled", " enabled"),
            change.limit.map_or("", |_| " limit"),
            change.valid_until.map_or("", |_| " validity")
        ),
    }
}
