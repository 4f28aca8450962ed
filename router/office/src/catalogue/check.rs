//! Turns an edited venue into a definition, with the validation of an import and the checks that only an edit needs.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{
    self, BundleDefinition, NetworkDefinition, NetworkDescription, ProductDefinition, VenueDefinition,
};
use rotunda_booking::command::Role;
use rotunda_front::body::{pointer, without_rust_types};
use rotunda_front::call::Call;
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_protocol::version::RULES_V4;
use serde_json::{Value, json};

use super::{changes, texts};

/// The fields of a venue that only operators may change. They decide where money goes, what invoices say, and which
/// sites may show the shop.
const OPERATOR_FIELDS: [&str; 5] = ["currency", "time_zone", "payment", "embed_origins", "seller"];

/// The venue's pointer in the file that is validated.
const VENUE: &str = "/venues/0";

/// Refuses changes that the role may not make.
pub(super) fn authorize(role: Role, before: &Value, after: &Value) -> Result<(), Problem> {
    let mut changed = OPERATOR_FIELDS.to_vec();
    changed.retain(|field| before[field] != after[field]);
    if role == Role::Operator || changed.is_empty() {
        return Ok(());
    }
    let detail = format!(
        "Only an operator may change `{}`. Nothing was changed.",
        changed.join("`, `")
    );
    let issue = |field| Issue::new(format!("/{field}"), "only an operator may change this");
    Err(Problem::new(Code::Forbidden, detail).issues(changed.iter().map(issue).collect()))
}

/// Refuses settings that the cluster's nodes cannot store yet. Ignoring them would give other slots, prices or invoices
/// than they say.
pub(super) fn version(call: &Call, venue: &VenueDefinition) -> Result<(), Problem> {
    if venue.has_museum_rules() {
        let settings = format!(
            "At {}: `dates` and other recurring days, a product's own times, releases, channels, fees, rules that set \
             prices, terms, questions, stock, passes and doors",
            venue.slug
        );
        return call.needs_for(&settings, RULES_V4);
    }
    if !venue.has_billing_settings() {
        return Ok(());
    }
    let settings = format!(
        "At {}: tax rates with a fraction of a basis point, and the seller's `postcode`, `city`, `country`, `phone`, \
         `iban`, `payment_days` and `tax_rounding`",
        venue.slug
    );
    call.needs_for(&settings, RULES_V4)
}

/// Validates `edited`. `body` is the pointer of the part that the request's body describes; errors point into it.
pub(super) fn definition(
    before: &VenueDefinition,
    edited: &Value,
    body: Option<&str>,
) -> Result<VenueDefinition, Problem> {
    let issue = |pointer: &str, detail: String| {
        let pointer = pointer.strip_prefix(VENUE).unwrap_or(pointer);
        let inside = body.and_then(|body| pointer.strip_prefix(body));
        match inside.filter(|rest| rest.is_empty() || rest.starts_with('/')) {
            Some(pointer) => Issue::new(pointer, detail),
            None => Issue::new("", format!("{}: {detail}", changes::with_ids(edited, pointer))),
        }
    };
    // The cluster does not know the network's defaults. A product that names no value gets the venue's usual one.
    let usual = |value: fn(&ProductDefinition) -> u32| {
        let values = || before.products.iter().map(value);
        values()
            .rev()
            .max_by_key(|one| values().filter(|other| other == one).count())
    };
    let file = json!({
        "network": {
            "id": "network",
            "name": "Network",
            "hold_minutes": usual(|product| product.hold_minutes),
            "max_units_per_booking": usual(|product| product.max_units_per_booking),
        },
        "venues": [edited],
    });
    let mut description: NetworkDescription = serde_path_to_error::deserialize(file).map_err(|error| {
        let detail = without_rust_types(&error.inner().to_string());
        invalid(Code::InvalidBody, vec![issue(&pointer(error.path()), detail)])
    })?;
    texts::normalize(&mut description);
    let network = validate(&description).map_err(|problems| {
        let issues = problems
            .into_iter()
            .map(|problem| issue(&problem.pointer, problem.detail));
        invalid(Code::InvalidCatalogue, issues.collect())
    })?;
    let venue = network.venues.into_iter().next();
    let mut after = venue.ok_or_else(|| Problem::new(Code::Internal, "Validation returned no venue."))?;
    after
        .storefront
        .network_name
        .clone_from(&before.storefront.network_name);
    // All museums of a bundle must split its price alike, so the shares stay as the last import computed them.
    after.checkout.bundles.clone_from(&before.checkout.bundles);
    check_bundles(before, &after)?;
    Ok(after)
}

/// Validates a file. Questions with one id in a venue are asked once, so they must also agree in `kind` and `per`. Their
/// options may differ, because a manager edits one product at a time.
pub(super) fn validate(file: &NetworkDescription) -> Result<NetworkDefinition, Vec<Issue>> {
    let issue = |found: catalogue::Problem| Issue::new(found.pointer, found.detail);
    let network = catalogue::validate(file).map_err(|all| Vec::from_iter(all.into_iter().map(issue)))?;
    let mut issues = Vec::new();
    for (v, venue) in network.venues.iter().enumerate() {
        let mut known = BTreeMap::new();
        for (p, product) in venue.products.iter().enumerate() {
            for (q, question) in product.form.questions.iter().enumerate() {
                let (first, owner) = *known.entry(&question.slug).or_insert((question, &product.slug));
                if (first.kind, first.per) != (question.kind, question.per) {
                    let detail = format!("`{owner}` has this question with another `kind` or `per`; use another id");
                    issues.push(Issue::new(format!("/venues/{v}/products/{p}/questions/{q}/id"), detail));
                }
            }
        }
    }
    if issues.is_empty() { Ok(network) } else { Err(issues) }
}

pub(super) fn invalid(code: Code, issues: Vec<Issue>) -> Problem {
    let plural = if issues.len() == 1 { "problem" } else { "problems" };
    Problem::new(code, format!("{} {plural}; nothing was changed.", issues.len())).issues(issues)
}

/// What a bundle needs of one of its venues, and this definition lacks.
pub(super) fn lacking(bundle: &BundleDefinition, venue: &VenueDefinition) -> Option<String> {
    let mut legs = (0..bundle.legs.len()).filter(|leg| bundle.legs[*leg].0 == venue.slug);
    legs.find_map(|leg| lacking_for_leg(bundle, leg, venue))
}

fn lacking_for_leg(bundle: &BundleDefinition, leg: usize, venue: &VenueDefinition) -> Option<String> {
    let wanted = &bundle.legs[leg].1;
    let mut units = bundle.units.iter().filter_map(|unit| unit.units.get(leg));
    match venue.products.iter().find(|product| product.slug == *wanted) {
        _ if bundle.can_be_sold() && venue.currency != bundle.currency => {
            Some(format!("prices in {}", bundle.currency))
        }
        None => Some(format!("the product `{wanted}`")),
        Some(product) => units
            .find(|unit| product.units.iter().all(|known| known.slug != **unit))
            .map(|unit| format!("the unit `{unit}` of `{wanted}`")),
    }
}

/// Refuses a definition that lacks what one of its bundles needs.
fn check_bundles(before: &VenueDefinition, after: &VenueDefinition) -> Result<(), Problem> {
    for bundle in &after.checkout.bundles {
        let currency = (after.currency != before.currency).then(|| format!("prices in {}", before.currency));
        if let Some(needs) = currency.or_else(|| lacking(bundle, after)) {
            let detail = format!(
                "The bundle `{}` needs {needs}. An operator can change the bundle in the network's catalogue file. \
                 Nothing was changed.",
                bundle.slug
            );
            return Err(
                Problem::new(Code::CatalogueConflict, detail).issue("", format!("{} needs {needs}", bundle.name))
            );
        }
    }
    Ok(())
}
