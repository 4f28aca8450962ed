//! What an import checks beyond its own file, what it warns about, and tax rates from the file to the journal.

use rotunda_booking::catalogue::{self, NetworkDescription};
use rotunda_booking::command::{Command, Operation};
use rotunda_front::backend::Backend;

use super::*;

fn venue(id: &str) -> Value {
    let units = json!([{ "id": "adult", "type": "ADULT", "price": 1600 }]);
    json!({
        "id": id, "name": id, "city": "Berlin", "time_zone": "UTC", "currency": "EUR", "tax_basis_points": 1000,
        "building_capacity": 500, "opening": [{ "days": ["tue"], "from": "10:00", "to": "11:00" }],
        "products": [{
            "id": "general", "name": "General", "kind": "timed", "slot_minutes": 60, "visit_minutes": 60,
            "capacity_per_slot": 50, "units": units,
        }],
    })
}

fn selling(id: &str, tax_id: &str, series: &str) -> Value {
    let mut venue = venue(id);
    venue["seller"] = json!({ "name": "Stiftung", "address": "Hof 2", "tax_id": tax_id, "series": series });
    venue
}

fn file(network: &str, venues: &[Value]) -> Value {
    json!({ "network": { "id": network, "name": network }, "venues": venues })
}

/// A file with two venues and their bundle `pass`.
fn with_pass(network: &str, [one, other]: [&str; 2]) -> Value {
    let mut file = file(network, &[venue(one), venue(other)]);
    file["bundles"] = json!([{
        "id": "pass", "name": "Pass", "currency": "EUR",
        "legs": [{ "venue": one, "product": "general" }, { "venue": other, "product": "general" }],
        "units": [{ "id": "adult", "price": 2500, "legs": { one: "adult", other: "adult" } }],
    }]);
    file
}

fn new_cluster() -> TestRouter {
    let router = TestRouter::empty(config());
    router.cluster.raise_version(rotunda_protocol::version::RULES_V4);
    router
}

async fn import(router: &TestRouter, file: &Value) -> Answer {
    let headers = [("authorization", ADMIN), JSON];
    router.put("/v1/admin/network", &headers, file.to_string()).await
}

/// Returns the notes.
async fn imported(router: &TestRouter, file: &Value) -> String {
    let answer = import(router, file).await;
    assert_eq!(answer.status, 200, "{}", text(&answer));
    answer.json()["notes"].to_string()
}

async fn assert_refused(router: &TestRouter, file: &Value, pointer: &str) {
    let answer = import(router, file).await;
    assert_eq!(answer.status, 422, "{}", text(&answer));
    assert_eq!(answer.json()["errors"][0]["pointer"], pointer);
}

/// Replaces the catalogues of known venues without the checks of an import, as older versions did.
async fn store_unchecked(router: &TestRouter, file: Value) {
    let description: NetworkDescription = serde_json::from_value(file).unwrap();
    for definition in catalogue::validate(&description).unwrap().venues {
        let command = Command {
            key: None,
            fingerprint: 0,
            venue: router.cluster.map().venue(&definition.slug).unwrap().number,
            actor: None,
            operation: Operation::ImportVenue(Box::new(definition)),
        };
        let deadline = tokio::time::Instant::now() + std::time::Duration::from_secs(60);
        router.cluster.submit(&command, deadline).await.unwrap();
    }
}

async fn order_pass(router: &TestRouter, number: u32) -> String {
    let slot = "general@2026-12-01T10:00+00:00";
    let body = json!({ "bundle": "pass", "units": { "adult": 1 }, "slots": [slot, slot] });
    post(router, "/v1/orders", number, &body.to_string()).await.to_string()
}

#[tokio::test]
async fn series_of_stored_venues_is_refused_in_every_network() {
    let router = new_cluster();
    let both = |north, south| file("a", &[selling("north", "DE1", north), selling("south", "DE1", south)]);
    imported(&router, &both("REN", "RES")).await;
    for clash in [
        file("a", &[selling("south", "DE1", "REN")]),
        file("b", &[selling("east", "de 1", "ren")]),
    ] {
        assert_refused(&router, &clash, "/venues/0/seller/series").await;
    }
    imported(&router, &file("b", &[selling("east", "DE2", "REN")])).await;
    imported(&router, &both("REN", "RES")).await;

    store_unchecked(&router, file("b", &[selling("east", "DE1", "REN")])).await;
    let notes = imported(&router, &both("REN", "RES")).await;
    assert!(notes.contains("north and east have the same tax number"), "{notes}");
}

#[tokio::test]
async fn id_of_a_stored_bundle_is_refused_and_a_stored_clash_does_not_stop_the_first_sale() {
    let router = new_cluster();
    let first = with_pass("a", ["north", "south"]);
    imported(&router, &first).await;
    assert_refused(&router, &with_pass("a", ["up", "down"]), "/bundles/0/id").await;
    assert_refused(&router, &with_pass("b", ["east", "west"]), "/bundles/0/id").await;

    store_unchecked(&router, with_pass("b", ["east", "west"])).await;
    assert!(order_pass(&router, 1).await.contains("north"));
    assert_eq!(
        router.get("/v1/bundles").await.json()["bundles"]
            .as_array()
            .unwrap()
            .len(),
        1
    );
    assert!(
        imported(&router, &first)
            .await
            .contains("have a bundle `pass`: east, west")
    );
}

#[tokio::test]
async fn file_with_one_venue_of_a_bundle_keeps_the_bundle() {
    let router = new_cluster();
    imported(&router, &with_pass("a", ["north", "south"])).await;
    let mut south = file("a", &[venue("south")]);
    assert!(imported(&router, &south).await.contains("stay as they are: pass"));
    order_pass(&router, 1).await;
    south["venues"][0]["products"][0]["id"] = json!("other");
    assert_refused(&router, &south, "/venues/0").await;
    // A file with all its venues removes it.
    imported(&router, &file("a", &[venue("north"), venue("south")])).await;
    imported(&router, &south).await;
}

#[tokio::test]
async fn import_and_edit_warn_of_prices_and_texts_that_fail_later() {
    let router = new_cluster();
    let mut network = with_pass("a", ["north", "south"]);
    network["venues"][0] = selling("north", "KW1", "N");
    for at in ["/venues/0/currency", "/venues/1/currency", "/bundles/0/currency"] {
        *network.pointer_mut(at).unwrap() = json!("KWD");
    }
    network["venues"][1]["products"][0]["units"][0]["price"] = json!(1_150);
    assert_eq!(imported(&router, &network).await, "null");
    let validated = catalogue::validate(&serde_json::from_value(network.clone()).unwrap()).unwrap();
    assert_eq!(validated.bundles[0].units[0].shares, [1_450, 1_050]);

    let path = "/v1/admin/venues/north/catalogue/products/general/units/adult";
    let headers = [("authorization", MANAGER), JSON];
    let edited = router
        .request("PATCH", path, &headers, r#"{"price":1605}"#.to_owned())
        .await;
    assert!(edited.json()["notes"][0].as_str().unwrap().contains("multiples of 10"));

    network["venues"][0]["seller"]["name"] = json!("深圳博物馆");
    network["venues"][0]["products"][0]["name"] = json!("입장권");
    network["venues"][1]["products"][0]["name"] = json!("입장권");
    network["venues"][1]["products"][0]["units"][0]["price"] = json!(1_155);
    let notes = imported(&router, &network).await;
    for part in [
        "`seller.name` (圳), product `general` (입)",
        "south: These prices",
        "unit `adult` of `general`",
    ] {
        assert!(notes.contains(part), "{notes}");
    }
    assert!(!notes.contains("south: Invoices"), "{notes}");
}

/// Sells one of each price at a new venue, and returns the invoice and the journal.
async fn sell_at(router: &TestRouter, mut venue: Value, prices: &[i64]) -> (Value, String) {
    let id = |n: usize| format!("u{n}");
    let unit = |(n, price)| json!({ "id": id(n), "type": "OTHER", "price": price });
    venue["products"][0]["units"] = prices.iter().enumerate().map(unit).collect();
    imported(router, &file("a", &[venue])).await;
    let line = |n| json!({ "slot": "general@2026-12-01T10:00+00:00", "unit": id(n), "quantity": 1 });
    let lines: Value = (0..prices.len()).map(line).collect();
    let booking = sell(router, 1, &json!({ "venue": "north", "lines": lines }).to_string()).await;
    let invoice = read(router, &format!("{booking}/documents")).await.json()["documents"][0].clone();
    let journal = read(router, &format!("/v1/venues/north/journal?{NOVEMBER}")).await;
    (invoice, text(&journal).to_owned())
}

#[tokio::test]
async fn invoice_in_yen_and_its_journal_round_the_tax_once() {
    let mut venue = selling("north", "T1", "N");
    venue["currency"] = json!("JPY");
    let (invoice, journal) = sell_at(&new_cluster(), venue, &[1_600, 1_050, 1_600, 500]).await;
    assert_eq!(invoice["taxes"][0]["tax"]["amount"], 432);
    assert!(journal.contains(",card,tax,432,JPY,10,"), "{journal}");
}

#[tokio::test]
async fn tax_rate_may_have_a_fraction_of_a_basis_point() {
    let (router, mut venue) = (new_cluster(), selling("north", "US1", "N"));
    venue["tax_basis_points"] = json!(887.5);
    venue["seller"]["accounts"] = json!({ "tax_888": "2200" });
    let (invoice, journal) = sell_at(&router, venue, &[108_875]).await;
    let tax = &invoice["taxes"][0];
    assert_eq!(tax["tax"]["amount"], 8_875);
    assert_eq!(
        [&tax["basis_points"], &tax["exact_basis_points"]],
        [&json!(888), &json!(887.5)]
    );
    assert!(journal.contains(",card,2200,88.75,EUR,8.875,"), "{journal}");
    assert_eq!(router.get("/v1/venues/north").await.json()["tax_basis_points"], 888);

    let headers = [("authorization", ADMIN)];
    let exported = router.request("GET", "/v1/admin/network?format=yaml", &headers, String::new());
    let exported = text(&exported.await).to_owned();
    assert!(exported.contains("tax_basis_points: 887.5\n"), "{exported}");
    assert_eq!(
        router.put("/v1/admin/network", &headers, exported).await.json()["changed"],
        false
    );
}

#[tokio::test]
async fn bundle_that_gets_another_venue_is_sold_in_its_new_form() {
    let router = new_cluster();
    imported(&router, &with_pass("a", ["north", "south"])).await;
    imported(&router, &with_pass("a", ["east", "south"])).await;
    assert!(order_pass(&router, 1).await.contains("east"));
}
