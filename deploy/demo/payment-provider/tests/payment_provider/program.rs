//! Tests of the program `rotunda-payment-provider`: its arguments, its first line of output and its errors.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Output, Stdio};

use crate::support::{KEY, Response, request};

const PROGRAM: &str = env!("CARGO_BIN_EXE_rotunda-payment-provider");

fn run(arguments: &[&str]) -> Output {
    let mut command = Command::new(PROGRAM);
    command.env_remove("ROTUNDA_PAYMENT_PROVIDER_KEY");
    command.args(arguments).output().unwrap()
}

#[tokio::test]
async fn the_program_prints_where_it_listens() {
    let folder = tempfile::tempdir().unwrap();
    let mut program = Command::new(PROGRAM)
        .args(["--secret-key", KEY, "--listen", "127.0.0.1:0", "--seed", "7", "--state"])
        .arg(folder.path().join("state"))
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut line = String::new();
    BufReader::new(program.stdout.take().unwrap())
        .read_line(&mut line)
        .unwrap();
    let url = line.trim().strip_prefix("payment provider ready at ").unwrap();
    let headers = format!("Authorization: Bearer {KEY}\r\n");
    let account: Response = request(url, "GET", "/v1/account", &headers, "").await.unwrap();
    account.ok();
    let guide = request(url, "GET", "/", "", "").await.unwrap();
    assert!(guide.text.contains("POST /demo/pay"));
    program.kill().unwrap();
    program.wait().unwrap();
}

#[test]
fn wrong_arguments_get_an_error_that_names_the_right_ones() {
    for (arguments, part) in [
        (&[][..], "--secret-key"),
        (&["--secret-key", "sk_live_secret"], "sk_test_"),
        (
            &["--secret-key", KEY, "--webhook", "http://127.0.0.1:1/hook"],
            "URL=SECRET",
        ),
        (&["--secret-key", KEY, "--webhook", "https://127.0.0.1:1=x"], "TLS"),
        (&["--secret-key", KEY, "--listen", "127.0.0.1"], "--listen"),
        (&["--secret-key", KEY, "--state", "/no/such/folder/state"], "--state"),
    ] {
        let output = run(arguments);
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(
            !output.status.success() && error.contains(part),
            "{arguments:?}: {error}"
        );
    }
    let help = String::from_utf8(run(&["--help"]).stdout).unwrap();
    for part in ["--requests-per-second", "POST /demo/pay", "lost_after_effect"] {
        assert!(help.contains(part), "{part}: {help}");
    }
}
