//! The conformance tests of [`ThrottleStore`](crate::ports::identity::ThrottleStore).

use super::{Stores, at, together};
use crate::ports::identity::{PENDING_MS_MAX, ThrottleRule, ThrottledAttempt};

/// Runs all checks of this port.
pub async fn all(open: &impl AsyncFn() -> Stores) {
    check_delays_double(&open().await).await;
    check_old_failures_do_not_count(&open().await).await;
    check_each_key_is_counted(&open().await).await;
    check_success_resets_failures(&open().await).await;
    check_concurrent_attempts_are_all_counted(&open().await).await;
    check_pending_attempts_are_waited_for(&open().await).await;
    check_pending_attempts_that_fail_count(&open().await).await;
    check_withdrawn_attempts_do_not_count(&open().await).await;
    check_pruning(&open().await).await;
    check_keys_are_read_and_lifted_by_prefix(&open().await).await;
}

/// Two failures without delay; then 100 ms, 200 ms, … 1 s; failures count for 10 s.
const RULE: ThrottleRule = ThrottleRule { free: 2, delay_ms: 100, delay_max_ms: 1000, window_ms: 10_000 };

fn attempt(keys: &[&str], ms: i64) -> ThrottledAttempt {
    let reset_on_success = keys.first().map(|key| (*key).to_owned());
    let keys = keys.iter().map(|key| ((*key).to_owned(), RULE)).collect();
    ThrottledAttempt { keys, reset_on_success, at: at(ms), pending: false }
}

fn pending(keys: &[&str], ms: i64) -> ThrottledAttempt {
    ThrottledAttempt { pending: true, ..attempt(keys, ms) }
}

async fn begin(stores: &Stores, keys: &[&str], ms: i64) -> Option<i64> {
    stores.throttle.begin(&attempt(keys, ms)).await.expect("a result")
}

async fn check_keys_are_read_and_lifted_by_prefix(stores: &Stores) {
    for key in ["a1", "af", "af", "af", "b", "b", "b"] {
        assert_eq!(begin(stores, &[key], 0).await, None);
    }
    for (prefix, ms, failures, delay_ms) in [("a", 40, 3, 60), ("a1", 40, 1, 0), ("a", 10_000, 0, 0)] {
        let status = stores.throttle.status(prefix, RULE, at(ms)).await.expect("a result");
        assert_eq!((status.failures, status.delay_ms), (failures, delay_ms));
    }
    stores.throttle.lift("a").await.expect("lifted");
    assert_eq!(begin(stores, &["af"], 0).await, None);
    assert_eq!(begin(stores, &["b"], 0).await, Some(100));
}

async fn check_delays_double(stores: &Stores) {
    for ms in [0, 1, 2] {
        assert_eq!(
            begin(stores, &["k"], ms).await,
            None,
            "two failures without a delay; the third delays the next attempt"
        );
    }
    assert_eq!(begin(stores, &["k"], 2).await, Some(100));
    assert_eq!(begin(stores, &["k"], 52).await, Some(50), "a refused attempt does not extend the delay");
    assert_eq!(begin(stores, &["k"], 102).await, None);
    assert_eq!(begin(stores, &["k"], 102).await, Some(200));
    assert_eq!(begin(stores, &["k"], 302).await, None);
    assert_eq!(begin(stores, &["k"], 302).await, Some(400));
    assert_eq!(begin(stores, &["k"], 702).await, None);
    assert_eq!(begin(stores, &["k"], 702).await, Some(800));
    assert_eq!(begin(stores, &["k"], 1502).await, None);
    assert_eq!(begin(stores, &["k"], 1502).await, Some(1000), "at most the longest delay");
    assert_eq!(begin(stores, &["other"], 1502).await, None, "another key");
}

async fn check_old_failures_do_not_count(stores: &Stores) {
    for ms in [0, 5_000, 5_000] {
        assert_eq!(begin(stores, &["k"], ms).await, None);
    }
    assert_eq!(begin(stores, &["k"], 5_001).await, Some(99));
    // The first failure is now outside the window. Two failures count, so the third attempt is not delayed.
    assert_eq!(begin(stores, &["k"], 10_000).await, None);
    assert_eq!(begin(stores, &["k"], 10_000).await, Some(100));
    assert_eq!(begin(stores, &["k"], 20_000).await, None);
    assert_eq!(begin(stores, &["k"], 20_000).await, None, "the other failures have left the window");
}

async fn check_each_key_is_counted(stores: &Stores) {
    for ms in [0, 1, 2] {
        assert_eq!(begin(stores, &["name", "network"], ms).await, None);
    }
    assert_eq!(begin(stores, &["other", "network"], 3).await, Some(99), "the network must wait");
    for ms in [4, 5, 6] {
        assert_eq!(begin(stores, &["other"], ms).await, None, "refused attempts do not count");
    }
    assert_eq!(begin(stores, &["name", "fresh"], 3).await, Some(99), "the name must wait");
    assert_eq!(begin(stores, &["name", "other"], 6).await, Some(100), "the longer of two delays applies");
}

async fn check_success_resets_failures(stores: &Stores) {
    for ms in [0, 1] {
        assert_eq!(begin(stores, &["name", "network"], ms).await, None);
    }
    let third = pending(&["name", "network"], 2);
    assert_eq!(stores.throttle.begin(&third).await.expect("a result"), None);
    stores.throttle.succeed(&third).await.expect("reset");
    for ms in [3, 4, 5] {
        assert_eq!(begin(stores, &["name"], ms).await, None, "nothing counts for the first key");
    }
    assert_eq!(begin(stores, &["network"], 3).await, None, "one of three attempts was withdrawn");
    assert_eq!(begin(stores, &["network"], 3).await, Some(100), "the other two still count");
    let same = [pending(&["name-2", "shared"], 7), pending(&["name-3", "shared"], 7)];
    for attempt in &same {
        assert_eq!(stores.throttle.begin(attempt).await.expect("a result"), None);
    }
    stores.throttle.succeed(&same[0]).await.expect("reset");
    stores.throttle.fail(&same[1]).await.expect("counted");
    assert_eq!(begin(stores, &["shared"], 7).await, None);
    assert_eq!(begin(stores, &["shared"], 7).await, None);
    assert_eq!(
        begin(stores, &["shared"], 7).await,
        Some(100),
        "only one of several attempts at the same time was withdrawn"
    );
}

async fn check_concurrent_attempts_are_all_counted(stores: &Stores) {
    // The keys come in both orders, which must not deadlock.
    let all = together((0..40).map(|n| async move {
        let keys: &[&str] = if n % 2 == 0 { &["a", "b"] } else { &["b", "a"] };
        begin(stores, keys, 0).await
    }));
    let free = all.await.into_iter().filter(Option::is_none).count();
    assert_eq!(free, 3, "as many as with sequential attempts");
}

async fn begun(stores: &Stores, attempt: &ThrottledAttempt) {
    assert_eq!(stores.throttle.begin(attempt).await.expect("a result"), None);
}

async fn check_pending_attempts_are_waited_for(stores: &Stores) {
    let first = [0, 1, 2].map(|ms| pending(&["other", "network"], ms));
    for attempt in &first {
        begun(stores, attempt).await;
    }
    // Twelve concurrent attempts begin while the first attempts are still pending. Each attempt waits, and none is
    // refused.
    let others = together((0..12).map(|n| async move {
        let attempt = pending(&[&format!("name-{n}"), "network"], 3);
        begun(stores, &attempt).await;
        stores.throttle.succeed(&attempt).await.expect("reset");
    }));
    let end = async {
        for attempt in &first {
            stores.throttle.withdraw(attempt).await.expect("withdrawn");
        }
    };
    futures::join!(others, end);
    for ms in [3, 3, 3] {
        assert_eq!(begin(stores, &["network"], ms).await, None, "none of them counts as a failure");
    }
}

async fn check_pending_attempts_that_fail_count(stores: &Stores) {
    let all = [0, 1, 2].map(|ms| pending(&["k"], ms));
    for attempt in &all {
        begun(stores, attempt).await;
    }
    let waiting = async { stores.throttle.begin(&pending(&["k"], 2)).await.expect("a result") };
    let end = async {
        for attempt in &all {
            stores.throttle.fail(attempt).await.expect("counted");
        }
    };
    let (waited, ()) = futures::join!(waiting, end);
    assert_eq!(waited, Some(100), "concurrent attempts are delayed like sequential ones");
    // An attempt that is pending for too long counts as failed.
    let rule = ThrottleRule { window_ms: 10 * PENDING_MS_MAX, ..RULE };
    let long = |ms| ThrottledAttempt {
        keys: vec![("long".to_owned(), rule)],
        reset_on_success: None,
        at: at(ms),
        pending: true,
    };
    for ms in [0, 1, PENDING_MS_MAX] {
        begun(stores, &long(ms)).await;
    }
    stores.throttle.fail(&long(PENDING_MS_MAX)).await.expect("counted");
    let late = stores.throttle.begin(&long(PENDING_MS_MAX + 1)).await.expect("a result");
    assert_eq!(late, Some(99));
}

async fn check_withdrawn_attempts_do_not_count(stores: &Stores) {
    for ms in [0, 1] {
        assert_eq!(begin(stores, &["k"], ms).await, None);
    }
    for ms in 2..6 {
        let attempt = pending(&["k"], ms);
        begun(stores, &attempt).await;
        stores.throttle.withdraw(&attempt).await.expect("withdrawn");
    }
    assert_eq!(begin(stores, &["k"], 6).await, None);
    assert_eq!(begin(stores, &["k"], 6).await, Some(100), "earlier failures still count");
}

async fn check_pruning(stores: &Stores) {
    for (key, ms) in [("a", 0), ("b", 10), ("c", 20), ("again", 0), ("again", 30)] {
        begin(stores, &[key], ms).await;
    }
    assert_eq!(stores.throttle.prune(at(20), 1).await.expect("pruned"), 1, "at most the limit");
    assert_eq!(stores.throttle.prune(at(20), 10).await.expect("pruned"), 1);
    assert_eq!(stores.throttle.prune(at(20), 10).await.expect("pruned"), 0);
    assert_eq!(stores.throttle.prune(at(21), 10).await.expect("pruned"), 1);
    begin(stores, &["again"], 31).await;
    assert_eq!(begin(stores, &["again"], 32).await, Some(99), "a key that was used later keeps its failures");
}
