//! Runs `ps`, the only view of processes that every system offers without unsafe code.

use std::process::{Command, Stdio};

/// The output of one run.
pub(crate) struct PsOutput {
    /// The id of `ps`, which may list itself.
    pub(crate) id: i32,
    /// One line for each process, without a heading.
    pub(crate) text: String,
}

/// Lists columns for the selected processes; `None` if `ps` cannot be run. It blocks for some milliseconds, and causes
/// a CHLD signal.
pub(crate) fn run(selection: &[&str], columns: &[&str]) -> Option<PsOutput> {
    let mut command = Command::new("/bin/ps");
    command.args(selection);
    for column in columns {
        command.arg("-o").arg(format!("{column}="));
    }
    // Variables would change the format, and may hold credentials.
    command.env_clear().env("TZ", "UTC0");

    let child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().ok()?;
    let id = child.id().cast_signed();
    let output = child.wait_with_output().ok()?;
    Some(PsOutput { id, text: String::from_utf8_lossy(&output.stdout).into_owned() })
}
