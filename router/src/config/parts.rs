//! Converts the settings to the parts that `rotunda-front` is built from. It does not know [`Config`], so that a new
//! setting of a feature recompiles only the program.

use std::sync::Arc;

use rotunda_front::auth::{TokenError, Tokens};
use rotunda_front::backend::Backend;
use rotunda_front::connections::limit::ConnectionSettings;
use rotunda_front::limits::rate_limit::QuotaSettings;
use rotunda_front::server::ListenSettings;
use rotunda_front::state::{Addresses, StateParts};
use rotunda_front::trace::RandomSource;
use rotunda_payments::Worker;
use rotunda_payments::settings::ProviderSetting;

use super::Config;

impl Config {
    /// The quotas.
    #[must_use]
    pub fn quotas(&self) -> QuotaSettings {
        QuotaSettings {
            rate_limit: self.rate_limit,
            rate_limit_token: self.rate_limit_token,
            rate_limit_loopback: self.rate_limit_loopback,
            rate_limit_venue: self.rate_limit_venue,
            limit: self.limit.clone(),
            venue_limit: self.venue_limit.clone(),
        }
    }

    /// The settings of the listeners.
    #[must_use]
    pub fn listeners(&self) -> ListenSettings {
        ListenSettings {
            http: self.http,
            https: self.https.listener(),
            admin: self.admin,
            connections: ConnectionSettings {
                max_connections: self.max_connections,
                max_connections_per_address: self.max_connections_per_address,
                max_connections_loopback: self.max_connections_loopback,
                trusted_proxy: self.trusted_proxy.clone(),
                proxy_protocol: self.proxy_protocol.clone(),
            },
            header_timeout: self.header_timeout.0,
            idle_timeout: self.idle_timeout.0,
            drain_delay: self.drain_delay.0,
            drain_timeout: self.drain_timeout.0,
        }
    }

    pub(super) fn tokens(&self) -> Result<Tokens, TokenError> {
        Tokens::new(&self.admin_token, &self.token)
    }

    /// The settings of the web pages.
    fn site(&self) -> rotunda_web::Settings {
        rotunda_web::Settings {
            payment_origins: self.payment_provider.iter().map(ProviderSetting::page_origin).collect(),
            stores_contacts: self.contact_keys_file.is_some(),
            sends_mail: self.sends_mail,
        }
    }

    pub(crate) fn state_parts(
        &self,
        backend: Arc<dyn Backend>,
        random: Arc<dyn RandomSource>,
        worker: Worker,
    ) -> Result<StateParts, TokenError> {
        Ok(StateParts {
            backend,
            random,
            worker,
            tokens: self.tokens()?,
            quotas: self.quotas(),
            site: self.site(),
            addresses: Addresses {
                http: self.http,
                admin: self.admin,
            },
            admin_host: self.admin_host.clone(),
            claim_key: self.claim_key.clone(),
            contact_keys_file: self.contact_keys_file.clone(),
            trusted_proxy: self.trusted_proxy.clone(),
            forwarded_hops: self.forwarded_hops,
            allowed_origin: self.allowed_origin.clone(),
            max_held_per_address: self.max_held_per_address,
            max_in_flight: self.max_in_flight,
            memory: self.memory.0,
            live_venues: self.live_venues,
            live_streams: self.live_streams,
            live_streams_per_caller: self.live_streams_per_caller,
            request_deadline: self.request_deadline.0,
            import_deadline: self.import_deadline.0,
        })
    }
}
