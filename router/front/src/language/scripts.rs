//! Adds the script that a language tag implies, by the likely subtags of CLDR (UTS 35). For a few languages the script
//! depends on the region. For all others it is the same in every region, so their tags are compared without it.

use std::borrow::Cow;

/// Other scripts of a language, each with the regions that use it.
type OtherScripts = &'static [(&'static str, &'static str)];

/// Languages with their usual script and the regions that use other scripts.
const SCRIPTS: [(&str, &str, OtherScripts); 15] = [
    ("az", "Latn", &[("Arab", "IQ IR"), ("Cyrl", "RU")]),
    ("ha", "Latn", &[("Arab", "CM SD")]),
    ("kk", "Cyrl", &[("Arab", "AF CN IR MN")]),
    ("ku", "Latn", &[("Arab", "IQ IR LB"), ("Cyrl", "AM AZ GE TM")]),
    ("ky", "Cyrl", &[("Arab", "CN"), ("Latn", "TR")]),
    ("mn", "Cyrl", &[("Mong", "CN")]),
    ("ms", "Latn", &[("Arab", "CC")]),
    ("pa", "Guru", &[("Arab", "PK")]),
    ("sd", "Arab", &[("Deva", "IN")]),
    ("sr", "Cyrl", &[("Latn", "ME RO TR")]),
    ("tg", "Cyrl", &[("Arab", "PK")]),
    ("ug", "Arab", &[("Cyrl", "KZ MN")]),
    ("uz", "Latn", &[("Arab", "AF"), ("Cyrl", "CN")]),
    ("yue", "Hant", &[("Hans", "CN")]),
    (
        "zh",
        "Hans",
        &[("Hant", "AU BN GB GF HK ID MO PA PF PH SR TH TW US VN")],
    ),
];

/// Adds the implied script to a tag: `zh-TW` becomes `zh-Hant-TW`.
pub(super) fn with_script(tag: &str) -> Cow<'_, str> {
    let (language, rest) = tag.split_at(tag.find('-').unwrap_or(tag.len()));
    let next = rest.split('-').nth(1).unwrap_or_default();
    let known = SCRIPTS.iter().find(|(known, ..)| known.eq_ignore_ascii_case(language));
    // A subtag of four letters is a script already.
    let Some((_, usual, others)) = known.filter(|_| next.len() != 4) else {
        return Cow::Borrowed(tag);
    };
    let is_there = |(_, regions): &&(&str, &str)| regions.split(' ').any(|region| region.eq_ignore_ascii_case(next));
    let script = others.iter().find(is_there).map_or(*usual, |(script, _)| *script);
    Cow::Owned(format!("{language}-{script}{rest}"))
}
