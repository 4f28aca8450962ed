//! Creates certificates. Keys are P-256, which every client of the public listener supports, and which ring signs
//! fastest.

use std::time::Duration;

use jiff::Timestamp;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, date_time_ymd,
};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};

use super::{AuthorityError, MAX_DAYS, refuse};
use crate::files::Certificate;

pub(super) const DAY_SECONDS: i64 = 86_400;

/// New certificates are valid from one day ago, for machines whose clocks are slow.
pub(super) const BACKDATED_DAYS: u32 = 1;

/// A certificate and its key, in PEM.
pub(super) struct Issued {
    pub(super) pem: String,
    pub(super) key: String,
}

/// Which side of a connection the certificate is for.
#[derive(Clone, Copy)]
pub(super) enum Purpose {
    Server,
    Client,
    ClientAndServer,
}

fn cannot(what: &str) -> impl Fn(rcgen::Error) -> AuthorityError + '_ {
    move |error| AuthorityError {
        problem: format!("cannot create {what}: {error}"),
        next: "check the names given with --dns and --ip".to_owned(),
    }
}

impl Issued {
    pub(super) fn certificate(&self) -> Result<Certificate, AuthorityError> {
        let der = CertificateDer::from_pem_slice(self.pem.as_bytes()).map_err(|error| format!("{error:?}"));
        der.and_then(Certificate::of).map_err(|problem| AuthorityError {
            problem: format!("the authority's certificate {problem}"),
            next: "restore authority/cert.pem from a copy".to_owned(),
        })
    }

    fn signer(&self) -> Result<Issuer<'static, KeyPair>, AuthorityError> {
        let unusable = |error: rcgen::Error| AuthorityError {
            problem: format!("the certificate authority cannot sign: {error}"),
            next: "restore authority/cert.pem and authority/key.pem from a copy".to_owned(),
        };
        let key = KeyPair::from_pem(&self.key).map_err(unusable)?;
        let contents = self.certificate()?.contents;
        // Each certificate names the CA that signed it. Verifiers compare that name with the CA's own, so both must be
        // equal.
        let named = authority_name(
            contents.organization.as_deref().unwrap_or_default(),
            contents.common_name.as_deref().unwrap_or_default(),
        );
        Ok(Issuer::new(authority_params(named), key))
    }
}

/// The name of a CA: its cluster, and a number that distinguishes it from earlier ones.
fn authority_name(cluster: &str, number: &str) -> DistinguishedName {
    let mut name = DistinguishedName::new();
    name.push(DnType::OrganizationName, cluster);
    name.push(DnType::CommonName, number);
    name
}

/// The parameters of a CA that can sign processes but no other CAs.
fn authority_params(name: DistinguishedName) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = name;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

/// Makes the certificate valid for `days` from now on, and for the day before.
fn set_validity(params: &mut CertificateParams, days: u32) -> Result<(), AuthorityError> {
    if !(1..=MAX_DAYS).contains(&days) {
        return refuse(
            format!("a certificate cannot be valid for {days} days"),
            format!("use --days 1 to {MAX_DAYS}"),
        );
    }
    let now = u64::try_from(Timestamp::now().as_second()).unwrap_or_default();
    let day = DAY_SECONDS.unsigned_abs();
    let at = |seconds: u64| date_time_ymd(1970, 1, 1) + Duration::from_secs(seconds);
    params.not_before = at(now.saturating_sub(u64::from(BACKDATED_DAYS) * day));
    params.not_after = at(now + u64::from(days) * day);
    Ok(())
}

/// Creates a CA.
pub(super) fn authority(cluster: &str, days: u32) -> Result<Issued, AuthorityError> {
    let cannot = cannot("an authority");
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(&cannot)?;
    let number = format!("Rotunda authority {:08x}", rand::random::<u32>());
    let mut params = authority_params(authority_name(cluster, &number));
    set_validity(&mut params, days)?;
    let certificate = params.self_signed(&key).map_err(&cannot)?;
    Ok(Issued {
        pem: certificate.pem(),
        key: key.serialize_pem(),
    })
}

/// Whether the text is a DNS name, a wildcard name or an IP address.
fn is_name(name: &str) -> bool {
    ServerName::try_from(name.strip_prefix("*.").unwrap_or(name)).is_ok()
}

/// Creates a certificate for one process or listener.
pub(super) fn leaf(
    signing: &Issued,
    holder: &str,
    names: &[String],
    purpose: Purpose,
    days: u32,
) -> Result<Issued, AuthorityError> {
    let cannot = cannot(holder);
    if let Some(bad) = names.iter().find(|name| !is_name(name)) {
        return refuse(
            format!("{bad:?} is neither a DNS name nor an address"),
            "write --dns tickets.example.org or --ip 10.0.0.1",
        );
    }
    let mut params = CertificateParams::new(names).map_err(&cannot)?;
    set_validity(&mut params, days)?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, holder);
    params.use_authority_key_identifier_extension = true;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = match purpose {
        Purpose::Server => vec![ExtendedKeyUsagePurpose::ServerAuth],
        Purpose::Client => vec![ExtendedKeyUsagePurpose::ClientAuth],
        Purpose::ClientAndServer => vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth],
    };
    let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(&cannot)?;
    let certificate = params.signed_by(&key, &signing.signer()?).map_err(&cannot)?;
    Ok(Issued {
        pem: certificate.pem(),
        key: key.serialize_pem(),
    })
}

/// The cluster that the CA belongs to.
pub(super) fn cluster_of(signing: &Issued) -> Result<String, AuthorityError> {
    let organization = signing.certificate()?.contents.organization;
    organization.ok_or_else(|| AuthorityError {
        problem: "the authority's certificate names no cluster: it was not created by `rotunda certs`".to_owned(),
        next: "name a folder that `rotunda certs init` has created".to_owned(),
    })
}

/// Whether `authority` has signed the certificate. Compares only the names, because each CA has a unique one.
pub(super) fn is_signed_by(certificate: &Certificate, authority: &Certificate) -> bool {
    certificate.contents.issuer == authority.contents.subject
}
