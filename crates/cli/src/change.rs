//! The options of changes.

use clap::Args;

/// The options of changes to a project.
#[derive(Args, Clone, Debug, Default)]
pub struct ChangeArgs {
    /// Reason for the change; recorded in the history and the audit
    #[arg(short, long, value_name = "TEXT")]
    pub message: Option<String>,
    /// Check the change and show its effects, but do not make it
    #[arg(long)]
    pub dry_run: bool,
}
