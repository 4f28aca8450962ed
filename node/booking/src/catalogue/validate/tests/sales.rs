//! Price rules, goods and sellers.

use super::network;
use crate::catalogue::{
    BasisPoints, GoodDescription, GoodKind, NetworkDescription, PriceRule, PriceRuleDescription, SellerDescription,
    VenueDefinition, validate,
};
use crate::time::ServiceDay;

fn venues(change: impl FnOnce(&mut NetworkDescription)) -> Vec<VenueDefinition> {
    let mut description = network();
    change(&mut description);
    validate(&description).unwrap().venues
}

/// Asserts that the change causes exactly one problem, at a pointer with this end and with these words.
#[track_caller]
fn refused(pointer: &str, words: &str, change: impl FnOnce(&mut NetworkDescription)) {
    let mut description = network();
    change(&mut description);
    let problems = validate(&description).unwrap_err();
    assert_eq!(problems.len(), 1, "{problems:?}");
    assert!(problems[0].pointer.ends_with(pointer), "{problems:?}");
    assert!(problems[0].detail.contains(words), "{problems:?}");
}

fn text(text: &str) -> Option<String> {
    Some(text.to_owned())
}

/// Adds a rule to a product of the first venue.
fn rule(network: &mut NetworkDescription, product: usize) -> &mut PriceRuleDescription {
    let rules = &mut network.venues[0].products[product].price_rules;
    rules.push(PriceRuleDescription {
        basis_points: Some(-1_000),
        ..Default::default()
    });
    rules.last_mut().unwrap()
}

/// Adds a good to the first venue.
fn good<'a>(network: &'a mut NetworkDescription, kind: &str, price: Option<i64>) -> &'a mut GoodDescription {
    let goods = &mut network.venues[0].goods;
    goods.push(GoodDescription {
        id: format!("good-{}", goods.len()),
        name: "Good".into(),
        kind: text(kind),
        price,
        ..Default::default()
    });
    goods.last_mut().unwrap()
}

/// Gives the network a seller.
fn seller(network: &mut NetworkDescription) -> &mut SellerDescription {
    network.network.seller.insert(SellerDescription {
        name: "Meridian Foundation".into(),
        address: "Cais 1\r\nLisboa\n".into(),
        tax_id: "PT500000000".into(),
        ..Default::default()
    })
}

#[test]
fn omitted_conditions_of_a_rule_always_hold() {
    let venues = venues(|network| {
        rule(network, 0);
        let weekend = rule(network, 0);
        (weekend.days, weekend.from) = (Some(vec!["sat".into(), "sun".into()]), text("11:00"));
        weekend.last_day = text("2027-08-31");
        network.venues[0].products[0].tax_basis_points = Some(BasisPoints(2_300.0));
        network.venues[0].products[0].units[1].max_price = Some(1_200);
    });
    let (venue, pricing) = (&venues[0], &venues[0].products[0].pricing);
    let weekend = PriceRule {
        days: 0b110_0000,
        from_minute: 660,
        last_day: ServiceDay::from_civil(2027, 8, 31),
        ..PriceRule::always(-1_000)
    };
    assert_eq!(pricing.rules, [PriceRule::always(-1_000), weekend]);
    assert_eq!(pricing.limits_of("adult"), None);
    assert_eq!(pricing.limits_of("child").unwrap().max_price, Some(1_200));
    assert_eq!(venue.products[0].tax_rate(venue), 2_300);
    assert_eq!(venue.products[1].tax_rate(venue), 600);
}

#[test]
fn rules_that_cannot_work_are_refused() {
    refused("/0/basis_points", "10 % less", |n| rule(n, 0).basis_points = Some(0));
    refused("/0/basis_points", "-10000 to", |n| {
        rule(n, 0).basis_points = Some(i64::MIN)
    });
    refused("/0/days", "is empty", |n| rule(n, 0).days = Some(Vec::new()));
    refused("/0/from", "09:30", |n| rule(n, 0).from = text("11h"));
    refused("/0/to", "same time", |n| rule(n, 0).to = text("00:00"));
    refused("/0/from", "day pass", |n| rule(n, 2).from = text("11:00"));
    refused("/0/last_day", "not a date", |n| rule(n, 0).last_day = text("31.8.2027"));
    refused("/0/first_day", "swap", |n| {
        let rule = rule(n, 0);
        (rule.first_day, rule.last_day) = (text("2027-09-01"), text("2027-08-31"));
    });
    refused("/min_days_ahead", "swap", |n| {
        let rule = rule(n, 0);
        (rule.min_days_ahead, rule.max_days_ahead) = (Some(3), Some(2));
    });
    refused("/min_days_ahead", "90 days are", |n| {
        rule(n, 0).min_days_ahead = Some(90)
    });
    refused("/min_sold_basis_points", "1 to 9999", |n| {
        rule(n, 0).min_sold_basis_points = Some(10_000);
    });
    refused("/price_rules", "at most 50", |n| (0..51).for_each(|_| _ = rule(n, 0)));
    refused("/min_price", "exceeds the price", |n| {
        n.venues[0].products[1].units[0].min_price = Some(1_001);
    });
    refused("/max_price", "below the price", |n| {
        n.venues[0].products[1].units[0].max_price = Some(999);
    });
}

#[test]
fn goods_get_the_defaults_of_their_kind() {
    let venues = venues(|network| {
        good(network, "item", Some(2_500));
        good(network, "donation", None).suggested = vec![500, 50, 500];
        good(network, "gift-card", None).min_amount = Some(2_000_000);
    });
    let goods = venues[0].goods.iter();
    let goods: Vec<_> = goods
        .map(|good| (good.kind, good.min_amount, good.max_amount, good.tax_basis_points))
        .collect();
    let expected = [
        (GoodKind::Item, 2_500, 2_500, 600),
        (GoodKind::Donation, 50, 1_000_000, 0),
        (GoodKind::GiftCard, 2_000_000, 2_000_000, 0),
    ];
    assert_eq!(goods, expected);
    assert_eq!(venues[0].goods[1].suggested, [50, 500]);
}

#[test]
fn contradictory_goods_are_refused() {
    refused("/kind", "gift_card", |n| _ = good(n, "voucher", None));
    refused("/price", "is missing", |n| _ = good(n, "item", None));
    refused("/price", "use 0 to", |n| _ = good(n, "item", Some(-1)));
    refused("/price", "use 1 to", |n| _ = good(n, "gift_card", Some(0)));
    refused("/suggested", "fixed price", |n| {
        good(n, "donation", Some(100)).suggested = vec![200];
    });
    refused("/suggested/0", "not between", |n| {
        let good = good(n, "donation", None);
        (good.max_amount, good.suggested) = (Some(100), vec![200]);
    });
    refused("/min_amount", "swap", |n| {
        let good = good(n, "donation", None);
        (good.min_amount, good.max_amount) = (Some(200), Some(100));
    });
    refused("/tax_basis_points", "when it is spent", |n| {
        good(n, "gift_card", None).tax_basis_points = Some(BasisPoints(600.0));
    });
    refused("/valid_months", "only a gift card", |n| {
        good(n, "item", Some(1)).valid_months = Some(12);
    });
}

#[test]
fn venues_inherit_the_seller_with_their_own_series_and_law() {
    let inherited = venues(|network| {
        seller(network);
        network.venues[1].time_zone = "Europe/London".into();
    });
    let [tides, azulejo] = [0, 1].map(|index| inherited[index].seller.clone().unwrap());
    assert_eq!(tides.address, "Cais 1\nLisboa");
    assert_eq!((tides.series.as_str(), tides.certified_till), ("TIDES", true));
    assert_eq!((azulejo.series.as_str(), azulejo.certified_till), ("AZULEJO", false));

    let own = venues(|network| {
        let own = seller(network);
        (own.series, own.certified_till) = (text("mt"), Some(false));
        network.venues[0].seller = network.network.seller.take();
    });
    let tides = own[0].seller.as_ref().unwrap();
    assert_eq!((tides.series.as_str(), tides.certified_till), ("MT", false));
    assert_eq!(own[1].seller, None);
}

#[test]
fn wrong_sellers_are_refused_once() {
    refused("/network/seller/tax_id", "tax number", |n| seller(n).tax_id.clear());
    refused("/email", "mail address", |n| seller(n).email = text("office"));
    refused("/accounts/sales", "not an account", |n| {
        seller(n).accounts = vec![("sales".into(), " ".into())];
    });
    refused("/accounts/sale", "takings, sales", |n| {
        seller(n).accounts = vec![("sale".into(), "4400".into()), ("tax_600".into(), "3806".into())];
    });
    refused("/network/seller/series", "tides and azulejo", |n| {
        seller(n).series = text("M");
    });
    refused("/venues/1/seller/series", "series TIDES", |n| {
        n.venues[1].seller = Some(seller(n).clone());
        n.venues[1].seller.as_mut().unwrap().series = text("tides");
    });
    refused("/venues/0/seller/series", "not a series", |n| {
        seller(n).series = text("2027/A");
        n.venues[0].seller = n.network.seller.take();
    });
}

#[test]
fn wrong_billing_settings_are_refused() {
    refused("/postcode", "not in `address`", |n| seller(n).postcode = text("1200"));
    refused("/city", "is empty", |n| seller(n).city = text(" "));
    refused("/country", "ISO 3166-1", |n| seller(n).country = text("UK"));
    refused("/phone", "no telephone number", |n| seller(n).phone = text("desk"));
    for iban in ["DE89 3704 0044 0532 0130 01", "DEÖ", "0001", ""] {
        refused("/iban", "no IBAN", |n| seller(n).iban = text(iban));
    }
    refused("/payment_days", "0 to 366", |n| seller(n).payment_days = Some(-1));
    refused("/tax_rounding", "\"rate\"", |n| seller(n).tax_rounding = text("sum"));
    refused("/tax_basis_points", "decimals", |n| {
        n.venues[0].tax_basis_points.0 = 887.505
    });
    let valid = venues(|n| seller(n).iban = text("de89 3704 0044 0532 0130 00"));
    let billing = &valid[0].seller.as_ref().unwrap().billing;
    assert_eq!(billing.iban, text("DE89370400440532013000"));
}

#[test]
fn another_spelling_of_a_tax_number_is_the_same_seller() {
    refused("/venues/1/seller/series", "series TIDES", |n| {
        n.venues[1].seller = Some(seller(n).clone());
        let other = n.venues[1].seller.as_mut().unwrap();
        (other.series, other.tax_id) = (text("tides"), format!("{}.", other.tax_id.to_lowercase()));
    });
}
