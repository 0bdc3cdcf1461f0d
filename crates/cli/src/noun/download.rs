//! Downloads response bodies to files.

use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use crate::output::Progress;
use crate::replacement::Replacement;
use backup_files::Encryptor;
use guardian_client::Download;
use std::io::Write as _;
use std::path::Path;

/// The path that stands for standard output.
pub const STANDARD_OUTPUT: &str = "-";

/// The body of a response, optionally encrypted.
pub struct DownloadBody {
    download: Download,
    encryptor: Option<Encryptor>,
}

impl DownloadBody {
    /// The body, encrypted if there is an encryptor.
    pub fn new(download: Download, encryptor: Option<Encryptor>) -> Self {
        Self { download, encryptor }
    }

    /// The next bytes; `None` at the end.
    pub async fn chunk(&mut self) -> Result<Option<Vec<u8>>> {
        let failed = |error| Failure::io("cannot encrypt", &error);
        let chunk = self.download.chunk().await?;
        match (&mut self.encryptor, chunk) {
            (None, chunk) => Ok(chunk),
            (Some(encryptor), Some(chunk)) => encryptor.add(&chunk).map(Some).map_err(failed),
            (encryptor, None) => encryptor.take().map(Encryptor::finish).transpose().map_err(failed),
        }
    }
}

/// Writes content to a file, or to standard output if no file is given. An incomplete file is removed.
pub async fn save(
    invocation: &Invocation,
    mut download: DownloadBody,
    progress: Progress,
    path: Option<&Path>,
) -> Result {
    let Some(path) = path else {
        while let Some(chunk) = download.chunk().await? {
            progress.add(chunk.len() as u64);
            invocation.out.bytes(&chunk)?;
        }
        return Ok(());
    };
    let failed = |error| Failure::io(format_args!("cannot write {}", path.display()), &error);
    let (mut file, mut bytes) = (Replacement::private(path).map_err(failed)?, 0);
    while let Some(chunk) = download.chunk().await? {
        bytes += chunk.len();
        progress.add(chunk.len() as u64);
        file.write_all(&chunk).map_err(failed)?;
    }
    file.sync().and_then(|()| file.complete()).map_err(failed)?;
    drop(progress);
    invocation.out.text(&format!("Wrote {bytes} bytes to {}.", path.display()))
}
