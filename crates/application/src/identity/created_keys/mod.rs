//! API keys created by a user. They stay valid after the user is deactivated, unless they are revoked.

mod known_secrets;

use super::audit_trail::AuditedAction;
use super::callers::AuthorizedCaller;
use super::{AuditAction, Users};
use crate::error::Error;
use crate::request::RequestContext;
use domain::{Actor, ApiKey, Command, KeyRef, Permission, Resource, State, UserId};

/// Maximum number of API keys that one request lists or revokes.
pub const CREATED_KEYS_MAX: usize = 1000;

/// The API keys that a user created, directly or through API keys that the user created.
#[derive(Clone, Debug, Default)]
pub struct CreatedKeys {
    /// The number of keys that this request revoked.
    pub revoked: u64,
    /// The valid keys that the caller may read, at most [`CREATED_KEYS_MAX`].
    pub left: Vec<ApiKey>,
    /// The number of valid keys that are not listed.
    pub more: u64,
}

impl Users {
    /// The API keys that a user created, directly or through API keys that the user created.
    pub async fn created_keys(&self, ctx: &RequestContext, user: &UserId) -> Result<CreatedKeys, Error> {
        let caller = self.callers.require(ctx, Permission::UserRead, Resource::Platform).await?;
        self.callers.user(user).await?;
        self.valid_keys(&caller, user).await
    }

    /// Handles the API keys that a deactivated user created. With `revoke`, revokes the keys that the caller may
    /// revoke. Returns the remaining keys.
    pub(super) async fn offboard_keys(
        &self,
        ctx: &RequestContext,
        user: &UserId,
        revoke: bool,
    ) -> Result<CreatedKeys, Error> {
        let caller = self.callers.require_for_change(ctx, Permission::UserWrite, Resource::Platform).await?;

        let mut revoked = 0;
        if revoke {
            // A key without an origin is found through the key that created it. So revoke it first, or a retry would
            // not find it.
            let made = self.keys_made_by(&caller.view.state, user).await?.into_iter().rev();
            let keys: Vec<KeyRef> = made.map(|key| key.key.clone()).take(CREATED_KEYS_MAX).collect();
            for key in keys {
                match self.callers.committer.commit(ctx, Command::RevokeApiKey { key }).await {
                    Ok(_) => revoked += 1,
                    // The key is already revoked, or stays valid because the caller may not revoke it.
                    Err(Error::Rejected(_) | Error::Forbidden(_)) => {}
                    Err(error) => return Err(error),
                }
            }
        }

        let after = self.callers.authenticate(ctx).await?;
        let left = CreatedKeys { revoked, ..self.valid_keys(&after, user).await? };
        let remaining = left.left.len() as u64 + left.more;
        let act =
            AuditedAction::done(AuditAction::UserKeys, user).with("revoked", revoked).with("left", remaining);
        self.changes.audit.audit_action(ctx, act).await;
        Ok(left)
    }

    /// The valid keys that a user created. Lists only the keys that the caller may read.
    pub(super) async fn valid_keys(
        &self,
        caller: &AuthorizedCaller,
        user: &UserId,
    ) -> Result<CreatedKeys, Error> {
        let now = self.callers.now();
        let mut found = CreatedKeys::default();
        for key in self.keys_made_by(&caller.view.state, user).await? {
            if key.expires_at.is_some_and(|expiry| expiry <= now) {
                continue;
            }
            let owner = key.key.project.as_ref().map_or(Resource::Platform, Resource::Project);
            let visible = caller.ctx.require(&caller.view, Permission::KeyRead, owner, now).is_ok();
            if visible && found.left.len() < CREATED_KEYS_MAX {
                found.left.push(key.clone());
            } else {
                found.more += 1;
            }
        }
        Ok(found)
    }

    /// Leaves out what a key of the user has created after the user's secret had ended.
    async fn keys_made_by<'a>(&self, state: &'a State, user: &UserId) -> Result<Vec<&'a ApiKey>, Error> {
        let creator = Actor::User(user.clone());
        let mut keys = state.api_keys_made_by(user);
        if keys.iter().any(|key| key.created_by != creator) {
            let known = Box::pin(self.known_secrets(state, user)).await?;
            let now = self.callers.now();
            keys.retain(|key| key.created_by == creator || known.reason_for_key(key, now).is_some());
        }
        Ok(keys)
    }
}
