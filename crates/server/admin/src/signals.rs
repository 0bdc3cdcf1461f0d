//! The signals that stop a node or a development cluster.

use rustix::process::{Pid, Signal, getppid, set_parent_process_death_signal};
use std::io;
use tokio::signal::unix::{self, SignalKind, signal};

/// SIGTERM and SIGINT.
#[derive(Debug)]
pub struct StopSignals {
    terminate: unix::Signal,
    interrupt: unix::Signal,
}

impl StopSignals {
    /// Installs handlers for SIGTERM and SIGINT; they no longer end the process by default.
    pub fn listen() -> io::Result<Self> {
        Ok(Self { terminate: signal(SignalKind::terminate())?, interrupt: signal(SignalKind::interrupt())? })
    }

    /// Waits for SIGTERM or SIGINT.
    pub async fn next(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}

/// Requests SIGTERM from the kernel when the parent exits: `guardian dev` must not leave nodes behind, even when it
/// is killed. Fails if the parent has already exited.
pub fn terminate_with_parent(parent: i32) -> io::Result<()> {
    set_parent_process_death_signal(Some(Signal::TERM))?;
    if getppid() == Pid::from_raw(parent) {
        Ok(())
    } else {
        Err(io::Error::other(format!("the parent process {parent} has exited")))
    }
}
