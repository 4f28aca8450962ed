//! Lines of scripts about gift cards, promo codes and the debits of orders.
//!
//! ```text
//! issue-card 5000 [refund] [expires=10:00]           cards have numbers from 1 at their venue
//! change-card 1 [blocked=true] [adjust=-500] [expires=10:00|never]
//! promo SPRING 1000bp|500EUR [limit=2] [at=1,2] [products=general] [visits=2027-01-15..2027-01-16] [valid=09:00..10:00]
//! change-promo SPRING [limit=3] [disabled=true]
//! report o1 card 2/1, report o1 promo 1/SPRING       the buyer enters card 1 of venue 2, or a code of venue 1
//! report o1 counter till-1|card, refund-by till-2    staff take what is due; and say how they pay refunds
//! take o1 0, give-back o1 0                          a worker's request for debit 0 at the voucher's venue
//! report o1 debited                                  the worker reports the answer to its last request
//! cards? [before=3] [limit=2], card? 1, promos? [limit=1]
//! ```

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

use std::fmt::Write as _;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{DebitSource, Instruction, OrderView, Report};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::vouchers::*;

use crate::tests::script::World;
use crate::tests::script::commands::{instant, payment_from};

fn option<'a>(words: &[&'a str], name: &str) -> Option<&'a str> {
    words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
}

/// The command of a line about vouchers; `None` if it is about something else.
pub(crate) fn voucher_command(verb: &str, words: &[&str]) -> Option<VoucherCommand> {
    let option = |name| option(words, name);
    let list = |name| option(name).unwrap_or_default().split_terminator(',');
    let range = |name| option(name).map(|text| text.split_once("..").unwrap());
    let limit = option("limit").map(|limit| limit.parse().unwrap());
    Some(match verb {
        "issue-card" => VoucherCommand::IssueGiftCard {
            nonce: 7,
            amount: words[0].parse().unwrap(),
            reason: match words.contains(&"refund") {
                true => IssueReason::Refund,
                false => IssueReason::Goodwill,
            },
            expires_at: option("expires").map(instant),
        },
        "change-card" => VoucherCommand::ChangeGiftCard {
            number: words[0].parse().unwrap(),
            change: GiftCardChange {
                is_blocked: option("blocked").map(|flag| flag.parse().unwrap()),
                expires_at: option("expires").map(|time| (time != "never").then(|| instant(time))),
                adjustment: option("adjust").map_or(0, |amount| amount.parse().unwrap()),
            },
        },
        "promo" => VoucherCommand::CreatePromoCode(PromoCode {
            code: words[0].to_owned(),
            terms: DiscountTerms {
                discount: match words[1].split_at(words[1].find(char::is_alphabetic).unwrap()) {
                    (number, "bp") => Discount::Share(number.parse().unwrap()),
                    (number, currency) => Discount::Amount {
                        amount: number.parse().unwrap(),
                        currency: currency.to_owned(),
                    },
                },
                venues: list("at").map(|venue| VenueNo(venue.parse().unwrap())).collect(),
                products: list("products").map(str::to_owned).collect(),
                visits_from: range("visits").map(|(from, _)| from.parse().unwrap()),
                visits_through: range("visits").map(|(_, through)| through.parse().unwrap()),
            },
            limit,
            used: 9,
            valid_from: range("valid").map(|(from, _)| instant(from)),
            valid_until: range("valid").map(|(_, until)| instant(until)),
            is_disabled: false,
            created_at: instant("00:00"),
        }),
        "change-promo" => VoucherCommand::ChangePromoCode {
            code: words[0].to_owned(),
            change: PromoCodeChange {
                limit: limit.map(Some),
                is_disabled: option("disabled").map(|flag| flag.parse().unwrap()),
                valid_until: None,
            },
        },
        _ => return None,
    })
}

impl World {
    /// The request of a `take` or `give-back` line.
    pub(crate) fn debit_request(&self, verb: &str, order: &str, debit: u16) -> DebitRequest {
        let instruction = match verb {
            "take" => Instruction::TakeDebit(debit),
            _ => Instruction::ReturnDebit(debit),
        };
        self.orders[order].debit_request(instruction).unwrap()
    }

    /// The report of a line about debits; `None` if it is about something else.
    pub(crate) fn debit_report(&self, what: &str, words: &[&str]) -> Option<Report> {
        let place = || {
            let (venue, name) = words[0].split_once('/').unwrap();
            (VenueNo(venue.parse().unwrap()), name)
        };
        Some(match what {
            "card" => {
                let (venue, number) = place();
                let code = match self.vouchers(venue, VoucherQuery::GiftCardNumber(number.parse().unwrap())) {
                    Some(VoucherAnswer::GiftCard { card, .. }) => card.code,
                    _ => GiftCardCode::new(venue, 0),
                };
                Report::VoucherEntered(Voucher::GiftCard(code))
            }
            "promo" => {
                let (venue, code) = place();
                let code = code.to_owned();
                Report::VoucherEntered(Voucher::PromoCode { venue, code })
            }
            "counter" => Report::PaidAtCounter(payment_from(words[0])),
            "refund-by" => Report::RefundAtCounter(payment_from(words[0])),
            "debited" => self.debited.clone().expect("a voucher's venue has answered"),
            _ => return None,
        })
    }

    fn vouchers(&self, venue: VenueNo, query: VoucherQuery) -> Option<VoucherAnswer> {
        match self.answer(&Query::Voucher { venue, query }) {
            Answer::Voucher(answer) => Some(*answer),
            _ => None,
        }
    }

    /// Answers a line that is a query about vouchers. Returns whether it is one.
    pub(crate) fn voucher_query(&self, venue: VenueNo, words: &[&str], output: &mut String) -> bool {
        let limit = option(words, "limit").map_or(MAX_PAGE, |limit| limit.parse().unwrap());
        let mut query = Some(match words[0] {
            "card?" => VoucherQuery::GiftCardNumber(words[1].parse().unwrap()),
            "cards?" => VoucherQuery::GiftCards {
                before: option(words, "before").map_or(u64::MAX, |before| before.parse().unwrap()),
                limit,
            },
            "promos?" => VoucherQuery::PromoCodes { from: 0, limit },
            _ => return false,
        });
        while let Some(page) = query.take() {
            match self.vouchers(venue, page) {
                Some(VoucherAnswer::GiftCard { card, debits }) => {
                    show_card(output, &card);
                    for debit in debits {
                        let (venue, taken, returned) = (debit.venue.0, debit.taken, debit.returned);
                        writeln!(output, "   an order of venue {venue} took {taken}, returned {returned}").unwrap();
                    }
                }
                Some(VoucherAnswer::GiftCards(cards)) => cards.iter().for_each(|card| show_card(output, card)),
                Some(VoucherAnswer::PromoCodes { codes, next }) => {
                    codes.iter().for_each(|code| show_code(output, code));
                    query = next.map(|from| VoucherQuery::PromoCodes { from, limit });
                }
                Some(VoucherAnswer::PromoCode(_)) | None => output.push_str("not found\n"),
            }
        }
        true
    }
}

fn show_card(output: &mut String, card: &GiftCard) {
    let (number, status, balance, spent) = (card.number, card.status, card.balance, card.spent);
    write!(
        output,
        "{status:?} card {number}, {}: {balance} {}, spent {spent}",
        card.code, card.currency
    )
    .unwrap();
    if let Some(expires_at) = card.expires_at {
        write!(output, ", until {}", expires_at.to_rfc3339(0)).unwrap();
    }
    output.push('\n');
}

fn show_code(output: &mut String, code: &PromoCode) {
    let limit = code.limit.map(|limit| format!(" of {limit}")).unwrap_or_default();
    let disabled = if code.is_disabled { ", disabled" } else { "" };
    writeln!(output, "code {}: used {}{limit}{disabled}", code.code, code.used).unwrap();
}

pub(crate) fn show_voucher_outcome(output: &mut String, outcome: &VoucherOutcome) {
    match outcome {
        VoucherOutcome::GiftCard(card) => show_card(output, card),
        VoucherOutcome::PromoCode(code) => show_code(output, code),
        VoucherOutcome::Debit(debit) => {
            write!(output, "took {}, returned {}", debit.taken, debit.returned).unwrap();
            if let Some(refusal) = &debit.refusal {
                write!(output, "; {}: {}", refusal.code.as_str(), refusal.detail).unwrap();
            }
            output.push('\n');
        }
    }
}

pub(crate) fn show_debits(output: &mut String, view: &OrderView) {
    let state = &view.order.state;
    for (index, (debit, source)) in (0u16..).zip(state.debits.iter().zip(&view.order.debits)) {
        write!(output, "   debit {index}, {:?}: ", debit.kind).unwrap();
        match debit.taken {
            Some(taken) => write!(output, "took {taken}").unwrap(),
            None => write!(output, "wants {}", debit.wanted).unwrap(),
        }
        if state.credited(index) > 0 {
            write!(output, ", returned {} of {}", debit.returned, state.credited(index)).unwrap();
        }
        if let DebitSource::Counter(counter) = source {
            write!(output, ", owes {}", counter.owed).unwrap();
        }
        output.push('\n');
    }
    if let Some(discount) = &view.order.discount {
        writeln!(output, "   discount {}: {:?}", discount.amount, discount.lines).unwrap();
    }
}
