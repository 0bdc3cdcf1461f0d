//! Groups of users, which may be nested.

use super::{IdentityError, PutMode};
use async_trait::async_trait;
use domain::{GroupName, KeptField, KeptFields, KeyLabel, Timestamp, UserId};

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Group {
    pub name: GroupName,
    /// The display name.
    pub label: KeyLabel,
    /// The group that contains this one. Members of this group also have the roles of the parent.
    pub parent: Option<GroupName>,
    pub created_at: Timestamp,
}

impl Group {
    /// This value with the stored values of the kept fields.
    #[must_use]
    pub fn over(&self, stored: Option<&Self>, kept: &KeptFields) -> Self {
        let mut new = self.clone();
        if let Some(stored) = stored {
            kept.keep(KeptField::DisplayName, &mut new.label, &stored.label);
            kept.keep(KeptField::Parent, &mut new.parent, &stored.parent);
        }
        new
    }
}

/// How a synchronisation with an identity provider changed a user's groups.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct GroupChanges {
    /// The groups that the user joined.
    pub joined: Vec<GroupName>,
    /// The groups that the user left.
    pub left: Vec<GroupName>,
}

/// Stores groups. A change of rights adds every affected user to the epoch outbox in the same transaction. This
/// invalidates their access tokens.
#[async_trait]
pub trait GroupStore: Send + Sync {
    /// Creates or changes a group. Fails with `Missing(Group)` if the parent does not exist, and with `Nesting` if
    /// groups would form a cycle or be nested too deeply. Fails with `Full` beyond [`crate::identity::GROUPS_MAX`].
    /// Fails with `Exists` if `mode` allows no change. Returns what it has stored.
    async fn put(&self, group: &Group, mode: &PutMode) -> Result<Group, IdentityError>;

    /// Deletes a group and its role bindings; its subgroups lose their parent. False if the group did not exist.
    async fn delete(&self, name: &GroupName) -> Result<bool, IdentityError>;

    /// The groups after `after`, by name, at most `limit`.
    async fn list(&self, after: Option<&GroupName>, limit: u32) -> Result<Vec<Group>, IdentityError>;

    /// Adds a user to a group; does nothing if the user is already a member. Fails with `Missing(User | Group)`.
    async fn add(&self, name: &GroupName, user: &UserId) -> Result<(), IdentityError>;

    /// Removes a user from a group; false if the user was not a member.
    async fn remove(&self, name: &GroupName, user: &UserId) -> Result<bool, IdentityError>;

    /// The direct members of a group after `after`, by id, at most `limit`. Fails with `Missing(Group)`.
    async fn members(
        &self,
        name: &GroupName,
        after: Option<&UserId>,
        limit: u32,
    ) -> Result<Vec<UserId>, IdentityError>;

    /// Sets the user's memberships in `mapped`, the groups that are mapped from an identity provider. The user joins
    /// the groups in `present` and leaves the other mapped groups. Returns the changes.
    async fn mirror(
        &self,
        user: &UserId,
        mapped: &[GroupName],
        present: &[GroupName],
    ) -> Result<GroupChanges, IdentityError>;
}
