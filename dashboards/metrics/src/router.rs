//! Metrics of a router. The label `route` is the template of a route, never a path, and `venue` is an id from the
//! catalogue. So callers cannot create new series.
//!
//! *Change streams* bring the availability of venues from nodes to a router, and *event streams* from a router to its
//! callers. A *probe* tests whether a shard can be booked: it books and releases a place of the shard's reserve, which
//! exists only for that.

use crate::metrics;

metrics! {
    /// All metrics of this module.
    METRICS:

    HTTP_REQUESTS = Counter Count "rotunda_http_requests_total" ["route" "method" "outcome"]
        "Requests answered, by route, method and outcome.";
    HTTP_REQUEST_SECONDS = Histogram Seconds "rotunda_http_request_seconds" ["route" "method"]
        "Time from receiving a request's headers to sending its response, by route and method.";
    INFLIGHT_REQUESTS = Gauge Count "rotunda_router_inflight_requests" []
        "Requests in progress or waiting.";
    CONCURRENCY_LIMIT = Gauge Count "rotunda_router_concurrency_limit" []
        "Maximum number of requests in progress or waiting.";
    SHED = Counter Count "rotunda_router_shed_total" ["reason"]
        "Requests rejected because of overload, by reason.";
    RATE_LIMITED = Counter Count "rotunda_router_rate_limited_total" ["quota" "role" "routes"]
        "Requests rejected because a quota was exceeded, by its owner (caller or venue), the caller's role and the class of routes.";
    TICKETS_ISSUED = Counter Count "rotunda_tickets_issued_total" ["venue" "channel"]
        "Tickets issued by confirmed bookings, by venue and channel.";
    MEMORY_BYTES = Gauge Bytes "rotunda_router_memory_bytes" ["part"]
        "Memory used of the router's budget, by part: calendars, days, catalogues, answers, requests.";
    MEMORY_LIMIT_BYTES = Gauge Bytes "rotunda_router_memory_limit_bytes" ["part"]
        "Memory limit of each part of the router's budget.";
    WATCHED_VENUES = Gauge Count "rotunda_router_watched_venues" []
        "Venues whose change streams this router follows.";
    CHANGES_AGE_SECONDS = Gauge Seconds "rotunda_router_changes_age_seconds" []
        "Age of the oldest copy of a watched venue: how far its change stream lags behind the cluster.";
    AVAILABILITY_ANSWERS = Counter Count "rotunda_router_availability_total" ["source"]
        "Answers about availability, by source: from a change stream, or from a query to the cluster.";
    EVENT_STREAMS = Gauge Count "rotunda_router_event_streams" []
        "Open event streams of availability.";
    PROBE_SUCCESS = Gauge Count "rotunda_probe_success" ["shard"]
        "1 if this router's last probe of the shard booked and released a place of its reserve, else 0.";
    PROBE_SECONDS = Histogram Seconds "rotunda_probe_duration_seconds" ["shard"]
        "Duration of a probe of a shard, including its booking and its release.";
    PROBE_ATTEMPTS = Counter Count "rotunda_probe_attempts_total" ["shard" "outcome"]
        "Probes of a shard, by outcome: ok, or why not.";
    PROBE_LAST_SUCCESS = Gauge Seconds "rotunda_probe_last_success_timestamp_seconds" ["shard"]
        "When this router's last successful probe of the shard ended, in seconds since 1970.";
    ORDER_TASKS_DUE = Gauge Count "rotunda_order_tasks_due" []
        "Orders and legs of orders for which something was due when this router last looked.";
    ORDER_STUCK = Gauge Seconds "rotunda_order_stuck_seconds" []
        "How long the oldest order that is stuck has made no progress, after several attempts; 0 if there is none.";
    PAYMENT_CALLS = Counter Count "rotunda_payment_calls_total" ["provider" "call" "outcome"]
        "Calls to payment providers, by outcome: ok, unavailable, failed, refused, wrong_setting, or unpayable for an amount that is too small or no multiple of the currency's step.";
    PAYMENT_CALL_SECONDS = Histogram Seconds "rotunda_payment_call_duration_seconds" ["provider" "call"]
        "Duration of a call to a payment provider, including its wait for the rate limit.";
    EVENT_STREAMS_DROPPED = Counter Count "rotunda_router_event_streams_dropped_total" ["reason"]
        "Event streams that this router closed or refused, by reason.";
}
