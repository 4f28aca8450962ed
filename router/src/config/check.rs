//! Validates the final settings. Each one is checked on its own, so that an operator sees all errors at once.

use rotunda_contacts::ContactKeys;
use rotunda_front::auth::MAX_HOPS;
use rotunda_front::claim_keys::MAX_CLAIM_KEYS;
use rotunda_front::limits::memory_budget::MIN_MEMORY_BYTES;
use rotunda_front::limits::{MAX_COUNT, rate_limit};
use rotunda_payments::settings as payments;
use rotunda_service::{listeners, reachability};
use rotunda_telemetry::logs;
use rotunda_telemetry::traces::{self, TraceError};

use super::{Config, certificates};

/// Maximum number of threads: more than any machine has cores, and few enough to start.
const MAX_WORKERS: usize = 1_024;

/// An invalid setting: its key in the file (`limit[1]` is the second `[[limit]]`), and a message that says how to
/// correct it.
pub(super) struct InvalidSetting {
    pub(super) key: String,
    pub(super) problem: String,
}

pub(super) fn invalid(key: &str, problem: impl Into<String>) -> Result<(), InvalidSetting> {
    Err(InvalidSetting {
        key: key.to_owned(),
        problem: problem.into(),
    })
}

/// Returns all errors; none if the settings are valid.
pub(super) fn check(config: &Config) -> Vec<InvalidSetting> {
    let counts = [
        ("max_held_per_address", config.max_held_per_address, 1),
        ("max_in_flight", config.max_in_flight, 1),
        ("max_connections", config.max_connections, 1),
        ("max_connections_per_address", config.max_connections_per_address, 1),
        ("max_connections_loopback", config.max_connections_loopback, 1),
        ("live_venues", config.live_venues, 0),
        ("live_streams", config.live_streams, 0),
        ("live_streams_per_caller", config.live_streams_per_caller, 0),
    ];
    let durations = [
        ("request_deadline", config.request_deadline),
        ("import_deadline", config.import_deadline),
        ("header_timeout", config.header_timeout),
        ("idle_timeout", config.idle_timeout),
        ("probe_timeout", config.probe_timeout),
    ];
    let count_checks = counts.map(|(key, count, least)| {
        let problem = || format!("{key} must be {least} to {MAX_COUNT}");
        require((least..=MAX_COUNT).contains(&count), key, problem)
    });
    let duration_checks = durations.map(|(key, duration)| {
        let problem = || format!("{key} must be longer than zero, such as 10s");
        require(!duration.0.is_zero(), key, problem)
    });
    let other_checks = [
        check_nodes(config),
        check_ports(config),
        require((1..=MAX_WORKERS).contains(&config.workers), "workers", || {
            format!("workers must be 1 to {MAX_WORKERS}")
        }),
        require(
            (1..=MAX_HOPS).contains(&config.forwarded_hops),
            "forwarded_hops",
            || format!("forwarded_hops must be 1 to {MAX_HOPS}"),
        ),
        require(config.memory.0 >= MIN_MEMORY_BYTES, "memory", || {
            "memory must be at least 64MiB, such as 512MiB".to_owned()
        }),
        rate_limit::check(&config.limit, &config.venue_limit).map_err(|(key, problem)| InvalidSetting { key, problem }),
        check_tokens(config),
        check_contact_keys(config),
        logs::check(&config.log).or_else(|error| invalid("log", error.to_string())),
        check_traces(config),
    ];
    let provider_checks = payments::check(&config.payment_provider)
        .into_iter()
        .map(|(index, error)| {
            Err(InvalidSetting {
                key: error.key(index),
                problem: error.to_string(),
            })
        });
    let all = other_checks
        .into_iter()
        .chain(count_checks)
        .chain(duration_checks)
        .chain(provider_checks);
    all.filter_map(Result::err).collect()
}

fn require(is_met: bool, key: &str, problem: impl Fn() -> String) -> Result<(), InvalidSetting> {
    if is_met { Ok(()) } else { invalid(key, problem()) }
}

fn check_nodes(config: &Config) -> Result<(), InvalidSetting> {
    let secured = certificates::check(&config.tls, &config.https)?;
    reachability::check_nodes(&config.node, secured).or_else(|problem| invalid("node", problem))
}

fn check_ports(config: &Config) -> Result<(), InvalidSetting> {
    let mut listeners = vec![("http", config.http)];
    listeners.extend(config.https.listen.map(|listen| ("https.listen", listen)));
    listeners.push(("admin", config.admin));
    match listeners::port_conflict(&listeners) {
        Some((key, other)) => invalid(key, format!("{key}: {other} uses the same port; choose another one")),
        None => Ok(()),
    }
}

fn check_tokens(config: &Config) -> Result<(), InvalidSetting> {
    if config.claim_key.len() > MAX_CLAIM_KEYS {
        return invalid(
            &format!("claim_key[{MAX_CLAIM_KEYS}]"),
            format!("at most {MAX_CLAIM_KEYS} claim keys can be configured; remove those that are no longer in use"),
        );
    }
    let Err(error) = config.tokens() else {
        return Ok(());
    };
    let named = |name| config.token.iter().rposition(|token| Some(token.name.as_str()) == name);
    let key = named(error.token()).map_or("admin_token".to_owned(), |index| format!("token[{index}]"));
    invalid(&key, error.to_string())
}

/// Only for `--check-config`: a router starts without valid contact keys, because it can sell tickets without them.
fn check_contact_keys(config: &Config) -> Result<(), InvalidSetting> {
    match config.contact_keys_file.as_deref().map(ContactKeys::read) {
        Some(Err(error)) if config.check_config => invalid("contact_keys_file", format!("contact_keys_file: {error}")),
        _ => Ok(()),
    }
}

fn check_traces(config: &Config) -> Result<(), InvalidSetting> {
    let Some(endpoint) = &config.traces_endpoint else {
        return Ok(());
    };
    traces::check(endpoint, config.traces_ratio).or_else(|error| {
        let key = match error {
            TraceError::Ratio(_) => "traces_ratio",
            _ => "traces_endpoint",
        };
        invalid(key, error.to_string())
    })
}
