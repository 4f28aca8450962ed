//! Invariant I16: for each settled order, the account `clearing` is zero over the ledgers of all its venues. The home
//! of an order (the venue that stores it) posts payments and refunds to this account: those of providers, gift cards
//! and counters. Each leg (the order's booking at one venue) posts its sales and cancellations, after any discount.
//! So a difference means that money and sales disagree.

use super::Invariant;
use super::evidence::Evidence;
use super::orders;
use super::verdict::Verdict;

pub(super) struct Clearing;

impl Invariant for Clearing {
    fn id(&self) -> &'static str {
        "I16"
    }

    fn promise(&self) -> &'static str {
        "the ledgers of all venues agree about each order"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        for order in orders::settled(evidence, &mut verdict) {
            verdict.count("ledgers", order.legs.len() as u64);
            // An order's payments are posted under its sequence number, which is also that of its first leg. So the
            // balance of that leg includes them.
            let balances = order.legs.iter().map(|leg| {
                let account = (leg.id.venue, leg.id.seq);
                let shards = evidence.shards.values();
                let balance = shards.filter_map(|shard| shard.replayed.orders.clearing.get(&account));
                balance.sum::<i64>()
            });
            let balances: Vec<i64> = balances.collect();
            let sum: i64 = balances.iter().sum();
            if sum != 0 {
                let text = format!("the account `clearing` has {sum}, the sum of {balances:?} at its venues");
                verdict.add(order.finding(&text));
            }
        }
        verdict
    }
}
