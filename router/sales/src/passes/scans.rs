//! Carries the scan of a pass between the issuer and the gate's venue, in the steps of [`rotunda_booking::passes`].
//!
//! A gate's token covers only its own venue. The secret in the pass's id authorizes the calls to the issuer.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{FutureExt, StreamExt, TryStreamExt, stream};
use rotunda_booking::admission::{AdmissionView, Verdict};
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::passes::{
    PassAnswer, PassCommand, PassOutcome, PassQuery, PassRecord, PassScan, ScannedPass, local_date,
};
use rotunda_booking::query::{Answer, Query};
use rotunda_front::call::{Applied, Call};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_protocol::shard_map::VenueInfo;
use serde::Serialize;
use utoipa::ToSchema;

use super::{Pass, issuer_of, present_name};
use crate::catalogue::venues::venue_catalogue;
use crate::gates::admissions::{Admission, GateScan, Results, reused_number};

/// Number of passes of one upload whose scans are stored at the same time. The others wait.
const CONCURRENT: usize = 64;

/// Longest wait for the translated name of a pass. The scan is decided by then, and a visitor is waiting.
const NAME_TIMEOUT: Duration = Duration::from_millis(500);

const INSTANCE: &str = "/v1/admissions";

/// A pass, for the staff at a gate.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct GatePass {
    #[serde(flatten)]
    pass: Pass,
    /// Id of the venue that sold it.
    issuer: String,
    /// Whether the visitor must show a proof.
    id_required: bool,
    /// The number of people whom one scan admits together.
    pax: u32,
}

/// A pass at a gate, as its issuer last described it.
pub(crate) struct ShownPass<'a> {
    call: &'a Call,
    venue: &'a VenueInfo,
    issuer: VenueInfo,
    record: Box<PassRecord>,
    /// The report to the issuer, if that is in the shard of the gate's venue.
    reported: Option<Applied>,
}

impl<'a> ShownPass<'a> {
    /// `None` if the ticket is no pass of the venue's network.
    pub(crate) async fn find(call: &'a Call, venue: &'a VenueInfo, ticket: TicketId) -> Result<Option<Self>, Problem> {
        let Some(issuer) = issuer_of(&*call.shard_map()?, venue, ticket).cloned() else {
            return Ok(None);
        };
        call.authorize_at(venue.number)?;
        let query = Query::Pass {
            venue: issuer.number,
            query: PassQuery::Pass(ticket),
        };
        Ok(match call.query_authorized(&query, issuer.shard).await?.answer {
            Answer::Pass(PassAnswer::Pass { record, .. }) => Some(Self {
                call,
                venue,
                issuer,
                record,
                reported: None,
            }),
            _ => None,
        })
    }

    /// An online check. Also returns the command for its commit token, unless the pass is for other venues.
    pub(crate) async fn admit(mut self, scan: &GateScan) -> Result<(Admission, Option<Applied>), Problem> {
        let Some(command) = self.command(scan).await? else {
            return Ok((self.wrong_venue(scan), None));
        };
        let command = scan.command(self.call, self.venue.number, Operation::Pass(command));
        let applied = self.call.apply(&command, INSTANCE, |_, _| String::new()).await;
        let applied = self.finish(scan, applied.map_err(reused_number)?).await?;
        let name = present_name(self.call, &self.issuer, &self.record.good);
        if let Ok(Some(name)) = tokio::time::timeout(NAME_TIMEOUT, name).await {
            self.record.name = name;
        }
        Ok((self.admission(&scanned(&applied)?.scan), Some(self.last_write(applied))))
    }

    /// Stores the offline scans of this pass.
    async fn merge(mut self, mut scans: Vec<(usize, GateScan)>) -> Result<Results, Problem> {
        // The earliest first, because it decides on which days the others count.
        scans.sort_by_cached_key(|(_, scan)| (scan.scanned_at, scan.admit.device.clone(), scan.admit.device_seq));
        let (mut results, mut conflicts) = (Results::default(), BTreeMap::new());
        for (n, scan) in &scans {
            let Some(command) = self.command(scan).await? else {
                results.scans.push((*n, self.wrong_venue(scan)));
                continue;
            };
            if scan.let_in {
                // With a key, the audit log gets one line. The next command reports a refusal, or the present verdict.
                let audited = scan.command(self.call, self.venue.number, Operation::Pass(command.clone()));
                self.call.submit(&audited).await?;
            }
            let applied = self
                .send(self.venue.number, command)
                .await
                .map_err(|problem| match problem.code() {
                    Code::DeviceSeqReused => problem.issue(format!("/scans/{n}/device_seq"), "already used"),
                    _ => problem,
                })?;
            let applied = self.finish(scan, applied).await?;
            let judged = scanned(&applied)?;
            results.scans.push((*n, self.admission(&judged.scan)));
            let visit = self.record.pass.validity.once_per_day.then_some(judged.day);
            if !judged.conflicts.is_empty() {
                conflicts.insert(visit, judged.conflicts.clone());
            }
        }
        results.conflicts = conflicts.values().flatten().map(|view| self.admission(view)).collect();
        Ok(results)
    }

    /// The command for the gate's venue; `None` if the pass is for other venues.
    async fn command(&self, scan: &GateScan) -> Result<Option<PassCommand>, Problem> {
        let Some(pass) = self.record.facts_for(self.venue.number, &self.venue.slug) else {
            return Ok(None);
        };
        let catalogue = venue_catalogue(self.call, &self.venue.slug).await?;
        let clock = VenueClock::of(&catalogue.definition).ok_or_else(|| unknown_zone(&self.venue.slug))?;
        let at = scan.scanned_at.unwrap_or_else(|| self.call.state.backend.now());
        let offset_minutes = clock.offset_minutes(at).unwrap_or_default();
        Ok(Some(PassCommand::Scan(Box::new(PassScan {
            admit: scan.admit.clone(),
            checkpoint: scan.checkpoint.clone(),
            let_in: scan.let_in,
            scanned_at: scan.scanned_at,
            offset_minutes,
            past_midnight: clock
                .service_day(at)
                .is_some_and(|day| day < local_date(at, offset_minutes)),
            pass,
        }))))
    }

    /// Tells the issuer of a judged scan, and takes the entry back if a cancellation was quicker.
    async fn finish(&mut self, scan: &GateScan, applied: Applied) -> Result<Applied, Problem> {
        let judged = scanned(&applied)?;
        self.report(judged).await?;
        if self.record.revokes(judged)
            && let Some(command) = self.command(scan).await?
        {
            self.reported = None;
            return self.send(self.venue.number, command).await;
        }
        Ok(applied)
    }

    /// Tells the issuer if the venue's first entry has changed.
    pub(crate) async fn report(&mut self, scanned: &ScannedPass) -> Result<(), Problem> {
        let Some(command) = self.record.update_for(scanned) else {
            return Ok(());
        };
        let applied = self.send(self.issuer.number, command).await.map_err(|problem| match problem.code() {
            Code::Unavailable | Code::Overloaded => Problem::new(
                Code::OutcomeUnknown,
                "The scan is stored, but the venue that sold the pass does not know of it yet. Send the same request again.",
            )
            .header(http::header::RETRY_AFTER, "1"),
            _ => problem,
        })?;
        let Outcome::Pass(PassOutcome::Recorded(record)) = &applied.outcome else {
            return Err(applied.unexpected_outcome());
        };
        self.record.clone_from(record);
        self.reported = Some(applied).filter(|_| self.issuer.shard == self.venue.shard);
        Ok(())
    }

    /// The command whose commit token covers both `applied` and what followed in its shard.
    pub(crate) fn last_write(&mut self, applied: Applied) -> Applied {
        self.reported.take().unwrap_or(applied)
    }

    async fn send(&self, venue: VenueNo, command: PassCommand) -> Result<Applied, Problem> {
        let command = Command {
            // Idempotent by content.
            key: None,
            fingerprint: 0,
            venue,
            actor: None,
            operation: Operation::Pass(command),
        };
        self.call.apply_authorized(&command, INSTANCE).await
    }

    pub(crate) fn admission(&self, view: &AdmissionView) -> Admission {
        Admission::of(view).with_pass(GatePass {
            pass: Pass::new(&self.record.good, &self.record.name, &self.record.pass),
            issuer: self.issuer.slug.clone(),
            id_required: self.record.terms.id_required,
            pax: self.record.terms.pax,
        })
    }

    /// The result at a venue that the pass does not name. The scan is not stored.
    fn wrong_venue(&self, GateScan { admit, scanned_at, .. }: &GateScan) -> Admission {
        Admission::of(&AdmissionView {
            ticket: admit.ticket,
            gate: admit.gate.clone(),
            device: admit.device.clone(),
            device_seq: admit.device_seq,
            direction: admit.direction,
            at: scanned_at.unwrap_or_else(|| self.call.state.backend.now()),
            verdict: Verdict::WrongVenue,
            door: None,
            first: None,
            admits: None,
            offset_minutes: 0,
        })
    }
}

fn scanned(applied: &Applied) -> Result<&ScannedPass, Problem> {
    match &applied.outcome {
        Outcome::Pass(PassOutcome::Scanned(scanned)) => Ok(scanned),
        _ => Err(applied.unexpected_outcome()),
    }
}

/// Stores offline scans, each with its position in the request. Returns those that are not of passes.
pub(crate) async fn merge(
    call: &Call,
    venue: &VenueInfo,
    scans: Vec<(usize, GateScan)>,
    results: &mut Results,
) -> Result<Vec<(usize, GateScan)>, Problem> {
    let mut by_ticket: BTreeMap<TicketId, Vec<(usize, GateScan)>> = BTreeMap::new();
    for (n, scan) in scans {
        by_ticket.entry(scan.admit.ticket).or_default().push((n, scan));
    }
    let merges = by_ticket.into_iter().map(|(ticket, scans)| {
        let merge = async move {
            Ok::<_, Problem>(match ShownPass::find(call, venue, ticket).await? {
                Some(pass) => (pass.merge(scans).await?, Vec::new()),
                None => (Results::default(), scans),
            })
        };
        merge.boxed()
    });
    let (mut merges, mut others) = (stream::iter(merges).buffered(CONCURRENT), Vec::new());
    while let Some((merged, unknown)) = merges.try_next().await? {
        results.scans.extend(merged.scans);
        results.conflicts.extend(merged.conflicts);
        others.extend(unknown);
    }
    Ok(others)
}
