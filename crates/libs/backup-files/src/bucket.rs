//! Backups in an S3 bucket.

use crate::BackupName;
use crate::upload::UploadTarget;
use futures_util::TryStreamExt as _;
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, Checksum};
use object_store::buffered::BufWriter;
use object_store::path::Path as ObjectPath;
use object_store::{ClientConfigKey, GetOptions, ObjectStore, ObjectStoreExt as _};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::fs::File;
use tokio::io::AsyncWriteExt as _;

/// Number of parts of a large file that are sent at the same time, 10 MiB each.
const PARTS_AT_ONCE: usize = 2;
/// Time limit of a request, unless `AWS_TIMEOUT` sets another. The parts that are sent at the same time need a link of
/// 0.6 Mbit/s to stay within it.
const REQUEST_TIMEOUT: &str = "5min";
/// Size of the parts in which an object is read, in bytes. Reading in parts keeps each request short.
const READ_BYTES: u64 = 8 * 1024 * 1024;
/// The variable with which the AWS SDKs turn off the checksums of uploads, for stores that refuse them.
const CHECKSUM_VARIABLE: &str = "AWS_REQUEST_CHECKSUM_CALCULATION";
/// The prefix of a bucket URL.
pub(crate) const SCHEME: &str = "s3://";

/// A bucket, or the part of a bucket under a prefix.
#[derive(Clone, Debug)]
pub(crate) struct Bucket {
    store: Arc<dyn ObjectStore>,
    /// `s3://BUCKET/PREFIX`, without a slash at the end.
    pub(crate) url: String,
    prefix: ObjectPath,
    /// The percent-encoded prefix, if it differs. Release 0.1.0 stored its files there. Nothing new is written to it.
    encoded_prefix: Option<ObjectPath>,
}

impl Bucket {
    /// The bucket at a URL, with the options in the variables `AWS_…`. Does not connect to it.
    pub(crate) fn open(url: &str, variables: &BTreeMap<String, String>) -> io::Result<Self> {
        let name = url.strip_prefix(SCHEME).and_then(|place| place.split('/').next());
        if name.is_none_or(str::is_empty) {
            return Err(io::Error::new(ErrorKind::InvalidInput, "expected s3://BUCKET/PREFIX"));
        }
        // Objects are deleted one at a time, and some stores lack the request that deletes several.
        let mut builder = AmazonS3Builder::new()
            .with_config(AmazonS3ConfigKey::Client(ClientConfigKey::Timeout), REQUEST_TIMEOUT)
            .with_disable_bulk_delete(true);
        // A bucket with Object Lock refuses uploads without a checksum.
        match variables.get(CHECKSUM_VARIABLE).map(|value| value.to_ascii_lowercase()).as_deref() {
            None | Some("" | "when_supported") => builder = builder.with_checksum_algorithm(Checksum::SHA256),
            Some("when_required") => {}
            Some(_) => {
                let why = format!("{CHECKSUM_VARIABLE} must be when_supported or when_required");
                return Err(io::Error::new(ErrorKind::InvalidInput, why));
            }
        }
        for (name, value) in variables.iter().filter(|(name, _)| name.starts_with("AWS_")) {
            if let Ok(key) = name.to_ascii_lowercase().parse() {
                builder = builder.with_config(key, value);
            }
        }
        // Without `with_allow_http`, an endpoint with http:// would be refused.
        Ok(Self::new(url, Arc::new(builder.with_url(url).with_allow_http(true).build()?)))
    }

    pub(crate) fn new(url: &str, store: Arc<dyn ObjectStore>) -> Self {
        let url = url.trim_end_matches('/').to_owned();
        let place = url.strip_prefix(SCHEME).unwrap_or_default();
        let parts: Vec<&str> = place.split('/').skip(1).filter(|part| !part.is_empty()).collect();
        let encoded = ObjectPath::from(parts.join("/"));
        // A part such as `..` cannot be sent as it is written, so it stays encoded.
        let prefix = ObjectPath::parse(parts.join("/")).unwrap_or_else(|_| encoded.clone());
        let encoded_prefix = Some(encoded).filter(|encoded| *encoded != prefix);
        Self { store, url, prefix, encoded_prefix }
    }

    pub(crate) fn url(&self, name: &BackupName) -> String {
        format!("{}/{name}", self.url)
    }

    fn object(&self, name: &BackupName) -> ObjectPath {
        self.prefix.clone().join(name.to_string())
    }

    /// The object of an existing file, which may be under the encoded prefix.
    async fn find(&self, name: &BackupName) -> io::Result<ObjectPath> {
        let object = self.object(name);
        let Some(encoded) = &self.encoded_prefix else { return Ok(object) };
        if !matches!(self.store.head(&object).await, Err(object_store::Error::NotFound { .. })) {
            return Ok(object);
        }
        let older = encoded.clone().join(name.to_string());
        match self.store.head(&older).await {
            Ok(_) => Ok(older),
            Err(object_store::Error::NotFound { .. } | object_store::Error::PermissionDenied { .. }) => {
                Ok(object)
            }
            Err(error) => Err(error.into()),
        }
    }

    pub(crate) async fn list(&self) -> io::Result<Vec<BackupName>> {
        let mut names = self.list_under(&self.prefix).await?;
        if let Some(encoded) = &self.encoded_prefix {
            match self.list_under(encoded).await {
                // A policy that permits only the prefix as it is written has never permitted files under the other.
                Err(error) if error.to_string().contains("AccessDenied") => {}
                older => names.extend(older?),
            }
        }
        Ok(names)
    }

    async fn list_under(&self, prefix: &ObjectPath) -> io::Result<Vec<BackupName>> {
        let found = self.store.list_with_delimiter(Some(prefix)).await?;
        let names = found.objects.iter().filter_map(|object| object.location.filename());
        Ok(names.filter_map(BackupName::parse).collect())
    }

    /// The first bytes, at most `limit`.
    pub(crate) async fn beginning(&self, name: &BackupName, limit: u64) -> io::Result<Vec<u8>> {
        Ok(self.store.get_range(&self.find(name).await?, 0..limit).await?.into())
    }

    /// Copies an object to a folder. Returns the path of the copy.
    pub(crate) async fn copy(&self, name: &BackupName, to: &Path) -> io::Result<PathBuf> {
        let object = self.find(name).await?;
        let path = to.join(name.to_string());
        let found = self.store.head(&object).await?;
        let mut file = File::create(&path).await?;
        for part in parts(found.size) {
            // All parts must come from the same version of the object.
            let options = GetOptions::new().with_range(Some(part)).with_if_match(found.e_tag.clone());
            let mut content = self.store.get_opts(&object, options).await?.into_stream();
            while let Some(chunk) = content.try_next().await? {
                file.write_all(&chunk).await?;
            }
        }
        file.flush().await?;
        Ok(path)
    }

    pub(crate) fn begin(&self, name: &BackupName) -> UploadTarget {
        let writer = BufWriter::new(self.store.clone(), self.object(name));
        UploadTarget::Object(Box::new(writer.with_max_concurrency(PARTS_AT_ONCE)))
    }

    pub(crate) async fn remove(&self, name: &BackupName) -> io::Result<()> {
        match self.store.delete(&self.find(name).await?).await.map_err(io::Error::from) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }
}

/// The parts in which an object of this size is read.
fn parts(size: u64) -> impl Iterator<Item = Range<u64>> {
    let begins = (0..size.div_ceil(READ_BYTES)).map(|part| part * READ_BYTES);
    begins.map(move |begin| begin..size.min(begin + READ_BYTES))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::upload::Upload;
    use object_store::memory::InMemory;
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;

    /// The heads of the requests, in lower case, with which an empty file is written and deleted.
    async fn requests(more: &[(&str, &str)]) -> Vec<String> {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let endpoint = format!("http://{}", listener.local_addr().expect("an address"));
        let server = std::thread::spawn(move || {
            let answer = |mut stream: std::net::TcpStream| {
                let lines = BufReader::new(&stream).lines().map(|line| line.expect("a line"));
                let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let response =
                    "HTTP/1.1 200 OK\r\nETag: \"1\"\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
                stream.write_all(response.as_bytes()).expect("sent");
                head.join("\n").to_lowercase()
            };
            listener.incoming().take(2).map(|stream| answer(stream.expect("a connection"))).collect()
        });
        let own =
            [("AWS_ENDPOINT_URL", &*endpoint), ("AWS_ACCESS_KEY_ID", "a"), ("AWS_SECRET_ACCESS_KEY", "b")];
        let variables = own.iter().chain(more).map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let bucket = Bucket::open("s3://bucket/prod", &variables.collect()).expect("a bucket");
        let name = BackupName::parse("prod-7.backup").expect("a name");
        Upload::new(bucket.begin(&name), None).finish().await.expect("written");
        bucket.remove(&name).await.expect("deleted");
        server.join().expect("two requests")
    }

    #[tokio::test]
    async fn uploads_have_a_checksum_and_objects_are_deleted_singly() {
        let sent = requests(&[]).await;
        assert!(sent[0].starts_with("put ") && sent[0].contains("\nx-amz-checksum-sha256:"), "{sent:?}");
        assert!(sent[1].starts_with("delete /bucket/prod/prod-7.backup "), "{sent:?}");
        let sent = requests(&[(CHECKSUM_VARIABLE, "when_required")]).await;
        assert!(!sent[0].contains("x-amz-checksum"), "{sent:?}");
    }

    #[tokio::test]
    async fn the_prefix_is_used_as_written_and_files_under_the_encoded_one_are_found() {
        let bucket = Bucket::new("s3://bucket/prod~eu//größe/", Arc::new(InMemory::new()));
        let [old, new] = ["c-1.backup", "c-2.backup"].map(|name| BackupName::parse(name).expect("a name"));
        let path = |text: &str| ObjectPath::parse(text).expect("a path");
        bucket.store.put(&path("prod%7Eeu/gr%C3%B6%C3%9Fe/c-1.backup"), "old".into()).await.expect("stored");
        Upload::new(bucket.begin(&new), None).finish().await.expect("written");
        bucket.store.head(&path("prod~eu/größe/c-2.backup")).await.expect("the key is as written");
        assert_eq!(bucket.list().await.expect("a list"), [new.clone(), old.clone()]);
        assert_eq!(bucket.beginning(&old, 2).await.expect("read"), b"ol");
        let work = tempfile::tempdir().expect("a folder");
        assert_eq!(
            std::fs::read(bucket.copy(&old, work.path()).await.expect("copied")).expect("a file"),
            b"old"
        );
        bucket.remove(&old).await.expect("deleted");
        assert_eq!(bucket.list().await.expect("a list"), [new]);
    }

    #[tokio::test]
    async fn a_large_object_is_copied_in_parts() {
        let bucket = Bucket::new("s3://bucket", Arc::new(InMemory::new()));
        let name = BackupName::parse("prod-7.backup").expect("a name");
        let mut content = vec![1_u8; 8 * 1024 * 1024];
        content.extend([2, 3]);
        let sizes: Vec<u64> = parts(content.len() as u64).map(|part| part.end - part.start).collect();
        assert_eq!(sizes, [READ_BYTES, 2]);
        bucket.store.put(&bucket.object(&name), content.clone().into()).await.expect("stored");
        let work = tempfile::tempdir().expect("a folder");
        let copy = bucket.copy(&name, work.path()).await.expect("copied");
        assert!(std::fs::read(copy).expect("the copy") == content);
    }
}
