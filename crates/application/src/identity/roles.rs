//! Use cases for custom roles.

use super::AuditAction;
use super::audit_trail::AuditedAction;
use super::callers::{Callers, EVERYWHERE};
use super::changes::Changes;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{CustomRole, RoleStore};
use crate::request::RequestContext;
use domain::{BuiltInRole, Permission, Resource, ResourceKind, RoleName};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Maximum length of a description of a role, in bytes.
const DESCRIPTION_BYTES_MAX: usize = 1024;

/// Use cases for custom roles.
#[derive(Clone)]
pub struct Roles {
    pub(super) callers: Callers,
    pub(super) store: Arc<dyn RoleStore>,
    pub(super) changes: Changes,
}

debug_by_name!(Roles);

/// A custom role to create or change.
#[derive(Clone, Debug)]
pub struct PutRole {
    /// The name, which must not be that of a built-in role.
    pub name: RoleName,
    /// The description of its purpose, at most 1024 bytes.
    pub description: String,
    pub permissions: BTreeSet<Permission>,
}

impl Roles {
    /// The built-in roles, the weakest first, with their permissions in the active format version.
    pub async fn built_in(
        &self,
        ctx: &RequestContext,
    ) -> Result<Vec<(BuiltInRole, BTreeSet<Permission>)>, Error> {
        self.callers.require(ctx, Permission::RoleRead, Resource::Platform).await?;
        Ok(BuiltInRole::ALL.map(|role| (role, role.permissions())).into())
    }

    /// The custom roles, sorted by name.
    pub async fn list(&self, ctx: &RequestContext) -> Result<Vec<CustomRole>, Error> {
        self.callers.require(ctx, Permission::RoleRead, Resource::Platform).await?;
        Ok(self.store.custom().await?)
    }

    pub async fn get(&self, ctx: &RequestContext, name: &RoleName) -> Result<CustomRole, Error> {
        Self::find(&self.list(ctx).await?, name)
    }

    /// Creates or changes a custom role.
    pub async fn put(&self, ctx: &RequestContext, request: PutRole) -> Result<CustomRole, Error> {
        let caller = self.callers.require_for_change(ctx, Permission::RoleWrite, Resource::Platform).await?;

        let invalid = |field, message: String| Err(Error::Invalid { field, message });
        if BuiltInRole::parse(request.name.as_str()).is_some() {
            return invalid("role", "is the name of a built-in role".to_owned());
        }
        if request.permissions.is_empty() {
            return invalid("permissions", "must not be empty".to_owned());
        }
        let fits = request.description.len() <= DESCRIPTION_BYTES_MAX;
        if !fits || request.description.chars().any(char::is_control) {
            let message = format!("must be at most {DESCRIPTION_BYTES_MAX} bytes without control characters");
            return invalid("description", message);
        }

        self.callers.check_holds(&caller, &request.permissions, EVERYWHERE)?;
        // The caller must also have the role's old permissions, because the change may revoke them from all holders of
        // the role.
        if let Ok(before) = Self::find(&self.store.custom().await?, &request.name) {
            self.callers.check_holds(&caller, &before.permissions, EVERYWHERE)?;
        }

        let PutRole { name, description, permissions } = request;
        let role = CustomRole { name, description, permissions, updated_at: self.callers.now() };
        let role = self.store.put_custom(&role, &ctx.put_mode()).await?;

        let permissions: Vec<&str> = role.permissions.iter().map(|permission| permission.as_str()).collect();
        let act =
            AuditedAction::done(AuditAction::RolePut, &role.name).with("permissions", permissions.join(" "));
        self.changes.record(ctx, act).await;
        Ok(role)
    }

    /// Deletes a custom role and its bindings.
    pub async fn delete(&self, ctx: &RequestContext, name: &RoleName) -> Result<(), Error> {
        let caller = self.callers.require_for_change(ctx, Permission::RoleWrite, Resource::Platform).await?;
        let before = Self::find(&self.store.custom().await?, name)?;
        self.callers.check_holds(&caller, &before.permissions, EVERYWHERE)?;
        if !self.store.delete_custom(name).await? {
            return Err(Error::not_found(ResourceKind::Role, name));
        }
        self.changes.record(ctx, AuditedAction::done(AuditAction::RoleDelete, name)).await;
        Ok(())
    }

    fn find(roles: &[CustomRole], name: &RoleName) -> Result<CustomRole, Error> {
        let found = roles.iter().find(|role| role.name == *name).cloned();
        found.ok_or_else(|| Error::not_found(ResourceKind::Role, name))
    }
}
