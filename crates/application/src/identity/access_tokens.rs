//! Issuing and verifying access tokens.
//!
//! A token contains its user's epoch: a counter in the replicated state that is raised to invalidate older tokens.

use super::cache::GrantCache;
use super::callers::newest_view;
use super::durations::{later, millis};
use super::rights::{ResolvedRights, Rights};
use super::{AuthenticatedUser, IdentityRules};
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{AccessClaims, AccessTokens, Session};
use crate::replica::LocalReplica;
use crate::request::AddressBook;
use domain::{Timestamp, UserRights};
use secrecy::SecretString;
use std::sync::Arc;

/// Issues and verifies access tokens.
#[derive(Clone)]
pub(super) struct AccessTokenIssuer {
    pub(super) replica: LocalReplica,
    pub(super) access: Arc<dyn AccessTokens>,
    pub(super) rights: Rights,
    pub(super) cache: Arc<GrantCache>,
    pub(super) address_book: Arc<dyn AddressBook>,
    pub(super) rules: Arc<IdentityRules>,
}

debug_by_name!(AccessTokenIssuer);

/// A new access token.
pub(super) struct IssuedAccess {
    pub(super) token: SecretString,
    /// The token's lifetime in seconds. The token never outlives its session.
    pub(super) expires_in_s: u64,
    /// Whether the user must set up a second factor before anything else. If so, the token carries no rights.
    pub(super) must_enrol: bool,
}

impl AccessTokenIssuer {
    /// Issues an access token for a session.
    ///
    /// Reads the epoch before the rights. If the rights change between the two reads, the token has an old epoch and is
    /// refused. So a token never grants too many rights. Checks the lock after both, in case the database was replaced.
    pub(super) async fn issue(&self, session: &Session, trace_id: &str) -> Result<IssuedAccess, Error> {
        let user = &session.user;
        let (view, unconfirmed) = newest_view(&self.replica).await?;
        let epoch = view.state.epoch(user);
        let now = self.replica.now();
        let ResolvedRights { rights, must_enrol } = self.rights.resolve(user, epoch).await?;
        self.rights.locks.admit_in(&view, unconfirmed, Some(user)).await?;

        let issued_at = Timestamp(now.0 - now.0.rem_euclid(1000));
        let session_end = Timestamp(session.ends_at.0 - session.ends_at.0.rem_euclid(1000));
        let expires_at = later(issued_at, self.rules.access_token).min(session_end);
        let expires_in_s = u64::try_from((expires_at.0 - issued_at.0) / 1000).unwrap_or(0);
        let mut claims = AccessClaims {
            user: user.clone(),
            session: session.id.clone(),
            user_rights: Arc::new(rights),
            roles_refreshed_at: now,
            trace_id: trace_id.to_owned(),
            issued_at,
            expires_at,
            id: self.replica.env.ids.request_id().to_string(),
        };
        if let Some(token) = self.access.sign(&claims) {
            return Ok(IssuedAccess { token, expires_in_s, must_enrol });
        }

        // There are too many grants for a token. Issue the token without grants and mark its rights as outdated, so
        // that `authenticate` looks them up in the cache or the database.
        let since = Timestamp(now.0 - millis(self.rules.roles_fresh));
        self.cache.put(user.clone(), claims.user_rights, now, since);
        claims.user_rights = Arc::new(UserRights { epoch, ..UserRights::default() });
        claims.roles_refreshed_at = Timestamp(0);
        let token = self.access.sign(&claims).ok_or_else(|| Error::Internal(Box::new(Unsignable)))?;
        Ok(IssuedAccess { token, expires_in_s, must_enrol })
    }

    /// Verifies an access token. Rights that are too old are looked up again. Only that lookup needs the database. Does
    /// not check the epoch.
    pub(super) async fn authenticate(&self, token: &str) -> Result<AuthenticatedUser, Error> {
        let now = self.replica.now();
        let claims = self.access.verify(token, now);
        let claims = claims.map_err(|fault| Error::Unauthenticated(fault.to_string()))?;
        let since = Timestamp(now.0 - millis(self.rules.roles_fresh));
        let user_rights = if claims.roles_refreshed_at > since {
            claims.user_rights.clone()
        } else if let Some(user_rights) = self.cache.get(&claims.user, claims.user_rights.epoch, since) {
            user_rights
        } else {
            // Label the new rights with the token's epoch, not with the user's current epoch. The epoch check must
            // still refuse the token once the user's epoch is raised.
            let resolved = self.rights.resolve(&claims.user, claims.user_rights.epoch).await?;
            let user_rights = Arc::new(resolved.rights);
            self.cache.put(claims.user.clone(), user_rights.clone(), now, since);
            user_rights
        };
        Ok(AuthenticatedUser {
            address_book: self.address_book.clone(),
            user: claims.user.clone(),
            session: claims.session.clone(),
            user_rights,
            expires_at: claims.expires_at,
        })
    }
}

#[derive(Debug, thiserror::Error)]
#[error("an access token without roles cannot be signed")]
struct Unsignable;
