//! Reading configs, current and at an earlier moment. Secrets stay sealed unless the request asks to reveal them.
//!
//! A read takes one view, and finds the permission, the version and the document in it. So the response is as fresh as
//! that view. [`StateReader::view`](crate::ports::StateReader::view) says why a linearizable one is never stale. The
//! caches on the way are keyed by versions, which never change, so they cannot make the response older.

use super::Configs;
use crate::candidates::PageSelection;
use crate::configs::history;
use crate::documents::history::PageCost;
use crate::documents::{ConfigList, Moment, require_retained};
use crate::error::Error;
use crate::layers::{
    EffectiveChange, ResolvedConfig, effective_history, fingerprint_layered, is_based, list_resolved, past,
    present, read_error,
};
use crate::ports::{Freshness, View};
use crate::replica::require_environment;
use crate::request::{AtRevision, Page, PageRequest, RequestContext};
use domain::{
    ChangeKind, ConfigId, ConfigKey, Digest, EnvironmentId, Permission, ResourceKind, Revision, Version,
};

/// Maximum number of attempts to read a page. A read is retried if the listed revision is pruned while the page is
/// being read.
const PRESENT_ATTEMPTS_MAX: usize = 4;

/// Whether the client has a page with the candidates of these change requests.
type IsCached<'a> = dyn Fn(&Page<ResolvedConfig, ConfigKey>, &[u64]) -> bool + Sync + 'a;

impl Configs {
    /// A config at a moment, with its effective document.
    pub async fn get(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        moment: Moment,
        freshness: Freshness,
    ) -> Result<AtRevision<ResolvedConfig>, Error> {
        let view = self.readable(ctx, id, moment.freshness(freshness)).await?;
        let instant = moment.seen(&view, self.replica.now())?;

        let mut resolved = if moment != Moment::Now {
            let earlier = past(&view, id, instant, Some(self.replica.merger(ctx)), &mut 0).await?;
            let mut item = earlier.ok_or_else(|| Error::not_found(ResourceKind::Config, moment.of(id)))?;
            self.cover(ctx, &view).version(&mut item.config).await?;
            AtRevision { item, revision: instant.revision, stale_for_ms: view.stale_for_ms }
        } else if ctx.instance.is_some()
            && let Some(candidate) = Box::pin(self.staged_config(ctx, &view, id)).await?
        {
            AtRevision::new(candidate, &view)
        } else if is_based(&view, &id.environment_id()) {
            let current = present(&view, id, self.replica.merger(ctx))
                .await
                .map_err(|error| read_error(&view, error))?;
            AtRevision::new(current.ok_or_else(|| Error::no_config(id))?, &view)
        } else {
            own_now(&view, id)?
        };

        self.uses.note_fetch(ctx, &view.state, id);
        self.secrets.reveal_if_asked(ctx, &view, &mut resolved.item.config).await?;
        Ok(resolved)
    }

    /// A config, or its own layer, as a proposal on the route of the context will find it. Secrets stay sealed.
    pub async fn scheduled(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        is_layer: bool,
        freshness: Freshness,
    ) -> Result<AtRevision<ResolvedConfig>, Error> {
        let view = self.scheduled_view(ctx, self.readable(ctx, id, freshness).await?, id).await?.view;
        if is_layer {
            return own_now(&view, id);
        }
        // These versions are not committed, so they must stay out of the cache of the node.
        let merger = crate::layers::Merger { cache: &std::sync::Arc::default(), ctx };
        let resolved = present(&view, id, merger).await.map_err(|error| read_error(&view, error))?;
        Ok(AtRevision::new(resolved.ok_or_else(|| Error::no_config(id))?, &view))
    }

    /// The candidate that the caller's instance reads instead of the config, if it has one.
    async fn staged_config(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
    ) -> Result<Option<ResolvedConfig>, Error> {
        let staged = self.candidates.staged(ctx, view, &id.environment_id(), |key| *key == id.key).await?;
        let Some(candidate) = staged.first() else { return Ok(None) };
        let absent = || Error::CandidateAbsent { id: id.clone(), number: candidate.number };
        candidate.config(ctx, view, id).await?.ok_or_else(absent).map(Some)
    }

    /// The environment's own layer of a config at a moment.
    pub async fn layer(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        moment: Moment,
        freshness: Freshness,
    ) -> Result<AtRevision<ResolvedConfig>, Error> {
        let view = self.readable(ctx, id, moment.freshness(freshness)).await?;
        let instant = moment.seen(&view, self.replica.now())?;
        let mut resolved = if moment == Moment::Now {
            own_now(&view, id)?
        } else {
            let earlier = history::as_of(&view, id, instant).await?;
            let mut config = earlier.ok_or_else(|| Error::not_found(ResourceKind::Config, moment.of(id)))?;
            self.cover(ctx, &view).version(&mut config).await?;
            AtRevision { item: config.into(), revision: instant.revision, stale_for_ms: view.stale_for_ms }
        };
        self.uses.note_fetch(ctx, &view.state, id);
        self.secrets.reveal_if_asked(ctx, &view, &mut resolved.item.config).await?;
        Ok(resolved)
    }

    /// The changes to the effective document of a config, the newest first.
    pub async fn effective_history(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        page: PageRequest<Revision>,
        freshness: Freshness,
    ) -> Result<Page<EffectiveChange, Revision>, Error> {
        let view = self.readable(ctx, id, freshness).await?;
        let mut changes = effective_history(&view, id, &page, self.replica.merger(ctx)).await?;
        if page.after.is_none() && changes.items.is_empty() && changes.next.is_none() {
            return Err(Error::no_config(id));
        }
        for change in &mut changes.items {
            if let EffectiveChange::Layer(layer) = change {
                self.cover(ctx, &view).version(layer).await?;
            }
        }
        Ok(changes)
    }

    /// A version of a config, with its document. Fails if that version is a deletion.
    pub async fn get_version(
        &self,
        ctx: &RequestContext,
        id: &ConfigId,
        version: Version,
        freshness: Freshness,
    ) -> Result<AtRevision<ResolvedConfig>, Error> {
        let view = self.readable(ctx, id, freshness).await?;
        let mut config = Self::read_version(&view, id, version)?.item;
        if config.kind == ChangeKind::Delete {
            return Err(Error::VersionIsDeletion { id: id.clone(), version });
        }

        self.cover(ctx, &view).version(&mut config).await?;
        // A program may keep to one version.
        self.uses.note_fetch(ctx, &view.state, id);
        self.secrets.reveal_if_asked(ctx, &view, &mut config).await?;
        Ok(AtRevision::new(config.into(), &view))
    }

    /// The configs of an environment at a moment, sorted by key. All pages show the same moment.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        list: &ConfigList,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
    ) -> Result<Page<ResolvedConfig, ConfigKey>, Error> {
        Ok(self.list_staged(ctx, environment, list, page, freshness, &|_, _| false).await?.0)
    }

    /// As [`Self::list`], with the change requests whose candidates the list includes. Secrets are not
    /// revealed in a page for which `is_cached` says that the client already has it.
    pub async fn list_staged(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        list: &ConfigList,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
        is_cached: &IsCached<'_>,
    ) -> Result<(Page<ResolvedConfig, ConfigKey>, Vec<u64>), Error> {
        let (mut listed, candidates) = self.list_sealed(ctx, environment, list, page, freshness).await?;
        if ctx.reveal == Some(true) {
            let view = self.replica.view(Freshness::STALE).await?;
            ctx.require_keys(&list.filter, &view, Permission::SecretRead, environment, self.replica.now())?;
            if list.with_content && !is_cached(&listed, &candidates) {
                for item in &mut listed.items {
                    self.secrets.serve(ctx, &view, &mut item.config).await?;
                }
            }
        }
        Ok((listed, candidates))
    }

    async fn list_sealed(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        list: &ConfigList,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
    ) -> Result<(Page<ResolvedConfig, ConfigKey>, Vec<u64>), Error> {
        // A later page may be asked of another node, which must first reach the revision of the first page.
        let freshness = list.moment.freshness(freshness);
        let freshness = Freshness { min_revision: freshness.min_revision.max(page.at), ..freshness };
        let permission = Permission::DocumentRead;

        let mut attempts = PRESENT_ATTEMPTS_MAX;
        loop {
            let view = self.replica.view(freshness).await?;
            ctx.require_keys(&list.filter, &view, permission, environment, self.replica.now())?;
            require_environment(&view, environment)?;

            if let Some(first_page) = page.at {
                require_retained(&view, first_page)?;
            }
            let mut instant = list.moment.seen(&view, self.replica.now())?;
            instant.revision = instant.revision.min(page.at.unwrap_or(instant.revision));
            let listed = list_resolved(
                &view,
                environment,
                list,
                &page,
                instant,
                PageCost::LIST,
                self.replica.merger(ctx),
            )
            .await;

            // A newer view helps only if the caller has not fixed the revision, by a moment or by an earlier page.
            attempts -= 1;
            let was_pruned = matches!(listed, Err(Error::HistoryPruned { .. }));
            let may_use_newer_view = page.at.is_none() && list.moment == Moment::Now;
            if was_pruned && may_use_newer_view && attempts > 0 {
                continue;
            }
            let mut listed = listed?;
            if list.with_content && !may_use_newer_view {
                for item in &mut listed.items {
                    self.cover(ctx, &view).version(&mut item.config).await?;
                }
            }
            if list.with_content && !list.deleted {
                self.uses.note_list(ctx, &view.state, environment, &list.filter);
            }
            if !is_present(list) || !self.candidates.takes_part(ctx, &view, environment) {
                return Ok((listed, Vec::new()));
            }

            // Candidates have no history. After a step of a rollout, this page could disagree with the earlier ones.
            if view.state.rollout_mark(environment) > instant.revision {
                return Err(Error::CandidatesChanged);
            }
            let staged =
                self.candidates.staged(ctx, &view, environment, |key| list.filter.covers(key)).await?;
            let bytes_max = if list.with_content { PageCost::LIST.content_bytes_max } else { usize::MAX };
            let selection = PageSelection { environment, filter: &list.filter, asked: &page, bytes_max };
            Box::pin(staged.overlay(ctx, &view, selection, &mut listed)).await?;
            return Ok((listed, staged.numbers()));
        }
    }

    /// A digest of the keys and versions on the first page of a list, in this node's current state. The list has
    /// changed if the digest differs. Reads no documents.
    pub async fn fingerprint(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        list: &ConfigList,
        size: usize,
    ) -> Result<Digest, Error> {
        let view = self.replica.view(Freshness::STALE).await?;
        let permission = Permission::DocumentRead;
        ctx.require_keys(&list.filter, &view, permission, environment, self.replica.now())?;
        require_environment(&view, environment)?;

        let stable = if is_based(&view, environment) && !list.own && !list.deleted {
            fingerprint_layered(&view, environment, list, size)
        } else {
            history::fingerprint(&view, environment, list, size)
        };
        if ctx.instance.is_none() {
            return Ok(stable);
        }

        // A step of a rollout changes what an instance reads, although it changes no version.
        Ok(Digest::of(&[&stable.0, &view.state.rollout_mark(environment).0.to_be_bytes()]))
    }
}

/// Whether the list is of the effective documents of this moment. Only such a list has candidates.
fn is_present(list: &ConfigList) -> bool {
    list.moment == Moment::Now && !list.own && !list.deleted
}

/// The environment's own layer. In an environment without a base, this is the config itself.
fn own_now(view: &View, id: &ConfigId) -> Result<AtRevision<ResolvedConfig>, Error> {
    let config = view.state.config(id).ok_or_else(|| Error::no_config(id))?;
    let AtRevision { item, revision, stale_for_ms } = Configs::read_version(view, id, config.version)?;
    Ok(AtRevision { item: item.into(), revision, stale_for_ms })
}
