//! What a form sells: one product of a museum, or a bundle of several. Pages call a bundle a pass.

use jiff::Timestamp;
use jiff::civil::Date;
use maud::{Markup, html};
use rotunda_languages::{Currency, Language, t};

use super::layout::catalogue_text;
use super::opening;
use super::visit::{Fields, Visit};
use super::window::Window;
use crate::api::Failure;
use crate::model::{BundleUnit, Good, GoodKind, Product, Unit, Venue, WEB};

/// A product at its museum.
pub(super) struct Stop {
    pub(super) venue: Venue,
    pub(super) product: Product,
}

impl Stop {
    pub(super) fn today(&self, visit: &Visit<'_>) -> Date {
        opening::service_day(&self.venue, self.venue.local(visit.now).datetime())
    }

    pub(super) async fn load(visit: &Visit<'_>, venue: &str, product: &str) -> Result<Self, Failure> {
        let venue = visit.venue(venue).await?;
        let products = visit.products(&venue.id).await?;
        let product = products.into_iter().find(|known| known.id == product);
        let product = product.ok_or(Failure::NotFound)?;
        Ok(Self { venue, product })
    }
}

pub(super) struct Offer {
    /// Id and name of the pass.
    pub(super) pass: Option<(String, String)>,
    /// At least one.
    pub(super) stops: Vec<Stop>,
    /// The days that the bundle allows.
    pub(super) window: Window,
    /// The units that are sold online.
    pub(super) units: Vec<Unit>,
    /// The items and donations of the first museum that can be bought with the tickets.
    pub(super) goods: Vec<Good>,
}

impl Offer {
    /// The offer that the path or the fields `bundle`, or `venue` and `product`, name.
    pub(super) async fn load(visit: &Visit<'_>) -> Result<Self, Failure> {
        let named = |name| match visit.route.parameter(name) {
            "" => visit.field(name).unwrap_or_default(),
            value => value,
        };
        let mut offer = match named("bundle") {
            "" => Self::of_product(visit, named("venue"), named("product")).await?,
            bundle => Self::of_pass(visit, bundle).await?,
        };
        offer.goods = visit.goods(&offer.home().id).await?;
        offer
            .goods
            .retain(|good| good.online && matches!(good.kind, GoodKind::Item | GoodKind::Donation));
        Ok(offer)
    }

    /// The offer of a product, without goods.
    pub(super) async fn of_product(visit: &Visit<'_>, venue: &str, product: &str) -> Result<Self, Failure> {
        let stop = Stop::load(visit, venue, product).await?;
        Ok(Self {
            pass: None,
            window: Window::default(),
            units: stop.product.units_in(WEB).cloned().collect(),
            stops: vec![stop],
            goods: Vec::new(),
        })
    }

    async fn of_pass(visit: &Visit<'_>, id: &str) -> Result<Self, Failure> {
        let bundles = visit.bundles().await?;
        let bundle = bundles.into_iter().find(|bundle| bundle.id == id);
        let bundle = bundle.ok_or(Failure::NotFound)?;
        let mut stops = Vec::new();
        for leg in &bundle.venues {
            stops.push(Stop::load(visit, &leg.venue, &leg.product).await?);
        }
        // A unit of a pass is described by its unit at the first museum.
        let first = &stops.first().ok_or(Failure::NotFound)?.product;
        let is_online = |unit: &&BundleUnit| {
            let mut legs = stops.iter().zip(&unit.legs);
            legs.all(|(stop, id)| stop.product.units_in(WEB).any(|own| own.id == *id))
        };
        let units = bundle.units.iter().filter(is_online).filter_map(|unit| {
            let own = first.units.iter().find(|own| unit.legs.first() == Some(&own.id))?;
            let companions = bundle.units.iter().filter(|other| {
                let at_first = other.legs.first();
                at_first.is_some_and(|id| own.accompanied_by.contains(id))
            });
            let allowance = |other: &BundleUnit| Some((other.id.clone(), *own.max_per.get(other.legs.first()?)?));
            let mut legs = stops.iter().zip(&unit.legs);
            let sizes = legs.try_fold((0, u32::MAX), |(min, max), (stop, id)| {
                let own = stop.product.units.iter().find(|own| own.id == *id)?;
                Some((own.pax.max(min), own.max_pax?.min(max)))
            });
            // Without a size that all products allow, each has its usual one.
            let sizes = sizes.filter(|(min, max)| min <= max);
            // An order of a pass cannot carry a claim.
            own.requires.is_none().then(|| Unit {
                id: unit.id.clone(),
                price: unit.price,
                suggested_price: None,
                pax: sizes.map_or(own.pax, |(min, _)| min),
                max_pax: sizes.map(|(_, max)| max),
                max_per: bundle.units.iter().filter_map(allowance).collect(),
                accompanied_by: companions.map(|other| other.id.clone()).collect(),
                ..own.clone()
            })
        });
        Ok(Self {
            units: units.collect(),
            window: Window::of(&bundle, stops[0].today(visit), []),
            pass: Some((bundle.id, bundle.name)),
            stops,
            goods: Vec::new(),
        })
    }

    /// The first museum. It gives the pages their looks, and the order its time to pay.
    pub(super) fn home(&self) -> &Venue {
        &self.stops[0].venue
    }

    pub(super) fn currency(&self) -> Currency<'_> {
        self.home().currency()
    }

    pub(super) fn name(&self) -> &str {
        self.pass.as_ref().map_or(&self.stops[0].product.name, |(_, name)| name)
    }

    pub(super) fn heading(&self, language: &Language) -> Markup {
        let tag = self.stops[0]
            .product
            .language
            .as_deref()
            .filter(|_| self.pass.is_none());
        catalogue_text(language, self.name(), tag)
    }

    /// Whether the bundle has another product at the museum of this stop.
    pub(super) fn shares_museum(&self, index: usize) -> bool {
        let venue = &self.stops[index].venue.id;
        self.stops.iter().filter(|stop| stop.venue.id == *venue).count() > 1
    }

    /// The name that tells a stop from the others: its museum's, or else its product's.
    pub(super) fn stop_heading(&self, language: &Language, index: usize) -> Markup {
        let Stop { venue, product } = &self.stops[index];
        let museum = catalogue_text(language, &venue.name, venue.language.as_deref());
        if !self.shares_museum(index) {
            return museum;
        }
        html! {
            @if self.stops.iter().any(|stop| stop.venue.id != venue.id) { (museum) (t!(language, "list-separator")) }
            (catalogue_text(language, &product.name, product.language.as_deref()))
        }
    }

    /// The smallest and the largest number of tickets in one order.
    pub(super) fn limits(&self) -> (u32, u32) {
        let products = || self.stops.iter().map(|stop| &stop.product);
        let min = products().map(|product| product.min_units_per_booking).max();
        let max = products().map(|product| product.max_units_per_booking).min();
        (min.unwrap_or(1).max(1), max.unwrap_or(1))
    }

    /// The fields that name this offer in a form.
    pub(super) fn fields(&self) -> Fields {
        let field = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        match &self.pass {
            Some((id, _)) => vec![field("bundle", id)],
            None => vec![
                field("venue", &self.home().id),
                field("product", &self.stops[0].product.id),
            ],
        }
    }

    /// The path of this offer's form.
    pub(super) fn path(&self, visit: &Visit<'_>) -> String {
        match &self.pass {
            Some((id, _)) => format!("/pass/{}/{id}", visit.language.tag),
            None => format!("{}/{}", visit.museum_address(&self.home().id), self.stops[0].product.id),
        }
    }
}

/// When the sale of a product begins, if that is after `now`.
pub(super) fn sale_begins(product: &Product, now: Timestamp) -> Option<Timestamp> {
    product.on_sale.map(|at| at.0).filter(|at| *at > now)
}
