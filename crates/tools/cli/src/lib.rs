//! The client commands of the program `guardian`: configs, a folder in Git as desired state, supervised
//! processes, and everything else that the API offers. They depend only on `guardian-client`, not on the
//! crates of the server.
//!
//! The public modules are those that the agent uses too.

mod advice;
mod batches;
mod built_in;
mod change;
mod command;
mod complete;
mod config;
pub mod context;
pub mod document;
mod download;
pub mod exit;
pub mod failure;
mod flag;
mod folder;
pub mod follow;
mod given_time;
mod inference;
mod invocation;
pub mod memory;
mod migration;
mod misspelt;
mod noun;
pub mod output;
pub mod process;
mod prompt;
mod proposal;
mod readers;
mod replacement;
mod runtime;
mod schema_warnings;
mod secret;
mod staging;
mod suggest;
pub mod writer;

pub use command::{ClientCommand, GROUPS, command_names, with_options};
pub use complete::complete;
pub use context::{Context, store_context};
pub use given_time::{GivenTime, seconds};
pub use noun::audit::VerifyArgs;
pub use runtime::run_to_end;
