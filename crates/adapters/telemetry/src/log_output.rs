//! Writes the log to standard error. Lines of the access log are collected while the node is busy, because a system call
//! for each would be the largest single cost of a read. Any other line is written at once, after the collected ones.

use crate::access_format::ACCESS;
use parking_lot::Mutex;
use std::io::{self, Write};
use tracing::Metadata;
use tracing_subscriber::fmt::MakeWriter;

/// Maximum size of a write with several lines. A pipe does not mix such a write with those of other processes.
const COLLECTED_BYTES_MAX: usize = 4096;

static COLLECTED: Mutex<CollectedLines> = Mutex::new(CollectedLines(Vec::new()));

/// Writes the collected lines. Must be called whenever a thread runs out of work, and before the process exits.
pub fn flush_log() {
    // There is no other place to report the error.
    let _ = LogOutput::default().flush();
}

/// Each write must be one line.
#[derive(Debug, Default)]
pub(crate) struct LogOutput {
    may_wait: bool,
}

impl MakeWriter<'_> for LogOutput {
    type Writer = Self;

    fn make_writer(&self) -> Self {
        Self::default()
    }

    fn make_writer_for(&self, event: &Metadata<'_>) -> Self {
        Self { may_wait: event.target() == ACCESS }
    }
}

impl Write for LogOutput {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let mut collected = COLLECTED.lock();
        collected.add(line, self.may_wait, &mut io::stderr()).map(|()| line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        COLLECTED.lock().flush(&mut io::stderr())
    }
}

struct CollectedLines(Vec<u8>);

impl CollectedLines {
    fn add(&mut self, line: &[u8], may_wait: bool, output: &mut impl Write) -> io::Result<()> {
        if !may_wait {
            return self.flush(output).and(output.write_all(line));
        }
        let flushed =
            if self.0.len() + line.len() > COLLECTED_BYTES_MAX { self.flush(output) } else { Ok(()) };
        self.0.extend_from_slice(line);
        flushed
    }

    fn flush(&mut self, output: &mut impl Write) -> io::Result<()> {
        let written = output.write_all(&self.0);
        self.0.clear();
        written
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_stay_whole_and_in_order_and_few_wait() {
        let mut lines = CollectedLines(Vec::new());
        let mut output = Vec::new();
        let mut all = Vec::new();
        for number in 0..=200 {
            let line = format!("{number:300}\n");
            let may_wait = number % 50 != 0;
            lines.add(line.as_bytes(), may_wait, &mut output).expect("a vector accepts all bytes");
            all.extend(line.bytes());
            assert!(all.starts_with(&output) && output.ends_with(b"\n"));
            assert!(all.len() - output.len() <= COLLECTED_BYTES_MAX);
            assert_eq!(all.len() > output.len(), may_wait);
        }
    }
}
