//! Says when tickets go on sale: those of a whole product, or those of days that are released in batches.

use http::header::REFRESH;
use jiff::Timestamp;
use maud::{Markup, html};
use rotunda_languages::{Language, t};

use super::layout::Frame;
use super::offer::Offer;
use super::schedule::Schedule;
use super::visit::Visit;
use crate::model::{Day, Status, Venue};
use crate::response::{Caching, Response, ResponseExt as _};

/// A page that waits for a sale loads again after this many seconds at the latest.
const MAX_WAIT_SECONDS: u64 = 3_600;

/// The pages that wait for a sale load again within this many seconds after it has begun, not all at once.
const RELOAD_SPREAD_SECONDS: u64 = 3;

/// A month with more batches than weeks names only its first one. Each day's own page names the others.
const MAX_BATCHES: usize = 6;

/// The page instead of a form until the sale `begins` at `venue`. `answer` is the second line of its heading.
pub(super) fn waiting_page(
    visit: &Visit<'_>,
    offer: &Offer,
    venue: &Venue,
    begins: Timestamp,
    answer: &str,
    calendar: Option<Markup>,
) -> Response {
    let language = visit.language;
    let when = language.day_and_time(venue.local(begins).datetime());
    let main = html! {
        section {
            h1 { (offer.heading(language)) " " span { (answer) } }
            p.lead { (t!(language, "sale-begins", when = when, city = language.isolate(&venue.city))) }
            p.quiet { (t!(language, "sale-reloads")) }
            @if let Some(calendar) = calendar { (calendar) }
        }
    };
    let frame = Frame {
        caching: Caching::Briefly,
        ..Frame::of(visit, offer.home(), offer.name())
    };
    let seconds = begins.duration_since(visit.now).as_secs().max(0).unsigned_abs() + 1;
    let seconds = seconds.min(MAX_WAIT_SECONDS) + fastrand::u64(..RELOAD_SPREAD_SECONDS);
    frame.render(visit, &main).with(REFRESH, &seconds.to_string())
}

/// When the chosen day's next batch goes on sale.
pub(super) fn of_day(language: &Language, venue: &Venue, schedule: &Schedule) -> Option<String> {
    let day = schedule.chosen_day()?;
    let when = language.day_and_time(day.on_sale_at?.0.local);
    let id = if day.status == Status::NotOnSale {
        "sale-begins"
    } else {
        "more-on-sale"
    };
    Some(t!(language, id, when = when, city = language.isolate(&venue.city)).into_owned())
}

/// A line below the calendar for each batch of days that are not on sale yet.
pub(super) fn of_month(language: &Language, schedule: &Schedule) -> Markup {
    let later = |day: &Day| Some((day.day.0, day.sale_begins()?.local));
    let days: Vec<_> = schedule.days.iter().filter_map(later).collect();
    let mut batches: Vec<_> = days.chunk_by(|one, next| one.1 == next.1).collect();
    if batches.len() > MAX_BATCHES {
        batches.truncate(1);
    }
    html! {
        @for batch in batches {
            @let (first, last) = (language.day(batch[0].0), language.day(batch[batch.len() - 1].0));
            @let days = if batch.len() == 1 { first } else { format!("{first} – {last}") };
            p.quiet { (t!(language, "days-on-sale", days = days, when = language.day_and_time(batch[0].1))) }
        }
    }
}
