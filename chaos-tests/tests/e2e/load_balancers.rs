//! Tests of a router behind load balancers (Debian's nginx and HAProxy, with the samples of `docs/balancers.md`), and
//! of a browser that books from a page of another origin.

use std::collections::BTreeSet;
use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use rotunda_chaos::cluster::{Cluster, MERIDIAN};
use rotunda_chaos::process::{CommandSpec, Process};
use rotunda_chaos::report::print_uncaptured;
use rotunda_chaos::traffic::{self, Offer};
use rotunda_chaos::visitor::Visitor;
use rotunda_chaos::{ports, wait};
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use crate::browser::Browser;
use crate::day;

const DOCUMENT: &str = include_str!("../../../docs/balancers.md");

/// Idle time of a connection: longer than the minute for which AWS, nginx and Kubernetes' ingress keep connections
/// open.
const IDLE_TIME: Duration = Duration::from_secs(62);

/// The code block of the document in this language that contains `words`.
fn sample(language: &str, words: &str) -> &'static str {
    let fence = format!("```{language}\n");
    let blocks = DOCUMENT.split(fence.as_str()).skip(1);
    let mut blocks = blocks.filter_map(|rest| rest.split("```").next());
    blocks.find(|block| block.contains(words)).expect("a sample")
}

/// Replaces addresses in a sample. Each old one must occur in it.
fn adapted(sample: &str, addresses: &[(&str, String)]) -> String {
    addresses.iter().fold(sample.to_owned(), |text, (from, to)| {
        assert!(text.contains(from), "{from} is not in the sample");
        text.replace(from, to)
    })
}

async fn start(program: &str, arguments: &[&str], folder: &Path, at: SocketAddr) -> Process {
    let mut process = Process::start(CommandSpec {
        name: program.to_owned(),
        program: program.into(),
        arguments: arguments.iter().map(|&argument| argument.to_owned()).collect(),
        environment: Vec::new(),
        log: folder.join(format!("{program}-{}.log", at.port())),
    });
    wait::until(program, async || {
        assert!(process.exit_status().is_none(), "{program}: {}", process.tail());
        TcpStream::connect(at)
            .await
            .map(drop)
            .map_err(|error| error.to_string())
    })
    .await;
    process
}

/// Local addresses of the open connections to this port on this machine.
fn connections_to(address: SocketAddr) -> BTreeSet<String> {
    let table = fs::read_to_string("/proc/net/tcp").expect("the table of connections");
    let remote = format!(":{:04X}", address.port());
    let rows = table.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
    rows.filter(|row| row.len() > 3 && row[2].ends_with(&remote) && row[3] == "01")
        .map(|row| row[1].to_owned())
        .collect()
}

/// Sends a hold on a connection that stays open. Returns the response.
async fn hold(stream: &mut TcpStream, offer: &Offer) -> String {
    let request = offer.hold(offer.min_quantity);
    let (key, body) = (request.key.expect("a key"), request.body.expect("a body").to_string());
    let head = format!(
        "POST /v1/bookings HTTP/1.1\r\nhost: tickets\r\ncontent-type: application/json\r\nidempotency-key: {key}\r\n\
         content-length: {}\r\n\r\n",
        body.len()
    );
    stream
        .write_all((head + &body).as_bytes())
        .await
        .expect("the balancer reads");
    let mut answer = Vec::new();
    while !answer.ends_with(b"}") {
        let mut buffer = [0; 4096];
        let read = tokio::time::timeout(wait::TIMEOUT, stream.read(&mut buffer)).await;
        match read.expect("a response in time") {
            Ok(0) | Err(_) => break,
            Ok(read) => answer.extend_from_slice(&buffer[..read]),
        }
    }
    String::from_utf8_lossy(&answer).into_owned()
}

async fn largest_offer(cluster: &Cluster) -> Offer {
    cluster.import(MERIDIAN).await;
    let offers = traffic::offers(&Visitor::new(&cluster.http_url()), &day(2), &day(9)).await;
    offers
        .into_iter()
        .max_by_key(|offer| offer.vacancies)
        .expect("an offer")
}

fn is_installed(program: &str, flag: &str) -> bool {
    let found = std::process::Command::new(program).arg(flag).output().is_ok();
    assert!(
        found || std::env::var_os("CI").is_none(),
        "{program} is missing; `.ci/setup balancers` installs it"
    );
    if !found {
        print_uncaptured(format!(
            "NOT COVERED: {program} is missing, so no balancer stood before a router (.ci/setup balancers)"
        ));
    }
    found
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: nginx and HAProxy forward requests"]
async fn holds_succeed_behind_nginx_and_haproxy() {
    hold_behind_balancers(Duration::ZERO).await;
}

mod nightly {
    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    #[ignore = "make nightly: nginx and HAProxy keep idle connections"]
    async fn a_hold_succeeds_after_an_idle_minute_behind_nginx_and_haproxy() {
        super::hold_behind_balancers(super::IDLE_TIME).await;
    }
}

/// Books through each balancer, leaves the connections idle for a time, and books again.
async fn hold_behind_balancers(idle_time: Duration) {
    if !is_installed("nginx", "-v") || !is_installed("haproxy", "-v") {
        return;
    }
    // HAProxy's TCP sample connects from its own address, from which the router expects a PROXY header.
    let cluster = Cluster::builder()
        .nodes(1)
        .shards(2)
        .router_flags("--trusted-proxy 127.0.0.1 --proxy-protocol 127.0.0.2")
        .start()
        .await;
    let offer = largest_offer(&cluster).await;
    let (router, folder) = (cluster.http_address(), tempfile::tempdir().unwrap());
    let directory = folder.path().display();
    let (nginx, haproxy, haproxy_tcp) = (ports::free(), ports::free(), ports::free());

    let routers = [
        ("10.0.0.10:8080", router.to_string()),
        ("10.0.0.11:8080", router.to_string()),
    ];
    let [one, other] = &routers;
    let listening = [one.clone(), other.clone(), ("listen 80;", format!("listen {nginx};"))];
    let settings = format!(
        "daemon off;\npid {directory}/pid;\nerror_log {directory}/error.log;\nevents {{}}\nhttp {{\naccess_log off;\n\
         client_body_temp_path {directory}/body;\nproxy_temp_path {directory}/proxy;\nfastcgi_temp_path {directory}/fastcgi;\n\
         uwsgi_temp_path {directory}/uwsgi;\nscgi_temp_path {directory}/scgi;\n{}}}\n",
        adapted(sample("nginx", "upstream"), &listening)
    );
    let file = folder.path().join("nginx.conf");
    fs::write(&file, settings).unwrap();
    let log = format!("{directory}/error.log");
    let mut nginx_process = start(
        "nginx",
        &["-e", &log, "-c", file.to_str().unwrap()],
        folder.path(),
        nginx,
    )
    .await;

    let listening = [one.clone(), other.clone(), ("bind :80", format!("bind {haproxy}"))];
    let http = adapted(sample("haproxy", "mode http"), &listening);
    let listening = [
        ("10.0.0.10:8443", format!("{router} source 127.0.0.2")),
        ("10.0.0.11:8443", format!("{router} source 127.0.0.2")),
        ("bind :443", format!("bind {haproxy_tcp}")),
    ];
    let tcp = adapted(sample("haproxy", "mode tcp"), &listening);
    let file = folder.path().join("haproxy.cfg");
    fs::write(&file, format!("global\n    maxconn 100\n\n{http}\n{tcp}")).unwrap();
    let mut haproxy_process = start(
        "haproxy",
        &["-db", "-f", file.to_str().unwrap()],
        folder.path(),
        haproxy,
    )
    .await;

    let mut visitors = Vec::new();
    for (name, address) in [("nginx", nginx), ("HAProxy", haproxy), ("HAProxy by TCP", haproxy_tcp)] {
        let before = connections_to(router);
        let mut stream = TcpStream::connect(address).await.unwrap();
        let answer = hold(&mut stream, &offer).await;
        assert!(answer.starts_with("HTTP/1.1 201 "), "{name}: {answer}");
        let own: BTreeSet<String> = connections_to(router).difference(&before).cloned().collect();
        visitors.push((name, stream, own));
    }
    tokio::time::sleep(idle_time).await;
    let kept = connections_to(router);
    for (name, mut stream, own) in visitors {
        assert!(
            !own.is_disjoint(&kept),
            "the router has closed the connection of {name}"
        );
        let answer = hold(&mut stream, &offer).await;
        assert!(answer.starts_with("HTTP/1.1 201 "), "{name}: {answer}");
    }
    // SIGTERM, so that nginx stops its workers too. HAProxy has none here.
    nginx_process.terminate();
    haproxy_process.kill();
}

/// Serves a web site with one page.
async fn serve_page(listener: TcpListener) {
    const PAGE: &str = "<!doctype html><title>A museum</title><h1>Tickets</h1>";
    while let Ok((mut stream, _)) = listener.accept().await {
        let _ = stream.read(&mut [0; 4096]).await;
        let length = PAGE.len();
        let answer = format!(
            "HTTP/1.1 200 OK\r\ncontent-type: text/html\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{PAGE}"
        );
        let _ = stream.write_all(answer.as_bytes()).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "make test-all: a page of another site books in a browser"]
async fn a_page_of_another_site_books_in_a_browser() {
    let Some(browser) = Browser::start() else { return };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let site = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(serve_page(listener));
    let cluster = Cluster::builder()
        .router_flags(&format!("--allowed-origin {site}"))
        .start()
        .await;
    let offer = largest_offer(&cluster).await;
    let tab = browser.open(&format!("{site}/"), 1_280, 900, false).await;
    tab.until("the page", "h1", |text| text == "Tickets").await;
    let script = format!(
        r"(async () => {{
            const api = '{api}';
            const post = (path, body) => fetch(api + path, {{
                method: 'POST',
                headers: {{ 'Content-Type': 'application/json', 'Idempotency-Key': crypto.randomUUID() }},
                body: JSON.stringify(body),
            }});
            const held = await post('/v1/bookings', {hold});
            const paid = await post(held.headers.get('Location') + '/confirm', {{}});
            const wrong = await fetch(api + '/v1/bookings/17');
            const slots = await new Promise((resolve, reject) => {{
                const events = new EventSource(api + '/v1/venues/{venue}/availability/stream?from={day}');
                events.addEventListener('reset', (event) => {{ events.close(); resolve(JSON.parse(event.data).slots); }});
                events.onerror = () => events.readyState === EventSource.CLOSED && reject('the stream failed');
            }});
            return [held.status, (await paid.json()).status, (await wrong.json()).code, Array.isArray(slots)];
        }})()",
        api = cluster.http_url(),
        hold = offer.hold(offer.min_quantity).body.expect("a body"),
        venue = offer.venue,
        day = day(2),
    );
    let booked = tab.value(&script).await;
    assert_eq!(booked, json!([201, "confirmed", "unknown_booking", true]));
}
