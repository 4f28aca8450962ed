//! Writes fees, terms, questions, doors and passes as a catalogue file has them.

use rotunda_booking::catalogue::{Door, Fee, PassDefinition, Question, TermStep, Texts, Translation};
use serde_json::{Value, json};

use super::{present, translations, unless_empty};

pub(super) fn fee(fee: &Fee) -> Value {
    let Fee {
        slug,
        name,
        texts,
        amount,
        per,
        channels,
        also_free,
    } = fee;
    present(json!({
        "id": slug,
        "name": name,
        "translations": translations(texts),
        "amount": amount,
        "per": per.as_str(),
        "channels": channels.names(),
        "also_free": also_free.then_some(true),
    }))
}

pub(super) fn terms(steps: &[TermStep]) -> Value {
    match steps {
        [] => "never".into(),
        [one] => step(one),
        all => all.iter().map(step).collect(),
    }
}

fn step(step: &TermStep) -> Value {
    let TermStep {
        until_hours_before,
        fee,
        fee_basis_points,
    } = *step;
    present(json!({
        "until_hours_before": until_hours_before,
        "fee": (fee > 0).then_some(fee),
        "fee_basis_points": (fee_basis_points > 0).then_some(fee_basis_points),
    }))
}

pub(super) fn question(question: &Question) -> Value {
    let Question {
        slug,
        label,
        texts,
        kind,
        per,
        required,
        options,
        show_at_gate,
    } = question;
    let translation = |translation: &Translation| {
        let option = |(_, texts): &(String, Texts)| texts.translation(&translation.language)?.name.clone();
        let options: Value = options.iter().filter_map(option).collect();
        let texts = json!({ "label": translation.name, "description": translation.description, "options": options });
        (translation.language.clone(), present(texts))
    };
    present(json!({
        "id": slug,
        "label": label,
        "description": unless_empty(&texts.description),
        "translations": texts.translations.iter().map(translation).collect::<Value>(),
        "kind": kind.as_str(),
        "per": per.as_str(),
        "required": required.then_some(true),
        "options": options.iter().map(|(option, _)| option.as_str()).collect::<Value>(),
        "show_at_gate": show_at_gate.then_some(true),
    }))
}

pub(super) fn door(door: &Door) -> Value {
    let Door {
        slug,
        name,
        texts,
        valid,
    } = door;
    present(json!({ "id": slug, "name": name, "translations": translations(texts), "valid": valid.as_str() }))
}

pub(super) fn pass(pass: &PassDefinition) -> Value {
    let PassDefinition {
        venues,
        products,
        use_within_days,
        days,
        valid_from,
        entries,
        id_required,
        pax,
    } = pass;
    json!({
        "venues": venues,
        "products": products,
        "use_within_days": use_within_days,
        "days": days,
        "valid_from": valid_from.as_str(),
        "entries": entries.as_str(),
        "id_required": id_required.then_some(true),
        "pax": (*pax > 1).then_some(pax),
    })
}
