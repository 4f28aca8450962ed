//! Invariant I17: gift cards and promo codes are never overspent, and their money is never lost.
//!
//! - After each log entry, no card has a balance below zero, and no code more uses than its limit.
//! - At the end, a card's balance is what was loaded less what orders keep. A code's uses are those that orders keep.
//! - A settled order and the venue of each of its vouchers agree about what it keeps. An aborted order keeps nothing.
//! - The ledgers' account `gift_cards` owes what the cards have, apart from debits that are under way.

use std::collections::BTreeMap;

use rotunda_booking::command::{Operation, Rules};
use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::ledger::Account;
use rotunda_booking::orders::{DebitKind, OrderId, OrderStatus};
use rotunda_booking::outcome::{BookingView, Outcome, RefusalCode};
use rotunda_booking::time::Timestamp;
use rotunda_booking::vouchers::{
    DebitRequest, DebitStep, DebitView, GiftCardCode, Voucher, VoucherCommand, VoucherOutcome,
};

use super::Invariant;
use super::books::posted;
use super::debits::{Debits, debit_of};
use super::evidence::{Evidence, Step};
use super::leg_changes::LegChange;
use super::orders::{self, FinalOrder};
use super::verdict::{Finding, Verdict};

pub(super) struct GiftCards;

impl Invariant for GiftCards {
    fn id(&self) -> &'static str {
        "I17"
    }

    fn promise(&self) -> &'static str {
        "gift cards and promo codes are never overspent, and lose nothing"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let mut vouchers = Vouchers::default();
        for (shard, step) in evidence.steps() {
            for text in vouchers.follow(step, &mut verdict) {
                let finding = Finding::new(format!("shard {shard} at index {}: {text}", step.index));
                verdict.add(finding.line(step.line).entry(shard, step.index));
            }
        }
        check_stored(evidence, &vouchers, &mut verdict);
        if !verdict.not_covered.is_empty() {
            return verdict;
        }
        let (debits, orders) = (Debits::of(evidence), orders::all(evidence));
        for order in orders.iter().filter(|order| order.is_settled()) {
            check_order(order, &debits, &mut verdict);
        }
        check_ledgers(evidence, &vouchers, &orders, &mut verdict);
        if vouchers.cards.is_empty() && vouchers.codes.is_empty() {
            let reason = "not exercised: the history has no gift cards or promo codes";
            verdict.not_covered.push(reason.to_owned());
        }
        verdict
    }
}

/// Money of a gift card, or uses of a promo code.
#[derive(Clone, Copy, Default)]
struct Pool {
    /// What orders may take altogether.
    loaded: i64,
    /// What they have taken and not returned.
    kept: i64,
    /// The expiry of a gift card that staff have issued or changed.
    expires_at: Option<Timestamp>,
}

/// All vouchers, by the commands of the logs.
#[derive(Default)]
struct Vouchers {
    cards: BTreeMap<GiftCardCode, Pool>,
    codes: BTreeMap<(VenueNo, String), Pool>,
    /// The cards that bookings have sold and not taken back, by booking and line: code and price.
    sold: BTreeMap<(BookingId, u16), (GiftCardCode, i64)>,
    /// What each debit has taken, and what it has returned.
    debits: BTreeMap<(OrderId, u16), (i64, i64)>,
}

impl Vouchers {
    /// Applies a command, and returns what is wrong with its reply.
    fn follow(&mut self, step: &Step, verdict: &mut Verdict) -> Vec<String> {
        let mut wrong = Vec::new();
        if let Some((request, view)) = debit_of(step) {
            wrong.extend(self.debit(step, request, view, verdict));
        }
        match (&step.command.operation, step.effect()) {
            (Operation::Voucher(command), Some(Outcome::Voucher(outcome))) => {
                wrong.extend(self.change(step.command.venue, command, outcome));
            }
            (Operation::Confirm { .. }, Some(Outcome::Booking(view))) => self.sell(view, verdict),
            (Operation::Cancel { booking, lines, .. }, Some(_)) => {
                wrong.extend(self.withdraw(*booking, lines, verdict))
            }
            _ => {}
        }
        for change in &step.legs {
            match change {
                LegChange::Sold(view) => self.sell(view, verdict),
                LegChange::Cancelled(booking, lines) => wrong.extend(self.withdraw(*booking, lines, verdict)),
                _ => {}
            }
        }
        wrong
    }

    fn change(&mut self, venue: VenueNo, command: &VoucherCommand, outcome: &VoucherOutcome) -> Option<String> {
        let limit = |limit: Option<u32>| i64::from(limit.unwrap_or(u32::MAX));
        let (pool, name) = match outcome {
            VoucherOutcome::GiftCard(card) => (self.cards.entry(card.code).or_default(), card_name(card.code)),
            VoucherOutcome::PromoCode(code) => (
                self.codes.entry((venue, code.code.clone())).or_default(),
                code_name(&code.code),
            ),
            VoucherOutcome::Debit(_) => return None,
        };
        if let VoucherOutcome::GiftCard(card) = outcome {
            pool.expires_at = card.expires_at;
        }
        match command {
            VoucherCommand::IssueGiftCard { amount, .. } => pool.loaded += amount,
            VoucherCommand::ChangeGiftCard { change, .. } => pool.loaded += change.adjustment,
            VoucherCommand::CreatePromoCode(code) => pool.loaded = limit(code.limit),
            VoucherCommand::ChangePromoCode { change, .. } => pool.loaded = change.limit.map_or(pool.loaded, limit),
        }
        overspent(&name, *pool)
    }

    fn sell(&mut self, view: &BookingView, verdict: &mut Verdict) {
        for (line, good) in (FIRST_LINE..).zip(&view.goods) {
            if let Some(code) = good.gift_card {
                verdict.count("gift cards sold", 1);
                self.cards.entry(code).or_default().loaded += good.total;
                self.sold.insert((view.id, line), (code, good.total));
            }
        }
    }

    fn withdraw(&mut self, booking: BookingId, lines: &[u16], verdict: &mut Verdict) -> Vec<String> {
        let sold = self.sold.range((booking, 0)..=(booking, u16::MAX)).map(|(key, _)| *key);
        let cancelled: Vec<_> = sold
            .filter(|(_, line)| lines.is_empty() || lines.contains(line))
            .collect();
        let mut wrong = Vec::new();
        for (code, price) in cancelled.iter().filter_map(|key| self.sold.remove(key)) {
            verdict.count("gift cards taken back", 1);
            let pool = self.cards.entry(code).or_default();
            pool.loaded -= price;
            wrong.extend(overspent(&card_name(code), *pool));
        }
        wrong
    }

    fn debit(
        &mut self,
        step: &Step,
        request: &DebitRequest,
        view: &DebitView,
        verdict: &mut Verdict,
    ) -> Option<String> {
        let (pool, name, [took, was_empty]) = match &request.voucher {
            Voucher::GiftCard(code) => (
                self.cards.entry(*code).or_default(),
                card_name(*code),
                ["debits of gift cards", "gift cards found empty"],
            ),
            Voucher::PromoCode { venue, code } => (
                self.codes.entry((*venue, code.clone())).or_default(),
                code_name(code),
                ["uses of promo codes", "promo codes found used up"],
            ),
        };
        let known = self
            .debits
            .insert((request.order, request.debit), (view.taken, view.returned));
        let (taken, returned) = known.unwrap_or_default();
        let is_empty = view
            .refusal
            .as_ref()
            .is_some_and(|refusal| refusal.code == RefusalCode::VoucherUsedUp);
        let had_left = pool.loaded - pool.kept;
        // Money that returns to an expired card renews it for 90 days, without the balance that had expired.
        if view.returned > returned && pool.expires_at.is_some_and(|end| end <= step.now) {
            pool.expires_at = Some(step.now.plus_minutes(90 * 24 * 60));
            pool.loaded -= if step.rules >= Rules::V4 { had_left } else { 0 };
        }
        pool.kept += (view.taken - taken) - (view.returned - returned);
        verdict.count(took, u64::from(view.taken > taken));
        verdict.count(was_empty, u64::from(is_empty));
        verdict.count("debits returned", u64::from(view.returned > returned));
        let is_across = view.taken > taken && request.order.venue != request.voucher.venue();
        verdict.count("debits at other venues", u64::from(is_across));
        let is_right = match (request.step, known) {
            (DebitStep::Take(wanted), None) => (0..=wanted).contains(&view.taken) && view.returned == 0,
            (DebitStep::Take(_), Some(known)) => (view.taken, view.returned) == known,
            (DebitStep::Return(total), _) => (view.taken, view.returned) == (taken, total.min(taken).max(returned)),
        };
        if !is_right {
            let (step, now) = (request.step, (view.taken, view.returned));
            return Some(format!(
                "a debit of {name} had taken and returned {known:?}, and after {step:?} it has {now:?}"
            ));
        }
        if is_empty && had_left > 0 {
            return Some(format!(
                "{name} was refused as used up, although it has {had_left} left"
            ));
        }
        overspent(&name, *pool).filter(|_| view.taken > taken)
    }
}

fn card_name(code: GiftCardCode) -> String {
    format!("gift card {} of venue {}", code.last4(), code.venue)
}

fn code_name(code: &str) -> String {
    format!("promo code {code}")
}

fn overspent(name: &str, Pool { loaded, kept, .. }: Pool) -> Option<String> {
    (kept > loaded).then(|| format!("OVERSPENT: orders keep {kept} of {name}, which has {loaded}"))
}

/// Compares the vouchers that the venues store at the end with the logs.
fn check_stored(evidence: &Evidence<'_>, vouchers: &Vouchers, verdict: &mut Verdict) {
    for (shard, venue, books) in evidence.books() {
        verdict.count("gift cards", books.gift_cards.len() as u64);
        verdict.count("promo codes", books.promo_codes.len() as u64);
        for card in &books.gift_cards {
            let Pool { loaded, kept, .. } = vouchers.cards.get(&card.code).copied().unwrap_or_default();
            if card.balance != loaded - kept {
                let (name, balance) = (card_name(card.code), card.balance);
                let text = format!("{name} has {balance}, but {loaded} were loaded, and orders keep {kept}");
                verdict.add(evidence.finding_at_end(shard, text));
            }
        }
        for code in &books.promo_codes {
            let kept = vouchers
                .codes
                .get(&(venue, code.code.clone()))
                .map_or(0, |pool| pool.kept);
            if i64::from(code.used) != kept {
                let (name, used) = (code_name(&code.code), code.used);
                let text = format!("{name} counts {used} uses, but orders keep {kept}");
                verdict.add(evidence.finding_at_end(shard, text));
            }
        }
    }
}

fn check_order(order: &FinalOrder<'_>, debits: &Debits<'_>, verdict: &mut Verdict) {
    let state = &order.view.order.state;
    let mut at_venues: BTreeMap<u16, i64> = debits
        .of_order(order.view.id)
        .map(|(index, _, kept)| (index, kept))
        .collect();
    let is_aborted = order.status() == OrderStatus::Aborted;
    let has_taken = state
        .debits
        .iter()
        .any(|debit| debit.taken.is_some_and(|taken| taken > 0));
    verdict.count("aborted orders with debits", u64::from(is_aborted && has_taken));
    for (index, debit) in (0..).zip(&state.debits) {
        let kept = state.kept(index);
        let at_venue = at_venues.remove(&index).unwrap_or(0);
        if is_aborted && kept != 0 {
            verdict.add(order.finding(&format!("it is aborted, but keeps {kept} of debit {index}")));
        } else if debit.kind != DebitKind::Counter && kept != at_venue {
            let text = format!("it keeps {kept} of debit {index}, but the voucher's venue says {at_venue}");
            verdict.add(order.finding(&text));
        }
    }
    for (index, kept) in at_venues.into_iter().filter(|(_, kept)| *kept != 0) {
        verdict.add(order.finding(&format!("it does not know debit {index}, which has taken {kept}")));
    }
}

/// An order's home posts a debit only when it learns of it. Until then the account has more than the cards.
fn check_ledgers(evidence: &Evidence<'_>, vouchers: &Vouchers, orders: &[FinalOrder<'_>], verdict: &mut Verdict) {
    let debits = orders.iter().flat_map(|order| &order.view.order.state.debits);
    let of_cards = debits.filter(|debit| debit.kind == DebitKind::GiftCard);
    let known: i64 = of_cards.map(|debit| debit.taken.unwrap_or(0) - debit.returned).sum();
    let under_way = vouchers.cards.values().map(|pool| pool.kept).sum::<i64>() - known;
    let (mut balances, mut owed, mut last_shard) = (0, 0, 0);
    for (shard, _, books) in evidence.books() {
        balances += books.gift_cards.iter().map(|card| card.balance).sum::<i64>();
        owed -= books
            .ledger
            .iter()
            .map(|line| posted(line, Account::GiftCards))
            .sum::<i64>();
        last_shard = shard;
    }
    if owed != balances + under_way {
        let text = format!(
            "the account `gift_cards` owes {owed} at all venues, but the cards have {balances}, and {under_way} is under way"
        );
        verdict.add(evidence.finding_at_end(last_shard, text));
    }
}
