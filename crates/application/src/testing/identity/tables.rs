//! The tables of all identity stores, in memory.

use crate::identity::{BINDINGS_MAX, GROUP_DEPTH_MAX};
use crate::ports::identity::{
    AuditRecord, ChainPosition, ClientInfo, ConfigUseKind, CustomRole, ExternalIdentity, GrantHorizon, Group,
    IdentityError, IdentityLimit, Invitation, Organisation, PasswordHash, PendingEpoch, PendingSignIn,
    PendingStep, ProjectionProgress, RecordedDays, RoleBinding, RoleScope, SecondFactor, SecurityKey,
    Session, Subject, UseDay, User, UserStatus,
};
use domain::{
    BuiltInRole, Digest, EnvironmentId, Grant, GroupName, KeyRef, OrganisationName, Permission, ProjectName,
    ResourceKind, RoleName, SessionId, Timestamp, UserId,
};
use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, BTreeSet};

/// All identity stores in memory. Each store sees the changes of the other stores immediately.
#[derive(Debug, Default)]
pub struct MemoryIdentityStore(Mutex<Inner>);

#[derive(Debug, Default)]
struct Inner {
    tables: Tables,
    unavailable: bool,
    audit_away: bool,
}

/// The error of an unavailable database.
#[derive(Debug, thiserror::Error)]
#[error("the test made the database unavailable")]
struct Away;

#[derive(Clone, Debug)]
pub(super) struct SessionRow {
    pub(super) session: Session,
    pub(super) newest: Digest,
    /// The used tokens, oldest first.
    pub(super) used: Vec<Digest>,
    /// The time and the client of the last rotation.
    pub(super) rotated: Option<(Timestamp, ClientInfo)>,
    pub(super) ended: bool,
}

/// A failed or pending attempt.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) struct Failure {
    pub(super) at: Timestamp,
    pub(super) pending: bool,
}

impl SessionRow {
    pub(super) fn is_live(&self, at: Timestamp) -> bool {
        !self.ended && at < self.session.idle_at && at < self.session.ends_at
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Tables {
    pub(super) users: BTreeMap<UserId, (User, Option<PasswordHash>)>,
    pub(super) invitations: BTreeMap<Digest, Invitation>,
    pub(super) outbox: Vec<PendingEpoch>,
    pub(super) outbox_last: i64,
    pub(super) locks: super::locks::LockTables,
    pub(super) sessions: BTreeMap<SessionId, SessionRow>,
    pub(super) bindings: BTreeMap<(RoleScope, Subject), RoleBinding>,
    pub(super) custom: BTreeMap<RoleName, CustomRole>,
    pub(super) groups: BTreeMap<GroupName, Group>,
    pub(super) grouped: BTreeSet<(GroupName, UserId)>,
    pub(super) organisations: BTreeMap<OrganisationName, Organisation>,
    pub(super) owners: BTreeMap<ProjectName, OrganisationName>,
    pub(super) factors: BTreeMap<UserId, (SecondFactor, BTreeSet<Digest>)>,
    pub(super) security_keys: Vec<(UserId, SecurityKey)>,
    pub(super) pending_steps: BTreeMap<(UserId, PendingStep), String>,
    pub(super) identities: BTreeMap<ExternalIdentity, UserId>,
    pub(super) pending: Vec<PendingSignIn>,
    /// The networks of each user, with the time of the last sign-in from each.
    pub(super) networks: BTreeMap<UserId, BTreeMap<String, Timestamp>>,
    /// Failures by key, the oldest first.
    pub(super) failures: BTreeMap<String, Vec<Failure>>,
    pub(super) key_uses: BTreeMap<KeyRef, Timestamp>,
    pub(super) config_uses: BTreeMap<(EnvironmentId, ConfigUseKind, String), UseDay>,
    pub(super) recorded_days: Option<RecordedDays>,
    pub(super) audit: Vec<AuditRecord>,
    pub(super) personal: BTreeMap<Digest, crate::ports::identity::PersonalValue>,
    /// The ids of the erased users.
    pub(super) erased: BTreeSet<String>,
    pub(super) pruned: ChainPosition,
    pub(super) end: ChainPosition,
    pub(super) projected: ProjectionProgress,
    pub(super) last_uses: BTreeMap<crate::ports::identity::UseKind, crate::ports::identity::DatabaseUse>,
}

impl MemoryIdentityStore {
    /// Makes the database unavailable, or available again. Its content is kept.
    pub fn set_unavailable(&self, unavailable: bool) {
        self.inner().unavailable = unavailable;
    }

    /// Makes writes of audit records fail, or succeed again; everything else works.
    pub fn set_audit_away(&self, away: bool) {
        self.inner().audit_away = away;
    }

    pub(super) fn audit_is_there(&self) -> Result<(), IdentityError> {
        if self.inner().audit_away { Err(IdentityError::Unavailable(Box::new(Away))) } else { Ok(()) }
    }

    /// A copy of the content.
    #[must_use]
    pub fn dump(&self) -> Self {
        Self(Mutex::new(Inner { tables: self.inner().tables.clone(), ..Inner::default() }))
    }

    /// Replaces the content by that of a dump.
    pub fn restore(&self, dump: &Self) {
        self.inner().tables = dump.inner().tables.clone();
    }

    /// Alters audit records, bypassing the chain.
    pub fn tamper(&self, alter: impl FnOnce(&mut Vec<AuditRecord>)) {
        alter(&mut self.inner().tables.audit);
    }

    /// All audit records, the oldest first.
    pub fn audited(&self) -> Vec<AuditRecord> {
        self.inner().tables.audit.clone()
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.0.lock()
    }

    pub(super) fn read<T>(&self, get: impl FnOnce(&Tables) -> T) -> Result<T, IdentityError> {
        let inner = self.inner();
        if inner.unavailable {
            return Err(IdentityError::Unavailable(Box::new(Away)));
        }
        Ok(get(&inner.tables))
    }

    /// Changes the tables, or leaves them unchanged on failure. Refuses to remove the last administrator.
    pub(super) fn change<T>(
        &self,
        change: impl FnOnce(&mut Tables) -> Result<T, IdentityError>,
    ) -> Result<T, IdentityError> {
        let mut inner = self.inner();
        if inner.unavailable {
            return Err(IdentityError::Unavailable(Box::new(Away)));
        }
        let mut changed = inner.tables.clone();
        let given = change(&mut changed)?;
        if inner.tables.administrators() > 0 && changed.administrators() == 0 {
            return Err(IdentityError::LastAdministrator);
        }
        inner.tables = changed;
        Ok(given)
    }
}

impl Tables {
    pub(super) fn raise(&mut self, users: impl IntoIterator<Item = UserId>) {
        for user in users {
            self.outbox_last += 1;
            self.outbox.push(PendingEpoch { id: self.outbox_last, user });
        }
    }

    pub(super) fn user(&self, id: &UserId) -> Result<&User, IdentityError> {
        self.users.get(id).map(|(user, _)| user).ok_or(IdentityError::Missing(ResourceKind::User))
    }

    /// Ends the matching sessions and returns their ids.
    pub(super) fn revoke_sessions(&mut self, ends: impl Fn(&Session) -> bool) -> Vec<SessionId> {
        let mut ended = Vec::new();
        for kept in self.sessions.values_mut() {
            if !kept.ended && ends(&kept.session) {
                kept.ended = true;
                ended.push(kept.session.id.clone());
            }
        }
        ended
    }

    fn administrators(&self) -> usize {
        let active = self.users.values().filter(|(user, _)| user.status == UserStatus::Active);
        let is_one = |user: &User| {
            self.bindings_of(&user.id).any(|binding| {
                binding.scope == RoleScope::Platform
                    && (&binding.environments, &binding.key_prefixes) == (&None, &None)
                    && binding.role.as_str() == BuiltInRole::PlatformAdmin.as_str()
            })
        };
        active.filter(|(user, _)| is_one(user)).count()
    }

    /// The groups of a user, including their ancestor groups.
    pub(super) fn groups_of(&self, user: &UserId) -> BTreeSet<GroupName> {
        let mut open: Vec<GroupName> = self
            .grouped
            .iter()
            .filter(|(_, member)| member == user)
            .map(|(group, _)| group.clone())
            .collect();
        let mut all = BTreeSet::new();
        while let Some(name) = open.pop() {
            if let Some(group) = self.groups.get(&name) {
                open.extend(group.parent.clone());
            }
            all.insert(name);
        }
        all
    }

    pub(super) fn bindings_of<'a>(
        &'a self,
        user: &UserId,
    ) -> impl Iterator<Item = &'a RoleBinding> + use<'a> {
        let groups = self.groups_of(user);
        let user = user.clone();
        self.bindings.values().filter(move |binding| match &binding.subject {
            Subject::User(holder) => *holder == user,
            Subject::Group(group) => groups.contains(group),
        })
    }

    /// The users that a subject includes.
    pub(super) fn users_of(&self, subject: &Subject) -> BTreeSet<UserId> {
        match subject {
            Subject::User(user) => BTreeSet::from([user.clone()]),
            Subject::Group(group) => {
                let inside = |user: &&UserId| self.groups_of(user).contains(group);
                self.users.keys().filter(inside).cloned().collect()
            }
        }
    }

    /// The users who have a role through any binding that matches the predicate `meant`.
    pub(super) fn users_by(&self, meant: impl Fn(&RoleBinding) -> bool) -> BTreeSet<UserId> {
        let bindings = self.bindings.values().filter(|binding| meant(binding));
        bindings.flat_map(|binding| self.users_of(&binding.subject)).collect()
    }

    /// The nesting depth of a group; 1 for a top-level group. For a cycle, the result exceeds `GROUP_DEPTH_MAX`.
    pub(super) fn depth(&self, name: &GroupName) -> u32 {
        let mut depth = 1;
        let mut at = self.groups.get(name);
        while let Some(parent) = at.and_then(|group| group.parent.as_ref()) {
            depth += 1;
            if depth > GROUP_DEPTH_MAX {
                break;
            }
            at = self.groups.get(parent);
        }
        depth
    }

    /// The permissions of a role in a scope.
    pub(super) fn permissions(
        &self,
        role: &RoleName,
        scope: &RoleScope,
    ) -> Result<BTreeSet<Permission>, IdentityError> {
        let missing = IdentityError::Missing(ResourceKind::Role);
        match BuiltInRole::parse(role.as_str()) {
            Some(built_in) if (built_in == BuiltInRole::PlatformAdmin) == (*scope == RoleScope::Platform) => {
                Ok(built_in.permissions())
            }
            Some(_) => Err(missing),
            None => self.custom.get(role).map(|custom| custom.permissions.clone()).ok_or(missing),
        }
    }

    pub(super) fn grants(&self, user: &UserId, reach: GrantHorizon) -> Vec<Grant> {
        if !self.users.get(user).is_some_and(|(user, _)| user.status == UserStatus::Active) {
            return Vec::new();
        }
        let mut grants = Vec::new();
        for binding in self.bindings_of(user) {
            let Ok(permissions) = self.permissions(&binding.role, &binding.scope) else { continue };
            let grant = |project: Option<&ProjectName>| Grant {
                role: binding.role.clone(),
                permissions: permissions.clone(),
                project: project.cloned(),
                environments: binding.environments.clone(),
                key_prefixes: binding.key_prefixes.clone(),
            };
            match &binding.scope {
                RoleScope::Platform => grants.push(grant(None)),
                RoleScope::Organisation(_) if reach == GrantHorizon::Ever => grants.push(grant(None)),
                RoleScope::Project(project) => grants.push(grant(Some(project))),
                RoleScope::Organisation(name) => {
                    let owned = self.owners.iter().filter(|(_, owner)| *owner == name);
                    grants.extend(owned.map(|(project, _)| grant(Some(project))));
                }
            }
        }
        grants.sort_by(|a, b| (&a.project, &a.role).cmp(&(&b.project, &b.role)));
        grants
    }

    pub(super) fn bind(&mut self, binding: &RoleBinding) -> Result<(), IdentityError> {
        self.permissions(&binding.role, &binding.scope)?;
        match &binding.subject {
            Subject::User(user) => drop(self.user(user)?),
            Subject::Group(group) if !self.groups.contains_key(group) => {
                return Err(IdentityError::Missing(ResourceKind::Group));
            }
            Subject::Group(_) => {}
        }
        self.has_place(&binding.scope)?;
        let others = || {
            self.bindings
                .keys()
                .filter(|(scope, subject)| (scope, subject) != (&binding.scope, &binding.subject))
        };
        let of_scope = others().filter(|(scope, _)| *scope == binding.scope).count();
        let of_subject = others().filter(|(_, subject)| *subject == binding.subject).count();
        if of_scope.max(of_subject) as u64 >= BINDINGS_MAX {
            return Err(IdentityError::Full(IdentityLimit::RoleGrants, BINDINGS_MAX));
        }
        self.raise(self.users_of(&binding.subject));
        self.bindings.insert((binding.scope.clone(), binding.subject.clone()), binding.clone());
        Ok(())
    }

    pub(super) fn has_place(&self, scope: &RoleScope) -> Result<(), IdentityError> {
        match scope {
            RoleScope::Organisation(name) if !self.organisations.contains_key(name) => {
                Err(IdentityError::Missing(ResourceKind::Organisation))
            }
            _ => Ok(()),
        }
    }

    /// Removes an environment from the role bindings of its project. A binding that named only this environment is
    /// removed.
    pub(super) fn narrow(&mut self, id: &EnvironmentId) {
        let scope = RoleScope::Project(id.project.clone());
        let names_it = |binding: &RoleBinding| {
            let named = binding.environments.as_ref().is_some_and(|all| all.contains(&id.name));
            binding.scope == scope && named
        };
        self.raise(self.users_by(names_it));
        self.bindings.retain(|_, binding| {
            if names_it(binding)
                && let Some(named) = &mut binding.environments
            {
                named.remove(&id.name);
            }
            binding.environments.as_ref().is_none_or(|all| !all.is_empty())
        });
    }

    /// Removes all role bindings and invitations in a scope.
    pub(super) fn empty(&mut self, scope: &RoleScope) {
        self.raise(self.users_by(|binding| binding.scope == *scope));
        self.bindings.retain(|(bound_scope, _), _| bound_scope != scope);
        self.invitations.retain(|_, invitation| {
            invitation.role.as_ref().is_none_or(|(_, invited_to)| invited_to != scope)
        });
    }
}
