//! The interfaces that only Linux has, each with a portable form for macOS, and the atomic replacement of a file. This
//! crate knows nothing of Guardian.
//!
//! The portable forms need only POSIX and `ps`, so they are also compiled and tested on Linux. Where one form serves
//! both systems without loss, there is no other. `docs/install.md` lists the differences that users notice.

pub mod cpu;
pub mod environment;
pub mod files;
pub mod memory;
pub mod metrics;
pub mod names;
pub mod parent;
pub mod processes;
mod ps;
pub mod signals;

use std::io;

/// The name of this machine.
pub fn host_name() -> io::Result<String> {
    Ok(nix::unistd::gethostname()?.to_string_lossy().into_owned())
}

/// Whether the interfaces of Linux are used. With the feature `testing`, the variable `GUARDIAN_PORTABLE` turns them
/// off, so that tests can run the program as it runs on macOS.
#[cfg(target_os = "linux")]
fn uses_linux() -> bool {
    !cfg!(feature = "testing") || std::env::var_os("GUARDIAN_PORTABLE").is_none()
}
