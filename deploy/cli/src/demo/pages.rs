//! The addresses of the demo's shop and staff pages, on this machine and, with `--https`, for phones.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Instant;

use serde_json::Value;

use super::POLL;
use crate::failure::Failure;
use crate::router::RouterClient;

/// The venue of the gate, if the catalogue has it; otherwise the first one.
const GATE_VENUE: &str = "lisbon-tides";

/// The name of the gate in its sign-in link.
pub(crate) const GATE_NAME: &str = "Main door";

/// The value of `--https`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HttpsAddress {
    /// Scheme, host and port, as a phone opens them.
    pub(crate) url: String,
    /// The address that the router listens on.
    pub(crate) listen: SocketAddr,
}

impl std::str::FromStr for HttpsAddress {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const REMEDY: &str =
            "write the address or name by which a phone reaches this machine, and a port: 192.168.1.20:8443";
        let (host, port) = text.rsplit_once(':').ok_or(REMEDY)?;
        let port = port.parse().ok().filter(|port| *port != 0).ok_or(REMEDY)?;
        let is_name = !host.is_empty()
            && host
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte));
        let address: IpAddr = match text.parse::<SocketAddr>() {
            Ok(address) if !address.ip().is_unspecified() => address.ip(),
            Err(_) if host.eq_ignore_ascii_case("localhost") => Ipv4Addr::LOCALHOST.into(),
            // Not resolved, because a machine often resolves its own name to a loopback address.
            Err(_) if is_name => Ipv4Addr::UNSPECIFIED.into(),
            _ => return Err(REMEDY),
        };
        Ok(Self {
            url: format!("https://{text}"),
            listen: SocketAddr::new(address, port),
        })
    }
}

/// The pages that a person can open.
pub(crate) struct Pages {
    /// The shop, on loopback.
    pub(crate) shop: String,
    /// `None` if the catalogue has no venue.
    pub(crate) gate: Option<Gate>,
    /// The URL of `--https`.
    pub(crate) https: Option<String>,
}

/// The gate of one venue, and its other staff pages.
pub(crate) struct Gate {
    pub(crate) venue: String,
    /// A sign-in link; at the address of `--https`, if there is one.
    pub(crate) link: String,
    /// The same for the counter.
    pub(crate) counter: String,
    /// The same for the manager's page.
    pub(crate) manager: String,
}

impl Pages {
    /// Issues the sign-in links of gate, counter and manager.
    pub(crate) async fn open(
        router: &RouterClient,
        https: Option<&HttpsAddress>,
        deadline: Instant,
    ) -> Result<Self, Failure> {
        let https = https.map(|https| https.url.clone());
        let venues = router.venues().await;
        let venues = venues.map_err(|error| error.into_failure(router, "listing venues"))?;
        let gate = match venues.iter().find(|venue| venue.id == GATE_VENUE).or(venues.first()) {
            Some(venue) => {
                let site = https.as_deref().unwrap_or(router.base());
                let gate = link_path(router, &venue.id, GATE_NAME, "gate", deadline).await?;
                let counter = link_path(router, &venue.id, "Counter 1", "counter", deadline).await?;
                let manager = link_path(router, &venue.id, "Manager", "manager", deadline).await?;
                Some(Gate {
                    venue: venue.id.clone(),
                    link: format!("{site}{gate}"),
                    counter: format!("{site}{counter}"),
                    manager: format!("{site}{manager}"),
                })
            }
            None => None,
        };
        let shop = format!("{}/", router.base());
        Ok(Self { shop, gate, https })
    }
}

async fn link_path(
    router: &RouterClient,
    venue: &str,
    name: &str,
    role: &str,
    deadline: Instant,
) -> Result<String, Failure> {
    loop {
        let link = serde_json::json!({ "name": name, "role": role });
        match router.create_link(venue, link.to_string()).await {
            Ok(link) => return Ok(link.get("path").and_then(Value::as_str).unwrap_or_default().to_owned()),
            // A link whose response was lost expires unused.
            Err(error) if error.is_temporary() && Instant::now() < deadline => tokio::time::sleep(POLL).await,
            Err(error) => return Err(error.into_failure(router, "creating a sign-in link")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn https_listens_on_the_given_address_or_for_a_name_on_all() {
        let listen = |text: &str| text.parse::<HttpsAddress>().map(|https| https.listen.to_string());
        assert_eq!(listen("192.0.2.7:8443").as_deref(), Ok("192.0.2.7:8443"));
        assert_eq!(listen("[2001:db8::7]:8443").as_deref(), Ok("[2001:db8::7]:8443"));
        assert_eq!(listen("localhost:8443").as_deref(), Ok("127.0.0.1:8443"));
        assert_eq!(listen("laptop.example:443").as_deref(), Ok("0.0.0.0:443"));
        for wrong in ["0.0.0.0:8443", "laptop", ":8443", "laptop:0", "https://laptop:8443"] {
            assert!(listen(wrong).is_err(), "{wrong}");
        }
    }
}
