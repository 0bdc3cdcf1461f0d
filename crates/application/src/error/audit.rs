//! The causes of a stopped audit.

/// Why the changes of this cluster do not reach the audit log.
#[derive(Clone, Debug, Eq, PartialEq, thiserror::Error)]
pub enum AuditStop {
    #[error(
        "the audit has stopped, because the running cluster {0} uses this identity database; stop that cluster, or \
         give one of the two a database of its own"
    )]
    DatabaseInUse(String),
    #[error(
        "the audit has stopped, because another cluster has written to the audit log of this identity database; if \
         the database belongs to this cluster, run 'guardian audit resume'"
    )]
    OtherHistory,
}
