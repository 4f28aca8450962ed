//! Uploads objects to a bucket, with two things that `object_store` omits by default: enough time for slow connections,
//! and the checksums that a bucket with Object Lock requires. Some other stores reject these checksums (Backblaze
//! does), so objects are uploaded without them until the store requires them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::path::Path;
use object_store::{ClientConfigKey, ObjectStore, PutPayload, Result, RetryConfig};

use super::diagnosis::requires_checksum;

/// Timeout of one request, from connecting to the end of the response. This is enough for an object of 8 MiB at 230
/// kbit/s. `AWS_TIMEOUT` overrides it.
const REQUEST_TIMEOUT: &str = "5 minutes";

/// How long after the first attempt another one may begin. All attempts have the same signature, which S3 accepts for
/// 15 minutes, and the last attempt may take 5 minutes. With a longer `AWS_TIMEOUT`, a last attempt can fail because of
/// that limit.
const RETRY_TIMEOUT: Duration = Duration::from_secs(8 * 60);

/// A bucket. Cheap to clone.
#[derive(Clone, Debug)]
pub(super) struct Bucket {
    without_checksums: Arc<dyn ObjectStore>,
    /// The same bucket, but each upload includes the object's SHA-256.
    with_checksums: Arc<dyn ObjectStore>,
    needs_checksums: Arc<AtomicBool>,
}

impl Bucket {
    pub(super) fn open(builder: AmazonS3Builder) -> Result<Self> {
        let builder = with_timeouts(builder);
        Ok(Self {
            without_checksums: Arc::new(builder.clone().build()?),
            with_checksums: Arc::new(builder.with_checksum_algorithm(Checksum::SHA256).build()?),
            needs_checksums: Arc::default(),
        })
    }

    /// The store for reading and listing.
    pub(super) fn store(&self) -> Arc<dyn ObjectStore> {
        Arc::clone(&self.without_checksums)
    }

    pub(super) async fn put(&self, path: &Path, payload: PutPayload) -> Result<()> {
        if !self.needs_checksums.load(Ordering::Relaxed) {
            match self.without_checksums.put(path, payload.clone()).await {
                Err(error) if requires_checksum(&error) => self.needs_checksums.store(true, Ordering::Relaxed),
                ended => return ended.map(drop),
            }
        }
        self.with_checksums.put(path, payload).await.map(drop)
    }
}

fn with_timeouts(builder: AmazonS3Builder) -> AmazonS3Builder {
    let timeout = AmazonS3ConfigKey::Client(ClientConfigKey::Timeout);
    let retries = RetryConfig {
        retry_timeout: RETRY_TIMEOUT,
        ..RetryConfig::default()
    };
    let is_set = builder.get_config_value(&timeout) != AmazonS3Builder::new().get_config_value(&timeout);
    let builder = builder.with_retry(retries);
    if is_set {
        return builder;
    }
    builder.with_config(timeout, REQUEST_TIMEOUT)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]

    use std::io::{BufRead as _, BufReader, Read as _, Write as _};
    use std::net::{TcpListener, TcpStream};
    use std::sync::Mutex;

    use super::*;

    /// Amazon's response to an object without a checksum, if the bucket has a retention period.
    const REFUSED: &str = "<Error><Code>InvalidRequest</Code><Message>Content-MD5 OR x-amz-checksum- HTTP header is required for Put \
                           Object requests with Object Lock parameters</Message></Error>";

    /// A bucket with Object Lock: a server that rejects objects without a checksum as soon as it has read their
    /// headers, while their bodies are still being sent. Returns its address, and for each upload whether it had a
    /// checksum.
    fn locked() -> (String, Arc<Mutex<Vec<bool>>>) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        let uploads = Arc::<Mutex<Vec<bool>>>::default();
        let recorded = Arc::clone(&uploads);
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let _ = answer(stream.unwrap(), &recorded);
            }
        });
        (address, uploads)
    }

    fn answer(stream: TcpStream, uploads: &Mutex<Vec<bool>>) -> std::io::Result<()> {
        let mut reader = BufReader::new(stream);
        let (mut with_checksums, mut length) = (false, 0);
        loop {
            let mut line = String::new();
            reader.read_line(&mut line)?;
            let line = line.trim().to_ascii_lowercase();
            with_checksums |= line.starts_with("x-amz-checksum-sha256:");
            if let Some(value) = line.strip_prefix("content-length:") {
                length = value.trim().parse().unwrap();
            }
            if line.is_empty() {
                break;
            }
        }
        uploads.lock().unwrap().push(with_checksums);
        let (status, body) = if with_checksums {
            std::io::copy(&mut reader.by_ref().take(length), &mut std::io::sink())?;
            ("200 OK\r\netag: \"1\"", "")
        } else {
            ("400 Bad Request", REFUSED)
        };
        let length = body.len();
        write!(
            reader.get_mut(),
            "HTTP/1.1 {status}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n{body}"
        )?;
        // Closing the connection with unread bytes would reset it, and the client would not get the response.
        reader.get_ref().shutdown(std::net::Shutdown::Write)?;
        std::io::copy(&mut reader, &mut std::io::sink()).map(drop)
    }

    fn builder(endpoint: &str) -> AmazonS3Builder {
        AmazonS3Builder::new()
            .with_bucket_name("museums")
            .with_region("eu-west-1")
            .with_endpoint(endpoint)
            .with_allow_http(true)
            .with_access_key_id("key")
            .with_secret_access_key("secret")
    }

    #[tokio::test]
    async fn bucket_with_object_lock_gets_checksums_after_its_first_refusal() {
        let (address, uploads) = locked();
        let bucket = Bucket::open(builder(&address)).unwrap();
        for name in ["a", "b"] {
            let payload = PutPayload::from(vec![7; 8 << 20]);
            bucket.put(&Path::from(name), payload).await.unwrap();
        }
        assert_eq!(*uploads.lock().unwrap(), [false, true, true]);
    }

    #[test]
    fn request_timeout_is_five_minutes_unless_configured() {
        let timeout = AmazonS3ConfigKey::Client(ClientConfigKey::Timeout);
        let of = |builder: AmazonS3Builder| with_timeouts(builder).get_config_value(&timeout).unwrap();
        assert_eq!(of(builder("http://s3")), REQUEST_TIMEOUT);
        assert_eq!(of(builder("http://s3").with_config(timeout, "20m")), "20m");
    }
}
