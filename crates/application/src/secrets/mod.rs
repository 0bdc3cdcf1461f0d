//! Secret values. A write is sealed before it is proposed, so everything stored, cached or compared is ciphertext. Only
//! two things open a document: a schema check, and a read that reveals.

mod deferred;
mod history;
mod keys;
mod keys_job;
mod killed_flags;
mod marks;
mod opener;
mod plaintext;
mod readers;
mod reveal;
mod reveal_log;
mod schemas;
mod seal;
mod service;
mod values;

pub(crate) use deferred::{hide_unsealed, label_unsealed};
pub(crate) use history::HistoryCover;
pub use keys::{KeyStatus, MemberKeys, RootKeyRotation, SecretKeys};
pub(crate) use killed_flags::reduce_killed_flag;
pub(crate) use marks::with_seals;
pub(crate) use opener::{Opener, ciphertext_at, redacted};
pub(crate) use plaintext::{PlainCredentials, credentials_refused, listed, place_text};
pub(crate) use readers::readers_without_permission;
pub use reveal::require_reveal_choice;
pub(crate) use schemas::{exposed_pointers, marking};
pub(crate) use seal::{SealOutcome, WriteSealer};
pub use service::{SecretCounts, SecretValues};
