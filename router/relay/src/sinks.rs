//! Makes the sinks that the settings name. Each kind of receiver is a file in `sinks/`. Making a sink reads files, but
//! opens no connection: a relay starts while its receivers are down.

mod broker;
pub(crate) mod mail;
mod webhook;

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::Error;
use rotunda_booking::time::Timestamp;
use rotunda_outbox::{Cluster, Settings};
use tokio_util::sync::CancellationToken;

use crate::config::Config;
use crate::contact_keys::Keys;

/// The settings of the delivery core. Fails only if a file has changed since the settings were checked.
pub(crate) fn settings(
    config: &Config,
    cluster: &Arc<dyn Cluster>,
    keys: Option<&Arc<Keys>>,
    stop: &CancellationToken,
) -> anyhow::Result<Settings> {
    let mut sinks = Vec::new();
    let mut remind_before = None;
    if let (Some(setting), Some(keys)) = (&config.mail, keys) {
        sinks.push(mail::sink(
            setting,
            Arc::clone(cluster),
            Arc::clone(keys),
            stop.clone(),
        )?);
        remind_before = setting.remind_before().map_err(Error::msg)?;
    }
    for setting in &config.broker {
        sinks.push(broker::sink(setting).map_err(Error::msg)?);
    }
    let webhooks = match (config.webhooks, keys) {
        (true, Some(keys)) => Some(webhook::sinks(config, Arc::clone(keys)).map_err(Error::msg)?),
        (true, None) => {
            tracing::warn!("this relay sends no webhooks: set contact_keys_file, or webhooks = false");
            None
        }
        (false, _) => None,
    };
    Ok(Settings {
        name: config.name.clone(),
        sinks,
        webhooks,
        remind_before,
        clock: Arc::new(now),
        // The hasher's keys are random numbers of the operating system, so relays that start together differ.
        seed: RandomState::new().hash_one(&config.name),
    })
}

/// What a relay with these settings sends, such as `mail, webhooks, broker:accounting`.
pub(crate) fn describe(config: &Config) -> String {
    let mut sinks = Vec::new();
    sinks.extend(config.mail.as_ref().map(|_| "mail".to_owned()));
    if config.webhooks && config.contact_keys_file.is_some() {
        sinks.push("webhooks".to_owned());
    }
    sinks.extend(config.broker.iter().map(|broker| format!("broker:{}", broker.name)));
    match sinks.is_empty() {
        true => "nothing (set [mail], [[broker]], or contact_keys_file for webhooks)".to_owned(),
        false => sinks.join(", "),
    }
}

/// The wall clock.
fn now() -> Timestamp {
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(i64::try_from(since_1970.as_millis()).unwrap_or(i64::MAX))
}
