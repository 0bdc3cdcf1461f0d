//! Runs commands and sends signals for the agent. Tests of the core use a fake implementation.

use crate::memory;
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, join};
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use std::io;
use std::pin::pin;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::process::Command;
use tokio::time::timeout;

/// Maximum number of output bytes quoted in the error of a failed command.
const OUTPUT_BYTES_MAX: usize = 1024;
/// Maximum wait for the rest of the output after a command has exited.
const OUTPUT_PAUSE: Duration = Duration::from_millis(100);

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
}

/// The processes of this machine.
#[derive(Debug)]
pub struct RealProcesses;

/// A process group. Dropping it kills the group, unless its command has exited.
struct ProcessGroup(Option<Pid>);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            // The error is ignored: all processes of the group may have exited already.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

impl Processes for RealProcesses {
    fn run(&self, command: CommandLine) -> BoxFuture<'static, Result<(), String>> {
        execute(command).boxed()
    }

    fn signal(&self, process: Pid, signal: Signal) -> io::Result<()> {
        Ok(kill_process(process, signal)?)
    }
}

async fn execute(command: CommandLine) -> Result<(), String> {
    let CommandLine { words, limit } = command;
    let Some((program, arguments)) = words.split_first() else {
        return Err("there is no command".to_owned());
    };
    let mut command = Command::new(program);
    command
        .args(arguments)
        .process_group(0)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child =
        memory::spawn(&mut command).map_err(|error| format!("cannot start `{program}`: {error}"))?;
    let mut group = ProcessGroup(child.id().and_then(|id| Pid::from_raw(i32::try_from(id).ok()?)));
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let ended = {
        let mut output =
            pin!(join(end_of(child.stdout.take(), &mut out), end_of(child.stderr.take(), &mut err)));
        let ended = async {
            let status = tokio::select! {
                biased;
                status = child.wait() => status,
                _ = &mut output => return child.wait().await,
            };
            // Wait only briefly: children that are still running may hold the output pipe open.
            let _ = timeout(OUTPUT_PAUSE, &mut output).await;
            status
        };
        timeout(limit, ended).await
    };
    let Ok(status) = ended else {
        return Err(format!("`{program}` did not end within {} ms", limit.as_millis()));
    };
    group.0 = None;
    let status = status.map_err(|error| format!("cannot wait for `{program}`: {error}"))?;
    if status.success() { Ok(()) } else { Err(failure(program, status, &[err, out].concat())) }
}

fn failure(program: &str, status: ExitStatus, output: &[u8]) -> String {
    let output = String::from_utf8_lossy(output);
    let separator = if output.trim().is_empty() { "" } else { ": " };
    format!("`{program}` failed with {status}{separator}{}", output.trim())
}

/// Reads the stream to its end, and keeps its last bytes in `last`.
async fn end_of(stream: Option<impl AsyncRead + Unpin>, last: &mut Vec<u8>) {
    let (Some(mut stream), mut buffer) = (stream, [0; OUTPUT_BYTES_MAX]) else { return };
    while let Ok(count @ 1..) = stream.read(&mut buffer).await {
        last.extend_from_slice(&buffer[..count]);
        last.drain(..last.len().saturating_sub(OUTPUT_BYTES_MAX));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use tokio::time::{Instant, sleep};

    async fn check(script: &str, expected: Result<(), &str>) {
        let words = ["sh", "-c", script].map(str::to_owned).to_vec();
        let ended = RealProcesses.run(CommandLine { words, limit: Duration::from_secs(20) }).await;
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
        let words = ["sh", "-c", &script].map(str::to_owned).to_vec();
        let ended = RealProcesses.run(CommandLine { words, limit: Duration::from_secs(1) }).await;
        assert!(ended.expect_err("it hangs").contains("did not end within 1000 ms"));
        let child = fs::read_to_string(file).expect("the id of the child");
        let stat = format!("/proc/{}/stat", child.trim());
        // A zombie counts as exited, because there may be no process to reap it.
        while fs::read_to_string(&stat).is_ok_and(|stat| !stat.contains(") Z ")) {
            sleep(Duration::from_millis(10)).await;
        }
    }
}
