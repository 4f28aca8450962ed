//! Finds a booking by its reference, for staff: visitors read it out on the telephone (`TIDES-7QK2-M9`). References can
//! be guessed. So only staff may use them, or learn whether a reference exists: for all other callers the text is
//! simply not a booking id.

use futures::future::try_join_all;
use rotunda_booking::ids::BookingId;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::reference::{ParsedReference, ReferenceError};
use rotunda_front::backend::Answered;
use rotunda_front::call::{Call, invalid_parameter};
use rotunda_front::folded_text::typed_code;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V2;

/// Largest number of venues to query. References begin with a word from the venue's id. If more venues share that word,
/// the caller must name the venue.
const MAX_VENUES: usize = 64;

/// Finds the booking with this reference at `venue`, or at one of the venues that the caller's token is valid for.
/// `None` if the text is not a reference.
pub async fn find(call: &Call, text: &str, venue: Option<&str>) -> Result<Option<Answered>, Problem> {
    let reference = match ParsedReference::read(&typed_code(text)) {
        Ok(reference) => reference,
        Err(ReferenceError::Shape) => return Ok(None),
        Err(error @ ReferenceError::Check) => {
            return Err(unknown_booking(format!("There is no such booking: {error}.")));
        }
    };
    let map = call.shard_map()?;
    if map.cluster_version() < RULES_V2 {
        let detail = format!(
            "Finding a booking by its reference needs cluster version {RULES_V2}, and this cluster has version {}. \
             Upgrade every node, then run `rotunda cluster version finalize`. Until then use the booking's id.",
            map.cluster_version()
        );
        return Err(Problem::new(Code::NodesBehind, detail));
    }
    let venues: Vec<VenueInfo> = match venue {
        Some(slug) => vec![call.venue(slug, "?venue")?],
        None => map
            .venues()
            .iter()
            .filter(|venue| call.is_allowed_at(venue))
            .cloned()
            .collect(),
    };
    let venues: Vec<&VenueInfo> = venues.iter().filter(|venue| reference.is_of(&venue.slug)).collect();
    if venues.len() > MAX_VENUES {
        return Err(ambiguous(&venues[..MAX_VENUES]));
    }
    let seq = reference.seq();
    let queries = venues.iter().map(|venue| async move {
        let query = Query::Reference {
            venue: venue.number,
            seq,
        };
        call.query(&query, venue.shard).await
    });
    let answers = try_join_all(queries).await?.into_iter().zip(venues);
    let mut found: Vec<(Answered, &VenueInfo)> = answers
        .filter(|(answered, _)| matches!(answered.answer, Answer::Booking(_)))
        .collect();
    match (found.pop(), found.is_empty()) {
        (Some((answered, _)), true) => Ok(Some(answered)),
        (Some((_, last)), false) => {
            let others = found.iter().map(|(_, venue)| *venue);
            Err(ambiguous(&others.chain([last]).collect::<Vec<_>>()))
        }
        (None, _) => Err(unknown_booking(
            "No booking at the token's venues has this reference.".to_owned(),
        )),
    }
}

/// Finds a booking that the caller may see, by its id or, for staff, by its reference.
pub async fn find_id(call: &Call, text: &str, venue: Option<&str>) -> Result<BookingId, Problem> {
    let by_reference = match call.caller.role().is_staff() {
        true => find(call, text, venue).await?,
        false => None,
    };
    let answered = match by_reference {
        Some(answered) => answered,
        None if venue.is_some() => {
            let detail = "it is only for references; a booking id already identifies its venue";
            return Err(invalid_parameter("venue", detail));
        }
        None => {
            let (booking, venue) = call.booking(text)?;
            call.query(&Query::Booking { booking }, venue.shard).await?
        }
    };
    match answered.answer {
        Answer::Booking(view) => Ok(view.id),
        _ => Err(unknown_booking("No booking has this id.".to_owned())),
    }
}

fn unknown_booking(detail: String) -> Problem {
    Problem::new(Code::UnknownBooking, detail).issue("{booking}", "no such booking")
}

fn ambiguous(venues: &[&VenueInfo]) -> Problem {
    let slugs: Vec<&str> = venues.iter().map(|venue| venue.slug.as_str()).collect();
    let detail = format!(
        "it is required, because several venues have such a reference: {}",
        slugs.join(", ")
    );
    invalid_parameter("venue", detail)
}
