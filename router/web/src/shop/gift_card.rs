//! The page on which a visitor buys a gift card, and its entry on the museum's page. The page has an idempotency key, so
//! it is not cached.

use jiff::Span;
use jiff::civil::{Date, DateTime};
use maud::{Markup, html};
use rotunda_languages::t;

use super::Outcome;
use super::extras::{self, Wish};
use super::layout::{Frame, catalogue_text, hidden, send_status, summary, top, venue_name};
use super::visit::{Visit, new_key};
use crate::api::Failure;
use crate::model::{Good, GoodKind, Venue};

fn is_on_offer(good: &Good) -> bool {
    good.online && good.kind == GoodKind::GiftCard
}

/// The section of a museum's page that leads to its gift cards; empty if it sells none online.
pub(super) fn section(visit: &Visit<'_>, venue: &Venue, goods: &[Good]) -> Markup {
    let language = visit.language;
    let cards: Vec<&Good> = goods.iter().filter(|good| is_on_offer(good)).collect();
    html! {
        @if !cards.is_empty() {
            section {
                h2 { (t!(language, "gift-a-visit")) }
                ul.labels {
                    @for card in cards {
                        @let tag = card.language.as_deref();
                        li {
                            a href={ "/order/" (language.tag) "/gift-card/" (venue.id) "/" (card.id) } target=[top(visit)] {
                                strong { (catalogue_text(language, &card.name, tag)) } " "
                                strong { (extras::label_price(language, card, venue.currency())) } " "
                                small { @if let Some(text) = &card.description { (catalogue_text(language, text, tag)) } }
                            }
                        }
                    }
                }
            }
        }
    }
}

async fn load(visit: &Visit<'_>) -> Result<(Venue, Good), Failure> {
    let venue = visit.venue(visit.route.parameter("venue")).await?;
    // The cluster checks the stock of an order: a retry must find its order although that took the last card.
    let goods = match visit.is_form() {
        true => visit.goods(&venue.id).await?,
        false => visit.goods_on(&venue.id, None).await?,
    };
    let card = goods
        .into_iter()
        .find(|good| good.id == visit.route.parameter("good") && is_on_offer(good));
    Ok((venue, card.ok_or(Failure::NotFound)?))
}

/// The field `refused` says that the form was sent and that no order was placed.
pub(super) async fn show(visit: &Visit<'_>) -> Outcome {
    let (venue, card) = load(visit).await?;
    let (language, currency, tag) = (visit.language, venue.currency(), card.language.as_deref());
    let wish = Wish::read(visit, &card, currency);
    let mistake = visit
        .field("refused")
        .and_then(|_| wish.mistake(language, currency, true));
    let mistake = mistake.or_else(|| extras::refusal(visit, "buy"));
    let main = html! {
        (summary(language, mistake.as_slice()))
        section {
            h1 { (catalogue_text(language, &card.name, tag)) " " span { (venue_name(visit, &venue)) } }
            @if let Some(text) = &card.description { p.lead { (catalogue_text(language, text, tag)) } }
            p {
                (t!(language, "gift-card-how"))
                @if let Some(months) = card.valid_months {
                    " " (t!(language, "gift-card-valid", months = months))
                    @if let Some(end) = end_of_card(venue.local(visit.now).date(), months) { " " (language.valid_until(end)) }
                }
            }
        }
        form #buy method="post" action=(visit.path()) {
            (hidden(&[("key", new_key())]))
            (wish.or_suggested().inputs(language, currency, true))
            div.pay {
                button.main { (t!(language, "continue")) }
                (send_status(language))
                p.quiet { (t!(language, "pay-next")) }
            }
        }
    };
    let title = language.list([&card.name, &venue.name].map(|text| language.isolate(text)));
    Ok(Frame::of(visit, &venue, title).render(visit, &main))
}

/// The local midnight at which a card ends that is bought today. If the last month is too short, the card lasts through
/// the first day of the next one.
fn end_of_card(today: Date, months: u32) -> Option<DateTime> {
    let day = today.checked_add(Span::new().try_months(months).ok()?).ok()?;
    let last = if day.day() < today.day() {
        day.tomorrow().ok()?
    } else {
        day
    };
    Some(last.tomorrow().ok()?.into())
}

/// Places the order, or leads back to the form.
pub(super) async fn buy(visit: &Visit<'_>) -> Outcome {
    let (venue, card) = load(visit).await?;
    let currency = venue.currency();
    let wish = Wish::read(visit, &card, currency);
    let is_right = wish.mistake(visit.language, currency, true).is_none();
    extras::order_alone(visit, &venue, &[wish], is_right).await
}
