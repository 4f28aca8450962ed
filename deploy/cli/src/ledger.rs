//! `rotunda ledger verify`: reads the ledgers of a running cluster and recomputes their hash chains. A venue's ledger
//! records its sales and refunds by double entry.
//!
//! The digest of each line covers that line and the digest of the previous one, so a copy of one digest, kept
//! elsewhere, proves that no line up to it was changed. A line is valid if its number is the next one, its postings sum
//! to zero, and its digest equals the recomputed one. These checks cannot detect a ledger that was rewritten from some
//! line to its end. To detect that, keep the last digest that this command prints, and check later that the ledger
//! still contains it.

use hex::FromHex as _;
use rotunda_protocol::ledger::{Account, Channel, LedgerItem, LedgerLine, Posting, Reason, Timestamp, chain};
use serde::Deserialize;
use serde_json::json;

use crate::args::{LedgerArguments, LedgerCommand, Output, VerifyArguments};
use crate::failure::Failure;
use crate::router::RouterClient;
use crate::{paint, say};

/// Runs the command.
pub(crate) async fn run(arguments: LedgerArguments) -> Result<(), Failure> {
    match arguments.command {
        LedgerCommand::Verify(arguments) => verify(arguments).await,
    }
}

async fn verify(arguments: VerifyArguments) -> Result<(), Failure> {
    let router = RouterClient::from_arguments(&arguments.router)?;
    let venues = match arguments.venue {
        Some(venue) => vec![venue],
        None => {
            let venues = router.venues().await;
            let venues = venues.map_err(|error| error.into_failure(&router, "listing the venues"))?;
            venues.into_iter().map(|venue| venue.id).collect()
        }
    };
    let mut verified = Vec::with_capacity(venues.len());
    for venue in venues {
        let chain = read(&router, &venue).await?;
        verified.push((venue, chain));
    }
    match arguments.output {
        Output::Json => say!("{:#}", report(&verified)),
        Output::Table => say!("{}", table(&verified)),
    }
    let broken: Vec<String> = verified
        .iter()
        .filter_map(|(venue, chain)| chain.misfit.as_ref().map(|misfit| format!("{venue}: {misfit}")))
        .collect();
    if broken.is_empty() {
        return Ok(());
    }
    let failure = Failure::failed("the hash chain of a ledger is broken");
    Err(broken
        .into_iter()
        .fold(failure, Failure::detail)
        .next("do not change the venue's data, and compare that line with an older backup or export"))
}

/// Reads one ledger to its end, or to its first invalid line.
async fn read(router: &RouterClient, venue: &str) -> Result<Chain, Failure> {
    let mut chain = Chain::default();
    loop {
        let page: Page = router
            .ledger(venue, chain.lines)
            .await
            .map_err(|error| error.into_failure(router, &format!("reading the ledger of {venue}")))?;
        let is_last = page.data.is_empty() || !page.has_more;
        for line in page.data {
            if !chain.append(line) {
                return Ok(chain);
            }
        }
        if is_last {
            return Ok(chain);
        }
    }
}

/// The part of a ledger that was verified.
#[derive(Debug, Default)]
struct Chain {
    /// Number of valid lines.
    lines: u64,
    /// Digest of the last valid line; zeros if there is none.
    last: [u8; 32],
    /// What is wrong with the first invalid line.
    misfit: Option<String>,
}

impl Chain {
    /// Verifies the next line. Returns false if it is invalid.
    fn append(&mut self, line: Line) -> bool {
        let expected = self.lines + 1;
        let number = line.number;
        let misfit = match LedgerLine::try_from(line) {
            Err(detail) => Some(format!("line {number} cannot be read: {detail}")),
            Ok(line) => self.check(&line, expected),
        };
        self.misfit = misfit;
        self.misfit.is_none()
    }

    fn check(&mut self, line: &LedgerLine, expected: u64) -> Option<String> {
        let number = line.number;
        if number != expected {
            return Some(format!("line {expected} is missing; line {number} follows instead"));
        }
        let sum: i128 = line.postings.iter().map(|posting| i128::from(posting.amount)).sum();
        if sum != 0 {
            return Some(format!("the postings of line {number} sum to {sum}, not to zero"));
        }
        let digest = chain(&self.last, line);
        if digest != line.hash {
            return Some(format!(
                "line {number} has the digest {}, but its content and the previous line give {}",
                hex::encode(line.hash),
                hex::encode(digest)
            ));
        }
        (self.lines, self.last) = (number, digest);
        None
    }
}

/// A page of the ledger as the router returns it.
#[derive(Debug, Deserialize)]
struct Page {
    data: Vec<Line>,
    #[serde(default)]
    has_more: bool,
}

#[derive(Debug, Deserialize)]
struct Line {
    number: u64,
    at: String,
    reason: String,
    booking: u64,
    channel: String,
    places: i64,
    items: Vec<Item>,
    postings: Vec<Entry>,
    hash: String,
}

#[derive(Debug, Deserialize)]
struct Item {
    product: String,
    unit: String,
    quantity: i64,
    total: i64,
    tax: i64,
}

/// A posting: an amount on one account.
#[derive(Debug, Deserialize)]
struct Entry {
    /// Position in the line's `items`, from 0.
    item: u16,
    account: String,
    amount: i64,
}

impl TryFrom<Line> for LedgerLine {
    type Error = String;

    fn try_from(line: Line) -> Result<Self, String> {
        let unknown = |what: &str, text: &str| {
            format!("unknown {what} `{text}`; use a release of this command that is as new as the cluster")
        };
        let posting = |entry: &Entry| {
            let account = Account::ALL.iter().find(|account| account.as_str() == entry.account);
            Ok(Posting {
                item: entry.item,
                account: *account.ok_or_else(|| unknown("account", &entry.account))?,
                amount: entry.amount,
            })
        };
        let postings: Result<Vec<Posting>, String> = line.postings.iter().map(posting).collect();
        let reason = Reason::ALL.iter().find(|reason| reason.as_str() == line.reason);
        let items = line.items.into_iter().map(|item| LedgerItem {
            product: item.product,
            unit: item.unit,
            quantity: item.quantity,
            total: item.total,
            tax: item.tax,
        });
        Ok(Self {
            number: line.number,
            at: Timestamp::parse_rfc3339(&line.at).map_err(|error| error.to_string())?,
            reason: *reason.ok_or_else(|| unknown("reason", &line.reason))?,
            booking: line.booking,
            channel: channel(&line.channel).ok_or_else(|| unknown("channel", &line.channel))?,
            places: line.places,
            items: items.collect(),
            postings: postings?,
            hash: <[u8; 32]>::from_hex(&line.hash).map_err(|_| "its digest is not 64 hexadecimal digits")?,
        })
    }
}

fn channel(name: &str) -> Option<Channel> {
    Some(match name {
        "web" => Channel::Web,
        "kiosk" => Channel::Kiosk,
        "counter" => Channel::Counter,
        "reseller" => Channel::Reseller,
        "phone" => Channel::Phone,
        _ => return None,
    })
}

fn report(verified: &[(String, Chain)]) -> serde_json::Value {
    let venues = verified.iter().map(|(venue, chain)| {
        json!({
            "venue": venue,
            "fits": chain.misfit.is_none(),
            "lines": chain.lines,
            "last_hash": hex::encode(chain.last),
            "misfit": chain.misfit,
        })
    });
    json!({ "venues": venues.collect::<Vec<_>>() })
}

fn table(verified: &[(String, Chain)]) -> comfy_table::Table {
    let mut table = paint::table(["venue", "valid", "valid lines", "digest of the last"]);
    for (venue, chain) in verified {
        let fits = if chain.misfit.is_none() { "yes" } else { "NO" };
        table.add_row([
            venue.clone(),
            fits.to_owned(),
            chain.lines.to_string(),
            hex::encode(chain.last),
        ]);
    }
    table
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    /// Three sales, as the router returns them.
    fn page() -> serde_json::Value {
        let mut before = [0; 32];
        let lines = (1..=3).map(|number| {
            let mut line = LedgerLine {
                number,
                at: Timestamp(1_800_000_000_123 + number as i64),
                reason: Reason::Sale,
                booking: number,
                channel: Channel::Web,
                places: 1,
                items: vec![LedgerItem {
                    product: "general".to_owned(),
                    unit: "adult".to_owned(),
                    quantity: 1,
                    total: 1400,
                    tax: 79,
                }],
                postings: [(Account::Takings, 1400), (Account::Sales, -1321), (Account::Tax, -79)]
                    .map(|(account, amount)| Posting {
                        item: 0,
                        account,
                        amount,
                    })
                    .to_vec(),
                hash: [0; 32],
            };
            line.hash = chain(&before, &line);
            before = line.hash;
            let posting = |posting: &Posting| {
                json!({ "item": posting.item, "account": posting.account.as_str(), "amount": posting.amount })
            };
            json!({
                "number": number, "at": line.at.to_rfc3339(0), "reason": "sale", "booking": number, "channel": "web",
                "places": 1, "postings": line.postings.iter().map(posting).collect::<Vec<_>>(),
                "items": [{ "product": "general", "unit": "adult", "quantity": 1, "total": 1400, "tax": 79 }],
                "hash": hex::encode(line.hash),
            })
        });
        json!(lines.collect::<Vec<_>>())
    }

    fn verify_lines(lines: serde_json::Value) -> Chain {
        let mut chain = Chain::default();
        let lines: Vec<Line> = serde_json::from_value(lines).unwrap();
        let _ = lines.into_iter().all(|line| chain.append(line));
        chain
    }

    #[test]
    fn an_unchanged_ledger_verifies() {
        let chain = verify_lines(page());
        assert_eq!((chain.lines, chain.misfit), (3, None));
    }

    #[test]
    fn the_first_changed_line_is_named() {
        let changes: [(&str, serde_json::Value, &str); 5] = [
            ("/1/items/0/total", json!(1300), "line 2 has the digest"),
            ("/1/at", json!("2027-01-15T08:00:00.126+00:00"), "line 2 has the digest"),
            ("/1/postings/0/amount", json!(1401), "the postings of line 2 sum to 1"),
            ("/1/number", json!(3), "line 2 is missing"),
            ("/1/reason", json!("gift"), "line 2 cannot be read"),
        ];
        for (place, value, says) in changes {
            let mut lines = page();
            *lines.pointer_mut(place).unwrap() = value;
            let chain = verify_lines(lines);
            let misfit = chain.misfit.unwrap();
            assert!(chain.lines == 1 && misfit.starts_with(says), "{place}: {misfit}");
        }
    }

    #[test]
    fn a_removed_line_is_reported() {
        let mut lines = page();
        lines.as_array_mut().unwrap().remove(0);
        assert_eq!(
            verify_lines(lines).misfit.as_deref(),
            Some("line 1 is missing; line 2 follows instead")
        );
    }
}
