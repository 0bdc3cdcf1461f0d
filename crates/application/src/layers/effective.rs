//! Builds an effective document and its metadata from the layers of a config.

use super::{LayerRef, MergeCache, MergeFault, ResolvedConfig};
use domain::{ConfigId, ConfigRevision, Digest, Revision};

/// The layers of a config at one moment, with their documents.
#[derive(Debug, Default)]
pub(super) struct LayerRevisions {
    /// The layers that form the document, from the environment itself down through its bases.
    pub(super) layers: Vec<ConfigRevision>,
    /// The layer whose binding applies, if it is not one of `layers`.
    pub(super) bound: Option<ConfigRevision>,
    /// The highest revision of any change that can affect the document.
    pub(super) revision: Revision,
}

/// The effective document; `None` if there is no layer. Never computes the digest. Computes the content only if a cache
/// is passed.
pub(super) fn effective(
    id: &ConfigId,
    found: &LayerRevisions,
    cache: Option<&MergeCache>,
) -> Result<Option<ResolvedConfig>, MergeFault> {
    let LayerRevisions { layers, bound, revision } = found;
    let (Some(newest), Some(first)) = (layers.iter().max_by_key(|layer| layer.revision), layers.first())
    else {
        return Ok(None);
    };
    let own = (first.id.environment == id.environment).then_some(first.version);
    let bound = layers.iter().find(|layer| !layer.inherits_binding).or(bound.as_ref());
    let config = ConfigRevision {
        id: id.clone(),
        version: own.unwrap_or_default(),
        revision: *revision,
        schema: bound.and_then(|layer| layer.schema.clone()),
        content: cache.map(|cache| cache.merged(layers)).transpose()?,
        digest: Digest::default(),
        created_at: layers.iter().map(|layer| layer.created_at).min().unwrap_or(newest.created_at),
        ..newest.clone()
    };
    Ok(Some(ResolvedConfig { config, layers: Some(layers.iter().map(LayerRef::from).collect()) }))
}
