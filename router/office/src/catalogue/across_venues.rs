//! The rules that concern several venues, between those of an import or edit and those that the cluster has stored.
//! Validation checks them only within one file, but a network can have several files, and a cluster several networks.
//!
//! - No two venues with the same tax number have the same series of invoices.
//! - A bundle's id is unique in the cluster.
//! - All venues of a bundle have it.
//! - A pass names only venues of its network. An edit may give passes only the venues that its token covers.
//!
//! A new clash is refused. One that is stored already gives a note, so that nobody can block the imports of another
//! network. Venues are in different shards, so two imports at the same moment can still both succeed.

use std::collections::{BTreeMap, BTreeSet};

use futures::TryStreamExt;
use rotunda_booking::catalogue::{BundleDefinition, NetworkDefinition, PassDefinition, Seller, VenueDefinition};
use rotunda_front::call::Call;
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_protocol::shard_map::{ShardMap, VenueInfo};
use rotunda_sales::passes::may_admit;

use super::check::{invalid, lacking};
use super::export::definitions;
use super::import::listed;

/// What the rules need of a stored venue.
struct Stored {
    numbering: Option<(String, String)>,
    bundles: Vec<BundleDefinition>,
}

impl Stored {
    fn bundle(&self, id: &str) -> Option<&BundleDefinition> {
        self.bundles.iter().find(|bundle| bundle.slug == id)
    }
}

/// Stored venues by id.
type Venues = BTreeMap<String, Stored>;

async fn read(call: &Call, map: &ShardMap, is_wanted: impl Fn(&str) -> bool) -> Result<Venues, Problem> {
    let wanted: Vec<&VenueInfo> = map.venues().iter().filter(|venue| is_wanted(&venue.slug)).collect();
    let stored = |venue: VenueDefinition| {
        let (numbering, bundles) = (numbering(&venue), venue.checkout.bundles);
        (venue.slug, Stored { numbering, bundles })
    };
    definitions(call, wanted).map_ok(stored).try_collect().await
}

fn numbering(venue: &VenueDefinition) -> Option<(String, String)> {
    venue.seller.as_ref().map(Seller::numbering)
}

fn venues_of(bundle: &BundleDefinition) -> BTreeSet<&str> {
    bundle.legs.iter().map(|(venue, _)| venue.as_str()).collect()
}

/// Another venue that numbers its invoices as this one does.
fn same_series<'a>(venue: &VenueDefinition, others: &'a Venues) -> Option<&'a String> {
    let own = Some(numbering(venue)?);
    others
        .iter()
        .find(|(_, other)| other.numbering == own)
        .map(|(id, _)| id)
}

/// Refuses an edit that lets a pass into a venue of another network, or into one that the token does not cover. New
/// terms count like new venues: a manager must not turn a day at another museum into a year.
fn check_edited_passes(call: &Call, before: &VenueDefinition, after: &VenueDefinition) -> Result<(), Problem> {
    let (map, issuer) = (call.shard_map()?, call.venue(&after.slug, "{venue}")?);
    let terms = |pass: &PassDefinition| PassDefinition {
        venues: Vec::new(),
        ..pass.clone()
    };
    let (mut unknown, mut forbidden) = (Vec::new(), Vec::new());
    for (n, good) in after.goods.iter().enumerate() {
        let Some(pass) = &good.pass else { continue };
        let stored = before.good(&good.slug).and_then(|stored| stored.pass.as_ref());
        let agreed = stored.filter(|stored| terms(stored) == terms(pass));
        for id in pass
            .venues
            .iter()
            .filter(|id| agreed.is_none_or(|agreed| !agreed.venues.contains(id)))
        {
            let pointer = format!("/goods/{n}/venues");
            match map.venue(id).filter(|venue| may_admit(&issuer, venue)) {
                None => unknown.push(not_in_network(pointer, id)),
                Some(venue) if call.is_allowed_at(venue) => {}
                Some(_) => forbidden.push(Issue::new(pointer, format!("the token does not cover `{id}`"))),
            }
        }
    }
    if !unknown.is_empty() {
        return Err(invalid(Code::InvalidCatalogue, unknown));
    }
    if forbidden.is_empty() {
        return Ok(());
    }
    let detail = "Only a manager of a venue can add it to a pass, or change the terms on which it admits one. Nothing \
                  was changed; ask a manager of the whole network.";
    Err(Problem::new(Code::Forbidden, detail).issues(forbidden))
}

/// Refuses a file with a pass for a venue that is neither in the file nor in its network.
pub(super) fn check_imported_passes(call: &Call, network: &NetworkDefinition) -> Result<(), Problem> {
    let ids: BTreeSet<&String> = network.venues.iter().map(|venue| &venue.slug).collect();
    let mut issues = Vec::new();
    for (v, venue) in network.venues.iter().enumerate() {
        for (n, good) in venue.goods.iter().enumerate() {
            for id in good
                .pass
                .iter()
                .flat_map(|pass| &pass.venues)
                .filter(|id| !ids.contains(id))
            {
                if call.shard_map()?.venue(id).and_then(|stored| stored.network.as_deref()) != Some(network.id.as_str())
                {
                    issues.push(not_in_network(format!("/venues/{v}/goods/{n}/venues"), id));
                }
            }
        }
    }
    match issues.is_empty() {
        true => Ok(()),
        false => Err(invalid(Code::InvalidCatalogue, issues)),
    }
}

fn not_in_network(pointer: String, id: &str) -> Issue {
    Issue::new(
        pointer,
        format!("the network has no venue `{id}`; correct the id, or import that venue first"),
    )
}

/// Refuses an edit that gives a venue the invoice numbers of another one, or a pass a venue that it may not have.
pub(super) async fn check_edit(call: &Call, before: &VenueDefinition, after: &VenueDefinition) -> Result<(), Problem> {
    check_edited_passes(call, before, after)?;
    if after.seller.is_none() || numbering(after) == numbering(before) {
        return Ok(());
    }
    let others = read(call, &*call.shard_map()?, |id| id != after.slug).await?;
    if same_series(after, &others).is_none() {
        return Ok(());
    }
    let detail = "another venue with this tax number has the same series; choose another one";
    Err(invalid(
        Code::InvalidCatalogue,
        vec![Issue::new("/seller/series", detail)],
    ))
}

/// Refuses the new clashes of a file, and returns notes on the stored ones. Gives the file's venues the bundles that
/// they share with venues outside it.
pub(super) async fn check_import(
    call: &Call,
    map: &ShardMap,
    network: &mut NetworkDefinition,
) -> Result<Vec<String>, Problem> {
    let ids: BTreeSet<String> = network.venues.iter().map(|venue| venue.slug.clone()).collect();
    if map.venues().iter().all(|venue| ids.contains(&venue.slug)) {
        return Ok(Vec::new());
    }
    let own = read(call, map, |id| ids.contains(id)).await?;
    let is_new_series = |venue: &VenueDefinition| {
        let stored = own.get(&venue.slug).and_then(|stored| stored.numbering.clone());
        venue.seller.is_some() && stored != numbering(venue)
    };
    let is_new_bundle = |bundle: &BundleDefinition| {
        let mut stored = own.values().filter_map(|venue| venue.bundle(&bundle.slug));
        !stored.any(|stored| venues_of(stored) == venues_of(bundle))
    };
    let leaves_file = |bundle: &BundleDefinition| bundle.legs.iter().any(|(venue, _)| !ids.contains(venue));
    let needs_others = network.venues.iter().any(is_new_series)
        || network.bundles.iter().any(is_new_bundle)
        || own.values().flat_map(|venue| &venue.bundles).any(leaves_file);
    if !needs_others && network.bundles.is_empty() && network.venues.iter().all(|venue| venue.seller.is_none()) {
        return Ok(Vec::new());
    }
    let others = match read(call, map, |id| !ids.contains(id)).await {
        Ok(others) => others,
        Err(problem) if needs_others => return Err(problem),
        // Only notes are lost, so the shard of another venue does not stop this import.
        Err(_) => Venues::new(),
    };

    let (mut issues, mut notes) = (Vec::new(), Vec::new());
    for (n, venue) in network.venues.iter().enumerate() {
        let (Some(other), Some(seller)) = (same_series(venue, &others), &venue.seller) else {
            continue;
        };
        let clash = format!(
            "{} and {other} have the same tax number, and the series {} would give their invoices the same numbers",
            venue.slug, seller.series
        );
        match is_new_series(venue) {
            true => issues.push(Issue::new(
                format!("/venues/{n}/seller/series"),
                format!("{clash}; choose another one"),
            )),
            false => notes.push(format!("{clash}. Give one of them another `series`.")),
        }
    }
    // A copy that one of its venues has lost or replaced is left over, and cannot be sold.
    let is_whole = |bundle: &BundleDefinition| {
        venues_of(bundle).into_iter().all(|id| {
            let copy = own.get(id).or(others.get(id)).and_then(|leg| leg.bundle(&bundle.slug));
            copy.is_some_and(|copy| copy.legs == bundle.legs)
        })
    };
    for (n, bundle) in network.bundles.iter().enumerate() {
        // A stored bundle with a venue of the file is the same one, and the file replaces it.
        let is_another = |copy: &BundleDefinition| is_whole(copy) && copy.legs.iter().all(|(id, _)| !ids.contains(id));
        let holders = others
            .iter()
            .filter(|(_, other)| other.bundle(&bundle.slug).is_some_and(is_another));
        let holders: Vec<&String> = holders.map(|(id, _)| id).collect();
        if holders.is_empty() {
            continue;
        }
        let clash = format!(
            "venues outside this file have a bundle `{}`: {}",
            bundle.slug,
            listed(&holders)
        );
        match is_new_bundle(bundle) {
            true => issues.push(Issue::new(
                format!("/bundles/{n}/id"),
                format!("{clash}; choose another id or, if the bundle is yours, add these venues to the file"),
            )),
            false => notes.push(format!(
                "Also {clash}. Only the one with the oldest venue is on sale; give the other one another id."
            )),
        }
    }
    let mut kept = BTreeSet::new();
    for (n, venue) in network.venues.iter_mut().enumerate() {
        let is_replaced = |bundle: &BundleDefinition| network.bundles.iter().any(|new| new.slug == bundle.slug);
        let stored = own.get(&venue.slug).map_or(&[][..], |stored| &stored.bundles);
        for bundle in stored
            .iter()
            .filter(|bundle| leaves_file(bundle) && is_whole(bundle) && !is_replaced(bundle))
        {
            venue.checkout.bundles.push(bundle.clone());
            kept.insert(bundle.slug.as_str());
            if let Some(needed) = lacking(bundle, venue) {
                let detail = format!(
                    "the bundle `{}` needs {needed}; to change or remove the bundle, import all its venues in one file",
                    bundle.slug
                );
                issues.push(Issue::new(format!("/venues/{n}"), detail));
            }
        }
    }
    if !kept.is_empty() {
        notes.push(format!(
            "Bundles that also have venues outside this file stay as they are: {}.",
            listed(&Vec::from_iter(kept))
        ));
    }
    match issues.is_empty() {
        true => Ok(notes),
        false => Err(invalid(Code::InvalidCatalogue, issues)),
    }
}
