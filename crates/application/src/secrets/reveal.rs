//! The one way by which plaintext leaves a node.

use super::service::SecretValues;
use crate::candidates::StagedConfigs;
use crate::error::{Error, SecretError};
use crate::layers::present;
use crate::ports::View;
use crate::replica::LocalReplica;
use crate::request::{RequestContext, yield_now};
use domain::{ConfigId, ConfigRevision, Content, EnvironmentId, KeyFilter, Permission, Resource, SecretForm};
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

/// Fails if the config has secrets, and the request asks neither for their plaintext nor for their ciphertext. For a
/// response that cannot mark them, because an application would use the ciphertext as a value.
pub fn require_reveal_choice(ctx: &RequestContext, config: &ConfigRevision) -> Result<(), Error> {
    if ctx.reveal.is_none() && config.content.as_ref().is_some_and(Content::has_secrets) {
        return Err(SecretError::RevealRequired(config.id.clone()).into());
    }
    Ok(())
}

impl SecretValues {
    /// Puts the plaintext into a config if the request asks for it. That needs the permission even without a secret.
    pub(crate) async fn reveal_if_asked(
        &self,
        ctx: &RequestContext,
        view: &View,
        config: &mut ConfigRevision,
    ) -> Result<(), Error> {
        if ctx.reveal != Some(true) {
            return Ok(());
        }
        match config.content.as_mut().filter(|content| content.has_secrets()) {
            Some(content) => *content = Box::pin(self.revealed(ctx, view, &config.id, content)).await?,
            None => self.require_secrets(ctx, view, [&config.id])?,
        }
        Ok(())
    }

    pub(crate) fn require_secrets<'a>(
        &self,
        ctx: &RequestContext,
        view: &View,
        ids: impl IntoIterator<Item = &'a ConfigId>,
    ) -> Result<(), Error> {
        let require = |id| ctx.require(view, Permission::SecretRead, Resource::Config(id), self.clock.now());
        ids.into_iter().try_for_each(require)
    }

    /// Checks and audits a read of plaintext that a change request has stored.
    pub(crate) fn reveal_stored(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
    ) -> Result<(), Error> {
        self.require_secrets(ctx, view, [id])?;
        self.reveals.note(ctx, id, self.clock.now());
        Ok(())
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
        self.revealed.fetch_add(1, Ordering::Relaxed);
        self.reveals.note(ctx, id, self.clock.now());
        Ok(opened)
    }

    async fn wholly_opened(
        &self,
        ctx: &RequestContext,
        view: &View,
        id: &ConfigId,
        content: &Content,
    ) -> Result<Content, Error> {
        let withholding_environment = content.secrets().iter().find_map(|place| match &place.form {
            SecretForm::Sealed(owner) => view.state.withholding_environment(&id.environment_id(), owner),
            SecretForm::Open | SecretForm::Unsealing | SecretForm::Marked => None,
        });
        let opened = match withholding_environment {
            Some(environment) => Err(SecretError::NotInherited { config: id.clone(), environment }.into()),
            None => self.opened(ctx, view, id, content).await,
        };
        if opened.is_err() {
            self.failed.fetch_add(1, Ordering::Relaxed);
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
        require_reveal_choice(ctx, config)?;
        if ctx.reveal == Some(true)
            && let Some(content) = config.content.as_mut().filter(|content| content.has_secrets())
        {
            *content = self.revealed(ctx, view, &config.id, content).await?;
            yield_now().await;
        }
        Ok(())
    }

    /// Fails as [`Self::serve`] would for any selected config. A stream asks first, because it cannot name a cause later.
    pub(crate) async fn require_servable(
        &self,
        ctx: &RequestContext,
        replica: &LocalReplica,
        view: &View,
        environment: &EnvironmentId,
        filter: &KeyFilter,
        staged: &StagedConfigs,
    ) -> Result<(), Error> {
        if ctx.reveal == Some(false) || view.state.seed(&environment.project).is_none() {
            return Ok(());
        }

        let candidates: Vec<_> =
            staged.all().iter().map(|candidate| (candidate.view(view), Some(candidate))).collect();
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
                let resolved = match candidate {
                    Some(candidate) => candidate.config(ctx, view, &id).await?,
                    None => present(view, &id, replica.merger(ctx)).await?,
                };
                let content = resolved.and_then(|resolved| resolved.config.content);
                if let Some(content) = content.filter(Content::has_secrets) {
                    ctx.reveal.ok_or_else(|| SecretError::RevealRequired(id.clone()))?;
                    self.wholly_opened(ctx, view, &id, &content).await?;
                }
                yield_now().await;
            }
        }
        Ok(())
    }
}
