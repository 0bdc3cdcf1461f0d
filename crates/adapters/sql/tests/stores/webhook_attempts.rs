//! The log of webhook attempts, on both databases.

use crate::databases::{DatabaseKind, TestDatabases};
use adapter_sql::Database;
use application::ports::{
    ATTEMPT_LIFETIME_MS, ATTEMPTS_RETAINED_MAX, AttemptCause, AttemptLog, DeliveryAttempt,
};
use domain::{Revision, Timestamp};

const BUSY: Revision = Revision(7);
/// A revision after a restore.
const QUIET: Revision = Revision(1 << 40);

fn attempt(at: i64) -> DeliveryAttempt {
    DeliveryAttempt {
        event_id: format!("msg_{at}"),
        event_type: "config.put".to_owned(),
        cause: AttemptCause::Event,
        at: Timestamp(at),
        duration_ms: 35,
        result: Ok(204),
    }
}

async fn listed(log: &dyn AttemptLog, webhook: Revision) -> Vec<DeliveryAttempt> {
    log.list(webhook, None, 1000).await.expect("read").into_iter().map(|(_, attempt)| attempt).collect()
}

async fn check(kind: DatabaseKind<'_>) {
    let databases = TestDatabases::new(kind);
    let log: &dyn AttemptLog = &Database::open(&databases.migrated().await, false).await.expect("opened");
    let failed =
        DeliveryAttempt { cause: AttemptCause::Test, result: Err("no 'réponse'".to_owned()), ..attempt(3) };
    let again = DeliveryAttempt { cause: AttemptCause::Redelivery, result: Ok(410), ..attempt(2) };
    for recorded in [&attempt(1), &failed, &again] {
        log.record(QUIET, recorded).await.expect("written");
    }
    assert_eq!(
        listed(log, QUIET).await,
        [again.clone(), failed.clone(), attempt(1)],
        "the last recorded first"
    );
    assert_eq!(listed(log, BUSY).await, []);
    let all = log.list(QUIET, None, 3).await.expect("read");
    assert_eq!(log.list(QUIET, None, 2).await.expect("read"), all[..2]);
    assert_eq!(log.list(QUIET, Some(all[1].0), 2).await.expect("read"), all[2..]);

    let last = 10 + i64::from(ATTEMPTS_RETAINED_MAX) + 1;
    for at in 10..=last {
        log.record(BUSY, &attempt(at)).await.expect("written");
    }
    assert_eq!(listed(log, BUSY).await, (12..=last).rev().map(attempt).collect::<Vec<_>>());
    assert_eq!(listed(log, QUIET).await.len(), 3, "the limit applies to each webhook");

    log.record(BUSY, &attempt(2 + ATTEMPT_LIFETIME_MS)).await.expect("written");
    assert_eq!(listed(log, QUIET).await, [failed], "the attempts of any webhook expire");
}

#[tokio::test(flavor = "multi_thread")]
async fn postgres_lists_and_bounds_the_attempts() {
    check(DatabaseKind::postgres()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sqlite_lists_and_bounds_the_attempts() {
    check(DatabaseKind::Sqlite).await;
}
