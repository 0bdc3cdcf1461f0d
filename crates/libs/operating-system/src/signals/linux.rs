//! Reads blocked signals from a `signalfd`, which names the origin of each.

use super::{ReceivedSignal, SignalConsumer, all_but_faults};
use crate::processes::linux::is_ignored;
use nix::errno::Errno;
use nix::libc::SI_KERNEL;
use nix::sys::signal::{SigSet, Signal as MaskedSignal, raise};
use nix::sys::signalfd::{SfdFlags, SignalFd};
use rustix::process::Signal;
use rustix_libc_wrappers::process::SignalExt as _;
use std::{io, thread};

pub(super) fn listen(mut consumer: SignalConsumer) -> io::Result<()> {
    let all = all_but_faults();
    all.thread_block()?;
    let source = SignalFd::with_flags(&all, SfdFlags::SFD_CLOEXEC)?;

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
            let received = ReceivedSignal {
                signal,
                is_from_kernel: info.ssi_code == SI_KERNEL,
                sender: info.ssi_pid.cast_signed(),
                is_ignored_hang_up: signal == Signal::HUP && is_ignored(signal),
            };
            if !consumer(received) {
                return;
            }
        }
    })?;
    Ok(())
}

pub(super) fn act_on(signal: Signal) {
    let Ok(signal) = MaskedSignal::try_from(signal.as_raw()) else { return };
    let only = SigSet::from(signal);
    // These calls fail only for an invalid signal.
    let _ = raise(signal).and_then(|()| only.thread_unblock()).and_then(|()| only.thread_block());
}
