//! The layers that have changed for an environment, and the effects that their changes may intend.

use super::requests::{EnvironmentRequests, ignored_by};
use crate::documents::history::{Instant, layer_at};
use crate::ports::View;
use domain::{
    ChangeKind, ConfigId, ConfigRevision, EnvironmentId, FLAG_SCHEMA, GuardState, LayerMode, Measure,
    ReviewOutcome, Revision, State,
};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// Maximum number of changed layers whose history one round reads. The others ignore no measure.
const EXAMINED_MAX: usize = 20;

pub(super) struct ChangedLayer {
    pub(super) id: ConfigId,
    pub(super) revision: Revision,
    pub(super) ignored: BTreeSet<Measure>,
}

/// The layers whose last change came after the revision and reached the environment, the newest first. The undo of a
/// guard is left out, because it has an alert of its own.
pub(super) fn changed_layers(
    state: &State,
    environment: &EnvironmentId,
    after: Revision,
) -> Vec<ChangedLayer> {
    let chain = state.chain(environment);
    let mut layers = BTreeSet::new();
    for source in &chain {
        let changed = state.keys_changed_after(source, after).map(|key| source.config(key));
        layers.extend(changed.filter(|id| reaches(state, &chain, id)));
    }
    if layers.is_empty() {
        return Vec::new();
    }

    let guards = state.changes(&environment.project).filter_map(|request| request.guard());
    let undos: BTreeSet<_> =
        guards.filter(|guard| guard.state == GuardState::Undone).map(|guard| guard.revision).collect();
    let changed = layers.into_iter().filter_map(|id| {
        let revision = state.layer_changed(&id).filter(|at| *at > after && !undos.contains(at))?;
        Some(ChangedLayer { id, revision, ignored: BTreeSet::new() })
    });

    let mut changed: Vec<_> = changed.collect();
    changed.sort_by_key(|layer| Reverse(layer.revision));
    changed
}

/// Whether the layer is part of a document in the first environment of the chain.
pub(super) fn reaches(state: &State, chain: &[EnvironmentId], id: &ConfigId) -> bool {
    chain.iter().position(|source| source.name == id.environment).is_some_and(|depth| {
        let mut above = chain[..depth].iter().filter_map(|heir| state.config(&heir.config(&id.key)));
        above.all(|layer| layer.mode == LayerMode::Merge)
    })
}

/// Notes what the request of each change has ignored. A kill or a way back may be meant to turn callers away.
pub(super) async fn note_ignored(
    view: &View,
    requests: EnvironmentRequests<'_>,
    layers: &mut [ChangedLayer],
) {
    for layer in layers.iter_mut().take(EXAMINED_MAX) {
        let Some(written) = version_at(view, &layer.id, layer.revision).await else { continue };
        let request = request_of(&written).and_then(|number| requests.get(number));
        layer.ignored.extend(request.into_iter().flat_map(ignored_by));

        // The undo of a creation is a deletion, which only its exemption tells from another one.
        let is_exempt = matches!(written.review_outcome.as_deref(), Some(ReviewOutcome::Exempt { .. }));
        let is_way_back = matches!(written.kind, ChangeKind::Rollback { .. } | ChangeKind::Undelete { .. });
        if is_exempt || is_way_back || is_kill(view, &written).await {
            layer.ignored.insert(Measure::ClientErrors);
        }
    }
}

/// The number of the change request that made the version.
pub(super) fn request_of(version: &ConfigRevision) -> Option<u64> {
    match version.review_outcome.as_deref()? {
        ReviewOutcome::Request { number, .. } => Some(*number),
        _ => None,
    }
}

async fn is_kill(view: &View, written: &ConfigRevision) -> bool {
    if !view.state.has_built_in(&written.id, FLAG_SCHEMA) {
        return false;
    }

    let earlier = version_at(view, &written.id, Revision(written.revision.0 - 1)).await;
    let before = earlier.as_ref().and_then(|version| exact_json::parse(version.content.as_ref()?.as_str()));
    let after = written.content.as_ref().and_then(|content| exact_json::parse(content.as_str()));
    after.is_some_and(|after| flag_rules::begins_kill(before.as_ref(), &after))
}

/// A version that cannot be read excuses nothing, and must not stop the watch.
async fn version_at(view: &View, id: &ConfigId, revision: Revision) -> Option<ConfigRevision> {
    layer_at(view, id, Instant { revision, time: None }, &mut 0).await.ok().flatten()
}
