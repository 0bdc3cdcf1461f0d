//! Ends a process together with its parent.
//!
//! One form serves all systems. The death signal of Linux would be no better: it also fires when only the thread that
//! started the process ends.

use rustix::process::{Pid, Signal, getpid, getppid, kill_process};
use std::time::Duration;
use std::{io, thread};

/// The time between two looks at the parent.
const PAUSE: Duration = Duration::from_millis(100);

/// Sends TERM to this process when its parent exits, even if the parent is killed. Fails if it has already exited.
#[expect(clippy::disallowed_methods, reason = "the thread starts before the async runtime")]
pub fn terminate_with_parent(parent: i32) -> io::Result<()> {
    // An orphan gets another parent, so a reused id does not mislead.
    let has_parent = move || getppid() == Pid::from_raw(parent);
    if !has_parent() {
        return Err(io::Error::other(format!("the parent process {parent} has exited")));
    }

    thread::Builder::new().name("parent".to_owned()).spawn(move || {
        while has_parent() {
            thread::sleep(PAUSE);
        }
        // A process may always signal itself.
        let _ = kill_process(getpid(), Signal::TERM);
    })?;
    Ok(())
}
