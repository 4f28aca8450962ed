//! Tests of the rules for sessions and sign-in links.

#![allow(clippy::unwrap_used, reason = "tests")]

use rotunda_protocol::token::TokenOutcome::{Done, NameTaken, TooMany, Unknown};
use rotunda_protocol::version::SESSIONS;

use super::*;
use crate::meta::command::{MetaCommand, TokenGrant};
use crate::meta::machine::{rows_of, state_of};

/// How long the links and sessions of these tests last at first.
const LIFETIME: i64 = 100_000;

fn link(venue: &str, at: i64) -> SessionRecord {
    SessionRecord {
        network: Some("north".to_owned()),
        basis: BasisRecord::Link {
            role: 3,
            venue: venue.to_owned(),
            label: "Door".to_owned(),
            code: [1; 32],
        },
        cookie: None,
        expires_at: at + LIFETIME,
        created: ("anna".to_owned(), at),
        ended: None,
    }
}

fn session(token: &str, at: i64) -> SessionRecord {
    SessionRecord {
        basis: BasisRecord::Token(token.to_owned()),
        cookie: Some([2; 32]),
        ..link("", at)
    }
}

#[test]
fn a_link_is_used_once_and_retries_change_nothing() {
    let mut sessions = Sessions::default();
    assert_eq!(sessions.open("a.1".into(), link("v", 0)), (Done, true));
    assert_eq!(sessions.redeem("a.1", [7; 32], 10, 9 * LIFETIME), (Done, true));
    let used = sessions.clone();
    assert_eq!(sessions.redeem("a.1", [7; 32], 20, 10 * LIFETIME), (Done, false));
    assert_eq!(sessions.redeem("a.1", [8; 32], 20, 10 * LIFETIME), (Unknown, false));
    assert_eq!(sessions.open("a.1".into(), link("v", 30)), (Done, false));
    assert_eq!(sessions.open("a.1".into(), link("w", 30)), (NameTaken, false));
    assert_eq!(sessions, used);
    assert_eq!(sessions.to_proto()[0].expires_at, 9 * LIFETIME);
}

#[test]
fn an_expired_or_revoked_link_cannot_be_used() {
    let mut sessions = Sessions::default();
    sessions.open("a.1".into(), link("v", 0));
    assert_eq!(sessions.redeem("a.1", [7; 32], LIFETIME, i64::MAX), (Unknown, false));
    assert_eq!(sessions.end("a.1", "bert".into(), 5), (Done, true));
    assert_eq!(sessions.end("a.1", "carl".into(), 6), (Done, false));
    assert_eq!(sessions.end("a.2", "carl".into(), 6), (Unknown, false));
    // A late retry does not revive the link.
    assert_eq!(sessions.open("a.1".into(), link("v", 7)), (Done, false));
    assert_eq!(sessions.redeem("a.1", [7; 32], 8, i64::MAX), (Unknown, false));
    assert_eq!(sessions.to_proto()[0].ended_by, "bert");
}

#[test]
fn expired_records_are_removed_and_routers_receive_only_the_changes() {
    let mut sessions = Sessions::default();
    sessions.open("a.1".into(), link("v", 0));
    sessions.open("a.2".into(), session("anna", 1));
    let before = sessions.clone();
    sessions.open("a.3".into(), link("w", LIFETIME));
    let (changed, gone) = sessions.changes_since(&before);
    assert_eq!((changed.len(), changed[0].name.as_str()), (1, "a.3"));
    assert_eq!(gone, ["a.1"]);
}

#[test]
fn a_token_at_its_limit_displaces_its_own_oldest_session() {
    let mut sessions = Sessions::default();
    sessions.open("bert.0".into(), session("bert", 0));
    for at in (1..).take(MAX_TOKEN_SESSIONS + 1) {
        assert_eq!(sessions.open(format!("anna.{at}"), session("anna", at)).0, Done);
    }
    let has = |name| sessions.0.contains_key(name);
    assert_eq!((has("bert.0"), has("anna.1"), has("anna.2")), (true, false, true));
}

#[test]
fn a_venue_at_its_limit_displaces_unused_and_ended_links_but_no_gate() {
    let mut sessions = Sessions::default();
    for at in (0..).take(MAX_VENUE_LINKS - 1) {
        let name = format!("gate.{at}");
        sessions.open(name.clone(), link("v", at));
        sessions.redeem(&name, [7; 32], at, LIFETIME);
    }
    assert_eq!(sessions.open("unused.1".into(), link("v", 900)).0, Done);
    assert_eq!(sessions.open("unused.2".into(), link("v", 901)).0, Done);
    assert_eq!(sessions.redeem("unused.1", [7; 32], 902, LIFETIME).0, Unknown);
    assert_eq!(sessions.redeem("unused.2", [7; 32], 902, LIFETIME).0, Done);
    assert_eq!(sessions.open("more.1".into(), link("v", 903)), (TooMany, false));
    assert_eq!(sessions.open("other.1".into(), link("w", 903)).0, Done);
    sessions.end("gate.5", "anna".into(), 904);
    assert_eq!(sessions.open("more.1".into(), link("v", 905)).0, Done);
}

#[test]
fn networks_and_the_cluster_have_limits() {
    let of = |network: &str, number: usize| SessionRecord {
        network: Some(network.to_owned()),
        ..session(&format!("{network}-{number}"), 0)
    };
    // Inserted directly, since opening a session checks all others, which would be slow.
    let fill = |sessions: &mut Sessions, network: &str, count: usize| {
        let records = (0..count).map(|number| (format!("{network}.{number}"), of(network, number)));
        sessions.0.make_mut().extend(records);
    };
    let mut sessions = Sessions::default();
    fill(&mut sessions, "north", MAX_NETWORK_SESSIONS);
    assert_eq!(sessions.open("a.1".into(), of("north", usize::MAX)).0, TooMany);
    assert_eq!(sessions.open("a.2".into(), of("south", usize::MAX)).0, Done);
    fill(&mut sessions, "south", MAX_CLUSTER_SESSIONS - MAX_NETWORK_SESSIONS - 1);
    assert_eq!(sessions.open("a.3".into(), of("west", 0)).0, TooMany);
}

#[test]
fn sessions_need_their_cluster_version_and_survive_a_restart() {
    let command = MetaCommand::OpenSession {
        name: "a.1".to_owned(),
        session: link("v", 0),
    };
    assert_eq!(command.needs(), SESSIONS);
    let mut state = MetaState::default();
    let command = MetaCommand::decode(&command.encode().unwrap()).unwrap();
    assert_eq!(state.apply(1, command).token, Some(Done));
    let rows = rows_of(&state).unwrap();
    let get = |key: &[u8]| {
        let found = rows.iter().find(|(at, _)| *at == key);
        Ok(found.map(|(_, row)| Bytes::from(row.clone())))
    };
    assert_eq!(state_of(get).unwrap(), Some(state));
}

/// A cluster of this version in which the 64 tokens of the venue `v` have taken all sessions of their network.
fn filled_by_one_venue(version: u32) -> MetaState {
    let mut state = MetaState::default();
    assert!(state.cluster_version.raise(version, "anna".into(), 0, &BTreeMap::new()));
    let tokens = (0..64).map(|number| (format!("v-{number}"), "v"));
    for (name, venue) in tokens.chain([("bert".to_owned(), "w")]) {
        state.tokens.insert(TokenGrant {
            name,
            role: 2,
            venues: vec![venue.to_owned()],
            digest: [0; 32],
            by: "anna".to_owned(),
            at: 0,
        });
    }
    let record = |at: i64| (format!("v.{at}"), session(&format!("v-{}", at % 64), at));
    let records = (0..).take(MAX_NETWORK_SESSIONS).map(record);
    state.sessions.0.make_mut().extend(records);
    state
}

fn sign_in(state: &mut MetaState, token: &str, at: i64) -> Option<TokenOutcome> {
    let (name, session) = (format!("{token}.{at}"), session(token, at));
    state.apply(1, MetaCommand::OpenSession { name, session }).token
}

#[test]
fn the_tokens_of_one_venue_cannot_use_up_the_sessions_of_the_network() {
    for (version, outcome, left) in [
        (SESSIONS, TooMany, MAX_NETWORK_SESSIONS),
        (RULES_V4, Done, MAX_VENUE_SESSIONS + 1),
    ] {
        let mut state = filled_by_one_venue(version);
        for at in 5_000..5_003 {
            assert_eq!(sign_in(&mut state, "v-1", at), Some(Done));
        }
        assert_eq!(sign_in(&mut state, "bert", 5_003), Some(outcome));
        assert_eq!(state.sessions.0.len(), left);
        assert!(state.sessions.0.contains_key("v-1.5000") && state.sessions.0.contains_key("v.3999"));
    }
}

#[test]
fn sessions_of_revoked_tokens_make_room() {
    for (version, outcome) in [(SESSIONS, TooMany), (RULES_V4, Done)] {
        let mut state = filled_by_one_venue(version);
        state.tokens.revoke("v-7", "anna".into(), 5_000);
        assert_eq!(sign_in(&mut state, "bert", 5_001), Some(outcome));
        assert_eq!(state.sessions.0.contains_key("v.7"), outcome == TooMany);
    }
}
