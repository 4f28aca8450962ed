//! Decides where webhooks may go: to public addresses over https, and to the networks in the setting `webhook_allow`,
//! there also over http.
//!
//! A router checks a URL when a manager enters it, to give an early error. That check resolves no names, because the
//! answer could change. The check that protects the operator's network is the one before each connection.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use crate::addresses::{embedded_v4, is_public};
use crate::endpoint::{Destination, Endpoint, UrlError};

/// An entry of `webhook_allow`: a network such as `10.20.0.0/16`, or a single address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct AllowedNetwork(IpNet);

impl FromStr for AllowedNetwork {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let (address, prefix) = text.split_once('/').map_or((text, None), |(a, p)| (a, Some(p)));
        // The standard library refuses `010.0.0.1`, which other programs read as octal.
        let address: IpAddr = address.parse().map_err(|_| {
            format!("`{text}` is neither an address nor a network; write it like 10.20.0.7, 10.20.0.0/16 or fd00::/8")
        })?;
        let single = IpNet::from(address);
        let Some(prefix) = prefix else { return Ok(Self(single)) };
        let network = prefix.parse().ok().and_then(|prefix| IpNet::new(address, prefix).ok());
        let longest = single.max_prefix_len();
        let network = network.ok_or_else(|| format!("`{text}` needs a number from 0 to {longest} after the slash"))?;
        // Guessing could open a whole network where one machine was meant.
        if network != network.trunc() {
            return Err(format!(
                "`{text}` is not the start of a network; write {} for the network, or {address} for this address",
                network.trunc()
            ));
        }
        Ok(Self(network))
    }
}

impl fmt::Display for AllowedNetwork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl TryFrom<String> for AllowedNetwork {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<AllowedNetwork> for String {
    fn from(network: AllowedNetwork) -> Self {
        network.to_string()
    }
}

/// Where webhooks may go. The default permits public addresses over https, and nothing else.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Policy {
    allowed: Vec<AllowedNetwork>,
}

impl Policy {
    /// The policy with these entries of `webhook_allow`.
    #[must_use]
    pub fn new(allowed: impl IntoIterator<Item = AllowedNetwork>) -> Self {
        Self {
            allowed: allowed.into_iter().collect(),
        }
    }

    /// Parses the URL of a subscription, and checks it as far as that is possible without DNS.
    ///
    /// # Errors
    /// If the URL is invalid, or webhooks may not go there.
    pub fn check_url(&self, text: &str) -> Result<Endpoint, UrlError> {
        let endpoint: Endpoint = text.parse()?;
        match &endpoint.destination {
            Destination::Address(address) => self.check_address(*address, endpoint.is_https())?,
            Destination::Localhost if self.allowed_loopback().is_empty() => return Err(UrlError::NotPublic),
            // A name may resolve to an allowed network, but hardly to loopback.
            Destination::Name(_) if !endpoint.is_https() && self.allows_only_loopback() => {
                return Err(UrlError::PlainHttp);
            }
            Destination::Localhost | Destination::Name(_) => {}
        }
        Ok(endpoint)
    }

    /// Checks an address to connect to.
    pub(crate) fn check_address(&self, address: IpAddr, is_https: bool) -> Result<(), UrlError> {
        if self.is_listed(address) {
            // An IPv6-only site must allow the prefix of NAT64. That does not allow every IPv4 address behind it.
            return embedded_v4(address).map_or(Ok(()), |inner| self.check_address(inner.into(), is_https));
        }
        match (is_public(address), is_https) {
            (true, true) => Ok(()),
            (true, false) => Err(UrlError::PlainHttp),
            (false, _) => Err(UrlError::NotPublic),
        }
    }

    /// The addresses of `localhost` that are allowed.
    pub(crate) fn allowed_loopback(&self) -> Vec<IpAddr> {
        let loopback = [IpAddr::from(Ipv4Addr::LOCALHOST), IpAddr::from(Ipv6Addr::LOCALHOST)];
        loopback
            .into_iter()
            .filter(|address| self.is_listed(*address))
            .collect()
    }

    fn is_listed(&self, address: IpAddr) -> bool {
        self.allowed.iter().any(|network| network.0.contains(&address))
    }

    fn allows_only_loopback(&self) -> bool {
        self.allowed.iter().all(|network| network.0.network().is_loopback())
    }
}
