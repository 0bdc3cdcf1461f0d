//! Notifies only the watchers of the changed environments, so that a write does not wake the watchers of other
//! environments. The applier only records the affected environments; a separate task notifies the watchers, because
//! there may be ten thousand watchers.

use super::audience::{EnvironmentAudience, GROUP_MAX, GroupTurn, RECENT_KEYS_MAX, Signal};
use application::KeyFilter;
use domain::{
    Commit, ConfigKey, ConfigTombstone, EnvironmentId, EnvironmentName, Event, NewConfigVersion,
    NewEnvironmentVersion, NewKeySecret, ProjectName, Revision, State,
};
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use tokio::sync::Notify;

/// When the number of tracked environments exceeds this limit, those without watchers are removed.
const LEFT_OVER_MAX: usize = 1024;

/// The watched environments, each with its watchers. Cleared when the node stops.
#[derive(Debug, Default)]
pub(super) struct Signals {
    followed: Mutex<WatchedEnvironments>,
    /// Wakes the task that notifies watchers.
    due: Notify,
}

#[derive(Debug, Default)]
struct WatchedEnvironments {
    environments: BTreeMap<EnvironmentId, EnvironmentAudience>,
    /// The environments with watchers that are not notified yet, in the order of their turns.
    due: VecDeque<EnvironmentId>,
    closed: bool,
}

/// The environments affected by changes to configs or to read permissions.
#[derive(Debug, Default)]
pub(super) struct AffectedEnvironments {
    environments: BTreeSet<EnvironmentId>,
    /// Those in which only configs changed, with their keys.
    configs: BTreeMap<EnvironmentId, Vec<ConfigKey>>,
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
                    for environment in state.subtree(&id.environment_id()) {
                        let keys = self.configs.entry(environment).or_default();
                        // With one more than an audience remembers, the change concerns every watcher.
                        if keys.len() <= RECENT_KEYS_MAX {
                            keys.push(id.key.clone());
                        }
                    }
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
                // A woken watcher checks that it is still authorised, so a change of rights must wake it too.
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
                | Event::AlarmsReceived(_)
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
                | Event::HandOver(_)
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
                | Event::UserErased { .. }
                | Event::UserLockSet { .. }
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
    /// A signal for a watcher of these keys. `revision` returns the revision of the published state.
    pub(super) fn follow(
        &self,
        environment: &EnvironmentId,
        filter: &KeyFilter,
        revision: impl FnOnce() -> Revision,
    ) -> Signal {
        let mut followed = self.followed();
        if followed.closed {
            return EnvironmentAudience::new(revision()).join(filter);
        }

        if followed.environments.len() > LEFT_OVER_MAX {
            followed.environments.retain(|_, audience| !audience.is_empty());
        }
        followed
            .environments
            .entry(environment.clone())
            .or_insert_with(|| EnvironmentAudience::new(revision()))
            .join(filter)
    }

    /// Publishes a state at `revision`, and records the affected environments. The signals are updated before the state
    /// is published, and the watchers are notified afterwards. So no reader sees a state that is newer than its signal,
    /// and every notified watcher finds the new state.
    pub(super) fn publish(&self, touched: &AffectedEnvironments, revision: Revision, publish: impl FnOnce()) {
        let mut followed = self.followed();
        let concerned = followed.concerned(touched);
        let by_key = touched.configs.iter().map(|(environment, keys)| (environment, Some(keys.as_slice())));
        // A group examines a revision only once, perhaps between these steps. So what concerns everyone comes first.
        for (environment, keys) in concerned.iter().map(|environment| (environment, None)).chain(by_key) {
            let Some(audience) = followed.environments.get_mut(environment) else { continue };
            let is_queued = audience.is_due();
            audience.changed(revision, keys);
            if !is_queued {
                followed.due.push_back(environment.clone());
            }
        }

        publish();
        let has_watchers = !followed.due.is_empty();
        drop(followed);
        if has_watchers {
            self.due.notify_one();
        }
    }

    /// Waits until there are watchers to notify, and notifies them. Environments take turns, and other tasks run after
    /// each group of watchers.
    pub(super) async fn wake(&self) {
        self.due.notified().await;
        let mut woken = 0;
        while let Some(turn) = self.next_turn() {
            if woken >= GROUP_MAX {
                tokio::task::yield_now().await;
                woken = 0;
            }
            // A group that is not woken counts too, so that a long run of such groups still yields.
            woken += turn.wake().max(1);
        }
    }

    fn next_turn(&self) -> Option<GroupTurn> {
        let followed = &mut *self.followed();
        loop {
            let environment = followed.due.pop_front()?;
            let Some(audience) = followed.environments.get_mut(&environment) else { continue };
            let Some(turn) = audience.next_turn() else { continue };
            if audience.is_due() {
                followed.due.push_back(environment);
            } else if audience.is_empty() {
                followed.environments.remove(&environment);
            }
            return Some(turn);
        }
    }

    /// Notifies all watchers that no more changes will come.
    pub(super) fn close(&self) {
        *self.followed() = WatchedEnvironments { closed: true, ..WatchedEnvironments::default() };
    }

    fn followed(&self) -> MutexGuard<'_, WatchedEnvironments> {
        self.followed.lock()
    }
}

impl WatchedEnvironments {
    /// The watched environments in which the change concerns every watcher.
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
