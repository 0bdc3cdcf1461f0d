//! The changes without stages that may have caused a harm, and the versions to return to.

use super::group::HarmFinding;
use crate::documents::history::{Instant, as_of, layer_at};
use crate::error::Error;
use crate::ports::View;
use domain::limits::CHANGES_PER_ALERT_MAX;
use domain::{
    ConfigId, ConfigRevision, EarlierLayer, Ending, EnvironmentId, GuardState, KeyFilter, LayerContent,
    LayerMode, Revision, State, SuspectChange,
};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The layers whose last change came after the revision, reached the environment, and had no stages.
pub(super) fn changed_layers(
    state: &State,
    environment: &EnvironmentId,
    after: Revision,
) -> BTreeSet<ConfigId> {
    let chain = state.chain(environment);
    let mut layers = BTreeSet::new();
    for (depth, source) in chain.iter().enumerate() {
        let reaching = state.keys_changed_after(source, after).filter(|key| {
            let mut above = chain[..depth].iter().filter_map(|heir| state.config(&heir.config(key)));
            above.all(|layer| layer.mode == LayerMode::Merge)
        });
        layers.extend(reaching.map(|key| source.config(key)));
    }
    if layers.is_empty() {
        return layers;
    }

    let mut staged = BTreeSet::new();
    for request in state.changes(&environment.project).filter(|request| request.rollout.is_some()) {
        staged
            .extend(request.end.as_ref().filter(|end| end.ending == Ending::Applied).map(|end| end.revision));
        staged.extend(
            request.guard().filter(|guard| guard.state == GuardState::Undone).map(|guard| guard.revision),
        );
    }
    layers.retain(|id| {
        state.layer_changed(id).is_some_and(|changed| changed > after && !staged.contains(&changed))
    });
    layers
}

/// The newest first, and at most one more than an alert lists.
pub(super) async fn suspects(
    view: &View,
    environment: &EnvironmentId,
    reads: &KeyFilter,
    finding: &HarmFinding,
) -> Result<Vec<SuspectChange>, Error> {
    let mut layers = Vec::from_iter(changed_layers(&view.state, environment, finding.after));
    layers.retain(|id| reads.covers(&id.key));
    layers.sort_by_cached_key(|id| Reverse(view.state.layer_changed(id)));

    let mut changes = Vec::new();
    for id in layers {
        changes.extend(suspect(view, id, finding).await?);
        if changes.len() > CHANGES_PER_ALERT_MAX {
            break;
        }
    }
    Ok(changes)
}

/// `None` if the layer is again as it was.
async fn suspect(view: &View, id: ConfigId, finding: &HarmFinding) -> Result<Option<SuspectChange>, Error> {
    let at = |revision| Instant { revision, time: None };
    let Some(ConfigRevision { revision, version, .. }) =
        layer_at(view, &id, at(view.state.revision()), &mut 0).await?
    else {
        return Ok(None);
    };
    let written = view.state.layer_content(&id);

    let mut earlier = EarlierLayer::Pruned;
    for good in [finding.after, finding.proven.min(Revision(revision.0 - 1))] {
        let layer = match as_of(view, &id, at(good)).await {
            Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. }) => continue,
            found => found?,
        };
        if layer.as_ref().map(|layer| LayerContent { digest: layer.digest, mode: layer.mode }) == written {
            return Ok(None);
        }
        earlier = layer.map_or(EarlierLayer::Absent, |layer| EarlierLayer::Version(layer.version));
    }
    Ok(Some(SuspectChange { id, revision, version, written, earlier }))
}
