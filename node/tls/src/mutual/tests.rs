//! Tests of handshakes between two processes: which succeed, which fail, and with which error on each side.
#![allow(clippy::unwrap_used, reason = "tests")]
use std::path::Path;

use rustls::pki_types::UnixTime;
use rustls::server::danger::ClientCertVerifier as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, duplex};

use super::*;
use crate::authority::{Authority, Holder, LEAF_DAYS};

/// Capacity of the in-memory connection.
const PIPE_BYTES: usize = 64 << 10;

struct Cluster {
    folder: tempfile::TempDir,
    authority: Authority,
}

impl Cluster {
    fn named(cluster: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let authority = Authority::create(folder.path(), cluster).unwrap();
        for role in ["node-1", "node-2", "router-a", "client-a"] {
            authority.add(&Holder::parse(role).unwrap(), &[], LEAF_DAYS).unwrap();
        }
        Self { folder, authority }
    }

    fn files(&self, role: &str) -> Files {
        Files::within(&self.folder.path().join(role))
    }

    fn mutual(&self, role: &str) -> MutualTls {
        MutualTls::read(&self.files(role)).unwrap()
    }
}

type Ends = (
    Result<client::TlsStream<DuplexStream>, HandshakeError>,
    Result<(server::TlsStream<DuplexStream>, Identity), HandshakeError>,
);

/// `caller` connects to node `wanted` (any node if `None`), and `callee` accepts.
async fn handshake(caller: &MutualTls, wanted: Option<u32>, callee: &MutualTls) -> Ends {
    let (near, far) = duplex(PIPE_BYTES);
    tokio::join!(caller.connect(near, wanted, "127.0.0.1"), callee.accept(far))
}

fn refused<T>(outcome: Result<T, HandshakeError>) -> String {
    match outcome {
        Err(HandshakeError::Refused(why)) => why,
        Err(error) => panic!("not refused, but {error}"),
        Ok(_) => panic!("not refused"),
    }
}

#[tokio::test]
async fn both_ends_learn_the_identity_of_the_other() {
    let cluster = Cluster::named("c");
    for (caller, wanted) in [("node-1", Some(2)), ("router-a", Some(2)), ("client-a", None)] {
        let (called, answered) = handshake(&cluster.mutual(caller), wanted, &cluster.mutual("node-2")).await;
        let (mut called, (mut answered, identity)) = (called.unwrap(), answered.unwrap());
        assert_eq!(identity.to_string(), format!("{caller}.c.rotunda"));
        assert_eq!(
            called.get_ref().1.protocol_version(),
            Some(rustls::ProtocolVersion::TLSv1_3)
        );
        called.write_all(b"hello").await.unwrap();
        called.flush().await.unwrap();
        let mut received = [0; 5];
        answered.read_exact(&mut received).await.unwrap();
        assert_eq!(&received, b"hello");
    }
}

#[tokio::test]
async fn the_certificate_of_another_node_is_refused() {
    let cluster = Cluster::named("c");
    let (called, _) = handshake(&cluster.mutual("router-a"), Some(1), &cluster.mutual("node-2")).await;
    let why = refused(called);
    assert!(
        why.contains("node-1.c.rotunda was called and node-2.c.rotunda answered"),
        "{why}"
    );
}

#[tokio::test]
async fn a_router_or_client_certificate_cannot_serve_as_a_node() {
    let cluster = Cluster::named("c");
    for wanted in [Some(1), None] {
        for callee in ["router-a", "client-a"] {
            let (called, _) = handshake(&cluster.mutual("node-1"), wanted, &cluster.mutual(callee)).await;
            refused(called);
        }
    }
}

#[tokio::test]
async fn certificates_of_another_authority_are_refused() {
    let (ours, theirs) = (Cluster::named("c"), Cluster::named("c"));
    let (called, _) = handshake(&ours.mutual("node-1"), Some(2), &theirs.mutual("node-2")).await;
    refused(called);
    // If the caller trusts both CAs, the server still refuses it.
    let both = [ours.files("node-1"), theirs.files("node-1")].map(|files| std::fs::read_to_string(files.ca).unwrap());
    std::fs::write(theirs.files("node-1").ca, both.concat()).unwrap();
    let (_, answered) = handshake(&theirs.mutual("node-1"), Some(2), &ours.mutual("node-2")).await;
    assert!(answered.is_err());
}

#[tokio::test]
async fn another_cluster_under_the_same_authority_is_refused() {
    let cluster = Cluster::named("c");
    let stranger = MutualTls::read(&signed(&cluster, "node-1.d.rotunda", 3000)).unwrap();
    let (called, _) = handshake(&stranger, None, &cluster.mutual("node-2")).await;
    let why = refused(called);
    assert!(why.contains("(node-2.c.rotunda) is of another cluster"), "{why}");
    // The server would refuse the client as well.
    let stranger = Files::within(&cluster.folder.path().join("stranger"));
    let shown = stranger.cert().certificates().unwrap().remove(0);
    let (roots, _) = authorities(cluster.files("node-1").ca(), Timestamp::now()).unwrap();
    let chain = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider());
    let client_verifier = ClientVerifier {
        ours: Identity::parse("node-2.c.rotunda").unwrap(),
        chain: chain.build().unwrap(),
    };
    let refused = client_verifier
        .verify_client_cert(&shown.der, &[], UnixTime::now())
        .unwrap_err();
    assert!(format!("{refused:?}").contains("OtherCluster"), "{refused:?}");
}

/// A certificate that the cluster's CA signed for any name, valid until the beginning of `year`.
fn signed(cluster: &Cluster, name: &str, year: i32) -> Files {
    let read = |file: &str| std::fs::read_to_string(cluster.folder.path().join("authority").join(file)).unwrap();
    let key = rcgen::KeyPair::from_pem(&read("key.pem")).unwrap();
    let authority = cluster.files("node-1").ca().certificates().unwrap().remove(0).contents;
    let mut named = rcgen::CertificateParams::default();
    named.distinguished_name = rcgen::DistinguishedName::new();
    let parts = [
        (rcgen::DnType::OrganizationName, authority.organization),
        (rcgen::DnType::CommonName, authority.common_name),
    ];
    for (kind, value) in parts {
        named.distinguished_name.push(kind, value.unwrap());
    }
    let issuer = rcgen::Issuer::new(named, key);
    let own = rcgen::KeyPair::generate().unwrap();
    let mut params = rcgen::CertificateParams::new(vec![name.to_owned()]).unwrap();
    params.not_after = rcgen::date_time_ymd(year, 1, 1);
    let folder = cluster.folder.path().join("stranger");
    std::fs::create_dir(&folder).unwrap();
    let files = Files::within(&folder);
    std::fs::write(&files.ca, read("ca.pem")).unwrap();
    std::fs::write(&files.cert, params.signed_by(&own, &issuer).unwrap().pem()).unwrap();
    secret(&files.key, &own.serialize_pem());
    files
}

fn secret(path: &Path, text: &str) {
    use std::os::unix::fs::PermissionsExt as _;
    std::fs::write(path, text).unwrap();
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o600)).unwrap();
}

#[tokio::test]
async fn a_caller_without_a_certificate_is_refused() {
    let cluster = Cluster::named("c");
    let (near, far) = duplex(PIPE_BYTES);
    let (roots, _) = authorities(cluster.files("node-1").ca(), Timestamp::now()).unwrap();
    let server_verifier = ServerVerifier {
        ours: Identity::parse("client-x.c.rotunda").unwrap(),
        roots: Arc::new(roots),
        provider: provider(),
    };
    let config = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&TLS13])
        .unwrap()
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(server_verifier))
        .with_no_client_auth();
    let name = ServerName::try_from("node-1.c.rotunda").unwrap();
    let connector = TlsConnector::from(Arc::new(config));
    let node = cluster.mutual("node-1");
    let (_, answered) = tokio::join!(connector.connect(name, near), node.accept(far));
    let why = refused(answered.map(|(_, identity)| identity));
    assert!(why.contains("no certificates"), "{why}");
}

/// The first message of a client that supports only TLS 1.2.
const HELLO_OF_TLS_1_2: &[u8] = &[
    0x16, 0x03, 0x01, 0x00, 0x3f, // a handshake record
    0x01, 0x00, 0x00, 0x3b, 0x03, 0x03, // a client hello of TLS 1.2
    7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,    // random
    0x00, // no session
    0x00, 0x02, 0xc0, 0x2b, // ECDHE-ECDSA-AES128-GCM-SHA256
    0x01, 0x00, // no compression
    0x00, 0x10, // extensions: curves, signatures
    0x00, 0x0a, 0x00, 0x04, 0x00, 0x02, 0x00, 0x17, //
    0x00, 0x0d, 0x00, 0x04, 0x00, 0x02, 0x04, 0x03,
];

#[tokio::test]
async fn tls_1_2_is_refused() {
    let cluster = Cluster::named("c");
    let (mut near, far) = duplex(PIPE_BYTES);
    near.write_all(HELLO_OF_TLS_1_2).await.unwrap();
    let why = refused(cluster.mutual("node-1").accept(far).await.map(|(_, identity)| identity));
    assert!(why.contains("does not support TLS 1.3"), "{why}");
    let mut alert = Vec::new();
    near.read_to_end(&mut alert).await.unwrap();
    // A fatal alert: protocol_version.
    assert_eq!((alert[0], &alert[5..]), (0x15, [2, 70].as_slice()), "{alert:?}");
}

#[tokio::test]
async fn a_silent_caller_times_out() {
    tokio::time::pause();
    let cluster = Cluster::named("c");
    let (_near, far) = duplex(PIPE_BYTES);
    let answered = cluster.mutual("node-1").accept(far).await;
    assert!(matches!(answered, Err(HandshakeError::Timeout)));
}

#[test]
fn an_expired_certificate_is_refused_at_both_ends() {
    let cluster = Cluster::named("c");
    let ours = Identity::parse("node-1.c.rotunda").unwrap();
    let (roots, _) = authorities(cluster.files("node-1").ca(), Timestamp::now()).unwrap();
    let roots = Arc::new(roots);
    let shown = cluster.files("node-2").cert().certificates().unwrap().remove(0);
    let at = |time: Timestamp| UnixTime::since_unix_epoch(Duration::from_secs(time.as_second().unsigned_abs()));
    let (good, over) = (
        at(Timestamp::now()),
        at(shown.contents.not_after + jiff::SignedDuration::from_secs(1)),
    );
    let server_verifier = ServerVerifier {
        ours: ours.clone(),
        roots: Arc::clone(&roots),
        provider: provider(),
    };
    let name = ServerName::try_from("node-2.c.rotunda").unwrap();
    let answered = |now| {
        use rustls::client::danger::ServerCertVerifier as _;
        server_verifier.verify_server_cert(&shown.der, &[], &name, &[], now)
    };
    answered(good).unwrap();
    assert!(answered(over).unwrap_err().to_string().contains("xpired"));
    let chain = WebPkiClientVerifier::builder_with_provider(roots, provider())
        .build()
        .unwrap();
    let client_verifier = ClientVerifier { ours, chain };
    client_verifier.verify_client_cert(&shown.der, &[], good).unwrap();
    assert!(client_verifier.verify_client_cert(&shown.der, &[], over).is_err());
}

#[test]
fn unusable_files_are_reported_with_the_remedy() {
    use std::os::unix::fs::PermissionsExt as _;
    let (cluster, other) = (Cluster::named("c"), Cluster::named("c"));
    let good = cluster.files("node-1");
    let error_of = |files: Files| {
        let problem = MutualTls::read(&files).err().unwrap();
        (problem.setting, problem.to_string())
    };
    let (setting, why) = error_of(Files {
        key: cluster.files("node-2").key,
        ..good.clone()
    });
    assert!(setting == "key" && why.contains("is not the key of"), "{why}");
    let (setting, why) = error_of(Files {
        ca: other.files("node-1").ca,
        ..good.clone()
    });
    assert!(
        setting == "cert" && why.contains("is not signed by an authority in"),
        "{why}"
    );
    let (setting, why) = error_of(Files {
        ca: good.cert.clone(),
        ..good.clone()
    });
    assert!(setting == "ca" && why.contains("exchanged"), "{why}");
    let (setting, why) = error_of(Files {
        cert: good.key.clone(),
        ..good.clone()
    });
    assert!(setting == "cert" && why.contains("BEGIN CERTIFICATE"), "{why}");
    let (setting, why) = error_of(Files {
        cert: "/nowhere/cert.pem".into(),
        ..good.clone()
    });
    assert!(setting == "cert" && why.contains("cannot be read"), "{why}");
    std::fs::set_permissions(&good.key, std::fs::Permissions::from_mode(0o644)).unwrap();
    let (setting, why) = error_of(good);
    assert!(setting == "key" && why.contains("chmod 600"), "{why}");
    let (setting, why) = error_of(signed(&cluster, "node-9.c.rotunda", 2020));
    assert!(setting == "cert" && why.contains("expired on"), "{why}");
}

#[tokio::test]
async fn new_certificates_apply_to_new_connections_only() {
    let cluster = Cluster::named("c");
    let (node, router) = (
        Trust::read(cluster.files("node-1")).unwrap(),
        Trust::read(cluster.files("router-a")).unwrap(),
    );
    let (called, answered) = handshake(&router.current(), Some(1), &node.current()).await;
    let (mut called, (mut answered, _)) = (called.unwrap(), answered.unwrap());
    assert_eq!(node.reload_if_changed(), Ok(false));
    let key = std::fs::read(cluster.files("node-1").key).unwrap();
    cluster.authority.renew().unwrap();
    // Only one side has the new certificate: both still trust each other.
    assert_eq!(node.reload_if_changed(), Ok(true));
    let (_, accepted) = handshake(&router.current(), Some(1), &node.current()).await;
    accepted.unwrap();
    assert_eq!(router.reload_if_changed(), Ok(true));
    answered.write_all(b"on").await.unwrap();
    answered.flush().await.unwrap();
    let mut received = [0; 2];
    called.read_exact(&mut received).await.unwrap();
    // A key that does not match the certificate is ignored.
    secret(&cluster.files("node-1").key, &String::from_utf8(key).unwrap());
    assert_eq!(node.reload_if_changed().unwrap_err().setting, "key");
    let (_, accepted) = handshake(&router.current(), Some(1), &node.current()).await;
    accepted.unwrap();
}

#[tokio::test]
async fn connections_succeed_at_every_step_of_replacing_the_authority() {
    let mut cluster = Cluster::named("c");
    let (node, router) = (
        Trust::read(cluster.files("node-1")).unwrap(),
        Trust::read(cluster.files("router-a")).unwrap(),
    );
    let old = cluster.mutual("router-a");
    for step in 0..3 {
        match step {
            0 => cluster.authority.begin_replacement().unwrap(),
            1 => drop(cluster.authority.renew().unwrap()),
            _ => cluster.authority.finish_replacement().unwrap(),
        }
        // The new files reach one process after the other.
        for renewed in [&node, &router] {
            assert_eq!(renewed.reload_if_changed(), Ok(true), "{step}");
            let (called, answered) = handshake(&router.current(), Some(1), &node.current()).await;
            called.unwrap();
            answered.unwrap();
        }
    }
    let (_, answered) = handshake(&old, Some(1), &node.current()).await;
    assert!(answered.is_err(), "certificates of the old CA are refused");
}
