//! Dates and money.

use jiff::civil::{date, time};
use rotunda_languages::{Currency, LANGUAGES, Language};

#[test]
fn every_language_writes_dates_with_latin_digits() {
    for language in &LANGUAGES {
        assert!(language.day(date(2027, 1, 16)).contains("16"), "{}", language.tag);
        assert!(language.time(time(11, 15, 0, 0)).contains("11:15"), "{}", language.tag);
    }
    assert_eq!(LANGUAGES[0].day(date(2027, 1, 16)), "Saturday 16 January");
}

#[test]
fn money_has_the_digits_of_its_currency() {
    let (english, german) = (&LANGUAGES[0], Language::of("de").unwrap());
    let currency = |code, digits| Currency { code, digits };
    assert_eq!(english.money(2_800, currency("EUR", 2)), "€28.00");
    assert_eq!(english.money(5, currency("EUR", 2)), "€0.05");
    assert_eq!(english.money(0, currency("EUR", 2)), "€0.00");
    assert_eq!(english.price(1_400, currency("EUR", 2)), "€14");
    assert_eq!(english.price(1_800, currency("JPY", 0)), "¥1,800");
    assert_eq!(english.price(2_500, currency("KWD", 3)), "KWD\u{a0}2.500");
    assert_eq!(german.money(123_450, currency("EUR", 2)), "1.234,50\u{a0}€");
}

#[test]
fn documents_have_dates_with_years_and_rates_without_trailing_zeros() {
    let (english, german) = (&LANGUAGES[0], Language::of("de").unwrap());
    assert_eq!(english.date(date(2027, 1, 16)), "16 January 2027");
    assert_eq!(Language::of("ja").unwrap().date(date(2027, 1, 16)), "2027年1月16日");
    let rates = [0, 500, 55_000, 200_000].map(|rate| english.percent(rate));
    assert_eq!(rates, ["0%", "0.05%", "5.5%", "20%"]);
    assert_eq!(german.percent(55_000), "5,5\u{a0}%");
}
