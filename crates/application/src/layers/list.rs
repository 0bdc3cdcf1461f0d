//! Lists the configs of environments with a base.

use super::{Merger, ResolvedConfig, base_at, past};
use crate::documents::ConfigList;
use crate::documents::history::{self, Instant, PageCost};
use crate::error::Error;
use crate::ports::View;
use crate::request::{Page, PageRequest};
use domain::{ConfigId, ConfigKey, Digest, EnvironmentId};
use std::collections::BTreeSet;

/// The keys that may be on a page, sorted.
pub(crate) struct CandidateKeys {
    pub(crate) keys: BTreeSet<ConfigKey>,
    /// Whether there may be more keys.
    pub(crate) cut: bool,
}

/// A page of an environment's configs at an instant, sorted by key. Lists either the effective configs or the
/// environment's own layers.
pub(crate) async fn list_resolved(
    view: &View,
    environment: &EnvironmentId,
    list: &ConfigList,
    page: &PageRequest<ConfigKey>,
    instant: Instant,
    cost: PageCost,
    merger: Merger<'_>,
) -> Result<Page<ResolvedConfig, ConfigKey>, Error> {
    if !list.own && !list.deleted && base_at(view, environment, instant)?.is_some() {
        return list_layered(view, environment, list, page, instant, cost, merger).await;
    }
    let page = history::list_at(view, environment, list, page, instant, cost).await?;
    Ok(page.map(ResolvedConfig::from))
}

/// A page of the configs of an environment with a base. The limits are the same as for other lists.
async fn list_layered(
    view: &View,
    environment: &EnvironmentId,
    list: &ConfigList,
    page: &PageRequest<ConfigKey>,
    instant: Instant,
    cost: PageCost,
    merger: Merger<'_>,
) -> Result<Page<ResolvedConfig, ConfigKey>, Error> {
    let candidates = candidate_keys(view, environment, list, page.after.as_ref(), instant, cost.reads_max)?;
    let end = candidates.keys.last().cloned();

    let mut items = Vec::new();
    let mut size = page.size;
    let mut bytes = 0;
    let mut reads = 0;
    let mut cut = None;
    for key in candidates.keys {
        if items.len() > size {
            break;
        }
        let project = environment.project.clone();
        let name = environment.name.clone();
        let id = ConfigId { project, environment: name, key: key.clone() };
        let config = past(view, &id, instant, list.with_content.then_some(merger), &mut reads).await?;
        if let Some(config) = config {
            bytes += config.content.as_ref().map_or(0, |content| content.as_str().len());
            // The item that exceeds the limit is still added. `Page::take` drops it, and so knows of a next page.
            if bytes > cost.content_bytes_max && !items.is_empty() {
                size = size.min(items.len());
            }
            items.push(config);
        }

        let cut_off = candidates.cut && end.as_ref() == Some(&key);
        if (reads > cost.reads_max || cut_off) && items.len() <= size {
            cut = Some(key);
            break;
        }
    }

    let mut page = Page::take(items.into_iter(), size, view, |config| config.id.key.clone());
    page.revision = instant.revision;
    page.next = page.next.or(cut);
    Ok(page)
}

/// The config keys that have a layer in the environment or in any base below it. Reads at most `max` keys from each
/// environment.
pub(crate) fn candidate_keys(
    view: &View,
    environment: &EnvironmentId,
    list: &ConfigList,
    after: Option<&ConfigKey>,
    instant: Instant,
    max: usize,
) -> Result<CandidateKeys, Error> {
    let mut keys = BTreeSet::new();
    let mut next = Some(environment.clone());
    let mut end: Option<ConfigKey> = None;
    while let Some(below) = next {
        history::require_unpurged(view, &below, instant)?;
        let layers = history::candidates(view, &below, list, after, instant, max);
        if let Some((id, ..)) = layers.last().filter(|_| layers.len() == max) {
            // This environment may have more keys, so the result is complete only up to the last key read from it.
            end = end.filter(|end| *end < id.key).or(Some(id.key.clone()));
        }
        keys.extend(layers.into_iter().map(|(id, ..)| id.key));
        next = base_at(view, &below, instant)?;
    }

    if let Some(end) = &end {
        keys.retain(|key| key <= end);
    }
    Ok(CandidateKeys { keys, cut: end.is_some() })
}

/// A digest of the keys and entity tags on the first page of a current list. Reads no documents.
pub(crate) fn fingerprint_layered(
    view: &View,
    environment: &EnvironmentId,
    list: &ConfigList,
    size: usize,
) -> Digest {
    let chain = view.state.chain(environment);
    let mut text = Vec::new();
    let mut count = 0;
    for range in list.filter.ranges() {
        let Some(from) = range.start(None) else { continue };
        for key in view.state.layer_keys(&chain, from.as_ref()).take_while(|key| range.covers(key)) {
            if count > size {
                // Stop after the page: the environment may have a million more keys.
                return Digest::of(&[&text]);
            }
            let Some(tag) = view.state.layer_tag(&environment.config(key)) else { continue };
            count += 1;
            text.extend_from_slice(key.as_str().as_bytes());
            text.push(0);
            text.extend_from_slice(&tag.version.0.to_be_bytes());
            text.extend_from_slice(&tag.revision.0.to_be_bytes());
        }
    }
    Digest::of(&[&text])
}
