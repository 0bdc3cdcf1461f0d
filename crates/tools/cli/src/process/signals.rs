//! The signals that a supervisor receives, as a queue for its async runtime.

use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::process::orphans;
use guardian_toolkit::process::signals::exit_status;
use operating_system::processes::has_changed_child;
use operating_system::signals::{self, ReceivedSignal, act_on};
use rustix::process::Signal;
use std::io;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

/// Maximum number of signals that were read but not handled. Further signals wait to be read.
const QUEUE_MAX: usize = 64;

/// The signals that this process receives, including CHLD.
#[derive(Debug)]
pub struct ProcessSignals {
    received: mpsc::Receiver<ReceivedSignal>,
    /// Whether the user has pressed Ctrl-C.
    is_interrupted: bool,
}

impl ProcessSignals {
    /// From now on, signals no longer terminate this process. Must be called before any other thread is started,
    /// because only later threads inherit the blocked signals.
    pub fn listen() -> Result<Self> {
        let received = receive().map_err(|error| Failure::io("cannot receive signals", &error))?;
        orphans::reap();
        Ok(Self { received, is_interrupted: false })
    }

    /// The next signal.
    pub async fn next(&mut self) -> ReceivedSignal {
        loop {
            let Some(received) = self.received.recv().await else { return std::future::pending().await };
            // Listing the processes can cause CHLD. Another listing as the reaction would never end.
            if received.signal == Signal::CHILD && !has_changed_child() {
                continue;
            }

            self.is_interrupted |= received.signal == Signal::INT && received.is_from_kernel;
            return received;
        }
    }

    /// Handles signals while no command runs. Returns the exit status when a signal ends this process.
    pub async fn end(&mut self) -> u8 {
        loop {
            let received = self.next().await;
            if received.is_fatal() {
                return exit_status(received.signal);
            } else if received.suspends() {
                act_on(received.signal);
            } else if received.signal == Signal::CHILD {
                orphans::reap();
            }
        }
    }

    /// Returns the exit status, unless it is the result of Ctrl-C. In that case this process dies of INT, because a
    /// shell script continues after a command that merely exits.
    pub fn conclude(&self, status: u8) -> u8 {
        if self.is_interrupted && status == exit_status(Signal::INT) {
            act_on(Signal::INT);
        }
        status
    }
}

/// Blocks the signals, and starts the thread that reads them.
fn receive() -> io::Result<mpsc::Receiver<ReceivedSignal>> {
    // If this process was started with CHLD ignored, the kernel discards exit statuses. Any handler ends that.
    drop(signal(SignalKind::child())?);

    let (queue, received) = mpsc::channel(QUEUE_MAX);
    signals::listen(Box::new(move |signal| queue.blocking_send(signal).is_ok()))?;
    Ok(received)
}
