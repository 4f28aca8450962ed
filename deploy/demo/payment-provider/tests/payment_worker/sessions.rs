//! Tests of the sessions that the Stripe client creates, and of payments whose money arrives days later. The account has
//! Managed Payments and the delayed methods switched on, as in all tests of this folder.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::executor::block_on;
use rotunda_booking::money::Payable;
use rotunda_booking::orders::{self, OrderId, OrderStatus, Report};
use rotunda_payments::payment::{Attempt, CreatedPayment, FrontEnd, NewPayment, PageDetails, PaymentId};
use rotunda_payments::stripe::Stripe;
use rotunda_payments::worker::Reads;
use rotunda_payments::{Currency, Money, Provider, ProviderError, Secret, Worker};
use serde_json::{Value, json};

use crate::buyer::begin_payment;
use crate::cluster::Access;
use crate::museums::{DAY, HOUR, PASS};
use crate::provider::client_with;
use crate::world::World;

fn payment(world: &World, amount: i64, currency: &str) -> NewPayment {
    let order = world.state.lock().random.u64(..).to_string();
    NewPayment {
        id: PaymentId { order, number: 1 },
        amount: Money {
            amount,
            currency: currency.parse().unwrap(),
        },
        description: "Order TIDES-7QK2-M9".to_owned(),
        expires_at: world.now().plus_minutes(30),
        return_url: "https://shop.example/r/4711".to_owned(),
        front_end: FrontEnd::Hosted,
        page: PageDetails::default(),
    }
}

fn create(world: &World, stripe: &Stripe, payment: &NewPayment) -> Result<CreatedPayment, ProviderError> {
    let attempt = Attempt {
        round: 0,
        round_began: world.now(),
        now: world.now(),
    };
    block_on(stripe.create(payment, attempt))
}

fn session(world: &World, stripe: &Stripe, payment: &NewPayment) -> Value {
    world.session(&create(world, stripe, payment).unwrap().provider_id)
}

/// A client that reports refusals instead of working around them.
fn strict(world: &World, methods: &[&str]) -> Stripe {
    client_with(&world.state, "lisbon", methods).strict()
}

#[test]
fn the_methods_of_the_dashboard_are_offered_without_those_that_pay_days_later() {
    let world = World::new();
    let session = session(&world, &strict(&world, &[]), &payment(&world, 1_400, "EUR"));
    assert_eq!(session["payment_method_types"], json!(["card", "ideal", "bancontact"]));
}

#[test]
fn a_payment_offers_the_listed_methods_that_take_its_currency() {
    let world = World::new();
    let stripe = strict(&world, &["card", "ideal", "wechat_pay"]);
    for (currency, methods) in [
        ("EUR", json!(["card", "ideal", "wechat_pay"])),
        ("CNY", json!(["card", "wechat_pay"])),
        ("KWD", json!(["card"])),
    ] {
        let session = session(&world, &stripe, &payment(&world, 1_400, currency));
        assert_eq!(session["payment_method_types"], methods, "{currency}");
    }
    let error = create(&world, &strict(&world, &["ideal"]), &payment(&world, 1_400, "JPY")).unwrap_err();
    assert!(error.to_string().contains("add \"card\""), "{error}");
}

#[test]
fn cards_remain_if_the_account_does_not_get_a_method_in_this_currency() {
    let world = World::new();
    let (yen, methods) = (payment(&world, 1_400, "JPY"), ["card", "wechat_pay"]);
    assert!(create(&world, &strict(&world, &methods), &yen).is_err());
    let stripe = client_with(&world.state, "lisbon", &methods);
    let first = session(&world, &stripe, &yen);
    assert_eq!(first["payment_method_types"], json!(["card"]));
    assert_eq!(session(&world, &stripe, &yen)["id"], first["id"], "a retry finds it");
}

#[test]
fn the_page_gets_language_and_address_as_far_as_stripe_takes_them() {
    let world = World::new();
    let stripe = client_with(&world.state, "lisbon", &[]);
    for (language, email, shown) in [
        ("pt-PT", "ana@example.org", json!(["pt", "ana@example.org"])),
        ("ar", "jo\u{e3}o@example.org", json!([null, null])),
    ] {
        let mut payment = payment(&world, 1_400, "EUR");
        payment.page = PageDetails {
            title: Some("Museu das Mar\u{e9}s".to_owned()),
            language: Some(language.to_owned()),
            email: Some(Secret::new(email)),
        };
        let session = session(&world, &stripe, &payment);
        assert_eq!(json!([session["locale"], session["customer_email"]]), shown);
        assert_eq!(session["line_items"]["data"][0]["description"], "Museu das Mar\u{e9}s");
    }
}

#[test]
fn the_provider_takes_the_smallest_payable_amount_of_every_currency() {
    let world = World::new();
    let stripe = strict(&world, &[]);
    let letters = || 'A'..='Z';
    let codes = letters().flat_map(|a| letters().flat_map(move |b| letters().map(move |c| format!("{a}{b}{c}"))));
    for code in codes.filter(|code| code.parse::<Currency>().is_ok()) {
        // Stripe takes neither of these dinars.
        if !matches!(code.as_str(), "IQD" | "LYD") {
            let created = create(&world, &stripe, &payment(&world, Payable::of(&code).minimum, &code));
            assert!(created.is_ok(), "{code}: {created:?}");
        }
    }
    for (amount, code) in [(49, "EUR"), (17_499, "HUF"), (3_375, "KWD")] {
        let created = create(&world, &stripe, &payment(&world, amount, code));
        assert!(
            matches!(created, Err(ProviderError::Refused { .. })),
            "{code}: {created:?}"
        );
    }
}

#[test]
fn a_buyer_pays_in_a_form_on_the_shops_own_page() {
    let world = World::new();
    let (order, worker) = (world.order_pass(), world.worker());
    let new = orders::NewPayment {
        provider: "stripe".to_owned(),
        return_url: "https://shop.example/r/4711".to_owned(),
        own_form: true,
    };
    world.report(order, Report::PaymentRequested(new));
    let begun = block_on(worker.drive(world.order(order), Reads::Later)).unwrap().order;
    assert_eq!(begun.order.payments[0].redirect_url, None);
    let secret = block_on(worker.client_secret(&begun, 0)).unwrap().unwrap();
    assert!(world.pay(secret.expose(), "ok"));
    assert_eq!(world.confirm(order).order.order.state.status, OrderStatus::Done);
}

/// An order that is paid with a delayed method, on a page that an older version of the router has created.
fn paid_with(world: &World, method: &str) -> OrderId {
    let stripe: Arc<dyn Provider> = Arc::new(client_with(&world.state, "lisbon", &[method]));
    let providers = BTreeMap::from([("stripe".to_owned(), stripe)]);
    let worker = Worker::new(Arc::new(Access(world.state.clone())), providers);
    let order = world.order_pass();
    let begun = block_on(begin_payment(&worker, order)).unwrap();
    assert!(!world.confirm(order).is_payment_processing());
    assert!(world.pay(begun.order.order.payments[0].redirect_url.as_ref().unwrap(), method));
    order
}

#[test]
fn an_order_waits_for_money_that_is_on_its_way_and_is_not_stuck() {
    for (method, refunded) in [("sepa_debit", 2 * PASS.0), ("multibanco", 0)] {
        let world = World::new();
        let order = paid_with(&world, method);
        assert!(world.confirm(order).is_payment_processing(), "{method}");
        assert_eq!(world.work_for(3 * HOUR), [""; 0], "{method}");
        let ended = world.confirm(order);
        assert_eq!(ended.order.order.state.status, OrderStatus::Aborting);
        assert!(ended.is_payment_processing(), "{method}");
        assert!(block_on(world.worker().waits_for_money(&ended.order)), "{method}");

        world.state.lock().provider_is_down = true;
        assert!(!block_on(world.worker().waits_for_money(&ended.order)), "{method}");
        assert!(!world.work_for(HOUR).is_empty(), "{method}");
        world.state.lock().provider_is_down = false;

        world.pass(7 * DAY);
        world.work_for(HOUR);
        assert_eq!(world.order(order).order.state.status, OrderStatus::Aborted);
        let money = world.money(order);
        assert_eq!((money.captured, money.refunded), (refunded, refunded), "{method}");
        assert_eq!(world.audit(&[order]), Ok(()));
    }
}
