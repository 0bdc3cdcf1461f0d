//! Limits the size of the log in bytes. openraft only counts entries, and few entries with large documents
//! can fill a disk.

use super::NodeState;
use crate::log_store::LOG_FILE_BYTES_MAX;
use openraft::async_runtime::WatchReceiver as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio_util::sync::CancellationToken;

/// The interval between checks.
const INTERVAL: Duration = Duration::from_millis(500);
/// Size of the log files that are in use even if the log is purged, in bytes.
const FILES_BYTES: u64 = 2 * LOG_FILE_BYTES_MAX as u64;

/// Requests a snapshot after every `limit` bytes of applied commands, and purges the log up to the previous
/// one. So a follower that is behind by less than `limit` bytes catches up from the log. `log_bytes` is the size of the
/// log when the node started.
pub(super) async fn bound_log(
    shared: Arc<NodeState>,
    stop: CancellationToken,
    applied_bytes: Arc<AtomicU64>,
    limit: u64,
    log_bytes: u64,
) {
    let bounding = async {
        let mut earlier = log_bytes.saturating_sub(FILES_BYTES);
        let (mut counted, mut purge_to) = (0, snapshot_after_start(&shared).await);
        loop {
            tokio::time::sleep(INTERVAL).await;
            let applied = applied_bytes.load(Ordering::Relaxed);
            if !is_due(applied - counted, earlier, limit) {
                continue;
            }
            let (covered, built) = positions(&shared);
            // The previous snapshot is not written yet, perhaps for lack of disk space.
            if purge_to > built {
                ask(&shared, None).await;
                continue;
            }
            ask(&shared, purge_to).await;
            (counted, purge_to, earlier) = (applied, covered, 0);
        }
    };
    stop.run_until_cancelled(bounding).await;
}

/// Whether a purge is due after `applied` more bytes. `earlier` is the log size at startup. Without `earlier`, the log
/// would keep growing if the node often restarts before it has applied `limit` bytes.
fn is_due(applied: u64, earlier: u64, limit: u64) -> bool {
    applied >= limit || applied.saturating_add(earlier) >= limit.saturating_mul(3)
}

/// Requests a snapshot as soon as an entry is applied. openraft counts entries since the last snapshot, but after a
/// restart it counts from the last checkpoint, so the log would grow with every restart. Returns the index up to which
/// the log can be purged after the snapshot.
async fn snapshot_after_start(shared: &NodeState) -> Option<u64> {
    loop {
        tokio::time::sleep(INTERVAL).await;
        let (applied, built) = positions(shared);
        if applied > built {
            ask(shared, None).await;
            return applied;
        }
    }
}

/// The indexes of the last applied entry and of the last one in a snapshot.
fn positions(shared: &NodeState) -> (Option<u64>, Option<u64>) {
    let metrics = shared.raft.metrics();
    let now = metrics.borrow_watched();
    (now.last_applied.as_ref().map(|id| id.index), now.snapshot.as_ref().map(|id| id.index))
}

/// Purges the log up to `purge_to`, and starts a snapshot unless one is being built.
async fn ask(shared: &NodeState, purge_to: Option<u64>) {
    let trigger = shared.raft.trigger();
    let purged = match purge_to {
        Some(index) => trigger.purge_log(index).await,
        None => Ok(()),
    };
    let asked = match purged {
        Ok(()) => trigger.snapshot().await,
        Err(error) => Err(error),
    };
    // openraft has stopped; `follow_leader` reports that.
    if let Err(error) = asked {
        tracing::debug!(%error, "snapshot not triggered");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frequent_restarts_do_not_let_the_log_grow() {
        const LIMIT: u64 = 100;
        let mut log = 0;
        for _ in 0..50 {
            let applied = LIMIT / 2;
            log = if is_due(applied, log, LIMIT) { applied } else { log + applied };
            assert!(log <= 3 * LIMIT, "{log} bytes");
        }
        assert!(!is_due(LIMIT - 1, 2 * LIMIT, LIMIT), "a follower may need them");
        assert!(is_due(LIMIT, 0, LIMIT));
    }
}
