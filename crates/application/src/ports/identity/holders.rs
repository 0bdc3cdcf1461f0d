//! The holders of roles: the grants of many users, each with its source.

use super::{IdentityError, RoleScope};
use async_trait::async_trait;
use domain::{Email, Grant, GroupName, ProjectName, RoleName, UserId};
use std::collections::{BTreeMap, BTreeSet};

/// One grant of one user.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RoleHolder {
    pub user: UserId,
    pub email: Email,
    /// The group that has the role. The user is in it, or in a group within it.
    pub group: Option<GroupName>,
    /// Where the role was granted.
    pub scope: RoleScope,
    pub grant: Grant,
}

/// The roles that are granted to a user in person, and the groups that the user is a direct member of.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct DirectRights {
    pub roles: BTreeMap<RoleScope, RoleName>,
    pub groups: BTreeSet<GroupName>,
}

/// Finds the holders of roles.
#[async_trait]
pub trait HolderStore: Send + Sync {
    /// The grants that [`super::RoleStore::grants`] gives active users now, in any order, at most `limit`.
    ///
    /// - With `project`, only those in this project and on the platform.
    /// - With `user`, only those of this user.
    /// - With neither, only those on the platform.
    async fn holders(
        &self,
        project: Option<&ProjectName>,
        user: Option<&UserId>,
        limit: u32,
    ) -> Result<Vec<RoleHolder>, IdentityError>;

    /// The roles and groups of a user, also of a deactivated one, who would regain them when activated.
    async fn direct_rights(&self, user: &UserId) -> Result<DirectRights, IdentityError>;
}
