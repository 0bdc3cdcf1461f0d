//! Use cases for environments and their bases.

use super::Projects;
use crate::checks::CheckedChange;
use crate::error::Error;
use crate::ports::{Freshness, View};
use crate::request::{AtRevision, Page, PageRequest, RequestContext};
use crate::write::{Attempts, WriteOutcome};
use domain::{
    Command, ConfigId, Description, Environment, EnvironmentDefinition, EnvironmentId, EnvironmentName,
    Permission, PolicyRules, ProjectName, Receipt, Rejection, Resource, ResourceKind, Revision, Version,
};
use std::ops::Bound;

/// An environment to create.
#[derive(Clone, Debug)]
pub struct CreateEnvironment {
    pub id: EnvironmentId,
    /// The base environment, if any.
    pub base: Option<EnvironmentName>,
    /// Whether the environment is abstract: it serves only as a base, and its documents may be incomplete.
    pub is_abstract: bool,
    pub description: Description,
    /// Declines the protection that the name of a production environment would give it.
    pub is_unprotected: bool,
}

impl From<EnvironmentId> for CreateEnvironment {
    /// An environment without a base.
    fn from(id: EnvironmentId) -> Self {
        Self {
            id,
            base: None,
            is_abstract: false,
            description: Description::default(),
            is_unprotected: false,
        }
    }
}

/// A change to the base of an environment.
#[derive(Clone, Debug, Default)]
pub enum BaseChange {
    /// Keep the base.
    #[default]
    Keep,
    /// Replace the base; `None` removes it.
    Set(Option<EnvironmentName>),
}

/// A change to an environment; `None` leaves a value unchanged.
#[derive(Clone, Debug)]
pub struct UpdateEnvironment {
    pub id: EnvironmentId,
    /// The version that the environment must have; `None` for any.
    pub expected: Option<Version>,
    pub base: BaseChange,
    pub is_abstract: Option<bool>,
    pub description: Option<Description>,
}

impl UpdateEnvironment {
    /// The base and description of the environment after the change.
    fn of(&self, current: &Environment) -> EnvironmentDefinition {
        let Self { id, expected, base, is_abstract, description } = self;
        EnvironmentDefinition {
            id: id.clone(),
            expected: expected.unwrap_or(current.version),
            base: match base {
                BaseChange::Keep => current.base().cloned(),
                BaseChange::Set(base) => base.clone(),
            },
            is_abstract: is_abstract.unwrap_or(current.is_abstract()),
            inherits_secrets: current.inherits_secrets()
                && !matches!(base, BaseChange::Set(base) if base.as_ref() != current.base()),
            description: description.as_ref().unwrap_or(&current.description).clone(),
            policy: None,
        }
    }
}

impl Projects {
    /// Creates an environment. If it has a base, every inherited document is checked. If its name says that it is
    /// production, the same command gives it a policy.
    pub async fn create_environment(
        &self,
        ctx: &RequestContext,
        new: impl Into<CreateEnvironment>,
    ) -> Result<WriteOutcome<Environment>, Error> {
        let CreateEnvironment { id, base, is_abstract, description, is_unprotected } = new.into();
        let policy =
            (id.name.is_production() && !is_unprotected).then(|| Box::new(PolicyRules::for_production()));
        if base.is_none() && !is_abstract && description.is_empty() && policy.is_none() {
            return self.writer.commit(ctx, Command::CreateEnvironment { id }).await?.map(environment);
        }

        let expected = Version(0);
        let new = EnvironmentDefinition {
            id: id.clone(),
            expected,
            base,
            is_abstract,
            inherits_secrets: false,
            description,
            policy,
        };
        self.define(ctx, &id, |_| false, |view| Ok(self.with_secrets(ctx, view, new.clone()))).await
    }

    /// Changes the base or the description of an environment. Checks every effective document of this environment and
    /// of the environments that inherit from it.
    pub async fn update_environment(
        &self,
        ctx: &RequestContext,
        request: UpdateEnvironment,
    ) -> Result<WriteOutcome<Environment>, Error> {
        let id = &request.id;
        // The response contains the whole environment, so read permission is needed.
        let permission = Permission::EnvironmentRead;
        let resource = Resource::Environment(id);
        self.replica.authorized_view(ctx, Freshness::LINEARIZABLE, permission, resource).await?;

        let current = |view: &View| {
            let stored = view.state.environment(id).ok_or_else(|| Error::no_environment(id))?;
            // Compare the versions here, because the command would treat an expected version of 0 as a creation.
            match request.expected.filter(|expected| *expected != stored.version) {
                Some(expected) => {
                    let id = id.clone();
                    let current = stored.version;
                    Err(Error::Rejected(Rejection::EnvironmentVersionConflict { id, expected, current }))
                }
                None if matches!(request.base, BaseChange::Keep) => Ok(request.of(stored)),
                None => Ok(self.with_secrets(ctx, view, request.of(stored))),
            }
        };

        // Without a precondition, a concurrent change causes a retry instead of a conflict error.
        let is_outdated: fn(&Rejection) -> bool = match request.expected {
            None => |rejection| matches!(rejection, Rejection::EnvironmentVersionConflict { .. }),
            Some(_) => |_| false,
        };
        self.define(ctx, id, is_outdated, current).await
    }

    /// A base passes on its secrets if the caller who names it may read them.
    fn with_secrets(
        &self,
        ctx: &RequestContext,
        view: &View,
        mut new: EnvironmentDefinition,
    ) -> EnvironmentDefinition {
        if let Some(base) = new.base.as_ref().map(|base| new.id.sibling(base)) {
            let now = self.replica.now();
            new.inherits_secrets |=
                ctx.require(view, Permission::SecretRead, Resource::Configs(&base, ""), now).is_ok();
        }
        new
    }

    async fn define(
        &self,
        ctx: &RequestContext,
        id: &EnvironmentId,
        is_outdated: fn(&Rejection) -> bool,
        wanted: impl Fn(&View) -> Result<EnvironmentDefinition, Error>,
    ) -> Result<WriteOutcome<Environment>, Error> {
        let change = || self.commit_definition(ctx, id, is_outdated, wanted);
        self.writer.unless_replayed(ctx, change, async |earlier| Ok(earlier)).await?.map(environment)
    }

    async fn commit_definition(
        &self,
        ctx: &RequestContext,
        id: &EnvironmentId,
        is_outdated: fn(&Rejection) -> bool,
        wanted: impl Fn(&View) -> Result<EnvironmentDefinition, Error>,
    ) -> Result<WriteOutcome<Receipt>, Error> {
        let permission = Permission::EnvironmentWrite;
        let resource = Resource::Environment(id);
        let mut attempts = Attempts::linearizable(&self.writer, ctx);
        let mut checked: Option<Revision> = None;
        let mut unbound: Vec<ConfigId> = Vec::new();
        loop {
            let view = self.replica.authorized_view(ctx, attempts.start()?, permission, resource).await?;
            let since = checked.filter(|since| !is_reshaped(&view, &id.project, *since));
            let command = Command::DefineEnvironment(wanted(&view)?);
            let prepared = self.writer.checks.check_layers(ctx, &view, command, since).await;
            let Some(CheckedChange { command, mut effects, .. }) = attempts.prepared(prepared).await? else {
                continue;
            };
            if since.is_some() {
                // This attempt checked only the changes since the previous attempt, so keep the earlier results.
                effects.unbound.append(&mut unbound);
            }

            checked = Some(view.state.revision());
            let changed = self.writer.commit(ctx, command).await;
            if let Some(changed) = attempts.committed(changed, is_outdated).await? {
                return Ok(changed.with_layers(effects));
            }
            unbound = effects.unbound;
        }
    }

    /// Deletes an environment that has no configs of its own. An environment that inherits configs is deleted only if
    /// `inherited` is set.
    pub async fn delete_environment(
        &self,
        ctx: &RequestContext,
        id: EnvironmentId,
        inherited: bool,
    ) -> Result<WriteOutcome<()>, Error> {
        // Use a linearizable view: a stale view may not show the environment's base yet.
        let view = self.replica.view(Freshness::LINEARIZABLE).await?;
        if view.state.has_bases(&id.project) && !inherited {
            let resource = Resource::Environment(&id);
            let now = self.replica.now();
            ctx.require(&view, Permission::EnvironmentDelete, resource, now)?;
            let chain = view.state.chain(&id);
            if view.state.layer_keys(&chain[1..], Bound::Unbounded).next().is_some() {
                return Err(Error::EnvironmentInherits(id));
            }
        }

        self.writer.commit(ctx, Command::DeleteEnvironment { id }).await?.map(|_| Ok(()))
    }

    pub async fn environment(
        &self,
        ctx: &RequestContext,
        id: &EnvironmentId,
        freshness: Freshness,
    ) -> Result<AtRevision<Environment>, Error> {
        let resource = Resource::Environment(id);
        let view =
            self.replica.authorized_view(ctx, freshness, Permission::EnvironmentRead, resource).await?;
        view.state
            .project(&id.project)
            .ok_or_else(|| Error::not_found(ResourceKind::Project, &id.project))?;
        let environment = view.state.environment(id).ok_or_else(|| Error::no_environment(id))?;
        Ok(AtRevision::new(environment.clone(), &view))
    }

    /// The environments of a project that the caller may read, sorted by name.
    pub async fn environments(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        page: PageRequest<EnvironmentName>,
        freshness: Freshness,
    ) -> Result<Page<Environment, EnvironmentName>, Error> {
        let resource = Resource::Project(project);
        let view =
            self.replica.authorized_view(ctx, freshness, Permission::EnvironmentRead, resource).await?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;

        let now = self.replica.now();
        let visible = view
            .state
            .environments(project)
            .filter(|environment| page.after.as_ref().is_none_or(|after| environment.id.name > *after))
            .filter(|environment| {
                ctx.require(&view, Permission::EnvironmentRead, Resource::Environment(&environment.id), now)
                    .is_ok()
            })
            .cloned();
        Ok(Page::take(visible, page.size, &view, |environment| environment.id.name.clone()))
    }
}

/// Whether a base or a schema of the project changed after the revision `since`. If so, all documents must be checked
/// again.
fn is_reshaped(view: &View, project: &ProjectName, since: Revision) -> bool {
    view.state.environments(project).any(|environment| environment.linked() > since)
        || view.state.schemas(project).any(|schema| schema.revision > since)
}

fn environment(receipt: Receipt) -> Result<Environment, Error> {
    match receipt {
        Receipt::Environment(environment) => Ok(environment),
        _ => Err(Error::unexpected_receipt()),
    }
}
