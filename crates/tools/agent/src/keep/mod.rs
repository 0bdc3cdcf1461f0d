//! Keeps targets up to date, and repairs those that another process has changed. Targets that share a reload with
//! `all_or_nothing` have one keeper and change together; every other target has its own.

mod fallback;
mod kept_target;

pub use kept_target::KeptTarget;

use super::board::{Board, CandidateUse, TargetState, UpdateOutcome};
use super::processes::{Processes, conceal_secrets};
use super::reload::Reloader;
use super::replacement::{TargetWrite, WriteFailure, write_all};
use super::trial::undo_interrupted;
use guardian_toolkit::follow::secrets::{first_withheld, not_stored};
use guardian_toolkit::follow::{ConfigsByKey, Replica, ReplicaState, StateFolder};
use guardian_toolkit::output::note;
use guardian_toolkit::pauses::doubling;
use kept_target::difference;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// Minimum delay before rejected content is retried. A retry can succeed, because a full disk or a broken template may
/// have been fixed meanwhile.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_mins(5);

/// Updates targets of one environment: all of them, or none.
pub struct Keeper {
    pub targets: Vec<KeptTarget>,
    pub replica: watch::Receiver<Replica>,
    /// The board that tracks the state of the targets.
    pub board: Arc<Board>,
    /// Runs the commands that check new content.
    pub processes: Arc<dyn Processes>,
    /// Reloads the application.
    pub reloader: Option<Arc<Reloader>>,
    /// Changes when the content must be rendered and compared again.
    pub refresh: watch::Receiver<()>,
    /// How to accept a cluster; see [`ReplicaState::retained_among`].
    pub accept_step: String,
    /// The sender of `replica`, through which candidates are rejected.
    pub verdicts: watch::Sender<Replica>,
    /// The folder for the fallback.
    pub folder: Arc<StateFolder>,
    /// Whether the fallback on disk may have secret values.
    pub stores_secrets: bool,
    /// The change requests whose candidates are in the targets.
    pub written: BTreeSet<u64>,
    pub in_place_failure: Option<InPlaceFailure>,
}

/// Configs that have failed a check in place. Each attempt shows them to the application, so attempts are rare.
pub struct InPlaceFailure {
    configs: Vec<Arc<ConfigsByKey>>,
    blocking: BlockingTarget,
    next_attempt: Instant,
}

/// The target that prevents an update.
#[derive(Clone)]
struct BlockingTarget {
    /// Its position in the keeper.
    at: usize,
    state: TargetState,
    reason: String,
}

impl Keeper {
    /// Keeps the targets up to date until the replica's channel closes.
    pub async fn run(mut self) {
        // This comes before the first wait, so that no pending reload finds unchecked content.
        for kept in &self.targets {
            if let Err(reason) = undo_interrupted(&kept.target) {
                note(&format!("{}: {reason}", kept.target.path.display()));
            }
        }
        self.recover().await;
        self.restore().await;

        let mut pauses = doubling(RETRY_MIN, RETRY_MAX);
        loop {
            let replica = self.replica.borrow_and_update().clone();
            let outcomes = self.update(&replica).await;
            let rejected = outcomes.iter().any(|outcome| outcome.state == TargetState::Rejected);
            let outcomes = self.targets.iter().zip(outcomes).map(|(kept, outcome)| {
                let written = self.written.clone();
                let fallback = kept.fallback.clone();
                (kept.index, (outcome, CandidateUse { handled: replica.running(), written, fallback }))
            });
            self.board.set(outcomes);

            let pause = pauses.next().unwrap_or(RETRY_MAX);
            if !rejected {
                pauses = doubling(RETRY_MIN, RETRY_MAX);
            }

            tokio::select! {
                changed = self.replica.changed() => match changed {
                    Ok(()) => pauses = doubling(RETRY_MIN, RETRY_MAX),
                    Err(_) => return,
                },
                Ok(()) = self.refresh.changed() => {
                    self.in_place_failure = None;
                    let mut differs = false;
                    for kept in &mut self.targets {
                        differs |= kept.inspection.differs(&kept.target).await;
                        kept.verified = false;
                    }
                    if differs {
                        self.repair().await;
                    }
                    pauses = doubling(RETRY_MIN, RETRY_MAX);
                }
                () = difference(&mut self.targets) => self.repair().await,
                () = sleep(pause), if rejected => {}
            }
        }
    }

    /// Writes the last accepted content again. If that fails, the next update reports the reason.
    async fn repair(&mut self) {
        let written = self.write_accepted().await;
        for (at, kept) in self.targets.iter_mut().enumerate().filter(|(_, kept)| kept.applied.is_some()) {
            match &written {
                Ok(changed) if changed.contains(&at) => self.board.repaired(kept.index),
                Ok(_) => self.board.restored(kept.index),
                Err(_) => {
                    kept.verified = false;
                    if !kept.target.exists() {
                        self.board.lost(kept.index);
                    }
                }
            }
        }
    }

    /// Restores the last accepted content if a path is missing, for example on a tmpfs after a reboot. The newest
    /// content is not used here, because it might fail the check and leave the application without a file.
    async fn restore(&mut self) {
        let is_lost = self.targets.iter().any(|kept| kept.applied.is_some() && !kept.target.exists());
        let is_written = (is_lost || self.is_torn()) && self.write_accepted().await.is_ok();
        for kept in self.targets.iter_mut().filter(|kept| kept.applied.is_some()) {
            if is_written || kept.target.exists() {
                self.board.restored(kept.index);
            } else {
                kept.applied = None;
            }
        }
    }

    /// Updates the targets to the state of the environment. Returns an outcome for each.
    async fn update(&mut self, replica: &Replica) -> Vec<UpdateOutcome> {
        let handled = replica.generation();
        let outcome = |state, reason| UpdateOutcome { state, reason, applied: None, handled };
        let Some(state) = &replica.state else {
            let reason = replica.trouble.as_ref().map(|trouble| trouble.message().to_owned());
            return vec![outcome(TargetState::Pending, reason); self.targets.len()];
        };

        // A command may also print the secret values of older content that a target still has.
        for configs in self.targets.iter().flat_map(|kept| kept.applied.iter().chain(&kept.fallback)) {
            self.processes.conceal(configs);
        }
        conceal_secrets(self.processes.as_ref(), replica);

        let blocking = self.follow(replica, state).await.err();
        let wanted = self.targets.iter().map(|kept| kept.select(state));
        let outcomes =
            self.targets.iter().zip(wanted).enumerate().map(|(at, (kept, configs))| match &blocking {
                Some(own) if own.at == at => outcome(own.state, Some(own.reason.clone())),
                Some(other) if !kept.has(&configs) => {
                    let path = self.targets[other.at].target.path.display();
                    let state = other.state.name();
                    outcome(TargetState::Pending, Some(format!("it is held back, because {path} is {state}")))
                }
                _ => {
                    let unreadable = state.unreadable_among(&kept.target.patterns).next();
                    let reason = unreadable.map(|error| error.detail.clone());
                    let reason = reason.or_else(|| state.retained_among(&configs, &self.accept_step));
                    let applied = Some((state.revision, kept.target.version(&configs), configs));
                    let state = if reason.is_some() { TargetState::Pending } else { TargetState::Applied };
                    UpdateOutcome { state, reason, applied, handled }
                }
            });
        outcomes.collect()
    }

    /// Gives each target the content for its configs in `state`, or none of them.
    async fn apply(&mut self, state: &ReplicaState, is_from_node: bool) -> Result<(), BlockingTarget> {
        let wanted: &Vec<_> = &self.targets.iter().map(|kept| kept.select(state)).collect();
        let is_change = self.targets.iter().zip(wanted).any(|(kept, configs)| !kept.is_made_from(configs));

        let mut due = Vec::new();
        for (at, (kept, configs)) in self.targets.iter().zip(wanted).enumerate() {
            let waits = |reason| Err(BlockingTarget { at, state: TargetState::Pending, reason });
            if let Some(reason) = kept.blocking_error(state, configs, is_change) {
                return waits(reason);
            }
            if configs.is_empty() && !kept.target.allow_empty {
                let names: Vec<String> = kept.target.patterns.iter().map(ToString::to_string).collect();
                return waits(format!("there is no config {}", names.join(", ")));
            }
            if let Some(key) = first_withheld(configs) {
                let retained = state.retained_among(configs, &self.accept_step);
                return waits(retained.unwrap_or_else(|| not_stored(key)));
            }
            // A retained config is from an older revision than the other configs.
            if is_change
                && kept.target.is_all_or_nothing()
                && let Some(reason) = state.retained_among(configs, &self.accept_step)
            {
                return waits(reason);
            }

            if kept.has(configs) && !self.is_torn() {
                continue;
            }
            // If the agent was killed, its last known good copy may be older than the target file. So do not overwrite
            // the file until a node has sent the configs.
            let is_known = is_from_node || kept.inspection.expected.is_some();
            if !is_known && kept.target.exists() && !kept.is_on_disk(configs).await {
                return waits(
                    "it differs from the saved copy, and is kept until a node can be reached".to_owned(),
                );
            }

            // The way back from a candidate must not depend on a check, which may need the failed application.
            let was_accepted = kept.fallback.as_ref() == Some(configs) && !kept.target.has_template();
            due.push((at, kept.write(configs, !was_accepted)));
        }

        self.in_place_failure
            .take_if(|failure| failure.configs != *wanted || failure.next_attempt <= Instant::now());
        if let Some(failure) = &self.in_place_failure {
            return Err(failure.blocking.clone());
        }

        let changed = match self.write(due).await {
            Ok(changed) => changed,
            Err(failure) => return Err(self.reject(failure, state, wanted).await),
        };

        for (at, (kept, configs)) in self.targets.iter_mut().zip(wanted).enumerate() {
            if changed.contains(&at) && kept.is_made_from(configs) {
                note(&format!("{}: written again", kept.target.path.display()));
            }
            kept.applied = Some(configs.clone());
            kept.verified = true;
        }
        Ok(())
    }

    /// Handles a failed write of the `wanted` configs of `state`.
    async fn reject(
        &mut self,
        WriteFailure { at, reason, was_in_place }: WriteFailure,
        state: &ReplicaState,
        wanted: &[Arc<ConfigsByKey>],
    ) -> BlockingTarget {
        if self.is_torn() {
            // If this fails too, the application is not reloaded until a later attempt succeeds.
            let _ = self.write_accepted().await;
        }

        let reason = format!("revision {}: {reason}", state.revision);
        let blocking = BlockingTarget { at, state: TargetState::Rejected, reason };
        // A new host has no content to protect, and must not wait if its check only lacked the network.
        let has_content = self.targets.iter().any(|kept| kept.target.exists());
        if was_in_place && has_content && !self.is_torn() {
            let next_attempt = Instant::now() + RETRY_MAX;
            self.in_place_failure =
                Some(InPlaceFailure { configs: wanted.to_vec(), blocking: blocking.clone(), next_attempt });
        }
        blocking
    }

    /// Writes the last accepted content of the targets that have one. Only a template is checked again.
    async fn write_accepted(&mut self) -> Result<Vec<usize>, WriteFailure> {
        let accepted = self.targets.iter().enumerate().filter_map(|(at, kept)| {
            let write = kept.write(kept.applied.as_ref()?, kept.target.has_template());
            Some((at, TargetWrite { previous: None, ..write }))
        });
        let accepted = accepted.collect();
        self.write(accepted).await
    }

    /// Writes the targets at these positions. Returns the positions of those that have changed.
    async fn write(&mut self, writes: Vec<(usize, TargetWrite)>) -> Result<Vec<usize>, WriteFailure> {
        let (positions, writes): (Vec<usize>, Vec<_>) = writes.into_iter().unzip();
        if writes.is_empty() {
            return Ok(Vec::new());
        }
        let written = write_all(writes, self.processes.as_ref(), self.reloader.clone()).await;
        let written = written.map_err(|failure| WriteFailure { at: positions[failure.at], ..failure })?;
        if let Some(reloader) = self.reloader.as_ref().filter(|_| positions.len() == self.targets.len()) {
            reloader.set_torn(false);
        }
        let mut changed = Vec::new();
        for (at, target) in positions.into_iter().zip(written) {
            self.targets[at].inspection.expected = Some(target.fingerprint);
            changed.extend(target.has_changed.then_some(at));
        }
        Ok(changed)
    }

    fn is_torn(&self) -> bool {
        self.reloader.as_ref().is_some_and(|reloader| reloader.is_torn())
    }
}
