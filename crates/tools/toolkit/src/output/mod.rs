//! Remarks for users on standard error, and the formats of standard output.

mod untrusted;
mod when;

use clap::ValueEnum;
use std::cell::RefCell;
use std::io::{self, Write as _};

pub use untrusted::{inert, inert_output};
pub use when::{ago, parse_time};

/// The output format of a command.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Format {
    /// Human-readable text.
    Table,
    /// JSON, as the API returns it.
    Json,
    /// YAML, with the same fields as the JSON output.
    Yaml,
    /// Names only, one per line.
    Name,
    /// Only the value, such as the exact bytes of a document or a secret. Lists have one JSON object per line.
    Raw,
    /// A comment for a pull request. Only `plan` has it.
    Markdown,
}

tokio::task_local! {
    static RECORDED_NOTES: RefCell<Vec<String>>;
}

/// Runs `work`, and also returns the remarks that it has printed with [`note`].
pub async fn with_notes<T>(work: impl Future<Output = T>) -> (T, Vec<String>) {
    RECORDED_NOTES.scope(RefCell::default(), async { (work.await, RECORDED_NOTES.with(RefCell::take)) }).await
}

/// Prints a remark for users on standard error, escaped by [`inert_output`].
pub fn note(text: &str) {
    let _ = RECORDED_NOTES.try_with(|notes| notes.borrow_mut().push(text.to_owned()));
    write_line(&inert_output(text, console::colors_enabled_stderr()));
}

/// Prints a command to GitHub Actions, which [`note`] would escape. `command` is the text after the first `::`.
pub fn note_workflow_command(command: &str) {
    write_line(&format!("::{}", inert(command)));
}

fn write_line(text: &str) {
    // Write the text and its line break in one call, so that processes that share a log do not mix their lines. A
    // closed standard error is ignored.
    let _ = io::stderr().write_all(format!("{text}\n").as_bytes());
}
