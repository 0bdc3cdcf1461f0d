//! Checks of the rights to grant and revoke roles.

use super::callers::{AuthorizedCaller, Callers};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{RoleBinding, RoleMember, RoleScope, RoleStore, Subject};
use crate::request::RequestContext;
use domain::access::Scope;
use domain::{BuiltInRole, EnvironmentName, Permission, ProjectName, Resource, ResourceKind, RoleName};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Members that are read at a time.
const PAGE: u32 = 1000;

/// Checks the rights to grant and revoke roles.
#[derive(Clone)]
pub(super) struct RoleChecks {
    pub(super) callers: Callers,
    pub(super) roles: Arc<dyn RoleStore>,
}

debug_by_name!(RoleChecks);

impl RoleChecks {
    /// Checks that the caller may read the role bindings in this scope.
    pub(super) async fn require_read_rights(
        &self,
        ctx: &RequestContext,
        scope: &RoleScope,
    ) -> Result<AuthorizedCaller, Error> {
        let (permission, resource) = match scope {
            RoleScope::Platform => (Permission::MemberRead, Resource::Platform),
            RoleScope::Organisation(_) => (Permission::OrganisationRead, Resource::Platform),
            RoleScope::Project(project) => (Permission::MemberRead, Resource::Project(project)),
        };
        let caller = self.callers.require(ctx, permission, resource).await?;
        check_scope_exists(&caller, scope)?;
        Ok(caller)
    }

    /// Checks that the caller may grant roles in this scope.
    pub(super) async fn require_grant_rights(
        &self,
        ctx: &RequestContext,
        scope: &RoleScope,
    ) -> Result<AuthorizedCaller, Error> {
        let (permission, resource) = grant_permission(scope);
        let caller = self.callers.require_for_change(ctx, permission, resource).await?;
        check_scope_exists(&caller, scope)?;
        Ok(caller)
    }

    /// Checks that the role may be granted in this scope, and that the caller has all its permissions there. A role in
    /// an organisation extends to projects that the organisation may own later, so the caller needs the permissions in
    /// all projects.
    pub(super) async fn check_may_grant(
        &self,
        caller: &AuthorizedCaller,
        role: &RoleName,
        scope: &RoleScope,
        environments: Option<&BTreeSet<EnvironmentName>>,
        key_prefixes: Option<&BTreeSet<String>>,
    ) -> Result<(), Error> {
        let built_in = BuiltInRole::parse(role.as_str());
        let on_platform = *scope == RoleScope::Platform;
        if built_in.is_some_and(|built_in| (built_in == BuiltInRole::PlatformAdmin) != on_platform) {
            let message = format!("the role {role} cannot be granted in this scope");
            return Err(Error::Invalid { field: "role", message });
        }

        // This role cannot be limited to environments or key prefixes. Otherwise a restricted administrator could count
        // as the last remaining administrator, and no user would have full rights.
        if built_in == Some(BuiltInRole::PlatformAdmin) {
            let parts = [("environments", environments.is_some()), ("key_prefixes", key_prefixes.is_some())];
            if let Some((field, _)) = parts.into_iter().find(|(_, narrow)| *narrow) {
                let message = format!("the role {role} always applies everywhere; omit this field");
                return Err(Error::Invalid { field, message });
            }
        }

        let permissions = self.permissions(role).await?;
        let project = project_of(scope);
        self.callers.check_holds(caller, &permissions, Scope { project, environments, key_prefixes })?;
        // Roles are not replicated, so `decide` cannot refuse them.
        let suspended = project.filter(|name| caller.view.state.is_suspended(name));
        suspended
            .map_or(Ok(()), |name| Err(Error::Rejected(domain::Rejection::ProjectSuspended(name.clone()))))
    }

    /// Checks that the caller has all permissions of an existing role binding.
    pub(super) async fn check_holds_binding(
        &self,
        caller: &AuthorizedCaller,
        binding: &RoleBinding,
    ) -> Result<(), Error> {
        let permissions = self.permissions(&binding.role).await?;
        let project = project_of(&binding.scope);
        let environments = binding.environments.as_ref();
        let key_prefixes = binding.key_prefixes.as_ref();
        self.callers.check_holds(caller, &permissions, Scope { project, environments, key_prefixes })
    }

    /// The permissions of a role.
    pub(super) async fn permissions(&self, role: &RoleName) -> Result<BTreeSet<Permission>, Error> {
        if let Some(built_in) = BuiltInRole::parse(role.as_str()) {
            return Ok(built_in.permissions());
        }
        let custom = self.roles.custom().await?.into_iter().find(|custom| custom.name == *role);
        Ok(custom.ok_or_else(|| Error::not_found(ResourceKind::Role, role))?.permissions)
    }

    /// The role binding of a subject in exactly this scope.
    pub(super) async fn member(
        &self,
        scope: &RoleScope,
        subject: &Subject,
    ) -> Result<Option<RoleMember>, Error> {
        let mut after = None;
        loop {
            let page = self.roles.members(scope, after.as_ref(), PAGE).await?;
            let more = page.len() == PAGE as usize;
            let last = page.last().map(|member| member.binding.subject.clone());
            if let Some(found) = page.into_iter().find(|member| member.binding.subject == *subject) {
                return Ok(Some(found));
            }
            if !more || last.as_ref().is_some_and(|last| last > subject) {
                return Ok(None);
            }
            after = last;
        }
    }

    /// All role bindings in exactly this scope.
    pub(super) async fn bindings(&self, scope: &RoleScope) -> Result<Vec<RoleBinding>, Error> {
        let mut all = Vec::new();
        let mut after = None;
        loop {
            let page = self.roles.members(scope, after.as_ref(), PAGE).await?;
            let more = page.len() == PAGE as usize;
            after = page.last().map(|member| member.binding.subject.clone());
            all.extend(page.into_iter().map(|member| member.binding));
            if !more {
                return Ok(all);
            }
        }
    }
}

/// The permission and resource required to grant roles in this scope.
pub(super) fn grant_permission(scope: &RoleScope) -> (Permission, Resource<'_>) {
    match scope {
        RoleScope::Platform => (Permission::MemberWrite, Resource::Platform),
        RoleScope::Organisation(_) => (Permission::OrganisationWrite, Resource::Platform),
        RoleScope::Project(project) => (Permission::MemberWrite, Resource::Project(project)),
    }
}

/// Checks that the project of the scope exists.
fn check_scope_exists(caller: &AuthorizedCaller, scope: &RoleScope) -> Result<(), Error> {
    match scope {
        RoleScope::Project(project) if caller.view.state.project(project).is_none() => {
            Err(Error::not_found(ResourceKind::Project, project))
        }
        _ => Ok(()),
    }
}

/// The project of a scope.
pub(super) fn project_of(scope: &RoleScope) -> Option<&ProjectName> {
    match scope {
        RoleScope::Project(project) => Some(project),
        RoleScope::Platform | RoleScope::Organisation(_) => None,
    }
}

/// The scope, formatted for the audit log.
pub(super) fn scope_text(scope: &RoleScope) -> String {
    match scope {
        RoleScope::Platform => "platform".to_owned(),
        RoleScope::Organisation(name) => format!("organisation:{name}"),
        RoleScope::Project(name) => format!("project:{name}"),
    }
}

/// The subject, formatted for the audit log.
pub(super) fn subject_text(subject: &Subject) -> String {
    match subject {
        Subject::User(user) => format!("user:{user}"),
        Subject::Group(group) => format!("group:{group}"),
    }
}
