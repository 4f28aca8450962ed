//! `rotunda jobs` and `rotunda jobs cancel`.

use std::io::{IsTerminal as _, Write as _};
use std::time::Duration;

use rotunda_protocol::client::ClientError;
use rotunda_protocol::proto::placement::{DescribeReply, Job, Mode, Reason};
use serde_json::json;

use super::balance::is_balancers;
use super::progress::ChangeFilter;
use super::{Cluster, deadline, is_done, is_open, job, json, operator, text};
use crate::args::Output;
use crate::args::placement::{JobsArguments, JobsCancelArguments, JobsCommand};
use crate::failure::Failure;
use crate::nodes::call_failure;
use crate::say;
use crate::status::CLEAR_SCREEN;

const WATCH_PERIOD: Duration = Duration::from_secs(1);

/// Runs `rotunda jobs`.
pub(crate) async fn run(arguments: JobsArguments) -> Result<(), Failure> {
    if let Some(JobsCommand::Cancel(arguments)) = arguments.command {
        return cancel(arguments).await;
    }
    let cluster = Cluster::connect(&arguments.access.nodes, arguments.access.output).await?;
    if arguments.watch {
        return tokio::select! {
            result = watch(&cluster, arguments.all) => result,
            _ = tokio::signal::ctrl_c() => Ok(()),
        };
    }
    let state = cluster.describe().await?;
    match cluster.output {
        Output::Table => say!("{}", list(&state, arguments.all)),
        Output::Json => say!("{:#}", as_json(&state, arguments.all)),
    }
    Ok(())
}

fn selected(state: &DescribeReply, all: bool) -> Vec<&Job> {
    state.jobs.iter().filter(|job| all || is_open(job)).collect()
}

fn as_json(state: &DescribeReply, all: bool) -> serde_json::Value {
    json!({ "jobs": json::jobs(selected(state, all)), "warnings": state.warnings })
}

fn list(state: &DescribeReply, all: bool) -> String {
    let mut lines = text::job_lines(&selected(state, all), state.now);
    if lines.is_empty() {
        lines.push(match state.jobs.is_empty() {
            true => "No job is open.".to_owned(),
            false => "No job is open. --all shows those that have ended.".to_owned(),
        });
    }
    lines.extend(state.warnings.iter().map(|warning| format!("warning: {warning}")));
    lines.join("\n")
}

/// Prints the jobs until the reader closes the pipe. JSON is printed as one line each second.
async fn watch(cluster: &Cluster, all: bool) -> Result<(), Failure> {
    let mut changes = ChangeFilter::default();
    let mut is_first = true;
    loop {
        match cluster.client.placement(deadline()).await {
            Ok(state) => {
                let changed = changes.jobs(&selected(&state, true));
                let lines = match cluster.output {
                    Output::Json => vec![as_json(&state, all).to_string()],
                    _ if std::io::stdout().is_terminal() => vec![format!("{CLEAR_SCREEN}{}", list(&state, all))],
                    _ if is_first => vec![list(&state, all)],
                    _ => text::job_lines(&changed, state.now),
                };
                is_first = false;
                if lines.iter().any(|line| writeln!(std::io::stdout(), "{line}").is_err()) {
                    return Ok(());
                }
            }
            // Keep watching: the operator waits for the meta group to return.
            Err(error @ ClientError::Unavailable) => drop(call_failure("reading the jobs", &error).report()),
            Err(error) => return Err(call_failure("reading the jobs", &error)),
        }
        tokio::time::sleep(WATCH_PERIOD).await;
    }
}

async fn cancel(arguments: JobsCancelArguments) -> Result<(), Failure> {
    let JobsCancelArguments { id, wait, access } = arguments;
    let cluster = Cluster::connect(&access.nodes, access.output).await?;
    let unknown =
        || Failure::failed(format!("there is no job {id}, or it ended long ago")).next(cluster.command("jobs --all"));
    let before = cluster.describe().await?;
    let mut found = job(&before, id).cloned().ok_or_else(unknown)?;
    if is_open(&found) {
        let requested = cluster.client.cancel_job(id, &operator(), deadline()).await;
        requested.map_err(|error| cluster.change_failure("cancelling the job", &error, "jobs --all"))?;
        let now = match wait {
            0 => job(&cluster.describe().await?, id).cloned(),
            _ => cluster.wait_for_job(id, wait).await?,
        };
        found = now.ok_or_else(unknown)?;
    }
    if is_done(&found) {
        let Job { shard, from, to, .. } = found;
        let failure = Failure::failed(format!("job {id} was not cancelled: it is done"));
        return Err(match from != 0 && to != 0 {
            true => {
                let back = cluster.command(&format!("shard move {shard} --from {to} --to {from}"));
                failure.next(format!("to move the replica back: {back}"))
            }
            false => failure.next(cluster.command("placement")),
        });
    }
    match cluster.output {
        Output::Json => say!("{:#}", json!({ "job": json::job(&found) })),
        Output::Table => {
            match is_open(&found) {
                true => say!(
                    "Job {id} is being cancelled. To see its end: {}",
                    cluster.command("jobs --all")
                ),
                false => say!(
                    "Job {id} is cancelled. Shard {} keeps the replicas that it had.",
                    found.shard
                ),
            }
            let commands = against_repetition(&found, &before);
            let commands: Vec<String> = commands.iter().map(|words| cluster.command(words)).collect();
            if !commands.is_empty() {
                say!(
                    "The cluster may start such a job again. To prevent that: {}",
                    commands.join(" && ")
                );
            }
        }
    }
    Ok(())
}

/// The commands that remove the causes of a job which the cluster started.
fn against_repetition(job: &Job, state: &DescribeReply) -> Vec<String> {
    let mode = state.settings.unwrap_or_default().replicas();
    // `balance --once` moves replicas in every mode.
    let round = (state.balancing_once && is_balancers(job)).then(|| "balance --stop".to_owned());
    let setting = match job.reason() {
        Reason::Operator => None,
        Reason::Leave => (job.from != 0).then(|| format!("node leave {} --cancel", job.from)),
        Reason::Repair => (job.from != 0).then(|| "placement set --repair-after off".to_owned()),
        Reason::Survival | Reason::Home => (mode != Mode::Off).then(|| "placement set --replicas off".to_owned()),
        // `off` would also stop the moves that separate replicas in one zone.
        Reason::Balance => (mode == Mode::On).then(|| "placement set --replicas advise".to_owned()),
    };
    round.into_iter().chain(setting).collect()
}

#[cfg(test)]
mod tests {
    use rotunda_protocol::proto::placement::Settings;

    use super::*;

    #[test]
    fn the_advice_after_a_cancel_stops_whatever_started_the_job() {
        let advice = |reason: Reason, mode: Mode, balancing_once| {
            let job = Job {
                from: 1,
                reason: reason.into(),
                ..Job::default()
            };
            let state = DescribeReply {
                settings: Some(Settings {
                    replicas: Some(mode.into()),
                    ..Settings::default()
                }),
                balancing_once,
                ..DescribeReply::default()
            };
            against_repetition(&job, &state)
        };
        assert_eq!(advice(Reason::Balance, Mode::Advise, true), ["balance --stop"]);
        assert_eq!(
            advice(Reason::Balance, Mode::On, false),
            ["placement set --replicas advise"]
        );
        assert!(advice(Reason::Balance, Mode::Advise, false).is_empty());
        assert_eq!(
            advice(Reason::Home, Mode::Advise, true),
            ["balance --stop", "placement set --replicas off"]
        );
        assert_eq!(advice(Reason::Leave, Mode::On, true), ["node leave 1 --cancel"]);
    }
}
