//! The audit log: who did what, and with what outcome.
//!
//! The replicated state has its own audit chain. Each change in that chain is copied into this log exactly once.
//! Sign-ins and other changes to users are recorded where they happen. All records form one hash chain in the order of
//! their insertion.

use super::{ActionName, ActorName, AuditSourceStore, DeletedResource, IdentityError, PersonalDataStore};
use async_trait::async_trait;
use domain::{AuditPosition, Digest, Revision, Timestamp};

/// The outcome of an audited action.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum AuditOutcome {
    /// The action was done.
    Success,
    /// The action was refused for lack of permission.
    Denied,
    /// The action failed, for example because of a wrong password or a used token.
    Failure,
}

impl AuditOutcome {
    /// The outcome in its wire form.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Success => "success",
            Self::Denied => "denied",
            Self::Failure => "failure",
        }
    }

    /// Parses the wire form; `None` if there is no such outcome.
    pub fn parse(text: &str) -> Option<Self> {
        [Self::Success, Self::Denied, Self::Failure].into_iter().find(|outcome| outcome.as_str() == text)
    }
}

/// An audit record before it has a number. Its fields are text for two reasons. The chain hashes them exactly as
/// written. Also, a record must stay readable after the rules for ids or actions have changed.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct NewAuditRecord {
    /// The time of the action.
    pub at: Timestamp,
    pub actor: ActorName,
    /// The client's address, as reported by the trusted proxies; may be empty.
    pub address: String,
    /// The user agent, at most 256 bytes; may be empty.
    pub user_agent: String,
    pub action: ActionName,
    /// The resource that the action concerned.
    pub resource: String,
    /// The project that the action concerned, if any.
    pub project: Option<String>,
    pub outcome: AuditOutcome,
    pub request_id: String,
    /// The id of the trace; may be empty.
    pub trace_id: String,
    /// The revision of the change and its index within the revision; `None` for actions outside of the
    /// replicated state.
    pub revision: Option<(Revision, u32)>,
    /// Further details as a JSON object. Never contains secrets or documents.
    pub detail: String,
}

/// An audit record in the chain.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct AuditRecord {
    /// The number in the chain, from 1 without gaps.
    pub number: u64,
    pub record: NewAuditRecord,
    /// The head of the hash chain at this record: SHA-256 over the previous record's head and this record.
    pub head: Digest,
}

/// A position in the chain; the default is before the first record.
pub type ChainPosition = AuditPosition;

/// A page of the chain, plus the start and the end of the whole chain. All are read from one database snapshot.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ChainPage {
    /// The last pruned record.
    pub pruned: ChainPosition,
    /// The last record.
    pub end: ChainPosition,
    /// The records, in order.
    pub records: Vec<AuditRecord>,
}

/// A filter on audit records; `None` matches everything.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct AuditQuery {
    pub actor: Option<String>,
    /// The action; a trailing `*` matches any suffix.
    pub action: Option<String>,
    /// The resource; a trailing `*` matches any suffix.
    pub resource: Option<String>,
    pub project: Option<String>,
    pub outcome: Option<AuditOutcome>,
    /// The earliest time, inclusive.
    pub from: Option<Timestamp>,
    /// The latest time, exclusive.
    pub until: Option<Timestamp>,
}

/// A page cursor. The page has only records with lower numbers, because the newest records come first.
pub type AuditCursor = u64;

/// How far the audit chain of the replicated state has been copied into this log.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct ProjectionProgress {
    /// The last revision that was copied completely.
    pub revision: Revision,
}

/// Stores the audit log. Its records have digests in place of the personal values of users.
#[async_trait]
pub trait AuditLog: PersonalDataStore + AuditSourceStore {
    /// Appends records in order, in one transaction.
    async fn append(&self, records: &[NewAuditRecord]) -> Result<(), IdentityError>;

    /// Moves the progress from `from` to `through` and appends the records, in one transaction. Does nothing and
    /// returns false if the progress is not `from`, because another node was faster. If the log has records of one of
    /// these revisions from another cluster, the new ones get the indexes after them.
    async fn project(
        &self,
        from: Revision,
        through: Revision,
        records: &[NewAuditRecord],
    ) -> Result<bool, IdentityError>;

    /// How far the audit chain of the replicated state has been copied.
    async fn projected(&self) -> Result<ProjectionProgress, IdentityError>;

    /// The projects and environments that were created or deleted after a revision: one item per change, the oldest
    /// first. Used to find the changes that a cluster lost in a restore.
    async fn created_or_deleted(&self, after: Revision) -> Result<Vec<DeletedResource>, IdentityError>;

    /// The records that match the query and have numbers below `before`, the newest first, at most `limit`.
    async fn search(
        &self,
        query: &AuditQuery,
        before: Option<AuditCursor>,
        limit: u32,
    ) -> Result<Vec<AuditRecord>, IdentityError>;

    /// At most `limit` records in order, starting at the number `from`. Used to verify the chain.
    async fn chain(&self, from: u64, limit: u32) -> Result<ChainPage, IdentityError>;

    /// Removes the oldest records up to `through`. Stores the head (hash) of the record `through`, so that the rest of
    /// the chain can still be verified. Returns the number of removed records; 0 if the record `through` does not
    /// exist.
    async fn prune(&self, through: ChainPosition) -> Result<u64, IdentityError>;
}
