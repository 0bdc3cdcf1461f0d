//! The thread pool for compilation and validation. Projects take turns: a project delays only its own jobs,
//! and never occupies every thread. Within a project, the job of the oldest request runs first.

#[cfg(test)]
mod tests;

use application::ports::CheckFault;
use domain::ProjectName;
use parking_lot::{Condvar, Mutex, MutexGuard};
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout, timeout_at};

/// Maximum number of waiting jobs of one project.
pub const PROJECT_WAITING_MAX: usize = 256;
/// Once this many jobs are waiting in total, each project may use only an equal share of the queue.
pub const WAITING_MAX: usize = 4096;
/// Maximum time of one job, once it has started.
pub const WAIT_MAX: Duration = Duration::from_secs(10);
/// Even after the deadline of its request, a job has this long to start, so that an idle thread can take it.
const START_WAIT_MIN: Duration = Duration::from_millis(100);
/// Minimum and maximum number of threads.
const THREADS: (usize, usize) = (2, 8);
/// Stack of each thread, in bytes: enough for the deepest accepted check.
const STACK_BYTES: usize = 16 * 1024 * 1024;

/// The `nice` value of the threads. It lowers their priority, so that long checks do not delay requests and replication
/// on busy cores.
#[cfg(target_os = "linux")]
const NICENESS: i32 = 5;

type JobFn = Box<dyn FnOnce(&AtomicBool) + Send>;

struct PoolJob {
    /// When the request of this job arrived.
    arrival: Instant,
    /// Set when the caller no longer waits.
    cancelled: Arc<AtomicBool>,
    work: JobFn,
}

#[derive(Default)]
struct Queues {
    waiting: BTreeMap<ProjectName, VecDeque<PoolJob>>,
    /// The projects with waiting jobs, in order of their turns.
    turns: VecDeque<ProjectName>,
    /// The number of threads that run jobs of each project.
    running: BTreeMap<ProjectName, usize>,
    total: usize,
    threads: usize,
    closed: bool,
}

#[derive(Default)]
struct PoolState {
    queues: Mutex<Queues>,
    wake: Condvar,
}

/// The thread pool. Threads start with the first job and end when the pool is dropped.
pub(crate) struct Pool {
    shared: Arc<PoolState>,
    threads: usize,
}

impl fmt::Debug for Pool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pool").field("threads", &self.threads).finish_non_exhaustive()
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        self.shared.lock().closed = true;
        self.shared.wake.notify_all();
    }
}

/// Cancels the job when the waiting future is dropped.
struct CancelOnDrop(Arc<AtomicBool>);

impl Drop for CancelOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Waits until a job starts, or until the deadline of its request. A request may have several jobs at a time, and the
/// start of one extends the deadline for the others.
async fn await_start(mut started: oneshot::Receiver<()>) -> Result<(), CheckFault> {
    let earliest = Instant::now() + START_WAIT_MIN;
    while timeout_at(limiter::deadline().max(earliest), &mut started).await.is_err() {
        // Another job of the request may have started without having been polled yet.
        tokio::task::yield_now().await;
        if limiter::deadline() <= Instant::now() {
            return Err(CheckFault::Busy);
        }
    }
    limiter::extend_deadline();
    Ok(())
}

impl Pool {
    pub(crate) fn new() -> Self {
        let cores = std::thread::available_parallelism().map_or(THREADS.0, usize::from);
        Self { shared: Arc::default(), threads: cores.clamp(THREADS.0, THREADS.1) }
    }

    /// Runs a job of a project and waits for its result. The job receives a flag that is set when the caller
    /// no longer waits. A job that has not started at the request's [deadline](limiter::deadline) is refused, because
    /// the request would time out before it could use the result.
    ///
    /// On a current-thread runtime (simulation) the job runs inline.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        project: &ProjectName,
        work: impl FnOnce(&AtomicBool) -> T + Send + 'static,
    ) -> Result<T, CheckFault> {
        if Handle::try_current().is_ok_and(|handle| handle.runtime_flavor() == RuntimeFlavor::CurrentThread) {
            // Lets other tasks run between many inline jobs.
            tokio::task::consume_budget().await;
            return Ok(work(&AtomicBool::new(false)));
        }

        let (answer, answered) = oneshot::channel();
        let cancelled = Arc::new(AtomicBool::new(false));
        let _waiter = CancelOnDrop(cancelled.clone());
        let (start, started) = oneshot::channel();
        let work: JobFn = Box::new(move |cancelled| {
            if start.send(()).is_ok() {
                drop(answer.send(work(cancelled)));
            }
        });
        self.push(project, PoolJob { arrival: limiter::arrival(), cancelled, work })?;

        await_start(started).await?;
        match timeout(WAIT_MAX, answered).await {
            Ok(Ok(done)) => {
                limiter::extend_deadline();
                Ok(done)
            }
            Ok(Err(_)) => Err(CheckFault::Failed),
            Err(_) => Err(CheckFault::Busy),
        }
    }

    fn push(&self, project: &ProjectName, job: PoolJob) -> Result<(), CheckFault> {
        let mut queues = self.shared.lock();
        let projects = queues.waiting.len().max(1);
        let share = if queues.total < WAITING_MAX { PROJECT_WAITING_MAX } else { WAITING_MAX / projects };
        let length = |queues: &Queues| queues.waiting.get(project).map_or(0, VecDeque::len);
        if length(&queues) >= share.clamp(1, PROJECT_WAITING_MAX) {
            // Cancelled jobs stay in the queue until their turn, and must not use up the share.
            queues.forget_cancelled(project);
            if length(&queues) >= share.clamp(1, PROJECT_WAITING_MAX) {
                return Err(CheckFault::Busy);
            }
        }

        queues.total += 1;
        let queue = queues.waiting.entry(project.clone()).or_default();
        queue.insert(queue.partition_point(|other| other.arrival <= job.arrival), job);
        if queue.len() == 1 {
            queues.turns.push_back(project.clone());
        }

        while queues.threads < self.threads {
            let shared = self.shared.clone();
            // A project may use all threads but one, so that it cannot block the others.
            let most = self.threads - 1;
            let thread = std::thread::Builder::new().name("schema".to_owned()).stack_size(STACK_BYTES);
            if thread.spawn(move || shared.work(most)).is_err() {
                break;
            }
            queues.threads += 1;
        }

        let threads = queues.threads;
        drop(queues);
        self.shared.wake.notify_one();
        if threads == 0 { Err(CheckFault::Busy) } else { Ok(()) }
    }
}

impl Queues {
    fn forget_cancelled(&mut self, project: &ProjectName) {
        let Some(queue) = self.waiting.get_mut(project) else { return };
        let before = queue.len();
        queue.retain(|job| !job.cancelled.load(Ordering::Relaxed));
        self.total -= before - queue.len();
        if queue.is_empty() {
            self.waiting.remove(project);
            self.turns.retain(|other| other != project);
        }
    }

    /// Takes the next job of the next project that occupies fewer than `most` threads.
    fn next(&mut self, most: usize) -> Option<(ProjectName, PoolJob)> {
        for _ in 0..self.turns.len() {
            let project = self.turns.pop_front()?;
            if self.running.get(&project).copied().unwrap_or_default() >= most {
                self.turns.push_back(project);
                continue;
            }
            let Some(queue) = self.waiting.get_mut(&project) else { continue };
            let job = queue.pop_front();
            if queue.is_empty() {
                self.waiting.remove(&project);
            } else {
                self.turns.push_back(project.clone());
            }
            let Some(job) = job else { continue };
            self.total -= 1;
            *self.running.entry(project.clone()).or_default() += 1;
            return Some((project, job));
        }
        None
    }

    fn done(&mut self, project: &ProjectName) {
        if let Some(running) = self.running.get_mut(project) {
            *running -= 1;
            if *running == 0 {
                self.running.remove(project);
            }
        }
    }
}

impl PoolState {
    fn lock(&self) -> MutexGuard<'_, Queues> {
        self.queues.lock()
    }

    /// The loop of one thread.
    fn work(&self, most: usize) {
        // On Linux, this affects only the calling thread. If it fails, the thread keeps its priority.
        #[cfg(target_os = "linux")]
        let _ = rustix::process::nice(NICENESS);
        let mut queues = self.lock();
        while !queues.closed {
            let Some((project, job)) = queues.next(most) else {
                self.wake.wait(&mut queues);
                continue;
            };
            drop(queues);
            if !job.cancelled.load(Ordering::Relaxed) {
                let PoolJob { cancelled, work, .. } = job;
                // If the job panics, its channel is dropped, which notifies the caller.
                drop(catch_unwind(AssertUnwindSafe(|| work(&cancelled))));
            }
            queues = self.lock();
            queues.done(&project);
        }
    }
}
