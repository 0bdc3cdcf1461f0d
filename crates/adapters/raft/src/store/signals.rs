//! Notifies only the watchers of the changed environments, so that a write does not wake the watchers of other
//! environments. The applier only records the affected environments; a separate task notifies the watchers, because
//! there may be ten thousand watchers.

use application::ports::ChangeSignal;
use async_trait::async_trait;
use domain::{
    Commit, ConfigTombstone, EnvironmentId, EnvironmentName, Event, NewConfigVersion, NewEnvironmentVersion,
    NewKeySecret, ProjectName, Revision, State,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::sync::{Notify, watch};

/// When the number of tracked environments exceeds this limit, those without watchers are removed.
const LEFT_OVER_MAX: usize = 1024;

/// The watched environments, each with the revision of its last change. Cleared when the node stops.
#[derive(Debug, Default)]
pub(super) struct Signals {
    followed: Mutex<WatchedEnvironments>,
    /// Wakes the task that notifies watchers.
    due: Notify,
}

#[derive(Debug, Default)]
struct WatchedEnvironments {
    environments: BTreeMap<EnvironmentId, watch::Sender<Revision>>,
    /// The environments with watchers that are not notified yet.
    due: BTreeSet<EnvironmentId>,
    closed: bool,
}

/// The environments affected by changes to configs or to read permissions.
#[derive(Debug, Default)]
pub(super) struct AffectedEnvironments {
    environments: BTreeSet<EnvironmentId>,
    projects: BTreeSet<ProjectName>,
    all: bool,
}

impl AffectedEnvironments {
    /// All environments.
    pub(super) fn all() -> Self {
        Self { all: true, ..Self::default() }
    }

    /// Adds the environments that the events affect. `state` is the state after the events. A change in one environment
    /// also affects all environments that inherit from it.
    pub(super) fn by(&mut self, state: &State, committed: &Commit) {
        // Every start, stage and end of a rollout writes the marks of its environments.
        let marked = committed
            .touched
            .iter()
            .filter_map(|key| if let domain::RowKey::RolloutMark(id) = key { Some(id) } else { None });
        self.environments.extend(marked.cloned());
        for event in &committed.events {
            match event {
                #[cfg(feature = "simulation")]
                Event::ConfigPut(NewConfigVersion { id, .. })
                    if crate::planted_faults::is(crate::planted_faults::Fault::InheritedEventMissing)
                        && committed.revision.0.is_multiple_of(3) =>
                {
                    self.environments.insert(id.environment_id());
                }
                Event::ConfigPut(NewConfigVersion { id, .. })
                | Event::ConfigDeleted(ConfigTombstone { id, .. }) => {
                    self.environments.extend(state.subtree(&id.environment_id()));
                }
                Event::EnvironmentDefined(NewEnvironmentVersion { id, .. }) => {
                    self.environments.extend(state.subtree(id));
                }
                Event::EnvironmentDeleted { id } => {
                    self.environments.insert(id.clone());
                }
                Event::ProjectDeleted { name } => {
                    self.projects.insert(name.clone());
                }
                Event::ApiKeyRevoked { key }
                | Event::ApiKeyExtended { key: domain::ApiKey { key, .. } }
                | Event::ApiKeyRotated(NewKeySecret { key, .. })
                | Event::ApiKeyNarrowed { key, .. } => match &key.project {
                    Some(project) => {
                        self.projects.insert(project.clone());
                    }
                    None => self.all = true,
                },
                Event::EpochRaised { .. } => self.all = true,
                Event::Enrolment(event) => self.projects.extend(event.wakes().cloned()),
                // An applied request or an emergency change has the events of its command too.
                Event::Alert(_)
                | Event::ApiKeyCreated { .. }
                | Event::AuditAnchored { .. }
                | Event::AuditPruned { .. }
                | Event::AuditRetentionSet { .. }
                | Event::Change(_)
                | Event::ClusterNamed { .. }
                | Event::ClusterRestored { .. }
                | Event::ConfigPurged(_)
                | Event::ConfigUnchanged { .. }
                | Event::Contract(_)
                | Event::EnvironmentCreated { .. }
                | Event::HistoryPruned(_)
                | Event::KeyHeld { .. }
                | Event::LayersHeld { .. }
                | Event::MemberAdmitted(_)
                | Event::MemberRetired { .. }
                | Event::MemberUpdated { .. }
                | Event::Policy(_)
                | Event::ProjectBounded(_)
                | Event::ProjectCreated { .. }
                | Event::ProjectUpdated { .. }
                | Event::PurgePolicySet { .. }
                | Event::ReadOnlySet { .. }
                | Event::ReceiptExpired { .. }
                | Event::ReceiptStored(_)
                | Event::RightsChanged { .. }
                | Event::Rollout(_)
                | Event::SchemaDeleted { .. }
                | Event::SchemaHeld { .. }
                | Event::SchemaRegistered(_)
                | Event::VersionActivated { .. }
                | Event::Seed(_)
                | Event::Suspension(_)
                | Event::Webhook(_) => {}
            }
        }
    }
}

impl Signals {
    /// A signal for a watcher of the environment. `revision` returns the revision of the published state.
    pub(super) fn follow(&self, environment: &EnvironmentId, revision: impl FnOnce() -> Revision) -> Signal {
        let mut followed = self.followed();
        if followed.closed {
            return Signal(watch::channel(revision()).1);
        }
        if followed.environments.len() > LEFT_OVER_MAX {
            followed.environments.retain(|_, sender| sender.receiver_count() > 0);
        }
        let new = || watch::Sender::new(revision());
        Signal(followed.environments.entry(environment.clone()).or_insert_with(new).subscribe())
    }

    /// Publishes a state at `revision`, and records the affected environments. The signals are updated before the state
    /// is published, and the watchers are notified afterwards. So no reader sees a state that is newer than its signal,
    /// and every notified watcher finds the new state.
    pub(super) fn publish(&self, touched: &AffectedEnvironments, revision: Revision, publish: impl FnOnce()) {
        let mut followed = self.followed();
        let concerned = followed.concerned(touched);
        for environment in &concerned {
            if let Some(sender) = followed.environments.get(environment) {
                sender.send_if_modified(|newest| {
                    *newest = revision;
                    false
                });
            }
        }
        publish();
        if !concerned.is_empty() {
            followed.due.extend(concerned);
            drop(followed);
            self.due.notify_one();
        }
    }

    /// Waits until there are watchers to notify.
    pub(super) async fn due(&self) {
        self.due.notified().await;
    }

    /// Notifies all pending watchers.
    pub(super) fn wake(&self) {
        let mut senders = Vec::new();
        {
            let mut followed = self.followed();
            for environment in std::mem::take(&mut followed.due) {
                let Some(sender) = followed.environments.get(&environment) else { continue };
                if sender.receiver_count() > 0 {
                    senders.push(sender.clone());
                } else {
                    followed.environments.remove(&environment);
                }
            }
        }
        for sender in senders {
            sender.send_modify(|_| {});
        }
    }

    /// Notifies all watchers that no more changes will come.
    pub(super) fn close(&self) {
        *self.followed() = WatchedEnvironments { closed: true, ..WatchedEnvironments::default() };
    }

    fn followed(&self) -> MutexGuard<'_, WatchedEnvironments> {
        self.followed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl WatchedEnvironments {
    /// The watched environments among the affected ones.
    fn concerned(&self, touched: &AffectedEnvironments) -> Vec<EnvironmentId> {
        if touched.all {
            return self.environments.keys().cloned().collect();
        }
        let first = || EnvironmentName::min();
        let of_projects = touched.projects.iter().flat_map(|project| {
            let start = EnvironmentId { project: project.clone(), name: first() };
            self.environments.range(start..).take_while(move |(id, _)| id.project == *project)
        });
        let named = touched.environments.iter().filter(|id| self.environments.contains_key(*id));
        of_projects.map(|(id, _)| id).chain(named).cloned().collect()
    }
}

/// The receiver of one watcher.
#[derive(Debug)]
pub(crate) struct Signal(watch::Receiver<Revision>);

#[async_trait]
impl ChangeSignal for Signal {
    fn newest(&self) -> Revision {
        *self.0.borrow()
    }

    async fn changed(&mut self) -> bool {
        self.0.changed().await.is_ok()
    }
}
