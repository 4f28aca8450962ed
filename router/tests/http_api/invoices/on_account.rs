//! Invoices for schools and public bodies: recipients and their corrections, terms of payment, and XRechnung.

use std::process::Command;

use super::*;

/// A seller with everything that XRechnung needs, in the place of the series of `lisbon-tides`.
const COMPLETE: &str = "series: TIDES\n      certified_till: false\n      postcode: 1200-450\n      city: Lisboa\n      \
                        country: PT\n      phone: +351 21 000 0000\n      iban: DE89 3704 0044 0532 0130 00\n      \
                        payment_days: 30";

fn school() -> Value {
    json!({
        "name": "Schule <Ost> & Söhne", "address": "Sekretariat\nHof 2", "postcode": "10115", "city": "Berlin",
        "country": "de", "reference": "04011000-12345-03", "email": "rechnung@schule.example", "tax_id": "DE 987654321",
    })
}

async fn address(router: &TestRouter, of: &str, recipient: &Value) -> Answer {
    router
        .put(&format!("{of}/recipient"), &[JSON], recipient.to_string())
        .await
}

/// Sells a booking without a payment, and returns its path.
async fn sell_on_account(router: &TestRouter, number: u32, body: &str) -> String {
    let held = post(router, "/v1/bookings", number, body).await;
    let path = format!("/v1/bookings/{}", held["id"].as_str().unwrap());
    post(router, &format!("{path}/confirm"), number, "{}").await;
    path
}

async fn xml(router: &TestRouter, number: &str) -> String {
    text(&read(router, &format!("{VENUE}/documents/{number}.xml?language=en")).await).to_owned()
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "`{part}` is not in {text}");
    }
}

#[tokio::test]
async fn incomplete_xrechnung_names_what_to_add_and_can_be_completed_later() {
    let router = TestRouter::with_contact_keys().await;
    let fiscal = sell_on_account(&router, 1, &hold(1)).await;
    let refused = router.get(&format!("{fiscal}/documents/TIDES-000001.xml")).await;
    assert_contains(text(&refused), &["invalid_parameter", "no fiscal invoice"]);

    import_with_seller(&router, "series: TIDES\n      certified_till: false").await;
    let booking = sell_on_account(&router, 2, &hold(3)).await;
    let file = format!("{booking}/documents/TIDES-000002");
    let refused = router.get(&format!("{file}.xml")).await;
    assert_eq!(
        (refused.status.as_u16(), &*refused.code()),
        (409, "document_incomplete")
    );
    let expected = [
        "recipient's `postcode`, `city`, `country`, `name`, `address`, `reference`, `email`;",
        "seller's `postcode`, `city`, `country`, `phone`, `iban`, `payment_days`;",
    ];
    assert_contains(text(&refused), &expected);

    assert_eq!(address(&router, &booking, &school()).await.status, 200);
    let pdf = router.get(&file).await.body;
    import_with_seller(&router, COMPLETE).await;
    let expected = [
        "<cbc:DueDate>2026-12-22<",
        "<cbc:InvoiceTypeCode>380<",
        "<cbc:BuyerReference>04011000-12345-03<",
        "<cbc:RegistrationName>Schule &lt;Ost&gt; &amp; Söhne<",
        "<cbc:StreetName>Cais do Marégrafo 1</cbc:StreetName>\n        <cbc:CityName>Lisboa<",
        "<cbc:AdditionalStreetName>Hof 2<",
        "<cbc:ID>DE89370400440532013000<",
        r#"<cbc:PriceAmount currencyID="EUR">13.206667<"#,
        r#"<cbc:TaxAmount currencyID="EUR">2.38<"#,
        r#"<cbc:PayableAmount currencyID="EUR">42.00<"#,
    ];
    assert_contains(&xml(&router, "TIDES-000002").await, &expected);
    assert!(router.get(&file).await.body == pdf);

    let due =
        async |booking: String| read(&router, &format!("{booking}/documents")).await.json()["documents"][0].clone();
    assert_eq!(
        due(sell_on_account(&router, 3, &hold(1)).await).await["due_on"],
        "2026-12-22"
    );
    assert_eq!(due(sell(&router, 4, &hold(1)).await).await["due_on"], Value::Null);
}

#[tokio::test]
async fn another_recipient_marks_the_documents_that_were_issued() {
    let router = TestRouter::with_contact_keys().await;
    import_with_seller(&router, COMPLETE).await;
    let booking = sell_on_account(&router, 1, &hold(2)).await;
    let (file, mut other) = (format!("{booking}/documents/TIDES-000001"), school());
    other["name"] = json!("Acme");
    address(&router, &booking, &school()).await;
    let first = router.get(&file).await.body;
    assert!(!xml(&router, "TIDES-000001").await.contains("Correction"));
    address(&router, &booking, &other).await;
    address(&router, &booking, &school()).await;
    assert!(router.get(&file).await.body != first);
    assert_contains(
        &xml(&router, "TIDES-000001").await,
        &["Correction 2 of", "<cbc:InvoiceTypeCode>384<"],
    );
    router.cluster.advance(1);
    post(&router, &format!("{booking}/cancel"), 2, "{}").await;
    assert!(!xml(&router, "TIDES-C000001").await.contains("Correction"));
}

#[tokio::test]
async fn recipient_that_cannot_be_printed_is_refused() {
    let router = TestRouter::with_contact_keys().await;
    let booking = sell(&router, 1, &hold(1)).await;
    for (field, wrong, remedy) in [
        ("name", "深圳华龙贸易有限公司", "Latin letters"),
        ("address", "테헤란로 1", "Latin letters"),
        ("city", "กรุงเทพ", "Latin letters"),
        ("country", "UK", "ISO 3166-1"),
        ("email", "nobody", "@"),
    ] {
        let mut recipient = school();
        recipient[field] = json!(wrong);
        let refused = address(&router, &booking, &recipient).await;
        assert_eq!(refused.json()["errors"][0]["pointer"], format!("/{field}"));
        assert_contains(text(&refused), &[remedy]);
    }
    assert_eq!(set_recipient(&router, &booking, "株式会社みなと").await.status, 200);
}

#[tokio::test]
async fn buyer_cannot_store_without_limit_by_setting_and_erasing() {
    let router = TestRouter::with_contact_keys().await;
    let held = post(&router, "/v1/bookings", 1, &hold(1)).await;
    let booking = format!("/v1/bookings/{}", held["id"].as_str().unwrap());
    let path = format!("{booking}/recipient");
    let erase = async || assert_eq!(router.request("DELETE", &path, &[], String::new()).await.status, 200);
    for _ in 0..20 {
        assert_eq!(set_recipient(&router, &booking, "Acme").await.status, 200);
        erase().await;
    }
    let stored = router.cluster.state_hash();
    erase().await;
    assert_eq!(router.cluster.state_hash(), stored);
    assert_eq!(
        set_recipient(&router, &booking, "Acme").await.code(),
        "recipient_locked"
    );
    post(&router, &format!("{booking}/confirm"), 2, "{}").await;
    assert_eq!(set_recipient(&router, &booking, "Acme").await.status, 200);
}

#[tokio::test]
async fn cluster_of_version_7_stores_only_what_its_programs_can_read() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("contact-keys");
    rotunda_contacts::key_file::add_key(&file, "2026-11-22").unwrap();
    let router = TestRouter::empty(Config {
        contact_keys_file: Some(file),
        ..config()
    });
    router.cluster.raise_version(7);
    for (old, new) in [("series: TIDES", COMPLETE), ("points: 888", "points: 887.5")] {
        let headers = [("authorization", ADMIN)];
        let refused = router
            .put("/v1/admin/network", &headers, NETWORK.replace(old, new))
            .await;
        assert_eq!(refused.code(), "nodes_behind");
    }
    import_with_seller(&router, "series: TIDES").await;
    let (booking, mut recipient) = (sell(&router, 1, &hold(1)).await, school());
    assert_eq!(address(&router, &booking, &recipient).await.code(), "nodes_behind");
    (recipient["reference"], recipient["email"], recipient["tax_id"]) = (json!(""), json!(""), json!(""));
    let stored = json!({ "name": recipient["name"], "address": "Sekretariat\nHof 2\n10115 Berlin\nDE" });
    assert_eq!(address(&router, &booking, &recipient).await.json()["recipient"], stored);
    read(&router, &format!("{booking}/documents/TIDES-000001")).await;
}

#[tokio::test]
async fn shop_asks_for_the_parts_of_an_address_and_offers_the_xrechnung() {
    let router = TestRouter::with_contact_keys().await;
    import_with_seller(&router, COMPLETE).await;
    let order = post(&router, "/v1/orders", 1, &hold(2)).await;
    let id = order["id"].as_str().unwrap();
    post(
        &router,
        &format!("/v1/orders/{id}/confirm"),
        2,
        r#"{"payment":{"method":"card"}}"#,
    )
    .await;
    let form = format!("/order/en/{id}/invoices");
    let link = format!("{form}/TIDES-000001?format=xml");
    let empty = router.get(&form).await;
    assert_contains(
        text(&empty),
        &["\"postal-code\"", "\"address-level2\"", "autocomplete=\"country\""],
    );
    assert!(!text(&empty).contains(&link));

    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let send = async |body: &str| router.request("POST", &form, &headers, body.to_owned()).await;
    assert_contains(text(&send("name=%EC%82%BC&address=Hof+2").await), &["Latin letters"]);
    let typed = "name=Acme&address=Hof+2&postcode=10115&city=Berlin&country=de&email=a%40acme.example";
    assert_eq!(send(typed).await.status, 303);
    assert_contains(text(&router.get(&form).await), &[&link, "value=\"DE\""]);
    let refused = router.get(&link).await;
    assert_eq!(refused.status, 409);
    assert_contains(text(&refused), &["href=\"#reference\"", &format!("action=\"{form}\"")]);
    send(&format!("{typed}&reference=PO-7")).await;
    let file = router.get(&link).await;
    assert_eq!(file.header("content-type"), "application/xml");
    assert_contains(text(&file), &["<cbc:PostalZone>10115<"]);
    assert_eq!(router.get(&link.replace("000001", "000009")).await.status, 404);
}

#[tokio::test]
#[ignore = "make test-all: the rules of CEN and KoSIT check electronic invoices"]
async fn official_rules_accept_every_kind_of_xrechnung() {
    let router = TestRouter::with_contact_keys().await;
    import_with_seller(&router, &format!("{COMPLETE}\n      footer: 'Raum #abc# 2'")).await;
    let donation = json!({ "good": "donation", "amount": { "amount": 500, "currency": "EUR" } });
    let mut sold = vec![
        // Two rates and a donation, a credit note, and an exchange.
        sell_and_correct(&router).await,
        sell_on_account(&router, 10, &hold(7)).await,
        sell(
            &router,
            11,
            &json!({ "venue": "lisbon-tides", "goods": [donation] }).to_string(),
        )
        .await,
    ];
    post(&router, &format!("{}/cancel", sold[1]), 12, "{}").await;
    // A discount.
    post(
        &router,
        "/v1/admin/promo-codes",
        13,
        r#"{"code":"SCHOOL","basis_points":1500}"#,
    )
    .await;
    let order = post(&router, "/v1/orders", 14, &hold(3)).await;
    let order = format!("/v1/orders/{}", order["id"].as_str().unwrap());
    post(&router, &format!("{order}/promo-code"), 15, r#"{"code":"SCHOOL"}"#).await;
    post(
        &router,
        &format!("{order}/confirm"),
        16,
        r#"{"payment":{"method":"card"}}"#,
    )
    .await;
    sold.push(order);
    // A seller without a VAT number, with exempt tickets; then a rate with more digits, rounded once.
    for (number, rate) in [(20, "0"), (21, "887.5")] {
        let catalogue = NETWORK.replace("series: TIDES", &format!("{COMPLETE}\n      tax_rounding: rate"));
        let catalogue = catalogue.replace("PT 500 000 000", "27/123/45678");
        let catalogue = catalogue.replace("tax_basis_points: 600", &format!("tax_basis_points: {rate}"));
        let imported = router
            .put("/v1/admin/network", &[("authorization", ADMIN)], catalogue)
            .await;
        assert_eq!(imported.status, 200);
        let mut body: Value = serde_json::from_str(&hold(3)).unwrap();
        body["goods"] = json!([{ "good": "audio-guide" }, donation]);
        sold.push(sell_on_account(&router, number, &body.to_string()).await);
    }
    // Corrected documents.
    set_recipient(&router, &sold[1], "Acme").await;
    for path in &sold {
        assert_eq!(address(&router, path, &school()).await.status, 200);
    }

    let folder = tempfile::tempdir().unwrap();
    let mut files = Vec::new();
    let documents = read(&router, &format!("{VENUE}/documents")).await.json();
    let languages = ["de", "en", "ar", "ja", "fr", "es", "pt"].into_iter().cycle();
    for (document, language) in documents["documents"].as_array().unwrap().iter().zip(languages) {
        let name = format!("{}.xml", document["number"].as_str().unwrap());
        let file = read(&router, &format!("{VENUE}/documents/{name}?language={language}")).await;
        files.push((name, text(&file).to_owned()));
    }
    let all: String = files.iter().map(|(_, xml)| xml.as_str()).collect();
    assert_contains(
        &all,
        &[">384<", ">381<", ">O<", ">E<", ">FC<", ">8.875<", "AllowanceCharge"],
    );
    // One faulty file for each layer shows that the layer is checked.
    let faulty = [
        ("cbc:IssueDate", "cbc:Issued", "schema"),
        (
            "PayableAmount currencyID=\"EUR\">",
            "PayableAmount currencyID=\"EUR\">1",
            "BR-CO-16",
        ),
        ("04011000-12345-03", " ", "BR-DE-15"),
    ];
    let valid = files.len();
    for (old, new, rule) in faulty {
        files.push((format!("{rule}.xml"), files[0].1.replace(old, new)));
    }
    for (name, xml) in &files {
        std::fs::write(folder.path().join(name), xml).unwrap();
    }
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../chaos-tests/xrechnung/validate.py");
    let mut command = Command::new("xrechnung-python");
    command.arg(script).args(files.iter().map(|(name, _)| name));
    let Ok(output) = command.current_dir(folder.path()).output() else {
        assert!(std::env::var_os("CI").is_none(), "run .ci/setup xrechnung DIR");
        eprintln!("NOT CHECKED: XRechnung, because xrechnung-python is missing: .ci/setup xrechnung DIR");
        return;
    };
    assert!(output.status.success(), "{output:?}");
    let findings: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(valid, 10);
    for (name, xml) in &files[..valid] {
        assert_eq!(findings[name], json!([]), "{xml}");
    }
    for (.., rule) in faulty {
        assert_contains(&findings[format!("{rule}.xml")].to_string(), &[rule]);
    }
}
