//! Lines of scripts that define a venue's catalogue.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

use rotunda_booking::catalogue::{
    BundleDefinition, BundleUnitDefinition, Checkout, Form, Names, Offer, Opening, PriceLimits, PriceRule, Pricing,
    ProductDefinition, ProductKind, UnitDefinition, VenueDefinition,
};
use rotunda_booking::command::Channel;
use rotunda_booking::money;

use crate::tests::script::World;
use crate::tests::script::commands::instant;

/// The value of `name=value`.
fn option<'a>(words: &[&'a str], name: &str) -> Option<&'a str> {
    words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
}

fn count(words: &[&str], name: &str) -> Option<u32> {
    option(words, name).map(|text| text.parse().unwrap())
}

impl World {
    /// Adds the line to the definition of a venue. Returns whether it is part of one.
    pub(crate) fn define(&mut self, words: &[&str], venue: u32) -> bool {
        match words[0] {
            "venue" => {
                self.drafts.insert(venue, venue_definition(words));
            }
            "product" => self.draft(venue).products.push(product(words)),
            "unit" => {
                let product = self.draft(venue).products.last_mut().unwrap();
                product.units.push(unit(words));
            }
            "price-rule" => {
                let product = self.draft(venue).products.last_mut().unwrap();
                product.pricing.rules.push(price_rule(words));
            }
            "terms" => crate::terms::script::define(self.draft(venue), words),
            "price-limits" => {
                let product = self.draft(venue).products.last_mut().unwrap();
                product.pricing.limits.push(PriceLimits {
                    unit: words[1].to_owned(),
                    min_price: count(words, "min").map(i64::from),
                    max_price: count(words, "max").map(i64::from),
                });
            }
            "good" => self.draft(venue).goods.push(crate::goods::script::definition(words)),
            "bundle" => self.define_bundle(words),
            "bundle-unit" => self.define_bundle_unit(words),
            _ => return false,
        }
        true
    }

    fn draft(&mut self, venue: u32) -> &mut VenueDefinition {
        self.drafts.get_mut(&venue).unwrap()
    }

    /// `bundle pass tides/general azulejo/general`: every venue that takes part gets the bundle.
    fn define_bundle(&mut self, words: &[&str]) {
        let legs: Vec<(String, String)> = words[2..]
            .iter()
            .map(|leg| leg.split_once('/').unwrap())
            .map(|(venue, product)| (venue.to_owned(), product.to_owned()))
            .collect();
        for draft in self.drafts.values_mut() {
            if legs.iter().any(|(venue, _)| *venue == draft.slug) {
                draft.checkout.bundles.push(BundleDefinition {
                    slug: words[1].to_owned(),
                    name: words[1].to_owned(),
                    legs: legs.clone(),
                    currency: draft.currency.clone(),
                    ..Default::default()
                });
            }
        }
    }

    /// `bundle-unit pass adult 3000`: the unit has the same name at every venue.
    fn define_bundle_unit(&mut self, words: &[&str]) {
        let price: i64 = words[3].parse().unwrap();
        let bundles = self.drafts.values().flat_map(|draft| &draft.checkout.bundles);
        let legs = bundles
            .clone()
            .find(|bundle| bundle.slug == words[1])
            .unwrap()
            .legs
            .clone();
        let venues: Vec<&VenueDefinition> = legs
            .iter()
            .map(|(slug, _)| self.drafts.values().find(|draft| draft.slug == *slug).unwrap())
            .collect();
        let own_price = |(venue, (_, product)): (&&VenueDefinition, &(String, String))| {
            let product = venue.products.iter().find(|known| known.slug == *product).unwrap();
            product.units.iter().find(|unit| unit.slug == words[2]).unwrap().price
        };
        let weights: Vec<i64> = venues.iter().zip(&legs).map(own_price).collect();
        let has_one_currency = venues.iter().all(|venue| venue.currency == venues[0].currency);
        let unit = BundleUnitDefinition {
            slug: words[2].to_owned(),
            price,
            units: vec![words[2].to_owned(); legs.len()],
            shares: if has_one_currency {
                money::split(price, &weights)
            } else {
                Vec::new()
            },
        };
        for draft in self.drafts.values_mut() {
            for bundle in &mut draft.checkout.bundles {
                if bundle.slug == words[1] {
                    bundle.units.push(unit.clone());
                }
            }
        }
    }
}

/// `venue tides EUR/2 tax=600 building=900`
fn venue_definition(words: &[&str]) -> VenueDefinition {
    let (currency, digits) = words[2].split_once('/').unwrap();
    let checkout = Checkout::default();
    VenueDefinition {
        slug: words[1].to_owned(),
        name: words[1].to_owned(),
        city: "Lisbon".to_owned(),
        time_zone: option(words, "zone").unwrap_or("Europe/Lisbon").to_owned(),
        currency: currency.to_owned(),
        currency_digits: digits.parse().unwrap(),
        tax_basis_points: count(words, "tax").unwrap_or(0),
        building_capacity: count(words, "building").unwrap_or(900),
        exits_scanned: option(words, "exits").map(|scanned| scanned == "scanned"),
        void_minutes: count(words, "void").unwrap_or(15),
        checkout: Checkout {
            payment_required: option(words, "payment") == Some("required"),
            minutes: count(words, "checkout").unwrap_or(checkout.minutes),
            bundles: Vec::new(),
        },
        opening: vec![Opening {
            days: 127,
            from_minute: 600,
            to_minute: 1080,
            dates: Default::default(),
        }],
        ..Default::default()
    }
}

/// `product general timed hold=10 min=1 max=20 only=kiosk notice=24 keep=4`; places are kept for the counter.
fn product(words: &[&str]) -> ProductDefinition {
    ProductDefinition {
        slug: words[1].to_owned(),
        name: words[1].to_owned(),
        kind: match words[2] {
            "timed" => ProductKind::Timed,
            "guided" => ProductKind::Guided,
            "group" => ProductKind::Group,
            "day" => ProductKind::Day,
            other => panic!("no kind of product: {other}"),
        },
        slot_minutes: 15,
        visit_minutes: 60,
        capacity: 10,
        on_sale: option(words, "on_sale").map(instant),
        book_ahead_days: 90,
        hold_minutes: count(words, "hold").unwrap_or(10),
        min_units_per_booking: count(words, "min").unwrap_or(1),
        max_units_per_booking: count(words, "max").unwrap_or(20),
        min_to_run: count(words, "needs"),
        cutoff_minutes: 60,
        guides: count(words, "guides"),
        re_entry: words.contains(&"re-entry"),
        early_entry_minutes: 15,
        form: Form {
            names: words.contains(&"names").then_some(Names::Buyer),
            questions: Vec::new(),
        },
        offer: Offer {
            channels: Channel::ALL
                .iter()
                .copied()
                .filter(|channel| option(words, "only") == Some(channel.as_str()))
                .collect(),
            keep: Vec::from_iter(count(words, "keep").map(|places| (Channel::Counter, places))),
            min_notice_hours: count(words, "notice").unwrap_or(0),
            ..Offer::default()
        },
        pricing: Pricing {
            tax_basis_points: count(words, "tax"),
            ..Pricing::default()
        },
        ..Default::default()
    }
}

/// `unit child 0 pax=1 max=2 with=adult,senior`
fn unit(words: &[&str]) -> UnitDefinition {
    UnitDefinition {
        slug: words[1].to_owned(),
        kind: words[1].to_uppercase(),
        price: words[2].parse().unwrap(),
        pax: count(words, "pax").unwrap_or(1),
        accompanied_by: option(words, "with").map_or(Vec::new(), |with| with.split(',').map(str::to_owned).collect()),
        max_quantity: count(words, "max"),
        requires: option(words, "requires").map(str::to_owned),
        ..Default::default()
    }
}

/// `price-rule -1000 ahead=14 sold=8000 from=11`
fn price_rule(words: &[&str]) -> PriceRule {
    PriceRule {
        from_minute: count(words, "from").map_or(0, |hour| hour as u16 * 60),
        min_days_ahead: count(words, "ahead"),
        min_sold_basis_points: count(words, "sold"),
        ..PriceRule::always(words[1].parse().unwrap())
    }
}
