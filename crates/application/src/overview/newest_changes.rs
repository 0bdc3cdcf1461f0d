//! Finds the changes of one page of the activity.
//!
//! The log of changes has them in order, so a page usually reads only its own part of it. But the log has the changes of
//! all projects, and is pruned sooner than their histories. Where it is too long or too short, the page examines each
//! config instead: the state has its newest version, and the previous one takes the place of each version that is listed.

use super::activity::{ActivityPosition, at, retained};
use super::reach::Reach;
use crate::documents::{ConfigList, history};
use crate::error::Error;
use crate::ports::{ChangePosition, View};
use crate::request::yield_now;
use domain::{ConfigId, ConfigRevision, EnvironmentId, KeyFilter, Revision, Version};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Number of configs that are examined between two yields.
const BATCH_CONFIGS: usize = 4096;
/// Number of changes that are read from the log between two yields.
const BATCH_CHANGES: usize = 512;
/// How many changes are read from the log in the time that examining one config takes: for the first page, which needs
/// only the state, and for a later one, which searches the config's history.
const CHANGES_PER_CONFIG: [usize; 2] = [2, 32];

/// The environments whose layers are listed, each with the keys that the caller may read.
type ChangeSources<'a> = BTreeMap<EnvironmentId, &'a KeyFilter>;

/// The first changes after a position, each with its version. It keeps one more than a page.
pub(super) struct NewestChanges {
    after: Option<ActivityPosition>,
    size: usize,
    pub(super) first: BTreeMap<ActivityPosition, Version>,
}

impl NewestChanges {
    /// The first `size` changes in `reaches` after a position. With `includes_bases`, each project has at most one reach,
    /// and the changes of its bases count too.
    pub(super) async fn find(
        view: &View,
        reaches: &[Reach],
        includes_bases: bool,
        after: Option<ActivityPosition>,
        size: usize,
    ) -> Result<Self, Error> {
        let mut sources = ChangeSources::new();
        for reach in reaches {
            let Some(keys) = &reach.keys else { continue };
            let chain =
                if includes_bases { view.state.chain(&reach.id).into_vec() } else { vec![reach.id.clone()] };
            sources.extend(chain.into_iter().map(|source| (source, keys)));
        }

        let mut changes = Self { after, size, first: BTreeMap::new() };
        for environment in sources.keys().filter_map(|id| view.state.environment(id)) {
            for link in &environment.links {
                let revision = Reverse(link.revision);
                changes.offer(
                    ActivityPosition { revision, environment: environment.id.clone(), key: None },
                    Version(0),
                );
            }
        }
        if !changes.gather_from_log(view, &sources).await? {
            changes.gather_from_configs(view, &sources).await?;
        }
        Ok(changes)
    }

    fn is_listed(&self, position: &ActivityPosition) -> bool {
        self.after.as_ref().is_some_and(|after| position <= after)
    }

    fn offer(&mut self, position: ActivityPosition, version: Version) {
        if !self.is_listed(&position) {
            self.first.insert(position, version);
        }
        if self.first.len() > self.size + 1 {
            self.first.pop_last();
        }
    }

    /// Reads a version for the page, unless it was pruned. The version before it becomes the config's next candidate.
    pub(super) fn take_version(
        &mut self,
        view: &View,
        id: &ConfigId,
        version: Version,
    ) -> Result<Option<ConfigRevision>, Error> {
        let mut taken = None;
        let versions = view.archive.config_history(id, Some(version.next()), 2)?;
        for layer in versions.into_iter().filter(|layer| history::visible(view, layer)) {
            if layer.version == version {
                taken = Some(layer);
            } else {
                self.offer(ActivityPosition::of(id, layer.revision), layer.version);
            }
        }
        Ok(taken)
    }

    /// Whether it is full of changes that are newer than `revision`.
    fn is_full_after(&self, revision: Revision) -> bool {
        let oldest = self.first.last_key_value().filter(|_| self.first.len() > self.size);
        oldest.is_some_and(|(oldest, _)| oldest.revision.0 > revision)
    }

    /// Offers the changes in the log, backwards from the page's start. Returns whether that has found all of the page.
    async fn gather_from_log(&mut self, view: &View, sources: &ChangeSources<'_>) -> Result<bool, Error> {
        let created = sources.keys().filter_map(|id| Some(view.state.environment(id)?.revision));
        let oldest = created.min().unwrap_or_default();
        let newest = sources.keys().map(|id| view.state.last_layer_change(id)).max().unwrap_or_default();
        let mut position =
            ChangePosition::end_of(self.after.as_ref().map_or(newest, |after| after.revision.0.min(newest)));

        let configs: usize = sources.keys().map(|id| view.state.layer_count(id)).sum();
        let changes = configs * CHANGES_PER_CONFIG[usize::from(self.after.is_some())] + self.size;
        for _ in 0..=changes / BATCH_CHANGES {
            let log = view.archive.changes_before(position, BATCH_CHANGES)?;
            for (at, id, version) in &log.changes {
                let is_selected = sources.get(&id.environment_id()).is_some_and(|keys| keys.covers(&id.key));
                if is_selected && history::is_retained(view, id, *version, at.revision) {
                    self.offer(ActivityPosition::of(id, at.revision), *version);
                }
                position = *at;
            }

            // The last revision may have further changes, which the page lists in another order than the log.
            if self.is_full_after(position.revision) || position.revision < oldest {
                return Ok(true);
            }
            if log.changes.len() < BATCH_CHANGES {
                return Ok(log.retained_from <= oldest);
            }
            yield_now().await;
        }
        Ok(false)
    }

    /// Examines the configs of each environment that may have a change for the page, the one that changed last first.
    async fn gather_from_configs(&mut self, view: &View, sources: &ChangeSources<'_>) -> Result<(), Error> {
        let mut sources: Vec<_> = sources.iter().collect();
        sources.sort_by_key(|(id, _)| Reverse(view.state.last_layer_change(id)));
        for (source, keys) in sources {
            if self.is_full_after(view.state.last_layer_change(source)) {
                break;
            }
            self.gather(view, source, (*keys).clone()).await?;
        }
        Ok(())
    }

    /// Offers the newest version that is not listed yet of each config.
    async fn gather(&mut self, view: &View, source: &EnvironmentId, filter: KeyFilter) -> Result<(), Error> {
        // At revision 0, every live and every deleted config is a candidate.
        let configs = ConfigList { filter, ..ConfigList::default() };
        let start = at(Revision(0));
        let mut last = None;
        loop {
            let batch = history::candidates(view, source, &configs, last.as_ref(), start, BATCH_CONFIGS);
            last = batch.last().filter(|_| batch.len() == BATCH_CONFIGS).map(|(id, ..)| id.key.clone());
            for (id, version, revision) in batch {
                let newest = ActivityPosition::of(&id, revision);
                let Some(after) = self.after.as_ref().filter(|after| newest <= **after) else {
                    self.offer(newest, version);
                    continue;
                };

                // Most configs are written once, and then have no older version to look for.
                if version == Version(1) {
                    continue;
                }

                let Reverse(end) = after.revision;
                let is_behind = self.is_listed(&ActivityPosition::of(&id, end));
                let end = Revision(end.0.saturating_sub(is_behind.into()));
                if let Some(Some(layer)) = retained(history::layer_at(view, &id, at(end), &mut 0).await)? {
                    self.offer(ActivityPosition::of(&id, layer.revision), layer.version);
                }
            }
            yield_now().await;
            if last.is_none() {
                return Ok(());
            }
        }
    }
}
