//! Reloads applications after their files have changed: once for each revision, with retries until it succeeds.

use super::board::Board;
use super::processes::{CommandLine, Processes};
use super::settings::ReloadSettings;
use guardian_toolkit::follow::{Replica, StateFolder};
use guardian_toolkit::process::signals;
use rustix::process::{Pid, Signal};
use std::io;
use std::mem;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, SemaphorePermit, watch};
use tokio::time::{Instant, sleep_until, timeout};

const TIMEOUT_MS: u64 = 30_000;
const DEBOUNCE_MS: u64 = 200;
/// A reload waits at most this long for all targets of the application to process a revision. The wait is limited
/// because a target's check command may hang.
const TOGETHER_MAX: Duration = Duration::from_secs(5);
/// Shortest pause after a failed reload.
const RETRY_MIN: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_mins(1);

/// How to reload an application. Targets with the same `Reload` are reloaded together.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Reload {
    action: ReloadAction,
    /// The shortest time between two reloads.
    debounce: Duration,
    /// Whether the targets change only together.
    pub all_or_nothing: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
enum ReloadAction {
    Signal(Signal, PathBuf),
    Command(CommandLine),
}

impl Reload {
    /// Reads the settings of a reload. Paths are relative to `folder`.
    pub fn new(settings: ReloadSettings, folder: &Path) -> Result<Self, String> {
        let ReloadSettings { signal, pid_file, command, timeout_ms, debounce_ms, all_or_nothing } = settings;
        let action = match (signal, pid_file) {
            (Some(signal), Some(file)) if command.is_empty() => {
                let signal = signals::parse(&signal).map_err(|error| format!("`reload.signal`: {error}"))?;
                ReloadAction::Signal(signal, folder.join(file))
            }
            (None, None) if !command.is_empty() => {
                let limit = Duration::from_millis(timeout_ms.unwrap_or(TIMEOUT_MS));
                ReloadAction::Command(CommandLine { words: command, limit })
            }
            _ => return Err("`reload` needs either `signal` and `pid_file`, or `command`".to_owned()),
        };
        Ok(Self {
            action,
            debounce: Duration::from_millis(debounce_ms.unwrap_or(DEBOUNCE_MS)),
            all_or_nothing,
        })
    }

    /// Whether the application may be unavailable meanwhile. A command may restart it; a signal leaves it running.
    pub fn may_restart(&self) -> bool {
        matches!(self.action, ReloadAction::Command(_))
    }

    /// Whether both send the same signal or run the same command, whatever their other settings are.
    pub fn has_effect_of(&self, other: &Self) -> bool {
        match (&self.action, &other.action) {
            (ReloadAction::Command(own), ReloadAction::Command(other)) => own.words == other.words,
            (own, other) => own == other,
        }
    }

    /// The action as the text from which release 0.2.0 derives the name of its marker.
    pub fn action_text(&self) -> String {
        format!("{:?}", self.action)
    }

    async fn perform(&self, processes: &dyn Processes) -> Result<(), String> {
        let (signal, file) = match &self.action {
            ReloadAction::Command(command) => return processes.run(command.clone()).await,
            ReloadAction::Signal(signal, file) => (*signal, file),
        };
        let text = match user_files::read_text(file) {
            // Without a PID file, the application is not running. It reads the new files when it starts.
            Err(_) if matches!(file.try_exists(), Ok(false)) => return Ok(()),
            text => text.map_err(|error| error.to_string())?,
        };
        // A negative number would stand for a process group, or for all processes.
        let process = text.trim().parse::<u32>().ok().and_then(|id| Pid::from_raw(i32::try_from(id).ok()?));
        let process = process.ok_or_else(|| format!("{} contains no process id", file.display()))?;
        match processes.signal(process, signal) {
            Err(error) if error.raw_os_error() == Some(nix::libc::ESRCH) => Ok(()),
            sent => {
                sent.map_err(|error| format!("cannot send a signal to {}: {error}", process.as_raw_pid()))
            }
        }
    }
}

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
}

impl Reloader {
    /// Creates a reloader. Requests a reload if the previous run left one pending.
    pub fn new(reload: Reload, mark: String, folder: Arc<StateFolder>) -> Self {
        let changed = Notify::new();
        let mut progress = ReloadProgress::default();
        if folder.is_marked(&mark) {
            // The agent was killed between a change and its reload.
            progress.announced = 1;
            progress.made = 1;
            progress.is_torn = reload.all_or_nothing;
            changed.notify_one();
        }
        Self { reload, mark, folder, changed, progress: Mutex::new(progress), turn: Semaphore::new(1) }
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
        if self.reload.all_or_nothing { self.turn.acquire().await.ok() } else { None }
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
            self.changed.notified().await;
            let mut pause = RETRY_MIN;
            while self.is_due() {
                sleep_until(earliest).await;
                // This must be the last wait, because a new revision may arrive during any other. Targets that miss
                // the timeout trigger a separate reload later.
                let _ = timeout(TOGETHER_MAX, all_handled(board, targets)).await;
                let no_replacement = self.exclude().await;
                if self.is_torn() {
                    break;
                }
                let made = self.progress().made;
                let done = self.reload.perform(processes).await;
                drop(no_replacement);
                board.reloaded(&indices, done.as_ref().err());
                self.finish(made, done.is_ok());
                earliest = Instant::now() + self.reload.debounce;
                if done.is_ok() {
                    break;
                }
                // Retry early after another change, which may fix the failure.
                let _ = timeout(pause, self.changed.notified()).await;
                pause = (pause * 2).min(RETRY_MAX);
            }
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
    fn finish(&self, made: u64, succeeded: bool) {
        let mut progress = self.progress();
        progress.has_failed = !succeeded;
        if succeeded {
            progress.reloaded = made;
        }
        if succeeded && progress.announced == made {
            self.folder.remove(&self.mark);
        }
    }

    fn progress(&self) -> MutexGuard<'_, ReloadProgress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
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

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt as _;
    use futures_util::future::BoxFuture;
    use std::fs;

    /// Records the processes that receive a signal.
    #[derive(Default)]
    struct SignalRecorder(Mutex<Vec<i32>>);

    impl Processes for SignalRecorder {
        fn run(&self, _: CommandLine) -> BoxFuture<'static, Result<(), String>> {
            async { Err("no command is expected".to_owned()) }.boxed()
        }

        fn signal(&self, process: Pid, _: Signal) -> io::Result<()> {
            self.0.lock().unwrap_or_else(PoisonError::into_inner).push(process.as_raw_pid());
            Ok(())
        }
    }

    async fn check(pid_file: Option<&str>, expected: Result<&[i32], &str>) {
        let folder = tempfile::tempdir().expect("a folder");
        if let Some(text) = pid_file {
            fs::write(folder.path().join("pid"), text).expect("the file is writable");
        }
        let settings = ReloadSettings {
            signal: Some("HUP".to_owned()),
            pid_file: Some(PathBuf::from("pid")),
            command: Vec::new(),
            timeout_ms: None,
            debounce_ms: None,
            all_or_nothing: false,
        };
        let signalled = SignalRecorder::default();
        let reload = Reload::new(settings, folder.path()).expect("valid settings");
        let done = reload.perform(&signalled).await;
        let processes = signalled.0.into_inner().unwrap_or_else(PoisonError::into_inner);
        match expected {
            Ok(expected) => assert_eq!((done, &processes[..]), (Ok(()), expected), "{pid_file:?}"),
            Err(part) => {
                assert!(processes.is_empty(), "{pid_file:?}: {processes:?}");
                assert!(done.expect_err("it is refused").contains(part), "{pid_file:?}");
            }
        }
    }

    #[tokio::test]
    async fn only_one_process_gets_the_signal() {
        check(Some("4711\n"), Ok(&[4711])).await;
        check(Some("\u{feff}4711\r\n"), Ok(&[4711])).await;
        check(None, Ok(&[])).await;
        for text in ["-1", "-4711", "0", "", "x", "99999999999"] {
            check(Some(text), Err("contains no process id")).await;
        }
    }
}
