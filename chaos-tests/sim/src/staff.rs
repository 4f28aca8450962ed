//! The staff of a simulation with commerce. A manager issues, adjusts and blocks gift cards, changes the limits of promo
//! codes, and edits catalogues. A cashier sells gift cards and takes some back, moves cash, and pays out
//! what is owed. An accountant reads the invoices.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_booking::catalogue::{Stock, VenueDefinition};
use rotunda_booking::command::{
    Actor, CatalogueEdit, Channel, Command, HoldExtras, HoldRequest, Operation, Payment, Role,
};
use rotunda_booking::goods::GoodRequest;
use rotunda_booking::ids::{BookingId, CommandKey, VenueNo};
use rotunda_booking::orders::DebitSource;
use rotunda_booking::outcome::{BookingView, Outcome};
use rotunda_booking::owed::{OwedCommand, OwedQuery, SettledBy};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::vouchers::{
    Discount, GiftCardChange, GiftCardCode, IssueReason, PromoCodeChange, Voucher, VoucherAnswer, VoucherCommand,
    VoucherOutcome, VoucherQuery,
};
use rotunda_history::documents::{self, SeenDocument};
use rotunda_history::lines::{Line, Op};
use rotunda_history::samples::{self, promo_code};
use rotunda_protocol::client::ClusterClient;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::rng::SeededRng;
use super::visitors::{HistoryBuffer, failed_op};

/// The cash drawer of each venue.
pub const DRAWER: &str = "till";

/// Shortest and longest pause between two actions.
const THINK_TIME: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(5));
/// How long staff wait for a response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);
/// Number of latest gift cards that buyers use.
const MAX_CARDS: usize = 3;

/// The few gift cards and promo codes that all buyers know. Clones share them.
#[derive(Clone, Default)]
pub struct SharedVouchers(Arc<Mutex<(Vec<GiftCardCode>, Vec<Voucher>)>>);

impl SharedVouchers {
    /// One of the latest gift cards.
    pub fn gift_card(&self, rng: &mut SeededRng) -> Option<GiftCardCode> {
        rng.pick(&self.0.lock().0).copied()
    }

    /// One of the promo codes.
    pub fn promo_code(&self, rng: &mut SeededRng) -> Option<Voucher> {
        rng.pick(&self.0.lock().1).cloned()
    }

    /// Adds the gift cards that a booking has sold.
    pub fn add_sold(&self, booking: &BookingView) {
        let cards = booking.goods.iter().filter_map(|good| good.gift_card);
        cards.for_each(|code| self.add_card(code));
    }

    fn add_card(&self, code: GiftCardCode) {
        let cards = &mut self.0.lock().0;
        cards.push(code);
        cards.drain(..cards.len().saturating_sub(MAX_CARDS));
    }
}

/// The caller of a command of staff.
#[must_use]
pub fn actor() -> Box<Actor> {
    Box::new(Actor {
        name: "staff".to_owned(),
        role: Role::Manager,
        address: String::new(),
    })
}

/// See the module.
pub struct Staff {
    client: ClusterClient,
    history: HistoryBuffer,
    begun: Instant,
    rng: SeededRng,
    vouchers: SharedVouchers,
    /// Each venue with the position of the last document that the accountant has read.
    venues: Vec<(VenueNo, u64)>,
    /// The bookings in which the cashier has sold a gift card.
    sales: Vec<BookingId>,
}

impl Staff {
    /// Opens a drawer, creates a promo code and issues a gift card at each venue.
    pub async fn open(client: ClusterClient, seed: u64, history: HistoryBuffer, begun: Instant) -> Self {
        // Without venues the staff do nothing, which the counts of the run show.
        let _ = client.ready(Instant::now() + REQUEST_TIMEOUT).await;
        let mut staff = Self {
            venues: client.map().venues().iter().map(|venue| (venue.number, 0)).collect(),
            client,
            history,
            begun,
            rng: SeededRng::stream(seed, "staff"),
            vouchers: SharedVouchers::default(),
            sales: Vec::new(),
        };
        let amount = Discount::Amount {
            amount: 501,
            currency: "EUR".to_owned(),
        };
        let discounts = [Discount::Share(1_250), amount, Discount::Share(10_000)];
        for ((venue, _), discount) in staff.venues.clone().into_iter().zip(discounts) {
            let (drawer, float) = (DRAWER.to_owned(), 1_000_000);
            staff.submit(venue, Operation::OpenDrawer { drawer, float }).await;
            staff.create_promo_code(venue, discount).await;
            staff.issue_card(venue).await;
        }
        staff
    }

    /// The vouchers, for buyers.
    #[must_use]
    pub fn vouchers(&self) -> SharedVouchers {
        self.vouchers.clone()
    }

    /// Acts until `stop` is set.
    pub async fn work(mut self, stop: watch::Receiver<bool>) -> Self {
        while !*stop.borrow() {
            sleep(self.rng.duration(THINK_TIME.0, THINK_TIME.1)).await;
            let Some((venue, _)) = self.rng.pick(&self.venues).copied() else {
                break;
            };
            match self.rng.below(19) {
                0 => self.issue_card(venue).await,
                1..3 => self.sell_card(venue).await,
                3 => self.take_card_back().await,
                4..8 => self.change_card().await,
                8..11 => self.change_limit().await,
                11..13 => self.edit_catalogue(venue).await,
                13 => self.move_cash(venue).await,
                14..16 => self.pay_out(venue).await,
                _ => self.read_documents().await,
            };
        }
        self
    }

    /// Reads all documents again, from the first one.
    pub async fn audit(mut self) {
        self.venues.iter_mut().for_each(|(_, after)| *after = 0);
        self.read_documents().await;
    }

    /// Reads the documents that are new.
    async fn read_documents(&mut self) -> Option<()> {
        for (venue, after) in &mut self.venues {
            let read = documents::read(&self.client, *venue, *after, Instant::now() + REQUEST_TIMEOUT).await;
            for document in read.ok()? {
                *after = document.position;
                self.history.write(Line::Document(SeenDocument::new(*venue, &document)));
            }
        }
        Some(())
    }

    async fn create_promo_code(&mut self, venue: VenueNo, discount: Discount) -> Option<()> {
        let code = format!("CODE{venue}");
        let new = promo_code(&code, discount, 2);
        self.change_voucher(venue, VoucherCommand::CreatePromoCode(new)).await?;
        self.vouchers.0.lock().1.push(Voucher::PromoCode { venue, code });
        Some(())
    }

    /// Sets the limit of a code close to the number of its uses, and sometimes below it.
    async fn change_limit(&mut self) -> Option<()> {
        let Voucher::PromoCode { venue, code } = self.vouchers.promo_code(&mut self.rng)? else {
            return None;
        };
        let VoucherAnswer::PromoCode(known) = self.voucher(venue, VoucherQuery::PromoCode(code.clone())).await? else {
            return None;
        };
        let limit = (known.used + u32::try_from(self.rng.below(4)).ok()?).saturating_sub(1);
        let change = PromoCodeChange {
            limit: Some(Some(limit)),
            ..PromoCodeChange::default()
        };
        let command = VoucherCommand::ChangePromoCode { code, change };
        self.change_voucher(venue, command).await.map(drop)
    }

    async fn issue_card(&mut self, venue: VenueNo) -> Option<()> {
        let command = VoucherCommand::IssueGiftCard {
            nonce: self.rng.number(),
            amount: self.rng.between(500, 12_000).cast_signed(),
            reason: *self.rng.pick(&[IssueReason::Goodwill, IssueReason::Refund])?,
            expires_at: None,
        };
        if let VoucherOutcome::GiftCard(card) = self.change_voucher(venue, command).await? {
            self.vouchers.add_card(card.code);
        }
        Some(())
    }

    /// Usually adds money to a card. Sometimes takes some, or blocks the card.
    async fn change_card(&mut self) -> Option<()> {
        let GiftCardCode { venue, secret } = self.vouchers.gift_card(&mut self.rng)?;
        let VoucherAnswer::GiftCard { card, .. } = self.voucher(venue, VoucherQuery::GiftCard(secret)).await? else {
            return None;
        };
        let change = GiftCardChange {
            is_blocked: Some(self.rng.per_mille(100)),
            expires_at: None,
            adjustment: self.rng.between(0, 8_000).cast_signed() - 1_500,
        };
        let number = card.number;
        let command = VoucherCommand::ChangeGiftCard { number, change };
        self.change_voucher(venue, command).await.map(drop)
    }

    async fn sell_card(&mut self, venue: VenueNo) -> Option<()> {
        let card = GoodRequest {
            good: samples::GIFT_CARD.to_owned(),
            quantity: 1,
            amount: None,
        };
        let hold = Operation::hold(
            HoldRequest {
                secret: self.rng.number() | 1,
                channel: Channel::Counter,
                lines: Vec::new(),
            },
            Some(Box::new(HoldExtras {
                goods: vec![card],
                ..HoldExtras::default()
            })),
        );
        let Outcome::Booking(held) = self.submit(venue, hold).await? else {
            return None;
        };
        let confirm = Operation::Confirm {
            booking: held.id,
            nonce: self.rng.number(),
            payment: Some(Payment::Card),
        };
        if let Outcome::Booking(sold) = self.submit(venue, confirm).await? {
            self.vouchers.add_sold(&sold);
            self.sales.push(sold.id);
        }
        Some(())
    }

    /// Cancels the latest sale of a gift card, which a buyer may be spending at this moment.
    async fn take_card_back(&mut self) -> Option<()> {
        let booking = self.sales.pop()?;
        let cancel = Operation::Cancel {
            booking,
            lines: Vec::new(),
            payment: Some(Payment::Card),
        };
        self.submit(booking.venue, cancel).await.map(drop)
    }

    async fn move_cash(&mut self, venue: VenueNo) -> Option<()> {
        let (drawer, note) = (DRAWER.to_owned(), String::new());
        let amount = self.rng.below(10_000) as i64 - 5_000;
        self.submit(venue, Operation::MoveCash { drawer, amount, note })
            .await
            .map(drop)
    }

    /// Pays out what the counter owes for one order. Refunds that a provider could not deliver are left to `settle`.
    async fn pay_out(&mut self, venue: VenueNo) -> Option<()> {
        self.submit(venue, Operation::Owed(OwedCommand::Update)).await?;
        let query = OwedQuery::Page { from: 0, limit: 8 };
        let Answer::Owed(page) = self.query(Query::Owed { venue, query }).await? else {
            return None;
        };
        let seq = self.rng.pick(&page.owed)?.number;
        let Answer::Order(view) = self.query(Query::OrderNumber { venue, seq }).await? else {
            return None;
        };
        let at_counter = view.order.debits.iter().map(|source| match source {
            DebitSource::Counter(counter) => counter.owed,
            DebitSource::Voucher(_) => 0,
        });
        let drawer = DRAWER.to_owned();
        let settle = OwedCommand::Settle {
            booking: seq,
            amount: Some(at_counter.sum()),
            by: SettledBy::Counter(Payment::Cash { drawer }),
        };
        self.submit(venue, Operation::Owed(settle)).await.map(drop)
    }

    async fn edit_catalogue(&mut self, venue: VenueNo) -> Option<()> {
        let found = self.query(Query::Venue { venue }).await?;
        let Answer::Venue {
            revision,
            mut definition,
            ..
        } = found
        else {
            return None;
        };
        self.change(&mut definition)?;
        let edit = CatalogueEdit {
            expected: revision,
            summary: "simulated".to_owned(),
            definition: *definition,
        };
        self.submit(venue, Operation::EditCatalogue(Box::new(edit)))
            .await
            .map(drop)
    }

    /// Changes the stocks, the fee for a change, and a price, a price rule or a tax rate. The venue without a bundle
    /// also loses and regains its seller.
    fn change(&mut self, venue: &mut VenueDefinition) -> Option<()> {
        for stock in venue.goods.iter_mut().filter_map(|good| good.stock.as_mut()) {
            let (Stock::Total(count) | Stock::PerDay(count)) = stock;
            *count = count.saturating_add_signed(*self.rng.pick(&[-3, 0, 2, 3])?);
        }
        if let Some(steps) = &mut venue.terms.change {
            steps.first_mut()?.fee = *self.rng.pick(&[0, 30, 120])?;
        }
        let product = venue.products.first_mut()?;
        match self.rng.below(4) {
            0 => product.units.first_mut()?.price = self.rng.between(1_300, 1_700).cast_signed(),
            1 => product.pricing.rules.last_mut()?.basis_points = *self.rng.pick(&[-2_000, 777, 3_000])?,
            2 if venue.checkout.bundles.is_empty() => {
                venue.seller = venue.seller.is_none().then(|| samples::seller(&venue.slug));
            }
            _ => venue.tax_basis_points = *self.rng.pick(&[500, 600, 2_300])?,
        }
        Some(())
    }

    async fn voucher(&self, venue: VenueNo, query: VoucherQuery) -> Option<VoucherAnswer> {
        match self.query(Query::Voucher { venue, query }).await? {
            Answer::Voucher(answer) => Some(*answer),
            _ => None,
        }
    }

    async fn change_voucher(&mut self, venue: VenueNo, command: VoucherCommand) -> Option<VoucherOutcome> {
        match self.submit(venue, Operation::Voucher(Box::new(command))).await? {
            Outcome::Voucher(outcome) => Some(*outcome),
            _ => None,
        }
    }

    async fn query(&self, query: Query) -> Option<Answer> {
        let answered = self.client.query(&query, None, Instant::now() + REQUEST_TIMEOUT).await;
        answered.ok().map(|answered| answered.answer)
    }

    /// Sends a command under a new key, and records it. `None` if there is no reply in time.
    async fn submit(&mut self, venue: VenueNo, operation: Operation) -> Option<Outcome> {
        let key = u128::from(self.rng.number()) << 64 | u128::from(self.rng.number());
        let command = Command {
            key: Some(CommandKey(key.to_be_bytes())),
            fingerprint: self.rng.number(),
            venue,
            actor: Some(actor()),
            operation,
        };
        let now_ns = || u64::try_from(self.begun.elapsed().as_nanos()).unwrap_or(u64::MAX);
        let op = Op::of_command("staff", &command, now_ns());
        let answer = self.client.submit(&command, Instant::now() + REQUEST_TIMEOUT).await;
        self.history.write(Line::Op(match &answer {
            Ok(submitted) => op.with_reply(submitted.shard, &submitted.reply, now_ns()),
            Err(error) => failed_op(op, error, now_ns()),
        }));
        answer.ok().map(|submitted| submitted.reply.outcome)
    }
}
