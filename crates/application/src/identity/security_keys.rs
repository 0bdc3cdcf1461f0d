//! Adding and removing security keys and passkeys.

use super::audit_trail::AuditedAction;
use super::callers::refuse_dry_run;
use super::pending_steps::StepId;
use super::{AuditAction, Factors};
use crate::error::Error;
use crate::ports::identity::{KeyRemoval, PendingStep, RelyingParty, SecurityKey, VerifiedKey};
use crate::request::RequestContext;
use domain::{Digest, KeyLabel, ResourceKind, SessionId, UserId};
use secrecy::SecretString;

/// Maximum number of security keys of a user.
const KEYS_MAX: usize = 20;

/// The forms of a user's second factor.
#[derive(Clone, Debug)]
pub struct FactorMethods {
    pub keys: Vec<SecurityKey>,
    /// Whether the user has one-time passwords.
    pub has_totp: bool,
    /// Whether this node can check keys.
    pub keys_available: bool,
}

/// A new key.
#[derive(Clone, Debug)]
pub struct AddedKey {
    pub key: SecurityKey,
    /// The recovery codes, if the key is the user's first second factor. Returned only once.
    pub recovery_codes: Vec<SecretString>,
}

/// A step that only the caller's session may finish.
pub(super) fn own_step<'a>(ctx: &'a RequestContext, user: &'a UserId, kind: PendingStep) -> StepId<'a> {
    StepId { user, kind, owner: ctx.session.as_ref().map_or("", SessionId::as_str) }
}

fn refused(message: impl Into<String>) -> Error {
    Error::Invalid { field: "credential", message: message.into() }
}

impl Factors {
    /// The caller's keys, and whether the caller has one-time passwords.
    pub async fn methods(&self, ctx: &RequestContext) -> Result<FactorMethods, Error> {
        let (id, _) = self.callers.require_user(ctx).await?;
        let factor = self.checks.factors.get(&id).await?;
        Ok(FactorMethods {
            keys: self.checks.keys.list(&id).await?,
            has_totp: factor.is_some_and(|factor| factor.confirmed && !factor.sealed.is_empty()),
            keys_available: self.checks.relying_party.is_some(),
        })
    }

    /// Begins to add a key, and returns the options for the browser. Needs the same proof as [`Self::begin`].
    pub async fn begin_key(
        &self,
        ctx: &RequestContext,
        password: Option<&SecretString>,
    ) -> Result<String, Error> {
        refuse_dry_run(ctx)?;
        let (id, _) = self.callers.require_user(ctx).await?;
        let user = self.callers.user(&id).await?;
        let party = self.relying_party()?;
        self.prove(ctx, &user, AuditAction::FactorKeyAdd, password).await?;
        let keys = self.checks.keys.list(&id).await?;
        if keys.len() >= KEYS_MAX {
            return Err(refused(format!("a user may have {KEYS_MAX} security keys; remove one first")));
        }
        let ceremony = party.begin_registration(&user, &keys).map_err(refused)?;
        self.checks.pending.begin(own_step(ctx, &id, PendingStep::KeyRegistration), ceremony.state).await?;
        Ok(ceremony.options)
    }

    /// Adds the key that made `response`. The first second factor of a user ends all other sessions.
    pub async fn add_key(
        &self,
        ctx: &RequestContext,
        name: KeyLabel,
        response: &str,
    ) -> Result<AddedKey, Error> {
        refuse_dry_run(ctx)?;
        let (user, _) = self.callers.require_user(ctx).await?;
        let state = self.checks.pending.finish(own_step(ctx, &user, PendingStep::KeyRegistration)).await?;
        let state = state.ok_or_else(|| refused("this session has no open registration; start again"))?;
        let VerifiedKey { id, credential } =
            self.relying_party()?.finish_registration(&state, response).map_err(refused)?;
        let key = SecurityKey { id, name, credential, created_at: self.callers.now(), last_used_at: None };
        let (codes, digests) = self.recovery();
        let is_first = self.checks.keys.add(&user, &key, &digests, ctx.session.as_ref()).await?;
        let act = AuditedAction::done(AuditAction::FactorKeyAdd, &user)
            .with("key", id)
            .with("name", key.name.as_str());
        self.changes.record(ctx, act).await;
        Ok(AddedKey { key, recovery_codes: if is_first { codes } else { Vec::new() } })
    }

    /// Removes one of the caller's keys, unless it is the last form of the second factor.
    pub async fn remove_key(
        &self,
        ctx: &RequestContext,
        id: &Digest,
        password: Option<&SecretString>,
    ) -> Result<(), Error> {
        let user = self.callers.require_enrolled_user(ctx).await?;
        self.prove(ctx, &user, AuditAction::FactorKeyRemove, password).await?;
        match self.checks.keys.remove(&user.id, id).await? {
            KeyRemoval::Removed => {}
            KeyRemoval::Missing => return Err(Error::not_found(ResourceKind::SecondFactor, id)),
            KeyRemoval::LastFactor => {
                let message =
                    "this key is your only second factor; add another one, or remove the second factor"
                        .to_owned();
                return Err(Error::Invalid { field: "security_key", message });
            }
        }
        self.changes
            .record(ctx, AuditedAction::done(AuditAction::FactorKeyRemove, &user.id).with("key", id))
            .await;
        Ok(())
    }

    fn relying_party(&self) -> Result<&dyn RelyingParty, Error> {
        let missing = || refused("security keys need a public URL with a host name in the settings");
        self.checks.relying_party.as_deref().ok_or_else(missing)
    }
}
