//! Certificate checks during a handshake, as callbacks of rustls. A certificate must be signed by a trusted CA and name
//! a process of the same cluster. A server must also be a node; if the client requested a particular node, it must be
//! that node. Addresses are not checked, because a process may have any.

use std::fmt;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, OtherError, RootCertStore, SignatureScheme,
};

use crate::identity::{Identity, IdentityError, Role};

/// A valid certificate of the wrong process.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Mismatch {
    #[error("the certificate of the other side names no process: {0}")]
    NoIdentity(#[from] IdentityError),
    #[error("the other side ({found}) is of another cluster than this process ({ours}): check the addresses")]
    OtherCluster { found: Identity, ours: Identity },
    #[error("{requested_node} was called and {found} answered: check the addresses and certificates of both")]
    OtherNode { requested_node: Identity, found: Identity },
    #[error("{found} answered, which is not a node: check the address")]
    NotANode { found: Identity },
}

impl From<Mismatch> for Error {
    fn from(mismatch: Mismatch) -> Self {
        CertificateError::Other(OtherError(Arc::new(mismatch))).into()
    }
}

fn check_cluster(der: &[u8], ours: &Identity) -> Result<Identity, Mismatch> {
    let found = Identity::from_certificate(der)?;
    if found.cluster == ours.cluster {
        Ok(found)
    } else {
        Err(Mismatch::OtherCluster {
            found,
            ours: ours.clone(),
        })
    }
}

/// The node that a client asks for by the server name. rustls also keeps resumable sessions by this name, so a session
/// with one node is never resumed with another. A client that accepts any node gives the address as the server name,
/// and this function returns `None`.
pub(crate) fn requested_node(name: &ServerName<'_>) -> Option<Identity> {
    match name {
        ServerName::DnsName(name) => Identity::parse(name.as_ref()).ok(),
        _ => None,
    }
}

/// Checks the certificate of a server.
#[derive(Debug)]
pub(crate) struct ServerVerifier {
    pub(crate) ours: Identity,
    pub(crate) roots: Arc<RootCertStore>,
    pub(crate) provider: Arc<CryptoProvider>,
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        verify_server_cert_signed_by_trust_anchor(
            &ParsedCertificate::try_from(end_entity)?,
            &self.roots,
            intermediates,
            now,
            self.provider.signature_verification_algorithms.all,
        )?;
        let found = check_cluster(end_entity, &self.ours)?;
        if !matches!(found.role, Role::Node(_)) {
            return Err(Mismatch::NotANode { found }.into());
        }
        match requested_node(server_name) {
            Some(requested_node) if requested_node != found => {
                Err(Mismatch::OtherNode { requested_node, found }.into())
            }
            _ => Ok(ServerCertVerified::assertion()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, cert, signed, &self.provider.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, cert, signed, &self.provider.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

/// Checks the certificate of a client.
pub(crate) struct ClientVerifier {
    pub(crate) ours: Identity,
    pub(crate) chain: Arc<dyn ClientCertVerifier>,
}

impl fmt::Debug for ClientVerifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientVerifier")
            .field("ours", &self.ours)
            .finish_non_exhaustive()
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.chain.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let verified = self.chain.verify_client_cert(end_entity, intermediates, now)?;
        check_cluster(end_entity, &self.ours)?;
        Ok(verified)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chain.verify_tls12_signature(message, cert, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.chain.verify_tls13_signature(message, cert, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chain.supported_verify_schemes()
    }
}
