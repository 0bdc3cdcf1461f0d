//! The time of the last use of each API key. It is stored outside the replicated state, because a read must not cause a
//! replicated write.

use super::IdentityError;
use async_trait::async_trait;
use domain::{ApiKeyId, KeyRef, ProjectName, Timestamp};

/// Stores the last use of each API key. Shared by all nodes.
#[async_trait]
pub trait KeyUseStore: Send + Sync {
    /// Saves uses, at most one for each key, in one transaction. An earlier use never replaces a later one.
    async fn save(&self, uses: &[(KeyRef, Timestamp)]) -> Result<(), IdentityError>;

    /// The last uses of the API keys with ids from `first` to `last`, sorted by id. The keys are those of `project`, or
    /// of the platform if `project` is `None`.
    async fn last(
        &self,
        project: Option<&ProjectName>,
        first: &ApiKeyId,
        last: &ApiKeyId,
    ) -> Result<Vec<(ApiKeyId, Timestamp)>, IdentityError>;

    /// Deletes up to `limit` uses that are older than `before`. Returns the number of deleted uses.
    async fn prune(&self, before: Timestamp, limit: u32) -> Result<u64, IdentityError>;
}
