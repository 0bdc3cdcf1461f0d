//! Backups in a folder.

use crate::BackupName;
use crate::upload::{PartFile, UploadTarget};
use std::io::{self, ErrorKind};
use std::path::PathBuf;
use tokio::fs::{self, File};
use tokio::io::AsyncReadExt as _;

#[derive(Clone, Debug)]
pub(crate) struct Folder {
    pub(crate) path: PathBuf,
}

impl Folder {
    pub(crate) fn file(&self, name: &BackupName) -> PathBuf {
        self.path.join(name.to_string())
    }

    pub(crate) async fn list(&self) -> io::Result<Vec<BackupName>> {
        let mut names = Vec::new();
        let mut entries = match fs::read_dir(&self.path).await {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(names),
            entries => entries?,
        };
        while let Some(entry) = entries.next_entry().await? {
            names.extend(entry.file_name().to_str().and_then(BackupName::parse));
        }
        Ok(names)
    }

    /// The first bytes, at most `limit`.
    pub(crate) async fn beginning(&self, name: &BackupName, limit: u64) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        File::open(self.file(name)).await?.take(limit).read_to_end(&mut bytes).await?;
        Ok(bytes)
    }

    pub(crate) async fn begin(&self, name: &BackupName, writer: &str) -> io::Result<UploadTarget> {
        fs::create_dir_all(&self.path).await?;
        let kind = if name.after.is_some() { "increment" } else { "backup" };
        let part = self.path.join(format!("{writer}.{kind}.part"));
        Ok(UploadTarget::File(PartFile::create(part, self.file(name)).await?))
    }

    pub(crate) async fn remove(&self, name: &BackupName) -> io::Result<()> {
        match fs::remove_file(self.file(name)).await {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }
}
