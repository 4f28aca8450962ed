//! What version 8 of the encoding appends: the pricing of each product, in the order of the products and without a
//! count, then the goods and the seller. Version 9 appends the seller's billing settings, if there is a seller.

use super::{CatalogueDecodeError, Reader, put_list, put_option, put_text, put_texts, put_u32, read_texts};
use crate::catalogue::{
    Billing, GoodDefinition, GoodKind, PriceLimits, PriceRule, Pricing, Seller, TaxRounding, VenueDefinition,
};
use crate::time::ServiceDay;

/// Whether the definition needs version 8.
pub(super) fn has_sales_settings(venue: &VenueDefinition) -> bool {
    let mut pricings = venue.products.iter().map(|product| &product.pricing);
    !venue.goods.is_empty() || venue.seller.is_some() || pricings.any(|pricing| *pricing != Pricing::default())
}

pub(super) fn put_sales_settings(venue: &VenueDefinition, out: &mut Vec<u8>) {
    for product in &venue.products {
        put_pricing(&product.pricing, out);
    }
    put_list(&venue.goods, out, put_good);
    put_option(venue.seller.as_ref(), out, put_seller);
}

/// Adds the settings to `venue`, whose products have been read.
pub(super) fn read_sales_settings(
    reader: &mut Reader<'_>,
    venue: &mut VenueDefinition,
) -> Result<(), CatalogueDecodeError> {
    for product in &mut venue.products {
        product.pricing = read_pricing(reader)?;
    }
    venue.goods = reader.list(read_good)?;
    venue.seller = reader.option(read_seller)?;
    Ok(())
}

fn put_amount(amount: &i64, out: &mut Vec<u8>) {
    out.extend_from_slice(&amount.to_le_bytes());
}

fn read_amount(reader: &mut Reader<'_>) -> Result<i64, CatalogueDecodeError> {
    reader.array("price").map(i64::from_le_bytes)
}

fn put_option_u32(number: Option<u32>, out: &mut Vec<u8>) {
    put_option(number.as_ref(), out, |number, out| put_u32(*number, out));
}

fn put_option_text(text: Option<&String>, out: &mut Vec<u8>) {
    put_option(text, out, |text, out| put_text(text, out));
}

fn put_pricing(pricing: &Pricing, out: &mut Vec<u8>) {
    put_option_u32(pricing.tax_basis_points, out);
    put_list(&pricing.rules, out, put_rule);
    put_list(&pricing.limits, out, |limits, out| {
        put_text(&limits.unit, out);
        put_option(limits.min_price.as_ref(), out, put_amount);
        put_option(limits.max_price.as_ref(), out, put_amount);
    });
}

fn read_pricing(reader: &mut Reader<'_>) -> Result<Pricing, CatalogueDecodeError> {
    Ok(Pricing {
        tax_basis_points: reader.option_u32()?,
        rules: reader.list(read_rule)?,
        limits: reader.list(|reader| {
            Ok(PriceLimits {
                unit: reader.text()?,
                min_price: reader.option(read_amount)?,
                max_price: reader.option(read_amount)?,
            })
        })?,
    })
}

fn put_rule(rule: &PriceRule, out: &mut Vec<u8>) {
    put_option_text(rule.name.as_ref(), out);
    put_texts(&rule.texts, out);
    out.push(rule.days);
    out.extend_from_slice(&rule.from_minute.to_le_bytes());
    out.extend_from_slice(&rule.to_minute.to_le_bytes());
    for day in [rule.first_day, rule.last_day] {
        put_option(day.as_ref(), out, |day, out| {
            out.extend_from_slice(&day.0.to_le_bytes())
        });
    }
    put_option_u32(rule.min_days_ahead, out);
    put_option_u32(rule.max_days_ahead, out);
    put_option_u32(rule.min_sold_basis_points, out);
    out.extend_from_slice(&rule.basis_points.to_le_bytes());
}

fn read_rule(reader: &mut Reader<'_>) -> Result<PriceRule, CatalogueDecodeError> {
    let read_day = |reader: &mut Reader<'_>| Ok(ServiceDay(i32::from_le_bytes(reader.array("day")?)));
    Ok(PriceRule {
        name: reader.option(Reader::text)?,
        texts: read_texts(reader)?,
        days: reader.u8("price rule")?,
        from_minute: u16::from_le_bytes(reader.array("price rule")?),
        to_minute: u16::from_le_bytes(reader.array("price rule")?),
        first_day: reader.option(read_day)?,
        last_day: reader.option(read_day)?,
        min_days_ahead: reader.option_u32()?,
        max_days_ahead: reader.option_u32()?,
        min_sold_basis_points: reader.option_u32()?,
        basis_points: i32::from_le_bytes(reader.array("price rule")?),
        ..PriceRule::always(0)
    })
}

fn put_good(good: &GoodDefinition, out: &mut Vec<u8>) {
    put_text(&good.slug, out);
    put_text(&good.name, out);
    put_texts(&good.texts, out);
    out.push(good.kind as u8);
    put_option(good.price.as_ref(), out, put_amount);
    put_amount(&good.min_amount, out);
    put_amount(&good.max_amount, out);
    put_list(&good.suggested, out, put_amount);
    put_u32(good.tax_basis_points, out);
    put_u32(good.max_quantity, out);
    out.push(u8::from(good.online));
    put_option_u32(good.valid_months, out);
}

fn read_good(reader: &mut Reader<'_>) -> Result<GoodDefinition, CatalogueDecodeError> {
    Ok(GoodDefinition {
        slug: reader.text()?,
        name: reader.text()?,
        texts: read_texts(reader)?,
        kind: {
            let number = reader.u8("kind")?;
            GoodKind::from_number(number).ok_or_else(|| reader.invalid("kind"))?
        },
        price: reader.option(read_amount)?,
        min_amount: read_amount(reader)?,
        max_amount: read_amount(reader)?,
        suggested: reader.list(read_amount)?,
        tax_basis_points: reader.u32("number")?,
        max_quantity: reader.u32("number")?,
        online: reader.flag()?,
        valid_months: reader.option_u32()?,
        stock: None,
        dates: Default::default(),
        pass: None,
    })
}

fn put_seller(seller: &Seller, out: &mut Vec<u8>) {
    put_text(&seller.name, out);
    put_text(&seller.address, out);
    put_text(&seller.tax_id, out);
    put_option_text(seller.register.as_ref(), out);
    put_option_text(seller.email.as_ref(), out);
    put_option_text(seller.footer.as_ref(), out);
    put_text(&seller.series, out);
    put_option_text(seller.tax_note.as_ref(), out);
    out.push(u8::from(seller.certified_till));
    put_list(&seller.accounts, out, |(purpose, account), out| {
        put_text(purpose, out);
        put_text(account, out);
    });
}

fn read_seller(reader: &mut Reader<'_>) -> Result<Seller, CatalogueDecodeError> {
    Ok(Seller {
        name: reader.text()?,
        address: reader.text()?,
        tax_id: reader.text()?,
        register: reader.option(Reader::text)?,
        email: reader.option(Reader::text)?,
        footer: reader.option(Reader::text)?,
        series: reader.text()?,
        tax_note: reader.option(Reader::text)?,
        certified_till: reader.flag()?,
        accounts: reader.list(|reader| Ok((reader.text()?, reader.text()?)))?,
        billing: Billing::default(),
    })
}

pub(super) fn put_billing(billing: &Billing, out: &mut Vec<u8>) {
    for text in [
        &billing.postcode,
        &billing.city,
        &billing.country,
        &billing.phone,
        &billing.iban,
    ] {
        put_option_text(text.as_ref(), out);
    }
    put_option_u32(billing.payment_days, out);
    put_option(billing.tax_rounding.as_ref(), out, |way, out| out.push(*way as u8));
}

pub(super) fn read_billing(reader: &mut Reader<'_>) -> Result<Billing, CatalogueDecodeError> {
    Ok(Billing {
        postcode: reader.option(Reader::text)?,
        city: reader.option(Reader::text)?,
        country: reader.option(Reader::text)?,
        phone: reader.option(Reader::text)?,
        iban: reader.option(Reader::text)?,
        payment_days: reader.option_u32()?,
        tax_rounding: reader.option(|reader| {
            let known = TaxRounding::ALL.get(usize::from(reader.u8("tax rounding")?));
            known.copied().ok_or_else(|| reader.invalid("tax rounding"))
        })?,
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::tests::{encoded, hex, plain_venue};
    use super::super::{PLAIN_VERSION, SALES_VERSION, decode_venue};
    use super::*;

    fn pricing() -> Pricing {
        Pricing {
            tax_basis_points: Some(1),
            rules: vec![PriceRule {
                name: Some("E".into()),
                days: 2,
                from_minute: 3,
                to_minute: 4,
                first_day: Some(ServiceDay(5)),
                last_day: Some(ServiceDay(6)),
                min_days_ahead: Some(7),
                max_days_ahead: Some(8),
                min_sold_basis_points: Some(9),
                ..PriceRule::always(-2)
            }],
            limits: vec![PriceLimits {
                unit: "a".into(),
                min_price: Some(10),
                max_price: Some(11),
            }],
        }
    }

    fn good() -> GoodDefinition {
        GoodDefinition {
            name: "G".into(),
            min_amount: 2,
            max_amount: 3,
            suggested: vec![4],
            tax_basis_points: 5,
            max_quantity: 6,
            valid_months: Some(7),
            ..GoodDefinition::fixed("g", GoodKind::GiftCard, 1)
        }
    }

    fn seller() -> Seller {
        Seller {
            name: "A".into(),
            address: "B".into(),
            tax_id: "C".into(),
            register: Some("D".into()),
            email: Some("E".into()),
            footer: Some("F".into()),
            series: "G".into(),
            tax_note: Some("H".into()),
            certified_till: true,
            accounts: vec![("I".into(), "J".into())],
            billing: Billing::default(),
        }
    }

    fn with_everything() -> VenueDefinition {
        let mut venue = plain_venue();
        venue.products[0].pricing = pricing();
        venue.goods = vec![good()];
        venue.seller = Some(seller());
        venue
    }

    #[test]
    fn the_encoding_of_version_8_does_not_change() {
        let appended = [
            "0101000000",                                         // tax rate
            "010000000101000000450000000000000000",               // one rule: name, texts
            "020300040001050000000106000000",                     // weekdays, times, dates
            "010700000001080000000109000000feffffff",             // days ahead, share sold, change
            "010000000100000061",                                 // one limit: unit
            "010a00000000000000010b00000000000000",               // floor, ceiling
            "0100000001000000670100000047000000000000000002",     // one good: id, name, texts, kind
            "01010000000000000002000000000000000300000000000000", // price, smallest and largest amount
            "010000000400000000000000",                           // suggested amounts
            "0500000006000000010107000000",                       // tax rate, quantity, online, months
            "01010000004101000000420100000043",                   // seller: name, address, tax number
            "010100000044010100000045010100000046",               // register, mail address, footer
            "010000004701010000004801",                           // series, tax note, certified till
            "010000000100000049010000004a",                       // one account
        ];
        let venue = with_everything();
        let bytes = encoded(&venue);
        assert_eq!(bytes[0], 8);
        assert!(hex(&bytes).ends_with(&appended.concat()), "{}", hex(&bytes));
        assert_eq!(decode_venue(&bytes), Ok((venue, bytes.len())));
    }

    #[test]
    fn each_setting_alone_needs_version_8() {
        assert_eq!(encoded(&plain_venue())[0], PLAIN_VERSION);
        let changes: [fn(&mut VenueDefinition); 5] = [
            |venue| venue.products[0].pricing.tax_basis_points = Some(0),
            |venue| venue.products[0].pricing.rules = pricing().rules,
            |venue| venue.products[0].pricing.limits = pricing().limits,
            |venue| venue.goods = vec![good()],
            |venue| venue.seller = Some(Seller::default()),
        ];
        for change in changes {
            let mut venue = plain_venue();
            change(&mut venue);
            let bytes = encoded(&venue);
            assert_eq!(bytes[0], SALES_VERSION);
            assert_eq!(decode_venue(&bytes), Ok((venue, bytes.len())));
        }
    }

    #[test]
    fn the_encoding_of_version_9_does_not_change() {
        let (mut venue, text) = (with_everything(), |text: &str| Some(text.to_owned()));
        let before = encoded(&venue);
        let billing = Billing {
            postcode: text("A"),
            city: text("B"),
            country: text("C"),
            phone: text("D"),
            iban: text("E"),
            payment_days: Some(2),
            tax_rounding: Some(TaxRounding::Rate),
        };
        venue.seller = Some(Seller { billing, ..seller() });
        let bytes = encoded(&venue);
        let appended = "01010000004101010000004201010000004301010000004401010000004501020000000101";
        assert_eq!(hex(&bytes), format!("09{}{appended}", hex(&before[1..])));
        assert_eq!(decode_venue(&bytes), Ok((venue, bytes.len())));
    }

    #[test]
    fn each_fine_rate_alone_needs_version_9() {
        const FINE: u32 = crate::catalogue::tax_rate::from_millionths(88_750);
        let changes: [fn(&mut VenueDefinition); 3] = [
            |venue| venue.tax_basis_points = FINE,
            |venue| venue.products[0].pricing.tax_basis_points = Some(FINE),
            |venue| {
                venue.goods = vec![GoodDefinition {
                    tax_basis_points: FINE,
                    ..good()
                }]
            },
        ];
        for change in changes {
            let mut venue = plain_venue();
            change(&mut venue);
            let bytes = encoded(&venue);
            assert_eq!(bytes[0], 9);
            assert_eq!(decode_venue(&bytes), Ok((venue, bytes.len())));
        }
    }

    proptest! {
        #[test]
        fn damaged_settings_are_refused_or_canonical(at: prop::sample::Index, xor in 1..=255_u8) {
            let mut bytes = encoded(&with_everything());
            let at = at.index(bytes.len());
            prop_assert!(decode_venue(&bytes[..at]).is_err());
            bytes[at] ^= xor;
            if let Ok((other, length)) = decode_venue(&bytes) {
                prop_assert_eq!(encoded(&other), &bytes[..length]);
            }
        }
    }
}
