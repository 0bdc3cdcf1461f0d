//! The program that runs a node: settings, wiring, lifecycle, command line. It is a library so that tests can start
//! real nodes. This is the only crate that knows every adapter.

mod audit_anchor;
pub mod backup;
mod backup_keys;
mod backup_source;
pub mod cli;
pub mod cluster_files;
pub mod composition;
pub mod console;
pub mod database;
mod database_watch;
pub mod dev;
mod enrolment;
mod exit_codes;
mod forwarded_for;
pub mod http_certificate;
mod http_server;
mod identity;
mod identity_check;
pub mod init;
pub mod init_options;
mod kubernetes;
pub mod lifecycle;
mod member_files;
mod metrics_page;
mod node_id;
mod observers;
mod parent_process;
mod peer_certificate;
pub mod pki_command;
mod pki_files;
mod private_file;
mod probes;
pub mod recover;
pub mod rollout;
pub mod root_key;
pub mod server;
pub mod settings;
pub mod terminal;

pub use exit_codes::{EXIT_FATAL, EXIT_INTERRUPTED, EXIT_SETTINGS};
