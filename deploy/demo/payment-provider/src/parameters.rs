//! Form parameters as the API takes them: `line_items[0][price_data][currency]=eur`.
//!
//! Handlers take the parameters that they know, then call [`Parameters::finish`], which refuses the rest. In this way
//! the provider detects misspelt parameters, as Stripe does.

use std::collections::{BTreeMap, BTreeSet};

use crate::error::ApiError;

/// Limits of metadata: <https://docs.stripe.com/api/metadata>.
const METADATA_ENTRIES: usize = 50;
const METADATA_KEY: usize = 40;
const METADATA_VALUE: usize = 500;

/// The parameters of a request that the handler has not taken yet.
pub(crate) struct Parameters {
    left: BTreeMap<String, String>,
    /// Fields that the client wants as objects instead of ids, from the parameter `expand`.
    expanded: BTreeSet<String>,
}

impl Parameters {
    /// Parses a form. `list[]=a&list[]=b` equals `list[0]=a&list[1]=b`. Also returns the sorted parameters as text, for
    /// comparing requests.
    pub(crate) fn parse(form: &str) -> Result<(Self, String), ApiError> {
        let mut left = BTreeMap::new();
        let mut next: BTreeMap<String, usize> = BTreeMap::new();
        for (name, value) in form_urlencoded::parse(form.as_bytes()) {
            let name = match name.strip_suffix("[]") {
                Some(list) => {
                    let index = next.entry(list.to_owned()).or_default();
                    *index += 1;
                    format!("{list}[{}]", *index - 1)
                }
                None => name.into_owned(),
            };
            if left.insert(name.clone(), value.into_owned()).is_some() {
                let message = format!("The parameter {name} was sent twice: send it once.");
                return Err(ApiError::invalid(message).param(&name));
            }
        }
        let canonical = left.iter().fold(String::new(), |text, (name, value)| {
            // Lengths make the text unambiguous.
            format!("{text}{}:{name}{}:{value}", name.len(), value.len())
        });
        let mut parameters = Self {
            left,
            expanded: BTreeSet::new(),
        };
        parameters.expanded = parameters.list("expand").into_iter().collect();
        Ok((parameters, canonical))
    }

    /// Takes an optional parameter. An empty text is an error: Stripe understands it as an attempt to unset the value,
    /// and refuses that.
    pub(crate) fn text(&mut self, name: &str) -> Result<Option<String>, ApiError> {
        match self.left.remove(name) {
            Some(text) if text.trim().is_empty() => {
                let message = format!("You passed an empty string for '{name}'. Leave the parameter out instead.");
                Err(ApiError::parameter(name, "parameter_invalid_empty", message))
            }
            found => Ok(found),
        }
    }

    pub(crate) fn required(&mut self, name: &str) -> Result<String, ApiError> {
        self.text(name)?.ok_or_else(|| missing(name))
    }

    /// Takes an optional whole number.
    pub(crate) fn number(&mut self, name: &str) -> Result<Option<u64>, ApiError> {
        let Some(text) = self.text(name)? else {
            return Ok(None);
        };
        let number = text.parse().map_err(|_| {
            let message = format!("Invalid integer: {text}");
            ApiError::parameter(name, "parameter_invalid_integer", message)
        })?;
        Ok(Some(number))
    }

    /// Takes an optional parameter with a fixed set of values.
    pub(crate) fn choice<T: Copy>(&mut self, name: &str, values: &[(&str, T)]) -> Result<Option<T>, ApiError> {
        let Some(text) = self.text(name)? else {
            return Ok(None);
        };
        let found = values.iter().find(|(value, _)| *value == text);
        found.map(|(_, value)| Some(*value)).ok_or_else(|| {
            let names: Vec<&str> = values.iter().map(|(name, _)| *name).collect();
            let message = format!("Invalid {name}: must be one of {}", names.join(", "));
            ApiError::invalid(message).param(name)
        })
    }

    /// Takes `name[0]`, `name[1]` and so on.
    pub(crate) fn list(&mut self, name: &str) -> Vec<String> {
        let found = (0..).map_while(|index| self.left.remove(&format!("{name}[{index}]")));
        found.collect()
    }

    /// Takes `name[key]=value` for any key.
    pub(crate) fn metadata(&mut self, name: &str) -> Result<BTreeMap<String, String>, ApiError> {
        let prefix = format!("{name}[");
        let mut found = BTreeMap::new();
        for field in self.names_under(&prefix) {
            let key = &field[prefix.len()..field.len() - usize::from(field.ends_with(']'))];
            let value = self.left.remove(&field).unwrap_or_default();
            if key.chars().count() > METADATA_KEY || value.chars().count() > METADATA_VALUE {
                let message = format!(
                    "Metadata keys can have up to {METADATA_KEY} characters and values up to {METADATA_VALUE}: {key}"
                );
                return Err(ApiError::invalid(message).param(name));
            }
            found.insert(key.to_owned(), value);
        }
        if found.len() > METADATA_ENTRIES {
            let message = format!("Metadata can have up to {METADATA_ENTRIES} keys");
            return Err(ApiError::invalid(message).param(name));
        }
        Ok(found)
    }

    /// True if a parameter has this prefix.
    pub(crate) fn has(&self, prefix: &str) -> bool {
        !self.names_under(prefix).is_empty()
    }

    /// Accepts parameters that have no effect here.
    pub(crate) fn ignore(&mut self, prefixes: &[&str]) {
        for prefix in prefixes {
            let nested = format!("{prefix}[");
            self.left
                .retain(|name, _| name != prefix && !name.starts_with(nested.as_str()));
        }
    }

    /// Takes a field from `expand`. Returns true if the client wants it as an object. In lists, fields begin with
    /// `data.`.
    pub(crate) fn expands(&mut self, field: &str) -> bool {
        self.expanded.remove(field)
    }

    /// Refuses the parameters that are left.
    pub(crate) fn finish(&self) -> Result<(), ApiError> {
        if let Some(name) = self.left.keys().next() {
            let message = format!("Received unknown parameter: {name}");
            return Err(ApiError::parameter(name, "parameter_unknown", message));
        }
        if let Some(field) = self.expanded.first() {
            let message = format!(
                "This property cannot be expanded ({field}). This fake provider expands payment_intent, latest_charge, \
                 latest_charge.balance_transaction, line_items and the source of balance transactions."
            );
            return Err(ApiError::invalid(message).param("expand"));
        }
        Ok(())
    }

    fn names_under(&self, prefix: &str) -> Vec<String> {
        let from = self.left.range(prefix.to_owned()..);
        from.map(|(name, _)| name)
            .take_while(|name| name.starts_with(prefix))
            .cloned()
            .collect()
    }
}

pub(crate) fn missing(name: &str) -> ApiError {
    ApiError::parameter(name, "parameter_missing", format!("Missing required param: {name}."))
}
