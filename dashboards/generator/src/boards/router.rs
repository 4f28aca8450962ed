//! The dashboard of the HTTP API: requests, their latency, rejected requests, and the routers' calls to nodes.

use rotunda_metrics::{client, router};

use crate::board::{Board, Panel};
use crate::expression::{max, metric, sum};

pub(super) fn board() -> Board {
    let frames = format!(
        "{} / {}",
        sum(&["instance"], &metric(&client::CLIENT_FRAME_COMMANDS).rate()),
        sum(&["instance"], &metric(&client::CLIENT_FRAMES).rate())
    );
    Board::new("router", "Rotunda: router", "The HTTP API, by route and by router.")
        .row(
            "Requests",
            [
                Panel::stacked(
                    "Requests by outcome",
                    "reqps",
                    "`error` is an error of ours, `shed` is overload. `sold_out`, `conflict`, `client_error` and `quota` are regular answers.",
                )
                .show(sum(&["outcome"], &metric(&router::HTTP_REQUESTS).rate()), "{{outcome}}"),
                Panel::lines("Requests by route", "reqps", "All outcomes.")
                    .show(sum(&["route", "method"], &metric(&router::HTTP_REQUESTS).rate()), "{{method}} {{route}}"),
                Panel::stacked("Requests by router", "reqps", "Shows whether the load balancer in front of the routers distributes requests evenly.")
                    .show(sum(&["instance"], &metric(&router::HTTP_REQUESTS).rate()), "{{instance}}"),
                Panel::lines("Latency", "s", "Time from receiving a request's headers to sending its response, over all routes.")
                    .show(metric(&router::HTTP_REQUEST_SECONDS).quantile(0.5, &[]), "p50")
                    .show(metric(&router::HTTP_REQUEST_SECONDS).quantile(0.99, &[]), "p99")
                    .show(metric(&router::HTTP_REQUEST_SECONDS).quantile(0.999, &[]), "p99.9"),
                Panel::lines(
                    "Latency by route, p99",
                    "s",
                    "99th percentile of each route. Imports wait until all their slots exist, so they are always slow.",
                )
                .show(metric(&router::HTTP_REQUEST_SECONDS).quantile(0.99, &["route", "method"]), "{{method}} {{route}}"),
                Panel::lines("Latency by router, p99", "s", "If one router is slower than the others, its machine or network has a problem.")
                    .show(metric(&router::HTTP_REQUEST_SECONDS).quantile(0.99, &["instance"]), "{{instance}}"),
            ],
        )
        .row(
            "Limits",
            [
                Panel::lines("In flight", "short", "Requests in progress or waiting, and their limit.")
                    .show(max(&["instance"], &metric(&router::INFLIGHT_REQUESTS).value()), "{{instance}}")
                    .show(max(&["instance"], &metric(&router::CONCURRENCY_LIMIT).value()), "limit of {{instance}}"),
                Panel::stacked(
                    "Shed",
                    "reqps",
                    "Requests rejected with 503 because of overload. `in_flight`, `connections`, `memory`: a limit of the router. `cluster`: a shard's queue, or a node's memory for pending commands.",
                )
                .show(sum(&["reason"], &metric(&router::SHED).rate()), "{{reason}}"),
                Panel::lines(
                    "Memory, used share",
                    "percentunit",
                    "Used share of each part of `--memory`. `calendars` full: the nodes are queried for every request about further museums. `answers` full: callers read slowly or request years at once, and long answers are refused.",
                )
                .show(
                    format!(
                        "{} / {}",
                        max(&["instance", "part"], &metric(&router::MEMORY_BYTES).value()),
                        max(&["instance", "part"], &metric(&router::MEMORY_LIMIT_BYTES).value())
                    ),
                    "{{part}} of {{instance}}",
                ),
                Panel::stacked(
                    "Quotas used up",
                    "reqps",
                    "Requests rejected with 429, by owner of the quota, the caller's role and the class of routes. Each router counts separately.",
                )
                .show(sum(&["quota", "role", "routes"], &metric(&router::RATE_LIMITED).rate()), "{{quota}}, {{role}}, {{routes}}"),
            ],
        )
        .row(
            "Payments",
            [
                Panel::stacked(
                    "Calls to payment providers",
                    "ops",
                    "`capture`, `ok` is the rate of card payments. `unavailable`: no answer, or a rate limit; such calls are repeated. `wrong_setting`: the provider refuses the router's key.",
                )
                .show(sum(&["provider", "call", "outcome"], &metric(&router::PAYMENT_CALLS).rate()), "{{provider}}: {{call}}, {{outcome}}"),
                Panel::lines("Latency of payment providers, p99", "s", "Includes the wait for the rate limits in the router's settings.")
                    .show(metric(&router::PAYMENT_CALL_SECONDS).quantile(0.99, &["provider", "call"]), "{{provider}}: {{call}}"),
                Panel::lines("Orders with a step that is due", "short", "Orders that no request has finished. Routers continue them in the background.")
                    .show(max(&["instance"], &metric(&router::ORDER_TASKS_DUE).value()), "{{instance}}"),
                Panel::lines("Oldest order that is stuck", "s", "Time without progress after several attempts. `rotunda payments list` names the orders.")
                    .show(max(&["instance"], &metric(&router::ORDER_STUCK).value()), "{{instance}}"),
            ],
        )
        .row(
            "Calls to nodes",
            [
                Panel::stacked(
                    "Attempts to call nodes, by result",
                    "ops",
                    "Each request may take several attempts; retries are safe. Many of them mean that leadership is changing or a node is slow.",
                )
                .show(sum(&["reason"], &metric(&client::CLIENT_ATTEMPTS).rate()), "{{reason}}"),
                Panel::lines("Commands in flight", "short", "Commands sent to nodes and not answered yet.")
                    .show(sum(&["instance"], &metric(&client::CLIENT_IN_FLIGHT_COMMANDS).value()), "{{instance}}"),
                Panel::lines(
                    "Commands in a frame",
                    "short",
                    "Mean over the interval. Commands in the same frame share the cost of sending it.",
                )
                .show(frames, "{{instance}}"),
                Panel::lines(
                    "Command streams opened",
                    "ops",
                    "A router opens a new stream to a node when the previous one broke. If that happens all the time, a node keeps restarting or the network drops connections.",
                )
                .show(sum(&["instance"], &metric(&client::CLIENT_STREAMS_OPENED).rate()), "{{instance}}"),
                Panel::lines(
                    "Version of the shard map",
                    "short",
                    "Version of the shard map that each router uses. A router that stays behind receives no updates from its node.",
                )
                .show(max(&["instance"], &metric(&client::CLIENT_MAP_VERSION).value()), "{{instance}}"),
            ],
        )
}
