//! Reads the current effective documents in a view (a snapshot of the state). The state lists the layers of each
//! config, and the archive stores their content.

use super::effective::{LayerRevisions, effective};
use super::{EffectiveFault, MergeCache, Merger, ResolvedConfig};
use crate::error::Error;
use crate::ports::{ArchiveError, View};
use domain::{Config, ConfigId, ConfigRevision, EnvironmentId};

/// A layer was pruned after the view that refers to it was taken.
#[derive(Debug, thiserror::Error)]
#[error("a layer of {0} was pruned during the read")]
struct PrunedLayer(ConfigId);

/// Whether the environment has a base.
pub(crate) fn is_based(view: &View, id: &EnvironmentId) -> bool {
    view.state.environment(id).is_some_and(|environment| environment.base().is_some())
}

/// The config in the view; `None` if it does not exist. Reads one document for each layer.
pub(crate) async fn present(
    view: &View,
    id: &ConfigId,
    merger: Merger<'_>,
) -> Result<Option<ResolvedConfig>, EffectiveFault> {
    if !is_based(view, &id.environment_id()) {
        return own(view, id).map_err(EffectiveFault::Layers);
    }
    let revisions = layers(view, id).map_err(EffectiveFault::Layers)?;
    merger.effective(id, &revisions).await
}

/// As [`present`], but merges on this thread. Unless the layers are small, that thread must not serve requests.
pub(crate) fn present_blocking(
    view: &View,
    id: &ConfigId,
    cache: &MergeCache,
) -> Result<Option<ResolvedConfig>, ArchiveError> {
    if !is_based(view, &id.environment_id()) {
        return own(view, id);
    }
    let revisions = layers(view, id)?;
    let Some(mut resolved) = effective(id, &revisions) else { return Ok(None) };
    resolved.config.content =
        Some(cache.ready(&revisions.layers).map_or_else(|| cache.merge(&revisions.layers), Ok)?);
    Ok(Some(resolved))
}

/// Converts the fault of a read of current documents. Names the layer if one was pruned during the read.
pub(crate) fn read_error(view: &View, fault: EffectiveFault) -> Error {
    if let EffectiveFault::Layers(error) = &fault
        && let Some(PrunedLayer(id)) = error.0.downcast_ref::<PrunedLayer>()
    {
        return Error::HistoryPruned { config: id.clone(), oldest: view.state.oldest_retained(id).next() };
    }
    fault.into()
}

fn own(view: &View, id: &ConfigId) -> Result<Option<ResolvedConfig>, ArchiveError> {
    Ok(view.state.config(id).map(|config| read(view, config)).transpose()?.map(ResolvedConfig::from))
}

fn layers(view: &View, id: &ConfigId) -> Result<LayerRevisions, ArchiveError> {
    let stack = view.state.stack(id);
    let layers = stack.layers.iter().map(|layer| read(view, layer)).collect::<Result<Vec<_>, _>>()?;
    let bound = stack.bound.filter(|bound| !stack.layers.iter().any(|layer| layer.id == bound.id));
    let bound = bound.map(|layer| read(view, layer)).transpose()?;
    Ok(LayerRevisions { layers, bound, revision: stack.revision })
}

fn read(view: &View, layer: &Config) -> Result<ConfigRevision, ArchiveError> {
    let stored = view.archive.config_revision(&layer.id, layer.version)?;
    stored.ok_or_else(|| ArchiveError(Box::new(PrunedLayer(layer.id.clone()))))
}

/// Whether the config is a feature flag, in its environment or in one that inherits from it.
pub(crate) fn is_flag_layer(state: &domain::State, layer: &ConfigId) -> bool {
    state
        .subtree(&layer.environment_id())
        .iter()
        .any(|environment| state.has_built_in(&environment.config(&layer.key), domain::FLAG_SCHEMA))
}
