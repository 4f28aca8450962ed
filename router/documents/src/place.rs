//! The parts of a postal address that programs read, and how they relate to its printed lines.

/// Countries that write the postcode after the city.
const CITY_FIRST: [&str; 7] = ["AU", "CA", "GB", "IE", "IN", "NZ", "US"];

/// Postcode, city and country, as far as they are known.
#[derive(Clone, Debug, Default)]
pub struct Place {
    /// The postcode.
    pub postcode: Option<String>,
    /// The city.
    pub city: Option<String>,
    /// The country's code of ISO 3166-1.
    pub country: Option<String>,
}

impl Place {
    fn postcode_and_city(&self) -> Vec<&str> {
        [&self.postcode, &self.city]
            .into_iter()
            .flatten()
            .map(String::as_str)
            .collect()
    }

    /// The address's last line that has both postcode and city. A city alone does not count: a street may be named after
    /// it.
    fn line_in(&self, lines: &[&str]) -> Option<usize> {
        let parts = self.postcode_and_city();
        lines.iter().rposition(|line| match parts[..] {
            [postcode, city] => line.contains(postcode) && line.contains(city),
            _ => parts.contains(line),
        })
    }

    /// The whole address: these lines with the place, unless they have it already.
    #[must_use]
    pub fn added_to(&self, address: &str) -> String {
        let mut lines: Vec<&str> = address.lines().collect();
        if self.line_in(&lines).is_some() {
            return address.to_owned();
        }
        let (mut parts, country) = (self.postcode_and_city(), self.country.as_deref().unwrap_or_default());
        if CITY_FIRST.contains(&country) {
            parts.reverse();
        }
        let town = parts.join(" ");
        lines.insert(if country == "JP" { 0 } else { lines.len() }, &town);
        lines.push(country);
        lines.retain(|line| !line.is_empty());
        lines.join("\n")
    }

    /// The lines of a whole address that come before the place; all of them if the place comes first.
    pub(crate) fn street<'a>(&self, address: &'a str) -> Vec<&'a str> {
        let mut lines: Vec<&str> = address.lines().collect();
        lines.truncate(self.line_in(&lines).filter(|line| *line > 0).unwrap_or(lines.len()));
        lines
    }
}
