//! Checks the deployment files: systemd units, the schema of the Helm chart's values, and environment variables, which
//! must all be read by a program. `make deploy-check` tests real deployments.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use rotunda_chaos::report::print_uncaptured;

use crate::tree;

/// Highest exposure that `systemd-analyze security` may report, in tenths: 25 means 2.5 on its scale from 0 to 10.
const EXPOSURE: &str = "25";

const UNITS: [&str; 3] = ["rotunda-node", "rotunda-router", "rotunda-relay"];

#[test]
#[ignore = "make test-all: systemd checks the units"]
fn systemd_accepts_the_units_and_rates_their_exposure_low() {
    if !Command::new("systemd-analyze")
        .arg("--version")
        .output()
        .is_ok_and(|output| output.status.success())
    {
        assert!(
            std::env::var_os("CI").is_none(),
            "systemd-analyze is missing: apt-get install systemd"
        );
        print_uncaptured(
            "NOT COVERED: systemd-analyze is missing, so the units were not checked (apt-get install systemd)",
        );
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    for unit in UNITS {
        let text = fs::read_to_string(tree::root().join(format!("deploy/systemd/{unit}.service"))).expect(unit);
        let program = format!("ExecStart=/usr/bin/{unit} ");
        assert!(text.contains(&program), "{unit} does not start its program");
        // `systemd-analyze verify` checks that the program exists, and nothing is installed here.
        let shown = folder.path().join(format!("{unit}.service"));
        fs::write(&shown, text.replace(&program, "ExecStart=/bin/true ")).unwrap();
        for arguments in [
            vec!["verify"],
            vec!["security", "--no-pager", "--offline=true", "--threshold", EXPOSURE],
        ] {
            let result = Command::new("systemd-analyze")
                .args(&arguments)
                .arg(&shown)
                .output()
                .unwrap();
            let output = format!(
                "{}{}",
                String::from_utf8_lossy(&result.stdout),
                String::from_utf8_lossy(&result.stderr)
            );
            assert!(result.status.success(), "{unit}: {arguments:?}\n{output}");
            assert!(arguments[0] != "verify" || output.is_empty(), "{unit}:\n{output}");
        }
    }
}

#[test]
fn every_value_of_the_chart_has_a_schema() {
    let chart = tree::root().join("deploy/helm/rotunda");
    let schema = fs::read(chart.join("values.schema.json")).unwrap();
    let schema: serde_json::Value = serde_json::from_slice(&schema).expect("values.schema.json is JSON");
    assert_eq!(schema["additionalProperties"], false, "unknown values must be refused");
    let values = fs::read_to_string(chart.join("values.yaml")).unwrap();
    // Checks keys of the first two levels, which values.yaml indents by two spaces each.
    let mut outer = "";
    let mut without = Vec::new();
    for line in values.lines() {
        let key = line.trim_start().split(':').next().unwrap_or_default();
        if key.is_empty() || !line.contains(':') || !key.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            continue;
        }
        match line.len() - line.trim_start().len() {
            0 => {
                outer = key;
                if !schema["properties"][key].is_object() {
                    without.push(key.to_owned());
                }
            }
            2 if !schema["properties"][outer]["properties"][key].is_object() => without.push(format!("{outer}.{key}")),
            _ => {}
        }
    }
    tree::assert_none("Values that are missing in values.schema.json:", &without);
}

/// Variables, without the prefix `ROTUNDA_`, that programs read but that are not in the source files searched below.
const OTHER_SETTINGS: &[&str] = &["CONFIG", "PEERS", "LOG", "ADMIN_TOKEN", "ROUTER", "TOKEN", "BIN_DIR"];
/// Variables, without the prefix, that only compose.yaml uses.
const COMPOSE_SETTINGS: &[&str] = &["IMAGE"];

#[test]
fn every_environment_variable_of_a_deployment_is_read_by_a_program() {
    let mut read: BTreeSet<String> = OTHER_SETTINGS
        .iter()
        .chain(COMPOSE_SETTINGS)
        .map(|&name| name.to_owned())
        .collect();
    for source in [
        "node/src/config.rs",
        "router/src/config/flags.rs",
        "router/src/config/certificates.rs",
        "router/relay/src/config/flags.rs",
        "node/tls/src/files.rs",
        "deploy/cli/src/args.rs",
        "deploy/cli/src/args/backup.rs",
        "deploy/cli/src/args/certs.rs",
    ] {
        let text = fs::read_to_string(tree::root().join(source)).expect(source);
        let quoted = text.split('"').skip(1).step_by(2);
        let names = quoted.filter(|name| !name.contains(' '));
        read.extend(names.map(|name| name.trim_start_matches("ROTUNDA_").to_uppercase()));
    }
    assert!(
        read.contains("MAX_IN_FLIGHT") && read.contains("NODE_ID"),
        "the settings were not found: {read:?}"
    );
    let mut unknown = Vec::new();
    for extension in ["yaml", "tpl", "service", "txt", "md"] {
        for file in tree::files("deploy", extension) {
            for (index, line) in file.text.lines().enumerate() {
                for rest in line.split("ROTUNDA_").skip(1) {
                    let end = rest
                        .find(|c: char| !c.is_ascii_uppercase() && c != '_')
                        .unwrap_or(rest.len());
                    let name = &rest[..end];
                    // The text `ROTUNDA_*` has no name.
                    if !name.is_empty() && !read.contains(name) {
                        unknown.push(format!("{}:{}: ROTUNDA_{name}", file.path, index + 1));
                    }
                }
            }
        }
    }
    tree::assert_none("Environment variables that no program reads:", &unknown);
}
