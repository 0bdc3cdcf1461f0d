//! Reaps orphans: processes that outlive the command that started them. They become children of PID 1 or of a
//! subreaper. Without reaping, orphans that exit would remain as zombies.

use operating_system::processes::{descendants, has_exited_child};
use rustix::process::{Pid, WaitOptions, WaitStatus, getpid, wait, waitpid};
use std::collections::BTreeSet;

/// Reaps all children that have exited. Returns the id and the status of these, and of children that were suspended.
pub fn reap() -> Vec<(i32, WaitStatus)> {
    let next = || wait(WaitOptions::NOHANG | WaitOptions::UNTRACED).ok().flatten();
    std::iter::from_fn(next).map(|(id, status)| (id.as_raw_pid(), status)).collect()
}

/// Reaps the children that have exited, except for commands whose exit status the caller still needs.
pub fn reap_except(commands: &BTreeSet<i32>) {
    if !has_exited_child() {
        return;
    }

    let own = getpid().as_raw_pid();
    let children = descendants(commands).into_iter().filter(|process| process.parent == own);
    for child in children.filter_map(|child| Pid::from_raw(child.id)) {
        // The orphan may still be running.
        let _ = waitpid(Some(child), WaitOptions::NOHANG);
    }
}
