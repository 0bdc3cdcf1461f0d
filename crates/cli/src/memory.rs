//! The memory use of long-running commands.

use rustix::thread::{disable_transparent_huge_pages, transparent_huge_pages_are_disabled};
use std::env;
use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt as _;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::process::{Child, Command};

/// Whether this process has disabled huge pages for itself.
static SMALL_PAGES: AtomicBool = AtomicBool::new(false);

/// Disables transparent huge pages for this process. With huge pages, touching a single byte allocates a whole 2 MB
/// page, which triples the heap of an agent.
pub fn use_small_pages() {
    // If this fails, the process just uses more memory.
    let is_new = transparent_huge_pages_are_disabled().is_ok_and(|disabled| !disabled)
        && disable_transparent_huge_pages(true).is_ok();
    SMALL_PAGES.fetch_or(is_new, Ordering::Relaxed);
}

/// Settings of the allocator. The heap grows by 8 MiB instead of 1 GiB, and freed memory returns to the system
/// immediately. This saves 3 MB in an agent with 100 configs of 10 KB.
const SMALL_HEAP: [(&str, &str); 2] = [("MIMALLOC_ARENA_RESERVE", "8192"), ("MIMALLOC_PURGE_DELAY", "0")];

/// Gives an agent a small heap. The allocator reads its settings when a process starts, so the program re-executes
/// itself with the same process id. Does nothing for other commands, or if one of the allocator's variables is already
/// set.
pub fn use_small_heap() {
    let line: Vec<OsString> = env::args_os().collect();
    let is_set = SMALL_HEAP.iter().any(|(name, _)| env::var_os(name).is_some());
    if let [name, arguments @ ..] = line.as_slice()
        && arguments.first().is_some_and(|command| command == "agent")
        && !is_set
        && let Ok(program) = env::current_exe()
    {
        let mut again = std::process::Command::new(program);
        // Returns only on an error, in which case the process just uses more memory.
        let _ = again.arg0(name).args(arguments).envs(SMALL_HEAP).exec();
    }
}

/// Starts a command without the memory settings of this process, because the command may need huge pages and a large
/// heap.
pub fn spawn(command: &mut Command) -> io::Result<Child> {
    for (name, value) in SMALL_HEAP {
        if env::var_os(name).is_some_and(|found| found == value) {
            command.env_remove(name);
        }
    }
    if !SMALL_PAGES.load(Ordering::Relaxed) {
        return command.spawn();
    }
    // If this fails, the command inherits the setting of this process.
    let _ = disable_transparent_huge_pages(false);
    let child = command.spawn();
    let _ = disable_transparent_huge_pages(true);
    child
}
