//! Tests of [`check_command`]: it finds the oldest version of the booking rules that supports a command. With this
//! version, the leader avoids proposing operations that older nodes cannot decode.

use crate::admission::{Admit, Direction};
use crate::catalogue::VenueDefinition;
use crate::codec::wire::{Reader, Wire, Writer};
use crate::codec::{check_command, encode_command};
use crate::command::{Channel, Command, HoldRequest, Operation, Payment, Rules};
use crate::ids::{BookingId, TicketId, VenueNo};
use crate::orders::OrderCommand;
use crate::outcome::{BookingStatus, Refusal};
use crate::relay::RelayCommand;

/// A venue without any setting that came after the first release.
fn plain_venue() -> VenueDefinition {
    VenueDefinition {
        slug: "lisbon-tides".to_owned(),
        name: "Tides".to_owned(),
        city: "Lisbon".to_owned(),
        time_zone: "Europe/Lisbon".to_owned(),
        currency: "EUR".to_owned(),
        currency_digits: 2,
        tax_basis_points: 600,
        building_capacity: 900,
        void_minutes: 15,
        ..Default::default()
    }
}

#[track_caller]
fn assert_needs(rules: Rules, operation: Operation) {
    let command = Command {
        key: None,
        fingerprint: 0,
        venue: VenueNo(1),
        actor: None,
        operation,
    };
    let found = check_command(&encode_command(&command)).map(|(_, rules)| rules);
    assert_eq!(found, Ok(rules), "{command:?}");
}

const BOOKING: BookingId = BookingId {
    venue: VenueNo(1),
    seq: 1,
    secret: 1,
};

#[test]
fn operations_unknown_to_older_releases_need_newer_rules() {
    let admit = Admit {
        ticket: TicketId {
            venue: VenueNo(1),
            seq: 1,
            number: 0,
            secret: 1,
        },
        gate: "gate".to_owned(),
        device: "device".to_owned(),
        device_seq: 1,
        direction: Direction::Entry,
    };
    let cancel = |payment| Operation::Cancel {
        booking: BOOKING,
        lines: Vec::new(),
        payment,
    };
    let rebook = |payment| Operation::Rebook {
        booking: BOOKING,
        nonce: 1,
        lines: Vec::new(),
        payment,
    };
    let order = OrderCommand::SellOnAccount {
        booking: BOOKING,
        nonce: 1,
    };
    let hold = |extras| {
        Operation::hold(
            HoldRequest {
                secret: 1,
                channel: Channel::Web,
                lines: Vec::new(),
            },
            extras,
        )
    };
    assert_needs(Rules::V1, hold(None));
    assert_needs(Rules::V3, hold(Some(Box::default())));
    assert_needs(Rules::V1, cancel(None));
    assert_needs(Rules::V2, cancel(Some(Payment::Card)));
    assert_needs(Rules::V1, rebook(None));
    assert_needs(Rules::V2, rebook(Some(Payment::Card)));
    assert_needs(Rules::V1, Operation::Admit(admit.clone()));
    assert_needs(Rules::V2, Operation::LetIn(admit.clone()));
    let scanned_at = None;
    assert_needs(Rules::V3, Operation::Waive { admit, scanned_at });
    assert_needs(Rules::V3, Operation::Order(Box::new(order)));
    let remind = RelayCommand::Remind { lead_minutes: 60 };
    assert_needs(Rules::V3, Operation::Relay(Box::new(remind)));
}

/// Older nodes cannot decode a definition with settings that they do not know.
#[test]
fn catalogues_with_newer_settings_need_newer_rules() {
    let import = |change: fn(&mut VenueDefinition)| {
        let mut definition = plain_venue();
        change(&mut definition);
        Operation::ImportVenue(Box::new(definition))
    };
    assert_needs(Rules::V1, import(|_| {}));
    assert_needs(Rules::V1, import(|venue| venue.language = "pt".to_owned()));
    assert_needs(Rules::V2, import(|venue| venue.void_minutes = 20));
    assert_needs(Rules::V3, import(|venue| venue.checkout.payment_required = true));
    assert_needs(Rules::V3, import(|venue| venue.checkout.minutes = 20));
    assert_needs(
        Rules::V3,
        import(|venue| venue.storefront.cities = vec![Default::default()]),
    );
    assert_needs(Rules::V3, import(|venue| venue.storefront.address = Some("A".into())));
}

/// Stands for [`Operation`].
#[derive(Debug, PartialEq, Wire)]
enum Outer {
    #[wire(0, since = V1)]
    Old(Vec<Option<Box<Inner>>>),
    #[wire(1, since = V2)]
    Newer { inner: Inner },
}

/// Stands for a nested command that has gained a variant.
#[derive(Debug, PartialEq, Wire)]
enum Inner {
    #[wire(0, since = V1)]
    Old,
    #[wire(7, since = V3)]
    Newest(u16),
}

#[test]
fn a_nested_variant_raises_the_version_of_the_whole_value() {
    let list = |inners: [Inner; 2]| Outer::Old(inners.map(|inner| Some(Box::new(inner))).into());
    for (value, rules) in [
        (list([Inner::Old, Inner::Old]), Rules::V1),
        (list([Inner::Newest(1), Inner::Old]), Rules::V3),
        (Outer::Newer { inner: Inner::Old }, Rules::V2),
        (
            Outer::Newer {
                inner: Inner::Newest(1),
            },
            Rules::V3,
        ),
    ] {
        let mut writer = Writer::versioned(1, 0);
        writer.put(&value);
        let bytes = writer.finish();
        let mut reader = Reader::versioned(1, &bytes).unwrap();
        let mut skipper = reader.clone();
        assert_eq!(reader.take::<Outer>().as_ref(), Ok(&value));
        assert_eq!(Outer::skip(&mut skipper), Ok(()));
        assert_eq!((reader.rules(), skipper.rules()), (rules, rules), "{value:?}");
        assert_eq!((reader.end(), skipper.end()), (Ok(()), Ok(())));
    }
}

/// `codec` runs this check on [`Command`] while it compiles.
#[test]
#[should_panic(expected = "`BookingStatus` is part of a command; add `since = VN`")]
fn an_enum_without_versions_cannot_be_part_of_a_command() {
    #[derive(Wire)]
    enum Careless {
        #[wire(0, since = V1)]
        Set(Outer, Vec<(u8, Option<BookingStatus>)>),
    }
    Careless::LAYOUT.assert_versioned();
}

#[test]
#[should_panic(expected = "call `Reader::needs`")]
fn a_handwritten_layout_without_versions_cannot_be_part_of_a_command() {
    <(Outer, Refusal)>::LAYOUT.assert_versioned();
}
