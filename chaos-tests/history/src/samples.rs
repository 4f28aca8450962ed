//! Sample units, goods, prices and promo codes. The venues of the model cluster and of the simulator both sell them.

use rotunda_booking::catalogue::{
    Fee, GoodDefinition, GoodKind, PassDefinition, PassEntries, PassStart, Per, PriceLimits, PriceRule, Seller,
    UnitDefinition, VenueDefinition,
};
use rotunda_booking::command::Channel;
use rotunda_booking::time::Timestamp;
use rotunda_booking::vouchers::{Discount, DiscountTerms, PromoCode};

/// Id of the good that has a fixed price.
pub const BOOK: &str = "book";
/// Id of the good whose amount the buyer names.
pub const DONATION: &str = "donation";
/// Id of the gift card that venues sell.
pub const GIFT_CARD: &str = "gift-card";

/// A unit (kind of ticket) that admits `pax` persons.
#[must_use]
pub fn unit(slug: &str, price: i64, pax: u32) -> UnitDefinition {
    UnitDefinition {
        slug: slug.to_owned(),
        kind: slug.to_uppercase(),
        price,
        pax,
        ..Default::default()
    }
}

/// The seller of a venue.
#[must_use]
pub fn seller(venue: &str) -> Seller {
    Seller {
        name: "Museums Ltd".to_owned(),
        address: "1 Main Street\nSim".to_owned(),
        tax_id: "PT123456789".to_owned(),
        series: venue.to_uppercase(),
        ..Seller::default()
    }
}

/// Adds a seller, goods, price rules for the product `general`, and another tax rate for all other products.
#[must_use]
pub fn with_commerce(mut venue: VenueDefinition) -> VenueDefinition {
    venue.seller = Some(seller(&venue.slug));
    venue.goods = vec![
        GoodDefinition {
            tax_basis_points: 2_300,
            ..GoodDefinition::fixed(BOOK, GoodKind::Item, 1_999)
        },
        GoodDefinition {
            price: None,
            max_amount: 10_000,
            ..GoodDefinition::fixed(DONATION, GoodKind::Donation, 100)
        },
        GoodDefinition::fixed(GIFT_CARD, GoodKind::GiftCard, 3_000),
    ];
    for product in &mut venue.products {
        if product.slug != "general" {
            product.pricing.tax_basis_points = Some(1_300);
            continue;
        }
        product.pricing.rules = vec![
            PriceRule {
                min_days_ahead: Some(2),
                ..PriceRule::always(-1_000)
            },
            PriceRule {
                from_minute: 12 * 60,
                to_minute: 15 * 60,
                ..PriceRule::always(1_500)
            },
            PriceRule {
                min_sold_basis_points: Some(2_500),
                ..PriceRule::always(1_234)
            },
        ];
        product.pricing.limits = vec![PriceLimits {
            unit: "adult".to_owned(),
            min_price: Some(1_290),
            max_price: Some(1_750),
        }];
    }
    venue
}

/// Gives all products a fee for each ticket on the web, and one for each order in all channels.
pub fn add_fees(venue: &mut VenueDefinition) {
    let fee = |slug: &str, amount, per, channels: &[Channel]| Fee {
        slug: slug.to_owned(),
        name: slug.to_owned(),
        texts: Default::default(),
        amount,
        per,
        channels: channels.iter().copied().collect(),
        also_free: per == Per::Order,
    };
    for product in &mut venue.products {
        product.fees = vec![
            fee("booking", 150, Per::Ticket, &[Channel::Web]),
            fee("service", 90, Per::Order, &[]),
        ];
    }
}

/// A new promo code. One that takes off an amount is for the product `general` only.
#[must_use]
pub fn promo_code(code: &str, discount: Discount, limit: u32) -> PromoCode {
    let products = match discount {
        Discount::Amount { .. } => vec!["general".to_owned()],
        Discount::Share(_) => Vec::new(),
    };
    PromoCode {
        code: code.to_owned(),
        terms: DiscountTerms {
            discount,
            venues: Vec::new(),
            products,
            visits_from: None,
            visits_through: None,
        },
        limit: Some(limit),
        used: 0,
        valid_from: None,
        valid_until: None,
        is_disabled: false,
        created_at: Timestamp(0),
    }
}

/// A pass for two days, which begin at most two days after its sale.
#[must_use]
pub fn pass(entries: PassEntries, venues: &[String]) -> GoodDefinition {
    let terms = PassDefinition {
        venues: venues.to_vec(),
        products: Vec::new(),
        use_within_days: 2,
        days: 2,
        valid_from: PassStart::FirstScan,
        entries,
        id_required: false,
        pax: 1,
    };
    GoodDefinition {
        pass: Some(terms),
        ..GoodDefinition::fixed(&entries.as_str().replace('_', "-"), GoodKind::Pass, 3_200)
    }
}
