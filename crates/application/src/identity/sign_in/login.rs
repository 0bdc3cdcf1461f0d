//! The two steps of a sign-in: password and second factor.

use super::{AnswerChallenge, Challenge, Login, SessionTokens, SignIn, SignInResult, SignInSteps};
use crate::error::Error;
use crate::identity::audit_trail::{AuditedAction, cut};
use crate::identity::challenge::{CHALLENGE_VALIDITY, FirstStep, PendingChallenge};
use crate::identity::throttle::TokenGuess;
use crate::identity::{AnonymousCaller, AuditAction};
use crate::ports::identity::{PasswordHash, PasswordVerdict, PresentedCredentials, User, UserStatus};
use domain::Digest;
use secrecy::ExposeSecret;

/// A sign-in whose account was looked up, and whose password is not checked yet.
#[derive(Debug)]
pub struct PendingLogin {
    request: Login,
    /// The user and the password hash; `None` for an unknown account.
    found: Option<(User, Option<PasswordHash>)>,
    recent_network: Option<String>,
}

impl PendingLogin {
    /// Whether the account has recently signed in from the client's address or from the same network.
    pub fn is_from_recent_network(&self) -> bool {
        self.recent_network.is_some()
    }
}

impl SignIn {
    /// The first step of a sign-in: [`Self::look_up`], then [`Self::check_password`].
    pub async fn login(&self, caller: &AnonymousCaller, request: Login) -> Result<SignInResult, Error> {
        let pending = self.look_up(caller, request).await?;
        self.check_password(caller, pending).await
    }

    /// Looks up the account and the networks that it has recently signed in from. Does not count as an attempt.
    pub async fn look_up(&self, caller: &AnonymousCaller, request: Login) -> Result<PendingLogin, Error> {
        let mut found = None;
        // Looks up every form, so that the duration does not reveal which of them exists.
        for form in request.email.forms() {
            found = found.or(self.passwords.users.by_email(form).await?);
        }
        let user = found.as_ref().map(|(user, _)| &user.id);
        let recent_network = self.guard.throttling.recent_network(user, &caller.origin.address).await?;
        Ok(PendingLogin { request, found, recent_network })
    }

    /// Checks the password. Neither the response nor its timing reveals the reason for a failure: an unknown user, a
    /// deactivated user, or a wrong password.
    pub async fn check_password(
        &self,
        caller: &AnonymousCaller,
        pending: PendingLogin,
    ) -> Result<SignInResult, Error> {
        let PendingLogin { request, found, recent_network } = pending;
        let throttling = &self.guard.throttling;
        // All spellings that lead to an account share its throttle, and no two accounts share one.
        let account = found.as_ref().map_or(request.email.most_folded(), |(user, _)| &user.email);
        let attempt =
            throttling.sign_in_attempt(account.as_str(), recent_network.as_deref(), &caller.origin.address);
        throttling.begin_attempt(&attempt).await?;

        let stored_hash = found.as_ref().and_then(|(_, stored_hash)| stored_hash.as_ref());
        let verdict = match self.passwords.check(&request.password, stored_hash).await {
            Ok(verdict) => verdict,
            Err(busy) => {
                // No password was tried, so the attempt must not count as a failure.
                throttling.withdraw_attempt(&attempt).await?;
                return Err(busy.into());
            }
        };

        let user = found.as_ref().map(|(user, _)| user);
        let active = user.filter(|user| user.status == UserStatus::Active);
        let right = active.zip(stored_hash).filter(|_| verdict != PasswordVerdict::Wrong);
        let Some((user, stored_hash)) = right else {
            throttling.fail_attempt(&attempt).await;
            let mut act = AuditedAction::failed(
                AuditAction::AuthLogin,
                user.map_or("unknown", |user| user.id.as_str()),
            );
            // Only the audit gets this reason. In the response, it would tell anybody that the account exists.
            if stored_hash.is_some_and(|hash| self.passwords.hasher.lacks_pepper(hash)) {
                act = act.with("reason", "the node lacks the pepper of the password");
            }
            self.guard.audit_failure(caller, user.map(|user| &user.id), act).await;
            return Err(Error::SignInFailed);
        };

        throttling.succeed_attempt(&attempt).await?;
        let stored_hash = match verdict {
            PasswordVerdict::RightButOld => self.passwords.rehash(user, &request.password, stored_hash).await,
            PasswordVerdict::Right | PasswordVerdict::Wrong => stored_hash.clone(),
        };
        let step = FirstStep { method: "password".to_owned(), device: request.device };
        self.steps.after_first_step(caller, user, Some(stored_hash), step).await
    }

    /// The second step: the second factor. A challenge allows five attempts and one success.
    pub async fn second_factor(
        &self,
        caller: &AnonymousCaller,
        request: AnswerChallenge,
    ) -> Result<SessionTokens, Error> {
        let throttling = &self.guard.throttling;
        let address = &caller.origin.address;
        let Some(pending) = self.steps.challenges.open_challenge(&request.challenge) else {
            throttling.count_bad_token(TokenGuess::Challenge, address).await?;
            let act = AuditedAction::failed(AuditAction::AuthSecondFactor, "unknown");
            self.guard.audit_failure(caller, None, act).await;
            return Err(Error::SecondFactorFailed);
        };

        let challenge = Digest::of(&[request.challenge.expose_secret().as_bytes()]).to_string();
        let attempt = throttling.factor_attempt(&challenge, &pending.user, address).await?;
        throttling.begin_attempt(&attempt).await?;

        let Some((user, factor, password)) = self.steps.challenges.challenge_subject(&pending).await? else {
            throttling.fail_attempt(&attempt).await;
            return self.factor_failed(caller, &pending).await;
        };
        if self.steps.factors.lacks_key(&user, &factor, &request.answer) {
            // No code was tried, so a recovery code must not be delayed.
            throttling.withdraw_attempt(&attempt).await?;
            let act = AuditedAction::failed(AuditAction::AuthSecondFactor, &user.id)
                .with("reason", "the node lacks the cluster key of the second factor");
            self.guard.audit_failure(caller, Some(&user.id), act).await;
            return Err(Error::ClusterKeyMissing);
        }

        let Some(how) = self.steps.factors.check_factor(&user, &factor, &request.answer, &pending.id).await?
        else {
            throttling.fail_attempt(&attempt).await;
            return self.factor_failed(caller, &pending).await;
        };

        let FirstStep { method, device } = pending.first;
        let method = format!("{method}+{how}");
        throttling.succeed_attempt(&attempt).await?;
        let credentials = PresentedCredentials { password, second_factor: true };
        self.steps.sessions.open(caller, &user, credentials, FirstStep { method, device }).await
    }

    async fn factor_failed(
        &self,
        caller: &AnonymousCaller,
        pending: &PendingChallenge,
    ) -> Result<SessionTokens, Error> {
        let act = AuditedAction::failed(AuditAction::AuthSecondFactor, &pending.user);
        self.guard.audit_failure(caller, Some(&pending.user), act).await;
        Err(Error::SecondFactorFailed)
    }
}

impl SignInSteps {
    /// Continues after the first step: issues a challenge, or opens the session. `password` is the stored hash
    /// of the checked password; `None` after a sign-in through a provider.
    pub(in crate::identity) async fn after_first_step(
        &self,
        caller: &AnonymousCaller,
        user: &User,
        password: Option<PasswordHash>,
        step: FirstStep,
    ) -> Result<SignInResult, Error> {
        let step = FirstStep { device: cut(&step.device).to_owned(), ..step };
        if let Some(factor) = self.factors.factors.get(&user.id).await?.filter(|factor| factor.confirmed) {
            let stored_hash = match password {
                Some(checked) => Some(checked),
                None => self.challenges.users.password(&user.id).await?,
            };
            let challenge = self.challenges.challenge(user, stored_hash.as_ref(), &factor, step);
            return Ok(SignInResult::Challenge(Challenge {
                challenge,
                expires_in_s: CHALLENGE_VALIDITY.as_secs(),
            }));
        }
        let credentials = PresentedCredentials { password, second_factor: false };
        let signed = self.sessions.open(caller, user, credentials, step).await?;
        Ok(SignInResult::Session(Box::new(signed)))
    }
}
