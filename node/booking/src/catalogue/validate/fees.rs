//! Validates the booking fees of a product.

use super::fields::Report;
use super::offer::channels;
use super::texts::texts;
use crate::catalogue::bounds::MAX_STEPS;
use crate::catalogue::{Fee, FeeDescription, Per};

pub(super) fn fees(at: &str, fees: &[FeeDescription], language: &str, report: &mut Report) -> Vec<Fee> {
    report.ids(at, fees.iter().map(|fee| fee.id.as_str()), "fee");
    report.each(at, fees, (MAX_STEPS, "fees"), |at, fee, report| {
        report.name(format!("{at}/name"), &fee.name);
        report.amount(format!("{at}/amount"), fee.amount, 1);
        let per = report.choice(format!("{at}/per"), fee.per.as_ref(), Per::ALL, Per::as_str);
        Fee {
            slug: fee.id.clone(),
            name: fee.name.clone(),
            texts: texts(at, None, &fee.translations, language, report),
            amount: fee.amount,
            per: per.unwrap_or(Per::Ticket),
            channels: channels(at, fee.channels.as_deref(), report),
            also_free: fee.also_free.unwrap_or(false),
        }
    })
}
