//! Places the order for a form. A form without an idempotency key, or one that is wrong or refused, leads to
//! [`review`], which shows the choice again on a page that is not cached and has a new key.

use http::Method;
use maud::html;
use rotunda_languages::t;
use serde_json::json;

use super::form::{Form, hold_button};
use super::layout::{Frame, Mistake, hidden, notice};
use super::offer::Offer;
use super::order::{self, bill};
use super::prices::{self, MAX_TOTAL, Party};
use super::selection::{Selection, field_name, unit_field};
use super::visit::{Fields, Visit, new_key, with_query};
use super::{Outcome, conditions};
use crate::api::Failure;
use crate::model::{OrderId, Slot};
use crate::response::Response;

/// The field `at` has the position of the stop that was refused, or this value.
const GOODS: &str = "goods";

pub(super) async fn place(visit: &Visit<'_>) -> Outcome {
    let offer = Offer::load(visit).await?;
    let selection = Selection::read(visit, &offer);
    let mut fields: Fields = visit.fields.clone();
    fields.retain(|(name, value)| name != "key" && !value.is_empty());
    let review = format!("/order/{}/new", visit.language.tag);
    let shown = prices::shown_total(visit);
    let Some(key) = visit
        .key()
        .filter(|_| shown.is_some() || !prices::vary(&offer))
        .filter(|_| !has_withdrawn_unit(visit, &offer))
        .filter(|_| selection.mistakes(visit.language, &offer).is_empty())
    else {
        return Ok(visit.go_to(&with_query(&review, &fields)));
    };
    let mut order = match &offer.pass {
        Some((bundle, _)) => {
            let units = selection
                .tickets(&offer)
                .map(|(unit, count)| (unit.id.clone(), count.into()));
            let slots: Vec<_> = selection.when.iter().map(|when| &when.slot).collect();
            let mut order =
                json!({ "bundle": bundle, "units": units.collect::<serde_json::Map<_, _>>(), "slots": slots });
            for (unit, _) in selection.tickets(&offer) {
                if let Some(pax) = selection.choices.pax(unit) {
                    order["pax"][&unit.id] = pax.into();
                }
            }
            order
        }
        None => json!({ "venue": offer.home().id, "lines": selection.lines(&offer) }),
    };
    let goods: Vec<_> = selection.extras().map(|wish| wish.request(offer.currency())).collect();
    if !goods.is_empty() {
        order["goods"] = goods.into();
    }
    if let Some(tickets) = shown {
        let amount = tickets.saturating_add(selection.extras_total());
        order[MAX_TOTAL] = json!({ "amount": amount, "currency": offer.currency().code });
    }
    match visit.api.send(Method::POST, "/v1/orders", Some(key), &order).await {
        Ok(OrderId { id }) => Ok(visit.go_to(&order::address(visit, &id))),
        Err(Failure::Refused(refusal)) => {
            let stop = match refusal.pointer() {
                pointer if pointer.starts_with("/goods") => GOODS,
                pointer => pointer.strip_prefix("/slots/").unwrap_or("0"),
            };
            let stop = stop.to_owned();
            fields.extend([("refused".to_owned(), refusal.code), ("at".to_owned(), stop)]);
            Ok(visit.go_to(&with_query(&review, &fields)))
        }
        Err(failure) => Err(failure),
    }
}

/// Whether the form asks for a ticket type that is not sold online any more. An order without it would surprise.
fn has_withdrawn_unit(visit: &Visit<'_>, offer: &Offer) -> bool {
    let units = offer.stops[0].product.units.iter();
    let mut withdrawn = units.filter(|unit| offer.units.iter().all(|sold| sold.id != unit.id));
    withdrawn.any(|unit| visit.field(&unit_field(&unit.id)).is_some_and(|count| count != "0"))
}

pub(super) async fn review(visit: &Visit<'_>) -> Outcome {
    let language = visit.language;
    let offer = Offer::load(visit).await?;
    let selection = Selection::read(visit, &offer);
    let mut mistakes = selection.mistakes(language, &offer);
    let is_about_goods = visit.field("at") == Some(GOODS);
    let refused = match has_withdrawn_unit(visit, &offer) {
        true => Some("wrong_channel"),
        false => visit.field("refused").filter(|_| mistakes.is_empty()),
    };
    // The form's own page says where or when the tickets are sold.
    if offer.units.is_empty() || refused == Some("not_on_sale") && !is_about_goods {
        let fields = match offer.stops.iter().all(|stop| stop.product.release.is_empty()) {
            true => selection.party_fields(&offer),
            false => selection.fields(&offer),
        };
        return Ok(visit.go_to(&with_query(&offer.path(visit), &fields)));
    }
    // The key of a form that was changed after it had been sent is used up, and this page has a new one.
    let may_go_on = matches!(refused, None | Some("idempotency_key_reused" | "price_changed"));
    if mistakes.is_empty() && (may_go_on || refused == Some("invalid_amount")) {
        let slot = prices::chosen_slot(visit, &offer, &selection).await?;
        for (unit, _) in selection.tickets(&offer) {
            let lowest = prices::of_unit(unit, slot.as_ref());
            mistakes.extend(selection.choices.mistake(language, &offer, unit, Some(lowest)));
        }
        if may_go_on && mistakes.is_empty() {
            return Ok(check_your_order(visit, &offer, &selection, slot.as_ref()));
        }
    }
    let form = Form::load(visit, &offer, &selection).await?;
    if is_about_goods && mistakes.is_empty() {
        let wishes = form.wishes.iter();
        mistakes.extend(wishes.filter_map(|wish| wish.mistake(language, offer.currency(), false)));
    }
    let stop = visit.field("at").and_then(|at| at.parse().ok());
    let stop = stop.filter(|stop| *stop < offer.stops.len()).unwrap_or(0);
    let about_day = |id: &str, rule: Option<String>| {
        let text = format!("{} {}", t!(language, id), rule.unwrap_or_default());
        Mistake::new(text, field_name("day", stop))
    };
    mistakes.push(match refused.unwrap_or_default() {
        "wrong_channel" => Mistake::new(t!(language, "channel-refused"), "people"),
        _ if !mistakes.is_empty() => return Ok(form.with_mistakes(&mistakes)),
        code if is_about_goods || code == "unknown_good" => Mistake::new(t!(language, "goods-refused"), "extras"),
        "sold_out" => return Ok(form.with_other_times(stop, true)),
        "slot_in_past" | "slot_closed" | "unknown_slot" => return Ok(form.with_other_times(stop, false)),
        "notice_too_short" => about_day(
            "notice-refused",
            conditions::notice(language, &offer.stops[stop].product),
        ),
        "outside_bundle_dates" => about_day("bundle-refused", offer.window.sentences(language)),
        "invalid_claim" | "claim_required" => Mistake::new(t!(language, "claim-wrong"), "claim"),
        "invalid_amount" => Mistake::new(t!(language, "own-price-refused"), "people"),
        _ => Mistake::new(t!(language, "refused"), "people"),
    });
    Ok(form.with_mistakes(&mistakes))
}

/// `slot` has the prices, if they vary.
fn check_your_order(visit: &Visit<'_>, offer: &Offer, selection: &Selection, slot: Option<&Slot>) -> Response {
    let (language, currency) = (visit.language, offer.currency());
    let total = Party { offer, selection }.total(slot);
    let risen_from = prices::shown_total(visit).filter(|shown| *shown < total);
    let mut fields = [offer.fields(), selection.fields(offer)].concat();
    fields.extend(selection.claim.clone().map(|claim| ("claim".to_owned(), claim)));
    fields.extend(prices::vary(offer).then(|| (MAX_TOTAL.to_owned(), total.to_string())));
    fields.push(("key".to_owned(), new_key()));
    let rows = Party { offer, selection }.bill_rows(language, slot).into_iter();
    let rows = rows.chain(selection.extras().map(|wish| wish.bill_row(language)));
    let with_extras = |tickets: i64| tickets.saturating_add(selection.extras_total());
    let (total, risen_from) = (with_extras(total), risen_from.map(with_extras));
    let main = html! {
        @if let Some(shown) = risen_from {
            @let (before, now) = (language.money(shown, currency), language.money(total, currency));
            (notice(&t!(language, "price-changed", before = before, now = now)))
        }
        h1 { (t!(language, "check-order")) " " span { (offer.heading(language)) } }
        section {
            @for (index, (stop, when)) in offer.stops.iter().zip(&selection.when).enumerate() {
                @if let Some(start) = when.starts_at() {
                    h2 { (order::when(language, Some(&stop.product), start)) " " span { (offer.stop_heading(language, index)) } }
                }
            }
            (bill::table(language, currency, rows.collect(), total, None))
        }
        form.pay method="post" action={ "/shop/" (language.tag) "/hold" } {
            (hidden(&fields))
            (hold_button(visit, offer))
            p.row { a.button href=(with_query(&offer.path(visit), &selection.fields(offer))) { (t!(language, "change")) } }
        }
    };
    Frame::of(visit, offer.home(), t!(language, "check-order")).render(visit, &main)
}
