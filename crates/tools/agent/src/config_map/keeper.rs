//! Keeps a `ConfigMap` up to date: after each change of its configs, and at an interval. Each `ConfigMap` has its own
//! task, so a slow API server delays no other target.

use super::content::ConfigMapContent;
use super::fallback::ConfigMapFallback;
use super::target::ConfigMapTarget;
use super::writer::{ConfigMapPass, ConfigMapProblem, ConfigMapWriter};
use crate::board::{Board, CandidateUse, TargetState, UpdateOutcome};
use crate::processes::{CommandLine, Processes};
use guardian_toolkit::follow::{ConfigsByKey, Replica, ReplicaState, StateFolder};
use guardian_toolkit::pauses::doubled;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io, iter};
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep_until};

/// The first pause after a failure. It doubles up to the interval of the target.
const RETRY_MIN: Duration = Duration::from_secs(1);
/// The shortest time between two updates for new configs, so that a burst of changes causes few restarts.
const UPDATE_PAUSE: Duration = Duration::from_secs(1);
/// After this many corrections in a row, the pause grows: another controller undoes what the agent writes.
const QUICK_CORRECTIONS_MAX: u32 = 5;
const CORRECTION_PAUSE_MAX: Duration = Duration::from_mins(5);

/// Updates one `ConfigMap`.
pub struct ConfigMapKeeper {
    pub target: Arc<ConfigMapTarget>,
    /// The target's index on the board.
    pub index: usize,
    pub project: String,
    pub replica: watch::Receiver<Replica>,
    pub board: Arc<Board>,
    /// Runs the command that checks new content.
    pub processes: Arc<dyn Processes>,
    /// Changes when the content must be compared again.
    pub refresh: watch::Receiver<()>,
    /// How to accept a cluster; see [`ReplicaState::retained_among`].
    pub accept_step: String,
    /// The folder for the fallback, and in which the check finds new content.
    pub folder: Arc<StateFolder>,
    /// The replica through which candidates are rejected.
    pub verdicts: watch::Sender<Replica>,
    /// Is set before the board learns of an update.
    pub delivery: watch::Sender<ConfigMapDelivery>,
}

/// What the workloads should run, and what is in the way.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ConfigMapDelivery {
    /// The digest of the content; `None` if there is none.
    pub digest: Option<String>,
    /// The change requests whose candidates are in it.
    pub candidates: BTreeSet<u64>,
    /// Why the `ConfigMap` is not known to have it yet.
    pub delay: Option<String>,
    /// Why the newest configs cannot reach the pods.
    pub refusal: Option<String>,
}

/// The work on one set of configs.
#[derive(Default)]
struct ConfigMapUpdate {
    /// `None` while the environment is unknown.
    configs: Option<Arc<ConfigsByKey>>,
    /// The change requests whose candidates are in the configs.
    candidates: BTreeSet<u64>,
    /// The content, once it is rendered and checked.
    content: Option<ConfigMapContent>,
    /// Whether the content has candidates, and has been in the `ConfigMap`.
    holds_candidate: bool,
    last: ConfigMapPass,
    /// The numbers of the latest passes in a row that failed, and that changed something in Kubernetes.
    failures: u32,
    corrections: u32,
}

impl ConfigMapKeeper {
    /// Keeps the `ConfigMap` up to date until the replica's channel closes.
    pub async fn run(mut self) {
        if self.replica.wait_for(Replica::is_answered).await.is_err() {
            return;
        }

        let mut writer = ConfigMapWriter::new(self.target.clone(), &self.project);
        let mut fallback = ConfigMapFallback::recover(self.folder.clone(), &self.target);
        let mut update = ConfigMapUpdate::default();
        let mut due = Instant::now();
        let mut next_update = Instant::now();
        loop {
            let replica = self.replica.borrow_and_update().clone();
            let state = replica.state.as_deref();
            let configs = state.map(|state| state.select(&[self.target.pattern()]));
            let candidates = replica.running_for(|key| key.starts_with(&self.target.prefix));

            if configs.as_ref() != update.configs.as_deref() || candidates != update.candidates {
                // The loop starts again after the pause, so that only the newest configs of a burst are written.
                if Instant::now() < next_update {
                    sleep_until(next_update).await;
                    continue;
                }
                update = ConfigMapUpdate {
                    configs: configs.map(Arc::new),
                    candidates,
                    ..ConfigMapUpdate::default()
                };
                due = Instant::now();
                next_update = Instant::now() + UPDATE_PAUSE;
            }

            if Instant::now() >= due {
                self.compare(&mut writer, &mut fallback, &mut update, state).await;
                self.publish(&writer, &update);
                due = Instant::now() + update.pause(self.target.poll);
            }

            let outcome = self.outcome(&replica, &update);
            let written = fallback.written().clone();
            let candidates = CandidateUse { handled: replica.running(), written, fallback: None };
            self.board.set(iter::once((self.index, (outcome, candidates))));

            tokio::select! {
                changed = self.replica.changed() => if changed.is_err() { return },
                Ok(()) = self.refresh.changed() => due = Instant::now(),
                () = sleep_until(due) => {}
            }
        }
    }

    async fn compare(
        &self,
        writer: &mut ConfigMapWriter,
        fallback: &mut ConfigMapFallback,
        update: &mut ConfigMapUpdate,
        state: Option<&ReplicaState>,
    ) {
        let mut rejection = None;
        let configs = update.configs.clone().filter(|configs| !configs.is_empty() || self.target.allow_empty);
        if let Some((state, configs)) = state.zip(configs) {
            if update.content.is_none() {
                match self.prepare(configs, fallback).await {
                    Ok(content) => update.content = Some(content),
                    Err(reason) => rejection = Some(ConfigMapProblem::refusal(reason)),
                }
            }
            // A written candidate keeps its revision, which is also that of the fallback.
            if let Some(content) = update.content.as_mut().filter(|_| !update.holds_candidate) {
                content.revision = format!("{}:{}", state.origin.cluster_id, state.revision);
                if !update.candidates.is_empty() {
                    rejection = fallback.store(writer, content, &update.candidates).await.err();
                }
            }
        }

        writer.holds_candidate = update.holds_candidate;
        let mut pass = writer.pass(update.content.as_ref().filter(|_| rejection.is_none())).await;
        if let Some(rejection) = rejection {
            pass.problems.insert(0, rejection);
        }

        if pass.is_current {
            update.holds_candidate = !update.candidates.is_empty();
            fallback.settle(&update.candidates);
        } else if let Some(content) = fallback.due(&update.candidates, update.content.as_ref()) {
            // Whatever is wrong with the newest configs, a candidate that has ended must not stay.
            let back = writer.pass(Some(content)).await;
            pass.is_written |= back.is_written;
            pass.problems.extend(back.problems);
            if back.is_current {
                fallback.settle(&BTreeSet::new());
            }
        }
        pass.problems.dedup_by(|one, other| one.reason == other.reason);

        if pass.is_repair {
            self.board.repaired(self.index);
        } else if pass.is_written && !update.last.is_written {
            self.board.restored(self.index);
        }

        let count = |before: u32, again: bool| if again { before.saturating_add(1) } else { 0 };
        update.failures = count(update.failures, !pass.problems.is_empty());
        update.corrections = count(update.corrections, pass.is_repair || pass.restarts > 0);
        update.last = pass;
    }

    /// Tells the judge of an instance how the last pass has ended, and rejects candidates that cannot reach the pods.
    fn publish(&self, writer: &ConfigMapWriter, update: &ConfigMapUpdate) {
        let reason = |is_temporary: bool| {
            let problem = update.last.problems.iter().find(|problem| problem.is_temporary == is_temporary);
            problem.map(|problem| problem.reason.clone())
        };
        let refusal = reason(false);
        if let Some(reason) = &refusal {
            // A candidate that was applied is not to blame if a later stable change is refused.
            let untried = &update.candidates & &self.verdicts.borrow().untried();
            let suspects = if update.holds_candidate { &update.candidates } else { &untried };
            Replica::reject(&self.verdicts, suspects, &format!("{}: {reason}", self.target.path()));
        }

        let delay = reason(true).filter(|_| !update.last.is_current);
        let delayed = update.content.as_ref().filter(|_| delay.is_some()).map(|content| &content.digest);
        let digest = delayed.or(writer.digest()).cloned();
        let candidates = update.candidates.clone();
        self.delivery.send_replace(ConfigMapDelivery { digest, candidates, delay, refusal });
    }

    /// Renders configs, and runs the check on a folder with a file for each key.
    async fn prepare(
        &self,
        configs: Arc<ConfigsByKey>,
        fallback: &ConfigMapFallback,
    ) -> Result<ConfigMapContent, String> {
        let folder = self.folder.path().join(format!("check.{}", self.index));
        let target = self.target.clone();
        let own_folder = folder.clone();
        let render = move || {
            let content = ConfigMapContent::render(&configs, &target.prefix, target.layout)?;
            if target.check.is_some() {
                stage(&content, &own_folder).map_err(|error| format!("{}: {error}", own_folder.display()))?;
            }
            Ok::<_, String>(content)
        };
        let content = spawn_blocking(render).await.map_err(|error| error.to_string())??;
        let Some(check) = &self.target.check else { return Ok(content) };
        let words =
            check.words.iter().map(|word| word.replace("{path}", &folder.to_string_lossy())).collect();
        let verdict = if fallback.vouches_for(&content) {
            Ok(())
        } else {
            self.processes.run(CommandLine { words, limit: check.limit }).await
        };
        // The next check removes what is left.
        let _ = spawn_blocking(move || fs::remove_dir_all(folder)).await;
        verdict.map(|()| content).map_err(|reason| format!("the check failed: {reason}"))
    }

    fn outcome(&self, replica: &Replica, update: &ConfigMapUpdate) -> UpdateOutcome {
        let known = replica.state.as_ref().zip(update.configs.clone());
        let waiting = match &known {
            None => {
                Some(replica.trouble.as_ref().map_or("no node has answered", |own| own.message()).to_owned())
            }
            Some((_, configs)) if configs.is_empty() && !self.target.allow_empty => {
                Some(format!("there is no config {}", self.target.pattern()))
            }
            Some((state, configs)) => state.retained_among(configs, &self.accept_step),
        };
        let waiting = waiting.map(ConfigMapProblem::pending);
        let problems: Vec<_> = update.last.problems.iter().chain(&waiting).collect();
        let reasons: Vec<&str> = problems.iter().map(|problem| problem.reason.as_str()).collect();
        let applied = known.filter(|_| update.last.is_current);
        UpdateOutcome {
            state: problems.first().map_or(TargetState::Applied, |problem| problem.state),
            reason: (!reasons.is_empty()).then(|| reasons.join("; ")),
            applied: applied.map(|(state, configs)| (state.revision, None, configs)),
            handled: replica.generation(),
        }
    }
}

impl ConfigMapUpdate {
    /// The time until the next comparison.
    fn pause(&self, poll: Duration) -> Duration {
        if self.corrections > QUICK_CORRECTIONS_MAX {
            doubled(poll, CORRECTION_PAUSE_MAX.max(poll), self.corrections - QUICK_CORRECTIONS_MAX)
        } else if self.failures > 0 {
            doubled(RETRY_MIN, poll, self.failures - 1)
        } else {
            poll
        }
    }
}

fn stage(content: &ConfigMapContent, folder: &Path) -> io::Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir(folder)?;
    content.data.iter().try_for_each(|(key, value)| fs::write(folder.join(key), value))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(failures: u32, corrections: u32, seconds: u64) {
        let update = ConfigMapUpdate { failures, corrections, ..ConfigMapUpdate::default() };
        assert_eq!(update.pause(Duration::from_secs(10)).as_secs(), seconds, "{failures}, {corrections}");
    }

    #[test]
    fn failures_are_retried_soon_and_a_fight_slows_down() {
        check(0, 0, 10);
        check(1, 0, 1);
        check(3, 0, 4);
        check(u32::MAX, 0, 10);
        check(0, 5, 10);
        check(1, 6, 20);
        check(0, u32::MAX, 300);
    }
}
