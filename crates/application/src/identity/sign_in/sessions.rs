//! Opening and extending sessions.

use super::SessionTokens;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::identity::access_tokens::{AccessTokenIssuer, IssuedAccess};
use crate::identity::audit_trail::{AuditedAction, cut};
use crate::identity::challenge::FirstStep;
use crate::identity::durations::{later, millis};
use crate::identity::epochs::Epochs;
use crate::identity::sign_in_guard::SignInGuard;
use crate::identity::throttle::networks_of;
use crate::identity::{AnonymousCaller, AuditAction, IdentityRules};
use crate::ports::identity::{
    ClientInfo, IdentityError, NewSession, Observation, OpaqueTokens, PresentedCredentials, Rotate, Rotation,
    Session, SessionStore, TokenKind, User,
};
use domain::ResourceKind;
use secrecy::{ExposeSecret, SecretString};
use std::sync::Arc;

/// Opens sessions and issues their tokens.
#[derive(Clone)]
pub(in crate::identity) struct SessionIssuer {
    pub(in crate::identity) store: Arc<dyn SessionStore>,
    pub(in crate::identity) opaque: Arc<dyn OpaqueTokens>,
    pub(in crate::identity) tokens: AccessTokenIssuer,
    pub(in crate::identity) guard: SignInGuard,
    pub(in crate::identity) epochs: Epochs,
    pub(in crate::identity) rules: Arc<IdentityRules>,
}

debug_by_name!(SessionIssuer);

impl SessionIssuer {
    /// Opens a session for an authenticated user, and audits it.
    pub(super) async fn open(
        &self,
        caller: &AnonymousCaller,
        user: &User,
        credentials: PresentedCredentials,
        FirstStep { method, device }: FirstStep,
    ) -> Result<SessionTokens, Error> {
        let admitted = self.tokens.rights.locks.admit(Some(&user.id)).await;
        if matches!(admitted, Err(Error::UserLocked)) {
            let act =
                AuditedAction::failed(AuditAction::AuthLogin, &user.id).with("reason", "the user is locked");
            self.guard.audit_failure(caller, Some(&user.id), act).await;
        }
        admitted?;

        let now = self.tokens.replica.now();
        let ends_at = later(now, self.rules.session_max);
        let session = Session {
            id: self.tokens.replica.env.ids.session_id(),
            user: user.id.clone(),
            client: client(caller, device),
            method,
            created_at: now,
            last_used_at: now,
            idle_at: later(now, self.rules.session_idle).min(ends_at),
            ends_at,
        };

        let refresh = self.opaque.mint(TokenKind::Refresh);
        let sessions_max = self.rules.sessions_max;
        let networks = networks_of(&caller.origin.address);
        let refresh_digest = refresh.digest;
        let new = NewSession {
            session: session.clone(),
            credentials,
            refresh: refresh_digest,
            sessions_max,
            networks,
        };

        let ended = match self.store.open(&new).await {
            // The user was deactivated, or the checked credentials have changed since.
            Err(IdentityError::Missing(ResourceKind::User) | IdentityError::StaleCredentials) => {
                let act = AuditedAction::failed(AuditAction::AuthLogin, &user.id)
                    .with("reason", "the user or the credentials changed during the sign-in");
                self.guard.audit_failure(caller, Some(&user.id), act).await;
                return Err(Error::SignInFailed);
            }
            ended => ended?,
        };
        if !ended.is_empty() {
            self.epochs.flush_epochs().await;
        }

        let act = AuditedAction::done(AuditAction::AuthLogin, &user.id)
            .with("session", &session.id)
            .with("method", &session.method)
            .with("device", &session.client.device);
        self.guard.audit.audit_sign_in(caller, &user.id, act).await?;
        self.guard.audit.observer.observe(Observation::SignedIn);
        self.issue_tokens(caller, user.clone(), session, refresh.secret).await
    }

    /// Issues the tokens of a session.
    pub(super) async fn issue_tokens(
        &self,
        caller: &AnonymousCaller,
        user: User,
        session: Session,
        refresh: SecretString,
    ) -> Result<SessionTokens, Error> {
        let issued = self.tokens.issue(&session, &caller.origin.trace_id).await?;
        let IssuedAccess { token: access, expires_in_s, must_enrol } = issued;
        Ok(SessionTokens { access, refresh, expires_in_s, user, session, must_enrol })
    }

    /// Uses a refresh token. Returns the result and the next token.
    pub(super) async fn rotate(
        &self,
        caller: &AnonymousCaller,
        token: &SecretString,
    ) -> Result<(Rotation, SecretString), Error> {
        let opaque = &self.opaque;
        let secret = token.expose_secret();
        let presented = opaque.digest(TokenKind::Refresh, secret).ok_or(Error::SessionOver)?;
        let next = opaque.successor(secret).ok_or(Error::SessionOver)?;
        let at = self.tokens.replica.now();
        let rotate = Rotate {
            presented,
            successor: next.digest,
            client: client(caller, String::new()),
            at,
            idle_at: later(at, self.rules.session_idle),
            grace_ms: millis(self.rules.refresh_grace),
        };
        let rotation = self.store.rotate(&rotate).await?;
        Ok((rotation, next.secret))
    }
}

/// The client of the request.
fn client(caller: &AnonymousCaller, device: String) -> ClientInfo {
    let address = cut(&caller.origin.address);
    let user_agent = cut(&caller.origin.user_agent);
    ClientInfo { address: address.to_owned(), user_agent: user_agent.to_owned(), device }
}
