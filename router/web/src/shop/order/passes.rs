//! The passes of a paid order, with their codes and their validity.

use std::collections::BTreeSet;

use maud::{Markup, html};
use rotunda_languages::{PassValidity, t};
use serde::Deserialize;

use super::{Purchase, tickets};
use crate::model::{GoodLine, PassLimits, Ticket};
use crate::shop::passes::{museums, restrictions, where_valid};
use crate::shop::visit::Visit;

#[derive(Deserialize)]
struct AsSold {
    venues: Vec<PassVenue>,
    limits: PassLimits,
}

#[derive(Deserialize)]
struct PassVenue {
    venue: String,
}

/// Each pass has a line of its own. The first line of a good stands for all.
fn of_good<'a>(tickets: &'a [Ticket], line: &GoodLine) -> Vec<&'a Ticket> {
    let is_ours = |ticket: &&Ticket| ticket.pass.as_ref().is_some_and(|pass| pass.good == line.good);
    tickets
        .iter()
        .filter(is_ours)
        .filter(|ticket| ticket.status != "void")
        .collect()
}

/// Finds the museums and limits with which each pass was sold; the catalogue may have others by now. The page is shown
/// without them if that fails.
pub(super) async fn look_up_museums(visit: &Visit<'_>, purchase: &mut Purchase) {
    let mut seen = BTreeSet::new();
    let lines = purchase.order.goods.iter_mut();
    for line in lines.filter(|line| !line.cancelled && seen.insert(line.good.clone())) {
        if let Some(ticket) = of_good(&purchase.order.tickets, line).first()
            && let Ok(AsSold { venues, limits }) = visit.api.get(&format!("/v1/tickets/{}", ticket.id)).await
        {
            line.limits = limits;
            line.venues = venues.into_iter().map(|entry| entry.venue).collect();
        }
    }
    let ids: Vec<&String> = purchase.order.goods.iter().flat_map(|line| &line.venues).collect();
    if !ids.is_empty() {
        purchase.pass_museums = museums(visit, purchase.home(), &ids).await;
    }
}

/// A section for each kind of pass. Each pass states its own days, because its first scan begins them.
pub(super) fn sections(visit: &Visit<'_>, purchase: &Purchase) -> Markup {
    let language = visit.language;
    let validity = |line: &GoodLine, ticket: &Ticket| {
        ticket.pass.as_ref().map(|pass| PassValidity {
            days: pass.days,
            use_by: pass.use_by.0,
            span: pass.first_day.zip(pass.last_day).map(|(first, last)| (first.0, last.0)),
            once_per_day: pass.entries == "once_per_day",
            is_shared: line.venues.len() != 1,
        })
    };
    let caption = |line: &GoodLine, ticket: &Ticket| tickets::Caption {
        name: html! { bdi { (purchase.name_of(line)) } },
        about: html! {
            @if let Some(pass) = validity(line, ticket) { (language.pass_days(&pass)) br; (language.pass_rules(&pass)) }
        },
        printed: language.isolate(&purchase.home().name),
    };
    let mut seen = BTreeSet::new();
    html! {
        @for line in purchase.remaining_goods().filter(|line| seen.insert(line.good.clone())) {
            @let passes = of_good(&purchase.order.tickets, line);
            @if !passes.is_empty() {
                section {
                    h2 { bdi { (purchase.name_of(line)) } }
                    (tickets::list(visit, purchase, purchase.home(), passes, &|ticket| caption(line, ticket)))
                    p {
                        (t!(language, "show-codes"))
                        (restrictions(visit, &line.limits, &purchase.museums[0].1))
                    }
                    (where_valid(visit, &line.venues, &purchase.pass_museums))
                }
            }
        }
    }
}
