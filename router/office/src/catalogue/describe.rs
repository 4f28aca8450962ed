//! Writes definitions as a catalogue file has them: the inverse of validation. Validating the result gives the same
//! definition, except for the bundles and the network's name, which a file has outside of its venues.
//!
//! Every struct is taken apart completely, so that a new field of a definition does not compile until it is written
//! here.

mod rules;

use rotunda_booking::catalogue::{
    Artwork, BasisPoints, Billing, BundleDefinition, BundleUnitDefinition, Checkout, Dates, EVERY_DAY, Form,
    GoodDefinition, GoodKind, Links, Offer, Opening, PriceRule, Pricing, ProductDefinition, ProductKind,
    RatioDescription, Schedule, Seller, Starts, Stock, Storefront, Terms, Texts, Theme, Translation, UnitDefinition,
    UnitRules, VenueDefinition, clock_time, weekday_names,
};
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_sales::catalogue::rules::ReleaseBatch;
use serde_json::{Map, Value, json};

/// One element of a file's `venues`.
pub(super) fn venue(definition: &VenueDefinition) -> Result<Value, Problem> {
    let VenueDefinition {
        slug,
        name,
        language,
        texts,
        city,
        time_zone,
        currency,
        currency_digits: _,
        tax_basis_points,
        building_capacity,
        exits_scanned,
        void_minutes,
        checkout,
        storefront,
        opening,
        special_days,
        closed,
        closed_dates,
        products,
        goods,
        seller,
        terms: Terms { refund, change },
    } = definition;
    let Checkout {
        payment_required,
        minutes,
        bundles: _,
    } = checkout;
    let Storefront {
        network_name: _,
        address,
        theme,
        links: Links {
            terms,
            privacy,
            imprint,
        },
        embed_origins,
        cities,
    } = storefront;
    let clock = VenueClock::of(definition).ok_or_else(|| unknown_zone(slug))?;
    let mut translations = translations(texts);
    for (language, city) in cities {
        translations[language]["city"] = json!(city);
    }
    let mut venue = present(json!({
        "id": slug,
        "name": name,
        "language": unless_empty(language),
        "description": unless_empty(&texts.description),
        "translations": translations,
        "city": city,
        "time_zone": time_zone,
        "currency": currency,
        "tax_basis_points": rate(*tax_basis_points),
        "building_capacity": building_capacity,
        "exits_scanned": exits_scanned,
        "void_minutes": void_minutes,
        "payment": if *payment_required { "required" } else { "optional" },
        "checkout_minutes": minutes,
        "address": address,
        "theme": theme.as_ref().map(self::theme),
        "links": present(json!({ "terms": terms, "privacy": privacy, "imprint": imprint })),
        "seller": seller.as_ref().map(self::seller),
        "refund": refund.as_deref().map(rules::terms),
        "change": change.as_deref().map(rules::terms),
        "special_days": special_days.iter().map(hours).collect::<Value>(),
    }));
    // These lists are written even if they are empty: a file needs some of them, and an edit adds to the others.
    venue["embed_origins"] = json!(embed_origins);
    venue["opening"] = opening.iter().map(hours).collect();
    venue["closed"] = closed
        .iter()
        .map(ToString::to_string)
        .chain(closed_dates.texts())
        .collect();
    venue["products"] = products.iter().map(|one| product(one, &clock)).collect();
    venue["goods"] = goods.iter().map(good).collect();
    Ok(venue)
}

fn hours(opening: &Opening) -> Value {
    let Opening {
        days,
        from_minute,
        to_minute,
        dates,
    } = opening;
    let (from, to) = (clock_time(*from_minute), clock_time(*to_minute));
    present(json!({ "days": unless_implied(*days, dates), "dates": dates.texts(), "from": from, "to": to }))
}

fn start_times(Starts { days, dates, at }: &Starts) -> Value {
    let at: Value = at.iter().copied().map(clock_time).collect();
    present(json!({ "days": unless_implied(*days, dates), "dates": dates.texts(), "at": at }))
}

/// The weekdays of an entry, which are the whole week by default if it has dates.
fn unless_implied(days: u8, dates: &Dates) -> Option<Vec<&'static str>> {
    (days != EVERY_DAY || dates.0.is_empty()).then(|| weekday_names(days))
}

fn product(product: &ProductDefinition, clock: &VenueClock<'_>) -> Value {
    let ProductDefinition {
        slug,
        name,
        texts,
        kind,
        slot_minutes,
        visit_minutes,
        capacity,
        last_entry_before_close_minutes,
        on_sale,
        book_ahead_days,
        hold_minutes,
        min_units_per_booking,
        max_units_per_booking,
        min_to_run,
        cutoff_minutes,
        guides,
        re_entry,
        early_entry_minutes,
        units,
        pricing,
        schedule,
        offer,
        fees,
        terms: Terms { refund, change },
        form: Form { names, questions },
        doors,
    } = product;
    let Offer {
        channels,
        keep,
        min_notice_hours,
        is_private,
        written_book_ahead_days,
        release,
    } = offer;
    let Schedule {
        dates,
        opening,
        starts,
        late_entry_minutes,
        entry_closes_minutes_before,
        closed,
    } = schedule;
    let Pricing {
        tax_basis_points,
        rules,
        limits: _,
    } = pricing;
    let has_slots = *kind != ProductKind::Day;
    let on_sale = on_sale.map(|at| {
        let mut text = at.to_rfc3339(clock.offset_minutes(at).unwrap_or(0));
        text.truncate(text.len().saturating_sub("+00:00".len()));
        text.strip_suffix(":00").unwrap_or(&text).to_owned()
    });
    let of_sale = json!({
        "closed": closed.texts(),
        "min_notice_hours": (*min_notice_hours > 0).then_some(min_notice_hours),
        "release": release.iter().map(ReleaseBatch::from).collect::<Vec<_>>(),
        "channels": channels.names(),
        "keep": keep.iter().map(|(channel, places)| (channel.as_str(), *places)).collect::<Value>(),
        "fees": fees.iter().map(rules::fee).collect::<Value>(),
        "refund": refund.as_deref().map(rules::terms),
        "change": change.as_deref().map(rules::terms),
        "names": names.map(|names| names.as_str()),
        "questions": questions.iter().map(rules::question).collect::<Value>(),
        "doors": doors.iter().map(rules::door).collect::<Value>(),
    });
    let product = json!({
        "id": slug,
        "name": name,
        "description": unless_empty(&texts.description),
        "translations": translations(texts),
        "kind": kind.as_str(),
        "slot_minutes": has_slots.then_some(slot_minutes),
        "visit_minutes": has_slots.then_some(visit_minutes),
        "capacity_per_slot": has_slots.then_some(capacity),
        "capacity_per_day": (!has_slots).then_some(capacity),
        "last_entry_before_close_minutes": last_entry_before_close_minutes,
        "on_sale": on_sale,
        "book_ahead_days": written_book_ahead_days.unwrap_or(*book_ahead_days),
        "hold_minutes": hold_minutes,
        "min_units_per_booking": min_units_per_booking,
        "max_units_per_booking": max_units_per_booking,
        "min_to_run": min_to_run,
        "cutoff_minutes": min_to_run.map(|_| cutoff_minutes),
        "guides": guides,
        "re_entry": re_entry,
        "early_entry_minutes": early_entry_minutes,
        "late_entry_minutes": (*late_entry_minutes > 0).then_some(late_entry_minutes),
        "entry_closes_minutes_before": entry_closes_minutes_before,
        "private": is_private.then_some(true),
        "dates": dates.texts(),
        "opening": opening.iter().map(hours).collect::<Value>(),
        "starts": starts.iter().map(start_times).collect::<Value>(),
        "tax_basis_points": tax_basis_points.map(rate),
        "price_rules": rules.iter().map(price_rule).collect::<Value>(),
        "units": units.iter().map(|one| unit(one, pricing)).collect::<Value>(),
    });
    joined(product, of_sale)
}

fn unit(unit: &UnitDefinition, pricing: &Pricing) -> Value {
    let UnitDefinition {
        slug,
        name,
        texts,
        kind,
        price,
        pax,
        min_age,
        max_age,
        accompanied_by,
        max_quantity,
        requires,
        id_required,
        rules,
    } = unit;
    let UnitRules {
        channels,
        max_pax,
        max_per,
        suggested_price,
    } = rules;
    let limits = pricing.limits_of(slug);
    present(json!({
        "id": slug,
        "name": name,
        "description": unless_empty(&texts.description),
        "translations": translations(texts),
        "type": kind,
        "price": price,
        "min_price": limits.and_then(|limits| limits.min_price),
        "max_price": limits.and_then(|limits| limits.max_price),
        "pax": (*pax != 1).then_some(pax),
        "min_age": min_age,
        "max_age": max_age,
        "accompanied_by": accompanied_by,
        "max_quantity": max_quantity,
        "requires": requires,
        "id_required": id_required.then_some(true),
        "channels": channels.names(),
        "max_pax": max_pax,
        "max_per": max_per.iter().map(|(id, ratio)| (id, RatioDescription::from(*ratio).0)).collect::<Value>(),
        "suggested_price": suggested_price,
    }))
}

fn price_rule(rule: &PriceRule) -> Value {
    let PriceRule {
        name,
        texts,
        days,
        from_minute,
        to_minute,
        first_day,
        last_day,
        min_days_ahead,
        max_days_ahead,
        min_sold_basis_points,
        dates,
        units,
        basis_points,
        prices,
        channels,
        min_quantity,
    } = rule;
    let always = PriceRule::always(0);
    present(json!({
        "name": name,
        "translations": translations(texts),
        "days": (*days != EVERY_DAY).then(|| weekday_names(*days)),
        "from": (*from_minute != always.from_minute).then(|| clock_time(*from_minute)),
        "to": (*to_minute != always.to_minute).then(|| clock_time(*to_minute)),
        "first_day": first_day.map(|day| day.to_string()),
        "last_day": last_day.map(|day| day.to_string()),
        "min_days_ahead": min_days_ahead,
        "max_days_ahead": max_days_ahead,
        "min_sold_basis_points": min_sold_basis_points,
        "dates": dates.texts(),
        "channels": channels.names(),
        "min_quantity": min_quantity,
        "units": units,
        "basis_points": prices.is_empty().then_some(basis_points),
        "prices": prices.iter().cloned().collect::<Value>(),
    }))
}

fn good(good: &GoodDefinition) -> Value {
    let GoodDefinition {
        slug,
        name,
        texts,
        kind,
        price,
        min_amount,
        max_amount,
        suggested,
        tax_basis_points,
        max_quantity,
        online,
        valid_months,
        stock,
        dates,
        pass,
    } = good;
    let (stock, stock_per_day) = Stock::fields(*stock);
    let good = json!({
        "id": slug,
        "name": name,
        "description": unless_empty(&texts.description),
        "translations": translations(texts),
        "kind": kind.as_str(),
        "price": price,
        "min_amount": price.is_none().then_some(min_amount),
        "max_amount": price.is_none().then_some(max_amount),
        "suggested": suggested,
        "tax_basis_points": (*kind != GoodKind::GiftCard).then(|| rate(*tax_basis_points)),
        "max_quantity": max_quantity,
        "online": online,
        "valid_months": valid_months,
        "stock": stock,
        "stock_per_day": stock_per_day,
        "dates": dates.texts(),
    });
    joined(good, pass.as_ref().map(rules::pass).unwrap_or_default())
}

fn seller(seller: &Seller) -> Value {
    let Seller {
        name,
        address,
        tax_id,
        register,
        email,
        footer,
        series,
        tax_note,
        certified_till,
        accounts,
        billing,
    } = seller;
    let Billing {
        postcode,
        city,
        country,
        phone,
        iban,
        payment_days,
        tax_rounding,
    } = billing;
    present(json!({
        "name": name,
        "address": address,
        "tax_id": tax_id,
        "register": register,
        "email": email,
        "footer": footer,
        "series": series,
        "tax_note": tax_note,
        "certified_till": certified_till,
        "accounts": accounts.iter().cloned().collect::<Value>(),
        "postcode": postcode,
        "city": city,
        "country": country,
        "phone": phone,
        "iban": iban,
        "payment_days": payment_days,
        "tax_rounding": tax_rounding.map(|rounding| rounding.as_str()),
    }))
}

fn rate(stored: u32) -> Value {
    BasisPoints::exact(stored).map_or(stored.into(), Value::from)
}

fn theme(theme: &Theme) -> Value {
    let Theme {
        colour,
        dark_colour,
        artwork,
    } = theme;
    let (field, artwork) = match artwork {
        Artwork::Pattern(name) => ("pattern", name),
        Artwork::Picture(url) => ("picture", url),
    };
    // Left out if it is derived, so that it follows a new `colour`.
    let dark_colour = (*dark_colour != colour.for_dark_mode()).then(|| dark_colour.to_string());
    present(json!({ "colour": colour.to_string(), "dark_colour": dark_colour, field: artwork }))
}

/// One element of a file's `bundles`. The language of its name is that of the network.
pub(super) fn bundle(bundle: &BundleDefinition) -> Value {
    let BundleDefinition {
        slug,
        name,
        language: _,
        texts,
        legs,
        currency,
        units,
        within_days,
        dates,
    } = bundle;
    let unit = |BundleUnitDefinition {
                    slug,
                    price,
                    units,
                    shares: _,
                }: &BundleUnitDefinition| {
        let venues = legs
            .iter()
            .map(|(venue, product)| match bundle.has_several_legs_at(venue) {
                true => format!("{venue}/{product}"),
                false => venue.clone(),
            });
        json!({ "id": slug, "price": price, "legs": venues.zip(units.iter().cloned()).collect::<Value>() })
    };
    let leg = |(venue, product): &(String, String)| json!({ "venue": venue, "product": product });
    present(json!({
        "id": slug,
        "name": name,
        "translations": translations(texts),
        "legs": legs.iter().map(leg).collect::<Value>(),
        "currency": currency,
        "within_days": within_days,
        "dates": dates.texts(),
        "units": units.iter().map(unit).collect::<Value>(),
    }))
}

fn translations(texts: &Texts) -> Value {
    let translation = |Translation {
                           language,
                           name,
                           description,
                       }: &Translation| {
        (
            language.clone(),
            present(json!({ "name": name, "description": description })),
        )
    };
    Value::Object(texts.translations.iter().map(translation).collect::<Map<_, _>>())
}

fn unless_empty(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
}

/// The [`present`] fields of two objects.
fn joined(mut object: Value, more: Value) -> Value {
    if let (Value::Object(fields), Value::Object(more)) = (&mut object, more) {
        fields.extend(more);
    }
    present(object)
}

/// Removes the fields of an object that are null, or an empty list or object.
pub(super) fn present(mut object: Value) -> Value {
    if let Value::Object(fields) = &mut object {
        fields.retain(|_, value| match value {
            Value::Null => false,
            Value::Array(elements) => !elements.is_empty(),
            Value::Object(fields) => !fields.is_empty(),
            _ => true,
        });
    }
    object
}
