//! The shard map as the meta group stores it, and how commands change it.

use std::collections::BTreeMap;

use rotunda_protocol::proto::admin as proto;
use rotunda_protocol::token::TokenOutcome;
use rotunda_protocol::version::NETWORK_TOKENS;
use serde::{Deserialize, Serialize};

use super::command::{BackupRecord, MetaCommand, NodeRecord, TokenGrant};
use super::limits::Limits;
use super::members::Members;
use super::networks::Networks;
use super::placement::Placement;
use super::regions::Regions;
use super::sessions::Sessions;
use super::token_names::RetiredNames;
use super::tokens::Tokens;
use super::version::{ClusterVersion, newest_for_all};

/// The founders' replicas of the meta group have the ids of their nodes. So all other replica ids start far above
/// those.
const FIRST_REPLICA: u64 = 1_000;

/// The state of the meta group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MetaState {
    /// Index of the log entry that last changed this state.
    pub version: u64,
    /// The nodes, by id.
    pub nodes: BTreeMap<u32, NodeRecord>,
    /// The shards, by id. Ids start at 1.
    pub shards: BTreeMap<u64, ShardRecord>,
    /// The venues, by venue id, which the code also calls slug.
    pub venues: BTreeMap<String, VenueRecord>,
    /// Next venue number; numbers are never used again.
    pub next_venue: u32,
    /// Next replica id; ids are never used again.
    pub next_replica: u64,
    /// The access tokens. Stored in a separate row, so that a map that was written before there were tokens still
    /// decodes.
    #[serde(skip)]
    pub tokens: Tokens,
    /// The museum networks of venues and tokens. Stored in a separate row, too.
    #[serde(skip)]
    pub networks: Networks,
    /// The quotas for all routers. Stored in a separate row, too.
    #[serde(skip)]
    pub limits: Limits,
    /// The version that determines the formats of log entries, rows and snapshots. Stored in a separate row, too.
    #[serde(skip)]
    pub cluster_version: ClusterVersion,
    /// The last finished backup. Stored in a separate row, too.
    #[serde(skip)]
    pub backup: BackupRecord,
    /// Nodes added and removed since the founding. Stored in a separate row, too.
    #[serde(skip)]
    pub members: Members,
    /// Names of old tokens that are no longer listed. Stored in a separate row, too.
    #[serde(skip)]
    pub retired: RetiredNames,
    /// The sessions and sign-in links of staff. Stored in a separate row, too.
    #[serde(skip)]
    pub sessions: Sessions,
    /// Zones, jobs and the settings of the balancer. Stored in a separate row, too.
    #[serde(skip)]
    pub placement: Placement,
    /// The home regions of venues. Stored in a separate row, too.
    #[serde(skip)]
    pub regions: Regions,
}

/// Result of applying a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ApplyResult {
    /// Something changed.
    pub changed: bool,
    /// Outcome of a command about a token or a session.
    pub token: Option<TokenOutcome>,
}

/// Where the replicas of a shard are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardRecord {
    /// 1 when the cluster is founded, and increased when it is restored from a backup. A node refuses requests with
    /// another epoch, since their sender still has the map from before. Adding or removing a replica does not change
    /// the epoch: requests to a removed replica are answered `NotHere`, and those in progress continue.
    pub epoch: u64,
    /// (replica id, node), with both replicas of an open job. In a new shard, the first one initializes the group.
    pub replicas: Vec<(u64, u32)>,
}

/// Where a venue is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VenueRecord {
    /// Its number, which is part of booking ids.
    pub number: u32,
    /// Its shard.
    pub shard: u64,
}

impl MetaState {
    /// Applies a command.
    pub fn apply(&mut self, index: u64, command: MetaCommand) -> ApplyResult {
        let mut token = None;
        let mut record_outcome = |(outcome, changed)| {
            token = Some(outcome);
            changed
        };
        let changed = match command {
            MetaCommand::Bootstrap { nodes, shards } => self.bootstrap(nodes, shards),
            // A removed node cannot become a member again by registering: an operator has to add it.
            MetaCommand::RegisterNode(record) if !self.members.may_register(record.id) => false,
            MetaCommand::RegisterNode(record) => self.nodes.insert(record.id, record.clone()).as_ref() != Some(&record),
            MetaCommand::AssignVenues { slugs } => self.assign(slugs),
            MetaCommand::CreateToken(TokenGrant { name, .. })
            | MetaCommand::CreateTokenOf {
                grant: TokenGrant { name, .. },
                ..
            } if self.retired.has_any(&name) => record_outcome((TokenOutcome::NameTaken, false)),
            MetaCommand::CreateToken(grant) => record_outcome(self.tokens.create(grant)),
            MetaCommand::RevokeToken { name, by, at } => {
                let revoked = self.tokens.revoke(&name, by, at);
                if revoked.1 && self.cluster_version.number() >= NETWORK_TOKENS {
                    self.retire_tokens();
                }
                record_outcome(revoked)
            }
            MetaCommand::AssignVenuesOf { network, slugs } => {
                self.networks.may_own(&network, &slugs) && self.assign_of(&network, slugs)
            }
            MetaCommand::CreateTokenOf { network, grant } => record_outcome(self.create_token_of(&network, grant)),
            MetaCommand::IssueToken { network, grant } => record_outcome(self.issue_token(network, grant)),
            MetaCommand::SetLimits { limits, by, at } => self.limits.set(limits, by, at),
            MetaCommand::RaiseVersion { to, by, at } => self.cluster_version.raise(to, by, at, &self.nodes),
            MetaCommand::RecordBackup(record) => {
                let is_newer = record.finished_at > self.backup.finished_at;
                if is_newer {
                    self.backup = record;
                }
                is_newer
            }
            MetaCommand::RemoveNode { node } => self.remove_node(node),
            MetaCommand::AddNode { node, grpc } => self.add_node(node, grpc),
            MetaCommand::PlaceReplicas { places } => self.place_replicas(&places),
            MetaCommand::Placement(command) => self.apply_placement(index, command),
            MetaCommand::AssignVenuesIn { network, venues } => self.assign_in_regions(&network, &venues),
            MetaCommand::OpenSession { name, session } => record_outcome(self.open_session(name, session)),
            MetaCommand::RedeemLink {
                name,
                cookie,
                at,
                expires_at,
            } => record_outcome(self.sessions.redeem(&name, cookie, at, expires_at)),
            MetaCommand::EndSession { name, by, at } => record_outcome(self.sessions.end(&name, by, at)),
        };
        if changed {
            self.version = index;
        }
        ApplyResult { changed, token }
    }

    fn bootstrap(&mut self, nodes: Vec<(u32, String)>, shards: Vec<Vec<u32>>) -> bool {
        if !self.shards.is_empty() {
            return false;
        }
        for (id, grpc) in nodes {
            // A node may have registered before the founding.
            self.nodes.entry(id).or_insert_with(|| NodeRecord {
                id,
                grpc,
                admin: String::new(),
                version: String::new(),
            });
        }
        self.next_replica = self.next_replica.max(FIRST_REPLICA);
        for (shard, nodes) in (1..).zip(shards) {
            let replicas = nodes
                .into_iter()
                .map(|node| {
                    let id = self.next_replica;
                    self.next_replica += 1;
                    (id, node)
                })
                .collect();
            self.shards.insert(shard, ShardRecord { epoch: 1, replicas });
        }
        true
    }

    /// Assigns venues and stores that they belong to `network`.
    fn assign_of(&mut self, network: &str, slugs: Vec<String>) -> bool {
        let mut changed = self.assign(slugs.clone());
        // A venue was not created if there is no shard for it.
        for slug in slugs.iter().filter(|slug| self.venues.contains_key(*slug)) {
            changed |= self.networks.put_venue(slug, network);
        }
        changed
    }

    /// Issues a token of a network under the original rules (see [`Tokens::create`]).
    fn create_token_of(&mut self, network: &str, grant: TokenGrant) -> (TokenOutcome, bool) {
        let name = grant.name.clone();
        let is_other = self.networks.of_token(&name).is_some_and(|known| known != network);
        match self.tokens.create(grant) {
            // The same grant in another network is another token.
            (TokenOutcome::Done, false) if is_other => (TokenOutcome::NameTaken, false),
            (TokenOutcome::Done, true) => {
                self.networks.put_token(&name, network);
                (TokenOutcome::Done, true)
            }
            other => other,
        }
    }

    /// Gives each new venue a number, and the shard with the fewest venues.
    fn assign(&mut self, slugs: Vec<String>) -> bool {
        let mut changed = false;
        for slug in slugs {
            if self.venues.contains_key(&slug) {
                continue;
            }
            let mut load: BTreeMap<u64, usize> = self.shards.keys().map(|shard| (*shard, 0)).collect();
            for venue in self.venues.values() {
                if let Some(count) = load.get_mut(&venue.shard) {
                    *count += 1;
                }
            }
            // The emptiest shard; the lowest id among equals.
            let Some(shard) = load
                .into_iter()
                .min_by_key(|(shard, count)| (*count, *shard))
                .map(|(shard, _)| shard)
            else {
                return changed;
            };
            self.next_venue += 1;
            self.venues.insert(
                slug,
                VenueRecord {
                    number: self.next_venue,
                    shard,
                },
            );
            changed = true;
        }
        changed
    }

    /// The version to which a new cluster should be raised: possible while it has no venue and no token, and once every
    /// founder has registered which versions it supports.
    #[must_use]
    pub fn initial_version(&self) -> Option<u32> {
        let newest = newest_for_all(&self.nodes);
        (self.is_new() && !self.shards.is_empty() && newest > self.cluster_version.number()).then_some(newest)
    }

    /// True while a new cluster may still be raised to its [initial version](Self::initial_version).
    #[must_use]
    pub fn is_being_founded(&self) -> bool {
        let lacks_founder = || self.shards.is_empty() || self.nodes.values().any(|node| node.version.is_empty());
        self.is_new() && (lacks_founder() || self.initial_version().is_some())
    }

    fn is_new(&self) -> bool {
        self.cluster_version.is_initial() && self.venues.is_empty() && self.tokens.is_empty()
    }

    /// Converts the map for a router that already has the tokens and sessions of `before`. The result contains only
    /// those that have changed since.
    #[must_use]
    pub fn to_proto_after(&self, before: &Self, cluster: &str) -> proto::ShardMap {
        let without = Self {
            tokens: Tokens::default(),
            sessions: Sessions::default(),
            ..self.clone()
        };
        let (tokens, mut gone) = self.tokens.changes_since(&before.tokens, &self.networks);
        let (sessions, gone_sessions) = self.sessions.changes_since(&before.sessions);
        gone.extend(gone_sessions);
        proto::ShardMap {
            tokens,
            sessions,
            token_changes: Some(proto::TokenChanges { gone }),
            ..without.to_proto(cluster)
        }
    }

    /// Converts the map for nodes and routers.
    #[must_use]
    pub fn to_proto(&self, cluster: &str) -> proto::ShardMap {
        proto::ShardMap {
            version: self.version,
            cluster: cluster.to_owned(),
            nodes: self
                .nodes
                .values()
                .map(|node| proto::Node {
                    id: node.id,
                    grpc: node.grpc.clone(),
                    admin: node.admin.clone(),
                    version: node.version.clone(),
                })
                .collect(),
            shards: self
                .shards
                .iter()
                .map(|(id, shard)| proto::Shard {
                    id: *id,
                    epoch: shard.epoch,
                    replicas: shard
                        .replicas
                        .iter()
                        .map(|(id, node)| proto::Replica { id: *id, node: *node })
                        .collect(),
                    wanted: to_u32(self.wanted_replicas(*id)),
                })
                .collect(),
            venues: self
                .venues
                .iter()
                .map(|(slug, venue)| proto::Venue {
                    number: venue.number,
                    slug: slug.clone(),
                    shard: venue.shard,
                    network: self.networks.of_venue(slug).unwrap_or_default().to_owned(),
                    region: self.regions.of_venue(slug).unwrap_or_default().to_owned(),
                })
                .collect(),
            tokens: self.tokens.to_proto(&self.networks),
            limits: self.limits.to_proto(),
            cluster_version: self.cluster_version.to_proto(),
            token_changes: None,
            meta_wanted: to_u32(self.wanted_meta_replicas()),
            sessions: self.sessions.to_proto(),
            placement: self.placement_to_proto(),
        }
    }
}

fn to_u32(replicas: usize) -> u32 {
    u32::try_from(replicas).unwrap_or(u32::MAX)
}

/// Spreads `shards` over `nodes`: the replicas of shard `i` go to consecutive nodes from position `i` on, both counted
/// from 0. After the last node the first one follows. So all nodes are the preferred leaders of about the same number
/// of shards.
#[must_use]
pub fn spread(nodes: &[u32], shards: u64, replication: usize) -> Vec<Vec<u32>> {
    let replication = replication.min(nodes.len());
    (0..shards)
        .map(|shard| {
            let first = usize::try_from(shard).unwrap_or(0);
            (0..replication)
                .map(|replica| nodes[(first + replica) % nodes.len()])
                .collect()
        })
        .collect()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    fn founded(shards: u64) -> MetaState {
        let mut state = MetaState::default();
        let nodes = vec![(1, "a".into()), (2, "b".into()), (3, "c".into())];
        let founding = MetaCommand::Bootstrap {
            nodes,
            shards: spread(&[1, 2, 3], shards, 3),
        };
        assert!(state.apply(1, founding).changed);
        state
    }

    #[test]
    fn bootstrap_spreads_leaders_and_gives_every_replica_its_own_id() {
        let state = founded(8);
        let firsts: Vec<u32> = state.shards.values().map(|shard| shard.replicas[0].1).collect();
        assert_eq!(firsts, [1, 2, 3, 1, 2, 3, 1, 2]);
        let mut ids: Vec<u64> = state
            .shards
            .values()
            .flat_map(|s| s.replicas.iter().map(|r| r.0))
            .collect();
        ids.sort_unstable();
        ids.dedup();
        assert_eq!(ids.len(), 24);
    }

    #[test]
    fn a_second_bootstrap_changes_nothing() {
        let mut state = founded(2);
        let before = state.clone();
        assert!(
            !state
                .apply(
                    2,
                    MetaCommand::Bootstrap {
                        nodes: vec![(9, "x".into())],
                        shards: vec![vec![9]]
                    }
                )
                .changed
        );
        assert_eq!(state, before);
    }

    #[test]
    fn venues_are_assigned_to_the_emptiest_shard_and_keep_their_number() {
        let mut state = founded(2);
        assert!(
            state
                .apply(
                    2,
                    MetaCommand::AssignVenues {
                        slugs: vec!["a".into(), "b".into(), "c".into()]
                    }
                )
                .changed
        );
        let shards: Vec<u64> = state.venues.values().map(|venue| venue.shard).collect();
        assert_eq!(shards, [1, 2, 1]);
        let before = state.clone();
        assert!(
            !state
                .apply(
                    3,
                    MetaCommand::AssignVenues {
                        slugs: vec!["b".into()]
                    }
                )
                .changed
        );
        assert_eq!(state, before);
    }

    fn assign_of(network: &str, slugs: &[&str]) -> MetaCommand {
        MetaCommand::AssignVenuesOf {
            network: network.to_owned(),
            slugs: slugs.iter().map(|slug| (*slug).to_owned()).collect(),
        }
    }

    #[test]
    fn a_venue_stays_with_its_network() {
        let mut state = founded(2);
        assert!(state.apply(2, assign_of("north", &["a", "b"])).changed);
        let before = state.clone();
        assert!(
            !state.apply(3, assign_of("south", &["c", "a"])).changed,
            "all or nothing"
        );
        assert!(!state.apply(4, assign_of("north", &["b"])).changed);
        assert_eq!(state, before);
        assert!(state.apply(5, assign_of("south", &["c"])).changed);
        let converted = state.to_proto("test");
        let networks: Vec<(&str, &str)> = converted
            .venues
            .iter()
            .map(|v| (v.slug.as_str(), v.network.as_str()))
            .collect();
        assert_eq!(networks, [("a", "north"), ("b", "north"), ("c", "south")]);
    }

    #[test]
    fn a_venue_without_a_network_joins_the_first_one_that_imports_it() {
        let mut state = founded(2);
        let slugs = vec!["a".to_owned()];
        assert!(state.apply(2, MetaCommand::AssignVenues { slugs }).changed);
        assert_eq!(state.to_proto("test").venues[0].network, "");
        let place = state.venues["a"].clone();
        assert!(state.apply(3, assign_of("north", &["a"])).changed);
        assert_eq!(
            (state.networks.of_venue("a"), &state.venues["a"]),
            (Some("north"), &place)
        );
    }

    #[test]
    fn a_revoked_token_is_still_listed_with_its_network() {
        let mut state = founded(1);
        let create = |network: &str| MetaCommand::CreateTokenOf {
            network: network.to_owned(),
            grant: TokenGrant {
                name: "gate-1".to_owned(),
                role: 3,
                venues: Vec::new(),
                digest: [7; 32],
                by: "admin".to_owned(),
                at: 1,
            },
        };
        let network = |state: &MetaState| state.to_proto("test").tokens[0].network.clone();
        assert_eq!(state.apply(2, create("north")).token, Some(TokenOutcome::Done));
        assert_eq!(
            state.apply(3, create("north")),
            ApplyResult {
                changed: false,
                token: Some(TokenOutcome::Done)
            }
        );
        assert_eq!(state.apply(4, create("south")).token, Some(TokenOutcome::NameTaken));
        assert_eq!(network(&state), "north");
        let (name, by) = ("gate-1".to_owned(), "admin".to_owned());
        assert!(state.apply(5, MetaCommand::RevokeToken { name, by, at: 2 }).changed);
        assert_eq!(network(&state), "north");
    }

    /// These bytes are from the first version.
    #[test]
    fn commands_of_older_versions_are_still_decoded() {
        let assign = [1, 2, 1, 1, b'a'];
        let slugs = vec!["a".to_owned()];
        assert_eq!(
            MetaCommand::decode(&assign).unwrap(),
            MetaCommand::AssignVenues { slugs }
        );
        let revoke = [1, 4, 1, b'g', 1, b'b', 2];
        let (name, by) = ("g".to_owned(), "b".to_owned());
        let newer = [
            (5, assign_of("n", &["a"])),
            (
                7,
                MetaCommand::SetLimits {
                    limits: Vec::new(),
                    by: by.clone(),
                    at: 1,
                },
            ),
        ];
        for (number, command) in newer {
            assert_eq!(command.encode().unwrap()[1], number);
        }
        assert_eq!(
            MetaCommand::decode(&revoke).unwrap(),
            MetaCommand::RevokeToken { name, by, at: 1 }
        );
    }

    #[test]
    fn a_command_round_trips_and_garbage_is_refused() {
        let command = MetaCommand::AssignVenues {
            slugs: vec!["a".into()],
        };
        assert_eq!(MetaCommand::decode(&command.encode().unwrap()).unwrap(), command);
        assert!(MetaCommand::decode(&[]).is_err());
        assert!(MetaCommand::decode(&[7, 0]).is_err());
        assert!(MetaCommand::decode(&[1, 200, 1]).is_err());
    }
}
