//! Security keys and pending steps.

use super::MemoryIdentityStore;
use crate::ports::identity::{
    Ceremony, IdentityError, KeyRemoval, PendingStep, PendingStepStore, RelyingParty, SecondFactor,
    SecurityKey, SecurityKeyStore, UniqueField, User, VerifiedKey,
};
use async_trait::async_trait;
use domain::{Digest, SessionId, Timestamp, UserId};
use std::sync::atomic::{AtomicU64, Ordering};

#[async_trait]
impl SecurityKeyStore for MemoryIdentityStore {
    async fn list(&self, user: &UserId) -> Result<Vec<SecurityKey>, IdentityError> {
        self.read(|tables| {
            tables
                .security_keys
                .iter()
                .filter(|(owner, _)| owner == user)
                .map(|(_, key)| key.clone())
                .collect()
        })
    }

    async fn add(
        &self,
        user: &UserId,
        key: &SecurityKey,
        recovery: &[Digest],
        keep: Option<&SessionId>,
    ) -> Result<bool, IdentityError> {
        self.change(|tables| {
            tables.user(user)?;
            if tables.security_keys.iter().any(|(_, known)| known.id == key.id) {
                return Err(IdentityError::Taken(UniqueField::SecondFactor));
            }
            let is_first = !tables.factors.get(user).is_some_and(|(factor, _)| factor.confirmed);
            if is_first {
                let factor =
                    SecondFactor { sealed: Vec::new(), confirmed: true, last_step: None, recovery_left: 0 };
                tables.factors.insert(user.clone(), (factor, recovery.iter().copied().collect()));
                tables.revoke_sessions(|session| session.user == *user && Some(&session.id) != keep);
            }
            tables.security_keys.push((user.clone(), key.clone()));
            tables.raise([user.clone()]);
            Ok(is_first)
        })
    }

    async fn record_use(
        &self,
        user: &UserId,
        verified: &VerifiedKey,
        at: Timestamp,
    ) -> Result<bool, IdentityError> {
        self.change(|tables| {
            let found =
                tables.security_keys.iter_mut().find(|(owner, key)| owner == user && key.id == verified.id);
            let Some((_, key)) = found else { return Ok(false) };
            key.credential.clone_from(&verified.credential);
            key.last_used_at = Some(at);
            Ok(true)
        })
    }

    async fn remove(&self, user: &UserId, id: &Digest) -> Result<KeyRemoval, IdentityError> {
        self.change(|tables| {
            let found = tables.security_keys.iter().position(|(owner, key)| owner == user && key.id == *id);
            let Some(at) = found else { return Ok(KeyRemoval::Missing) };
            let keys = tables.security_keys.iter().filter(|(owner, _)| owner == user).count();
            if keys == 1 && tables.factors.get(user).is_some_and(|(factor, _)| factor.sealed.is_empty()) {
                return Ok(KeyRemoval::LastFactor);
            }
            tables.security_keys.remove(at);
            tables.raise([user.clone()]);
            Ok(KeyRemoval::Removed)
        })
    }

    async fn add_totp(
        &self,
        user: &UserId,
        sealed: &[u8],
        step: i64,
        recovery: &[Digest],
    ) -> Result<bool, IdentityError> {
        self.change(|tables| {
            let found = tables.factors.get_mut(user).filter(|(factor, _)| factor.sealed.is_empty());
            let Some((factor, codes)) = found else { return Ok(false) };
            factor.sealed = sealed.to_vec();
            factor.last_step = Some(step);
            *codes = recovery.iter().copied().collect();
            tables.raise([user.clone()]);
            Ok(true)
        })
    }
}

#[async_trait]
impl PendingStepStore for MemoryIdentityStore {
    async fn put(&self, user: &UserId, step: PendingStep, content: &str) -> Result<(), IdentityError> {
        self.change(|tables| {
            tables.user(user)?;
            tables.pending_steps.insert((user.clone(), step), content.to_owned());
            Ok(())
        })
    }

    async fn get(&self, user: &UserId, step: PendingStep) -> Result<Option<String>, IdentityError> {
        self.read(|tables| tables.pending_steps.get(&(user.clone(), step)).cloned())
    }

    async fn take(&self, user: &UserId, step: PendingStep, content: &str) -> Result<bool, IdentityError> {
        self.change(|tables| {
            let id = (user.clone(), step);
            Ok(tables.pending_steps.get(&id).is_some_and(|stored| stored == content)
                && tables.pending_steps.remove(&id).is_some())
        })
    }
}

/// A fake relying party. The options are a number, and the response of a key is that number, a space and its name.
#[derive(Debug, Default)]
pub struct EchoingKeys(AtomicU64);

impl EchoingKeys {
    fn ceremony(&self) -> Ceremony {
        let number = self.0.fetch_add(1, Ordering::Relaxed).to_string();
        Ceremony { options: number.clone(), state: number }
    }
}

impl RelyingParty for EchoingKeys {
    fn begin_registration(&self, _: &User, _: &[SecurityKey]) -> Result<Ceremony, String> {
        Ok(self.ceremony())
    }

    fn finish_registration(&self, state: &str, response: &str) -> Result<VerifiedKey, String> {
        let (_, name) =
            response.split_once(' ').filter(|(number, _)| *number == state).ok_or("another challenge")?;
        Ok(VerifiedKey { id: Digest::of(&[name.as_bytes()]), credential: name.to_owned() })
    }

    fn begin_sign_in(&self, _: &[SecurityKey]) -> Result<Ceremony, String> {
        Ok(self.ceremony())
    }

    fn finish_sign_in(
        &self,
        state: &str,
        keys: &[SecurityKey],
        response: &str,
    ) -> Result<VerifiedKey, String> {
        let key = self.finish_registration(state, response)?;
        keys.iter().any(|known| known.id == key.id).then_some(key).ok_or_else(|| "another key".to_owned())
    }
}
