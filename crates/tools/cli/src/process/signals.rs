//! The signals that a supervisor receives. They are blocked and read with their origin, because a signal from the
//! terminal has already reached the command and must not be forwarded.

use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::process::descendants::is_ignored;
use guardian_toolkit::process::orphans;
use guardian_toolkit::process::signals::exit_status;
use nix::errno::Errno;
use nix::libc::SI_KERNEL;
use nix::sys::signal::{SigSet, Signal as MaskedSignal, raise};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use rustix::process::Signal;
use rustix_libc_wrappers::process::SignalExt as _;
use std::{io, thread};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;

/// The signals that report a fault of this process. They are the only ones that are not received.
const FAULTS: [MaskedSignal; 4] =
    [MaskedSignal::SIGSEGV, MaskedSignal::SIGBUS, MaskedSignal::SIGFPE, MaskedSignal::SIGILL];
/// Maximum number of signals that were read but not handled. Further signals wait in the kernel.
const QUEUE_MAX: usize = 64;

/// A signal with its origin.
#[derive(Clone, Copy, Debug)]
pub struct ReceivedSignal {
    pub signal: Signal,
    /// Whether the kernel sent it, as it does for a terminal.
    pub is_from_kernel: bool,
    /// The id of the process that sent it; 0 if it is unknown.
    pub sender: i32,
}

impl ReceivedSignal {
    /// Whether the signal asks the process to suspend itself.
    pub fn suspends(self) -> bool {
        matches!(self.signal, Signal::TSTP | Signal::TTIN | Signal::TTOU)
    }

    /// Whether the signal ends a process that has no handler for it.
    pub fn is_fatal(self) -> bool {
        match self.signal {
            Signal::CHILD | Signal::CONT | Signal::WINCH | Signal::URG | Signal::PIPE => false,
            Signal::HUP => !is_ignored(Signal::HUP),
            _ => !self.suspends(),
        }
    }
}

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
        let Some(received) = self.received.recv().await else { return std::future::pending().await };
        self.is_interrupted |= received.signal == Signal::INT && received.is_from_kernel;
        received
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
    let mut all = SigSet::all();
    for fault in FAULTS {
        all.remove(fault);
    }
    all.thread_block()?;
    let source = SignalFd::with_flags(&all, SfdFlags::SFD_CLOEXEC)?;
    let (queue, received) = mpsc::channel(QUEUE_MAX);
    thread::Builder::new().name("signals".to_owned()).spawn(move || {
        loop {
            let info = match source.read_signal() {
                // A write of this process to a closed pipe, for example, does not concern the command.
                Ok(Some(info)) if info.ssi_pid == std::process::id() => continue,
                Ok(Some(info)) => info,
                Ok(None) | Err(Errno::EINTR) => continue,
                Err(_) => return,
            };
            let Some(signal) = Signal::from_raw(info.ssi_signo.cast_signed()) else { continue };
            let (is_from_kernel, sender) = (info.ssi_code == SI_KERNEL, info.ssi_pid.cast_signed());
            if queue.blocking_send(ReceivedSignal { signal, is_from_kernel, sender }).is_err() {
                return;
            }
        }
    })?;
    Ok(received)
}

/// Lets a signal have its default effect on this process. After a signal that suspends it, returns when it continues.
pub fn act_on(signal: Signal) {
    let Ok(signal) = MaskedSignal::try_from(signal.as_raw()) else { return };
    let only = SigSet::from(signal);
    // These calls fail only for an invalid signal.
    let _ = raise(signal).and_then(|()| only.thread_unblock()).and_then(|()| only.thread_block());
}
