//! What the pages of an order say about cancelling and changing it, and which of its places they offer for that.

use maud::{Markup, html};
use rotunda_languages::terms::ProductRules;
use rotunda_languages::{Language, t};

use super::{Entry, Purchase};
use crate::model::{GoodLine, Item, OrderStatus, RefundTerms};
use crate::shop::visit::Visit;

impl RefundTerms {
    fn can_change(&self, venue: &str) -> bool {
        match &self.changes {
            Some(changes) => changes.iter().any(|change| change.venue == venue),
            None => self.venues.iter().any(|known| known == venue),
        }
    }

    pub(super) fn fee(&self) -> i64 {
        self.fee.as_ref().map_or(0, |fee| fee.amount)
    }
}

impl Purchase {
    /// Leaves out the fees, and the places and goods that cannot be cancelled any more. Returns whether there were such
    /// places or goods.
    pub(super) fn retain_refundable(&mut self) -> bool {
        let Some(terms) = &self.order.refund_terms else {
            return false;
        };
        let (mut has_others, mut tax) = (false, 0_i64);
        for leg in &mut self.order.legs {
            let is_refundable = |item: &Item| terms.lines.contains(&item.line);
            has_others |= leg.items.iter().any(|item| !item.cancelled && !is_refundable(item));
            leg.items.retain(is_refundable);
            tax = leg
                .items
                .iter()
                .map(|item| item.tax.amount)
                .fold(tax, i64::saturating_add);
        }
        let is_refundable = |good: &GoodLine| terms.lines.contains(&good.line);
        let goods = &mut self.order.goods;
        has_others |= goods.iter().any(|good| !good.cancelled && !is_refundable(good));
        goods.retain(is_refundable);
        self.order.tax.amount = goods.iter().map(|good| good.tax.amount).fold(tax, i64::saturating_add);
        self.order.total.amount = terms.amount.amount.saturating_add(terms.fee());
        self.order.fees.clear();
        has_others
    }

    /// Leaves out the places that cannot be moved any more.
    pub(super) fn retain_changeable(&mut self) {
        let terms = self.order.refund_terms.as_ref();
        for leg in &mut self.order.legs {
            if !terms.is_some_and(|terms| terms.can_change(&leg.venue)) {
                leg.items.clear();
            }
        }
    }

    /// The sum of the fees that were not refunded.
    pub(super) fn paid_fees(&self) -> i64 {
        let fees = self.order.fees.iter().filter(|fee| !fee.cancelled);
        fees.map(|fee| fee.total.amount).fold(0, i64::saturating_add)
    }

    pub(super) fn rules(&self, language: &Language, entry: &Entry<'_>) -> ProductRules {
        // An open order has only the terms of its first museum.
        let (refund, change) = if self.order.status == OrderStatus::Done || entry.venue.id == self.home().id {
            let legs = self.order.legs.iter().filter(|leg| leg.venue == entry.venue.id);
            let known = legs
                .flat_map(|leg| &leg.terms)
                .find(|known| known.product == entry.items[0].product);
            known.map(|known| (known.refund.clone(), known.change.clone()))
        } else {
            entry
                .product
                .map(|product| (product.refund.clone(), product.change.clone()))
        }
        .unwrap_or_default();
        let museum = (self.museums.len() > 1).then_some(entry.venue.name.as_str());
        let name = language.list(
            museum
                .into_iter()
                .chain([entry.product_name()])
                .map(|name| language.isolate(name)),
        );
        ProductRules { name, refund, change }
    }
}

/// The terms of the order's tickets; nothing if it has neither terms nor fees.
pub(super) fn stated(visit: &Visit<'_>, purchase: &Purchase) -> Markup {
    let (language, entries) = (visit.language, purchase.entries());
    let mut products: Vec<_> = entries.iter().map(|entry| purchase.rules(language, entry)).collect();
    // A paid order keeps all steps: they explain why it is too late.
    let last = entries.iter().map(|entry| entry.start().instant).max();
    if let Some(last) = last.filter(|_| purchase.order.status != OrderStatus::Done) {
        for product in &mut products {
            product.drop_passed_steps(last.as_second() - visit.now.as_second());
        }
    }
    let paragraphs = language.terms_of_order(&products, purchase.order.bundle.is_some(), purchase.currency());
    html! {
        @for paragraph in paragraphs { p.quiet { (paragraph) } }
        @if let Some(text) = language.fees_stay(&products).filter(|_| purchase.paid_fees() > 0) { p.quiet { (text) } }
    }
}

/// Names the fees that a cancellation has not returned.
pub(super) fn kept_fees(language: &Language, purchase: &Purchase) -> Markup {
    let fees = purchase.paid_fees();
    html! {
        @if fees > 0 { p { (t!(language, "terms-fees-kept", amount = language.money(fees, purchase.currency()))) } }
    }
}

/// What the buyer of a paid order can do now, with the links.
pub(super) fn choices(visit: &Visit<'_>, purchase: &Purchase) -> Markup {
    let (language, address) = (visit.language, super::address(visit, &purchase.order.id));
    let Some(terms) = &purchase.order.refund_terms else {
        return html! { p { (t!(language, "note-too-late")) } (stated(visit, purchase)) };
    };
    let sentence = match (&terms.changes, terms.amount.amount) {
        (None, _) if terms.lines.is_empty() => Some("terms-of-used-pass"),
        (None, 0) => Some("terms-of-change-free"),
        (None, _) => Some("terms-of-change"),
        (Some(_), 0) => None,
        (Some(_), _) => Some("terms-refund-now"),
    };
    let until = language.day_and_time(deadline(purchase, terms));
    let amount = language.money(terms.amount.amount, purchase.currency());
    html! {
        @if let Some(id) = sentence { p { (t!(language, id, until = until, amount = amount)) } }
        (stated(visit, purchase))
        p.row {
            @if terms.venues.iter().any(|venue| terms.can_change(venue)) {
                a.button href={ (address) "/change" } { (t!(language, "change")) }
            }
            @if !terms.lines.is_empty() { a.button href={ (address) "/cancel" } { (t!(language, "cancel")) } }
        }
    }
}

/// The deadline on the museum's clock. The API gives it the slot's offset, and the clocks may change in between.
fn deadline(purchase: &Purchase, terms: &RefundTerms) -> jiff::civil::DateTime {
    let (until, entries) = (terms.until.0, purchase.entries());
    let entry = entries
        .iter()
        .find(|entry| terms.changes.is_some() && entry.start().offset == until.offset);
    entry.map_or(until.local, |entry| entry.venue.local(until.instant).datetime())
}
