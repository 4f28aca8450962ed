//! The login at the mail server: with a password (PLAIN, LOGIN), or with an access token of OAuth (XOAUTH2).

use std::path::Path;

use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, Mechanism};
use lettre::transport::smtp::client::AsyncSmtpConnection;
use lettre::transport::smtp::commands::Auth;

use super::oauth::Tokens;
use super::refusal::{Refusal, Step};
use super::smtp::read;
use crate::config::{InvalidSetting, MailServer, MailSetting, Security};

const BY_PASSWORD: [Mechanism; 2] = [Mechanism::Plain, Mechanism::Login];

/// See the module.
pub(super) enum Login {
    Password(Credentials),
    Token { username: String, tokens: Box<Tokens> },
}

impl Login {
    /// `None` if the settings have no login. Reads the files that they name.
    pub(super) fn new(setting: &MailSetting, server: &MailServer) -> Result<Option<Self>, InvalidSetting> {
        let invalid = |key, problem| Err(InvalidSetting::new(key, problem));
        let login = match (setting.username.clone(), &setting.password_file, &setting.oauth) {
            (None, None, None) => return Ok(None),
            (Some(username), Some(file), None) => {
                let password =
                    read_secret(file).map_err(|problem| InvalidSetting::new("mail.password_file", problem))?;
                Self::Password(Credentials::new(username, password))
            }
            (Some(username), None, Some(oauth)) => Self::Token {
                username,
                tokens: Box::new(Tokens::new(oauth, setting.ca_file.as_deref())?),
            },
            (_, Some(_), Some(_)) => return invalid("mail.password_file", "remove it, or remove [mail.oauth]"),
            (Some(_), None, None) => return invalid("mail.username", "set password_file too, or add [mail.oauth]"),
            (None, Some(_), None) => return invalid("mail.password_file", "set username too"),
            (None, None, Some(_)) => return invalid("mail.oauth", "set username in [mail] to the sending mailbox"),
        };
        if server.security == Security::Plain && !server.is_loopback() {
            let problem = "the password or token would cross the network without TLS; remove `plain`, or the login";
            return invalid("mail.plain", problem);
        }
        Ok(Some(login))
    }

    pub(super) async fn perform(&self, connection: &mut AsyncSmtpConnection) -> Result<(), Refusal> {
        let offers = |mechanisms: &[Mechanism]| connection.server_info().get_auth_mechanism(mechanisms).is_some();
        let offered = (offers(&BY_PASSWORD), offers(&[Mechanism::Xoauth2]));
        let problem = match (self, offered) {
            (Self::Password(credentials), (true, _)) => {
                let remedy = match offered.1 {
                    true => "check mail.username and password_file, or use [mail.oauth] if passwords are switched off",
                    false => "check mail.username and password_file",
                };
                let reply = connection.auth(&BY_PASSWORD, credentials).await;
                return reply.map(drop).map_err(|error| refusal(&error, remedy));
            }
            (Self::Token { username, tokens }, (_, true)) => {
                let token = tokens.get().await.map_err(Refusal::NoLogin)?;
                let Err(error) = send_token(connection, Credentials::new(username.clone(), token.clone())).await else {
                    return Ok(());
                };
                // The token may be revoked, or be older than a permission that was granted since.
                if error.is_permanent() {
                    tokens.forget(&token).await;
                }
                return Err(refusal(&error, "check that the OAuth client may send as mail.username"));
            }
            (Self::Password(_), (_, true)) => {
                "the mail server takes no passwords; replace password_file by [mail.oauth]"
            }
            (Self::Token { .. }, (true, _)) => {
                "the mail server offers no XOAUTH2; replace [mail.oauth] by password_file"
            }
            _ => {
                "the mail server offers none of the logins PLAIN, LOGIN and XOAUTH2; check mail.server, or remove the login"
            }
        };
        Err(Refusal::NoLogin(problem.to_owned()))
    }
}

/// Some servers refuse a token with a challenge, and send the reason only after an empty line. lettre's `auth` fails
/// before that.
async fn send_token(connection: &mut AsyncSmtpConnection, credentials: Credentials) -> Result<(), Error> {
    let command = Auth::new(Mechanism::Xoauth2, credentials, None)?;
    if connection.command(command).await?.has_code(334) {
        connection.command("\r\n").await?;
    }
    Ok(())
}

fn refusal(error: &Error, remedy: &'static str) -> Refusal {
    match Refusal::of(Step::Login, error) {
        Refusal::Reply(_, code, text) if error.is_permanent() => Refusal::Login(code, text, remedy),
        other => other,
    }
}

/// Reads a password or a client's secret. The error has the path.
pub(super) fn read_secret(file: &Path) -> Result<String, String> {
    let text = read(file).map_err(|problem| format!("{}: {problem}", file.display()))?;
    let secret = text.trim_end_matches(['\r', '\n']);
    if secret.is_empty() || secret.contains(char::is_control) {
        return Err(format!(
            "{}: write only the password or secret into it, on one line",
            file.display()
        ));
    }
    Ok(secret.to_owned())
}
