//! The subject, the heading and the sentences of a mail.

use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::orders::{DebitSource, OrderStatus, RefundPurpose, RefundState};
use rotunda_booking::vouchers::Voucher;
use rotunda_languages::t;

use super::{Writer, when};
use crate::news::{News, Occasion};
use crate::visits::{Visit, local_start};
use crate::{Input, Kind};

pub(super) struct Heading {
    pub(super) subject: String,
    pub(super) title: String,
    pub(super) subtitle: String,
}

pub(super) fn heading(input: &Input<'_>, news: &News<'_>, writer: &Writer<'_>) -> Heading {
    let language = writer.language;
    let (subject, title) = match news.occasion {
        Occasion::Sold | Occasion::NewAddress if !news.admits() => ("mail-subject-order", "mail-your-order"),
        Occasion::Sold | Occasion::NewAddress => ("mail-subject-confirmation", "your-tickets"),
        Occasion::Changed(_) => ("mail-subject-change", "mail-title-change"),
        Occasion::Cancelled { .. } if news.cancels_only_goods() && news.visits.len() + news.goods.len() > 0 => {
            ("mail-subject-goods-cancellation", "mail-title-goods-cancellation")
        }
        Occasion::Cancelled { .. } if !news.admits() => ("mail-subject-cancellation", "cancelled"),
        Occasion::Cancelled { .. } => ("mail-subject-part-cancellation", "mail-title-part-cancellation"),
        Occasion::Refunded(_) => ("mail-subject-refund", "mail-title-refund"),
        Occasion::RefundFailed(_) => ("mail-subject-refund-failed", "mail-title-refund-failed"),
        Occasion::Reminder => ("mail-subject-reminder", "mail-title-reminder"),
    };
    let mut museums: Vec<usize> = news.visits.iter().map(|visit| visit.leg).collect();
    museums.sort_unstable();
    museums.dedup();
    let first = if news.kind() == Kind::Cancellation {
        news.cancelled.first()
    } else {
        news.visits.first()
    };
    let subtitle = if news.kind() == Kind::Confirmation && museums.len() > 1 {
        t!(language, "museum-count", count = museums.len()).into_owned()
    } else {
        let leg = input.legs.get(first.map_or(news.leg, |visit| visit.leg));
        writer.museum(leg.map_or(writer.venue, |leg| leg.venue)).to_owned()
    };
    let detail = match first {
        Some(visit) if visit.is_day_pass() => when(language, visit),
        Some(visit) => language.short_day_and_time(local_start(visit.slot)),
        None => input.order.reference.clone(),
    };
    Heading {
        subject: t!(language, subject, what = language.list([subtitle.clone(), detail])).into_owned(),
        title: t!(language, title).into_owned(),
        subtitle,
    }
}

/// What has happened, and what it means for the buyer's money.
pub(super) fn paragraphs(input: &Input<'_>, news: &News<'_>, writer: &Writer<'_>) -> Vec<String> {
    let language = writer.language;
    let venue = input.legs.get(news.leg).map_or(writer.venue, |leg| leg.venue);
    let museum = language.isolate(writer.museum(venue));
    let has_failed = matches!(
        input.order.order.state.status,
        OrderStatus::Aborting | OrderStatus::Aborted
    );
    let first = match news.occasion {
        Occasion::Sold => "mail-thanks",
        Occasion::NewAddress if !news.admits() => "mail-thanks",
        Occasion::NewAddress => "mail-new-address",
        Occasion::Changed(_) => "mail-old-codes-void",
        Occasion::Cancelled { by_museum: true } => "mail-cancelled-by-museum",
        Occasion::Cancelled { by_museum: false } => "mail-cancelled",
        Occasion::Reminder => "mail-reminder",
        Occasion::Refunded(purpose) | Occasion::RefundFailed(purpose) => match purpose {
            RefundPurpose::Cancellation(_) if input.order.goods.iter().any(|good| !good.is_fee()) => {
                "mail-for-cancelled-goods"
            }
            RefundPurpose::Cancellation(_) => "mail-for-cancellation",
            RefundPurpose::Exchange(_) => "mail-for-change",
            RefundPurpose::Unused(_) if has_failed => "mail-for-failed-order",
            RefundPurpose::Unused(_) => "mail-for-unused-payment",
        },
    };
    let first = (!news.cancels_only_goods()).then(|| t!(language, first, museum = museum).into_owned());
    let mut paragraphs: Vec<String> = first.into_iter().chain(about_goods(input, news, writer)).collect();
    match news.occasion {
        Occasion::Changed(0) if news.refunds.is_empty() && news.credits.is_empty() => {
            paragraphs.push(t!(language, "mail-change-free").into_owned())
        }
        Occasion::Changed(paid @ 1..) => {
            paragraphs.push(t!(language, "mail-change-paid", amount = writer.money(paid)).into_owned());
        }
        // Each payment has its own refund, and each refund its own mail.
        Occasion::Refunded(purpose) | Occasion::RefundFailed(purpose) => {
            let refunds = &input.order.order.state.refunds;
            let parts = refunds.iter().filter(|refund| refund.purpose == purpose);
            if parts.clone().count() > 1 {
                let amount = writer.money(parts.map(|refund| refund.amount).sum());
                paragraphs.push(t!(language, "mail-part-of-refund", amount = amount).into_owned());
            }
        }
        _ => {}
    }
    for (state, amount) in &news.refunds {
        let id = match state {
            RefundState::Requested | RefundState::Pending => "refund-pending",
            RefundState::Succeeded => "refund-done",
            RefundState::Failed => "refund-failed",
        };
        paragraphs.push(t!(language, id, amount = writer.money(*amount)).into_owned());
    }
    for (source, amount) in &news.credits {
        let amount = writer.money(*amount);
        let sentence = match source {
            DebitSource::Voucher(Voucher::GiftCard(code)) => {
                t!(
                    language,
                    "refund-gift-card",
                    amount = amount,
                    last4 = language.isolate(&code.last4())
                )
            }
            DebitSource::Counter(counter) if counter.owed > 0 => t!(language, "refund-at-counter", amount = amount),
            _ => t!(language, "refund-done", amount = amount),
        };
        paragraphs.push(sentence.into_owned());
    }
    paragraphs.extend(super::terms::kept_fees(input, news, writer));
    // The amount is the news of a refund, so it comes before the reason.
    if news.kind() == Kind::Refund && !has_failed {
        paragraphs.reverse();
    }
    paragraphs
}

/// Which goods were cancelled, or in a confirmation what to do about those that were bought.
fn about_goods(input: &Input<'_>, news: &News<'_>, writer: &Writer<'_>) -> Vec<String> {
    let language = writer.language;
    let home = input.legs.first().map_or(writer.venue, |leg| leg.venue);
    let has = |kind| news.kind() == Kind::Confirmation && news.goods.iter().any(|good| good.kind == kind);
    let cancelled = crate::goods::merged(&news.cancelled_goods);
    let cancelled = cancelled.iter().map(|good| writer.counted_good(home, good));
    let sentences = [
        (!news.cancelled_goods.is_empty())
            .then(|| t!(language, "mail-goods-cancelled", goods = language.list(cancelled))),
        has(GoodKind::Item).then(|| {
            t!(
                language,
                "collect-goods",
                museum = language.isolate(writer.museum(home))
            )
        }),
        has(GoodKind::Donation).then(|| t!(language, "donation-thanks")),
    ];
    sentences.into_iter().flatten().map(Into::into).collect()
}

/// When and where to come.
pub(super) fn directions(writer: &Writer<'_>, visit: &Visit<'_>) -> String {
    let closes = visit
        .product
        .and_then(|product| product.schedule.entry_closes_minutes_before);
    let early = jiff::SignedDuration::from_mins(closes.map_or(0, i64::from));
    let (language, arrival) = (writer.language, local_start(visit.slot).saturating_sub(early));
    let place = [Some(writer.museum(visit.venue).to_owned()), writer.address(visit.venue)];
    let place = language.list(place.iter().flatten().map(|text| language.isolate(text)));
    let day = language.day(arrival.date());
    match visit.is_day_pass() {
        true => t!(language, "come-on-day", place = place, day = day),
        false => t!(
            language,
            "come-at-time",
            place = place,
            day = day,
            time = language.time(arrival.time())
        ),
    }
    .into_owned()
}
