//! Use cases for organisations and the projects that they own.

use super::audit_trail::AuditedAction;
use super::callers::{AuthorizedCaller, newest_view};
use super::changes::Changes;
use super::projector::Projector;
use super::role_checks::RoleChecks;
use super::{AuditAction, UnversionedPage};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    DeletedResource, IdentityError, Organisation, OrganisationStore, OwnerChange, RoleScope,
};
use crate::request::RequestContext;
use domain::{KeyLabel, OrganisationName, Permission, ProjectName, Resource, ResourceKind};
use std::sync::Arc;

/// Maximum number of attempts to change the owner of a project when there are concurrent changes.
const OWNER_ATTEMPTS_MAX: usize = 3;

/// Use cases for organisations.
#[derive(Clone)]
pub struct Organisations {
    pub(super) checks: RoleChecks,
    pub(super) store: Arc<dyn OrganisationStore>,
    pub(super) projector: Projector,
    pub(super) changes: Changes,
}

debug_by_name!(Organisations);

/// An organisation to create or change.
#[derive(Clone, Debug)]
pub struct PutOrganisation {
    pub name: OrganisationName,
    /// The display name.
    pub label: KeyLabel,
    /// Whether every user with a role in the organisation must use a second factor.
    pub second_factor_required: bool,
}

impl Organisations {
    /// Lists the organisations, sorted by name.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        after: Option<&OrganisationName>,
        size: u32,
    ) -> Result<UnversionedPage<Organisation, OrganisationName>, Error> {
        self.checks.callers.require(ctx, Permission::OrganisationRead, Resource::Platform).await?;
        let found = self.store.list(after, size.saturating_add(1)).await?;
        Ok(UnversionedPage::take(found, size, |organisation| organisation.name.clone()))
    }

    /// Creates or changes an organisation. To change an organisation, the caller must have all permissions of the roles
    /// granted in it. The reason is that the change can turn the second-factor requirement on or off for the holders of
    /// these roles.
    pub async fn put(&self, ctx: &RequestContext, request: PutOrganisation) -> Result<Organisation, Error> {
        let caller = self
            .checks
            .callers
            .require_for_change(ctx, Permission::OrganisationWrite, Resource::Platform)
            .await?;
        self.check_holds_roles_in(&caller, &request.name).await?;
        let PutOrganisation { name, label, second_factor_required } = request;
        let organisation =
            Organisation { name, label, second_factor_required, created_at: self.checks.callers.now() };
        let organisation = self.store.put(&organisation, &ctx.put_mode()).await?;
        let act = AuditedAction::done(AuditAction::OrganisationPut, &organisation.name)
            .with("second_factor_required", organisation.second_factor_required);
        self.changes.record(ctx, act).await;
        Ok(organisation)
    }

    /// Deletes an organisation and the roles in it.
    pub async fn delete(&self, ctx: &RequestContext, name: &OrganisationName) -> Result<(), Error> {
        let caller = self
            .checks
            .callers
            .require_for_change(ctx, Permission::OrganisationWrite, Resource::Platform)
            .await?;
        self.check_holds_roles_in(&caller, name).await?;
        if !self.store.delete(name).await? {
            return Err(Error::not_found(ResourceKind::Organisation, name));
        }
        self.changes.record(ctx, AuditedAction::done(AuditAction::OrganisationDelete, name)).await;
        Ok(())
    }

    /// The projects of an organisation, sorted by name.
    pub async fn projects(
        &self,
        ctx: &RequestContext,
        name: &OrganisationName,
    ) -> Result<Vec<ProjectName>, Error> {
        self.checks.callers.require(ctx, Permission::OrganisationRead, Resource::Platform).await?;
        Ok(self.store.projects(name).await?)
    }

    /// Makes an organisation the owner of a project. If another organisation owns the project, the caller must have all
    /// permissions of the roles in that organisation.
    pub async fn own(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        organisation: &OrganisationName,
    ) -> Result<(), Error> {
        let caller = self.require_move_rights(ctx, project, organisation).await?;

        // The move succeeds only from the expected owner, so the roles of a concurrent new owner are checked too.
        let mut owner = None;
        for _ in 0..OWNER_ATTEMPTS_MAX {
            let tried = self.store.own(project, owner.as_ref(), Some(organisation)).await;
            match tried {
                Err(IdentityError::Missing(ResourceKind::Organisation)) => {
                    return Err(Error::not_found(ResourceKind::Organisation, organisation));
                }
                Err(error) => return Err(error.into()),
                Ok(OwnerChange::By(present)) if present.as_ref() == Some(organisation) => return Ok(()),
                Ok(OwnerChange::By(present)) => {
                    // After the move, the roles in the previous organisation no longer apply to this project. The
                    // caller must therefore have all permissions of those roles.
                    if let Some(present) = &present {
                        self.check_holds_roles_in(&caller, present).await?;
                    }
                    owner = present;
                }
                Ok(OwnerChange::Moved) => {
                    self.moved(ctx, project, Some(organisation)).await;
                    return Ok(());
                }
            }
        }
        Err(Error::Contended)
    }

    /// Checks that the caller may move the project into or out of this organisation. Such a move changes the roles that
    /// apply to the project.
    async fn require_move_rights(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        organisation: &OrganisationName,
    ) -> Result<AuthorizedCaller, Error> {
        let caller = self
            .checks
            .callers
            .require_for_change(ctx, Permission::OrganisationWrite, Resource::Platform)
            .await?;
        caller.view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        self.check_holds_roles_in(&caller, organisation).await?;
        self.projector.wait_for_projection(&caller, project, None).await?;
        Ok(caller)
    }

    /// Removes a project from the organisation that owns it.
    pub async fn remove_project(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        organisation: &OrganisationName,
    ) -> Result<(), Error> {
        self.require_move_rights(ctx, project, organisation).await?;
        if self.store.own(project, Some(organisation), None).await? != OwnerChange::Moved {
            return Err(Error::not_found(
                ResourceKind::Project,
                format!("{project} of organisation {organisation}"),
            ));
        }
        self.moved(ctx, project, None).await;
        Ok(())
    }

    async fn moved(&self, ctx: &RequestContext, project: &ProjectName, to: Option<&OrganisationName>) {
        let name = to.map_or("", OrganisationName::as_str);
        let act = AuditedAction::done(AuditAction::OrganisationOwn, project)
            .within(Some(project))
            .with("organisation", name);
        self.changes.record(ctx, act).await;
    }

    /// Removes the owner and all roles of a deleted project. Does nothing if the project still exists. Checks
    /// no permission: the caller of this method has checked the right to delete the project.
    pub async fn forget_project(&self, project: &ProjectName) -> Result<(), Error> {
        let (view, _) = newest_view(&self.checks.callers.replica).await?;
        if view.state.project(project).is_some() {
            return Ok(());
        }
        self.store.forget(&DeletedResource::Project(project.clone())).await?;
        Ok(())
    }

    /// Checks that the caller has all permissions of the roles in the organisation, in all projects.
    async fn check_holds_roles_in(
        &self,
        caller: &AuthorizedCaller,
        name: &OrganisationName,
    ) -> Result<(), Error> {
        for binding in self.checks.bindings(&RoleScope::Organisation(name.clone())).await? {
            self.checks.check_holds_binding(caller, &binding).await?;
        }
        Ok(())
    }
}
