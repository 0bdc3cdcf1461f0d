//! Where a download goes: a file that is replaced as a whole, or a stream. No message is written into the data.

use crate::output::{Output, note};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::replacement::Replacement;
use std::fs::{self, File, Metadata};
use std::io::{self, Write as _};
use std::os::fd::{AsFd as _, BorrowedFd};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

/// The path that stands for standard output.
pub const STANDARD_OUTPUT: &str = "-";

/// The destination of a download. A file keeps its old content until [`Self::complete`].
pub struct Destination {
    path: PathBuf,
    content: Replacement,
    is_standard_output: bool,
    is_standard_error: bool,
}

impl Destination {
    /// Opens a file, a device, a pipe, or standard output under any of its names. A file is readable by its owner only.
    pub fn open(path: &Path) -> Result<Self> {
        let failed = |error: io::Error| failure(path, &error);
        if path.as_os_str().as_encoded_bytes().ends_with(b"/") || path.is_dir() {
            return Err(
                Failure::usage(format!("{} names a folder", path.display())).advise("add a file name")
            );
        }
        let out = duplicate(io::stdout().as_fd());
        let error = duplicate(io::stderr().as_fd());
        let is_standard_output = path == Path::new(STANDARD_OUTPUT)
            || fs::metadata(path).is_ok_and(|found| is_same(&found, out.as_ref().ok()));
        // Standard output is not opened again by its name: a socket cannot be, and a file would lose its position.
        let content =
            if is_standard_output { out.map(Replacement::Device) } else { Replacement::private(path) };
        let content = content.map_err(failed)?;
        let is_standard_error = matches!(&content, Replacement::Device(device)
            if device.metadata().is_ok_and(|found| is_same(&found, error.as_ref().ok())));
        Ok(Self { path: path.to_owned(), content, is_standard_output, is_standard_error })
    }

    /// Whether the bytes go out at once, and replace no file.
    pub fn is_stream(&self) -> bool {
        matches!(self.content, Replacement::Device(_))
    }

    /// Appends bytes. Returns `false` if the reader of standard output has closed the pipe, as `head` does.
    pub fn write(&mut self, bytes: &[u8]) -> Result<bool> {
        match self.content.write_all(bytes) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe && self.is_standard_output => Ok(false),
            Err(error) => Err(failure(&self.path, &error)),
        }
    }

    /// Replaces the file, and prints a message. After a stream, the message goes to standard error.
    pub fn complete(self, out: &Output, message: &str) -> Result {
        let is_stream = self.is_stream();
        let Self { path, content, is_standard_error, .. } = self;
        content.sync().and_then(|()| content.complete()).map_err(|error| failure(&path, &error))?;
        if !is_stream {
            return out.text(message);
        }
        if !is_standard_error && path != Path::new(STANDARD_OUTPUT) {
            note(message);
        }
        Ok(())
    }
}

fn duplicate(descriptor: BorrowedFd<'_>) -> io::Result<File> {
    descriptor.try_clone_to_owned().map(File::from)
}

fn is_same(one: &Metadata, other: Option<&File>) -> bool {
    let other = other.and_then(|file| file.metadata().ok());
    other.is_some_and(|other| (one.dev(), one.ino()) == (other.dev(), other.ino()))
}

fn failure(path: &Path, error: &io::Error) -> Failure {
    if path == Path::new(STANDARD_OUTPUT) {
        return Failure::io("cannot write to standard output", error);
    }
    Failure::io(format_args!("cannot write {}", path.display()), error)
}
