//! Content that is in place while its check runs. No reload may begin meanwhile.

use super::disk::{StagedContent, UndoRecord, follow_links};
use super::reload::Reloader;
use super::replacement::WriteFailure;
use super::target::AgentTarget;
use guardian_toolkit::output::note;
use std::io;
use std::sync::Arc;

/// Dropping it puts the old content back, unless the new content was kept.
#[derive(Debug)]
pub struct ContentTrial {
    /// Each with the position of its write.
    records: Vec<(usize, UndoRecord)>,
    /// Present while a reload is announced.
    reloader: Option<Arc<Reloader>>,
    /// Whether some of the targets keep the new content, whatever happens.
    is_partly_kept: bool,
}

impl ContentTrial {
    /// Puts the contents in place. Each has the position of its write.
    pub fn begin(
        contents: Vec<(usize, StagedContent)>,
        reloader: Option<Arc<Reloader>>,
    ) -> Result<Self, WriteFailure> {
        let failure = |at, error: io::Error| WriteFailure::new(at, error.to_string());
        let mut trial = Self { records: Vec::new(), reloader, is_partly_kept: false };
        if let Some(reloader) = &trial.reloader {
            reloader.announce().map_err(|error| failure(0, error))?;
        }

        for (at, content) in contents {
            trial.records.push((at, content.replace_on_trial().map_err(|error| failure(at, error))?));
        }
        Ok(trial)
    }

    /// Keeps the new content, and requests the reload.
    pub fn keep(mut self) -> Result<(), WriteFailure> {
        while let Some((at, record)) = self.records.last() {
            record.discard().map_err(|error| WriteFailure::new(*at, error.to_string()))?;
            self.records.pop();
            self.is_partly_kept = true;
        }
        if let Some(reloader) = self.reloader.take() {
            reloader.request();
        }
        Ok(())
    }
}

impl Drop for ContentTrial {
    fn drop(&mut self) {
        let mut is_torn = self.is_partly_kept;
        for (_, record) in &self.records {
            if let Err(error) = record.restore() {
                note(&format!("the content from before a check cannot be restored: {error}"));
                is_torn = true;
            }
        }

        let Some(reloader) = &self.reloader else { return };
        if is_torn {
            reloader.set_torn(true);
            reloader.request();
        } else {
            reloader.withdraw();
        }
    }
}

/// Puts the old content back if a check in place was interrupted.
pub fn undo_interrupted(target: &AgentTarget) -> Result<(), String> {
    // A link that cannot be followed is reported by the next write.
    let real = if target.is_tree() { None } else { follow_links(&target.path).ok() };
    let restored = UndoRecord::of(real.as_ref().unwrap_or(&target.path)).restore();
    if restored.map_err(|error| format!("the content from before a check cannot be restored: {error}"))? {
        note(&format!(
            "{}: the old content is back, because its check was interrupted",
            target.path.display()
        ));
    }
    Ok(())
}
