//! Backups in a folder or a bucket.

use application::jobs::with_causes;
use application::ports::{BackupContent, BackupHead, BackupName, BackupStore};
use async_trait::async_trait;
use backup_files::BackupFiles;
use domain::{LogPosition, Timestamp};
use futures::future::try_join_all;
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Number of heads that are read at the same time.
const READ_AT_ONCE: usize = 16;

/// Reads the time and the end of a file from its first bytes. The path is for messages.
pub type HeadReader = fn(&[u8], &BackupName, &Path) -> io::Result<(Timestamp, Option<LogPosition>)>;

/// The files of a place, with the heads that were read, so that each is read once.
#[derive(Debug)]
pub struct FileStore {
    files: BackupFiles,
    read_head: HeadReader,
    /// Identifies this process among all that write to the place.
    writer: String,
    heads: Mutex<BTreeMap<BackupName, BackupHead>>,
}

impl FileStore {
    pub fn new(files: BackupFiles, read_head: HeadReader, writer: String) -> Self {
        Self { files, read_head, writer, heads: Mutex::default() }
    }

    fn known(&self) -> MutexGuard<'_, BTreeMap<BackupName, BackupHead>> {
        self.heads.lock()
    }

    async fn copy(&self, name: &BackupName, mut content: Box<dyn BackupContent>) -> io::Result<u64> {
        let mut upload = self.files.begin(name, &self.writer).await?;
        let copied = async {
            while let Some(chunk) = content.next().await.map_err(io::Error::other)? {
                upload.write(chunk).await?;
            }
            Ok(())
        };
        if let Err(error) = copied.await {
            upload.abort().await;
            return Err(error);
        }
        upload.finish().await
    }
}

/// The error with the action and the place, which the errors of the operating system lack.
fn cannot(action: &str, place: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("cannot {action} {}: {}", place.display(), with_causes(error)))
}

#[async_trait]
impl BackupStore for FileStore {
    async fn list(&self) -> io::Result<Vec<BackupName>> {
        self.files.list().await.map_err(|error| cannot("list", &self.files.display_place(), &error))
    }

    async fn head(&self, name: &BackupName) -> io::Result<Option<BackupHead>> {
        let bytes = match self.files.beginning(name).await {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) if error.kind() == ErrorKind::InvalidData => {
                return Ok(Some(BackupHead::Encrypted(error.to_string())));
            }
            bytes => bytes.map_err(|error| cannot("read", &self.files.display_path(name), &error))?,
        };
        Ok(Some(match (self.read_head)(&bytes, name, &self.files.display_path(name)) {
            Ok((at, end)) => BackupHead::Readable { at, end },
            Err(error) => BackupHead::Damaged(error.to_string()),
        }))
    }

    /// Forgets the heads of all other files.
    async fn heads(&self, names: &[BackupName]) -> io::Result<BTreeMap<BackupName, BackupHead>> {
        let known = |name: &BackupName| Some((name.clone(), self.known().get(name)?.clone()));
        let mut heads: BTreeMap<BackupName, BackupHead> = names.iter().filter_map(known).collect();
        let unknown: Vec<BackupName> =
            names.iter().filter(|name| !heads.contains_key(name)).cloned().collect();
        for some in unknown.chunks(READ_AT_ONCE) {
            let read = try_join_all(some.iter().map(|name| self.head(name))).await?;
            heads.extend(some.iter().zip(read).filter_map(|(name, head)| Some((name.clone(), head?))));
        }
        self.known().clone_from(&heads);
        Ok(heads)
    }

    async fn write(&self, name: &BackupName, content: Box<dyn BackupContent>) -> io::Result<u64> {
        let written = self.copy(name, content).await;
        let bytes = written.map_err(|error| cannot("write", &self.files.display_path(name), &error))?;
        self.known().remove(name);
        Ok(bytes)
    }

    async fn remove(&self, name: &BackupName) -> io::Result<()> {
        self.files
            .remove(name)
            .await
            .map_err(|error| cannot("delete", &self.files.display_path(name), &error))
    }

    fn path(&self, name: &BackupName) -> String {
        self.files.display_path(name).display().to_string()
    }
}
