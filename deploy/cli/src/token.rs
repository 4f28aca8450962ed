//! `rotunda token`: creates, lists and revokes tokens and sign-in links through a router.
//!
//! Creating a token is not retried automatically: the response contains the secret, which cannot be read again.

use serde_json::{Value, json};

use crate::args::{Output, TokenArguments, TokenCommand, TokenLinkArguments};
use crate::failure::Failure;
use crate::paint;
use crate::qr_code;
use crate::router::{RouterClient, RouterError};
use crate::say;

/// Runs the command.
pub(crate) async fn run(arguments: TokenArguments) -> Result<(), Failure> {
    match arguments.command {
        TokenCommand::Create(create) => {
            let router = RouterClient::from_arguments(&create.router)?;
            let new_token = json!({
                "name": create.name, "role": create.role.as_str(), "network": create.network, "venues": create.venue,
            });
            let what = format!("creating the token {}", create.name);
            let issued = router.create_token(new_token.to_string()).await;
            let issued = issued.map_err(|error| creation_failure(error, &router, &what, &create.name))?;
            match create.output {
                Output::Json => say!("{issued:#}"),
                Output::Table => {
                    say!("{}", table(std::slice::from_ref(&issued)));
                    let secret = issued.get("secret").and_then(Value::as_str).unwrap_or("-");
                    say!("secret (shown only once): {secret}");
                }
            }
        }
        TokenCommand::Link(arguments) => link(&arguments).await?,
        TokenCommand::List(list) => {
            let router = RouterClient::from_arguments(&list.router)?;
            let tokens = router.tokens().await;
            let tokens = tokens.map_err(|error| error.into_failure(&router, "listing the tokens"))?;
            match list.output {
                Output::Json => say!("{tokens:#}"),
                Output::Table => {
                    let listed = tokens.get("tokens").and_then(Value::as_array);
                    say!("{}", table(listed.map_or(&[], Vec::as_slice)));
                }
            }
        }
        TokenCommand::Revoke(revoke) => {
            let router = RouterClient::from_arguments(&revoke.router)?;
            let revoked = router.revoke_token(&revoke.name).await;
            let what = format!("revoking the token {}", revoke.name);
            let revoked = revoked.map_err(|error| error.into_failure(&router, &what))?;
            match revoke.output {
                Output::Json => say!("{revoked:#}"),
                Output::Table => say!("{}", table(&[revoked])),
            }
        }
    }
    Ok(())
}

/// Issues a sign-in link and prints it.
async fn link(arguments: &TokenLinkArguments) -> Result<(), Failure> {
    let TokenLinkArguments { name, venue, role, .. } = arguments;
    let router = RouterClient::from_arguments(&arguments.router)?;
    // Older routers refuse fields that they do not know.
    let link = match (&arguments.product[..], &arguments.door) {
        ([], None) => serde_json::json!({ "name": name, "role": role }),
        (products, door) => serde_json::json!({ "name": name, "role": role, "products": products, "door": door }),
    };
    let issued = router.create_link(venue, link.to_string()).await;
    let mut issued = issued.map_err(|error| error.into_failure(&router, "creating the sign-in link"))?;
    let field = |name: &str| issued.get(name).and_then(Value::as_str).unwrap_or("-");
    let url = format!(
        "{}{}",
        arguments.site.as_deref().unwrap_or(router.base()),
        field("path")
    );
    match arguments.output {
        Output::Json => {
            if let Some(fields) = issued.as_object_mut() {
                fields.insert("url".to_owned(), url.into());
            }
            say!("{issued:#}");
        }
        Output::Table => {
            if let Some(code) = qr_code::draw(&url, paint::colour()) {
                say!("{code}\n");
            }
            say!("{url}\n");
            say!(
                "The link signs one device in as {role} \"{name}\" of {venue}, until {}.",
                field("expires_at")
            );
            say!("To revoke it: rotunda token revoke {}", field("token"));
            if !url.starts_with("https://") {
                say!("Other devices than this one need an https:// link: --site https://HOST");
            }
        }
    }
    Ok(())
}

/// Without a response the token may exist, with a secret that nobody knows.
pub(crate) fn creation_failure(error: RouterError, router: &RouterClient, what: &str, name: &str) -> Failure {
    let (is_unclear, lacks_network) = (error.is_temporary(), error.is_about("/network"));
    let failure = error.into_failure(router, what);
    if is_unclear {
        failure.next(format!(
            "check rotunda token list; if `{name}` exists, revoke it and create a token with another name"
        ))
    } else if lacks_network {
        failure.next("run the same command again with --network NETWORK, the id of an imported network")
    } else {
        failure
    }
}

fn table(tokens: &[Value]) -> comfy_table::Table {
    let mut table = paint::table(["token", "role", "network", "venues", "state", "issued", "revoked"]);
    for token in tokens {
        let field = |name: &str| token.get(name).and_then(Value::as_str).unwrap_or("-").to_owned();
        let from = |by: &str| {
            let name = by.replace("_by", "_from");
            let address = token.get(&name).and_then(Value::as_str);
            address.map_or_else(String::new, |address| format!(" from {address}"))
        };
        let change = |by: &str, at: &str| match token.get(at).and_then(Value::as_str) {
            Some(at) => format!("{at} by {}{}", field(by), from(by)),
            None => "-".to_owned(),
        };
        let is_valid = token.get("revoked_at").is_none_or(Value::is_null);
        let network = match token.get("network").and_then(Value::as_str) {
            Some(network) => network.to_owned(),
            None => if is_valid { "all" } else { "-" }.to_owned(),
        };
        let venues: Vec<&str> = token
            .get("venues")
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .collect();
        let venues = match (is_valid, venues.is_empty()) {
            (true, true) => "all".to_owned(),
            (false, true) => "-".to_owned(),
            _ => venues.join("\n"),
        };
        // Only sign-in links have a label and an expiry.
        let name = match token.get("label").and_then(Value::as_str) {
            Some(label) => format!("{}\n{label}", field("name")),
            None => field("name"),
        };
        let state = match token.get("used").and_then(Value::as_bool) {
            _ if !is_valid => "revoked".to_owned(),
            Some(true) => format!("signed in\nuntil {}", field("expires_at")),
            Some(false) => format!("unused link\nuntil {}", field("expires_at")),
            None => "valid".to_owned(),
        };
        table.add_row(vec![
            name.into(),
            field("role").into(),
            network.into(),
            venues.into(),
            paint::good_or_bad(state, is_valid),
            change("created_by", "created_at").into(),
            change("revoked_by", "revoked_at").into(),
        ]);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_revoked_token_is_shown_with_who_revoked_it() {
        let tokens = [
            json!({ "name": "gate-1", "role": "gate", "network": "meridian", "venues": ["lisbon-tides"], "created_by": "admin",
                    "created_at": "2027-01-15T10:00:00+00:00", "revoked_by": null, "revoked_at": null }),
            json!({ "name": "anna", "role": "counter", "venues": [], "created_by": "admin",
                    "created_at": "2027-01-15T10:00:00+00:00", "revoked_by": "max", "revoked_from": "192.0.2.7", "revoked_at": "2027-01-16T10:00:00+00:00" }),
            json!({ "name": "south-door.3f9c0a71be", "label": "South door", "used": true, "role": "gate",
                    "expires_at": "2027-02-14T10:00:00+00:00" }),
        ];
        let text = table(&tokens).to_string();
        for wanted in [
            "meridian",
            "lisbon-tides",
            "South door",
            "until 2027-02-14T10:00:00+00:00",
            "valid",
            "revoked",
            "2027-01-16T10:00:00+00:00 by max from 192.0.2.7",
        ] {
            assert!(text.contains(wanted), "{wanted} is missing in\n{text}");
        }
    }
}
