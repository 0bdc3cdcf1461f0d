//! The program that runs a node: wiring, lifecycle, command line. It is a library so that tests can start
//! real nodes.

pub mod cli;
pub mod composition;
mod consensus_thread;
pub mod console;
mod dispatch;
mod enrolment;
mod exit_codes;
mod http_rules;
mod http_server;
mod identity;
pub mod lifecycle;
pub mod server;
pub mod temporary_node;
mod tips;

pub use dispatch::run;
pub use exit_codes::{EXIT_FATAL, EXIT_INTERRUPTED, EXIT_SETTINGS};
