//! The configs of an environment that differ from their state at an earlier revision.

use super::Configs;
use super::rollback::restored_binding;
use crate::core::require_environment;
use crate::document::DocumentFault;
use crate::history::{self, as_of};
use crate::ports::{Freshness, View};
use crate::{AtRevision, Error, Moment, RequestContext, yield_now};
use domain::limits::COMMAND_CONTENT_BYTES_MAX;
use domain::{
    BindingChange, Config, ConfigId, ConfigRevision, EnvironmentId, Permission, Precondition, Resource,
    Revision,
};

/// A config that differs from the earlier revision.
#[derive(Clone, Debug)]
pub struct DivergedConfig {
    pub id: ConfigId,
    /// Its current state; `None` if it does not exist.
    pub current: Option<Config>,
    /// Its version at the earlier revision, with its document; `None` if it did not exist. `current` and
    /// `wanted` are never both `None`.
    pub wanted: Option<ConfigRevision>,
}

impl DivergedConfig {
    /// The precondition of the rollback: the config has not changed since it was read.
    pub fn expected(&self) -> Precondition {
        self.current.as_ref().map_or(Precondition::Absent, |config| Precondition::Version(config.version))
    }

    /// The change to the binding, as in the rollback of one config.
    pub fn binding(&self) -> BindingChange {
        restored_binding(self.current.as_ref(), self.wanted.as_ref())
    }
}

impl Configs {
    /// The configs of an environment whose existence or document differs from `revision`, sorted by key.
    ///
    /// - Fails if there are more than `max`, or if the revision does not exist yet.
    /// - Does not compare bindings: a rollback uses the current schemas.
    pub async fn diverged(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        revision: Revision,
        max: usize,
    ) -> Result<AtRevision<Vec<DivergedConfig>>, Error> {
        let resource = Resource::Configs(environment, "");
        let freshness = Freshness::LINEARIZABLE;
        let view = self.core.authorized_view(ctx, freshness, Permission::DocumentRead, resource).await?;
        require_environment(&view, environment)?;
        let instant = Moment::Revision(revision).seen(&view, self.core.env.clock.now())?;
        let (mut diverged, mut bytes) = (Vec::new(), 0);
        for id in changed_after(&view, environment, revision) {
            yield_now().await;
            let current = view.state.config(&id).cloned();
            let wanted = as_of(&view, &id, instant).await?;
            let same = match (&current, &wanted) {
                (None, None) => true,
                (Some(current), Some(wanted)) => {
                    (current.digest, current.mode) == (wanted.digest, wanted.mode)
                }
                _ => false,
            };
            if same {
                continue;
            }
            let content = wanted.as_ref().and_then(|wanted| wanted.content.as_ref());
            bytes += content.map_or(0, |content| content.as_str().len());
            diverged.push(DivergedConfig { id, current, wanted });
            if diverged.len() > max {
                return Err(Error::TooManyChanges { at_least: diverged.len(), max });
            }
            if bytes > COMMAND_CONTENT_BYTES_MAX {
                let (field, bytes_max) = ("rollback", COMMAND_CONTENT_BYTES_MAX);
                return Err(DocumentFault::TooLarge { field, bytes, bytes_max }.into());
            }
        }
        Ok(AtRevision::new(diverged, &view))
    }
}

/// The configs of an environment that changed after `revision`, including deleted ones, sorted by key.
fn changed_after(view: &View, environment: &EnvironmentId, revision: Revision) -> Vec<ConfigId> {
    history::all(view, environment)
        .filter(|(_, _, changed)| *changed > revision)
        .map(|(id, ..)| id.clone())
        .collect()
}
