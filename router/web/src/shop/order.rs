//! The page of an order, which has one address from the hold to the tickets, and what all pages of an order share.
//!
//! The id in the address is the right to the order: visitors have no cookie.

mod answers;
pub(super) mod bill;
pub(super) mod calendar_file;
pub(super) mod cancel;
pub(super) mod change;
pub(super) mod codes;
mod ended;
mod goods;
pub(super) mod held;
pub(super) mod invoices;
pub(super) mod lookup;
mod passes;
pub(super) mod pay;
mod terms;
mod tickets;

use http::Method;
use maud::{Markup, html};
use rotunda_languages::{Currency, Language, t};
use serde::de::DeserializeOwned;
use serde_json::json;

use super::layout::{Frame, catalogue_text, notice};
use super::selection::{field_name, unit_field};
use super::visit::{Fields, Visit, checked, with_query};
use super::{Outcome, choices, extras, people};
use crate::api::Failure;
use crate::model::{Bundle, Good, Item, Moment, Order, OrderStatus, Product, Unit, Venue};
use crate::response::Response;

/// The texts that the field `note` of an order's address may name. A form that was refused leads there.
const NOTES: &[&str] = &[
    "note-amount-not-taken",
    "note-amount-too-small",
    "note-answers-required",
    "note-cancel-refused",
    "note-card-blocked",
    "note-changed",
    "note-no-more-time",
    "note-no-provider",
    "note-partly-cancelled",
    "note-payment-refused",
    "note-refund-changed",
    "note-too-late",
    "note-too-many-payments",
];

pub(super) fn address(visit: &Visit<'_>, id: &str) -> String {
    format!("/order/{}/{id}", visit.language.tag)
}

/// Leads to the order of this request's path, with one of [`NOTES`] or without.
fn back_to_order(visit: &Visit<'_>, note: Option<&str>) -> Response {
    let note: Vec<_> = note.into_iter().map(|note| ("note", note)).collect();
    visit.go_to(&with_query(&address(visit, visit.route.parameter("order")), &note))
}

fn note(visit: &Visit<'_>) -> Option<Markup> {
    let note = visit.field("note").filter(|note| NOTES.contains(note));
    note.map(|note| notice(&t!(visit.language, note)))
}

fn api_path(visit: &Visit<'_>) -> Result<String, Failure> {
    Ok(format!("/v1/orders/{}", checked(visit.route.parameter("order"))?))
}

async fn read(visit: &Visit<'_>) -> Result<Order, Failure> {
    visit.api.get(&api_path(visit)?).await
}

/// Sends a command for the order of this request's path, under the form's key.
async fn command<T: DeserializeOwned>(visit: &Visit<'_>, action: &str, body: &serde_json::Value) -> Result<T, Failure> {
    let path = format!("{}/{action}", api_path(visit)?);
    visit.api.send(Method::POST, &path, visit.key(), body).await
}

/// `Saturday 16 January, 11:15`; without the time for a day pass.
pub(super) fn when(language: &Language, product: Option<&Product>, start: Moment) -> String {
    match product.is_some_and(Product::is_day_pass) {
        true => language.day(start.local.date()),
        false => language.day_and_time(start.local),
    }
}

pub(super) async fn show(visit: &Visit<'_>) -> Outcome {
    let mut order = read(visit).await?;
    let mut is_payment_unknown = false;
    // The buyer may have paid a moment ago. Confirming asks the provider, and can be repeated.
    if order
        .payments
        .iter()
        .any(|payment| matches!(&*payment.status, "open" | "authorised"))
        && (order.status != OrderStatus::Done || order.exchange.is_some())
    {
        match command(visit, "confirm", &json!({})).await {
            Ok(confirmed) => order = confirmed,
            Err(Failure::Refused(refusal)) => {
                if refusal.code != "payment_required" {
                    order = read(visit).await?;
                }
                order.payment_processing = refusal.payment_processing;
            }
            Err(_) => is_payment_unknown = true,
        }
    }
    let is_processing = order.payment_processing;
    let mut purchase = Purchase::of(visit, order).await?;
    purchase.documents = invoices::for_order_page(visit, &purchase).await;
    goods::look_up_gift_cards(visit, &mut purchase).await;
    passes::look_up_museums(visit, &mut purchase).await;
    Ok(match purchase.order.status {
        OrderStatus::Done if purchase.entries().is_empty() => goods::page(visit, &purchase),
        OrderStatus::Done => tickets::page(visit, &purchase, is_payment_unknown || is_processing),
        OrderStatus::Cancelled => ended::cancelled(visit, &purchase),
        OrderStatus::Aborting | OrderStatus::Aborted => ended::over(visit, &purchase),
        OrderStatus::Pinning | OrderStatus::Capturing | OrderStatus::Committed => pay::waiting(visit, &purchase),
        _ if is_payment_unknown => pay::waiting(visit, &purchase),
        _ if is_processing => pay::processing(visit, &purchase),
        OrderStatus::Open if purchase.order.expires_in > 0 => held::page(visit, &purchase, None),
        OrderStatus::Open | OrderStatus::Lapsed => ended::over(visit, &purchase),
    })
}

/// An order with the catalogues of its museums.
struct Purchase {
    order: Order,
    /// For each leg of the order; at least one.
    museums: Vec<(Venue, Vec<Product>)>,
    /// The goods of the first museum; empty if the order has none.
    goods: Vec<Good>,
    /// The museums that admit the order's passes, for the page that shows them.
    pass_museums: Vec<Venue>,
    /// The bundle of an unpaid order, if its items alone do not say how to fill in its form.
    bundle: Option<Bundle>,
    /// The invoices and credit notes, for the pages that show them.
    documents: Vec<invoices::Document>,
    /// The questions of an open order, and the names on sold tickets.
    answers: answers::Answers,
}

/// The places of an order in one slot.
struct Entry<'a> {
    venue: &'a Venue,
    /// `None` if the product is not in the catalogue any more.
    product: Option<&'a Product>,
    /// At least one.
    items: Vec<&'a Item>,
}

impl Purchase {
    async fn load(visit: &Visit<'_>) -> Result<Self, Failure> {
        Self::of(visit, read(visit).await?).await
    }

    async fn of(visit: &Visit<'_>, order: Order) -> Result<Self, Failure> {
        let mut museums = Vec::new();
        for leg in &order.legs {
            museums.push((visit.venue(&leg.venue).await?, visit.products(&leg.venue).await?));
        }
        let goods = match museums.first() {
            None => return Err(Failure::NotFound),
            Some(_) if order.goods.is_empty() => Vec::new(),
            Some((home, _)) => visit.goods(&home.id).await?,
        };
        let is_unclear = |items: &[Item]| {
            items
                .iter()
                .any(|item| item.pax.is_some() || item.product != items[0].product)
        };
        let mut bundle = None;
        if let Some(id) = &order.bundle
            && order.status != OrderStatus::Done
            && order.legs.iter().any(|leg| is_unclear(&leg.items))
        {
            let bundles = visit.bundles().await.unwrap_or_default();
            bundle = bundles.into_iter().find(|bundle| bundle.id == *id);
        }
        let mut purchase = Self {
            order,
            museums,
            bundle,
            pass_museums: Vec::new(),
            goods,
            documents: Vec::new(),
            answers: answers::Answers::default(),
        };
        purchase.answers = answers::Answers::read(visit, &purchase).await?;
        Ok(purchase)
    }

    fn home(&self) -> &Venue {
        &self.museums[0].0
    }

    fn currency(&self) -> Currency<'_> {
        self.home().currency()
    }

    fn frame(&self, visit: &Visit<'_>, title: impl Into<String>) -> Frame<'_> {
        let frame = Frame::of(visit, self.home(), title);
        let bar = self.with_reference(visit, &frame.bar);
        Frame { bar, ..frame }
    }

    /// A page's bar with the order's reference. It is shown before the payment too, because a buyer who does not come
    /// back from the provider needs it to find the tickets.
    fn with_reference(&self, visit: &Visit<'_>, link: &Markup) -> Markup {
        html! { (link) " " span { (t!(visit.language, "booking")) " " bdi #reference { (self.order.reference) } } }
    }

    /// The slots of the order. Cancelled places count only if the whole order is cancelled.
    fn entries(&self) -> Vec<Entry<'_>> {
        let mut entries: Vec<Entry<'_>> = Vec::new();
        let is_cancelled = self.order.status == OrderStatus::Cancelled;
        for (leg, (venue, products)) in self.order.legs.iter().zip(&self.museums) {
            for item in leg.items.iter().filter(|item| is_cancelled || !item.cancelled) {
                let is_same = |entry: &&mut Entry<'_>| entry.venue.id == venue.id && entry.slot() == item.slot;
                match entries.iter_mut().find(is_same) {
                    Some(entry) => entry.items.push(item),
                    None => entries.push(Entry {
                        venue,
                        product: products.iter().find(|product| product.id == item.product),
                        items: vec![item],
                    }),
                }
            }
        }
        entries
    }

    /// The form that offers what this order has: its path, and the fields that name the offer and the choices. `None`
    /// if the order was not made by such a form.
    fn as_form(&self, visit: &Visit<'_>) -> Option<(String, Fields)> {
        let (mut entries, language, digits) = (self.entries(), visit.language.tag, self.currency().digits);
        entries.sort_by_key(|entry| {
            let mut stops = self.bundle.iter().flat_map(|bundle| &bundle.venues);
            stops.position(|stop| stop.venue == entry.venue.id && stop.product == entry.items[0].product)
        });
        let field = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        let slots = entries.iter().enumerate();
        let mut fields: Fields = slots
            .map(|(index, entry)| field(&field_name("slot", index), entry.slot()))
            .collect();
        let count = |unit: &str, count: u32| (unit_field(unit), count.to_string());
        let path = match (&self.order.bundle, &entries[..]) {
            (Some(bundle), _) => {
                fields.push(field("bundle", bundle));
                fields.extend(self.order.units.iter().map(|(unit, number)| count(unit, *number)));
                for unit in self.bundle.iter().flat_map(|bundle| &bundle.units) {
                    let items = entries
                        .first()?
                        .items
                        .iter()
                        .filter(|item| unit.legs.first() == Some(&item.unit));
                    fields.extend(items.flat_map(|item| choices::fields_of_item(&unit.id, item, digits)));
                }
                format!("/pass/{language}/{bundle}")
            }
            (None, [entry]) => {
                let (venue, product) = (&entry.venue.id, &entry.product?.id);
                fields.extend([field("venue", venue), field("product", product)]);
                fields.extend(entry.items.iter().map(|item| count(&item.unit, item.quantity)));
                fields.extend(
                    entry
                        .items
                        .iter()
                        .flat_map(|item| choices::fields_of_item(&item.unit, item, digits)),
                );
                format!("/shop/{language}/{venue}/{product}")
            }
            _ => return None,
        };
        fields.extend(self.remaining_goods().flat_map(extras::fields_of_line));
        Some((path, fields))
    }
}

impl Entry<'_> {
    fn slot(&self) -> &str {
        &self.items[0].slot
    }

    fn start(&self) -> Moment {
        self.items[0].starts_at.0
    }

    fn when(&self, language: &Language) -> String {
        when(language, self.product, self.start())
    }

    fn is_day_pass(&self) -> bool {
        self.product.is_some_and(Product::is_day_pass)
    }

    /// Whether the order has another product at this museum.
    fn shares_museum(&self, purchase: &Purchase) -> bool {
        let legs = purchase.order.legs.iter().filter(|leg| leg.venue == self.venue.id);
        legs.flat_map(|leg| &leg.items)
            .any(|item| item.product != self.items[0].product)
    }

    fn product_name(&self) -> &str {
        self.product.map_or(&self.items[0].product, |product| &product.name)
    }

    fn product_heading(&self, language: &Language) -> Markup {
        let tag = self.product.and_then(|product| product.language.as_deref());
        catalogue_text(language, self.product_name(), tag)
    }

    /// Passes a unit and all units of the product to `describe`. A unit that is not in the catalogue has only its id.
    fn with_unit<T>(&self, id: &str, describe: impl FnOnce(&Unit, &[Unit]) -> T) -> T {
        let all = self.product.map_or(&[][..], |product| &product.units);
        let removed = Unit {
            id: id.to_owned(),
            ..Unit::default()
        };
        describe(all.iter().find(|unit| unit.id == id).unwrap_or(&removed), all)
    }

    fn unit_name(&self, language: &Language, id: &str) -> Markup {
        self.with_unit(id, |unit, all| {
            let (name, tag) = people::name(language, unit, all);
            catalogue_text(language, &name, tag)
        })
    }

    fn counted(&self, language: &Language, item: &Item) -> String {
        self.with_unit(&item.unit, |unit, all| {
            language.with_people(
                people::counted(language, unit, all, item.quantity),
                item.quantity,
                item.pax,
            )
        })
    }
}
