//! A command that was started, and its exit status.

use super::orphans;
use crate::exit;
use crate::failure::{Failure, Result};
use crate::memory;
use rustix::process::{Pid, Signal, kill_process};
use std::io::ErrorKind;
use std::os::unix::process::ExitStatusExt as _;
use std::process::ExitStatus;
use std::time::Duration;
use tokio::process::Command;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::timeout;

/// A running command. It is killed when this is dropped.
#[derive(Debug)]
pub struct Child {
    process: tokio::process::Child,
    /// Receives a signal when any child process exits, including an adopted orphan.
    ended: tokio::signal::unix::Signal,
}

impl Child {
    /// Starts a command. On failure, the exit status is 127 (not found) or 126 (not executable), as in a shell.
    pub fn start(mut command: Command) -> Result<Self> {
        let name = command.as_std().get_program().to_string_lossy().into_owned();
        orphans::adopt();
        let ended = signal(SignalKind::child());
        let ended = ended.map_err(|error| Failure::io("cannot receive signals", &error))?;
        let process = memory::spawn(command.kill_on_drop(true)).map_err(|error| {
            let status =
                if error.kind() == ErrorKind::NotFound { exit::NO_COMMAND } else { exit::NOT_EXECUTABLE };
            Failure::new(status, format!("cannot start `{name}`: {error}"))
        })?;
        Ok(Self { process, ended })
    }

    /// The standard input of the command, if it is a pipe.
    pub fn stdin(&mut self) -> Option<tokio::process::ChildStdin> {
        self.process.stdin.take()
    }

    /// Waits for the command to exit. Returns its exit status, or 128 plus the number of the signal that killed it.
    pub async fn wait(&mut self) -> Result<u8> {
        let status = loop {
            orphans::reap(self.process.id());
            tokio::select! {
                status = self.process.wait() => break status,
                _ = self.ended.recv() => {}
            }
        };
        status.map(code).map_err(|error| Failure::io("cannot wait for the command", &error))
    }

    /// Sends a signal, unless the command has ended.
    pub fn signal(&self, signal: Signal) {
        let pid = self.process.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
        if let Some(pid) = pid {
            // It is harmless if the process has just exited: it has not been reaped yet, so its id cannot have been
            // reused.
            let _ = kill_process(pid, signal);
        }
    }

    /// Asks the command to terminate, and kills it after `patience`.
    pub async fn stop(&mut self, patience: Duration) -> Result {
        self.signal(Signal::TERM);
        if timeout(patience, self.wait()).await.is_err() {
            self.signal(Signal::KILL);
        }
        self.wait().await.map(drop)
    }
}

fn code(status: ExitStatus) -> u8 {
    let code = status.code().or_else(|| status.signal().map(|signal| 128 + signal));
    code.and_then(|code| u8::try_from(code).ok()).unwrap_or(exit::FAILED)
}
