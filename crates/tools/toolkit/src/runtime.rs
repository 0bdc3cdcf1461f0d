//! The async runtime of a client command, and the end of the command.

use crate::failure::{Failure, Result};
use crate::output::note;
use std::process::ExitCode;

/// Maximum number of threads for file operations. Without this limit, an agent that updates many files concurrently
/// would start one thread per file, which wastes memory.
const BLOCKING_THREADS_MAX: usize = 8;

/// Runs a command that returns its exit status, and prints its failure.
pub fn run_to_end(command: impl Future<Output = Result<u8>>) -> ExitCode {
    operating_system::memory::use_small_pages();
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.max_blocking_threads(BLOCKING_THREADS_MAX).enable_all().build();
    let done = match runtime {
        Ok(runtime) => runtime.block_on(command),
        Err(error) => Err(Failure::io("cannot start", &error)),
    };
    let status = done.unwrap_or_else(|failure| {
        if !failure.is_silent() {
            note(&failure.to_string());
        }
        failure.status
    });
    ExitCode::from(status)
}
