//! Roles, groups and organisations.

use super::MemoryIdentityStore;
use crate::identity::{GROUP_DEPTH_MAX, GROUPS_MAX, ORGANISATIONS_MAX, ROLES_MAX};
use crate::ports::identity::{
    CustomRole, DeletedResource, GrantHorizon, Group, GroupChanges, GroupStore, IdentityError, IdentityLimit,
    Organisation, OrganisationStore, OwnerChange, PutMode, RoleBinding, RoleMember, RoleScope, RoleStore,
    Subject,
};
use async_trait::async_trait;
use domain::{Grant, GroupName, OrganisationName, ProjectName, ResourceKind, RoleName, UserId};
use std::collections::BTreeSet;

#[async_trait]
impl RoleStore for MemoryIdentityStore {
    async fn grants(&self, user: &UserId, reach: GrantHorizon) -> Result<Vec<Grant>, IdentityError> {
        self.read(|tables| tables.grants(user, reach))
    }

    async fn bind(&self, binding: &RoleBinding) -> Result<(), IdentityError> {
        self.change(|tables| tables.bind(binding))
    }

    async fn unbind(&self, subject: &Subject, scope: &RoleScope) -> Result<bool, IdentityError> {
        self.change(|tables| {
            let taken = tables.bindings.remove(&(scope.clone(), subject.clone())).is_some();
            if taken {
                tables.raise(tables.users_of(subject));
            }
            Ok(taken)
        })
    }

    async fn members(
        &self,
        scope: &RoleScope,
        after: Option<&Subject>,
        limit: u32,
    ) -> Result<Vec<RoleMember>, IdentityError> {
        self.read(|tables| {
            let here = tables.bindings.values().filter(|binding| {
                binding.scope == *scope && after.is_none_or(|after| binding.subject > *after)
            });
            let member = |binding: &RoleBinding| {
                let user = match &binding.subject {
                    Subject::User(user) => tables.users.get(user).map(|(user, _)| user.clone()),
                    Subject::Group(_) => None,
                };
                RoleMember { binding: binding.clone(), user }
            };
            here.take(limit as usize).map(member).collect()
        })
    }

    async fn custom(&self) -> Result<Vec<CustomRole>, IdentityError> {
        self.read(|tables| tables.custom.values().cloned().collect())
    }

    async fn put_custom(&self, role: &CustomRole, mode: &PutMode) -> Result<CustomRole, IdentityError> {
        self.change(|tables| {
            mode.check(ResourceKind::Role, tables.custom.contains_key(&role.name))?;
            let mut role = role.clone();
            if let Some(before) = tables.custom.get(&role.name) {
                mode.kept.keep(domain::KeptField::Description, &mut role.description, &before.description);
            }
            if !tables.custom.contains_key(&role.name) && tables.custom.len() as u64 >= ROLES_MAX {
                return Err(IdentityError::Full(IdentityLimit::CustomRoles, ROLES_MAX));
            }
            tables.custom.insert(role.name.clone(), role.clone());
            tables.raise(tables.users_by(|binding| binding.role == role.name));
            Ok(role)
        })
    }

    async fn delete_custom(&self, name: &RoleName) -> Result<bool, IdentityError> {
        self.change(|tables| {
            tables.raise(tables.users_by(|binding| binding.role == *name));
            tables.bindings.retain(|_, binding| binding.role != *name);
            tables
                .invitations
                .retain(|_, invitation| invitation.role.as_ref().is_none_or(|(role, _)| role != name));
            Ok(tables.custom.remove(name).is_some())
        })
    }
}

#[async_trait]
impl GroupStore for MemoryIdentityStore {
    async fn put(&self, group: &Group, mode: &PutMode) -> Result<Group, IdentityError> {
        self.change(|tables| {
            mode.check(ResourceKind::Group, tables.groups.contains_key(&group.name))?;
            let group = group.over(tables.groups.get(&group.name), &mode.kept);
            let nesting = IdentityError::Nesting(GROUP_DEPTH_MAX);
            match &group.parent {
                Some(parent) if *parent == group.name => return Err(nesting),
                Some(parent) if !tables.groups.contains_key(parent) => {
                    return Err(IdentityError::Missing(ResourceKind::Group));
                }
                _ => {}
            }
            let before = tables.groups.get(&group.name).cloned();
            if before.is_none() && tables.groups.len() as u64 >= GROUPS_MAX {
                return Err(IdentityError::Full(IdentityLimit::Groups, GROUPS_MAX));
            }
            let created_at = before.as_ref().map_or(group.created_at, |before| before.created_at);
            tables.groups.insert(group.name.clone(), Group { created_at, ..group.clone() });
            if tables.groups.keys().any(|name| tables.depth(name) > GROUP_DEPTH_MAX) {
                return Err(nesting);
            }
            if before.is_some_and(|before| before.parent != group.parent) {
                tables.raise(tables.users_of(&Subject::Group(group.name.clone())));
            }
            Ok(group)
        })
    }

    async fn delete(&self, name: &GroupName) -> Result<bool, IdentityError> {
        self.change(|tables| {
            if !tables.groups.contains_key(name) {
                return Ok(false);
            }
            let subject = Subject::Group(name.clone());
            tables.raise(tables.users_of(&subject));
            tables.groups.remove(name);
            for group in tables.groups.values_mut().filter(|group| group.parent.as_ref() == Some(name)) {
                group.parent = None;
            }
            tables.grouped.retain(|(group, _)| group != name);
            tables.bindings.retain(|(_, holder), _| *holder != subject);
            Ok(true)
        })
    }

    async fn list(&self, after: Option<&GroupName>, limit: u32) -> Result<Vec<Group>, IdentityError> {
        self.read(|tables| {
            let later = tables.groups.values().filter(|group| after.is_none_or(|after| group.name > *after));
            later.take(limit as usize).cloned().collect()
        })
    }

    async fn add(&self, name: &GroupName, user: &UserId) -> Result<(), IdentityError> {
        self.change(|tables| {
            tables.user(user)?;
            if !tables.groups.contains_key(name) {
                return Err(IdentityError::Missing(ResourceKind::Group));
            }
            if tables.grouped.insert((name.clone(), user.clone())) {
                tables.raise([user.clone()]);
            }
            Ok(())
        })
    }

    async fn remove(&self, name: &GroupName, user: &UserId) -> Result<bool, IdentityError> {
        self.change(|tables| {
            let removed = tables.grouped.remove(&(name.clone(), user.clone()));
            tables.raise(removed.then(|| user.clone()));
            Ok(removed)
        })
    }

    async fn members(
        &self,
        name: &GroupName,
        after: Option<&UserId>,
        limit: u32,
    ) -> Result<Vec<UserId>, IdentityError> {
        let found = self.read(|tables| {
            let inside = tables.grouped.iter().filter(|(group, _)| group == name);
            let later = inside.filter(|(_, user)| after.is_none_or(|after| user > after));
            let members = later.take(limit as usize).map(|(_, user)| user.clone()).collect();
            tables.groups.contains_key(name).then_some(members)
        })?;
        found.ok_or(IdentityError::Missing(ResourceKind::Group))
    }

    async fn mirror(
        &self,
        user: &UserId,
        mapped: &[GroupName],
        present: &[GroupName],
    ) -> Result<GroupChanges, IdentityError> {
        self.change(|tables| {
            tables.user(user)?;
            let mut mirrored = GroupChanges::default();
            for group in mapped {
                let scope = (group.clone(), user.clone());
                if !present.contains(group) {
                    if tables.grouped.remove(&scope) {
                        mirrored.left.push(group.clone());
                    }
                } else if tables.groups.contains_key(group) && tables.grouped.insert(scope) {
                    mirrored.joined.push(group.clone());
                }
            }
            tables.raise((mirrored != GroupChanges::default()).then(|| user.clone()));
            Ok(mirrored)
        })
    }
}

#[async_trait]
impl OrganisationStore for MemoryIdentityStore {
    async fn put(&self, organisation: &Organisation, mode: &PutMode) -> Result<Organisation, IdentityError> {
        self.change(|tables| {
            mode.check(ResourceKind::Organisation, tables.organisations.contains_key(&organisation.name))?;
            let organisation = organisation.over(tables.organisations.get(&organisation.name), &mode.kept);
            let before = tables.organisations.get(&organisation.name).cloned();
            if before.is_none() && tables.organisations.len() as u64 >= ORGANISATIONS_MAX {
                return Err(IdentityError::Full(IdentityLimit::Organisations, ORGANISATIONS_MAX));
            }
            let created_at = before.as_ref().map_or(organisation.created_at, |before| before.created_at);
            let kept = Organisation { created_at, ..organisation.clone() };
            let newly =
                kept.second_factor_required && before.is_none_or(|earlier| !earlier.second_factor_required);
            let name = kept.name.clone();
            tables.organisations.insert(kept.name.clone(), kept);
            if newly {
                tables.raise(tables.users_by(|binding| match &binding.scope {
                    RoleScope::Platform => false,
                    RoleScope::Organisation(owner) => *owner == name,
                    RoleScope::Project(project) => tables.owners.get(project) == Some(&name),
                }));
            }
            Ok(organisation)
        })
    }

    async fn delete(&self, name: &OrganisationName) -> Result<bool, IdentityError> {
        self.change(|tables| {
            tables.empty(&RoleScope::Organisation(name.clone()));
            tables.owners.retain(|_, owner| owner != name);
            Ok(tables.organisations.remove(name).is_some())
        })
    }

    async fn list(
        &self,
        after: Option<&OrganisationName>,
        limit: u32,
    ) -> Result<Vec<Organisation>, IdentityError> {
        self.read(|tables| {
            let later = tables.organisations.values();
            let later = later.filter(|organisation| after.is_none_or(|after| organisation.name > *after));
            later.take(limit as usize).cloned().collect()
        })
    }

    async fn own(
        &self,
        project: &ProjectName,
        from: Option<&OrganisationName>,
        to: Option<&OrganisationName>,
    ) -> Result<OwnerChange, IdentityError> {
        self.change(|tables| {
            if tables.owners.get(project) != from {
                return Ok(OwnerChange::By(tables.owners.get(project).cloned()));
            }
            if to.is_some_and(|name| !tables.organisations.contains_key(name)) {
                return Err(IdentityError::Missing(ResourceKind::Organisation));
            }
            tables.owners.remove(project);
            if let Some(name) = to {
                tables.owners.insert(project.clone(), name.clone());
            }
            for name in from.into_iter().chain(to) {
                let scope = RoleScope::Organisation(name.clone());
                tables.raise(tables.users_by(|binding| binding.scope == scope));
            }
            if to.is_some_and(|name| tables.organisations[name].second_factor_required) {
                let scope = RoleScope::Project(project.clone());
                tables.raise(tables.users_by(|binding| binding.scope == scope));
            }
            Ok(OwnerChange::Moved)
        })
    }

    async fn projects(&self, name: &OrganisationName) -> Result<Vec<ProjectName>, IdentityError> {
        self.read(|tables| {
            let owned = tables.owners.iter().filter(|(_, owner)| *owner == name);
            owned.map(|(project, _)| project.clone()).collect()
        })
    }

    async fn named_projects(&self) -> Result<Vec<(ProjectName, Option<OrganisationName>)>, IdentityError> {
        self.read(|tables| {
            let bound = tables.bindings.keys().map(|(scope, _)| scope);
            let invited =
                tables.invitations.values().filter_map(|invitation| Some(&invitation.role.as_ref()?.1));
            let scopes = bound.chain(invited).filter_map(|scope| match scope {
                RoleScope::Project(project) => Some(project),
                RoleScope::Platform | RoleScope::Organisation(_) => None,
            });
            let named: BTreeSet<&ProjectName> = scopes.chain(tables.owners.keys()).collect();
            let owned = |project: &ProjectName| (project.clone(), tables.owners.get(project).cloned());
            named.into_iter().map(owned).collect()
        })
    }

    async fn forget(&self, gone: &DeletedResource) -> Result<(), IdentityError> {
        let project = match gone {
            DeletedResource::Project(project) => project,
            DeletedResource::Environment(id) => {
                return self.change(|tables| {
                    tables.narrow(id);
                    Ok(())
                });
            }
        };
        self.change(|tables| {
            tables.empty(&RoleScope::Project(project.clone()));
            if let Some(owner) = tables.owners.remove(project) {
                let scope = RoleScope::Organisation(owner);
                tables.raise(tables.users_by(|binding| binding.scope == scope));
            }
            Ok(())
        })
    }
}
