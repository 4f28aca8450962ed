//! Prints orders, legs and tasks in a readable form.

use std::fmt::Write as _;

use rotunda_booking::orders::{
    Attention, Cancellation, DueTask, ExchangeAnswer, ExchangeState, Instruction, LegProgress, LegReply, LegReplyView,
    LegView, OrderStatus, OrderView, RefundPurpose, TaskId,
};
use rotunda_booking::time::Timestamp;

/// A variant's name as a word: `Held` is `held`.
fn word(state: impl std::fmt::Debug) -> String {
    format!("{state:?}").to_lowercase()
}

fn list(items: &[impl ToString]) -> String {
    items.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}

pub(crate) fn show_order(output: &mut String, view: &OrderView) {
    let (record, state) = (&view.order, &view.order.state);
    write!(
        output,
        "{:?} order {} by {:?}, total {} {}",
        state.status,
        view.reference,
        record.channel,
        state.total(),
        view.currency
    )
    .unwrap();
    if let Some(bundle) = &record.bundle {
        write!(output, ", bundle {bundle}").unwrap();
    }
    if state.status == OrderStatus::Open {
        write!(output, ", until {}", record.expires_at.to_rfc3339(view.offset_minutes)).unwrap();
    }
    if record.extensions > 0 {
        write!(output, ", extensions: {}", record.extensions).unwrap();
    }
    output.push('\n');
    for (index, (leg, known)) in state.legs.iter().zip(&record.legs).enumerate() {
        write!(
            output,
            "   leg {index} at venue {}: {}",
            known.venue.0,
            word(leg.progress)
        )
        .unwrap();
        if leg.progress != LegProgress::Requested {
            write!(output, ", {}", leg.total).unwrap();
        }
        output.push('\n');
    }
    for (index, (payment, known)) in (0u16..).zip(state.payments.iter().zip(&record.payments)) {
        write!(
            output,
            "   payment {index} by {}: {}, {}",
            known.provider,
            word(payment.state),
            payment.amount
        )
        .unwrap();
        for (is_so, what) in [
            (payment.declined, "declined"),
            (known.is_disputed, "disputed"),
            (record.news.contains(&index), "its provider has news"),
        ] {
            if is_so {
                write!(output, ", {what}").unwrap();
            }
        }
        show_round(output, known.round, known.round_began);
    }
    for (index, cancellation) in state.cancellations.iter().enumerate() {
        show_cancellation(output, index, cancellation);
    }
    for (index, (exchange, known)) in state.exchanges.iter().zip(&record.exchanges).enumerate() {
        write!(
            output,
            "   exchange {index} of leg {}: {}",
            exchange.leg,
            word(exchange.state)
        )
        .unwrap();
        if exchange.state == ExchangeState::Unpaid {
            let until = known.expires_at.to_rfc3339(view.offset_minutes);
            write!(output, ", {} due until {until}", exchange.due).unwrap();
        }
        if let Some(payment) = exchange.paid_by {
            write!(output, ", paid by payment {payment}").unwrap();
        }
        output.push('\n');
    }
    for (index, (refund, known)) in state.refunds.iter().zip(&record.refunds).enumerate() {
        let purpose = match refund.purpose {
            RefundPurpose::Unused(_) => "which bought nothing".to_owned(),
            RefundPurpose::Cancellation(cancellation) => format!("for cancellation {cancellation}"),
            RefundPurpose::Exchange(exchange) => format!("for exchange {exchange}"),
        };
        write!(
            output,
            "   refund {index} of payment {}, {purpose}: {}, {}",
            refund.payment,
            word(refund.state),
            refund.amount
        )
        .unwrap();
        show_round(output, refund.round, known.round_began);
    }
    crate::vouchers::script::show_debits(output, view);
    for attention in record.attention() {
        writeln!(
            output,
            "   for staff: {}",
            match attention {
                Attention::RefundFailed(refund) => format!("refund {refund} failed"),
                Attention::RefundOfDisputedPayment(refund) => format!("refund {refund} of a disputed payment"),
                Attention::Stuck(since) => format!("stuck since {}", since.to_rfc3339(view.offset_minutes)),
            }
        )
        .unwrap();
    }
    let steps: Vec<String> = record.instructions().into_iter().map(instruction).collect();
    if !steps.is_empty() {
        writeln!(output, "   next: {}", list(&steps)).unwrap();
    }
}

/// Ends the output line of a payment or refund with its current round, unless that is the first. All requests of a
/// round have the same idempotency key.
fn show_round(output: &mut String, round: u16, began: Timestamp) {
    if round > 0 {
        write!(output, ", round {round} since {}", began.to_rfc3339(0)).unwrap();
    }
    output.push('\n');
}

fn show_cancellation(output: &mut String, index: usize, cancellation: &Cancellation) {
    let lines = match cancellation.lines.as_slice() {
        _ if cancellation.by_venue.is_some() => "by the venue".to_owned(),
        [] => "all lines".to_owned(),
        lines => format!("lines {}", list(lines)),
    };
    let (leg, state) = (cancellation.leg, word(cancellation.state));
    writeln!(output, "   cancellation {index} of leg {leg}, {lines}: {state}").unwrap();
}

fn instruction(step: Instruction) -> String {
    match step {
        Instruction::CreatePayment(payment) => format!("create payment {payment}"),
        Instruction::ReadPayment(payment) => format!("read payment {payment}"),
        Instruction::CapturePayment(payment) => format!("capture payment {payment}"),
        Instruction::VoidPayment(payment) => format!("void payment {payment}"),
        Instruction::PinLeg(leg) => format!("pin leg {leg}"),
        Instruction::FinishLeg(leg) => format!("finish leg {leg}"),
        Instruction::ReturnLeg(leg) => format!("return leg {leg}"),
        Instruction::CancelLeg(cancellation) => format!("carry out cancellation {cancellation}"),
        Instruction::ExchangeLeg(exchange) => format!("carry out exchange {exchange}"),
        Instruction::TakeDebit(debit) => format!("take debit {debit}"),
        Instruction::ReturnDebit(debit) => format!("return debit {debit}"),
        Instruction::Refund(refund) => format!("pay refund {refund}"),
        Instruction::ReadRefund(refund) => format!("read refund {refund}"),
    }
}

/// The leg's answer, its state, and what its venue cancelled by itself.
pub(crate) fn show_leg(output: &mut String, view: &LegView) {
    // All other answers are the leg's new state.
    match &view.reply {
        Some(LegReplyView::Reply(LegReply::Refused)) => write!(output, "refused: ").unwrap(),
        Some(LegReplyView::Cancelled(worth)) => write!(output, "cancelled {worth}: ").unwrap(),
        Some(LegReplyView::Exchange(ExchangeAnswer::Done(difference), _)) => {
            write!(output, "exchanged, {difference:+}: ").unwrap();
        }
        Some(LegReplyView::Exchange(ExchangeAnswer::CostsMore(due), _)) => {
            write!(output, "not exchanged, because it costs {due} more: ").unwrap();
        }
        Some(LegReplyView::Exchange(ExchangeAnswer::Refused, _)) => write!(output, "not exchanged: ").unwrap(),
        Some(LegReplyView::Quoted(difference)) => write!(output, "would cost {difference:+}: ").unwrap(),
        Some(LegReplyView::Refused(refusal)) => {
            write!(output, "refused, {}: {}: ", refusal.code.as_str(), refusal.detail).unwrap();
        }
        _ => {}
    }
    write!(output, "leg {} is {}", view.leg, word(view.state)).unwrap();
    if !view.cancelled_by_venue.is_empty() {
        let worth = list(&view.cancelled_by_venue);
        let (known, all) = (view.acknowledged, view.cancelled_by_venue.len());
        write!(
            output,
            "; its venue cancelled {worth}, and the order knows {known} of {all}"
        )
        .unwrap();
    }
    output.push('\n');
}

pub(super) fn show_task(output: &mut String, task: &DueTask) {
    let (venue, due) = (task.venue.0, task.due.to_rfc3339(0));
    let (kind, seq) = match task.task {
        TaskId::Order(seq) => ("order", seq),
        TaskId::Leg(seq) => ("leg", seq),
    };
    writeln!(output, "{kind} {seq} at venue {venue}, due {due}").unwrap();
}
