//! One page of a walk over the keys of several environments, at the revision of the first page.

use super::reach::Reach;
use super::{Overview, ProjectPart};
use crate::documents::history::{Instant, layer_at};
use crate::documents::{ConfigList, require_retained};
use crate::error::Error;
use crate::layers::{ResolvedConfig, base_at, candidate_keys, content_bytes, past};
use crate::ports::{Freshness, View};
use crate::replica::LocalReplica;
use crate::request::{INLINE_BYTES_MAX, Page, PageRequest, RequestContext, yield_now};
use crate::secrets::HistoryCover;
use domain::{ConfigKey, EnvironmentId, Revision};
use std::collections::BTreeSet;

/// Number of keys of each environment that are looked up at a time.
const BATCH_KEYS: usize = 256;
/// A page ends early after this many lookups of configs and versions.
const READS_MAX: usize = 20_000;
/// A page ends early once documents of this size were examined, in bytes.
const EXAMINED_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The walk. It visits only keys that the caller may read, because the last key is in the token of the next page.
pub(super) struct KeyWalk<'a> {
    replica: &'a LocalReplica,
    ctx: &'a RequestContext,
    pub(super) view: View,
    pub(super) instant: Instant,
    pub(super) reaches: Vec<Reach>,
    size: usize,
    last: Option<ConfigKey>,
    batch: BTreeSet<ConfigKey>,
    /// Whether keys may follow the batch.
    has_more: bool,
    /// Whether the base of each environment is in the walk too.
    has_all_bases: bool,
    reads: usize,
    bytes: usize,
}

impl Overview {
    pub(super) async fn walk<'a>(
        &'a self,
        ctx: &'a RequestContext,
        part: &ProjectPart,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
    ) -> Result<KeyWalk<'a>, Error> {
        let view = self.view_for_walk(page.at, freshness).await?;
        let reaches = part.reaches(ctx, &view, self.replica.now())?;
        let mut walk = KeyWalk::new(&self.replica, ctx, view, page.at, page.size)?;
        walk.enter(reaches, page.after);
        Ok(walk)
    }

    /// A view that has the revision of the first page, if this page is a later one.
    pub(super) async fn view_for_walk(
        &self,
        at: Option<Revision>,
        freshness: Freshness,
    ) -> Result<View, Error> {
        Ok(self.replica.view(Freshness { min_revision: freshness.min_revision.max(at), ..freshness }).await?)
    }
}

impl<'a> KeyWalk<'a> {
    /// A walk for a page of `size` items, at the revision `at` or else the newest. It has no keys before [`Self::enter`].
    pub(super) fn new(
        replica: &'a LocalReplica,
        ctx: &'a RequestContext,
        view: View,
        at: Option<Revision>,
        size: usize,
    ) -> Result<Self, Error> {
        let revision = at.unwrap_or(view.state.revision());
        require_retained(&view, revision)?;
        Ok(Self {
            replica,
            ctx,
            view,
            instant: Instant { revision, time: None },
            reaches: Vec::new(),
            size,
            last: None,
            batch: BTreeSet::new(),
            has_more: false,
            has_all_bases: false,
            reads: 0,
            bytes: 0,
        })
    }

    /// Turns to the keys of one project that follow `after`. The work that was done so far still counts.
    pub(super) fn enter(&mut self, mut reaches: Vec<Reach>, after: Option<ConfigKey>) {
        reaches.retain(|reach| {
            let environment = self.view.state.environment(&reach.id);
            environment.is_some_and(|environment| environment.revision <= self.instant.revision)
        });
        let is_walked = |base: EnvironmentId| reaches.iter().any(|reach| reach.id == base);
        let has_base = |reach: &Reach| {
            base_at(&self.view, &reach.id, self.instant).is_ok_and(|base| base.is_none_or(is_walked))
        };
        self.has_all_bases = reaches.iter().all(has_base);
        self.reaches = reaches;
        self.last = after;
        self.batch.clear();
        self.has_more = true;
    }

    /// The next key for a page that has `items` so far; `None` if the page is complete.
    pub(super) fn next(&mut self, items: usize) -> Result<Option<ConfigKey>, Error> {
        if self.batch.is_empty() && self.has_more {
            self.refill()?;
        }
        if items >= self.size || self.reads > READS_MAX || self.bytes > EXAMINED_BYTES_MAX {
            return Ok(None);
        }
        let key = self.batch.pop_first();
        self.last = key.clone().or(self.last.take());
        Ok(key)
    }

    fn refill(&mut self) -> Result<(), Error> {
        let mut end: Option<ConfigKey> = None;
        for reach in &self.reaches {
            let Some(filter) = reach.keys.clone() else { continue };
            let list = ConfigList { filter, ..ConfigList::default() };
            let found =
                candidate_keys(&self.view, &reach.id, &list, self.last.as_ref(), self.instant, BATCH_KEYS)?;
            if let Some(last) = found.keys.last().filter(|_| found.cut) {
                end = end.filter(|end| end < last).or(Some(last.clone()));
            }
            self.batch.extend(found.keys);
        }
        self.has_more = end.is_some();
        self.batch.retain(|key| end.as_ref().is_none_or(|end| key <= end));
        Ok(())
    }

    /// The config with this key in each environment; `None` if it is missing, or if the caller may not read it.
    pub(super) async fn configs(&mut self, key: &ConfigKey) -> Result<Vec<Option<ResolvedConfig>>, Error> {
        // Small documents are read and examined without a wait, so a page would otherwise keep its thread throughout.
        yield_now().await;

        let mut configs = Vec::new();
        for reach in &self.reaches {
            self.reads += 1;
            let mut config = if reach.covers(key) {
                let id = reach.id.config(key);
                let merger = self.replica.merger(self.ctx);
                past(&self.view, &id, self.instant, Some(merger), &mut self.reads).await?
            } else {
                None
            };
            if let Some(found) =
                config.as_mut().filter(|_| self.instant.revision < self.view.state.revision())
            {
                self.cover().version(&mut found.config).await?;
            }
            self.bytes += content_bytes(config.as_ref().map(|found| &found.config));
            configs.push(config);
        }
        Ok(configs)
    }

    /// Whether a stored layer of the key may pass a test, which is much quicker to learn than its effective documents. The
    /// test gets only small layers, and only if the walk covers them all, so that no hidden layer affects the page.
    pub(super) async fn has_layer(
        &mut self,
        key: &ConfigKey,
        may_match: impl Fn(&str) -> bool + Sync,
    ) -> Result<bool, Error> {
        if !self.has_all_bases || !self.reaches.iter().all(|reach| reach.covers(key)) {
            return Ok(true);
        }
        for reach in &self.reaches {
            let id = reach.id.config(key);
            let layer = layer_at(&self.view, &id, self.instant, &mut self.reads).await?;
            let Some((version, content)) = layer.and_then(|layer| Some((layer.version, layer.content?)))
            else {
                continue;
            };
            // A seal may have come to cover a value of an earlier version.
            let is_current = self.view.state.config(&id).is_some_and(|config| config.version == version);
            let text = content.as_str();
            if !is_current || text.len() > INLINE_BYTES_MAX || may_match(text) {
                return Ok(true);
            }
            self.bytes += text.len();
        }

        // As in `configs`, which this key does not reach.
        self.reads += 1;
        yield_now().await;
        Ok(false)
    }

    pub(super) fn cover(&self) -> HistoryCover<'_> {
        HistoryCover { replica: self.replica, ctx: self.ctx, view: &self.view }
    }

    /// The key after which the walk of this project continues.
    pub(super) fn last_key(&self) -> Option<&ConfigKey> {
        self.last.as_ref()
    }

    /// Whether the page was complete before the last key of this project.
    pub(super) fn is_cut(&self) -> bool {
        !self.batch.is_empty()
    }

    pub(super) fn into_page<T>(self, items: Vec<T>) -> Page<T, ConfigKey> {
        let next = self.last_key().filter(|_| self.is_cut()).cloned();
        Page { items, next, revision: self.instant.revision, stale_for_ms: self.view.stale_for_ms }
    }
}
