//! Validates the names and questions of a product.

use super::fields::{Report, pointer_segment};
use super::texts::texts;
use crate::catalogue::bounds::{MAX_OPTIONS, MAX_QUESTIONS, MAX_TRANSLATIONS};
use crate::catalogue::language::canonical;
use crate::catalogue::{
    Form, Names, Per, ProductDescription, Question, QuestionDescription, QuestionKind, Texts, Translation,
    TranslationDescription,
};

/// Validates the form of the product at `at`.
pub(super) fn form(at: &str, product: &ProductDescription, language: &str, report: &mut Report) -> Form {
    let names = report.choice(format!("{at}/names"), product.names.as_ref(), Names::ALL, Names::as_str);
    let (at, all) = (format!("{at}/questions"), &product.questions);
    report.ids(&at, all.iter().map(|question| question.id.as_str()), "question");
    let questions = report.each(&at, all, (MAX_QUESTIONS, "questions"), |at, one, report| {
        question(at, one, language, report)
    });
    Form { names, questions }
}

fn question(at: &str, question: &QuestionDescription, language: &str, report: &mut Report) -> Question {
    report.name(format!("{at}/label"), &question.label);
    let translations = question
        .translations
        .iter()
        .map(|(language, texts)| TranslationDescription {
            language: language.clone(),
            name: Some(texts.label.clone()),
            description: texts.description.clone(),
            city: None,
        });
    let translations: Vec<_> = translations.collect();
    let kind = match question.kind.as_ref() {
        None => Some(QuestionKind::Text),
        kind => report.choice(format!("{at}/kind"), kind, QuestionKind::ALL, QuestionKind::as_str),
    };
    match (kind, question.options.len()) {
        (Some(QuestionKind::Choice), 0) => report.add(format!("{at}/options"), "list at least one option"),
        (Some(QuestionKind::Text | QuestionKind::YesNo), 1..) => {
            report.add(
                format!("{at}/options"),
                "only a choice has options; set `kind` to choice, or remove them",
            );
        }
        _ => {}
    }
    let per = report.choice(format!("{at}/per"), question.per.as_ref(), Per::ALL, Per::as_str);
    Question {
        slug: question.id.clone(),
        label: question.label.clone(),
        texts: texts(at, question.description.as_deref(), &translations, language, report),
        kind: kind.unwrap_or(QuestionKind::Text),
        per: per.unwrap_or(Per::Order),
        required: question.required.unwrap_or(false),
        options: options(at, question, report),
        show_at_gate: question.show_at_gate.unwrap_or(false),
    }
}

/// Returns each option with its translations.
fn options(at: &str, question: &QuestionDescription, report: &mut Report) -> Vec<(String, Texts)> {
    let mut options: Vec<(String, Texts)> = Vec::new();
    let bound = (MAX_OPTIONS, "options");
    report.each(
        &format!("{at}/options"),
        &question.options,
        bound,
        |at, option, report| {
            report.name(at, option);
            if options.iter().any(|(earlier, _)| earlier == option) {
                report.add(at, format!("lists {option:?} twice; remove one"));
            }
            options.push((option.clone(), Texts::default()));
        },
    );
    for (language, translated) in question.translations.iter().take(MAX_TRANSLATIONS) {
        let at = format!("{at}/translations/{}/options", pointer_segment(language));
        let (found, needed) = (translated.options.len(), question.options.len());
        if found != 0 && found != needed {
            report.add(
                &at,
                format!("has {found} options; translate all {needed}, in their order"),
            );
        }
        let language = canonical(language).unwrap_or_default();
        for (index, ((_, texts), name)) in options.iter_mut().zip(&translated.options).enumerate() {
            report.name(format!("{at}/{index}"), name);
            let position = texts.translations.partition_point(|other| other.language < language);
            let translation = Translation {
                language: language.clone(),
                name: Some(name.clone()),
                description: None,
            };
            texts.translations.insert(position, translation);
        }
    }
    options
}
