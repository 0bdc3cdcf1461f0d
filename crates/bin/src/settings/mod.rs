//! Settings come from a TOML file, environment variables `GUARDIAN__SECTION__KEY`, and `--set`. Later sources win.
//!
//! - Every setting is declared once, in the module `sections`; other keys are refused.
//! - Relative paths are relative to the folder of the file.
//! - Settings contain no secrets: secrets are in files, and only the SHA-256 of the administrator key is configured.

mod backup;
mod check;
mod convert;
mod egress;
mod fault;
mod formats;
mod identity;
mod limits;
mod load;
mod members;
mod prometheus;
mod provider;
mod redact;
mod reference;
mod secrets;
mod sections;
#[cfg(test)]
mod tests;
mod upgrade;
mod validate;
mod warnings;

pub use backup::BackupSection;
pub use egress::EgressSection;
pub use fault::{Fault, SettingsError};
pub use identity::IdentitySettings;
pub use limits::LimitsSection;
pub use load::{ENV_PREFIX, load, load_with};
pub use prometheus::PrometheusEntry;
pub use provider::ProviderEntry;
pub use reference::reference;
pub use secrets::{RootKeySettings, SecretsSection, TransitSection};
pub use sections::{
    BootstrapSection, ClusterSection, HttpSection, IdentitySection, LogSection, MemberEntry, NodeSection,
    PeerSection, RaftSection, Settings, ShutdownSection, StorageSection, TlsSection,
};
pub use upgrade::UpgradeSection;
pub use validate::ServerSettings;

use crate::cli::SettingsArgs;
use crate::terminal;
use anyhow::Context as _;

/// `guardian check-config`: returns all errors, or prints a summary and warnings.
pub fn check_config(args: &SettingsArgs) -> anyhow::Result<()> {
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
