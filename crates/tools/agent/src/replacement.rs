//! Replaces the content of several targets: all new content is written and checked before any old content is replaced.

use super::disk::{Fingerprint, StagedContent, refuse_mount_point};
use super::processes::{CommandLine, Processes};
use super::reload::Reloader;
use super::target::AgentTarget;
use guardian_toolkit::follow::ConfigsByKey;
use std::sync::Arc;
use tokio::task::spawn_blocking;

/// New content for a target.
#[derive(Debug)]
pub struct TargetWrite {
    pub target: Arc<AgentTarget>,
    pub configs: Arc<ConfigsByKey>,
    /// Whether the target's check must accept the content.
    pub is_checked: bool,
    /// The configs of the content that the agent wrote last, and its fingerprint.
    pub previous: Option<(Arc<ConfigsByKey>, Fingerprint)>,
}

/// A target after a write.
#[derive(Clone, Copy, Debug)]
pub struct WrittenTarget {
    pub fingerprint: Fingerprint,
    pub has_changed: bool,
}

/// The reason why targets were not written.
#[derive(Debug)]
pub struct WriteFailure {
    /// The position of the write that failed.
    pub at: usize,
    pub reason: String,
}

type WriteResult<T = Vec<WrittenTarget>> = Result<T, WriteFailure>;

/// A write whose content waits at a temporary path.
struct StagedWrite {
    /// The fingerprint of the target before the write.
    before: Fingerprint,
    /// `None` if the target already has the content.
    content: Option<StagedContent>,
    check: Option<CommandLine>,
}

/// Writes the targets, and requests a reload if one has changed. After a failure, all have their old content, unless
/// [`Reloader::is_torn`].
pub async fn write_all(
    writes: Vec<TargetWrite>,
    processes: &dyn Processes,
    reloader: Option<Arc<Reloader>>,
) -> WriteResult {
    let stage_all = move |writes: &[TargetWrite]| -> WriteResult<Vec<StagedWrite>> {
        let staged = writes.iter().map(stage).enumerate();
        staged.map(|(at, staged)| staged.map_err(|reason| WriteFailure { at, reason })).collect()
    };
    // The common case needs only one visit to a blocking thread.
    if writes.iter().all(|write| write.target.check.is_none() && !write.target.is_all_or_nothing()) {
        return blocking(move || replace(stage_all(&writes)?, reloader.as_deref())).await;
    }
    let staged = blocking(move || stage_all(&writes)).await?;
    let checks: Vec<_> = staged.iter().map(|write| write.check.clone()).collect();
    for (at, check) in checks.into_iter().enumerate() {
        let Some(check) = check else { continue };
        if let Err(reason) = processes.run(check).await {
            // Removing a large folder takes time.
            let _ = spawn_blocking(move || drop(staged)).await;
            return Err(WriteFailure { at, reason: format!("the check failed: {reason}") });
        }
    }
    let own = reloader.clone();
    let _no_reload = match &reloader {
        Some(reloader) => reloader.exclude().await,
        None => None,
    };
    blocking(move || replace(staged, own.as_deref())).await
}

fn stage(write: &TargetWrite) -> Result<StagedWrite, String> {
    let TargetWrite { target, configs, is_checked, previous } = write;
    // Taken first, so that a change during the comparison is noticed later.
    let before = Fingerprint::of(&target.path);
    let intact = previous.as_ref().filter(|(_, expected)| before.entries > 0 && before == *expected);
    let content = target.content(configs, intact.map(|(configs, _)| configs.as_ref()))?;
    if content.is_at(&target.path, target.attributes) {
        return Ok(StagedWrite { before, content: None, check: None });
    }
    if target.is_all_or_nothing() {
        // Otherwise this would be noticed only after other targets were replaced.
        refuse_mount_point(&target.path).map_err(|error| error.to_string())?;
    }
    let content = content.stage(&target.path, target.attributes).map_err(|error| error.to_string())?;
    let check = target.check.as_ref().filter(|_| *is_checked).zip(content.path()).map(|(check, path)| {
        let path = path.display().to_string();
        let words = check.words.iter().map(|word| word.replace("{path}", &path)).collect();
        CommandLine { words, limit: check.limit }
    });
    Ok(StagedWrite { before, content: Some(content), check })
}

/// Replaces the old content, and then requests a reload of the application.
fn replace(staged: Vec<StagedWrite>, reloader: Option<&Reloader>) -> WriteResult {
    let written = |StagedWrite { before, content, .. }: &StagedWrite| WrittenTarget {
        fingerprint: content.as_ref().map_or(*before, |content| content.fingerprint(*before)),
        has_changed: content.is_some(),
    };
    let written: Vec<WrittenTarget> = staged.iter().map(written).collect();
    let Some(first) = written.iter().position(|target| target.has_changed) else { return Ok(written) };
    let failure = |at, error: std::io::Error| WriteFailure { at, reason: error.to_string() };
    let announced = reloader.map_or(Ok(()), Reloader::announce).map_err(|error| failure(first, error));
    let replaced = announced.and_then(|()| {
        let mut contents =
            staged.into_iter().enumerate().filter_map(|(at, write)| Some((at, write.content?)));
        contents.try_for_each(|(at, content)| content.replace().map_err(|error| failure(at, error)))
    });
    match (reloader, &replaced) {
        (None, _) => {}
        (Some(reloader), Ok(())) => reloader.request(),
        (Some(reloader), Err(failure)) if failure.at == first => reloader.withdraw(),
        (Some(reloader), Err(_)) => {
            reloader.set_torn(true);
            reloader.request();
        }
    }
    replaced.map(|()| written)
}

/// Runs file operations on a blocking thread.
async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> WriteResult<T> + Send + 'static,
) -> WriteResult<T> {
    spawn_blocking(work).await.map_err(|error| WriteFailure { at: 0, reason: error.to_string() })?
}
