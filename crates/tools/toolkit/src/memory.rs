//! The memory use of client commands, some of which run as long as an application.

use rustix::thread::{disable_transparent_huge_pages, transparent_huge_pages_are_disabled};
use std::sync::atomic::{AtomicBool, Ordering};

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

/// Starts a command without the memory setting of this process, because the command may need huge pages.
pub fn spawn<T>(start: impl FnOnce() -> T) -> T {
    if !SMALL_PAGES.load(Ordering::Relaxed) {
        return start();
    }
    // If this fails, the command inherits the setting of this process.
    let _ = disable_transparent_huge_pages(false);
    let child = start();
    let _ = disable_transparent_huge_pages(true);
    child
}
