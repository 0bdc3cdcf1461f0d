//! The history: configs and lists at an earlier moment. Old versions are read from the archive, this node's store of
//! documents and history.

use super::list_request::ConfigList;
use crate::error::Error;
use crate::ports::View;
use crate::request::{Page, PageRequest, yield_now};
use domain::{
    ChangeKind, ConfigId, ConfigKey, ConfigRevision, Digest, EnvironmentId, Revision, Timestamp, Version,
};
use std::ops::Bound;

/// Maximum size of the documents on one page of a list, in bytes. A page ends early to stay within this limit, but
/// always has at least one item.
pub const LIST_CONTENT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// Maximum number of versions that are read for one page. At this limit the page ends early, possibly empty, with a
/// continuation key.
const PAGE_READS_MAX: usize = 10_000;

/// The limits of one page of a list.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PageCost {
    /// Size of the documents, in bytes; the first document is always included.
    pub(crate) content_bytes_max: usize,
    /// Number of versions read, and of keys examined.
    pub(crate) reads_max: usize,
}

impl PageCost {
    /// The limits of a page requested by a client.
    pub(crate) const LIST: Self =
        Self { content_bytes_max: LIST_CONTENT_BYTES_MAX, reads_max: PAGE_READS_MAX };
}

/// Other tasks run after the first of this many reads of versions, and after each read of a larger document. Yielding
/// costs more than a read from a cache.
const READS_PER_TURN: usize = 8;
const QUICK_READ_BYTES_MAX: usize = 8 * 1024;

/// Number of versions that are read at a time.
const VERSIONS_BATCH: usize = 32;

/// Number of later versions that a read by timestamp examines after its binary search. Older releases could record
/// times out of order, so the search alone may miss the right version.
const SKEWED_VERSIONS_MAX: u64 = 16;

/// A resolved moment of a read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Instant {
    /// The last revision to show; at most the revision of the view.
    pub(crate) revision: Revision,
    /// The latest time to show, if any.
    pub(crate) time: Option<Timestamp>,
}

impl Instant {
    fn covers(self, stored: &ConfigRevision) -> bool {
        stored.revision <= self.revision && self.time.is_none_or(|time| stored.at <= time)
    }
}

/// Whether a version is visible in the view. The version must not be newer than the view, must not be pruned, and must
/// not belong to an earlier project or environment of the same name. The archive can still contain versions that fail
/// these conditions.
pub(crate) fn visible(view: &View, stored: &ConfigRevision) -> bool {
    stored.revision <= view.state.revision()
        && stored.version >= view.state.oldest_retained(&stored.id)
        && belongs(view, &stored.id.environment_id(), stored.revision)
}

/// Whether the view still has the version that a change at this revision made, without reading it.
pub(crate) fn is_retained(view: &View, id: &ConfigId, version: Version, revision: Revision) -> bool {
    latest(view, id).is_some()
        && version >= view.state.oldest_retained(id)
        && belongs(view, &id.environment_id(), revision)
}

/// Whether a change at this revision belongs to the current environment, and not to a deleted environment of the same
/// name.
pub(crate) fn belongs(view: &View, environment: &EnvironmentId, revision: Revision) -> bool {
    view.state.environment(environment).is_some_and(|present| revision >= present.revision)
}

/// Fails if the environment may have had configs at the instant that were purged since.
pub(crate) fn require_unpurged(
    view: &View,
    environment: &EnvironmentId,
    instant: Instant,
) -> Result<(), Error> {
    match view.state.purge_mark(environment).filter(|mark| belongs(view, environment, mark.revision)) {
        Some(mark) if instant.revision < mark.revision || instant.time.is_some_and(|time| time < mark.at) => {
            Err(Error::HistoryPurged { environment: environment.clone(), revision: mark.revision })
        }
        _ => Ok(()),
    }
}

/// The newest version of a config in the view. Works for deleted configs too.
pub(crate) fn newest(view: &View, id: &ConfigId) -> Result<Version, Error> {
    latest(view, id).map(|(version, _)| version).ok_or_else(|| Error::no_config(id))
}

/// The newest version with its revision; `None` if the version belongs to an earlier project or environment of the same
/// name.
fn latest(view: &View, id: &ConfigId) -> Option<(Version, Revision)> {
    let live = view.state.config(id).map(|config| (config.version, config.revision));
    let gone = || view.state.retired_config(id).map(|retired| (retired.version, retired.revision));
    live.or_else(gone).filter(|(_, revision)| belongs(view, &id.environment_id(), *revision))
}

/// The config at an instant; `None` if it did not exist.
pub(crate) async fn as_of(
    view: &View,
    id: &ConfigId,
    instant: Instant,
) -> Result<Option<ConfigRevision>, Error> {
    let stored = layer_at(view, id, instant, &mut 0).await?;
    Ok(stored.filter(|stored| stored.kind != ChangeKind::Delete))
}

/// The version of a config's own layer at an instant, which may be a deletion; `None` if there was no layer. `reads`
/// counts the versions that are read.
pub(crate) async fn layer_at(
    view: &View,
    id: &ConfigId,
    instant: Instant,
    reads: &mut usize,
) -> Result<Option<ConfigRevision>, Error> {
    let stored = match latest(view, id) {
        Some((newest, revision)) => version_at(view, id, newest, revision, instant, reads).await?,
        None => None,
    };
    // A purge leaves no trace of a config, so finding none does not prove that there was none.
    if stored.is_none() {
        require_unpurged(view, &id.environment_id(), instant)?;
    }
    Ok(stored.filter(|stored| visible(view, stored)))
}

/// A page of a config's versions, the newest first. Starts from the newest version in the view, because the archive may
/// contain later versions.
pub(crate) async fn versions(
    view: &View,
    id: &ConfigId,
    page: &PageRequest<Version>,
) -> Result<Page<ConfigRevision, Version>, Error> {
    let newest = newest(view, id)?;
    let mut before = page.after.unwrap_or(newest.next()).min(newest.next());
    let mut items = Vec::new();
    while items.len() <= page.size {
        // Use small batches to limit memory: each version is read with its document, although the list omits it.
        let batch = view.archive.config_history(id, Some(before), VERSIONS_BATCH)?;
        yield_now().await;
        let Some(oldest) = batch.last().map(|version| version.version) else { break };
        before = oldest;
        if oldest < view.state.oldest_retained(id) {
            before = Version(0);
        }
        let visible = batch.into_iter().filter(|version| visible(view, version));
        items.extend(visible.map(|version| ConfigRevision { content: None, ..version }));
    }
    Ok(Page::take(items.into_iter(), page.size, view, |version| version.version))
}

/// A page of an environment's configs at an instant. Documents are only kept if requested, so that large ones
/// do not fill the memory.
///
/// Live and deleted configs are visited together, in key order. Only configs that changed after the instant need more
/// than one read of the archive.
pub(crate) async fn list_at(
    view: &View,
    environment: &EnvironmentId,
    list: &ConfigList,
    page: &PageRequest<ConfigKey>,
    instant: Instant,
    cost: PageCost,
) -> Result<Page<ConfigRevision, ConfigKey>, Error> {
    require_unpurged(view, environment, instant)?;
    let matching = candidates(view, environment, list, page.after.as_ref(), instant, cost.reads_max);

    let mut items = Vec::new();
    let mut size = page.size;
    let mut bytes = 0;
    let mut reads = 0;
    let mut cut = None;
    let count = matching.len();
    for (index, (id, version, revision)) in matching.into_iter().enumerate() {
        if items.len() > size {
            break;
        }
        let stored = version_at(view, &id, version, revision, instant, &mut reads).await?;
        let wanted = |stored: &ConfigRevision| (stored.kind == ChangeKind::Delete) == list.deleted;
        let item = stored.filter(|stored| wanted(stored) && visible(view, stored));
        if let Some(mut item) = item {
            if list.with_content {
                bytes += item.content.as_ref().map_or(0, |content| content.as_str().len());
                // The item that exceeds the limit is still added. `Page::take` drops it, and so knows of a next page.
                if bytes > cost.content_bytes_max && !items.is_empty() {
                    size = size.min(items.len());
                }
            } else {
                item.content = None;
            }
            items.push(item);
        }

        // If the keys were cut at the limit, more may follow the last one, even if the page is not full.
        let cut_off = count == cost.reads_max && index + 1 == count;
        if (reads > cost.reads_max || cut_off) && items.len() <= size {
            cut = Some(id.key);
            break;
        }
    }

    let mut page = Page::take(items.into_iter(), size, view, |config| config.id.key.clone());
    page.revision = instant.revision;
    page.next = page.next.or(cut);
    Ok(page)
}

/// The configs that may be in the list, in order, at most `max`. For a list of live configs, the candidates are the
/// configs that exist now or were deleted after the instant's revision. A config deleted earlier is skipped without a
/// read. If the instant is a time, every config is a candidate. For a list of deleted configs, the candidates are the
/// configs that are deleted now or were written after the instant's revision.
pub(crate) fn candidates(
    view: &View,
    environment: &EnvironmentId,
    list: &ConfigList,
    after: Option<&ConfigKey>,
    instant: Instant,
    max: usize,
) -> Vec<(ConfigId, Version, Revision)> {
    let later = |changed: Revision| instant.time.is_some() || changed > instant.revision;
    let live = |changed| !list.deleted || later(changed);
    let gone = |changed| list.deleted || later(changed);
    // Skip live configs when listing the deleted configs at the newest revision.
    let live_wanted = !list.deleted || later(view.state.revision());

    let mut entries = Vec::new();
    for range in list.filter.ranges() {
        let Some(from) = range.start(after) else { continue };
        let walked = walk(view, environment, from.as_ref(), live_wanted, live, gone);
        let walked = walked.take_while(|(id, ..)| range.covers(&id.key)).take(max - entries.len());
        entries.extend(walked.map(|(id, version, revision)| (id.clone(), version, revision)));
    }
    entries
}

/// A digest of the keys and versions on the first page of a current list. Reads no documents.
pub(crate) fn fingerprint(
    view: &View,
    environment: &EnvironmentId,
    list: &ConfigList,
    size: usize,
) -> Digest {
    let instant = Instant { revision: view.state.revision(), time: None };
    let entries = candidates(view, environment, list, None, instant, size.saturating_add(1));
    let mut text = Vec::new();
    for (id, version, _) in entries {
        text.extend_from_slice(id.key.as_str().as_bytes());
        text.push(0);
        text.extend_from_slice(&version.0.to_be_bytes());
    }
    Digest::of(&[&text])
}

/// All configs of an environment, live or deleted, each with its newest version, in order.
pub(crate) fn all<'a>(
    view: &'a View,
    environment: &'a EnvironmentId,
) -> impl Iterator<Item = ConfigEntry<'a>> {
    walk(view, environment, Bound::Unbounded, true, |_| true, |_| true)
}

/// Iterates over the deleted configs and, with `any_live`, the live configs. `live` and `gone` filter them by the
/// revision of their newest version.
fn walk<'a>(
    view: &'a View,
    environment: &'a EnvironmentId,
    from: Bound<&ConfigKey>,
    any_live: bool,
    live: impl Fn(Revision) -> bool + 'a,
    gone: impl Fn(Revision) -> bool + 'a,
) -> impl Iterator<Item = ConfigEntry<'a>> {
    let configs = any_live.then(|| view.state.configs_from(environment, from));
    let live = configs
        .into_iter()
        .flatten()
        .filter(move |config| live(config.revision))
        .map(|config| (&config.id, config.version, config.revision));
    let gone = view
        .state
        .retired_configs_from(environment, from)
        .filter(move |(_, retired)| gone(retired.revision) && belongs(view, environment, retired.revision))
        .map(|(id, retired)| (id, retired.version, retired.revision));
    merge(live, gone)
}

/// Finds the version that was current at an instant. Uses binary search, because a config may have many versions.
/// Version numbers have gaps after a restore, so the search runs over ranks. The rank of a version is its position when
/// the gaps are left out.
///
/// Versions are ordered by revision and by recorded time. A version that is missing from the archive was pruned,
/// perhaps after the view was taken. Pruning removes the oldest versions, so the search treats a missing version as
/// older than the instant. If the search ends at such a version, the result is `HistoryPruned`.
async fn version_at(
    view: &View,
    id: &ConfigId,
    newest: Version,
    revision: Revision,
    instant: Instant,
    reads: &mut usize,
) -> Result<Option<ConfigRevision>, Error> {
    let gaps = view.state.version_gaps(id);
    let mut read = async |rank: u64| {
        *reads += 1;
        let stored = view.archive.config_revision(id, Version(gaps.member(rank)))?;
        let bytes = stored
            .as_ref()
            .and_then(|stored| stored.content.as_ref())
            .map_or(0, |content| content.as_str().len());
        if bytes > QUICK_READ_BYTES_MAX || *reads % READS_PER_TURN == 1 {
            yield_now().await;
        }
        Ok::<_, Error>(stored)
    };
    let gone =
        |rank: u64| Error::HistoryPruned { config: id.clone(), oldest: Version(gaps.member(rank + 1)) };

    // A config that has not changed since the instant needs only one read.
    let newest = gaps.rank(newest.0);
    if revision <= instant.revision {
        let stored = read(newest).await?.ok_or_else(|| gone(newest))?;
        if instant.covers(&stored) {
            return Ok(Some(stored));
        }
    }

    // `low` is at or before the instant (0 is before the first version), `high` is after it.
    let oldest = view.state.oldest_retained(id).max(Version(1));
    let mut low = gaps.rank(oldest.0 - 1);
    let mut high = newest;
    let mut current = None;
    while high - low > 1 {
        let middle = low + (high - low) / 2;
        let stored = read(middle).await?;
        if stored.as_ref().is_none_or(|stored| instant.covers(stored)) {
            low = middle;
            current = stored;
        } else {
            high = middle;
        }
    }

    if instant.time.is_some() {
        for rank in high + 1..newest.min(high + SKEWED_VERSIONS_MAX) {
            if let Some(stored) = read(rank).await?.filter(|stored| instant.covers(stored)) {
                current = Some(stored);
            }
        }
    }

    if current.is_none() && low > 0 {
        return Err(gone(low));
    }
    Ok(current)
}

/// The versions that one revision created in an environment, sorted by key.
pub(crate) async fn made_by(
    view: &View,
    environment: &EnvironmentId,
    revision: Revision,
) -> Result<Vec<ConfigRevision>, Error> {
    // The revision itself may have deleted a config that was purged.
    require_unpurged(
        view,
        environment,
        Instant { revision: Revision(revision.0.saturating_sub(1)), time: None },
    )?;
    let later: Vec<_> = all(view, environment).filter(|(_, _, changed)| *changed >= revision).collect();
    let mut made = Vec::new();
    for (id, newest, changed) in later {
        yield_now().await;
        let instant = Instant { revision, time: None };
        let stored = version_at(view, id, newest, changed, instant, &mut 0).await?;
        made.extend(stored.filter(|stored| stored.revision == revision));
    }
    Ok(made)
}

/// A config with its newest version and the revision of that version.
type ConfigEntry<'a> = (&'a ConfigId, Version, Revision);

/// Merges two ordered iterators that share no key.
fn merge<'a>(
    left: impl Iterator<Item = ConfigEntry<'a>>,
    right: impl Iterator<Item = ConfigEntry<'a>>,
) -> impl Iterator<Item = ConfigEntry<'a>> {
    let mut left = left.peekable();
    let mut right = right.peekable();
    std::iter::from_fn(move || match (left.peek(), right.peek()) {
        (Some(l), Some(r)) if l.0 > r.0 => right.next(),
        (None, _) => right.next(),
        _ => left.next(),
    })
}
