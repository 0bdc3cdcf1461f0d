//! Files that are being written.

use crate::encryption::Encryptor;
use object_store::buffered::BufWriter;
use std::io;
use std::path::{Path, PathBuf};
use tokio::fs::{self, File};
use tokio::io::AsyncWriteExt as _;

/// A file that is being written. It gets its final name only in [`Self::finish`].
#[derive(Debug)]
pub struct Upload {
    target: UploadTarget,
    encryptor: Option<Encryptor>,
    bytes: u64,
}

/// The destination of an upload.
#[derive(Debug)]
pub(crate) enum UploadTarget {
    File(PartFile),
    Object(Box<BufWriter>),
}

impl Upload {
    pub(crate) fn new(target: UploadTarget, encryptor: Option<Encryptor>) -> Self {
        Self { target, encryptor, bytes: 0 }
    }

    pub async fn write(&mut self, bytes: Vec<u8>) -> io::Result<()> {
        let bytes = match &mut self.encryptor {
            Some(encryptor) => encryptor.add(&bytes)?,
            None => bytes,
        };
        self.send(bytes).await
    }

    async fn send(&mut self, bytes: Vec<u8>) -> io::Result<()> {
        self.bytes += bytes.len() as u64;
        match &mut self.target {
            UploadTarget::File(part) => part.file.write_all(&bytes).await,
            UploadTarget::Object(writer) => Ok(writer.put(bytes.into()).await?),
        }
    }

    /// Makes the file durable and gives it its name. Returns its size in bytes.
    pub async fn finish(mut self) -> io::Result<u64> {
        if let Some(encryptor) = self.encryptor.take() {
            self.send(encryptor.finish()?).await?;
        }
        match self.target {
            UploadTarget::File(part) => part.finish().await?,
            UploadTarget::Object(mut writer) => writer.shutdown().await?,
        }
        Ok(self.bytes)
    }

    /// Removes the partial file. Best effort: leftover data only wastes space.
    pub async fn abort(self) {
        if let UploadTarget::Object(mut writer) = self.target {
            let _ = writer.abort().await;
        }
    }
}

/// A file under a temporary name. Dropping it deletes the file, unless it is finished.
#[derive(Debug)]
pub(crate) struct PartFile {
    file: File,
    part: PathBuf,
    to: PathBuf,
    is_complete: bool,
}

impl PartFile {
    pub(crate) async fn create(part: PathBuf, to: PathBuf) -> io::Result<Self> {
        Ok(Self { file: File::create(&part).await?, part, to, is_complete: false })
    }

    async fn finish(mut self) -> io::Result<()> {
        self.file.flush().await?;
        self.file.sync_all().await?;
        fs::rename(&self.part, &self.to).await?;
        self.is_complete = true;
        let folder = self.to.parent().unwrap_or(Path::new("."));
        File::open(folder).await?.sync_all().await
    }
}

impl Drop for PartFile {
    fn drop(&mut self) {
        if !self.is_complete {
            // Best effort: the next upload overwrites a leftover file.
            let _ = std::fs::remove_file(&self.part);
        }
    }
}
