//! How far the audit log of the database has the changes to the replicated state.

use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::AuditLog;
use domain::Revision;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Tracks how far the audit chain has been copied to the audit log.
#[derive(Clone)]
pub(super) struct AuditProgress {
    pub(super) log: Arc<dyn AuditLog>,
    /// The last completely copied revision, as of the last call to `read`.
    pub(super) reached: Arc<AtomicU64>,
}

debug_by_name!(AuditProgress);

impl AuditProgress {
    /// Reads the revision up to which the audit log is complete. The identity data of projects and environments deleted
    /// up to that revision is already removed.
    pub(super) async fn read(&self) -> Result<Revision, Error> {
        let revision = self.log.projected().await?.revision;
        self.reached.store(revision.0, Ordering::Relaxed);
        Ok(revision)
    }
}
