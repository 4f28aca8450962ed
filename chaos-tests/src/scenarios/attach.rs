//! Runs visitors and checks against a cluster that somebody else operates and breaks. A router's address is enough. If
//! the addresses of nodes are given, too, the entries of the Raft logs are checked as well. Otherwise the report lists
//! what could not be checked.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::BufReader;
use std::path::PathBuf;
use std::time::Duration;

use jiff::Timestamp;
use rotunda_history::Recorder;
use rotunda_history::invariants::{self, Verdict};
use rotunda_history::lines::{Header, VERSION};
use rotunda_history::reader::SavedHistory;
use rotunda_history::visitors::Venues;
use rotunda_protocol::client::{ClientConfig, ClusterClient};
use rotunda_protocol::dial::{Secured, Tcp};
use rotunda_tls::files::Files;
use rotunda_tls::mutual::Trust;
use tokio::time::Instant;

use super::history_file::{HistoryFile, RequestCounts};
use crate::audit::LogCollector;
use crate::report::html;
use crate::traffic::{self, Behaviour, Traffic, day};
use crate::visitor::{Request, Visitor};

/// How often the visitors' requests are saved and the logs are read.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);
/// How long the nodes may take to return the shard map.
const SHARD_MAP_TIMEOUT: Duration = Duration::from_secs(10);

/// The cluster to attach to, and for how long.
#[derive(Clone, Debug)]
pub struct Attach {
    /// The router's URL.
    pub router_url: String,
    /// gRPC URLs of nodes; may be empty.
    pub nodes: Vec<String>,
    /// Folder with a client certificate, if the nodes require one.
    pub certs: Option<PathBuf>,
    /// Duration of the run.
    pub span: Duration,
    /// Number of concurrent visitors.
    pub visitors: usize,
    /// Folder for the results of this run. It exists and is empty.
    pub folder: PathBuf,
    /// The command that repeats the run.
    pub command: String,
}

/// Result of the run.
#[derive(Debug)]
pub struct AttachOutcome {
    /// Counts of requests.
    pub counts: RequestCounts,
    /// The verdict of each invariant.
    pub verdicts: Vec<Verdict>,
    /// What could not be checked, and why.
    pub not_covered: Vec<String>,
}

/// Runs visitors for the given time and checks what they observed.
///
/// # Errors
/// If the router does not respond, nothing is for sale, or the folder cannot be written.
pub async fn run(attach: &Attach) -> Result<AttachOutcome, String> {
    let router_url = attach.router_url.trim_end_matches('/').to_owned();
    let visitor = Visitor::new(&router_url);
    let answer = visitor.send(&Request::get("/v1/venues?limit=200")).await;
    match answer {
        Ok(answer) if answer.is_success() => {}
        Ok(answer) => {
            return Err(format!(
                "{router_url}/v1/venues responds with {}: {}",
                answer.status,
                answer.code()
            ));
        }
        Err(error) => return Err(format!("no router responds at {router_url}: {error}")),
    }

    let offers = traffic::offers(&visitor, &day(2), &day(9)).await;
    // Two of five holds are for this slot, so that visitors compete for its places.
    let Some(hot) = offers.first().cloned() else {
        return Err(format!(
            "nothing is for sale at {router_url} between {} and {}",
            day(2),
            day(9)
        ));
    };
    let history = attach.folder.join("history.jsonl");
    let failed = |error: &dyn std::fmt::Display| format!("{}: {error}", history.display());
    let history_file = HistoryFile::begin(&history, header(attach)).map_err(|error| failed(&error))?;
    let mut not_covered = Vec::new();
    let client = match nodes(attach).await {
        Ok(client) => Some(client),
        Err(why) => {
            not_covered.push(format!("the logs and states of the replicas: {why}"));
            None
        }
    };
    let mut venues = Venues::new();
    if let Some(client) = &client {
        let map = client.map();
        venues.extend(map.venues().iter().map(|venue| (venue.slug.clone(), venue.number)));
    }
    let recorder = Recorder::default();
    // Only staff may scan tickets. Without a token, the visitors do everything else.
    let (visitors, behaviour) = (attach.visitors, Behaviour::Everything);
    let traffic = Traffic::start_with(recorder.clone(), &router_url, None, visitors, behaviour, &hot, &offers);
    let mut collector = LogCollector::default();
    let end = Instant::now() + attach.span;
    while Instant::now() < end {
        tokio::time::sleep(SAVE_INTERVAL.min(end - Instant::now())).await;
        if let Some(client) = &client {
            collector.read(client).await;
        }
        history_file.save(&recorder, &venues);
    }
    traffic.stop().await;
    history_file.save(&recorder, &venues);
    if let Some(client) = &client {
        collector.read(client).await;
    }
    history_file.add(&collector.into_history());
    history_file.end()?;
    let file = File::open(&history).map_err(|error| failed(&error))?;
    let saved = SavedHistory::read(BufReader::new(file)).map_err(|error| failed(&error))?;
    let verdicts = invariants::check(&saved).map_err(|error| failed(&error))?;
    let page = attach.folder.join("report.html");
    fs::write(&page, html::page(&saved, &verdicts)).map_err(|error| format!("{}: {error}", page.display()))?;
    not_covered.push(
        "recovery after faults (invariant I12): this program does not know when the faults of an attached cluster end"
            .to_owned(),
    );
    Ok(AttachOutcome {
        counts: history_file.counts(),
        verdicts,
        not_covered,
    })
}

async fn nodes(attach: &Attach) -> Result<ClusterClient, String> {
    if attach.nodes.is_empty() {
        return Err("no node was given; add some with --node http://HOST:PORT".to_owned());
    }
    let dial = match &attach.certs {
        Some(folder) => Secured::with(Trust::read(Files::within(folder)).map_err(|problem| problem.to_string())?),
        None => Tcp::shared(),
    };
    let client = ClusterClient::connect(ClientConfig {
        seeds: attach.nodes.clone(),
        dial,
        ..ClientConfig::default()
    });
    match client.ready(Instant::now() + SHARD_MAP_TIMEOUT).await {
        Ok(()) => Ok(client),
        Err(error) => Err(format!(
            "none of {} returns the shard map: {error}",
            attach.nodes.join(", ")
        )),
    }
}

fn header(attach: &Attach) -> Header {
    Header {
        version: VERSION,
        name: "attach".to_owned(),
        command: attach.command.clone(),
        environment: BTreeMap::from([
            ("router".to_owned(), attach.router_url.clone()),
            ("nodes".to_owned(), attach.nodes.join(", ")),
            ("visitors".to_owned(), attach.visitors.to_string()),
            ("began".to_owned(), Timestamp::now().to_string()),
        ]),
        others: true,
        ..Header::default()
    }
}
