//! Finds the changes that reached all their readers at once while a guard was watching. They are suspects too.

use domain::{ChangeRequest, EnvironmentId, State};
use rollout_rules::UnstagedChange;
use std::collections::BTreeSet;

/// The oldest first. Empty unless the request is applied.
pub(super) fn unstaged_changes(state: &State, request: &ChangeRequest) -> Vec<UnstagedChange> {
    let Some(applied) = &request.end else { return Vec::new() };
    let project = &request.id.project;

    // What other rollouts have applied or undone is the business of their guards.
    let rollouts = state.changes(project).filter(|other| other.rollout.is_some());
    let staged = rollouts.flat_map(|other| {
        [other.end.as_ref().map(|end| end.revision), other.guard().map(|guard| guard.revision)]
    });
    let staged: BTreeSet<_> = staged.flatten().collect();

    let ids = request
        .environments
        .iter()
        .map(|name| EnvironmentId { project: project.clone(), name: name.clone() });
    let environments: BTreeSet<_> = ids.flat_map(|id| state.chain(&id)).collect();
    let layers = environments
        .iter()
        .flat_map(|id| state.keys_changed_after(id, applied.revision).map(|key| id.config(key)));

    let mut changes: Vec<_> = layers
        .filter_map(|layer| {
            let revision =
                state.layer_changed(&layer).filter(|at| *at > applied.revision && !staged.contains(at))?;
            // A deletion has no time here, and counts for the whole guard.
            let at = state.config(&layer).map_or(applied.at, |config| config.updated_at);
            Some(UnstagedChange { key: layer.key, revision, at })
        })
        .collect();
    changes.sort_by_key(|change| change.revision);
    changes
}
