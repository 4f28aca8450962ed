//! Completes the OpenAPI document with what must be the same for all routes: operation ids for generated clients, the
//! roles that may use each route (from the matrix in [`rotunda_front::access`]), the format of common parameters, the enum of
//! error codes, and links from responses to the operations that accept their ids.
//!
//! `router/tests/contract_files.rs` compares the document with the committed `router/openapi.json`.

use http::Method;
use rotunda_booking::command::Role;
use rotunda_front::access::Rules;
use rotunda_front::problem::Code;
use serde_json::{Map, Value, json};

/// Operation id, method and path of each operation.
const OPERATIONS: &[(&str, Method, &str)] = &[
    ("listVenues", Method::GET, "/v1/venues"),
    ("getVenue", Method::GET, "/v1/venues/{venue}"),
    ("listProducts", Method::GET, "/v1/venues/{venue}/products"),
    ("listGoods", Method::GET, "/v1/venues/{venue}/goods"),
    ("searchProducts", Method::GET, "/v1/products"),
    ("getAvailability", Method::GET, "/v1/venues/{venue}/availability"),
    (
        "streamAvailability",
        Method::GET,
        "/v1/venues/{venue}/availability/stream",
    ),
    ("listDays", Method::GET, "/v1/venues/{venue}/days"),
    ("listBundles", Method::GET, "/v1/bundles"),
    ("listEvents", Method::GET, "/v1/events"),
    ("listAuditLines", Method::GET, "/v1/venues/{venue}/audit"),
    ("createOrder", Method::POST, "/v1/orders"),
    ("getOrder", Method::GET, "/v1/orders/{order}"),
    ("getOrderCalendar", Method::GET, "/v1/orders/{order}/calendar.ics"),
    ("lookUpOrder", Method::POST, "/v1/order-lookups"),
    ("extendOrder", Method::POST, "/v1/orders/{order}/extend"),
    ("createPayment", Method::POST, "/v1/orders/{order}/payments"),
    ("confirmOrder", Method::POST, "/v1/orders/{order}/confirm"),
    ("releaseOrder", Method::POST, "/v1/orders/{order}/release"),
    ("cancelOrder", Method::POST, "/v1/orders/{order}/cancel"),
    ("rebookOrder", Method::POST, "/v1/orders/{order}/rebook"),
    ("setContact", Method::PUT, "/v1/orders/{order}/contact"),
    ("eraseContact", Method::DELETE, "/v1/orders/{order}/contact"),
    ("receivePaymentWebhook", Method::POST, "/v1/payment-webhooks/{provider}"),
    ("listOrdersForAttention", Method::GET, "/v1/admin/orders/attention"),
    (
        "settleRefund",
        Method::POST,
        "/v1/admin/orders/{order}/refunds/{refund}/settle",
    ),
    ("reconcilePayments", Method::POST, "/v1/admin/payments/reconcile"),
    ("rekeyContacts", Method::POST, "/v1/admin/venues/{venue}/contacts/rekey"),
    ("createBooking", Method::POST, "/v1/bookings"),
    ("getBooking", Method::GET, "/v1/bookings/{booking}"),
    ("getBookingCalendar", Method::GET, "/v1/bookings/{booking}/calendar.ics"),
    ("extendBooking", Method::POST, "/v1/bookings/{booking}/extend"),
    ("confirmBooking", Method::POST, "/v1/bookings/{booking}/confirm"),
    ("releaseBooking", Method::POST, "/v1/bookings/{booking}/release"),
    ("cancelBooking", Method::POST, "/v1/bookings/{booking}/cancel"),
    ("rebookBooking", Method::POST, "/v1/bookings/{booking}/rebook"),
    ("getTicket", Method::GET, "/v1/tickets/{ticket}"),
    ("getTicketSvg", Method::GET, "/v1/tickets/{ticket}/qr.svg"),
    ("getTicketPng", Method::GET, "/v1/tickets/{ticket}/qr.png"),
    ("admit", Method::POST, "/v1/admissions"),
    ("admitBatch", Method::POST, "/v1/admissions/batch"),
    ("annulAdmission", Method::POST, "/v1/admissions/annul"),
    ("getGateBundle", Method::GET, "/v1/venues/{venue}/gate-bundle"),
    ("getOccupancy", Method::GET, "/v1/venues/{venue}/occupancy"),
    ("listTicketKeys", Method::GET, "/v1/venues/{venue}/ticket-keys"),
    ("listLedgerLines", Method::GET, "/v1/venues/{venue}/ledger"),
    ("listOrderDocuments", Method::GET, "/v1/orders/{order}/documents"),
    ("getOrderDocument", Method::GET, "/v1/orders/{order}/documents/{number}"),
    ("listBookingDocuments", Method::GET, "/v1/bookings/{booking}/documents"),
    (
        "getBookingDocument",
        Method::GET,
        "/v1/bookings/{booking}/documents/{number}",
    ),
    ("listVenueDocuments", Method::GET, "/v1/venues/{venue}/documents"),
    ("getVenueDocument", Method::GET, "/v1/venues/{venue}/documents/{number}"),
    ("getJournal", Method::GET, "/v1/venues/{venue}/journal"),
    ("getTillExport", Method::GET, "/v1/venues/{venue}/till-export"),
    ("getBookingAnswers", Method::GET, "/v1/bookings/{booking}/answers"),
    ("setBookingAnswers", Method::PUT, "/v1/bookings/{booking}/answers"),
    ("eraseBookingAnswers", Method::DELETE, "/v1/bookings/{booking}/answers"),
    ("getOrderAnswers", Method::GET, "/v1/orders/{order}/answers"),
    ("setOrderAnswers", Method::PUT, "/v1/orders/{order}/answers"),
    ("eraseOrderAnswers", Method::DELETE, "/v1/orders/{order}/answers"),
    ("listVisitors", Method::GET, "/v1/venues/{venue}/visitors"),
    ("getOrderRecipient", Method::GET, "/v1/orders/{order}/recipient"),
    ("setOrderRecipient", Method::PUT, "/v1/orders/{order}/recipient"),
    ("eraseOrderRecipient", Method::DELETE, "/v1/orders/{order}/recipient"),
    ("getBookingRecipient", Method::GET, "/v1/bookings/{booking}/recipient"),
    ("setBookingRecipient", Method::PUT, "/v1/bookings/{booking}/recipient"),
    (
        "eraseBookingRecipient",
        Method::DELETE,
        "/v1/bookings/{booking}/recipient",
    ),
    ("getFootfall", Method::GET, "/v1/venues/{venue}/reports/footfall"),
    ("getRevenue", Method::GET, "/v1/venues/{venue}/reports/revenue"),
    ("getChannels", Method::GET, "/v1/venues/{venue}/reports/channels"),
    ("getPayments", Method::GET, "/v1/venues/{venue}/reports/payments"),
    ("getPassEntries", Method::GET, "/v1/venues/{venue}/reports/passes"),
    ("getNoShows", Method::GET, "/v1/venues/{venue}/reports/no-shows"),
    ("getDrawer", Method::GET, "/v1/venues/{venue}/drawers/{drawer}"),
    ("openDrawer", Method::POST, "/v1/venues/{venue}/drawers/{drawer}/open"),
    ("closeDrawer", Method::POST, "/v1/venues/{venue}/drawers/{drawer}/close"),
    ("putCashIn", Method::POST, "/v1/venues/{venue}/drawers/{drawer}/put-in"),
    (
        "takeCashOut",
        Method::POST,
        "/v1/venues/{venue}/drawers/{drawer}/take-out",
    ),
    ("listOwed", Method::GET, "/v1/venues/{venue}/owed"),
    ("settleOwed", Method::POST, "/v1/venues/{venue}/owed/{booking}/settle"),
    ("createTicketKey", Method::POST, "/v1/admin/venues/{venue}/ticket-keys"),
    (
        "retireTicketKey",
        Method::POST,
        "/v1/admin/venues/{venue}/ticket-keys/{key}/retire",
    ),
    ("lookUpGiftCard", Method::POST, "/v1/gift-card-lookups"),
    ("payWithGiftCard", Method::POST, "/v1/orders/{order}/gift-cards"),
    ("enterPromoCode", Method::POST, "/v1/orders/{order}/promo-code"),
    ("removePromoCode", Method::DELETE, "/v1/orders/{order}/promo-code"),
    (
        "removeGiftCard",
        Method::DELETE,
        "/v1/orders/{order}/gift-cards/{last4}",
    ),
    ("listGiftCards", Method::GET, "/v1/admin/venues/{venue}/gift-cards"),
    ("issueGiftCard", Method::POST, "/v1/admin/venues/{venue}/gift-cards"),
    ("getGiftCard", Method::GET, "/v1/admin/venues/{venue}/gift-cards/{card}"),
    (
        "changeGiftCard",
        Method::PATCH,
        "/v1/admin/venues/{venue}/gift-cards/{card}",
    ),
    ("listPromoCodes", Method::GET, "/v1/admin/promo-codes"),
    ("createPromoCode", Method::POST, "/v1/admin/promo-codes"),
    ("getPromoCode", Method::GET, "/v1/admin/promo-codes/{code}"),
    ("changePromoCode", Method::PATCH, "/v1/admin/promo-codes/{code}"),
    ("createSubscription", Method::POST, "/v1/subscriptions"),
    ("listSubscriptions", Method::GET, "/v1/subscriptions"),
    ("getSubscription", Method::GET, "/v1/subscriptions/{subscription}"),
    ("changeSubscription", Method::PATCH, "/v1/subscriptions/{subscription}"),
    ("deleteSubscription", Method::DELETE, "/v1/subscriptions/{subscription}"),
    (
        "rotateSubscriptionSecret",
        Method::POST,
        "/v1/subscriptions/{subscription}/secret",
    ),
    (
        "replaySubscription",
        Method::POST,
        "/v1/subscriptions/{subscription}/replay",
    ),
    (
        "listSubscriptionAttempts",
        Method::GET,
        "/v1/subscriptions/{subscription}/attempts",
    ),
    ("listSinks", Method::GET, "/v1/sinks"),
    ("forgetSink", Method::DELETE, "/v1/sinks/{sink}"),
    ("replaySink", Method::POST, "/v1/sinks/{sink}/replay"),
    ("listSinkAttempts", Method::GET, "/v1/sinks/{sink}/attempts"),
    ("listMailTemplates", Method::GET, "/v1/venues/{venue}/mail-templates"),
    (
        "getMailTemplate",
        Method::GET,
        "/v1/venues/{venue}/mail-templates/{kind}/{language}",
    ),
    (
        "setMailTemplate",
        Method::PUT,
        "/v1/venues/{venue}/mail-templates/{kind}/{language}",
    ),
    (
        "deleteMailTemplate",
        Method::DELETE,
        "/v1/venues/{venue}/mail-templates/{kind}/{language}",
    ),
    ("previewMail", Method::POST, "/v1/venues/{venue}/mail-preview"),
    ("getLimits", Method::GET, "/v1/admin/limits"),
    ("setLimits", Method::PUT, "/v1/admin/limits"),
    ("resetLimits", Method::DELETE, "/v1/admin/limits"),
    ("importNetwork", Method::PUT, "/v1/admin/network"),
    ("exportNetwork", Method::GET, "/v1/admin/network"),
    ("getCatalogue", Method::GET, "/v1/admin/venues/{venue}/catalogue"),
    ("editCatalogue", Method::PATCH, "/v1/admin/venues/{venue}/catalogue"),
    (
        "setProduct",
        Method::PUT,
        "/v1/admin/venues/{venue}/catalogue/products/{product}",
    ),
    (
        "editProduct",
        Method::PATCH,
        "/v1/admin/venues/{venue}/catalogue/products/{product}",
    ),
    (
        "deleteProduct",
        Method::DELETE,
        "/v1/admin/venues/{venue}/catalogue/products/{product}",
    ),
    (
        "setUnit",
        Method::PUT,
        "/v1/admin/venues/{venue}/catalogue/products/{product}/units/{unit}",
    ),
    (
        "editUnit",
        Method::PATCH,
        "/v1/admin/venues/{venue}/catalogue/products/{product}/units/{unit}",
    ),
    (
        "deleteUnit",
        Method::DELETE,
        "/v1/admin/venues/{venue}/catalogue/products/{product}/units/{unit}",
    ),
    (
        "setGood",
        Method::PUT,
        "/v1/admin/venues/{venue}/catalogue/goods/{good}",
    ),
    (
        "editGood",
        Method::PATCH,
        "/v1/admin/venues/{venue}/catalogue/goods/{good}",
    ),
    (
        "deleteGood",
        Method::DELETE,
        "/v1/admin/venues/{venue}/catalogue/goods/{good}",
    ),
    (
        "closeDay",
        Method::PUT,
        "/v1/admin/venues/{venue}/catalogue/closed-days/{day}",
    ),
    (
        "reopenDay",
        Method::DELETE,
        "/v1/admin/venues/{venue}/catalogue/closed-days/{day}",
    ),
    ("getSalesByDay", Method::GET, "/v1/venues/{venue}/reports/sales"),
    (
        "getSalesByHour",
        Method::GET,
        "/v1/venues/{venue}/reports/sales-by-hour",
    ),
    ("getToday", Method::GET, "/v1/venues/{venue}/today"),
    ("streamToday", Method::GET, "/v1/venues/{venue}/today/stream"),
    ("getCalendar", Method::GET, "/v1/venues/{venue}/calendar"),
    ("listSlots", Method::GET, "/v1/venues/{venue}/slots"),
    ("listDrawers", Method::GET, "/v1/venues/{venue}/drawers"),
    ("listStaff", Method::GET, "/v1/admin/venues/{venue}/staff"),
    ("createStaff", Method::POST, "/v1/admin/venues/{venue}/staff"),
    ("revokeStaff", Method::DELETE, "/v1/admin/venues/{venue}/staff/{name}"),
    ("getCluster", Method::GET, "/v1/admin/cluster"),
    ("finalizeVersion", Method::POST, "/v1/admin/cluster/version"),
    ("drainNode", Method::POST, "/v1/admin/nodes/{node}/drain"),
    ("resumeNode", Method::DELETE, "/v1/admin/nodes/{node}/drain"),
    ("changeSlot", Method::PUT, "/v1/admin/venues/{venue}/slots/{slot}"),
    ("listVenueBookings", Method::GET, "/v1/venues/{venue}/bookings"),
    ("cancelVisits", Method::POST, "/v1/admin/venues/{venue}/cancellations"),
    ("createToken", Method::POST, "/v1/admin/tokens"),
    ("listTokens", Method::GET, "/v1/admin/tokens"),
    ("revokeToken", Method::DELETE, "/v1/admin/tokens/{name}"),
    (
        "createSignInLink",
        Method::POST,
        "/v1/admin/venues/{venue}/sign-in-links",
    ),
    ("createSession", Method::POST, "/v1/session"),
    ("getSession", Method::GET, "/v1/session"),
    ("deleteSession", Method::DELETE, "/v1/session"),
    ("listProblems", Method::GET, "/problems"),
    ("getProblem", Method::GET, "/problems/{code}"),
];

/// An operation, the status of one of its responses, the operations that accept an id from that response, and where the
/// response or request has the id.
type Link = (
    &'static str,
    &'static str,
    &'static [&'static str],
    &'static [(&'static str, &'static str)],
);

/// Links from responses to the operations that follow.
const LINKS: &[Link] = &[
    (
        "createOrder",
        "201",
        &[
            "getOrder",
            "extendOrder",
            "setContact",
            "createPayment",
            "confirmOrder",
            "releaseOrder",
        ],
        &[("order", "$response.body#/id")],
    ),
    (
        "confirmOrder",
        "200",
        &["getOrder", "cancelOrder", "rebookOrder", "eraseContact"],
        &[("order", "$response.body#/id")],
    ),
    (
        "confirmOrder",
        "200",
        &["getTicket", "getTicketSvg", "getTicketPng"],
        &[("ticket", "$response.body#/tickets/0/id")],
    ),
    (
        "createBooking",
        "201",
        &[
            "getBooking",
            "extendBooking",
            "confirmBooking",
            "releaseBooking",
            "cancelBooking",
            "rebookBooking",
        ],
        &[("booking", "$response.body#/id")],
    ),
    (
        "confirmBooking",
        "200",
        &["getBooking", "cancelBooking", "rebookBooking"],
        &[("booking", "$response.body#/id")],
    ),
    (
        "confirmBooking",
        "200",
        &["getTicket", "getTicketSvg", "getTicketPng"],
        &[("ticket", "$response.body#/tickets/0/id")],
    ),
    (
        "rebookBooking",
        "200",
        &["getBooking", "cancelBooking"],
        &[("booking", "$response.body#/id")],
    ),
    (
        "openDrawer",
        "200",
        &["getDrawer", "closeDrawer"],
        &[("venue", "$request.path.venue"), ("drawer", "$request.path.drawer")],
    ),
    (
        "createSubscription",
        "201",
        &[
            "getSubscription",
            "changeSubscription",
            "rotateSubscriptionSecret",
            "replaySubscription",
            "listSubscriptionAttempts",
            "deleteSubscription",
        ],
        &[("subscription", "$response.body#/id")],
    ),
    (
        "createToken",
        "201",
        &["revokeToken"],
        &[("name", "$response.body#/name")],
    ),
];

/// An idempotency key as `idempotency` parses it: plain, or in quotes, with a backslash before quotes and backslashes.
const IDEMPOTENCY_KEY_PATTERN: &str = r#"^("([ !#-\[\]-~]|\\["\\]){1,255}"|[!#-~]([ -~]{0,253}[!-~])?)$"#;

/// Corrects the format of unsigned integers and adds their maximum. utoipa gives them the formats of signed ones, whose
/// maximum is half as high.
fn mark_unsigned(schema: &mut Value) {
    match schema {
        Value::Object(members) => {
            let unsigned = members.get("minimum").is_some_and(|minimum| minimum.as_u64().is_some());
            let (format, maximum) = match members.get("format").and_then(Value::as_str) {
                Some("int64") if unsigned => ("uint64", u64::MAX),
                Some("int32") if unsigned => ("uint32", u64::from(u32::MAX)),
                _ => ("", 0),
            };
            if maximum > 0 {
                members.insert("format".to_owned(), format.into());
                members.entry("maximum").or_insert(maximum.into());
            }
            members.values_mut().for_each(mark_unsigned);
        }
        Value::Array(values) => values.iter_mut().for_each(mark_unsigned),
        _ => {}
    }
}

/// Completes the document and renders it as JSON.
pub(super) fn render(document: &utoipa::openapi::OpenApi, rules: &Rules) -> serde_json::Result<String> {
    let mut document = serde_json::to_value(document)?;
    mark_unsigned(&mut document);
    document["info"]["version"] = env!("CARGO_PKG_VERSION").into();
    if let Some(paths) = document["paths"].as_object_mut() {
        for (path, item) in paths {
            for (method, operation) in item.as_object_mut().into_iter().flatten() {
                let Ok(method) = Method::from_bytes(method.to_ascii_uppercase().as_bytes()) else {
                    continue;
                };
                complete_operation(operation, &method, path, rules);
            }
        }
    }
    let codes: Vec<&str> = Code::ALL.iter().map(|code| code.as_str()).collect();
    let schemas = &mut document["components"]["schemas"];
    schemas["Problem"]["properties"]["code"]["enum"] = codes.into();
    schemas["CancelOrder"]["properties"]["lines"]["items"]["maximum"] = u16::MAX.into();
    document["webhooks"] = json!({ "event": { "post": webhook_operation() } });
    serde_json::to_string_pretty(&document)
}

/// The request that a relay sends to the URL of a subscription.
fn webhook_operation() -> Value {
    let headers = [
        ("webhook-id", "Id of the event; the same in each attempt"),
        ("webhook-timestamp", "Time of this attempt, in seconds since 1970"),
        (
            "webhook-signature",
            "`v1,` and the HMAC-SHA256 of `id.timestamp.body` in base64. During a rotation there are two, separated by a space",
        ),
    ];
    let headers = headers.map(|(name, description)| {
        json!({ "name": name, "in": "header", "required": true, "description": description, "schema": { "type": "string" } })
    });
    json!({
        "operationId": "receiveEvent",
        "tags": ["webhooks"],
        "summary": "An event of a subscription, signed as Standard Webhooks specifies.",
        "parameters": headers,
        "requestBody": {
            "required": true,
            "content": { "application/json": { "schema": { "$ref": "#/components/schemas/Webhook" } } },
        },
        "responses": {
            "2XX": { "description": "The event is delivered" },
            "410": { "description": "The subscription is disabled" },
            "default": { "description": "The event is sent again later" },
        },
    })
}

fn complete_operation(operation: &mut Value, method: &Method, path: &str, rules: &Rules) {
    if let Some(rule) = rules.of(method, path) {
        let roles: Vec<&str> = Role::ALL
            .iter()
            .filter(|role| rule.may(**role))
            .map(|role| role.as_str())
            .collect();
        operation["x-roles"] = roles.into();
        let token = json!({ "token": [] });
        operation["security"] = if rule.may(Role::Visitor) {
            json!([{}, token])
        } else {
            json!([token])
        };
    }
    let parameters = operation.get_mut("parameters").and_then(Value::as_array_mut);
    for parameter in parameters.into_iter().flatten() {
        // utoipa derives optional parameters as nullable, but a header or query parameter cannot be null.
        if let Some(Value::Array(types)) = parameter.pointer_mut("/schema/type") {
            types.retain(|name| name != "null");
        }
        let form = match parameter["name"].as_str() {
            Some("Idempotency-Key") => json!({ "pattern": IDEMPOTENCY_KEY_PATTERN }),
            Some("Rotunda-Commit") => {
                json!({ "pattern": r"^(\d{1,18}:\d{1,18}( *, *\d{1,18}:\d{1,18})*)?$", "example": "7:48213" })
            }
            Some("units") => json!({ "pattern": r"^[^:,]+:\d{1,9}(,[^:,]+:\d{1,9})*$", "example": "adult:2,child:1" }),
            Some("from" | "to" | "open_on") => {
                json!({ "format": "date", "pattern": r"^\d{4}-\d{2}-\d{2}$", "example": "2027-01-15" })
            }
            _ => continue,
        };
        if let (Some(schema), Value::Object(form)) = (parameter["schema"].as_object_mut(), form) {
            schema.extend(form);
        }
    }
    let Some((name, ..)) = OPERATIONS.iter().find(|known| known.1 == method && known.2 == path) else {
        return;
    };
    operation["operationId"] = (*name).into();
    for (_, status, targets, parameters) in LINKS.iter().filter(|link| link.0 == *name) {
        let response = operation.pointer_mut(&format!("/responses/{status}"));
        let Some(response) = response.and_then(Value::as_object_mut) else {
            continue;
        };
        let links = response.entry("links").or_insert_with(|| Map::new().into());
        let parameters: Map<String, Value> = parameters
            .iter()
            .map(|(name, place)| ((*name).to_owned(), (*place).into()))
            .collect();
        for target in *targets {
            links[*target] = json!({ "operationId": target, "parameters": parameters });
        }
    }
}
