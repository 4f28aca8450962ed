//! Names and answers of bookings and orders: the routes that read, replace and erase them.
//!
//! They are encrypted before they become part of a command, and no log, fingerprint or `Debug` output contains them. Each
//! leg of an order stores its own, so that a gate needs only its venue's shard. `forms` says what a booking is asked,
//! `request` checks what a caller sends, and `gate` has what a scan shows.

mod forms;
pub(crate) mod gate;
mod request;

use std::sync::Arc;

use axum::body::Bytes;
use axum::response::Response;
use futures::future::try_join_all;
use http::StatusCode;
use rotunda_booking::answers::{AnswersCommand, AnswersQuery, AnswersView, FoundAnswers, MAX_SEALED};
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::orders::{Contact, OrderStatus, OrderView};
use rotunda_booking::query::{Answer, Query};
use rotunda_front::call::{Call, PathParams, json, no_store, unavailable};
use rotunda_front::contacts::answers::Answers;
use rotunda_front::language::Localizer;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::{access, body};
use rotunda_protocol::version::RULES_V4;
use utoipa_axum::routes;

use self::forms::AnswerForms;
pub use self::forms::AnswerValue;
use self::request::FilledForms;
use crate::bookings::reference;
use crate::orders;

/// The name of this feature in the refusal of an older cluster.
pub const FEATURE: &str = "Names and answers";

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_BOOKING, routes!(get_of_booking)) // GET /v1/bookings/{booking}/answers
        .route(access::SET_CONTACT, routes!(set_of_booking)) // PUT /v1/bookings/{booking}/answers
        .route(access::ERASE_CONTACT, routes!(erase_of_booking)) // DELETE /v1/bookings/{booking}/answers
        .route(access::SEE_BOOKING, routes!(get_of_order)) // GET /v1/orders/{order}/answers
        .route(access::SET_CONTACT, routes!(set_of_order)) // PUT /v1/orders/{order}/answers
        .route(access::ERASE_CONTACT, routes!(erase_of_order)) // DELETE /v1/orders/{order}/answers
}

/// A booking, or one leg of an order, with its catalogue.
struct Part {
    view: AnswersView,
    venue: Arc<VenueDefinition>,
    /// Empty until [`Sale::open`].
    answers: Answers,
}

impl Part {
    /// Does not check the token's venues; see [`permitted_bookings`].
    async fn read(call: &Call, booking: BookingId) -> Result<Self, Problem> {
        call.needs_for(FEATURE, RULES_V4)?;
        Ok(Self {
            view: read(call, booking.venue, AnswersQuery::Booking(booking)).await?,
            venue: definition(call, booking.venue).await?,
            answers: Answers::default(),
        })
    }
}

async fn replace(call: &Call, view: &AnswersView, sealed: Option<Contact>) -> Result<(), Problem> {
    let (booking, revision) = (view.booking.id, view.revision);
    let change = AnswersCommand::Replace {
        booking,
        revision,
        sealed,
    };
    call.apply_authorized(&command(booking.venue, change), "")
        .await
        .map(drop)
}

/// The bookings of an order whose answers the caller may read and change. Staff get none of another network.
fn permitted_bookings(call: &Call, order: &OrderView) -> Vec<BookingId> {
    let legs = (0..).zip(order.order.legs.iter().map_while(|leg| leg.booking));
    let permitted = legs.filter(|(leg, _)| orders::must_be_of_own_network(call, order, *leg).is_ok());
    permitted.map(|(_, booking)| booking).collect()
}

/// A booking, or the legs of an order, that the caller may see.
struct Sale {
    parts: Vec<Part>,
}

impl Sale {
    async fn find_booking(call: &Call, text: &str) -> Result<Self, Problem> {
        let [venue] = call.parameters(["venue"])?;
        let booking = reference::find_id(call, text, venue.as_deref()).await?;
        let parts = vec![Part::read(call, booking).await?];
        Ok(Self { parts })
    }

    async fn find_order(call: &Call, text: &str) -> Result<Self, Problem> {
        let [venue] = call.parameters(["venue"])?;
        let order = orders::find(call, text, venue.as_deref()).await?;
        let bookings = permitted_bookings(call, &order).into_iter();
        let reads: Vec<_> = bookings.map(|booking| Part::read(call, booking)).collect();
        let parts = try_join_all(reads).await?;
        Ok(Self { parts })
    }

    fn open(mut self, call: &Call) -> Result<Self, Problem> {
        for part in &mut self.parts {
            part.answers = open(call, &part.view)?;
        }
        Ok(self)
    }

    /// Sends a command to each venue whose answers change. If one of them fails, the same request does the rest.
    async fn set(mut self, call: &Call, filled: &FilledForms) -> Result<Self, Problem> {
        let wanted = filled.checked(&self.parts, call.caller.role().is_staff())?;
        let mut changes = Vec::new();
        for ((index, part), answers) in self.parts.iter_mut().enumerate().zip(wanted) {
            // A repeated request succeeds also after the sale.
            if answers != part.answers {
                changes.push((index, seal(call, &answers)?));
                part.answers = answers;
            }
        }
        let texts = changes.iter().filter_map(|(_, sealed)| sealed.as_ref());
        if texts.map(|text| text.sealed.len()).sum::<usize>() > MAX_SEALED {
            let detail = format!(
                "The names and answers have more than {MAX_SEALED} bytes. Shorten them, or make several bookings."
            );
            return Err(Problem::new(Code::TooLarge, detail).issue("/forms", "too long together"));
        }
        for (index, sealed) in changes {
            replace(call, &self.parts[index].view, sealed).await?;
        }
        Ok(self)
    }

    /// Needs no contact key.
    async fn erase(self, call: &Call) -> Result<Self, Problem> {
        for part in &self.parts {
            if part.view.sealed.is_some() {
                replace(call, &part.view, None).await?;
            }
        }
        Ok(self)
    }

    fn respond(&self, call: &Call) -> Response {
        let mut localizer = Localizer::of(&call.headers);
        let response = json(StatusCode::OK, &AnswerForms::new(&self.parts, &mut localizer));
        localizer.add_headers(no_store(response))
    }
}

/// The command for a change at a venue.
#[must_use]
pub fn command(venue: VenueNo, change: AnswersCommand) -> Command {
    Command {
        key: None,
        fingerprint: 0,
        venue,
        actor: None,
        operation: Operation::Answers(Box::new(change)),
    }
}

async fn read(call: &Call, venue: VenueNo, query: AnswersQuery) -> Result<AnswersView, Problem> {
    let query = Query::Answers { venue, query };
    let answered = call.state.backend.query(&query, None, call.deadline).await;
    match answered.map_err(|error| call.query_problem(error))?.answer {
        Answer::Answers(FoundAnswers::Booking(view)) => Ok(*view),
        _ => Err(Problem::new(
            Code::UnknownBooking,
            "The museum does not know this booking.",
        )),
    }
}

async fn definition(call: &Call, venue: VenueNo) -> Result<Arc<VenueDefinition>, Problem> {
    let unknown = || unavailable("This router does not know a museum yet. Send the request again.");
    Ok(call.catalogue_of(venue).await?.ok_or_else(unknown)?.definition.clone())
}

fn no_keys() -> Problem {
    let detail = "This router lacks the contact key for names and answers, and never stores them unencrypted. Nothing \
                  was changed. The operator sets `contact_keys_file`, and checks it with `rotunda config check`.";
    Problem::new(Code::ContactsUnavailable, detail)
}

fn seal(call: &Call, answers: &Answers) -> Result<Option<Contact>, Problem> {
    if answers.is_empty() {
        return Ok(None);
    }
    let keys = call.state.contacts.keys().ok_or_else(no_keys)?;
    keys.seal_answers(answers).map(Some).map_err(|_| no_keys())
}

/// Decrypts a booking's answers. They count as erased if the operator has deleted their key. A router that does not have
/// the key yet refuses, so that it shows no named ticket as one without a name.
pub fn open(call: &Call, view: &AnswersView) -> Result<Answers, Problem> {
    let Some(sealed) = &view.sealed else {
        return Ok(Answers::default());
    };
    let keys = call.state.contacts.keys();
    let keys = keys.filter(|keys| keys.newest_number() >= sealed.key_number);
    Ok(keys.ok_or_else(no_keys)?.open_answers(sealed))
}

/// Erases the names and answers at all museums of an order that the caller may change.
pub(crate) async fn erase_with_contact(call: &Call, order: &OrderView) -> Result<(), Problem> {
    if call.needs(RULES_V4).is_ok() {
        for booking in permitted_bookings(call, order) {
            let view = read(call, booking.venue, AnswersQuery::Booking(booking)).await?;
            if view.sealed.is_some() {
                replace(call, &view, None).await?;
            }
        }
    }
    Ok(())
}

/// Refuses a buyer's open order if a further museum lacks required answers. The order's shard checks the first museum.
pub(crate) async fn must_be_answered(call: &Call, order: &OrderView) -> Result<(), Problem> {
    if order.order.state.status != OrderStatus::Open || call.caller.role().is_staff() || call.needs(RULES_V4).is_err() {
        return Ok(());
    }
    for leg in order.order.legs.iter().skip(1) {
        let venue = definition(call, leg.venue).await?;
        let requires = |product: &str| venue.form_of(product).is_some_and(|form| form.requires_answers());
        let is_required = leg.held_lines.iter().any(|line| requires(&line.slot.product));
        if let Some(booking) = leg.booking.filter(|_| is_required)
            && read(call, leg.venue, AnswersQuery::Booking(booking))
                .await?
                .sealed
                .is_none()
        {
            let detail = format!(
                "The tickets of `{}` need names or answers. Send them with PUT /v1/orders/{{order}}/answers.",
                venue.slug
            );
            return Err(Problem::new(Code::AnswersRequired, detail));
        }
    }
    Ok(())
}

/// Declares the three routes for orders or for bookings.
macro_rules! answer_routes {
    ($path:literal, $name:literal, $tag:literal, $find:ident, $(#[$get_doc:meta])* $get:ident, $(#[$set_doc:meta])* $set:ident, $(#[$erase_doc:meta])* $erase:ident) => {
        $(#[$get_doc])*
        ///
        /// The response has a form for the buyer and one for each ticket, as far as the products ask for something.
        /// Labels follow `Accept-Language`.
        #[utoipa::path(
            get, path = $path, tag = $tag,
            params(
                ($name = String, Path, description = "Its id. Staff may also use the reference"),
                ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have the same reference"),
            ),
            responses((status = 200, body = AnswerForms)),
        )]
        pub(crate) async fn $get(call: Call, PathParams(id): PathParams<String>) -> Result<Response, Problem> {
            Ok(Sale::$find(&call, &id).await?.open(&call)?.respond(&call))
        }

        $(#[$set_doc])*
        ///
        /// The request replaces all of them, and can be repeated. They are stored encrypted. A buyer must send all
        /// required ones before the sale, and cannot change them afterwards. Staff can leave some out, and correct them.
        #[utoipa::path(
            put, path = $path, tag = $tag, request_body = FilledForms,
            params(
                ($name = String, Path, description = "Its id. Staff may also use the reference"),
                ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have the same reference"),
            ),
            responses((status = 200, body = AnswerForms)),
        )]
        pub(crate) async fn $set(call: Call, PathParams(id): PathParams<String>, bytes: Bytes) -> Result<Response, Problem> {
            let filled: FilledForms = body::read(&call.headers, &bytes)?;
            let sale = Sale::$find(&call, &id).await?.open(&call)?;
            Ok(sale.set(&call, &filled).await?.respond(&call))
        }

        $(#[$erase_doc])*
        ///
        /// The tickets stay valid, and gates say that their names are missing. After the sale, only staff can enter
        /// names again.
        #[utoipa::path(
            delete, path = $path, tag = $tag,
            params(
                ($name = String, Path, description = "Its id. Staff may also use the reference"),
                ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have the same reference"),
            ),
            responses((status = 200, body = AnswerForms)),
        )]
        pub(crate) async fn $erase(call: Call, PathParams(id): PathParams<String>) -> Result<Response, Problem> {
            Ok(Sale::$find(&call, &id).await?.erase(&call).await?.respond(&call))
        }
    };
}

answer_routes! {
    "/v1/bookings/{booking}/answers", "booking", "bookings", find_booking,
    /// Get the questions, names and answers of a booking.
    get_of_booking,
    /// Set the names and answers of a booking.
    set_of_booking,
    /// Erase the names and answers of a booking.
    erase_of_booking
}

answer_routes! {
    "/v1/orders/{order}/answers", "order", "orders", find_order,
    /// Get the questions, names and answers of an order, at all its museums.
    get_of_order,
    /// Set the names and answers of an order, at all its museums.
    set_of_order,
    /// Erase the names and answers of an order, at all its museums.
    erase_of_order
}
