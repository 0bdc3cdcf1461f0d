//! The parameters of a read of configs: keys, layers and point in time.

use super::history::Instant;
use crate::error::Error;
use crate::ports::{Consistency, Freshness, View};
use domain::{ConfigId, KeyFilter, Revision, Timestamp};

/// The moment of a read.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Moment {
    /// The current state.
    #[default]
    Now,
    /// The state at this revision.
    Revision(Revision),
    /// The newest version of each config that was created at or before this time. Uses the recorded times of changes,
    /// which never decrease.
    Time(Timestamp),
}

impl Moment {
    /// The freshness that a read at this moment needs. A stale read must wait until this node has applied the requested
    /// revision. A linearizable read already sees every committed revision.
    pub(crate) fn freshness(self, asked: Freshness) -> Freshness {
        match self {
            Self::Revision(revision) if asked.consistency == Consistency::Stale => {
                Freshness { min_revision: asked.min_revision.max(Some(revision)), ..asked }
            }
            _ => asked,
        }
    }

    /// Resolves the moment in a view; fails if it is in the future.
    pub(crate) fn seen(self, view: &View, now: Timestamp) -> Result<Instant, Error> {
        let newest = view.state.revision();
        // This node's clock may be behind the clock of the leader that accepted the newest change.
        let now = now.max(view.state.header().time.unwrap_or_default());
        match self {
            Self::Now => Ok(Instant { revision: newest, time: None }),
            // The view is stale, so the revision may exist although this node has not applied it yet.
            Self::Revision(wanted) if wanted > newest && view.stale_for_ms.is_some() => {
                Err(Error::Behind { at: newest, wanted })
            }
            Self::Revision(wanted) if wanted > newest => Err(Error::FutureRevision { wanted, newest }),
            Self::Revision(revision) => {
                require_retained(view, revision)?;
                Ok(Instant { revision, time: None })
            }
            Self::Time(time) if time > now => Err(Error::FutureTime { now }),
            Self::Time(time) => Ok(Instant { revision: newest, time: Some(time) }),
        }
    }

    /// The name of the config at this moment, for messages.
    pub(crate) fn of(self, id: &ConfigId) -> String {
        match self {
            Self::Now => id.key.to_string(),
            Self::Revision(revision) => format!("{} at revision {revision}", id.key),
            Self::Time(_) => format!("{} at that time", id.key),
        }
    }
}

/// Refuses a revision that was lost when the cluster was restored from a backup.
pub(crate) fn require_retained(view: &View, wanted: Revision) -> Result<(), Error> {
    let gaps = &view.state.header().gaps;
    let backup_revision = Revision(gaps.member(gaps.rank(wanted.0)));
    if backup_revision == wanted { Ok(()) } else { Err(Error::RevisionLost { wanted, backup_revision }) }
}

/// Selects configs of an environment.
#[derive(Clone, Debug, Default)]
pub struct ConfigList {
    pub filter: KeyFilter,
    /// Whether to return the documents.
    pub with_content: bool,
    pub moment: Moment,
    /// Whether to return deleted configs instead of live ones.
    pub deleted: bool,
    /// Whether to return only the environment's own layers, without inherited configs.
    pub own: bool,
}
