//! Terminal output of commands. No other module writes to the terminal. A closed pipe, as with `head`, is ignored,
//! unless a secret would be lost.

use rustix::fs::{FileType, Mode, fchmod, fstat};
use std::fmt::Display;
use std::io::{self, Write as _, stderr, stdout};

/// Writes a line to standard output.
pub fn print(text: impl Display) {
    let _ = writeln!(stdout(), "{text}");
}

/// Writes a secret to standard output. If the output is a file, makes the file readable by its owner only.
pub fn print_secret(secret: &str) -> io::Result<()> {
    let output = stdout();
    if FileType::from_raw_mode(fstat(&output)?.st_mode) == FileType::RegularFile {
        fchmod(&output, Mode::RUSR | Mode::WUSR)?;
    }
    print_once(secret)
}

/// Writes a line that cannot be shown again to standard output. Unlike [`print()`], fails if it is not written.
pub fn print_once(text: impl Display) -> io::Result<()> {
    let mut output = stdout();
    writeln!(output, "{text}")?;
    output.flush()
}

/// Writes an error to standard error.
pub fn print_error(text: impl Display) {
    let _ = writeln!(stderr(), "guardian: {text}");
}
