//! Settings come from a TOML file, environment variables `GUARDIAN__SECTION__KEY`, and `--set`. Later sources win.
//!
//! - Every setting is declared once, in the module `sections`; other keys are refused.
//! - Relative paths are relative to the folder of the file.
//! - Settings contain no secrets: secrets are in files, and only the SHA-256 of the administrator key is configured.

mod admin_key;
mod backup;
mod check;
mod egress;
mod fault;
mod formats;
pub mod forwarded_for;
mod identity;
mod key_inventory;
mod limits;
mod load;
mod members;
pub mod node_id;
mod peer_certificate;
mod prometheus;
mod provider;
mod redact;
mod reference;
mod secrets;
mod sections;
mod upgrade;
mod validate;
mod warnings;

/// The key of the setting that allows plain HTTP beyond loopback.
pub const ALLOW_PLAINTEXT: &str = "http.allow_plaintext";

pub use admin_key::admin_key;
pub use backup::BackupSection;
pub use egress::EgressSection;
pub use fault::{Fault, SettingsError};
pub use identity::IdentitySettings;
pub use key_inventory::NodeKeyInventory;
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
