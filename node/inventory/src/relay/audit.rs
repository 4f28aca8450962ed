//! The audit log's text about commands of relays.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::relay::{RelayCommand, RelayOutcome, SubscriptionId};

/// Never the URL of a subscription, which may contain a secret.
pub(crate) fn about_relay(home: VenueNo, command: &RelayCommand, outcome: &Outcome) -> String {
    match command {
        RelayCommand::Lease { sink, .. }
        | RelayCommand::Checkpoint { sink, .. }
        | RelayCommand::Rewind { sink, to: None, .. }
        | RelayCommand::Forget { sink } => sink.to_string(),
        RelayCommand::Rewind { sink, to: Some(to), .. } => format!("{sink} from event {}", to.valid().next),
        RelayCommand::ChangeSubscription { seq, .. } | RelayCommand::Unsubscribe { seq } => {
            SubscriptionId { home, seq: *seq }.to_string()
        }
        RelayCommand::SetTemplate(template) => template.name.clone(),
        RelayCommand::Subscribe(_) | RelayCommand::Remind { .. } => match outcome {
            Outcome::Relay(outcome) if let RelayOutcome::Subscription(made) = &**outcome => made.id.to_string(),
            _ => String::new(),
        },
    }
}
