//! Use cases for role bindings.

use super::audit_trail::AuditedAction;
use super::changes::Changes;
use super::projector::Projector;
use super::role_checks::{RoleChecks, project_of, scope_text, subject_text};
use super::{AuditAction, UnversionedPage};
use crate::error::Error;
use crate::ports::identity::{RoleBinding, RoleMember, RoleScope, Subject};
use crate::request::RequestContext;
use domain::{EnvironmentName, ResourceKind, RoleName};
use std::collections::BTreeSet;

/// Use cases for role bindings.
#[derive(Clone, Debug)]
pub struct Members {
    pub(super) checks: RoleChecks,
    pub(super) projector: Projector,
    pub(super) changes: Changes,
}

/// A role to grant.
#[derive(Clone, Debug)]
pub struct PutMember {
    pub scope: RoleScope,
    pub subject: Subject,
    pub role: RoleName,
    /// The environments in its scope; `None` means all.
    pub environments: Option<BTreeSet<EnvironmentName>>,
    /// The prefixes of config keys in its scope; `None` means all keys.
    pub key_prefixes: Option<BTreeSet<String>>,
    pub kept: KeptLimits,
}

/// The limits that a grant takes over from the subject's present role, in place of its own.
#[derive(Clone, Copy, Debug, Default)]
pub struct KeptLimits {
    pub environments: bool,
    pub key_prefixes: bool,
}

impl Members {
    /// The subjects (users and groups) with a role in exactly this scope, in order.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        scope: &RoleScope,
        after: Option<&Subject>,
        size: u32,
    ) -> Result<UnversionedPage<RoleMember, Subject>, Error> {
        self.checks.require_read_rights(ctx, scope).await?;
        let found = self.checks.roles.members(scope, after, size.saturating_add(1)).await?;
        Ok(UnversionedPage::take(found, size, |member| member.binding.subject.clone()))
    }

    /// A subject with a role in exactly this scope.
    pub async fn get(
        &self,
        ctx: &RequestContext,
        scope: &RoleScope,
        subject: &Subject,
    ) -> Result<RoleMember, Error> {
        self.checks.require_read_rights(ctx, scope).await?;
        let found = self.checks.member(scope, subject).await?;
        found.ok_or_else(|| Error::not_found(ResourceKind::Member, subject_text(subject)))
    }

    /// Grants a role and replaces the subject's earlier role in the scope.
    pub async fn put(&self, ctx: &RequestContext, request: PutMember) -> Result<RoleBinding, Error> {
        let PutMember { scope, subject, role, mut environments, mut key_prefixes, kept } = request;
        let caller = self.checks.require_grant_rights(ctx, &scope).await?;
        let present = self.checks.member(&scope, &subject).await?;
        if let Some(RoleMember { binding, .. }) = &present {
            if kept.environments {
                environments.clone_from(&binding.environments);
            }
            if kept.key_prefixes {
                key_prefixes.clone_from(&binding.key_prefixes);
            }
        }

        let environments_limit = environments.as_ref();
        let prefixes_limit = key_prefixes.as_ref();
        self.checks.check_may_grant(&caller, &role, &scope, environments_limit, prefixes_limit).await?;
        if let Some(present) = present {
            self.checks.check_holds_binding(&caller, &present.binding).await?;
        }
        if let RoleScope::Project(project) = &scope {
            self.projector.wait_for_projection(&caller, project, environments.as_ref()).await?;
        }
        let granted_by = ctx.actor.clone();
        let granted_at = self.checks.callers.now();
        let binding =
            RoleBinding { subject, role, scope, environments, key_prefixes, granted_by, granted_at };
        self.checks.roles.bind(&binding).await?;
        let act = AuditedAction::done(AuditAction::RoleBind, scope_text(&binding.scope))
            .within(project_of(&binding.scope))
            .with("subject", subject_text(&binding.subject))
            .with("role", &binding.role);
        self.changes.record(ctx, act).await;
        Ok(binding)
    }

    /// Revokes the role of a subject in a scope.
    pub async fn delete(
        &self,
        ctx: &RequestContext,
        scope: &RoleScope,
        subject: &Subject,
    ) -> Result<(), Error> {
        let caller = self.checks.require_grant_rights(ctx, scope).await?;
        let missing = || Error::not_found(ResourceKind::Member, subject_text(subject));
        let present = self.checks.member(scope, subject).await?.ok_or_else(missing)?;
        self.checks.check_holds_binding(&caller, &present.binding).await?;
        if !self.checks.roles.unbind(subject, scope).await? {
            return Err(missing());
        }
        let act = AuditedAction::done(AuditAction::RoleUnbind, scope_text(scope))
            .within(project_of(scope))
            .with("subject", subject_text(subject))
            .with("role", &present.binding.role);
        self.changes.record(ctx, act).await;
        Ok(())
    }
}
