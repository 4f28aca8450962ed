//! Corrupts invoices: those that clients have read, and the books at the end of the replay. A history cannot contain
//! the latter, so these corruptions change the prepared evidence.

use rotunda_booking::invoices::{Document, DocumentKind};
use rotunda_booking::ledger::Account;

use super::{Corruption, Evidence, SavedHistory, SplitMix64, corruption, history, plan, registry};
use crate::documents::SeenDocument;
use crate::invariants::books::VenueBooks;

pub(super) const CORRUPTIONS: &[Corruption] = &[
    corruption("a list of invoices has a gap", "I18", gap),
    corruption("an invoice has changed since it was read", "I18", changed),
    corruption("two invoices were read under one number", "I18", number_reused),
    corruption("an invoice that was read is lost", "I18", lost),
];

fn gap(_: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    let third = saved.documents.iter().position(|seen| seen.serial == 3)?;
    saved.documents.remove(third);
    Some(())
}

fn changed(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let position = rng.below(saved.documents.len() as u64);
    saved.documents.get_mut(position as usize)?.content.0[0] ^= 1;
    Some(())
}

fn number_reused(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let mut other = rng.pick(&saved.documents)?.clone();
    other.total += 100;
    saved.documents.push(other);
    Some(())
}

fn lost(_: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    let last = saved.documents.iter().max_by_key(|seen| seen.serial)?.clone();
    let serial = last.serial + 1;
    saved.documents.push(SeenDocument { serial, ..last });
    Some(())
}

fn last(books: &mut VenueBooks, kind: DocumentKind) -> &mut Document {
    books.documents.iter_mut().rfind(|known| known.kind == kind).unwrap()
}

/// Moves the first posting to one account to another one.
fn repost(books: &mut VenueBooks, from: Account, to: Account) {
    let mut postings = books.ledger.iter_mut().flat_map(|line| &mut line.postings);
    postings.find(|posting| posting.account == from).unwrap().account = to;
}

#[test]
fn corrupted_books_are_found() {
    use DocumentKind::{CreditNote, Invoice};
    /// The invariant, words of its finding, and the corruption.
    type Case = (&'static str, &'static str, fn(&mut VenueBooks));
    let cases: [Case; 14] = [
        ("I18", "follows number", |books| last(books, Invoice).serial += 1),
        ("I18", "follows number", |books| last(books, CreditNote).serial -= 1),
        ("I18", "two documents", |books| {
            books.documents[1].number = books.documents[0].number.clone()
        }),
        ("I18", "it counts", |books| books.issued[0] += 1),
        ("I18", "on no document", |books| drop(books.documents.pop())),
        ("I18", "but ledger line", |books| {
            last(books, Invoice).lines[0].total += 1
        }),
        ("I18", "basis points", |books| {
            last(books, Invoice).lines[0].tax_basis_points = Some(1)
        }),
        ("I18", "shows payments", |books| last(books, Invoice).settled.clear()),
        ("I18", "takes back", |books| last(books, CreditNote).corrects = None),
        ("I17", "were loaded", |books| books.gift_cards[0].balance += 1),
        ("I17", "uses", |books| books.promo_codes[0].used += 1),
        ("I17", "owes", |books| repost(books, Account::GiftCards, Account::Sales)),
        ("I7", "does not credit", |books| {
            repost(books, Account::Tax, Account::Sales)
        }),
        ("I7", "which was sold for", |books| books.ledger.clear()),
    ];
    let sound = history(plan(1));
    let mut evidence = Evidence::new(&sound).unwrap();
    let first = |evidence: &'_ mut Evidence<'_>, change: &dyn Fn(&mut VenueBooks)| {
        let books = &mut evidence.shards.get_mut(&1).unwrap().replayed.books;
        change(books.values_mut().next().unwrap());
    };
    let original = evidence.books().next().unwrap().2.clone();
    for (id, words, corrupt) in cases {
        first(&mut evidence, &|books| {
            books.clone_from(&original);
            corrupt(books);
        });
        let invariant = registry().into_iter().find(|one| one.id() == id).unwrap();
        let findings = invariant.check(&evidence).findings;
        let is_found = findings.iter().any(|finding| finding.text.contains(words));
        assert!(is_found, "{id} does not say {words:?}: {findings:?}");
    }
}
