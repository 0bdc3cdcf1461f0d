//! Authentication of callers, and checks of their rights.

use super::durations::later;
use super::rights::Rights;
pub(super) use super::views::newest_view;
use crate::commit::Committer;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::{View, identity as port};
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use domain::access::{Denial, Scope, holds};
use domain::{Actor, Permission, Resource, ResourceKind, Timestamp, UserId};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// How long a sign-in counts as recent.
const RECENT_SIGN_IN: Duration = Duration::from_mins(10);
/// The method of a session that was opened with a sign-in code.
pub(super) const BY_CODE: &str = "code";

/// An authenticated caller, and the view in which it was checked.
pub(super) struct AuthorizedCaller {
    pub(super) ctx: RequestContext,
    pub(super) view: View,
}

/// Authenticates callers and checks their rights.
#[derive(Clone)]
pub(super) struct Callers {
    pub(super) replica: LocalReplica,
    pub(super) committer: Committer,
    pub(super) users: Arc<dyn port::UserStore>,
    pub(super) sessions: Arc<dyn port::SessionStore>,
    pub(super) rights: Rights,
}

debug_by_name!(Callers);

impl Callers {
    pub(super) fn now(&self) -> Timestamp {
        self.replica.now()
    }

    /// Authenticates the caller. Without a leader, this node may not know that an access token was revoked. In that
    /// case the node looks up the user's session and rights in the database.
    pub(super) async fn authenticate(&self, ctx: &RequestContext) -> Result<AuthorizedCaller, Error> {
        let (view, unconfirmed) = newest_view(&self.replica).await?;
        let mut ctx = ctx.clone();
        ctx.check_credential(&view, self.now())?;
        if let (Actor::User(user), true) = (&ctx.actor, unconfirmed) {
            let live = match &ctx.session {
                Some(session) => self.sessions.is_live(session, self.now()).await?,
                None => false,
            };
            if !live {
                return Err(Denial::Outdated.into());
            }
            let resolved = self.rights.resolve(user, view.state.epoch(user)).await?;
            ctx.user_rights = Some(Arc::new(resolved.rights));
        }
        Ok(AuthorizedCaller { ctx, view })
    }

    /// Checks that the caller has `permission` on `resource`.
    pub(super) async fn require(
        &self,
        ctx: &RequestContext,
        permission: Permission,
        resource: Resource<'_>,
    ) -> Result<AuthorizedCaller, Error> {
        let caller = self.authenticate(ctx).await?;
        caller.ctx.require(&caller.view, permission, resource, self.now())?;
        Ok(caller)
    }

    /// Like [`Self::require`], for a change. Also refuses dry runs, because changes to identity data do not support
    /// them.
    pub(super) async fn require_for_change(
        &self,
        ctx: &RequestContext,
        permission: Permission,
        resource: Resource<'_>,
    ) -> Result<AuthorizedCaller, Error> {
        refuse_dry_run(ctx)?;
        self.require(ctx, permission, resource).await
    }

    /// The calling user. Fails for other principals.
    pub(super) async fn require_user(
        &self,
        ctx: &RequestContext,
    ) -> Result<(UserId, AuthorizedCaller), Error> {
        let caller = self.authenticate(ctx).await?;
        match &ctx.actor {
            Actor::User(user) => Ok((user.clone(), caller)),
            Actor::System | Actor::ApiKey(_) => Err(Error::Forbidden(Denial::OutOfScope)),
        }
    }

    /// Like [`Self::require_user`], but also fails for dry runs and for users who must first set up a second factor.
    pub(super) async fn require_enrolled_user(&self, ctx: &RequestContext) -> Result<port::User, Error> {
        refuse_dry_run(ctx)?;
        let (id, _) = self.require_user(ctx).await?;
        let user = self.user(&id).await?;
        if self.rights.must_enrol(&id).await? {
            return Err(Error::SecondFactorRequired);
        }
        Ok(user)
    }

    /// The caller's session, if the user proved their identity for it a short time ago. A sign-in code is no such
    /// proof. `what` names the action in the refusal.
    pub(super) async fn require_recent_sign_in(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        what: &str,
    ) -> Result<port::Session, Error> {
        let live = self.sessions.list(user, self.now()).await?;
        let present = live.into_iter().find(|session| Some(&session.id) == ctx.session.as_ref());
        present
            .filter(|session| {
                session.method != BY_CODE && self.now() < later(session.created_at, RECENT_SIGN_IN)
            })
            .ok_or_else(|| Error::Unauthenticated(format!("{what} needs a recent sign-in; sign in again")))
    }

    /// Checks that the caller has all of these permissions in the whole scope.
    pub(super) fn check_holds(
        &self,
        caller: &AuthorizedCaller,
        permissions: &BTreeSet<Permission>,
        scope: Scope<'_>,
    ) -> Result<(), Error> {
        if holds(&caller.view.state, caller.ctx.principal(), permissions, scope, self.now())? {
            Ok(())
        } else {
            Err(Error::BeyondOwnRights)
        }
    }

    /// Checks that the caller has all permissions everywhere.
    pub(super) fn check_holds_everything(&self, caller: &AuthorizedCaller) -> Result<(), Error> {
        self.check_holds(caller, &Permission::ALL.iter().copied().collect(), EVERYWHERE)
    }

    /// Checks that the caller has all rights of the user. A role in an organisation counts for all projects, because
    /// the organisation may own any project later. For a deactivated user the caller needs all permissions, because the
    /// rights that the user would regain are unknown.
    pub(super) async fn check_holds_rights_of(
        &self,
        caller: &AuthorizedCaller,
        user: &port::User,
    ) -> Result<(), Error> {
        if user.status == port::UserStatus::Deactivated {
            return self.check_holds_everything(caller);
        }
        for grant in self.rights.grants(&user.id, port::GrantHorizon::Ever).await? {
            self.check_holds(caller, &grant.permissions, grant.scope())?;
        }
        Ok(())
    }

    /// The user with this id. Fails with `NotFound`.
    pub(super) async fn user(&self, id: &UserId) -> Result<port::User, Error> {
        self.users.get(id).await?.ok_or_else(|| Error::not_found(ResourceKind::User, id))
    }
}

/// The scope of the platform and all projects.
pub(super) const EVERYWHERE: Scope<'static> = Scope { project: None, environments: None, key_prefixes: None };

/// Refuses an administrator's action on their own account, because it would bypass the password check.
pub(super) fn refuse_own_account(ctx: &RequestContext, user: &UserId, does: &str) -> Result<(), Error> {
    if ctx.actor == Actor::User(user.clone()) {
        return Err(Error::Invalid { field: "user", message: format!("is your own account; {does}") });
    }
    Ok(())
}

/// Refuses dry runs where they are not supported.
pub(super) fn refuse_dry_run(ctx: &RequestContext) -> Result<(), Error> {
    if ctx.dry_run {
        let message = "changes to users and their rights do not support dry runs".to_owned();
        return Err(Error::Invalid { field: "dry_run", message });
    }
    Ok(())
}
