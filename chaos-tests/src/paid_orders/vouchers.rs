//! The gift cards and the promo code that a crowd of buyers competes for, and the staff who issue new ones.

use parking_lot::Mutex;
use rotunda_history::answers::Answer;
use serde_json::{Value, json};

use super::{Buyer, PlacedOrder, VENUES, text};

/// Value of a gift card, in cents. It pays for two or three orders, and for a part of one more.
const CARD_VALUE: i64 = 7_777;
/// Number of orders that can use a promo code.
const CODE_LIMIT: u32 = 3;

/// See the module.
#[derive(Debug)]
pub struct Vouchers {
    staff: Buyer,
    /// The latest gift card of each museum of the pass.
    cards: Mutex<[String; 2]>,
    code: Mutex<String>,
}

impl Vouchers {
    /// Issues the first vouchers. `staff` needs an admin token.
    ///
    /// # Panics
    /// If that is refused.
    pub async fn issue(staff: Buyer) -> Self {
        let vouchers = Self {
            staff,
            cards: Mutex::default(),
            code: Mutex::default(),
        };
        vouchers.renew_card(0).await;
        vouchers.renew_card(1).await;
        vouchers.renew_code(0).await;
        vouchers
    }

    async fn create(&self, path: &str, body: Value) -> String {
        let answer = self.staff.post(path, Some(body)).await;
        assert!(answer.is_success(), "{path}: {}", answer.json());
        text(&answer.json(), "code")
    }

    async fn renew_card(&self, museum: usize) {
        let path = format!("/v1/admin/venues/{}/gift-cards", VENUES[museum]);
        let body = json!({ "amount": { "amount": CARD_VALUE, "currency": "EUR" }, "reason": "goodwill" });
        let code = self.create(&path, body).await;
        self.cards.lock()[museum] = code;
    }

    async fn renew_code(&self, number: u64) {
        let body = json!({ "code": format!("CHAOS{number}"), "basis_points": 1_250, "limit": CODE_LIMIT });
        let code = self.create("/v1/admin/promo-codes", body).await;
        *self.code.lock() = code;
    }

    /// Sometimes enters the promo code, and sometimes a gift card. Staff replace some of those that are found used up.
    /// Returns what is left to pay.
    pub(super) async fn enter(&self, buyer: &Buyer, order: &PlacedOrder, random: &mut fastrand::Rng) -> i64 {
        let is_used_up = async |kind: &str, code: String| {
            let path = format!("/v1/orders/{}/{kind}", order.id);
            let answer = buyer.post(&path, Some(json!({ "code": code }))).await;
            let is_used_up = answer.code() == "voucher_used_up";
            assert!(answer.is_success() || is_used_up, "{kind}: {}", answer.json());
            is_used_up
        };
        let code = self.code.lock().clone();
        if random.u8(..4) == 0 && is_used_up("promo-code", code).await && random.bool() {
            self.renew_code(random.u64(1..)).await;
        }
        let museum = random.usize(..VENUES.len());
        let card = self.cards.lock()[museum].clone();
        if random.u8(..3) == 0 && is_used_up("gift-cards", card).await && random.bool() {
            self.renew_card(museum).await;
        }
        // An order without vouchers shows no `due`.
        let found = buyer.read(&order.id).await;
        found["due"]["amount"].as_i64().unwrap_or(order.total)
    }

    /// Staff take what is due by card.
    pub(super) async fn pay_at_counter(&self, order: &PlacedOrder) -> Answer {
        let body = json!({ "payment": { "method": "card" } });
        self.staff
            .post(&format!("/v1/orders/{}/confirm", order.id), Some(body))
            .await
    }
}
