//! Reads the days of one month and the slots of one day, for one product.

use jiff::ToSpan as _;
use jiff::civil::Date;

use super::offer::{Offer, Stop};
use super::prices::Party;
use super::selection::{DayChoice, Selection};
use super::visit::Visit;
use super::window::Window;
use crate::api::Failure;
use crate::model::{Availability, Day, Days, Slot, Status};

/// A link to a day that is released in a batch says when, up to this many years ahead.
const MAX_YEARS_AHEAD: i32 = 3;

pub(super) struct Schedule {
    /// The first and the last day of the calendar.
    pub(super) on_sale: (Date, Date),
    /// The first day of the month.
    pub(super) month: Date,
    /// The days of the month that are on sale.
    pub(super) days: Vec<Day>,
    /// The chosen day; `None` if no day was named and none has or will get free places.
    pub(super) day: Option<Date>,
    /// The slots of `day` that have not begun.
    pub(super) slots: Vec<Slot>,
}

impl Schedule {
    /// The schedule of each stop of the offer.
    pub(super) async fn of(visit: &Visit<'_>, offer: &Offer, selection: &Selection) -> Result<Vec<Self>, Failure> {
        let (mut schedules, mut window) = (Vec::new(), offer.window.clone());
        for (stop, when) in offer.stops.iter().zip(&selection.when) {
            window.has_next = schedules.len() + 1 < offer.stops.len();
            let schedule = Self::load(visit, stop, when.day, &window, Party { offer, selection }).await?;
            if let Some(day) = schedule.day {
                window.choose(day);
            }
            schedules.push(schedule);
        }
        Ok(schedules)
    }

    pub(super) async fn load(
        visit: &Visit<'_>,
        stop: &Stop,
        choice: DayChoice,
        window: &Window,
        party: Party<'_>,
    ) -> Result<Self, Failure> {
        let today = stop.today(visit);
        let year = today.saturating_add(365.days());
        let last = match choice {
            _ if stop.product.release.is_empty() => {
                today.saturating_add((stop.product.book_ahead_days.clamp(1, 366) - 1).days())
            }
            DayChoice::First => year,
            DayChoice::Month(day) | DayChoice::Day(day) => day
                .last_of_month()
                .clamp(year, today.saturating_add(MAX_YEARS_AHEAD.years())),
        };
        let range = |kind: &str, from: Date, to: Date| {
            let (venue, product) = (&stop.venue.id, &stop.product.id);
            format!("/v1/venues/{venue}/{kind}?product={product}&from={from}&to={to}")
        };
        // A link from yesterday leads to the first free day.
        let choice = match choice {
            DayChoice::Day(day) if day < today || !window.allows(day) => DayChoice::First,
            DayChoice::Day(day) if day > last => DayChoice::Month(last),
            other => other,
        };
        let start = window.start().map_or(today, |start| start.clamp(today, last));
        let mut month = match choice {
            DayChoice::First => start,
            DayChoice::Month(day) | DayChoice::Day(day) => day.clamp(today, last),
        }
        .first_of_month();
        let (from, to) = (month.max(today), month.last_of_month().min(last));
        let allowed = |Days { mut days }: Days| {
            for day in days.iter_mut().filter(|day| !window.allows(day.day.0)) {
                (day.status, day.on_sale_at) = (Status::Over, None);
            }
            days
        };
        let mut days = allowed(visit.api.get_recent(&range("days", from, to)).await?);
        let is_free = |day: &Day| day.status.can_be_booked();
        if choice == DayChoice::First && !days.iter().any(is_free) && to < last.min(year) {
            let later = range("days", to.saturating_add(1.day()), last.min(year));
            days.extend(allowed(visit.api.get_recent(&later).await?));
        }
        let day = match choice {
            DayChoice::Day(day) => Some(day),
            _ => {
                let open = days.iter().filter(|day| is_free(day) || day.on_sale_at.is_some());
                open.min_by_key(|day| (!is_free(day), day.day.0 < start))
                    .map(|day| day.day.0)
            }
        };
        month = day.map_or(month, Date::first_of_month);
        days.retain(|day| day.day.0.first_of_month() == month);
        let mut slots = match day {
            Some(day) => {
                let path = range("availability", day, day) + &party.query();
                visit.api.get_if_changed::<Availability>(&path).await?.slots
            }
            None => Vec::new(),
        };
        slots.retain(|slot| visit.now < slot.bookable_until.map_or(slot.starts_at.0.instant, |until| until.0));
        Ok(Self {
            on_sale: (today, last),
            month,
            days,
            day,
            slots,
        })
    }

    pub(super) fn chosen_day(&self) -> Option<&Day> {
        self.days.iter().find(|day| Some(day.day.0) == self.day)
    }

    pub(super) fn has_free_slot(&self) -> bool {
        self.slots.iter().any(|slot| slot.status.can_be_booked())
    }
}
