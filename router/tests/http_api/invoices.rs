//! Tests of invoices that golden scripts cannot show: pages of long lists, files that are not UTF-8, the keys of
//! recipients, and the shop's pages.

mod catalogue_files;
mod on_account;

use std::collections::BTreeMap;

use rotunda_router::config::Config;
use serde_json::{Value, json};

use crate::test_router::{ADMIN, Answer, MANAGER, NETWORK, TestRouter, config, hold, key};

const VENUE: &str = "/v1/venues/lisbon-tides";
const NOVEMBER: &str = "from=2026-11-01&to=2026-11-30";
const JSON: (&str, &str) = ("content-type", "application/json");

fn text(answer: &Answer) -> &str {
    std::str::from_utf8(&answer.body).unwrap()
}

async fn read(router: &TestRouter, path: &str) -> Answer {
    let answer = router.request("GET", path, &[("authorization", MANAGER)], String::new());
    let answer = answer.await;
    assert_eq!(answer.status, 200, "{path}: {}", String::from_utf8_lossy(&answer.body));
    answer
}

/// A request of the manager, under the key with this number.
async fn post(router: &TestRouter, path: &str, number: u32, body: &str) -> Value {
    let headers = [("authorization", MANAGER), ("idempotency-key", &key(number)), JSON];
    let answer = router.request("POST", path, &headers, body.to_owned()).await;
    assert!(answer.status.is_success(), "{path}: {}", text(&answer));
    answer.json()
}

/// Sells a booking by card, and returns its path.
async fn sell(router: &TestRouter, number: u32, body: &str) -> String {
    let held = post(router, "/v1/bookings", number, body).await;
    let path = format!("/v1/bookings/{}", held["id"].as_str().unwrap());
    let card = r#"{"payment":{"method":"card"}}"#;
    post(router, &format!("{path}/confirm"), number, card).await;
    path
}

/// Imports the catalogue with something in the place of a line of the seller of `lisbon-tides`.
async fn import_with_seller(router: &TestRouter, lines: &str) -> Answer {
    let catalogue = NETWORK.replace("series: TIDES", lines);
    let headers = [("authorization", ADMIN)];
    let answer = router.put("/v1/admin/network", &headers, catalogue).await;
    assert_eq!(answer.status, 200, "{}", text(&answer));
    answer
}

async fn set_recipient(router: &TestRouter, of: &str, name: &str) -> Answer {
    let body = json!({ "name": name, "address": "Rua do Ouro 12" });
    router.put(&format!("{of}/recipient"), &[JSON], body.to_string()).await
}

#[tokio::test]
async fn documents_do_not_change_with_the_catalogue() {
    let router = TestRouter::with_orders(config()).await;
    let booking = sell(&router, 1, &hold(2)).await;
    let (list, pdf) = (
        format!("{booking}/documents"),
        format!("{booking}/documents/TIDES-000001"),
    );
    let before = (read(&router, &list).await, read(&router, &pdf).await);
    assert!(before.1.body.starts_with(b"%PDF-"));
    assert_eq!(before.1.header("cache-control"), "no-store");
    assert_eq!(
        before.1.header("content-disposition"),
        "attachment; filename=\"TIDES-000001.pdf\""
    );
    import_with_seller(&router, "series: MAR\n      footer: Under new management").await;
    assert_eq!(read(&router, &list).await.body, before.0.body);
    assert!(read(&router, &pdf).await.body == before.1.body);
    let next = sell(&router, 2, &hold(1)).await;
    let next = &read(&router, &format!("{next}/documents")).await.json()["documents"][0];
    assert_eq!(next["number"], "MAR-000002");
    assert_eq!(next["seller"]["footer"], "Under new management");
    // The id of one booking does not open the invoice of another.
    assert_eq!(
        router.get(&format!("{list}/MAR-000002")).await.code(),
        "unknown_document"
    );
}

#[tokio::test]
async fn pages_add_up_to_the_whole() {
    let router = TestRouter::with_orders(config()).await;
    for number in 1..=5 {
        let booking = sell(&router, number, &hold(number)).await;
        if number % 2 == 0 {
            post(&router, &format!("{booking}/cancel"), number, "{}").await;
        }
    }
    let (mut numbers, mut cursor) = (Vec::new(), Some(String::new()));
    while let Some(next) = cursor {
        let page = read(&router, &format!("{VENUE}/documents?{NOVEMBER}&limit=3{next}"))
            .await
            .json();
        let documents = page["documents"].as_array().unwrap().iter();
        numbers.extend(documents.map(|document| document["number"].as_str().unwrap().replace("TIDES-", "")));
        cursor = page["next_cursor"].as_str().map(|next| format!("&cursor={next}"));
    }
    assert_eq!(numbers.join(" "), "000001 000002 C000001 000003 000004 C000002 000005");
    for export in ["journal", "till-export"] {
        let path = format!("{VENUE}/{export}?{NOVEMBER}&format=csv");
        let (mut rows, mut after, mut parts) = (String::new(), "0".to_owned(), 0);
        while !after.is_empty() {
            let part = read(&router, &format!("{path}&limit=3&after={after}")).await;
            rows.push_str(text(&part).split_once('\n').unwrap().1);
            (after, parts) = (part.header("rotunda-next-after").to_owned(), parts + 1);
        }
        let whole = read(&router, &path).await;
        assert_eq!((rows.as_str(), parts), (text(&whole).split_once('\n').unwrap().1, 3));
    }
}

/// Tickets at 6 %, two audio guides at 23 %, and a donation; then the guides are refunded and the tickets exchanged.
/// Returns the booking's path.
async fn sell_and_correct(router: &TestRouter) -> String {
    let mut body: Value = serde_json::from_str(&hold(2)).unwrap();
    let donation = json!({ "good": "donation", "amount": { "amount": 500, "currency": "EUR" } });
    body["goods"] = json!([{ "good": "audio-guide", "quantity": 2 }, donation]);
    let booking = sell(router, 1, &body.to_string()).await;
    post(router, &format!("{booking}/cancel"), 2, r#"{"lines":[64]}"#).await;
    let line = json!({ "slot": "general@2026-12-02T10:00+00:00", "unit": "adult", "quantity": 3 });
    let exchange = json!({ "lines": [line], "payment": { "method": "card" } });
    post(router, &format!("{booking}/rebook"), 3, &exchange.to_string()).await;
    booking
}

#[tokio::test]
async fn journal_has_the_balances_of_the_ledger() {
    let router = TestRouter::with_orders(config()).await;
    sell_and_correct(&router).await;
    let mut balances: BTreeMap<String, i64> = BTreeMap::new();
    let ledger = read(&router, &format!("{VENUE}/ledger")).await.json();
    let lines = ledger["data"].as_array().unwrap().iter();
    for posting in lines.flat_map(|line| line["postings"].as_array().unwrap()) {
        let account = posting["account"].as_str().unwrap().to_owned();
        *balances.entry(account).or_default() += posting["amount"].as_i64().unwrap();
    }
    assert_eq!((balances["card"], balances["donations"]), (5_500, -500));
    let journal = read(&router, &format!("{VENUE}/journal?{NOVEMBER}")).await;
    for row in text(&journal).lines().skip(1) {
        let cells: Vec<&str> = row.split(',').collect();
        let amount: i64 = cells[10].replace('.', "").parse().unwrap();
        *balances.get_mut(cells[8]).unwrap() -= amount;
        *balances.get_mut(cells[9]).unwrap() += amount;
    }
    assert!(balances.values().all(|left| *left == 0), "{balances:?}");
}

#[tokio::test]
async fn datev_batch_has_gross_amounts_on_an_account_for_each_rate() {
    let router = TestRouter::with_orders(config()).await;
    sell_and_correct(&router).await;
    let accounts = "series: TIDES\n      accounts: { datev_consultant: '1001', datev_client: '7', \
                    datev_fiscal_year: '0701', card: '1460', takings: '10000', donations: '4040', sales: '4300'";
    let path = format!("{VENUE}/journal?{NOVEMBER}&format=datev");
    import_with_seller(&router, &format!("{accounts} }}")).await;
    // `sales` must not take another rate than the venue's.
    let refused = router
        .request("GET", &path, &[("authorization", MANAGER)], String::new())
        .await;
    assert!(refused.json()["detail"].as_str().unwrap().ends_with("for: sales_2300."));
    import_with_seller(&router, &format!("{accounts}, sales_2300: '4400' }}")).await;
    let batch = read(&router, &path).await;
    let batch: String = batch.body.iter().map(|byte| char::from(*byte)).collect();
    let rows: Vec<Vec<&str>> = batch
        .split_terminator("\r\n")
        .map(|row| row.split(';').collect())
        .collect();
    assert_eq!(rows[0].len(), 31);
    assert_eq!(rows[0][10..16], ["1001", "7", "20260701", "4", "20261101", "20261130"]);
    assert!(rows[1..].iter().all(|row| row.len() == 125));
    assert_eq!(
        [rows[1][8], rows[1][113], rows[2][113]],
        ["BU-Schlüssel", "Festschreibung", "0"]
    );
    let shown = |row: &Vec<&str>| [0, 1, 6, 7, 9, 10].map(|field| row[field].trim_matches('"')).join(" ");
    assert_eq!(
        rows[2..].iter().map(shown).collect::<Vec<_>>(),
        [
            "28,00 S 1460 4300 2211 TIDES-000001",
            "8,00 S 1460 4400 2211 TIDES-000001",
            "5,00 S 1460 4040 2211 TIDES-000001",
            "8,00 H 10000 4400 2211 TIDES-C000001",
            "28,00 H 10000 4300 2211 TIDES-C000002",
            "42,00 S 10000 4300 2211 TIDES-000002",
            "14,00 S 1460 10000 2211 TIDES-000002",
        ]
    );
}

#[tokio::test]
async fn datev_numbers_out_of_range_are_named_at_the_import_and_stop_the_export() {
    let router = TestRouter::with_orders(config()).await;
    let accounts = "series: TIDES\n      accounts: { datev_consultant: '12', datev_client: '1234567' }";
    let imported = import_with_seller(&router, accounts).await;
    let path = format!("{VENUE}/journal?{NOVEMBER}&format=datev");
    let headers = [("authorization", MANAGER)];
    let refused = router.request("GET", &path, &headers, String::new()).await;
    assert_eq!(refused.code(), "accounts_missing");
    for range in ["datev_consultant (1001 to 9999999)", "datev_client (1 to 99999)"] {
        assert!(text(&imported).contains(range) && text(&refused).contains(range));
    }
}

#[tokio::test]
async fn xero_gets_one_balanced_journal_for_each_day() {
    let router = TestRouter::with_orders(config()).await;
    sell_and_correct(&router).await;
    router.cluster.advance(24 * 60);
    sell(&router, 4, &hold(1)).await;
    let path = format!("{VENUE}/journal?{NOVEMBER}&format=xero");
    let headers = [("authorization", MANAGER)];
    let refused = router.request("GET", &path, &headers, String::new()).await;
    assert!(text(&refused).contains("for: card, donations, sales, takings, tax, xero_tax_rate."));
    let accounts = "series: TIDES\n      accounts: { card: '612', takings: '615', donations: '260', sales: '200', \
                    tax_600: '821', xero_tax_rate: No VAT }";
    import_with_seller(&router, accounts).await;
    let file = read(&router, &path).await;
    let mut rows = text(&file).lines();
    assert!(
        rows.next()
            .unwrap()
            .starts_with("*Narration,*Date,Description,*AccountCode,*TaxRate,*Amount,")
    );
    let shown = |row: &'_ str| {
        row.replace("Rotunda lisbon-tides: ledger lines ", "")
            .replace(",,,,", "")
    };
    assert_eq!(
        rows.map(shown).collect::<Vec<_>>(),
        [
            "1 to 3,22 Nov 2026,takings,615,No VAT,-8.00",
            "1 to 3,22 Nov 2026,sales 6%,200,No VAT,-39.62",
            "1 to 3,22 Nov 2026,tax 6%,821,No VAT,-2.38",
            "1 to 3,22 Nov 2026,card,612,No VAT,55.00",
            "1 to 3,22 Nov 2026,donations,260,No VAT,-5.00",
            "4 to 4,23 Nov 2026,sales 6%,200,No VAT,-13.21",
            "4 to 4,23 Nov 2026,tax 6%,821,No VAT,-0.79",
            "4 to 4,23 Nov 2026,card,612,No VAT,14.00",
        ]
    );
}

#[tokio::test]
async fn names_in_csv_are_not_formulas() {
    let router = TestRouter::with_orders(config()).await;
    let catalogue = NETWORK.replace("name: Audio guide", r#"name: '=SUM(1,"2")'"#);
    router
        .put("/v1/admin/network", &[("authorization", ADMIN)], catalogue)
        .await;
    sell(
        &router,
        1,
        r#"{"venue":"lisbon-tides","goods":[{"good":"audio-guide"}]}"#,
    )
    .await;
    let export = read(&router, &format!("{VENUE}/till-export?format=csv")).await;
    assert!(text(&export).contains(r#","'=SUM(1,""2"")","#), "{}", text(&export));
}

#[tokio::test]
async fn recipients_are_moved_to_a_new_key() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("contact-keys");
    rotunda_contacts::key_file::add_key(&file, "2026-11-22").unwrap();
    let settings = Config {
        contact_keys_file: Some(file.clone()),
        ..config()
    };
    let router = TestRouter::with_orders(settings.clone()).await;
    let behind = router.second_router(&settings);
    let mut last = String::new();
    // More than a page.
    for number in 0..51 {
        last = sell(&router, number, &hold(1)).await;
        assert_eq!(set_recipient(&router, &last, "Acme").await.status, 200);
    }
    let old_keys = std::fs::read_to_string(&file).unwrap();
    rotunda_contacts::key_file::add_key(&file, "2026-12-22").unwrap();
    router.state.contacts.reload();
    let rekey = "/v1/admin/venues/lisbon-tides/contacts/rekey";
    let send = async |path: &str| {
        router
            .request("POST", path, &[("authorization", ADMIN)], String::new())
            .await
    };
    let first = send(rekey).await.json();
    let second = send(&format!("{rekey}?cursor={}", first["next_cursor"].as_str().unwrap())).await;
    assert_eq!(first["moved"], 50);
    assert_eq!(
        second.json(),
        json!({ "key": 2, "moved": 1, "current": 0, "unreadable": 0 })
    );
    let both_keys = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, both_keys.strip_prefix(&old_keys).unwrap()).unwrap();
    router.state.contacts.reload();
    assert_eq!(
        router.get(&format!("{last}/recipient")).await.json()["recipient"]["name"],
        "Acme"
    );
    // A router without the new key must not print the invoice without its recipient.
    let refused = behind.get(&format!("{last}/documents/TIDES-000051")).await;
    assert_eq!(refused.code(), "contacts_unavailable");
}

#[tokio::test]
async fn buyer_gets_an_invoice_with_an_address_in_the_shop() {
    let router = TestRouter::with_contact_keys().await;
    let id = post(&router, "/v1/orders", 1, &hold(2)).await["id"].clone();
    let (order, page) = ["/v1/orders", "/order/de"]
        .map(|at| format!("{at}/{}", id.as_str().unwrap()))
        .into();
    post(
        &router,
        &format!("{order}/confirm"),
        2,
        r#"{"payment":{"method":"card"}}"#,
    )
    .await;
    let link = format!("{page}/invoices/TIDES-000001");
    assert!(text(&router.get(&page).await).contains(&link));
    let plain = router.get(&link).await;
    assert_eq!(plain.header("content-type"), "application/pdf");

    let form = format!("{page}/invoices");
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let send = async |body: &str| router.request("POST", &form, &headers, body.to_owned()).await;
    let refused = send("name=%3Cb%3EAcme&address=").await;
    assert_eq!(refused.status, 422);
    assert!(text(&refused).contains("value=\"&lt;b&gt;Acme\"") && text(&refused).contains("href=\"#address\""));
    // Sending the same form again is no change.
    for name in ["A", "B", "B", "Acme", "Acme"] {
        assert_eq!(
            send(&format!("name={name}&address=Rua+12%0D%0ALisboa")).await.status,
            303
        );
    }
    assert_eq!(set_recipient(&router, &order, "Other").await.code(), "recipient_locked");
    assert!(text(&router.get(&form).await).contains(">Rua 12\nLisboa</textarea>"));
    assert!(router.get(&link).await.body != plain.body);
    router
        .request("DELETE", &format!("{order}/contact"), &[], String::new())
        .await;
    assert!(router.get(&link).await.body == plain.body);

    post(&router, &format!("{order}/cancel"), 3, "{}").await;
    assert!(text(&router.get(&page).await).contains("/invoices/TIDES-C000001"));
    let till = read(&router, &format!("{VENUE}/till-export")).await.json();
    let method = |index: usize| &till["documents"][index]["payments"][0]["method"];
    assert_eq!([method(0), method(1)], ["card", "card"]);
}
