//! Keeps the newest log lines in memory, for diagnostics.

use parking_lot::{Mutex, MutexGuard};
use std::collections::VecDeque;
use std::io;

/// The filter for stored lines, independent of the filter of the log. It excludes the access log, which would push out
/// all other lines within seconds.
pub(crate) const FILTER: &str = "info,access=off,openraft=error,chunked_wal=warn,raft_log=warn";
/// Maximum size of the stored lines, in bytes.
const BYTES_MAX: usize = 256 * 1024;

static RECENT: Mutex<RecentLines> = Mutex::new(RecentLines::new());

fn recent() -> MutexGuard<'static, RecentLines> {
    RECENT.lock()
}

/// The newest lines of the log, the oldest first, without the access log. At most 256 KiB.
pub fn recent_log_lines() -> Vec<String> {
    recent().lines.iter().cloned().collect()
}

/// The newest lines.
#[derive(Debug)]
struct RecentLines {
    lines: VecDeque<String>,
    bytes: usize,
}

impl RecentLines {
    const fn new() -> Self {
        Self { lines: VecDeque::new(), bytes: 0 }
    }

    fn add(&mut self, line: &str) {
        self.bytes += line.len();
        self.lines.push_back(line.to_owned());
        while self.bytes > BYTES_MAX {
            let Some(oldest) = self.lines.pop_front() else { return };
            self.bytes -= oldest.len();
        }
    }
}

/// Stores written lines. Each write must be one line.
#[derive(Debug)]
pub(crate) struct RecentWriter;

impl io::Write for RecentWriter {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        recent().add(String::from_utf8_lossy(line).trim_end());
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_lines_make_room() {
        let mut recent = RecentLines::new();
        let line = "x".repeat(BYTES_MAX / 2);
        for name in ["a", "b", "c"] {
            recent.add(&format!("{name}{}", &line[1..]));
        }
        let first: Vec<_> = recent.lines.iter().filter_map(|line| line.chars().next()).collect();
        assert_eq!((first, recent.bytes), (vec!['b', 'c'], 2 * line.len()));
        recent.add(&"y".repeat(BYTES_MAX + 1));
        assert_eq!((recent.lines.len(), recent.bytes), (0, 0));
    }
}
