//! Merges layers for a request. A large merge leaves the threads that serve all requests, and waits for the turn of the
//! request's tenant.

use super::effective::{LayerRevisions, effective};
use super::{MergeCache, ResolvedConfig};
use crate::error::Error;
use crate::ports::ArchiveError;
use crate::request::RequestContext;
use domain::{ConfigId, ConfigRevision, Content};
use std::sync::Arc;

/// The cache and the threads with which a request merges layers.
#[derive(Clone, Copy)]
pub(crate) struct Merger<'a> {
    pub(crate) cache: &'a Arc<MergeCache>,
    pub(crate) ctx: &'a RequestContext,
}

/// The reason why an effective document could not be made.
#[derive(Debug)]
pub(crate) enum EffectiveFault {
    /// The layers cannot be read or merged.
    Layers(ArchiveError),
    /// The merge did not run.
    Threads(Error),
}

impl From<EffectiveFault> for Error {
    fn from(fault: EffectiveFault) -> Self {
        match fault {
            EffectiveFault::Layers(error) => error.into(),
            EffectiveFault::Threads(error) => error,
        }
    }
}

impl Merger<'_> {
    /// The effective document with its content; `None` if there is no layer.
    pub(super) async fn effective(
        self,
        id: &ConfigId,
        revisions: &LayerRevisions,
    ) -> Result<Option<ResolvedConfig>, EffectiveFault> {
        let Some(mut resolved) = effective(id, revisions) else { return Ok(None) };
        resolved.config.content = Some(self.merged(&revisions.layers).await?);
        Ok(Some(resolved))
    }

    async fn merged(self, layers: &[ConfigRevision]) -> Result<Content, EffectiveFault> {
        if let Some(content) = self.cache.ready(layers) {
            return Ok(content);
        }
        let cache = self.cache.clone();
        let own = layers.to_vec();
        let bytes = content_bytes(layers);
        // Another request may have merged the same layers while this one waited.
        let work =
            move || cache.ready(&own).map_or_else(|| (cache.merge(&own), bytes), |ready| (Ok(ready), 0));
        let merged = self.ctx.measured_work(bytes, work).await.map_err(EffectiveFault::Threads)?;
        merged.map_err(|fault| EffectiveFault::Layers(fault.into()))
    }
}

/// The size of the documents of these versions, in bytes.
pub(crate) fn content_bytes<'a>(versions: impl IntoIterator<Item = &'a ConfigRevision>) -> usize {
    versions
        .into_iter()
        .filter_map(|version| version.content.as_ref())
        .map(|content| content.as_str().len())
        .sum()
}
