//! Reloads applications after their files have changed: once for each revision, with retries until it succeeds.

mod action;
mod pid_file;
mod workers;

pub use action::{Reload, ReloadOutcome};

use super::board::{Board, TargetState};
use super::processes::Processes;
use guardian_toolkit::follow::{Replica, StateFolder};
use guardian_toolkit::pauses::doubling;
use parking_lot::{Mutex, MutexGuard};
use pid_file::{NamedProcess, PidFileReader};
use std::io;
use std::mem;
use std::sync::Arc;
use std::time::{Duration, SystemTime};
use tokio::sync::{Notify, Semaphore, SemaphorePermit, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// A reload waits at most this long for all targets of the application to process a revision. The wait is limited
/// because a target's check command may hang.
const TOGETHER_MAX: Duration = Duration::from_secs(5);
/// Shortest pause after a failed reload.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_mins(1);
/// The pause between two looks at the PID file, which let the agent know the process before the clock is set.
const PID_FILE_PAUSE: Duration = Duration::from_secs(30);
/// The pause between two looks at reloads that are awaited.
const RELOAD_PAUSE: Duration = Duration::from_millis(100);

/// The reloads of one application.
#[derive(Debug)]
pub struct Reloader {
    reload: Reload,
    /// The name of the marker file for a pending reload. The file stays until the reload succeeds, even if the agent is
    /// killed.
    mark: String,
    folder: Arc<StateFolder>,
    changed: Notify,
    /// This lock is also held while the marker file is created or removed.
    progress: Mutex<ReloadProgress>,
    /// One permit; see [`Self::exclude`].
    turn: Semaphore,
    pid_file: PidFileReader,
}

/// The progress of changes and reloads.
#[derive(Debug, Default)]
struct ReloadProgress {
    /// Number of file changes that have begun; see `Reloader::announce`.
    announced: u64,
    /// Number of finished changes.
    made: u64,
    /// Number of finished changes that the last successful reload covered.
    reloaded: u64,
    /// Whether the last reload failed.
    has_failed: bool,
    /// See [`Reloader::is_torn`].
    is_torn: bool,
    /// The time of the last reload, if it found no application.
    absent_at: Option<SystemTime>,
    /// Whether a passing health check contradicts the PID file; see [`Reloader::confirm_start`].
    must_run: bool,
}

impl Reloader {
    /// Creates a reloader. Requests a reload if the previous run left one pending. `targets` is the number of
    /// targets that share it.
    pub fn new(reload: Reload, targets: usize, mark: String, folder: Arc<StateFolder>) -> Self {
        let changed = Notify::new();
        let mut progress = ReloadProgress::default();
        if folder.is_marked(&mark) {
            // The agent was killed between a change and its reload.
            progress.announced = 1;
            progress.made = 1;
            progress.is_torn = reload.all_or_nothing && targets > 1;
            changed.notify_one();
        }
        Self {
            reload,
            mark,
            folder,
            changed,
            progress: Mutex::new(progress),
            turn: Semaphore::new(1),
            pid_file: PidFileReader::default(),
        }
    }

    /// Whether this reloader is responsible for `reload`.
    pub fn does(&self, reload: &Reload) -> bool {
        self.reload == *reload
    }

    /// Marks a reload as pending. Must be called before a file is replaced.
    pub fn announce(&self) -> io::Result<()> {
        let mut progress = self.progress();
        progress.announced += 1;
        self.folder.mark(&self.mark)
    }

    /// Requests the reload, after the announced file was replaced.
    pub fn request(&self) {
        let mut progress = self.progress();
        progress.made += 1;
        progress.has_failed = false;
        self.changed.notify_one();
    }

    /// Takes an announcement back, because the file could not be replaced.
    pub fn withdraw(&self) {
        let mut progress = self.progress();
        progress.announced -= 1;
        if progress.announced == progress.reloaded {
            self.folder.remove(&self.mark);
        }
    }

    /// Whether targets with `all_or_nothing` may be from different revisions, because their replacement failed or was
    /// interrupted halfway. The application is not reloaded meanwhile.
    pub fn is_torn(&self) -> bool {
        self.progress().is_torn
    }

    pub fn set_torn(&self, is_torn: bool) {
        if mem::replace(&mut self.progress().is_torn, is_torn) {
            self.changed.notify_one();
        }
    }

    /// With `all_or_nothing`, returns a permit that keeps the replacement of targets and a reload from overlapping.
    pub async fn exclude(&self) -> Option<SemaphorePermit<'_>> {
        if self.reload.all_or_nothing { self.take_turn().await } else { None }
    }

    /// Returns a permit during which no reload runs.
    pub async fn take_turn(&self) -> Option<SemaphorePermit<'_>> {
        self.turn.acquire().await.ok()
    }

    /// Must be called after a health check has passed. If the last reload found no application, returns whether one has
    /// started since. If none has, the reload is repeated, and fails if it finds no application again.
    pub fn confirm_start(&self) -> Option<bool> {
        let absent_at = self.progress().absent_at.take()?;
        // A process that started just before may have read the old files, and only then written its PID file. The start
        // may be given too early, which costs one reload.
        if let Some(NamedProcess::Present(_, Some(process))) = self.named_process()
            && process.started >= absent_at
        {
            return Some(true);
        }

        self.progress().must_run = true;
        // The marker only matters after a crash, so the reload does not depend on it.
        let _ = self.announce();
        self.request();
        Some(false)
    }

    /// Must be called after a health check has failed: the application may have stopped.
    pub fn allow_absence(&self) {
        self.progress().must_run = false;
    }

    fn named_process(&self) -> Option<NamedProcess> {
        self.pid_file.read(self.reload.pid_file.as_ref()?).ok()
    }

    /// Reloads the application after changes: immediately, but not more often than the settings allow. Never returns.
    /// `targets` has the board index and the replica of each target of the application.
    pub async fn run(
        &self,
        processes: &dyn Processes,
        board: &Board,
        targets: &[(usize, watch::Receiver<Replica>)],
    ) {
        let indices: Vec<usize> = targets.iter().map(|(index, _)| *index).collect();
        let mut earliest = Instant::now();
        loop {
            // The result is not needed: this look only lets the reader know the process before the clock is set.
            self.named_process();
            let _ = timeout(PID_FILE_PAUSE, self.changed.notified()).await;

            let mut pauses = doubling(RETRY_MIN, RETRY_MAX);
            while self.is_due() {
                sleep_until(earliest).await;
                // This must be the last wait, because a new revision may arrive during any other. Targets that miss
                // the timeout trigger a separate reload later.
                let _ = timeout(TOGETHER_MAX, all_handled(board, targets)).await;
                let no_replacement = self.take_turn().await;
                if self.is_torn() {
                    break;
                }

                let made = self.progress().made;
                let outcome = self.perform(processes).await;
                drop(no_replacement);

                board.reloaded(&indices, &outcome);
                self.finish(made, &outcome);
                earliest = Instant::now() + self.reload.debounce;

                // Retry early after another change, which may fix the failure.
                let pause = pauses.next().unwrap_or(RETRY_MAX);
                match outcome {
                    ReloadOutcome::Failed(_) => drop(timeout(pause, self.change_after(made)).await),
                    ReloadOutcome::Refused(_, watch) => tokio::select! {
                        () = self.change_after(made) => {}
                        () = watch.intervention() => {}
                    },
                    _ => break,
                }
            }
        }
    }

    async fn perform(&self, processes: &dyn Processes) -> ReloadOutcome {
        match self.reload.perform(processes, &self.pid_file).await {
            ReloadOutcome::NotRunning(reason) if self.progress().must_run => {
                ReloadOutcome::Failed(format!("the health check passes, but {reason}"))
            }
            outcome => outcome,
        }
    }

    /// Waits until more than `made` changes have finished.
    async fn change_after(&self, made: u64) {
        while self.progress().made == made {
            self.changed.notified().await;
        }
    }

    /// Whether there was a change since the last successful reload.
    fn is_due(&self) -> bool {
        let progress = self.progress();
        progress.reloaded < progress.made
    }

    /// Whether there is nothing to wait for: no reload is pending, the last one failed, or none is possible.
    pub fn is_settled(&self) -> bool {
        self.is_torn() || self.progress().has_failed || !self.folder.is_marked(&self.mark)
    }

    /// Records the result of a reload. `made` is the number of changes that had finished when the reload began. Later
    /// changes need another reload.
    fn finish(&self, made: u64, outcome: &ReloadOutcome) {
        let succeeded = outcome.failure().is_none();
        let mut progress = self.progress();
        // A change that came during the reload may be the fix, and must not be blamed for this failure.
        progress.has_failed = !succeeded && progress.made == made;
        progress.absent_at = matches!(outcome, ReloadOutcome::NotRunning(_)).then(SystemTime::now);
        if succeeded {
            progress.must_run = false;
            progress.reloaded = made;
        }
        if succeeded && progress.announced == made {
            self.folder.remove(&self.mark);
        }
    }

    fn progress(&self) -> MutexGuard<'_, ReloadProgress> {
        self.progress.lock()
    }
}

/// Waits until each target has handled the newest state of its environment, so that targets that change together are
/// reloaded together.
async fn all_handled(board: &Board, targets: &[(usize, watch::Receiver<Replica>)]) {
    let mut entries = board.subscribe();
    loop {
        let is_done = {
            let entries = entries.borrow_and_update();
            targets.iter().all(|(index, replica)| entries[*index].has_handled(&replica.borrow()))
        };
        // `changed` fails only if the board is dropped, which happens when the agent stops.
        if is_done || entries.changed().await.is_err() {
            return;
        }
    }
}

/// Waits until every target is applied, and no reload is pending.
pub async fn all_reloaded(board: Arc<Board>, reloaders: Vec<Arc<Reloader>>) {
    let mut entries = board.subscribe();
    loop {
        // The wait cannot fail, because `board` has the sender.
        drop(
            entries.wait_for(|all| all.iter().all(|entry| entry.status.state == TargetState::Applied)).await,
        );
        if reloaders.iter().all(|reloader| reloader.is_settled()) {
            return;
        }
        sleep(RELOAD_PAUSE).await;
    }
}
