//! Parses a catalogue file as YAML. Each error says where in the file it is.

use rotunda_booking::catalogue::NetworkDescription;
use rotunda_front::body::{invalid_field, pointer, without_rust_types};
use rotunda_front::problem::{Code, Problem};

/// Largest number of nodes (scalars, lists and maps) after expanding aliases. A file of the largest permitted size, 8
/// MiB, hardly ever has more. The parser's default is too small for a network of 300 venues.
const MAX_NODES: usize = 2_000_000;

/// Parses YAML. Syntax errors have line and column; errors in the structure also have a JSON pointer.
pub(super) fn parse(bytes: &[u8]) -> Result<NetworkDescription, Problem> {
    let mut place = None;
    let options = serde_saphyr::options! {
        budget: serde_saphyr::budget! {
            max_nodes: MAX_NODES,
            max_events: 2 * MAX_NODES,
        },
    };
    let read = serde_saphyr::with_deserializer_from_slice_with_options(bytes, options, |deserializer| {
        serde_path_to_error::deserialize(deserializer).map_err(|error| {
            place = Some(pointer(error.path()));
            error.into_inner()
        })
    });
    read.map_err(|error| {
        let plain = serde_saphyr::render_options! { snippets: serde_saphyr::SnippetMode::Off };
        let text = without_rust_types(&error.render_with_options(plain));
        if let Some(line) = unquoted_colour(bytes) {
            let detail = format!(
                "The body is not a catalogue in YAML: {text}. Put the colour in line {line} in quotes, as in \"#0f5a78\", \
                 because an unquoted # begins a comment."
            );
            Problem::new(Code::MalformedYaml, detail)
        } else if is_about_shape(error.without_snippet()) {
            invalid_field(place.unwrap_or_default(), text)
        } else {
            Problem::new(Code::MalformedYaml, format!("The body is not YAML: {text}."))
        }
    })
}

/// The number of the first line like `theme: { colour: #0f5a78, pattern: tides }`. The comment hides the closing brace,
/// and the parser complains about a later line.
fn unquoted_colour(bytes: &[u8]) -> Option<usize> {
    let hides_brace = |line: &str| {
        line.split_once(" #").is_some_and(|(before, _)| {
            before.trim_end().ends_with("colour:") && before.contains('{') && !before.trim_start().starts_with('#')
        })
    };
    let position = str::from_utf8(bytes).ok()?.lines().position(hides_brace)?;
    Some(position + 1)
}

/// Whether the text is valid YAML with the wrong structure. All other errors are about YAML's syntax.
fn is_about_shape(error: &serde_saphyr::Error) -> bool {
    use serde_saphyr::Error as YamlError;
    matches!(
        error,
        YamlError::Message { .. }
            | YamlError::Unexpected { .. }
            | YamlError::InvalidScalar { .. }
            | YamlError::NullIntoString { .. }
            | YamlError::TaggedScalarCannotDeserializeIntoString { .. }
            | YamlError::SerdeInvalidType { .. }
            | YamlError::SerdeInvalidValue { .. }
            | YamlError::SerdeInvalidLength { .. }
            | YamlError::SerdeUnknownVariant { .. }
            | YamlError::SerdeUnknownField { .. }
            | YamlError::SerdeMissingField { .. }
    )
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    const NETWORK: &str = include_str!("../../../../../deploy/config/meridian.yaml");

    #[test]
    fn meridian_network_is_parsed_completely() {
        let description = parse(NETWORK.as_bytes()).unwrap();
        assert_eq!(description.network.id, "meridian");
        assert_eq!(description.venues.len(), 10);
        assert_eq!(description.bundles.len(), 2);
        let tides = &description.venues[0];
        assert_eq!(tides.products[1].on_sale.as_deref(), Some("2027-01-15T10:00"));
        assert_eq!(tides.products[0].units[2].accompanied_by, ["adult", "senior", "member"]);
    }

    /// Each recipe is a part of the venue or of the product in the manual's first catalogue.
    #[test]
    fn recipes_of_the_manual_are_valid() {
        let manual = include_str!("../../../../../docs/catalogue.md");
        let blocks = |text: &'static str| {
            text.split("```yaml\n")
                .skip(1)
                .map(|rest| rest.split("```").next().unwrap())
        };
        let first: serde_json::Value = serde_saphyr::from_str(blocks(manual).next().unwrap()).unwrap();
        let recipes = manual
            .split("\n## ")
            .find(|section| section.starts_with("Recipes"))
            .unwrap();
        assert!(blocks(recipes).count() > 5);
        for recipe in blocks(recipes) {
            let mut file = first.clone();
            let part = if recipe.starts_with("# In a product") {
                "/venues/0/products/0"
            } else {
                "/venues/0"
            };
            let fields: serde_json::Map<_, _> = serde_saphyr::from_str(recipe).unwrap();
            file.pointer_mut(part).unwrap().as_object_mut().unwrap().extend(fields);
            let description = parse(file.to_string().as_bytes()).unwrap();
            assert_eq!(
                rotunda_booking::catalogue::validate(&description).err(),
                None,
                "{recipe}"
            );
        }
    }

    #[test]
    fn malformed_yaml_error_has_a_line() {
        for broken in [
            "network: {id: x",
            "network: {id: *nobody}",
            "network: {\n\tid: [}",
            "%",
            "network: \"x",
        ] {
            let problem = parse(broken.as_bytes()).unwrap_err();
            assert_eq!(problem.code(), Code::MalformedYaml, "{broken}: {}", problem.detail());
        }
        let problem = parse(b"network:\n  id: [x\nvenues: []\n").unwrap_err();
        assert!(problem.detail().contains("line"), "{}", problem.detail());
    }

    #[test]
    fn invalid_field_is_named_by_json_pointer() {
        let wrong = NETWORK.replacen("price: 1400", "price: many", 1);
        let problem = parse(wrong.as_bytes()).unwrap_err();
        assert_eq!(problem.code(), Code::InvalidBody);
        assert!(
            problem.detail().contains("/venues/0/products/0/units/0/price"),
            "{}",
            problem.detail()
        );
        let wrong = NETWORK.replacen("building_capacity", "bilding_capacity", 1);
        let problem = parse(wrong.as_bytes()).unwrap_err();
        assert!(
            problem.detail().contains("/venues/0/bilding_capacity"),
            "{}",
            problem.detail()
        );
    }

    #[test]
    fn alias_bomb_is_refused() {
        let mut bomb = String::from("a0: &a0 [x, x, x, x, x, x, x, x, x]\n");
        for n in 1..12 {
            let item = format!("*a{}", n - 1);
            bomb.push_str(&format!("a{n}: &a{n} [{}]\n", vec![item; 9].join(", ")));
        }
        assert!(parse(bomb.as_bytes()).is_err());
    }
}
