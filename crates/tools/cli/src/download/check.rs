//! The verification for each kind of file, and the failure that users see.

use super::backup_frames::BackupFrames;
use super::export_lines::ExportLines;
use guardian_client::ApiResponse;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

const ADVICE: &str =
    "repeat the command; if it fails again, see the logs of the node and of any proxy in front of it";

/// Verifies a file while it arrives.
pub enum ContentCheck {
    Backup(Box<BackupFrames>),
    Export(ExportLines),
}

impl ContentCheck {
    pub fn backup() -> Self {
        Self::Backup(Box::default())
    }

    pub fn export() -> Self {
        Self::Export(ExportLines::default())
    }

    /// Fails if the file cannot continue with these bytes.
    pub fn add(&mut self, bytes: &[u8]) -> Result {
        let added = match self {
            Self::Backup(frames) => frames.add(bytes),
            Self::Export(lines) => lines.add(bytes),
        };
        added.map_err(|why| self.failure(&why))
    }

    /// Fails if the file cannot end here.
    pub fn finish(&self) -> Result {
        let finished = match self {
            Self::Backup(frames) => frames.finish(),
            Self::Export(lines) => lines.finish(),
        };
        finished.map_err(|why| self.failure(&why))
    }

    /// The failure of a download that is not whole for this reason.
    pub fn failure(&self, why: &str) -> Failure {
        incomplete(if matches!(self, Self::Backup(_)) { "backup" } else { "export" }, why)
    }
}

fn incomplete(what: &str, why: &str) -> Failure {
    Failure::new(exit::FAILED, format!("the downloaded {what} is incomplete or damaged: {why}"))
        .advise(ADVICE)
}

/// Verifies the response to a `GET` of any path, as far as its format shows whether it is whole. The files of the audit
/// have no end marker: only a cut within a line is noticed.
pub fn verify_response(path: &str, answer: &ApiResponse) -> Result {
    let path = path.split('?').next().unwrap_or_default();
    let segments: Vec<&str> = path.strip_prefix("/api/v1/").unwrap_or_default().split('/').collect();
    let kind = answer.header("content-type").unwrap_or_default();
    let mut check = match segments[..] {
        _ if answer.status != 200 => return Ok(()),
        ["cluster", "backup"] => ContentCheck::backup(),
        ["projects", _, "export"] | ["projects", _, "environments", _, "export"] => ContentCheck::export(),
        _ if kind.starts_with("application/json") => {
            let parsed = answer.json::<serde::de::IgnoredAny>();
            return parsed.map(drop).map_err(|_| incomplete("response", "it is not JSON"));
        }
        ["audit"] | ["projects", _, "audit"] if answer.body.last().is_some_and(|last| *last != b'\n') => {
            return Err(incomplete("audit", "it was cut off within a record"));
        }
        _ => return Ok(()),
    };
    check.add(&answer.body)?;
    check.finish()
}
