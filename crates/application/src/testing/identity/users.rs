//! Users, registration, and the epoch outbox.

use super::MemoryIdentityStore;
use super::tables::Tables;
use crate::identity::{INVITATIONS_MAX, USERS_MAX};
use crate::ports::identity::{
    AdmissionStore, EpochOutbox, IdentityError, IdentityLimit, Invitation, NewInvitation, NewUser,
    PasswordHash, PendingEpoch, RegisterBy, RoleBinding, RoleScope, SessionsOnPassword, Subject, UniqueField,
    User, UserChange, UserStatus, UserStore,
};
use async_trait::async_trait;
use domain::{Actor, BuiltInRole, Digest, Email, ResourceKind, RoleName, Timestamp, UserId};

impl Tables {
    fn email_is_free(&self, email: &Email, but: Option<&UserId>) -> Result<(), IdentityError> {
        let others = self.users.values().filter(|(user, _)| Some(&user.id) != but);
        if others.map(|(user, _)| &user.email).any(|other| other == email) {
            return Err(IdentityError::Taken(UniqueField::Email));
        }
        Ok(())
    }

    fn create(&mut self, new: &NewUser) -> Result<User, IdentityError> {
        self.email_is_free(&new.email, None)?;
        if self.users.len() as u64 >= USERS_MAX {
            return Err(IdentityError::Full(IdentityLimit::Users, USERS_MAX));
        }
        let user = User {
            id: new.id.clone(),
            email: new.email.clone(),
            name: new.name.clone(),
            status: UserStatus::Active,
            second_factor_required: new.second_factor_required,
            created_at: new.at,
            updated_at: new.at,
        };
        if let Some(identity) = new.identity.clone() {
            if self.identities.contains_key(&identity) {
                return Err(IdentityError::Taken(UniqueField::ExternalIdentity));
            }
            self.identities.insert(identity, new.id.clone());
        }
        self.users.insert(new.id.clone(), (user.clone(), new.password.clone()));
        Ok(user)
    }
}

#[async_trait]
impl UserStore for MemoryIdentityStore {
    async fn create(&self, new: &NewUser) -> Result<User, IdentityError> {
        self.change(|tables| tables.create(new))
    }

    async fn get(&self, id: &UserId) -> Result<Option<User>, IdentityError> {
        self.read(|tables| tables.users.get(id).map(|(user, _)| user.clone()))
    }

    async fn by_email(&self, email: &Email) -> Result<Option<(User, Option<PasswordHash>)>, IdentityError> {
        self.read(|tables| tables.users.values().find(|(user, _)| user.email == *email).cloned())
    }

    async fn list(&self, after: Option<&UserId>, limit: u32) -> Result<Vec<User>, IdentityError> {
        self.read(|tables| {
            let later = tables.users.values().filter(|(user, _)| after.is_none_or(|after| user.id > *after));
            later.take(limit as usize).map(|(user, _)| user.clone()).collect()
        })
    }

    async fn change(&self, id: &UserId, change: &UserChange, at: Timestamp) -> Result<User, IdentityError> {
        MemoryIdentityStore::change(self, |tables| {
            let mut user = tables.user(id)?.clone();
            if let Some(email) = &change.email {
                tables.email_is_free(email, Some(id))?;
                user.email = email.clone();
            }
            // A second factor is now required, so invalidate the access tokens that were issued before this
            // requirement.
            if change.second_factor_required == Some(true) && !user.second_factor_required {
                tables.raise([id.clone()]);
            }
            user.name = change.name.clone().unwrap_or(user.name);
            user.second_factor_required =
                change.second_factor_required.unwrap_or(user.second_factor_required);

            let status = change.status.unwrap_or(user.status);
            if user.status == UserStatus::Active && status == UserStatus::Deactivated {
                tables.revoke_sessions(|session| session.user == *id);
                let giver = Actor::User(id.clone());
                tables.invitations.retain(|_, invitation| invitation.invited_by != giver);
                tables.raise([id.clone()]);
            }

            user.status = status;
            user.updated_at = at;
            if let Some((kept, _)) = tables.users.get_mut(id) {
                *kept = user.clone();
            }
            Ok(user)
        })
    }

    async fn password(&self, id: &UserId) -> Result<Option<PasswordHash>, IdentityError> {
        self.read(|tables| tables.users.get(id).and_then(|(_, password)| password.clone()))
    }

    async fn set_password(
        &self,
        id: &UserId,
        before: Option<&PasswordHash>,
        password: &PasswordHash,
        sessions: SessionsOnPassword<'_>,
        at: Timestamp,
    ) -> Result<bool, IdentityError> {
        MemoryIdentityStore::change(self, |tables| {
            let (user, kept) = tables.users.get_mut(id).ok_or(IdentityError::Missing(ResourceKind::User))?;
            if kept.as_ref() != before {
                return Ok(false);
            }
            *kept = Some(password.clone());
            let keep = match sessions {
                SessionsOnPassword::Stay => return Ok(true),
                SessionsOnPassword::End => None,
                SessionsOnPassword::EndExcept(session) => Some(session),
            };
            user.updated_at = at;
            tables.revoke_sessions(|session| session.user == *id && Some(&session.id) != keep);
            tables.raise([id.clone()]);
            Ok(true)
        })
    }
}

#[async_trait]
impl AdmissionStore for MemoryIdentityStore {
    async fn register(&self, new: &NewUser, by: &RegisterBy) -> Result<User, IdentityError> {
        self.change(|tables| {
            let (role, scope, granted_by) = match by {
                RegisterBy::Open => return tables.create(new),
                RegisterBy::Bootstrap if !tables.users.is_empty() => {
                    return Err(IdentityError::Taken(UniqueField::FirstUser));
                }
                RegisterBy::Bootstrap => {
                    let role = RoleName::parse(BuiltInRole::PlatformAdmin.as_str());
                    (role.expect("a built-in role has a valid name"), RoleScope::Platform, Actor::System)
                }
                RegisterBy::Invitation(token) => {
                    let found = tables.invitations.get(token).cloned();
                    let good = |found: &Invitation| found.email == new.email && new.at < found.expires_at;
                    let found = found.filter(good).ok_or(IdentityError::Missing(ResourceKind::Invitation))?;
                    tables.invitations.remove(token);
                    match found.role {
                        None => return tables.create(new),
                        Some((role, scope)) => (role, scope, found.invited_by),
                    }
                }
            };

            let user = tables.create(new)?;
            let subject = Subject::User(user.id.clone());
            let environments = None;
            let key_prefixes = None;
            let granted_at = new.at;
            tables.bind(&RoleBinding {
                subject,
                role,
                scope,
                environments,
                key_prefixes,
                granted_by,
                granted_at,
            })?;
            Ok(user)
        })
    }

    async fn is_empty(&self) -> Result<bool, IdentityError> {
        self.read(|tables| tables.users.is_empty())
    }

    async fn invite(&self, new: &NewInvitation) -> Result<(), IdentityError> {
        self.change(|tables| {
            if let Some((role, scope)) = &new.role {
                tables.permissions(role, scope)?;
                tables.has_place(scope)?;
            }
            let scope = |invitation: &Invitation| invitation.role.as_ref().map(|(_, scope)| scope.clone());
            tables.invitations.retain(|_, old| old.email != new.email || scope(old) != scope(new));
            if tables.invitations.len() as u64 >= INVITATIONS_MAX {
                return Err(IdentityError::Full(IdentityLimit::Invitations, INVITATIONS_MAX));
            }
            tables.invitations.insert(new.token, new.clone());
            Ok(())
        })
    }

    async fn invitation(&self, token: &Digest) -> Result<Option<Invitation>, IdentityError> {
        self.read(|tables| tables.invitations.get(token).cloned())
    }

    async fn invitations(&self, at: Timestamp, limit: u32) -> Result<Vec<Invitation>, IdentityError> {
        self.read(|tables| {
            let open = tables.invitations.values().filter(|invitation| at < invitation.expires_at);
            let mut open: Vec<Invitation> = open.cloned().collect();
            open.sort_by_key(|invitation| std::cmp::Reverse(invitation.created_at));
            open.truncate(limit as usize);
            open
        })
    }

    async fn revoke(&self, token: &Digest) -> Result<bool, IdentityError> {
        self.change(|tables| Ok(tables.invitations.remove(token).is_some()))
    }
}

#[async_trait]
impl EpochOutbox for MemoryIdentityStore {
    async fn pending(&self, limit: u32) -> Result<Vec<PendingEpoch>, IdentityError> {
        self.read(|tables| tables.outbox.iter().take(limit as usize).cloned().collect())
    }

    async fn done(&self, ids: &[i64]) -> Result<(), IdentityError> {
        self.change(|tables| {
            tables.outbox.retain(|entry| !ids.contains(&entry.id));
            Ok(())
        })
    }
}
