//! Builds the metadata of an effective document from the layers of a config.

use super::ResolvedConfig;
use crate::layer_ref::LayerRef;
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

/// The metadata of the effective document, without its content and its digest; `None` if there is no layer.
pub(super) fn effective(id: &ConfigId, revisions: &LayerRevisions) -> Option<ResolvedConfig> {
    let LayerRevisions { layers, bound, revision } = revisions;
    let newest = layers.iter().max_by_key(|layer| layer.revision)?;
    let first = layers.first()?;
    let own = (first.id.environment == id.environment).then_some(first.version);
    let bound = layers.iter().find(|layer| !layer.inherits_binding).or(bound.as_ref());
    let config = ConfigRevision {
        id: id.clone(),
        version: own.unwrap_or_default(),
        revision: *revision,
        schema: bound.and_then(|layer| layer.schema.clone()),
        content: None,
        digest: Digest::default(),
        created_at: layers.iter().map(|layer| layer.created_at).min().unwrap_or(newest.created_at),
        ..newest.clone()
    };
    Some(ResolvedConfig { config, layers: Some(layers.iter().map(LayerRef::from).collect()) })
}
