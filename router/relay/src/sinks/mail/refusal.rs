//! What a failed SMTP transaction means for the mail, and its description without the buyer's address.
//!
//! | failure | kind | so |
//! |---|---|---|
//! | before the recipient is named; 421; a login is required | `Outage` | all mail waits, however long it takes |
//! | another 4xx | `Error` | this mail is retried by the schedule |
//! | 5xx that blames the mailbox or the content | `Rejected` | this mail is parked |
//! | another 5xx; no reply after the recipient was named | `Unreachable` | as `Error`, early if other mail passes |
//!
//! The last row is for replies such as "relay access denied" and "daily limit exceeded". They are usually the
//! operator's problem, so the mail must survive them. But they can be about one recipient, so they must not stop all
//! mail.

use std::error::Error as _;

use lettre::Address;
use rotunda_outbox::{Failure, FailureKind};

use super::failure;

/// Words with which a server blames the sender, if it sends no enhanced status code or a misleading one.
const BLAMES_SENDER: [&str; 7] = ["relay", "auth", "sender", "rcpthosts", "limit", "blocked", "spam"];

/// A part of a transaction, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    Connection,
    StartTls,
    Login,
    Sender,
    Recipient,
    Message,
}

impl Step {
    const fn name(self) -> &'static str {
        match self {
            Self::Connection => "the connection",
            Self::StartTls => "STARTTLS",
            Self::Login => "the login",
            Self::Sender => "the sender",
            Self::Recipient => "the recipient",
            Self::Message => "the message",
        }
    }

    /// The kind of a failure without a reply. Once the recipient is named, the mail itself may be the cause, and the
    /// server may have taken it: an `Outage` could then repeat it without end.
    fn without_reply(self) -> FailureKind {
        match self < Self::Recipient {
            true => FailureKind::Outage,
            false => FailureKind::Unreachable,
        }
    }
}

/// Why the server has not accepted a mail. The texts may contain the address, so there is no `Debug`.
pub(super) enum Refusal {
    /// The server replied with this code and text.
    Reply(Step, u16, String),
    /// The connection or TLS failed, or the reply was not SMTP.
    Broken(Step, String),
    Timeout(Step),
    /// The server refused the login with this code and text. The last text says what to check.
    Login(u16, String, &'static str),
    /// The login could not begin, for this reason.
    NoLogin(String),
    NoStartTls,
    NoUtf8,
}

impl Refusal {
    pub(super) fn of(step: Step, error: &lettre::transport::smtp::Error) -> Self {
        let text = error.source().map(ToString::to_string).unwrap_or_default();
        match error.status() {
            Some(code) => Self::Reply(step, code.into(), text),
            None if error.is_response() => Self::Broken(step, "the server hung up, or does not speak SMTP".to_owned()),
            None => Self::Broken(step, text),
        }
    }

    pub(super) fn into_failure(self, recipient: &Address) -> Failure {
        match self {
            Self::Reply(step, code, text) => {
                let shown = without_address(&text, recipient);
                let detail = format!("the mail server refused {}: {code} {shown}", step.name());
                Failure {
                    status: Some(code),
                    ..failure(kind_of_reply(step, code, &text), detail)
                }
            }
            // The remedy comes first, because a long text is cut.
            Self::Login(code, text, remedy) => {
                let shown = without_address(&text, recipient);
                let detail = format!("{remedy}; the mail server refused the login: {code} {shown}");
                Failure {
                    status: Some(code),
                    ..failure(FailureKind::Outage, detail)
                }
            }
            Self::NoLogin(problem) => failure(FailureKind::Outage, problem),
            Self::Broken(step, text) => {
                let detail = format!("SMTP failed at {}: {}", step.name(), without_address(&text, recipient));
                failure(step.without_reply(), detail)
            }
            Self::Timeout(step) => {
                let detail = format!("the mail server did not answer {} in time", step.name());
                failure(step.without_reply(), detail)
            }
            Self::NoStartTls => failure(
                FailureKind::Outage,
                "the mail server offers no STARTTLS; use smtps://, or set plain = true to send without TLS",
            ),
            // If the recipient is ASCII, the sender is not.
            Self::NoUtf8 if recipient.to_string().is_ascii() => failure(
                FailureKind::Outage,
                "the mail server lacks SMTPUTF8, so mail.from must be ASCII",
            ),
            Self::NoUtf8 => failure(
                FailureKind::Rejected,
                "the recipient's address is not ASCII, and the mail server lacks SMTPUTF8",
            ),
        }
    }
}

fn kind_of_reply(step: Step, code: u16, text: &str) -> FailureKind {
    // 421: the server is closing. 530, 534, 535 and 538: it requires TLS or a login (RFC 3207, RFC 4954).
    if step < Step::Recipient || matches!(code, 421 | 530 | 534 | 535 | 538) {
        return FailureKind::Outage;
    }
    if code < 500 {
        return FailureKind::Error;
    }
    let text = text.to_lowercase();
    let mut words = text.split_whitespace().filter(|word| !word.contains('@'));
    let blames_sender = words.any(|word| BLAMES_SENDER.iter().any(|blame| word.contains(blame)));
    // Subject and detail of the enhanced status code (RFC 3463).
    let first = text.split_whitespace().next().unwrap_or_default();
    let enhanced = first.strip_prefix("5.").and_then(|rest| rest.split_once('.'));
    let is_final = match (step, enhanced) {
        // The message is too large, or its content cannot be converted.
        (_, Some(("3", "4") | ("6", _))) => true,
        (Step::Message, None) => code == 552,
        // The sender's address.
        (_, Some(("1", "7" | "8"))) => false,
        // The recipient's address or mailbox.
        (_, Some(("1", _))) | (Step::Recipient, Some(("2", _))) => !blames_sender,
        (_, None) => matches!(code, 501 | 550..=553) && !blames_sender,
        (_, Some(_)) => false,
    };
    match is_final {
        true => FailureKind::Rejected,
        false => FailureKind::Unreachable,
    }
}

/// One line in which `[address]` replaces each address, and each word that is a part of the recipient's: servers also
/// write `unknown user: "ada"` and `no MX for lovelace.example`.
fn without_address(text: &str, recipient: &Address) -> String {
    let pieces = |text: &str| -> Vec<String> {
        let pieces = text.split(|c: char| !c.is_alphanumeric());
        pieces
            .filter(|piece| !piece.is_empty())
            .map(str::to_lowercase)
            .collect()
    };
    let private = [pieces(recipient.user()), pieces(recipient.domain())];
    let is_private = |word: &str| {
        let word = pieces(word);
        let contains = |part: &Vec<String>| !part.is_empty() && word.windows(part.len()).any(|found| found == part);
        private.iter().any(contains)
    };
    let words = text.split(|c: char| c.is_whitespace() || c.is_control());
    let words = words.filter(|word| !word.is_empty()).map(|word| {
        // Non-ASCII words may be the address in another encoding.
        match word.contains('@') || !word.is_ascii() || is_private(word) {
            true => "[address]",
            false => word,
        }
    });
    words.collect::<Vec<_>>().join(" ")
}
