//! Clusters that grow beyond the five voters of the meta group.

use serde_json::Value;

use super::run_program;

fn grows_to(nodes: u32) {
    let output = run_program(&["scale", "--nodes", &nodes.to_string(), "--output", "json"]);
    assert!(output.status.success(), "{output:?}");
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let counts = &report["counts"];
    assert!(report["nodes"] == nodes && report["meta_voters"] == 5, "{report:#}");
    assert!(counts["jobs of the operator"].as_u64() > Some(0), "{report:#}");
    assert!(counts["requests"].as_u64() > Some(0), "{report:#}");
    assert_eq!(counts["requests without an answer"], 0, "{report:#}");
}

#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn a_cluster_of_twelve_nodes_sells_and_moves_replicas() {
    grows_to(12);
}

mod nightly {
    #[test]
    #[ignore = "make nightly: a simulated cluster of 100 nodes"]
    fn a_cluster_of_a_hundred_nodes_sells_and_moves_replicas() {
        super::grows_to(100);
    }
}
