//! TLS for Rotunda: the certificates of a cluster's processes, and connections that use them. Nodes, routers and tools
//! authenticate each other with certificates of the cluster's own certificate authority (CA), over TLS 1.3 only. The
//! name in a certificate determines what a caller may do, and whether the right node has answered.
//!
//! - [`identity`]: the process that a certificate names.
//! - [`files`]: certificate and key files, and the checks on them.
//! - [`mutual`]: connections inside the cluster, with certificates on both sides.
//! - [`https`]: the public HTTPS listener of a router.
//! - [`https_client`]: what our own tools need to call that listener.
//! - [`reload`]: loads new files without interrupting connections.
//! - [`authority`]: the CA, which creates the files.
//!
//! Servers, the client library and the `rotunda` command use this crate. It knows nothing of bookings and gRPC: which
//! caller may use which method is decided in `node/src/grpc/authorization.rs`.

pub mod authority;
mod der;
pub mod files;
pub mod https;
pub mod https_client;
pub mod identity;
pub mod mutual;
pub mod reload;
mod verifiers;

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

/// The only cryptography provider: ring.
fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}
