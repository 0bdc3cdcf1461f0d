//! Backups in an S3 bucket.

use crate::BackupName;
use crate::upload::UploadTarget;
use futures_util::TryStreamExt as _;
use object_store::aws::AmazonS3Builder;
use object_store::buffered::BufWriter;
use object_store::path::Path as ObjectPath;
use object_store::{GetOptions, ObjectStore, ObjectStoreExt as _};
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::fs::File;
use tokio::io::AsyncWriteExt as _;

/// Number of parts of a large file that are sent at the same time, 10 MiB each.
const PARTS_AT_ONCE: usize = 2;
/// Size of the parts in which an object is read, in bytes. Reading in parts keeps each request short: a request and all
/// its retries must finish within three minutes.
const READ_BYTES: u64 = 8 * 1024 * 1024;
/// The prefix of a bucket URL.
pub(crate) const SCHEME: &str = "s3://";

/// A bucket, or the part of a bucket under a prefix.
#[derive(Clone, Debug)]
pub(crate) struct Bucket {
    store: Arc<dyn ObjectStore>,
    /// `s3://BUCKET/PREFIX`, without a slash at the end.
    url: String,
    prefix: ObjectPath,
}

impl Bucket {
    /// The bucket at a URL. Does not connect to it.
    pub(crate) fn open(url: &str) -> io::Result<Self> {
        let name = url.strip_prefix(SCHEME).and_then(|place| place.split('/').next());
        if name.is_none_or(str::is_empty) {
            return Err(io::Error::new(ErrorKind::InvalidInput, "expected s3://BUCKET/PREFIX"));
        }
        let builder = AmazonS3Builder::from_env().with_url(url);
        // Without `with_allow_http`, an endpoint with http:// would be refused.
        Ok(Self::new(url, Arc::new(builder.with_allow_http(true).build()?)))
    }

    pub(crate) fn new(url: &str, store: Arc<dyn ObjectStore>) -> Self {
        let url = url.trim_end_matches('/').to_owned();
        let place = url.strip_prefix(SCHEME).unwrap_or_default();
        let prefix = place.split_once('/').map(|(_, prefix)| ObjectPath::from(prefix)).unwrap_or_default();
        Self { store, url, prefix }
    }

    pub(crate) fn url(&self, name: &BackupName) -> String {
        format!("{}/{name}", self.url)
    }

    fn object(&self, name: &BackupName) -> ObjectPath {
        self.prefix.clone().join(name.to_string())
    }

    pub(crate) async fn list(&self) -> io::Result<Vec<BackupName>> {
        let found = self.store.list_with_delimiter(Some(&self.prefix)).await?;
        let names = found.objects.iter().filter_map(|object| object.location.filename());
        Ok(names.filter_map(BackupName::parse).collect())
    }

    /// The first bytes, at most `limit`.
    pub(crate) async fn beginning(&self, name: &BackupName, limit: u64) -> io::Result<Vec<u8>> {
        Ok(self.store.get_range(&self.object(name), 0..limit).await?.into())
    }

    /// Copies an object to a folder. Returns the path of the copy.
    pub(crate) async fn copy(&self, name: &BackupName, to: &Path) -> io::Result<PathBuf> {
        let (object, path) = (self.object(name), to.join(name.to_string()));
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
        match self.store.delete(&self.object(name)).await.map_err(io::Error::from) {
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
    use object_store::memory::InMemory;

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
