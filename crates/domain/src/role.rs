//! Roles, and the rights that they give a user.
//!
//! Role assignments are not part of the replicated state. Instead, a user's grants are looked up (*resolved*)
//! beforehand. The request carries these grants, and the user's epoch at the time of the lookup. The epoch is a counter
//! that is raised when rights are revoked. The state stores only the current epoch of each user, and refuses grants
//! that were resolved before that epoch.

use crate::access::{Permission, Scope};
use crate::upgrade::era::Era;
use crate::upgrade::versions::FORMAT_VERSION_FIRST;
use crate::{EnvironmentName, Epoch, ProjectName, Revision, RoleName};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The built-in roles. Each includes the permissions of the previous one.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum BuiltInRole {
    /// Reads a project.
    Viewer,
    /// Changes documents and schemas of a project.
    Editor,
    /// Manages environments, API keys and members of a project.
    Admin,
    /// Has all permissions everywhere; cannot be limited to a project.
    PlatformAdmin,
}

impl BuiltInRole {
    /// All built-in roles, the weakest first.
    pub const ALL: [Self; 4] = [Self::Viewer, Self::Editor, Self::Admin, Self::PlatformAdmin];

    /// The reserved name of the role.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Editor => "editor",
            Self::Admin => "admin",
            Self::PlatformAdmin => "platform-admin",
        }
    }

    /// The built-in role with this name; `None` if there is none.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.as_str() == text)
    }

    pub fn permissions(self) -> BTreeSet<Permission> {
        Permission::ALL.iter().copied().filter(|permission| permission.least_role() <= self).collect()
    }

    /// The permissions of the role that exist in an era.
    pub(crate) fn permissions_in(self, era: Era) -> BTreeSet<Permission> {
        self.permissions().into_iter().filter(|permission| era.has(*permission)).collect()
    }
}

/// Whether a principal with the permissions `held` may hand on the permissions `wanted` as a role.
///
/// A principal must hold what it hands on. The exception: a built-in role grows with each format version, and a
/// principal that has no permission of the newer versions can still hand on the whole role as it could before.
pub(crate) fn may_hand_on(held: &BTreeSet<Permission>, wanted: &BTreeSet<Permission>, era: Era) -> bool {
    let newest_held =
        held.iter().map(|permission| permission.format_version()).fold(FORMAT_VERSION_FIRST, u32::max);
    let comes_with_role = |permission: Permission| {
        permission.format_version() > newest_held
            && permission.least_role().permissions_in(era).is_subset(wanted)
    };
    wanted.difference(held).all(|&missing| !era.has(missing) || comes_with_role(missing))
}

/// The permissions of one role in one scope. This type is part of stored commands, so fields may only be added.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Grant {
    /// The role that gives the permissions; for information only.
    pub role: RoleName,
    pub permissions: BTreeSet<Permission>,
    /// The project; `None` means the platform and all projects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<ProjectName>,
    /// The environments; `None` means all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub environments: Option<BTreeSet<EnvironmentName>>,
    /// The prefixes of config keys; `None` means all keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_prefixes: Option<BTreeSet<String>>,
}

impl Grant {
    /// The scope of the permissions.
    pub fn scope(&self) -> Scope<'_> {
        Scope {
            project: self.project.as_ref(),
            environments: self.environments.as_ref(),
            key_prefixes: self.key_prefixes.as_ref(),
        }
    }
}

/// The resolved rights of a user, with the epoch and revision at which they were resolved.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct UserRights {
    /// The user's epoch when the grants were resolved.
    pub epoch: Epoch,
    pub grants: Vec<Grant>,
    /// The revision of the state for which the grants were resolved. A grant does not apply to a project or
    /// environment that was created later, even under the same name. `None` in commands of older releases,
    /// whose grants have no such bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub as_of: Option<Revision>,
}
