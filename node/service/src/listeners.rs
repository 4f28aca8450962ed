//! Finds ports that the settings assign to two listeners. Servers check this before they listen, because the error can
//! then name both settings. The second listener itself could only report that the port is in use. [`BindError`]
//! explains why a listener cannot be opened.

use std::io;
use std::net::{IpAddr, SocketAddr};

/// Returns the first listener whose port an earlier listener already uses, followed by that earlier one. Each is given
/// by the name of its setting.
#[must_use]
pub fn port_conflict<'a>(listeners: &[(&'a str, SocketAddr)]) -> Option<(&'a str, &'a str)> {
    listeners.iter().enumerate().find_map(|(index, (name, address))| {
        let earlier = listeners[..index].iter().find(|(_, other)| overlap(*address, *other))?;
        Some((*name, earlier.0))
    })
}

/// Whether two addresses use the same port of the same interface. Port 0 means any free port, so it never conflicts.
/// `::` uses a port for IPv4 and IPv6, `0.0.0.0` for IPv4 only.
fn overlap(one: SocketAddr, other: SocketAddr) -> bool {
    let covers = |all: IpAddr, ip: IpAddr| all.is_unspecified() && (all.is_ipv6() || ip.is_ipv4());
    let (a, b) = (one.ip(), other.ip());
    one.port() == other.port() && one.port() != 0 && (a == b || covers(a, b) || covers(b, a))
}

/// A listener cannot be opened.
#[derive(Debug, thiserror::Error)]
#[error("cannot listen on {address} ({flag}): {cause}. {remedy}")]
pub struct BindError {
    address: SocketAddr,
    flag: &'static str,
    // Not called `source`: the message contains it already, and an error chain would print it twice.
    cause: io::Error,
    remedy: String,
}

impl BindError {
    /// Adds a remedy to `cause`. `flag` is the flag that sets the address.
    #[must_use]
    pub fn new(address: SocketAddr, flag: &'static str, cause: io::Error) -> Self {
        let port = address.port();
        let remedy = match cause.kind() {
            io::ErrorKind::AddrInUse => format!(
                "Another process holds the port; `ss -ltnp 'sport = :{port}'` names it. Stop it, or choose another port with {flag}"
            ),
            io::ErrorKind::PermissionDenied => {
                format!("Ports below 1024 need a privilege; choose another one with {flag}")
            }
            io::ErrorKind::AddrNotAvailable => {
                format!("No network interface here has that address; `ip address` lists them, {flag} chooses one")
            }
            _ => format!("Choose another address with {flag}"),
        };
        Self {
            address,
            flag,
            cause,
            remedy,
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[test]
    fn two_listeners_on_one_port_conflict() {
        for (one, other, taken) in [
            ("10.0.0.1:7001", "10.0.0.1:7001", true),
            ("0.0.0.0:7001", "10.0.0.1:7001", true),
            ("10.0.0.1:7001", "[::]:7001", true),
            ("10.0.0.1:7001", "10.0.0.2:7001", false),
            ("0.0.0.0:7001", "[::1]:7001", false),
            ("10.0.0.1:7001", "10.0.0.1:7101", false),
            ("127.0.0.1:0", "127.0.0.1:0", false),
        ] {
            let listeners = [("grpc", one.parse().unwrap()), ("admin", other.parse().unwrap())];
            assert_eq!(
                port_conflict(&listeners),
                taken.then_some(("admin", "grpc")),
                "{one} {other}"
            );
        }
    }
}
