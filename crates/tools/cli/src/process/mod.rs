//! Child processes. `guardian run` runs a command with values from configs. `guardian watch` starts a command for each
//! change.

mod backlog;
mod child;
mod closed_output;
mod followed_values;
mod health;
mod journal;
mod offline_values;
mod options;
mod run;
mod run_args;
mod running_values;
mod signals;
mod spawn;
mod terminal;
mod tree;
mod watch;
mod watch_command;
mod watch_events;
mod watched_change;

pub use run::run;
pub use run_args::RunArgs;
pub use watch::{WatchArgs, watch};
