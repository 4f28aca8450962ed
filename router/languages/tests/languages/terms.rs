//! The wording of terms.

use rotunda_languages::terms::{Fee, ProductRules, Rule, Step};
use rotunda_languages::{Currency, LANGUAGES};

const EUR: Currency<'_> = Currency { code: "EUR", digits: 2 };

#[test]
fn every_language_names_each_deadline_and_fee() {
    let late = Step {
        until_hours_before: 36,
        fee: Fee { amount: 275 },
        fee_basis_points: 4_000,
    };
    let refund = Rule::Steps(vec![
        Step {
            until_hours_before: 14 * 24,
            ..Step::default()
        },
        late,
    ]);
    for language in &LANGUAGES {
        assert!(language.terms(None, None, EUR).is_empty());
        let text = language.terms(Some(&refund), None, EUR).join(" ");
        for part in ["14", "36", &language.money(275, EUR), &language.percent(400_000)] {
            assert!(text.contains(part), "{part} in {text}");
        }
    }
}

#[test]
fn products_are_named_only_if_their_terms_differ() {
    let product = |name: &str, refund| ProductRules {
        name: name.to_owned(),
        refund,
        change: None,
    };
    let palace = product("Palace", Some(Rule::Steps(Vec::new())));
    let beside = |other| LANGUAGES[0].terms_of_order(&[palace.clone(), other], true, EUR);
    let never = "Tickets cannot be cancelled or refunded. Changes until the visit begins: no fee.";
    assert_eq!(beside(product("Tower", palace.refund.clone())), [never]);
    assert_eq!(
        beside(product("Garden", None)),
        [
            format!("Palace – {never}").as_str(),
            "Garden – Cancellation until the visit begins: no fee. Changes until the visit begins: no fee.",
            "The pass can be cancelled only while all its visits can.",
        ]
    );
}
