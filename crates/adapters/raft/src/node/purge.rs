//! Purges the log by its size. openraft purges it only by the number of its entries, and a few entries with large
//! documents can fill a disk.

use super::config::NodeConfig;
use super::{NodeState, StoredBytes};
use crate::log_store::LOG_FILE_BYTES_MAX;
use openraft::async_runtime::WatchReceiver as _;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// The interval between checks.
const INTERVAL: Duration = Duration::from_millis(500);
/// Size of the log files that remain even after a full purge, in bytes.
const FILES_BYTES: u64 = 2 * LOG_FILE_BYTES_MAX as u64;
/// Maximum number of log entries that are kept for followers; fewer are kept if the snapshot interval is shorter. A
/// follower that is further behind needs a snapshot file.
const LOG_RETAINED_ENTRIES: u64 = 100_000;

/// Starts the task that purges the log.
pub(super) fn spawn(
    tasks: &TaskTracker,
    stop: &CancellationToken,
    shared: &Arc<NodeState>,
    config: &NodeConfig,
) {
    let log_bytes = StoredBytes::measure(&config.data_dir).log;
    tasks.spawn(bound_log(shared.clone(), stop.clone(), config.snapshot_every_bytes, log_bytes));
}

/// The number of log entries before the last snapshot that are retained for followers.
pub(super) fn retained_entries(config: &NodeConfig) -> u64 {
    LOG_RETAINED_ENTRIES.min(config.snapshot_every_entries)
}

/// Requests a snapshot after every `limit` bytes of applied commands, and purges the log up to the previous snapshot.
/// So a follower that is behind by less than `limit` bytes catches up from the log. `log_bytes` is the size of the log
/// when the node started.
async fn bound_log(shared: Arc<NodeState>, stop: CancellationToken, limit: u64, log_bytes: u64) {
    let applied_bytes = shared.machine.applied_bytes();
    let bounding = async {
        let mut earlier = log_bytes.saturating_sub(FILES_BYTES);
        let mut counted = 0;
        let mut purge_to = snapshot_after_start(&shared).await;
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
            counted = applied;
            purge_to = covered;
            earlier = 0;
        }
    };
    stop.run_until_cancelled(bounding).await;
}

/// Whether a purge is due. `applied` is the number of bytes applied since the last purge or the start of the node.
/// `earlier` is the size of the log left from before the start. It counts too, because otherwise a node that always
/// restarts before it has applied `limit` bytes would never purge.
fn is_due(applied: u64, earlier: u64, limit: u64) -> bool {
    applied >= limit || applied.saturating_add(earlier) >= limit.saturating_mul(3)
}

/// Requests a snapshot as soon as an entry is applied. openraft builds a snapshot after a fixed number of entries, but
/// a restart resets its count to the last checkpoint. Without this request, a node that restarts often would never
/// build a snapshot or purge its log. Returns the index up to which the log can be purged after the snapshot.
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

/// The index of the last applied entry, and the index of the last entry that a snapshot covers.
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
        assert!(!is_due(LIMIT - 1, 2 * LIMIT, LIMIT), "a follower may need the entries");
        assert!(is_due(LIMIT, 0, LIMIT));
    }
}
