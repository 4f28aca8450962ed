//! Dates, times and amounts of money as each language writes them.

use icu_calendar::Gregorian;
use icu_datetime::fieldsets::{E, M, MDE, T, YM, YMD};
use icu_datetime::{FixedCalendarDateTimeFormatter as DateFormatter, NoCalendarFormatter, input};
use icu_decimal::DecimalFormatter;
use icu_decimal::input::Decimal;
use icu_locale_core::Locale;
use jiff::civil::{Date, Time, Weekday};

use crate::language::{LANGUAGES, Language};
use crate::t;

/// Currencies whose symbol is the same everywhere and belongs to no other. All others are shown by their code.
const SYMBOLS: [(&str, &str); 11] = [
    ("AUD", "A$"),
    ("BRL", "R$"),
    ("CAD", "CA$"),
    ("EUR", "€"),
    ("GBP", "£"),
    ("INR", "₹"),
    ("JPY", "¥"),
    ("KRW", "₩"),
    ("MXN", "MX$"),
    ("NZD", "NZ$"),
    ("USD", "US$"),
];

/// A currency, with the number of digits of its minor unit.
#[derive(Clone, Copy, Debug)]
pub struct Currency<'a> {
    /// The ISO 4217 code.
    pub code: &'a str,
    /// Digits of the minor unit.
    pub digits: u8,
}

struct Formatters {
    date: DateFormatter<Gregorian, YMD>,
    day: DateFormatter<Gregorian, MDE>,
    short_day: DateFormatter<Gregorian, MDE>,
    month_and_year: DateFormatter<Gregorian, YM>,
    month: DateFormatter<Gregorian, M>,
    weekday: DateFormatter<Gregorian, E>,
    short_weekday: DateFormatter<Gregorian, E>,
    time: NoCalendarFormatter<T>,
    number: DecimalFormatter,
}

impl Formatters {
    fn of(language: &Language) -> Option<Self> {
        let locale: Locale = language.locale.parse().ok()?;
        let dates = (&locale).into();
        Some(Self {
            date: DateFormatter::try_new(dates, YMD::long()).ok()?,
            day: DateFormatter::try_new(dates, MDE::long()).ok()?,
            short_day: DateFormatter::try_new(dates, MDE::medium()).ok()?,
            month_and_year: DateFormatter::try_new(dates, YM::long()).ok()?,
            month: DateFormatter::try_new(dates, M::long()).ok()?,
            weekday: DateFormatter::try_new(dates, E::long()).ok()?,
            short_weekday: DateFormatter::try_new(dates, E::medium()).ok()?,
            time: NoCalendarFormatter::try_new(dates, T::hm()).ok()?,
            number: DecimalFormatter::try_new((&locale).into(), Default::default()).ok()?,
        })
    }
}

thread_local! {
    // ICU4X's formatters cannot be shared between threads.
    static FORMATTERS: Vec<Option<Formatters>> = LANGUAGES.iter().map(Formatters::of).collect();
}

type IcuDate = input::Date<Gregorian>;

impl Language {
    /// The data of all languages is compiled in, which a test checks. So `format` is always called.
    fn format(&self, format: impl FnOnce(&Formatters) -> Option<String>) -> String {
        FORMATTERS.with(|all| all[self.index].as_ref().and_then(format).unwrap_or_default())
    }

    fn format_date(&self, date: Date, format: fn(&Formatters, &IcuDate) -> String) -> String {
        let date = IcuDate::try_new_gregorian(date.year().into(), date.month() as u8, date.day() as u8);
        self.format(|formatters| Some(format(formatters, &date.ok()?)))
    }

    /// `16 January 2027`.
    pub fn date(&self, date: Date) -> String {
        self.format_date(date, |formatters, date| formatters.date.format(date).to_string())
    }

    /// `Saturday 16 January`.
    pub fn day(&self, date: Date) -> String {
        self.format_date(date, |formatters, date| formatters.day.format(date).to_string())
    }

    /// `Sat 16 Jan, 11:15`.
    pub fn short_day_and_time(&self, moment: jiff::civil::DateTime) -> String {
        let day = self.format_date(moment.date(), |formatters, date| {
            formatters.short_day.format(date).to_string()
        });
        t!(self, "day-and-time", day = day, time = self.time(moment.time())).into_owned()
    }

    /// `January 2027`.
    pub fn month_and_year(&self, date: Date) -> String {
        self.format_date(date, |formatters, date| {
            formatters.month_and_year.format(date).to_string()
        })
    }

    /// `January`.
    pub fn month(&self, date: Date) -> String {
        self.format_date(date, |formatters, date| formatters.month.format(date).to_string())
    }

    /// `Saturday`.
    pub fn weekday(&self, weekday: Weekday) -> String {
        self.format_date(a_date_on(weekday), |formatters, date| {
            formatters.weekday.format(date).to_string()
        })
    }

    /// `Sat`.
    pub fn short_weekday(&self, weekday: Weekday) -> String {
        self.format_date(a_date_on(weekday), |formatters, date| {
            formatters.short_weekday.format(date).to_string()
        })
    }

    /// `11:15`.
    pub fn time(&self, time: Time) -> String {
        let time = input::Time::try_new(time.hour() as u8, time.minute() as u8, 0, 0);
        self.format(|formatters| Some(formatters.time.format(&time.ok()?).to_string()))
    }

    /// `Saturday 16 January, 11:15`.
    pub fn day_and_time(&self, moment: jiff::civil::DateTime) -> String {
        let (day, time) = (self.day(moment.date()), self.time(moment.time()));
        t!(self, "day-and-time", day = day, time = time).into_owned()
    }

    /// `Valid up to and including 16 January 2027.`, with a time of day unless `end` is the midnight after that day.
    pub fn valid_until(&self, end: jiff::civil::DateTime) -> String {
        let last = end.saturating_sub(jiff::SignedDuration::from_millis(1));
        let mut day = self.date(last.date());
        if (last.hour(), last.minute()) != (23, 59) {
            day = t!(self, "day-and-time", day = day, time = self.time(last.time())).into_owned();
        }
        t!(self, "valid-until", day = day).into_owned()
    }

    /// `€28.00`, from minor units.
    pub fn money(&self, amount: i64, currency: Currency<'_>) -> String {
        let mut decimal = Decimal::from(amount);
        decimal.multiply_pow10(-i16::from(currency.digits));
        let number = self.format(|formatters| Some(formatters.number.format_to_string(&decimal)));
        self.with_currency(&number, currency.code)
    }

    /// `5.5%`, from 55,000 millionths.
    pub fn percent(&self, millionths: u32) -> String {
        let mut decimal = Decimal::from(millionths);
        decimal.multiply_pow10(-4);
        decimal.trim_end();
        let number = self.format(|formatters| Some(formatters.number.format_to_string(&decimal)));
        t!(self, "document-percent", number = number).into_owned()
    }

    /// A price in a list: `€14`, `€14.50` or `free`.
    pub fn price(&self, amount: i64, currency: Currency<'_>) -> String {
        let whole = 10_i64.saturating_pow(currency.digits.into());
        match amount {
            0 => t!(self, "free").into_owned(),
            _ if amount % whole == 0 => self.money(amount / whole, Currency { digits: 0, ..currency }),
            _ => self.money(amount, currency),
        }
    }

    /// A formatted number with the symbol or the code of its currency.
    pub fn with_currency(&self, number: &str, code: &str) -> String {
        match SYMBOLS.iter().find(|(known, _)| *known == code) {
            Some((_, symbol)) => t!(self, "money-with-symbol", amount = number, symbol = *symbol),
            None => t!(self, "money-with-code", amount = number, code = code),
        }
        .into_owned()
    }
}

fn a_date_on(weekday: Weekday) -> Date {
    // The 1st of January 2024 was a Monday.
    jiff::civil::date(2024, 1, weekday.to_monday_one_offset())
}
