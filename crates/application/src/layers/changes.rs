//! Changes to effective documents. They are not stored, but derived from the changes to layers when a watcher reads
//! them.
//!
//! The chain of an environment is the environment itself, its base, the base of that base, and so on.

use super::derived::{ChangeKey, Derivation, DerivedChange, PendingChange};
use super::{Merger, ResolvedConfig, past};
use crate::documents::history::Instant;
use crate::error::Error;
use crate::ports::{ChangePosition, ChangeQuery, Changes, ConfigChange, View};
use crate::request::yield_now;
use domain::{ChangeKind, ConfigId, ConfigRevision, EnvironmentId, Revision};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// How many times a watcher yields while another watcher derives a change. That is enough unless the layers are large.
const YIELDS_MAX: u64 = 64;
/// How many times a watcher then pauses, each time a millisecond longer: five seconds in all. After that, the waiting
/// watcher derives the change itself, because the other watcher may be stalled by a client that does not read.
const PAUSES_MAX: u64 = 100;
/// Maximum size of the effective documents that one revision changes, in bytes. A watcher holds them all at once, and
/// small layers can change large documents. Beyond this size it gets a snapshot, which is read page by page.
const REVISION_BYTES_MAX: usize =
    domain::limits::SMALL_TRANSACTION_OPERATIONS_MAX * domain::limits::DOCUMENT_BYTES_MAX;

/// The changed layer for each revision and config. If a revision changed several layers of a config, this is the
/// topmost one.
type ChangedLayers = BTreeMap<ChangeKey, Arc<ConfigRevision>>;

/// Whether the base of an environment in the chain changed after the revision. Any document may then have changed.
pub(crate) fn is_relinked(view: &View, id: &EnvironmentId, since: Revision) -> bool {
    let changed = |below: &EnvironmentId| {
        let environment = view.state.environment(below);
        environment.is_some_and(|environment| !environment.links.is_empty() && environment.linked() > since)
    };
    view.state.chain(id).iter().any(changed)
}

/// The changes to the effective documents of an environment with a base. The result never ends in the middle of a
/// revision.
///
/// - A change to a layer is left out if the effective document stays the same.
/// - The position in `wanted` must be the end of a revision, and no base may have changed since.
pub(crate) async fn layered_changes(
    view: &View,
    wanted: &ChangeQuery<'_>,
    merger: Merger<'_>,
) -> Result<Changes, Error> {
    let Some((layers, end)) = changed_layers(view, wanted)? else { return Ok(Changes::Gone) };

    let mut changes = Vec::<ConfigChange>::new();
    let mut bytes = 0;
    for (done, (key, layer)) in layers.into_iter().enumerate() {
        if done > 0 {
            yield_now().await;
        }
        let config = match change(view, &key, &layer, merger).await {
            Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. } | Error::BaseDeleted { .. }) => {
                return Ok(Changes::Gone);
            }
            Ok(None) => continue,
            Ok(Some(config)) => config,
            Err(error) => return Err(error),
        };

        let revision = key.revision;
        let index = match changes.last_mut().filter(|last| last.position.revision == revision) {
            Some(last) => {
                last.last_of_revision = false;
                last.position.index + 1
            }
            None => 0,
        };

        let size = config.content.as_ref().map_or(0, |content| content.as_str().len());
        bytes = if index == 0 { size } else { bytes + size };
        if bytes > REVISION_BYTES_MAX {
            return Ok(Changes::Gone);
        }
        let position = ChangePosition { revision, index };
        changes.push(ConfigChange { position, last_of_revision: true, config });
    }
    Ok(Changes::Retained { changes, up_to: ChangePosition::end_of(end) })
}

/// The changes to all layers in the chain, and the last revision that was read; `None` if some changes were pruned.
fn changed_layers(view: &View, wanted: &ChangeQuery<'_>) -> Result<Option<(ChangedLayers, Revision)>, Error> {
    let mut changed = ChangedLayers::new();
    let mut end = wanted.through;
    // The chain begins with the environment itself, so the first change that is kept for a key is the topmost.
    for environment in &view.state.chain(wanted.environment) {
        let mut after = wanted.after;
        while after < ChangePosition::end_of(end) {
            let layers = ChangeQuery { environment, after, through: end, ..*wanted };
            let Changes::Retained { changes, up_to } = view.archive.config_changes(&layers)? else {
                return Ok(None);
            };
            for change in changes {
                let id =
                    ConfigId { environment: wanted.environment.name.clone(), ..change.config.id.clone() };
                changed.entry(ChangeKey { revision: change.position.revision, id }).or_insert(change.config);
            }
            // If the read stopped early, end the result at the revision that it reached. The loop reads the rest of
            // that revision.
            end = end.min(up_to.revision);
            after = up_to;
        }
    }

    // A base may have lowered `end` after a higher layer was read beyond it. Those changes come with the next read;
    // sent now, they would overtake changes of that base.
    changed.retain(|key, _| key.revision <= end);
    Ok(Some((changed, end)))
}

/// The change to the effective document that the new version `layer` causes. One watcher derives the change, and the
/// other watchers of the environment reuse it.
async fn change(
    view: &View,
    key: &ChangeKey,
    layer: &ConfigRevision,
    merger: Merger<'_>,
) -> Result<DerivedChange, Error> {
    for wait in 1..=YIELDS_MAX + PAUSES_MAX {
        match merger.cache.changes.begin(key) {
            Derivation::Done(change) => return Ok(change),
            Derivation::Begun => break,
            Derivation::Pending => match &merger.ctx.threads {
                Some(threads) if wait > YIELDS_MAX => {
                    threads.pause(Duration::from_millis(wait - YIELDS_MAX)).await;
                }
                _ => yield_now().await,
            },
        }
    }

    // If this future fails or is dropped, the guard lets a waiting watcher take over.
    let _pending = PendingChange { changes: &merger.cache.changes, key };
    let change = derive(view, key, layer, merger).await?;
    merger.cache.changes.finish(key, change.clone());
    Ok(change)
}

async fn derive(
    view: &View,
    ChangeKey { revision, id }: &ChangeKey,
    layer: &ConfigRevision,
    merger: Merger<'_>,
) -> Result<DerivedChange, Error> {
    let now = resolve_at(view, id, *revision, merger).await?;
    // If the previous document was pruned, assume a change. The watcher may then receive an unchanged document.
    let is_same = match resolve_at(view, id, Revision(revision.0.saturating_sub(1)), merger).await {
        Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. } | Error::BaseDeleted { .. }) => false,
        earlier => is_same(earlier?.as_ref(), now.as_ref()),
    };
    let config = now.map_or_else(|| gone(id, layer), |now| now.config);
    // Use the revision of the change. The remaining layers may all be older, for example if the change deleted a layer.
    Ok((!is_same).then(|| Arc::new(ConfigRevision { revision: *revision, ..config })))
}

async fn resolve_at(
    view: &View,
    id: &ConfigId,
    revision: Revision,
    merger: Merger<'_>,
) -> Result<Option<ResolvedConfig>, Error> {
    past(view, id, Instant { revision, time: None }, Some(merger), &mut 0).await
}

/// Whether a watcher sees no difference: the document, its schema and the version of the environment's own layer are
/// the same.
fn is_same(earlier: Option<&ResolvedConfig>, now: Option<&ResolvedConfig>) -> bool {
    let seen = |config: &ResolvedConfig| (config.version, config.schema.clone(), config.content.clone());
    earlier.map(seen) == now.map(seen)
}

/// The deletion of an effective document. `layer` is the change that caused it.
fn gone(id: &ConfigId, layer: &ConfigRevision) -> ConfigRevision {
    let version = if layer.id == *id { layer.version } else { domain::Version::default() };
    ConfigRevision {
        id: id.clone(),
        version,
        kind: ChangeKind::Delete,
        schema: None,
        content: None,
        ..layer.clone()
    }
}
