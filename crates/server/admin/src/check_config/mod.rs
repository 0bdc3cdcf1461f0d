//! `guardian check-config`: loads the settings as a node would.

#[cfg(test)]
mod tests;

use crate::args::SettingsArgs;
use crate::terminal;
use anyhow::Context as _;
use guardian_settings::load;

/// Returns all errors, or prints a summary and warnings.
pub fn run(args: &SettingsArgs) -> anyhow::Result<()> {
    let settings = load(&args.config, &args.overrides).with_context(|| args.config.display().to_string())?;
    for warning in settings.warnings() {
        terminal::print_error(format_args!("{}: warning: {warning}", args.config.display()));
    }
    terminal::print(format_args!(
        "{}: valid settings for node {} of cluster {} with {} members",
        args.config.display(),
        settings.values.node.name,
        settings.cluster_id,
        settings.members.len() + settings.named_members.len()
    ));
    Ok(())
}
