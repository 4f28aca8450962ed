//! Finds the payment provider that `rotunda payments check` tries: in a router's settings file, or in the arguments.

use std::path::Path;

use rotunda_payments::settings::{self, ProviderSetting};
use rotunda_service::settings_file;
use serde::Deserialize;

use crate::args::PaymentsCheckArguments;
use crate::failure::Failure;

/// The providers of a router's file. The other settings are ignored: they may name files that this user cannot read.
#[derive(Deserialize)]
struct RouterSettings {
    #[serde(default)]
    payment_provider: Vec<ProviderSetting>,
}

/// The provider that the arguments name.
pub(super) fn of(arguments: &PaymentsCheckArguments) -> Result<ProviderSetting, Failure> {
    match &arguments.config {
        Some(file) => from_file(file, arguments.provider.as_deref()),
        None => Ok(ProviderSetting {
            secret_key_file: arguments.secret_key_file.clone(),
            webhook_secret_file: arguments.webhook_secret_file.clone(),
            api_url: arguments.api_url.clone(),
            ..ProviderSetting::named("check")
        }),
    }
}

fn from_file(file: &Path, wanted: Option<&str>) -> Result<ProviderSetting, Failure> {
    let path = file.display();
    let text = std::fs::read_to_string(file).map_err(|error| {
        Failure::usage(format!("cannot read {path}: {error}")).next("check the path and its permissions")
    })?;
    let invalid = |problem| Failure::usage(problem).next("correct the file, or run the command as the router's user");
    let read = settings_file::read::<RouterSettings>(file, &text);
    let providers = read.map_err(|mistakes| invalid(mistakes.to_string()))?.payment_provider;
    if let Some((_, error)) = settings::check(&providers).first() {
        return Err(invalid(format!("{path}: {error}")));
    }
    let found = match (wanted, &providers[..]) {
        (_, []) => {
            return Err(Failure::usage(format!("{path} has no [[payment_provider]]"))
                .next("add one, or try a key with --secret-key-file"));
        }
        (None, [only]) => Some(only),
        _ => providers.iter().find(|provider| Some(provider.name.as_str()) == wanted),
    };
    found.cloned().ok_or_else(|| {
        let names: Vec<&str> = providers.iter().map(|provider| provider.name.as_str()).collect();
        Failure::usage(format!("{path} has these payment providers: {}", names.join(", ")))
            .next("name one of them with --provider")
    })
}
