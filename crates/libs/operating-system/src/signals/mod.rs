//! The signals that a supervisor receives, with their origin: a signal from the terminal has already reached the
//! command, and must not be forwarded.

mod deferred;
#[cfg(target_os = "linux")]
mod linux;
mod portable;

pub use deferred::SignalDeferral;

use nix::sys::signal::{SigSet, Signal as MaskedSignal};
use rustix::process::Signal;
use std::io;

/// The signals that report a fault of this process. They are never blocked or received.
const FAULTS: [MaskedSignal; 4] =
    [MaskedSignal::SIGSEGV, MaskedSignal::SIGBUS, MaskedSignal::SIGFPE, MaskedSignal::SIGILL];

/// A signal with its origin.
#[derive(Clone, Copy, Debug)]
pub struct ReceivedSignal {
    pub signal: Signal,
    /// Whether the kernel sent it, as it does for a terminal. The portable form has to guess.
    pub is_from_kernel: bool,
    /// The id of the process that sent it; 0 if it is unknown.
    pub sender: i32,
    /// Whether it is HUP, and this process was started with HUP ignored, as under `nohup`.
    is_ignored_hang_up: bool,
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
            _ => !self.suspends() && !self.is_ignored_hang_up,
        }
    }
}

/// Takes a signal, and returns whether it wants more.
pub type SignalConsumer = Box<dyn FnMut(ReceivedSignal) -> bool + Send>;

/// Starts a thread that passes signals to the consumer. From now on, they no longer terminate this process.
///
/// Must be called before any other thread is started: it blocks the signals, and only later threads inherit that. So do
/// child processes, unless their mask is reset.
pub fn listen(consumer: SignalConsumer) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        return linux::listen(consumer);
    }
    portable::listen(consumer)
}

/// Lets a signal have its default effect on this process, after [`listen`]. After a signal that suspends the process,
/// returns when it continues.
pub fn act_on(signal: Signal) {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        return linux::act_on(signal);
    }
    portable::act_on(signal);
}

fn all_but_faults() -> SigSet {
    let mut all = SigSet::all();
    for fault in FAULTS {
        all.remove(fault);
    }
    all
}
