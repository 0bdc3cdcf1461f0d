//! The judge of an instance: decides when the targets get a change and whether it works, and reports.

use super::board::{Board, Entry, TargetState};
use super::config_map::JudgedConfigMaps;
use super::instance::{AgentHealth, InstancePlan};
use super::processes::{CommandLine, Processes, conceal_secrets};
use super::reload::{Reload, ReloadOutcome, Reloader};
use super::target::AgentTarget;
use futures_util::FutureExt as _;
use futures_util::future::OptionFuture;
use guardian_toolkit::follow::{HealthStep, Participant, Replica, blamed_keys};
use std::collections::{BTreeMap, BTreeSet};
use std::future::ready;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// How long `health` may fail by default after the start of the agent, for whose files the application may wait.
const FIRST_START_LIMIT: Duration = Duration::from_mins(1);
/// The time that an application gets to read a change, if no reload command says when it has. An earlier check would
/// pass with the previous configs.
const READ_TIME: Duration = Duration::from_secs(1);
/// Interval at which unfinished reloads are looked at.
const RELOAD_PAUSE: Duration = Duration::from_millis(20);

/// Passes the changes of one environment to its targets, judges them, and reports.
pub struct CandidateJudge {
    pub plan: InstancePlan,
    pub participant: Participant,
    pub replica: watch::Receiver<Replica>,
    /// The replica that the targets follow. It lags while a candidate is announced, or a restart waits for its turn.
    pub released: watch::Sender<Replica>,
    /// The targets of the environment, with their indices on the board.
    pub targets: Vec<(usize, Arc<AgentTarget>)>,
    /// The reloaders of these targets.
    pub reloaders: Vec<Arc<Reloader>>,
    pub config_maps: JudgedConfigMaps,
    pub board: Arc<Board>,
    pub processes: Arc<dyn Processes>,
}

impl CandidateJudge {
    /// Never returns.
    pub async fn run(mut self) {
        self.participant.reporter().condition(|condition| {
            let has_workloads = self.config_maps.has_workloads();
            condition.has_check = has_workloads || self.plan.health.is_some();
            condition.reloads_by_restart =
                has_workloads || self.targets.iter().any(|(_, target)| restarts(target));
            condition.starting(self.plan.health_start.unwrap_or(FIRST_START_LIMIT));
        });
        if let Some(work) = self.plan.work.clone() {
            self.participant.count_work(work, Duration::ZERO);
        }

        let mut entries = self.board.subscribe();
        loop {
            let is_handled = self.is_handled(&entries.borrow_and_update());
            let is_reloading = self.is_reloading();
            if is_reloading {
                self.participant.starting(self.plan.health_start.unwrap_or_default());
                self.participant.check_again(Duration::ZERO);
            } else if is_handled {
                self.judge_targets(&entries.borrow());
            }

            let next = self.replica.borrow_and_update().clone();
            let is_new = next.generation() != self.participant.taken().generation();
            let must_ask = is_new && self.causes_restart(&next);
            let turn = must_ask.then(|| self.participant.restart_turn(&next));

            // The senders exist as long as this judge does.
            tokio::select! {
                biased;
                _ = OptionFuture::from(turn), if is_new => self.release(next).await,
                _ = self.replica.changed() => {}
                _ = entries.changed() => {}
                step = self.participant.health_step(is_handled && !is_reloading) => self.examine(step),
                () = sleep(RELOAD_PAUSE), if is_reloading => {}
            }
        }
    }

    /// Lets the targets have the configs of `next`.
    async fn release(&mut self, next: Replica) {
        conceal_secrets(self.processes.as_ref(), &next);
        let differs = documents_differ(self.participant.taken(), &next, |_| true);
        let start = self.plan.health_start.unwrap_or_default();
        if differs && (!start.is_zero() || self.changes_target(&next, |target| target.reload.is_some())) {
            self.participant.starting(start);
        }
        if documents_differ(self.participant.taken(), &next, |key| self.config_maps.reads(key)) {
            self.participant.starting(start);
        }
        let is_change = differs && self.participant.taken().is_confirmed();
        if is_change && self.plan.health.is_some() && !self.changes_target(&next, restarts) {
            self.participant.check_again(READ_TIME);
        }
        self.participant.take(next.clone(), differs).await;
        self.released.send_replace(next);
    }

    /// Compares the result of a health check with the last reloads. Returns whether one of them found no application
    /// although it is healthy, and is repeated.
    fn repeats_reload(&self, is_healthy: bool) -> bool {
        let mut repeats = false;
        for reloader in self.reloaders.iter().filter(|_| self.plan.health.is_some()) {
            if !is_healthy {
                reloader.allow_absence();
                continue;
            }
            let Some(has_started) = reloader.confirm_start() else { continue };
            if has_started {
                let is_own =
                    |target: &AgentTarget| target.reload.as_ref().is_some_and(|own| reloader.does(own));
                let own = self.targets.iter().filter(|(_, target)| is_own(target));
                self.board.reloaded(&own.map(|(at, _)| *at).collect::<Vec<_>>(), &ReloadOutcome::Confirmed);
            }
            repeats |= !has_started;
        }
        repeats
    }

    /// Begins a health check, or records its result.
    fn examine(&mut self, step: HealthStep) {
        let limit = self.plan.health_timeout;
        match step {
            HealthStep::Due => self.participant.begin_check(match &self.plan.health {
                Some(AgentHealth::Url(url)) => url.check(limit),
                Some(AgentHealth::Command(words)) => {
                    self.processes.run(CommandLine { words: words.clone(), limit })
                }
                None => ready(Ok(())).boxed(),
            }),
            HealthStep::Ended { ref result, .. }
                if self.is_reloading() || self.repeats_reload(result.is_ok()) =>
            {
                self.participant.check_again(Duration::ZERO);
            }
            HealthStep::Ended { began, result } => {
                let untried = self.replica.borrow().untried();
                let patterns = self.targets.iter().flat_map(|(_, target)| &target.patterns);
                let is_in_file = |key: &str| patterns.clone().any(|pattern| pattern.matches(key));
                self.config_maps.conclude(&mut self.participant, began, result, &untried, is_in_file);
            }
        }
    }

    /// Reports what the targets have refused, once all writes and reloads have ended.
    fn judge_targets(&mut self, entries: &[Entry]) {
        let failure = self.failed_reload(&self.replica.borrow(), entries);
        match failure {
            Some((candidates, reason)) => self.participant.reject(&candidates, &reason),
            // The targets still show the failure of a candidate, which is not one of the stable configs.
            None if self.has_new_rejection() => {}
            None => self.participant.processed(self.rejected_keys(self.participant.taken(), entries)),
        }
    }

    fn has_new_rejection(&self) -> bool {
        let replica = self.replica.borrow();
        self.participant.taken().running().iter().any(|id| matches!(replica.verdicts().get(id), Some(Err(_))))
    }

    fn is_handled(&self, entries: &[Entry]) -> bool {
        let taken = self.participant.taken();
        taken.is_confirmed()
            && self.config_maps.have_handled(taken, entries)
            && self.targets.iter().all(|(at, _)| entries[*at].has_handled(taken))
    }

    fn is_reloading(&self) -> bool {
        !self.reloaders.iter().all(|reloader| reloader.is_settled())
    }

    fn causes_restart(&self, next: &Replica) -> bool {
        self.changes_target(next, restarts)
            || documents_differ(self.participant.taken(), next, |key| self.config_maps.restarts_for(key))
    }

    /// Whether `next` has other documents for a target of this kind.
    fn changes_target(&self, next: &Replica, is_of_kind: fn(&AgentTarget) -> bool) -> bool {
        let targets = self.targets.iter().filter(|(_, target)| is_of_kind(target));
        let patterns = targets.flat_map(|(_, target)| &target.patterns);
        documents_differ(self.participant.taken(), next, |key| {
            patterns.clone().any(|pattern| pattern.matches(key))
        })
    }

    /// The new candidates in a target whose application could not be reloaded, and the reason.
    fn failed_reload(&self, replica: &Replica, entries: &[Entry]) -> Option<(BTreeSet<u64>, String)> {
        let untried = replica.untried();
        self.targets.iter().find_map(|(at, _)| {
            let Entry { status, reload_failure, .. } = &entries[*at];
            let reason = format!("{}: the reload failed: {}", status.path, reload_failure.as_ref()?);
            Some((&status.change_requests & &untried, reason))
                .filter(|(candidates, _)| !candidates.is_empty())
        })
    }

    /// The stable configs that a target or its application does not have, each with the reason.
    fn rejected_keys(&self, replica: &Replica, entries: &[Entry]) -> BTreeMap<String, String> {
        let Some(stable) = replica.stable() else { return BTreeMap::new() };
        let mut rejected = self.config_maps.rejected_keys(stable, entries);
        for (at, target) in &self.targets {
            let entry = &entries[*at];
            if entry.status.state == TargetState::Pending {
                for (key, reason) in held_back(replica, target, entry) {
                    rejected.entry(key).or_insert(reason);
                }
            }
            let reason = match (entry.status.state, &entry.status.reason, &entry.reload_failure) {
                (TargetState::Rejected, Some(reason), _) => reason.clone(),
                (_, _, Some(failure)) => format!("the reload failed: {failure}"),
                _ => continue,
            };
            let wanted = stable.select(&target.patterns);
            let accepted = entry.stable().cloned().unwrap_or_default();
            rejected.extend(blamed_keys(&wanted, &accepted, &format!("{}: {reason}", entry.status.path)));
        }
        rejected
    }
}

/// The changes that a target lacks while it waits for another target or config, each with the reason.
fn held_back(replica: &Replica, target: &AgentTarget, entry: &Entry) -> BTreeMap<String, String> {
    let wanted = replica.state.as_ref().map_or_default(|state| state.select(&target.patterns));
    let written = entry.applied.clone().unwrap_or_default();
    match &entry.status.reason {
        Some(reason) if wanted != *written => {
            blamed_keys(&wanted, &written, &format!("{}: {reason}", entry.status.path))
        }
        _ => BTreeMap::new(),
    }
}

fn restarts(target: &AgentTarget) -> bool {
    target.reload.as_ref().is_some_and(Reload::may_restart)
}

/// Whether the document of a selected key differs. A candidate that becomes stable has the same document.
fn documents_differ(one: &Replica, other: &Replica, is_selected: impl Fn(&str) -> bool) -> bool {
    let [one, other] = [one, other].map(|replica| replica.state.clone().unwrap_or_default());
    one.configs.keys().chain(other.configs.keys()).any(|key| {
        let [old, new] = [&one, &other].map(|state| state.configs.get(key).map(|config| &config.content));
        old != new && is_selected(key)
    })
}
