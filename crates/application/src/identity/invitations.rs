//! Use cases for administering invitations.

use super::audit_trail::{AuditTrail, AuditedAction};
use super::callers::{AuthorizedCaller, refuse_dry_run};
use super::durations::later;
use super::issuer_rights::has_ended_with_secret;
use super::projector::Projector;
use super::role_checks::{RoleChecks, project_of, scope_text};
use super::{AuditAction, INVITATIONS_MAX, IdentityRules, RegistrationMode};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{AdmissionStore, Invitation, OpaqueTokens, RoleScope, TokenKind, UniqueField};
use crate::request::RequestContext;
use domain::access::Scope;
use domain::{Digest, Email, Permission, ProjectName, Resource, ResourceKind, RoleName};
use secrecy::SecretString;
use std::sync::Arc;

/// An invitation to create.
#[derive(Clone, Debug)]
pub struct CreateInvitation {
    /// The address of the invited user.
    pub email: Email,
    /// The role that the user gets, and where.
    pub role: Option<(RoleName, RoleScope)>,
}

#[derive(Clone, Debug)]
pub struct CreatedInvitation {
    pub invitation: Invitation,
    /// Its token; returned only once.
    pub token: SecretString,
}

/// Use cases for administering invitations.
#[derive(Clone)]
pub struct Invitations {
    pub(super) checks: RoleChecks,
    pub(super) admissions: Arc<dyn AdmissionStore>,
    pub(super) opaque: Arc<dyn OpaqueTokens>,
    pub(super) projector: Projector,
    pub(super) audit: AuditTrail,
    pub(super) rules: Arc<IdentityRules>,
}

debug_by_name!(Invitations);

impl Invitations {
    /// Invites a user, optionally with a role.
    pub async fn create(
        &self,
        ctx: &RequestContext,
        request: CreateInvitation,
    ) -> Result<CreatedInvitation, Error> {
        let caller = if let Some((role, scope)) = &request.role {
            let caller = self.checks.require_grant_rights(ctx, scope).await?;
            self.checks.check_may_grant(&caller, role, scope, None, None).await?;
            if let RoleScope::Project(project) = scope {
                self.projector.wait_for_projection(&caller, project, None).await?;
            }
            caller
        } else {
            let callers = &self.checks.callers;
            callers.require_for_change(ctx, Permission::UserWrite, Resource::Platform).await?
        };

        if self.rules.registration == RegistrationMode::Closed {
            return Err(Error::InvitationsOff);
        }
        let replaces = self.check_may_replace(&caller, &request).await?;
        if self.checks.callers.users.by_email(&request.email).await?.is_some() {
            return Err(Error::Taken(UniqueField::Email));
        }

        let token = self.opaque.mint(TokenKind::Invitation);
        let created_at = self.checks.callers.now();
        let invitation = Invitation {
            token: token.digest,
            email: request.email,
            role: request.role,
            invited_by: ctx.actor.clone(),
            created_at,
            expires_at: later(created_at, self.rules.invitation),
        };
        self.admissions.invite(&invitation).await?;
        if replaces {
            self.projector.epochs.record_revoked_invitation().await;
        }

        let role = invitation.role.as_ref();
        let act = AuditedAction::done(AuditAction::UserInvite, &invitation.email)
            .within(role.and_then(|(_, scope)| project_of(scope)))
            .with(
                "role",
                role.map_or_else(String::new, |(role, scope)| format!("{role} {}", scope_text(scope))),
            );
        self.audit.audit_action(ctx, act).await;
        Ok(CreatedInvitation { invitation, token: token.secret })
    }

    /// The open invitations, the newest first. Without the permission to read users, only those to the projects in which the
    /// caller may grant roles.
    pub async fn list(&self, ctx: &RequestContext) -> Result<Vec<Invitation>, Error> {
        let (caller, refusal) = self.administrator(ctx, Permission::UserRead).await?;
        let limit = u32::try_from(INVITATIONS_MAX).unwrap_or(u32::MAX);
        let mut open = self.admissions.invitations(self.checks.callers.now(), limit).await?;
        open.retain(|invitation| {
            !has_ended_with_secret(invitation, &invitation.invited_by, &caller.view.state)
                && (refusal.is_none() || self.is_to_own_project(&caller, invitation))
        });
        Ok(open)
    }

    /// Revokes an invitation. The caller must have all rights that the invitation grants.
    pub async fn revoke(&self, ctx: &RequestContext, invitation: &Digest) -> Result<(), Error> {
        refuse_dry_run(ctx)?;
        let (caller, refusal) = self.administrator(ctx, Permission::UserWrite).await?;
        let found = self.admissions.invitation(invitation).await?;
        if let Some(refusal) = refusal
            && !found.as_ref().is_some_and(|found| self.is_to_own_project(&caller, found))
        {
            return Err(refusal);
        }
        let found = found.ok_or_else(|| Error::not_found(ResourceKind::Invitation, invitation))?;
        self.check_holds_invitation(&caller, &found).await?;
        if !self.admissions.revoke(invitation).await? {
            return Err(Error::not_found(ResourceKind::Invitation, invitation));
        }
        self.projector.epochs.record_revoked_invitation().await;
        self.audit.audit_action(ctx, AuditedAction::done(AuditAction::UserUninvite, invitation)).await;
        Ok(())
    }

    /// A caller who has this permission on the platform, or may grant roles in a project. The second comes with the refusal
    /// that applies outside those projects.
    async fn administrator(
        &self,
        ctx: &RequestContext,
        permission: Permission,
    ) -> Result<(AuthorizedCaller, Option<Error>), Error> {
        let callers = &self.checks.callers;
        let caller = callers.authenticate(ctx).await?;
        let Err(refusal) = caller.ctx.require(&caller.view, permission, Resource::Platform, callers.now())
        else {
            return Ok((caller, None));
        };
        let has_project =
            caller.view.state.projects_after(None).any(|project| self.may_grant_in(&caller, &project.name));
        if has_project { Ok((caller, Some(refusal))) } else { Err(refusal) }
    }

    fn may_grant_in(&self, caller: &AuthorizedCaller, project: &ProjectName) -> bool {
        let now = self.checks.callers.now();
        caller.ctx.require(&caller.view, Permission::MemberWrite, Resource::Project(project), now).is_ok()
    }

    fn is_to_own_project(&self, caller: &AuthorizedCaller, invitation: &Invitation) -> bool {
        matches!(&invitation.role, Some((_, RoleScope::Project(project))) if self.may_grant_in(caller, project))
    }

    /// Checks that the caller may replace an earlier invitation for the same address and scope. The caller must have
    /// all rights that the earlier invitation grants. Returns whether there is one.
    async fn check_may_replace(
        &self,
        caller: &AuthorizedCaller,
        request: &CreateInvitation,
    ) -> Result<bool, Error> {
        let limit = u32::try_from(INVITATIONS_MAX).unwrap_or(u32::MAX);
        let open = self.admissions.invitations(self.checks.callers.now(), limit).await?;
        let scope = |role: &Option<(RoleName, RoleScope)>| role.as_ref().map(|(_, scope)| scope.clone());
        let same =
            |open: &&Invitation| open.email == request.email && scope(&open.role) == scope(&request.role);
        let Some(present) = open.iter().find(same) else { return Ok(false) };
        self.check_holds_invitation(caller, present).await.map(|()| true)
    }

    async fn check_holds_invitation(
        &self,
        caller: &AuthorizedCaller,
        invitation: &Invitation,
    ) -> Result<(), Error> {
        let Some((role, scope)) = &invitation.role else { return Ok(()) };
        let permissions = match self.checks.permissions(role).await {
            // The role was deleted, so the invitation gives nothing.
            Err(Error::NotFound { .. }) => return Ok(()),
            permissions => permissions?,
        };
        let scope = Scope { project: project_of(scope), environments: None, key_prefixes: None };
        self.checks.callers.check_holds(caller, &permissions, scope)
    }
}
