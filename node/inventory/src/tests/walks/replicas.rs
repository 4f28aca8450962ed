//! The replicas of a walk, with immediate or deferred writes, and subscribers to changes.

use std::collections::BTreeMap;

use bytes::Bytes;
use rotunda_booking::codec;
use rotunda_booking::command::{Command, CommandIdentity, Entry};
use rotunda_booking::ids::SlotRef;
use rotunda_booking::outcome::{Reply, SlotView};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;

use super::{DAY, OTHER, VENUE, WINDOW};
use crate::live::{PollResult, Watcher};
use crate::machine::Counters;
use crate::rows::MapRows;
use crate::values::read_row;
use crate::{Inventory, Limits, idempotency, queries};

/// A subscriber that reconstructs all slots from the reported changes alone.
pub(super) struct Subscriber {
    watcher: Watcher,
    products: Vec<String>,
    slots: BTreeMap<(ServiceDay, SlotRef), SlotView>,
}

impl Subscriber {
    pub(super) fn new() -> Self {
        Self {
            watcher: Watcher::new(VENUE),
            products: Vec::new(),
            slots: BTreeMap::new(),
        }
    }

    /// Polls the rows.
    pub(super) fn poll_rows(&mut self, rows: &MapRows) {
        let result = self.watcher.poll_rows(rows).unwrap();
        self.apply_changes(result);
        self.compare(rows);
    }

    /// Polls like a node: first the caches, and then the rows if the caches are not sufficient. `now` are the rows of a
    /// replica that does not defer writes, to compare with.
    pub(super) fn poll_cache(&mut self, deferred: &mut DeferredReplica, now: &MapRows) {
        let Replica { rows, inventory } = &mut deferred.replica;
        let result = match self.watcher.poll_cache(inventory, rows).unwrap() {
            Some(result) => result,
            None => {
                deferred.write();
                self.watcher.poll_rows(&deferred.replica.rows).unwrap()
            }
        };
        self.apply_changes(result);
        self.compare(now);
    }

    fn apply_changes(&mut self, result: PollResult) {
        if let PollResult::Changed { news, .. } = result {
            let news = codec::decode_change_set(&codec::encode_change_set(&news)).unwrap();
            if let Some(venue) = news.venue {
                self.slots.clear();
                self.products = venue
                    .definition
                    .products
                    .into_iter()
                    .map(|product| product.slug)
                    .collect();
            }
            self.slots.retain(|(day, _), _| !news.days.contains(day));
            self.slots
                .extend(news.slots.into_iter().map(|slot| ((slot.day, slot.slot.clone()), slot)));
        }
    }

    fn compare(&self, rows: &MapRows) {
        let query = Query::Availability {
            venue: VENUE,
            product: None,
            from: DAY,
            to: DAY,
        };
        let Answer::Availability { slots, .. } = queries::answer(rows, &query).unwrap() else {
            assert!(self.slots.is_empty());
            return;
        };
        let mut reported: Vec<SlotView> = self.slots.values().cloned().collect();
        reported.sort_by_key(|slot| self.products.iter().position(|product| *product == slot.slot.product));
        assert_eq!(reported, slots, "the reported slots match the availability query");
    }
}

/// One replica.
pub(super) struct Replica {
    pub(super) rows: MapRows,
    pub(super) inventory: Inventory,
}

impl Replica {
    pub(super) fn new(limits: Limits) -> Self {
        Self {
            rows: MapRows::new(),
            inventory: Inventory::with_key_window(limits, WINDOW),
        }
    }

    pub(super) fn apply(&mut self, index: u64, entry: &Entry) -> Vec<Reply> {
        let replies = self.inventory.apply(&mut self.rows, index, entry).unwrap();
        self.rows.commit();
        replies
    }

    /// Applies an entry as the leader does, and returns the encoded replies.
    pub(super) fn lead(&mut self, index: u64, entry: &Entry) -> Bytes {
        let replies = self.inventory.apply_as_leader(&mut self.rows, index, entry).unwrap();
        self.write();
        replies
    }

    /// Checks that the replies to all commands with archived keys, and to no others, can be found from the rows alone.
    pub(super) fn check_archived_replies<'a>(&self, first_replies: impl IntoIterator<Item = &'a (Command, Reply)>) {
        let key_filter = self.inventory.key_filter();
        let mut found = 0;
        for (command, original) in first_replies {
            let identity = command.identity();
            let Some(reply) = idempotency::replayed(&self.rows, &identity).unwrap() else {
                continue;
            };
            let expected = Reply {
                replayed: true,
                ..original.clone()
            };
            assert_eq!(reply, expected, "the rows give the same reply as the log");
            assert!(key_filter.may_contain(&identity));
            let other = CommandIdentity {
                fingerprint: !identity.fingerprint,
                ..identity
            };
            assert_eq!(idempotency::replayed(&self.rows, &other).unwrap(), None);
            found += 1;
        }
        let archived = [VENUE, OTHER].map(|venue| {
            let counters = read_row::<Counters>(&self.rows, venue).unwrap();
            counters.unwrap_or_default().spilled_keys
        });
        assert_eq!(found, archived.iter().sum::<u64>(), "all archived keys are found");
    }

    pub(super) fn write(&mut self) {
        self.inventory.write(&mut self.rows);
        self.rows.commit();
    }
}

/// A replica that defers its writes.
pub(super) struct DeferredReplica {
    pub(super) replica: Replica,
    /// Entries whose rows are not written yet; after a restart they are replayed from the log.
    pub(super) waiting: Vec<(u64, Entry)>,
}

impl DeferredReplica {
    pub(super) fn lead(&mut self, index: u64, entry: &Entry) -> Bytes {
        if self.replica.inventory.must_write_before(entry) {
            self.write();
        }
        let Replica { rows, inventory } = &mut self.replica;
        let replies = inventory.apply_as_leader(rows, index, entry).unwrap();
        self.waiting.push((index, entry.clone()));
        if !self.replica.inventory.may_defer_writes() {
            self.write();
        }
        replies
    }

    pub(super) fn write(&mut self) {
        self.replica.write();
        self.waiting.clear();
    }

    pub(super) fn restart(&mut self) {
        let Replica { rows, inventory } = &mut self.replica;
        inventory.load(rows).unwrap();
        for (index, entry) in &self.waiting {
            inventory.apply_as_follower(rows, *index, entry).unwrap();
        }
    }
}
