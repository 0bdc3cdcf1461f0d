//! The agent as an instance: decides whether candidates work, and reports what the targets have.

use super::board::{Board, Entry, TargetState};
use super::contracts::AgentContract;
use super::processes::{CommandLine, Processes};
use super::reload::Reloader;
use super::settings::InstanceSettings;
use super::target::AgentTarget;
use guardian_client::InstanceOptions;
use guardian_toolkit::failure::Result;
use guardian_toolkit::follow::{Participant, Replica, blamed_keys, instance_options};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

const HEALTH_TIMEOUT_MS: u64 = 10_000;
/// The time between two runs of the health command.
const HEALTH_PAUSE: Duration = Duration::from_secs(1);
/// The health command waits for writes and reloads of stable changes, but at most this long.
const HEALTH_DELAY_MAX: Duration = Duration::from_secs(10);
/// Interval at which unfinished reloads are looked at.
const RELOAD_PAUSE: Duration = Duration::from_millis(20);
/// Interval at which the revision in the reports is raised while nothing changes.
const ADVANCE_PAUSE: Duration = Duration::from_secs(5);

/// How an agent takes part in rollouts.
#[derive(Clone, Debug)]
pub struct InstancePlan {
    pub options: InstanceOptions,
    pub contracts: Vec<AgentContract>,
    /// The command that must succeed as long as a candidate runs.
    health: Option<CommandLine>,
    /// How long `health` may fail before its first success with a candidate.
    health_start: Duration,
}

impl InstancePlan {
    /// Reads the settings. Paths are relative to `folder`.
    pub fn new(settings: InstanceSettings, default_environment: &str, folder: &Path) -> Result<Self> {
        let InstanceSettings { id, labels, contracts, health, health_timeout_ms, health_start_ms } = settings;
        let options =
            instance_options(id.as_deref(), labels).map_err(|failure| failure.during("[instance]"))?;
        let options =
            contracts.iter().fold(options, |options, contract| options.consumer(&contract.consumer));
        let contracts =
            contracts.into_iter().map(|contract| AgentContract::read(contract, default_environment, folder));
        let limit = Duration::from_millis(health_timeout_ms.unwrap_or(HEALTH_TIMEOUT_MS));
        Ok(Self {
            options,
            contracts: contracts.collect::<Result<_>>()?,
            health: Some(CommandLine { words: health, limit }).filter(|health| !health.words.is_empty()),
            health_start: Duration::from_millis(health_start_ms),
        })
    }
}

/// Judges the candidates of one environment after its targets have them, and reports.
pub struct CandidateJudge {
    pub plan: InstancePlan,
    pub participant: Participant,
    pub replica: watch::Receiver<Replica>,
    /// The targets of the environment, with their indices on the board.
    pub targets: Vec<(usize, Arc<AgentTarget>)>,
    /// The reloaders of these targets.
    pub reloaders: Vec<Arc<Reloader>>,
    pub board: Arc<Board>,
    pub processes: Arc<dyn Processes>,
}

/// The runs of the health command for one set of candidates.
struct HealthRuns {
    candidates: BTreeSet<u64>,
    /// When the first run began.
    began: Option<Instant>,
    due: Instant,
}

impl HealthRuns {
    fn new(candidates: BTreeSet<u64>) -> Self {
        Self { candidates, began: None, due: Instant::now() }
    }
}

impl CandidateJudge {
    /// Never returns.
    pub async fn run(mut self) {
        let (mut entries, mut runs) = (self.board.subscribe(), HealthRuns::new(BTreeSet::new()));
        loop {
            let replica = self.replica.borrow_and_update().clone();
            if replica.has_secrets() {
                self.processes.withhold_output();
            }
            let is_handled = {
                let entries = entries.borrow_and_update();
                replica.is_confirmed()
                    && self.targets.iter().all(|(at, _)| entries[*at].has_handled(&replica))
            };
            let is_settled = is_handled && self.reloaders.iter().all(|reloader| reloader.is_settled());
            if is_settled {
                let failure = self.failed_reload(&replica, &entries.borrow());
                if let Some((candidates, reason)) = failure {
                    self.participant.reject(&candidates, &reason);
                    continue;
                }
                let rejected = self.rejected_keys(&replica, &entries.borrow());
                self.participant.processed(&replica, rejected);
            }
            self.participant.report();
            if runs.candidates != replica.running() {
                runs = HealthRuns::new(replica.running());
            }
            let is_new = !replica.untried().is_empty();
            let mut pause = if is_handled && !is_settled { RELOAD_PAUSE } else { ADVANCE_PAUSE };
            if is_new || (self.plan.health.is_some() && !runs.candidates.is_empty()) {
                let now = Instant::now();
                if now >= runs.due && (is_settled || (!is_new && now >= runs.due + HEALTH_DELAY_MAX)) {
                    self.examine(&mut runs, is_new).await;
                    continue;
                }
                pause = pause.min(runs.due.checked_duration_since(now).unwrap_or(HEALTH_PAUSE));
            }
            // The senders exist as long as this judge does.
            tokio::select! { _ = self.replica.changed() => {}, _ = entries.changed() => {}, () = sleep(pause) => {} }
        }
    }

    /// Runs the health command, and accepts or rejects the candidates. Gives up if the candidates change meanwhile.
    async fn examine(&self, runs: &mut HealthRuns, is_new: bool) {
        let began = *runs.began.get_or_insert_with(Instant::now);
        let mut replica = self.replica.clone();
        let health = match &self.plan.health {
            Some(command) => tokio::select! {
                biased;
                _ = replica.wait_for(|replica| replica.running() != runs.candidates) => return,
                health = self.processes.run(command.clone()) => health,
            },
            None => Ok(()),
        };
        runs.due = Instant::now() + HEALTH_PAUSE;
        match health {
            Ok(()) => self.participant.accept(&runs.candidates),
            Err(_) if is_new && began.elapsed() < self.plan.health_start => {}
            Err(reason) => {
                self.participant.reject(&runs.candidates, &format!("the health check failed: {reason}"));
            }
        }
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
        let mut rejected = BTreeMap::new();
        let Some(stable) = replica.stable() else { return rejected };
        for (at, target) in &self.targets {
            let entry = &entries[*at];
            let reason = match (entry.status.state, &entry.status.reason, &entry.reload_failure) {
                (TargetState::Rejected, Some(reason), _) => reason.clone(),
                (_, _, Some(failure)) => format!("the reload failed: {failure}"),
                _ => continue,
            };
            let (wanted, accepted) =
                (stable.select(&target.patterns), entry.stable().cloned().unwrap_or_default());
            rejected.extend(blamed_keys(&wanted, &accepted, &format!("{}: {reason}", entry.status.path)));
        }
        rejected
    }
}
