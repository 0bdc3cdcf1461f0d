//! What shows whose changes the audit log has. The log can follow only one cluster, but several may be given its database.

use super::IdentityError;
use async_trait::async_trait;
use domain::{Revision, Timestamp};

/// A sign that a cluster is running and uses the database.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DatabaseUse {
    /// The id of the cluster, followed by a slash and its incarnation if it has one.
    pub cluster: String,
    /// The time on the clock of one of its nodes.
    pub at: Timestamp,
}

/// The database has one last use of each kind.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum UseKind {
    /// The audit log follows the cluster. Other clusters wait for it.
    Audited,
    /// The audit of the cluster has stopped. It holds up no other cluster, but a restore must still refuse the database.
    Stopped,
}

/// A change in the audit log. Its request id and its time tell it from another cluster's change of the same revision.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CopiedChange {
    pub revision: Revision,
    pub request_id: String,
    pub at: Timestamp,
}

/// Stores the last use of the database, and finds changes by their revision.
#[async_trait]
pub trait AuditSourceStore: Send + Sync {
    /// `None` until a use is recorded.
    async fn last_use(&self, kind: UseKind) -> Result<Option<DatabaseUse>, IdentityError>;

    async fn record_use(&self, kind: UseKind, used: &DatabaseUse) -> Result<(), IdentityError>;

    /// The changes with the highest revision up to `through`: one for each cluster that has copied that revision.
    async fn newest_changes(&self, through: Revision) -> Result<Vec<CopiedChange>, IdentityError>;
}
