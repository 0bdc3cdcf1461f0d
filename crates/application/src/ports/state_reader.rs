//! Reading the replicated state and the archive.

use super::{ChangePosition, ChangeQuery, ChangeSignal, Changes, ConsensusError, LoggedChanges};
use async_trait::async_trait;
use domain::{
    AuditEntry, ConfigId, ConfigRevision, EnvironmentId, KeyFilter, Revision, SchemaId, SchemaRevision,
    SchemaVersion, State, Version,
};
use std::fmt;
use std::sync::Arc;

/// The consistency of a read.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Consistency {
    /// Reflects every write, on any node, that was acknowledged before the read began.
    #[default]
    Linearizable,
    /// Reflects the writes that this node has applied.
    Stale,
    /// Linearizable, or stale if there is no leader.
    LinearizableOrStale,
}

/// The required freshness of a view.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Freshness {
    pub consistency: Consistency,
    /// The lowest acceptable revision; `None` means any.
    pub min_revision: Option<Revision>,
}

impl Freshness {
    /// A stale read at any revision.
    pub const STALE: Self = Self { consistency: Consistency::Stale, min_revision: None };
    /// A linearizable read at any revision.
    pub const LINEARIZABLE: Self = Self { consistency: Consistency::Linearizable, min_revision: None };
}

/// A node that has heard no leader for this long counts as cut off; see [`View::is_cut_off`].
const CUT_OFF_AFTER_MS: u64 = 3000;

/// A consistent snapshot of the state and the archive.
#[derive(Clone)]
pub struct View {
    pub state: Arc<State>,
    /// The content of documents and schemas: the versions that the state refers to, and older versions.
    pub archive: Arc<dyn Archive>,
    /// For a stale view: time since this node last heard from a leader, in milliseconds. `None` for a linearizable
    /// view. A node may not have heard from any leader since it started. Then a `Stale` read gets `None`, and a
    /// `LinearizableOrStale` read gets the time since the start.
    pub stale_for_ms: Option<u64>,
}

impl View {
    /// Whether the node has heard no leader, or as the leader no majority, for longer than an election takes. It may
    /// then still believe that it leads, but instances report to other nodes.
    pub(crate) fn is_cut_off(&self) -> bool {
        self.stale_for_ms.is_some_and(|ms| ms > CUT_OFF_AFTER_MS)
    }
}

impl fmt::Debug for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("View").field("revision", &self.state.revision()).finish_non_exhaustive()
    }
}

/// Reads the replicated state.
#[async_trait]
pub trait StateReader: Send + Sync {
    /// A view of the required freshness. Each of its waits ends at the node's read timeout.
    ///
    /// For a linearizable view, a majority must confirm the leader after this call has begun, and this node must apply
    /// all that the leader had committed by then. The view is taken only after both. A write is acknowledged after its
    /// commit, so the view has every write that was acknowledged before the call. A leader that was replaced without
    /// noticing gets no majority, so it cannot pass off its old state as current.
    ///
    /// - Fails with [`ConsensusError::NoLeader`] if a linearizable view cannot be confirmed and a stale one is not
    ///   acceptable.
    /// - Fails with [`ConsensusError::Behind`] if the node does not reach `min_revision` in time.
    async fn view(&self, freshness: Freshness) -> Result<View, ConsensusError>;

    /// What [`Self::view`] returns for [`Freshness::STALE`], if that needs no wait. A write takes a dozen such views, and
    /// this method allocates no future.
    fn stale_view(&self) -> Option<View> {
        None
    }

    /// A signal for a watcher of an environment. Views taken after this call contain all earlier changes; the signal
    /// reports all later changes.
    fn follow(&self, environment: &EnvironmentId) -> Box<dyn ChangeSignal>;

    /// As [`Self::follow`], but the signal may leave out changes to other configs than those of the filter.
    fn follow_keys(&self, environment: &EnvironmentId, _filter: &KeyFilter) -> Box<dyn ChangeSignal> {
        self.follow(environment)
    }
}

/// The archive could not be read because of a disk error on this node.
#[derive(Debug, thiserror::Error)]
#[error("the archive could not be read")]
pub struct ArchiveError(#[source] pub Box<dyn std::error::Error + Send + Sync>);

/// Document bodies, schema bodies, history and audit entries. Reads are local and may block for one disk
/// access.
pub trait Archive: Send + Sync {
    /// A version of a config; `None` if it does not exist or was pruned.
    fn config_revision(
        &self,
        id: &ConfigId,
        version: Version,
    ) -> Result<Option<ConfigRevision>, ArchiveError>;

    /// At most `limit` versions of a config, the newest first. If `before` is given, returns only versions older than
    /// `before`.
    fn config_history(
        &self,
        id: &ConfigId,
        before: Option<Version>,
        limit: usize,
    ) -> Result<Vec<ConfigRevision>, ArchiveError>;

    /// The requested changes to configs, in order, within the limits of one read.
    fn config_changes(&self, wanted: &ChangeQuery<'_>) -> Result<Changes, ArchiveError>;

    /// The last `limit` changes to any configs before a position. Returns fewer only at the start of the log. An archive
    /// without a log retains no change.
    fn changes_before(
        &self,
        _position: ChangePosition,
        _limit: usize,
    ) -> Result<LoggedChanges, ArchiveError> {
        Ok(LoggedChanges { changes: Vec::new(), retained_from: Revision(u64::MAX) })
    }

    /// A version of a schema; `None` if it does not exist.
    fn schema_revision(
        &self,
        id: &SchemaId,
        version: SchemaVersion,
    ) -> Result<Option<SchemaRevision>, ArchiveError>;

    /// The command of a change request; `None` if the request does not exist.
    fn change_body(&self, id: &domain::ChangeBodyId) -> Result<Option<domain::ChangeBody>, ArchiveError>;

    /// The retained entries of the audit chain after a revision, in order, at most `limit`. If later entries were
    /// pruned, the first entry is the one after the [anchor](domain::Header::chain_anchor).
    /// Returns fewer if they are large: only an empty result means that there are no more.
    fn audit_entries(&self, after: Revision, limit: usize) -> Result<Vec<AuditEntry>, ArchiveError>;
}
