//! Tests of the limiter, in virtual time.

use super::*;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::{JoinSet, yield_now};
use tokio::time::{Instant, sleep};

const SECOND: Duration = Duration::from_secs(1);

fn limiter(key_max: usize, node_max: usize) -> Limiter<u32> {
    Limiter::new(LimiterRules::new("things", key_max, node_max))
}

/// A request that may wait for this many seconds, and times out eight seconds later.
fn within(seconds: u32) -> RequestTimes {
    RequestTimes::new(seconds * SECOND, 8 * SECOND)
}

fn refusal(is_of_node: bool, max: usize) -> LimiterRefusal {
    LimiterRefusal { name: "things", is_of_node, max }
}

#[test]
fn the_limit_of_a_key_applies_before_that_of_the_node() {
    let limiter = limiter(4, 6);
    let mut first = limiter.try_take(&1, 4).expect("free");
    assert_eq!(limiter.try_take(&1, 3).expect_err("full"), refusal(false, 4));
    assert_eq!(limiter.try_take(&2, 3).expect_err("full"), refusal(true, 6));
    assert_eq!(limiter.try_take_within(&2, 1, |_| 0).expect_err("no quota"), refusal(false, 0));
    first.shrink(3);
    let held = [first, limiter.try_take(&2, 3).expect("free"), limiter.force(&2, 10)];
    assert_eq!(limiter.load(), LimiterLoad { name: "things", used: 16, max: Some(6), waiting: 0 });
    drop(held);
    assert_eq!((limiter.load().used, limiter.keys()), (0, 0));
    assert!(limiter.try_take(&1, 100).is_ok(), "an amount above the limits goes alone");
}

#[tokio::test(start_paused = true)]
async fn a_key_waits_behind_only_one_request_of_another() {
    let limiter = limiter(3, 1);
    let order = Arc::new(Mutex::new(Vec::new()));
    let mut tasks = JoinSet::new();
    for (key, number) in [(1, 0), (1, 1), (1, 2), (1, 3), (2, 0)] {
        let limiter = limiter.clone();
        let order = order.clone();
        tasks.spawn(async move {
            let _portion = limiter.take(&key, 1).await.expect("in time");
            order.lock().push((key, number));
            sleep(SECOND).await;
        });
        yield_now().await;
    }
    assert_eq!(limiter.load().waiting, 4);
    tasks.join_all().await;
    assert_eq!(*order.lock(), [(1, 0), (1, 1), (2, 0), (1, 2), (1, 3)]);
}

#[tokio::test(start_paused = true)]
async fn all_waits_of_a_request_end_at_one_deadline() {
    let limiter = limiter(1, 1);
    let began = Instant::now();
    let held = limiter.try_take(&1, 1).expect("free");
    let waits = async { [limiter.take(&1, 1).await.err(), limiter.take(&2, 1).await.err()] };
    let refused = with_deadline(Some(within(2)), waits).await;
    assert_eq!((refused, began.elapsed()), ([Some(refusal(false, 1)), Some(refusal(true, 1))], 2 * SECOND));
    drop(held);
    assert_eq!(
        (limiter.load().used, limiter.load().waiting, limiter.keys()),
        (0, 0, 0),
        "waiters leave nothing"
    );
    assert!(with_deadline(Some(within(0)), limiter.take(&2, 1)).await.is_ok(), "what is free needs no time");
}

#[tokio::test(start_paused = true)]
async fn a_deadline_is_extended_by_half_of_the_time_left_and_never_shortened() {
    let began = Instant::now();
    let steps = async {
        for (step, expected) in [(2, 20), (18, 24), (4, 26)] {
            sleep(step * SECOND).await;
            extend_deadline();
            assert_eq!(deadline() - began, expected * SECOND);
        }
    };
    with_deadline(Some(within(20)), steps).await;
}

#[tokio::test(start_paused = true)]
async fn the_oldest_request_of_a_key_goes_next_but_passes_no_other_key() {
    let limiter = limiter(1, 1);
    let old = within(60);
    sleep(SECOND).await;
    let new = within(60);
    let began = Instant::now();
    let mut tasks = Vec::new();
    for (key, times) in [(1, new), (2, new), (3, new), (4, old), (1, new), (1, new), (1, old)] {
        let limiter = limiter.clone();
        tasks.push(tokio::spawn(with_deadline(Some(times), async move {
            let _portion = limiter.take(&key, 1).await.expect("in time");
            sleep(SECOND).await;
            began.elapsed().as_secs()
        })));
        yield_now().await;
    }
    for (task, expected) in tasks.into_iter().zip([1, 2, 3, 4, 5, 7, 6]) {
        assert_eq!(task.await.expect("it ends"), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn each_key_has_its_own_rate() {
    let limiter =
        Limiter::new(LimiterRules { per_second: 10, burst: SECOND, ..LimiterRules::new("things", 1, 9) });
    let waits = async |key: u32, units| {
        let began = Instant::now();
        limiter.take(&key, 1).await.map(|portion| portion.charge(units)).map(|()| began.elapsed().as_secs())
    };
    assert_eq!([waits(1, 10).await, waits(1, 30).await, waits(2, 10).await], [Ok(0); 3]);
    assert_eq!(waits(1, 1000).await, Ok(3));
    let began = Instant::now();
    assert_eq!((waits(1, 1).await, began.elapsed()), (Err(refusal(false, 1)), Duration::ZERO));
    for key in 10..1000 {
        assert_eq!(waits(key, 1).await, Ok(0));
        sleep(SECOND).await;
    }
    assert!(limiter.keys() <= 64, "idle keys are removed");
}

#[tokio::test(flavor = "multi_thread")]
async fn no_waiter_is_forgotten_and_no_limit_is_passed() {
    let limiter = limiter(2, 3);
    let mut tasks = JoinSet::new();
    for task in 0..32 {
        let limiter = limiter.clone();
        tasks.spawn(with_deadline(Some(within(120)), async move {
            for turn in 0..200 {
                let key = task % 4;
                tokio::select! {
                    biased;
                    portion = limiter.take(&key, 1) => {
                        let _portion = portion.expect("in time");
                        assert!(limiter.load().used <= 3);
                        yield_now().await;
                    }
                    () = yield_now(), if turn % 5 == 0 => {}
                }
            }
        }));
    }
    tasks.join_all().await;
    assert_eq!((limiter.load().used, limiter.load().waiting, limiter.keys()), (0, 0, 0));
}
