//! Converts the planner's types to and from the messages of `placement.proto`.

use rotunda_placement::{Mode, Reason, Settings, Survive};
use rotunda_protocol::proto::placement as proto;

/// Every reason, for metrics.
pub(super) const REASONS: [Reason; 6] = [
    Reason::Operator,
    Reason::Leave,
    Reason::Repair,
    Reason::Survival,
    Reason::Home,
    Reason::Balance,
];

/// A reason in logs and labels. The name comes from `placement.proto`, like the one that `rotunda jobs` prints.
pub(super) fn reason_name(reason: Reason) -> String {
    let name = proto_reason(reason).as_str_name();
    name.trim_start_matches("REASON_").to_ascii_lowercase()
}

pub(super) fn reason(reason: Reason) -> i32 {
    proto_reason(reason).into()
}

const fn proto_reason(reason: Reason) -> proto::Reason {
    match reason {
        Reason::Operator => proto::Reason::Operator,
        Reason::Leave => proto::Reason::Leave,
        Reason::Repair => proto::Reason::Repair,
        Reason::Survival => proto::Reason::Survival,
        Reason::Home => proto::Reason::Home,
        Reason::Balance => proto::Reason::Balance,
    }
}

pub(super) fn settings(settings: Settings) -> proto::Settings {
    let mode = |mode| {
        Some(i32::from(match mode {
            Mode::Off => proto::Mode::Off,
            Mode::Advise => proto::Mode::Advise,
            Mode::On => proto::Mode::On,
        }))
    };
    let survive = match settings.survive {
        Survive::Zone => proto::Survive::Zone,
        Survive::Region => proto::Survive::Region,
    };
    proto::Settings {
        survive: Some(survive.into()),
        leaders: mode(settings.leaders),
        replicas: mode(settings.replicas),
        repair_after_seconds: Some(settings.repair_after_seconds),
        imbalance_seconds: Some(settings.imbalance_seconds),
        on_sale_rate: Some(settings.on_sale_rate),
    }
}

/// Returns `old` with the fields that `change` sets; `None` if a value is unknown to this version.
pub(super) fn changed_settings(old: Settings, change: proto::Settings) -> Option<Settings> {
    let mode = |new: Option<i32>, old: Mode| match new.map(proto::Mode::try_from) {
        None => Some(old),
        Some(Ok(proto::Mode::Off)) => Some(Mode::Off),
        Some(Ok(proto::Mode::Advise)) => Some(Mode::Advise),
        Some(Ok(proto::Mode::On)) => Some(Mode::On),
        Some(Err(_)) => None,
    };
    Some(Settings {
        survive: match change.survive.map(proto::Survive::try_from).transpose().ok()? {
            None => old.survive,
            Some(proto::Survive::Zone) => Survive::Zone,
            Some(proto::Survive::Region) => Survive::Region,
        },
        leaders: mode(change.leaders, old.leaders)?,
        replicas: mode(change.replicas, old.replicas)?,
        repair_after_seconds: change.repair_after_seconds.unwrap_or(old.repair_after_seconds),
        imbalance_seconds: change.imbalance_seconds.unwrap_or(old.imbalance_seconds),
        on_sale_rate: change.on_sale_rate.unwrap_or(old.on_sale_rate),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Alerts and dashboards select by these labels, so renaming a reason in `placement.proto` must not go unnoticed.
    #[test]
    fn the_reasons_have_the_names_that_the_metrics_declare() {
        let [names @ .., last] = REASONS.map(reason_name);
        let list = format!("by reason: {} or {last}.", names.join(", "));
        assert!(rotunda_metrics::placement::JOBS_OPEN.help.ends_with(&list), "{list}");
    }
}
