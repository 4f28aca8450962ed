//! The closed list of error codes. Each has an HTTP status, a metrics label, whether a retry may succeed, a title, a
//! cause and a remedy; the macro does not compile without all of them. `router/PROBLEMS.md`, `GET /problems` and the
//! enum in the OpenAPI document are generated from this list.

use http::StatusCode;
use rotunda_booking::outcome::RefusalCode;

/// How a finished request is counted: the label `outcome` of `rotunda_http_requests_total`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(usize)]
pub enum RequestOutcome {
    /// The request succeeded.
    Ok = 0,
    /// Sold out. The cluster worked as it should.
    SoldOut = 1,
    /// The state of the booking, slot or venue does not allow it.
    Conflict = 2,
    /// The request is invalid.
    ClientError = 3,
    /// The caller has used up a quota.
    Quota = 4,
    /// The router or the cluster is overloaded.
    Shed = 5,
    /// The router or the cluster failed.
    Error = 6,
}

impl RequestOutcome {
    /// Every outcome, in the order of their discriminants.
    pub const ALL: [RequestOutcome; 7] = [
        Self::Ok,
        Self::SoldOut,
        Self::Conflict,
        Self::ClientError,
        Self::Quota,
        Self::Shed,
        Self::Error,
    ];

    /// The label's value.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::SoldOut => "sold_out",
            Self::Conflict => "conflict",
            Self::ClientError => "client_error",
            Self::Quota => "quota",
            Self::Shed => "shed",
            Self::Error => "error",
        }
    }
}

macro_rules! codes {
    ($( $name:ident $text:literal $status:literal $outcome:ident $retryable:literal $title:literal $cause:literal $remedy:literal; )*) => {
        /// An error code of the HTTP API.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum Code { $(
            #[doc = concat!("`", $text, "` (", $status, "): ", $title, ". ", $cause, " ", $remedy)]
            $name,
        )* }

        impl Code {
            /// Every code.
            pub const ALL: &'static [Code] = &[ $( Code::$name, )* ];

            /// The code as responses have it.
            #[must_use]
            pub const fn as_str(self) -> &'static str {
                match self { $( Code::$name => $text, )* }
            }

            /// HTTP status.
            #[must_use]
            pub const fn status(self) -> u16 {
                match self { $( Code::$name => $status, )* }
            }

            /// How a request with this error is counted.
            #[must_use]
            pub const fn outcome(self) -> RequestOutcome {
                match self { $( Code::$name => RequestOutcome::$outcome, )* }
            }

            /// Whether the same request, with the same idempotency key, may succeed later.
            #[must_use]
            pub const fn retryable(self) -> bool {
                match self { $( Code::$name => $retryable, )* }
            }

            /// Short description.
            #[must_use]
            pub const fn title(self) -> &'static str {
                match self { $( Code::$name => $title, )* }
            }

            /// When a request fails with this code.
            #[must_use]
            pub const fn cause(self) -> &'static str {
                match self { $( Code::$name => $cause, )* }
            }

            /// What the caller can do.
            #[must_use]
            pub const fn remedy(self) -> &'static str {
                match self { $( Code::$name => $remedy, )* }
            }

            pub(super) const fn type_uri(self) -> &'static str {
                match self { $( Code::$name => concat!("/problems/", $text), )* }
            }
        }
    };
}

codes! {
    // Refusals by the booking rules: one for each `RefusalCode`, with the same spelling. Among them are codes that the
    // router itself returns: `VenueOfAnotherNetwork`, and those from `PaymentRefused` to `InvalidWebhook`.
    SoldOut "sold_out" 409 SoldOut false "Sold out"
        "The slot, or a capacity that it shares with other slots, has fewer places left than requested."
        "Choose another slot or fewer places. `errors` says how many are left.";
    SlotInPast "slot_in_past" 409 Conflict false "The slot has begun"
        "The slot has begun, by the cluster's clock."
        "Choose a later slot.";
    NotOnSale "not_on_sale" 409 Conflict false "Sale has not begun"
        "The venue does not sell this slot yet."
        "Try again when the sale has begun, with a new Idempotency-Key.";
    WrongChannel "wrong_channel" 409 Conflict false "Not sold through this channel"
        "The `channels` of the product or unit lack the request's. Without a kiosk's token, `kiosk` counts as `web`."
        "Choose another product or unit, or buy it through a channel that `errors` names.";
    NoticeTooShort "notice_too_short" 409 Conflict false "The slot begins too soon"
        "The slot begins in less than the product's `min_notice_hours`."
        "Choose a later slot, or ask the venue: counter and telephone need no notice.";
    SlotClosed "slot_closed" 409 Conflict false "The slot is closed"
        "The venue's staff closed the slot, or a tour was cancelled because too few people booked it."
        "Choose another slot.";
    UnknownSlot "unknown_slot" 404 ClientError false "No such slot"
        "The venue's calendar has no slot with this id. The day or time may be wrong, or daylight saving time skips \
         that hour."
        "Use slot ids from GET /v1/venues/{venue}/availability.";
    UnknownProduct "unknown_product" 404 ClientError false "No such product"
        "The venue's catalogue has no product with this id."
        "Use a product id from GET /v1/venues/{venue}/products.";
    UnknownUnit "unknown_unit" 404 ClientError false "No such unit"
        "The product has no unit (ticket type) with this id."
        "Use a unit id from GET /v1/venues/{venue}/products.";
    UnknownVenue "unknown_venue" 404 ClientError false "No such venue"
        "No imported catalogue has a venue with this id."
        "Use a venue id from GET /v1/venues.";
    QuantityOutOfRange "quantity_out_of_range" 422 ClientError false "Quantity out of range"
        "A quantity, or the size of a group, is below the minimum or above the maximum of the product."
        "Choose a quantity within the limits in `errors`.";
    NotAccompanied "not_accompanied" 422 ClientError false "Must be accompanied"
        "A unit that must be booked together with another one, such as a child's ticket, is booked alone."
        "Add one of the units in `accompanied_by` for the same slot.";
    UnknownBooking "unknown_booking" 404 ClientError false "No such booking"
        "No booking has this id or reference."
        "Use the `id` in the response to POST /v1/bookings.";
    HoldExpired "hold_expired" 409 Conflict false "The hold ran out"
        "The hold was neither confirmed nor extended in time, and its places were released."
        "Create a new hold.";
    AlreadyConfirmed "already_confirmed" 409 Conflict false "Confirmed already"
        "The booking is already confirmed, and the operation is only for holds."
        "GET /v1/bookings/{booking} returns the booking and its tickets.";
    AlreadyReleased "already_released" 409 Conflict false "Released already"
        "The hold was already released."
        "Create a new hold.";
    AlreadyCancelled "already_cancelled" 409 Conflict false "Cancelled already"
        "The booking, or the line, was already cancelled."
        "Nothing needs to be done.";
    NotConfirmed "not_confirmed" 409 Conflict false "Not confirmed"
        "The booking is not confirmed, and the operation is only for confirmed bookings."
        "Confirm the hold first. To give it up, release it.";
    IdempotencyKeyReused "idempotency_key_reused" 422 ClientError false "Idempotency-Key used before"
        "The key was already used for a different request."
        "Use a new key for a new request. To retry a request, send the same body again.";
    StalePlan "stale_plan" 409 Conflict true "The catalogue changed meanwhile"
        "Another import changed the venue while this one was running."
        "Send the import again.";
    TooLarge "too_large" 422 ClientError false "Too much for one booking"
        "The request has more lines or places, or a higher total, than one booking may have. Or the maximum number of \
         subscriptions or mail templates is reached."
        "Split it into several bookings, or delete a subscription or template.";
    ExtendLimit "extend_limit" 409 Conflict false "Extended as often as it may be"
        "The hold or order was already extended as often as it may be: a hold three times, an order ten times."
        "Confirm or release it.";
    CatalogueChanged "catalogue_changed" 412 Conflict false "The catalogue has changed"
        "Somebody has edited or imported the venue's catalogue since the revision in `If-Match`."
        "Read the catalogue again, check what has changed, and repeat the edit with the new ETag.";
    CatalogueConflict "catalogue_conflict" 409 Conflict false "The catalogue contradicts what is stored"
        "The file would change something that existing bookings depend on, such as the currency or the time zone of a \
         venue."
        "Correct the file as `errors` says.";
    VenueOfAnotherNetwork "venue_of_another_network" 409 Conflict false "A venue belongs to another network"
        "A venue in the file was first imported with another network. It stays with that network permanently."
        "Import the venue with its own network, or give it another id.";
    UnknownLine "unknown_line" 404 ClientError false "No such line"
        "The booking has no line with this number."
        "GET /v1/bookings/{booking} returns the lines. The first one has number 0.";
    AlreadyAdmitted "already_admitted" 409 Conflict false "A visitor was admitted"
        "A visitor was already admitted with one of the tickets that would be cancelled or exchanged."
        "A ticket that was used cannot be cancelled or exchanged.";
    ClaimRequired "claim_required" 422 ClientError false "A claim is needed"
        "The unit requires a claim, such as a proof of membership, and the line has none."
        "Add the signed `claim` to the line, or choose another unit.";
    UnknownScan "unknown_scan" 404 ClientError false "No such scan"
        "The venue has no scan with this `device` and `device_seq`."
        "Use the `device` and `device_seq` that the scan was sent with.";
    DeviceSeqReused "device_seq_reused" 409 Conflict false "The device_seq was used before"
        "The device already used this `device_seq` for another scan."
        "Give each scan of a device a new number.";
    UnknownKey "unknown_key" 404 ClientError false "No such key"
        "The venue has no ticket key with this number."
        "GET /v1/venues/{venue}/ticket-keys lists the keys.";
    KeyLimit "key_limit" 409 Conflict false "Not with these keys"
        "The venue's only key cannot be retired, or the venue has had the maximum number of keys."
        "To replace the only key, add a new one first. A venue can have at most 255 keys, retired ones included.";
    DrawerOpen "drawer_open" 409 Conflict false "The drawer is open"
        "The drawer is already open."
        "Close the drawer first.";
    DrawerClosed "drawer_closed" 409 Conflict false "The drawer is not open"
        "The drawer is closed, so it can neither take cash nor be closed again."
        "Open the drawer with its float (the cash that is in it).";
    TooManyScans "too_many_scans" 409 Conflict false "Scanned too often"
        "The ticket has the maximum number of recorded scans."
        "Check the ticket by eye. The gate's scanner may be broken.";
    PartOfOrder "part_of_order" 409 Conflict false "The booking belongs to an order"
        "The booking was made by an order, which is paid, released and cancelled as a whole."
        "Use the routes of the order, below /v1/orders/{order}.";
    PaymentRequired "payment_required" 409 Conflict false "Not paid"
        "The venue gives tickets only to buyers who have paid, or the order is not paid yet."
        "Place an order with POST /v1/orders, and create a payment for it.";
    UnknownOrder "unknown_order" 404 ClientError false "No such order"
        "No order has this id, or matches the lookup."
        "Copy the whole id from the response that placed the order. For a lookup, check the reference and the address.";
    OrderState "order_state" 409 Conflict false "Not possible in this state"
        "The state of the order does not allow the request, for example because it is paid already."
        "Read the order with GET /v1/orders/{order}; `detail` says what is possible.";
    UnknownBundle "unknown_bundle" 404 ClientError false "No such bundle"
        "No venue sells a bundle with this id, or its venues have several currencies."
        "Use a bundle id from GET /v1/bundles, or book the venues separately.";
    OutsideBundleDates "outside_bundle_dates" 422 ClientError false "The bundle is not valid on these days"
        "The visits are further apart than the bundle's `within_days`, or the first one is not on its `dates`."
        "Choose other slots, or book the visits separately.";
    UnknownVoucher "unknown_voucher" 404 ClientError false "No such gift card or promo code"
        "No gift card or promo code of the museums' network has this code or number."
        "Check the code.";
    VoucherNotValid "voucher_not_valid" 409 Conflict false "The code is not valid now"
        "The gift card or promo code is blocked, has expired, or is not valid yet."
        "Continue without it, or contact the museum.";
    VoucherUsedUp "voucher_used_up" 409 Conflict false "The code is used up"
        "The gift card is empty, the promo code has reached its limit, or a gift card whose sale is to be cancelled was used."
        "Continue without it. Unpaid orders return what they have taken when they are released or expire.";
    VoucherNotApplicable "voucher_not_applicable" 409 Conflict false "The code is not for this order"
        "The code is for another currency, museum, product or day, the order has a promo code already, or nothing is left \
         that a gift card may pay."
        "Continue without it.";
    PromoCodeExists "promo_code_exists" 409 Conflict false "The promo code exists already"
        "The network has a promo code with these letters and digits. Codes are never deleted."
        "Choose another code, or change the existing one.";
    UnknownGood "unknown_good" 404 ClientError false "No such good"
        "The venue has no item, donation or gift card with this id."
        "Use an id from GET /v1/venues/{venue}/goods.";
    InvalidAmount "invalid_amount" 422 ClientError false "Amount not allowed"
        "The amount of a donation, gift card or payment is missing, out of bounds, or in another currency."
        "Send an `amount` between the good's `min_amount` and `max_amount`, or no more than is due.";
    NotRefundable "not_refundable" 409 Conflict false "The tickets are not refundable"
        "The terms on which the tickets were sold allow no refund, or their last deadline has passed."
        "See `terms` of the booking. Cancel only other lines, or ask the venue.";
    NotChangeable "not_changeable" 409 Conflict false "The tickets cannot be changed"
        "The terms on which the tickets were sold allow no change, or their last deadline has passed."
        "See `terms` of the booking. Keep these tickets, or ask the venue.";
    StaffOnly "staff_only" 409 Conflict false "Only staff can cancel this"
        "A buyer can cancel goods, donations and gift cards only together with all tickets, and not after a payment at a counter. The tickets of a bundle are cancelled at all its museums."
        "Name only lines of tickets in `lines`, those of a bundle at each museum, or ask the venue.";
    NothingOwed "nothing_owed" 409 Conflict false "Nothing is owed"
        "The booking or order has no open amount, perhaps because another counter has just settled it."
        "Pay and take nothing.";
    PriceChanged "price_changed" 409 Conflict false "The price has changed"
        "The booking or order costs more than `max_total`. Nothing is held."
        "Show the present price, `total`, to the buyer, and send the request again with it and a new key.";
    PaymentRefused "payment_refused" 409 Conflict false "No payment"
        "The payment provider refused to create the payment, or the payment has ended."
        "Begin another payment, unless the error has a `reason`: then the provider would refuse that one too.";
    NoPaymentProvider "no_payment_provider" 409 Conflict false "No payment provider"
        "The router that received the request cannot take online payments, or not for all museums of the order."
        "The operator adds a `[[payment_provider]]` to the settings of the routers, or the museums to its `venues`.";
    ProviderUnavailable "provider_unavailable" 503 Error true "The payment provider does not answer"
        "The payment provider failed, did not answer in time, or is busy. The order and its places are safe."
        "Send the request again after `Retry-After`, with the same Idempotency-Key.";
    InvalidWebhook "invalid_webhook" 400 ClientError false "The webhook is not accepted"
        "The signature is missing, wrong or too old, or the content is no event."
        "Copy the secret of this webhook from the provider's dashboard to the router's settings; `detail` says more.";
    NothingToRebook "nothing_to_rebook" 409 Conflict false "These are its places"
        "The booking already has exactly the requested lines."
        "Request other slots, units or quantities.";
    UnknownSubscription "unknown_subscription" 404 ClientError false "No such subscription"
        "No subscription has this id, or it covers venues that the token is not valid for."
        "Use an id from GET /v1/subscriptions.";
    // Refusals by the router.
    InvalidClaim "invalid_claim" 422 ClientError false "The claim proves nothing"
        "The claim's signature is invalid, its issuer is unknown, it has expired, or it is for another venue or unit."
        "Send the claim exactly as it was issued. If it has expired, request a new one from its issuer.";
    UnknownTicket "unknown_ticket" 404 ClientError false "No such ticket"
        "No ticket has this id."
        "GET /v1/bookings/{booking} returns the booking's tickets.";
    TicketVoid "ticket_void" 410 Conflict false "The ticket is void"
        "The ticket was cancelled or exchanged."
        "GET /v1/bookings/{booking} returns the booking's valid tickets.";
    NoTicketKey "no_ticket_key" 409 Conflict false "The venue has no key to sign with"
        "The venue has no signing key, so its tickets have no QR code."
        "Import the network's catalogue again: the import creates the first key of each venue.";
    UnknownDrawer "unknown_drawer" 404 ClientError false "No such drawer"
        "No drawer with this id was ever opened at the venue."
        "Open the drawer with its float (the cash that is in it).";
    UnknownSink "unknown_sink" 404 ClientError false "No such sink"
        "No relay has worked on a sink with this id at the venues of the request."
        "Use an id from GET /v1/sinks. Mail and brokers appear there once a relay with these settings has run.";
    UnknownTemplate "unknown_template" 404 ClientError false "No such mail template"
        "The venue has no template of its own for this kind of mail and language, or there is no such kind or language."
        "GET /v1/venues/{venue}/mail-templates lists the venue's templates.";
    UnknownDocument "unknown_document" 404 ClientError false "No such invoice or credit note"
        "The order, booking or venue has no document with this number."
        "The same path without the number lists the documents.";
    AnswersRequired "answers_required" 409 Conflict false "Names or answers are missing"
        "A product requires names or answers that the booking or order does not have."
        "Send them with `PUT .../answers`, and repeat the request with a new key. Instead of an exchange that needs further \
         answers, make a further booking.";
    AnswersLocked "answers_locked" 409 Conflict false "Names and answers can no longer be changed"
        "The tickets are sold, and a buyer cannot pass them on to other people."
        "Ask the venue: its staff can correct names and answers.";
    RecipientLocked "recipient_locked" 409 Conflict false "The recipient can no longer be changed"
        "The buyer has set the recipient of the invoices three times since the sale, or 20 times before it."
        "Ask the venue: its staff can change it.";
    DocumentIncomplete "document_incomplete" 409 Conflict false "The electronic invoice lacks data"
        "XRechnung requires data of the recipient or the seller that the document does not have."
        "Add the fields that `errors` names to the recipient or to the catalogue's `seller`, and download it again.";
    AccountsMissing "accounts_missing" 409 Conflict false "Account numbers are missing"
        "The format of the journal needs numbers that the catalogue's `seller.accounts` does not have."
        "Add those that `detail` names to the catalogue, or export the format `csv`.";
    // Invalid requests.
    MalformedJson "malformed_json" 400 ClientError false "The body is not JSON"
        "The body cannot be parsed."
        "Correct the body at the line and column in `detail`.";
    MalformedYaml "malformed_yaml" 400 ClientError false "The body is not YAML"
        "The body cannot be parsed."
        "Correct the body at the line and column in `detail`.";
    InvalidBody "invalid_body" 422 ClientError false "The body does not fit"
        "A field of the body is missing, unknown, of the wrong type or out of range."
        "Correct the fields in `errors`. /openapi.json has the schema.";
    InvalidParameter "invalid_parameter" 400 ClientError false "A parameter is wrong"
        "A query parameter or header has an invalid value or occurs twice, or the route has no such parameter."
        "Correct the parameters in `errors`.";
    InvalidCatalogue "invalid_catalogue" 422 ClientError false "The catalogue has problems"
        "The file can be parsed, but its content is invalid or contradictory."
        "Correct everything in `errors` and send the file again. Nothing was changed.";
    IdempotencyKeyRequired "idempotency_key_required" 400 ClientError false "Idempotency-Key is missing"
        "The operation needs an idempotency key, so that a retry cannot take effect twice."
        "Send `Idempotency-Key: <a new UUID>`, and the same key with each retry.";
    IdempotencyKeyInvalid "idempotency_key_invalid" 400 ClientError false "Idempotency-Key cannot be used"
        "The key is empty, too long, has invalid characters, occurs twice, or is so short that it could be guessed."
        "Send 1 to 255 printable ASCII characters, or at least 16 without a token. A random UUID is best.";
    UnsupportedMediaType "unsupported_media_type" 415 ClientError false "Content type not taken"
        "The route does not accept this content type."
        "Use a content type in `detail`.";
    BodyTooLarge "body_too_large" 413 ClientError false "The body is too large"
        "The body is larger than the route accepts."
        "Send a smaller body. `detail` has the limit.";
    Unauthorized "unauthorized" 401 ClientError false "Who are you?"
        "The route needs a token, or the token is unknown or revoked."
        "Send `Authorization: Bearer <token>`, with a token that was issued by POST /v1/admin/tokens or is in the \
         router's configuration.";
    Forbidden "forbidden" 403 ClientError false "Not with this token"
        "The token's role does not allow this, or the token is valid only for another network or other venues."
        "Use a token that allows it.";
    ChannelNeedsToken "channel_needs_token" 403 ClientError false "This channel needs a token"
        "Selling through this channel needs a token."
        "Send `Authorization: Bearer <token>`, or use the channel `web` or `kiosk`.";
    ChannelNotForRole "channel_not_for_role" 403 ClientError false "Not through this channel"
        "The token's role must not sell through this channel."
        "Use a channel that is open to the token's role, or another token.";
    UnknownToken "unknown_token" 404 ClientError false "No such token"
        "No token has this name."
        "GET /v1/admin/tokens lists the tokens.";
    TokenNameTaken "token_name_taken" 409 Conflict false "The name is taken"
        "A token already has, or had, this name. Audit logs refer to tokens by name, so names are never reused."
        "Choose another name.";
    TokenLimit "token_limit" 409 Conflict false "Too many tokens"
        "The network or the cluster has the maximum number of tokens."
        "Revoke a token that is no longer used.";
    UnknownNode "unknown_node" 404 ClientError false "No such node"
        "No node of the cluster has this id."
        "GET /v1/admin/cluster lists the nodes.";
    NodesBehind "nodes_behind" 409 Conflict false "Not before every node can read it"
        "The request needs a newer cluster version. Some nodes do not support that version yet, or the upgrade was not \
         finalized."
        "Upgrade the nodes in `detail`, then run `rotunda cluster version finalize`. Nothing was changed.";
    NotFound "not_found" 404 ClientError false "Nothing is here"
        "No route has this path."
        "/docs lists the routes.";
    MethodNotAllowed "method_not_allowed" 405 ClientError false "Not with this method"
        "The route does not support this HTTP method."
        "Use a method in the `Allow` header.";
    RequestTimeout "request_timeout" 408 ClientError true "The body came too slowly"
        "The request's body did not arrive in time."
        "Send the request again, with the same Idempotency-Key.";
    RateLimited "rate_limited" 429 Quota true "Quota used up"
        "The caller's address or token has used up its quota of requests, the address holds the maximum number of \
         unpaid places, or too many lookups of orders have failed."
        "Wait for the number of seconds in `Retry-After`.";
    VenueRateLimited "venue_rate_limited" 429 Quota true "Too much is asked of this venue"
        "All callers together have used up the venue's quota of requests."
        "Wait for the number of seconds in `Retry-After`. Other venues are not affected.";
    UnsupportedEncoding "unsupported_encoding" 415 ClientError false "The body is compressed"
        "The request has a Content-Encoding. Compressed bodies are refused, because their full size is not known in \
         advance."
        "Send the body uncompressed, without Content-Encoding.";
    // Failures of the router or the cluster.
    Overloaded "overloaded" 503 Shed true "Too much is going on"
        "The router or the venue's shard has more requests than it can answer in time."
        "Nothing was changed. Wait for the number of seconds in `Retry-After`, then retry with the same \
         Idempotency-Key.";
    Unavailable "unavailable" 503 Error true "The cluster cannot take it now"
        "The venue's shard has no reachable leader, or the router has not reached the cluster yet."
        "Nothing was changed. Wait for the number of seconds in `Retry-After`, then retry with the same \
         Idempotency-Key.";
    ContactsUnavailable "contacts_unavailable" 503 Error false "No e-mail addresses now"
        "The router has no valid key to encrypt e-mail addresses, names, answers and webhook secrets with, and never stores them unencrypted."
        "Nothing was changed. An order can be sent without `contact`. The operator finds the reason in the router's log \
         and in `rotunda config check`.";
    ImportInterrupted "import_interrupted" 503 Error true "The import broke off"
        "The cluster stopped responding during an import."
        "Send the file again. Venues that were already imported stay as they are.";
    OutcomeUnknown "outcome_unknown" 504 Error true "No answer in time"
        "The cluster did not respond before the deadline, so the request may have taken effect."
        "Retry with the same Idempotency-Key: the request takes effect at most once.";
    Internal "internal" 500 Error false "A mistake of ours"
        "The router or the cluster failed unexpectedly."
        "Report the `trace_id` to the operator.";
}

impl Code {
    /// The code of a refusal by the booking rules.
    #[must_use]
    pub const fn from_refusal(code: RefusalCode) -> Self {
        match code {
            RefusalCode::SoldOut => Self::SoldOut,
            RefusalCode::PriceChanged => Self::PriceChanged,
            RefusalCode::SlotInPast => Self::SlotInPast,
            RefusalCode::NotOnSale => Self::NotOnSale,
            RefusalCode::WrongChannel => Self::WrongChannel,
            RefusalCode::NoticeTooShort => Self::NoticeTooShort,
            RefusalCode::SlotClosed => Self::SlotClosed,
            RefusalCode::UnknownSlot => Self::UnknownSlot,
            RefusalCode::UnknownProduct => Self::UnknownProduct,
            RefusalCode::UnknownUnit => Self::UnknownUnit,
            RefusalCode::UnknownVenue => Self::UnknownVenue,
            RefusalCode::QuantityOutOfRange => Self::QuantityOutOfRange,
            RefusalCode::NotAccompanied => Self::NotAccompanied,
            RefusalCode::UnknownBooking => Self::UnknownBooking,
            RefusalCode::HoldExpired => Self::HoldExpired,
            RefusalCode::AlreadyConfirmed => Self::AlreadyConfirmed,
            RefusalCode::AlreadyReleased => Self::AlreadyReleased,
            RefusalCode::AlreadyCancelled => Self::AlreadyCancelled,
            RefusalCode::NotConfirmed => Self::NotConfirmed,
            RefusalCode::IdempotencyKeyReused => Self::IdempotencyKeyReused,
            RefusalCode::StalePlan => Self::StalePlan,
            RefusalCode::TooLarge => Self::TooLarge,
            RefusalCode::ExtendLimit => Self::ExtendLimit,
            RefusalCode::CatalogueConflict => Self::CatalogueConflict,
            RefusalCode::CatalogueChanged => Self::CatalogueChanged,
            RefusalCode::UnknownLine => Self::UnknownLine,
            RefusalCode::AlreadyAdmitted => Self::AlreadyAdmitted,
            RefusalCode::ClaimRequired => Self::ClaimRequired,
            RefusalCode::UnknownScan => Self::UnknownScan,
            RefusalCode::DeviceSeqReused => Self::DeviceSeqReused,
            RefusalCode::UnknownKey => Self::UnknownKey,
            RefusalCode::KeyLimit => Self::KeyLimit,
            RefusalCode::DrawerOpen => Self::DrawerOpen,
            RefusalCode::DrawerClosed => Self::DrawerClosed,
            RefusalCode::TooManyScans => Self::TooManyScans,
            RefusalCode::NotRefundable => Self::NotRefundable,
            RefusalCode::NotChangeable => Self::NotChangeable,
            RefusalCode::NothingToRebook => Self::NothingToRebook,
            RefusalCode::PartOfOrder => Self::PartOfOrder,
            RefusalCode::AnswersRequired => Self::AnswersRequired,
            RefusalCode::AnswersLocked => Self::AnswersLocked,
            RefusalCode::PaymentRequired => Self::PaymentRequired,
            RefusalCode::UnknownOrder => Self::UnknownOrder,
            RefusalCode::OrderState => Self::OrderState,
            RefusalCode::UnknownBundle => Self::UnknownBundle,
            RefusalCode::UnknownVoucher => Self::UnknownVoucher,
            RefusalCode::VoucherNotValid => Self::VoucherNotValid,
            RefusalCode::VoucherUsedUp => Self::VoucherUsedUp,
            RefusalCode::VoucherNotApplicable => Self::VoucherNotApplicable,
            RefusalCode::PromoCodeExists => Self::PromoCodeExists,
            RefusalCode::UnknownGood => Self::UnknownGood,
            RefusalCode::InvalidAmount => Self::InvalidAmount,
            RefusalCode::StaffOnly => Self::StaffOnly,
            RefusalCode::NothingOwed => Self::NothingOwed,
            RefusalCode::UnknownSubscription => Self::UnknownSubscription,
        }
    }

    pub(super) fn status_code(self) -> StatusCode {
        StatusCode::from_u16(self.status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusal_codes_have_the_same_spelling_as_in_the_booking_rules() {
        for &refusal in RefusalCode::ALL {
            assert_eq!(Code::from_refusal(refusal).as_str(), refusal.as_str());
        }
    }

    #[test]
    fn only_codes_from_500_count_as_errors() {
        for &code in Code::ALL {
            let ours = code.status() >= 500;
            assert_eq!(
                matches!(code.outcome(), RequestOutcome::Error | RequestOutcome::Shed),
                ours,
                "{}",
                code.as_str()
            );
        }
    }
}
