//! Follows a file of lines through rotation and truncation, in constant memory. It does not know what the lines mean.

use rustix::fs::{Mode, OFlags};
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::time::Instant;

/// A longer line is unreadable.
pub(super) const LINE_BYTES_MAX: usize = 64 * 1024;
/// Of a larger amount of new text, only the end is read. Old lines would pass for the present work.
pub(super) const BACKLOG_BYTES_MAX: u64 = 8 * 1024 * 1024;
const CHUNK_BYTES: usize = 64 * 1024;
/// So many bytes before the position are compared, to notice a file that was emptied and has grown again.
const MARK_BYTES: u64 = 256;
/// How long a renamed file is still read after its last line, once its successor has lines. Old workers write to it.
const RENAMED_TIME: Duration = Duration::from_mins(1);

/// What a reader finds in the file.
#[derive(Debug, Eq, PartialEq)]
pub(super) enum TailItem<'a> {
    Line(&'a [u8]),
    OverlongLine,
    SkippedBytes(u64),
}

#[derive(Debug)]
pub(super) struct LogTail {
    path: PathBuf,
    current: Option<FollowedFile>,
    renamed: Option<FollowedFile>,
    /// Whether a file that is opened now was written after this reader began.
    expects_new_file: bool,
}

#[derive(Debug)]
struct FollowedFile {
    file: File,
    /// The device and the inode.
    identity: (u64, u64),
    position: u64,
    /// The bytes before the position.
    mark: Vec<u8>,
    /// The start of a line whose end is not written yet.
    partial: Vec<u8>,
    /// Whether the rest of the present line is dropped.
    is_in_dropped_line: bool,
    /// When it last had new text, or was renamed.
    active_at: Instant,
}

impl LogTail {
    pub(super) fn new(path: PathBuf) -> Self {
        Self { path, current: None, renamed: None, expects_new_file: false }
    }

    /// Passes on the lines that were completed since the last call. The first call only finds the end of the file.
    pub(super) fn read(&mut self, mut take: impl FnMut(TailItem<'_>)) -> io::Result<()> {
        // Without a file at the path, the program may still write to the one that it has open.
        let opened = self.follow_path();
        for log in self.renamed.iter_mut().chain(&mut self.current) {
            log.read(&mut take)?;
        }

        let has_successor = self.current.as_ref().is_some_and(|log| log.position > 0);
        self.renamed.take_if(|log| has_successor && log.active_at.elapsed() > RENAMED_TIME);
        opened
    }

    /// Opens the file at the path, unless it is the one that is open.
    fn follow_path(&mut self) -> io::Result<()> {
        let found = fs::metadata(&self.path).inspect_err(|error| {
            self.expects_new_file |= error.kind() == ErrorKind::NotFound;
        })?;
        let is_found = |log: &FollowedFile| log.identity == (found.dev(), found.ino());
        if self.current.as_ref().is_some_and(is_found) {
            return Ok(());
        }

        let mut next = match self.renamed.take_if(|log| is_found(log)) {
            Some(returned) => returned,
            None => FollowedFile::open(&self.path)?,
        };
        if !self.expects_new_file {
            next.jump_to(found.len())?;
        }
        self.expects_new_file = true;

        // After two rotations in a row, the program may still write to the first file.
        let earlier = self.current.replace(next).filter(|log| log.position > 0 || self.renamed.is_none());
        if let Some(log) = earlier {
            self.renamed = Some(FollowedFile { active_at: Instant::now(), ..log });
        }
        Ok(())
    }
}

/// Passes on the complete lines among the last bytes of a file.
pub(super) fn read_end(path: &Path, bytes: u64, mut take: impl FnMut(TailItem<'_>)) -> io::Result<()> {
    let mut log = FollowedFile::open(path)?;
    log.jump_to(log.file.metadata()?.len().saturating_sub(bytes))?;
    log.read(&mut take)
}

impl FollowedFile {
    fn open(path: &Path) -> io::Result<Self> {
        // Opening a pipe would block, or take lines from its real reader.
        if !fs::metadata(path)?.is_file() {
            return Err(io::Error::other("it is not a regular file"));
        }
        let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let file = File::from(rustix::fs::open(path, flags, Mode::empty())?);
        let metadata = file.metadata()?;
        Ok(Self {
            file,
            identity: (metadata.dev(), metadata.ino()),
            position: 0,
            mark: Vec::new(),
            partial: Vec::new(),
            is_in_dropped_line: false,
            active_at: Instant::now(),
        })
    }

    fn read(&mut self, take: &mut impl FnMut(TailItem<'_>)) -> io::Result<()> {
        if self.read_mark()? != self.mark {
            self.jump_to(0)?;
        }
        // The end is fixed now, so that a fast writer cannot keep this call from returning.
        let end = self.file.metadata()?.len();
        let excess = end.saturating_sub(self.position).saturating_sub(BACKLOG_BYTES_MAX);
        if excess > 0 {
            take(TailItem::SkippedBytes(excess));
            self.jump_to(self.position + excess)?;
        }

        while self.position < end {
            let chunk = self.bytes_at(self.position, end - self.position)?;
            if chunk.is_empty() {
                break;
            }
            self.position += chunk.len() as u64;
            self.active_at = Instant::now();
            self.extend_mark(&chunk);
            chunk.split_inclusive(|byte| *byte == b'\n').for_each(|piece| self.take_piece(piece, take));
        }
        Ok(())
    }

    /// Takes a line or a part of it.
    fn take_piece(&mut self, mut piece: &[u8], take: &mut impl FnMut(TailItem<'_>)) {
        // A program that does not append leaves a hole of zeros in a file that was emptied.
        while self.partial.is_empty()
            && let [0, rest @ ..] = piece
        {
            piece = rest;
        }

        if !self.is_in_dropped_line && self.partial.len() + piece.len() > LINE_BYTES_MAX {
            take(TailItem::OverlongLine);
            self.is_in_dropped_line = true;
        }
        if !self.is_in_dropped_line {
            self.partial.extend_from_slice(piece);
        }

        if piece.ends_with(b"\n") {
            let line = self.partial.trim_ascii();
            if !self.is_in_dropped_line && !line.is_empty() {
                take(TailItem::Line(line));
            }
            self.partial.clear();
            self.is_in_dropped_line = false;
        }
    }

    /// Continues with the first line that begins at this position or later.
    fn jump_to(&mut self, position: u64) -> io::Result<()> {
        self.position = position;
        self.mark = self.read_mark()?;
        self.partial.clear();
        self.is_in_dropped_line = self.mark.last().is_some_and(|byte| !matches!(byte, b'\n' | 0));
        Ok(())
    }

    /// The bytes that are now before the position. There are fewer if the file has shrunk.
    fn read_mark(&self) -> io::Result<Vec<u8>> {
        let length = self.position.min(MARK_BYTES);
        self.bytes_at(self.position - length, length)
    }

    fn extend_mark(&mut self, chunk: &[u8]) {
        let length = usize::try_from(MARK_BYTES).unwrap_or_default();
        self.mark.extend_from_slice(&chunk[chunk.len().saturating_sub(length)..]);
        self.mark.drain(..self.mark.len().saturating_sub(length));
    }

    /// Reads at most one chunk.
    fn bytes_at(&self, position: u64, length: u64) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; usize::try_from(length).unwrap_or(CHUNK_BYTES).min(CHUNK_BYTES)];
        let count = self.file.read_at(&mut bytes, position)?;
        bytes.truncate(count);
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write as _;
    use tempfile::TempDir;

    /// A log that has this text before its reader begins.
    fn followed(text: &str) -> (TempDir, PathBuf, LogTail) {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("access.log");
        append(&path, text);
        let mut tail = LogTail::new(path.clone());
        check(&mut tail, &[]);
        (folder, path, tail)
    }

    fn append(path: &Path, text: &str) {
        let mut file = File::options().create(true).append(true).open(path).expect("a file");
        file.write_all(text.as_bytes()).expect("the file is writable");
    }

    /// Asserts what the next read finds. An error comes last.
    #[track_caller]
    fn check(tail: &mut LogTail, expected: &[&str]) {
        let mut found = Vec::new();
        let result = tail.read(|item| match item {
            TailItem::Line(line) => found.push(String::from_utf8_lossy(line).into_owned()),
            other => found.push(format!("{other:?}")),
        });
        found.extend(result.err().map(|error| format!("{:?}", error.kind())));
        assert_eq!(found, expected);
    }

    #[test]
    fn only_lines_that_begin_after_the_start_count_and_only_when_they_are_complete() {
        let (_folder, path, mut tail) = followed("old\nhalf");
        append(&path, " old\none\r\n\ntw");
        check(&mut tail, &["one"]);
        append(&path, "o\n");
        check(&mut tail, &["two"]);
    }

    #[test]
    fn a_renamed_file_is_read_beside_its_successor() {
        let (folder, path, mut tail) = followed("old\n");
        let renamed = folder.path().join("access.log.1");
        fs::rename(&path, &renamed).expect("a rename");
        append(&renamed, "one\n");
        check(&mut tail, &["one", "NotFound"]);

        append(&path, "three\n");
        append(&renamed, "two\n");
        check(&mut tail, &["two", "three"]);
        append(&renamed, "four\n");
        check(&mut tail, &["four"]);

        fs::rename(&renamed, &path).expect("a rename");
        append(&path, "five\n");
        check(&mut tail, &["five"]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_renamed_file_is_closed_only_once_its_successor_is_in_use() {
        let (folder, path, mut tail) = followed("old\n");
        fs::rename(&path, folder.path().join("access.log.1")).expect("a rename");
        append(&path, "");
        check(&mut tail, &[]);
        tokio::time::advance(RENAMED_TIME * 2).await;
        check(&mut tail, &[]);
        assert!(tail.renamed.is_some());

        append(&path, "one\n");
        check(&mut tail, &["one"]);
        assert!(tail.renamed.is_none());
    }

    #[test]
    fn an_emptied_file_is_read_from_its_start_even_if_it_has_grown_again() {
        let (_folder, path, mut tail) = followed("an old line\n");
        for text in ["short", "longer than all before", "\0\0\0after a hole"] {
            fs::write(&path, format!("{text}\n")).expect("the file is writable");
            check(&mut tail, &[text.trim_start_matches('\0')]);
        }
    }

    #[test]
    fn a_file_that_appears_later_is_read_from_its_start_and_a_folder_is_refused() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("access.log");
        let mut tail = LogTail::new(path.clone());
        check(&mut tail, &["NotFound"]);
        append(&path, "one\n");
        check(&mut tail, &["one"]);
        check(&mut LogTail::new(folder.path().to_owned()), &["Other"]);
    }

    #[test]
    fn a_huge_line_and_a_burst_of_gigabytes_are_counted_and_not_kept() {
        let (_folder, path, mut tail) = followed("");
        append(&path, &"x".repeat(LINE_BYTES_MAX * 5));
        check(&mut tail, &["OverlongLine"]);
        assert!(tail.current.as_ref().expect("a file").partial.len() <= LINE_BYTES_MAX);
        append(&path, "x\none\n");
        check(&mut tail, &["one"]);

        let file = File::options().write(true).open(&path).expect("a file");
        let gap = 1 << 32;
        file.set_len(file.metadata().expect("a size").len() + gap).expect("a sparse file");
        append(&path, "two\n");
        check(&mut tail, &[&format!("SkippedBytes({})", gap + 4 - BACKLOG_BYTES_MAX), "two"]);
    }
}
