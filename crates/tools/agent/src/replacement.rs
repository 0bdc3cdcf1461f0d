//! Replaces the content of several targets: all new content is written and checked before any old content is replaced.
//! If a check might then read old content, the content is replaced first, and the old one returns if the check fails.

use super::disk::{Fingerprint, StagedContent, refuse_mount_point};
use super::processes::{CommandLine, Processes};
use super::reload::Reloader;
use super::self_reference;
use super::target::AgentTarget;
use super::trial::{ContentTrial, undo_interrupted};
use guardian_toolkit::follow::ConfigsByKey;
use std::path;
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
    /// Whether the new content was at its path for a check.
    pub was_in_place: bool,
}

impl WriteFailure {
    pub fn new(at: usize, reason: String) -> Self {
        Self { at, reason, was_in_place: false }
    }
}

type WriteResult<T = Vec<WrittenTarget>> = Result<T, WriteFailure>;

/// A write whose content waits at a temporary path.
struct StagedWrite {
    target: Arc<AgentTarget>,
    /// The fingerprint of the target before the write.
    before: Fingerprint,
    /// `None` if the target already has the content.
    content: Option<StagedContent>,
    is_checked: bool,
}

/// The check of a staged write.
struct StagedCheck {
    /// The position of the write.
    at: usize,
    command: CommandLine,
    is_in_place: bool,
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
        staged.map(|(at, staged)| staged.map_err(|reason| WriteFailure::new(at, reason))).collect()
    };

    // The common case needs only one visit to a blocking thread.
    if writes.iter().all(|write| write.target.check.is_none() && !write.target.is_all_or_nothing()) {
        return blocking(move || replace(stage_all(&writes)?, reloader.as_deref())).await;
    }

    let prepare = move || {
        let staged = stage_all(&writes)?;
        let checks = checks(&staged);
        Ok((staged, checks))
    };
    let (staged, checks) = blocking(prepare).await?;

    let (in_place, elsewhere): (Vec<_>, Vec<_>) = checks.into_iter().partition(|check| check.is_in_place);
    if let Err(failure) = run_checks(elsewhere, processes).await {
        // Removing a large folder takes time.
        return blocking(move || {
            drop(staged);
            Err(failure)
        })
        .await;
    }

    if !in_place.is_empty() {
        let written = replace_and_check(staged, in_place, processes, reloader).await;
        return written.map_err(|failure| WriteFailure { was_in_place: true, ..failure });
    }

    let own = reloader.clone();
    let _no_reload = match &reloader {
        Some(reloader) => reloader.exclude().await,
        None => None,
    };
    blocking(move || replace(staged, own.as_deref())).await
}

/// The checks of the new contents. One runs in place if it might otherwise read old content: that of its own tree, or
/// that of another target which changes with it, as a certificate does with its key.
fn checks(staged: &[StagedWrite]) -> Vec<StagedCheck> {
    let is_joint = staged.iter().filter(|write| write.content.is_some()).count() > 1;
    let check = |(at, write): (usize, &StagedWrite)| {
        let target = &write.target;
        let check = target.check.as_ref().filter(|_| write.is_checked)?;
        let hidden = write.content.as_ref()?.path()?;
        let is_in_place = target.checks_in_place.unwrap_or_else(|| {
            is_joint || (target.is_tree() && self_reference::is_named_in(&target.path, &check.words, hidden))
        });

        let path = if is_in_place { target.path.as_path() } else { hidden };
        // nginx would look for a relative path under its own prefix.
        let path = path::absolute(path).as_deref().unwrap_or(path).display().to_string();
        let words = check.words.iter().map(|word| word.replace("{path}", &path)).collect();
        Some(StagedCheck { at, command: CommandLine { words, limit: check.limit }, is_in_place })
    };
    staged.iter().enumerate().filter_map(check).collect()
}

async fn run_checks(checks: Vec<StagedCheck>, processes: &dyn Processes) -> WriteResult<()> {
    for StagedCheck { at, command, .. } in checks {
        let failure = |reason| WriteFailure::new(at, format!("the check failed: {reason}"));
        processes.run(command).await.map_err(failure)?;
    }
    Ok(())
}

/// Replaces the old content, and puts it back unless the checks pass.
async fn replace_and_check(
    staged: Vec<StagedWrite>,
    checks: Vec<StagedCheck>,
    processes: &dyn Processes,
    reloader: Option<Arc<Reloader>>,
) -> WriteResult {
    let own = reloader.clone();
    // A reload for another target would load the unchecked content.
    let _no_reload = match &reloader {
        Some(reloader) => reloader.take_turn().await,
        None => None,
    };
    let begin = move || {
        let written = written_targets(&staged);
        Ok((written, ContentTrial::begin(contents(staged).collect(), own)?))
    };
    let (written, trial) = blocking(begin).await?;

    let checked = run_checks(checks, processes).await;
    blocking(move || checked.and_then(|()| trial.keep())).await?;
    Ok(written)
}

fn stage(write: &TargetWrite) -> Result<StagedWrite, String> {
    let TargetWrite { target, configs, is_checked, previous } = write;
    if target.check.is_some() || target.is_all_or_nothing() {
        // Unchecked content that could not be taken back must not pass for the accepted content.
        undo_interrupted(target)?;
    }

    // Taken first, so that a change during the comparison is noticed later.
    let before = Fingerprint::of(&target.path);
    let intact = previous.as_ref().filter(|(_, expected)| before.entries > 0 && before == *expected);
    let present = intact.map(|(configs, _)| configs.as_ref());
    let content = target.content(configs, present)?;
    if content.is_at(&target.path, target.attributes) {
        return Ok(StagedWrite { target: target.clone(), before, content: None, is_checked: false });
    }
    if target.is_all_or_nothing() || target.checks_in_place == Some(true) {
        // Otherwise this would be noticed only after other targets were replaced, or as a failure to keep the old one.
        refuse_mount_point(&target.path).map_err(|error| error.to_string())?;
    }

    let needs_neighbours = *is_checked && target.check.is_some() && target.checks_in_place != Some(true);
    let content = content.stage(&target.path, target.attributes, needs_neighbours);
    let content = content.map_err(|error| error.to_string())?;
    Ok(StagedWrite { target: target.clone(), before, content: Some(content), is_checked: *is_checked })
}

/// The targets as they will be after the replacement.
fn written_targets(staged: &[StagedWrite]) -> Vec<WrittenTarget> {
    let written = |StagedWrite { before, content, .. }: &StagedWrite| WrittenTarget {
        fingerprint: content.as_ref().map_or(*before, |content| content.fingerprint(*before)),
        has_changed: content.is_some(),
    };
    staged.iter().map(written).collect()
}

/// The new contents, each with the position of its write.
fn contents(staged: Vec<StagedWrite>) -> impl Iterator<Item = (usize, StagedContent)> {
    staged.into_iter().enumerate().filter_map(|(at, write)| Some((at, write.content?)))
}

/// Replaces the old content, and then requests a reload of the application.
fn replace(staged: Vec<StagedWrite>, reloader: Option<&Reloader>) -> WriteResult {
    let written = written_targets(&staged);
    let Some(first) = written.iter().position(|target| target.has_changed) else { return Ok(written) };
    let failure = |at, error: std::io::Error| WriteFailure::new(at, error.to_string());
    let announced = reloader.map_or(Ok(()), Reloader::announce).map_err(|error| failure(first, error));
    let replaced = announced.and_then(|()| {
        contents(staged).try_for_each(|(at, content)| content.replace().map_err(|error| failure(at, error)))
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
    spawn_blocking(work).await.map_err(|error| WriteFailure::new(0, error.to_string()))?
}
