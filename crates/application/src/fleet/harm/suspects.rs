//! The changes that may have caused a harm, and the versions to return to.

use super::changes::{changed_layers, request_of};
use super::finding::SuspectSpan;
use crate::documents::history::{Instant, as_of, layer_at};
use crate::error::Error;
use crate::ports::View;
use domain::limits::CHANGES_PER_ALERT_MAX;
use domain::{ConfigId, ConfigKey, EarlierLayer, EnvironmentId, LayerContent, Revision, SuspectChange};

/// The changes to the selected keys that came after `reported`: the newest first, and at most one more than an alert
/// lists.
pub(super) async fn suspects(
    view: &View,
    environment: &EnvironmentId,
    span: Option<SuspectSpan>,
    reported: Revision,
    selects: impl Fn(&ConfigKey) -> bool,
) -> Result<Vec<SuspectChange>, Error> {
    let Some(span) = span else { return Ok(Vec::new()) };
    let mut layers = changed_layers(&view.state, environment, span.after.max(reported));
    layers.retain(|layer| selects(&layer.id.key));

    let mut changes = Vec::new();
    let mut is_explained = false;
    for layer in layers {
        // A change that came with the harm and was taken back explains it better than those that had run well before.
        let has_run_well = layer.revision <= span.proven;
        if changes.len() > CHANGES_PER_ALERT_MAX || (is_explained && has_run_well) {
            break;
        }
        let found = suspect(view, layer.id, span).await?;
        is_explained |= found.is_none() && !has_run_well;
        changes.extend(found);
    }
    Ok(changes)
}

/// `None` if the layer is again as it was.
async fn suspect(view: &View, id: ConfigId, span: SuspectSpan) -> Result<Option<SuspectChange>, Error> {
    let at = |revision| Instant { revision, time: None };
    let Some(last) = layer_at(view, &id, at(view.state.revision()), &mut 0).await? else { return Ok(None) };
    let written = view.state.layer_content(&id);

    let mut earlier = EarlierLayer::Pruned;
    for good in [span.after, span.proven.min(Revision(last.revision.0 - 1))] {
        let layer = match as_of(view, &id, at(good)).await {
            Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. }) => continue,
            found => found?,
        };
        if layer.as_ref().map(|layer| LayerContent { digest: layer.digest, mode: layer.mode }) == written {
            return Ok(None);
        }
        earlier = layer.map_or(EarlierLayer::Absent, |layer| EarlierLayer::Version(layer.version));
    }

    let request = request_of(&last);
    Ok(Some(SuspectChange { id, revision: last.revision, version: last.version, written, earlier, request }))
}
