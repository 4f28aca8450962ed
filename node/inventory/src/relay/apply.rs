//! Applies the commands of relays, and those about subscriptions and templates. [`rotunda_booking::relay`] has the
//! types.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::relay::{MAX_TEMPLATE, MAX_TEMPLATES, MailTemplate, RelayCommand, RelayOutcome};

use super::rows::NamedId;
use super::{reminders, sinks, subscriptions};
use crate::keys::Table;
use crate::machine::{CommandError, Transaction};

pub(crate) fn apply(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    command: &RelayCommand,
) -> Result<Outcome, CommandError> {
    transaction.known_catalogue(venue)?;
    let outcome = match command {
        RelayCommand::Lease {
            sink,
            lease,
            relay,
            seen,
            start,
        } => sinks::lease(transaction, venue, sink, (*lease, relay), *seen, *start),
        RelayCommand::Checkpoint { sink, checkpoint } => sinks::checkpoint(transaction, venue, sink, checkpoint),
        RelayCommand::Rewind { sink, to, start } => sinks::rewind(transaction, venue, sink, *to, *start),
        RelayCommand::Forget { sink } => sinks::forget(transaction, venue, sink),
        RelayCommand::Remind { lead_minutes } => reminders::remind(transaction, venue, *lead_minutes),
        RelayCommand::Subscribe(new) => subscriptions::subscribe(transaction, venue, new),
        RelayCommand::ChangeSubscription { seq, change } => subscriptions::change(transaction, venue, *seq, change),
        RelayCommand::Unsubscribe { seq } => subscriptions::unsubscribe(transaction, venue, *seq),
        RelayCommand::SetTemplate(template) => set_template(transaction, venue, template),
    };
    outcome.map(|outcome| Outcome::Relay(Box::new(outcome)))
}

fn set_template(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    template: &MailTemplate,
) -> Result<RelayOutcome, CommandError> {
    let id = NamedId::new(venue, &template.name);
    let parts = [&template.subject, &template.text, &template.html, &template.reply_to];
    let is_deleted = parts.iter().all(|part| part.is_none());
    if template.size() > MAX_TEMPLATE {
        return Err(too_large(format!(
            "a template has at most {MAX_TEMPLATE} bytes; shorten it"
        )));
    }
    if !is_deleted
        && transaction.row::<MailTemplate>(id)?.is_none()
        && transaction.count_rows::<MailTemplate>(Table::Template, venue, |digest| NamedId { venue, digest })?
            >= MAX_TEMPLATES
    {
        return Err(too_large(format!(
            "a museum has at most {MAX_TEMPLATES} templates; delete one"
        )));
    }
    *transaction.row_mut::<MailTemplate>(id)? = (!is_deleted).then(|| template.clone());
    Ok(RelayOutcome::Done)
}

pub(super) fn too_large(detail: String) -> CommandError {
    Refusal::new(RefusalCode::TooLarge, detail).into()
}
