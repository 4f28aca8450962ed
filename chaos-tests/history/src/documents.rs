//! The lines of a history about invoices and credit notes: what an accountant read from the cluster.

use rotunda_booking::codec;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{Document, DocumentAnswer, DocumentPage, DocumentQuery, MAX_DOCUMENTS};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_protocol::client::{ClientError, ClusterClient};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::operations::digest;
use super::text::Digest;

/// An invoice or credit note, as a client read it. A client reads a venue's documents in order, from the first one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeenDocument {
    /// Line number in the file.
    #[serde(skip)]
    pub line: u64,
    /// Number of the venue.
    pub venue: u32,
    /// `invoice` or `credit_note`.
    pub series: String,
    /// Number within the series, from 1.
    pub serial: u64,
    /// The printed number.
    pub number: String,
    /// Total in minor units.
    pub total: i64,
    /// Digest of all fields of the document.
    pub content: Digest<8>,
}

impl SeenDocument {
    /// The line for a document of a venue.
    #[must_use]
    pub fn new(venue: VenueNo, document: &Document) -> Self {
        let page = DocumentPage {
            documents: vec![document.clone()],
            editions: Vec::new(),
            next: None,
            invoices: 0,
            credit_notes: 0,
        };
        let answer = Answer::Documents(Box::new(DocumentAnswer::Page(page)));
        Self {
            line: 0,
            venue: venue.0,
            series: document.kind.as_str().to_owned(),
            serial: document.serial,
            number: document.number.clone(),
            total: document.total(),
            content: digest(&[&codec::encode_answer(&answer)]),
        }
    }
}

/// The query for a venue's documents after a position.
pub(crate) fn page_query(venue: VenueNo, after: u64) -> Query {
    let query = DocumentQuery::Page {
        from: Timestamp(i64::MIN),
        to: Timestamp(i64::MAX),
        after,
        limit: MAX_DOCUMENTS,
    };
    Query::Documents { venue, query }
}

/// The page in the answer to a [`page_query`].
pub(crate) fn page_of(answer: Answer) -> Option<DocumentPage> {
    let Answer::Documents(answer) = answer else { return None };
    match *answer {
        DocumentAnswer::Page(page) => Some(page),
        _ => None,
    }
}

/// Reads a venue's documents after a position; 0 for all.
///
/// # Errors
/// If the cluster does not answer in time.
pub async fn read(
    client: &ClusterClient,
    venue: VenueNo,
    after: u64,
    deadline: Instant,
) -> Result<Vec<Document>, ClientError> {
    let (mut documents, mut next) = (Vec::new(), Some(after));
    while let Some(after) = next {
        let answered = client.query(&page_query(venue, after), None, deadline).await?;
        let page = page_of(answered.answer).ok_or(ClientError::UnknownVenue)?;
        documents.extend(page.documents);
        next = page.next;
    }
    Ok(documents)
}
