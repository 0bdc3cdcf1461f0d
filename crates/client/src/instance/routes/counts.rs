//! All results of one route since its first call. They have no periods, and nothing is subtracted from them.

use super::results::{ResultKind, TimedResult};
use crate::instance::work::bucket_of;
use guardian_api::RouteCountsBody;

/// Successes and redirects also count in the bucket of their duration, so the last bucket is never empty.
pub(super) fn add_result(counts: &mut RouteCountsBody, result: TimedResult) {
    let count = match result.kind {
        ResultKind::Success => &mut counts.successes,
        ResultKind::Redirect => &mut counts.redirects,
        ResultKind::ClientError if result.is_throttled => &mut counts.throttled,
        ResultKind::ClientError => &mut counts.client_errors,
        ResultKind::Failure => &mut counts.failures,
    };
    *count = count.saturating_add(1);

    if let Some(bucket) = result.took.filter(|_| result.kind.is_good()).map(bucket_of) {
        counts.durations.resize(counts.durations.len().max(bucket + 1), 0);
        counts.durations[bucket] = counts.durations[bucket].saturating_add(1);
    }
}
