//! The descendants of this process. A process group is not enough to find them, because a process can leave its group.

#[cfg(target_os = "linux")]
pub(crate) mod linux;
mod portable;
mod running;

pub use running::RunningProcess;

use portable::KnownProcesses;
use rustix::process::{WaitId, WaitIdOptions, WaitIdStatus, waitid};
use std::collections::BTreeSet;

/// A process. It may have exited without being reaped.
#[derive(Clone, Copy, Debug)]
pub struct Descendant {
    pub id: i32,
    pub parent: i32,
    pub is_stopped: bool,
    /// Whether the process has a handler for INT; `None` if the system does not tell.
    pub handles_interrupt: Option<bool>,
}

/// The descendants of this process, including orphans: those whose parent has exited.
///
/// Linux makes this process their parent. Elsewhere, an orphan is found if an earlier call of [`Self::members`] saw it,
/// or if it is still in the group given to [`Self::include_group`].
#[derive(Debug)]
pub struct ProcessFamily {
    known: KnownProcesses,
}

impl ProcessFamily {
    /// Keeps track of orphans from now on.
    pub fn adopt_orphans() -> Self {
        #[cfg(target_os = "linux")]
        if crate::uses_linux() {
            linux::adopt_orphans();
        }
        Self { known: KnownProcesses::default() }
    }

    /// Names the process group in which a command runs. The group of this process counts only if this process leads it,
    /// because it would otherwise hold the orphans of other programs.
    pub fn include_group(&mut self, group: i32) {
        self.known.include_group(group);
    }

    /// Like [`descendants`], but with the orphans.
    pub fn members(&mut self, except: &BTreeSet<i32>) -> Vec<Descendant> {
        #[cfg(target_os = "linux")]
        if crate::uses_linux() {
            return if has_children() { linux::descendants(except) } else { Vec::new() };
        }
        self.known.members(except)
    }
}

/// The descendants, parents first, without the processes in `except` and their descendants. Empty if the system shows
/// no processes. The portable form causes a CHLD signal, so a handler of CHLD must first ask [`has_exited_child`].
pub fn descendants(except: &BTreeSet<i32>) -> Vec<Descendant> {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        return linux::descendants(except);
    }
    KnownProcesses::default().members(except)
}

/// Whether this process has a child, running or not.
pub fn has_children() -> bool {
    peek(WaitIdOptions::EXITED).is_ok()
}

/// Whether a child has exited and was not reaped.
pub fn has_exited_child() -> bool {
    // macOS also reports suspended children here.
    matches!(peek(WaitIdOptions::EXITED), Ok(Some(status)) if !status.stopped())
}

/// Whether a child has exited or was suspended, and no wait has reported that.
pub fn has_changed_child() -> bool {
    matches!(peek(WaitIdOptions::EXITED | WaitIdOptions::STOPPED), Ok(Some(_)))
}

fn peek(changes: WaitIdOptions) -> rustix::io::Result<Option<WaitIdStatus>> {
    waitid(WaitId::All, changes | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT)
}
