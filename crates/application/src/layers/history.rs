//! The history of an effective document: the revisions that changed the document, each with the layer or base that
//! caused the change.
//!
//! Walks backwards through the changes that can affect the document, and skips those that left the document unchanged.

use super::past::{LayerCause, PastLayers, layers_at};
use super::{Merger, ResolvedConfig, content_bytes};
use crate::documents::history::{Instant, PageCost};
use crate::error::Error;
use crate::ports::View;
use crate::request::{Page, PageRequest};
use domain::{BaseLink, ConfigId, ConfigRevision, Content, EnvironmentId, Revision, SchemaRef};

/// A page ends early once layers of this size were merged for it, in bytes.
const MERGED_BYTES_MAX: usize = 16 * 1024 * 1024;

/// A change to an effective document.
#[derive(Clone, Debug)]
pub enum EffectiveChange {
    /// A layer changed the document. Contains the layer's version without its content.
    Layer(ConfigRevision),
    /// The base of the environment changed.
    Base {
        environment: EnvironmentId,
        /// The new base.
        link: BaseLink,
    },
}

impl EffectiveChange {
    /// The version of a layer; `None` for a change of a base.
    pub fn layer(&self) -> Option<&ConfigRevision> {
        if let Self::Layer(layer) = self { Some(layer) } else { None }
    }
}

impl EffectiveChange {
    pub fn revision(&self) -> Revision {
        match self {
            Self::Layer(layer) => layer.revision,
            Self::Base { link, .. } => link.revision,
        }
    }
}

impl From<LayerCause> for EffectiveChange {
    fn from(cause: LayerCause) -> Self {
        match cause {
            LayerCause::Layer(layer) => Self::Layer(ConfigRevision { content: None, ..layer }),
            LayerCause::Base(environment, link) => Self::Base { environment, link },
        }
    }
}

/// The changes to a config's effective document that are older than the revision `page.after`, the newest first. Stops
/// when it reaches a pruned version.
pub(crate) async fn effective_history(
    view: &View,
    id: &ConfigId,
    page: &PageRequest<Revision>,
    merger: Merger<'_>,
) -> Result<Page<EffectiveChange, Revision>, Error> {
    let mut changes = Vec::new();
    let mut reads = 0;
    let mut bytes = 0;
    let mut cut = None;

    let newest = page.after.map_or(view.state.revision(), before);
    let mut now = state_at(view, id, newest, merger, &mut reads).await?;
    while let Some((PastLayers { found, cause: Some(cause) }, config)) = now {
        let earlier = state_at(view, id, before(found.revision), merger, &mut reads).await?;
        let document = earlier.as_ref().map(|(_, earlier)| earlier.as_ref().map(seen));
        if document != Some(config.as_ref().map(seen)) {
            changes.push(EffectiveChange::from(cause));
        }

        if changes.len() > page.size {
            break;
        }
        bytes += content_bytes(&found.layers);
        if reads > PageCost::LIST.reads_max || bytes > MERGED_BYTES_MAX {
            cut = Some(found.revision);
            break;
        }
        now = earlier;
    }

    let mut page = Page::take(changes.into_iter(), page.size, view, EffectiveChange::revision);
    page.next = page.next.or(cut);
    Ok(page)
}

fn before(revision: Revision) -> Revision {
    Revision(revision.0.saturating_sub(1))
}

/// The layers and the effective document at a revision; `None` if a layer was pruned.
async fn state_at(
    view: &View,
    id: &ConfigId,
    revision: Revision,
    merger: Merger<'_>,
    reads: &mut usize,
) -> Result<Option<(PastLayers, Option<ResolvedConfig>)>, Error> {
    let past = match layers_at(view, id, Instant { revision, time: None }, reads).await {
        Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. } | Error::BaseDeleted { .. }) => {
            return Ok(None);
        }
        past => past?,
    };
    let config = merger.effective(id, &past.found).await?;
    Ok(Some((past, config)))
}

/// The parts of a document that readers see: its schema and its content.
fn seen(config: &ResolvedConfig) -> (Option<SchemaRef>, Option<Content>) {
    (config.schema.clone(), config.content.clone())
}
