//! Limits the number of connections, in total and per client address.
//!
//! The accept loop acquires a [`ConnectionPermit`] for each connection and drops it with the connection. Without the
//! limit per address, one client could use up all connections. Connections of trusted proxies carry the requests of
//! many clients, so they count only towards the total. Connections of load balancers that speak the PROXY protocol also
//! count only towards the total, until their header has named the client. An IPv6 /64 counts as one address. The table
//! has at most as many entries as there are connections.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::auth::Cidr;
use crate::limits::rate_limit::network_of;

/// The settings that limit the connections of the public listeners.
#[derive(Debug)]
pub struct ConnectionSettings {
    /// Maximum number of open connections.
    pub max_connections: usize,
    /// The same for each client address.
    pub max_connections_per_address: usize,
    /// The same for this machine.
    pub max_connections_loopback: usize,
    /// Proxies whose `X-Forwarded-For` header is trusted.
    pub trusted_proxy: Vec<Cidr>,
    /// Load balancers whose connections begin with a PROXY protocol header.
    pub proxy_protocol: Vec<Cidr>,
}

/// The limits of one or more listeners, and the connections that count towards them.
#[derive(Debug)]
pub(crate) struct ConnectionLimit {
    total: usize,
    per_address: usize,
    loopback: usize,
    /// Proxies and load balancers, whose connections count only towards the total.
    trusted: Vec<Cidr>,
    open: Mutex<OpenConnections>,
}

#[derive(Debug, Default)]
struct OpenConnections {
    total: usize,
    by_address: HashMap<IpAddr, usize>,
}

impl ConnectionLimit {
    /// The limits of the public listeners.
    pub(crate) fn for_visitors(settings: &ConnectionSettings) -> Arc<Self> {
        Arc::new(Self {
            total: settings.max_connections,
            per_address: settings.max_connections_per_address,
            loopback: settings.max_connections_loopback,
            trusted: [&settings.trusted_proxy[..], &settings.proxy_protocol].concat(),
            open: Mutex::default(),
        })
    }

    /// A limit on the total only.
    pub(crate) fn total_only(total: usize) -> Arc<Self> {
        Arc::new(Self {
            total,
            per_address: total,
            loopback: total,
            trusted: Vec::new(),
            open: Mutex::default(),
        })
    }

    /// A permit for a connection from `peer`; `None` if a limit is reached.
    pub(crate) fn acquire(self: &Arc<Self>, peer: IpAddr) -> Option<ConnectionPermit> {
        let mut open = self.open.lock();
        if open.total >= self.total {
            return None;
        }
        let counted = self.count(&mut open, peer)?;
        open.total += 1;
        drop(open);
        Some(ConnectionPermit {
            limit: self.clone(),
            counted,
        })
    }

    /// Counts a connection towards its address. Returns the address that it counts towards: `Some(None)` if only the
    /// total applies, `None` if the address has reached its limit.
    fn count(&self, open: &mut OpenConnections, peer: IpAddr) -> Option<Option<IpAddr>> {
        // A dual-stack socket reports IPv4 peers as IPv6 addresses.
        let peer = peer.to_canonical();
        if self.trusted.iter().any(|range| range.contains(peer)) {
            return Some(None);
        }
        let most = if peer.is_loopback() {
            self.loopback
        } else {
            self.per_address
        };
        let address = network_of(peer);
        let of_address = open.by_address.get(&address).copied().unwrap_or_default();
        if of_address >= most {
            return None;
        }
        open.by_address.insert(address, of_address + 1);
        Some(Some(address))
    }

    /// Whether more than half of all connections are in use. Idle ones are then closed earlier.
    pub(crate) fn is_scarce(&self) -> bool {
        self.open.lock().total > self.total / 2
    }
}

/// Counts as an open connection until it is dropped.
#[derive(Debug)]
pub(crate) struct ConnectionPermit {
    limit: Arc<ConnectionLimit>,
    /// The address that the connection counts towards; `None` if only the total applies.
    counted: Option<IpAddr>,
}

impl ConnectionPermit {
    /// Counts the connection towards `address` from now on. Returns false and changes nothing if that address has
    /// reached its limit.
    pub(crate) fn reassign_to(&mut self, address: IpAddr) -> bool {
        let mut open = self.limit.open.lock();
        let Some(counted) = self.limit.count(&mut open, address) else {
            return false;
        };
        if let Some(before) = std::mem::replace(&mut self.counted, counted) {
            open.remove(before);
        }
        true
    }

    /// Whether this is a proxy's connection, which carries the requests of many clients.
    pub(crate) fn is_of_proxy(&self) -> bool {
        self.counted.is_none()
    }
}

impl OpenConnections {
    fn remove(&mut self, address: IpAddr) {
        if let Some(count) = self.by_address.get_mut(&address) {
            *count -= 1;
            if *count == 0 {
                self.by_address.remove(&address);
            }
        }
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        let mut open = self.limit.open.lock();
        open.total -= 1;
        if let Some(address) = self.counted {
            open.remove(address);
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    fn connection_limit() -> Arc<ConnectionLimit> {
        ConnectionLimit::for_visitors(&ConnectionSettings {
            max_connections: 6,
            max_connections_per_address: 2,
            trusted_proxy: vec!["10.0.0.0/8".parse().unwrap()],
            proxy_protocol: vec!["192.0.2.0/24".parse().unwrap()],
            max_connections_loopback: crate::limits::MAX_COUNT,
        })
    }

    fn take(limit: &Arc<ConnectionLimit>, peer: &str) -> Option<ConnectionPermit> {
        limit.acquire(peer.parse().unwrap())
    }

    #[test]
    fn one_address_cannot_use_up_all_connections() {
        let limit = connection_limit();
        let mut first = vec![
            take(&limit, "203.0.113.1").unwrap(),
            take(&limit, "203.0.113.1").unwrap(),
        ];
        assert!(take(&limit, "203.0.113.1").is_none());
        assert!(take(&limit, "::ffff:203.0.113.1").is_none());
        let other = take(&limit, "203.0.113.2").unwrap();
        first.pop();
        first.push(take(&limit, "203.0.113.1").unwrap());
        drop((first, other));
        let open = limit.open.lock();
        assert_eq!((open.total, open.by_address.len()), (0, 0));
    }

    #[test]
    fn a_whole_ipv6_network_is_one_address() {
        let limit = connection_limit();
        let _two = (
            take(&limit, "2001:db8:1:2::1").unwrap(),
            take(&limit, "2001:db8:1:2::2").unwrap(),
        );
        assert!(take(&limit, "2001:db8:1:2:ffff::3").is_none());
        assert!(take(&limit, "2001:db8:1:3::1").is_some());
    }

    #[test]
    fn connections_through_a_tcp_balancer_count_for_their_clients() {
        let limit = connection_limit();
        let through = |client: &str| {
            let mut permit = take(&limit, "192.0.2.1").unwrap();
            permit.reassign_to(client.parse().unwrap()).then_some(permit)
        };
        let two = (through("203.0.113.1").unwrap(), through("203.0.113.1").unwrap());
        assert!(through("203.0.113.1").is_none() && through("203.0.113.2").is_some());
        assert!(!limit.is_scarce());
        drop(two);
        let open = limit.open.lock();
        assert_eq!((open.total, open.by_address.len()), (0, 0));
    }

    #[test]
    fn proxies_and_loopback_are_limited_only_by_the_total() {
        let limit = connection_limit();
        let proxied: Vec<_> = (0..3).map(|_| take(&limit, "10.0.0.1").unwrap()).collect();
        let local: Vec<_> = (0..3).map(|_| take(&limit, "127.0.0.1").unwrap()).collect();
        assert!(take(&limit, "203.0.113.1").is_none());
        drop((proxied, local));
        assert!(take(&limit, "203.0.113.1").is_some());
    }
}
