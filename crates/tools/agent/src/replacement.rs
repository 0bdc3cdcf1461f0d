//! Replaces the content of several targets: all new content is written and checked before any old content is replaced.
//! With `check_in_place`, the content is replaced first, and the old content returns if the check fails.

use super::advice::misdirected_check;
use super::disk::{Fingerprint, StagedContent, refuse_mount_point};
use super::processes::{CommandLine, Processes};
use super::reload::Reloader;
use super::target::AgentTarget;
use super::trial::{ContentTrial, undo_interrupted};
use guardian_toolkit::follow::ConfigsByKey;
use guardian_toolkit::output::note;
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
}

type WriteResult<T = Vec<WrittenTarget>> = Result<T, WriteFailure>;

/// A write whose content waits at a temporary path.
struct StagedWrite {
    target: Arc<AgentTarget>,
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
    if let Err(mut failure) = run_checks(checks(&staged, false), processes).await {
        // Searching and removing a large folder takes time.
        return blocking(move || {
            let StagedWrite { target, content, .. } = &staged[failure.at];
            let content = content.as_ref().and_then(StagedContent::path).filter(|_| target.is_tree());
            if let Some(advice) = content.and_then(|content| misdirected_check(target, content)) {
                failure.reason = format!("{} ({advice})", failure.reason);
            }
            Err(failure)
        })
        .await;
    }

    let in_place = checks(&staged, true);
    if !in_place.is_empty() {
        return replace_and_check(staged, in_place, processes, reloader).await;
    }
    let own = reloader.clone();
    let _no_reload = match &reloader {
        Some(reloader) => reloader.exclude().await,
        None => None,
    };
    blocking(move || replace(staged, own.as_deref())).await
}

/// The checks that run in place, or the others. Each has the position of its write.
fn checks(staged: &[StagedWrite], in_place: bool) -> Vec<(usize, CommandLine)> {
    let writes = staged.iter().enumerate().filter(|(_, write)| write.target.checks_in_place == in_place);
    writes.filter_map(|(at, write)| Some((at, write.check.clone()?))).collect()
}

async fn run_checks(checks: Vec<(usize, CommandLine)>, processes: &dyn Processes) -> WriteResult<()> {
    for (at, check) in checks {
        let failure = |reason| WriteFailure { at, reason: format!("the check failed: {reason}") };
        processes.run(check).await.map_err(failure)?;
    }
    Ok(())
}

/// Replaces the old content, and puts it back unless the checks pass.
async fn replace_and_check(
    staged: Vec<StagedWrite>,
    checks: Vec<(usize, CommandLine)>,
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
    if target.checks_in_place {
        // Unchecked content that could not be taken back must not pass for the accepted content.
        undo_interrupted(target)?;
    }

    // Taken first, so that a change during the comparison is noticed later.
    let before = Fingerprint::of(&target.path);
    let intact = previous.as_ref().filter(|(_, expected)| before.entries > 0 && before == *expected);
    let present = intact.map(|(configs, _)| configs.as_ref());
    let content = target.content(configs, present)?;
    if let Some(key) = target.quoted_text(configs, present) {
        let path = target.path.display();
        note(&format!(
            "warning: {path}: the text {key} is written as one quoted string; set `format = \"raw\"` to write it as it is"
        ));
    }
    if content.is_at(&target.path, target.attributes) {
        return Ok(StagedWrite { target: target.clone(), before, content: None, check: None });
    }
    if target.is_all_or_nothing() {
        // Otherwise this would be noticed only after other targets were replaced.
        refuse_mount_point(&target.path).map_err(|error| error.to_string())?;
    }

    let needs_neighbours = *is_checked && target.checks_elsewhere();
    let content = content.stage(&target.path, target.attributes, needs_neighbours);
    let content = content.map_err(|error| error.to_string())?;
    let check = target.check.as_ref().filter(|_| *is_checked).zip(content.path()).map(|(check, staged)| {
        let path = if target.checks_in_place { &target.path } else { staged };
        // nginx would look for a relative path under its own prefix.
        let path = path::absolute(path).as_deref().unwrap_or(path).display().to_string();
        let words = check.words.iter().map(|word| word.replace("{path}", &path)).collect();
        CommandLine { words, limit: check.limit }
    });
    Ok(StagedWrite { target: target.clone(), before, content: Some(content), check })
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
    let failure = |at, error: std::io::Error| WriteFailure { at, reason: error.to_string() };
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
    spawn_blocking(work).await.map_err(|error| WriteFailure { at: 0, reason: error.to_string() })?
}
