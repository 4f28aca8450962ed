//! Tests of the codec: encoded values round-trip, and decoders never panic.

use bytes::Bytes;
use proptest::prelude::*;
use proptest::test_runner::TestRunner;

use super::codec_strategies::{decode, encode, shapes, value};
use crate::codec::wire::Wire;
use crate::codec::*;
use crate::command::{Channel, Command, Entry, HoldRequest, Operation, Rules};
use crate::ids::VenueNo;
use crate::outcome::Reply;
use crate::query::{Answer, Query};
use crate::time::Timestamp;

/// Probes name the reserve as their venue, and no other command does.
fn with_valid_venue(command: Command) -> Command {
    let venue = match command.operation {
        Operation::Probe(_) => VenueNo::RESERVE,
        _ => VenueNo(command.venue.0.min(VenueNo::RESERVE.0 - 1)),
    };
    Command { venue, ..command }
}

fn command() -> impl Strategy<Value = Command> {
    value().prop_map(with_valid_venue)
}

/// Runs every decoder on the same bytes. The results do not matter, as long as none panics.
fn decode_everything(bytes: &[u8]) {
    let _ = decode_entry(bytes);
    // `check_command` must accept exactly the commands that decode.
    let identity = decode_command(bytes).map(|command| command.identity());
    assert_eq!(check_command(bytes).map(|(identity, _)| identity), identity);
    let _ = decode_reply(bytes);
    let _ = decode_query(bytes);
    let _ = decode_answer(bytes);
    let _ = decode_change_set(bytes);
    let _ = split_replies(Bytes::copy_from_slice(bytes));
}

/// Runs `check` on several encodings of each variant within the type. Each must decode, and encode to the same bytes.
/// Damaged copies must not make a decoder panic.
fn for_every_shape<T: Wire>(check: impl Fn(T)) {
    for shape in shapes(T::LAYOUT) {
        let config = ProptestConfig {
            cases: 3,
            failure_persistence: None,
            ..Default::default()
        };
        let inputs = (shape, any::<prop::sample::Index>(), any::<u8>());
        let result = TestRunner::new(config).run(&inputs, |(bytes, cut, flip)| {
            let value: T = decode(&bytes)?;
            prop_assert_eq!(&encode(&value), &bytes);
            check(value);
            prop_assert!(decode::<T>(&bytes[..cut.index(bytes.len())]).is_err());
            let mut damaged = [&[VERSION], &bytes[..]].concat();
            damaged[1 + cut.index(bytes.len())] ^= flip;
            decode_everything(&damaged);
            Ok(())
        });
        result.unwrap();
    }
}

#[test]
fn every_variant_of_replies_queries_answers_and_changes_round_trips() {
    for_every_shape(|reply| assert_eq!(decode_reply(&encode_reply(&reply)), Ok(reply)));
    for_every_shape(|query| assert_eq!(decode_query(&encode_query(&query)), Ok(query)));
    for_every_shape(|answer| assert_eq!(decode_answer(&encode_answer(&answer)), Ok(answer)));
    for_every_shape(|changes| assert_eq!(decode_change_set(&encode_change_set(&changes)), Ok(changes)));
}

/// Binaries that know the rules up to `V3` derive the version from the number of the operation, and all must agree.
#[test]
fn every_variant_of_commands_round_trips_and_keeps_its_released_version() {
    for_every_shape(|command| {
        let command = with_valid_venue(command);
        let encoded = encode_command(&command);
        assert_eq!(decode_command(&encoded).as_ref(), Ok(&command));
        let (identity, rules) = check_command(&encoded).unwrap();
        assert_eq!(identity, command.identity());
        let released = match encode(&command.operation)[0] {
            // The version of an import depends on its definition; see `codec_rules`.
            0 => return,
            1..=17 => Rules::V1,
            18..=24 => Rules::V2,
            25.. => Rules::V3,
        };
        assert!(rules == released || rules > Rules::V3, "{rules:?}: {command:?}");
    });
}

proptest! {
    #[test]
    fn entries_round_trip(
        rules in prop::sample::select(&[Rules::V1, Rules::V2, Rules::V3, Rules::V4][..]),
        stamp in value(),
        commands in prop::collection::vec(command(), 0..4),
    ) {
        let entry = Entry { rules, stamp, commands };
        let encoded = encode_entry(&entry);
        prop_assert_eq!(decode_entry(&encoded).unwrap(), entry.clone());
        let mut builder = EntryBuilder::new();
        for command in &entry.commands {
            builder.push(&encode_command(command));
        }
        prop_assert_eq!((builder.len(), builder.size()), (entry.commands.len(), encoded.len()));
        prop_assert_eq!(builder.finish(rules, stamp), encoded);
    }

    #[test]
    fn replies_round_trip_and_split_without_decoding(replies in prop::collection::vec(value::<Reply>(), 0..4)) {
        let split = split_replies(encode_replies(&replies)).unwrap();
        prop_assert_eq!(split.len(), replies.len());
        for (bytes, reply) in split.iter().zip(&replies) {
            prop_assert_eq!(&decode_reply(bytes).unwrap(), reply);
            prop_assert_eq!(bytes, &encode_reply(reply));
        }
    }

    #[test]
    fn queries_and_answers_round_trip(query in value::<Query>(), answer in value::<Answer>()) {
        prop_assert_eq!(decode_query(&encode_query(&query)).unwrap(), query);
        prop_assert_eq!(decode_answer(&encode_answer(&answer)).unwrap(), answer);
    }

    #[test]
    fn decoding_garbage_never_panics(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        decode_everything(&bytes);
        decode_everything(&[&[VERSION], &bytes[..]].concat());
    }

    #[test]
    fn decoding_damaged_bytes_never_panics(
        command in command(),
        reply in value::<Reply>(),
        cut in any::<prop::sample::Index>(),
        flip in any::<u8>(),
    ) {
        let entry = encode_entry(&Entry { rules: Rules::NEWEST, stamp: Timestamp(1), commands: vec![command.clone()] });
        prop_assert!(decode_entry(&entry[..cut.index(entry.len())]).is_err());
        let encoded = encode_reply(&reply);
        prop_assert!(decode_reply(&encoded[..cut.index(encoded.len())]).is_err());
        for encoded in [entry, encoded, encode_replies(&[reply]), encode_command(&command)] {
            let mut bytes = encoded.to_vec();
            let at = cut.index(bytes.len());
            decode_everything(&bytes[..at]);
            bytes[at] ^= flip;
            decode_everything(&bytes);
        }
    }
}

#[test]
fn a_length_beyond_the_input_allocates_nothing() {
    // The length field claims four billion lines, but the input ends after it.
    let mut bytes = encode_command(&Command {
        key: None,
        fingerprint: 0,
        venue: VenueNo(1),
        actor: None,
        operation: Operation::Hold(HoldRequest {
            secret: 0,
            channel: Channel::Web,
            lines: Vec::new(),
        }),
    })
    .to_vec();
    bytes.pop();
    bytes.extend_from_slice(&[255; 5]);
    assert_eq!(decode_command(&bytes), Err(CodecError::Truncated));
    assert_eq!(
        split_replies(Bytes::from_static(&[VERSION, 255, 255, 255, 255])),
        Err(CodecError::Truncated)
    );
}

#[test]
fn wrong_version_and_trailing_bytes_are_reported() {
    assert_eq!(
        decode_query(&[9, 0]),
        Err(CodecError::Version {
            found: 9,
            known: VERSION
        })
    );
    let mut bytes = encode_query(&Query::Venue { venue: VenueNo(1) }).to_vec();
    bytes.push(0);
    assert_eq!(decode_query(&bytes), Err(CodecError::Trailing { bytes: 1 }));
    assert_eq!(decode_query(&[]), Err(CodecError::Truncated));
}

#[test]
fn added_field_keeps_the_released_bytes_until_it_is_used() {
    #[derive(Debug, PartialEq, Wire)]
    struct Grown {
        number: u8,
        #[wire(added = 7)]
        first: u8,
        #[wire(added = 8)]
        second: u8,
        text: String,
    }
    let long = "x".repeat(300);
    let released = encode(&(1u8, long.clone()));
    for (second, mark, rules) in [(0, &[][..], Rules::V1), (9, &[255, 255, 255, 255, 8, 9], Rules::V4)] {
        let (number, first, text) = (1, 0, long.clone());
        let value = Grown {
            number,
            first,
            second,
            text,
        };
        let bytes = encode(&value);
        assert_eq!(bytes, [&released[..1], mark, &released[1..]].concat());
        assert_eq!(decode(&bytes), Ok(value));
        // A released program refuses the new bytes, and never misreads them.
        assert_eq!(decode::<(u8, String)>(&bytes).is_ok(), mark.is_empty());
        let versioned = [&[1], &bytes[..]].concat();
        let mut reader = wire::Reader::versioned(1, &versioned).unwrap();
        Grown::skip(&mut reader).unwrap();
        assert_eq!(reader.rules(), rules);
    }
}
