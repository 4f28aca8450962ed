//! Serializes a booking to JSON by hand, into one buffer. Every sale returns a booking, and serializing it with serde
//! took as long as the rest of the handler. [`crate::views::Booking`] documents the format; tests compare its serde
//! output with this module's.

use rotunda_booking::outcome::{BookingStatus, BookingView, LineView, TicketView};
use rotunda_booking::time::Timestamp;

use super::terms::BookedTerms;
use crate::bookings::fees::FeeLine;
use crate::catalogue::goods::GoodLine;
use crate::views::{Ticket, ticket_label};

/// Enough for a booking with two lines, in bytes.
const INITIAL_CAPACITY: usize = 1024;

/// The booking as `GET /v1/bookings/{booking}` returns it.
pub(crate) fn write(view: &BookingView) -> String {
    let mut json = String::with_capacity(INITIAL_CAPACITY);
    json.push_str("{\"id\":\"");
    view.id.push_text(&mut json);
    json.push_str("\",\"reference\":");
    push_string(&mut json, &view.reference);
    json.push_str(",\"status\":\"");
    json.push_str(match view.status {
        BookingStatus::Held => "held",
        BookingStatus::Confirmed => "confirmed",
        BookingStatus::Expired => "expired",
        BookingStatus::Released => "released",
        BookingStatus::Cancelled => "cancelled",
        BookingStatus::Redeemed => "redeemed",
    });
    json.push_str("\",\"venue\":");
    push_string(&mut json, &view.venue);
    json.push_str(",\"channel\":\"");
    json.push_str(view.channel.as_str());
    json.push_str("\",\"lines\":[");
    for (n, line) in view.lines.iter().enumerate() {
        if n > 0 {
            json.push(',');
        }
        push_line(&mut json, line, &view.currency);
    }
    json.push(']');
    if !view.goods.is_empty() {
        let goods = GoodLine::all(&view.goods, view.status == BookingStatus::Cancelled, &view.currency);
        push_list(&mut json, ",\"goods\":", &goods);
        push_list(
            &mut json,
            ",\"fees\":",
            &FeeLine::all(&view.goods, None, &view.currency),
        );
    }
    push_money(&mut json, "total", view.total, &view.currency);
    if !view.terms.is_empty() {
        push_list(&mut json, ",\"terms\":", &BookedTerms::all(&view.terms, &view.currency));
    }
    let times = [
        ("created_at", Some(view.created_at)),
        ("expires_at", view.expires_at),
        ("confirmed_at", view.confirmed_at),
        ("ended_at", view.ended_at),
    ];
    for (name, at) in times {
        if let Some(at) = at {
            push_time(&mut json, name, at, view.offset_minutes);
        }
    }
    if view.passes().next().is_some() {
        json.push_str(",\"tickets\":");
        json.push_str(&serde_json::to_string(&Vec::from_iter(Ticket::all(view))).unwrap_or_default());
    } else if !view.tickets.is_empty() {
        json.push_str(",\"tickets\":[");
        for (n, ticket) in view.tickets.iter().enumerate() {
            if n > 0 {
                json.push(',');
            }
            push_ticket(&mut json, ticket);
        }
        json.push(']');
    }
    json.push('}');
    json
}

/// The booking after an exchange, with the price difference.
pub(crate) fn write_rebooked(view: &BookingView, difference: i64) -> String {
    let mut json = write(view);
    json.pop();
    push_money(&mut json, "difference", difference, &view.currency);
    json.push('}');
    json
}

/// Few bookings have these lists, so serde writes them. That cannot fail: they have no maps.
fn push_list(json: &mut String, key: &str, list: &[impl serde::Serialize]) {
    if !list.is_empty() {
        json.push_str(key);
        json.push_str(&serde_json::to_string(list).unwrap_or_default());
    }
}

fn push_line(json: &mut String, line: &LineView, currency: &str) {
    json.push_str("{\"slot\":");
    push_slot(json, line);
    json.push_str(",\"unit\":");
    push_string(json, &line.unit);
    json.push_str(",\"quantity\":");
    json.push_str(itoa::Buffer::new().format(line.quantity));
    if let Some(pax) = line.choice.pax {
        json.push_str(",\"pax\":");
        json.push_str(itoa::Buffer::new().format(pax));
    }
    if let Some(amount) = line.choice.amount {
        push_money(json, "amount", amount, currency);
    }
    push_money(json, "unit_price", line.unit_price, currency);
    push_money(json, "tax", line.tax, currency);
    push_money(json, "total", line.total, currency);
    if line.cancelled {
        json.push_str(",\"cancelled\":true");
    }
    json.push('}');
}

fn push_ticket(json: &mut String, ticket: &TicketView) {
    json.push_str("{\"id\":\"");
    json.push_str(&ticket.id.to_string());
    json.push_str("\",\"serial\":");
    json.push_str(itoa::Buffer::new().format(ticket.serial));
    json.push_str(",\"unit\":");
    push_string(json, &ticket.unit);
    json.push_str(",\"slot\":");
    push_string(json, &ticket.slot.to_text());
    json.push_str(",\"status\":\"");
    json.push_str(ticket_label(ticket.status));
    json.push_str("\"}");
}

fn push_slot(json: &mut String, line: &LineView) {
    if needs_no_escape(&line.slot.product) {
        json.push('"');
        line.slot.push_text(json);
        json.push('"');
    } else {
        push_string(json, &line.slot.to_text());
    }
}

fn push_time(json: &mut String, name: &str, at: Timestamp, offset_minutes: i16) {
    json.push_str(",\"");
    json.push_str(name);
    json.push_str("\":\"");
    at.push_rfc3339(offset_minutes, json);
    json.push('"');
}

fn push_money(json: &mut String, name: &str, amount: i64, currency: &str) {
    json.push_str(",\"");
    json.push_str(name);
    json.push_str("\":{\"amount\":");
    json.push_str(itoa::Buffer::new().format(amount));
    json.push_str(",\"currency\":");
    push_string(json, currency);
    json.push('}');
}

fn push_string(json: &mut String, text: &str) {
    if needs_no_escape(text) {
        json.push('"');
        json.push_str(text);
        json.push('"');
    } else {
        // Serializing a string cannot fail.
        json.push_str(&serde_json::to_string(text).unwrap_or_default());
    }
}

/// Whether JSON needs no escape sequence for this text.
fn needs_no_escape(text: &str) -> bool {
    text.bytes().all(|byte| byte >= b' ' && byte != b'"' && byte != b'\\')
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::option;
    use proptest::prelude::*;
    use rotunda_booking::catalogue::GoodKind;
    use rotunda_booking::command::Channel;
    use rotunda_booking::goods::GoodView;
    use rotunda_booking::ids::{BookingId, SlotRef, TicketId, VenueNo};
    use rotunda_booking::outcome::TicketStatus;
    use rotunda_booking::pricing::Choice;

    use super::*;
    use crate::views::Booking;
    use crate::views::Rebooked;

    fn times() -> impl Strategy<Value = Timestamp> {
        (0..4_102_444_800_000_i64).prop_map(Timestamp)
    }

    fn slots() -> impl Strategy<Value = SlotRef> {
        ("[a-z\"\\\\\n\u{7f}ü-]{0,12}", times(), -900..900_i16).prop_map(|(product, start, offset_minutes)| SlotRef {
            product,
            start,
            offset_minutes,
        })
    }

    fn lines() -> impl Strategy<Value = LineView> {
        (
            slots(),
            any::<String>(),
            any::<u32>(),
            any::<[i64; 3]>(),
            any::<(Option<u32>, Option<i64>, bool)>(),
        )
            .prop_map(
                |(slot, unit, quantity, [unit_price, tax, total], (pax, amount, cancelled))| LineView {
                    choice: Choice { pax, amount },
                    slot,
                    unit,
                    quantity,
                    unit_price,
                    tax,
                    total,
                    cancelled,
                },
            )
    }

    fn goods() -> impl Strategy<Value = GoodView> {
        (any::<String>(), any::<(u32, i64, bool)>()).prop_map(|(name, (quantity, total, cancelled))| GoodView {
            good: "catalogue".to_owned(),
            name,
            kind: GoodKind::Item,
            quantity,
            unit_price: total / 2,
            tax: total / 10,
            total,
            cancelled,
            pass: None,
            gift_card: None,
        })
    }

    fn tickets() -> impl Strategy<Value = TicketView> {
        (
            any::<(u32, u16, u64)>(),
            any::<u64>(),
            any::<String>(),
            slots(),
            0..6_usize,
        )
            .prop_map(|((seq, number, secret), serial, unit, slot, status)| TicketView {
                id: TicketId {
                    venue: VenueNo(7),
                    seq: u64::from(seq),
                    number,
                    secret,
                },
                serial,
                unit,
                slot,
                status: [
                    TicketStatus::Valid,
                    TicketStatus::Void,
                    TicketStatus::Inside,
                    TicketStatus::Outside,
                    TicketStatus::Used,
                    TicketStatus::NoShow,
                ][status],
            })
    }

    fn views() -> impl Strategy<Value = BookingView> {
        let names = (
            any::<(u32, u32, u64)>(),
            any::<String>(),
            any::<String>(),
            "[A-Z]{3}|\"",
        );
        let states = (0..6_usize, 0..5_usize);
        let at = (
            times(),
            option::of(times()),
            option::of(times()),
            option::of(times()),
            -900..900_i16,
        );
        let parts = (
            vec(lines(), 0..4),
            any::<i64>(),
            vec(tickets(), 0..3),
            vec(goods(), 0..2),
        );
        (names, states, at, parts).prop_map(
            |((id, reference, venue, currency), (status, channel), at, (lines, total, tickets, goods))| BookingView {
                id: BookingId {
                    venue: VenueNo(id.0),
                    seq: u64::from(id.1),
                    secret: id.2,
                },
                reference,
                status: [
                    BookingStatus::Held,
                    BookingStatus::Confirmed,
                    BookingStatus::Expired,
                    BookingStatus::Released,
                    BookingStatus::Cancelled,
                    BookingStatus::Redeemed,
                ][status],
                venue,
                channel: [
                    Channel::Web,
                    Channel::Kiosk,
                    Channel::Counter,
                    Channel::Reseller,
                    Channel::Phone,
                ][channel],
                terms: Vec::new(),
                currency,
                lines,
                total,
                created_at: at.0,
                expires_at: at.1,
                confirmed_at: at.2,
                ended_at: at.3,
                offset_minutes: at.4,
                tickets,
                goods,
            },
        )
    }

    proptest! {
        #[test]
        fn booking_json_equals_what_serde_writes(view in views()) {
            let documented = serde_json::to_string(&Booking::from(&view)).expect("a booking has no keys but strings");
            prop_assert_eq!(write(&view), documented);
        }

        #[test]
        fn rebooked_json_equals_what_serde_writes(view in views(), difference in any::<i64>()) {
            let documented = serde_json::to_string(&Rebooked::new(&view, difference)).expect("no keys but strings");
            prop_assert_eq!(write_rebooked(&view, difference), documented);
        }
    }
}
