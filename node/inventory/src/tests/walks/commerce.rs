//! Goods, gift cards, promo codes, payments at a counter and invoices in a walk.

use proptest::prelude::*;
use rotunda_booking::command::{Actor, Channel, HoldExtras, HoldRequest, Operation, Payment, Role};
use rotunda_booking::goods::{FIRST_LINE, GoodRequest};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{DocumentAnswer, DocumentKind, DocumentQuery, JournalLine, MAX_DOCUMENTS};
use rotunda_booking::ledger::Account;
use rotunda_booking::orders::{DebitSource, Instruction, OrderCommand, OrderId, Report};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_booking::vouchers::{
    DebitRequest, Discount, DiscountTerms, GiftCard, GiftCardChange, IssueReason, MAX_PAGE, PromoCode, PromoCodeChange,
    Voucher, VoucherAnswer, VoucherCommand, VoucherOutcome, VoucherQuery,
};

use super::commands::random_payment;
use super::museum::{GOODS, requests};
use super::steps::Step;
use super::{OTHER, VENUE, Walk};
use crate::queries;

#[derive(Clone, Copy, Debug)]
pub(super) enum CommerceAction {
    HoldGoods,
    OrderGoods,
    /// Staff cancel the good of a booking.
    CancelGood,
    IssueCard,
    ChangeCard,
    CreateCode,
    ChangeLimit,
    EnterCard,
    EnterCode,
    RemoveVoucher,
    PayAtCounter,
    /// Staff cancel the first leg of an order, or its good.
    CancelAtCounter,
}

pub(super) fn commerce_step() -> impl Strategy<Value = Step> {
    use CommerceAction::*;
    let action = prop_oneof![
        2 => Just(HoldGoods),
        4 => Just(OrderGoods),
        1 => Just(CancelGood),
        1 => Just(IssueCard),
        1 => Just(ChangeCard),
        1 => Just(CreateCode),
        1 => Just(ChangeLimit),
        6 => Just(EnterCard),
        4 => Just(EnterCode),
        1 => Just(RemoveVoucher),
        3 => Just(PayAtCounter),
        2 => Just(CancelAtCounter),
    ];
    (action, 0..1000usize).prop_map(|(action, choice)| Step::Commerce(action, choice))
}

/// One of the goods, or none.
fn goods(choice: usize) -> Option<Box<HoldExtras>> {
    let good = GoodRequest {
        good: (*GOODS.get(choice % 5)?).to_owned(),
        quantity: 1,
        amount: None,
    };
    Some(Box::new(HoldExtras {
        goods: vec![good],
        ..HoldExtras::default()
    }))
}

fn promo_code(choice: usize) -> PromoCode {
    let amount = Discount::Amount {
        amount: 501,
        currency: "EUR".to_owned(),
    };
    PromoCode {
        code: format!("CODE{}", choice % 3),
        terms: DiscountTerms {
            discount: [Discount::Share(1_250), Discount::Share(10_000), amount][choice % 3].clone(),
            venues: Vec::new(),
            products: (choice % 2 == 1).then(|| "general".to_owned()).into_iter().collect(),
            visits_from: None,
            visits_through: None,
        },
        limit: Some(2),
        used: 0,
        valid_from: None,
        valid_until: None,
        is_disabled: false,
        created_at: Timestamp(0),
    }
}

fn pick<T>(mut from: Vec<T>, choice: usize) -> Option<T> {
    (!from.is_empty()).then(|| from.swap_remove(choice % from.len()))
}

impl Walk {
    pub(super) fn commerce_acts(&mut self, action: CommerceAction, choice: usize) {
        let line = ((choice / 5 % 6) as u8, 0, 1 + (choice % 2) as u32);
        match action {
            CommerceAction::HoldGoods => self.queue(Operation::hold(
                HoldRequest {
                    secret: 1000 + self.sent.len() as u64,
                    channel: Channel::Counter,
                    lines: requests(&[line][..choice / 30 % 2]),
                },
                goods(choice),
            )),
            CommerceAction::OrderGoods => {
                self.place_order(&[line], Channel::Web, (choice / 30 % 2) as u8, goods(choice))
            }
            CommerceAction::CancelGood => {
                let cancel = Operation::Cancel {
                    booking: self.booking(choice),
                    lines: vec![FIRST_LINE],
                    payment: random_payment(choice / 7),
                };
                self.queue_as_staff(VENUE, cancel);
            }
            CommerceAction::IssueCard
            | CommerceAction::ChangeCard
            | CommerceAction::CreateCode
            | CommerceAction::ChangeLimit => {
                if let Some((venue, command)) = self.voucher_command(action, choice) {
                    self.queue_as_staff(venue, Operation::Voucher(Box::new(command)));
                }
            }
            _ => drop(self.act_on_order(action, choice)),
        }
    }

    fn voucher_command(&self, action: CommerceAction, choice: usize) -> Option<(VenueNo, VoucherCommand)> {
        let command = match action {
            CommerceAction::IssueCard => VoucherCommand::IssueGiftCard {
                nonce: self.sent.len() as u64,
                amount: 7 * choice as i64,
                reason: [IssueReason::Goodwill, IssueReason::Refund][choice % 2],
                expires_at: (choice % 7 == 1).then_some(Timestamp(self.now + 60_000)),
            },
            CommerceAction::ChangeCard => {
                let GiftCard { number, code, .. } = pick(self.gift_cards(), choice)?;
                let change = GiftCardChange {
                    is_blocked: Some(choice.is_multiple_of(5)),
                    expires_at: None,
                    adjustment: 5 * choice as i64 - 2_000,
                };
                return Some((code.venue, VoucherCommand::ChangeGiftCard { number, change }));
            }
            CommerceAction::CreateCode => VoucherCommand::CreatePromoCode(promo_code(choice)),
            _ => VoucherCommand::ChangePromoCode {
                code: promo_code(choice).code,
                change: PromoCodeChange {
                    limit: Some(Some(choice as u32 / 3 % 4)),
                    ..PromoCodeChange::default()
                },
            },
        };
        Some((VENUE, command))
    }

    /// The report arrives in the pending entry, so that it finds many orders still open.
    fn act_on_order(&mut self, action: CommerceAction, choice: usize) -> Option<()> {
        let order = match choice % 4 {
            0 => self.known_order(choice / 4)?,
            _ => *self.orders.ids.last()?,
        };
        let report = match action {
            CommerceAction::EnterCard => {
                Report::VoucherEntered(Voucher::GiftCard(pick(self.gift_cards(), choice)?.code))
            }
            CommerceAction::EnterCode => {
                let code = pick(self.promo_codes(), choice)?.code;
                Report::VoucherEntered(Voucher::PromoCode { venue: VENUE, code })
            }
            CommerceAction::RemoveVoucher => Report::VoucherRemoved {
                debit: (choice / 4 % 2) as u16,
                taxes: Vec::new(),
            },
            CommerceAction::PayAtCounter => Report::PaidAtCounter(random_payment(choice / 4).unwrap_or(Payment::Card)),
            _ => Report::CancellationRequested {
                legs: vec![(0, [vec![], vec![FIRST_LINE]][choice / 4 % 2].clone())],
            },
        };
        let nonce = self.sent.len() as u64;
        let command = OrderCommand::Report { order, nonce, report };
        self.queue_as_staff(order.venue, Operation::Order(Box::new(command)));
        Some(())
    }

    pub(super) fn queue_as_staff(&mut self, venue: VenueNo, operation: Operation) {
        let mut command = self.new_command(venue, operation);
        command.actor = Some(Box::new(Actor {
            name: "staff".to_owned(),
            role: Role::Manager,
            address: String::new(),
        }));
        self.sent.pop();
        self.sent.push(command.clone());
        self.pending.push(command);
    }

    /// A worker follows an instruction about a debit.
    pub(super) fn send_debit(&mut self, order: OrderId, step: Instruction) {
        let Answer::Order(view) = self.answer(&Query::Order { order }) else {
            panic!("{order:?} is missing")
        };
        let request = view.debit_request(step).unwrap();
        self.send(request.voucher.venue(), OrderCommand::Debit(request));
    }

    pub(super) fn debit_answered(&mut self, request: &DebitRequest, outcome: &Outcome) {
        match outcome {
            Outcome::Voucher(outcome) if let VoucherOutcome::Debit(debit) = &**outcome => {
                self.report(request.order, request.report(debit));
            }
            other => panic!("{request:?} was answered with {other:?}"),
        }
    }

    fn answer(&self, query: &Query) -> Answer {
        queries::answer(&self.first.rows, query).unwrap()
    }

    fn vouchers(&self, venue: VenueNo, query: VoucherQuery) -> Option<VoucherAnswer> {
        match self.answer(&Query::Voucher { venue, query }) {
            Answer::Voucher(answer) => Some(*answer),
            _ => None,
        }
    }

    fn gift_cards(&self) -> Vec<GiftCard> {
        let (before, limit) = (u64::MAX, MAX_PAGE);
        match self.vouchers(VENUE, VoucherQuery::GiftCards { before, limit }) {
            Some(VoucherAnswer::GiftCards(cards)) => cards,
            other => panic!("{other:?} is no list of gift cards"),
        }
    }

    fn promo_codes(&self) -> Vec<PromoCode> {
        let (from, limit) = (0, MAX_PAGE);
        match self.vouchers(VENUE, VoucherQuery::PromoCodes { from, limit }) {
            Some(VoucherAnswer::PromoCodes { codes, .. }) => codes,
            other => panic!("{other:?} is no list of promo codes"),
        }
    }

    /// A venue's ledger, with its documents. Empty if the venue is not open.
    fn journal(&self, venue: VenueNo) -> Vec<JournalLine> {
        let query = DocumentQuery::Journal {
            from: Timestamp(i64::MIN),
            to: Timestamp(i64::MAX),
            after: 0,
            limit: MAX_DOCUMENTS,
        };
        let Answer::Documents(answer) = self.answer(&Query::Documents { venue, query }) else {
            return Vec::new();
        };
        let DocumentAnswer::Journal(page) = *answer else {
            panic!("the answer is no journal")
        };
        assert!(!page.more, "the ledger of a walk fits into one page");
        page.lines
    }

    /// When all orders have settled, each voucher lacks what they keep of it, and the ledgers owe what the cards have.
    pub(super) fn check_vouchers(&self) {
        let orders: Vec<_> = self.orders.ids.iter().map(|id| self.order(*id)).collect();
        let kept = |voucher: Voucher| {
            let source = DebitSource::Voucher(voucher);
            let debits = orders
                .iter()
                .flat_map(|order| (0..).zip(&order.debits).map(move |debit| (order, debit)));
            let of_voucher = debits.filter(|(_, (_, known))| **known == source);
            of_voucher
                .map(|(order, (index, _))| order.state.kept(index))
                .sum::<i64>()
        };
        let cards = self.gift_cards();
        for card in &cards {
            assert!(card.balance >= 0, "{card:?}");
            assert_eq!(card.spent, kept(Voucher::GiftCard(card.code)), "{card:?}");
        }
        for known in self.promo_codes() {
            let (venue, code) = (VENUE, known.code.clone());
            assert!(Some(known.used) <= known.limit, "{known:?}");
            assert_eq!(i64::from(known.used), kept(Voucher::PromoCode { venue, code }));
        }
        let lines = [VENUE, OTHER].into_iter().flat_map(|venue| self.journal(venue));
        let postings = lines.flat_map(|known| known.line.postings);
        let of_cards = postings.filter(|posting| posting.account == Account::GiftCards);
        let owed = -of_cards.map(|posting| posting.amount).sum::<i64>();
        assert_eq!(owed, cards.iter().map(|card| card.balance).sum::<i64>());
    }

    /// Both series count from 1, and each document has items of its ledger line.
    pub(super) fn check_documents(&self) {
        let mut issued = [0, 0];
        for JournalLine { line, documents, .. } in self.journal(VENUE) {
            for document in documents {
                issued[document.kind as usize] += 1;
                assert_eq!(document.serial, issued[document.kind as usize], "{document:?}");
                let sign = if document.kind == DocumentKind::Invoice { 1 } else { -1 };
                for shown in &document.lines {
                    let item = &line.items[usize::from(shown.item)];
                    assert_eq!((item.total, item.tax), (sign * shown.total, sign * shown.tax));
                }
            }
        }
    }
}
