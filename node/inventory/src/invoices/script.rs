//! Lines of scripts about invoices and credit notes.
//!
//! ```text
//! seller TIDES (or none) [tax_id=PT1] [rounding=rate]      in a definition: a seller with this series
//! documents? [from=09:00] [to=10:00] [limit=2]     all pages; `...` separates them
//! documents? b1, document? TIDES-000001    those of a booking; one by its number
//! journal? [from=09:00] [limit=2]          ledger lines with the numbers of their documents
//! document-rows                            the stored bytes, except those of editions
//! recipient b1 set|rekey NAME, recipient b1 erase, recipient? b1, recipients?, correction? b1
//! ```

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

use std::fmt::Write as _;

use rotunda_booking::catalogue::{Billing, Seller, TaxRounding};
use rotunda_booking::codec::{decode_answer, decode_query, encode_answer, encode_query};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{DocumentAnswer, DocumentPage, DocumentQuery, RecipientChange};
use rotunda_booking::orders::{Contact, OrderCommand};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;

use super::read::check_newest;
use crate::keys::Table;
use crate::orders::script::sealed_contact;
use crate::tests::script::World;
use crate::tests::script::commands::instant;

impl World {
    /// `recipient b1 set Anna`
    pub(crate) fn recipient_command(&self, words: &[&str]) -> OrderCommand {
        let change = match words[1] {
            "set" => RecipientChange::Set(sealed_contact(words[2])),
            "rekey" => RecipientChange::Rekey(Contact {
                key_number: 6,
                ..sealed_contact(words[2])
            }),
            _ => RecipientChange::Erase,
        };
        let booking = self.booking(words[0]).seq;
        OrderCommand::Recipient { booking, change }
    }

    /// Runs a line about documents. Returns whether it is one.
    pub(crate) fn document_query(&mut self, venue: VenueNo, words: &[&str], output: &mut String) -> bool {
        let option = |name: &str| words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
        let from = option("from").map_or(Timestamp(i64::MIN), instant);
        let to = option("to").map_or(Timestamp(i64::MAX), instant);
        let limit = option("limit").map_or(100, |limit| limit.parse().unwrap());
        let name = words.get(1).filter(|word| !word.contains('='));
        let mut query = match (words[0], name) {
            ("seller", Some(series)) => {
                self.drafts.get_mut(&venue.0).unwrap().seller = (*series != "none").then(|| Seller {
                    name: format!("{series} Ltd"),
                    series: (*series).to_owned(),
                    tax_id: option("tax_id").unwrap_or("PT1").to_owned(),
                    billing: Billing {
                        tax_rounding: TaxRounding::ALL
                            .into_iter()
                            .find(|way| option("rounding") == Some(way.as_str())),
                        ..Billing::default()
                    },
                    ..Seller::default()
                });
                return true;
            }
            ("document-rows", _) => {
                let hex = |bytes: &[u8]| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
                for table in [
                    Table::Document,
                    Table::DocumentCounters,
                    Table::BookingDocuments,
                    Table::Recipient,
                ] {
                    self.each(table, |key, value| {
                        writeln!(output, "{} {}", hex(key), hex(value)).unwrap()
                    });
                }
                return true;
            }
            ("documents?", None) => DocumentQuery::Page {
                from,
                to,
                after: 0,
                limit,
            },
            ("documents?", Some(name)) => DocumentQuery::OfBooking {
                booking: self.booking(name).seq,
            },
            ("document?", Some(number)) => DocumentQuery::Number {
                number: (*number).to_owned(),
            },
            ("journal?", _) => DocumentQuery::Journal {
                from,
                to,
                after: 0,
                limit,
            },
            ("recipient?", Some(name)) => DocumentQuery::Recipient {
                booking: self.booking(name).seq,
            },
            ("correction?", Some(name)) => DocumentQuery::CorrectedRecipient {
                booking: self.booking(name).seq,
            },
            ("recipients?", _) => DocumentQuery::Recipients { after: 0 },
            _ => return false,
        };
        check_newest(&self.rows, venue).unwrap();
        loop {
            // Both go through their encodings, as between a router and a node.
            let asked = query.clone();
            let asked = decode_query(&encode_query(&Query::Documents { venue, query: asked })).unwrap();
            let Answer::Documents(answer) = decode_answer(&encode_answer(&self.answer(&asked))).unwrap() else {
                panic!("no such venue")
            };
            match (show(output, *answer), &mut query) {
                (Some(next), DocumentQuery::Page { after, .. } | DocumentQuery::Journal { after, .. }) => *after = next,
                _ => return true,
            }
            output.push_str("...\n");
        }
    }
}

/// Returns where the next page begins.
fn show(output: &mut String, answer: DocumentAnswer) -> Option<u64> {
    let opened = |sealed: &Contact| {
        let name: String = sealed.sealed.iter().rev().map(|byte| char::from(*byte)).collect();
        format!("{name}, key {}", sealed.key_number)
    };
    match answer {
        DocumentAnswer::Page(page) => {
            show_page(output, &page);
            page.next
        }
        DocumentAnswer::Journal(page) => {
            for line in &page.lines {
                write!(output, "{} {:?}", line.line.number, line.line.reason).unwrap();
                if let Some((venue, _)) = line.order {
                    write!(output, " of an order at venue {}", venue.0).unwrap();
                }
                let numbers = line.documents.iter().map(|document| format!(" {}", document.number));
                writeln!(output, "{}", numbers.collect::<String>()).unwrap();
            }
            page.lines.last().filter(|_| page.more).map(|line| line.line.number)
        }
        DocumentAnswer::Recipient(sealed) => {
            writeln!(output, "{}", sealed.as_ref().map_or("no recipient".to_owned(), opened)).unwrap();
            None
        }
        DocumentAnswer::CorrectedRecipient(_, correction) => {
            let shown = correction.map(|last| format!("correction {} at {}", last.number, last.at.to_rfc3339(0)));
            writeln!(output, "{}", shown.as_deref().unwrap_or("no correction")).unwrap();
            None
        }
        DocumentAnswer::Recipients { recipients, .. } => {
            writeln!(output, "{} recipients", recipients.len()).unwrap();
            None
        }
    }
}

fn show_page(output: &mut String, page: &DocumentPage) {
    if page.documents.is_empty() {
        output.push_str("no documents\n");
    }
    for document in &page.documents {
        let seller = page.edition(document.edition).unwrap().seller.as_ref().unwrap();
        let (number, total, line) = (&document.number, document.total(), document.ledger_line);
        write!(output, "{number} by {} (edition {})", seller.name, document.edition).unwrap();
        write!(output, ", ledger line {line}, total {total}").unwrap();
        if let Some(invoice) = &document.corrects {
            write!(output, ", corrects {}", invoice.number).unwrap();
        }
        if let Some((venue, _)) = document.order {
            write!(output, ", order at venue {}", venue.0).unwrap();
        }
        output.push('\n');
        let names = page.edition(document.edition_of_names()).unwrap();
        for line in &document.lines {
            let product = &line.product;
            let is_named = names.good(product).is_some() || names.products.iter().any(|known| known.slug == *product);
            assert!(
                is_named || line.kind == rotunda_booking::invoices::LineKind::Fee,
                "the edition has {product}"
            );
            let name = format!("{product} {}", line.unit);
            let rate = line
                .tax_basis_points
                .map_or("outside".to_owned(), |rate| format!("{rate} bp"));
            write!(output, "   {} x {} at {}", line.quantity, name.trim(), line.unit_price).unwrap();
            writeln!(output, " = {}, tax {} ({rate})", line.total, line.tax).unwrap();
        }
        for part in &document.settled {
            let account = part.account.map_or("offset", |account| account.as_str());
            writeln!(output, "   {account} {}", part.amount).unwrap();
        }
    }
}
