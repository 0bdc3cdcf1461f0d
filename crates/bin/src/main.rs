//! The `guardian` program.

use std::process::ExitCode;

/// mimalloc halves the cost of allocation. With the system allocator, allocation took a seventh of a write's time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    guardian::run()
}
