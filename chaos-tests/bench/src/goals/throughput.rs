//! S1 to S3: bookings of one slot and of all slots of the museum network in turn, by gRPC and by HTTP; and one slot
//! compared with other databases.

use super::super::inventory::BenchError;
use super::super::peers::{self, Figure};
use super::super::run::{self, Transport};
use super::super::samples::RequestKind;
use super::super::workload::Workload;
use super::{Goal, Options, Report};

/// TigerBeetle's rate for 32 clients with 64 transfers each, measured once on a similar machine, when Rotunda was
/// designed. This benchmark does not measure TigerBeetle itself.
const TIGERBEETLE_32X64: f64 = 46_454.0;

pub(super) async fn measure(
    options: &Options,
    report: &mut Report,
    wanted: impl Fn(Goal) -> bool,
    progress: impl Fn(&str),
) -> Result<(), BenchError> {
    if wanted(Goal::S1) || wanted(Goal::S2) {
        let (figures, missing) = peers::measure(&options.data_dir, options.span, &progress).await;
        (report.peers, report.not_measured) = (figures, missing);
    }
    let protocols = [(Transport::Stream, Goal::S1), (Transport::Http, Goal::S2)];
    for (transport, goal) in protocols
        .into_iter()
        .filter(|(_, goal)| wanted(*goal) || wanted(Goal::S3))
    {
        let protocol = if transport == Transport::Http { "HTTP" } else { "gRPC" };
        let (mut ones, mut pairs) = (Vec::new(), Vec::new());
        for turn in 1..=options.pairs {
            progress(&format!(
                "{goal:?}: one slot by {protocol}, {turn} of {}",
                options.pairs
            ));
            let outcome = run::run(&options.plan(Workload::Hot, transport)).await?;
            report.add_findings(goal, &outcome.audit);
            let one = outcome.rate(RequestKind::Hold);
            ones.push(outcome);
            if wanted(Goal::S3) {
                progress(&format!("S3: all slots by {protocol}, {turn} of {}", options.pairs));
                let outcome = run::run(&options.plan(Workload::Spread, transport)).await?;
                report.add_findings(Goal::S3, &outcome.audit);
                pairs.push((outcome.rate(RequestKind::Hold), one));
            }
        }
        if wanted(goal)
            && let Some(middle) = run::median(&ones, RequestKind::Hold)
        {
            let hot = middle.rate(RequestKind::Hold);
            match transport {
                Transport::Http => compare_with_databases(report, hot),
                Transport::Grpc | Transport::Stream => compare_with_redis(report, hot),
            }
        }
        let what = format!("all slots, compared with one slot, {protocol}");
        report.add_median_ratio(Goal::S3, &what, 0.8, pairs);
    }
    Ok(())
}

/// The highest rate of a database among the matching results.
fn best_rate(report: &Report, name: &str, matches_work: impl Fn(&Figure) -> bool) -> Option<f64> {
    let figures = report
        .peers
        .iter()
        .filter(|figure| figure.name.starts_with(name) && matches_work(figure));
    figures.map(|figure| figure.rate).max_by(f64::total_cmp)
}

fn compare_with_redis(report: &mut Report, hot: f64) {
    report.add_rate(Goal::S1, "one slot, gRPC, 2,048 in flight", 100_000.0, hot);
    let tigerbeetle = "compared with TigerBeetle, 32 x 64 (figure of the design)";
    report.add_ratio(Goal::S1, tigerbeetle, 2.0, hot, TIGERBEETLE_32X64);
    if let Some(redis) = best_rate(report, "Redis", |figure| figure.clients <= 256) {
        report.add_ratio(Goal::S1, "compared with Redis, up to 256 connections", 1.0, hot, redis);
    }
    if let Some(redis) = best_rate(report, "Redis", |figure| figure.clients > 256) {
        report.add_ratio(Goal::S1, "compared with Redis, 2,048 in pipelines", 1.0, hot, redis);
    }
}

fn compare_with_databases(report: &mut Report, hot: f64) {
    report.add_rate(Goal::S2, "one slot, HTTP, 256 connections", 30_000.0, hot);
    let one = |figure: &Figure| figure.work.contains("hot slot");
    if let Some(rate) = best_rate(report, "PostgreSQL", |figure| one(figure) && figure.clients > 8) {
        report.add_ratio(
            Goal::S2,
            "compared with PostgreSQL's hot slot, 64 clients",
            15.0,
            hot,
            rate,
        );
    }
    if let Some(rate) = best_rate(report, "PostgreSQL", one) {
        report.add_ratio(
            Goal::S2,
            "compared with PostgreSQL's hot slot at its best",
            15.0,
            hot,
            rate,
        );
    }
    if let Some(rate) = best_rate(report, "PostgreSQL", |figure| !one(figure)) {
        report.add_ratio(Goal::S2, "compared with PostgreSQL's 1,000 slots", 2.0, hot, rate);
    }
    if let Some(rate) = best_rate(report, "etcd", one) {
        report.add_ratio(Goal::S2, "compared with etcd's best compare-and-swap", 75.0, hot, rate);
    }
}
