//! Keeps a `ConfigMap` up to date: after each change of its configs, and at an interval. Each `ConfigMap` has its own
//! task, so a slow API server delays no other target.

use super::content::ConfigMapContent;
use super::target::ConfigMapTarget;
use super::writer::{ConfigMapPass, ConfigMapProblem, ConfigMapWriter};
use crate::board::{Board, CandidateUse, TargetState, UpdateOutcome};
use crate::processes::{CommandLine, Processes};
use guardian_toolkit::follow::{ConfigsByKey, Replica, ReplicaState, StateFolder};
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
    /// The folder in which the check finds new content.
    pub folder: Arc<StateFolder>,
}

/// The work on one set of configs.
#[derive(Default)]
struct ConfigMapUpdate {
    /// `None` while the environment is unknown.
    configs: Option<Arc<ConfigsByKey>>,
    /// The content, once it is rendered and checked.
    content: Option<ConfigMapContent>,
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
        let mut update = ConfigMapUpdate::default();
        let mut due = Instant::now();
        let mut next_update = Instant::now();
        loop {
            let replica = self.replica.borrow_and_update().clone();
            let state = replica.stable().map(Arc::as_ref);
            let configs = state.map(|state| state.select(&[self.target.pattern()]));
            if configs.as_ref() != update.configs.as_deref() {
                if Instant::now() < next_update {
                    sleep_until(next_update).await;
                    continue;
                }
                update = ConfigMapUpdate { configs: configs.map(Arc::new), ..ConfigMapUpdate::default() };
                due = Instant::now();
                next_update = Instant::now() + UPDATE_PAUSE;
            }
            if Instant::now() >= due {
                self.compare(&mut writer, &mut update, state).await;
                due = Instant::now() + update.pause(self.target.poll);
            }
            let outcome = self.outcome(&replica, &update);
            self.board.set(iter::once((self.index, (outcome, CandidateUse::default()))));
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
        update: &mut ConfigMapUpdate,
        state: Option<&ReplicaState>,
    ) {
        let mut rejection = None;
        let configs = update.configs.clone().filter(|configs| !configs.is_empty() || self.target.allow_empty);
        if let Some((state, configs)) = state.zip(configs) {
            if update.content.is_none() {
                match self.prepare(configs).await {
                    Ok(content) => update.content = Some(content),
                    Err(reason) => {
                        rejection = Some(ConfigMapProblem { state: TargetState::Rejected, reason });
                    }
                }
            }
            if let Some(content) = &mut update.content {
                content.revision = format!("{}:{}", state.origin.cluster_id, state.revision);
            }
        }
        let mut pass = writer.pass(update.content.as_ref()).await;
        if let Some(rejection) = rejection {
            pass.problems.insert(0, rejection);
        }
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

    /// Renders configs, and runs the check on a folder with a file for each key.
    async fn prepare(&self, configs: Arc<ConfigsByKey>) -> Result<ConfigMapContent, String> {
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
        let verdict = self.processes.run(CommandLine { words, limit: check.limit }).await;
        // The next check removes what is left.
        let _ = spawn_blocking(move || fs::remove_dir_all(folder)).await;
        verdict.map(|()| content).map_err(|reason| format!("the check failed: {reason}"))
    }

    fn outcome(&self, replica: &Replica, update: &ConfigMapUpdate) -> UpdateOutcome {
        let known = replica.stable().zip(update.configs.clone());
        let waiting = match &known {
            None => {
                Some(replica.trouble.as_ref().map_or("no node has answered", |own| own.message()).to_owned())
            }
            Some((_, configs)) if configs.is_empty() && !self.target.allow_empty => {
                Some(format!("there is no config {}", self.target.pattern()))
            }
            Some((state, configs)) => state.retained_among(configs, &self.accept_step),
        };
        let waiting = waiting.map(|reason| ConfigMapProblem { state: TargetState::Pending, reason });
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
        let doubled = |pause: Duration, times: u32| pause.saturating_mul(2_u32.saturating_pow(times));
        if self.corrections > QUICK_CORRECTIONS_MAX {
            doubled(poll, self.corrections - QUICK_CORRECTIONS_MAX).min(CORRECTION_PAUSE_MAX.max(poll))
        } else if self.failures > 0 {
            doubled(RETRY_MIN, self.failures - 1).min(poll)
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
