//! TLS with an own CA, over real connections to a listener that the test starts on loopback. Names are resolved by the
//! fake network.

use std::path::PathBuf;
use std::sync::Arc;

use rotunda_tls::authority::{Authority, Holder};
use rotunda_tls::files::Files;
use rotunda_tls::https::{HttpsAcceptor, HttpsFiles};
use rotunda_tls::reload::TlsMaterial as _;
use rotunda_webhooks::{Resolver as _, SendError, Sender, SystemResolver, TcpConnector, Trust};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpListener;

use crate::fake::{Network, OK, policy, read_request, status, system_trust};

/// A receiver with a certificate for `receiver.test`. It responds with 200.
struct Receiver {
    port: u16,
    ca_file: PathBuf,
    _folder: tempfile::TempDir,
}

impl Receiver {
    async fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let authority = Authority::create(&folder.path().join("ca"), "museum").unwrap();
        let issued = authority.add(&Holder::Https("hooks".into()), &["receiver.test".into()], 1);
        let Files { ca, cert, key } = Files::within(&issued.unwrap());
        let acceptor = HttpsAcceptor::read(&HttpsFiles { cert, key }).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                if let Ok((mut stream, _)) = acceptor.accept(stream).await {
                    while read_request(&mut stream).await.is_some() {
                        stream.write_all(OK.as_bytes()).await.unwrap();
                    }
                }
            }
        });
        Self {
            port,
            ca_file: ca,
            _folder: folder,
        }
    }

    async fn send_to(&self, host: &str, trust: Trust) -> Result<u16, SendError> {
        let names = Network::default();
        names.set_name(host, &["127.0.0.1"]);
        let sender = Sender::with_network(policy(&["127.0.0.1"]), trust, Arc::new(names), Arc::new(TcpConnector));
        status(&sender.client(format!("https://{host}:{}/", self.port).parse().unwrap())).await
    }
}

#[tokio::test]
async fn a_certificate_needs_a_trusted_ca_and_the_name_in_the_url() {
    let receiver = Receiver::start().await;
    let own = Trust::load(Some(&receiver.ca_file)).unwrap();
    assert_eq!(receiver.send_to("receiver.test", own.clone()).await, Ok(200));
    assert_eq!(receiver.send_to("receiver.test.", own.clone()).await, Ok(200));
    let wrong_name = Err(SendError::Tls("the certificate is not valid for the URL's host"));
    assert_eq!(receiver.send_to("other.test", own.clone()).await, wrong_name);
    assert_eq!(receiver.send_to("127.0.0.1", own).await, wrong_name);
    let error = receiver.send_to("receiver.test", system_trust()).await.unwrap_err();
    assert!(error.to_string().contains("unknown authority"), "{error}");
}

#[tokio::test]
async fn https_to_a_port_with_http_is_explained() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("https://{}/", listener.local_addr().unwrap());
    let client = Sender::new(policy(&["127.0.0.1"]), system_trust()).client(url.parse().unwrap());
    let (result, _open) = tokio::join!(status(&client), async {
        let (mut stream, _) = listener.accept().await.unwrap();
        stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await.unwrap();
        stream
    });
    assert_eq!(
        result,
        Err(SendError::Tls("the receiver does not use TLS on this port"))
    );
}

#[test]
fn a_wrong_ca_file_is_named() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let error = Trust::load(Some(file.path())).err().unwrap();
    assert_eq!((error.setting, error.path.as_path()), ("webhook_ca_file", file.path()));
    assert!(error.problem.contains("contains no certificate"), "{error}");
}

/// An address in place of a name, which needs no name server.
#[tokio::test]
async fn the_system_resolver_returns_the_answer_of_its_thread() {
    let found = SystemResolver.resolve("127.0.0.1").await.unwrap();
    assert_eq!(found, [std::net::Ipv4Addr::LOCALHOST]);
}
