//! `max_total` of a booking: the price that the buyer has seen. The venue's shard compares it with the price in the
//! entry that would hold the places, so a refusal holds nothing.

use rotunda_booking::command::HoldExtras;
use rotunda_front::body;
use rotunda_front::call::Call;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::ORDERS;
use serde::Deserialize;
use utoipa::ToSchema;

/// The highest acceptable price.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct MaxTotal {
    /// Amount in minor units.
    #[schema(example = 3800)]
    pub(crate) amount: i64,
    /// ISO 4217 code.
    #[schema(example = "EUR")]
    pub(crate) currency: String,
}

impl MaxTotal {
    /// Adds the limit to a hold at this venue.
    pub(crate) async fn add_to(self, extras: &mut HoldExtras, call: &Call, venue: &VenueInfo) -> Result<(), Problem> {
        let version = call.shard_map()?.cluster_version();
        if version < ORDERS {
            let detail = format!(
                "`max_total` needs cluster version {ORDERS}, and this cluster has version {version}. Leave it out, or \
                 upgrade every node and run `rotunda cluster version finalize`."
            );
            return Err(Problem::new(Code::NodesBehind, detail));
        }
        // Without a catalogue, the shard refuses the hold.
        if let Some(catalogue) = call.catalogue(venue).await?
            && catalogue.definition.currency != self.currency
        {
            let detail = format!("the booking is in {}", catalogue.definition.currency);
            return Err(body::invalid_field("/max_total/currency", detail));
        }
        extras.max_total = Some(self.amount);
        Ok(())
    }
}
