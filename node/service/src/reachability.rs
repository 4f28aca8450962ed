//! Explains why the cluster does not answer: tries to connect to each node and describes the errors in one log line.
//! Connects only after the cluster has failed to answer. Also checks the addresses of nodes in the settings.

use std::io::ErrorKind;
use std::time::Duration;

use futures::future::join_all;
use http::Uri;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

/// Time limit of a connection attempt.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// Grace period before the first warning, for routers that start together with their cluster.
const STARTUP_GRACE: Duration = Duration::from_secs(5);

/// Interval between two checks for a shard map.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Checks the setting `node`. `secured` says whether connections to nodes use TLS.
///
/// # Errors
/// If there is no address, or one has the wrong scheme. The text says what to write.
pub fn check_nodes(nodes: &[String], secured: bool) -> Result<(), String> {
    if nodes.is_empty() {
        return Err("no node is configured; give at least one --node http://host:port".to_owned());
    }
    let scheme = if secured { "https" } else { "http" };
    let has_other_scheme = |node: &&String| !node.starts_with(&format!("{scheme}://"));
    let Some(bad) = nodes.iter().find(has_other_scheme) else {
        return Ok(());
    };
    Err(match bad.split_once("://") {
        None => format!("--node {bad} has no scheme; write {scheme}://{bad}"),
        Some((_, bare)) if secured => {
            format!("--node {bad}: with [tls], connections to nodes use https; write https://{bare}")
        }
        Some((_, bare)) => format!(
            "--node {bad}: without [tls], connections to nodes use http; write http://{bare}, or configure [tls]"
        ),
    })
}

/// Waits for the first shard map. If it takes longer than five seconds, logs one warning with the `consequence`, and
/// one line when the map has arrived.
pub async fn warn_until_reachable(
    has_map: impl Fn() -> bool,
    nodes: Vec<String>,
    consequence: &str,
    stop: CancellationToken,
) {
    let begun = Instant::now();
    let mut has_warned = false;
    while !has_map() {
        if !has_warned && begun.elapsed() >= STARTUP_GRACE {
            has_warned = true;
            let why = why_unreachable(&nodes).await.unwrap_or_else(|| {
                format!(
                    "at least one of {} nodes accepts connections, but none sends a shard map. Check that the cluster is \
                     running and initialised, and that all certificates are from one authority; the nodes log refused \
                     connections",
                    nodes.len()
                )
            });
            tracing::warn!("no connection to the cluster, so {consequence}: {why}");
        }
        tokio::select! {
            () = sleep(POLL_INTERVAL) => {}
            () = stop.cancelled() => return,
        }
    }
    if has_warned {
        tracing::info!("connected to the cluster after {} s", begun.elapsed().as_secs());
    }
}

/// Describes why none of the nodes can be reached: `none of 3 nodes answers: http://10.0.0.1:7001 connection refused,
/// ...`. `None` if at least one node accepts connections.
pub async fn why_unreachable(nodes: &[String]) -> Option<String> {
    let errors = join_all(nodes.iter().map(|node| connection_error(node))).await;
    let refused: Option<Vec<String>> = nodes
        .iter()
        .zip(errors)
        .map(|(node, refused)| Some(format!("{node} {}", refused?)))
        .collect();
    let refused = refused.filter(|refused| !refused.is_empty())?;
    Some(match &refused[..] {
        [only] => format!("its node does not answer: {only}"),
        all => format!("none of {} nodes answers: {}", all.len(), all.join(", ")),
    })
}

/// The error of a connection attempt; `None` if the node accepts connections.
async fn connection_error(node: &str) -> Option<String> {
    let uri: Uri = node.parse().ok()?;
    let host = uri.host()?.trim_matches(['[', ']']).to_owned();
    let port = uri
        .port_u16()
        .unwrap_or(if uri.scheme_str() == Some("https") { 443 } else { 80 });
    match timeout(CONNECT_TIMEOUT, TcpStream::connect((host, port))).await {
        Ok(Ok(_taken)) => None,
        Ok(Err(error)) => Some(match error.kind() {
            ErrorKind::ConnectionRefused => "connection refused".to_owned(),
            _ => error.to_string(),
        }),
        Err(_) => Some("no answer in time".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    #[tokio::test]
    async fn every_unreachable_node_is_named_with_its_error() {
        let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let free = std::net::TcpListener::bind("127.0.0.1:0")
            .unwrap()
            .local_addr()
            .unwrap();
        let (here, gone) = (
            format!("https://{}", taken.local_addr().unwrap()),
            format!("https://{free}"),
        );
        assert_eq!(why_unreachable(&[gone.clone(), here]).await, None);
        assert_eq!(
            why_unreachable(&[gone.clone(), gone.clone()]).await.unwrap(),
            format!("none of 2 nodes answers: {gone} connection refused, {gone} connection refused")
        );
    }
}
