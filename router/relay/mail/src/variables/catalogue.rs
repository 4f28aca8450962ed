//! Names from the catalogue and amounts of money, in the buyer's language.

use rotunda_booking::catalogue::{DoorValidity, Texts, Translation, VenueDefinition};
use rotunda_booking::goods::GoodView;
use rotunda_booking::outcome::LineView;
use rotunda_languages::{Currency, LANGUAGES, Language, UnitNaming, calendar, t};

use crate::visits::{Visit, local_start};

/// Writes for one buyer.
pub(crate) struct Writer<'a> {
    pub(crate) language: &'static Language,
    /// The museum that sends the mail.
    pub(super) venue: &'a VenueDefinition,
    /// The buyer's tag if it is a variety of `language`, such as `pt-BR`; otherwise the tag of `language`.
    tag: &'a str,
}

impl<'a> Writer<'a> {
    /// A buyer whose language is unknown gets the museum's. English replaces a language without texts.
    pub(crate) fn new(tag: &'a str, venue: &'a VenueDefinition) -> Self {
        let tag = if tag.is_empty() { &venue.language } else { tag };
        let (language, tag) = Language::of(tag).map_or((&LANGUAGES[0], LANGUAGES[0].tag), |language| (language, tag));
        Self { language, venue, tag }
    }

    /// The translation to use; `None` for the catalogue's own text. As in the HTTP API, the same tag is best, then the
    /// language without a region, then the language of another region.
    fn translation<'t>(&self, venue: &VenueDefinition, texts: &'t Texts) -> Option<&'t Translation> {
        let rank = |tag: &str| {
            let is_same_language = tag.split('-').next() == Some(self.language.tag);
            is_same_language.then(|| (!tag.eq_ignore_ascii_case(self.tag), tag != self.language.tag))
        };
        let translations = texts
            .translations
            .iter()
            .map(|translation| (&translation.language, Some(translation)));
        let offered = std::iter::once((&venue.language, None)).chain(translations);
        let ranked = offered.filter_map(|(tag, translation)| Some((rank(tag)?, translation)));
        ranked.min_by_key(|(rank, _)| *rank)?.1
    }

    fn translated<'t>(&self, venue: &VenueDefinition, texts: &'t Texts) -> Option<&'t str> {
        self.translation(venue, texts)?.name.as_deref()
    }

    pub(crate) fn museum<'t>(&self, venue: &'t VenueDefinition) -> &'t str {
        self.translated(venue, &venue.texts).unwrap_or(&venue.name)
    }

    pub(crate) fn city<'t>(&self, venue: &'t VenueDefinition) -> &'t str {
        let tag = self
            .translation(venue, &venue.texts)
            .map(|translation| &translation.language);
        let translated = venue.storefront.cities.iter().find(|(known, _)| Some(known) == tag);
        translated.map_or(&venue.city, |(_, city)| city)
    }

    /// The address on one line.
    pub(super) fn address(&self, venue: &VenueDefinition) -> Option<String> {
        venue.storefront.address.as_deref().map(calendar::one_line)
    }

    pub(crate) fn product<'t>(&self, visit: &Visit<'t>) -> &'t str {
        self.product_of(visit.venue, &visit.slot.product)
    }

    /// A product that is not in the catalogue any more has only its id.
    pub(super) fn product_of<'t>(&self, venue: &'t VenueDefinition, id: &'t str) -> &'t str {
        let known = venue.products.iter().find(|product| product.slug == id);
        known.map_or(id, |product| {
            self.translated(venue, &product.texts).unwrap_or(&product.name)
        })
    }

    /// `Grounds: all day` and `Palaces: 11:15`, then when entry closes.
    pub(super) fn doors(&self, visit: &Visit<'_>) -> Vec<String> {
        let doors = visit.product.iter().flat_map(|product| &product.doors).map(|door| {
            let is_timed = door.valid == DoorValidity::Slot && !visit.is_day_pass();
            let name = self.translated(visit.venue, &door.texts).unwrap_or(&door.name);
            self.language
                .door(name, is_timed.then(|| local_start(visit.slot).time()))
        });
        let closes = visit
            .product
            .and_then(|product| product.schedule.entry_closes_minutes_before);
        doors
            .chain(closes.map(|minutes| self.language.entry_closes(minutes)))
            .collect()
    }

    fn naming<'t>(&self, visit: &Visit<'t>, id: &'t str) -> UnitNaming<'t> {
        let all = visit.product.map_or(&[][..], |product| &product.units);
        let unit = all.iter().find(|unit| unit.slug == id);
        let kind = unit.map_or("", |unit| &unit.kind);
        UnitNaming {
            id,
            kind,
            name: unit.and_then(|unit| self.translated(visit.venue, &unit.texts).or(unit.name.as_deref())),
            is_only_of_its_kind: all.iter().filter(|other| other.kind == kind).count() == 1,
        }
    }

    /// `Adult`.
    pub(super) fn unit(&self, visit: &Visit<'_>, id: &str) -> String {
        self.language.unit_name(self.naming(visit, id)).0
    }

    /// `2 adults`.
    pub(super) fn counted(&self, visit: &Visit<'_>, line: &LineView) -> String {
        let tickets = self.language.unit_counter(self.naming(visit, &line.unit))(line.quantity).into_owned();
        self.language.with_people(tickets, line.quantity, line.choice.pax)
    }

    /// The name of a good or fee of `venue`. One that is not in the catalogue any more has the name of its sale.
    pub(super) fn good<'t>(&self, venue: &'t VenueDefinition, good: &'t GoodView) -> &'t str {
        if good.is_fee() {
            // Several products may have different fees with one id.
            let mut fees = venue.products.iter().flat_map(|product| &product.fees);
            let known = fees.find(|fee| fee.slug == good.good && fee.name == good.name);
            return known
                .and_then(|fee| self.translated(venue, &fee.texts))
                .unwrap_or(&good.name);
        }
        let known = venue.good(&good.good);
        known.map_or(&good.name, |known| {
            self.translated(venue, &known.texts).unwrap_or(&known.name)
        })
    }

    /// `Catalogue`, or `2 × Catalogue`.
    pub(super) fn counted_good(&self, venue: &VenueDefinition, good: &GoodView) -> String {
        let own = self.language.fee_name(&good.good);
        let name = self.language.isolate(own.as_deref().unwrap_or(self.good(venue, good)));
        match good.quantity {
            1 => name,
            count => t!(self.language, "named-count", count = count, name = name).into_owned(),
        }
    }

    /// All legs of an order have the same currency.
    pub(super) fn currency(&self) -> Currency<'_> {
        Currency {
            code: &self.venue.currency,
            digits: self.venue.currency_digits,
        }
    }

    /// `€28.00`, or `free`.
    pub(super) fn money(&self, amount: i64) -> String {
        let currency = self.currency();
        match amount {
            0 => self.language.price(0, currency),
            _ => self.language.money(amount, currency),
        }
    }
}
