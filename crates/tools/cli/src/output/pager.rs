//! The pager for text that is longer than the terminal: `PAGER`, or `less`.

use console::Term;
use std::io::Write as _;
use std::process::{Command, Stdio};

/// Shows the text in a pager. Returns false if it fits the terminal or there is no pager.
pub fn show(text: &str, terminal: &Term) -> bool {
    let lines = text.lines().count();
    if lines < usize::from(terminal.size().0) {
        return false;
    }
    let pager = std::env::var("PAGER").unwrap_or_else(|_| "less".to_owned());
    if pager.is_empty() || pager == "cat" {
        return false;
    }
    let mut command = Command::new("sh");
    command.arg("-c").arg(&pager).stdin(Stdio::piped());
    // The options of less: exit if the text fits, keep colours, and leave the text on the terminal.
    if std::env::var_os("LESS").is_none() {
        command.env("LESS", "FRX");
    }
    let Ok(mut child) = command.spawn() else { return false };
    if let Some(mut input) = child.stdin.take() {
        // The user may close the pager before the end.
        let _ = input.write_all(text.as_bytes());
    }
    child.wait().is_ok_and(|status| status.code() != Some(127))
}
