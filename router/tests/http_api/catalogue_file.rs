//! The manual of the catalogue file is true and complete, and a wrong file gets all its mistakes at once.

use rotunda_protocol::version::RULES_V4;
use serde_json::{Map, Value};

use crate::test_router::{ADMIN, Answer, TestRouter, config};

fn manual() -> String {
    std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/catalogue.md")).unwrap()
}

/// The manual's blocks of YAML. The first is a whole catalogue.
fn examples() -> Vec<String> {
    let manual = manual();
    let blocks = manual.split("```yaml\n").skip(1);
    blocks
        .map(|rest| rest.split("```").next().unwrap().to_owned())
        .collect()
}

async fn import(file: String) -> (TestRouter, Answer) {
    let router = TestRouter::empty(config());
    router.cluster.raise_version(RULES_V4);
    let answer = router.put("/v1/admin/network", &[("authorization", ADMIN)], file).await;
    (router, answer)
}

#[tokio::test]
async fn each_example_of_the_manual_is_imported_and_survives_an_export() {
    let examples = examples();
    assert!(examples[0].lines().count() <= 20 && examples.len() > 20);
    let mut first: Value = serde_saphyr::from_str(&examples[0]).unwrap();
    let mut second = first["venues"][0].clone();
    second["id"] = "shipyard".into();
    first["venues"].as_array_mut().unwrap().push(second);
    for example in examples {
        let part = match example.lines().next().unwrap() {
            "# In a product" => "/venues/0/products/0",
            "# In a venue" => "/venues/0",
            _ => "",
        };
        let (mut file, fields): (_, Map<_, _>) = (first.clone(), serde_saphyr::from_str(&example).unwrap());
        file.pointer_mut(part).unwrap().as_object_mut().unwrap().extend(fields);
        let (router, imported) = import(file.to_string()).await;
        assert_eq!(imported.status, 200, "{example}{:?}", imported.body);
        crate::museums::assert_export_changes_nothing(&router, "harbour").await;
    }
}

#[test]
fn manual_names_every_field() {
    let document: Value = serde_json::from_str(include_str!("../../openapi.json")).unwrap();
    // The manual links to the pages that describe these.
    let elsewhere = ["NetworkFileSeller", "NetworkFileTheme", "NetworkFileLinks"];
    let schemas = document["components"]["schemas"].as_object().unwrap().iter();
    let parts = schemas.filter(|(name, _)| name.starts_with("NetworkFile") && !elsewhere.contains(&name.as_str()));
    let mut fields: Vec<_> = parts
        .filter_map(|(_, part)| part["properties"].as_object())
        .flat_map(Map::keys)
        .collect();
    assert!(fields.len() > 100);
    let manual = manual();
    fields.retain(|field| !manual.contains(&format!("`{field}`")));
    assert!(fields.is_empty(), "{fields:?}");
}

#[tokio::test]
async fn each_mistake_has_its_line_and_remedy_alone_and_among_the_others() {
    let child = "          - { id: child, name: \"L'enfant:\u{a0}petit\", type: CHILD, price: 0, max_age: 12 }\n";
    let file = examples().remove(0).replace("EUR", "GBP") + child;
    let mistakes = [
        ("network: {", "network:\u{a0}{", "no-break space (U+00A0)"),
        ("name: The Lighthouse", "name:", "name is empty"),
        (" city:", " ctiy:", "write `city`"),
        ("Europe/Lisbon", "Lisbon", "such as Europe/Lisbon"),
        ("capacity: 120", "capacity: many", "write a whole number"),
        ("payment: required", "cloakroom: free", "unknown field `cloakroom`"),
        ("[tue, wed, thu, fri, sat, sun]", "tue-sun", "write a list"),
        (
            "General admission",
            "Cold War: the exhibition",
            "put the text in quotes",
        ),
        ("slot_minutes: 30", "slot_minutes: 32", "use 30 or 35"),
        ("price: 900", "price: 9.50", "write pence: 950"),
        (
            "max_age: 12",
            "description: 2 adults, up to 3 children",
            "put the text in quotes",
        ),
    ];
    for mistakes in mistakes.chunks(1).chain([&mistakes[..]]) {
        let wrong = mistakes
            .iter()
            .fold(file.clone(), |file, (right, wrong, _)| file.replace(right, wrong));
        for wrong in [format!("\u{feff}{}", wrong.replace('\n', "\r\n")), wrong] {
            let (router, refused) = import(wrong).await;
            let refused = refused.json();
            let errors = refused["errors"].as_array().unwrap();
            assert_eq!(errors.len(), mistakes.len(), "{refused:#}");
            for (error, (right, _, remedy)) in errors.iter().zip(mistakes) {
                let line = file.lines().position(|line| line.contains(right)).unwrap() + 1;
                assert_eq!(error["line"], line, "{error}");
                assert!(error["detail"].as_str().unwrap().contains(remedy), "{error}");
            }
            assert_eq!(
                router.cluster.row_count(),
                TestRouter::empty(config()).cluster.row_count()
            );
        }
    }
}

#[tokio::test]
async fn wrong_rules_are_refused_with_a_remedy() {
    let file = examples().remove(0);
    let (in_venue, in_product, unit) = ("    ", "        ", "          - { id: x, type: OTHER, price: 100, ");
    for (place, rule, remedy) in [
        (in_product, "release: [{ monthly: 10 }]", "with months_ahead"),
        (in_product, "release: [{ weekly: tue, weeks_ahead: 0 }]", "use 1 to 51"),
        (
            in_product,
            "release: [{ days_ahead: 0, share_basis_points: 2000 }]",
            "for the rest",
        ),
        (in_product, "min_notice_hours: 2160", "raise book_ahead_days"),
        (in_product, "channels: [door]", "web, kiosk, counter"),
        (in_product, "keep: { counter: 30, phone: 11 }", "keep fewer"),
        (
            in_product,
            "fees: [{ id: x, name: X, amount: 1.5 }]",
            "write cents: 150",
        ),
        (in_product, "refund: no", "write never"),
        (
            in_product,
            "refund: { until_hour_before: 24 }",
            "write `until_hours_before`",
        ),
        (in_product, "change: [{ fee: 1 }, { fee: 2 }]", "remove one"),
        (in_product, "names: all", "buyer, each"),
        (
            in_product,
            "entry_closes_minutes_before: 15",
            "raise early_entry_minutes",
        ),
        (
            in_product,
            "questions: [{ id: x, label: X, kind: choice }]",
            "one option",
        ),
        (in_product, "doors: [{ id: x, valid: week }]", "slot, day"),
        (in_product, "kind: day", "there twice"),
        (unit, "pax: 3, max_pax: 2 }", "use 3 to 100"),
        (unit, "max_per: { pupil: 0.1 } }", "no other unit"),
        (unit, "suggested_price: 50 }", "use 100 to"),
        (in_venue, "goods: [{ id: x, name: X, kind: pass }]", "enter the price"),
        (
            in_venue,
            "goods: [{ id: x, name: X, price: 1, days: 3 }]",
            "set `kind` to pass",
        ),
        (
            in_venue,
            "goods: [{ id: x, name: X, price: 1, stock: 1, stock_per_day: 1 }]",
            "remove one",
        ),
    ] {
        let refused = import(format!("{file}{place}{rule}\n")).await.1.json();
        let Some([error]) = refused["errors"].as_array().map(Vec::as_slice) else {
            panic!("{rule}: {refused:#}")
        };
        assert_eq!(error["line"], file.lines().count() + 1, "{error}");
        assert!(error["detail"].as_str().unwrap().contains(remedy), "{error}");
    }
}

#[tokio::test]
async fn questions_with_one_id_agree_in_kind_and_per() {
    for (question, status) in [
        ("per: ticket", 200),
        ("per: order", 422),
        ("per: ticket, kind: yes_no", 422),
    ] {
        let garden = format!("name: Garden, questions: [{{ id: needs, label: Needs, {question} }}],");
        let (_, answer) = import(include_str!("answers/museums.yaml").replace("name: Garden,", &garden)).await;
        assert_eq!(answer.status, status, "{question}");
        let pointer = (status == 422).then_some("/venues/0/products/1/questions/1/id");
        assert_eq!(answer.json()["errors"][0]["pointer"].as_str(), pointer);
    }
}

#[tokio::test]
async fn rules_that_never_apply_get_a_note() {
    for (right, wrong, note) in [
        ("min_quantity: 10", "min_quantity: 41", "`min_quantity` above"),
        ("max_pax: 5 }] }", "max_pax: 51 }] }", "unit `family` of `tour`"),
        ("release: [", "min_notice_hours: 48, release: [", "batch 2 of `show`"),
        (
            "days: 3,",
            "days: 3, products: [day, genral],",
            ": `genral` of `three-days`.",
        ),
        ("days: 365,", "days: 365, products: [tour, day],", ": `day` of `year`."),
    ] {
        for (text, is_noted) in [(right, false), (wrong, true)] {
            let (_, imported) = import(include_str!("pages/rules.yaml").replace(right, text)).await;
            assert_eq!(imported.status, 200, "{:?}", imported.body);
            let notes = imported.json()["notes"].to_string();
            assert_eq!(notes.contains(note), is_noted, "{text}: {notes}");
        }
    }
}
