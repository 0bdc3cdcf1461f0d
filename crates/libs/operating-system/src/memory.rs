//! Transparent huge pages. With them, touching a single byte allocates a whole 2 MB page, which triples the heap of an
//! agent. macOS has no such pages, so there is nothing to turn off.

use std::sync::atomic::{AtomicBool, Ordering};

/// Whether this process has disabled huge pages for itself.
static SMALL_PAGES: AtomicBool = AtomicBool::new(false);

/// Disables transparent huge pages for this process.
pub fn use_small_pages() {
    // If this fails, the process just uses more memory.
    SMALL_PAGES.fetch_or(switch_small_pages(true), Ordering::Relaxed);
}

/// Starts a command without the memory setting of this process, because the command may need huge pages.
pub fn spawn<T>(start: impl FnOnce() -> T) -> T {
    if !SMALL_PAGES.load(Ordering::Relaxed) {
        return start();
    }

    // If this fails, the command inherits the setting of this process.
    switch_small_pages(false);
    let child = start();
    switch_small_pages(true);
    child
}

/// Returns whether the setting has changed.
#[cfg(target_os = "linux")]
fn switch_small_pages(is_wanted: bool) -> bool {
    use rustix::thread::{disable_transparent_huge_pages, transparent_huge_pages_are_disabled};
    transparent_huge_pages_are_disabled() == Ok(!is_wanted)
        && disable_transparent_huge_pages(is_wanted).is_ok()
}

#[cfg(not(target_os = "linux"))]
fn switch_small_pages(_is_wanted: bool) -> bool {
    false
}
