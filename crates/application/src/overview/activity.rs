//! The changes to the configs and bases of environments, the newest first.

use super::newest_changes::NewestChanges;
use super::reach::Reach;
use super::reader_effect::{ReaderEffect, reader_effect};
use super::{Overview, ProjectPart};
use crate::documents::history::Instant;
use crate::error::Error;
use crate::layers::{EffectiveChange, last_cause};
use crate::ports::{Freshness, View};
use crate::request::{Page, PageRequest, RequestContext, yield_now};
use crate::secrets::HistoryCover;
use domain::{Actor, ConfigId, ConfigKey, ConfigRevision, EnvironmentId, ProjectName, Revision, Timestamp};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// With a filter, a page ends early after this many changes were examined.
const EXAMINED_MAX: usize = 2000;
/// With values, a page ends early once documents of this size were compared, in bytes.
const COMPARED_BYTES_MAX: usize = 16 * 1024 * 1024;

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

/// What a list of changes has.
#[derive(Clone, Debug, Default)]
pub struct ActivityOptions {
    pub filter: ActivityFilter,
    /// Whether each change comes with its effect on readers.
    pub includes_values: bool,
}

/// One change in the activity.
#[derive(Clone, Debug)]
pub struct ActivityEntry {
    pub change: EffectiveChange,
    /// `None` unless it was asked for. A new base has none, nor has a change whose earlier document was pruned.
    pub effect: Option<ReaderEffect>,
}

/// A page of changes.
pub type Activity = Page<ActivityEntry, ActivityPosition>;

/// The place of a change in the activity.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct ActivityPosition {
    pub revision: Reverse<Revision>,
    pub environment: EnvironmentId,
    /// `None` for a change of the base.
    pub key: Option<ConfigKey>,
}

impl ActivityPosition {
    pub(super) fn of(id: &ConfigId, revision: Revision) -> Self {
        Self { revision: Reverse(revision), environment: id.environment_id(), key: Some(id.key.clone()) }
    }
}

pub(super) fn at(revision: Revision) -> Instant {
    Instant { revision, time: None }
}

/// `None` if the history no longer has the result.
pub(super) fn retained<T>(result: Result<T, Error>) -> Result<Option<T>, Error> {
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
        options: &ActivityOptions,
        page: PageRequest<ActivityPosition>,
        freshness: Freshness,
    ) -> Result<Activity, Error> {
        let view = self.replica.view(freshness).await?;
        let reaches = part.reaches(ctx, &view, self.replica.now())?;
        self.changes(ctx, &view, &reaches, part.environments.len() == 1, options, page).await
    }

    /// A page of the changes in `reaches`. With `includes_bases`, each project has at most one of them, and the changes
    /// of its bases that reached it are included.
    pub(super) async fn changes(
        &self,
        ctx: &RequestContext,
        view: &View,
        reaches: &[Reach],
        includes_bases: bool,
        options: &ActivityOptions,
        page: PageRequest<ActivityPosition>,
    ) -> Result<Activity, Error> {
        let filter = &options.filter;
        let viewers: BTreeMap<&ProjectName, &EnvironmentId> =
            reaches.iter().filter(|_| includes_bases).map(|reach| (&reach.id.project, &reach.id)).collect();
        let size = if *filter == ActivityFilter::default() { page.size } else { EXAMINED_MAX.max(page.size) };
        let mut candidates = NewestChanges::find(view, reaches, includes_bases, page.after, size).await?;

        let mut items = Vec::new();
        let mut last = None;
        let mut is_over = false;
        let mut compared_bytes = 0;
        for _ in 0..size {
            if is_over || items.len() == page.size || compared_bytes > COMPARED_BYTES_MAX {
                break;
            }
            let Some((position, version)) = candidates.first.pop_first() else { break };
            let environment = &position.environment;
            if let Some(key) = &position.key {
                if let Some(mut layer) = candidates.take_version(view, &environment.config(key), version)? {
                    let viewer = viewers.get(&environment.project).copied();
                    is_over = filter.starts_after(layer.at);
                    if filter.covers(&layer.by, layer.at) && has_reached(view, viewer, &layer).await? {
                        let mut effect = None;
                        if options.includes_values {
                            let seen = viewer.unwrap_or(environment).config(key);
                            effect = retained(reader_effect(&self.replica, ctx, view, &seen, &layer).await)?;
                        }
                        compared_bytes += effect.as_ref().map_or(0, |effect| effect.bytes);
                        HistoryCover { replica: &self.replica, ctx, view }.version(&mut layer).await?;
                        let change = EffectiveChange::Layer(ConfigRevision { content: None, ..layer });
                        items.push(ActivityEntry { change, effect });
                    }
                }
                yield_now().await;
            } else if let Some(link) = view
                .state
                .environment(environment)
                .and_then(|stored| stored.link_at(position.revision.0, None))
            {
                is_over = filter.starts_after(link.at);
                if filter.covers(&link.by, link.at) {
                    let change =
                        EffectiveChange::Base { link: link.clone(), environment: environment.clone() };
                    items.push(ActivityEntry { change, effect: None });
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
