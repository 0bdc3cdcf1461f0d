//! The configs of an environment that differ from their state at an earlier revision.

use super::Transactions;
use super::rollback::RestoreEnvironment;
use crate::commit::ChangeWarning;
use crate::configs::restored_binding;
use crate::documents::Moment;
use crate::documents::history::{self, as_of};
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::replica::require_environment;
use crate::request::{AtRevision, RequestContext, yield_now};
use crate::transactions::{Capacity, unchanged_since};
use domain::limits::TRANSACTION_OPERATIONS_MAX;
use domain::{BindingChange, Config, ConfigId, ConfigRevision, Permission, Precondition, Resource, Revision};

/// A config that differs from the earlier revision.
#[derive(Clone, Debug)]
pub struct DivergedConfig {
    pub id: ConfigId,
    /// Its current state; `None` if it does not exist.
    pub current: Option<Config>,
    /// Its version at the earlier revision, with the document to write; `None` if it did not exist. `current` and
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

impl Transactions {
    /// The configs that the rollback changes, sorted by key: their existence or document differs from its revision.
    ///
    /// - Fails if the revision does not exist yet, or if a selected config changed after the expected revision.
    /// - Fails if there are any, and the environment is younger than the revision.
    /// - At most `max` configs, and no more than fit into a transaction; see [`Portion`](crate::Portion).
    /// - Does not compare bindings: a rollback uses the current schemas.
    pub async fn diverged(
        &self,
        ctx: &RequestContext,
        request: &RestoreEnvironment,
        max: usize,
    ) -> Result<AtRevision<Vec<DivergedConfig>>, Error> {
        self.diverged_keeping(ctx, request, max, &mut Vec::new()).await
    }

    /// As [`Self::diverged`]. Adds the kills and the secrets that stay to `kept`.
    pub(super) async fn diverged_keeping(
        &self,
        ctx: &RequestContext,
        request: &RestoreEnvironment,
        max: usize,
        kept: &mut Vec<ChangeWarning>,
    ) -> Result<AtRevision<Vec<DivergedConfig>>, Error> {
        let resource = Resource::Configs(&request.id, &request.prefix);
        let freshness = Freshness::LINEARIZABLE;
        let view = self.replica.authorized_view(ctx, freshness, Permission::DocumentRead, resource).await?;
        require_environment(&view, &request.id)?;

        let instant = Moment::Revision(request.to_revision).seen(&view, self.replica.now())?;
        history::require_unpurged(&view, &request.id, instant)?;
        if let Some(expected) = request.expected {
            require_unchanged(&view, request, expected)?;
        }

        let max = max.min(TRANSACTION_OPERATIONS_MAX);
        let mut diverged = Vec::new();
        let mut capacity = Capacity::new("rollback", &request.portion, max);
        let changed: Vec<ConfigId> =
            changed_after(&view, request, request.to_revision).map(|(id, _)| id.clone()).collect();
        for id in changed {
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

            let restored = self.writer.restored_layer(ctx, &view, &id, wanted.as_ref(), request.secrets);
            let restored = Box::pin(restored).await?;
            if restored.is_idle {
                kept.extend(restored.kept);
                continue;
            }
            let wanted = wanted.map(|wanted| ConfigRevision { content: restored.content, ..wanted });

            if let Some(expected) = request.expected {
                unchanged_since(&view, &id, Some(&id), expected)?;
            }
            if !capacity.admits(wanted.as_ref().and_then(|wanted| wanted.content.as_ref()))? {
                break;
            }
            kept.extend(restored.kept);
            diverged.push(DivergedConfig { id, current, wanted });
        }

        if !diverged.is_empty() {
            require_created(&view, request)?;
        }
        Ok(AtRevision::new(diverged, &view))
    }
}

/// Fails if the environment did not exist at the revision. The rollback would take that for an empty environment.
fn require_created(view: &View, request: &RestoreEnvironment) -> Result<(), Error> {
    let created = view.state.environment(&request.id).map_or_default(|environment| environment.revision);
    if created <= request.to_revision {
        return Ok(());
    }
    let message = format!(
        "is before revision {created}, which created the environment {}; the rollback would only delete its configs",
        request.id.name
    );
    Err(Error::Invalid { field: "to_revision", message })
}

/// Fails if a selected config changed after the revision, even one that the rollback would leave as it is.
fn require_unchanged(view: &View, request: &RestoreEnvironment, expected: Revision) -> Result<(), Error> {
    let newest = view.state.revision();
    if expected > newest {
        return Err(Error::FutureRevision { wanted: expected, newest });
    }
    match changed_after(view, request, expected).next() {
        Some((id, newest)) => Err(Error::PlanOutdated { config: id.clone(), newest, expected }),
        None => Ok(()),
    }
}

/// The selected configs that changed after `revision`, including deleted ones, sorted by key. Each has the revision of
/// its last change.
fn changed_after<'a>(
    view: &'a View,
    request: &'a RestoreEnvironment,
    revision: Revision,
) -> impl Iterator<Item = (&'a ConfigId, Revision)> {
    history::all(view, &request.id)
        .map(|(id, _, changed)| (id, changed))
        .filter(move |(_, changed)| *changed > revision)
        .filter(|(id, _)| id.key.as_str().starts_with(&request.prefix) && request.portion.covers(&id.key))
}
