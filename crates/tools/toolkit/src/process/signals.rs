//! Signals for child processes: their names, their exit statuses, and sending them.

use operating_system::processes::descendants;
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use std::collections::BTreeSet;

/// The exit status of a process that was killed by a signal.
pub fn exit_status(signal: Signal) -> u8 {
    128 + u8::try_from(signal.as_raw()).unwrap_or_default()
}

/// A signal by its name, such as `HUP` or `SIGHUP`.
pub fn parse(name: &str) -> Result<Signal, String> {
    let upper = name.to_uppercase();
    match upper.strip_prefix("SIG").unwrap_or(&upper) {
        "HUP" => Ok(Signal::HUP),
        "INT" => Ok(Signal::INT),
        "QUIT" => Ok(Signal::QUIT),
        "TERM" => Ok(Signal::TERM),
        "USR1" => Ok(Signal::USR1),
        "USR2" => Ok(Signal::USR2),
        "WINCH" => Ok(Signal::WINCH),
        _ => Err("expected HUP, INT, QUIT, TERM, USR1, USR2 or WINCH".to_owned()),
    }
}

/// Kills a child that leads a process group: the group, and the descendants that have left it.
pub fn kill_with_descendants(child: i32) {
    let mut family = BTreeSet::from([child]);
    for process in descendants(&BTreeSet::new()) {
        if family.contains(&process.parent) {
            family.insert(process.id);
        }
    }
    if let Some(group) = Pid::from_raw(child) {
        // All processes of the group may have exited already.
        let _ = kill_process_group(group, Signal::KILL);
    }
    for id in family {
        send(id, Signal::KILL);
    }
}

pub fn send(id: i32, signal: Signal) {
    if let Some(process) = Pid::from_raw(id) {
        // The process may have exited. If it belongs to another user, the wait for it reports that.
        let _ = kill_process(process, signal);
    }
}
