//! The commands that prepare, check and repair nodes, and `guardian dev`. They work on the settings, the files and
//! the database of a node, or on its pods. Only the program builds a running node.

pub mod args;
pub mod audit_anchor;
mod authority_files;
pub mod backup;
pub mod check_config;
pub mod cluster_files;
pub mod database;
pub mod dev;
mod http_certificate;
pub mod identity_key;
pub mod init;
pub mod pki;
mod private_file;
pub mod recover;
pub mod recover_access;
pub mod revocations;
pub mod rollout;
pub mod root_key;
pub mod signals;
pub mod terminal;
