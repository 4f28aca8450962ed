//! Prints outcomes in a readable form.

use std::fmt::Write as _;

use rotunda_booking::admission::AdmissionView;
use rotunda_booking::outcome::{BookingView, Outcome, Reply, SlotView};
use rotunda_booking::time::Timestamp;

use crate::orders::script::show::{show_leg, show_order};
use crate::relay::script::show::show_relay_outcome;
use crate::vouchers::script::show_voucher_outcome;

pub(super) fn show_reply(output: &mut String, reply: &Reply) {
    let replayed = if reply.replayed { " (stored answer)" } else { "" };
    write!(output, "@{}{replayed} ", reply.index).unwrap();
    match &reply.outcome {
        Outcome::Booking(view) => show_booking(output, view),
        Outcome::Refused(refusal) => {
            writeln!(output, "refused: {}: {}", refusal.code.as_str(), refusal.detail).unwrap();
            if let Some((total, currency)) = refusal.total.as_deref() {
                writeln!(output, "   total {total} {currency}").unwrap();
            }
            for problem in refusal.lines.iter().take(4) {
                let left = problem.left.map_or(String::new(), |left| format!(" [{left}]"));
                writeln!(output, "   line {}: {}{left}", problem.line, problem.detail).unwrap();
            }
        }
        Outcome::Imported { changed, .. } => {
            writeln!(output, "imported{}", if *changed { "" } else { ", nothing changed" }).unwrap();
        }
        Outcome::SlotsSet { added, removed, kept } => {
            writeln!(output, "slots: {added} added, {removed} removed, {kept} kept closed").unwrap();
        }
        Outcome::SlotChanged(view) => show_slot(output, view),
        Outcome::Expired { count, more } => {
            writeln!(output, "{count} expired{}", if *more { ", more are due" } else { "" }).unwrap();
        }
        Outcome::Rebooked { booking, difference } => {
            write!(output, "difference {difference:+}: ").unwrap();
            show_booking(output, booking);
        }
        Outcome::VisitsCancelled {
            cancelled,
            released,
            admitted,
            refunded,
        } => writeln!(
            output,
            "{cancelled} bookings and {released} holds cancelled, {refunded} refunded, {admitted} left because visitors were there"
        )
        .unwrap(),
        Outcome::Order(view) => show_order(output, view),
        Outcome::Leg(view) => show_leg(output, view),
        Outcome::Relay(outcome) => show_relay_outcome(output, outcome),
        Outcome::Voucher(outcome) => show_voucher_outcome(output, outcome),
        Outcome::Pass(outcome) => writeln!(output, "{outcome:?}").unwrap(),
        Outcome::AnswersChanged => writeln!(output, "answers changed").unwrap(),
        Outcome::Owed(outcome) => writeln!(output, "{outcome:?}").unwrap(),
        Outcome::NothingDue => writeln!(output, "nothing is due").unwrap(),
        Outcome::Probed { held } => writeln!(output, "reserve {}", if *held { "held" } else { "free" }).unwrap(),
        Outcome::Admission(view) => show_admission(output, view),
        Outcome::Merged { scans, conflicts } => {
            writeln!(output, "{} scans, {} conflicts", scans.len(), conflicts.len()).unwrap();
            for (what, views) in [("", scans), ("conflict ", conflicts)] {
                for view in views.iter().take(8) {
                    write!(output, "   {what}").unwrap();
                    show_admission(output, view);
                }
                if views.len() > 8 {
                    writeln!(output, "   {what}and {} more", views.len() - 8).unwrap();
                }
            }
        }
        Outcome::TicketKeys(keys) => {
            let shown = keys.iter().map(|key| match key.retired_at {
                None => format!("{}", key.key),
                Some(_) => format!("{} (retired)", key.key),
            });
            writeln!(output, "keys {}", shown.collect::<Vec<_>>().join(", ")).unwrap();
        }
        Outcome::Drawer(view) => {
            let state = if view.closed_at.is_some() { "closed" } else { "open" };
            writeln!(
                output,
                "drawer {} {state}: float {}, sales {} of {} bookings{}, counted {:?}",
                view.drawer,
                view.float,
                view.sales,
                view.bookings,
                match view.given_back {
                    0 => String::new(),
                    back => format!(", {back} given back"),
                },
                view.counted
            )
            .unwrap();
        }
    }
}

pub(super) fn show_admission(output: &mut String, view: &AdmissionView) {
    write!(
        output,
        "{} {:?} of ticket {}",
        view.verdict.as_str(),
        view.direction,
        view.ticket.number
    )
    .unwrap();
    write!(
        output,
        " by {}/{} at {}",
        view.device,
        view.device_seq,
        view.at.to_rfc3339(view.offset_minutes)
    )
    .unwrap();
    if let Some(first) = &view.first {
        let at = first.at.to_rfc3339(view.offset_minutes);
        write!(
            output,
            ", first {at} at {} by {}/{}",
            first.gate, first.device, first.device_seq
        )
        .unwrap();
    }
    output.push('\n');
}

pub(super) fn show_booking(output: &mut String, view: &BookingView) {
    let time = |time: Timestamp| time.to_rfc3339(view.offset_minutes);
    write!(
        output,
        "{:?} {} by {:?}, total {} {}",
        view.status, view.reference, view.channel, view.total, view.currency
    )
    .unwrap();
    for (what, when) in [
        ("until", view.expires_at),
        ("confirmed", view.confirmed_at),
        ("ended", view.ended_at),
    ] {
        if let Some(when) = when {
            write!(output, ", {what} {}", time(when)).unwrap();
        }
    }
    output.push('\n');
    for line in &view.lines {
        let (quantity, unit, slot) = (line.quantity, &line.unit, &line.slot);
        writeln!(
            output,
            "   {quantity} {unit} {slot} at {}: {}, tax {}{}",
            line.unit_price,
            line.total,
            line.tax,
            if line.cancelled { ", cancelled" } else { "" }
        )
        .unwrap();
    }
    crate::goods::script::show_goods(output, &view.goods);
    for ticket in view.tickets.iter().take(4) {
        writeln!(
            output,
            "   ticket {} {} {} {:?}",
            ticket.serial, ticket.unit, ticket.slot, ticket.status
        )
        .unwrap();
    }
    if view.tickets.len() > 4 {
        writeln!(output, "   and {} more tickets", view.tickets.len() - 4).unwrap();
    }
}

pub(crate) fn show_slot(output: &mut String, view: &SlotView) {
    let SlotView {
        slot,
        status,
        capacity,
        held,
        confirmed,
        vacancies,
        ..
    } = view;
    writeln!(
        output,
        "{slot} {status:?}: {held} held and {confirmed} confirmed of {capacity}, {vacancies} left"
    )
    .unwrap();
}
