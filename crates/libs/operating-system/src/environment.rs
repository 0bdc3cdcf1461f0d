//! The environment variables of processes: who can read them, and how large they may be.

use nix::unistd::{SysconfVar, sysconf};
use std::io;

/// Keeps other processes of the same user from reading the variables and the memory of this process.
///
/// Returns `false` if the system cannot do that: macOS shows a user the variables of all their processes.
pub fn hide() -> io::Result<bool> {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        use rustix::process::{DumpableBehavior, set_dumpable_behavior};
        set_dumpable_behavior(DumpableBehavior::NotDumpable)?;
        return Ok(true);
    }
    Ok(false)
}

/// The maximum size of all variables of a new process together, in bytes.
pub fn bytes_max() -> usize {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        return linux_bytes_max();
    }
    portable_bytes_max()
}

/// A quarter of the stack's limit, within fixed bounds; see `execve(2)`. Not every C library knows these bounds.
#[cfg(target_os = "linux")]
fn linux_bytes_max() -> usize {
    use rustix::process::{Resource, getrlimit};
    let stack = getrlimit(Resource::Stack).current.and_then(|bytes| usize::try_from(bytes).ok());
    (stack.unwrap_or(usize::MAX) / 4).clamp(128 * 1024, 6 * 1024 * 1024)
}

fn portable_bytes_max() -> usize {
    let limit = sysconf(SysconfVar::ARG_MAX).ok().flatten();
    limit.and_then(|bytes| usize::try_from(bytes).ok()).unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    #[test]
    fn the_portable_limit_separates_what_starts_from_what_does_not() {
        const VALUE_BYTES: usize = 16 * 1024;
        let start = |bytes: usize| {
            let variables = (0..bytes / VALUE_BYTES).map(|at| (format!("V{at}"), "x".repeat(VALUE_BYTES)));
            Command::new("/bin/sh").args(["-c", ":"]).env_clear().envs(variables).status()
        };

        let limit = portable_bytes_max();
        assert!(start(limit - 2 * VALUE_BYTES).expect("the variables fit").success());
        let refused = start(limit + VALUE_BYTES).expect_err("the variables do not fit");
        assert_eq!(refused.kind(), io::ErrorKind::ArgumentListTooLong);
    }
}
