//! Backups in a folder or a bucket: their names, their encryption, and writing and reading them.
//!
//! This crate does not interpret the content of a backup, so both servers and clients can use it.

mod bucket;
mod encryption;
mod files;
mod folder;
mod keys;
mod upload;

pub use backup_names::{BackupName, chain, superseded};
pub use encryption::Encryptor;
pub use files::{BackupFiles, decrypted};
pub use keys::{BackupKeyLine, Keys};
pub use upload::Upload;
