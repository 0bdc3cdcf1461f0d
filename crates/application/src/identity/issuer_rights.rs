//! Checks the issuer of an invitation or a password reset when the token is used. The issuer must still have the right
//! to issue such a token.

use super::RegistrationMode;
use super::callers::{AuthorizedCaller, Callers, newest_view};
use super::epochs::Epochs;
use super::role_checks::{RoleChecks, grant_permission};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{
    AdmissionStore, IdentityError, Invitation, NewUser, RegisterBy, RoleScope, UniqueField, User,
};
use crate::request::RequestContext;
use domain::{Actor, KeyRef, Permission, Resource, ResourceKind, State};
use std::sync::Arc;

/// Checks the current rights of issuers.
#[derive(Clone, Debug)]
pub(super) struct IssuerRights {
    pub(super) callers: Callers,
    pub(super) roles: RoleChecks,
}

impl IssuerRights {
    /// Whether the actor still has the right to reset this user's password.
    pub(super) async fn may_still_reset(&self, actor: &Actor, user: &User) -> Result<bool, Error> {
        as_permission(self.check_could_reset(actor, user).await)
    }

    async fn check_could_reset(&self, actor: &Actor, user: &User) -> Result<(), Error> {
        let issuer = self.issuer(actor.clone()).await?;
        issuer.ctx.require(&issuer.view, Permission::UserWrite, Resource::Platform, self.callers.now())?;
        self.callers.check_holds_rights_of(&issuer, user).await
    }

    async fn check_could_invite(&self, invitation: &Invitation) -> Result<(), Error> {
        let issuer = self.issuer(self.inviter(invitation).await?).await?;
        if has_ended_with_secret(invitation, &issuer.ctx.actor, &issuer.view.state) {
            return Err(Error::Unauthenticated("the secret that sent the invitation has ended".to_owned()));
        }
        let scope = invitation.role.as_ref().map(|(_, scope)| scope);
        let (permission, resource) =
            scope.map_or((Permission::UserWrite, Resource::Platform), grant_permission);
        issuer.ctx.require(&issuer.view, permission, resource, self.callers.now())?;
        match &invitation.role {
            Some((role, scope)) => self.roles.check_may_grant(&issuer, role, scope, None, None).await,
            None => Ok(()),
        }
    }

    /// The actor that created an invitation. The release of format 1 stored API keys without their project, like
    /// platform keys. If there is no such platform key, the key belongs to the project of the invitation.
    async fn inviter(&self, invitation: &Invitation) -> Result<Actor, Error> {
        if let Actor::ApiKey(key @ KeyRef { project: None, id }) = &invitation.invited_by
            && let Some((_, RoleScope::Project(project))) = &invitation.role
            && newest_view(&self.callers.replica).await?.0.state.api_key(key).is_none()
        {
            return Ok(Actor::ApiKey(KeyRef { project: Some(project.clone()), id: id.clone() }));
        }
        Ok(invitation.invited_by.clone())
    }

    /// The issuer with its current rights. Fails if the issuer is an API key that no longer exists.
    async fn issuer(&self, actor: Actor) -> Result<AuthorizedCaller, Error> {
        let (view, _) = newest_view(&self.callers.replica).await?;
        let mut ctx = RequestContext::new(actor, self.callers.replica.env.ids.request_id());
        if let Actor::User(user) = &ctx.actor {
            let rights = self.callers.rights.without_enrolment(user, view.state.epoch(user)).await?;
            ctx.user_rights = Some(Arc::new(rights));
        }
        ctx.check_credential(&view, self.callers.now())?;
        Ok(AuthorizedCaller { ctx, view })
    }
}

/// Registers users.
#[derive(Clone)]
pub(super) struct Registrations {
    pub(super) admissions: Arc<dyn AdmissionStore>,
    pub(super) issuers: IssuerRights,
    pub(super) epochs: Epochs,
    pub(super) mode: RegistrationMode,
}

debug_by_name!(Registrations);

impl Registrations {
    /// Registers the first user. Fails with `RegistrationClosed` if a user already exists.
    pub(super) async fn register_first(&self, new: &NewUser) -> Result<User, Error> {
        match self.admissions.register(new, &RegisterBy::Bootstrap).await {
            Err(IdentityError::Taken(UniqueField::FirstUser)) => Err(Error::RegistrationClosed),
            registered => {
                let user = registered?;
                self.epochs.flush_epochs().await;
                Ok(user)
            }
        }
    }

    /// Registers a user. An invitation is valid only while its issuer could still issue it; otherwise fails
    /// with `RegistrationClosed`.
    pub(super) async fn register_user(&self, new: &NewUser, by: &RegisterBy) -> Result<User, Error> {
        if let RegisterBy::Invitation(token) = by {
            // An older database may have invitations that were used or revoked. The comparison removes them.
            self.issuers.callers.rights.locks.admit(None).await?;
            let invitation = self.admissions.invitation(token).await?;
            let invitation = invitation.ok_or(Error::RegistrationClosed)?;
            if !as_permission(self.issuers.check_could_invite(&invitation).await)? {
                return Err(Error::RegistrationClosed);
            }
        }
        match self.admissions.register(new, by).await {
            Err(IdentityError::Missing(ResourceKind::Invitation)) => Err(Error::RegistrationClosed),
            registered => {
                let user = registered?;
                self.epochs.flush_epochs().await;
                Ok(user)
            }
        }
    }
}

/// Whether the issuer is an API key that was rotated without an overlap after it had sent the invitation.
pub(super) fn has_ended_with_secret(invitation: &Invitation, issuer: &Actor, state: &State) -> bool {
    state.key_of(issuer).and_then(|key| key.secrets_ended_at).is_some_and(|end| invitation.created_at <= end)
}

/// Converts refusals into false; other errors stay errors.
fn as_permission(checked: Result<(), Error>) -> Result<bool, Error> {
    match checked {
        Ok(()) => Ok(true),
        Err(
            Error::Unauthenticated(_)
            | Error::Forbidden(_)
            | Error::BeyondOwnRights
            | Error::NotFound { .. }
            | Error::Invalid { .. },
        ) => Ok(false),
        Err(failure) => Err(failure),
    }
}
