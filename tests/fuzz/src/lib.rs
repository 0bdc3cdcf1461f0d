//! Runs fuzz targets with proptest: first the corpus, then mutated and random inputs until the time is up.
//!
//! A property is a function of bytes that panics if it fails, so every failure is a file that can be replayed. There is
//! no coverage guidance: mutations start from the files in `corpus/`. This crate does not depend on Guardian.

mod corpus;
mod driver;
mod files;
mod inputs;
mod settings;
mod source;
mod watch;

pub use driver::Target;
pub use source::Source;

use std::io::Write as _;

/// Writes a line to standard error, even if the test passes.
pub fn print(text: impl std::fmt::Display) {
    // A closed pipe is ignored.
    let _ = writeln!(std::io::stderr(), "{text}");
}
