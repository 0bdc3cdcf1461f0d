//! Names that only one process of a machine can hold.
//!
//! On Linux, a name is the address of an abstract socket. That needs no writable folder, and also works between the
//! containers of a pod, and between services with private temporary folders. The portable form locks a temporary file.

use std::fs::{File, TryLockError};
use std::io;
use std::mem;

/// Takes a name until this process ends. Returns false if it is taken. It must be a file name of at most 100 bytes.
pub fn hold(name: &str) -> io::Result<bool> {
    #[cfg(target_os = "linux")]
    if crate::uses_linux() {
        use std::os::linux::net::SocketAddrExt as _;
        use std::os::unix::net::{SocketAddr, UnixDatagram};
        return match UnixDatagram::bind_addr(&SocketAddr::from_abstract_name(name)?) {
            Ok(socket) => {
                mem::forget(socket);
                Ok(true)
            }
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => Ok(false),
            Err(error) => Err(error),
        };
    }
    hold_file(name)
}

fn hold_file(name: &str) -> io::Result<bool> {
    let path = std::env::temp_dir().join(format!("{name}.lock"));
    // The file may belong to another user. Reading is enough for a lock.
    let file = File::create_new(&path).or_else(|_| File::open(&path))?;
    match file.try_lock() {
        Ok(()) => {
            mem::forget(file);
            Ok(true)
        }
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_held_once() {
        let name = format!("names-test-{}", std::process::id());
        assert_eq!([hold(&name).ok(), hold(&name).ok()], [Some(true), Some(false)]);

        let name = format!("{name}-portable");
        assert_eq!([hold_file(&name).ok(), hold_file(&name).ok()], [Some(true), Some(false)]);
        std::fs::remove_file(std::env::temp_dir().join(format!("{name}.lock"))).expect("the file exists");
    }
}
