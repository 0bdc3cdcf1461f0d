//! The verified body of a response, and the way from there to its destination.

use super::check::ContentCheck;
use super::destination::Destination;
use crate::output::{Output, Progress, note};
use backup_files::Encryptor;
use guardian_client::{Download, Error};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::path::Path;

/// The body of a response, verified and optionally encrypted.
pub struct DownloadBody {
    download: Download,
    check: ContentCheck,
    encryptor: Option<Encryptor>,
}

impl DownloadBody {
    /// The body, encrypted if there is an encryptor.
    pub fn new(download: Download, check: ContentCheck, encryptor: Option<Encryptor>) -> Self {
        Self { download, check, encryptor }
    }

    /// The next bytes; `None` at the end of a whole file.
    pub async fn chunk(&mut self) -> Result<Option<Vec<u8>>> {
        let chunk = self.download.chunk_in_time().await.map_err(|error| match error {
            Error::InvalidAnswer { detail, .. } => self.check.failure(&detail),
            other => other.into(),
        })?;
        match &chunk {
            Some(chunk) => self.check.add(chunk)?,
            None => self.check.finish()?,
        }
        let failed = |error| Failure::io("cannot encrypt", &error);
        match (&mut self.encryptor, chunk) {
            (None, chunk) => Ok(chunk),
            (Some(encryptor), Some(chunk)) => encryptor.add(&chunk).map(Some).map_err(failed),
            (encryptor, None) => encryptor.take().map(Encryptor::finish).transpose().map_err(failed),
        }
    }
}

/// Writes a body to a path. A file is replaced only by a whole body.
pub async fn save(out: &Output, mut body: DownloadBody, progress: Progress, path: &Path) -> Result {
    let mut destination = Destination::open(path)?;
    let mut bytes = 0;
    let consequence = if destination.is_stream() {
        "do not use what was written".to_owned()
    } else {
        format!("{} was not changed", path.display())
    };
    let failed = |failure: Failure| failure.detail(&consequence);

    while let Some(chunk) = body.chunk().await.map_err(failed)? {
        if !destination.write(&chunk).map_err(failed)? {
            // The first lines of an export are of use. A part of a backup is not.
            return Err(match body.check {
                ContentCheck::Export(_) => Failure::silent(exit::DONE),
                ContentCheck::Backup(_) => {
                    Failure::new(exit::FAILED, "standard output was closed before the end of the backup")
                }
            });
        }
        bytes += chunk.len();
        progress.add(chunk.len() as u64);
    }

    // This clears the bar, which must be gone before anything else is printed.
    drop(progress);
    if matches!(&body.check, ContentCheck::Export(lines) if lines.has_ciphertext) {
        note(
            "note: the secrets are ciphertext, which only this project accepts; for another one, add --reveal",
        );
    }
    destination.complete(out, &format!("Wrote {bytes} bytes to {}.", path.display()))
}
