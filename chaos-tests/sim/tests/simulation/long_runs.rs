//! Runs of many simulated minutes. They take twenty times as long without optimisation, so only `make simulations` runs
//! them, with an optimised build.

mod museum_rules;

use rotunda_sim::elastic::plan::Step;
use serde_json::Value;

use super::simulate;

/// Sum of a count over all seeds.
fn sum(report: &Value, name: &str) -> u64 {
    let seeds = report["seeds"].as_object().unwrap().values();
    seeds.map(|seed| seed["counts"][name].as_u64().unwrap_or(0)).sum()
}

#[test]
#[ignore = "make simulations: 16 seeds with every fault"]
fn seeds_with_every_fault_are_sound_and_repeatable() {
    let report = simulate(&["--seeds", "1..16", "--minutes", "5"]);
    assert_eq!(report["sound"], true, "{report:#}");
    assert_eq!(report["seeds"].as_object().unwrap().len(), 16);
    assert!(report["run_twice"].as_u64().unwrap() >= 1);
    // Each of the following events must have happened, or the runs would not have tested it.
    for what in [
        "requests",
        "elections",
        "expiries",
        "answers replayed",
        "exchanges",
        "cancellations by line",
        "tickets accepted",
        "tickets scanned twice",
        "merges of scans",
        "waived online",
        "waived offline",
        "entries with passes",
        "snapshots installed",
        "truncations of a log",
        "torn tails",
        "unsynced log batches lost",
        "nodes lost to damage",
        "calls that arrived twice",
        "relays killed",
        "relays stopped",
        "relays paused",
        "relays cut off",
        "relays with a wrong clock",
        "leases taken over",
        "replays of sinks",
        "batches stored in part",
        "failed deliveries",
        "events delivered again",
        "events listed as undelivered",
        "events of refunds",
        "reminders",
        "edits of catalogues",
        "sales under limits",
        "prices changed by rules",
        "goods priced",
        "fees charged",
        "fees of exchanges",
        "fees kept",
        "fees returned by staff",
        "refund fees",
        "change fees",
        "refund fees of orders",
        "change fees of orders",
        "refusals by terms",
        "full refunds by managers",
        "moves by managers",
        "single tickets refunded",
        "single tickets refunded in orders",
        "entries at inner doors",
        "scans at wrong doors",
        "sales without names refused",
        "changes of names refused",
        "gift cards sold",
        "gift cards taken back",
        "debits of gift cards",
        "debits at other venues",
        "debits returned",
        "gift cards found empty",
        "uses of promo codes",
        "promo codes found used up",
        "aborted orders with debits",
        "orders paid by gift card and provider",
        "orders paid at a counter",
        "orders with a discount",
        "invoices",
        "credit notes",
        "documents read",
        "nodes that joined",
        "nodes that left",
        "nodes that joined again",
        "jobs of the operator",
        "jobs for leaving nodes",
        "jobs for repair",
        "jobs for zones and regions",
        "jobs of the balancer",
        "jobs done",
        "jobs cancelled",
        "snapshots resumed",
        "replicas deleted",
        "leaders moved by the balancer",
    ]
    .into_iter()
    .chain(Step::ALL.map(Step::counter))
    {
        assert!(sum(&report, what) > 0, "no {what}: {report:#}");
    }
}

#[test]
#[ignore = "make simulations: simulated clusters of five nodes"]
fn clusters_of_five_nodes_are_sound() {
    let report = simulate(&["--seeds", "1..4", "--minutes", "5", "--nodes", "5", "--shards", "5"]);
    assert!(sum(&report, "elections") > 0, "{report:#}");
}

/// The history once lacked an attempt to place an order that reached the log while its router died. That is rare, and
/// each change of the nodes' timing moves it to other seeds; this one revealed it.
#[test]
#[ignore = "make simulations: a long simulation in which a router dies during a command"]
fn the_last_command_of_a_router_that_dies_is_in_the_history() {
    assert_eq!(simulate(&["--seed", "95", "--minutes", "10"])["sound"], true);
}
