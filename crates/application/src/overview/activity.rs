//! The changes to the configs and bases of a project, the newest first.
//!
//! The state has the newest version of each config. A page takes the newest of these, and puts the previous version of
//! a config in the place of each version that it lists.

use super::reach::Reach;
use super::{Overview, ProjectPart};
use crate::documents::ConfigList;
use crate::documents::history::{self, Instant};
use crate::error::Error;
use crate::layers::{EffectiveChange, last_cause};
use crate::ports::{Freshness, View};
use crate::request::{Page, PageRequest, RequestContext, yield_now};
use domain::{
    Actor, ConfigId, ConfigKey, ConfigRevision, EnvironmentId, EnvironmentName, Revision, Timestamp, Version,
};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Number of configs that are examined between two yields.
const BATCH_CONFIGS: usize = 4096;
/// With a filter, a page ends early after this many changes were examined.
const EXAMINED_MAX: usize = 2000;

/// The changes that the activity lists. The default selects all.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ActivityFilter {
    /// The author, as text.
    pub actor: Option<String>,
    /// The earliest time, inclusive.
    pub from: Option<Timestamp>,
    /// The latest time, exclusive.
    pub until: Option<Timestamp>,
}

impl ActivityFilter {
    fn covers(&self, by: &Actor, at: Timestamp) -> bool {
        self.actor.as_ref().is_none_or(|actor| *actor == by.to_string())
            && self.until.is_none_or(|until| at < until)
            && !self.starts_after(at)
    }

    /// Recorded times never decrease, so no older change is selected either.
    fn starts_after(&self, at: Timestamp) -> bool {
        self.from.is_some_and(|from| at < from)
    }
}

/// A page of changes.
pub type Activity = Page<EffectiveChange, ActivityPosition>;

/// The place of a change in the activity.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct ActivityPosition {
    pub revision: Reverse<Revision>,
    pub environment: EnvironmentName,
    /// `None` for a change of the base.
    pub key: Option<ConfigKey>,
}

impl ActivityPosition {
    fn of(id: &ConfigId, revision: Revision) -> Self {
        Self { revision: Reverse(revision), environment: id.environment.clone(), key: Some(id.key.clone()) }
    }
}

/// The first changes after a position, each with its version. It keeps one more than a page.
struct NewestChanges {
    after: Option<ActivityPosition>,
    size: usize,
    first: BTreeMap<ActivityPosition, Version>,
}

impl NewestChanges {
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

    /// Offers the bases of `source`, and the newest version that is not listed yet of each of its configs in `reach`.
    async fn gather(&mut self, view: &View, source: &EnvironmentId, reach: &Reach) -> Result<(), Error> {
        let Some(filter) = reach.keys.clone() else { return Ok(()) };
        for link in view.state.environment(source).into_iter().flat_map(|environment| &environment.links) {
            let revision = Reverse(link.revision);
            let environment = source.name.clone();
            self.offer(ActivityPosition { revision, environment, key: None }, Version(0));
        }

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

fn at(revision: Revision) -> Instant {
    Instant { revision, time: None }
}

/// `None` if the history no longer has the result.
fn retained<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
    match result {
        Err(Error::HistoryPruned { .. } | Error::HistoryPurged { .. } | Error::BaseDeleted { .. }) => {
            Ok(None)
        }
        other => other.map(Some),
    }
}

impl Overview {
    /// The retained changes that the caller may read, without their documents. If `part` names one environment, the
    /// changes of its bases that reached it are included, as in the history of an effective document.
    pub async fn activity(
        &self,
        ctx: &RequestContext,
        part: &ProjectPart,
        filter: &ActivityFilter,
        page: PageRequest<ActivityPosition>,
        freshness: Freshness,
    ) -> Result<Activity, Error> {
        let view = self.replica.view(freshness).await?;
        let reaches = part.reaches(ctx, &view, self.replica.now())?;
        let viewer = reaches.first().filter(|_| part.environments.len() == 1).map(|reach| &reach.id);

        let size = if *filter == ActivityFilter::default() { page.size } else { EXAMINED_MAX.max(page.size) };
        let mut candidates = NewestChanges { after: page.after, size, first: BTreeMap::new() };
        for reach in &reaches {
            let sources = if viewer.is_some() { view.state.chain(&reach.id) } else { vec![reach.id.clone()] };
            for source in &sources {
                candidates.gather(&view, source, reach).await?;
            }
        }

        let mut items = Vec::new();
        let mut last = None;
        let mut is_over = false;
        for _ in 0..size {
            if is_over || items.len() == page.size {
                break;
            }
            let Some((position, version)) = candidates.first.pop_first() else { break };
            let environment =
                EnvironmentId { project: part.project.clone(), name: position.environment.clone() };
            if let Some(key) = &position.key {
                let id = environment.config(key);
                // The version before this one is read too, and becomes the config's next candidate for the page.
                let mut versions = view.archive.config_history(&id, Some(version.next()), 2)?;
                versions.retain(|layer| history::visible(&view, layer));
                for layer in versions {
                    if layer.version != version {
                        candidates.offer(ActivityPosition::of(&id, layer.revision), layer.version);
                        continue;
                    }
                    is_over = filter.starts_after(layer.at);
                    if filter.covers(&layer.by, layer.at) && has_reached(&view, viewer, &layer).await? {
                        items.push(EffectiveChange::Layer(ConfigRevision { content: None, ..layer }));
                    }
                }
                yield_now().await;
            } else if let Some(link) = view
                .state
                .environment(&environment)
                .and_then(|stored| stored.link_at(position.revision.0, None))
            {
                is_over = filter.starts_after(link.at);
                if filter.covers(&link.by, link.at) {
                    items.push(EffectiveChange::Base { link: link.clone(), environment });
                }
            }
            last = Some(position);
        }

        let next = last.filter(|_| !is_over && !candidates.first.is_empty());
        Ok(Page { items, next, revision: view.state.revision(), stale_for_ms: view.stale_for_ms })
    }
}

/// Whether the version was a layer of the viewer's document when it was made. True without a viewer.
async fn has_reached(
    view: &View,
    viewer: Option<&EnvironmentId>,
    layer: &ConfigRevision,
) -> Result<bool, Error> {
    let Some(viewer) = viewer.filter(|viewer| viewer.name != layer.id.environment) else { return Ok(true) };
    let cause = last_cause(view, &viewer.config(&layer.id.key), at(layer.revision)).await;
    Ok(retained(cause)? == Some(layer.revision))
}
