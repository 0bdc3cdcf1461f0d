//! The last known good state: a copy of an environment on disk. It holds the newest stable configs and, for each
//! target, the stable configs from which the target was last written. It never holds a candidate.

use super::board::{Board, Entry};
use super::target::AgentTarget;
use guardian_toolkit::follow::secrets::{first_withheld, withhold};
use guardian_toolkit::follow::{ClusterAcceptance, ConfigsByKey, Replica, ReplicaState, StateFolder};
use guardian_toolkit::output::note;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

/// How long to collect further changes before the copy is written. Writes are expensive: each one stores all configs.
const COLLECT_TIME: Duration = Duration::from_secs(1);
/// Interval at which the stored age of the copy is updated.
const CONFIRM: Duration = Duration::from_secs(30);

/// The copy of an environment.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
pub struct LastKnownGood {
    /// The newest state.
    pub state: ReplicaState,
    /// The paths of the targets that were made from the newest state.
    newest: BTreeSet<String>,
    /// The configs of the other targets, whose newest content was rejected.
    older: BTreeMap<String, ConfigsByKey>,
    /// The change requests whose candidates were rejected, with the reasons.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub rejections: BTreeMap<u64, String>,
}

impl LastKnownGood {
    /// The configs from which a target was made; `None` if it was never written.
    pub fn applied(&self, target: &AgentTarget) -> Option<Arc<ConfigsByKey>> {
        let path = target.path.display().to_string();
        if self.newest.contains(&path) {
            // If the target's settings have changed, its patterns may match none of the stored configs.
            let configs = self.state.select(&target.patterns);
            return Some(Arc::new(configs)).filter(|configs| !configs.is_empty() || target.allow_empty);
        }
        self.older.get(&path).cloned().map(Arc::new)
    }

    /// Whether the two copies are equal, ignoring the revision.
    fn has_configs_of(&self, other: &Self) -> bool {
        let ReplicaState { origin, configs, retained, .. } = &self.state;
        (origin, configs, retained) == (&other.state.origin, &other.state.configs, &other.state.retained)
            && (&self.newest, &self.older, &self.rejections)
                == (&other.newest, &other.older, &other.rejections)
    }

    fn new(state: &ReplicaState, targets: &[(usize, Arc<AgentTarget>)], entries: &[Entry]) -> Self {
        let mut copy = Self { state: state.clone(), ..Self::default() };
        for (index, target) in targets {
            let applied =
                entries[*index].stable().filter(|configs| !configs.is_empty() || target.allow_empty);
            let Some(applied) = applied else { continue };
            let path = target.path.display().to_string();
            if **applied == state.select(&target.patterns) {
                copy.newest.insert(path);
            } else {
                copy.older.insert(path, applied.as_ref().clone());
            }
        }
        copy
    }
}

/// Writes the copy of an environment.
pub struct Saver {
    /// The name of the copy.
    pub name: String,
    pub folder: Arc<StateFolder>,
    pub replica: watch::Receiver<Replica>,
    /// The targets of the environment, with their indices on the board.
    pub targets: Vec<(usize, Arc<AgentTarget>)>,
    pub acceptance: Arc<ClusterAcceptance>,
    /// Whether the copy may have secret values.
    pub stores_secrets: bool,
}

impl Saver {
    /// Writes the copy after changes, until the agent closes. After an error, the previous copy stays.
    pub async fn run(mut self, board: Arc<Board>, mut closing: watch::Receiver<bool>) {
        let mut entries = board.subscribe();
        let mut written = None;
        let mut failing = false;
        loop {
            // This is read first, so that the last pass stores everything from before the agent began to close.
            let last = *closing.borrow_and_update();
            // Read before the replica, which then has the accepted state.
            let is_accepted = self.acceptance.is_applied();
            let replica = self.replica.borrow_and_update().clone();

            if let Some(state) = replica.stable().filter(|_| replica.is_confirmed()) {
                let mut copy = LastKnownGood::new(state, &self.targets, &entries.borrow_and_update());
                let verdicts = replica.verdicts().iter();
                copy.rejections =
                    verdicts.filter_map(|(id, verdict)| Some((*id, verdict.clone().err()?))).collect();

                // The age of the copy is the time since a server last confirmed the configs.
                let age = replica.age().unwrap_or_default();
                let result = if written.as_ref().is_some_and(|written| copy.has_configs_of(written)) {
                    self.folder.set_age(&self.name, age)
                } else {
                    self.write(copy.clone(), age).await.map(|()| written = Some(copy))
                };

                if let (Err(error), false) = (&result, failing) {
                    note(&format!("the last known good state cannot be stored: {error}"));
                }
                failing = result.is_err();
                if failing {
                    // The next pass writes the whole copy instead of only its age.
                    written = None;
                } else if is_accepted {
                    // The command that asked for the acceptance waits until the accepted state is on disk.
                    self.acceptance.finish();
                }
            }

            if last {
                return;
            }

            // Errors are ignored: the senders are dropped only when the agent stops.
            let changed = async {
                tokio::select! { _ = self.replica.changed() => {}, _ = entries.changed() => {} }
            };
            let pause = async {
                if timeout(CONFIRM, changed).await.is_ok() {
                    sleep(COLLECT_TIME).await;
                }
            };
            tokio::select! { () = pause => {}, _ = closing.changed() => {} }
        }
    }

    async fn write(&self, mut copy: LastKnownGood, age: Duration) -> io::Result<()> {
        let mut is_partial = false;
        for configs in copy.older.values_mut().chain([&mut copy.state.configs]) {
            if !self.stores_secrets {
                withhold(configs);
            }
            is_partial |= first_withheld(configs).is_some();
        }
        let folder = self.folder.clone();
        let name = self.name.clone();
        spawn_blocking(move || folder.write_configs(&name, &copy, age, is_partial)).await?
    }
}
