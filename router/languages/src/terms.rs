//! The wording of a product's terms of refund and change, so that shop and mail make the same promise.

use std::borrow::Cow;

use serde::Deserialize;

use crate::{Currency, Language, t};

/// The terms of refund or of change, as the HTTP API has them.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(untagged)]
pub enum Rule {
    /// The steps, earliest first. An empty list allows nothing.
    Steps(Vec<Step>),
    /// The word `never`.
    Never(String),
}

/// A deadline, and the fees until then.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Step {
    /// Hours before the start of the slot.
    pub until_hours_before: u32,
    /// The fee for each ticket.
    pub fee: Fee,
    /// A further fee, as a share of the price.
    pub fee_basis_points: u32,
}

/// A fixed fee.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct Fee {
    /// In minor units.
    pub amount: i64,
}

/// The terms of one product in an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProductRules {
    /// What tells the product from the order's others.
    pub name: String,
    /// For cancelling.
    pub refund: Option<Rule>,
    /// For changing.
    pub change: Option<Rule>,
}

impl ProductRules {
    /// Leaves out the steps whose deadline has passed, for a slot that begins in `seconds_ahead`.
    pub fn drop_passed_steps(&mut self, seconds_ahead: i64) {
        for rule in [&mut self.refund, &mut self.change] {
            if let Some(Rule::Steps(steps)) = rule {
                steps.retain(|step| i64::from(step.until_hours_before) * 3600 < seconds_ahead);
            }
        }
    }
}

impl Language {
    /// The sentences that state a product's terms; none if it has no terms. A missing rule means: free until the slot
    /// begins.
    pub fn terms(&self, refund: Option<&Rule>, change: Option<&Rule>, currency: Currency<'_>) -> Vec<String> {
        let mut sentences = Vec::new();
        if refund.is_none() && change.is_none() {
            return sentences;
        }
        let free = [Step::default()];
        let rules = [
            (refund, "terms-refund-step", "terms-refund-end", "terms-refund-never"),
            (change, "terms-change-step", "terms-change-end", "terms-change-never"),
        ];
        for (rule, each, end, never) in rules {
            let steps: &[Step] = match rule {
                None => &free,
                Some(Rule::Steps(steps)) => steps,
                Some(Rule::Never(_)) => &[],
            };
            for step in steps {
                let (until, cost) = (self.deadline(step), self.cost(step, currency));
                sentences.push(t!(self, each, until = until, cost = cost).into_owned());
            }
            match steps.last().map(|step| step.until_hours_before) {
                None => sentences.push(t!(self, never).into_owned()),
                Some(1..) => sentences.push(t!(self, end).into_owned()),
                Some(0) => {}
            }
        }
        sentences
    }

    /// The paragraphs that state the terms of an order: one if its products agree, otherwise one for each product.
    pub fn terms_of_order(&self, products: &[ProductRules], is_bundle: bool, currency: Currency<'_>) -> Vec<String> {
        let (Some(first), free) = (products.first(), Rule::Steps(vec![Step::default()])) else {
            return Vec::new();
        };
        let refunds_agree = products.iter().all(|product| product.refund == first.refund);
        if refunds_agree && products.iter().all(|product| product.change == first.change) {
            let sentences = self.terms(first.refund.as_ref(), first.change.as_ref(), currency);
            return Vec::from_iter((!sentences.is_empty()).then(|| sentences.join(" ")));
        }
        let mut paragraphs = Vec::new();
        for ProductRules { name, refund, change } in products {
            let terms = self
                .terms(refund.as_ref().or(Some(&free)), change.as_ref(), currency)
                .join(" ");
            let paragraph = t!(self, "terms-of-product", name = name.as_str(), terms = terms).into_owned();
            if !paragraphs.contains(&paragraph) {
                paragraphs.push(paragraph);
            }
        }
        paragraphs.extend((is_bundle && !refunds_agree).then(|| t!(self, "terms-of-bundle").into_owned()));
        paragraphs
    }

    /// Says that a cancellation returns no fees; `None` if none of the products can be cancelled.
    pub fn fees_stay(&self, products: &[ProductRules]) -> Option<String> {
        let can_be_cancelled = products.iter().any(|product| match &product.refund {
            None => true,
            Some(Rule::Steps(steps)) => !steps.is_empty(),
            Some(Rule::Never(_)) => false,
        });
        can_be_cancelled.then(|| t!(self, "terms-fees-stay").into_owned())
    }

    /// The name of a fee that terms charge; `None` for any other id.
    pub fn fee_name(&self, id: &str) -> Option<Cow<'static, str>> {
        match id {
            "terms:refund" => Some(t!(self, "terms-refund-fee")),
            "terms:change" => Some(t!(self, "terms-change-fee")),
            _ => None,
        }
    }

    fn deadline(&self, step: &Step) -> String {
        match step.until_hours_before {
            0 => t!(self, "terms-until-start"),
            hours @ 96.. if hours.is_multiple_of(24) => t!(self, "terms-until-days", count = hours / 24),
            hours => t!(self, "terms-until-hours", count = hours),
        }
        .into_owned()
    }

    fn cost(&self, step: &Step, currency: Currency<'_>) -> String {
        let id = match (step.fee.amount, step.fee_basis_points) {
            (0, 0) => "terms-no-fee",
            (_, 0) => "terms-fixed-fee",
            (0, _) => "terms-share-fee",
            _ => "terms-both-fees",
        };
        let share = self.percent(step.fee_basis_points.saturating_mul(100));
        t!(self, id, amount = self.money(step.fee.amount, currency), share = share).into_owned()
    }
}
