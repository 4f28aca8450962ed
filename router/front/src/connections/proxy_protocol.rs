//! Reads the header of the PROXY protocol, versions 1 and 2, with which a TCP load balancer names the client of a
//! connection (<https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt>).
//!
//! [`crate::connections::accept`] reads the header only from peers that the setting `proxy_protocol` lists, and
//! requires it from them: if it were optional, a client behind such a load balancer could send a header of its own.
//! Everything but the source address is ignored.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;

/// The beginning of a version 2 header.
const SIGNATURE: &[u8; 12] = b"\r\n\r\n\0\r\nQUIT\n";

/// Maximum length of a version 1 header, including its line end.
const MAX_LINE: usize = 107;

/// Reads the header and nothing after it. Returns the address of the client, or `None` if the load balancer connects on
/// its own behalf, as for health checks.
///
/// # Errors
/// If the connection does not begin with a valid header, or ends.
pub(crate) async fn read(stream: &mut TcpStream) -> io::Result<Option<IpAddr>> {
    // Every header of either version is longer than this.
    let mut first = [0; SIGNATURE.len()];
    stream.read_exact(&mut first).await?;
    if first == *SIGNATURE {
        let mut rest = [0; 4];
        stream.read_exact(&mut rest).await?;
        let [version_and_command, family, high, low] = rest;
        let mut addresses = vec![0; usize::from(u16::from_be_bytes([high, low]))];
        stream.read_exact(&mut addresses).await?;
        return source(version_and_command, family, &addresses);
    }
    let mut line = first.to_vec();
    while line.last() != Some(&b'\n') {
        // Peek before reading, because the data after the line belongs to the client.
        let mut seen = [0; MAX_LINE];
        let room = MAX_LINE.saturating_sub(line.len());
        let count = stream.peek(&mut seen[..room]).await?;
        if count == 0 {
            return Err(wrong("there is no PROXY header at its beginning"));
        }
        let end = seen[..count].iter().position(|byte| *byte == b'\n');
        let taken = end.map_or(count, |end| end + 1);
        stream.read_exact(&mut seen[..taken]).await?;
        line.extend_from_slice(&seen[..taken]);
    }
    source_of_line(&line)
}

fn wrong(what: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

/// Parses a version 2 header after its signature.
fn source(version_and_command: u8, family: u8, addresses: &[u8]) -> io::Result<Option<IpAddr>> {
    match version_and_command {
        0x20 => return Ok(None),
        0x21 => {}
        _ => return Err(wrong("its PROXY header is of an unknown version or command")),
    }
    let short = || wrong("its PROXY header is too short for its addresses");
    match family >> 4 {
        // Source address, destination address, and the port of each.
        1 => match addresses.first_chunk::<12>() {
            Some([a, b, c, d, ..]) => Ok(Some(Ipv4Addr::new(*a, *b, *c, *d).into())),
            None => Err(short()),
        },
        2 => match addresses.first_chunk::<36>().and_then(|all| all.first_chunk::<16>()) {
            Some(source) => Ok(Some(Ipv6Addr::from(*source).to_canonical())),
            None => Err(short()),
        },
        // Unix sockets, or an unspecified address family.
        _ => Ok(None),
    }
}

/// Parses a version 1 header: `PROXY TCP4 203.0.113.7 10.0.0.10 51234 443`.
fn source_of_line(line: &[u8]) -> io::Result<Option<IpAddr>> {
    let unreadable = || wrong("there is no PROXY header at its beginning");
    let line = std::str::from_utf8(line)
        .ok()
        .and_then(|line| line.strip_suffix("\r\n"));
    let mut words = line.ok_or_else(unreadable)?.split(' ');
    if words.next() != Some("PROXY") {
        return Err(unreadable());
    }
    let family = words.next();
    let source = words.next().unwrap_or_default();
    match family {
        Some("UNKNOWN") => Ok(None),
        Some("TCP4") => source
            .parse::<Ipv4Addr>()
            .map(|source| Some(source.into()))
            .map_err(|_| unreadable()),
        Some("TCP6") => {
            let source = source.parse::<Ipv6Addr>().map_err(|_| unreadable())?;
            Ok(Some(source.to_canonical()))
        }
        _ => Err(unreadable()),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use tokio::io::AsyncWriteExt as _;
    use tokio::net::TcpListener;

    use super::*;

    /// The result of reading the header from a connection that sends these bytes and ends, and the bytes after the
    /// header.
    async fn read_of(bytes: &[u8]) -> (io::Result<Option<IpAddr>>, Vec<u8>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let (mut stream, _) = listener.accept().await.unwrap();
        client.write_all(bytes).await.unwrap();
        drop(client);
        let source = read(&mut stream).await;
        let mut rest = Vec::new();
        let _ = stream.read_to_end(&mut rest).await;
        (source, rest)
    }

    /// A version 2 header.
    fn binary(command: u8, family: u8, addresses: &[u8]) -> Vec<u8> {
        let length = u16::try_from(addresses.len()).unwrap().to_be_bytes();
        [SIGNATURE, &[command, family][..], &length, addresses].concat()
    }

    #[tokio::test]
    async fn headers_of_both_versions_name_the_client_and_leave_the_payload_unread() {
        let mut with_more = vec![203, 0, 113, 7, 10, 0, 0, 10, 1, 2, 3, 4];
        with_more.extend_from_slice(&[4, 0, 1, 9]);
        let source = "2001:db8::7".parse::<Ipv6Addr>().unwrap();
        let six = [&source.octets()[..], &[0; 20]].concat();
        for (header, source) in [
            (
                b"PROXY TCP4 203.0.113.7 10.0.0.10 51234 443\r\n".to_vec(),
                Some("203.0.113.7"),
            ),
            (
                b"PROXY TCP6 2001:db8::7 ::1 51234 443\r\n".to_vec(),
                Some("2001:db8::7"),
            ),
            (b"PROXY UNKNOWN\r\n".to_vec(), None),
            (b"PROXY UNKNOWN ffff::1 ffff::2 1 2\r\n".to_vec(), None),
            (binary(0x21, 0x11, &with_more), Some("203.0.113.7")),
            (binary(0x21, 0x21, &six), Some("2001:db8::7")),
            (binary(0x20, 0, &[]), None),
            (binary(0x21, 0x31, &[0; 216]), None),
        ] {
            let (read, rest) = read_of(&[&header, &b"GET / HTTP/1.1\r\n"[..]].concat()).await;
            assert_eq!(
                read.unwrap(),
                source.map(|source| source.parse().unwrap()),
                "{header:?}"
            );
            assert_eq!(rest, b"GET / HTTP/1.1\r\n");
        }
    }

    #[tokio::test]
    async fn malformed_headers_are_refused() {
        let endless = [&b"PROXY TCP4 "[..], &[b'1'; 200]].concat();
        for bytes in [
            &b""[..],
            b"PROXY",
            b"GET /v1/venues HTTP/1.1\r\n\r\n",
            b"PROXY TCP4 203.0.113.700 10.0.0.10 1 2\r\n",
            b"PROXY TCP4 2001:db8::7 10.0.0.10 1 2\r\n",
            b"PROXY TCP4 203.0.113.7 10.0.0.10 1 2\n",
            &endless,
            &binary(0x11, 0x11, &[0; 12]),
            &binary(0x21, 0x11, &[0; 11]),
            &binary(0x21, 0x21, &[0; 35]),
        ] {
            let (read, _) = read_of(bytes).await;
            assert!(read.is_err(), "{bytes:?}: {read:?}");
        }
    }
}
