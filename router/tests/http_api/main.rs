//! Tests of the whole HTTP API against a cluster in memory: golden scripts, limits, retries, malformed input, and real
//! sockets.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

mod abusive_clients;
mod access;
mod admin_port;
mod answers;
mod availability;
mod availability_stream;
mod browsers;
mod catalogue_file;
mod channels;
mod contract;
mod doors;
mod fake_cluster;
mod fake_relay;
mod fake_sessions;
mod gate_units;
mod golden_script;
mod http2;
mod idempotency;
mod invoices;
mod large_orders;
mod limits;
mod load_balancers;
mod memory;
mod money;
mod museums;
mod orders;
mod pages;
mod passes;
mod prober;
mod qr;
mod random_input;
mod relay;
mod reports;
mod route_coverage;
mod scripted_provider;
mod seasons;
mod sessions;
mod sockets;
mod staff;
mod stored_bytes;
mod test_router;
mod tls;

use std::path::Path;

/// Defines a test for each script, so that a failure names it.
macro_rules! scripts {
    ($($name:ident)*) => {
        $(
            #[tokio::test]
            async fn $name() {
                let file = concat!(env!("CARGO_MANIFEST_DIR"), "/testscripts/", stringify!($name), ".http");
                golden_script::run(Path::new(file)).await;
            }
        )*

        #[test]
        fn every_script_has_a_test() {
            let mut files: Vec<String> = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/testscripts"))
                .unwrap()
                .map(|file| file.unwrap().file_name().into_string().unwrap())
                .collect();
            files.sort();
            let mut run = vec![$(concat!(stringify!($name), ".http")),*];
            run.sort_unstable();
            assert_eq!(files, run);
        }
    };
}

scripts! {
    a_cluster_is_upgraded
    a_day_is_closed_and_cancelled
    catalogue_is_edited
    wrong_edits_are_refused
    manager_closes_a_day
    manager_issues_tokens
    staff_see_their_day
    availability_shows_what_is_left
    bad_bodies_are_refused_with_pointers
    bad_headers_are_refused
    booking_from_hold_to_cancel
    cancel_some_lines
    catalogue_is_listed_and_paged
    catalogue_is_translated
    cities_and_bundles_are_translated
    days_show_what_can_be_booked
    pass_admits_at_another_museum
    prices_follow_rules
    regions_are_imported_and_exported
    storefront_is_imported_and_shown
    staff_read_the_event_feed
    cluster_errors_say_what_to_do
    counter_takes_cash
    counter_settles_what_is_owed
    visitors_give_names_and_answers
    remaining_routes
    staff_correct_mistakes
    gates_scan_tickets
    hold_expires
    import_reports_all_errors
    repeated_import_changes_nothing
    ledger_and_reports
    cluster_quotas_are_set_and_enforced
    members_prove_their_membership
    unknown_route_or_method
    operator_changes_a_slot
    products_are_searched
    booking_has_a_calendar_file
    order_has_a_calendar_file
    booking_is_rebooked
    booking_rules_refuse_holds
    retries_get_the_stored_answer
    staff_actions_are_audited
    staff_find_a_booking_by_its_reference
    staff_routes_need_a_token
    ticket_keys_are_rotated
    tickets_and_their_codes
    tokens_are_issued_and_revoked
    tokens_grant_their_roles
    venues_are_searched
    lisbon_pass_from_order_to_tickets
    one_museum_is_ordered_by_lines
    free_order_needs_no_payment
    museums_hold_all_places_or_none
    wrong_orders_are_refused_with_pointers
    museum_requires_payment
    buyer_does_not_pay
    orders_are_cancelled_and_refunded
    goods_are_sold_in_bookings
    goods_are_sold_in_orders
    gift_cards_pay_orders
    promo_codes_lower_prices
    orders_are_exchanged
    orders_are_extended
    orders_are_found_by_their_contact
    orders_show_what_a_change_costs
    staff_look_after_orders
    statement_is_compared_with_orders
    payment_webhooks_are_signed
    provider_fails
    orders_need_an_upgraded_cluster
    orders_have_invoices
    counter_sales_have_invoices
    invoices_need_an_upgraded_cluster
    staff_sign_in_with_a_token
    gates_sign_in_with_a_link
    gates_see_units_and_let_in_anyway
    subscriptions_are_made_and_changed
    wrong_subscriptions_are_refused
    subscriptions_are_replayed
    sinks_show_their_progress
    event_feed_has_all_types_on_request
    mail_templates_are_set_and_previewed
}
