//! `rotunda invoices` lists a venue's invoices and credit notes and saves one as PDF. `rotunda journal` saves the ledger
//! for an accounting program: it requests the journal in parts and joins them, so a period may have any number of sales.

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::args::Output;
use crate::args::invoices::{
    GetArguments, InvoicesArguments, InvoicesCommand, JournalArguments, JournalFormat, ListArguments, VenueDays,
};
use crate::failure::Failure;
use crate::json_fields::{items, text};
use crate::router::{RouterClient, with_query};
use crate::{paint, say};

/// Ledger lines in each request for the journal.
const PART: &str = "5000";

/// Maximum number of rows in a DATEV batch.
const MAX_DATEV_ROWS: usize = 99_999;

/// Xero imports no longer file.
const MAX_XERO_ROWS: usize = 300;

/// Runs `rotunda invoices`.
pub(crate) async fn run(arguments: InvoicesArguments) -> Result<(), Failure> {
    match arguments.command {
        InvoicesCommand::List(arguments) => list(arguments).await,
        InvoicesCommand::Get(arguments) => get(arguments).await,
    }
}

/// The text, if it can be a part of a path and of a file's name.
fn plain<'a>(what: &str, text: &'a str) -> Result<&'a str, Failure> {
    if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-') {
        return Ok(text);
    }
    Err(Failure::usage(format!("`{text}` is not {what}")).next("write only letters, digits and hyphens"))
}

async fn list(arguments: ListArguments) -> Result<(), Failure> {
    let router = RouterClient::from_arguments(&arguments.router)?;
    let VenueDays { venue, from, to } = &arguments.days;
    let path = format!("/v1/venues/{}/documents", plain("the id of a venue", venue)?);
    let (mut documents, mut cursor) = (Vec::new(), None);
    loop {
        let parameters = [
            ("from", Some(from.as_str())),
            ("to", to.as_deref()),
            ("limit", Some("500")),
            ("cursor", cursor.as_deref()),
        ];
        let page = router.get(&with_query(&path, &parameters)).await;
        let page = page.map_err(|error| error.into_failure(&router, &format!("listing the invoices of {venue}")))?;
        documents.extend_from_slice(items(&page, "documents"));
        cursor = page["next_cursor"].as_str().map(str::to_owned);
        if cursor.is_none() {
            break;
        }
    }
    match arguments.output {
        Output::Json => say!("{:#}", json!({ "venue": venue, "documents": documents })),
        Output::Table => say!("{}", table(&documents)),
    }
    Ok(())
}

/// Credit notes have negative amounts here.
fn table(documents: &[Value]) -> comfy_table::Table {
    let mut table = paint::table(["number", "issued", "booking", "corrects", "tax", "total", "payment"]);
    for document in documents {
        let sign = if document["kind"] == "credit_note" { -1 } else { 1 };
        let currency = document["total"]["currency"].as_str().unwrap_or_default();
        let amount = |money: &Value| sign * money["amount"].as_i64().unwrap_or_default();
        let tax = items(document, "taxes").iter().map(|sum| amount(&sum["tax"])).sum();
        let methods: Vec<String> = items(document, "payments")
            .iter()
            .map(|part| text(part, "method"))
            .collect();
        table.add_row([
            text(document, "number"),
            text(document, "issued_at").replace('T', " ").chars().take(16).collect(),
            text(document, "reference"),
            text(document, "corrects"),
            paint::money(tax, currency),
            paint::money(amount(&document["total"]), currency),
            methods.join(", "),
        ]);
    }
    table
}

async fn get(arguments: GetArguments) -> Result<(), Failure> {
    let router = RouterClient::from_arguments(&arguments.router)?;
    let venue = plain("the id of a venue", &arguments.venue)?;
    let number = plain("the number of a document", &arguments.number)?;
    let (suffix, extension) = if arguments.xml { (".xml", "xml") } else { ("", "pdf") };
    let path = format!("/v1/venues/{venue}/documents/{number}{suffix}");
    let bytes = router
        .download(&with_query(&path, &[("language", arguments.language.as_deref())]))
        .await;
    let (bytes, _) = bytes.map_err(|error| error.into_failure(&router, &format!("reading {number}")))?;
    let mut file = NewFile::create(arguments.file.unwrap_or_else(|| format!("{number}.{extension}").into()))?;
    file.write(&bytes)?;
    file.finish(arguments.output)
}

/// Runs `rotunda journal`.
pub(crate) async fn journal(arguments: JournalArguments) -> Result<(), Failure> {
    let router = RouterClient::from_arguments(&arguments.router)?;
    let VenueDays { venue, from, to } = &arguments.days;
    let (venue, from) = (plain("the id of a venue", venue)?, plain("a day", from)?);
    let to = plain("a day", to.as_deref().unwrap_or(from))?;
    let (format, head_lines, name) = match arguments.format {
        JournalFormat::Csv => ("csv", 1, format!("journal-{venue}_{from}_{to}.csv")),
        JournalFormat::Datev => ("datev", 2, format!("EXTF_{venue}_{from}_{to}.csv")),
        JournalFormat::Hledger => ("hledger", 1, format!("{venue}_{from}_{to}.journal")),
        JournalFormat::Xero => ("xero", 1, format!("xero-{venue}_{from}_{to}.csv")),
    };
    let mut file = NewFile::create(arguments.file.unwrap_or_else(|| name.into()))?;
    let (mut after, mut rows) = (None, 0);
    loop {
        let parameters = [("from", from), ("to", to), ("format", format), ("limit", PART)];
        let parameters = parameters.map(|(name, value)| (name, Some(value)));
        let parameters = [&parameters[..], &[("after", after.as_deref())]].concat();
        let part = router
            .download(&with_query(&format!("/v1/venues/{venue}/journal"), &parameters))
            .await;
        let (part, next) =
            part.map_err(|error| error.into_failure(&router, &format!("reading the journal of {venue}")))?;
        let body = without_head(&part, head_lines);
        rows += body.split_inclusive(|byte| *byte == b'\n').count();
        let (what, max_rows) = match arguments.format {
            JournalFormat::Datev => ("a DATEV batch", MAX_DATEV_ROWS),
            JournalFormat::Xero => ("a file for Xero", MAX_XERO_ROWS),
            JournalFormat::Csv | JournalFormat::Hledger => ("a file", usize::MAX),
        };
        if rows > max_rows {
            let failure = Failure::failed(format!("{what} has at most {max_rows} rows"));
            return Err(failure.next("export fewer days at a time"));
        }
        file.write(if after.is_none() { &part } else { body })?;
        after = next;
        if after.is_none() {
            return file.finish(arguments.output);
        }
    }
}

/// Every part of the journal begins with the same lines.
fn without_head(part: &[u8], lines: usize) -> &[u8] {
    part.splitn(lines + 1, |byte| *byte == b'\n')
        .nth(lines)
        .unwrap_or_default()
}

/// A file that gets its name only when it is complete, so that nobody imports half a journal.
struct NewFile {
    path: PathBuf,
    partial: PathBuf,
    file: File,
    bytes: usize,
}

fn cannot_write(path: &Path, error: &std::io::Error) -> Failure {
    Failure::failed(format!("cannot write {}: {error}", path.display())).next("name another file with --file")
}

impl NewFile {
    fn create(path: PathBuf) -> Result<Self, Failure> {
        // Renaming would replace a device such as /dev/stdout.
        if path.metadata().is_ok_and(|known| !known.is_file()) {
            return Err(Failure::usage(format!("{} is not a file", path.display())).next("name a file with --file"));
        }
        let partial = path.with_added_extension("partial");
        let file = File::create(&partial).map_err(|error| cannot_write(&path, &error))?;
        Ok(Self {
            path,
            partial,
            file,
            bytes: 0,
        })
    }

    fn write(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.bytes += bytes.len();
        self.file
            .write_all(bytes)
            .map_err(|error| cannot_write(&self.path, &error))
    }

    fn finish(self, output: Output) -> Result<(), Failure> {
        let saved = self
            .file
            .sync_all()
            .and_then(|()| std::fs::rename(&self.partial, &self.path));
        saved.map_err(|error| cannot_write(&self.path, &error))?;
        let (name, bytes) = (self.path.display().to_string(), self.bytes);
        match output {
            Output::Json => say!("{:#}", json!({ "file": name, "bytes": bytes })),
            Output::Table => say!("saved {name} ({bytes} bytes)"),
        }
        Ok(())
    }
}

impl Drop for NewFile {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.partial);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn later_parts_of_a_journal_lose_their_head() {
        assert_eq!(
            without_head(b"EXTF\r\nUmsatz\r\n1,00\r\n2,00\r\n", 2),
            b"1,00\r\n2,00\r\n"
        );
        assert_eq!(without_head(b"ledger_line\r\n", 1), b"");
    }
}
