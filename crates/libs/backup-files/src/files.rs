//! Backup locations.

use crate::bucket::Bucket;
use crate::encryption::{Decryptor, Encryptor, is_encrypted, opening_keys};
use crate::folder::Folder;
use crate::keys::{Keys, invalid};
use crate::upload::Upload;
use crate::{BackupName, bucket};
use futures_util::future::try_join_all;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Maximum number of bytes that [`BackupFiles::beginning`] reads.
const BEGINNING_BYTES_MAX: u64 = 128 * 1024;

/// A folder or a bucket with backups. If there are keys, new files are encrypted, and encrypted files are decrypted
/// when they are read.
#[derive(Clone, Debug)]
pub struct BackupFiles {
    backend: Backend,
    keys: Option<Arc<Keys>>,
}

#[derive(Clone, Debug)]
enum Backend {
    Folder(Folder),
    Bucket(Bucket),
}

impl BackupFiles {
    /// The backups at a location: `s3://BUCKET/PREFIX`, or a folder, which is created when the first backup is written.
    /// A relative path is relative to `base`. The credentials, the region and the endpoint of a bucket are read from
    /// environment variables (`AWS_…`).
    pub fn open(location: &str, base: &Path, keys: Option<Arc<Keys>>) -> io::Result<Self> {
        let texts = std::env::vars_os()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
        Self::open_with(location, base, keys, &texts.collect())
    }

    /// Like [`Self::open`], but with these environment variables instead of those of the process.
    pub fn open_with(
        location: &str,
        base: &Path,
        keys: Option<Arc<Keys>>,
        variables: &BTreeMap<String, String>,
    ) -> io::Result<Self> {
        let backend = if Self::is_bucket(location) {
            Backend::Bucket(Bucket::open(location, variables)?)
        } else if location.contains("://") {
            // Refuse the location, so that a mistyped URL is not treated as a folder name.
            let why = "expected a folder, or a bucket as s3://BUCKET/PREFIX";
            return Err(io::Error::new(ErrorKind::InvalidInput, why));
        } else {
            Backend::Folder(Folder { path: base.join(location) })
        };
        Ok(Self { backend, keys })
    }

    /// Whether a location is a bucket.
    pub fn is_bucket(location: &str) -> bool {
        location.starts_with(bucket::SCHEME)
    }

    /// The folder; `None` for a bucket.
    pub fn folder(&self) -> Option<&Path> {
        match &self.backend {
            Backend::Folder(folder) => Some(&folder.path),
            Backend::Bucket(_) => None,
        }
    }

    /// The path of the folder or the URL of the bucket, for messages.
    pub fn display_place(&self) -> PathBuf {
        match &self.backend {
            Backend::Folder(folder) => folder.path.clone(),
            Backend::Bucket(bucket) => bucket.url.as_str().into(),
        }
    }

    /// The path or the URL of a file, for messages.
    pub fn display_path(&self, name: &BackupName) -> PathBuf {
        match &self.backend {
            Backend::Folder(folder) => folder.file(name),
            Backend::Bucket(bucket) => bucket.url(name).into(),
        }
    }

    /// The names of all backups and increments, sorted. Ignores other files.
    pub async fn list(&self) -> io::Result<Vec<BackupName>> {
        let mut names = match &self.backend {
            Backend::Folder(folder) => folder.list().await?,
            Backend::Bucket(bucket) => bucket.list().await?,
        };
        names.sort_unstable();
        names.dedup();
        Ok(names)
    }

    /// Reads the start of a file, at most 128 KiB. The start holds the file's metadata. Fails with
    /// [`InvalidData`](io::ErrorKind::InvalidData) if the file cannot be decrypted.
    pub async fn beginning(&self, name: &BackupName) -> io::Result<Vec<u8>> {
        let bytes = self.stored_beginning(name).await?;
        if !is_encrypted(&bytes) {
            return Ok(bytes);
        }
        let display_path = self.display_path(name);
        let piece = decryptor(bytes.as_slice(), &display_path, self.keys.as_deref())?.next_piece()?;
        Ok(piece.unwrap_or_default())
    }

    /// The fingerprints of the secret keys that open a file; none if it is not encrypted.
    pub async fn opening_keys(&self, name: &BackupName) -> io::Result<Vec<String>> {
        let bytes = self.stored_beginning(name).await?;
        match &self.keys {
            Some(keys) if is_encrypted(&bytes) => Ok(opening_keys(&bytes, keys)),
            _ => Ok(Vec::new()),
        }
    }

    async fn stored_beginning(&self, name: &BackupName) -> io::Result<Vec<u8>> {
        match &self.backend {
            Backend::Folder(folder) => folder.beginning(name, BEGINNING_BYTES_MAX).await,
            Backend::Bucket(bucket) => bucket.beginning(name, BEGINNING_BYTES_MAX).await,
        }
    }

    /// Returns local paths of the files. Files in a bucket are downloaded to `work` concurrently. Encrypted files are
    /// decrypted into `work`.
    pub async fn fetch(&self, names: &[&BackupName], work: &Path) -> io::Result<Vec<PathBuf>> {
        let paths: Vec<PathBuf> = match &self.backend {
            Backend::Folder(folder) => names.iter().map(|name| folder.file(name)).collect(),
            Backend::Bucket(bucket) => try_join_all(names.iter().map(|name| bucket.copy(name, work))).await?,
        };
        paths.iter().map(|path| decrypted(path, self.keys.as_deref(), work)).collect()
    }

    /// Begins to write a file, which gets its final name when complete. `writer` identifies this process among all
    /// processes that write to the same location.
    pub async fn begin(&self, name: &BackupName, writer: &str) -> io::Result<Upload> {
        let encryptor = self.keys.as_deref().map(Encryptor::new).transpose()?;
        let target = match &self.backend {
            Backend::Folder(folder) => folder.begin(name, writer).await?,
            Backend::Bucket(bucket) => bucket.begin(name),
        };
        Ok(Upload::new(target, encryptor))
    }

    /// Deletes a file, if it exists.
    pub async fn remove(&self, name: &BackupName) -> io::Result<()> {
        match &self.backend {
            Backend::Folder(folder) => folder.remove(name).await,
            Backend::Bucket(bucket) => bucket.remove(name).await,
        }
    }
}

/// The path of a file's plaintext. An encrypted file is decrypted into `work`; any other file is used in place.
pub fn decrypted(path: &Path, keys: Option<&Keys>, work: &Path) -> io::Result<PathBuf> {
    let mut beginning = Vec::new();
    let file = File::open(path).map_err(|error| about(path, &error))?;
    file.take(BEGINNING_BYTES_MAX).read_to_end(&mut beginning)?;
    if !is_encrypted(&beginning) {
        return Ok(path.to_owned());
    }
    // `age` reads a header of any size, so the header must first be found within the beginning.
    decryptor(beginning.as_slice(), path, keys)?;
    let mut input = decryptor(BufReader::new(File::open(path)?), path, keys)?;
    let to = work.join(path.with_extension("decrypted").file_name().unwrap_or_default());
    let mut copy = File::create(&to)?;
    while let Some(piece) = input.next_piece().map_err(|error| about(path, &error))? {
        copy.write_all(&piece)?;
    }
    if path.parent() == Some(work) {
        std::fs::remove_file(path)?;
    }
    Ok(to)
}

fn decryptor<R: io::BufRead>(input: R, path: &Path, keys: Option<&Keys>) -> io::Result<Decryptor<R>> {
    let keys =
        keys.ok_or_else(|| invalid(&format!("{} is encrypted, and there is no key", path.display())))?;
    Decryptor::new(input, &keys.secret).map_err(|error| about(path, &error))
}

fn about(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use object_store::memory::InMemory;

    fn keys() -> Arc<Keys> {
        Arc::new(Keys::parse(&Keys::new_file()).expect("a key file"))
    }

    /// Writes and reads files. Only complete files get their final names.
    async fn check(files: &BackupFiles) {
        let work = tempfile::tempdir().expect("a folder");
        assert!(files.list().await.expect("a missing folder is empty").is_empty());
        let names =
            ["prod-7.backup", "prod-7-9.increment"].map(|name| BackupName::parse(name).expect("a name"));
        for name in &names {
            let mut upload = files.begin(name, "prod-1").await.expect("begun");
            upload.write(b"half".to_vec()).await.expect("written");
            upload.abort().await;
            assert!(!files.list().await.expect("a list").contains(name));

            let mut upload = files.begin(name, "prod-1").await.expect("begun");
            upload.write(b"all of ".to_vec()).await.expect("written");
            upload.write(name.to_string().into_bytes()).await.expect("written");
            assert!(upload.finish().await.expect("complete") >= 7 + name.to_string().len() as u64);
        }
        assert_eq!(files.list().await.expect("a list"), names);
        let paths = files.fetch(&[&names[0], &names[1]], work.path()).await.expect("read");
        for (path, name) in paths.iter().zip(&names) {
            let expected = format!("all of {name}").into_bytes();
            assert_eq!(std::fs::read(path).expect("a file"), expected);
            assert_eq!(files.beginning(name).await.expect("readable"), expected);
            if files.keys.is_some() {
                for keys in [None, Some(keys())] {
                    let other = BackupFiles { keys, ..files.clone() };
                    let refused = other.beginning(name).await.expect_err("another key");
                    assert!(refused.to_string().contains("encrypted"), "{refused}");
                }
            }
            files.remove(name).await.expect("deleted");
            files.remove(name).await.expect("nothing to delete");
        }
        assert!(files.list().await.expect("a list").is_empty());
    }

    #[tokio::test]
    async fn files_are_written_to_a_folder() {
        for keys in [None, Some(keys())] {
            let dir = tempfile::tempdir().expect("a folder");
            check(&BackupFiles::open("new", dir.path(), keys).expect("a folder")).await;
            let left = std::fs::read_dir(dir.path().join("new")).expect("a folder").count();
            assert_eq!(left, 0, "no incomplete file is left");
        }
    }

    #[tokio::test]
    async fn files_are_written_to_a_bucket() {
        for keys in [None, Some(keys())] {
            let bucket = Bucket::new("s3://bucket/some/prefix", Arc::new(InMemory::new()));
            check(&BackupFiles { backend: Backend::Bucket(bucket), keys }).await;
        }
    }
}
