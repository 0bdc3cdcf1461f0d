//! The comments of the files that `pull` rewrites or removes. A warning has the lines of lost comments, but not their
//! text, which may be private.

use crate::output::{inert, note};
use guardian_toolkit::document::Syntax;
use guardian_toolkit::replacement::replace;
use std::path::Path;
use std::{fs, io};
use user_files::comments;

/// Writes a file, with the comments that it had.
pub fn write_file(path: &Path, text: &str) -> io::Result<()> {
    let Some((old, syntax)) = source(path) else { return replace(path, text) };
    let carried = comments::carry(&old, text, syntax);
    replace(path, &carried.text)?;
    warn(path, &carried.lost_lines);
    Ok(())
}

/// Removes a file. Its document may live on in another file, but its comments do not.
pub fn remove_file(path: &Path) -> io::Result<()> {
    let old = source(path).filter(|_| !path.is_symlink());
    fs::remove_file(path)?;
    if let Some((old, syntax)) = old {
        warn(path, &comments::lines(&old, syntax));
    }
    Ok(())
}

fn source(path: &Path) -> Option<(String, Syntax)> {
    let syntax = Syntax::of(path)?;
    // A file in an unknown encoding still has comments.
    let lossy = || fs::read(path).ok().map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    Some((user_files::read_source(path, syntax).ok().or_else(lossy)?, syntax))
}

fn warn(path: &Path, lines: &[usize]) {
    let what = match lines {
        [] => return,
        [_] => "comment that was on line",
        _ => "comments that were on lines",
    };
    let numbers: Vec<String> = lines.iter().map(usize::to_string).collect();
    note(&inert(&format!("warning: {} lost the {what} {}", path.display(), numbers.join(", "))));
}
