//! Effective documents at an earlier moment, merged using the bases that the environments had then.

use super::effective::{LayerRevisions, effective};
use super::{Merger, ResolvedConfig};
use crate::documents::history::{self, Instant};
use crate::error::Error;
use crate::ports::View;
use domain::limits::ENVIRONMENTS_PER_CHAIN_MAX;
use domain::{BaseLink, ChangeKind, ConfigId, ConfigRevision, EnvironmentId, LayerMode, Revision};

/// A change to a layer or a base that may have altered an effective document.
#[derive(Clone, Debug)]
pub(super) enum LayerCause {
    /// A layer was written or deleted.
    Layer(ConfigRevision),
    /// The base of an environment changed.
    Base(EnvironmentId, BaseLink),
}

/// The layers of a config at an instant, and the last change of any of them.
#[derive(Debug, Default)]
pub(super) struct PastLayers {
    pub(super) found: LayerRevisions,
    /// `None` if there was neither a layer nor a base yet.
    pub(super) cause: Option<LayerCause>,
}

impl PastLayers {
    /// Remembers the change if it is the newest so far.
    fn see(&mut self, revision: Revision, cause: impl FnOnce() -> LayerCause) {
        if revision > self.found.revision {
            self.found.revision = revision;
            self.cause = Some(cause());
        }
    }
}

fn link_at<'a>(view: &'a View, id: &EnvironmentId, instant: Instant) -> Option<&'a BaseLink> {
    view.state.environment(id)?.link_at(instant.revision, instant.time)
}

/// The base of an environment at an instant. Fails if that base has since been deleted, because its history is gone.
pub(crate) fn base_at(
    view: &View,
    id: &EnvironmentId,
    instant: Instant,
) -> Result<Option<EnvironmentId>, Error> {
    let link = link_at(view, id, instant);
    let Some((base, since)) = link.and_then(|link| Some((id.sibling(link.base.as_ref()?), link.revision)))
    else {
        return Ok(None);
    };
    // An environment that is younger than the link only has the name of the deleted base.
    let present = view.state.environment(&base).filter(|environment| environment.revision <= since);
    if present.is_none() {
        return Err(Error::BaseDeleted { environment: id.clone(), base: base.name });
    }
    Ok(Some(base))
}

/// The config at an instant; `None` if it did not exist. If the environment had a base and `merger` is `None`, the
/// result has only metadata and no document. `reads` counts the versions that are read.
pub(crate) async fn past(
    view: &View,
    id: &ConfigId,
    instant: Instant,
    merger: Option<Merger<'_>>,
    reads: &mut usize,
) -> Result<Option<ResolvedConfig>, Error> {
    if base_at(view, &id.environment_id(), instant)?.is_none() {
        let layer = history::layer_at(view, id, instant, reads).await?;
        return Ok(layer.filter(|layer| layer.kind != ChangeKind::Delete).map(ResolvedConfig::from));
    }
    let past = layers_at(view, id, instant, reads).await?;
    match merger {
        Some(merger) => Ok(merger.effective(id, &past.found).await?),
        None => Ok(effective(id, &past.found)),
    }
}

/// The last revision up to the instant that changed a layer or a base which the config depends on.
pub(crate) async fn last_cause(view: &View, id: &ConfigId, instant: Instant) -> Result<Revision, Error> {
    Ok(layers_at(view, id, instant, &mut 0).await?.found.revision)
}

/// The layers of the config at an instant.
pub(super) async fn layers_at(
    view: &View,
    id: &ConfigId,
    instant: Instant,
    reads: &mut usize,
) -> Result<PastLayers, Error> {
    let mut past = PastLayers::default();
    let mut at = id.clone();
    // A layer that replaces or hides completes the document. Below it, only the binding is still looked for.
    let mut is_complete = false;
    for _ in 0..ENVIRONMENTS_PER_CHAIN_MAX {
        let layer = history::layer_at(view, &at, instant, reads).await?;
        if let Some(layer) = layer.as_ref().filter(|_| !is_complete) {
            past.see(layer.revision, || LayerCause::Layer(layer.clone()));
        }

        let live = layer.filter(|layer| layer.kind != ChangeKind::Delete);
        let mode = live.as_ref().map(|layer| layer.mode);
        let binds = live.as_ref().is_some_and(|layer| !layer.inherits_binding);
        match live {
            Some(layer) if !is_complete && layer.mode != LayerMode::Hide => past.found.layers.push(layer),
            Some(layer) if binds => past.found.bound = Some(layer),
            _ => {}
        }

        is_complete |= mode.is_some_and(|mode| mode != LayerMode::Merge);
        let is_bound = binds || past.found.layers.iter().any(|layer| !layer.inherits_binding);
        if mode == Some(LayerMode::Hide) || (is_complete && is_bound) {
            break;
        }

        let environment = at.environment_id();
        // Removing a base also changes the document. So the revision that last set or removed the base counts as a
        // change, even if the environment had no base at the instant.
        if let Some(link) = link_at(view, &environment, instant).filter(|_| !is_complete) {
            past.see(link.revision, || LayerCause::Base(environment.clone(), link.clone()));
        }
        let Some(base) = base_at(view, &environment, instant)? else { break };
        at.environment = base.name;
    }
    Ok(past)
}
