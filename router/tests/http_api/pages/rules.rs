//! What the shop makes of the settings in `rules.yaml`, for a visitor without JavaScript. Today is 22 November 2026.

use rotunda_payments::payment::PaymentState;
use rotunda_protocol::version::RULES_V4;

use super::{submit, text};
use crate::test_router::{ADMIN, TestRouter, config, key};

const GENERAL: &str = "venue=palace&product=general&slot=general@2026-12-01T11:00%2B01:00";

async fn palace() -> TestRouter {
    palace_with(&[]).await
}

async fn palace_with(edits: &[(&str, &str)]) -> TestRouter {
    let router = TestRouter::empty(config());
    router.cluster.raise_version(RULES_V4);
    import(&router, edits).await;
    router
}

/// Imports `rules.yaml`. Each edit replaces the first occurrence of a text.
async fn import(router: &TestRouter, edits: &[(&str, &str)]) {
    let mut file = include_str!("rules.yaml").to_owned();
    for (old, new) in edits {
        assert!(file.contains(old), "{old}");
        file = file.replacen(old, new, 1);
    }
    let imported = router.put("/v1/admin/network", &[("authorization", ADMIN)], file).await;
    assert_eq!(imported.status, 200, "{:?}", imported.body);
}

/// The main part of a page.
struct Page {
    html: String,
    words: String,
}

impl Page {
    /// The hidden fields, without the key.
    fn fields(&self) -> String {
        let inputs = self.html.split("type=\"hidden\" name=\"").skip(1);
        let inputs = inputs
            .map(|input| input.split('"').collect::<Vec<_>>())
            .filter(|parts| parts[0] != "key");
        let fields = inputs.map(|parts| format!("{}={}", parts[0], parts[2].replace('+', "%2B")));
        fields.collect::<Vec<_>>().join("&")
    }

    #[track_caller]
    fn has(&self, part: &str) -> &Self {
        assert!(
            self.words.contains(part) || self.html.contains(part),
            "no `{part}` in {}",
            self.words
        );
        self
    }

    #[track_caller]
    fn lacks(&self, part: &str) -> &Self {
        assert!(
            !self.words.contains(part) && !self.html.contains(part),
            "`{part}` in {}",
            self.words
        );
        self
    }
}

async fn open(router: &TestRouter, path: &str) -> Page {
    let mut answer = router.get(path).await;
    if answer.status == 303 {
        answer = router.get(answer.header("location")).await;
    }
    assert_eq!(answer.status, 200, "{path}");
    let (_, main) = text(&answer).split_once("<main").unwrap();
    let html = main.split_once("</main>").unwrap().0.to_owned();
    let texts = html.split('<').filter_map(|tag| Some(tag.split_once('>')?.1));
    let words = texts.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ");
    Page { html, words }
}

/// Sends the form for tickets, and opens the page that it leads to.
async fn hold(router: &TestRouter, fields: &str, number: u32) -> Page {
    open(router, &submit(router, "/shop/en/hold", fields, number).await).await
}

/// Pays the order whose page has this address, and opens that page.
async fn pay(router: &TestRouter, order: &str) -> Page {
    let path = format!("/v1/orders/{}/payments", order.rsplit('/').next().unwrap());
    let begun = router
        .post(&path, &key(99), r#"{"return_url":"https://tickets.example.org/"}"#)
        .await
        .json();
    let number = begun["redirect_url"].as_str().unwrap().rsplit('/').next().unwrap();
    let state = PaymentState::Authorised { capture_before: None };
    router.provider.set(number.parse().unwrap(), state);
    open(router, order).await
}

/// Holds and pays, and returns the address of the order's page.
async fn buy(router: &TestRouter, fields: &str) -> String {
    let order = submit(router, "/shop/en/hold", &format!("{fields}&max_total=90000"), 1).await;
    pay(router, &order).await;
    order
}

#[tokio::test]
async fn only_what_the_web_sells_is_offered() {
    let router = palace().await;
    let museum = open(&router, "/shop/en/palace").await;
    museum.has("Tower €3 Sold only at the museum.").lacks("/palace/tower");
    museum.has("Tour €17").lacks("Coach party").lacks("Summer pass");
    let tower = open(&router, "/shop/en/palace/tower").await;
    tower.has("Not sold online Sold only at the museum.").lacks("<form");
    let form = open(&router, "/shop/en/palace/general").await;
    form.has("Sold only at the museum: Student.").lacks("n.student");
    let refused = hold(&router, &format!("{GENERAL}&n.adult=1&n.student=1&max_total=9000"), 1).await;
    refused.has("One of these ticket types is not sold online");
}

#[tokio::test]
async fn notice_is_stated_and_explains_a_refusal() {
    let router = palace().await;
    let form = open(&router, "/shop/en/palace/tour").await;
    form.has("Tuesday 24 November Book at least 48 hours ahead.");
    form.has("T12:00").lacks("T10:00");
    let tomorrow = "venue=palace&product=tour&n.adult=1&slot=tour@2026-11-23T11:00%2B01:00&max_total=1700";
    let refused = hold(&router, tomorrow, 1).await;
    refused.has("too late to book this time. Choose a later one. Book at least 48 hours ahead.");
}

#[tokio::test]
async fn day_says_when_it_goes_on_sale() {
    let router = palace().await;
    let january = open(&router, "/shop/en/palace/show/2027-01-16").await;
    january.has("Saturday 16 January The sale begins on Thursday 10 December, 10:00, local time in Granada.");
    january.has("Friday 1 January – Sunday 31 January: on sale from Thursday 10 December, 10:00.");
    january.has("/show/2027-01-17").lacks("<form");
    let unplanned = open(&router, "/shop/en/palace/show/2028-03-01").await;
    unplanned.has("Wednesday 1 March The sale begins on Thursday 10 February");
    let december = open(&router, "/shop/en/palace/show/2026-12-05").await;
    december
        .has("More tickets for this day go on sale on Saturday 5 December, 09:00")
        .has("<form");
    let early = "venue=palace&product=show&n.adult=1&slot=show@2027-01-02T11:00%2B01:00";
    hold(&router, early, 1).await.has("Saturday 2 January The sale begins");
}

#[tokio::test]
async fn first_prices_include_fees_and_terms_come_before_the_hold() {
    let router = palace().await;
    open(&router, "/shop/en/palace")
        .await
        .has("Admission €13 Includes €3 in fees.");
    let form = open(&router, "/shop/en/palace/general/2026-12-01").await;
    form.has("Adult €12, a different price for 10 or more tickets")
        .has("11:00 €13")
        .lacks("Call");
    let review = hold(&router, &format!("{GENERAL}&n.adult=1"), 1).await;
    for page in [form, review] {
        page.has("Tickets cannot be cancelled or refunded.")
            .lacks("Fees are not refunded");
    }
}

#[tokio::test]
async fn bill_before_the_hold_is_that_of_the_order() {
    let router = palace().await;
    let cases = [
        ("n.adult=9", "9 adults €90.00 9 × Booking fee €18.00", 109),
        (
            "n.adult=10&n.leader=1",
            "10 adults €80.00 1 × Leader free 10 × Booking fee €20.00",
            101,
        ),
        (
            "n.family=2&p.family=4",
            "2 families (8 people) €50.00 2 × Booking fee €4.00",
            55,
        ),
        ("n.local=2", "2 × Resident €15.00 2 × Booking fee €4.00", 20),
        ("n.local=2&a.local=1,50", "2 × Resident €3.00 2 × Booking fee €4.00", 8),
    ];
    for (number, (party, rows, total)) in (1..).zip(cases) {
        let (fields, bill) = (
            format!("{GENERAL}&{party}"),
            format!("{rows} Service €1.00 Total €{total}.00"),
        );
        hold(&router, &fields, number).await.has("Check your order").has(&bill);
        let order = submit(
            &router,
            "/shop/en/hold",
            &format!("{fields}&max_total={total}00"),
            number,
        )
        .await;
        open(&router, &order).await.has("Yours for").has(&bill);
        open(&router, &order.replace("/en/", "/de/")).await.has("× Vorverkauf");
        let form = submit(&router, &format!("{order}/release"), "", 10 + number).await;
        open(&router, &form).await.has(&format!("Total €{total}.00"));
    }
}

#[tokio::test]
async fn wrong_choices_are_explained() {
    let router = palace().await;
    let cases = [
        (
            "n.adult=9&n.leader=1",
            "Leader: up to 1 for 10 adults. Your other tickets allow 0.",
        ),
        ("n.family=1&p.family=6", "Family: choose 3 to 5 people per ticket."),
        ("n.local=1&a.local=0.99", "Resident: enter a price of at least €1.00."),
        (
            "n.local=1&a.local=%22%3E%3Cscript%3E",
            "Resident: enter a price of at least €1.00.",
        ),
        ("n.adult=1&g.guide=3", "Audio guide: only 2 left."),
        ("n.adult=1&g.punch=1", "Punch: not sold on this day."),
    ];
    for (number, (fields, words)) in (1..).zip(cases) {
        let form = hold(&router, &format!("{GENERAL}&{fields}&max_total=90000"), number).await;
        form.has("Please check this").has(words).lacks("<script>");
    }
}

#[tokio::test]
async fn form_offers_the_goods_of_its_day() {
    let router = palace().await;
    hold(&router, &format!("{GENERAL}&n.adult=1&g.guide=2&max_total=1300"), 1)
        .await
        .has("Yours for");
    let first = open(&router, "/shop/en/palace/general/2026-12-01").await;
    first
        .has("Audio guide sold out")
        .lacks("name=\"g.guide\"")
        .lacks("Punch");
    let fifth = open(&router, "/shop/en/palace/general/2026-12-05").await;
    fifth.has("Audio guide €3, 2 left").has("Punch €4").lacks("Annual pass");
}

#[tokio::test]
async fn tickets_name_their_doors_and_a_change_keeps_the_choices() {
    let router = palace().await;
    let party = "n.family=1&p.family=4&n.local=1&a.local=2";
    let order = submit(
        &router,
        "/shop/en/hold",
        &format!("{GENERAL}&{party}&max_total=3200"),
        1,
    )
    .await;
    let tickets = pay(&router, &order).await;
    assert_eq!(
        tickets.words.matches("Admission Grounds: all day Halls: 11:00").count(),
        5
    );
    tickets.has("cannot be cancelled").lacks("Fees are not refunded");
    let change = format!("{order}/change?step=check&{GENERAL}&n.family=1&n.local=1");
    let more = open(&router, &format!("{change}&n.adult=1")).await;
    more.has("1 adult, 1 family (4 people)").has("Change and pay €12.00");
    let larger = open(&router, &format!("{change}&p.family=5")).await;
    larger
        .has("1 family (5 people)")
        .has("Change at no cost")
        .lacks("name=\"keep\"");
}

#[tokio::test]
async fn passes_are_sold_until_their_stock_ends() {
    const FORM: &str = "/order/en/pass/palace/three-days";
    const RULES: &str =
        "3 consecutive days from your first visit First use by 22 November 2027. One visit to each museum.";
    let router = palace().await;
    open(&router, FORM)
        .await
        .has(RULES)
        .has("Valid at: The Baths, The Palace.")
        .lacks("Summer pass");
    let nothing = submit(&router, FORM, "g.three-days=0", 1).await;
    open(&router, &nothing).await.has("Choose at least one ticket.");
    let order = submit(&router, FORM, "g.three-days=2&g.year=1", 2).await;
    assert_eq!(submit(&router, FORM, "g.three-days=2&g.year=1", 2).await, order);
    open(&router, &order)
        .await
        .has("2 × Three-day pass €64.00 Annual pass €50.00");
    let passes = pay(&router, &order).await;
    passes.has(RULES).has("Valid at: The Baths, The Palace.");
    passes.has("Valid from 22 November 2026 to 21 November 2027 One visit a day.");
    assert_eq!(passes.html.matches("class=\"code\"").count(), 3);
    let late = submit(&router, FORM, "g.three-days=1", 3).await;
    open(&router, &late).await.has("Three-day pass: sold out.");
}

#[tokio::test]
async fn bundle_offers_only_days_that_fit() {
    let router = palace().await;
    let form = open(&router, "/pass/en/both?day2=2026-12-10").await;
    form.has("2 visits All visits are within 2 consecutive days.");
    form.has("Tour Friday 4 December").has("Admission Friday 4 December");
    form.has("day2=2026-12-05")
        .lacks("day2=2026-12-03")
        .lacks("day2=2026-12-06");
    form.has("day=2026-12-05").lacks("day=2026-12-06").lacks("Booking fee");
    let reversed = open(&router, "/pass/en/both?day=2026-12-05").await;
    reversed
        .has("Tour Saturday 5 December")
        .has("Admission Friday 4 December")
        .lacks("day2=2026-12-05");
    let with_second = |day: &str| {
        let slots = format!("slot=tour@2026-12-04T11:00%2B01:00&slot2=general@2026-12-{day}T11:00%2B01:00");
        format!("bundle=both&n.household=1&p.household=4&{slots}")
    };
    hold(&router, &with_second("06"), 1)
        .await
        .has("This ticket does not allow these days.");
    let order = submit(&router, "/shop/en/hold", &with_second("05"), 2).await;
    let again = submit(&router, &format!("{order}/release"), "", 3).await;
    let order = submit(&router, "/shop/en/hold", again.split_once('?').unwrap().1, 4).await;
    open(&router, &order)
        .await
        .has("1 family (4 people), Tour")
        .has("Total €50.00");
    pay(&router, &order)
        .await
        .has("2 visits")
        .has("4 of 4 Tour")
        .has("4 of 4 Admission");
}

#[tokio::test]
async fn bundle_is_listed_with_what_the_web_sells() {
    let adult = ("price: 1500", "price: 1500, channels: [counter]");
    let family = ("price: 2500", "price: 2500, channels: [counter]");
    for path in ["/shop/en", "/shop/en/palace"] {
        open(&palace_with(&[adult]).await, path)
            .await
            .has("Tour and palace €50");
        open(&palace_with(&[adult, family]).await, path)
            .await
            .lacks("Tour and palace");
    }
}

#[tokio::test]
async fn family_of_a_bundle_fits_all_its_products() {
    let router = palace_with(&[("max_pax: 5", "max_pax: 4")]).await;
    open(&router, "/pass/en/both").await.has(r#"min="3" max="4""#);
}

#[tokio::test]
async fn visits_of_a_bundle_at_one_museum_move_together() {
    let router = palace().await;
    let on = |day| format!("slot=tour@{day}T11:00%2B01:00&slot2=general@{day}T12:00%2B01:00");
    let change = buy(&router, &format!("bundle=both&n.adult=1&{}", on("2026-12-04"))).await + "/change";
    let alone = open(&router, &format!("{change}?venue=palace&part=tour")).await;
    alone
        .has("day=2026-12-05")
        .lacks("day=2026-12-06")
        .has("change?venue=palace\"");
    let form = open(&router, &format!("{change}?venue=palace&day=2027-01-01")).await;
    form.has("Tour Friday 1 January").has("Admission Friday 1 January");
    let check = open(
        &router,
        &format!("{change}?venue=palace&step=check&{}", on("2027-01-01")),
    )
    .await;
    let changed = submit(&router, &change, &check.has("Change at no cost").fields(), 2).await;
    open(&router, &changed)
        .await
        .has("1 January, 11:00")
        .has("1 January, 12:00");
}

#[tokio::test]
async fn visit_of_a_bundle_stays_near_those_at_other_museums() {
    let router = palace_with(&[
        ("{ venue: palace, product: general }", "{ venue: baths, product: day }"),
        ("palace/general: adult", "baths/day: adult"),
        ("- { id: household", "# "),
    ])
    .await;
    let slots = "slot=tour@2026-12-04T11:00%2B01:00&slot2=day@2026-12-04T10:00%2B01:00";
    let order = buy(&router, &format!("bundle=both&n.adult=1&{slots}")).await;
    let form = open(&router, &format!("{order}/change?venue=palace")).await;
    form.has("day=2026-12-05").lacks("day=2026-12-06").has("ask the museum");
}

#[tokio::test]
async fn change_refunds_no_less_than_its_button_said() {
    let terms = "refund: [{ until_hours_before: 72 }, { until_hours_before: 0, fee_basis_points: 5000 }]";
    let router = palace_with(&[("refund: never", terms)]).await;
    let change = buy(&router, &format!("{GENERAL}&n.adult=2")).await + "/change";
    let check = format!("{change}?step=check&{GENERAL}&n.adult=1");
    let early = open(&router, &check).await.has("get €10.00 back").fields();
    router.cluster.advance(7 * 24 * 60);
    open(&router, &submit(&router, &change, &early, 2).await)
        .await
        .has("no longer applies");
    let late = open(&router, &check).await.has("get €5.00 back").fields();
    for attempt in ["first", "retry"] {
        assert!(
            submit(&router, &change, &late, 3).await.contains("note-changed"),
            "{attempt}"
        );
    }
}

#[tokio::test]
async fn change_tells_a_missing_extra_from_a_full_time() {
    let router = palace_with(&[("capacity_per_slot: 100", "capacity_per_slot: 2")]).await;
    let fifth = GENERAL.replace("12-01", "12-05");
    let check = buy(&router, &format!("{fifth}&n.adult=1&g.punch=1")).await + "/change?step=check";
    open(&router, &format!("{check}&{fifth}&n.adult=3"))
        .await
        .has("no room");
    open(&router, &format!("{check}&{GENERAL}"))
        .await
        .has("An extra of your booking is not available");
}

#[tokio::test]
async fn time_costs_its_minimum_if_the_suggestion_is_lower() {
    let router = palace_with(&[(
        "min_quantity: 10, prices: { adult: 800 }",
        "days: [sat], prices: { local: 1200 }",
    )])
    .await;
    open(&router, "/shop/en/palace/general/2026-12-05?n.local=1")
        .await
        .has("11:00 €15");
}

#[tokio::test]
async fn sold_pass_keeps_its_limits() {
    const FORM: &str = "/order/en/pass/palace/year";
    const LIMITS: &str = "Only for: Tour. It admits up to 4 people together. Bring proof";
    let router = palace_with(&[("days: 365", "days: 365, products: [tour], pax: 4, id_required: true")]).await;
    open(&router, FORM).await.has(LIMITS);
    let order = submit(&router, FORM, "g.year=1", 1).await;
    pay(&router, &order).await;
    import(&router, &[]).await;
    open(&router.second_router(&config()), &order).await.has(LIMITS);
}

#[tokio::test]
async fn private_slot_and_closing_gates_are_stated() {
    const CLOSES: &str = "Entry closes 10 min before the start.";
    let router = palace_with(&[("min_notice_hours: 48", "private: true, entry_closes_minutes_before: 10")]).await;
    open(&router, "/shop/en/palace/tour")
        .await
        .has("Your group has this time to itself.")
        .has(CLOSES);
    let order = buy(&router, &format!("{}&n.adult=1", GENERAL.replace("general", "tour"))).await;
    open(&router, &order).await.has(CLOSES).has("at 10:50 on");
}

#[tokio::test]
async fn hold_leaves_out_deadlines_that_have_passed() {
    let terms = "refund: [{ until_hours_before: 480 }]
        change: [{ until_hours_before: 480 }, { until_hours_before: 2, fee: 100 }]";
    let router = palace_with(&[("refund: never", terms)]).await;
    let held = hold(&router, &format!("{GENERAL}&n.adult=1&max_total=1300"), 1).await;
    held.has("Tickets cannot be cancelled or refunded. Changes until 2 hours")
        .lacks("20 days");
}

#[tokio::test]
async fn change_that_forfeits_the_difference_is_not_called_free() {
    let router = palace().await;
    let order = buy(&router, &format!("{GENERAL}&n.adult=1")).await;
    let check = format!("{order}/change?step=check&{GENERAL}&n.adult=0&n.local=1&a.local=2");
    let page = open(&router, &check).await;
    page.has("charge €8.00").has("Change without a refund");
}

#[tokio::test]
async fn no_language_lacks_a_variable_of_a_text() {
    let router = palace().await;
    for language in ["de", "fr", "es", "pt", "ja", "ar"] {
        for path in [
            "/shop/*/palace",
            "/shop/*/palace/general",
            "/shop/*/palace/show/2027-01",
            "/pass/*/both",
            "/order/*/pass/palace/year",
        ] {
            open(&router, &path.replace('*', language)).await.lacks("{$");
        }
    }
}
