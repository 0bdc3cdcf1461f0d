//! The holders of roles.

use super::MemoryIdentityStore;
use super::tables::Tables;
use crate::ports::identity::{
    DirectRights, HolderStore, IdentityError, RoleHolder, RoleScope, Subject, User, UserStatus,
};
use async_trait::async_trait;
use domain::{Grant, ProjectName, UserId};

#[async_trait]
impl HolderStore for MemoryIdentityStore {
    async fn holders(
        &self,
        project: Option<&ProjectName>,
        user: Option<&UserId>,
        limit: u32,
    ) -> Result<Vec<RoleHolder>, IdentityError> {
        let is_wanted = |own: &ProjectName| project.map_or(user.is_some(), |project| project == own);
        self.read(|tables| {
            let users = tables.users.values().map(|(account, _)| account);
            users
                .filter(|account| {
                    account.status == UserStatus::Active && user.is_none_or(|user| *user == account.id)
                })
                .flat_map(|account| held(tables, account))
                .filter(|holder| holder.grant.project.as_ref().is_none_or(is_wanted))
                .take(limit as usize)
                .collect()
        })
    }

    async fn direct_rights(&self, user: &UserId) -> Result<DirectRights, IdentityError> {
        let subject = Subject::User(user.clone());
        self.read(|tables| {
            let bindings = tables.bindings.values().filter(|binding| binding.subject == subject);
            let memberships = tables.grouped.iter().filter(|(_, member)| member == user);
            DirectRights {
                roles: bindings.map(|binding| (binding.scope.clone(), binding.role.clone())).collect(),
                groups: memberships.map(|(group, _)| group.clone()).collect(),
            }
        })
    }
}

fn held(tables: &Tables, user: &User) -> Vec<RoleHolder> {
    let mut found = Vec::new();
    for binding in tables.bindings_of(&user.id) {
        let Ok(permissions) = tables.permissions(&binding.role, &binding.scope) else { continue };
        let projects = match &binding.scope {
            RoleScope::Platform => vec![None],
            RoleScope::Project(project) => vec![Some(project)],
            RoleScope::Organisation(name) => {
                tables.owners.iter().filter(|(_, owner)| *owner == name).map(|(own, _)| Some(own)).collect()
            }
        };

        found.extend(projects.into_iter().map(|project| RoleHolder {
            user: user.id.clone(),
            email: user.email.clone(),
            group: match &binding.subject {
                Subject::Group(group) => Some(group.clone()),
                Subject::User(_) => None,
            },
            scope: binding.scope.clone(),
            grant: Grant {
                role: binding.role.clone(),
                permissions: permissions.clone(),
                project: project.cloned(),
                environments: binding.environments.clone(),
                key_prefixes: binding.key_prefixes.clone(),
            },
        }));
    }
    found
}
