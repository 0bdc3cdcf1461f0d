//! Secret values. A write is sealed before it is proposed, so everything stored, cached or compared is ciphertext. Only
//! two things open a document: a schema check, and a read that reveals.

mod deferred;
mod keys;
mod keys_job;
mod opener;
mod readers;
mod reveal;
mod reveal_log;
mod schemas;
mod seal;
mod service;
mod values;

pub(crate) use deferred::{hide_unsealed, label_unsealed};
pub use keys::{KeyStatus, MemberKeys, RootKeyRotation, SecretKeys};
pub(crate) use opener::{Opener, ciphertext_at, redacted};
pub(crate) use readers::readers_without_permission;
pub use reveal::require_reveal_choice;
pub(crate) use schemas::first_exposed;
pub(crate) use seal::{SealOutcome, WriteSealer};
pub use service::{SecretCounts, SecretValues};
