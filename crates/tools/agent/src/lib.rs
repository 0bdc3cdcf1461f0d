//! `guardian agent`: writes configs to files and serves them on this machine, for applications in any language. While
//! no node can be reached, it uses the last known good state.

mod accept;
mod agent;
mod api;
mod board;
mod command;
mod config_map;
mod conflicts;
mod contracts;
mod core;
mod disk;
mod enrolment;
mod format;
mod inspection;
mod instance;
mod judge;
mod keep;
mod last_known_good;
mod plan;
mod processes;
mod reload;
mod reload_marks;
mod replacement;
mod self_reference;
mod settings;
mod settings_check;
mod setup;
mod signals;
mod target;
mod template;
#[cfg(test)]
mod test_configs;
mod tree;
mod trial;
mod upstream;

pub use command::AgentCommand;
pub use settings_check::{check_agent_file, is_agent_file};
