//! The id of an instance, `HOST:SERVICE:SLOT`. A restarted worker gets the id of its predecessor.

use std::fs::{self, File, TryLockError};
use std::process::{self, Command};

const SLOTS_MAX: usize = 4096;
/// With these lengths, an id has at most 128 bytes.
const HOST_CHARS_MAX: usize = 64;
const SERVICE_CHARS_MAX: usize = 50;

/// Holds its number until it is dropped, or the process ends.
pub(super) struct InstanceSlot {
    pub(super) id: String,
    _lock: Option<File>,
}

impl InstanceSlot {
    pub(super) fn take(service: &str) -> Self {
        let host = host_name().unwrap_or_default();
        let host = host.trim_matches(|c: char| !c.is_ascii_alphanumeric());
        let host = id_part(if host.is_empty() { "host" } else { host }, HOST_CHARS_MAX);
        let service = id_part(service, SERVICE_CHARS_MAX);
        for slot in 0..SLOTS_MAX {
            let path = std::env::temp_dir().join(format!("guardian-sdk-{service}-{slot}.lock"));
            // The file may belong to another user. Reading is enough for a lock.
            let Ok(file) = File::create_new(&path).or_else(|_| File::open(&path)) else { break };
            match file.try_lock() {
                Ok(()) => return Self { id: format!("{host}:{service}:{slot}"), _lock: Some(file) },
                Err(TryLockError::WouldBlock) => {}
                Err(TryLockError::Error(_)) => break,
            }
        }
        Self { id: format!("{host}:{service}:p{}", process::id()), _lock: None }
    }
}

fn host_name() -> Option<String> {
    let from_program = || String::from_utf8(Command::new("hostname").output().ok()?.stdout).ok();
    fs::read_to_string("/proc/sys/kernel/hostname").ok().or_else(from_program)
}

fn id_part(text: &str, chars_max: usize) -> String {
    let allowed = |c: char| if c.is_ascii_alphanumeric() || "._:@".contains(c) { c } else { '-' };
    text.chars().take(chars_max).map(allowed).collect()
}
