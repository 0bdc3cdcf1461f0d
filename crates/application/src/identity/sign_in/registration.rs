//! Registration and bootstrap.

use super::{Bootstrap, Register, SignIn};
use crate::error::Error;
use crate::identity::audit_trail::AuditedAction;
use crate::identity::throttle::TokenGuess;
use crate::identity::{AnonymousCaller, AuditAction, RegistrationMode};
use crate::ports::identity::{RegisterBy, TokenKind, User};
use domain::{Digest, Email};
use secrecy::{ExposeSecret, SecretString};

impl SignIn {
    /// Creates the first platform administrator with the bootstrap token, while there are no users. Failed attempts are
    /// throttled by client address.
    pub async fn bootstrap(&self, caller: &AnonymousCaller, request: Bootstrap) -> Result<User, Error> {
        let attempt = self.guard.throttling.bootstrap_attempt(&caller.origin.address);
        self.guard.throttling.begin_attempt(&attempt).await?;
        let token_digest = Digest::of(&[request.token.expose_secret().as_bytes()]);
        if self.bootstrap != Some(token_digest) || !self.registrations.admissions.is_empty().await? {
            self.guard.throttling.fail_attempt(&attempt).await;
            self.guard
                .audit_failure(caller, None, AuditedAction::failed(AuditAction::AuthBootstrap, "platform"))
                .await;
            return Err(Error::RegistrationClosed);
        }
        self.guard.throttling.succeed_attempt(&attempt).await?;
        let new = self.passwords.new_user(request.email, request.name, &request.password).await?;
        let user = self.registrations.register_first(&new).await?;
        self.guard
            .audit
            .audit_token_use(caller, &user.id, AuditedAction::done(AuditAction::AuthBootstrap, &user.id))
            .await;
        Ok(user)
    }

    /// Registers a user, if the registration mode allows it. In open mode the response reveals whether an e-mail
    /// address is in use, because there is no confirmation by e-mail that could hide this fact.
    pub async fn register(&self, caller: &AnonymousCaller, request: Register) -> Result<User, Error> {
        match (self.registrations.mode, &request.invitation) {
            (RegistrationMode::Closed, _) | (RegistrationMode::Invitation, None) => {
                self.guard
                    .audit_failure(caller, None, AuditedAction::failed(AuditAction::AuthRegister, "unknown"))
                    .await;
                Err(Error::RegistrationClosed)
            }
            (_, Some(token)) => {
                let by = self.invited(caller, &request.email, token).await?;
                self.register_with(caller, request, &by).await
            }
            (RegistrationMode::Open, None) => {
                let attempt = self.guard.throttling.register_attempt(&caller.origin.address);
                self.guard.throttling.begin_attempt(&attempt).await?;
                let user = self.register_with(caller, request, &RegisterBy::Open).await;
                match &user {
                    Ok(_) => self.guard.throttling.withdraw_attempt(&attempt).await?,
                    Err(_) => self.guard.throttling.fail_attempt(&attempt).await,
                }
                user
            }
        }
    }

    /// Checks an invitation for this e-mail address. Runs before an attempt is counted or a password is hashed.
    async fn invited(
        &self,
        caller: &AnonymousCaller,
        email: &Email,
        token: &SecretString,
    ) -> Result<RegisterBy, Error> {
        let digest = self.steps.sessions.opaque.digest(TokenKind::Invitation, token.expose_secret());
        let found = match &digest {
            Some(digest) => self.registrations.admissions.invitation(digest).await?,
            None => None,
        };
        let good = found.filter(|found| found.email == *email && self.callers.now() < found.expires_at);
        if let Some((digest, _)) = digest.zip(good) {
            return Ok(RegisterBy::Invitation(digest));
        }
        self.guard.throttling.count_bad_token(TokenGuess::Invitation, &caller.origin.address).await?;
        self.guard
            .audit_failure(caller, None, AuditedAction::failed(AuditAction::AuthRegister, "invitation"))
            .await;
        Err(Error::RegistrationClosed)
    }

    async fn register_with(
        &self,
        caller: &AnonymousCaller,
        request: Register,
        by: &RegisterBy,
    ) -> Result<User, Error> {
        let new = self.passwords.new_user(request.email, request.name, &request.password).await?;
        let user = match self.registrations.register_user(&new, by).await {
            Err(Error::RegistrationClosed) => {
                let act = AuditedAction::failed(AuditAction::AuthRegister, "invitation");
                self.guard.audit_failure(caller, None, act).await;
                return Err(Error::RegistrationClosed);
            }
            registered => registered?,
        };
        self.guard
            .audit
            .audit_token_use(caller, &user.id, AuditedAction::done(AuditAction::AuthRegister, &user.id))
            .await;
        Ok(user)
    }
}
