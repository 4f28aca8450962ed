//! Lines of scripts about goods.
//!
//! ```text
//! good catalogue item 2500 tax=600 max=3 offline     part of a venue's definition: id, kind and fixed price
//! good donation donation 100-50000                   the buyer names an amount in this range
//! hold b1 web general@10:00 adult=2 good:catalogue=2 good:donation=1/500    quantity, and the amount of one
//! hold b1 web good:donation=1/500 good:in=USD        the currency of the amounts
//! ```

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

use std::fmt::Write as _;

use rotunda_booking::catalogue::{GoodDefinition, GoodKind};
use rotunda_booking::command::HoldExtras;
use rotunda_booking::goods::{FIRST_LINE, GoodRequest, GoodView};

/// The good of a `good` line.
pub(crate) fn definition(words: &[&str]) -> GoodDefinition {
    let option = |name: &str| {
        let value = words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
        value.map(|text| text.parse::<u32>().unwrap())
    };
    let kind = GoodKind::ALL.iter().find(|kind| kind.as_str() == words[2]).unwrap();
    let (min, max) = words[3].split_once('-').unwrap_or((words[3], words[3]));
    let fixed = GoodDefinition::fixed(words[1], *kind, min.parse().unwrap());
    GoodDefinition {
        price: fixed.price.filter(|_| min == max),
        max_amount: max.parse().unwrap(),
        tax_basis_points: option("tax").unwrap_or(0),
        max_quantity: option("max").unwrap_or(fixed.max_quantity),
        online: !words.contains(&"offline"),
        valid_months: option("months"),
        ..fixed
    }
}

/// The goods and the `max-total:` among the words of a hold; `None` if there are none.
pub(crate) fn extras(words: &[&str]) -> Option<Box<HoldExtras>> {
    let max_total = words.iter().find_map(|word| word.strip_prefix("max-total:"));
    let mut extras = HoldExtras {
        max_total: max_total.map(|max| max.parse().unwrap()),
        ..HoldExtras::default()
    };
    for (good, wanted) in words
        .iter()
        .filter_map(|word| word.strip_prefix("good:")?.split_once('='))
    {
        if good == "in" {
            extras.currency = Some(wanted.to_owned());
            continue;
        }
        let (quantity, amount) = wanted.split_once('/').map_or((wanted, None), |(q, a)| (q, Some(a)));
        extras.goods.push(GoodRequest {
            good: good.to_owned(),
            quantity: quantity.parse().unwrap(),
            amount: amount.map(|amount| amount.parse().unwrap()),
        });
    }
    (extras != HoldExtras::default()).then(|| Box::new(extras))
}

pub(crate) fn show_goods(output: &mut String, goods: &[GoodView]) {
    for (line, good) in (FIRST_LINE..).zip(goods) {
        let card = good.gift_card.map_or(String::new(), |code| format!(", code {code}"));
        let cancelled = if good.cancelled { ", cancelled" } else { "" };
        writeln!(
            output,
            "   line {line}: {} {} at {}: {}, tax {}{card}{cancelled}",
            good.quantity, good.good, good.unit_price, good.total, good.tax
        )
        .unwrap();
    }
}
