//! `rotunda backup salvage`: shows what can be recovered from a cluster without a majority and what may be lost, asks
//! for confirmation, and writes the backup.

use std::io::{IsTerminal as _, Write as _};
use std::sync::Arc;

use rotunda_backup::salvage::{Salvage, SalvageOptions, SalvagedReplica, inspect};
use rotunda_backup::{Keys, Location};
use serde_json::{Value, json};

use super::{bar, failure, finish_bar, groups_table, size, update_bar};
use crate::args::{BackupSalvageArguments, Output};
use crate::failure::Failure;
use crate::paint::{good_or_bad, group_name, table};
use crate::say;

pub(super) async fn run(arguments: BackupSalvageArguments) -> Result<(), Failure> {
    let keys = arguments.encryption_keys.as_deref().map(Keys::from_file);
    let keys = keys.transpose().map_err(|error| Failure::usage(error.to_string()))?;
    // Open the destination before copying anything, so that a wrong one is reported immediately.
    let place = Location::open(&arguments.to, true).map_err(failure)?;
    let options = SalvageOptions {
        directories: arguments.directories,
        scratch: arguments.scratch,
        keys: keys.map(Arc::new),
        without_lost_shards: arguments.without_lost_shards,
    };
    let reading = bar("reading");
    let found = inspect(&options, &update_bar(reading.as_ref())).await;
    finish_bar(reading);
    let found = found.map_err(failure)?;
    // Print this to stderr even with --output json: it is what the operator confirms.
    eprintln!("{}\n{}", survey_table(&found), possible_loss(&found));
    if !arguments.yes {
        confirm()?;
    }
    let taken: Vec<Value> = found.taken.iter().map(group_json).collect();
    let (cluster, lost) = (found.cluster.clone(), found.lost.clone());
    let writing = bar("saving");
    let written = found.write(&place, &update_bar(writing.as_ref())).await;
    finish_bar(writing);
    let manifest = written.map_err(failure)?;
    if arguments.output == Output::Json {
        say!(
            "{}",
            json!({ "place": place.name(), "taken": taken, "lost_shards": lost, "backup": manifest })
        );
        return Ok(());
    }
    say!("{}", groups_table(&manifest));
    say!(
        "{}: complete, {} rows, {}, in {}\n\
         next: rotunda backup restore {} --from {} --cluster {cluster}-2 --into DIR --node 1=URL --node 2=URL --node 3=URL\n\
         With the new name, lost nodes that return cannot join the cluster. Do not start the old directories again.",
        manifest.id,
        manifest.rows(),
        size(manifest.bytes()),
        place.name(),
        manifest.id,
        place.name(),
    );
    Ok(())
}

/// A table of all groups: the replica that the backup copies, or that no replica is left.
fn survey_table(found: &Salvage) -> comfy_table::Table {
    let mut rendered = table([
        "group",
        "read from",
        "last entry",
        "term",
        "last change",
        "replicas found",
    ]);
    for taken in &found.taken {
        rendered.add_row(vec![
            comfy_table::Cell::new(group_name(taken.group)),
            comfy_table::Cell::new(format!("node {}", taken.node)),
            comfy_table::Cell::new(taken.index),
            comfy_table::Cell::new(taken.term),
            comfy_table::Cell::new(
                taken
                    .last_change
                    .map_or_else(|| "-".to_owned(), |at| at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()),
            ),
            good_or_bad(format!("{} of {}", taken.found, taken.voters), taken.is_complete()),
        ]);
    }
    for shard in &found.lost {
        let mut row = vec![shard.to_string(), "no replica left".to_owned()];
        row.resize(6, "-".to_owned());
        rendered.add_row(row);
    }
    rendered
}

/// Describes which data may be lost.
fn possible_loss(found: &Salvage) -> String {
    let groups = |taken: &mut dyn Iterator<Item = &SalvagedReplica>| -> Vec<String> {
        taken.map(|taken| group_name(taken.group)).collect()
    };
    let without_majority = groups(&mut found.taken.iter().filter(|taken| !taken.is_complete()));
    let mut text = match without_majority.is_empty() {
        true => "A majority of the replicas of each group was found, so no acknowledged write is missing. If these nodes can still be started, \
                 start them instead: the cluster then works again without a restore."
            .to_owned(),
        false => format!(
            "WARNING: no majority of replicas was found for {}. Writes that only the lost nodes have are missing: the last bookings, \
             cancellations and admissions, and tokens that were created or revoked. Visitors may show bookings that the new cluster \
             does not know. If a majority of the nodes can still be started, stop here and start them.",
            match without_majority.len() == found.taken.len() {
                true => "all groups".to_owned(),
                false => format!("group {}", without_majority.join(", ")),
            }
        ),
    };
    if !found.lost.is_empty() {
        let lost: Vec<String> = found.lost.iter().map(u64::to_string).collect();
        text.push_str(&format!(
            "\nWARNING: all bookings of shard {} are lost. Import the catalogue again; the venues of lost shards then start without bookings, and all others keep theirs.",
            lost.join(", ")
        ));
    }
    text
}

fn group_json(taken: &SalvagedReplica) -> Value {
    json!({
        "group": taken.group,
        "node": taken.node,
        "index": taken.index,
        "term": taken.term,
        "last_change": taken.last_change.map(|at| at.to_string()),
        "voters": taken.voters,
        "replicas_here": taken.found,
        "complete": taken.is_complete(),
    })
}

fn confirm() -> Result<(), Failure> {
    let stopped = || Failure::failed("nothing was written");
    if !std::io::stdin().is_terminal() {
        return Err(stopped().next("check above which data may be lost, then run the command again with --yes"));
    }
    eprint!("Write this backup? [y/N] ");
    let _ = std::io::stderr().flush();
    let mut answer = String::new();
    std::io::stdin()
        .read_line(&mut answer)
        .map_err(|error| Failure::failed(error.to_string()))?;
    match matches!(answer.trim(), "y" | "Y" | "yes") {
        true => Ok(()),
        false => Err(stopped()),
    }
}
