//! The client commands of the program `guardian`: configs, a folder in Git as desired state, supervised
//! processes, and everything else that the API offers. They depend on `guardian-client` and
//! `guardian-toolkit`, not on the crates of the server.

mod all_projects;
mod assumed_environment;
mod batches;
mod built_in;
mod bundle;
mod by_keys;
mod change;
mod change_call;
mod command;
mod complete;
mod config;
mod config_reader;
mod download;
mod flag;
mod folder;
mod followed;
mod hints;
mod inference;
mod interruption;
mod invocation;
mod key_rollout;
mod last_use;
mod migration;
mod misspelt;
mod noun;
mod optional_read;
mod output;
mod process;
mod prompt;
mod proposal;
mod readers;
mod schema_warnings;
mod secret;
mod segment;
mod staging;
mod submission;
mod temporary;
mod text_file;
mod typed_document;
mod user_list;
mod verdict;

pub use command::{ClientCommand, GROUPS, command_names};
pub use complete::complete;
