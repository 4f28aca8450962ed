//! Fees, family tickets, doors and passes in mail.

use rotunda_booking::catalogue::{
    Channels, Door, DoorValidity, Fee, GoodKind, PassDefinition, PassEntries, PassStart, Per, TermStep, Terms,
};
use rotunda_booking::goods::{FIRST_LINE, GoodView};
use rotunda_booking::ids::TicketId;
use rotunda_booking::orders::RefundState;
use rotunda_booking::outcome::TicketStatus;
use rotunda_booking::passes::{FIRST_NUMBER, PassView, Validity};
use rotunda_booking::terms::ProductTerms;
use rotunda_booking::time::ServiceDay;
use rotunda_mail::sample::{NOW, Sample};

use crate::support::{english, pass, receive, sold, texts, tides};

fn good(id: &str, name: &str, kind: GoodKind, price: i64) -> GoodView {
    GoodView {
        good: id.to_owned(),
        name: name.to_owned(),
        kind,
        unit_price: price,
        total: price,
        ..sold().with_goods().order.goods.remove(1)
    }
}

/// Adds a pass for three days with each status and day of January on which it was first used.
fn with_passes(mut sample: Sample, passes: &[(TicketStatus, Option<u8>)]) -> Sample {
    let day = |year, day| ServiceDay::from_civil(year, 1, day).unwrap();
    let leg = &mut sample.legs[0];
    for (number, &(status, first)) in (FIRST_NUMBER..).zip(passes) {
        let validity = Validity {
            sold_on: day(2027, 10),
            use_by: day(2028, 10),
            days: 3,
            once_per_day: false,
            from_sale: false,
            first_entry: first.map(|first| day(2027, first)),
        };
        let id = TicketId {
            number,
            ..leg.booking.tickets[0].id
        };
        leg.booking.goods.push(GoodView {
            pass: Some(PassView {
                id,
                serial: 0,
                status,
                validity,
            }),
            cancelled: status == TicketStatus::Void,
            ..good("three-days", "Three-day pass", GoodKind::Pass, 3_200)
        });
        leg.payloads
            .push(leg.payloads[0].clone().filter(|_| status != TicketStatus::Void));
    }
    sample
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part} is not in {text}");
    }
}

#[test]
fn bill_has_the_fees_of_each_museum_in_the_language_of_the_buyer() {
    let mut sample = pass();
    let fee = good("booking", "Booking fee", GoodKind::Fee, 400);
    let returned = GoodView {
        cancelled: true,
        ..fee.clone()
    };
    sample.legs[0].booking.goods = vec![good("terms:change", "", GoodKind::Fee, 100)];
    sample.legs[1].booking.goods = vec![fee.clone(), fee, returned];
    sample.legs[1].venue.products[0].fees.push(Fee {
        slug: "booking".to_owned(),
        name: "Booking fee".to_owned(),
        texts: texts(&[("de", "Vorverkauf")]),
        amount: 400,
        per: Per::Ticket,
        channels: Channels::default(),
        also_free: false,
    });
    assert_has(
        &english(&sample).text,
        &["Change fee: €1.00\n2 × Booking fee: €8.00\nTotal: €51.00"],
    );
    assert_has(&receive(&sample, "de", &[]).text, &["2 × Vorverkauf"]);
}

#[test]
fn cancellation_does_not_call_a_kept_fee_cancelled() {
    let mut sample = sold().cancelled(0, &[], false);
    sample.legs[0].booking.goods = vec![good("booking", "Booking fee", GoodKind::Fee, 400)];
    assert!(!english(&sample).text.contains("Cancelled: Booking fee"));
}

#[test]
fn tickets_name_product_doors_and_the_size_of_a_family() {
    let mut sample = sold();
    let door = |name: &str, valid| Door {
        slug: name.to_lowercase(),
        name: name.to_owned(),
        texts: texts(&[]),
        valid,
    };
    sample.legs[0].venue.products[0].doors = vec![
        door("Grounds", DoorValidity::Day),
        door("Halls & towers", DoorValidity::Slot),
    ];
    sample.legs[0].venue.products[0].schedule.entry_closes_minutes_before = Some(12);
    let line = &mut sample.legs[0].booking.lines[0];
    (line.unit, line.choice.pax) = ("family".to_owned(), Some(4));
    let mail = english(&sample);
    assert_has(
        &mail.text,
        &[
            "Grounds: all day\nHalls & towers: 11:00\nEntry closes 12 min before the start.",
            "at 10:48 on",
            "2 families (8 people)",
        ],
    );
    let caption = "General admission</span><br>Grounds: all day<br>Halls &amp; towers: 11:00";
    assert_eq!(mail.html.matches(caption).count(), 3);
}

#[test]
fn valid_passes_have_their_codes_and_their_own_days() {
    let passes = [
        (TicketStatus::Void, None),
        (TicketStatus::Valid, None),
        (TicketStatus::Valid, Some(13)),
    ];
    let sample = with_passes(sold(), &passes);
    let mail = english(&sample);
    assert_has(
        &mail.text,
        &[
            "3 consecutive days from your first visit",
            "First use by 10 January 2028.",
            "Valid from 13 January 2027 to 15 January 2027",
            "2 × Three-day pass: €64.00",
        ],
    );
    assert_eq!(mail.images.len(), 5);
    assert_eq!(english(&sample.reminded(0)).images.len(), 3);
}

#[test]
fn passes_count_towards_the_limit_of_codes() {
    let mail = english(&with_passes(
        Sample::sold(&[&tides()], 18, NOW),
        &[(TicketStatus::Valid, None); 3],
    ));
    assert_has(&mail.text, &["20 of your 22 tickets"]);
    assert_eq!(mail.images.len(), 20);
}

#[test]
fn pass_is_described_as_it_was_sold() {
    let mut sample = with_passes(sold(), &[(TicketStatus::Valid, None); 2]);
    let terms = PassDefinition {
        venues: vec![tides().slug],
        products: vec!["general".to_owned()],
        use_within_days: 365,
        days: 3,
        valid_from: PassStart::FirstScan,
        entries: PassEntries::OncePerVenue,
        id_required: true,
        pax: 4,
    };
    sample.passes = vec![("three-days".to_owned(), terms)];
    assert_has(
        &english(&sample).text,
        &["Only for: General admission.", "up to 4 people", "Bring proof"],
    );
    assert_has(&english(&sample).html, &["8 people"]);
}

#[test]
fn refund_of_a_used_pass_is_not_promised() {
    let sample = with_passes(sold(), &[(TicketStatus::Valid, None), (TicketStatus::Valid, Some(13))]);
    assert_has(&english(&sample).text, &["€67.00 back"]);
}

#[test]
fn refund_of_single_tickets_lists_only_those() {
    let refund = |sample: Sample, line: u16, tickets: &[usize], goods: &[u16]| {
        let tickets = tickets
            .iter()
            .map(|at| sample.legs[0].booking.tickets[*at].id)
            .collect();
        let mut sample = sample.cancelled(0, &[&[line], goods].concat(), false);
        let cancellation = sample.order.order.state.cancellations.last_mut().unwrap();
        (cancellation.lines, cancellation.overruled) = (goods.to_vec(), Some(tickets));
        sample
    };
    let with_good = refund(sold().with_goods(), 1, &[2], &[FIRST_LINE]);
    assert_has(&english(&with_good).text, &["1 child"]);
    let second = english(&refund(with_good, 0, &[0, 1], &[])).text;
    assert!(second.contains("2 adults") && !second.contains("1 child"), "{second}");
}

#[test]
fn gate_that_closes_at_the_start_warns_latecomers() {
    let mut sample = sold();
    sample.legs[0].venue.products[0].schedule.entry_closes_minutes_before = Some(0);
    assert_has(&english(&sample).text, &["at 11:00 on", "Latecomers are not admitted."]);
}

#[test]
fn deadlines_that_have_passed_are_left_out() {
    let step = |until_hours_before| TermStep {
        until_hours_before,
        ..TermStep::default()
    };
    let mut sample = sold();
    sample.legs[0].booking.terms = vec![ProductTerms {
        product: "general".to_owned(),
        terms: Terms {
            refund: Some(vec![step(72)]),
            change: Some(vec![step(72), step(2)]),
        },
    }];
    assert_has(
        &english(&sample).text,
        &["Tickets cannot be cancelled or refunded. Changes until 2 hours"],
    );
}

#[test]
fn refund_to_one_of_two_payments_names_the_whole() {
    let mut sample = sold().cancelled(0, &[], false).refunded(RefundState::Succeeded);
    let refunds = &mut sample.order.order.state.refunds;
    refunds.push(refunds[0].clone());
    (refunds[1].payment, refunds[1].amount) = (1, 600);
    assert_has(
        &english(&sample).text,
        &["€35.00 was paid back", "part of a refund of €41.00"],
    );
}
