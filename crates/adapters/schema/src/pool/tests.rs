//! Tests of the thread pool, on real threads.

use super::*;
use limiter::{RequestTimes, with_deadline};
use std::sync::mpsc;

fn project(name: &str) -> ProjectName {
    ProjectName::parse(name).expect("a name")
}

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().expect("a runtime")
}

/// A job that runs until it is cancelled or the sender is dropped.
fn blocked(until: mpsc::Receiver<()>) -> impl FnOnce(&AtomicBool) + Send {
    move |cancelled| {
        while !cancelled.load(Ordering::Relaxed)
            && until.recv_timeout(Duration::from_millis(1)) == Err(mpsc::RecvTimeoutError::Timeout)
        {}
    }
}

#[test]
fn one_project_never_occupies_every_thread() {
    runtime().block_on(async {
        let pool = Arc::new(Pool::new());
        let mut held = Vec::new();
        for _ in 0..PROJECT_WAITING_MAX {
            let shared = pool.clone();
            let (keep, until) = mpsc::sync_channel(1);
            let task = tokio::spawn(async move { shared.run(&project("a"), blocked(until)).await });
            held.push((keep, task));
        }
        for _ in 0..100 {
            assert_eq!(pool.run(&project("b"), |_| 7).await.expect("a thread is free"), 7);
        }
    });
}

#[test]
fn a_full_queue_refuses_its_project_only() {
    runtime().block_on(async {
        let pool = Arc::new(Pool::new());
        let mut held = Vec::new();
        let full = async {
            // Threads take some jobs out of the queue, so keep adding jobs until it is full.
            while pool.shared.lock().total < PROJECT_WAITING_MAX {
                let shared = pool.clone();
                let (keep, until) = mpsc::sync_channel(1);
                let task = tokio::spawn(async move { shared.run(&project("a"), blocked(until)).await });
                held.push((keep, task));
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        timeout(WAIT_MAX, full).await.expect("it fills");
        let refused = pool.run(&project("a"), |_| 7).await;
        assert!(matches!(refused, Err(CheckFault::Busy)), "{refused:?}");
        assert!(pool.run(&project("b"), |_| 7).await.is_ok());
        // A cancelled job frees its place in the queue.
        for (_, task) in &held {
            task.abort();
        }
        for (_, task) in held {
            drop(task.await);
        }
        assert!(pool.run(&project("a"), |_| 7).await.is_ok());
    });
}

#[test]
fn a_job_is_cancelled_when_its_caller_stops_waiting() {
    runtime().block_on(async {
        let pool = Arc::new(Pool::new());
        let (ended, end) = mpsc::sync_channel(1);
        let (start, started) = tokio::sync::oneshot::channel();
        let work = move |cancelled: &AtomicBool| {
            start.send(()).expect("the test waits");
            while !cancelled.load(Ordering::Relaxed) {
                std::thread::yield_now();
            }
            ended.send(()).expect("the test waits");
        };
        let name = project("a");
        tokio::select! {
            ended = pool.run(&name, work) => panic!("the job ended by itself: {ended:?}"),
            began = started => began.expect("the job begins"),
        }
        assert!(end.recv_timeout(Duration::from_mins(1)).is_ok());
    });
}

const HOUR: Duration = Duration::from_hours(1);

/// A pool in which the project `a` has no free thread until the sender is dropped.
async fn occupied() -> (Pool, mpsc::SyncSender<()>) {
    let pool = Pool { shared: Arc::default(), threads: 2 };
    let (keep, until) = mpsc::sync_channel(1);
    let job = PoolJob { arrival: Instant::now(), cancelled: Arc::default(), work: Box::new(blocked(until)) };
    pool.push(&project("a"), job).expect("the queue is empty");
    while pool.shared.lock().total > 0 {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    (pool, keep)
}

#[test]
fn a_job_that_has_not_started_at_the_deadline_is_refused() {
    runtime().block_on(async {
        let (pool, _keep) = occupied().await;
        let name = project("a");
        let job = with_deadline(Some(RequestTimes::new(Duration::ZERO, HOUR)), pool.run(&name, |_| ()));
        // Timers expire in order, and this one is set later, so the speed of the machine does not matter.
        let later = async { tokio::time::sleep(WAIT_MAX / 2).await };
        tokio::select! {
            biased;
            refused = job => assert!(matches!(refused, Err(CheckFault::Busy)), "{refused:?}"),
            () = later => panic!("the job still waits"),
        }
    });
}

#[test]
fn the_job_of_the_oldest_request_runs_first_and_extends_its_deadline() {
    runtime().block_on(async {
        let older = RequestTimes::new(HOUR, HOUR * 9);
        let (pool, keep) = occupied().await;
        let (ran, names) = mpsc::sync_channel(2);
        let job = async |name| {
            let ran = ran.clone();
            pool.run(&project("a"), move |_| ran.send(name).expect("room")).await.expect("it runs");
            assert!(limiter::deadline() > Instant::now() + HOUR);
        };
        let newer = with_deadline(Some(RequestTimes::new(HOUR, HOUR * 9)), job("newer"));
        tokio::join!(newer, with_deadline(Some(older), job("older")), async { drop(keep) });
        assert_eq!(names.try_iter().collect::<Vec<_>>(), ["older", "newer"]);
    });
}

#[test]
fn the_start_of_a_job_gives_the_other_jobs_of_its_request_more_time() {
    let (start_first, first) = oneshot::channel();
    let (start_second, second) = oneshot::channel();
    let thread = async {
        start_first.send(()).expect("the first job waits");
        tokio::time::sleep(START_WAIT_MIN * 3).await;
        start_second.send(()).expect("the second job still waits");
    };
    let jobs = async { tokio::join!(await_start(first), await_start(second), thread) };
    let started = runtime().block_on(with_deadline(Some(RequestTimes::new(Duration::ZERO, HOUR)), jobs));
    assert!(matches!(started, (Ok(()), Ok(()), ())), "{started:?}");
}

#[cfg(target_os = "linux")]
#[test]
fn only_the_threads_of_the_pool_have_a_lower_priority() {
    let priority = || rustix::process::getpriority_process(None).expect("a priority");
    let before = priority();
    let of_job = runtime().block_on(Pool::new().run(&project("a"), move |_| priority())).expect("runs");
    assert_eq!((priority(), of_job), (before, (before + NICENESS).min(19)));
}

#[test]
fn a_panic_is_reported_and_loses_no_thread() {
    runtime().block_on(async {
        let pool = Pool::new();
        for _ in 0..20 {
            let failed = pool.run(&project("a"), |_| panic!("planted")).await;
            assert!(matches!(failed, Err::<(), _>(CheckFault::Failed)));
        }
        assert!(pool.run(&project("a"), |_| 7).await.is_ok());
    });
}
