//! Receives signals with handlers, which run on one thread. All other threads block the signals.
//!
//! macOS names the sender of a signal, but does not mark the signals of a terminal: their sender is whichever process
//! passed on the key. So a signal that a terminal can send counts as the terminal's while this process is in the
//! foreground.

use super::{ReceivedSignal, SignalConsumer, all_but_faults};
use nix::unistd::{getpgrp, tcgetpgrp};
use rustix::process::Signal;
use signal_hook::iterator::SignalsInfo;
use signal_hook::iterator::exfiltrator::WithOrigin;
use signal_hook::low_level::emulate_default_handler;
use std::fs::File;
use std::process::Command;
use std::{io, thread};

/// The signals that a terminal sends to its foreground, for a key or a new size.
const OF_TERMINAL: [Signal; 4] = [Signal::INT, Signal::QUIT, Signal::TSTP, Signal::WINCH];
/// The other signals of POSIX that can be handled, except HUP. PIPE is left out, because this process causes it itself.
const OTHERS: [Signal; 16] = [
    Signal::ABORT,
    Signal::ALARM,
    Signal::CHILD,
    Signal::CONT,
    Signal::PROF,
    Signal::SYS,
    Signal::TERM,
    Signal::TRAP,
    Signal::TTIN,
    Signal::TTOU,
    Signal::URG,
    Signal::USR1,
    Signal::USR2,
    Signal::VTALARM,
    Signal::XCPU,
    Signal::XFSZ,
];

pub(super) fn listen(mut consumer: SignalConsumer) -> io::Result<()> {
    let handled = OF_TERMINAL.into_iter().chain(OTHERS).map(Signal::as_raw);
    let mut source = SignalsInfo::<WithOrigin>::new(handled)?;
    // With a handler here, commands would no longer inherit the protection of `nohup`.
    if !ignores_hang_up() {
        source.add_signal(Signal::HUP.as_raw())?;
    }

    let terminal = File::open("/dev/tty").ok();
    let is_in_foreground = move || terminal.as_ref().is_some_and(|device| tcgetpgrp(device) == Ok(getpgrp()));
    let mut was_in_foreground = is_in_foreground();

    thread::Builder::new().name("signals".to_owned()).spawn(move || {
        // This fails only for an invalid signal.
        let _ = all_but_faults().thread_unblock();
        for origin in &mut source {
            let Some(signal) = Signal::from_named_raw(origin.signal) else { continue };
            // Ctrl-C may already have ended a script around this process, so that the shell has the terminal again.
            // Only a suspension really moves a job to the background, and CONT follows it.
            was_in_foreground = is_in_foreground() || was_in_foreground && signal != Signal::CONT;
            let received = ReceivedSignal {
                signal,
                is_from_kernel: was_in_foreground && OF_TERMINAL.contains(&signal),
                sender: origin.process.map_or(0, |process| process.pid),
                is_ignored_hang_up: false,
            };
            if !consumer(received) {
                return;
            }
        }
    })?;

    // A thread that does not block TTOU cannot take the terminal back from a command.
    Ok(all_but_faults().thread_block()?)
}

/// Whether HUP is ignored. Safe code cannot ask for that, but a child inherits it.
fn ignores_hang_up() -> bool {
    let probe = Command::new("/bin/sh").args(["-c", "kill -s HUP $$"]).env_clear().status();
    probe.is_ok_and(|status| status.success())
}

pub(super) fn act_on(signal: Signal) {
    // This fails only for an unknown signal.
    let _ = emulate_default_handler(signal.as_raw());
}
