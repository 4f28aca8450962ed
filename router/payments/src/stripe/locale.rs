//! The languages of Stripe's payment page.

/// The values of the parameter `locale`. Stripe refuses a session with any other.
const LOCALES: &str = "bg cs da de el en en-GB es es-419 et fi fil fr fr-CA hr hu id it ja ko lt lv ms mt nb nl pl pt \
                       pt-BR ro ru sk sl sv th tr vi zh zh-HK zh-TW";

/// The locale for a canonical tag of BCP 47; `None` if the page does not exist in this language.
pub(super) fn of(tag: &str) -> Option<&'static str> {
    let find = |wanted: &str| LOCALES.split(' ').find(|locale| *locale == wanted);
    let has = |subtag: &str| tag.split('-').any(|part| part == subtag);
    match tag.split('-').next()? {
        "zh" if has("Hans") => Some("zh"),
        "zh" if has("HK") || has("MO") => Some("zh-HK"),
        "zh" if has("Hant") || has("TW") => Some("zh-TW"),
        "no" | "nn" => Some("nb"),
        language => find(tag).or_else(|| find(language)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_language_gets_the_nearest_locale_or_none() {
        for (tag, locale) in [
            ("pt-BR", Some("pt-BR")),
            ("pt-PT", Some("pt")),
            ("de-CH-1996", Some("de")),
            ("zh-Hant", Some("zh-TW")),
            ("zh-Hant-HK", Some("zh-HK")),
            ("no", Some("nb")),
            ("ar", None),
            ("", None),
        ] {
            assert_eq!(of(tag), locale, "{tag}");
        }
    }
}
