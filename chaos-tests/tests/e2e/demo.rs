//! `rotunda demo` as a person uses it: wait until it is ready, book with the printed command, kill a node, and stop it
//! with Ctrl-C. Then none of its processes and files may remain.

pub(crate) mod relays;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rotunda_chaos::payment_provider::PaymentPage;
use rotunda_chaos::process::{CommandSpec, Process, exists};
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::{binaries, cluster, wait};
use serde::Deserialize;
use serde_json::Value;

const STOP_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, Deserialize)]
pub(crate) struct Ready {
    pub(crate) router: String,
    pub(crate) token: String,
    shop: String,
    gate: String,
    mailbox: Option<String>,
    mail_server: Option<ReadyServer>,
    nodes: Vec<ReadyNode>,
    routers: Vec<ReadyRouter>,
    relays: Vec<ReadyRelay>,
    payment_provider: ReadyServer,
}

#[derive(Debug, Deserialize)]
struct ReadyNode {
    id: u32,
    pid: Option<u32>,
    grpc: String,
    admin: String,
    data: PathBuf,
}

#[derive(Debug, Deserialize)]
struct ReadyRouter {
    pid: Option<u32>,
    http: String,
    admin: String,
}

#[derive(Debug, Deserialize)]
struct ReadyRelay {
    pid: Option<u32>,
    admin: String,
}

#[derive(Debug, Deserialize)]
struct ReadyServer {
    pid: Option<u32>,
    url: String,
}

pub(crate) struct Demo {
    process: Process,
    ready_file: PathBuf,
    _folder: tempfile::TempDir,
}

impl Demo {
    pub(crate) fn start(flags: &[&str]) -> Self {
        Self::start_with_programs(binaries::path("rotunda-node").parent().unwrap(), flags)
    }

    fn start_with_programs(programs: &Path, flags: &[&str]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let ready_file = folder.path().join("ready.json");
        let mut arguments = vec![
            "demo".to_owned(),
            "--ready-file".to_owned(),
            ready_file.display().to_string(),
        ];
        arguments.extend(flags.iter().map(|flag| (*flag).to_owned()));
        let spec = CommandSpec {
            name: "the demo".to_owned(),
            program: binaries::path("rotunda"),
            arguments,
            environment: vec![("ROTUNDA_BIN_DIR".to_owned(), programs.display().to_string())],
            log: folder.path().join("demo.log"),
        };
        Demo {
            process: Process::start(spec),
            ready_file,
            _folder: folder,
        }
    }

    fn printed(&self) -> String {
        std::fs::read_to_string(&self.process.spec().log).unwrap()
    }

    pub(crate) async fn ready(&mut self) -> Ready {
        wait::until("the demo to be ready", async || {
            assert!(
                self.process.exit_status().is_none(),
                "the demo ended:\n{}",
                self.printed()
            );
            let text = std::fs::read(&self.ready_file).map_err(|error| error.to_string())?;
            // The file is renamed into place, so it is complete when it exists.
            Ok(serde_json::from_slice(&text).expect("a whole ready file"))
        })
        .await
    }

    async fn until_printed(&mut self, what: &str) -> String {
        wait::until(&format!("the demo to print {what:?}"), async || {
            let printed = self.printed();
            printed
                .lines()
                .find(|line| line.contains(what))
                .map(str::to_owned)
                .ok_or(printed.clone())
        })
        .await
    }
}

/// Processes and directories of the demo that still exist.
fn leftovers(ready: &Ready) -> Vec<String> {
    let nodes = ready.nodes.iter().filter_map(|node| node.pid);
    let pids = nodes
        .chain(ready.routers.iter().filter_map(|router| router.pid))
        .chain(ready.relays.iter().filter_map(|relay| relay.pid))
        .chain(ready.mail_server.iter().filter_map(|mailbox| mailbox.pid))
        .chain(ready.payment_provider.pid);
    let mut left: Vec<String> = pids
        .filter(|pid| exists(*pid))
        .map(|pid| format!("process {pid}"))
        .collect();
    let data = ready.nodes[0].data.parent().unwrap();
    if data.exists() {
        left.push(data.display().to_string());
    }
    left
}

/// Runs the printed command in a shell. On a machine without curl the test sends the same request itself.
async fn run_curl_line(line: &str) -> Value {
    let has_curl = Command::new("curl")
        .arg("--version")
        .output()
        .is_ok_and(|output| output.status.success());
    if has_curl {
        let output = Command::new("sh")
            .args(["-c", line])
            .env("NO_PROXY", "*")
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "{line}\n{}",
            String::from_utf8_lossy(&output.stderr)
        );
        return serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{line}\n{error}: {output:?}"));
    }
    print_uncaptured("curl is missing: the test sends the printed request itself");
    let words: Vec<&str> = line.split('\'').collect();
    let url = words[0]
        .split_whitespace()
        .find(|word| word.starts_with("http"))
        .unwrap();
    let mut request = cluster::http().post(url);
    for (flag, value) in words.iter().zip(&words[1..]).step_by(2) {
        request = match flag.trim().rsplit(' ').next() {
            Some("-H") => {
                let (name, value) = value.split_once(": ").unwrap();
                request.header(name, value)
            }
            Some("-d") => request.body((*value).to_owned()),
            _ => request,
        };
    }
    request.send().await.unwrap().json().await.unwrap()
}

fn signal(pid: u32, signal: Signal) {
    kill(Pid::from_raw(i32::try_from(pid).unwrap()), signal).unwrap();
}

fn curl_line(printed: &str) -> String {
    printed
        .lines()
        .map(str::trim)
        .find(|line| line.starts_with("curl "))
        .expect("a curl line")
        .to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_demo_books_survives_a_killed_node_and_leaves_nothing() {
    let _machine = cluster::lock_machine().await;
    let mut demo = Demo::start(&[]);
    let ready = demo.ready().await;
    assert_eq!((ready.nodes.len(), ready.routers.len(), ready.relays.len()), (3, 1, 1));
    assert_eq!(ready.router, ready.routers[0].http);
    assert!(
        ready
            .nodes
            .iter()
            .zip(1..)
            .all(|(node, id)| node.id == id && node.data.is_dir()),
        "{ready:?}"
    );
    demo.until_printed("Ctrl-C").await;

    let booking = run_curl_line(&curl_line(&demo.printed())).await;
    assert_eq!(booking["status"], "held", "{booking}");
    let again = run_curl_line(&curl_line(&demo.printed())).await;
    assert_eq!(again, booking, "the second call must return the same booking");

    let book = PaymentPage::at(&ready.payment_provider.url).book().await;
    assert_eq!(book.expect("the provider's book").len(), 0);

    let pages = ready
        .nodes
        .iter()
        .map(|node| &node.admin)
        .chain([&ready.routers[0].admin, &ready.relays[0].admin]);
    for page in pages {
        let answer = cluster::http().get(format!("{page}/readyz")).send().await.unwrap();
        assert!(answer.status().is_success(), "{page}: {answer:?}");
    }
    assert!(
        ready
            .nodes
            .iter()
            .all(|node| node.grpc.starts_with("https://127.0.0.1:")),
        "{ready:?}"
    );

    // Kills the leader, as the demo suggests. The booking survives, and the node is restarted.
    let suggested = demo.until_printed("kill -9").await;
    let victim: u32 = suggested.trim().rsplit(' ').next().unwrap().parse().unwrap();
    signal(victim, Signal::SIGKILL);
    let path = format!("/v1/bookings/{}", booking["id"].as_str().unwrap());
    let seen = Visitor::new(&ready.router)
        .send_until_answered(&Request::get(path))
        .await;
    assert_eq!(seen.answer().unwrap().json()["status"], "held", "{seen:?}");
    demo.until_printed("is running again").await;
    let healed = wait::until("the ready file with the new process id", async || {
        let ready: Ready = serde_json::from_slice(&std::fs::read(&demo.ready_file).unwrap()).unwrap();
        let fresh = ready.nodes.iter().all(|node| node.pid.is_some_and(|pid| pid != victim));
        if fresh { Ok(ready) } else { Err(format!("{ready:?}")) }
    })
    .await;

    // Another node is killed, and Ctrl-C comes before it is restarted.
    signal(healed.nodes[1].pid.unwrap(), Signal::SIGKILL);
    demo.process.signal(Signal::SIGINT);
    let status = tokio::task::block_in_place(|| demo.process.wait(STOP_TIMEOUT));
    assert!(status.success(), "{status}\n{}", demo.printed());
    assert_eq!(leftovers(&healed), Vec::<String>::new(), "{}", demo.printed());
    assert!(!demo.ready_file.exists(), "the demo must delete its ready file");
    assert!(!ready.token.is_empty() && demo.printed().contains(&ready.token));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_of_the_demo_signs_one_gate_in_at_every_router_until_it_is_revoked() {
    let _machine = cluster::lock_machine().await;
    let mut demo = Demo::start(&["--nodes", "1", "--routers", "2", "--shards", "2"]);
    let ready = demo.ready().await;
    assert_eq!(ready.shop, format!("{}/", ready.router));
    demo.until_printed("Ctrl-C").await;
    let printed = demo.printed();
    let places = [&ready.shop, ready.mailbox.as_ref().unwrap(), &ready.gate, "Admin token"]
        .map(|text| printed.find(text).expect(text));
    assert!(places.is_sorted(), "{printed}");
    let is_development_build = binaries::folder().ends_with("debug");
    assert_eq!(printed.contains("PROFILE=optimised"), is_development_build, "{printed}");

    let sign_in = async |link: &str| {
        let code = link.split_once("/staff/#").expect("a sign-in link").1;
        let request = cluster::http().post(format!("{}/v1/session", ready.router));
        request.json(&serde_json::json!({ "code": code })).send().await.unwrap()
    };
    let signed_in = sign_in(&ready.gate).await;
    assert_eq!(signed_in.status(), 201);
    assert_eq!(sign_in(&ready.gate).await.status(), 401);
    let cookie = signed_in.headers()["set-cookie"].to_str().unwrap();
    let cookie = cookie.split(';').next().unwrap();
    let at_other_router = async |wanted: u16| {
        wait::until(&format!("status {wanted} at the other router"), async || {
            let url = format!("{}/v1/venues/lisbon-tides/occupancy", ready.routers[1].http);
            let request = cluster::http().get(url).header("cookie", cookie);
            let status = request.header("rotunda-staff", "1").send().await.unwrap().status();
            (status == wanted).then_some(()).ok_or(status.to_string())
        })
        .await;
    };
    at_other_router(200).await;

    let run = |line: String| -> Value {
        let output = Command::new("sh").args(["-c", &line]).output().unwrap();
        assert!(output.status.success(), "{line}\n{output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    };
    let suggested = demo.until_printed(" token link ").await;
    let token_command = |words: &str| {
        let program = suggested.split(" token link ").next().unwrap();
        run(format!(
            "{program} token {words} --router {} --output json",
            ready.router
        ))
    };
    let listed = token_command("list");
    let mut links = listed["tokens"].as_array().unwrap().iter();
    let name = links.find(|link| link["role"] == "gate").unwrap()["name"]
        .as_str()
        .unwrap();
    assert_eq!(token_command(&format!("revoke {name}"))["label"], "Main door");
    at_other_router(401).await;
    let another = run(format!("{suggested} --output json"));
    assert_eq!(sign_in(another["url"].as_str().unwrap()).await.status(), 201);

    // Logs and data contain neither the code nor the secret of the cookie.
    let secrets = [ready.gate.rsplit('#').next(), cookie.split('~').nth(1)].map(Option::unwrap);
    let data = ready.nodes[0].data.parent().unwrap();
    let grep = |text: &str| Command::new("grep").args(["-rqsF", text]).arg(data).output().unwrap();
    assert!(grep(name).status.success());
    assert!(secrets.iter().all(|secret| !grep(secret).status.success()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killing_the_demo_ends_its_processes() {
    let _machine = cluster::lock_machine().await;
    let data = tempfile::tempdir().unwrap();
    let mut demo = Demo::start(&["--data", path(data.path()), "--shards", "2"]);
    let ready = demo.ready().await;
    tokio::task::block_in_place(|| demo.process.kill());
    wait::until("no process of the demo", async || {
        let left: Vec<_> = leftovers(&ready)
            .into_iter()
            .filter(|left| left.starts_with("process"))
            .collect();
        if left.is_empty() {
            Ok(())
        } else {
            Err(format!("{left:?}"))
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_demo_ends_by_itself_when_its_time_is_up() {
    let _machine = cluster::lock_machine().await;
    let mut demo = Demo::start(&["--nodes", "1", "--shards", "2", "--for", "1"]);
    let ready = demo.ready().await;
    let status = tokio::task::block_in_place(|| demo.process.wait(STOP_TIMEOUT));
    assert!(status.success(), "{status}\n{}", demo.printed());
    assert_eq!(leftovers(&ready), Vec::<String>::new(), "{}", demo.printed());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_demo_that_is_stopped_during_its_start_leaves_nothing() {
    let _machine = cluster::lock_machine().await;
    let data = tempfile::tempdir().unwrap();
    let mut demo = Demo::start(&["--data", path(data.path())]);
    wait::until("the first node's data", async || {
        if data.path().join("node-1").exists() {
            Ok(())
        } else {
            Err("missing".to_owned())
        }
    })
    .await;
    demo.process.signal(Signal::SIGTERM);
    let status = tokio::task::block_in_place(|| demo.process.wait(STOP_TIMEOUT));
    assert!(status.success(), "{status}\n{}", demo.printed());
    assert_eq!(std::fs::read_dir(data.path()).unwrap().count(), 0, "{}", demo.printed());
    assert!(!demo.ready_file.exists());
}

fn path(path: &Path) -> &str {
    path.to_str().unwrap()
}
