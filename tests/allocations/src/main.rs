//! Guardian with an allocator that counts, for `scripts/bench writes` and for the bounds in `tests/`.
//!
//! On Linux, each process answers a connection to the abstract socket `counting-guardian-PID` with two numbers: its
//! allocations and its allocated bytes so far. A reallocation counts as an allocation. What libraries in C allocate, such
//! as SQLite, is not counted. The allocator is that of the system, so `heaptrack` can show who allocates.

use stats_alloc::{INSTRUMENTED_SYSTEM, StatsAlloc};
use std::alloc::System;
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

fn main() -> ExitCode {
    #[cfg(target_os = "linux")]
    std::thread::spawn(|| report_counts().expect("the counts can be reported"));
    guardian::run()
}

#[cfg(target_os = "linux")]
fn report_counts() -> std::io::Result<()> {
    use std::io::Write as _;
    use std::os::linux::net::SocketAddrExt as _;
    use std::os::unix::net::{SocketAddr, UnixListener};

    let address = SocketAddr::from_abstract_name(format!("counting-guardian-{}", std::process::id()))?;
    for client in UnixListener::bind_addr(&address)?.incoming() {
        let counts = ALLOCATOR.stats();
        write!(client?, "{} {}", counts.allocations + counts.reallocations, counts.bytes_allocated)?;
    }
    Ok(())
}
