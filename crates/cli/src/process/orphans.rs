//! Reaps orphans: processes that outlive the command that started them. Guardian becomes their subreaper, like PID 1 of
//! a container. Without reaping, orphans that exit would remain as zombies.

use rustix::process::{Pid, WaitOptions, getpid, set_child_subreaper, waitpid};
use std::fs;

/// Makes this process the parent of all orphans of its commands.
pub fn adopt() {
    // Best effort: if this fails, orphans are reparented to PID 1.
    let _ = set_child_subreaper(Some(getpid()));
}

/// Reaps the orphans that have exited. `command` is the process id of the running command. That process is skipped,
/// because the caller still needs its exit status.
pub fn reap(command: Option<u32>) {
    let own = getpid().as_raw_pid();
    // If the kernel does not provide this list, no orphans are found.
    let children = fs::read_to_string(format!("/proc/self/task/{own}/children")).unwrap_or_default();
    for child in children.split_ascii_whitespace().filter_map(|id| id.parse::<u32>().ok()) {
        let child = Some(child).filter(|child| Some(*child) != command).and_then(|id| i32::try_from(id).ok());
        if let Some(child) = child.and_then(Pid::from_raw) {
            // The orphan may still be running.
            let _ = waitpid(Some(child), WaitOptions::NOHANG);
        }
    }
}
