//! Decides which payment providers may take the money of an order, by the settings `venues` and `networks`.
//!
//! A venue is served by the providers that name it; if there is none, by those that name its network; and otherwise by
//! those that name nothing. So a provider for the rest never gets the money of a museum that has an account of its own.
//!
//! Only new payments are checked. A payment is captured and refunded at the provider that it began at.

/// The venues that a provider belongs to. If both lists are empty, it serves those that no other provider names.
#[derive(Clone, Debug, Default)]
pub struct Binding {
    /// Name of the provider.
    pub provider: String,
    /// Ids of museum networks.
    pub networks: Vec<String>,
    /// Ids of venues.
    pub venues: Vec<String>,
}

/// A venue of an order.
#[derive(Clone, Copy, Debug)]
pub struct Venue<'a> {
    /// Its id.
    pub id: &'a str,
    /// The id of its network.
    pub network: Option<&'a str>,
}

/// How a provider names a venue; a later variant takes precedence.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Match {
    Unbound,
    Network,
    Venue,
}

impl Binding {
    /// Whether the provider names any network or venue.
    #[must_use]
    pub fn is_bound(&self) -> bool {
        !(self.networks.is_empty() && self.venues.is_empty())
    }

    fn matches(&self, venue: Venue<'_>) -> Option<Match> {
        if self.venues.iter().any(|id| id == venue.id) {
            Some(Match::Venue)
        } else if self.networks.iter().any(|id| Some(id.as_str()) == venue.network) {
            Some(Match::Network)
        } else {
            (!self.is_bound()).then_some(Match::Unbound)
        }
    }
}

/// The names of the providers that serve all of these venues, in the order of `bindings`.
#[must_use]
pub fn serving<'a>(bindings: &'a [Binding], venues: &[Venue<'_>]) -> Vec<&'a str> {
    let serves = |binding: &Binding, venue: Venue<'_>| {
        let best = bindings.iter().filter_map(|other| other.matches(venue)).max();
        best.is_some() && binding.matches(venue) == best
    };
    let all = bindings.iter();
    all.filter(|binding| venues.iter().all(|venue| serves(binding, *venue)))
        .map(|binding| binding.provider.as_str())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn binding(provider: &str, networks: &[&str], venues: &[&str]) -> Binding {
        let owned = |ids: &[&str]| ids.iter().map(|id| (*id).to_owned()).collect();
        Binding {
            provider: provider.to_owned(),
            networks: owned(networks),
            venues: owned(venues),
        }
    }

    #[test]
    fn the_provider_that_names_a_venue_most_exactly_serves_it() {
        let bindings = [
            binding("rest", &[], &[]),
            binding("meridian", &["meridian"], &[]),
            binding("paper", &[], &["paper"]),
        ];
        let venue = |id, network| Venue { id, network };
        let (tides, paper) = (venue("tides", Some("meridian")), venue("paper", Some("meridian")));
        let (harbour, old) = (venue("harbour", Some("ports")), venue("old", None));
        assert_eq!(serving(&bindings, &[tides]), ["meridian"]);
        assert_eq!(serving(&bindings, &[paper]), ["paper"]);
        assert_eq!(serving(&bindings, &[harbour, old]), ["rest"]);
        for mixed in [[tides, paper], [harbour, tides]] {
            assert!(serving(&bindings, &mixed).is_empty());
        }
        assert!(serving(&bindings[1..], &[harbour]).is_empty());
    }
}
