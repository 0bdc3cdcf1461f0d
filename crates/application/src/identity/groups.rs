//! Use cases for groups of users.

use super::audit_trail::AuditedAction;
use super::callers::{AuthorizedCaller, Callers};
use super::changes::Changes;
use super::{AuditAction, UnversionedPage};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{Group, GroupStore, IdentityError};
use crate::request::RequestContext;
use domain::{GroupName, KeyLabel, Permission, Resource, ResourceKind, UserId};
use std::sync::Arc;

/// Use cases for groups.
#[derive(Clone)]
pub struct Groups {
    pub(super) callers: Callers,
    pub(super) store: Arc<dyn GroupStore>,
    pub(super) changes: Changes,
}

debug_by_name!(Groups);

/// A group to create or change.
#[derive(Clone, Debug)]
pub struct PutGroup {
    pub name: GroupName,
    /// The display name.
    pub label: KeyLabel,
    pub parent: Option<GroupName>,
}

impl Groups {
    /// The groups, sorted by name.
    pub async fn list(
        &self,
        ctx: &RequestContext,
        after: Option<&GroupName>,
        size: u32,
    ) -> Result<UnversionedPage<Group, GroupName>, Error> {
        self.callers.require(ctx, Permission::GroupRead, Resource::Platform).await?;
        let found = self.store.list(after, size.saturating_add(1)).await?;
        Ok(UnversionedPage::take(found, size, |group| group.name.clone()))
    }

    /// Creates or changes a group.
    pub async fn put(&self, ctx: &RequestContext, request: PutGroup) -> Result<Group, Error> {
        self.require_for_change(ctx).await?;
        let PutGroup { name, label, parent } = request;
        let group = Group { name, label, parent, created_at: self.callers.now() };
        let group = self.store.put(&group, &ctx.put_mode()).await?;
        let parent = group.parent.as_ref().map_or("", |parent| parent.as_str());
        self.changes
            .record(ctx, AuditedAction::done(AuditAction::GroupPut, &group.name).with("parent", parent))
            .await;
        Ok(group)
    }

    /// Deletes a group and its role bindings.
    pub async fn delete(&self, ctx: &RequestContext, name: &GroupName) -> Result<(), Error> {
        self.require_for_change(ctx).await?;
        if !self.store.delete(name).await? {
            return Err(Error::not_found(ResourceKind::Group, name));
        }
        self.changes.record(ctx, AuditedAction::done(AuditAction::GroupDelete, name)).await;
        Ok(())
    }

    /// The direct members of a group, sorted by id.
    pub async fn members(
        &self,
        ctx: &RequestContext,
        name: &GroupName,
        after: Option<&UserId>,
        size: u32,
    ) -> Result<UnversionedPage<UserId, UserId>, Error> {
        self.callers.require(ctx, Permission::GroupRead, Resource::Platform).await?;
        let found = self.store.members(name, after, size.saturating_add(1)).await;
        let found = found.map_err(|error| missing(error, name))?;
        Ok(UnversionedPage::take(found, size, UserId::clone))
    }

    /// Adds a user to a group.
    pub async fn add(&self, ctx: &RequestContext, name: &GroupName, user: &UserId) -> Result<(), Error> {
        self.require_for_change(ctx).await?;
        self.callers.user(user).await?;
        self.store.add(name, user).await.map_err(|error| missing(error, name))?;
        self.changes.record(ctx, AuditedAction::done(AuditAction::GroupAdd, name).with("user", user)).await;
        Ok(())
    }

    /// Removes a user from a group.
    pub async fn remove(&self, ctx: &RequestContext, name: &GroupName, user: &UserId) -> Result<(), Error> {
        self.require_for_change(ctx).await?;
        if !self.store.remove(name, user).await? {
            return Err(Error::not_found(ResourceKind::User, user));
        }
        self.changes
            .record(ctx, AuditedAction::done(AuditAction::GroupRemove, name).with("user", user))
            .await;
        Ok(())
    }

    /// Checks that the caller may change groups. This requires all permissions everywhere, because a change can grant
    /// or revoke any role that is bound to the group or its parents.
    async fn require_for_change(&self, ctx: &RequestContext) -> Result<AuthorizedCaller, Error> {
        let caller = self.callers.require_for_change(ctx, Permission::GroupWrite, Resource::Platform).await?;
        self.callers.check_holds_everything(&caller)?;
        Ok(caller)
    }
}

fn missing(error: IdentityError, name: &GroupName) -> Error {
    match error {
        IdentityError::Missing(ResourceKind::Group) => Error::not_found(ResourceKind::Group, name),
        error => error.into(),
    }
}
