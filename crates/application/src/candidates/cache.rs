//! The candidates of the rollouts in progress, as this node has derived them from the stored commands.

use crate::commit::{PlannedArchive, PlannedConfigs, planned_configs};
use crate::layers::{MergeCache, present_blocking};
use crate::ports::View;
use domain::{
    ChangeRequest, ChangeRequestId, Commit, ConfigId, ConfigKey, EnvironmentName, Event, ProjectName,
    Revision, State,
};
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Maximum size of the stored commands behind the cached candidates, in bytes. Beyond it, the project that has the most
/// loses its entries. The quota of change requests limits each project to half of this.
const NODE_BYTES_MAX: u64 = 2 * domain::limits::CHANGE_BYTES_PER_PROJECT_MAX;

/// For each environment, the keys whose effective documents change.
pub(crate) type AffectedKeys = BTreeMap<EnvironmentName, BTreeSet<ConfigKey>>;

/// The keys of these layers, in their environments and in all above them.
pub(crate) fn keys_above<'a>(state: &State, layers: impl IntoIterator<Item = &'a ConfigId>) -> AffectedKeys {
    let mut keys = AffectedKeys::new();
    for layer in layers {
        for environment in state.subtree(&layer.environment_id()) {
            keys.entry(environment.name).or_default().insert(layer.key.clone());
        }
    }
    keys
}

/// What one rollout would change.
#[derive(Debug)]
pub(crate) struct Candidate {
    pub(crate) number: u64,
    /// The revision of its start.
    pub(crate) start: Revision,
    pub(crate) keys: AffectedKeys,
    /// Those of the keys whose documents differ, so that their readers can test the change.
    pub(crate) differing: Arc<AffectedKeys>,
    /// Its versions may later belong to other documents, so it shares no cache.
    pub(crate) merged: Arc<MergeCache>,
    /// The keys whose secrets the request [exposes](domain::SealTerms::exposes_plaintext).
    pub(super) exposed: Vec<ConfigKey>,
    after: Arc<State>,
    layers: Arc<PlannedConfigs>,
}

impl Candidate {
    pub(super) fn new(
        request: &ChangeRequest,
        start: Revision,
        before: &View,
        after: State,
        commit: &Commit,
    ) -> Self {
        let after = Arc::new(after);
        let keys = changed_keys(&before.state, &after, &commit.events);
        let mut differing = differing_keys(&request.id.project, before, after.clone(), commit);
        differing.retain(|name, _| request.environments.contains(name));
        Self {
            number: request.id.number,
            start,
            keys,
            differing: Arc::new(differing),
            merged: Arc::default(),
            exposed: Vec::new(),
            after,
            layers: planned_configs(commit),
        }
    }

    /// The view after the change. Only the changed keys may be read in it: their other layers are locked.
    pub(crate) fn view(&self, present: &View) -> View {
        let archive = Arc::new(PlannedArchive::with_planned(present.archive.clone(), self.layers.clone()));
        View { state: self.after.clone(), archive, stale_for_ms: present.stale_for_ms }
    }
}

/// The effective documents that differ after a commit. One that cannot be read counts as different. It merges documents,
/// so large ones need a thread that serves no requests.
pub(crate) fn differing_keys(
    project: &ProjectName,
    before: &View,
    after: Arc<State>,
    commit: &Commit,
) -> AffectedKeys {
    let mut changed = changed_keys(&before.state, &after, &commit.events);
    let archive = Arc::new(PlannedArchive::with_planned(before.archive.clone(), planned_configs(commit)));
    let after = View { state: after, archive, stale_for_ms: None };
    for (name, keys) in &mut changed {
        let environment = domain::EnvironmentId { project: project.clone(), name: name.clone() };
        // Without a base, a new layer is a new document, unless it only sets or lifts the pin of its schema.
        if !crate::layers::is_based(before, &environment) {
            keys.retain(|key| !only_changes_pin(&before.state, &after.state, &environment.config(key)));
            continue;
        }
        keys.retain(|key| {
            let document = |view| {
                present_blocking(view, &environment.config(key), &MergeCache::default()).ok()??.config.content
            };
            document(before).is_none_or(|old| Some(old) != document(&after))
        });
    }
    changed.retain(|_, keys| !keys.is_empty());
    changed
}

fn only_changes_pin(before: &State, after: &State, id: &domain::ConfigId) -> bool {
    let Some((old, new)) = before.config(id).zip(after.config(id)) else { return false };
    let bindings = old.binding.as_ref().zip(new.binding.as_ref());
    old.digest == new.digest
        && bindings.is_some_and(|(old, new)| old.schema == new.schema && old.pinned != new.pinned)
}

/// The effective documents whose layers or binding differ after these events.
pub(crate) fn changed_keys(before: &State, after: &State, events: &[Event]) -> AffectedKeys {
    let mut changed = AffectedKeys::new();
    for event in events {
        let layer = match event {
            Event::ConfigPut(new) => &new.id,
            Event::ConfigDeleted(gone) => &gone.id,
            _ => continue,
        };
        for environment in after.subtree(&layer.environment_id()) {
            let id = environment.config(&layer.key);
            let old = before.stack(&id);
            let new = after.stack(&id);
            if old.layers != new.layers || (new.exists() && old.binding() != new.binding()) {
                changed.entry(id.environment).or_default().insert(id.key);
            }
        }
    }
    changed
}

/// Whoever derives the candidate holds the lock, so that a thousand readers do it once.
pub(super) type CandidateSlot = Arc<Mutex<Option<Arc<Candidate>>>>;

/// By request and start, each with the size of its command.
type Slots = BTreeMap<(ChangeRequestId, Revision), (u64, CandidateSlot)>;

#[derive(Debug, Default)]
pub(crate) struct CandidateCache(Mutex<Slots>);

impl CandidateCache {
    pub(super) fn slot(&self, request: &ChangeRequest, start: Revision) -> CandidateSlot {
        let mut slots = self.slots();
        let key = (request.id.clone(), start);
        if let Some((_, slot)) = slots.get(&key) {
            return slot.clone();
        }

        let mut sizes: BTreeMap<ProjectName, u64> = BTreeMap::new();
        for ((id, _), (command_bytes, _)) in &*slots {
            *sizes.entry(id.project.clone()).or_default() += command_bytes;
        }
        if sizes.values().sum::<u64>() + request.body_bytes > NODE_BYTES_MAX {
            let largest = sizes.into_iter().max_by_key(|(_, bytes)| *bytes).map(|(project, _)| project);
            slots.retain(|(id, _), _| Some(&id.project) != largest.as_ref());
        }
        slots.entry(key).or_insert((request.body_bytes, CandidateSlot::default())).1.clone()
    }

    /// Drops the candidates of rollouts that have ended in this state.
    pub(crate) fn prune(&self, state: &State) {
        let goes_on = |id: &ChangeRequestId| {
            state.change(id).is_some_and(|request| {
                request.is_rolling() || (request.is_guarded() && request.has_open_switch_back())
            })
        };
        // A reader with a newer view may have added a rollout that this state does not have yet.
        self.slots().retain(|(id, start), _| *start > state.revision() || goes_on(id));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.slots().is_empty()
    }

    fn slots(&self) -> MutexGuard<'_, Slots> {
        self.0.lock()
    }
}
