//! The one way by which plaintext leaves a node.

use super::SecretValues;
use super::error::SecretError;
use crate::layers::present;
use crate::ports::{Freshness, View};
use crate::rollouts::staged::StagedConfigs;
use crate::{Core, Error, KeyFilter, RequestContext, ResolvedConfig, yield_now};
use domain::{ConfigId, ConfigRevision, Content, EnvironmentId, Permission, Resource, SecretForm};
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

impl SecretValues {
    /// Puts the plaintext into a config that the caller has just read. Needs the permission even if it has no secret.
    pub async fn reveal(&self, ctx: &RequestContext, config: &mut ConfigRevision) -> Result<(), Error> {
        let view = self.core.state.view(Freshness::STALE).await?;
        match config.content.as_mut().filter(|content| content.has_secrets()) {
            Some(content) => *content = self.core.revealed(ctx, &view, &config.id, content).await?,
            None => self.core.require_secrets(ctx, &view, [&config.id])?,
        }
        Ok(())
    }

    /// As [`Self::reveal`], for a page of the configs that the filter selects.
    pub async fn reveal_list(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        filter: &KeyFilter,
        items: &mut [ResolvedConfig],
    ) -> Result<(), Error> {
        let view = self.core.state.view(Freshness::STALE).await?;
        ctx.require_keys(filter, &view, Permission::SecretRead, environment, self.core.env.clock.now())?;
        for item in items {
            self.core.serve(ctx, &view, &mut item.config).await?;
        }
        Ok(())
    }
}

impl Core {
    pub(crate) fn require_secrets<'a>(
        &self,
        ctx: &RequestContext,
        view: &View,
        ids: impl IntoIterator<Item = &'a ConfigId>,
    ) -> Result<(), Error> {
        let require =
            |id| ctx.require(view, Permission::SecretRead, Resource::Config(id), self.env.clock.now());
        ids.into_iter().try_for_each(require)
    }

    /// The document with the plaintext of all its secrets, if the caller may read them. Audits the read.
    pub(crate) async fn revealed(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
        content: &Content,
    ) -> Result<Content, Error> {
        if !content.has_secrets() {
            return Ok(content.clone());
        }
        self.require_secrets(ctx, view, [id])?;
        let opened = self.wholly_opened(ctx, view, id, content).await?;
        self.secrets.revealed.fetch_add(1, Ordering::Relaxed);
        self.secrets.reveals.note(ctx, id, self.env.clock.now());
        Ok(opened)
    }

    async fn wholly_opened(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
        content: &Content,
    ) -> Result<Content, Error> {
        let withholder = content.secrets().iter().find_map(|place| match &place.form {
            SecretForm::Sealed(owner) => view.state.withholder(&id.environment_id(), owner),
            SecretForm::Open | SecretForm::Unsealing => None,
        });
        let opened = match withholder {
            Some(environment) => Err(SecretError::NotInherited { config: id.clone(), environment }.into()),
            None => self.opened(ctx, view, id, content).await,
        };
        if opened.is_err() {
            self.secrets.failed.fetch_add(1, Ordering::Relaxed);
        }
        opened
    }

    /// Gives a config the form that the request asks for. Fails if it has secrets, and the request asks for none.
    pub(crate) async fn serve(
        &self,
        ctx: &RequestContext,
        view: &View,
        config: &mut ConfigRevision,
    ) -> Result<(), Error> {
        match (config.content.as_mut().filter(|content| content.has_secrets()), ctx.reveal) {
            (None, _) | (_, Some(false)) => {}
            (Some(_), None) => return Err(SecretError::RevealRequired(config.id.clone()).into()),
            (Some(content), Some(true)) => {
                *content = self.revealed(ctx, view, &config.id, content).await?;
                yield_now().await;
            }
        }
        Ok(())
    }

    /// Fails as [`Self::serve`] would for any selected config. A stream asks first, because it cannot name a cause later.
    pub(crate) async fn require_servable(
        &self,
        ctx: &RequestContext,
        view: &View,
        environment: &EnvironmentId,
        filter: &KeyFilter,
        staged: &StagedConfigs,
    ) -> Result<(), Error> {
        if ctx.reveal == Some(false) || view.state.seed(&environment.project).is_none() {
            return Ok(());
        }
        let candidates: Vec<_> = staged.all().iter().map(|one| (one.view(view), Some(one))).collect();
        for (seen, candidate) in [(view.clone(), None)].into_iter().chain(candidates) {
            let mut keys = BTreeSet::new();
            for below in seen.state.chain(environment) {
                keys.extend(
                    seen.state.marked_in(&below).map(|layer| &layer.key).filter(|key| filter.covers(key)),
                );
            }
            if let Some(candidate) = candidate {
                keys.retain(|key| {
                    candidate.keys.get(&environment.name).is_some_and(|own| own.contains(*key))
                });
            }
            for key in keys {
                let id = environment.config(key);
                let found = match candidate {
                    Some(candidate) => candidate.config(ctx, view, &id).await?,
                    None => present(view, &id, self.merger(ctx)).await?,
                };
                if let Some(content) =
                    found.and_then(|found| found.config.content).filter(Content::has_secrets)
                {
                    ctx.reveal.ok_or_else(|| SecretError::RevealRequired(id.clone()))?;
                    self.wholly_opened(ctx, view, &id, &content).await?;
                }
                yield_now().await;
            }
        }
        Ok(())
    }
}
