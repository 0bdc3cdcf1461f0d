//! Personal values in memory. They are the only facts of this fake, and its erasure deletes only them and the sessions.

use super::MemoryIdentityStore;
use crate::ports::identity::{
    ErasedAccount, IdentityError, PersonalDataStore, PersonalFact, PersonalValue, User, UserStatus,
};
use async_trait::async_trait;
use domain::{Digest, UserId};

#[async_trait]
impl PersonalDataStore for MemoryIdentityStore {
    async fn keep_values(&self, values: &[PersonalValue]) -> Result<(), IdentityError> {
        if values.is_empty() {
            return Ok(());
        }
        self.change(|tables| {
            let kept = values.iter().filter(|value| !tables.erased.contains(&value.owner));
            tables.personal.extend(kept.map(|value| (value.digest(), value.clone())));
            Ok(())
        })
    }

    async fn values(&self, digests: &[Digest]) -> Result<Vec<(Digest, PersonalValue)>, IdentityError> {
        self.read(|tables| {
            digests.iter().filter_map(|key| Some((*key, tables.personal.get(key)?.clone()))).collect()
        })
    }

    async fn invited(&self, email: &str) -> Result<Option<PersonalValue>, IdentityError> {
        self.read(|tables| tables.personal.values().find(|value| value.owner == email).cloned())
    }

    async fn facts(&self, user: &UserId) -> Result<Vec<PersonalFact>, IdentityError> {
        let fact = |stored: &PersonalValue| PersonalFact {
            kind: "audit_value".to_owned(),
            value: stored.value.clone(),
            at: Some(stored.used_at),
        };
        self.read(|tables| {
            tables.personal.values().filter(|stored| stored.owner == user.as_str()).map(fact).collect()
        })
    }

    async fn erase(&self, account: &ErasedAccount) -> Result<(), IdentityError> {
        let ErasedAccount { id, email, name, at } = account.clone();
        self.change(|tables| {
            let before = tables.user(&id)?.clone();
            tables
                .personal
                .retain(|_, stored| stored.owner != id.as_str() && stored.owner != before.email.as_str());
            tables.sessions.retain(|_, row| row.session.user != id);
            let after = User { email, name, status: UserStatus::Deactivated, updated_at: at, ..before };
            tables.users.insert(id.clone(), (after, None));
            tables.erased.insert(id.to_string());
            tables.raise([id]);
            Ok(())
        })
    }

    async fn is_erased(&self, user: &UserId) -> Result<bool, IdentityError> {
        self.read(|tables| tables.erased.contains(user.as_str()))
    }
}
