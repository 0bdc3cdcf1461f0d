//! Runs commands and sends signals for the agent. Tests of the core use a fake implementation.

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, FusedFuture as _, join};
use guardian_client::SecretMask;
use guardian_toolkit::follow::secrets::{DETAILS_WITHHELD, has_secrets};
use guardian_toolkit::follow::{ConfigsByKey, Replica, StateFolder};
use guardian_toolkit::process::orphans;
use guardian_toolkit::process::output::{OUTPUT_PAUSE, end_of, failure};
use guardian_toolkit::process::signals::kill_with_descendants;
use operating_system::memory;
use operating_system::processes::has_children;
use parking_lot::{Mutex, MutexGuard};
use rustix::process::{Pid, Signal, getpid, kill_process};
use std::collections::BTreeSet;
use std::fs::File;
use std::os::fd::OwnedFd;
use std::pin::pin;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{io, thread};
use tokio::process::{ChildStderr, ChildStdout, Command};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::timeout;

/// The marker file of an agent that has had secret values. They may still be in its targets after a restart.
const SECRETS_MARK: &str = "had-secrets";

/// A command with its time limit.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CommandLine {
    /// The program and its arguments.
    pub words: Vec<String>,
    /// The timeout after which the command is killed.
    pub limit: Duration,
}

/// Runs commands and sends signals. Tests replace it with a fake.
pub trait Processes: Send + Sync {
    /// Runs a command. After the time limit, kills it with its children and fails.
    fn run(&self, command: CommandLine) -> BoxFuture<'static, Result<(), String>>;

    /// Sends a signal to a process.
    fn signal(&self, process: Pid, signal: Signal) -> io::Result<()>;

    /// Masks the secret values of these configs in the output of all commands. Must be called before an application
    /// gets them: any command may print them, also the check of another target.
    fn conceal(&self, _configs: &ConfigsByKey) {}
}

/// Masks the secret values of the stable configs and of the candidates.
pub fn conceal_secrets(processes: &dyn Processes, replica: &Replica) {
    for state in replica.state.iter().chain(replica.stable()) {
        processes.conceal(&state.configs);
    }
}

/// The processes of this machine.
#[derive(Debug)]
pub struct RealProcesses {
    folder: Arc<StateFolder>,
    filter: Arc<OutputFilter>,
}

/// Keeps secret values out of the errors of commands.
#[derive(Debug, Default)]
struct OutputFilter {
    mask: Mutex<SecretMask>,
    /// Whether an application may have secret values that only an earlier process knew.
    withholds: AtomicBool,
}

impl OutputFilter {
    fn mask(&self) -> MutexGuard<'_, SecretMask> {
        self.mask.lock()
    }
}

impl RealProcesses {
    pub fn new(folder: Arc<StateFolder>) -> Self {
        let filter =
            OutputFilter { mask: Mutex::default(), withholds: folder.is_marked(SECRETS_MARK).into() };
        Self { folder, filter: Arc::new(filter) }
    }

    /// Quotes output again once all applications have content whose secret values this process knows.
    pub async fn end_withholding(self: Arc<Self>, all_reloaded: impl Future<Output = ()>) {
        all_reloaded.await;
        self.filter.withholds.store(false, Ordering::SeqCst);
    }
}

/// The process ids of the commands whose exit status is awaited.
fn awaited() -> MutexGuard<'static, BTreeSet<i32>> {
    static AWAITED: Mutex<BTreeSet<i32>> = Mutex::new(BTreeSet::new());
    AWAITED.lock()
}

/// Starts a task that reaps orphans, if this process gets any: as PID 1, or from the script that it has replaced.
pub fn reap_orphans() -> io::Result<()> {
    if getpid().is_init() || has_children() {
        let mut exits = signal(SignalKind::child())?;
        tokio::spawn(async move {
            loop {
                orphans::reap_except(&awaited());
                exits.recv().await;
            }
        });
    }
    Ok(())
}

/// A command that was started. Dropping it kills the command with its descendants, unless it has exited.
struct AwaitedCommand {
    id: i32,
    has_exited: bool,
}

impl AwaitedCommand {
    fn new(id: i32) -> Self {
        awaited().insert(id);
        Self { id, has_exited: false }
    }
}

impl Drop for AwaitedCommand {
    fn drop(&mut self) {
        if !self.has_exited {
            kill_with_descendants(self.id);
        }
        awaited().remove(&self.id);
    }
}

impl Processes for RealProcesses {
    fn run(&self, command: CommandLine) -> BoxFuture<'static, Result<(), String>> {
        execute(command, self.filter.clone()).boxed()
    }

    fn conceal(&self, configs: &ConfigsByKey) {
        self.filter.mask().learn_all(configs.iter().map(|(key, config)| (key.as_str(), &config.content)));
        if configs.values().any(|config| has_secrets(config)) && !self.folder.is_marked(SECRETS_MARK) {
            // After a failure, the next update tries again.
            let _ = self.folder.mark(SECRETS_MARK);
        }
    }

    fn signal(&self, process: Pid, signal: Signal) -> io::Result<()> {
        Ok(kill_process(process, signal)?)
    }
}

async fn execute(command: CommandLine, filter: Arc<OutputFilter>) -> Result<(), String> {
    let CommandLine { words, limit } = command;
    let Some((program, arguments)) = words.split_first() else {
        return Err("there is no command".to_owned());
    };

    // The command leads its own process group, so that a timeout can kill it with its children.
    let mut command = Command::new(program);
    command
        .args(arguments)
        .process_group(0)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child =
        memory::spawn(|| command.spawn()).map_err(|error| format!("cannot start `{program}`: {error}"))?;
    let mut running = child.id().map(|id| AwaitedCommand::new(id.cast_signed()));

    let mut stdout = child.stdout.take();
    let mut stderr = child.stderr.take();
    let mut out = Vec::new();
    let mut err = Vec::new();
    let status = {
        let mut output = pin!(join(end_of(&mut stdout, &mut out), end_of(&mut stderr, &mut err)).fuse());
        let ended = async {
            tokio::select! {
                biased;
                status = child.wait() => status,
                _ = &mut output => child.wait().await,
            }
        };
        let Ok(status) = timeout(limit, ended).await else {
            return Err(format!("`{program}` did not end within {} ms", limit.as_millis()));
        };
        if let Some(running) = &mut running {
            running.has_exited = true;
        }
        // Wait only briefly: children that are still running may hold the output pipe open.
        if !output.is_terminated() {
            let _ = timeout(OUTPUT_PAUSE, &mut output).await;
        }
        status
    };

    let open = [stdout.map(ChildStdout::into_owned_fd), stderr.map(ChildStderr::into_owned_fd)];
    open.into_iter().flatten().flatten().for_each(discard);

    let status = status.map_err(|error| format!("cannot wait for `{program}`: {error}"))?;
    if status.success() {
        Ok(())
    } else if filter.withholds.load(Ordering::SeqCst) {
        Err(format!("{} {DETAILS_WITHHELD}", failure(program, status, "")))
    } else {
        // Standard error comes last, because a report keeps the end.
        Err(failure(program, status, &filter.mask().apply(&String::from_utf8_lossy(&[out, err].concat()))))
    }
}

/// Discards the rest of a pipe that a background process has inherited, because writing to a closed pipe would kill
/// that process. The reader is `cat`, which outlives the agent and exits with the last writer.
fn discard(pipe: OwnedFd) {
    let cat = |input: OwnedFd| {
        let mut cat = Command::new("cat");
        cat.stdin(input).stdout(Stdio::null()).stderr(Stdio::null()).current_dir("/").process_group(0).spawn()
    };
    if pipe.try_clone().and_then(cat).is_err() {
        // In an image without `cat`, the pipe stays open as long as the agent runs.
        let _ = thread::Builder::new().spawn(move || io::copy(&mut File::from(pipe), &mut io::sink()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use tokio::time::{Instant, sleep};

    async fn check(script: &str, expected: Result<(), &str>) {
        let words = ["sh", "-c", script].map(str::to_owned).to_vec();
        let ended = execute(CommandLine { words, limit: Duration::from_secs(20) }, Arc::default()).await;
        match (&ended, expected) {
            (Err(reason), Err(part)) => assert!(reason.contains(part), "{script}: {reason}"),
            (ended, expected) => assert_eq!(ended.is_ok(), expected.is_ok(), "{script}: {ended:?}"),
        }
    }

    #[tokio::test]
    async fn a_failed_command_reports_the_reason() {
        check("seq 100000", Ok(())).await;
        check("seq 100000 >&2; echo the reason >&2; exit 3", Err("exit status: 3")).await;
        check("seq 100000 >&2; echo the reason >&2; exit 3", Err("the reason")).await;
        check("kill -9 $$", Err("signal: 9")).await;
    }

    #[tokio::test]
    async fn a_running_child_is_not_awaited() {
        let began = Instant::now();
        check("sleep 15 &", Ok(())).await;
        assert!(began.elapsed() < Duration::from_secs(10));
    }

    #[tokio::test]
    async fn a_command_that_hangs_is_killed_with_its_children() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("pid");
        let script = format!("sleep 1000 & echo $! > {}; wait", file.display());
        let mut limit = Duration::from_secs(1);
        // On a busy machine, the shell may be killed before it has started its child.
        let child = loop {
            let words = ["sh", "-c", &script].map(str::to_owned).to_vec();
            let reason = execute(CommandLine { words, limit }, Arc::default()).await.expect_err("it hangs");
            assert!(reason.contains(&format!("did not end within {} ms", limit.as_millis())), "{reason}");
            match fs::read_to_string(&file) {
                Ok(child) if !child.is_empty() => break child,
                _ => assert!(limit < Duration::from_secs(30), "the shell starts no child"),
            }
            limit *= 2;
        };
        let stat = format!("/proc/{}/stat", child.trim());
        // A zombie counts as exited, because there may be no process to reap it.
        while fs::read_to_string(&stat).is_ok_and(|stat| !stat.contains(") Z ")) {
            sleep(Duration::from_millis(10)).await;
        }
    }
}
